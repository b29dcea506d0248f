// SPDX-License-Identifier: Apache-2.0
/* test_datavolumes_retry.c - when a source that cannot be used is tried again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "datavolumes/retry.h"

/* Those of kubelet, so that a corrected source is found within minutes, and a wrong one costs little. */
static void pauses_grow(void **state)
{
    static const struct {
        int64_t retries;
        uint64_t wait_ms;
    } pauses[] = {{0, 10000}, {1, 20000}, {4, 160000}, {5, 300000}, {1000, 300000}};
    struct dc_dv_observed o = {
        .member = "http",
        .population = {.phase = DC_PHASE_Failed, .reason = "SourceNotFound", .message = "404"}};

    (void)state;
    for (size_t i = 0; i < DC_LEN(pauses); i++) {
        o.retries = pauses[i].retries;
        o.failed_ms = 0;
        assert_true(dc_dv_is_retried(&o));
        assert_int_equal(dc_dv_retry_wait_ms(&o), pauses[i].wait_ms);
        o.failed_ms = pauses[i].wait_ms;
        assert_int_equal(dc_dv_retry_wait_ms(&o), 0);
    }
}

/* More than three restarts are what clients take for a failure, and each may cost a download. */
static void a_size_is_tried_four_times(void **state)
{
    struct dc_dv_observed o = {
        .member = "http",
        .population = {.phase = DC_PHASE_Failed, .reason = "VolumeTooSmall", .message = "m"}};

    (void)state;
    for (o.retries = 0; o.retries < 4; o.retries++)
        assert_true(dc_dv_is_retried(&o));
    assert_false(dc_dv_is_retried(&o));
    assert_true(dc_dv_cannot_read(&o)); /* the phase stays */
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(pauses_grow),
                                       cmocka_unit_test(a_size_is_tried_four_times)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
