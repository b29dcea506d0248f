// SPDX-License-Identifier: Apache-2.0
/* claims/source_status.c: what an Import's status says after a look at the source. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/claim_size.h"
#include "base/num.h"
#include "claims/source_status.h"

#define NOW "2026-02-01T10:00:00Z"

static json_t *import_of(int generation)
{
    return json_pack("{ss s{ss ss ss si}}", "kind", "Import", "metadata", "name", "i",
                     "namespace", "n", "uid", "u-1", "generation", generation);
}

/* What the API server makes of the patch. */
static void merge(json_t *import, json_t *patch)
{
    const char *key;
    json_t *value, *status = json_object_get(import, "status");

    if (!status) {
        (void)json_object_set_new(import, "status", json_object());
        status = json_object_get(import, "status");
    }
    json_object_foreach (json_object_get(patch, "status"), key, value) {
        if (json_is_null(value))
            (void)json_object_del(status, key);
        else
            (void)json_object_set(status, key, value);
    }
}

static const char *condition(const json_t *object, const char *key)
{
    return dc_json_text_or_empty(json_array_get(dc_json_at(object, "status.conditions"), 0),
                                 key);
}

static void sizes_and_format(void **state)
{
    const struct dc_probe_findings probe = {
        .state = DC_PROBE_OK, .format = "qcow2", .virtual_bytes = 10 * DC_GIB};
    dc_autojson json_t *import = import_of(3);
    dc_autojson json_t *patch = dc_source_status_make(import, &probe, NOW);

    (void)state;
    assert_string_equal(dc_json_str(patch, "metadata.uid"), "u-1");
    assert_string_equal(dc_json_str(patch, "status.format"), "qcow2");
    assert_true(dc_json_int(patch, "status.virtualSize") == (int64_t)(10 * DC_GIB));
    assert_string_equal(dc_json_str(patch, "status.size"), "10.0 GiB");
    assert_true(dc_json_int(patch, "status.requiredSize.block") == (int64_t)(10 * DC_GIB));
    assert_true(dc_json_int(patch, "status.requiredSize.filesystem") ==
                (int64_t)dc_claim_needed_bytes(10 * DC_GIB, false));
    assert_string_equal(condition(patch, "type"), "Probed");
    assert_string_equal(condition(patch, "status"), "True");
    assert_string_equal(condition(patch, "lastTransitionTime"), NOW);
    assert_non_null(strstr(condition(patch, "message"), "10240Mi (Block)"));
    assert_int_equal(dc_json_int(json_array_get(dc_json_at(patch, "status.conditions"), 0),
                                 "observedGeneration"),
                     3);
}

/* Of an image in a registry; an ETag is none. */
static void digest_of_an_image(void **state)
{
    const struct {
        char *validator;
        bool shown;
    } rows[] = {{(char[]){"sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789"
                          "abcdef"},
                 true},
                {(char[]){"\"5f-1\""}, false}};

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_probe_findings probe = {
            .state = DC_PROBE_OK, .format = "raw", .validator = rows[i].validator};
        dc_autojson json_t *import = import_of(1);
        dc_autojson json_t *patch = dc_source_status_make(import, &probe, NOW);

        assert_string_equal(dc_json_text_or_empty(patch, "status.digest"),
                            rows[i].shown ? rows[i].validator : "");
        assert_string_equal(dc_json_text_or_empty(patch, "status.validator"),
                            rows[i].validator);
    }
    /* What a store says of an object, which has an ETag as well. */
    struct dc_probe_findings object = {
        .state = DC_PROBE_OK, .format = "raw", .validator = rows[1].validator};
    dc_autojson json_t *import = import_of(1);
    object.digest = (char *)(uintptr_t)rows[0].validator;
    dc_autojson json_t *patch = dc_source_status_make(import, &object, NOW);
    assert_string_equal(dc_json_text_or_empty(patch, "status.digest"), rows[0].validator);
}

/* A thousand claims of one Import write it once. */
static void nothing_new_is_not_written(void **state)
{
    struct dc_probe_findings probe = {
        .state = DC_PROBE_OK, .format = "raw", .virtual_bytes = DC_MIB};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *patch = dc_source_status_make(import, &probe, NOW);

    (void)state;
    merge(import, patch);
    assert_null(dc_source_status_make(import, &probe, "2026-02-01T11:00:00Z"));
    probe.virtual_bytes++;
    dc_autojson json_t *larger = dc_source_status_make(import, &probe, "2026-02-01T11:00:00Z");
    assert_non_null(larger);
    assert_string_equal(condition(larger, "lastTransitionTime"), NOW); /* still True */
}

static void unknown_size(void **state)
{
    const struct dc_probe_findings probe = {.state = DC_PROBE_OK, .format = "gzip"};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *patch = dc_source_status_make(import, &probe, NOW);

    (void)state;
    assert_string_equal(dc_json_str(patch, "status.format"), "gzip");
    assert_true(json_is_null(dc_json_at(patch, "status.virtualSize")));
    assert_true(json_is_null(dc_json_at(patch, "status.size")));
    assert_true(json_is_null(dc_json_at(patch, "status.requiredSize")));
    assert_non_null(strstr(condition(patch, "message"), "gzip"));
}

/* What was found stays while the server is away, and goes when the source is refused, or another. */
static void failures(void **state)
{
    const struct dc_probe_findings good = {
        .state = DC_PROBE_OK, .format = "raw", .virtual_bytes = DC_MIB};
    struct dc_probe_findings bad = {.state = DC_PROBE_FAILED,
                                    .reason = "SourceUnavailable",
                                    .message = "cannot connect",
                                    .retryable = true};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *first = dc_source_status_make(import, &good, NOW);

    (void)state;
    merge(import, first);
    dc_autojson json_t *away = dc_source_status_make(import, &bad, "2026-02-01T11:00:00Z");
    assert_string_equal(condition(away, "status"), "False");
    assert_string_equal(condition(away, "reason"), "SourceUnavailable");
    assert_string_equal(condition(away, "message"), "cannot connect");
    assert_string_equal(condition(away, "lastTransitionTime"), "2026-02-01T11:00:00Z");
    assert_null(dc_json_at(away, "status.format"));
    merge(import, away);
    assert_string_equal(dc_json_str(import, "status.format"), "raw");
    /* It goes on, which is written only when it is for another reason. */
    bad.message = (char[]){"cannot connect after 12 ms"};
    dc_autojson json_t *slow = dc_source_status_make(import, &bad, NOW);
    merge(import, slow);
    bad.message = (char[]){"cannot connect after 3 ms"};
    assert_null(dc_source_status_make(import, &bad, NOW));
    bad.message = (char[]){"cannot connect after 3 s"};
    dc_autojson json_t *slower = dc_source_status_make(import, &bad, NOW);
    assert_non_null(slower);

    bad.retryable = false;
    dc_autojson json_t *refused = dc_source_status_make(import, &bad, NOW);
    assert_true(json_is_null(dc_json_at(refused, "status.format")));
    assert_true(json_is_null(dc_json_at(refused, "status.requiredSize")));

    bad.retryable = true;
    (void)json_object_set_new(json_object_get(import, "metadata"), "generation",
                              json_integer(2));
    dc_autojson json_t *edited = dc_source_status_make(import, &bad, NOW);
    assert_true(json_is_null(dc_json_at(edited, "status.format")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sizes_and_format),
        cmocka_unit_test(digest_of_an_image),
        cmocka_unit_test(nothing_new_is_not_written),
        cmocka_unit_test(unknown_size),
        cmocka_unit_test(failures),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
