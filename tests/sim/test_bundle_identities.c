// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_bundle_identities.c - each bundle has its own certificate, a request reaches only the
 * agent that was meant, and the controller reports which agents respond.
 */
#include <string.h>

#include "base/text/base64.h"
#include "claims/controller.h"
#include "runtime/certs/ca.h"
#include "runtime/storage/bundle.h"
#include "sim/bundle_fixture.h"

#define OWN_SECRET "decant-node-tls-plugin"

static unsigned requests_with_source;

static void count_requests(const struct sim_call *call)
{
    requests_with_source +=
        strcmp(call->method, "StartFill") == 0 || strcmp(call->method, "ProbeSource") == 0;
}

static void begin_counting(void)
{
    requests_with_source = 0;
    sim_watch_calls(count_requests);
}

static const json_t *get_pod(const char *ns, const char *name)
{
    return sim_get(DC_KUBE_POD, ns, name);
}

static const char *read_secret(const char *ns, const char *name, const char *key)
{
    const json_t *data = dc_json_at(sim_get(DC_KUBE_SECRET, ns, name), "data");
    const char *coded = json_string_value(json_object_get(data, key));
    dc_autofree char *text = NULL;

    if (coded)
        assert_int_equal(dc_base64_decode(coded, &text, NULL, &(struct dc_err){0}), 0);
    return sim_text("%s", text ? text : "");
}

static bool has_name(const char *ns, const char *secret, const char *name)
{
    return dc_cert_has_names(read_secret(ns, secret, "tls.crt"), sim_text("DNS:%s", name));
}

/* Returns the data of a Secret with the certificate that 0.6.0 gave to all agents, as YAML. */
static const char *issue_generic_certificate(void)
{
    sim_await(sim_get(DC_KUBE_SECRET, SYSTEM, DC_AGENT_SECRET));
    const struct dc_key_pair ca = {
        (char *)(uintptr_t)read_secret(SYSTEM, "decant-ca", "tls.crt"),
        (char *)(uintptr_t)read_secret(SYSTEM, "decant-ca", "tls.key")};
    const struct dc_leaf_spec spec = {"decant-node", true, 90 * UINT64_C(86400), NULL};
    DC_AUTO(dc_key_pair_done) struct dc_key_pair pair = {0};

    assert_int_equal(
        dc_ca_issue(&ca, &spec, dc_clock_wall_ms() / 1000, &pair, &(struct dc_err){0}), 0);
    return sim_dump(sim_keep(
        json_pack("{ss ss ss}", "ca.crt", ca.crt, "tls.crt", pair.crt, "tls.key", pair.key)));
}

static const json_t *create_certificate(const char *ns, const char *labels, const char *data)
{
    return sim_create("{kind: Secret, metadata: {namespace: %s, name: " DC_AGENT_SECRET
                      ", labels: {%s}}, type: kubernetes.io/tls, stringData: %s}",
                      ns, labels, data);
}

/* --- Who gets a request --- */

static void require_wait_until_addresses_are_returned(const char *ns, const char *prefix)
{
    begin_counting();
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_run_for(3 * SIM_MINUTE);
    assert_int_equal(requests_with_source, 0);
    sim_take_address(get_pod(ns, sim_text("%s-1", prefix)), NULL);
    sim_take_address(get_pod(ns, sim_text("%s-2", prefix)), NULL);
    await_filled(claim, URL);
}

static void another_bundle_on_the_same_port_gets_nothing(void)
{
    delete_pods(SYSTEM);
    install_bundle("a.example.org", "acme");
    install_bundle(SIM_DRIVER, "zeta");
    sim_take_address(get_pod("zeta", "plugin-1"), get_pod("acme", "plugin-1"));
    sim_take_address(get_pod("zeta", "plugin-2"), get_pod("acme", "plugin-2"));
    require_wait_until_addresses_are_returned("zeta", "plugin");
}

static void a_bundle_cannot_answer_for_decants_agents(void)
{
    install_bundle("a.example.org", "acme");
    sim_take_address(get_pod(SYSTEM, "decant-node-1"), get_pod("acme", "plugin-1"));
    sim_take_address(get_pod(SYSTEM, "decant-node-2"), get_pod("acme", "plugin-2"));
    require_wait_until_addresses_are_returned(SYSTEM, "decant-node");
}

static void an_agent_cannot_answer_for_another_node(void)
{
    sim_take_address(get_pod(SYSTEM, "decant-node-1"), get_pod(SYSTEM, "decant-node-2"));
    sim_take_address(get_pod(SYSTEM, "decant-node-2"), get_pod(SYSTEM, "decant-node-1"));
    require_wait_until_addresses_are_returned(SYSTEM, "decant-node");
}

/* --- Certificates --- */

static void each_bundle_has_its_own_certificate(void)
{
    const json_t *first = name_bundle("a.example.org", "shared/plugin");
    const json_t *second = name_bundle("b.example.org", "shared/plugin");

    name_bundle("c.example.org", "shared/Other_one");
    sim_require_if_calm(sim_events(first, "BundleWaits") > 0);
    sim_create("{kind: Namespace, metadata: {name: shared}}");
    sim_within(2 * SIM_SECOND, has_name("shared", OWN_SECRET, "plugin.shared.decant-node"));
    sim_await(has_name("shared", "decant-node-tls-other-one", "other-one.shared.decant-node"));
    assert_false(has_name("shared", OWN_SECRET, "other-one.shared.decant-node"));
    assert_false(has_name("shared", OWN_SECRET, "decant-node"));
    assert_null(sim_get(DC_KUBE_SECRET, "shared", DC_AGENT_SECRET));

    sim_delete(sim_get(DC_KUBE_SECRET, "shared", OWN_SECRET));
    sim_within(61 * SIM_SECOND, sim_get(DC_KUBE_SECRET, "shared", OWN_SECRET));
    sim_await(sim_is_owned_by(sim_get(DC_KUBE_SECRET, "shared", OWN_SECRET), second) &&
              sim_is_owned_by(sim_get(DC_KUBE_SECRET, "shared", OWN_SECRET), first));
    const char *key = read_secret("shared", OWN_SECRET, "tls.key");

    sim_delete(first);
    sim_run_for(5 * SIM_MINUTE);
    assert_string_equal(read_secret("shared", OWN_SECRET, "tls.key"), key);
    sim_delete(second);
    sim_await(!sim_get(DC_KUBE_SECRET, "shared", OWN_SECRET));
}

static void a_bundle_follows_a_new_ca(void)
{
    install_bundle(SIM_DRIVER, "vendor");
    sim_await(has_name("vendor", OWN_SECRET, "plugin.vendor.decant-node"));
    const char *old = read_secret("vendor", OWN_SECRET, "ca.crt");

    sim_delete(sim_get(DC_KUBE_SECRET, SYSTEM, "decant-ca"));
    sim_within(2 * SIM_MINUTE, strcmp(read_secret("vendor", OWN_SECRET, "ca.crt"), old) != 0);
    assert_true(dc_ca_has_signed(read_secret(SYSTEM, "decant-ca", "tls.crt"),
                                 read_secret("vendor", OWN_SECRET, "tls.crt")));
}

static void bundles_that_mount_the_shared_secret_get_it(void)
{
    sim_create_bundle_of(
        (struct sim_bundle){.ns = "shared", .name = "a", .secret = DC_AGENT_SECRET});
    sim_create_bundle_of(
        (struct sim_bundle){.ns = "shared", .name = "b", .secret = DC_AGENT_SECRET});
    sim_create_bundle_of((struct sim_bundle){.ns = "shared", .name = "c"});
    name_bundle("a.example.org", "shared/a");
    name_bundle("c.example.org", "shared/c");
    name_bundle(SIM_DRIVER, "shared/b");
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    sim_await(has_name("shared", DC_AGENT_SECRET, "a.shared.decant-node") &&
              has_name("shared", DC_AGENT_SECRET, "b.shared.decant-node"));
    assert_false(has_name("shared", DC_AGENT_SECRET, "c.shared.decant-node"));
    assert_false(has_name("shared", DC_AGENT_SECRET, "decant-node"));
}

static void a_supplied_certificate_is_used_and_left_unchanged(void)
{
    sim_create_bundle_of((struct sim_bundle){.ns = "vendor", .secret = DC_AGENT_SECRET});
    const json_t *supplied = create_certificate("vendor", "", issue_generic_certificate());
    const json_t *wrong = name_bundle("a.example.org", "vendor");

    name_bundle(SIM_DRIVER, "vendor/plugin");
    sim_run_for(SIM_HOUR);
    await_filled(create_claim("disk", create_import("image", URL), ""), URL);
    sim_require_if_calm(sim_events(wrong, "BundleInvalid") > 0);
    assert_true(sim_equal(supplied, sim_latest(supplied), "metadata.resourceVersion"));
}

/* kubelet delivers the new certificates late here, and then never. */
static void the_key_that_all_agents_shared_expires_after_the_upgrade(void)
{
    const char *data = issue_generic_certificate();

    sim_stop_controller();
    sim_create_bundle_of((struct sim_bundle){.ns = "vendor", .secret = DC_AGENT_SECRET});
    sim_patch(create_certificate("vendor", DC_LABEL_MANAGED_BY ": " DC_CONTROLLER, data),
              "{metadata: {ownerReferences: [{apiVersion: storage.k8s.io/v1, kind: CSIDriver, "
              "name: " SIM_DRIVER ", uid: %s}]}}",
              sim_uid(name_bundle(SIM_DRIVER, "vendor/plugin")));
    sim_patch(sim_get(DC_KUBE_SECRET, SYSTEM, DC_AGENT_SECRET), "{stringData: %s}", data);
    sim_delay_certificates(true);
    sim_start_controller(NULL);
    await_filled(create_claim("early", create_import("early", URL), ""), URL);
    assert_true(has_name(SYSTEM, DC_AGENT_SECRET, "platform.decant-node"));
    assert_false(has_name("vendor", DC_AGENT_SECRET, "platform.decant-node"));

    sim_run_for(5 * SIM_MINUTE);
    begin_counting();
    const json_t *late = create_claim("late", create_import("late", URL "2"), "");

    sim_run_for(3 * SIM_MINUTE);
    assert_int_equal(requests_with_source, 0);
    sim_delay_certificates(false);
    await_filled(late, URL "2");
}

/* --- The report --- */

static bool reports(const char *text)
{
    const json_t *lease = sim_get(DC_KUBE_LEASE, SYSTEM, DC_BUNDLES_LEASE);

    return strstr(dc_json_annotation_or_empty(lease, DC_ANNOTATION_AGENTS), text) != NULL;
}

static bool counts_unreachable(unsigned n)
{
    return strstr(sim_metrics(), sim_text("_problems{reason=\"agent_unreachable\"} %u\n", n));
}

static void an_agent_that_never_listens_is_reported(void)
{
    sim_run_for(SIM_MINUTE);
    assert_null(sim_get(DC_KUBE_LEASE, SYSTEM, DC_BUNDLES_LEASE));
    install_bundle("a.example.org", "acme");
    sim_create_bundle("zeta");
    sim_take_address(get_pod("zeta", "plugin-1"), get_pod("acme", "plugin-1"));
    name_bundle("z.example.org", "zeta/plugin");
    sim_await(
        reports("\"acme/plugin\":{\"responding\":2,\"versions\":[\"" DECANT_VERSION "\"]}") &&
        reports("the agent in pod zeta/plugin-1") && reports("\"responding\":1,\"silent\":1"));
    /* The checks of the other agents on that node must not end the alert. */
    sim_within(3 * SIM_MINUTE, counts_unreachable(1));
    sim_run_for(6 * SIM_MINUTE);
    assert_true(counts_unreachable(1));
    sim_take_address(get_pod("zeta", "plugin-1"), NULL);
    sim_await(counts_unreachable(0) && !reports("silent"));
}

/* --- Scenarios --- */

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .agent_check_s = 300};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &settings},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                         NULL};

#define SCENARIO(function, runs)                                                              \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .check = check_invariants, .certificates = true, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(another_bundle_on_the_same_port_gets_nothing, 4)},
    {SCENARIO(a_bundle_cannot_answer_for_decants_agents, 4)},
    {SCENARIO(an_agent_cannot_answer_for_another_node, 4)},
    {SCENARIO(each_bundle_has_its_own_certificate, 8)},
    {SCENARIO(a_bundle_follows_a_new_ca, 4)},
    {SCENARIO(bundles_that_mount_the_shared_secret_get_it, 8)},
    {SCENARIO(a_supplied_certificate_is_used_and_left_unchanged, 4)},
    {SCENARIO(the_key_that_all_agents_shared_expires_after_the_upgrade, 1), .calm_only = true},
    {SCENARIO(an_agent_that_never_listens_is_reported, 1), .calm_only = true},
};

SIM_MAIN(scenarios)
