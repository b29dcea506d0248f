// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_copies.c - snapshots that stop their workload and copy its volumes.
 *
 * The StatefulSet db has the PVCs data-db-0 and logs-db-0, and whenScaled: Delete. The generated
 * scenarios are named INCIDENT_while_PHASE, and draw the storage and the source at random.
 */
#include "base/volume/empty_tree.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/schedule/schedule.h"
#include "runtime/stop_names.h"
#include "sim/copies_user.h"
#include "sim/exports_fixture.h"
#include "sim/stops.h"
#include "snapshots/controller.h"
#include "snapshots/copies/stop_plan.h"
#include "workloads/run_state.h"

#define COPY     "copy: {consistency: Stop, timeoutSeconds: 1200}"
#define SET      "source: {kind: StatefulSet, name: db}, " COPY
#define ALL_PVCS "source: {kind: PersistentVolumeClaim, selector: {}}, " COPY

enum storage { LOCAL_PATH, CSI_WITHOUT_SNAPSHOTS, MIXED, STORAGES };

static const json_t *get_set(void)
{
    return sim_get(DC_KUBE_STATEFULSET, NS, "db");
}

static const json_t *get_claim(const char *name)
{
    return sim_get(DC_KUBE_PVC, NS, name);
}

static bool is_running(void)
{
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");

    return dc_json_text_is(pod, "status.phase", "Running") && !dc_json_is_deleting(pod);
}

static void write_both(const char *content)
{
    sim_set_content(get_claim("data-db-0"), content);
    sim_set_content(get_claim("logs-db-0"), content);
}

static const char *make_template(const char *name, bool is_local)
{
    return sim_text("{metadata: {name: %s}, spec: {storageClassName: %s, accessModes: "
                    "[ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
                    name, is_local ? "local" : "fast, volumeMode: Block");
}

static void prepare(enum storage storage)
{
    sim_allow_faults(false);
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: local}, provisioner: " SIM_LOCAL_PATH
               ", volumeBindingMode: WaitForFirstConsumer}");
    sim_create("{kind: StatefulSet, metadata: {namespace: " NS
               ", name: db}, spec: {serviceName: db, replicas: 1, "
               "persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}, selector: "
               "{matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: "
               "{containers: [{name: c, image: none}]}}, volumeClaimTemplates: [%s, %s]}}",
               make_template("data", storage != CSI_WITHOUT_SNAPSHOTS),
               make_template("logs", storage == LOCAL_PATH));
    sim_allow_stops(NS);
    sim_await(is_running());
    if (storage != MIXED)
        sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    write_both("first");
    sim_settle();
    sim_allow_faults(true);
}

static const json_t *create_snapshot(const char *name, const char *spec)
{
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                      ", name: %s}, spec: {%s}}",
                      name, spec);
}

static const char *get_reason(const json_t *snapshot)
{
    return dc_json_text_or_empty(get_ready(snapshot), "reason");
}

static void await_end(const json_t *snapshot)
{
    sim_await(!sim_latest(snapshot) ||
              (get_reason(snapshot)[0] && strcmp(get_reason(snapshot), "InProgress") != 0 &&
               !dc_json_at(sim_latest(snapshot), "metadata.finalizers")));
}

static void await_workload(void)
{
    sim_await(is_running() && dc_json_text_is(get_set(), DC_WHEN_SCALED, "Delete"));
    assert_int_equal(dc_json_int(get_set(), "spec.replicas"), 1);
    sim_await_no_trace_of_stops(NS);
}

static void expect_end(const json_t *snapshot, const char *reason)
{
    await_end(snapshot);
    sim_require(strcmp(get_reason(snapshot), reason) == 0, "expected %s: %s", reason,
                sim_dump(get_ready(snapshot)));
    await_workload();
}

static const json_t *get_part(const json_t *snapshot, size_t i)
{
    const json_t *volume =
        json_array_get(dc_json_at(sim_latest(snapshot), "status.volumes"), i);

    return dc_json_str(volume, "copyName")
               ? get_claim(dc_json_str(volume, "copyName"))
               : sim_get(DC_KUBE_SNAPSHOT, NS, dc_json_str(volume, "volumeSnapshotName"));
}

/* --- Invariants --- */

static void check(const struct sim_change *change)
{
    unsigned stopping = 0;

    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        stopping += dc_json_bool(snapshot, "status.stopped");
    sim_each (restore, DC_KUBE_WORKLOADRESTORE, NS)
        stopping += dc_json_bool(restore, "status.stopped");
    sim_require(stopping <= 1, "two operations have stopped the workload");
    sim_require(sim_count(DC_KUBE_WORKLOADRESTORE, NS) > 0 ||
                    !dc_json_is_deleting(get_claim("data-db-0")),
                "data lost: stopping the workload has deleted its PVC");
    if (!dc_json_at(change->after, "status.copy") ||
        !dc_json_bool(change->after, "status.readyToUse") ||
        dc_json_bool(change->before, "status.readyToUse"))
        return;
    const char *data = sim_content(get_part(change->after, 0)),
               *logs = sim_content(get_part(change->after, 1));

    sim_require(data && logs && data[0] && strcmp(data, logs) == 0,
                "wrong content: the volumes are not from the same moment");
    sim_require(!dc_json_at(change->after, "status.workload") ||
                    dc_json_text_is(change->after, "spec.source.kind", "Pod") ||
                    dc_workload_is_running(dc_json_at(change->after, "status.workload")),
                "the snapshot has recorded a stopped workload");
}

/* --- Incidents in each phase --- */

static void crash(const json_t *snapshot)
{
    sim_stop_controller();
    sim_run_for(SIM_MINUTE);
    sim_start_controller(NULL);
    expect_end(snapshot, "Ready");
}

static void outage(const json_t *snapshot)
{
    const bool is_copied = dc_ws_get_copy_phase(snapshot) >= DC_WS_COPY_STARTING;

    sim_stop_controller();
    sim_run_for(SIM_HOUR);
    sim_start_controller(NULL);
    expect_end(snapshot, is_copied ? "Ready" : "DeadlineExceeded");
}

static void deletion(const json_t *snapshot)
{
    sim_delete(snapshot);
    sim_await(!sim_latest(snapshot));
}

static bool try_to_patch_set(const char *patch)
{
    return is_admitted((struct sim_request){.verb = DC_KUBE_MERGE_PATCH,
                                            .kind = DC_KUBE_STATEFULSET,
                                            .name = "db",
                                            .body = sim_yaml("%s", patch)});
}

/* A GitOps tool reverts whenScaled, but leaves the replicas alone. */
static void revert_when_scaled(void)
{
    (void)try_to_patch_set(
        "{spec: {persistentVolumeClaimRetentionPolicy: {whenScaled: Delete}}}");
    assert_true(dc_json_int(get_set(), "spec.replicas") == 1 ||
                dc_json_text_is(get_set(), DC_WHEN_SCALED, "Retain"));
}

static void sync_from_git(const json_t *snapshot)
{
    assert_true(try_to_patch_set("{metadata: {annotations: null}, spec: {replicas: 1}}"));
    expect_end(snapshot, "Ready");
}

/* Release 0.6.0 has brought the snapshot this far. */
static void take_over_from_release(const json_t *snapshot)
{
    sim_stop_controller();
    sim_record_stop_as_released(snapshot);
    sim_scale_recorded_workloads(snapshot);
    sim_start_controller(NULL);
}

static void upgrade(const json_t *snapshot)
{
    take_over_from_release(snapshot);
    sim_await_fence(snapshot);
    revert_when_scaled();
    expect_end(snapshot, "Ready");
}

static void upgrade_and_scale_up(const json_t *snapshot)
{
    take_over_from_release(snapshot);
    sim_allow_pods_during_copies();
    sim_patch(get_set(), "{spec: {replicas: 1}}");
}

/* A Job comes and goes while the controller is down. */
static void unseen_writer(const json_t *snapshot)
{
    sim_stop_controller();
    if (may_create(make_pod("data-db-0")))
        write_both("second");
    sim_start_controller(NULL);
    expect_end(snapshot, "Ready");
    assert_string_equal(sim_content(get_part(snapshot, 0)),
                        dc_ws_get_copy_phase(snapshot) < DC_WS_COPY_STOPPING ? "second"
                                                                             : "first");
}

/* The admission policy is missing. */
static void unfenced_writer(const json_t *snapshot)
{
    const json_t *pod = sim_create_json(make_pod("data-db-0"));

    write_both("second");
    await_end(snapshot);
    assert_int_equal(dc_json_bool(sim_latest(snapshot), "status.readyToUse"),
                     dc_ws_get_copy_phase(snapshot) >= DC_WS_COPY_STARTING);
    sim_delete(pod);
}

static void second_snapshot(const json_t *snapshot)
{
    expect_end(create_snapshot("another", SET), "Ready");
    expect_end(snapshot, "Ready");
}

static void role_revoked(const json_t *snapshot)
{
    (void)snapshot;
    sim_delete(sim_get(SIM_ROLEBINDING, NS, "restores"));
    sim_run_for(5 * SIM_MINUTE);
    sim_allow_stops(NS);
}

/* Whatever happens, the workload runs again, and nothing outlives the snapshot. */
static void run_incident(void (*incident)(const json_t *snapshot), enum dc_ws_copy_phase phase,
                         unsigned variant)
{
    variant += phase + sim_random(2 * STORAGES);
    prepare((enum storage)(variant % STORAGES));
    const json_t *snapshot = create_snapshot("nightly", variant % 2 ? SET : ALL_PVCS);

    sim_await(dc_ws_get_copy_phase(sim_latest(snapshot)) >= phase);
    if (phase == DC_WS_COPY_STOPPING)
        sim_await(!is_running());
    if (phase == DC_WS_COPY_COPYING)
        sim_await(sim_running_fills() > 0);
    incident(sim_latest(snapshot));
    await_end(snapshot);
    await_workload();
    sim_each (each, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_bool(each, "status.readyToUse"))
            sim_delete(each);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 2 && sim_count(DC_KUBE_PV, NULL) == 2 &&
              sim_count(DC_KUBE_SNAPSHOT, NS) == 0);
}

/* clang-format off */
#define STOPPED_PHASES(X, incident, allowed) \
    X(incident, STOPPING, allowed) X(incident, COPYING, allowed) X(incident, STARTING, allowed)
#define PHASES(X, incident, allowed) \
    X(incident, CHECKING, allowed) X(incident, PROVISIONING, allowed) \
    STOPPED_PHASES(X, incident, allowed)
#define INCIDENTS(X) \
    PHASES(X, crash, 0) PHASES(X, outage, 0) PHASES(X, deletion, 0) \
    STOPPED_PHASES(X, upgrade, 0) STOPPED_PHASES(X, upgrade_and_scale_up, 0) \
    PHASES(X, sync_from_git, 0) PHASES(X, unseen_writer, 0) PHASES(X, unfenced_writer, 0) \
    PHASES(X, second_snapshot, 0) PHASES(X, role_revoked, SIM_FORBIDDEN)
/* clang-format on */
#define DEFINE(incident, phase, allowed)                              \
    static void incident##_while_##phase(void)                        \
    {                                                                 \
        run_incident(incident, DC_WS_COPY_##phase, sizeof #incident); \
    }
INCIDENTS(DEFINE)

/* --- Other scenarios --- */

static void crash_at_each_write(void)
{
    prepare(MIXED);
    const json_t *snapshot = create_snapshot("nightly", SET);

    expect_end(snapshot, "Ready");
    assert_int_equal(sim_kind(get_part(snapshot, 0)), DC_KUBE_PVC);
    assert_int_equal(sim_kind(get_part(snapshot, 1)), DC_KUBE_SNAPSHOT);
    assert_false(may_create(make_pod(sim_name(get_part(snapshot, 0)))));
    sim_delete(get_part(snapshot, 0));
    sim_await(strcmp(get_reason(snapshot), "VolumeSnapshotMissing") == 0);
}

static void delete_copies_despite_retain(void)
{
    prepare(CSI_WITHOUT_SNAPSHOTS);
    sim_allow_faults(false);
    sim_delete(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"));
    sim_create("{kind: StorageClass, metadata: {name: fast}, provisioner: " SIM_DRIVER
               ", reclaimPolicy: Retain}");
    const json_t *snapshot = create_snapshot("nightly", SET);

    expect_end(snapshot, "Ready");
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 4);
    sim_delete(snapshot);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2);
}

static bool exceed_quota(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC)
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void refuse_before_stopping(void)
{
    static const char manifest[] =
        "{apiVersion: protection.decant.dev/v1alpha1, kind: WorkloadSnapshot, metadata: {name: "
        "a}, spec: {source: {kind: StatefulSet, name: db}";

    prepare(LOCAL_PATH);
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");

    /* This user may not patch Deployments. */
    assert_true(may_create(sim_yaml("%s}}", manifest)));
    assert_false(may_create(sim_yaml("%s, " COPY "}}", manifest)));
    expect_end(create_snapshot("quota", SET), "NotAllowed");
    const json_t *bare = sim_create_json(make_pod("data-db-0"));

    expect_end(create_snapshot("pod", "source: {kind: Pod, name: job}, " COPY), "InUse");
    sim_delete(bare);
    sim_await(!sim_latest(bare));
    expect_end(create_snapshot("class", "source: {kind: StatefulSet, name: db}, copy: "
                                        "{consistency: Stop, storageClassName: typo}"),
               "CopyFailed");
    sim_patch(sim_get(DC_KUBE_NODE, NULL, dc_json_str(pod, "spec.nodeName")),
              "{spec: {taints: [{key: node.kubernetes.io/unreachable, effect: NoSchedule}]}}");
    sim_settle();
    expect_end(create_snapshot("node", SET), "NodeNotReady");
    sim_delete(sim_get(SIM_ROLEBINDING, NS, "restores"));
    expect_end(create_snapshot("role", SET), "NotAllowed");
    assert_non_null(sim_latest(pod));
}

static void keep_running_without_a_volume(void)
{
    prepare(MIXED);
    sim_pause(&sim_provisioner, true);
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0"),
                 *snapshot = create_snapshot("nightly", SET);

    await_end(snapshot);
    assert_true(dc_json_text_is(sim_latest(snapshot), "status.phase", "Failed"));
    assert_non_null(sim_latest(pod));
    sim_pause(&sim_provisioner, false);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 2 && sim_count(DC_KUBE_PV, NULL) == 2);
}

static void change_the_workload_while_provisioning(void)
{
    prepare(MIXED);
    sim_pause(&sim_provisioner, true);
    const json_t *snapshot = create_snapshot("nightly", SET);

    sim_await(sim_count(DC_KUBE_PVC, NS) >= 3);
    sim_patch(get_set(), "{spec: {minReadySeconds: 1}}");
    sim_run_for(30 * SIM_SECOND);
    write_both("second");
    sim_pause(&sim_provisioner, false);
    expect_end(snapshot, "Ready");
    assert_string_equal(sim_content(get_part(snapshot, 0)), "second");
}

static void give_up_a_slow_copy(void)
{
    prepare(LOCAL_PATH);
    const json_t *snapshot = create_snapshot("nightly", SET);

    sim_await(!is_running());
    sim_pause(&sim_scheduler, true);
    sim_await(strstr(sim_metrics(), "\ndecant_workload_restart_deadline_timestamp_seconds 17"));
    sim_await(!sim_get(DC_KUBE_POD, NS, "db-0"));
    sim_within(21 * SIM_MINUTE, sim_get(DC_KUBE_POD, NS, "db-0"));
    await_end(snapshot);
    assert_true(dc_json_text_is(sim_latest(snapshot), "status.phase", "Failed"));
    sim_await(strstr(sim_metrics(), "\ndecant_workload_restart_deadline_timestamp_seconds 0"));
    sim_pause(&sim_scheduler, false);
    await_workload();
}

static const json_t *create_restore(const char *name)
{
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", name: %s}, spec: {snapshotName: monday, target: {kind: StatefulSet, "
                      "name: db}, targetReadinessPolicy: StopTarget, undo: {policy: Never}}}",
                      name);
}

/* The restore waits for one snapshot, and another snapshot waits for the restore. */
static void restore_between_snapshots(void)
{
    prepare(LOCAL_PATH);
    expect_end(create_snapshot("monday", SET), "Ready");
    write_both("second");
    /* Four operations within 10 seconds would read the StatefulSet as often as a hot loop. */
    sim_run_for(SIM_MINUTE);
    const json_t *before = create_snapshot("before", SET);

    sim_await(dc_json_bool(sim_latest(before), "status.stopped"));
    const json_t *restore = create_restore("back");

    sim_await(dc_json_at(sim_latest(restore), "status.phase"));
    const json_t *after = create_snapshot("after", ALL_PVCS);

    expect_end(after, "Ready");
    assert_true(dc_json_has_condition(sim_latest(restore), "Complete"));
    assert_string_equal(sim_content(get_part(before, 0)), "second");
    assert_string_equal(sim_content(get_part(after, 0)), "first");
}

static void back_up_after_a_restore_gets_no_volume(void)
{
    prepare(LOCAL_PATH);
    expect_end(create_snapshot("monday", SET), "Ready");
    write_both("second");
    sim_allow_faults(false);
    sim_pause(&sim_provisioner, true);
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0"), *restore = create_restore("back");

    sim_run_for(SIM_MINUTE);
    const json_t *snapshot = create_snapshot("tuesday", SET);

    sim_await(strstr(dc_json_text_or_empty(get_ready(snapshot), "message"),
                     "waiting for WorkloadRestore back"));
    sim_within(15 * SIM_MINUTE, dc_json_text_is(sim_latest(restore), "status.phase", "Failed"));
    assert_non_null(sim_latest(pod));
    sim_pause(&sim_provisioner, false);
    expect_end(snapshot, "Ready");
    assert_string_equal(sim_content(get_part(snapshot, 0)), "second");
}

static const json_t *take_plain_snapshot(const char *name)
{
    const json_t *snapshot = create_snapshot(name, "source: {kind: StatefulSet, name: db}");

    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    return dc_json_at(sim_latest(snapshot), "status.workload");
}

/* The pod has a finalizer, so the operation cannot get past stopping the workload. */
static void snapshot_during_stop(const char *name, const json_t *pod)
{
    const json_t *spec = json_object_get(get_set(), "spec");

    sim_await(!is_running());
    const json_t *recorded = take_plain_snapshot(name);

    sim_require(json_equal(json_object_get(recorded, "spec"), spec) &&
                    !dc_json_annotation(recorded, DC_ANNOTATION_STOPPED_BY),
                "the snapshot has recorded a stopped workload");
    sim_patch(pod, "{metadata: {finalizers: null}}");
    await_workload();
    sim_settle();
}

static const json_t *hold_pod(void)
{
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");

    sim_patch(pod, "{metadata: {finalizers: [example.org/hold]}}");
    return pod;
}

/* A restore of an earlier snapshot then has to scale the StatefulSet to zero. */
static void change_template(void)
{
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");

    sim_patch(get_set(), "{spec: {template: {metadata: {labels: {version: later}}}}}");
    sim_delete(pod);
    sim_await(!sim_latest(pod) && is_running());
    sim_settle();
}

static void snapshot_a_stopped_workload(void)
{
    prepare(MIXED);
    create_snapshot("monday", SET);
    snapshot_during_stop("during-copy", hold_pod());
    change_template();
    create_restore("back");
    snapshot_during_stop("during-restore", hold_pod());
    sim_patch(get_set(), "{spec: {replicas: 0, persistentVolumeClaimRetentionPolicy: "
                         "{whenScaled: Retain}}}");
    assert_false(dc_workload_is_running(take_plain_snapshot("by-user")));
}

/* The restore's copies take a while, which is no downtime. */
static void report_a_restore_that_hangs(void)
{
    static const char metric[] = "\ndecant_workload_restart_deadline_timestamp_seconds ";

    prepare(LOCAL_PATH);
    expect_end(create_snapshot("monday", SET), "Ready");
    const json_t *pod = hold_pod(), *restore = create_restore("back");

    sim_await(!is_running());
    const long long stop_s = dc_time_s(sim_latest(restore), "status.stopTime");

    assert_true(stop_s > dc_time_s(sim_latest(restore), "status.startTime"));
    sim_await(strstr(sim_metrics(), sim_text("%s%lld", metric, stop_s + 1800)));
    sim_patch(pod, "{metadata: {finalizers: null}}");
    await_workload();
    sim_settle();
    sim_await(strstr(sim_metrics(), sim_text("%s0", metric)));
}

static void sync_from_git_after_a_restore_fails(void)
{
    prepare(LOCAL_PATH);
    expect_end(create_snapshot("monday", SET), "Ready");
    change_template();
    const json_t *pod = hold_pod(), *restore = create_restore("back");

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Failed"));
    sim_stop_controller();
    assert_int_equal(dc_json_int(get_set(), "spec.replicas"), 0);
    revert_when_scaled();
    sim_patch(pod, "{metadata: {finalizers: null}}");
    sim_start_controller(NULL);
    await_workload();
    assert_string_equal(sim_content(get_claim("data-db-0")), "first");
}

static void stop_all_users_of_the_pvcs(void)
{
    prepare(LOCAL_PATH);
    const json_t *web =
        sim_create("{kind: Deployment, metadata: {namespace: " NS
                   ", name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}}, "
                   "template: {metadata: {labels: {app: web}}, spec: %s}}}",
                   sim_dump(json_object_get(make_pod("logs-db-0"), "spec")));

    sim_settle();
    expect_end(create_snapshot("only-db", SET), "InUse");
    expect_end(create_snapshot("both", ALL_PVCS), "Ready");
    sim_await(dc_json_has_condition(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, "both"),
                                    DC_WORKLOAD_READY));
    sim_await(dc_json_int(sim_latest(web), "status.readyReplicas") == 2);
}

static void leave_readers_running(void)
{
    prepare(LOCAL_PATH);
    const json_t *reader = sim_create_json(make_reader("logs-db-0"));
    json_t *another = sim_keep(json_deep_copy(make_reader("data-db-0")));

    (void)dc_json_put(json_object_get(another, "metadata"), "name", json_string("another"));
    sim_await(dc_json_text_is(sim_latest(reader), "status.phase", "Running"));
    const json_t *snapshot = create_snapshot("backup", sim_random(2) ? SET : ALL_PVCS);

    sim_await(dc_ws_get_copy_phase(sim_latest(snapshot)) >= DC_WS_COPY_COPYING);
    assert_true(may_create(another));
    expect_end(snapshot, "Ready");
    assert_string_equal(sim_content(get_part(snapshot, 1)), "first");
    assert_true(sim_latest(reader) && !dc_json_is_deleting(sim_latest(reader)));
}

static void stop_the_pod_that_is_the_source(void)
{
    prepare(LOCAL_PATH);
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "db-0");

    expect_end(create_snapshot("pod", "source: {kind: Pod, name: db-0}, " COPY), "Ready");
    assert_null(sim_latest(pod));
}

static void stop_a_vm(void)
{
    prepare(CSI_WITHOUT_SNAPSHOTS);
    sim_create_filled_claim(NS, "a", "disk");
    sim_create_filled_claim(NS, "b", "disk");
    const json_t *vm = sim_create(
        "{kind: VirtualMachine, metadata: {namespace: " NS
        ", name: vm}, spec: {runStrategy: Always, template: {spec: {domain: {devices: {disks: "
        "[{name: a}, {name: b}]}}, volumes: [{name: a, persistentVolumeClaim: {claimName: a}}, "
        "{name: b, persistentVolumeClaim: {claimName: b}}]}}}}");

    sim_await(sim_count(DC_KUBE_POD, NS) == 2);
    expect_end(create_snapshot("vm", "source: {kind: VirtualMachine, name: vm}, " COPY),
               "Ready");
    assert_string_equal(dc_json_str(sim_latest(vm), "spec.runStrategy"), "Always");
}

static void refuse_a_modified_copy(void)
{
    prepare(LOCAL_PATH);
    const json_t *snapshot = create_snapshot("monday", SET);

    expect_end(snapshot, "Ready");
    sim_set_content(get_part(snapshot, 0), "modified");
    const json_t *restore = create_restore("back");

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Failed"));
    assert_string_equal(sim_content(get_claim("data-db-0")), "first");
}

/* Returns the name of the new snapshot. */
static const char *request_backup(const json_t *schedule, const char *request)
{
    sim_patch(schedule, "{spec: {backupRequest: %s}}", request);
    sim_await(dc_json_text_is(sim_latest(schedule), "status.lastRequest.name", request));
    return dc_json_str(sim_latest(schedule), "status.lastRequest.snapshotName");
}

static const char *back_up_content(const json_t *schedule, const char *request,
                                   const char *content)
{
    write_both(content);
    const char *name = request_backup(schedule, request);

    sim_await(dc_ws_get_copy_phase(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name)) ==
              DC_WS_COPY_STORED);
    assert_string_equal(sim_bucket_recover(sim_text(BUCKET "/db/%s", name), "data-db-0"),
                        content);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2);
    await_workload();
    return name;
}

/* From the third backup on, the disk is not mounted. */
static void back_up_and_expire(void)
{
    prepare(LOCAL_PATH);
    prepare_backups(NS);
    const json_t *schedule =
        create_snapshot("db", SET ", schedule: '@manual', snapshotsToKeep: 1");
    const json_t *export =
        create_export(NS, "db", WORKLOAD, "db",
                      sim_text("%s, snapshotsToKeep: 1, fullEvery: 1", to_bucket("db")));

    sim_await(dc_json_bool(sim_latest(schedule), "status.checkingSource"));
    sim_settle();
    assert_false(dc_json_bool(sim_latest(schedule), "status.checkingSource"));
    const char *first = back_up_content(schedule, "a", "first");
    const char *second = back_up_content(schedule, "b", "second");
    const json_t *with_data = sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, second);

    assert_true(
        json_equal(dc_json_at(with_data, "status.startTime"),
                   dc_json_at(dc_json_find(dc_json_at(sim_latest(export), "status.snapshots"),
                                           "name", second),
                              "captureTime")));
    sim_await(!sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, first));
    assert_true(dc_json_has_condition(sim_latest(schedule), "Scheduled"));
    back_up_content(schedule, "c", DC_EMPTY_TREE_SUM);
    sim_delete(with_data);
    back_up_content(schedule, "d", DC_EMPTY_TREE_SUM);
    sim_shift_wall_clock(800 * SIM_DAY);
    sim_run_for(SIM_HOUR);
    assert_true(export_is(export, "Scheduled", "OnSchedule"));
    assert_null(dc_json_at(sim_latest(schedule), "status.lastScheduleTime"));
    const size_t n = sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS);

    sim_patch(schedule, "{spec: {schedule: '@daily', snapshotsToKeep: 9}}");
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS), n);
    assert_false(has_backup(export, first));
    assert_true(has_backup(export, second));
}

static void keep_running_while_the_bucket_is_unusable(void)
{
    prepare(LOCAL_PATH);
    prepare_backups(NS);
    sim_bucket_is.denies = true;
    const char *pod = sim_uid(sim_get(DC_KUBE_POD, NS, "db-0"));
    const json_t *schedule = create_snapshot("db", SET ", schedule: '0 1 * * *'");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db", to_bucket("db"));

    sim_await(export_is(export, "Scheduled", "AccessDenied"));
    const char *name = request_backup(schedule, "a");

    sim_await(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name));
    expect_end(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name), "DestinationNotWritable");
    sim_run_for(3 * SIM_HOUR);
    assert_non_null(dc_json_at(sim_latest(schedule), "status.lastScheduleTime"));
    assert_string_equal(sim_uid(sim_get(DC_KUBE_POD, NS, "db-0")), pod);

    /* The export still reports the error when the next backup is requested. */
    sim_bucket_is.denies = false;
    back_up_content(schedule, "b", "first");

    /* Neither another unusable bucket nor a failing retention prevents backups. */
    sim_patch(export, "{spec: {snapshotsToKeep: 1, fullEvery: 1}}");
    sim_bucket_is.denies_deletes = true;
    back_up_content(schedule, "c", "second");
    sim_await(export_is(export, "Scheduled", "AccessDenied"));
    const json_t *other = create_export(NS, "other", WORKLOAD, "db", to_bucket("a//b"));

    sim_await(export_is(other, "Scheduled", "InvalidDestination"));
    name = request_backup(schedule, "d");
    sim_await(has_backup(export, name));
}

/* Each edit is made at noon, and leaves a run in the morning that has not taken place. */
static void wait_for_the_next_run_after_an_edit(void)
{
    static const struct {
        const char *before, *edit;
    } rows[] = {
        {"schedule: '0 20 * * *'", "schedule: '0 4 * * *'"},
        {"schedule: '0 13 * * *'", "timeZone: Asia/Tokyo"},
        {"schedule: '0 4 * * *', suspend: true", "suspend: false"},
    };

    prepare(CSI_WITHOUT_SNAPSHOTS);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const json_t *schedule =
            create_snapshot(sim_text("db%zu", i), sim_text(SET ", %s", rows[i].before));
        const char *pod = sim_uid(sim_get(DC_KUBE_POD, NS, "db-0"));

        sim_run_for(12 * SIM_HOUR);
        sim_patch(schedule, "{spec: {%s}}", rows[i].edit);
        sim_run_for(15 * SIM_HOUR);
        sim_require(dc_json_text_is(sim_get(DC_KUBE_POD, NS, "db-0"), "metadata.uid", pod),
                    "%s has stopped the workload", rows[i].edit);
        assert_true(dc_json_has_condition(sim_latest(schedule), "Scheduled"));
        sim_within(2 * SIM_HOUR, dc_json_at(sim_latest(schedule), "status.lastSuccessfulTime"));
        await_workload();
        sim_delete(schedule);
        sim_run_for(SIM_DAY - sim_now() % SIM_DAY);
    }
}

/* Other simulations cover populating the copies. */
static bool is_explored(const struct sim_request *request)
{
    return request->kind == DC_KUBE_WORKLOADSNAPSHOT || request->kind == DC_KUBE_STATEFULSET ||
           request->kind == DC_KUBE_NAMESPACE ||
           (request->verb == DC_KUBE_CREATE && request->ns && strcmp(request->ns, NS) == 0);
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},
    {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},
    {&dc_exports_controller, &claims.agents},
    {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS,        SIM_PODS,           &sim_agent,
    &sim_bucket, &sim_virt_controller, &sim_stop_observer, NULL};

#define SCENARIO(function, ...)                                                         \
    {                                                                                   \
        .name = #function, .controllers = controllers, .neighbours = neighbours,        \
        .run = function, .check = check, .explores = is_explored, .certificates = true, \
        __VA_ARGS__                                                                     \
    }
#define LIST(incident, phase, allowed) \
    SCENARIO(incident##_while_##phase, .max_runs = 3, .allows = (allowed)),

static const struct sim_scenario scenarios[] = {
    SCENARIO(crash_at_each_write, .max_runs = 20),
    SCENARIO(refuse_before_stopping, .max_runs = 3, .serve = exceed_quota,
             .allows = SIM_FORBIDDEN),
    SCENARIO(delete_copies_despite_retain, .max_runs = 1),
    SCENARIO(restore_between_snapshots, .max_runs = 3),
    SCENARIO(back_up_after_a_restore_gets_no_volume, .max_runs = 1),
    SCENARIO(refuse_a_modified_copy, .max_runs = 3),
    SCENARIO(stop_all_users_of_the_pvcs, .max_runs = 3),
    SCENARIO(leave_readers_running, .max_runs = 3),
    SCENARIO(snapshot_a_stopped_workload, .max_runs = 3),
    SCENARIO(report_a_restore_that_hangs, .max_runs = 3),
    SCENARIO(sync_from_git_after_a_restore_fails, .max_runs = 1),
    SCENARIO(stop_the_pod_that_is_the_source, .max_runs = 1),
    SCENARIO(stop_a_vm, .max_runs = 3),
    SCENARIO(keep_running_without_a_volume, .max_runs = 3),
    SCENARIO(change_the_workload_while_provisioning, .max_runs = 3),
    SCENARIO(give_up_a_slow_copy, .max_runs = 3),
    SCENARIO(back_up_and_expire, .max_runs = 3),
    SCENARIO(keep_running_while_the_bucket_is_unusable, .max_runs = 3),
    SCENARIO(wait_for_the_next_run_after_an_edit, .max_runs = 1),
    INCIDENTS(LIST)};

SIM_MAIN(scenarios)
