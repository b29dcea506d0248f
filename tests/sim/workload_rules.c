// SPDX-License-Identifier: Apache-2.0
/*
 * sim/workload_rules.c - tests of the workload controllers and of evictions, which run against
 * both the simulated and the real ones. No pod is scheduled, and the tests set their status.
 */
#include <string.h>

#include "sim/rules.h"

#define CONTAINERS "containers: [{name: c, image: none}]"
#define POD_SPEC   "{nodeSelector: {k: none}, " CONTAINERS "}"

static void a_statefulset_manages_its_pods_and_pvcs(const struct rule_place *at)
{
    const json_t *set = sim_create(
        "{kind: StatefulSet, metadata: {namespace: %s, name: s}, spec: {replicas: 2, "
        "podManagementPolicy: Parallel, "
        "selector: {matchLabels: {k: v}}, template: {metadata: {labels: {k: v}}, spec: "
        "{" CONTAINERS "}}, "
        "persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete, whenScaled: Delete}, "
        "volumeClaimTemplates: [{metadata: {name: d}, spec: {storageClassName: none, "
        "accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 16Mi}}}}]}}",
        at->ns);

    sim_await(sim_is_owned_by(sim_get(DC_KUBE_PVC, at->ns, "d-s-0"), set) &&
              sim_is_owned_by(sim_get(DC_KUBE_PVC, at->ns, "d-s-1"), set));
    const json_t *claim = sim_get(DC_KUBE_PVC, at->ns, "d-s-0"),
                 *pod = sim_get(DC_KUBE_POD, at->ns, "s-0");
    assert_text(claim, "metadata.labels.k", "v");
    sim_delete(pod);
    sim_await(!sim_latest(pod) && sim_get(DC_KUBE_POD, at->ns, "s-0"));
    sim_patch(set, "{spec: {replicas: 1}}");
    sim_await(!sim_get(DC_KUBE_PVC, at->ns, "d-s-1"));
    assert_non_null(sim_latest(claim));
    sim_delete(set);
    sim_await(!sim_latest(claim));
}

static void a_deployment_manages_its_pods(const struct rule_place *at)
{
    const json_t *deployment = sim_create(
        "{kind: Deployment, metadata: {namespace: %s, name: d}, spec: {replicas: 2, selector: "
        "{matchLabels: {k: v}}, "
        "template: {metadata: {labels: {k: v}}, spec: {nodeSelector: {k: none}, " CONTAINERS
        "}}}}",
        at->ns);

    sim_await(dc_json_int(sim_latest(deployment), "status.replicas") == 2);
    const json_t *set = sim_next(DC_KUBE_REPLICASET, at->ns, NULL);
    assert_true(sim_is_owned_by(set, deployment));
    assert_true(sim_is_owned_by(sim_next(DC_KUBE_POD, at->ns, NULL), set));
    sim_patch(deployment, "{spec: {replicas: 0}}");
    sim_await(!sim_next(DC_KUBE_POD, at->ns, NULL) &&
              dc_json_int(sim_latest(deployment), "status.observedGeneration") >= 2);
}

/* --- Helpers. The label "version" shows the template of a pod. --- */

static bool has_status(const json_t *object, const char *field, int64_t value)
{
    object = sim_latest(object);
    return dc_json_int(object, "status.observedGeneration") ==
               dc_json_int(object, "metadata.generation") &&
           dc_json_int(json_object_get(object, "status"), field) == value;
}

static void set_readiness(const json_t *pod, const char *status)
{
    sim_patch_status(pod, "{phase: Running, conditions: [{type: Ready, status: '%s'}]}",
                     status);
}

/* Returns the versions of the pods, such as "112", in the order of their names. */
static const char *list_versions(const char *ns)
{
    const char *versions = "";

    sim_each (pod, DC_KUBE_POD, ns)
        versions = sim_text("%s%s", versions, dc_json_label(pod, "version"));
    return versions;
}

static size_t count_version(const char *ns, char version)
{
    size_t n = 0;

    for (const char *v = list_versions(ns); *v; v++)
        n += *v == version;
    return n;
}

/* Makes the new pods Ready, which may be gone by then. Returns how many were Ready before. */
static int64_t start_pods(const char *ns)
{
    int64_t n = 0;

    sim_each (pod, DC_KUBE_POD, ns) {
        n += dc_json_has_condition(pod, "Ready");
        if (dc_json_text_is(pod, "status.phase", "Pending"))
            sim_send(
                &(struct sim_request){.verb = DC_KUBE_MERGE_PATCH,
                                      .kind = DC_KUBE_POD,
                                      .ns = ns,
                                      .name = sim_name(pod),
                                      .subresource = "status",
                                      .body = sim_yaml("{status: {phase: Running, conditions: "
                                                       "[{type: Ready, status: 'True'}]}}")});
    }
    return n;
}

static void await_ready(const json_t *workload, int64_t n)
{
    sim_await(start_pods(sim_namespace(workload)) == n &&
              has_status(workload, "readyReplicas", n));
}

static const json_t *create_workload(const char *ns, const char *kind, int replicas,
                                     const char *spec)
{
    const json_t *workload = sim_create(
        "{kind: %s, metadata: {namespace: %s, name: w}, spec: {replicas: %d, selector: "
        "{matchLabels: {k: v}}, template: {metadata: {labels: {k: v, version: '1'}}, "
        "spec: " POD_SPEC "}, %s}}",
        kind, ns, replicas, spec);

    await_ready(workload, replicas);
    return workload;
}

static void change_template(const json_t *workload, char version)
{
    sim_patch(workload, "{spec: {template: {metadata: {labels: {version: '%c'}}}}}", version);
}

static void scale_to_zero_and_back(const json_t *workload, int replicas)
{
    sim_patch(workload, "{spec: {replicas: 0}}");
    sim_await(has_status(workload, "replicas", 0) &&
              sim_count(DC_KUBE_POD, sim_namespace(workload)) == 0);
    sim_patch(workload, "{spec: {replicas: %d}}", replicas);
}

static const json_t *get_member(const char *ns, int ordinal)
{
    return sim_get(DC_KUBE_POD, ns, sim_text("w-%d", ordinal));
}

static void replace_member(const char *ns, int ordinal)
{
    const json_t *pod = get_member(ns, ordinal);

    sim_delete(pod);
    sim_await(!sim_latest(pod) && get_member(ns, ordinal));
}

/* --- Revisions of StatefulSets --- */

static void a_partition_holds_until_the_set_is_scaled_to_zero(const struct rule_place *at)
{
    const json_t *set = create_workload(at->ns, "StatefulSet", 2,
                                        "updateStrategy: {rollingUpdate: {partition: 1}}");

    change_template(set, '2');
    sim_await(strcmp(list_versions(at->ns), "12") == 0);
    await_ready(set, 2);
    replace_member(at->ns, 0);
    assert_string_equal(list_versions(at->ns), "12");
    const char *old = dc_json_label(get_member(at->ns, 0), "controller-revision-hash");
    const char *next = dc_json_label(get_member(at->ns, 1), "controller-revision-hash");

    assert_text(sim_latest(set), "status.currentRevision", old);
    assert_text(sim_latest(set), "status.updateRevision", next);
    assert_text(sim_get(DC_KUBE_REVISION, at->ns, old),
                "data.spec.template.metadata.labels.version", "1");
    assert_int_equal(dc_json_int(sim_get(DC_KUBE_REVISION, at->ns, next), "revision"), 2);
    await_ready(set, 2);
    scale_to_zero_and_back(set, 2);
    await_ready(set, 2);
    assert_string_equal(list_versions(at->ns), "22");
}

static void on_delete_gives_each_new_pod_the_new_template(const struct rule_place *at)
{
    const json_t *set =
        create_workload(at->ns, "StatefulSet", 2, "updateStrategy: {type: OnDelete}");

    change_template(set, '2');
    sim_await(has_status(set, "updatedReplicas", 0));
    assert_string_equal(list_versions(at->ns), "11");
    replace_member(at->ns, 0);
    assert_string_equal(list_versions(at->ns), "21");
}

static void a_stuck_rollout_spreads_to_a_deleted_pod(const struct rule_place *at)
{
    const json_t *set = create_workload(at->ns, "StatefulSet", 2, "");

    change_template(set, '2');
    sim_await(strcmp(list_versions(at->ns), "12") == 0 &&
              has_status(set, "updatedReplicas", 1));
    assert_true(dc_json_has_condition(get_member(at->ns, 0), "Ready"));
    replace_member(at->ns, 0);
    assert_string_equal(list_versions(at->ns), "22");
}

/* --- The order of a StatefulSet's pods --- */

static void no_pod_is_created_behind_an_unready_one(const struct rule_place *at)
{
    const json_t *set = create_workload(at->ns, "StatefulSet", 2, "");

    set_readiness(get_member(at->ns, 0), "False");
    sim_delete(get_member(at->ns, 1));
    sim_await(has_status(set, "replicas", 1));
    assert_null(get_member(at->ns, 1));
    set_readiness(get_member(at->ns, 0), "True");
    sim_await(get_member(at->ns, 1));
}

static void scaling_down_stops_at_the_second_unready_pod(const struct rule_place *at)
{
    const json_t *set = create_workload(at->ns, "StatefulSet", 3, "");

    set_readiness(get_member(at->ns, 0), "False");
    set_readiness(get_member(at->ns, 1), "False");
    sim_await(has_status(set, "readyReplicas", 1));
    sim_patch(set, "{spec: {replicas: 0}}");
    sim_await(has_status(set, "replicas", 2));
    assert_non_null(get_member(at->ns, 1));
    sim_delete(get_member(at->ns, 1));
    sim_await(!get_member(at->ns, 0));
}

static void a_statefulset_adopts_orphans_and_replaces_failed_pods(const struct rule_place *at)
{
    const json_t *set = create_workload(at->ns, "StatefulSet", 1, "");
    const json_t *pod = get_member(at->ns, 0);

    sim_delete_with(set, DC_KUBE_ORPHAN);
    sim_await(!sim_latest(set));
    set = create_workload(at->ns, "StatefulSet", 1, "");
    assert_true(sim_is_owned_by(sim_latest(pod), set));
    sim_patch_status(pod, "{phase: Failed}");
    sim_await(!sim_latest(pod) && get_member(at->ns, 0));
}

/* --- Deployments --- */

static void a_paused_rollout_holds_until_it_is_scaled_to_zero(const struct rule_place *at)
{
    const json_t *deployment = create_workload(at->ns, "Deployment", 2, "");
    const json_t *old = sim_next(DC_KUBE_POD, at->ns, NULL);

    change_template(deployment, '2');
    sim_await(count_version(at->ns, '2') == 1 && has_status(deployment, "replicas", 3));
    sim_patch(deployment, "{spec: {paused: true}}");
    sim_await(has_status(deployment, "replicas", 3));
    await_ready(deployment, 3);
    sim_delete(old);
    sim_await(!sim_latest(old) && count_version(at->ns, '1') == 2);
    await_ready(deployment, 3);
    assert_int_equal(count_version(at->ns, '2'), 1);
    scale_to_zero_and_back(deployment, 2);
    await_ready(deployment, 2);
    assert_string_equal(list_versions(at->ns), "22");
}

static void a_paused_deployment_gets_no_new_replica_set(const struct rule_place *at)
{
    const json_t *deployment =
        create_workload(at->ns, "Deployment", 1, "revisionHistoryLimit: 0");

    sim_patch(deployment, "{spec: {paused: true}}");
    change_template(deployment, '2');
    sim_patch(deployment, "{spec: {replicas: 0}}");
    sim_await(sim_count(DC_KUBE_REPLICASET, at->ns) == 0);
    sim_patch(deployment, "{spec: {replicas: 1}}");
    sim_await(has_status(deployment, "replicas", 0));
    assert_int_equal(sim_count(DC_KUBE_REPLICASET, at->ns), 0);
    sim_patch(deployment, "{spec: {paused: false}}");
    sim_await(count_version(at->ns, '2') == 1);
}

static void recreate_removes_the_old_pods_before_any_is_ready(const struct rule_place *at)
{
    change_template(create_workload(at->ns, "Deployment", 2, "strategy: {type: Recreate}"),
                    '2');
    sim_await(count_version(at->ns, '2') == 2);
    assert_string_equal(list_versions(at->ns), "22");
}

/* --- Evictions --- */

static const json_t *create_budget(const char *ns, const char *name, const char *limit)
{
    return sim_create("{kind: PodDisruptionBudget, metadata: {namespace: %s, name: %s}, spec: "
                      "{selector: {matchLabels: {k: v}}, %s}}",
                      ns, name, limit);
}

static int evict_with_uid(const json_t *pod, const char *uid)
{
    const json_t *eviction =
        sim_yaml("{apiVersion: policy/v1, kind: Eviction, metadata: {name: "
                 "%s}, deleteOptions: {preconditions: {uid: '%s'}}}",
                 sim_name(pod), uid);

    return sim_send(&(struct sim_request){.verb = DC_KUBE_CREATE,
                                          .kind = DC_KUBE_POD,
                                          .ns = sim_namespace(pod),
                                          .name = sim_name(pod),
                                          .subresource = "eviction",
                                          .body = eviction})
        .status;
}

static int evict(const json_t *pod)
{
    return evict_with_uid(pod, sim_uid(pod));
}

static void a_budget_limits_evictions(const struct rule_place *at)
{
    create_workload(at->ns, "Deployment", 3, "");
    const json_t *first = sim_next(DC_KUBE_POD, at->ns, NULL);
    const json_t *second = sim_next(DC_KUBE_POD, at->ns, first);

    assert_int_equal(evict_with_uid(first, "other"), 409);
    const json_t *budget = create_budget(at->ns, "b", "maxUnavailable: 1");

    sim_await(has_status(budget, "disruptionsAllowed", 1));
    assert_true(has_status(budget, "desiredHealthy", 2) &&
                has_status(budget, "expectedPods", 3));
    assert_int_equal(evict(first), 201);
    assert_null(sim_latest(first));
    assert_int_equal(evict(second), 429);
    sim_await(sim_count(DC_KUBE_POD, at->ns) == 3);
    sim_each (pod, DC_KUBE_POD, at->ns) {
        if (!dc_json_text_is(pod, "status.phase", "Pending"))
            continue;
        assert_int_equal(evict(pod), 201);
        break;
    }
    sim_await(start_pods(at->ns) == 3 && has_status(budget, "disruptionsAllowed", 1));
    budget = create_budget(at->ns, "c", "minAvailable: 50%");
    sim_await(has_status(budget, "desiredHealthy", 2));
    assert_int_equal(evict(second), 500);
}

static void an_unready_pod_is_evicted_while_the_budget_is_met(const struct rule_place *at)
{
    create_workload(at->ns, "StatefulSet", 3, "podManagementPolicy: Parallel");
    const json_t *budget = create_budget(at->ns, "b", "minAvailable: 2");

    set_readiness(get_member(at->ns, 0), "False");
    set_readiness(get_member(at->ns, 1), "False");
    sim_await(has_status(budget, "currentHealthy", 1));
    assert_int_equal(evict(get_member(at->ns, 0)), 429);
    set_readiness(get_member(at->ns, 1), "True");
    sim_await(has_status(budget, "currentHealthy", 2));
    assert_int_equal(evict(get_member(at->ns, 0)), 201);

    set_readiness(get_member(at->ns, 1), "False");
    sim_patch(budget, "{spec: {unhealthyPodEvictionPolicy: AlwaysAllow}}");
    sim_await(has_status(budget, "currentHealthy", 1));
    assert_int_equal(evict(get_member(at->ns, 1)), 201);
    assert_int_equal(evict(get_member(at->ns, 2)), 429);
}

static void a_budget_fails_for_a_controller_without_a_scale(const struct rule_place *at)
{
    const json_t *owner =
        sim_create("{kind: Secret, metadata: {namespace: %s, name: o}}", at->ns);

    set_readiness(sim_create("{kind: Pod, metadata: {namespace: %s, name: p, labels: {k: v}, "
                             "ownerReferences: [%s]}, spec: " POD_SPEC "}",
                             at->ns, sim_owner_reference(owner)),
                  "True");
    const json_t *budget = create_budget(at->ns, "b", "maxUnavailable: 1");

    sim_await(dc_json_find(dc_json_at(sim_latest(budget), "status.conditions"), "reason",
                           "SyncFailed"));
    assert_int_equal(evict(sim_get(DC_KUBE_POD, at->ns, "p")), 429);
}

const struct rule workload_rules[] = {
    RULE(a_statefulset_manages_its_pods_and_pvcs),
    RULE(a_deployment_manages_its_pods),
    RULE(a_partition_holds_until_the_set_is_scaled_to_zero),
    RULE(on_delete_gives_each_new_pod_the_new_template),
    RULE(a_stuck_rollout_spreads_to_a_deleted_pod),
    RULE(no_pod_is_created_behind_an_unready_one),
    RULE(scaling_down_stops_at_the_second_unready_pod),
    RULE(a_statefulset_adopts_orphans_and_replaces_failed_pods),
    RULE(a_paused_rollout_holds_until_it_is_scaled_to_zero),
    RULE(a_paused_deployment_gets_no_new_replica_set),
    RULE(recreate_removes_the_old_pods_before_any_is_ready),
    RULE(a_budget_limits_evictions),
    RULE(an_unready_pod_is_evicted_while_the_budget_is_met),
    RULE(a_budget_fails_for_a_controller_without_a_scale),
    {0},
};
