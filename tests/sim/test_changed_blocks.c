// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_changed_blocks.c - a schedule that keeps one snapshot of a Block volume, whose
 * driver tracks changed blocks. Agents get changes only against their base, and nothing leaks.
 */
#include <stdlib.h>

#include "base/num.h"
#include "exports/controller.h"
#include "runtime/storage/traits.h"
#include "schedules/change_tracking.h"
#include "shared/snapshot_metadata/delta_query.h"
#include "shared/snapshot_metadata/delta_report.h"
#include "sim/exports_fixture.h"
#include "snapshots/controller.h"

#define NS "shop"

static struct {
    const json_t *schedule, *export;
    unsigned requests, queries, uploads;
    uint64_t query_ms;
    bool fails, hides_change;
    bool forbids_capture; /* The temporary PVC may differ from the snapshot. */
    json_t *snapshot_ids; /* What the agents have recorded, by the name of the backup. */
    const char *backup;   /* The one that is being taken. */
} world;

/* --- The driver's service --- */

struct dc_delta_query {
    dc_delta_done_fn *done;
    void *arg;
    bool has_base;
    uint64_t timer;
};

static void answer_query(void *arg)
{
    struct dc_delta_query *q = arg;
    struct dc_block_map map = {0};
    struct dc_err err = {0};

    q->timer = 0;
    if (world.fails || !q->has_base)
        (void)dc_fail(&err, DC_UNAVAILABLE, 0, "the service is down");
    else
        assert_int_equal(dc_block_map_set_capacity(&map, DC_MIB, &err), 0);
    q->done(q->arg, map.bits ? &map : NULL, &err);
    dc_block_map_done(&map);
}

SIM_WRAP(int, dc_delta_query_start, struct dc_loop *loop, struct dc_kube *kube,
         const struct dc_delta_request *request, dc_delta_done_fn *done, void *arg,
         struct dc_delta_query **ret, struct dc_err *err)
{
    (void)loop, (void)kube, (void)err;
    world.queries++;
    *ret = malloc(sizeof **ret);
    assert_non_null(*ret);
    **ret = (struct dc_delta_query){done, arg, sim_content_at(request->base_handle) != NULL,
                                    sim_after(world.query_ms, answer_query, *ret)};
    return 0;
}

SIM_WRAP(void, dc_delta_query_free, struct dc_delta_query *query)
{
    if (query && query->timer)
        sim_cancel(query->timer);
    free(query);
}

/* --- Agents --- */

static void summarize_reads(const Decant__V1alpha1__ChainExport *chain,
                            Decant__V1alpha1__ReadSummary *summary)
{
    const Decant__V1alpha1__VolumeCapture *capture = chain->capture;

    world.uploads++;
    if (world.forbids_capture) {
        sim_require(!capture, "the agent is told that the volume equals the snapshot");
        return;
    }
    /* With a stale cache, the controller may not know the snapshot. */
    sim_require_if_calm(capture && capture->snapshot_id[0] && capture->time > 0);
    if (!capture)
        return;
    assert_int_equal(json_object_set_new(world.snapshot_ids, world.backup,
                                         json_string(capture->snapshot_id)),
                     0);
    if (!capture->changes)
        return;
    sim_require(dc_json_text_is(world.snapshot_ids, chain->changes_since,
                                capture->changes->base_snapshot_id),
                "the changes are not those since %s", chain->changes_since);
    summary->found_hidden_change = world.hides_change;
    summary->bytes_skipped = world.hides_change ? 0 : DC_MIB;
}

/* --- Scenarios --- */

static void set_trait(const char *value)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_ANNOTATION_CHANGED_BLOCK_TRACKING ": '%s'}}}",
              value);
}

static void request_backup(void)
{
    const char *request = sim_text("r%u", ++world.requests);

    sim_run_for(SIM_MINUTE);
    sim_patch(world.schedule, "{spec: {backupRequest: %s}}", request);
    sim_await(dc_json_text_is(sim_latest(world.schedule), "status.lastRequest.name", request));
    world.backup = dc_json_str(sim_latest(world.schedule), "status.lastRequest.snapshotName");
}

/* Returns status.lastReads. */
static const json_t *await_backup(void)
{
    sim_await(has_backup(world.export, world.backup));
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 1);
    return dc_json_at(sim_latest(world.export), "status.lastReads");
}

static const json_t *back_up_now(void)
{
    request_backup();
    return await_backup();
}

static void expect_skipped_data(void)
{
    const json_t *reads = back_up_now();

    sim_require_if_calm(dc_json_int(reads, "skippedBytes") == DC_MIB);
}

static void expect_full_read(const char *cause)
{
    const json_t *reads = back_up_now();

    assert_int_equal(dc_json_int(reads, "skippedBytes"), 0);
    sim_require_if_calm(strstr(dc_json_text_or_empty(reads, "trackingError"), cause));
}

static void begin(void)
{
    json_decref(world.snapshot_ids);
    memset(&world, 0, sizeof world);
    world.snapshot_ids = json_object();
    world.query_ms = 5 * SIM_SECOND;
    sim_bucket_is.summarizing_reads = summarize_reads;
    sim_allow_faults(false);
    prepare_backups(NS);
    set_trait("true");
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS ", name: data}, spec: {"
        "volumeMode: Block, storageClassName: fast, accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 1Gi}}}}");

    sim_await(dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    sim_set_content(claim, "disk");
    world.schedule =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                   ", name: db}, spec: {schedule: '0 0 29 2 *', snapshotsToKeep: 1, "
                   "source: {kind: PersistentVolumeClaim, name: data}}}");
    world.export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));
    expect_full_read("");
    sim_allow_faults(true);
}

static void keeps_the_base_until_the_next_backup(void)
{
    begin();
    expect_skipped_data();
    expect_skipped_data();
}

static void reads_everything_without_an_answer(void)
{
    begin();
    world.fails = true;
    expect_full_read("down");
    world.fails = false;
    world.query_ms = 60 * SIM_MINUTE;
    expect_full_read("in time");
    world.query_ms = 0;
    expect_skipped_data();
}

static void distrusts_a_driver_that_hides_a_change(void)
{
    begin();
    world.hides_change = true;
    expect_full_read("");
    const char *finder = world.backup;

    world.hides_change = false;
    expect_full_read("hiddenChanges");
    sim_patch(world.export,
              "{metadata: {annotations: {" DC_ANNOTATION_ACKNOWLEDGE_HIDDEN_CHANGE ": %s}}}",
              finder);
    expect_skipped_data();
}

/* Returns the temporary PVC of the second backup, whose upload waits for the driver. */
static const json_t *await_query(void)
{
    const json_t *claim = NULL;

    begin();
    world.query_ms = 9 * SIM_SECOND;
    request_backup();
    sim_await(world.queries == 1);
    sim_each (other, DC_KUBE_PVC, NS)
        if (dc_json_label(other, DC_LABEL_TEMPORARY))
            claim = other;
    sim_await(dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    return claim;
}

static void distrusts_a_copy_that_a_pod_has_used(void)
{
    const char *claim = dc_name(await_query());
    const json_t *pod = sim_create(
        "{kind: Pod, metadata: {namespace: " NS ", name: writer}, spec: {nodeName: node-2, "
        "terminationGracePeriodSeconds: 0, containers: [{name: c, image: c}], volumes: [{name: "
        "v, persistentVolumeClaim: {claimName: %s}}]}}",
        claim);

    world.forbids_capture = true;
    sim_run_for(SIM_MINUTE);
    sim_delete(pod);
    assert_non_null(strstr(dc_json_text_or_empty(await_backup(), "trackingError"), "a pod"));
}

static void drops_the_answer_if_the_origin_becomes_unknown(void)
{
    sim_patch(sim_get(DC_KUBE_CLONE, NS, dc_name(await_query())),
              "{spec: {source: {name: other}}}");
    world.forbids_capture = true;
    assert_int_equal(dc_json_int(await_backup(), "skippedBytes"), 0);
}

static void does_not_ask_again_for_a_running_upload(void)
{
    (void)await_query();
    sim_await(world.uploads == 2);
    sim_stop_controller();
    sim_start_controller(NULL);
    assert_int_equal(dc_json_int(await_backup(), "skippedBytes"), DC_MIB);
    assert_int_equal(world.queries, 1);
}

static const char *get_report(const json_t *snapshot)
{
    return dc_json_annotation(sim_latest(snapshot), DC_ANNOTATION_CHANGES);
}

/* There are more requests than the controller runs at once. */
static void answers_the_storage_class_test(void)
{
    const json_t *snapshots[7];

    begin();
    for (size_t i = 0; i < DC_LEN(snapshots); i++) {
        snapshots[i] = sim_create("{kind: VolumeSnapshot, metadata: {namespace: " NS
                                  ", name: s%zu}, spec: {source: {persistentVolumeClaimName: "
                                  "data}}}",
                                  i);
        sim_await(dc_json_bool(sim_latest(snapshots[i]), "status.readyToUse"));
    }
    for (size_t i = 1; i < DC_LEN(snapshots); i++)
        sim_patch(snapshots[i],
                  "{metadata: {annotations: {" DC_ANNOTATION_CHANGES_SINCE ": s0}}}");
    for (size_t i = 1; i < DC_LEN(snapshots); i++) {
        sim_await(get_report(snapshots[i]));
        assert_string_equal(get_report(snapshots[i]), "{\"changed\":[]}");
    }
    world.fails = true;
    sim_patch(snapshots[1], "{metadata: {annotations: {" DC_ANNOTATION_CHANGES ": null}}}");
    sim_await(get_report(snapshots[1]));
    assert_non_null(strstr(get_report(snapshots[1]), "the service is down"));
}

/* Returns the base, which is kept while the bucket rejects the next backup. */
static const json_t *block_next_backup(void)
{
    begin();
    const json_t *base = sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, world.backup);

    sim_bucket_is.denies = true;
    request_backup();
    sim_await(dc_json_text_is(sim_latest(base), "status.keptForExport", "db"));
    return base;
}

#define RELEASE(function, change)                        \
    static void function(void)                           \
    {                                                    \
        const json_t *base = block_next_backup();        \
                                                         \
        change;                                          \
        sim_await(!sim_latest(base));                    \
        sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 1); \
    }
RELEASE(releases_it_with_the_schedule, sim_delete(world.schedule))
RELEASE(releases_it_with_the_export, sim_delete(world.export))
RELEASE(releases_it_with_the_pvc, sim_delete(sim_get(DC_KUBE_PVC, NS, "data")))
RELEASE(releases_it_with_the_trait, set_trait("false"))
RELEASE(releases_it_when_suspended, sim_patch(world.schedule, "{spec: {suspend: true}}"))

static struct dc_agent_settings direct = {.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}};
static const struct dc_controller_entry controllers[] = {
    {&dc_exports_controller, &direct}, {&dc_snapshots_controller, NULL}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet,
    &sim_agent,  &sim_bucket,   &copier,        NULL};

#define SCENARIO(function, ...)                                         \
    {                                                                   \
        .name = #function, .run = function, .controllers = controllers, \
        .neighbours = neighbours, __VA_ARGS__                           \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(keeps_the_base_until_the_next_backup, .max_runs = 24),
    SCENARIO(reads_everything_without_an_answer, .max_runs = 6),
    SCENARIO(distrusts_a_driver_that_hides_a_change, .calm_only = true),
    SCENARIO(distrusts_a_copy_that_a_pod_has_used, .calm_only = true),
    SCENARIO(drops_the_answer_if_the_origin_becomes_unknown, .calm_only = true),
    SCENARIO(does_not_ask_again_for_a_running_upload, .calm_only = true),
    SCENARIO(answers_the_storage_class_test, .max_runs = 6),
    SCENARIO(releases_it_with_the_schedule, .max_runs = 6),
    SCENARIO(releases_it_with_the_export, .max_runs = 3),
    SCENARIO(releases_it_with_the_pvc, .max_runs = 3),
    SCENARIO(releases_it_with_the_trait, .max_runs = 3),
    SCENARIO(releases_it_when_suspended, .max_runs = 3),
};

SIM_MAIN(scenarios)
