// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_observe.c - what belongs to a schedule or a snapshot, whatever names and labels say. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "runtime/names.h"
#include "snapshots/follow_schedule.h"
#include "snapshots/objects.h"
#include "snapshots/observe_schedule.h"
#include "snapshots/read_source.h"

#define DAY(n) "2026-01-0" #n "T00:00:00Z"

static struct dc_kube_cache *snapshots, *restores, *exports;
static struct dc_ws_caches caches;

static void ignore_change(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)arg;
    (void)change;
    (void)old;
    (void)now;
}

static int make_caches(void **state)
{
    const struct dc_kube_cache_events events = {.changed = ignore_change};
    struct dc_err err = {0};

    (void)state;
    if (dc_kube_cache_new(DC_KUBE_WORKLOADSNAPSHOT, NULL, &events, &snapshots, &err) != 0 ||
        dc_kube_cache_new(DC_KUBE_WORKLOADRESTORE, NULL, &events, &restores, &err) != 0 ||
        dc_kube_cache_new(DC_KUBE_VOLUMEEXPORT, NULL, &events, &exports, &err) != 0)
        return -1;
    caches =
        (struct dc_ws_caches){.snapshots = snapshots, .restores = restores, .exports = exports};
    return 0;
}

static int free_caches(void **state)
{
    (void)state;
    dc_kube_cache_free(snapshots);
    dc_kube_cache_free(restores);
    dc_kube_cache_free(exports);
    return 0;
}

/* Takes object. The answer is borrowed from the cache. */
static json_t *put_object(struct dc_kube_cache *cache, json_t *object)
{
    static int version;
    struct dc_err err = {0};

    assert_true(dc_json_put(json_object_get(object, "metadata"), "resourceVersion",
                            json_sprintf("%d", ++version)));
    assert_int_equal(dc_kube_cache_put(cache, object, &err), 0);
    json_decref(object);
    return object;
}

/* A whole snapshot with the label of the schedule db. number 0: its status names no schedule. */
static json_t *add_snapshot(const char *name, const char *created, const char *claim,
                            const char *of, int number)
{
    return put_object(
        snapshots,
        json_pack("{s{ss ss ss ss s{ss}} s{s{ss}} s{ss sb s[{ss ss}] so*}}", "metadata", "name",
                  name, "uid", name, "namespace", "n", "creationTimestamp", created, "labels",
                  DC_LABEL_SCHEDULE, "db", "spec", "source", "name", claim, "status", "phase",
                  "Succeeded", "readyToUse", true, "volumes", "claimName", claim,
                  "volumeSnapshotName", name, "schedule",
                  number ? json_pack("{ss si}", "uid", of, "number", number) : NULL));
}

static void add_reader(struct dc_kube_cache *cache, const char *ns, json_t *spec,
                       const char *phase)
{
    (void)put_object(cache,
                     json_pack("{s{ss ss ss} so s{ss}}", "metadata", "name", "r", "uid", ns,
                               "namespace", ns, "spec", spec, "status", "phase", phase));
}

/* Created on day 2, for the claim a. Returns until when it has adopted. */
static int64_t check_members(const char *phase, const char *adopted_until, const char *expected)
{
    dc_autojson json_t *schedule = json_pack(
        "{s{ss ss ss ss} s{ss s{ss}} s{ss* ss*}}", "metadata", "name", "db", "uid", "this",
        "namespace", "n", "creationTimestamp", DAY(2), "spec", "schedule", "@daily", "source",
        "name", "a", "status", "phase", phase, "adoptedUntil", adopted_until);
    dc_autobuf struct dc_buf names = DC_BUF(1024);
    dc_autofree struct dc_ws_taken *taken = NULL;
    struct dc_ws_scheduled o;

    assert_true(dc_ws_observe_schedule(&caches, schedule, 0, &o, &taken));
    for (size_t i = 0; i < o.n_taken; i++)
        dc_buf_addf(&names, "%s%s", i ? " " : "", taken[i].name);
    assert_string_equal(names.data ? names.data : "", expected);
    return o.adopted_until_s;
}

static void members_and_their_order(void **state)
{
    (void)state;
    (void)add_snapshot("db-20260104-000000", DAY(4), "a", "this", 2);
    (void)add_snapshot("db-20990101-000000", DAY(9), "a", "this",
                       1); /* the clocks were wrong */
    (void)add_snapshot("db-before-upgrade", DAY(5), "a", NULL, 0);
    (void)add_snapshot("db-20260105-120000", DAY(5), "a", NULL, 0);
    (void)add_snapshot("db-20260103-000000", DAY(3), "a", "earlier", 7);
    json_t *kept = add_snapshot("db-20260106-000000", DAY(6), "a", "this", 3);
    (void)json_object_clear(dc_json_at(kept, "metadata.labels"));
    (void)check_members("Scheduled", DAY(2), "db-20990101-000000 db-20260104-000000");
}

static void those_of_an_earlier_release_are_adopted_once(void **state)
{
    int64_t day_4_ms;

    (void)state;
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

static void time_to_live_spares_the_last_whole_one(void **state)
{
    const json_t *old = add_snapshot("old", DAY(3), "a", NULL, 0);

    (void)state;
    (void)add_snapshot("other", DAY(4), "b", "another", 1);
    assert_true(dc_ws_is_spared(&caches, old));
    const json_t *first = add_snapshot("first", DAY(4), "a", "this", 1);
    json_t *status = json_object_get(add_snapshot("second", DAY(5), "a", "this", 2), "status");
    assert_false(dc_ws_is_spared(&caches, old) || dc_ws_is_spared(&caches, first));
    assert_true(
        dc_json_append(status, "excludedVolumes", json_pack("{ss}", "reason", "NotAClaim")));
    assert_false(dc_ws_is_spared(&caches, first));
    assert_true(dc_json_append(status, "excludedVolumes",
                               json_pack("{ss}", "reason", "NoSnapshotClass")));
    assert_true(dc_ws_is_spared(&caches, first));
}

static void what_is_being_read_is_spared(void **state)
{
    json_t *one = add_snapshot("one", DAY(3), "a", NULL, 0);

    (void)state;
    (void)json_object_clear(dc_json_at(one, "metadata.labels"));
    add_reader(restores, "theirs", json_pack("{ss}", "snapshotName", "one"), "InProgress");
    assert_false(dc_ws_is_spared(&caches, one));
    add_reader(restores, "n", json_pack("{ss}", "snapshotName", "one"), "InProgress");
    assert_true(dc_ws_is_spared(&caches, one));
    add_reader(restores, "n", json_pack("{ss}", "snapshotName", "one"), "Failed");
    assert_false(dc_ws_is_spared(&caches, one));
    for (int i = 0; i < 3; i++) {
        static const char *const kinds[] = {"WorkloadSnapshot", "VolumeSnapshot",
                                            "PersistentVolumeClaim"};

        add_reader(exports, "n",
                   json_pack("{s{ss ss}}", "source", "kind", kinds[i], "name", "one"),
                   "Running");
        assert_int_equal(dc_ws_is_spared(&caches, one), i < 2);
    }
}

static void a_volume_snapshot_is_not_known_by_its_name(void **state)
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

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *volume =
            json_pack("{ss ss*}", "claimName", "a", "creationTime", rows[i].was_cut);
        dc_autojson json_t *object =
            json_pack("{s{s{ss}} s{s{ss*}} s{ss*}}", "metadata", "labels", DC_WS_LABEL_UID,
                      rows[i].owner, "spec", "source", "persistentVolumeClaimName",
                      rows[i].claim, "status", "creationTime", rows[i].cut);

        assert_int_equal(dc_ws_is_own(snapshot, volume, object), rows[i].is_own);
    }
}

static void a_member_of_a_group_is_not_known_by_its_owner(void **state)
{
    dc_autojson json_t *group = json_pack("{s{ss}}", "metadata", "uid", "g");
    dc_autojson json_t *volumes =
        json_pack("[{ss ss}]", "claimName", "a", "volumeSnapshotClassName", "c");
    dc_autojson json_t *all =
        json_pack("[{s{ss s[{ss}]} s{ss s{ss}} s{sb}}]", "metadata", "name", "older",
                  "ownerReferences", "uid", "g", "spec", "volumeSnapshotClassName", "c",
                  "source", "persistentVolumeClaimName", "a", "status", "readyToUse", true);

    (void)state;
    dc_ws_group_find_members(volumes, group, all);
    assert_false(dc_ws_group_is_named(volumes));
}

/* The source was read a second time, because the cache did not have the first status yet. */
static void a_first_status_is_written_once(void **state)
{
    struct dc_ws_control control = {.caches = caches};
    struct dc_ws_entry e = {.base = {.item.state = DC_QUEUE_RUNNING, .uid = "one"},
                            .control = &control};

    (void)state;
    (void)add_snapshot("one", DAY(3), "a", NULL, 0);
    dc_ws_refuse(&e, "SourceNotFound", "it is gone");
    assert_null(e.written);
    assert_int_equal(e.base.item.state, DC_QUEUE_DELAYED);
}

static void each_schedule_has_gauges_while_it_exists(void **state)
{
    struct dc_ws_control control = {.caches = caches};
    json_t *schedule =
        put_object(snapshots, json_pack("{s{ss ss ss} s{ss} s{ss}}", "metadata", "name", "db",
                                        "uid", "this", "namespace", "n", "spec", "schedule",
                                        "@daily", "status", "overdueTime", DAY(1)));
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16), later = DC_BUF(1 << 16);
    struct dc_metrics *metrics = NULL;
    struct dc_err err = {0};

    (void)state;
    assert_int_equal(dc_metrics_new(&metrics, &err), 0);
    assert_int_equal(dc_metrics_add_all(metrics, dc_ws_schedule_metrics, DC_WS_SCHEDULE_METRICS,
                                        control.schedules, &err),
                     0);
    dc_ws_measure_schedules(&control);
    dc_metrics_write(metrics, &page);
    assert_non_null(strstr(page.data, "\ndecant_snapshot_schedule_last_success_timestamp_"
                                      "seconds{namespace=\"n\",name=\"db\"} 0\n"));
    assert_non_null(strstr(
        page.data, "_deadline_timestamp_seconds{namespace=\"n\",name=\"db\"} 1767225600\n"));
    dc_autojson json_t *deleted = json_deep_copy(schedule);
    assert_int_equal(dc_kube_cache_drop(snapshots, deleted, &err), 0);
    dc_ws_measure_schedules(&control);
    dc_metrics_write(metrics, &later);
    assert_int_equal(later.len, 0);
    dc_metrics_free(metrics);
}

#define WITH_CACHES(test) cmocka_unit_test_setup_teardown(test, make_caches, free_caches)

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_CACHES(members_and_their_order),
        WITH_CACHES(those_of_an_earlier_release_are_adopted_once),
        WITH_CACHES(time_to_live_spares_the_last_whole_one),
        WITH_CACHES(what_is_being_read_is_spared),
        WITH_CACHES(each_schedule_has_gauges_while_it_exists),
        WITH_CACHES(a_first_status_is_written_once),
        cmocka_unit_test(a_volume_snapshot_is_not_known_by_its_name),
        cmocka_unit_test(a_member_of_a_group_is_not_known_by_its_owner),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
