// SPDX-License-Identifier: Apache-2.0
/* sim/test_guards.c - a node has a guard pod while an agent has a long fill there, and only then. */
#include "claims/controller.h"
#include "runtime/guard_names.h"
#include "sim/claims_world.h"

static const json_t *get_guard(void)
{
    return sim_next(DC_KUBE_POD, HIDDEN, NULL);
}

static const json_t *begin_guarded_fill(void)
{
    allow_worker_pods();
    sim_source(URL)->fill_ms = 30 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_within(45 * SIM_SECOND, get_guard());
    return claim;
}

static void guard_the_node_of_a_long_transfer(void)
{
    const json_t *claim = begin_guarded_fill(), *guard = get_guard();

    assert_string_equal(dc_json_str(guard, "spec.nodeName"),
                        dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_NODE));
    assert_string_equal(dc_json_annotation(guard, "karpenter.sh/do-not-disrupt"), "true");
    assert_string_equal(
        dc_json_annotation(guard, "cluster-autoscaler.kubernetes.io/safe-to-evict"), "false");
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_run_for(5 * SIM_MINUTE);
    assert_non_null(sim_latest(guard));
    await_filled(claim, URL);
    sim_within(15 * SIM_SECOND, !get_guard());
}

static void stay_evicted_during_drain(void)
{
    const json_t *claim = begin_guarded_fill();
    const json_t *node = sim_get(DC_KUBE_NODE, NULL, dc_json_str(get_guard(), "spec.nodeName"));

    sim_patch(node, "{spec: {unschedulable: true}}");
    sim_run_for(10 * SIM_SECOND);
    sim_delete(get_guard());
    sim_run_for(5 * SIM_MINUTE);
    assert_true(!get_guard() && is_filling(claim));
    sim_patch(node, "{spec: {unschedulable: false}}");
    sim_within(15 * SIM_SECOND, get_guard());
    sim_delete(claim);
    sim_within(15 * SIM_SECOND, !get_guard());
}

static const char *get_request_of_next_guard(const char *resources)
{
    const json_t *old = get_guard();

    sim_patch(sim_next(DC_KUBE_PODTEMPLATE, NULL, NULL),
              "{template: {metadata: {annotations: {" DC_ANNOTATION_GUARD_RESOURCES
              ": '%s'}}}}",
              resources);
    sim_run_for(10 * SIM_SECOND);
    sim_delete(old);
    sim_within(15 * SIM_SECOND, !sim_latest(old) && get_guard());
    return dc_json_str(json_array_get(dc_json_at(get_guard(), "spec.containers"), 0),
                       "resources.requests.cpu");
}

static void use_configured_resources(void)
{
    sim_allow_faults(false);
    begin_guarded_fill();
    assert_string_equal(get_request_of_next_guard("{\"requests\": {\"cpu\": \"10m\"}}"), "10m");
    assert_string_equal(get_request_of_next_guard("cpu=10m"), "0");
}

static void create_no_guard_for_short_transfers_and_waits(void)
{
    allow_worker_pods();
    create_claim("sent", create_upload("sent"), "");
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    sim_run_for(5 * SIM_MINUTE);
    assert_null(get_guard());
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_POD) == 0);
}

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600, .guard_s = 30};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &settings},
                                                         {0}};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                         NULL};

#define SCENARIO(function)                                                        \
    .name = #function, .run = function, .controllers = controllers, .args = args, \
    .neighbours = neighbours, .check = check_invariants, .max_runs = 8

static const struct sim_scenario scenarios[] = {
    {SCENARIO(guard_the_node_of_a_long_transfer)},
    {SCENARIO(stay_evicted_during_drain)},
    {SCENARIO(use_configured_resources)},
    {SCENARIO(create_no_guard_for_short_transfers_and_waits), .certificates = true},
};

SIM_MAIN(scenarios)
