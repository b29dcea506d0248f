// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_agent_versions.c - bundles of other versions and builds, at both ends of the supported
 * range. Worker pods do what an agent lacks, and no bundle does the work of another.
 */
#include <stdlib.h>
#include <string.h>

#include "claims/controller.h"
#include "exports/controller.h"
#include "sim/bundle_fixture.h"
#include "sim/exports_fixture.h"

#define PROXY "http://proxy.example.org:3128"

static const char *const with_policy[] = {"--bundle-deny-address=10.0.0.0/8",
                                          "--bundle-allow-address=10.1.0.0/16", NULL};

/* Has the keys "NAMESPACE METHOD" of all calls, and the same with " +policy". */
static json_t *calls;

static bool has_policy(const Decant__V1alpha1__Source *source)
{
    const Decant__V1alpha1__ClusterPolicy *p = source->http->cluster_policy;

    return p && p->n_deny == 1 && strcmp(p->deny[0], "10.0.0.0/8") == 0 && p->n_allow == 1 &&
           strcmp(p->allow[0], "10.1.0.0/16") == 0 && strcmp(p->https_proxy, PROXY) == 0;
}

static void record_call(const struct sim_call *call)
{
    const Decant__V1alpha1__Source *source =
        strcmp(call->method, "StartFill") == 0
            ? ((const Decant__V1alpha1__StartFillRequest *)call->request)->source
        : strcmp(call->method, "ProbeSource") == 0
            ? ((const Decant__V1alpha1__ProbeSourceRequest *)call->request)->source
            : NULL;

    assert_true(dc_json_put(calls,
                            sim_text("%s %s%s", sim_namespace(call->pod), call->method,
                                     source && has_policy(source) ? " +policy" : ""),
                            json_true()));
}

static bool was_called(const char *key)
{
    return json_object_get(calls, key) != NULL;
}

static void install_version(const char *version)
{
    sim_stop_controller(); /* It may have read an earlier run's proxy. */
    assert_int_equal(unsetenv("BUNDLE_HTTPS_PROXY"), 0);
    sim_start_controller(NULL);
    calls = sim_keep(json_object());
    sim_watch_calls(record_call);
    allow_worker_pods();
    sim_create_bundle_of((struct sim_bundle){.ns = "vendor", .version = version});
    name_bundle(SIM_DRIVER, "vendor/plugin");
}

static void restart_with_policy(void)
{
    sim_stop_controller();
    assert_int_equal(setenv("BUNDLE_HTTPS_PROXY", PROXY, 1), 0);
    sim_start_controller(with_policy);
}

/* --- Imports --- */

static void an_agent_of_0_6_imports(void)
{
    install_version("0.6.0");
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    assert_true(was_called("vendor StartFill"));
}

static void a_newer_agent_gets_the_platforms_policy(void)
{
    install_version("0.8.0");
    restart_with_policy();
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    assert_true(was_called("vendor StartFill +policy"));
    assert_false(was_called("vendor StartFill") || was_called("vendor ProbeSource"));
    assert_false(was_called(SYSTEM " ProbeSource +policy"));
}

static void an_agent_of_0_6_finishes_its_import_and_a_pod_does_the_next(void)
{
    install_version("0.6.0");
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("before", create_import("before", URL), "");

    sim_await(is_filling(claim));
    const json_t *first = hidden_claim_of(claim);

    restart_with_policy();
    await_filled(claim, URL);
    assert_true(sim_equal(first, sim_latest(claim), "spec.volumeName"));
    assert_false(was_called(HIDDEN " StartFill"));

    json_object_clear(calls);
    claim = create_claim("after", create_import("after", URL "2"), "");
    await_filled(claim, URL "2");
    assert_true(was_called(HIDDEN " StartFill"));
    assert_false(was_called("vendor StartFill +policy") ||
                 was_called("vendor ProbeSource +policy"));
    sim_require_if_calm(sim_events(claim, "DirectModeFailed") > 0);
    sim_within(3 * SIM_MINUTE, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

/* --- Backups --- */

/* The claims controller, which issues these, is not running. */
static void supply_certificate(const char *ns)
{
    sim_create("{kind: Secret, metadata: {namespace: %s, name: decant-node-tls-plugin}}", ns);
}

static void back_up_and_check(void)
{
    supply_certificate("vendor");
    const json_t *export = back_up("app", "db", "db");

    sim_within(10 * SIM_MINUTE, export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_recover(BUCKET "/db", "data"),
                        content_of("app", "db", "data"));
    sim_within(5 * SIM_MINUTE, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

static void pods_back_up_for(const char *version)
{
    prepare_backups("app");
    delete_pods(SYSTEM);
    install_version(version);
    back_up_and_check();
    assert_true(was_called(HIDDEN " StartExport"));
    assert_false(was_called("vendor StartExport") || was_called("vendor ReserveFolder"));
}

static void pods_back_up_for_an_agent_of_0_6(void)
{
    pods_back_up_for("0.6.0");
}

static void pods_back_up_for_a_reduced_agent(void)
{
    pods_back_up_for("reduced");
}

static void a_backup_does_not_involve_another_vendor(void)
{
    prepare_backups("app");
    delete_pods(SYSTEM);
    install_bundle("a.example.org", "acme");
    supply_certificate("acme");
    install_version(NULL);
    back_up_and_check();
    assert_true(was_called("vendor StartExport"));
    assert_false(was_called("acme ReserveFolder") || was_called("acme StoreObject"));
}

/* --- Scenarios --- */

static struct dc_claims_settings settings = {.agent_check_s = 300};
static const struct dc_controller_entry claims[] = {{&dc_claims_controller, &settings}, {0}};
static const struct dc_controller_entry exports[] = {{&dc_exports_controller, &settings.agents},
                                                     {0}};
static const struct sim_neighbour *const around_claims[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                            NULL};
static const struct sim_neighbour *const around_exports[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &copier, NULL};

#define CLAIMS(function)                                                                    \
    .name = #function, .run = function, .controllers = claims, .neighbours = around_claims, \
    .check = check_invariants, .certificates = true, .max_runs = 6
#define EXPORTS(function)                                                                     \
    .name = #function, .run = function, .controllers = exports, .neighbours = around_exports, \
    .check = check_exports, .certificates = true, .max_runs = 4

static const struct sim_scenario scenarios[] = {
    {CLAIMS(an_agent_of_0_6_imports)},
    {CLAIMS(a_newer_agent_gets_the_platforms_policy)},
    {CLAIMS(an_agent_of_0_6_finishes_its_import_and_a_pod_does_the_next)},
    {EXPORTS(pods_back_up_for_an_agent_of_0_6)},
    {EXPORTS(pods_back_up_for_a_reduced_agent)},
    {EXPORTS(a_backup_does_not_involve_another_vendor)},
};

SIM_MAIN(scenarios)
