// SPDX-License-Identifier: Apache-2.0
/* unit/claims/test_claims_population.c - a Population's status. */
#include <string.h>

#include "base/num.h"
#include "claims/status/failure_tracking.h"
#include "claims/status/population.h"
#include "lib/test.h"

static json_t *make(enum dc_phase phase, const struct dc_fill_findings *fill,
                    const char *digest)
{
    const struct dc_report report = {.phase = phase, .reason = "Why", .message = "because"};
    const struct dc_status_fields f = {
        .report = &report,
        .fill = fill,
        .facts = {.node = "node-1", .digest = digest, .attempt = 2},
        .last_error = "",
        .since = "2026-01-31T12:00:00Z",
    };
    json_t *status = dc_status_make(&f);

    assert_non_null(status);
    return status;
}

TEST(the_status_shows_the_progress_of_a_running_transfer)
{
    const struct dc_fill_findings fill = {
        .total_bytes = 3000, .durable_bytes = 1265, .rate = DC_MIB};
    dc_autojson json_t *s = make(DC_PHASE_Filling, &fill, "");
    const json_t *condition = json_array_get(json_object_get(s, "conditions"), 0);

    assert_string_equal(dc_json_str(s, "phase"), "Filling");
    assert_string_equal(dc_json_str(s, "progress"), "42.17%");
    assert_int_equal(dc_json_int(s, "bytesDone"), 1265);
    assert_int_equal(dc_json_int(s, "bytesTotal"), 3000);
    assert_string_equal(dc_json_str(s, "rate"), "1.00 MiB/s");
    assert_string_equal(dc_json_str(s, "node"), "node-1");
    assert_int_equal(dc_json_int(s, "attempt"), 2);
    assert_true(json_is_null(json_object_get(s, "digest")));
    assert_true(json_is_null(json_object_get(s, "lastError")));
    assert_string_equal(dc_json_str(condition, "type"), "Populated");
    assert_string_equal(dc_json_str(condition, "status"), "False");
    assert_string_equal(dc_json_str(condition, "reason"), "Why");
    assert_string_equal(dc_json_str(condition, "message"), "because");
}

TEST(repeated_failures_at_the_same_offset_are_no_progress)
{
    static const struct dc_report running = {.phase = DC_PHASE_Filling, .reason = "Filling"};
    static const struct dc_report failed = {
        .phase = DC_PHASE_Filling, .event = DC_EVENT_WARNING, .reason = "SourceUnreachable"};
    struct dc_failing f = {0};

    for (unsigned attempt = 1; attempt <= 3; attempt++) {
        dc_failing_update(&f, &running, &(struct dc_fill_findings){0}, attempt);
        dc_failing_update(&f, &running, &(struct dc_fill_findings){.durable_bytes = 1},
                          attempt);
        assert_false(f.is_current);
        dc_failing_update(
            &f, &failed,
            &(struct dc_fill_findings){.durable_bytes = 2, .pulled_bytes = attempt}, attempt);
        assert_true(f.is_current);
        assert_int_equal(f.since_ms, 1);
    }
    dc_failing_update(&f, &failed, &(struct dc_fill_findings){.durable_bytes = 3}, 4);
    assert_int_equal(f.since_ms, 4);
}

TEST(the_progress_time_advances_only_with_new_data)
{
    static const struct dc_report running = {.phase = DC_PHASE_Filling, .reason = "Filling"};
    static const struct {
        uint64_t bytes;
        bool is_progress;
    } reports[] = {
        {100, false}, /* An earlier controller may have seen it. */
        {100, false},
        {110, true},
        /* The same ten bytes are lost again and again. */
        {100, false},
        {105, true},
        {110, true},
        {100, false},
        {110, true},
        {100, false},
        {110, true},
        {100, false},
        {101, false},
        {110, false},
        /* Progress beyond that point resets the count. */
        {111, true},
        {0, false},
        {1, true},
    };
    struct dc_failing f = {0};

    for (size_t i = 0; i < sizeof reports / sizeof *reports; i++) {
        const int64_t now_ms = (int64_t)i + 1;

        dc_failing_update(&f, &running,
                          &(struct dc_fill_findings){.durable_bytes = reports[i].bytes},
                          now_ms);
        if ((f.progress_ms == now_ms) != reports[i].is_progress)
            fail_msg("report %zu", i);
    }
}

TEST(listing_files_advances_the_progress_time)
{
    static const struct dc_report running = {.phase = DC_PHASE_Filling, .reason = "Filling"};
    struct dc_failing f = {0};

    dc_failing_update(&f, &running, &(struct dc_fill_findings){.listed_files = 1}, 1);
    dc_failing_update(&f, &running, &(struct dc_fill_findings){.listed_files = 2}, 2);
    dc_failing_update(&f, &running, &(struct dc_fill_findings){.listed_files = 2}, 3);
    assert_int_equal(f.progress_ms, 2);
}

TEST(progress_stays_below_100_percent_until_the_data_is_verified)
{
    const struct dc_fill_findings fill = {.total_bytes = 10, .durable_bytes = 12};
    dc_autojson json_t *s = make(DC_PHASE_Filling, &fill, "");

    assert_string_equal(dc_json_str(s, "progress"), "99.99%");
}

/* The size of a compressed image is unknown. */
TEST(progress_follows_the_download_if_the_size_is_unknown)
{
    const struct dc_fill_findings fill = {
        .durable_bytes = 5000, .served_bytes = 400, .pulled_bytes = 100};
    dc_autojson json_t *s = make(DC_PHASE_Filling, &fill, "");

    assert_string_equal(dc_json_str(s, "progress"), "25.00%");
    assert_int_equal(dc_json_int(s, "bytesDone"), 5000);
    assert_true(json_is_null(json_object_get(s, "bytesTotal")));
}

/* A controller that knows nothing about the fill keeps what another one wrote. */
TEST(a_succeeded_population_keeps_its_digest_and_progress)
{
    const struct dc_fill_findings nothing = {0};
    dc_autojson json_t *s = make(DC_PHASE_Succeeded, &nothing, "sha256:ab");
    const json_t *condition = json_array_get(json_object_get(s, "conditions"), 0);

    assert_string_equal(dc_json_str(s, "progress"), "100.00%");
    assert_string_equal(dc_json_str(s, "digest"), "sha256:ab");
    assert_null(json_object_get(s, "bytesDone"));
    assert_true(json_is_null(json_object_get(s, "rate")));
    assert_string_equal(dc_json_str(condition, "status"), "True");
}

TEST(only_a_clone_reports_a_strategy)
{
    const struct dc_report report = {
        .phase = DC_PHASE_Filling, .reason = "Filling", .message = "copying"};
    const struct dc_fill_findings nothing = {0};
    struct dc_status_fields f = {
        .report = &report,
        .fill = &nothing,
        .facts = {.node = "",
                  .digest = "",
                  .strategy = DC_STRATEGY_COPY,
                  .why = "so it was asked"},
        .last_error = "",
        .since = "2026-01-31T12:00:00Z",
    };
    dc_autojson json_t *copied = dc_status_make(&f);

    assert_string_equal(dc_json_str(copied, "strategy"), "copy");
    assert_string_equal(dc_json_str(copied, "strategyReason"), "so it was asked");
    f.facts.strategy = DC_STRATEGY_NONE;
    dc_autojson json_t *imported = dc_status_make(&f);
    assert_true(json_is_null(json_object_get(imported, "strategy")));
    assert_true(json_is_null(json_object_get(imported, "strategyReason")));
}

/* The driver is not the cause of a later error. */
TEST(the_rejecting_driver_is_reported_only_for_its_own_error)
{
    char message[] = "no answer", driver[] = "csi.example";
    const struct dc_fill_findings fill = {.message = message, .refused_by = driver};
    struct dc_report report = {.phase = DC_PHASE_Filling,
                               .reason = "Unavailable",
                               .error = "no answer",
                               .cause.remedy = DC_REMEDY_RETRY};
    const struct dc_status_fields f = {.report = &report,
                                       .fill = &fill,
                                       .facts = {.node = "", .digest = ""},
                                       .last_error = "",
                                       .since = "2026-01-31T12:00:00Z"};
    dc_autojson json_t *refused = dc_status_make(&f);

    assert_string_equal(dc_json_text_or_empty(refused, "error.refusedBy"), driver);
    report.error = "the source is gone";
    dc_autojson json_t *later = dc_status_make(&f);
    assert_true(json_is_null(json_object_get(json_object_get(later, "error"), "refusedBy")));
}

/* A restored PVC gets a new Population. */
TEST(a_population_is_excluded_from_velero_backups)
{
    dc_autojson json_t *population = dc_population_make("n", "disk", "u-1");

    assert_string_equal(dc_json_str(population, "metadata.name"), "disk");
    assert_string_equal(dc_json_label(population, "velero.io/exclude-from-backup"), "true");
}
