// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_limit.c - which snapshot a schedule evicts from a volume at its limit. */
#include "schedule_scene.h"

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

static void an_eviction_needs_evidence_of_the_limit(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"starting=s4", ""},
        {LIMIT "'3'", "waits record:s4,s1 wake=300000"},
        {LIMIT "'1'", "waits record:s4,s1 wake=300000"},
        {LIMIT "'4'", ""},
        {DRIVER_LIMIT "'3'", "waits record:s4,s1 wake=300000"},
        {DRIVER_LIMIT "'3' " LIMIT "'4'", ""},
        {LIMIT "'0'", ""},
        {LIMIT "'3' c3.status=null", ""},
        {LIMIT "'3' waited=300000", ""},
        {LIMIT "'3' s1=null s2=null s3=null", ""},
        {LIMIT "'3' s2=null s3.status.volumes=null", "SnapshotLimitReached wake=300000"},
        {LIMIT "'3' " REJECTED "v4=null starting=null", ""},
        {"starting=s4 confirmed=true", "waits record:s4,s1 wake=300000"},
        {"starting=s4 confirmed=true c3=null", ""},
        {"starting=s4 confirmed=true " CONTENT(4), ""},
        {"starting=s4 confirmed=true pv.spec.csi.driver=unlimited", ""},
        {REJECTED, "waits record:s4,s1 confirms"},
        {REJECTED "c3=null", "waits record:s4,s1"},
        {REJECTED "s4.status.phase=Failed", ""},
        {REJECTED "v4.status.error.message=timeout", ""},
        {REJECTED "v4.status.creationTime=t", ""},
    };

    (void)state;
    scene_check(FULL, rows, DC_LEN(rows), make_room);
}

#define CONFIRMED "confirmed=true "

static void only_a_dispensable_snapshot_that_makes_room_is_evicted(void **state)
{
    static const struct scene_row rows[] = {
        {"s1.spec.hold=true", "waits record:s4,s2"},
        {"s2.status.excludedVolumes=[{}] s3.status.excludedVolumes=[{}]", "waits record:s4,s2"},
        {"s1.status.phase=Failed", "waits record:s4,s2"},
        {"s1.status.volumes.1.claimName=logs", "waits record:s4,s2"},
        {"c1.spec.deletionPolicy=Retain", "waits record:s4,s2"},
        {"c1.spec.source.volumeHandle=previous", "waits record:s4,s2"},
        {"s1=null s2=null", "SnapshotLimitReached"},
        /* A deletion in progress will make room. */
        {"c1" DELETING, AWAITS_DELETION},
        {"c3.status=null c3" DELETING, "waits record:s4,s1"},
        {OWNED, "waits record:s4,s1"},
        {OWNED "v1" DELETING, AWAITS_DELETION},
        {OWNED "s1=null", AWAITS_DELETION},
        {"c3.spec.volumeSnapshotRef.namespace=decant-volumes", AWAITS_DELETION},
    };

    (void)state;
    scene_check(FULL REJECTED CONFIRMED, rows, DC_LEN(rows), make_room);
}

static void an_eviction_is_not_repeated_until_it_has_helped(void **state)
{
    static const struct scene_row rows[] = {
        {RECORD "{'neededBy':'s4','snapshotName':'s1'}", "waits delete:s1 SnapshotEvicted"},
        {RECORD "{'neededBy':'s4','snapshotName':'s1'} s1=null", "waits"},
        {RECORD "{'neededBy':'s4','snapshotName':'s1'} c2" DELETING, "waits"},
        {EARLIER, "SnapshotLimitReached"},
        {EARLIER "db.status.lastEviction.snapshotName=null", "waits record:s4,s1"},
        {EARLIER "s1.metadata.name=t-20260101-000000", "waits record:s4,t-20260101-000000"},
        {EARLIER "s4.metadata.name=t-20260102-000000", "SnapshotLimitReached"},
        {EARLIER "c3.metadata.creationTimestamp=2026-01-01T00:00:00Z", "waits record:s4,s1"},
        {EARLIER "c3.metadata.creationTimestamp=2026-01-01T00:00:00Z c3.status=null",
         "SnapshotLimitReached"},
    };

    (void)state;
    scene_check(FULL REJECTED CONFIRMED, rows, DC_LEN(rows), make_room);
}

#define LAST_COPIES "s1.status.volumes.1.claimName=a s2.status.volumes.1.claimName=b "
#define CHOSEN      RECORD "{'neededBy':'s4','snapshotName':'s1'} "
#define DROPPED                                                                                \
    CHOSEN "s1.status.volumes=[{'claimName':'a'}] "                                            \
           "s1.status.excludedVolumes=[{'name':'data','reason':'SnapshotEvicted'}] "           \
           "v.kind=VolumeSnapshot v.metadata.name=workloadsnapshot-s1-data v#" DC_WS_LABEL_UID \
           "=s1 "

static void a_last_copy_gives_up_its_other_volumes(void **state)
{
    static const struct scene_row rows[] = {
        {"", "waits record:s4,s1"},
        {"s1.spec.hold=true", "waits record:s4,s2"},
        {"s1.status.volumeGroupSnapshot.used=true", "waits record:s4,s2"},
        {"s2.status.excludedVolumes=[{}] s3.status.excludedVolumes=[{}]", "waits record:s4,s2"},
        {CHOSEN "s1.status.volumes.1.volumeSnapshotName=w",
         "waits patch:s1 SnapshotEvicted +a -data"},
        {CHOSEN "s1.status.volumes.2.claimName=b",
         "waits patch:s1 SnapshotEvicted +a +b -data"},
        {DROPPED, "waits delete:workloadsnapshot-s1-data even-if-changed"},
        {DROPPED "db.status=null", "waits delete:workloadsnapshot-s1-data even-if-changed"},
        {DROPPED "v" DELETING, "waits"},
        {DROPPED "v.metadata.labels=null", "waits"},
        {DROPPED "s1.status.excludedVolumes.0.reason=NoCSIDriver", "waits"},
    };

    (void)state;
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

static void search_groups(struct scene *s)
{
    (void)dc_ws_find_blocking_group(s->view, scene_get(s, "new"),
                                    json_object_get(s->objects, "first"));
}

static void search_without_memory(struct scene *s)
{
    scene_fail_each_allocation(s, search_groups);
}

static void no_group_is_taken_that_could_block_the_schedule(void **state)
{
    static const struct scene_row rows[] = {
        {"", "s3"},
        {"first.volumes.1.claimName=a", ""},
        {"first.volumes.1.claimName=other", "s3"},
        {"first.volumeGroupSnapshot.used=false", ""},
        {"new.metadata=null", ""},
        {"s3.spec.source.name=other", ""},
        {"s3.status.volumeGroupSnapshot.used=false", ""},
        {"c3.spec.source.volumeHandle=previous", ""},
        {LIMIT "'0'", ""},
        {LIMIT "'1'", "s3"},
        {LIMIT "'4'", ""},
        {LIMIT "'4' " SECOND_GROUP "new" DELETING, "s1"},
        {EXPORT, "s3"},
        {EXPORT "e.status.snapshots=[{'name':'s3','schedule':{'uid':'db'}}]", ""},
    };

    (void)state;
    scene_check(FULL GROUPS, rows, DC_LEN(rows), find_blocking_group);
    scene_check(FULL GROUPS, &(struct scene_row){"", ""}, 1, search_without_memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_eviction_needs_evidence_of_the_limit),
        cmocka_unit_test(only_a_dispensable_snapshot_that_makes_room_is_evicted),
        cmocka_unit_test(an_eviction_is_not_repeated_until_it_has_helped),
        cmocka_unit_test(a_last_copy_gives_up_its_other_volumes),
        cmocka_unit_test(no_group_is_taken_that_could_block_the_schedule),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
