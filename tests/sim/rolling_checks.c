// SPDX-License-Identifier: Apache-2.0
/*
 * sim/rolling_checks.c - workloads that would not come back as they are. Snapshots and moves
 * refuse them before any pod stops, and restores proceed.
 */
#include <string.h>

#include "sim/rolling.h"
#include "workloads/stop.h"

#define BOTH_PLANS   (MOVE | TOGETHER)
#define WOULD_CHANGE "WouldChange"

/* Returns the versions of the pods, such as "112", in the order of their names. */
static const char *list_versions(void)
{
    const char *versions = "";

    sim_each (pod, DC_KUBE_POD, NS)
        versions = sim_text("%s%s", versions, dc_json_label(pod, "version"));
    return versions;
}

static void change_template(const json_t *workload)
{
    sim_patch(workload, "{spec: {template: {metadata: {labels: {version: '2'}}}}}");
}

static bool is_new_version(const json_t *pod)
{
    return dc_json_text_is(pod, "metadata.labels.version", "2");
}

static void expect_refusal(const char *reason)
{
    const int ready = count_ready();

    start(WHOLE);
    expect_failure(reason, "");
    assert_int_equal(count_ready(), ready);
}

/* --- Terminating PVCs --- */

static void terminating_pvc(void)
{
    create_set("");
    sim_delete(get_claim(0));
    start(WHOLE);
    /* A snapshot captures the other replicas, and leaves this one running. */
    if (dc_json_at(world.object, "spec.source"))
        expect_success("12");
    else
        expect_failure("PVC data-db-0", "");
    assert_string_equal(sim_content(get_claim(0)), world.replicas[0].last_write);
}

static void terminating_pvc_that_is_not_chosen(void)
{
    const json_t *logs = sim_create_filled_claim(NS, "logs", "lines");

    create_set("");
    sim_patch(
        get_set(), "{spec: {template: %s}}",
        format_template("volumes: [{name: l, persistentVolumeClaim: {claimName: logs}}]"));
    sim_settle();
    sim_delete(logs);
    start("{kind: PersistentVolumeClaim, name: data-db-1}");
    expect_failure("ClaimTerminating", "");
}

/* --- Rollouts --- */

static void partitioned_rollout(void)
{
    create_set("updateStrategy: {rollingUpdate: {partition: 2}}");
    change_template(get_set());
    sim_settle();
    start(WHOLE);
    expect_success("210");
    assert_string_equal(list_versions(), "112");
}

static void pending_rollout_on_delete(void)
{
    create_set("updateStrategy: {type: OnDelete}");
    change_template(get_set());
    expect_refusal(WOULD_CHANGE);
}

static void stuck_rollout(void)
{
    create_set("");
    sim_crash_pods(is_new_version);
    change_template(get_set());
    sim_settle();
    start(WHOLE);
    expect_failure("", "");
    assert_true(reports(WOULD_CHANGE) || reports("ReplicaNotReady"));
    assert_string_equal(list_versions(), "112");
}

static void rollout_in_progress(void)
{
    create_set("");
    change_template(get_set());
    start(WHOLE);
    sim_await(world.stops[0]);
    assert_string_equal(list_versions(), "222");
    expect_success("210");
}

/* The pods share a PVC, and their ReplicaSets back off while the controller is down. */
static void paused_canary(void)
{
    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
               ", name: files}, spec: %s}",
               format_claim_spec());
    const json_t *web = sim_create(
        "{kind: Deployment, metadata: {namespace: " NS ", name: web}, spec: {replicas: 2, "
        "selector: {matchLabels: {app: db}}, template: %s}}",
        format_template("volumes: [{name: f, persistentVolumeClaim: {claimName: files}}]"));

    sim_settle();
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "files"), "pages");
    change_template(web);
    sim_await(sim_count(DC_KUBE_POD, NS) == 3);
    sim_patch(web, "{spec: {paused: true}}");
    sim_settle();
    const char *before = list_versions();

    start("{kind: Deployment, name: web}");
    sim_await(sim_count(DC_KUBE_POD, NS) == 0);
    sim_stop_controller();
    sim_run_for(200 * SIM_SECOND);
    sim_start_controller(NULL);
    sim_await(!dc_stop_is_held(sim_latest(world.object)));
    sim_within(5 * SIM_SECOND, sim_count(DC_KUBE_POD, NS) == 3);
    expect_success(NULL);
    assert_true(strchr(before, '1') && strchr(before, '2'));
    assert_string_equal(list_versions(), before);
}

/* --- Admission --- */

static const char *rejection;

static bool reject_pods(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_POD ||
        request->subresource || strcmp(request->ns, NS) != 0)
        return false;
    *ret = sim_refusal(403, "Forbidden", "pods \"%s\" is forbidden: %s",
                       sim_name(request->body), rejection);
    return true;
}

static void create_set_and_reject_pods(const char *message)
{
    create_set("");
    rejection = message;
    world.serve = reject_pods;
}

static void enforced_pod_security(void)
{
    create_set_and_reject_pods(
        "violates PodSecurity \"restricted:latest\": runAsNonRoot != true");
    expect_refusal("PodsRejected");
}

static void lowered_quota(void)
{
    create_set_and_reject_pods(
        "exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=2");
    expect_refusal("PodsRejected");
}

static void full_quota(void)
{
    create_set_and_reject_pods(
        "exceeded quota: q, requested: pods=1, used: pods=3, limited: pods=3");
    start(WHOLE);
    expect_success("210");
}

static void deleted_secret(void)
{
    create_set("");
    sim_delete(sim_get(DC_KUBE_SECRET, NS, "password"));
    expect_refusal("PodsRejected");
}

static void missing_fence_policy(void)
{
    create_set("");
    sim_install_policy(world.operation == MOVE ? "decant-move-fence" : "decant-snapshot-fence",
                       false);
    expect_refusal("-fence is missing or outdated");
}

/* --- Replicas that crash --- */

static bool is_first_replica(const json_t *pod)
{
    return strcmp(sim_name(pod), "db-0") == 0;
}

static void crashing_predecessor(void)
{
    create_set("");
    sim_crash_pods(is_first_replica);
    sim_settle();
    expect_refusal("db-0 is not Ready");
}

/* --- Restores --- */

static const char *captured[REPLICAS];

static void record_captured_rows(void)
{
    for (int i = 0; i < REPLICAS; i++)
        captured[i] = world.replicas[i].at_stop;
}

static const char *take_snapshot(void)
{
    create_set("");
    start(WHOLE);
    sim_allow_faults(false);
    expect_success("210");
    record_captured_rows();
    return sim_name(world.object);
}

static void restore(const char *snapshot)
{
    for (int i = 0; i < REPLICAS; i++)
        world.replicas[i].restored = captured[i];
    sim_run_for(5 * SIM_SECOND);
    sim_allow_faults(true);
    start_restore(WHOLE, sim_text("snapshotName: %s, undo: {policy: Required}", snapshot));
    expect_success(NULL);
    await_replicas();
    for (int i = 0; i < REPLICAS; i++)
        assert_null(world.replicas[i].restored);
}

static void restore_over_a_terminating_pvc(void)
{
    const char *snapshot = take_snapshot();

    sim_delete(get_claim(1));
    restore(snapshot);
    sim_allow_faults(false);
    undo("210");
}

static const json_t *broken[2];

static bool has_broken_data(const json_t *pod)
{
    return dc_json_is_same_object(pod, broken[0]) || dc_json_is_same_object(pod, broken[1]);
}

static void crash_two_replicas(void)
{
    broken[0] = get_pod(0);
    broken[1] = get_pod(1);
    sim_crash_pods(has_broken_data);
    create_budget("maxUnavailable: 1");
}

/* The older version must not open the canary's data. */
static void undo_in_a_partitioned_rollout(void)
{
    create_set("updateStrategy: {rollingUpdate: {partition: 2}}");
    change_template(get_set());
    sim_settle();
    start(WHOLE);
    expect_success("012");
    record_captured_rows();
    restore(sim_name(world.object));
    assert_string_equal(list_versions(), "111");
    record_captured_rows();
    restore(dc_json_str(sim_latest(world.object), "status.undo.snapshotName"));
    assert_string_equal(list_versions(), "112");
}

static void restore_crashing_replicas(void)
{
    const char *snapshot = take_snapshot();

    crash_two_replicas();
    restore(snapshot);
}

/* The restore scales to zero, which Kubernetes does not finish by itself. */
static void restore_the_template_of_crashing_replicas(void)
{
    const char *snapshot = take_snapshot();

    change_template(get_set());
    sim_settle();
    crash_two_replicas();
    restore(snapshot);
    assert_string_equal(list_versions(), "111");
}

const struct story check_stories[] = {
    STORY(terminating_pvc, BOTH_PLANS, 1),
    STORY(terminating_pvc_that_is_not_chosen, BOTH_PLANS, 1),
    STORY(partitioned_rollout, BOTH_PLANS, 1),
    STORY(undo_in_a_partitioned_rollout, TOGETHER, 6),
    STORY(pending_rollout_on_delete, BOTH_PLANS, 1),
    STORY(stuck_rollout, BOTH_PLANS | SNAPSHOT, 1),
    STORY(rollout_in_progress, BOTH_PLANS, 1),
    STORY(paused_canary, BOTH_PLANS, 1),
    STORY(enforced_pod_security, BOTH_PLANS, 3),
    STORY(lowered_quota, TOGETHER, 1),
    STORY(full_quota, TOGETHER, 1),
    STORY(deleted_secret, BOTH_PLANS, 1),
    STORY(missing_fence_policy, BOTH_PLANS, 1),
    STORY(crashing_predecessor, BOTH_PLANS | SNAPSHOT, 1),
    STORY(restore_over_a_terminating_pvc, TOGETHER, 6),
    STORY(restore_crashing_replicas, TOGETHER, 1),
    STORY(restore_the_template_of_crashing_replicas, TOGETHER, 3),
    {0},
};
