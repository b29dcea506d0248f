// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/standby_response.c - pauses a response, and replaces it before the server closes
 * it.
 */
#include "source/http/standby_response.h"

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/signed_url.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "source/http/request_limit.h"
#include "source/http/response.h"

enum {
    WAIT_MS = 50,
    /* Covers the request's way to the server, and the resolution of the Date header. */
    BEFORE_EXPIRY_MS = 4000,
};

static void cancel_response(struct http_paused *paused)
{
    if (paused->req)
        dc_http_cancel(dc_steal(paused->req));
}

static enum dc_http_take refuse_body(void *arg, const void *data, size_t len)
{
    (void)arg;
    (void)data;
    (void)len;
    return DC_HTTP_FULL;
}

static void on_closed(void *arg, int status, const struct dc_err *err)
{
    struct http_paused *paused = arg;

    (void)status;
    (void)err;
    paused->req = NULL;
}

static void set_current(struct http_standby *standby, struct http_paused paused)
{
    const struct dc_http_events ev = {
        .body = refuse_body, .done = on_closed, .arg = &standby->current};

    cancel_response(&standby->current);
    standby->current = paused;
    dc_http_set_events(paused.req, &ev);
}

/* --- Replacing the standby --- */

/*
 * With a known expiry, one request is sent before it and one after. The refusal of the second
 * moves the download to the standby while that is still open.
 */
static void schedule_replacement(struct source_http *s)
{
    struct http_standby *standby = &s->standby;
    const uint64_t now_ms = dc_clock_ms(), interval_ms = s->options.standby_ms;
    const uint64_t left_ms = standby->expires_ms - DC_MIN(standby->expires_ms, now_ms);
    const uint64_t lead_ms = BEFORE_EXPIRY_MS + s->latency_ms;

    if (standby->may_expire_any_time && !standby->is_buffered)
        dc_loop_timer_arm(s->loop, &standby->timer, interval_ms);
    else if (left_ms > 0)
        dc_loop_timer_arm(s->loop, &standby->timer,
                          left_ms > lead_ms + WAIT_MS ? left_ms - lead_ms : interval_ms);
}

static bool on_replacement_head(void *arg, const struct dc_http_head *head)
{
    struct source_http *s = arg;
    const struct http_paused *next = &s->standby.replacement;

    return source_http_check_range(s, head, next->at, next->end, &(struct dc_err){0}) == 0 &&
           head->range_last + 1 == DC_MIN(next->end, s->total);
}

static enum dc_http_take on_replacement_body(void *arg, const void *data, size_t len)
{
    struct source_http *s = arg;

    set_current(&s->standby, s->standby.replacement);
    s->standby.replacement.req = NULL;
    source_http_set_range_outcome(s, DC_RANGES_JOINED);
    return refuse_body(arg, data, len);
}

static void on_replacement_failed(void *arg, int status, const struct dc_err *err)
{
    struct source_http *s = arg;

    (void)err;
    s->standby.replacement.req = NULL;
    if (status != 200 && status / 100 != 4)
        return;
    s->standby.on_refused(s);
}

static void replace_standby(struct dc_loop_timer *t)
{
    struct source_http *s = dc_container_of(t, struct source_http, standby.timer);
    const struct dc_http_events ev = {.head = on_replacement_head,
                                      .body = on_replacement_body,
                                      .done = on_replacement_failed,
                                      .arg = s};
    const struct dc_parallel_ranges *ahead = s->options.parallel_ranges;
    struct http_standby *standby = &s->standby;
    struct http_paused *next = &standby->replacement;

    if (s->got == s->total && (!s->has_sought || s->src.reads_forward)) {
        http_standby_close(s);
        return;
    }
    /*
     * Until the range test has passed, each request may make a caching proxy fetch the whole
     * file.
     */
    if (s->options.ranges == DC_RANGES_TESTED && s->total > 0)
        http_range_test_start(s);
    standby->needs_connection =
        ahead && ahead->running > 0 && ahead->running + 2 > ahead->max_connections;
    const bool waits = standby->needs_connection || s->range_test.state == RANGE_TEST_RUNNING;
    if (waits)
        dc_loop_timer_arm(s->loop, t, WAIT_MS);
    else
        schedule_replacement(s);
    if (waits || next->req)
        return;
    next->at = source_http_reads_forward(s) ? DC_MAX(s->got, standby->current.at)
                                            : standby->current.at;
    next->end = standby->current.end;
    if (next->at < DC_MIN(next->end, s->total))
        (void)source_http_request_range(s, next->at, next->end, &ev, &next->req,
                                        &(struct dc_err){0});
}

/* --- Called by the HTTP source --- */

void http_standby_inspect_server(struct source_http *s, const struct dc_http_head *head)
{
    const struct dc_source_spec *spec = &s->spec.spec;
    const struct dc_version version = http_response_get_version(head);
    const struct dc_url_expiry expiry = dc_url_get_expiry(spec->url);
    const int64_t now_s = head->date_s > 0 ? head->date_s : dc_clock_wall_ms() / 1000;

    s->standby.is_buffered = head->is_from_nginx && !dc_version_has_nginx_etag(&version);
    /* A header may be a session token. Registry tokens and redirects can be renewed instead. */
    s->standby.may_expire_any_time = expiry.is_uncertain ||
                                     (spec->headers && spec->headers[0]) ||
                                     (expiry.at_s > 0 && expiry.at_s <= now_s);
    if (expiry.at_s > now_s)
        s->standby.expires_ms = dc_clock_ms() + (uint64_t)(expiry.at_s - now_s) * 1000;
}

bool http_standby_is_costly(const struct source_http *s)
{
    const struct http_standby *standby = &s->standby;
    const bool expires_soon =
        standby->expires_ms > 0 && standby->expires_ms < dc_clock_ms() + s->options.standby_ms;

    return standby->is_buffered && !standby->may_expire_any_time && !expires_soon;
}

void http_standby_release_if_costly(struct source_http *s)
{
    if (s->max_request_bytes > 0) { /* A limited response could not finish the download. */
        http_standby_close(s);
        return;
    }
    if (!http_standby_is_costly(s))
        return;
    cancel_response(&s->standby.current);
    /* A signed URL needs a stream that reaches the end of the file. */
    if (s->standby.expires_ms == 0)
        s->max_request_bytes = http_choose_first_request_limit(s->total);
}

bool http_standby_keep(struct source_http *s)
{
    const struct http_paused *current = &s->standby.current;
    const uint64_t at = s->got - s->response.skip;

    if (!s->req || s->state != HTTP_RECEIVING || s->response.comparing ||
        s->err.kind != DC_OK || (s->total > 0 && at >= DC_MIN(s->response.end, s->total)))
        return false;
    if (current->req && (current->end > s->response.end || !source_http_reads_forward(s)))
        return false;
    http_standby_close(s);
    set_current(&s->standby, (struct http_paused){dc_steal(s->req), at, s->response.end});
    s->standby.timer.fire = replace_standby;
    if (s->src.info.seekable && s->options.head_bytes == 0)
        schedule_replacement(s);
    return true;
}

bool http_standby_covers(const struct source_http *s, uint64_t from, uint64_t to)
{
    const struct http_paused *current = &s->standby.current;

    return current->req && current->at <= from && to <= current->end;
}

struct http_paused http_standby_take(struct source_http *s)
{
    const struct http_paused taken = s->standby.current;

    s->standby.current.req = NULL;
    http_standby_close(s);
    return taken;
}

unsigned http_standby_count_connections(const struct source_http *s)
{
    const struct http_standby *standby = &s->standby;

    return standby->replacement.req || standby->needs_connection ? 2
           : standby->current.req                                ? 1
                                                                 : 0;
}

void http_standby_close(struct source_http *s)
{
    cancel_response(&s->standby.current);
    cancel_response(&s->standby.replacement);
    dc_loop_timer_disarm(s->loop, &s->standby.timer);
    s->standby.needs_connection = false;
}
