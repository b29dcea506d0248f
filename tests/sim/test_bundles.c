// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_bundles.c - agents that are bundled in the pods of CSI drivers, which start and stop
 * in any order.
 */
#include <string.h>

#include "claims/controller.h"
#include "sim/claims_world.h"

#define SYSTEM "decant-system"

static struct {
    /* The namespaces of the agents that got any call, and that got a fill. */
    json_t *called, *filling;
} seen;

static void note_call(const struct sim_call *call)
{
    assert_true(dc_json_put(seen.called, sim_namespace(call->pod), json_true()));
    if (strcmp(call->method, "StartFill") == 0)
        assert_true(dc_json_put(seen.filling, sim_namespace(call->pod), json_true()));
}

static const json_t *create_certificate(const char *ns)
{
    return sim_create(
        "{kind: Secret, metadata: {namespace: %s, name: " DC_AGENT_SECRET "}, "
        "type: kubernetes.io/tls, data: {ca.crt: YQ==, tls.crt: Yg==, tls.key: Yw==}}",
        ns);
}

static const json_t *get_certificate(const char *ns)
{
    return sim_get(DC_KUBE_SECRET, ns, DC_AGENT_SECRET);
}

static void begin_scenario(void)
{
    seen.called = sim_keep(json_object());
    seen.filling = sim_keep(json_object());
    sim_watch_calls(note_call);
    create_certificate(SYSTEM);
}

static void delete_pods(const char *ns)
{
    sim_each (pod, DC_KUBE_POD, ns)
        sim_delete(pod);
    sim_await(sim_count(DC_KUBE_POD, ns) == 0);
}

/* bundle is YAML: null removes the annotation. */
static const json_t *name_bundle(const char *driver, const char *bundle)
{
    if (!sim_get(DC_KUBE_CSIDRIVER, NULL, driver))
        sim_create("{kind: CSIDriver, metadata: {name: %s}, spec: {}}", driver);
    const json_t *named =
        sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, driver),
                  "{metadata: {annotations: {" DC_ANNOTATION_BUNDLE ": %s}}}", bundle);

    sim_run_for(10 * SIM_SECOND);
    return named;
}

static void install_bundle(const char *driver, const char *ns)
{
    sim_create_bundle(ns);
    name_bundle(driver, sim_text("%s/plugin", ns));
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
    create_certificate("unnamed");
    require_filled_by(create_claim("disk", create_import("image", URL), ""), "vendor");
    assert_null(json_object_get(seen.called, "unnamed"));
    assert_non_null(strstr(sim_metrics(), "decant_controller_agents{state=\"ready\"} 6"));
}

static void populate_with_bundled_agents_only(void)
{
    begin_scenario();
    delete_pods(SYSTEM);
    name_bundle(SIM_DRIVER, "vendor/plugin");
    const json_t *import = create_import("image", URL),
                 *claim = create_claim("disk", import, "");

    sim_await(is_waiting_for(claim, "NoAgent"));
    assert_non_null(strstr(sim_dump(population_of(claim)), "pods of bundle vendor/plugin"));
    sim_create_bundle("vendor");
    require_filled_by(claim, "vendor");
    sim_await(dc_json_text_is(sim_latest(import), "status.format", "raw"));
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

/* --- The certificate --- */

static bool has_copy(const char *ns)
{
    return sim_equal(get_certificate(ns), get_certificate(SYSTEM), "data");
}

static void keep_the_certificate_of_a_bundle_up_to_date(void)
{
    begin_scenario();
    const json_t *first = name_bundle("a.example.org", "shared/a");
    const json_t *second = name_bundle("b.example.org", "shared/b");

    sim_require_if_calm(sim_events(first, "BundleWaits") > 0);
    sim_create("{kind: Namespace, metadata: {name: shared}}");
    sim_within(2 * SIM_SECOND, has_copy("shared"));
    sim_delete(get_certificate("shared"));
    sim_within(61 * SIM_SECOND, has_copy("shared"));
    sim_await(sim_is_owned_by(get_certificate("shared"), second));

    const json_t *copy = get_certificate("shared");
    sim_delete(first);
    sim_patch(get_certificate(SYSTEM), "{data: {tls.crt: ZA==}}");
    sim_within(61 * SIM_SECOND, has_copy("shared"));
    assert_non_null(sim_latest(copy));
    sim_delete(second);
    sim_await(!get_certificate("shared"));
}

static void leave_unrelated_secrets_unchanged(void)
{
    begin_scenario();
    const json_t *supplied = sim_patch(create_certificate("vendor"), "{data: {tls.crt: ZA==}}");
    const json_t *wrong = name_bundle(SIM_DRIVER, "vendor");

    install_bundle("a.example.org", "vendor");
    require_filled_by(create_claim("disk", create_import("image", URL), ""), SYSTEM);
    sim_require_if_calm(sim_events(wrong, "BundleInvalid") > 0);
    assert_true(sim_equal(supplied, sim_latest(supplied), "metadata.resourceVersion"));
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
    .neighbours = neighbours, .check = check_invariants, .max_runs = 8

static const struct sim_scenario scenarios[] = {
    {SCENARIO(populate_with_the_agents_bundled_with_the_driver)},
    {SCENARIO(populate_with_bundled_agents_only)},
    {SCENARIO(finish_on_the_agent_that_began)},
    {SCENARIO(wait_for_upgraded_bundle)},
    {SCENARIO(continue_after_the_bundle_is_removed)},
    {SCENARIO(replace_decants_agents_with_a_bundle)},
    {SCENARIO(keep_the_certificate_of_a_bundle_up_to_date)},
    {SCENARIO(leave_unrelated_secrets_unchanged)},
};

SIM_MAIN(scenarios)
