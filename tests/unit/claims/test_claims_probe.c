// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/probe.c: which Imports are probed, in which order, and their resulting status.
 */
#include <string.h>

#include "base/num.h"
#include "base/volume/claim_size.h"
#include "claims/sources/probe.h"
#include "lib/test.h"
#include "observe_fixture.h"

#define NOW "2026-02-01T10:00:00Z"

static json_t *import_of(int generation)
{
    return json_pack("{ss s{ss ss ss si}}", "kind", "Import", "metadata", "name", "i",
                     "namespace", "n", "uid", "u-1", "generation", generation);
}

/* Returns a new reference to the Import with the new status, or NULL if nothing changes. */
static json_t *with_status(const json_t *import, const struct dc_probe_findings *probe,
                           const char *now)
{
    dc_autojson json_t *status = dc_import_make_status(import, probe, now);

    if (json_equal(status, json_object_get(import, "status")))
        return NULL;
    json_t *after = json_deep_copy(import);
    assert_int_equal(json_object_set(after, "status", status), 0);
    return after;
}

static void merge(json_t *import, json_t *after)
{
    assert_int_equal(json_object_update(import, after), 0);
}

static const char *condition(const json_t *object, const char *key)
{
    return dc_json_text_or_empty(json_array_get(dc_json_at(object, "status.conditions"), 0),
                                 key);
}

TEST(the_status_reports_format_and_required_sizes)
{
    const struct dc_probe_findings probe = {
        .state = DC_PROBE_OK, .format = "qcow2", .virtual_bytes = 10 * DC_GIB};
    dc_autojson json_t *import = import_of(3);
    dc_autojson json_t *after = with_status(import, &probe, NOW);

    assert_string_equal(dc_json_str(after, "status.format"), "qcow2");
    assert_true(dc_json_int(after, "status.virtualSize") == (int64_t)(10 * DC_GIB));
    assert_string_equal(dc_json_str(after, "status.size"), "10.0 GiB");
    assert_true(dc_json_int(after, "status.requiredSize.block") == (int64_t)(10 * DC_GIB));
    assert_true(dc_json_int(after, "status.requiredSize.filesystem") ==
                (int64_t)dc_claim_needed_bytes(10 * DC_GIB, false));
    assert_string_equal(condition(after, "type"), "Probed");
    assert_string_equal(condition(after, "status"), "True");
    assert_string_equal(condition(after, "lastTransitionTime"), NOW);
    assert_non_null(strstr(condition(after, "message"), "10240Mi (Block)"));
    assert_int_equal(dc_json_int(json_array_get(dc_json_at(after, "status.conditions"), 0),
                                 "observedGeneration"),
                     3);
}

/* ext4 has one inode for each 16 KiB, and a directory needs one like a file. */
TEST(directories_count_towards_the_required_size)
{
    const struct dc_probe_findings probe = {.state = DC_PROBE_OK,
                                            .format = "files",
                                            .virtual_bytes = 1500,
                                            .files = 1500,
                                            .directories = 75000};
    dc_autojson json_t *import = import_of(3);
    dc_autojson json_t *after = with_status(import, &probe, NOW);

    assert_true(dc_json_int(after, "status.requiredSize.filesystem") >= INT64_C(76500) * 16384);
}

/* An ETag is not a digest. */
TEST(only_a_registry_image_reports_a_digest)
{
    const struct {
        char *validator;
        bool shown;
    } rows[] = {{(char[]){"sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789"
                          "abcdef"},
                 true},
                {(char[]){"\"5f-1\""}, false}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_probe_findings probe = {
            .state = DC_PROBE_OK, .format = "raw", .validator = rows[i].validator};
        dc_autojson json_t *import = import_of(1);
        dc_autojson json_t *after = with_status(import, &probe, NOW);

        assert_string_equal(dc_json_text_or_empty(after, "status.digest"),
                            rows[i].shown ? rows[i].validator : "");
        assert_string_equal(dc_json_text_or_empty(after, "status.validator"),
                            rows[i].validator);
    }
    /* An object store reports an ETag too. */
    struct dc_probe_findings object = {
        .state = DC_PROBE_OK, .format = "raw", .validator = rows[1].validator};
    dc_autojson json_t *import = import_of(1);
    object.digest = (char *)(uintptr_t)rows[0].validator;
    dc_autojson json_t *after = with_status(import, &object, NOW);
    assert_string_equal(dc_json_text_or_empty(after, "status.digest"), rows[0].validator);
}

/* A thousand PVCs of one Import cause one write. */
TEST(an_unchanged_status_is_not_written_again)
{
    struct dc_probe_findings probe = {
        .state = DC_PROBE_OK, .format = "raw", .virtual_bytes = DC_MIB};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *after = with_status(import, &probe, NOW);

    merge(import, after);
    assert_null(with_status(import, &probe, "2026-02-01T11:00:00Z"));
    probe.virtual_bytes++;
    dc_autojson json_t *larger = with_status(import, &probe, "2026-02-01T11:00:00Z");
    assert_non_null(larger);
    assert_string_equal(condition(larger, "lastTransitionTime"), NOW); /* still True */
}

TEST(a_compressed_image_reports_its_format_but_no_size)
{
    const struct dc_probe_findings probe = {.state = DC_PROBE_OK, .format = "gzip"};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *after = with_status(import, &probe, NOW);

    assert_string_equal(dc_json_str(after, "status.format"), "gzip");
    assert_null(dc_json_at(after, "status.virtualSize"));
    assert_null(dc_json_at(after, "status.size"));
    assert_null(dc_json_at(after, "status.requiredSize"));
    assert_non_null(strstr(condition(after, "message"), "gzip"));
}

/* A changed source clears the results too. */
TEST(earlier_results_survive_an_outage_but_not_a_permanent_error)
{
    const struct dc_probe_findings good = {
        .state = DC_PROBE_OK, .format = "raw", .virtual_bytes = DC_MIB};
    struct dc_probe_findings bad = {.state = DC_PROBE_FAILED,
                                    .reason = "SourceUnavailable",
                                    .message = "cannot connect",
                                    .retryable = true};
    dc_autojson json_t *import = import_of(1);
    dc_autojson json_t *first = with_status(import, &good, NOW);

    merge(import, first);
    dc_autojson json_t *away = with_status(import, &bad, "2026-02-01T11:00:00Z");
    assert_string_equal(condition(away, "status"), "False");
    assert_string_equal(condition(away, "reason"), "SourceUnavailable");
    assert_string_equal(condition(away, "message"), "cannot connect");
    assert_string_equal(condition(away, "lastTransitionTime"), "2026-02-01T11:00:00Z");
    merge(import, away);
    assert_string_equal(dc_json_str(import, "status.format"), "raw");
    /* A continuing error is written only if its reason changes. */
    bad.message = (char[]){"cannot connect after 12 ms"};
    dc_autojson json_t *slow = with_status(import, &bad, NOW);
    merge(import, slow);
    bad.message = (char[]){"cannot connect after 3 ms"};
    assert_null(with_status(import, &bad, NOW));
    bad.message = (char[]){"cannot connect after 3 s"};
    dc_autojson json_t *slower = with_status(import, &bad, NOW);
    assert_non_null(slower);

    bad.retryable = false;
    dc_autojson json_t *refused = with_status(import, &bad, NOW);
    assert_null(dc_json_at(refused, "status.format"));
    assert_null(dc_json_at(refused, "status.requiredSize"));

    bad.retryable = true;
    (void)json_object_set_new(json_object_get(import, "metadata"), "generation",
                              json_integer(2));
    dc_autojson json_t *edited = with_status(import, &bad, NOW);
    assert_null(dc_json_at(edited, "status.format"));
}

/* A new controller repeats only the probes that could not reach their source. */
TEST(a_stored_result_is_reused_unless_it_was_a_temporary_error)
{
#define PROBED(generation, status, reason)                                      \
    "'status':{'conditions':[{'type':'Probed','observedGeneration':" generation \
    ",'status':'" status "','reason':'" reason "'}]}"
    static const struct {
        const char *name;
        const char *rest;
        bool probed;
    } rows[] = {
        {"a blank source", "'spec':{'blank':{}}", false},
        {"the result is current", PROBED("5", "True", "Probed"), false},
        {"the result is for an earlier generation", PROBED("4", "True", "Probed"), true},
        {"the source is missing", PROBED("5", "False", "SourceNotFound"), false},
        {"the source was unreachable", PROBED("5", "False", "SourceUnreachable"), true},
        {"the Secret was missing", PROBED("5", "False", "SecretNotFound"), true},
        {"there was no agent", PROBED("5", "False", "NoAgent"), true},
    };
    char text[512];

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        (void)snprintf(text, sizeof text, "{'kind':'Import','metadata':{'generation':5},%s}",
                       rows[i].rest);
        dc_autojson json_t *import = observe_parse(text);

        if (dc_import_needs_probe(import) != rows[i].probed)
            fail_msg("%s", rows[i].name);
    }
}

TEST(slow_sources_do_not_block_probes_of_other_namespaces)
{
    enum { GREEDY = 200, OTHERS = 3, HALF = DC_PROBES_MAX / 2 };
    static struct dc_entry greedy[GREEDY], others[OTHERS];
    struct dc_probes probes;

    dc_probes_init(&probes, DC_PROBES_MAX);
    for (size_t i = 0; i < GREEDY; i++) {
        greedy[i].tenant_hash = 1;
        assert_int_equal(dc_probes_acquire_slot(&probes, &greedy[i]), i < HALF);
    }
    for (size_t i = 0; i < OTHERS; i++) {
        others[i].tenant_hash = 2;
        assert_true(dc_probes_acquire_slot(&probes, &others[i]));
    }
    assert_null(dc_probes_next(&probes));

    /* Each finished probe admits the next in line. A waiting probe can be cancelled too. */
    dc_probes_release_slot(&probes, &greedy[HALF + 1]);
    for (size_t i = 0; i < HALF; i++)
        dc_probes_release_slot(&probes, &greedy[i]);
    assert_ptr_equal(dc_probes_next(&probes), &greedy[HALF]);
    assert_ptr_equal(dc_probes_next(&probes), &greedy[HALF + 2]);
    while (dc_probes_next(&probes))
        continue;
    assert_true(dc_probes_acquire_slot(&probes, &greedy[HALF]));
    assert_false(dc_probes_acquire_slot(&probes, &greedy[GREEDY - 1]));
}

TEST(the_pinned_version_of_the_source_is_checked)
{
    static char date[] = "Mon, 01 Jan 2024 00:00:00 GMT", by_etag[] = "\"v 1\" 4096";
    static const struct {
        const char *name;
        const char *kind;
        char *cached_as;
        unsigned restarts;
        const char *chosen;
    } rows[] = {
        {"the probe's validator", "http", NULL, 0, date},
        {"no validator after a restart", "http", NULL, 1, ""},
        {"the cached ETag", "http", by_etag, 0, "\"v 1\""},
        {"the cached ETag after a restart", "http", by_etag, 1, "\"v 1\""},
        {"the cached date after a restart", "http", date, 1, date},
        {"a registry after a restart", "registry", NULL, 1, date},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_probe_findings probe = {.validator = date,
                                                .version = rows[i].cached_as};
        dc_autojson json_t *spec = json_pack("{s{}}", rows[i].kind);
        char etag[DC_PROBE_ETAG_SIZE];

        print_message("%s\n", rows[i].name);
        assert_string_equal(dc_probe_choose_validator(&probe, spec, rows[i].restarts, etag),
                            rows[i].chosen);
    }
}
