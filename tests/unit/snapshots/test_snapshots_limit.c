// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_limit.c - which snapshot a schedule evicts from a volume at its limit. */
#include "schedule_scene.h"

#include "lib/test.h"
#include "runtime/storage/traits.h"
#include "snapshots/objects.h"
#include "snapshots/snapshot_limit.h"

/* This driver allows three snapshots per volume by default. */
#define DRIVER "'driver':'csi.vsphere.vmware.com'"
#define CONTENT(n)                                                                \
    "c" #n "={'kind':'VolumeSnapshotContent','status':{'snapshotHandle':'s'},"    \
    "'spec':{" DRIVER ",'source':{'volumeHandle':'h'},'deletionPolicy':'Delete'," \
    "'volumeSnapshotRef':{'namespace':'n','name':'v" #n "'}}} "
// clang-format off
#define FULL \
    SCHEDULE CONTENT(1) CONTENT(2) CONTENT(3) \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=pv " \
    "pv.kind=PersistentVolume pv.spec.csi={" DRIVER ",'volumeHandle':'h'} " \
    "class.kind=StorageClass pv.spec.storageClassName=class "
// clang-format on
#define LIMIT "starting=s4 class@" DC_ANNOTATION_MAX_SNAPSHOTS "="
#define DRIVER_LIMIT                                                       \
    "starting=s4 d.kind=CSIDriver d.metadata.name=csi.vsphere.vmware.com " \
    "d@" DC_ANNOTATION_MAX_SNAPSHOTS "="
// clang-format off
#define REJECTED \
    SNAPSHOT(4) "s4.status.phase=InProgress v4.kind=VolumeSnapshot " \
    "v4.status.error.message='too many snapshots' "
// clang-format on
#define RECORD  "db.status.lastEviction="
#define EARLIER RECORD "{'neededBy':'t-20260101-000000','snapshotName':'s0'} "
#define OWNED                 \
    "v1.kind=VolumeSnapshot " \
    "v1.metadata.ownerReferences=[{'kind':'WorkloadSnapshot','uid':'s1'}] "
#define AWAITS_DELETION "waits record:s4, SnapshotLimitReached"

static void make_room(struct scene *s)
{
    size_t n;
    dc_autofree struct dc_ws_member *taken = observe_schedule(s, &n);
    bool is_confirmed = dc_json_bool(s->objects, "confirmed");
    const struct dc_ws_limit_check check = {.schedule = scene_get(s, "db"),
                                            .taken = taken,
                                            .n_taken = n,
                                            .starting = dc_json_str(s->objects, "starting"),
                                            .is_default_confirmed = &is_confirmed};

    s->view->awaited = "room for a snapshot";
    s->view->now_ms = (uint64_t)dc_json_int(s->objects, "waited");
    dc_set_status(&s->out, json_object());
    scene_add(s, dc_ws_evict_if_at_limit(s->view, &check, &s->out), "waits");
    const json_t *record = dc_json_at(s->out.status, "lastEviction");
    scene_add(s, record, "record:%s,%s", dc_json_text_or_empty(record, "neededBy"),
              dc_json_text_or_empty(record, "snapshotName"));
    scene_add(s, is_confirmed != dc_json_bool(s->objects, "confirmed"), "confirms");
    scene_add_outcome(s);
    if (s->out.n_requests == 0)
        return;
    const json_t *status = json_object_get(s->out.requests[0].body, "status"), *item;
    json_array_foreach (json_object_get(status, "volumes"), n, item)
        scene_add(s, true, "+%s", dc_json_str(item, "claimName"));
    json_array_foreach (json_object_get(status, "excludedVolumes"), n, item)
        scene_add(s, true, "-%s", dc_json_str(item, "name"));
}

TEST(an_eviction_needs_evidence_of_the_limit)
{
    static const struct scene_case rows[] = {
        {"nothing is starting", "", ""},
        {"the default limit is not confirmed", "starting=s4", ""},
        {"the class's limit is reached", LIMIT "'3'", "waits record:s4,s1 wake=300000"},
        {"it is exceeded", LIMIT "'1'", "waits record:s4,s1 wake=300000"},
        {"it is not reached", LIMIT "'4'", ""},
        {"the driver's limit is reached", DRIVER_LIMIT "'3'", "waits record:s4,s1 wake=300000"},
        {"the class overrides the driver", DRIVER_LIMIT "'3' " LIMIT "'4'", ""},
        {"no limit", LIMIT "'0'", ""},
        {"a content was never taken", LIMIT "'3' c3.status=null", ""},
        {"the wait has ended", LIMIT "'3' waited=300000", ""},
        {"the schedule has no snapshots", LIMIT "'3' s1=null s2=null s3=null", ""},
        {"only the last copy is left", LIMIT "'3' s2=null s3.status.volumes=null",
         "SnapshotLimitReached wake=300000"},
        {"nothing is waiting", LIMIT "'3' " REJECTED "v4=null starting=null", ""},
        {"the default limit is confirmed", "starting=s4 confirmed=true",
         "waits record:s4,s1 wake=300000"},
        {"below the default limit", "starting=s4 confirmed=true c3=null", ""},
        {"above the default limit", "starting=s4 confirmed=true " CONTENT(4), ""},
        {"a driver without a default",
         "starting=s4 confirmed=true pv.spec.csi.driver=unlimited", ""},
        {"a rejection confirms the default", REJECTED, "waits record:s4,s1 confirms"},
        {"a rejection below the default", REJECTED "c3=null", "waits record:s4,s1"},
        {"the rejected snapshot has failed", REJECTED "s4.status.phase=Failed", ""},
        {"another error", REJECTED "v4.status.error.message=timeout", ""},
        {"an error after it was taken", REJECTED "v4.status.creationTime=t", ""},
    };

    scene_check(FULL, rows, DC_LEN(rows), make_room);
}

#define CONFIRMED "confirmed=true "

TEST(only_a_dispensable_snapshot_that_makes_room_is_evicted)
{
    static const struct scene_case rows[] = {
        {"the oldest is held", "s1.spec.hold=true", "waits record:s4,s2"},
        {"the oldest is the last complete one",
         "s2.status.excludedVolumes=[{}] s3.status.excludedVolumes=[{}]", "waits record:s4,s2"},
        {"a later one is degraded", "s2" DEGRADED, "waits record:s4,s2"},
        {"that one is held", "s2" DEGRADED "s2.spec.hold=true", "waits record:s4,s1"},
        {"the oldest has failed", "s1.status.phase=Failed", "waits record:s4,s2"},
        {"the oldest is a last copy", "s1.status.volumes.1.claimName=logs",
         "waits record:s4,s2"},
        {"its content is retained", "c1.spec.deletionPolicy=Retain", "waits record:s4,s2"},
        {"it is of a previous volume", "c1.spec.source.volumeHandle=previous",
         "waits record:s4,s2"},
        {"none is dispensable", "s1=null s2=null", "SnapshotLimitReached"},
        /* A deletion in progress will make room. */
        {"a content is being deleted", "c1" DELETING, AWAITS_DELETION},
        {"that content was never taken", "c3.status=null c3" DELETING, "waits record:s4,s1"},
        {"an owned VolumeSnapshot", OWNED, "waits record:s4,s1"},
        {"it is being deleted", OWNED "v1" DELETING, AWAITS_DELETION},
        {"its owner is gone", OWNED "s1=null", AWAITS_DELETION},
        {"a temporary snapshot has a slot",
         "c3.spec.volumeSnapshotRef.namespace=decant-volumes", AWAITS_DELETION},
    };

    scene_check(FULL REJECTED CONFIRMED, rows, DC_LEN(rows), make_room);
}

TEST(an_eviction_is_not_repeated_until_it_has_helped)
{
    static const struct scene_case rows[] = {
        {"the recorded eviction is carried out", RECORD "{'neededBy':'s4','snapshotName':'s1'}",
         "waits delete:s1 SnapshotEvicted"},
        {"it is done", RECORD "{'neededBy':'s4','snapshotName':'s1'} s1=null", "waits"},
        {"another deletion is under way",
         RECORD "{'neededBy':'s4','snapshotName':'s1'} c2" DELETING, "waits"},
        {"an earlier eviction has not helped", EARLIER, "SnapshotLimitReached"},
        {"the earlier record evicted nothing",
         EARLIER "db.status.lastEviction.snapshotName=null", "waits record:s4,s1"},
        {"the snapshot that needed it exists", EARLIER "s1.metadata.name=t-20260101-000000",
         "waits record:s4,t-20260101-000000"},
        {"a later snapshot is rejected too", EARLIER "s4.metadata.name=t-20260102-000000",
         "SnapshotLimitReached"},
        {"another content took the slot",
         EARLIER "c3.metadata.creationTimestamp=2026-01-01T00:00:00Z", "waits record:s4,s1"},
        {"that content was never taken",
         EARLIER "c3.metadata.creationTimestamp=2026-01-01T00:00:00Z c3.status=null",
         "SnapshotLimitReached"},
    };

    scene_check(FULL REJECTED CONFIRMED, rows, DC_LEN(rows), make_room);
}

#define LAST_COPIES "s1.status.volumes.1.claimName=a s2.status.volumes.1.claimName=b "
#define CHOSEN      RECORD "{'neededBy':'s4','snapshotName':'s1'} "
#define DROPPED                                                                                \
    CHOSEN "s1.status.volumes=[{'claimName':'a'}] "                                            \
           "s1.status.excludedVolumes=[{'name':'data','reason':'SnapshotEvicted'}] "           \
           "v.kind=VolumeSnapshot v.metadata.name=workloadsnapshot-s1-data v#" DC_WS_LABEL_UID \
           "=s1 "

TEST(a_last_copy_gives_up_its_other_volumes)
{
    static const struct scene_case rows[] = {
        {"a last copy is chosen", "", "waits record:s4,s1"},
        {"it is held", "s1.spec.hold=true", "waits record:s4,s2"},
        {"it is a group", "s1.status.volumeGroupSnapshot.used=true", "waits record:s4,s2"},
        {"it is the last complete one",
         "s2.status.excludedVolumes=[{}] s3.status.excludedVolumes=[{}]", "waits record:s4,s2"},
        {"one volume is dropped", CHOSEN "s1.status.volumes.1.volumeSnapshotName=w",
         "waits patch:s1 SnapshotEvicted +a -data"},
        {"two volumes stay", CHOSEN "s1.status.volumes.2.claimName=b",
         "waits patch:s1 SnapshotEvicted +a +b -data"},
        {"the dropped VolumeSnapshot is deleted", DROPPED,
         "waits delete:workloadsnapshot-s1-data even-if-changed"},
        {"also without the record", DROPPED "db.status=null",
         "waits delete:workloadsnapshot-s1-data even-if-changed"},
        {"it is being deleted", DROPPED "v" DELETING, "waits"},
        {"an unrelated VolumeSnapshot", DROPPED "v.metadata.labels=null", "waits"},
        {"a volume excluded for another reason",
         DROPPED "s1.status.excludedVolumes.0.reason=NoCSIDriver", "waits"},
    };

    scene_check(FULL REJECTED CONFIRMED LAST_COPIES, rows, DC_LEN(rows), make_room);
}

/* The new snapshot lacks the PVC `a`, which the group snapshot s3 contains. */
#define GROUPS                                                                        \
    "new.kind=WorkloadSnapshot new.spec.source.name=db new#" DC_LABEL_SCHEDULE "=db " \
    "first={'volumeGroupSnapshot':{'used':true},'volumes':[{'claimName':'data'}]} "   \
    "s3.status.volumeGroupSnapshot.used=true s3.status.volumes.1.claimName=a "
#define SECOND_GROUP "s1.status.volumeGroupSnapshot.used=true s1.status.volumes.1.claimName=b "
#define EXPORT       "e.kind=VolumeExport e.status.conditions=[{'type':'Intact','status':'True'}] "

static void find_blocking_group(struct scene *s)
{
    const char *name = dc_ws_find_blocking_group(s->view, scene_get(s, "new"),
                                                 json_object_get(s->objects, "first"));

    scene_add(s, name, "%s", name);
}

TEST(no_group_is_taken_that_could_block_the_schedule)
{
    static const struct scene_case rows[] = {
        {"a group is a last copy", "", "s3"},
        {"the new snapshot has that PVC", "first.volumes.1.claimName=a", ""},
        {"it has another PVC", "first.volumes.1.claimName=other", "s3"},
        {"it uses no group", "first.volumeGroupSnapshot.used=false", ""},
        {"it has no schedule", "new.metadata=null", ""},
        {"a group of another source", "s3.spec.source.name=other", ""},
        {"the last copy is no group", "s3.status.volumeGroupSnapshot.used=false", ""},
        {"it is of a previous volume", "c3.spec.source.volumeHandle=previous", ""},
        {"no limit", LIMIT "'0'", ""},
        {"a limit of one", LIMIT "'1'", "s3"},
        {"a limit with a free slot", LIMIT "'4'", ""},
        {"two groups use it up", LIMIT "'4' " SECOND_GROUP "new" DELETING, "s1"},
        {"an export lacks the group", EXPORT, "s3"},
        {"an export has stored it",
         EXPORT "e.status.snapshots=[{'name':'s3','schedule':{'uid':'db'}}]", ""},
    };

    scene_check(FULL GROUPS, rows, DC_LEN(rows), find_blocking_group);
}
