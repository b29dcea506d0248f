// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_stops.c - every operation that stops a workload, with every kind of workload and
 * every disturbance (I25, I30). The scenarios are named OPERATION.WORKLOAD.DISTURBANCE.
 *
 * After each, the workload runs or the status says why not, and nothing was stopped for a failure
 * that was knowable. The workloads are as they were, and only the pods of the PVCs were replaced.
 * The volumes are on node-1, from local-path. A move takes them to node-2.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "runtime/stop_names.h"
#include "sim/core/generated.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/neighbours.h"
#include "sim/stop_workloads.h"
#include "sim/stops.h"
#include "snapshots/controller.h"

#define COPY "copy: {consistency: Stop}"

enum operation { SNAPSHOT = 1, SCHEDULE = 2, MOVE = 4, RESTORE = 8, UNDO = 16 };
#define COPIES (SNAPSHOT | SCHEDULE | MOVE)
#define SWAPS  (MOVE | RESTORE | UNDO)
#define ALL    (COPIES | SWAPS)

static struct {
    enum operation operation;
    const struct workload *workload;
    void (*disturb)(void);
} scenario;

static struct {
    const json_t *object; /* The operation under test. */
    const char *snapshot; /* What a restore or undo restores. */
    unsigned stops;
    bool runs_cron_job, is_scaled, rejects_replicas;
    int rejected_kind;
} world;

/* --- Workloads --- */

/* Its pod runs for 20 seconds of every minute. */
static void run_cron_job(void *arg)
{
    const json_t *pod = sim_get(DC_KUBE_POD, NS, "cron");

    if (pod)
        sim_delete(pod);
    else if (world.runs_cron_job)
        start_job("cron");
    if (world.runs_cron_job)
        sim_after((pod ? 40 : 20) * SIM_SECOND, run_cron_job, arg);
}

static void count_stops(const struct sim_change *change)
{
    world.stops += change->kind == DC_KUBE_POD && is_running_replica(change->before) &&
                   !is_running_replica(change->after);
    sim_require(world.is_scaled || !sim_stops_pod(change) ||
                    strcmp(sim_name(change->before), BYSTANDER) != 0,
                "I30: a pod that uses none of the PVCs is stopped");
}

static const json_t *get_claim(void)
{
    return sim_get(DC_KUBE_PVC, NS, CLAIM);
}

/* --- Operations --- */

static const json_t *get_object(void)
{
    return sim_latest(world.object);
}

static const json_t *find_condition(const char *type)
{
    return dc_json_find(dc_json_at(get_object(), "status.conditions"), "type", type);
}

static bool reports(const char *text)
{
    return strstr(
        dc_json_text_or_empty(
            find_condition(dc_json_at(world.object, "spec.source") ? "Ready" : "Complete"),
            "message"),
        text);
}

static const json_t *create_snapshot(const char *name, const char *source, const char *more)
{
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS
                      ", name: %s}, spec: {source: %s, " COPY "%s}}",
                      name, source, more);
}

static const json_t *find_scheduled_run(void)
{
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (dc_json_at(snapshot, "status.schedule") &&
            !dc_json_is_same_object(snapshot, world.object))
            return snapshot;
    return NULL;
}

static void start_operation(enum operation operation)
{
    if (operation == SNAPSHOT) {
        world.object = create_snapshot("snapshot", scenario.workload->source, "");
    } else if (operation == SCHEDULE) {
        create_snapshot(
            "yearly", scenario.workload->source,
            sim_text(", schedule: '%u 0 5 1 *'", (unsigned)(sim_now() / SIM_MINUTE) + 1));
        sim_await(find_scheduled_run());
        world.object = find_scheduled_run();
    } else {
        world.object = sim_create(
            "{kind: WorkloadRestore, metadata: {namespace: " NS ", name: r%d}, spec: {%s, "
            "targetReadinessPolicy: StopTarget, stopWorkloads: true, %s}}",
            operation, scenario.workload->target,
            operation == MOVE
                ? "move: {nodeName: node-2}, acceptedLosses: [MetadataNotPreserved]"
                : sim_text("snapshotName: %s", world.snapshot));
    }
}

static void start(void)
{
    start_operation(scenario.operation);
}

static void await_phase(const char *phase)
{
    sim_await(dc_json_at(get_object(), "status.phase") &&
              !dc_json_text_is(get_object(), "status.phase", "InProgress") &&
              !dc_json_at(get_object(), "metadata.finalizers"));
    sim_require(dc_json_text_is(get_object(), "status.phase", phase), "expected %s: %s", phase,
                sim_dump(dc_json_at(get_object(), "status.conditions")));
}

static void await_readiness(void)
{
    await_phase("Succeeded");
    sim_await(dc_json_has_condition(get_object(), DC_WORKLOAD_READY));
    assert_true(count_running() >= scenario.workload->pods);
}

static void expect_success(void)
{
    await_readiness();
    assert_int_equal(world.stops, scenario.workload->pods);
    assert_string_equal(sim_content(get_claim()),
                        scenario.operation & COPIES ? "present" : "earlier");
}

static void expect_refusal(const char *text)
{
    await_phase("Failed");
    sim_require(reports(text), "no '%s' in %s", text,
                sim_dump(dc_json_at(get_object(), "status.conditions")));
    sim_require(world.stops == 0, "I25: the workload was stopped for a knowable failure");
    assert_string_equal(sim_content(get_claim()), "present");
}

static void expect_wait(const char *text)
{
    sim_await(reports(text));
    sim_run_for(2 * SIM_MINUTE);
    sim_require(world.stops == 0, "I25: the workload is down while the operation waits");
}

/* The PVC CLAIM is in the last group. */
static void await_last_stop(void)
{
    sim_await(world.stops == scenario.workload->pods);
}

static void prepare(void)
{
    world = (typeof(world)){.rejected_kind = -1, .snapshot = "snapshot"};
    sim_allow_faults(false);
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: local}, provisioner: " SIM_LOCAL_PATH
               ", volumeBindingMode: WaitForFirstConsumer}");
    sim_allow_stops(NS);
    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: operator}, roleRef: {kind: ClusterRole, name: decant-restores}, "
               "subjects: [{kind: User, name: operator}]}");
    scenario.workload->create();
    sim_await(count_running() == scenario.workload->pods);
    sim_each (claim, DC_KUBE_PVC, NS)
        sim_set_content(claim, "earlier");
    if (scenario.operation & (RESTORE | UNDO)) {
        start_operation(SNAPSHOT);
        await_readiness();
    }
    if (scenario.operation == UNDO) {
        start_operation(RESTORE);
        await_readiness();
        world.snapshot = dc_json_str(get_object(), "status.undo.snapshotName");
    }
    sim_set_content(get_claim(), "present");
    world.stops = 0;
    world.runs_cron_job = scenario.workload->has_cron_job;
    run_cron_job(NULL);
    sim_run_for(5 * SIM_SECOND);
    sim_allow_faults(true);
}

/* --- Disturbances that are knowable before the stop --- */

/* Waits, because a check can know only what has reached the controller's cache. */
static void patch_node(const char *name, const char *spec)
{
    sim_patch(sim_get(DC_KUBE_NODE, NULL, name), "{spec: %s}", spec);
    sim_run_for(10 * SIM_SECOND);
}

static void refuse_destination(const char *spec, const char *text)
{
    const char *node = scenario.operation == MOVE ? "node-2" : "node-1";

    patch_node(node, spec);
    start();
    expect_refusal(text);
    if (scenario.operation == SCHEDULE)
        sim_await(strstr(sim_metrics(), "last_failed{namespace=\"app\",name=\"yearly\"} 1"));
    patch_node(node, "{unschedulable: null, taints: null}");
    if (scenario.operation != SCHEDULE)
        return;
    sim_within(11 * SIM_MINUTE, find_scheduled_run());
    world.object = find_scheduled_run();
    expect_success();
}

static void cordoned_destination(void)
{
    refuse_destination("{unschedulable: true}", "is cordoned");
}

static void tainted_destination(void)
{
    refuse_destination("{taints: [{key: retired, effect: NoSchedule}]}", "tolerat");
}

static void cordoned_source(void)
{
    patch_node("node-1", "{unschedulable: true}");
    start();
    expect_success();
}

static void broken_workload_on_tainted_node(void)
{
    sim_each (pod, DC_KUBE_POD, NS)
        sim_patch_status(pod, "{conditions: [{type: Ready, status: 'False'}]}");
    patch_node("node-1", "{taints: [{key: retired, effect: NoSchedule}]}");
    start();
    await_phase("Succeeded");
    assert_string_equal(sim_content(get_claim()), "earlier");
    patch_node("node-1", "{taints: null}");
}

static bool reject_kind(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != world.rejected_kind ||
        (request->kind == DC_KUBE_POD &&
         (strcmp(request->ns, NS) == 0) != world.rejects_replicas))
        return false;
    *ret = sim_refusal(403, "Forbidden", "violates a limit");
    return true;
}

static void refuse_kind(int kind)
{
    world.rejected_kind = kind;
    start();
    expect_refusal("violates a limit");
}

static void rejected_worker(void)
{
    refuse_kind(DC_KUBE_POD);
}

static void rejected_replica(void)
{
    world.rejects_replicas = true;
    refuse_kind(DC_KUBE_POD);
}

static void missing_policy(void)
{
    sim_install_policy(
        scenario.operation & SWAPS ? "decant-move-fence" : "decant-snapshot-fence", false);
    start();
    expect_refusal("is missing or outdated");
}

static void rejected_directory(void)
{
    refuse_kind(DC_KUBE_PV);
}

static void rejected_final_pvc(void)
{
    world.rejected_kind = DC_KUBE_PVC;
    start();
    expect_wait("violates a limit");
    world.rejected_kind = -1;
    expect_success();
}

static void exhausted_quota(void)
{
    sim_create("{kind: ResourceQuota, metadata: {namespace: " NS
               ", name: q}, spec: {hard: {requests.storage: 9Gi}}, status: {used: "
               "{requests.storage: 12Gi}}}");
    sim_run_for(10 * SIM_SECOND);
    start();
    expect_refusal("exceeded quota q");
}

static void unrelated_pod(void)
{
    const json_t *pod =
        sim_create("{kind: Pod, metadata: {namespace: " NS ", name: shell}, spec: %s}",
                   format_pod_spec(CLAIM));

    start();
    if (scenario.operation & COPIES) {
        expect_refusal("pod shell");
        return;
    }
    expect_wait("pod shell");
    sim_delete(pod);
    expect_success();
}

/* --- Waits --- */

static void running_jobs(void)
{
    const json_t *jobs[] = {start_job("job-1"), start_job("job-2")};

    start();
    expect_wait("to finish");
    for (size_t i = 0; i < DC_LEN(jobs); i++)
        sim_patch_status(jobs[i], "{phase: Succeeded}");
    if (scenario.operation & SWAPS) {
        expect_wait("kubectl delete pod -n app job-1 job-2");
        sim_delete(jobs[0]);
        sim_delete(jobs[1]);
    }
    expect_success();
}

/* The pod outlives its Job's end by ttlSecondsAfterFinished. */
static void finished_job(void)
{
    const json_t *pod = start_job("job");

    sim_run_for(5 * SIM_SECOND);
    sim_patch_status(pod, "{phase: Succeeded}");
    start();
    expect_wait("kubectl delete pod -n app job");
    sim_delete(pod);
    expect_success();
}

static void endless_job(void)
{
    start_job("job");
    start();
    expect_refusal("timed out");
}

/* The API server admits the pod just before it learns of the hold. */
static void job_at_the_last_moment(void)
{
    start();
    sim_await(dc_stop_is_held(get_object()));
    sim_stop_controller();
    const json_t *pod = sim_create_json(make_job_pod("job"));

    sim_start_controller(NULL);
    expect_wait("to finish");
    sim_delete(pod);
    expect_success();
}

static void finalizer_on_the_pvc(void)
{
    sim_set_finalizer(get_claim(), FINALIZER, true);
    start();
    expect_wait(FINALIZER);
    sim_set_finalizer(get_claim(), FINALIZER, false);
    expect_success();
}

static void slow_driver(void)
{
    sim_pause(&sim_provisioner, true);
    start();
    sim_await(sim_count(DC_KUBE_PVC, "decant-volumes") > 0);
    sim_run_for(SIM_MINUTE);
    sim_each (claim, DC_KUBE_PVC, "decant-volumes")
        sim_create(
            "{kind: Event, metadata: {namespace: decant-volumes, name: %s}, type: Warning, "
            "reason: "
            "ProvisioningFailed, message: 'rpc error: code = DeadlineExceeded', "
            "involvedObject: "
            "{kind: PersistentVolumeClaim, namespace: decant-volumes, name: %s, uid: %s}}",
            sim_name(claim), sim_name(claim), sim_uid(claim));
    sim_run_for(8 * SIM_MINUTE);
    assert_int_equal(world.stops, 0);
    sim_pause(&sim_provisioner, false);
    expect_success();
}

static unsigned count_held(void)
{
    unsigned n = scenario.operation == MOVE && dc_stop_is_held(get_object()) &&
                 !dc_json_bool(get_object(), "status.replacing");

    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        n += dc_stop_is_held(snapshot);
    return n;
}

static bool are_copies_done(void)
{
    sim_require_if_calm(count_held() <= 1);
    sim_each (snapshot, DC_KUBE_WORKLOADSNAPSHOT, NS)
        if (!dc_json_bool(snapshot, "status.readyToUse"))
            return false;
    return true;
}

static void other_backups_on_the_node(void)
{
    static const char *const names[] = {"a", "b", "c"};

    for (size_t i = 0; i < DC_LEN(names); i++) {
        create_claim(names[i]);
        create_deployment(names[i], names[i]);
    }
    sim_await(count_running() == scenario.workload->pods + DC_LEN(names));
    for (size_t i = 0; i < DC_LEN(names); i++)
        create_snapshot(names[i], sim_text("{kind: Deployment, name: %s}", names[i]), "");
    start();
    sim_await(are_copies_done());
    await_readiness();
    sim_await_no_trace_of_stops(NS);
    for (size_t i = 0; i < DC_LEN(names); i++)
        sim_delete(sim_get(DC_KUBE_DEPLOYMENT, NS, names[i]));
}

/* --- While the stop is held --- */

static bool is_vm(void)
{
    return scenario.workload->kind == DC_KUBE_VIRTUALMACHINE;
}

static bool is_allowed(struct sim_request request)
{
    request.user = "operator";
    request.ns = NS;
    return sim_send(&request).status == 200;
}

static bool try_to_start(const char *subresource)
{
    return is_allowed((struct sim_request){
        .verb = DC_KUBE_MERGE_PATCH,
        .kind = scenario.workload->kind,
        .name = "db",
        .subresource = is_vm() ? NULL : subresource,
        .body = sim_yaml(is_vm() ? "{spec: {runStrategy: Always}}" : "{spec: {replicas: 1}}")});
}

static bool may_delete_claim(void)
{
    return is_allowed((struct sim_request){
        .verb = DC_KUBE_DELETE, .kind = DC_KUBE_PVC, .name = CLAIM, .dry_run = true});
}

static void stop_controller_during_the_stop(void)
{
    start();
    await_last_stop();
    sim_stop_controller();
}

static void operator_and_job(void)
{
    assert_true(may_delete_claim());
    stop_controller_during_the_stop();
    const unsigned running = count_running();

    assert_false(is_vm() && try_to_start(NULL));
    assert_false(may_delete_claim());
    assert_null(start_job("job"));
    sim_run_for(SIM_MINUTE);
    assert_int_equal(count_running(), running);
    sim_start_controller(NULL);
    expect_success();
}

static void cancellation_without_controller(void)
{
    stop_controller_during_the_stop();
    sim_delete(world.object);
    assert_true(!is_vm() || try_to_start(NULL));
    sim_await(count_running() == scenario.workload->pods);
    sim_set_content(get_claim(), "written");
    sim_start_controller(NULL);
    sim_await(!get_object());
    assert_string_equal(sim_content(get_claim()), "written");
}

static void cancellation_with_stale_cache(void)
{
    start();
    sim_await(world.stops > 0);
    sim_hold_watches(sim_kind(world.object), true);
    sim_delete(world.object);
    sim_run_for(SIM_MINUTE);
    sim_hold_watches(sim_kind(world.object), false);
    sim_await(!get_object());
    sim_require(world.stops <= scenario.workload->pods,
                "I30: a pod was stopped again after the cancellation");
}

/* The controller learns that the pods are back before it learns that the fence is gone. */
static void label_removal_with_stale_cache(void)
{
    hold_replicas(true);
    start();
    sim_await(world.stops > 0);
    sim_run_for(5 * SIM_SECOND);
    sim_allow_faults(false);
    sim_allow_pods_during_copies();
    sim_hold_watches(DC_KUBE_NAMESPACE, true);
    sim_hold_watches(DC_KUBE_POD, true);
    sim_patch(sim_get(DC_KUBE_NAMESPACE, NULL, NS),
              "{metadata: {labels: {" DC_LABEL_STOPPING ": null}}}");
    hold_replicas(false);
    sim_run_for(2 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_POD, false);
    sim_run_for(20 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_NAMESPACE, false);
    await_readiness();
}

static void finalizer_during_the_stop(void)
{
    stop_controller_during_the_stop();
    sim_set_finalizer(get_claim(), FINALIZER, true);
    sim_start_controller(NULL);
    await_phase("Failed");
    assert_true(reports(FINALIZER));
    assert_false(dc_json_is_deleting(get_claim()));
    sim_set_finalizer(get_claim(), FINALIZER, false);
}

/* --- Stops that an earlier release has begun --- */

static void hand_over_to_release(void)
{
    sim_stop_controller();
    sim_record_stop_as_released(world.object);
    world.is_scaled = true;
    world.runs_cron_job = false;
}

static void record_stop_as_released(void)
{
    start();
    sim_await(dc_json_bool(get_object(), "status.stopped"));
    hand_over_to_release();
}

static void upgrade_before_scaling_down(void)
{
    record_stop_as_released();
    sim_start_controller(NULL);
    expect_success();
}

static void upgrade_after_scaling_down(void)
{
    record_stop_as_released();
    sim_scale_recorded_workloads(world.object);
    sim_start_controller(NULL);
    sim_await_fence(world.object);
    assert_false(!is_vm() && (try_to_start(NULL) || try_to_start("scale")));
    assert_null(start_job("job"));
    expect_success();
}

static void upgrade_before_scaling_up(void)
{
    start();
    await_last_stop();
    sim_await(!dc_stop_is_held(get_object()));
    hand_over_to_release();
    sim_scale_recorded_workloads(world.object);
    sim_await(count_running() == 0);
    world.stops = scenario.workload->pods;
    sim_start_controller(NULL);
    expect_success();
}

/* Removes what release 0.5.0 did not write. */
static void upgrade_without_readiness(void)
{
    record_stop_as_released();
    sim_scale_recorded_workloads(world.object);
    json_t *status = sim_keep(json_deep_copy(json_object_get(get_object(), "status")));

    dc_stop_foreach_record (status, record)
        json_object_del(record, "readyReplicas");
    if (scenario.operation & SWAPS)
        json_object_set(status, "readyReplicas", json_null());
    if (scenario.operation & (RESTORE | UNDO))
        json_object_set(status, "fenced", json_null());
    sim_patch_status(world.object, "%s", sim_dump(status));
    sim_start_controller(NULL);
    await_phase("Succeeded");
    assert_null(find_condition(DC_WORKLOAD_READY));
}

/* --- After the stop --- */

static void keep_pods_from_starting(const char *status)
{
    start();
    await_last_stop();
    sim_await(!dc_stop_is_held(get_object()));
    world.runs_cron_job = false;
    sim_pause(&sim_kubelet, true);
    await_phase("Succeeded");
    sim_await(count_replicas() == scenario.workload->pods);
    sim_each (pod, DC_KUBE_POD, NS)
        if (dc_json_text_is(pod, "status.phase", "Pending"))
            sim_patch_status(pod, "%s", status);
}

static void expect_failed_start(const char *reason)
{
    sim_within(3 * SIM_MINUTE,
               dc_json_text_is(find_condition(DC_WORKLOAD_READY), "reason", reason));
    assert_non_null(strstr(dc_json_str(find_condition("Stalled"), "message"),
                           scenario.operation & SWAPS
                               ? sim_text("kubectl decant undo %s", sim_name(world.object))
                               : "has not changed its volumes"));
    sim_await(strstr(sim_metrics(), sim_text("reason=\"%s\"} 1", reason)));
    sim_shift_wall_clock(2 * SIM_DAY);
    sim_run_for(11 * SIM_MINUTE);
    if (scenario.operation & SWAPS)
        assert_non_null(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS,
                                dc_json_str(get_object(), "status.undo.snapshotName")));
    sim_pause(&sim_kubelet, false);
    expect_success();
    assert_null(find_condition("Stalled"));
}

static void crash_loop(void)
{
    keep_pods_from_starting("{containerStatuses: [{name: c, restartCount: 4, state: {waiting: "
                            "{reason: CrashLoopBackOff}}}]}");
    expect_failed_start("CrashLoopBackOff");
}

static void full_node(void)
{
    keep_pods_from_starting("{conditions: [{type: PodScheduled, status: 'False', reason: "
                            "Unschedulable, message: Insufficient memory}]}");
    expect_failed_start("Unschedulable");
}

#define DEADLINE "_restart_deadline_timestamp_seconds{namespace=\"" NS "\"} "

/* The namespace's series reports 0 before it disappears, unless the controller crashes. */
static void scrapes(void)
{
    start();
    await_last_stop();
    sim_require_if_calm(strstr(sim_metrics(), DEADLINE "17"));
    expect_success();
    (void)sim_metrics();
    sim_run_for(9 * SIM_MINUTE);
    sim_require_if_calm(strstr(sim_metrics(), DEADLINE "0\n"));
    sim_run_for(2 * SIM_MINUTE);
    sim_require_if_calm(!strstr(sim_metrics(), DEADLINE));
}

static void slow_start(void)
{
    keep_pods_from_starting("{phase: Pending}");
    sim_run_for(20 * SIM_MINUTE);
    assert_true(dc_json_text_is(find_condition(DC_WORKLOAD_READY), "status", "Unknown"));
    assert_null(find_condition("Stalled"));
    sim_pause(&sim_kubelet, false);
    expect_success();
}

/* --- The combinations --- */

#define DISTURBANCE(function, operations) \
    {                                     \
#function, function, operations   \
    }
static const struct {
    const char *name;
    void (*run)(void);
    unsigned operations;
} disturbances[] = {
    DISTURBANCE(cordoned_destination, ALL),
    DISTURBANCE(tainted_destination, ALL),
    DISTURBANCE(cordoned_source, MOVE),
    DISTURBANCE(broken_workload_on_tainted_node, RESTORE | UNDO),
    DISTURBANCE(rejected_worker, COPIES),
    DISTURBANCE(rejected_replica, COPIES),
    DISTURBANCE(missing_policy, ALL),
    DISTURBANCE(rejected_directory, COPIES),
    DISTURBANCE(rejected_final_pvc, UNDO),
    DISTURBANCE(exhausted_quota, SWAPS),
    DISTURBANCE(unrelated_pod, ALL),
    DISTURBANCE(running_jobs, ALL),
    DISTURBANCE(finished_job, SWAPS),
    DISTURBANCE(endless_job, SNAPSHOT | MOVE),
    DISTURBANCE(job_at_the_last_moment, ALL),
    DISTURBANCE(finalizer_on_the_pvc, SWAPS),
    DISTURBANCE(slow_driver, COPIES | RESTORE),
    DISTURBANCE(other_backups_on_the_node, SNAPSHOT | MOVE),
    DISTURBANCE(operator_and_job, ALL),
    DISTURBANCE(cancellation_without_controller, ALL),
    DISTURBANCE(scrapes, SNAPSHOT | RESTORE),
    DISTURBANCE(finalizer_during_the_stop, SWAPS),
    DISTURBANCE(upgrade_before_scaling_down, SNAPSHOT | MOVE | RESTORE),
    DISTURBANCE(upgrade_after_scaling_down, ALL),
    DISTURBANCE(upgrade_before_scaling_up, SNAPSHOT | MOVE | RESTORE),
    DISTURBANCE(upgrade_without_readiness, SNAPSHOT | MOVE | RESTORE),
    DISTURBANCE(crash_loop, ALL),
    DISTURBANCE(full_node, ALL),
    DISTURBANCE(slow_start, ALL),
    DISTURBANCE(cancellation_with_stale_cache, ALL),
    DISTURBANCE(label_removal_with_stale_cache, ALL),
};
static const char *const operations[] = {"snapshot", "schedule", "move", "restore", "undo"};

static bool is_sample;

static void run_combination(void)
{
    prepare();
    const json_t *before = describe_workloads();
    const json_t *bystander = sim_get(DC_KUBE_PVC, NS, "data-" BYSTANDER);

    scenario.disturb();
    world.runs_cron_job = false;
    sim_delete(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, "yearly"));
    sim_await(count_running() >= scenario.workload->pods);
    sim_await_no_trace_of_stops(NS);
    sim_await(json_equal(describe_workloads(), before));
    assert_true(!bystander || strcmp(sim_content(sim_latest(bystander)), "earlier") == 0);
}

/* A sample gives each pair of operation and disturbance one workload, chosen by its seed. */
static bool generate(size_t number, char name[SIM_NAME_SIZE])
{
    const size_t workload = number % DC_LEN(workloads), pair = number / DC_LEN(workloads);
    const size_t operation = pair % DC_LEN(operations), disturbance = pair / DC_LEN(operations);

    scenario =
        (typeof(scenario)){1 << operation, &workloads[workload], disturbances[disturbance].run};
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s.%s", operations[operation],
                   workloads[workload].name, disturbances[disturbance].name);
    if (is_sample &&
        (operation + disturbance + sim_get_sample_seed()) % DC_LEN(workloads) != workload)
        return false;
    /* Decant cannot build the pod of a VM for a dry run. */
    if (scenario.disturb == rejected_replica && is_vm())
        return false;
    /* Decant does not move the disks of a running VM. */
    return (disturbances[disturbance].operations & scenario.operation) &&
           !(scenario.operation == MOVE && is_vm());
}

int main(int argc, char **argv)
{
    static struct dc_claims_settings claims = {.token_s = 3600};
    static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                             {&dc_restores_controller, NULL},
                                                             {&dc_snapshots_controller, NULL},
                                                             {0}};
    static const struct sim_neighbour *const neighbours[] = {
        SIM_STORAGE, SIM_PODS, &sim_agent, &sim_virt_controller, &sim_stop_observer, NULL};
    const struct sim_scenario base = {.controllers = controllers,
                                      .neighbours = neighbours,
                                      .run = run_combination,
                                      .check = count_stops,
                                      .serve = reject_kind,
                                      .allows = SIM_FORBIDDEN,
                                      .max_runs = 3,
                                      .certificates = true};

    is_sample = argc == 1 && !getenv("SIM_SEEDS") && !getenv("SIM_REPLAY");
    return sim_main_generated(base, generate,
                              DC_LEN(workloads) * DC_LEN(operations) * DC_LEN(disturbances),
                              argc, argv);
}
