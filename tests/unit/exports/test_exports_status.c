// SPDX-License-Identifier: Apache-2.0
/* test_exports_status.c - the links in an export's status, and its lifetime. */
#include <stdio.h>
#include <string.h>

#include "exports/bucket_layout.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "report_fixture.h"

static const char export_text[] =
    "{\"metadata\":{\"name\":\"ex1\",\"namespace\":\"ns1\",\"uid\":\"u-1\"},\"status\":{"
    "\"conditions\":"
    "[{\"type\":\"Ready\",\"status\":\"True\",\"lastTransitionTime\":\"before\"}]}}";

/* A bound PVC, as the API server returns it. */
static const char claim_text[] =
    "{\"metadata\":{\"name\":\"disk\",\"uid\":\"u-2\"},\"spec\":{\"accessModes\":["
    "\"ReadWriteOnce\"],\"resources\":{\"requests\":{\"storage\":\"1Gi\"}},"
    "\"storageClassName\":\"fast\",\"volumeMode\":\"Block\",\"volumeName\":\"pvc-u-2\"}}";

static json_t *make_status(enum dc_ex_phase phase, const char *url)
{
    json_t *export = json_loads(export_text, 0, NULL);
    json_t *claim = json_loads(claim_text, 0, NULL);
    struct dc_ex_memory m = {.size = 4096, .digest = "sha256:00"};
    struct dc_ex_volume volume = {
        .claim = claim,
        .name = "disk",
        .id = "export-u-1",
        .bundle = DC_OWN_AGENTS,
        .agent = {.address = "10.0.0.7", .port = 9443},
        .memory = &m,
        .plan = {
            .phase = phase, .reason = "R", .message = "m", .node = "node-1", .generation = 2}};
    json_t *status = json_incref(report_serve(export, NULL, &volume, 1, url));

    json_decref(claim);
    json_decref(export);
    return status;
}

static const char *first_url(const json_t *status, const char *where)
{
    const json_t *volumes =
        dc_json_at(json_object_get(dc_json_at(status, "links"), where), "volumes");

    return dc_json_str(json_array_get(dc_json_at(json_array_get(volumes, 0), "formats"), 0),
                       "url");
}

TEST(a_ready_export_has_internal_and_external_links)
{
    json_t *status = make_status(DC_EX_READY, "https://exports.example.org");

    assert_string_equal(first_url(status, "external"),
                        "https://exports.example.org/v1/export/ns1/ex1/volumes/disk/disk.img");
    assert_string_equal(first_url(status, "internal"),
                        "https://decant-gateway.decant-system.svc/v1/export/ns1/ex1/volumes/"
                        "disk/disk.img");
    assert_string_equal(dc_json_str(status, "links.external.cert"), "PEM");
    assert_string_equal(dc_json_str(status, "ttlExpirationTime"), "1970-01-02T00:00:00Z");
    const json_t *server = json_array_get(dc_json_at(status, "servers"), 0);
    assert_string_equal(dc_json_str(server, "agent"), "10.0.0.7:9443");
    assert_string_equal(dc_json_str(server, "id"), "export-u-1");
    const json_t *ready = json_array_get(dc_json_at(status, "conditions"), 0);
    assert_string_equal(dc_json_str(ready, "lastTransitionTime"), "before");
    const json_t *manifests = dc_json_at(status, "links.external.manifests");
    assert_string_equal(dc_json_str(dc_json_find(manifests, "type", "all"), "url"),
                        "https://exports.example.org/v1/export/ns1/ex1/external/manifests/all");
    const json_t *claim = json_array_get(dc_json_at(status, "definitions"), 0);
    assert_string_equal(dc_json_str(claim, "spec.dataSourceRef.name"), "disk");
    assert_string_equal(dc_json_str(claim, "spec.volumeMode"), "Block");
    assert_null(dc_json_at(claim, "spec.storageClassName"));
    assert_null(dc_json_at(claim, "spec.volumeName"));
    json_decref(status);
}

/* A Service's name is not reachable from outside, whether or not a port or path follows. */
TEST(a_service_address_gives_no_external_link)
{
    static const char *const urls[] = {"https://decant-gateway.decant-system.svc",
                                       "https://a.b.svc:8443", "https://a.b.svc.cluster.local"};

    for (size_t i = 0; i < sizeof urls / sizeof *urls; i++) {
        json_t *status = make_status(DC_EX_READY, urls[i]);

        assert_null(dc_json_at(status, "links.external"));
        assert_memory_equal(first_url(status, "internal"), urls[i], strlen(urls[i]));
        json_decref(status);
    }
}

/* Clients must not be sent to an agent that serves nothing. */
TEST(a_pending_export_has_no_links)
{
    json_t *status = make_status(DC_EX_PENDING, "https://exports.example.org");

    assert_null(dc_json_at(status, "links"));
    const json_t *server = json_array_get(dc_json_at(status, "servers"), 0);
    assert_string_equal(dc_json_str(server, "agent"), "");
    assert_string_equal(dc_json_str(server, "node"), "node-1");
    const json_t *ready = json_array_get(dc_json_at(status, "conditions"), 0);
    assert_string_equal(dc_json_str(ready, "lastTransitionTime"), REPORT_NOW);
    json_decref(status);
}

TEST(the_ttl_duration_is_parsed)
{
    static const struct {
        const char *text;
        int64_t seconds;
    } rows[] = {{"2h", 7200}, {"1h30m5s", 5405}, {"45m", 2700}, {"", 0}, {NULL, 7200}};

    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        dc_autojson json_t *export = json_pack("{s{ss*}}", "spec", "ttlDuration", rows[i].text);

        assert_int_equal(dc_ex_ttl(export), rows[i].seconds);
    }
}

TEST(the_temporary_pvc_matches_the_original_and_fits_the_snapshot)
{
    static const struct {
        const char *restore, *size;
    } rows[] = {{"2Gi", "2Gi"}, {"1Mi", "1Gi"}};
    json_t *export = json_loads(export_text, 0, NULL);
    json_t *source = json_loads("{\"spec\":{\"storageClassName\":\"fast\",\"volumeMode\":"
                                "\"Block\",\"resources\":{\"requests\":{\"storage\":"
                                "\"1Gi\"}}}}",
                                0, NULL);
    const struct dc_ex_export x = {.view = view_begin(), .object = export};

    view_put_text(x.view, DC_KUBE_CLONE,
                  "{'metadata':{'namespace':'ns1','name':'export-u-1'}}");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *size = json_string(rows[i].restore);
        const struct dc_ex_volume volume = {.id = "export-u-1",
                                            .copy = {"before", size, source, NULL}};
        struct dc_outcome out = {0};

        dc_ex_copy_snapshot(&x, &volume, &out);
        const json_t *claim = out.requests->body;
        assert_string_equal(dc_json_str(claim, "metadata.name"), "export-u-1");
        assert_string_equal(dc_json_str(claim, "spec.storageClassName"), "fast");
        assert_string_equal(dc_json_str(claim, "spec.volumeMode"), "Block");
        assert_string_equal(dc_json_str(claim, "spec.dataSourceRef.name"), "export-u-1");
        assert_string_equal(dc_json_str(claim, "spec.resources.requests.storage"),
                            rows[i].size);
        dc_outcome_done(&out);
        json_decref(size);
    }
    view_end(x.view);
    json_decref(source);
    json_decref(export);
}

/* The checksum stays in the status, even if a later controller does not know it. */
TEST(a_push_reports_its_progress_and_keeps_its_checksum)
{
    json_t *export = json_loads("{\"spec\":{\"destination\":{}}}", 0, NULL);
    struct dc_ex_memory m = {.size = 4000,
                             .transfer = {.read_bytes = 1000, .stored_bytes = 500}};
    struct dc_ex_volume volume = {.name = "disk", .memory = &m};
    const json_t *now = report_push(export, NULL, &volume, 1, 0);

    assert_string_equal(dc_json_str(now, "progress"), "25%");
    assert_int_equal(dc_json_int(now, "storedBytes"), 500);
    assert_null(dc_json_str(now, "digest"));

    volume.observed.stored_s = 86400;
    (void)snprintf(m.digest, sizeof m.digest, "sha256:00");
    now = report_push(export, NULL, &volume, 1, 0);
    assert_string_equal(dc_json_str(now, "progress"), "100%");
    assert_string_equal(dc_json_str(now, "digest"), "sha256:00");
    assert_string_equal(dc_json_str(now, "completionTime"), "1970-01-02T00:00:00Z");

    m = (struct dc_ex_memory){0};
    now = report_push(export, NULL, &volume, 1, 0);
    assert_string_equal(dc_json_str(now, "digest"), "sha256:00");
    json_decref(export);
}
