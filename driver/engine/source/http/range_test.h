// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/range_test.h - requests a file's last byte to check that ranges are cheap.
 *
 * On a cache miss, a proxy such as nginx may download the whole file for each range. It cannot
 * deliver the last byte until it has the whole file, so once that byte arrives, ranges are
 * cheap.
 */
#pragma once
#include "net/http.h"

struct source_http;

struct http_range_test {
    enum { RANGE_TEST_DUE, RANGE_TEST_RUNNING, RANGE_TEST_PASSED, RANGE_TEST_FAILED } state;
    struct dc_http_req *req;
    uint64_t requested_ms;
    struct dc_err err; /* Valid in RANGE_TEST_FAILED. */
    uint32_t retry_after_s;
    bool link_is_stale; /* The server rejected a cached redirect target. */
};

/*
 * Starts the test if its state is RANGE_TEST_DUE. A source in HTTP_TESTING continues when the
 * test ends.
 */
void http_range_test_start(struct source_http *s);
void http_range_test_cancel(struct source_http *s);
