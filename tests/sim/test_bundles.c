// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_bundles.c - agents that are bundled in the pods of CSI drivers, which start and stop
 * in any order.
 */
#include <string.h>

#include "claims/controller.h"
#include "sim/bundle_fixture.h"

static struct {
    /* The namespaces of the agents that got any call, and that got a fill. */
    json_t *called, *filling;
} seen;

static bool has_source(const struct sim_call *call)
{
    return strcmp(call->method, "StartFill") == 0 || strcmp(call->method, "ProbeSource") == 0;
}

static void note_call(const struct sim_call *call)
{
    assert_true(dc_json_put(seen.called, sim_namespace(call->pod), json_true()));
    if (strcmp(call->method, "StartFill") == 0)
        assert_true(dc_json_put(seen.filling, sim_namespace(call->pod), json_true()));
}

static void forbid_sources_in_bundles(const struct sim_call *call)
{
    sim_require(!dc_json_label(call->pod, DC_LABEL_BUNDLE) || !has_source(call),
                "a bundle got %s for another driver", call->method);
}

static void begin_scenario(void)
{
    seen.called = sim_keep(json_object());
    seen.filling = sim_keep(json_object());
    sim_watch_calls(note_call);
}

static void require_filled_by(const json_t *claim, const char *ns)
{
    await_filled(claim, URL);
    sim_require(json_object_size(seen.filling) == 1 && json_object_get(seen.filling, ns),
                "filled by %s, not by %s", sim_dump(seen.filling), ns);
    json_object_clear(seen.filling);
}

static const json_t *begin_long_fill(const char *name)
{
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim(name, create_import(name, URL), "");

    sim_await(is_filling(claim));
    return claim;
}

/* --- Choosing the agent --- */

static void populate_with_the_agents_bundled_with_the_driver(void)
{
    begin_scenario();
    install_bundle("a.example.org", "other");
    install_bundle(SIM_DRIVER, "vendor");
    sim_create_bundle("unnamed");
    require_filled_by(create_claim("disk", create_import("image", URL), ""), "vendor");
    assert_null(json_object_get(seen.called, "unnamed"));
    assert_non_null(strstr(sim_metrics(), "decant_controller_agents{state=\"ready\"} 6"));
}

static void populate_with_bundled_agents_only(void)
{
    begin_scenario();
    delete_pods(SYSTEM);
    name_bundle(SIM_DRIVER, "vendor/plugin");
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_waiting_for(claim, "NoAgent"));
    assert_non_null(strstr(sim_dump(population_of(claim)), "pods of bundle vendor/plugin"));
    sim_create_bundle("vendor");
    require_filled_by(claim, "vendor");
}

static void probe_other_sources_without_the_bundle(void)
{
    begin_scenario();
    delete_pods(SYSTEM);
    allow_worker_pods();
    install_bundle("a.example.org", "vendor");
    sim_watch_calls(forbid_sources_in_bundles);
    const json_t *import = create_import("image", URL);

    sim_await(dc_json_text_is(sim_latest(import), "status.format", "raw"));
    sim_within(3 * SIM_MINUTE, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

/* The simulated agents check that no volume gets a second writer. */
static void finish_on_the_agent_that_began(void)
{
    begin_scenario();
    const json_t *claim = begin_long_fill("before");

    install_bundle(SIM_DRIVER, "vendor");
    sim_stop_controller();
    sim_start_controller(NULL);
    require_filled_by(claim, SYSTEM);

    claim = begin_long_fill("after");
    name_bundle(SIM_DRIVER, "null");
    sim_stop_controller();
    sim_start_controller(NULL);
    require_filled_by(claim, "vendor");
}

static void wait_for_upgraded_bundle(void)
{
    begin_scenario();
    install_bundle(SIM_DRIVER, "vendor");
    const json_t *claim = begin_long_fill("disk"), *hidden = hidden_claim_of(claim);

    delete_pods("vendor");
    sim_await(is_waiting_for(claim, "AgentLost"));
    sim_create_bundle("vendor");
    require_filled_by(claim, "vendor");
    assert_true(sim_equal(hidden, sim_latest(claim), "spec.volumeName"));
}

static void continue_after_the_bundle_is_removed(void)
{
    begin_scenario();
    install_bundle(SIM_DRIVER, "vendor");
    const json_t *kept = begin_long_fill("kept"), *dropped = begin_long_fill("dropped");

    delete_pods("vendor");
    json_object_clear(seen.filling);
    sim_delete(dropped);
    name_bundle(SIM_DRIVER, "null");
    require_filled_by(kept, SYSTEM);
    sim_await(!sim_latest(dropped) && sim_count(DC_KUBE_PV, NULL) == 1);
}

static void replace_decants_agents_with_a_bundle(void)
{
    begin_scenario();
    const json_t *claim = begin_long_fill("disk");

    delete_pods(SYSTEM);
    json_object_clear(seen.filling);
    install_bundle(SIM_DRIVER, "vendor");
    require_filled_by(claim, "vendor");
}

/* --- Scenarios --- */

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &settings},
                                                         {0}};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                         NULL};

#define SCENARIO(function)                                                        \
    .name = #function, .run = function, .controllers = controllers, .args = args, \
    .neighbours = neighbours, .check = check_invariants, .certificates = true, .max_runs = 8

static const struct sim_scenario scenarios[] = {
    {SCENARIO(populate_with_the_agents_bundled_with_the_driver)},
    {SCENARIO(populate_with_bundled_agents_only)},
    {SCENARIO(probe_other_sources_without_the_bundle)},
    {SCENARIO(finish_on_the_agent_that_began)},
    {SCENARIO(wait_for_upgraded_bundle)},
    {SCENARIO(continue_after_the_bundle_is_removed)},
    {SCENARIO(replace_decants_agents_with_a_bundle)},
};

SIM_MAIN(scenarios)
