// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_limit.c - which snapshot a schedule evicts from a volume at its limit. */
#include "schedule_scene.h"

#include "runtime/storage/traits.h"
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
}

static void an_eviction_needs_evidence_of_the_limit(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"starting=s4", ""},
        {LIMIT "'3'", "waits record:s4,s1 wake=300000"},
        {LIMIT "'1'", "waits record:s4,s1 wake=300000"},
        {LIMIT "'4'", ""},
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_eviction_needs_evidence_of_the_limit),
        cmocka_unit_test(only_a_dispensable_snapshot_that_makes_room_is_evicted),
        cmocka_unit_test(an_eviction_is_not_repeated_until_it_has_helped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
