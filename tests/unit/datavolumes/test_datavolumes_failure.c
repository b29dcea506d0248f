// SPDX-License-Identifier: Apache-2.0
/*
 * test_datavolumes_failure.c - when a source is retried, and the messages that CDI's clients
 * match.
 */
#include "base/num.h"
#include "datavolumes/failure.h"
#include "lib/test.h"

#define RETRIED "; fix the source. Decant retries automatically"

/* Unlike an Import, a DataVolume cannot be edited, and it recreates a deleted PVC. */
TEST(errors_give_advice_that_applies_to_a_datavolume)
{
    static const struct {
        const char *reason;
        enum dc_remedy remedy;
        int http_status;
        bool checksum_differs;
        const char *expected;
    } all[] = {
        {"SourceNotFound", DC_REMEDY_SOURCE, 404, false,
         "Unable to connect to http data source: expected status code 200, got 404. Status: "
         "404 Not Found: why" RETRIED},
        {"SourceUnreachable", DC_REMEDY_RETRY, 0, false,
         "Unable to connect to http data source: why"},
        {"Unsupported", DC_REMEDY_SPEC, 0, false, "Unable to process data: why" RETRIED},
        {"SourceCorrupt", DC_REMEDY_CONTENT, 0, true,
         "Unable to process data: checksum validation failed: checksum mismatch: why; create "
         "the DataVolume again"},
        {"VolumeTooSmall", DC_REMEDY_LARGER_VOLUME, 0, false,
         "DataVolume too small to contain image: why; create the DataVolume again with a "
         "larger size"},
        {"Other", DC_REMEDY_RETRY, 0, false, "why"},
    };

    for (size_t i = 0; i < DC_LEN(all); i++) {
        const struct dc_dv_observed o = {
            .member = "http",
            .population = {.phase = DC_PHASE_Failed,
                           .reason = all[i].reason,
                           .cause = "why",
                           .remedy = all[i].remedy,
                           .http_status = all[i].http_status,
                           .checksum_differs = all[i].checksum_differs}};
        char text[DC_DV_TEXT_SIZE];

        dc_dv_describe_failure(&o, text);
        assert_string_equal(text, all[i].expected);
    }
}

/* KubeVirt derives a VM's status from them. */
TEST(errors_are_mapped_to_the_reasons_that_kubevirt_knows)
{
    static const struct {
        const char *member, *reason;
        bool checksum_differs;
        const char *expected;
    } all[] = {
        {"http", "SourceNotFound", false, "Error"},
        {"registry", "SourceNotFound", false, "ImagePullFailed"},
        {"registry", "Unsupported", false, "Error"},
        {"blank", "WorkerImageNotPulled", false, "ImagePullFailed"},
        {"http", "SourceCorrupt", false, "Error"},
        {"http", "SourceCorrupt", true, "ChecksumError"},
    };

    for (size_t i = 0; i < DC_LEN(all); i++) {
        const struct dc_dv_observed o = {
            .member = all[i].member,
            .population = {.reason = all[i].reason,
                           .checksum_differs = all[i].checksum_differs}};

        assert_string_equal(dc_dv_failure_reason(&o), all[i].expected);
    }
}

/* A corrected source is noticed within minutes, and a wrong one costs little. */
TEST(retry_delays_grow_like_those_of_the_kubelet)
{
    static const struct {
        int64_t retries;
        uint64_t wait_ms;
    } pauses[] = {{0, 10000}, {1, 20000}, {4, 160000}, {5, 300000}, {1000, 300000}};
    struct dc_dv_observed o = {
        .member = "http",
        .population = {.phase = DC_PHASE_Failed, .reason = "SourceNotFound", .message = "404"}};

    for (size_t i = 0; i < DC_LEN(pauses); i++) {
        o.retries = pauses[i].retries;
        o.failed_ms = 0;
        assert_true(dc_dv_is_retried(&o));
        assert_int_equal(dc_dv_retry_wait_ms(&o), pauses[i].wait_ms);
        o.failed_ms = pauses[i].wait_ms;
        assert_int_equal(dc_dv_retry_wait_ms(&o), 0);
    }
}

/* Clients treat more than three restarts as a failure, and each may cost a download. */
TEST(a_size_error_is_retried_four_times)
{
    struct dc_dv_observed o = {.member = "http",
                               .population = {.phase = DC_PHASE_Failed,
                                              .reason = "VolumeTooSmall",
                                              .remedy = DC_REMEDY_LARGER_VOLUME}};

    for (o.retries = 0; o.retries < 4; o.retries++)
        assert_true(dc_dv_is_retried(&o));
    assert_false(dc_dv_is_retried(&o));
    assert_true(dc_dv_cannot_read(&o)); /* the phase stays */
}
