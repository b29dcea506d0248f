// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_observe.c - what belongs to a schedule or a snapshot, whatever names and labels say. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "runtime/names.h"
#include "runtime/schedule/schedule.h"
#include "schedules/scheduled_snapshot.h"
#include "snapshots/controller.h"
#include "snapshots/expiry.h"
#include "snapshots/objects.h"

#define DAY(n) "2026-01-0" #n "T00:00:00Z"

static struct dc_view *view;

static int begin_view(void **state)
{
    (void)state;
    view = view_begin();
    return 0;
}

static int end_view(void **state)
{
    (void)state;
    view_end(view);
    return 0;
}

/* Adds the object to the view, or updates it. The object stays valid. */
static json_t *put_object(enum dc_kube_kind kind, json_t *object)
{
    view_put(view, kind, json_deep_copy(object));
    return object;
}

static json_t *add_object(enum dc_kube_kind kind, json_t *object)
{
    (void)dc_view_hold(view, object);
    return put_object(kind, object);
}

/*
 * Adds a complete snapshot with the label of the schedule db. With the number 0, its status has
 * no schedule.
 */
static json_t *add_snapshot(const char *name, const char *created, const char *claim,
                            const char *of, int number)
{
    return add_object(
        DC_KUBE_WORKLOADSNAPSHOT,
        json_pack("{s{ss ss ss ss s{ss}} s{s{ss}} s{ss sb s[{ss ss}] so*}}", "metadata", "name",
                  name, "uid", name, "namespace", "n", "creationTimestamp", created, "labels",
                  DC_LABEL_SCHEDULE, "db", "spec", "source", "name", claim, "status", "phase",
                  "Succeeded", "readyToUse", true, "volumes", "claimName", claim,
                  "volumeSnapshotName", name, "schedule",
                  number ? json_pack("{ss si}", "uid", of, "number", number) : NULL));
}

static void add_reader(enum dc_kube_kind kind, const char *ns, json_t *spec, const char *phase)
{
    (void)add_object(kind,
                     json_pack("{s{ss ss ss} so s{ss}}", "metadata", "name", "r", "uid", ns,
                               "namespace", ns, "spec", spec, "status", "phase", phase));
}

/*
 * The schedule is created on day 2, for the PVC a. Returns the time until which it has adopted
 * snapshots.
 */
static int64_t check_members(const char *phase, const char *adopted_until, const char *expected)
{
    dc_autojson json_t *schedule = json_pack(
        "{s{ss ss ss ss} s{ss s{ss}} s{ss* ss*}}", "metadata", "name", "db", "uid", "this",
        "namespace", "n", "creationTimestamp", DAY(2), "spec", "schedule", "@daily", "source",
        "name", "a", "status", "phase", phase, "adoptedUntil", adopted_until);
    dc_autobuf struct dc_buf names = DC_BUF(1024);
    dc_autofree void *state = calloc(1, dc_ws_schedule_reconciler.state_size);
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
    const json_t *members = dc_scheduled_members(view, schedule), *member;
    size_t i;

    json_array_foreach (members, i, member)
        dc_buf_addf(&names, "%s%s", i ? " " : "", dc_name(member));
    assert_string_equal(names.data ? names.data : "", expected);
    dc_ws_schedule_reconciler.reconcile(view, schedule, state, &out);
    return dc_time_s(out.status, "adoptedUntil");
}

TEST_WITH(members_and_their_order, begin_view, end_view)
{
    (void)add_snapshot("db-20260104-000000", DAY(4), "a", "this", 2);
    (void)add_snapshot("db-20990101-000000", DAY(9), "a", "this",
                       1); /* the clocks were wrong */
    (void)add_snapshot("db-before-upgrade", DAY(5), "a", NULL, 0);
    (void)add_snapshot("db-20260105-120000", DAY(5), "a", NULL, 0);
    (void)add_snapshot("db-20260103-000000", DAY(3), "a", "earlier", 7);
    json_t *kept = add_snapshot("db-20260106-000000", DAY(6), "a", "this", 3);
    (void)json_object_clear(dc_json_at(kept, "metadata.labels"));
    (void)put_object(DC_KUBE_WORKLOADSNAPSHOT, kept);
    (void)check_members("Scheduled", DAY(2), "db-20990101-000000 db-20260104-000000");
}

TEST_WITH(those_of_an_earlier_release_are_adopted_once, begin_view, end_view)
{
    int64_t day_4_ms;

    (void)add_snapshot("db-20260101-000000", DAY(1), "a", NULL, 0); /* of an earlier schedule */
    (void)add_snapshot("db-20260103-000000", DAY(3), "a", NULL, 0);
    (void)add_snapshot("db-20260104-000000", DAY(4), "a", NULL, 0);
    (void)add_snapshot("db-20260105-000000", DAY(5), "b", NULL, 0);
    (void)add_snapshot("db-before-upgrade", DAY(5), "a", NULL, 0);
    (void)check_members(NULL, NULL, "");
    assert_true(dc_clock_parse(DAY(4), &day_4_ms));
    assert_int_equal(check_members("Scheduled", NULL, "db-20260103-000000 db-20260104-000000"),
                     day_4_ms / 1000);
    (void)add_snapshot("db-20260106-000000", DAY(6), "a", NULL, 0);
    (void)add_snapshot("db-20260107-000000", DAY(7), "a", "this", 1);
    (void)check_members("Scheduled", DAY(4),
                        "db-20260103-000000 db-20260104-000000 db-20260107-000000");
}

TEST_WITH(time_to_live_spares_the_last_whole_one, begin_view, end_view)
{
    const json_t *old = add_snapshot("old", DAY(3), "a", NULL, 0);

    (void)add_snapshot("other", DAY(4), "b", "another", 1);
    assert_true(dc_ws_is_exempt_from_ttl(view, old));
    const json_t *first = add_snapshot("first", DAY(4), "a", "this", 1);
    json_t *second = add_snapshot("second", DAY(5), "a", "this", 2);
    json_t *status = json_object_get(second, "status");
    assert_false(dc_ws_is_exempt_from_ttl(view, old) || dc_ws_is_exempt_from_ttl(view, first));
    assert_true(
        dc_json_append(status, "excludedVolumes", json_pack("{ss}", "reason", "NotAClaim")));
    (void)put_object(DC_KUBE_WORKLOADSNAPSHOT, second);
    assert_false(dc_ws_is_exempt_from_ttl(view, first));
    assert_true(dc_json_append(status, "excludedVolumes",
                               json_pack("{ss}", "reason", "NoSnapshotClass")));
    (void)put_object(DC_KUBE_WORKLOADSNAPSHOT, second);
    assert_true(dc_ws_is_exempt_from_ttl(view, first));
}

TEST_WITH(what_is_being_read_is_spared, begin_view, end_view)
{
    json_t *one = add_snapshot("one", DAY(3), "a", NULL, 0);

    (void)json_object_clear(dc_json_at(one, "metadata.labels"));
    (void)put_object(DC_KUBE_WORKLOADSNAPSHOT, one);
    add_reader(DC_KUBE_WORKLOADRESTORE, "theirs", json_pack("{ss}", "snapshotName", "one"),
               "InProgress");
    assert_false(dc_ws_is_exempt_from_ttl(view, one));
    add_reader(DC_KUBE_WORKLOADRESTORE, "n", json_pack("{ss}", "snapshotName", "one"),
               "InProgress");
    assert_true(dc_ws_is_exempt_from_ttl(view, one));
    add_reader(DC_KUBE_WORKLOADRESTORE, "n", json_pack("{ss}", "snapshotName", "one"),
               "Failed");
    assert_false(dc_ws_is_exempt_from_ttl(view, one));
    for (int i = 0; i < 3; i++) {
        static const char *const kinds[] = {"WorkloadSnapshot", "VolumeSnapshot",
                                            "PersistentVolumeClaim"};

        add_reader(DC_KUBE_VOLUMEEXPORT, "n",
                   json_pack("{s{ss ss}}", "source", "kind", kinds[i], "name", "one"),
                   "Running");
        assert_int_equal(dc_ws_is_exempt_from_ttl(view, one), i < 2);
    }
}

TEST(a_matching_name_does_not_make_a_volume_snapshot_ours)
{
    static const struct {
        const char *was_cut, *owner, *claim, *cut;
        bool is_own;
    } rows[] = {
        {NULL, "u", "a", NULL, true},      {DAY(1), "u", "a", DAY(1), true},
        {NULL, "v", "a", DAY(1), false},   {NULL, "u", "b", DAY(1), false},
        {DAY(1), "u", "a", DAY(2), false}, /* deleted, and created again */
        {DAY(1), "v", NULL, DAY(2), true}, /* from a backup */
        {NULL, "u", NULL, DAY(1), false},
    };
    dc_autojson json_t *snapshot = json_pack("{s{ss}}", "metadata", "uid", "u");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *volume =
            json_pack("{ss ss*}", "claimName", "a", "creationTime", rows[i].was_cut);
        dc_autojson json_t *object =
            json_pack("{s{s{ss}} s{s{ss*}} s{ss*}}", "metadata", "labels", DC_WS_LABEL_UID,
                      rows[i].owner, "spec", "source", "persistentVolumeClaimName",
                      rows[i].claim, "status", "creationTime", rows[i].cut);

        assert_int_equal(dc_ws_is_own_volume_snapshot(snapshot, volume, object),
                         rows[i].is_own);
    }
}

TEST(an_owner_reference_alone_does_not_make_a_group_member)
{
    dc_autojson json_t *group = json_pack("{s{ss}}", "metadata", "uid", "g");
    dc_autojson json_t *volumes =
        json_pack("[{ss ss}]", "claimName", "a", "volumeSnapshotClassName", "c");
    dc_autojson json_t *all =
        json_pack("[{s{ss s[{ss}]} s{ss s{ss}} s{sb}}]", "metadata", "name", "older",
                  "ownerReferences", "uid", "g", "spec", "volumeSnapshotClassName", "c",
                  "source", "persistentVolumeClaimName", "a", "status", "readyToUse", true);

    dc_ws_group_find_members(volumes, group, all);
    assert_false(dc_ws_group_has_all_members(volumes));
}
