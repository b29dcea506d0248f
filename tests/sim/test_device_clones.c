// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_device_clones.c - worker pods read a clone of a user's Block volume, also in a
 * StorageClass with a key for each namespace.
 */
#include "claims/controller.h"
#include "exports/controller.h"
#include "sim/claims_world.h"
#include "sim/exports_fixture.h"
#include "sim/neighbours/readers.h"

#define VOLUMES "decant-volumes"

static const json_t *create_disk(const char *parameters)
{
    sim_allow_faults(false);
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create("{kind: StorageClass, metadata: {name: tenant}, provisioner: " SIM_DRIVER
               ", reclaimPolicy: Retain, parameters: {%s}}",
               parameters);
    const json_t *claim = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: shop, name: disk}, spec: "
        "{storageClassName: tenant, volumeMode: Block, accessModes: [ReadWriteOnce], "
        "resources: {requests: {storage: 1Gi}}}}");

    sim_await(sim_content(claim));
    sim_set_content(claim, "monday");
    sim_allow_faults(true);
    return claim;
}

static const json_t *export_tenant_disk(const char *parameters)
{
    create_disk(sim_text("encryptionKMSID: vault, %s", parameters));
    const json_t *export = create_export("shop", "out", "PersistentVolumeClaim", "disk", "");

    sim_within(3 * SIM_MINUTE, export_is(export, "Ready", "Ready"));
    const json_t *server = json_array_get(dc_json_at(sim_latest(export), "status.servers"), 0);

    assert_string_equal(sim_served(dc_json_str(server, "id")), "monday");
    sim_await(sim_count(DC_KUBE_PVC, "shop") == 1);
    return export;
}

static void expect_only_the_original(const json_t *export)
{
    sim_delete(export);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 1 && sim_count(DC_KUBE_PV, NULL) == 1);
    assert_int_equal(sim_copies("monday"), 1);
}

static void clones_in_the_namespace(void)
{
    const json_t *export = export_tenant_disk("");

    assert_int_equal(sim_events(export, "DeviceShared"), 0);
    sim_each (pod, DC_KUBE_POD, VOLUMES)
        assert_non_null(strstr(sim_dump(dc_json_at(pod, "spec.volumes")), "device-"));
    expect_only_the_original(export);
}

static void expect_fallback(const json_t *export)
{
    assert_non_null(sim_find_reader("shop"));
    assert_int_equal(sim_events(export, "DeviceShared"), 0);
    expect_only_the_original(export);
}

static void exports_without_cloning(void)
{
    expect_fallback(export_tenant_disk("clones: 'false'"));
}

static void exports_the_original_without_reader_pods(void)
{
    sim_obstruct_readers("shop", SIM_READERS_REFUSED);
    const json_t *export = export_tenant_disk("clones: 'false'");

    sim_await(sim_events(export, "DeviceShared") > 0);
    expect_only_the_original(export);
}

static void copy_disk(const char *options, bool has_readers)
{
    create_disk("clones: 'false', snapshots: 'false'");
    if (!has_readers)
        sim_obstruct_readers("shop", SIM_READERS_REFUSED);
    const json_t *claim = create_claim(
        "copy",
        sim_create("{kind: Clone, metadata: {namespace: shop, name: copy}, spec: {source: "
                   "{kind: PersistentVolumeClaim, name: disk}, %s}}",
                   options),
        "volumeMode: Block");

    sim_await(sim_running_fills() > 0 && (sim_find_reader("shop") != NULL) == has_readers);
    await_filled(claim, "monday");
    sim_require_if_calm((sim_events(claim, "DeviceShared") == 0) == has_readers);
}

static void copies_without_cloning(void)
{
    copy_disk("strategy: copy", true);
}

static void copies_exactly_without_cloning(void)
{
    copy_disk("exact: true", true);
}

static void copies_the_original_without_reader_pods(void)
{
    copy_disk("strategy: copy", false);
}

static bool refuse_proxies(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != DC_KUBE_PVC || request->verb != DC_KUBE_CREATE ||
        !dc_json_text_is(request->body, "metadata.namespace", "shop"))
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void exports_with_a_full_quota(void)
{
    expect_fallback(export_tenant_disk(""));
}
static struct dc_claims_settings claims = {.token_s = 3600};
static struct dc_agent_settings exports;
static const struct dc_controller_entry controllers[] = {
    {&dc_exports_controller, &exports}, {&dc_claims_controller, &claims}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent, &sim_bucket, NULL};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};

#define SCENARIO(function)                                                                    \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .args = args, .certificates = true

static const struct sim_scenario scenarios[] = {
    {SCENARIO(clones_in_the_namespace), .max_runs = 8},
    {SCENARIO(exports_without_cloning), .max_runs = 1},
    {SCENARIO(exports_the_original_without_reader_pods), .max_runs = 1},
    {SCENARIO(copies_without_cloning), .max_runs = 3},
    {SCENARIO(copies_exactly_without_cloning), .max_runs = 3},
    {SCENARIO(copies_the_original_without_reader_pods), .max_runs = 3},
    {SCENARIO(exports_with_a_full_quota), .serve = refuse_proxies, .max_runs = 1},
};

SIM_MAIN(scenarios)
