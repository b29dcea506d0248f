// SPDX-License-Identifier: Apache-2.0
/*
 * sim/claims_reports.c - what Populations, Imports and Uploads report, and how many requests
 * that takes.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "sim/claims_world.h"

/* --- Populations --- */

static size_t count_population_writes(void)
{
    return sim_requests(DC_KUBE_CREATE, DC_KUBE_POPULATION) +
           sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_POPULATION);
}

void write_the_population_once_for_a_fast_import(void)
{
    const json_t *import = create_import("image", URL), *waiting[60];

    /*
     * For a fast import, the Population is created once and written once. Past phases get no
     * Event.
     */
    sim_source(URL)->fill_ms = 10;
    const json_t *quick = create_claim("quick", import, "");
    await_filled(quick, URL);
    sim_settle();
    sim_require_if_calm(count_population_writes() == 2);
    sim_require_if_calm(sim_events(quick, "Provisioning") == 0);
    sim_require_if_calm(sim_events(quick, "Populated") == 1);

    /* A longer phase gets an Event together with the Population. */
    sim_pause(&sim_provisioner, true);
    const json_t *slow = create_claim("slow", import, "");
    sim_within(2 * SIM_SECOND,
               is_waiting_for(slow, "Provisioning") && sim_events(slow, "Provisioning") > 0);
    sim_require_if_calm(sim_events(slow, "Provisioning") == 1);

    assert_non_null(
        strstr(sim_metrics(), "\ndecant_controller_claims{phase=\"Provisioning\"} 1\n"));
    assert_non_null(
        strstr(sim_metrics(), "\ndecant_controller_queue_claims{state=\"delayed\"} 1\n"));

    /* A PVC with news is written promptly, however many unchanged ones are waiting. */
    for (size_t i = 0; i < DC_LEN(waiting); i++)
        waiting[i] = create_claim(sim_text("waits-%zu", i), import, "storageClassName: late");
    sim_settle();
    sim_require_if_calm(count_population_writes() == 2 * (2 + DC_LEN(waiting)));
    sim_source(URL)->fill_ms = SIM_MINUTE;
    sim_pause(&sim_provisioner, false);
    sim_within(2500, is_waiting_for(slow, "Filling"));
    await_filled(slow, URL);
}

void replace_older_population(void)
{
    const json_t *older =
        sim_create("{kind: Population, metadata: {namespace: app, name: disk}}");
    const json_t *claim =
        create_claim("disk", create_import("image", URL), "storageClassName: late");

    sim_await(!sim_latest(older) && is_waiting_for(claim, "WaitForFirstConsumer"));
    assert_true(sim_is_owned_by(population_of(claim), claim));
}

static struct {
    int kind; /* -1 for none. */
    enum dc_kube_verb verb;
    bool by_webhook; /* The refusal comes from a webhook that is down. */
} refused = {.kind = -1};

bool serve_refusals(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != refused.kind || request->verb != refused.verb ||
        (request->kind == DC_KUBE_SECRET && strcmp(request->ns, "app") != 0))
        return false;
    *ret = refused.by_webhook ? sim_refusal(500, "InternalError", "failed calling webhook")
                              : sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

void report_failing_webhook(void)
{
    refused.kind = DC_KUBE_PVC;
    refused.verb = DC_KUBE_CREATE;
    refused.by_webhook = true;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_within(2 * SIM_SECOND, sim_events(claim, "HiddenClaimRefused") > 0 &&
                                   is_waiting_for(claim, "HiddenClaimRefused"));
    refused.kind = -1;
    refused.by_webhook = false;
    await_filled(claim, URL);
}

/*
 * Populations are only informational: the PVC is bound anyway, and Decant stops retrying. A
 * temporary PVC is required.
 */
void survive_refused_populations(void)
{
    static const enum dc_kube_verb verbs[] = {DC_KUBE_CREATE, DC_KUBE_MERGE_PATCH,
                                              DC_KUBE_DELETE};
    const json_t *import = create_import("image", URL);

    sim_create("{kind: Population, metadata: {namespace: app, name: disk-2}}");
    for (size_t i = 0; i < DC_LEN(verbs); i++) {
        refused.kind = DC_KUBE_POPULATION;
        refused.verb = verbs[i];
        const json_t *claim = create_claim(sim_text("disk-%zu", i), import, "");
        sim_within(10 * SIM_SECOND, is_bound(claim) && !sim_has_finalizer(sim_latest(claim),
                                                                          DC_CLAIM_FINALIZER));
        sim_settle();
    }
    refused.kind = DC_KUBE_PVC;
    refused.verb = DC_KUBE_CREATE;
    const json_t *claim = create_claim("over-quota", import, "");
    sim_within(2 * SIM_SECOND, sim_events(claim, "HiddenClaimRefused") > 0 &&
                                   is_waiting_for(claim, "HiddenClaimRefused"));
    refused.kind = -1;
    await_filled(claim, URL);
}

/* While new PVCs keep arriving, each gets only its Event. The Populations follow afterwards. */
void defer_status_writes_while_pvcs_keep_arriving(void)
{
    const json_t *import = create_import("image", URL), *claims[20];

    sim_pause(&sim_provisioner, true);
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        claims[i] = create_claim(sim_text("disk-%zu", i), import, "");
        sim_run_for(i < 10 ? 10 : 500);
    }
    sim_require_if_calm(sim_events(claims[0], "Provisioning") == 1);
    assert_int_equal(sim_count(DC_KUBE_POPULATION, "app"), 0);
    sim_within(5 * SIM_SECOND, sim_count(DC_KUBE_POPULATION, "app") == DC_LEN(claims));
    sim_require_if_calm(sim_events(claims[0], "Provisioning") == 1);
    sim_pause(&sim_provisioner, false);
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], URL);
}

/* --- Imports --- */

static bool is_probed(const json_t *import)
{
    return dc_json_has_condition(sim_latest(import), "Probed");
}

/* Listing ten million files takes a long time. */
void await_long_listing(void)
{
    sim_source("s3+http://store.example.org/bucket/set/")->probe_ms = 20 * SIM_MINUTE;
    const json_t *import =
        sim_create("{kind: Import, metadata: {namespace: app, name: files}, spec: "
                   "{contentType: files, s3: {url: 'http://store.example.org/bucket/set/'}}}");

    sim_run_for(19 * SIM_MINUTE);
    assert_false(is_probed(import));
    sim_within(2 * SIM_MINUTE, is_probed(import));
}

/* Each CA bundle is within its limit, but together they exceed that of a call. */
void refuse_large_certificates(void)
{
    static const char s3[] = "{url: 's3://bucket/set/', certConfigMap: ca}";
    dc_autobuf struct dc_buf pem = DC_BUF(DC_MIB);

    while (pem.len < 400 * DC_KIB)
        (void)dc_buf_adds(&pem,
                          "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n");
    sim_create_json(
        sim_keep(json_pack("{ss s{ss ss} s{ss}}", "kind", "ConfigMap", "metadata", "namespace",
                           "app", "name", "ca", "data", "ca.crt", pem.data)));
    const json_t *import =
        sim_create("{kind: Import, metadata: {namespace: app, name: files}, spec: "
                   "{contentType: files, folders: ["
                   "{name: a, s3: %s}, {name: b, s3: %s}, {name: c, s3: %s}]}}",
                   s3, s3, s3);
    const json_t *claim = create_claim("files", import, "");

    sim_await(strcmp(reason_of(sim_latest(import)), "InvalidSource") == 0);
    sim_await(is_waiting_for(claim, "InvalidSource"));
    assert_null(hidden_claim_of(claim));
}

void probe_imports_once_an_agent_is_ready(void)
{
    /* The Import reports that there is no agent, and is probed when one appears. */
    sim_set_agent_ready("node-1", false);
    sim_set_agent_ready("node-2", false);
    const json_t *import = create_import("image", URL);
    sim_within(2 * SIM_SECOND, strcmp(reason_of(sim_latest(import)), "NoAgent") == 0);
    sim_set_agent_ready("node-1", true);
    sim_within(2 * SIM_SECOND, is_probed(import));
    assert_string_equal(dc_json_str(sim_latest(import), "status.format"), "raw");

    /* PVCs reuse the probe for a few seconds. A later PVC probes again. */
    await_filled(create_claim("soon", import, ""), URL);
    sim_require(!sim_is_calm() || sim_source(URL)->probes == 1, "the source is probed twice");
    sim_run_for(SIM_MINUTE);
    unsigned probes = sim_source(URL)->probes;
    sim_source(URL)->bytes = 2 * DC_MIB;
    await_filled(create_claim("later", import, ""), URL);
    assert_true(sim_source(URL)->probes > probes);
    sim_require(!sim_is_calm() ||
                    dc_json_int(sim_latest(import), "status.virtualSize") == 2 * DC_MIB,
                "the Import has an old size");

    /* A server that is down is retried, and the error is then cleared. */
    sim_source(URL "?other")->http_status = 503;
    const json_t *other = create_import("other", URL "?other");
    sim_within(2 * SIM_SECOND,
               dc_json_int(sim_latest(other), "status.error.httpStatus") == 503);
    assert_string_equal(dc_json_str(sim_latest(other), "status.error.remedy"), "Retry");
    sim_source(URL "?other")->http_status = 0;
    sim_await(is_probed(other));
    assert_null(dc_json_at(sim_latest(other), "status.error"));

    /* A new controller does not repeat the probe. */
    sim_settle();
    probes = sim_source(URL)->probes;
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_settle();
    assert_int_equal(sim_source(URL)->probes, probes);
}

/* `bytes` is 0 if the Import must report no size. */
static void expect_count(const json_t *import, unsigned reads, uint64_t bytes)
{
    sim_run_for(SIM_MINUTE);
    if (!sim_is_calm())
        return;
    assert_true(is_probed(import));
    assert_int_equal(sim_source(URL)->layer_reads, reads);
    assert_string_equal(dc_json_str(sim_latest(import), "status.validator"),
                        sim_source(URL)->content);
    assert_int_equal(dc_json_int(sim_latest(import), "status.virtualSize"), bytes);
    assert_int_equal(dc_json_int(sim_latest(import), "status.requiredSize.filesystem"),
                     bytes > 0 ? 100 * DC_GIB : 0);
}

static const json_t *create_layers_import(const char *name, const char *image)
{
    return sim_create("{kind: Import, metadata: {namespace: app, name: %s}, spec: "
                      "{contentType: files, registry: {url: '%s'}}}",
                      name, image);
}

/* A PVC has its size, so only its fill downloads the layers. */
void skip_counting_layers_for_a_pvc(void)
{
    static const char image[] = "docker://registry.example.org/app:1";
    struct sim_source *source = sim_source(image);

    source->has_layers = true;
    source->probe_ms = 5 * SIM_SECOND;
    /* The PVC arrives while the Import counts, as with one manifest for both. */
    const json_t *import = create_layers_import("image", image);
    sim_await(source->probes > 0);
    await_filled(create_claim("first", import, ""), image);
    sim_await(is_probed(import));
    sim_require_if_calm(source->layer_reads == 0);

    /* The PVC exists first, and waits for a pod. */
    const json_t *claim = create_claim(
        "waits", sim_yaml("{kind: Import, metadata: {namespace: app, name: second}}"),
        "storageClassName: late");
    sim_settle();
    import = create_layers_import("second", image);
    sim_await(is_probed(import));
    sim_require_if_calm(source->layer_reads == 0);
    sim_delete(claim);

    /* The image is pushed only after its Import has failed. */
    source->http_status = 404;
    import = create_layers_import("early", image);
    sim_await(dc_json_at(sim_latest(import), "status.error") != NULL);
    sim_run_for(SIM_MINUTE);
    source->http_status = 0;
    await_filled(create_claim("late", import, ""), image);
    sim_await(is_probed(import));
    sim_require_if_calm(source->layer_reads == 0);

    /* A file without a Content-Length is not measured either. */
    sim_source(URL)->has_layers = true;
    sim_source(URL)->probe_ms = 5 * SIM_SECOND;
    const json_t *file = sim_create("{kind: Import, metadata: {namespace: app, name: file}, "
                                    "spec: {contentType: files, http: {url: '" URL "'}}}");
    await_filled(create_claim("file", file, ""), URL);
    sim_require_if_calm(sim_source(URL)->layer_reads == 0);

    /* The fill finds that the files do not fit. */
    sim_set_needed_bytes(2 * DC_GIB);
    claim = create_claim("small", import, "");
    sim_await(dc_json_text_is(population_of(claim), "status.error.remedy", "UseLargerVolume"));
    assert_false(is_bound(claim));
}

/* An Import without a PVC counts the files, and reports that size until the image changes. */
void download_layers_once_for_all_probes(void)
{
    sim_source(URL)->has_layers = true;
    sim_source(URL)->probe_ms = 5 * SIM_SECOND;
    const json_t *import = create_import("image", URL);
    expect_count(import, 1, DC_MIB);
    const json_t *first = create_claim("first", import, "");
    await_filled(create_claim("second", import, ""), URL);
    await_filled(first, URL);
    expect_count(import, 1, DC_MIB);
    sim_source(URL)->content = "newer";
    sim_source(URL)->bytes = 2 * DC_MIB;
    await_filled(create_claim("newer", import, ""), "newer");
    expect_count(import, 1, 0);

    struct sim_source *bad = sim_source(URL "?bad");
    bad->has_layers = bad->has_bad_name = true;
    import = create_import("bad", URL "?bad");
    sim_await(dc_json_at(sim_latest(import), "status.error") != NULL);
    sim_run_for(SIM_MINUTE);
    create_claim("refused", import, "");
    sim_run_for(SIM_HOUR);
    assert_int_equal(bad->fills, 0);
    sim_require(!sim_is_calm() || bad->layer_reads == 2, "refused layers are read again");
}

#define SILENT "http://silent.example.org/disk.img"

/*
 * Unresponsive servers occupy only a limited number of probes, and delay no PVC and no other
 * namespace.
 */
void share_probe_slots_fairly_between_namespaces(void)
{
    sim_source(SILENT)->probe_ms = 20 * SIM_SECOND;
    for (int i = 0; i < 24; i++)
        create_import(sim_text("silent-%d", i), SILENT);
    sim_run_for(SIM_SECOND);
    sim_require_if_calm(sim_source(SILENT)->probes == 8);
    sim_require_if_calm(sim_probes_on("node-1") == 4);

    const json_t *elsewhere = sim_create(
        "{kind: Import, metadata: {namespace: other, name: image}, spec: {http: {url: '" URL
        "'}}}");
    sim_within(SIM_SECOND, is_probed(elsewhere));
    const json_t *claim = create_claim("disk", create_import("image", URL), "");
    sim_within(8 * SIM_SECOND, is_bound(claim));
    sim_within(20 * SIM_SECOND, sim_source(SILENT)->probes >= 16);
    sim_require_if_calm(sim_source(SILENT)->probes == 16);

    /* A deleted PVC does not wait for its probe either. */
    const json_t *stuck =
        create_claim("stuck", sim_get(DC_KUBE_IMPORT, "app", "silent-23"), "");
    sim_within(5 * SIM_SECOND,
               is_waiting_for(stuck, "Probing") && sim_source(SILENT)->probes >= 17);
    sim_require_if_calm(sim_source(SILENT)->probes == 17);
    sim_delete(stuck);
    sim_within(SIM_SECOND, !sim_latest(stuck));
    sim_settle();
}

/* --- Uploads --- */

static bool is_ready(const json_t *upload)
{
    return dc_json_has_condition(sim_latest(upload), "Ready");
}

static bool has_token(const json_t *upload)
{
    return dc_json_text_or_empty(
        sim_get(DC_KUBE_SECRET, "app", sim_text("upload-%s", sim_uid(upload))),
        "data.token")[0];
}

static bool is_withdrawn(const json_t *upload, const char *reason)
{
    return strcmp(reason_of(sim_latest(upload)), reason) == 0 &&
           !dc_json_at(sim_latest(upload), "status.url") && !has_token(upload);
}

/* The status writes are deferred while PVCs keep being deleted. */
void close_uploads_when_their_pvcs_are_deleted(void)
{
    const json_t *uploads[4], *claims[4];

    for (size_t i = 0; i < DC_LEN(uploads); i++) {
        uploads[i] = create_upload(sim_text("image-%zu", i));
        claims[i] = create_claim(sim_text("disk-%zu", i), uploads[i], "");
        sim_await(is_ready(uploads[i]));
        assert_true(has_token(uploads[i]));
    }
    /* Deleting a PVC together with its Upload causes no write to the Secret. */
    size_t secrets = sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_SECRET);
    sim_delete(claims[3]);
    sim_delete(uploads[3]);
    sim_settle();
    sim_require_if_calm(sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_SECRET) == secrets);

    for (size_t i = 0; i < 3; i++) {
        sim_delete(claims[i]);
        sim_run_for(1800);
    }
    sim_run_for(1600);
    sim_require_if_calm(is_ready(uploads[0]) && has_token(uploads[0]));
    for (size_t i = 0; i < 3; i++)
        sim_within(SIM_SECOND, is_withdrawn(uploads[i], "NoClaim"));
}

void report_refused_token(void)
{
    for (int by_webhook = 0; by_webhook < 2; by_webhook++) {
        const json_t *upload = create_upload(sim_text("image-%d", by_webhook));

        refused.kind = DC_KUBE_SECRET;
        refused.verb = DC_KUBE_CREATE;
        refused.by_webhook = by_webhook;
        create_claim(sim_text("disk-%d", by_webhook), upload, "");
        sim_within(15 * SIM_SECOND, is_withdrawn(upload, "TokenRefused") &&
                                        sim_events(upload, "TokenRefused") > 0);
        refused.kind = -1;
        refused.by_webhook = false;
        sim_await(is_ready(upload) && has_token(upload));
    }
}

/* The controller exits before it can report that a PVC is gone. */
void close_uploads_whose_pvcs_were_deleted_during_a_restart(void)
{
    const json_t *left = create_upload("left"), *awaited = create_upload("awaited"),
                 *unnamed = create_upload("new");
    const json_t *claim = create_claim("of-left", left, "");

    create_claim("of-awaited", awaited, "");
    sim_await(is_ready(left) && is_ready(awaited));
    sim_delete(claim);
    sim_await(!sim_latest(claim));
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_await(is_withdrawn(left, "NoClaim"));
    sim_settle();
    assert_true(is_ready(awaited) && has_token(awaited));
    assert_true(sim_equal(sim_latest(unnamed), unnamed, "metadata.resourceVersion"));

    /* Tokens are renewed after half their lifetime, until an upload begins. */
    size_t secrets = sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_SECRET);
    sim_run_for(2 * SIM_HOUR);
    assert_true(sim_requests(DC_KUBE_MERGE_PATCH, DC_KUBE_SECRET) >= secrets + 4);
    sim_send_upload("app", "awaited", "sent");
    sim_await(is_withdrawn(awaited, "Filled"));
}
