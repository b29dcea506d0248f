// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_live.c - live backups. The schedule db stores the PVC data, whose storage has no
 * snapshots, while the pod app uses it.
 */
#include "claims/controller.h"
#include "exports/controller.h"
#include "schedules/scheduled_snapshot.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/guests.h"
#include "sim/neighbours/readers.h"
#include "snapshots/controller.h"

#define NS "app"
#define HOOKS \
    "pre.hook.backup.velero.io/command: freeze, post.hook.backup.velero.io/command: thaw"

static struct {
    const json_t *claim, *pod, *schedule, *export;
    struct sim_guest *guest;
    unsigned requests;
} world;

static void start_pod(const char *node, const char *annotations)
{
    world.pod = sim_create(
        "{kind: Pod, metadata: {namespace: " NS ", name: app, annotations: {%s}}, spec: "
        "{nodeName: %s, securityContext: {fsGroup: 7, seLinuxOptions: {level: 's0:c1,c2'}}, "
        "containers: [{name: c, image: none}], "
        "volumes: [{name: v, persistentVolumeClaim: {claimName: data}}]}}",
        annotations, node);
    sim_await(dc_json_text_is(sim_latest(world.pod), "status.phase", "Running"));
}

static void set_up(const char *annotations)
{
    world = (typeof(world)){0};
    sim_allow_faults(false);
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS ", name: hooks}, roleRef: "
               "{kind: ClusterRole, name: decant-hooks}, subjects: [{kind: ServiceAccount, "
               "namespace: decant-system, name: decant-controller}]}");
    prepare_backups(NS);
    world.claim = sim_create_filled_claim(NS, "data", "files");
    start_pod("node-2", annotations);
    if (annotations[0])
        world.guest = sim_add_guest("app", world.claim);
    world.schedule =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: db}, spec: "
                   "{source: {kind: PersistentVolumeClaim, name: data}, schedule: '@manual', "
                   "snapshotsToKeep: 1, copy: {consistency: Live}}}");
    world.export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));
    sim_settle();
    sim_allow_faults(true);
}

static const json_t *request_backup(void)
{
    const char *request = sim_text("r%u", ++world.requests);

    sim_patch(world.schedule, "{spec: {backupRequest: %s}}", request);
    sim_await(dc_json_text_is(sim_latest(world.schedule), "status.lastRequest.name", request));
    const char *name =
        dc_json_str(sim_latest(world.schedule), "status.lastRequest.snapshotName");

    sim_await(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name));
    return sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name);
}

static bool is_in_phase(const json_t *snapshot, const char *phase)
{
    return dc_json_text_is(sim_latest(snapshot), "status.phase", phase);
}

static void await_end(const json_t *snapshot)
{
    sim_await(is_in_phase(snapshot, "Succeeded") || is_in_phase(snapshot, "Failed"));
}

static void await_release(void)
{
    sim_await(!sim_find_reader(NS) && !(world.guest && world.guest->frozen));
    sim_settle();
    assert_false(dc_json_at(sim_latest(world.pod), "metadata.deletionTimestamp"));
}

/* Returns the export's entry. A lost response to a pre hook fails the snapshot instead. */
static const json_t *await_backup(const json_t *snapshot)
{
    await_end(snapshot);
    if (!sim_is_calm() && export_is(snapshot, "Failed", "HookFailed"))
        return await_backup(request_backup());
    sim_require(export_is(snapshot, "Succeeded", "Stored"), "%s",
                sim_dump(get_ready(snapshot)));
    sim_await(has_backup(world.export, sim_name(snapshot)));
    await_release();
    const json_t *entry = dc_json_find(dc_json_at(sim_latest(world.export), "status.snapshots"),
                                       "name", sim_name(snapshot));

    assert_true(dc_json_bool(entry, "liveFiles"));
    return entry;
}

static const char *recover(const json_t *entry)
{
    return sim_bucket_recover(sim_text(BUCKET "/db/%s", dc_json_str(entry, "name")), "data");
}

static bool has_loss(const json_t *entry, const char *loss)
{
    return strstr(sim_dump(entry), loss) && json_object_get(entry, "losses");
}

/* `reason` is NULL if two limits expire at the same time. */
static void expect_failure(const json_t *snapshot, const char *reason, const char *text)
{
    await_end(snapshot);
    sim_require(is_in_phase(snapshot, "Failed") &&
                    (!reason || export_is(snapshot, "Failed", reason)) &&
                    export_says(snapshot, text),
                "%s", sim_dump(get_ready(snapshot)));
    assert_false(has_backup(world.export, sim_name(snapshot)));
}

/* --- Backups --- */

static void back_up_beside_the_pod(void)
{
    set_up("");
    const json_t *snapshot = request_backup();

    sim_await(sim_count_pushes("data.decant-chain") > 0);
    const json_t *reader = sim_find_reader(NS);
    assert_true(dc_json_text_is(reader, "spec.nodeName", "node-2"));
    assert_true(
        dc_json_text_is(reader, "spec.securityContext.seLinuxOptions.level", "s0:c1,c2"));
    assert_null(dc_json_at(reader, "spec.securityContext.fsGroup"));
    assert_true(
        dc_json_bool(dc_json_find(dc_json_at(reader, "spec.volumes"), "name", "decant-source"),
                     "persistentVolumeClaim.readOnly"));
    const json_t *first = await_backup(snapshot);

    assert_string_equal(recover(first), "files");
    assert_null(json_object_get(first, "losses"));
    assert_int_equal(sim_copies("files"), 1);
    sim_require_if_calm(sim_events(snapshot, "SnapshotReady") == 1);
    sim_set_content(world.claim, "more");
    const json_t *second = await_backup(request_backup());

    assert_string_equal(recover(second), "more");
    assert_non_null(json_object_get(second, "changesSince"));
    assert_true(dc_json_has_condition(sim_latest(world.export), "Ready"));
}

static void read_between_the_hooks(void)
{
    set_up(HOOKS);
    sim_delay_pods(NS, 100 * SIM_SECOND, SIM_SECOND);
    const json_t *entry = await_backup(request_backup());

    sim_require(strcmp(recover(entry), SIM_SETTLED) == 0 || has_loss(entry, "QuiesceTimeout"),
                "the backup has unsettled data, but is not degraded");
    /* The slow start of the reader pod does not count as frozen time. */
    sim_require_if_calm(!json_object_get(entry, "losses") && world.guest->freezes == 1 &&
                        world.guest->longest_ms < 20 * SIM_SECOND);
}

static void thaw_during_a_slow_upload(void)
{
    set_up(HOOKS);
    sim_bucket_is.push_ms = 10 * SIM_MINUTE;
    const json_t *entry = await_backup(request_backup());

    assert_true(has_loss(entry, "QuiesceTimeout"));
    sim_require_if_calm(world.guest->longest_ms <= 62 * SIM_SECOND);
    assert_true(export_is(world.export, "Scheduled", "Degraded"));
}

static void degrade_for_a_file_that_keeps_changing(void)
{
    set_up("");
    sim_bucket_is.left_out = "files that moved or kept changing (1): busy.log";
    assert_true(has_loss(await_backup(request_backup()), "FilesOmitted"));
    assert_true(export_says(world.export, "busy.log"));
}

static void let_the_pod_move(void)
{
    set_up("");
    sim_bucket_is.push_ms = 10 * SIM_MINUTE;
    const json_t *snapshot = request_backup();

    sim_await(sim_count_pushes("data.decant-chain") > 0);
    delete_and_await(world.pod);
    start_pod("node-1", "");
    sim_run_for(SIM_MINUTE);
    assert_true(dc_json_text_is(sim_find_reader(NS), "spec.nodeName", "node-1"));
    assert_string_equal(recover(await_backup(snapshot)), "files");
}

static void store_in_two_buckets(void)
{
    set_up("");
    const json_t *other = create_export(NS, "other", WORKLOAD, "db", to_bucket("other"));

    sim_settle();
    const json_t *snapshot = request_backup();

    (void)await_backup(snapshot);
    sim_await(has_backup(other, sim_name(snapshot)));
}

/* --- Failures --- */

static void thaw_when_the_snapshot_is_deleted(void)
{
    set_up(HOOKS);
    sim_allow_faults(false);
    sim_bucket_is.push_ms = 10 * SIM_MINUTE;
    const json_t *snapshot = request_backup();

    sim_await(sim_count_pushes("data.decant-chain") > 0);
    sim_allow_faults(true);
    delete_and_await(snapshot);
    await_release();
    assert_int_equal(count_backups(world.export), 0);
    sim_bucket_is.push_ms = 5 * SIM_SECOND;
    const json_t *next = request_backup();

    /* The export abandons the deleted snapshot, which must not count for the next one. */
    sim_await(dc_json_at(sim_latest(world.export), "status.givenUp"));
    sim_require_if_calm(dc_scheduled_is_awaited(sim_latest(world.export), sim_latest(next)));
    (void)await_backup(next);
}

static void back_up_after_the_latest_snapshot_is_deleted(void)
{
    set_up("");
    sim_allow_faults(false);
    const json_t *snapshot = request_backup();

    (void)await_backup(snapshot);
    delete_and_await(snapshot);
    sim_allow_faults(true);
    (void)await_backup(request_backup());
}

static void report_a_snapshot_that_ends_before_the_manifests(void)
{
    set_up(HOOKS);
    sim_allow_faults(false);
    const json_t *snapshot =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: once}, spec: "
                   "{source: {kind: PersistentVolumeClaim, name: data}, "
                   "copy: {consistency: Live}}}");
    const json_t *export = create_export(NS, "once", WORKLOAD, "once", to_bucket("once"));

    sim_await(
        dc_json_str(json_array_get(dc_json_at(sim_latest(export), "status.push.volumes"), 0),
                    "completionTime"));
    delete_and_await(snapshot);
    sim_allow_faults(true);
    await_release();
    sim_await(export_is(export, "Pending", "Unsupported"));
    assert_true(
        export_says(export, "cannot be completed: its live WorkloadSnapshot has ended"));
}

static void freeze_nothing_without_a_reader(void)
{
    set_up(HOOKS);
    sim_obstruct_readers(NS, SIM_READERS_REFUSED);
    expect_failure(request_backup(), NULL, "reader pod");
    assert_int_equal(world.guest->freezes, 0);
    sim_obstruct_readers(NS, SIM_READERS_RUN);
    (void)await_backup(request_backup());
}

static void fail_when_the_pvc_is_deleted(void)
{
    set_up("");
    sim_bucket_is.push_ms = 10 * SIM_MINUTE;
    const json_t *snapshot = request_backup();

    sim_await(sim_count_pushes("data.decant-chain") > 0);
    delete_and_await(world.pod);
    delete_and_await(world.claim);
    expect_failure(snapshot, "BackupFailed", "deleted or replaced");
    sim_await(export_says(world.export, "its live WorkloadSnapshot has failed"));
}

static void fail_when_no_attempt_succeeds(void)
{
    set_up("");
    sim_bucket_is.unreadable = "data.decant-chain";
    expect_failure(request_backup(), "BackupFailed", "no VolumeExport has stored");
    await_release();
    sim_bucket_is.unreadable = NULL;
    (void)await_backup(request_backup());
}

static void fail_without_a_bucket(void)
{
    set_up("");
    delete_and_await(world.export);
    const json_t *snapshot = request_backup();

    await_end(snapshot);
    assert_true(export_says(snapshot, "exists only in a bucket"));
}

static void refuse_a_vm_disk(void)
{
    set_up("");
    sim_patch(world.claim,
              "{metadata: {annotations: {cdi.kubevirt.io/storage.contentType: kubevirt}}}");
    expect_failure(request_backup(), "LiveNotSupported", "VM disk");
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD), 0);
}

static bool is_explored(const struct sim_request *request)
{
    return request->kind == DC_KUBE_WORKLOADSNAPSHOT || request->kind == DC_KUBE_VOLUMEEXPORT ||
           request->kind == DC_KUBE_POD;
}

static struct dc_claims_settings claims = {.token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_snapshots_controller, NULL},
    {&dc_exports_controller, &claims.agents},
    {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &sim_guests, NULL};

#define SCENARIO(function, runs)                                                            \
    {                                                                                       \
        .name = #function, .controllers = controllers, .neighbours = neighbours,            \
        .run = function, .explores = is_explored, .certificates = true, .max_runs = (runs), \
        .allows = SIM_FORBIDDEN                                                             \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(back_up_beside_the_pod, 6),
    SCENARIO(read_between_the_hooks, 12),
    SCENARIO(thaw_during_a_slow_upload, 6),
    SCENARIO(degrade_for_a_file_that_keeps_changing, 3),
    SCENARIO(let_the_pod_move, 3),
    SCENARIO(store_in_two_buckets, 3),
    SCENARIO(thaw_when_the_snapshot_is_deleted, 3),
    SCENARIO(back_up_after_the_latest_snapshot_is_deleted, 2),
    SCENARIO(report_a_snapshot_that_ends_before_the_manifests, 2),
    SCENARIO(freeze_nothing_without_a_reader, 3),
    SCENARIO(fail_when_the_pvc_is_deleted, 3),
    SCENARIO(fail_when_no_attempt_succeeds, 2),
    SCENARIO(fail_without_a_bucket, 1),
    SCENARIO(refuse_a_vm_disk, 1),
};

SIM_MAIN(scenarios)
