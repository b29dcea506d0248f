// SPDX-License-Identifier: Apache-2.0
/*
 * sim/claims_placement.c - fills and worker pods follow the CDIConfig's settings for nodes and
 * pods.
 */
#include <string.h>

#include "sim/claims_world.h"

#define IMMEDIATE "annotations: {" DC_ANNOTATION_IMMEDIATE ": 'true'}"
#define PRIORITY  "annotations: {cdi.kubevirt.io/storage.pod.priorityclassname: %s}"

static void set_status(const char *status)
{
    const json_t *config = sim_get(DC_KUBE_CDICONFIG, NULL, "config");

    if (!config)
        config = sim_create("{kind: CDIConfig, metadata: {name: config}, spec: {}}");
    sim_patch(config, "{status: {%s}}", status);
    sim_settle();
}

static const char *node_of(const json_t *claim)
{
    return dc_json_text_or_empty(population_of(claim), "status.node");
}

static void expect_fill_on(const json_t *claim, const char *node)
{
    sim_await(is_filling(claim) && node_of(claim)[0]);
    assert_string_equal(node_of(claim), node);
    await_filled(claim, URL);
}

void populate_only_on_nodes_that_the_cdi_object_allows(void)
{
    const json_t *import = create_import("image", URL);

    sim_source(URL)->fill_ms = SIM_MINUTE;
    set_status("workload: {nodeSelector: {role: storage}, tolerations: [{key: reserved, "
               "operator: Exists}]}");
    const json_t *claim = create_claim("disk", import, "");
    sim_within(2 * SIM_SECOND, is_waiting_for(claim, "NoAgent"));
    assert_non_null(strstr(sim_dump(population_of(claim)), "spec.workload of the CDI object"));

    sim_patch(sim_get(DC_KUBE_NODE, NULL, "node-2"),
              "{metadata: {labels: {role: storage}}, spec: {taints: [{key: reserved, effect: "
              "NoSchedule}]}}");
    expect_fill_on(claim, "node-2");
    expect_fill_on(create_claim("next", import, ""), "node-2");
    claim = create_claim_with("local", import, IMMEDIATE, "storageClassName: late");
    expect_fill_on(claim, "node-2");
    assert_int_equal(sim_events(claim, "NodeTainted"), 0);

    set_status("workload: {nodeSelector: null, tolerations: null, affinity: {nodeAffinity: {"
               "requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: "
               "[{matchExpressions: [{key: role, operator: Exists}]}]}}}}");
    claim = create_claim_with("tainted", import, IMMEDIATE, "storageClassName: late");
    expect_fill_on(claim, "node-2");
    assert_int_equal(sim_events(claim, "NodeTainted"), 1);
}

static const json_t *await_worker(const json_t *claim)
{
    const char *name = sim_text("prime-%s", sim_uid(claim));

    sim_await(sim_get(DC_KUBE_POD, HIDDEN, name));
    return json_object_get(sim_get(DC_KUBE_POD, HIDDEN, name), "spec");
}

static void expect_member(const json_t *object, const char *key, const char *yaml)
{
    sim_require(json_equal(json_object_get(object, key), sim_yaml("%s", yaml)), "%s is %s", key,
                sim_dump(json_object_get(object, key)));
}

/* The scheduler has chosen a node that is not allowed, so its agent is not used. */
void run_worker_pods_only_on_allowed_nodes(void)
{
    const json_t *import = create_import("image", URL);

    allow_worker_pods();
    set_status("workload: {nodeSelector: {role: storage}, tolerations: [{key: reserved, "
               "operator: Exists}]}, "
               "imagePullSecrets: [{name: pull}], defaultPodResourceRequirements: {requests: "
               "{memory: 1Gi}, limits: {cpu: '0'}}");
    const json_t *claim =
        create_claim_with("disk", import, sim_text(PRIORITY, "high"), "storageClassName: late");
    create_user("web", claim, "node-1");
    const json_t *pod = await_worker(claim);

    expect_member(pod, "nodeSelector", "{kubernetes.io/os: linux, role: storage}");
    expect_member(pod, "tolerations", "[{key: reserved, operator: Exists}]");
    expect_member(pod, "imagePullSecrets", "[{name: pull}]");
    expect_member(json_array_get(json_object_get(pod, "containers"), 0), "resources",
                  "{requests: {memory: 1Gi}, limits: {}}");
    assert_string_equal(dc_json_text_or_empty(pod, "priorityClassName"), "high");

    const json_t *other = create_claim_with(
        "other", import, sim_text(PRIORITY, "system-node-critical"), "storageClassName: late");
    create_user("db", other, "node-1");
    assert_null(json_object_get(await_worker(other), "priorityClassName"));

    /* Pods that cannot start are recreated with the current settings. */
    assert_false(is_bound(claim));
    set_status("workload: null");
    await_filled(claim, URL);
    await_filled(other, URL);
}
