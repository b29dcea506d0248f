// SPDX-License-Identifier: Apache-2.0
/* source/http/range_test.c - requests the last byte of a file. */
#include "source/http/range_test.h"

#include "decant/cleanup.h"
#include "source/http/http_source.h"
#include "source/http/response.h"

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct source_http *s = arg;

    s->range_test.retry_after_s = head->retry_after_s;
    s->range_test.link_is_stale = http_is_stale_link(head);
    if (source_http_check_range(s, head, s->total - 1, s->total, &s->range_test.err) != 0)
        return false;
    source_http_record_latency(s, s->range_test.requested_ms);
    return true;
}

/*
 * Aborts on more than the one requested byte, since a response without a length could be
 * endless.
 */
static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    (void)arg;
    (void)data;
    return len == 1 ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct source_http *s = arg;
    struct http_range_test *test = &s->range_test;

    test->req = NULL;
    if (test->link_is_stale) {
        dc_http_forget_redirect(s->http);
        test->state = RANGE_TEST_DUE;
        http_range_test_start(s);
        if (test->req)
            return;
    }
    if (test->err.kind == DC_OK)
        test->err = *err;
    /*
     * A proxy timed out waiting for a cache. Make the error permanent, because another test
     * would start another full download.
     */
    if (test->err.kind != DC_OK && (status == 206 || status == 504))
        test->err.kind = DC_UNSUPPORTED;
    test->state = test->err.kind == DC_OK ? RANGE_TEST_PASSED : RANGE_TEST_FAILED;
    if (s->state == HTTP_TESTING)
        dc_loop_timer_arm(s->loop, &s->retry, 0);
}

void http_range_test_start(struct source_http *s)
{
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .done = on_done, .arg = s};
    struct http_range_test *test = &s->range_test;

    if (test->state != RANGE_TEST_DUE)
        return;
    *test =
        (struct http_range_test){.state = RANGE_TEST_RUNNING, .requested_ms = dc_clock_ms()};
    if (source_http_request_range(s, s->total - 1, s->total, &ev, &test->req, &test->err) != 0)
        test->state = RANGE_TEST_FAILED;
}

void http_range_test_cancel(struct source_http *s)
{
    if (s->range_test.req)
        dc_http_cancel(s->range_test.req);
    s->range_test = (struct http_range_test){0};
}
