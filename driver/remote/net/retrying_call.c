// SPDX-License-Identifier: Apache-2.0
/* net/retrying_call.c - HTTP requests with automatic retries and resumable range reads. */
#include "net/retrying_call.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"

/*
 * Response size limit. The largest responses are manifests and lists of 1000 parts, which take
 * twenty times as much memory once parsed.
 */
#define TEXT_MAX DC_MIB
enum {
    STALL_S = 120, /* A store may take a long time to process an upload. */
    SPEED_CHECK_S = 2,
    WORTH_REPORTING_MS = 1000,
    CLEANUP_TIMEOUT_MS = 3000,
    STATUS_PART = 206,
    STATUS_RANGE_NOT_SATISFIABLE = 416,
};

static void send_request(struct dc_call *c);

/* --- Retries --- */

uint64_t dc_retry_wait_ms(const struct dc_backoff *b, unsigned failures, uint32_t retry_after_s)
{
    const uint64_t ms = dc_backoff_random_ms(b, failures);

    return DC_MAX(ms, DC_MIN(retry_after_s, DC_RETRY_AFTER_MAX_S) * UINT64_C(1000));
}

void dc_retry_describe(const char *who, uint64_t wait_ms, const struct dc_err *why, char *ret,
                       size_t size)
{
    char at[DC_RFC3339_SIZE];

    if (wait_ms < WORTH_REPORTING_MS)
        return;
    dc_clock_rfc3339(dc_clock_wall_ms() + (int64_t)wait_ms, false, at);
    (void)snprintf(ret, size, "%s will be retried at %s: %.180s", who, at, why->msg);
}

static uint64_t get_retry_delay_ms(const struct dc_call *c, unsigned tries)
{
    static const struct dc_backoff usual = {.base_ms = 250, .cap_ms = 10000};
    const struct dc_backoff *own = &c->server->backoff;

    return dc_retry_wait_ms(own->base_ms > 0 ? own : &usual, tries, c->retry_after_s);
}

static void finish_call(struct dc_call *c, const struct dc_err *err)
{
    c->err = *err;
    c->finished = true;
    c->server->wait_reason[0] = '\0';
}

/* Call this last in a loop callback, because done() may free the call. */
static void notify_if_finished(struct dc_call *c)
{
    if (c->finished && c->done)
        c->done(c);
}

static void try_again(struct dc_loop_timer *t)
{
    struct dc_call *c = dc_container_of(t, struct dc_call, retry_timer);

    if (c->server->display_name) /* The retry time in the status text has been reached. */
        c->server->wait_reason[0] = '\0';
    send_request(c);
    notify_if_finished(c);
}

static bool is_retryable(const struct dc_call *c, const struct dc_err *err)
{
    return (err->kind == DC_REMOTE || err->kind == DC_TIMEOUT) &&
           err->sys != DC_HTTP_PERSISTENT_ERROR && c->retry_after_s <= DC_RETRY_AFTER_MAX_S;
}

static void begin_wait(struct dc_call *c, unsigned tries, const struct dc_err *why)
{
    struct dc_call_server *s = c->server;
    const uint64_t ms = get_retry_delay_ms(c, tries);

    if (s->display_name)
        dc_retry_describe(s->display_name, ms, why, s->wait_reason, sizeof s->wait_reason);
    else if (ms >= WORTH_REPORTING_MS)
        (void)snprintf(s->wait_reason, sizeof s->wait_reason, "%.199s", why->msg);
    dc_loop_timer_arm(s->loop, &c->retry_timer, ms);
}

static void fail_or_retry(struct dc_call *c, const struct dc_err *err)
{
    if (!is_retryable(c, err) || c->no_retry || c->tries >= c->server->max_tries)
        finish_call(c, err);
    else
        begin_wait(c, c->tries++, err);
}

/* --- Range reads. An error stored in c->err ends the call. --- */

static void add_range_header(struct dc_call *c, struct dc_http_spec *spec)
{
    const struct dc_call_range *r = c->read;
    char last[24] = "";

    if (r->end != UINT64_MAX)
        (void)snprintf(last, sizeof last, "%" PRIu64, r->end - 1);
    (void)snprintf(c->range_header, sizeof c->range_header, "Range: bytes=%" PRIu64 "-%s",
                   r->at, last);
    c->range_headers[0] = c->range_header;
    spec->plain_headers = c->range_headers;
}

static int begin_range(struct dc_call *c, const struct dc_http_head *head)
{
    struct dc_call_range *r = c->read;
    const bool is_part = head->status == STATUS_PART;

    if (r->etag[0] && c->etag[0] && strcmp(r->etag, c->etag) != 0)
        return dc_fail(
            &c->err, DC_CHANGED, 0,
            "the file was replaced while it was read: its ETag was %.100s and is %.100s",
            r->etag, c->etag);
    if (is_part && (!head->has_range || head->range_first != r->at))
        return dc_fail(&c->err, DC_UNSUPPORTED, 0,
                       "the server returned a different range than requested; expected the "
                       "range from byte %" PRIu64,
                       r->at);
    r->has_extents = r->take_zeros && dc_is_extents_type(head->content_type);
    if (r->has_extents && !is_part)
        return dc_fail(&c->err, DC_UNSUPPORTED, 0,
                       "the server returned extents without a range");
    c->records =
        (struct dc_extent_parser){.at = r->at, .end = DC_MIN(head->range_last + 1, r->end)};
    if (c->etag[0])
        memcpy(r->etag, c->etag, sizeof r->etag);
    r->total = is_part ? head->range_total : (uint64_t)DC_MAX(head->content_length, 0);
    c->skip = is_part ? 0 : r->at;
    return 0;
}

/*
 * Delivers body data to the range. Returns false to stop the transfer, on an error or excess
 * data. A body that ends exactly with the range finishes normally, so its connection can be
 * reused.
 */
static bool deliver_range_data(struct dc_call *c, const char *data, size_t len)
{
    struct dc_call_range *r = c->read;
    const size_t skip = (size_t)DC_MIN(c->skip, (uint64_t)len);
    const size_t n = (size_t)DC_MIN((uint64_t)(len - skip), r->end - r->at);

    c->skip -= skip;
    if (n > 0 && r->take(r, data + skip, n, &c->err) != 0)
        return false;
    r->at += n;
    return skip + n == len;
}

/* Like deliver_range_data(), for a body of records. */
static bool deliver_extents(struct dc_call *c, const char *data, size_t len)
{
    struct dc_call_range *r = c->read;

    for (size_t done = 0, used = 0; done < len; done += used) {
        struct dc_extent e;

        if (dc_extent_parser_feed(&c->records, data + done, len - done, &used, &e, &c->err) !=
                0 ||
            (e.zeros > 0 && r->take_zeros(r, e.zeros, &c->err) != 0) ||
            (e.len > 0 && r->take(r, data + done, used, &c->err) != 0))
            return false;
        r->at = c->records.at;
    }
    return true;
}

/* Returns whether the range is complete, even if the connection failed afterwards. */
static bool is_range_complete(const struct dc_call *c)
{
    return c->read->at == c->read->end || c->status == STATUS_RANGE_NOT_SATISFIABLE;
}

/*
 * Detects a successful response that has less data than was requested, which RFC 9110, section
 * 15.3.7 allows.
 */
static int check_range_end(const struct dc_call_range *r, struct dc_err *err)
{
    if (r->at >= r->total)
        return 0;
    return dc_fail(err, DC_REMOTE, 0,
                   "the server's response ends at byte %" PRIu64 " of %" PRIu64, r->at,
                   r->total);
}

/* --- A single attempt --- */

static void copy_field(char *to, size_t cap, const char *value)
{
    (void)snprintf(to, cap, "%s", value ? value : "");
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct dc_call *c = arg;

    c->status = head->status;
    c->retry_after_s = head->retry_after_s;
    copy_field(c->etag, sizeof c->etag, head->etag);
    copy_field(c->region, sizeof c->region, head->bucket_region);
    copy_field(c->authenticate, sizeof c->authenticate, head->authenticate);
    copy_field(c->range, sizeof c->range, head->range);
    copy_field(c->sha256, sizeof c->sha256, head->sha256);
    copy_field(c->version, sizeof c->version, head->version);
    copy_field(c->scan_progress, sizeof c->scan_progress, head->scan_progress);
    c->date_s = head->date_s;
    copy_field(c->modified, sizeof c->modified, head->last_modified);
    copy_field(c->image_digest, sizeof c->image_digest, head->image_digest);
    copy_field(c->content_type, sizeof c->content_type, head->content_type);
    c->length = head->content_length;
    c->chunk_min = head->chunk_min;
    c->chunk_max = head->chunk_max;
    free(c->location);
    c->location = head->location ? strdup(head->location) : NULL;
    free(c->foreign_url);
    c->foreign_url = head->cross_origin ? strdup(head->url) : NULL;
    if ((head->location && !c->location) || (head->cross_origin && !c->foreign_url)) {
        /* Do not let this challenge be mistaken for one from the original origin. */
        c->authenticate[0] = '\0';
        (void)dc_fail(&c->err, DC_NO_MEMORY, 0, "URL of a response");
        return false;
    }
    return !c->read || c->status >= 300 || begin_range(c, head) == 0;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_call *c = arg;
    bool wants_more = !c->read || c->status >= 300 ? dc_buf_add(&c->text, data, len)
                      : c->read->has_extents       ? deliver_extents(c, data, len)
                                                   : deliver_range_data(c, data, len);

    c->bytes_since_check += len;
    return wants_more ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static ssize_t on_send(void *arg, void *to, size_t cap)
{
    struct dc_call *c = arg;
    size_t len = DC_MIN(cap, c->len - c->sent);

    if (len == 0)
        return 0;
    if (!c->stream)
        memcpy(to, (const char *)c->body + c->sent, len);
    else if (c->stream->read(c->stream, c->sent, to, len, &len, &c->err) != 0)
        return -1;
    c->sent += len;
    return (ssize_t)len;
}

/*
 * A proxy that stops waiting for the server responds with 502 or 504, and Cloudflare's with
 * 524.
 */
static bool is_response_lost(const struct dc_call *c, const struct dc_err *why)
{
    if (c->status >= 300)
        return c->status == 502 || c->status == 504 || c->status == 524;
    return why->kind != DC_OK && c->len > 0 && (c->status >= 200 || c->sent == c->len);
}

/* Finishes or retries the call after an attempt. `why` is the transport error, if any. */
static void handle_response(struct dc_call *c, struct dc_err *why)
{
    if (c->err.kind != DC_OK || (c->read && is_range_complete(c))) {
        finish_call(c, &c->err);
        return;
    }
    c->has_lost_response |= is_response_lost(c, why);
    if (c->status == 0 && c->server->on_no_response && c->server->on_no_response(c, why)) {
        send_request(c);
        return;
    }
    /*
     * A server may reject a request and disconnect without reading the body. Report its
     * response, not the connection error.
     */
    if (c->status >= 300) {
        dc_err_clear(why);
        if (c->server->on_error_status(c, why)) {
            send_request(c);
            return;
        }
        (void)dc_err_set_http_status(why, c->status);
    }
    if (why->kind == DC_OK && c->text.failed)
        (void)dc_fail(why, DC_UNSUPPORTED, 0, "the server's response is longer than %zu MiB",
                      c->text.max >> 20);
    if (why->kind == DC_OK && c->read)
        (void)check_range_end(c->read, why);
    if (why->kind == DC_OK && c->server->check)
        (void)c->server->check(c, why);
    if (why->kind == DC_OK)
        finish_call(c, why);
    else
        fail_or_retry(c, why);
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_call *c = arg;
    struct dc_err why = *err;

    dc_loop_timer_disarm(c->server->loop, &c->speed_timer);
    if (c->slow_checks > 0)
        c->server->wait_reason[0] = '\0';
    c->req = NULL;
    c->status = status;
    handle_response(c, &why);
    notify_if_finished(c);
}

/*
 * Times out a response that trickles in, which the stall timeout would miss. Callers that allow
 * no retries are probing a source and cannot report a wait, so they give up sooner.
 */
static void check_transfer_speed(struct dc_loop_timer *t)
{
    enum { SLOW_BYTES = 1024, TRICKLES = 15, TRICKLES_OF_ONE_TRY = 3 };
    struct dc_call *c = dc_container_of(t, struct dc_call, speed_timer);
    struct dc_call_server *s = c->server;
    const bool slow = c->bytes_since_check < (uint64_t)SLOW_BYTES * SPEED_CHECK_S &&
                      dc_http_wait_ms(s->http) == 0;
    struct dc_err err = {0};

    c->slow_checks = slow ? c->slow_checks + 1 : 0;
    c->trickles = slow ? c->trickles + (c->bytes_since_check > 0) : 0;
    c->bytes_since_check = 0;
    s->wait_reason[0] = '\0';
    if (slow)
        (void)snprintf(s->wait_reason, sizeof s->wait_reason, "%s %s", s->display_name,
                       c->trickles > 0 ? "sends less than 1 KiB a second"
                                       : "has sent nothing for 2 s");
    if (c->trickles < (s->max_tries > 0 ? TRICKLES : TRICKLES_OF_ONE_TRY)) {
        dc_loop_timer_arm(s->loop, t, SPEED_CHECK_S * 1000);
        return;
    }
    (void)dc_fail(
        &err, DC_TIMEOUT, 0,
        "%s has sent less than 1 KiB a second for %u s; check the server and the network",
        s->display_name, c->slow_checks * SPEED_CHECK_S);
    dc_http_cancel(c->req);
    on_done(c, 0, &err);
}

static void send_request(struct dc_call *c)
{
    const struct dc_call_server *s = c->server;
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .send = on_send, .done = on_done, .arg = c};
    struct dc_http_spec spec = {.method = c->method,
                                .send_bytes = c->len,
                                .ca_pem = s->ca_pem,
                                .insecure = s->insecure,
                                .stall_timeout_s = STALL_S,
                                .use_proxy_env = true,
                                .large_body = c->len > 0 || c->read};
    struct dc_err err = {0};

    c->sent = c->bytes_since_check = 0;
    c->slow_checks = c->trickles = 0;
    c->status = 0;
    c->retry_after_s = 0;
    dc_buf_reset(&c->text);
    if (c->read)
        add_range_header(c, &spec);
    if (s->prepare_request(c, &spec, &err) != 0 ||
        dc_http_start(s->http, &spec, &ev, &c->req, &err) != 0)
        finish_call(c, &err);
    else if (s->display_name && c->len == 0)
        dc_loop_timer_arm(s->loop, &c->speed_timer, SPEED_CHECK_S * 1000);
}

/* --- Public functions --- */

void dc_call_start(struct dc_call *c)
{
    c->text.max = DC_MAX(c->text.max, (size_t)TEXT_MAX);
    c->retry_timer.fire = try_again;
    c->speed_timer.fire = check_transfer_speed;
    c->finished = c->has_lost_response = false;
    c->tries = 0;
    dc_err_clear(&c->err);
    send_request(c);
}

const char *dc_call_text(const struct dc_call *c)
{
    return c->text.data ? c->text.data : "";
}

int dc_call_server_step(struct dc_call_server *s, struct dc_err *err)
{
    if (dc_loop_step(s->loop, -1, err) != 0)
        return -1;
    return s->stopped(s->arg) ? dc_fail(err, DC_CANCELLED, 0, "interrupted") : 0;
}

static void end_pause(struct dc_loop_timer *t)
{
    dc_container_of(t, struct dc_call, retry_timer)->finished = true;
}

bool dc_call_is_retryable(const struct dc_call *c)
{
    return is_retryable(c, &c->err);
}

int dc_call_wait_backoff(struct dc_call *c, unsigned tries, struct dc_err *err)
{
    struct dc_call_server *s = c->server;

    c->finished = false;
    c->retry_timer.fire = end_pause;
    begin_wait(c, tries, &c->err);
    /* Call stopped() before waiting, so that it can pick up the new status text. */
    if (s->stopped(s->arg))
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    while (!c->finished) {
        if (dc_call_server_step(s, err) != 0)
            return -1;
    }
    s->wait_reason[0] = '\0';
    return 0;
}

void dc_call_run_cleanup(struct dc_call *c)
{
    struct dc_err ignored = {0};

    c->no_retry = true;
    dc_call_start(c);
    c->retry_timer.fire = end_pause;
    dc_loop_timer_arm(c->server->loop, &c->retry_timer, CLEANUP_TIMEOUT_MS);
    while (!c->finished && dc_loop_step(c->server->loop, -1, &ignored) == 0)
        continue;
}

int dc_call_run(struct dc_call *c, struct dc_err *err)
{
    dc_call_start(c);
    while (!c->finished) {
        if (dc_call_server_step(c->server, err) != 0)
            return -1;
    }
    *err = c->err;
    return err->kind == DC_OK ? 0 : -1;
}

void dc_call_end(struct dc_call *c)
{
    if (c->req)
        dc_http_cancel(c->req);
    if (c->server) {
        dc_loop_timer_disarm(c->server->loop, &c->retry_timer);
        dc_loop_timer_disarm(c->server->loop, &c->speed_timer);
    }
    dc_buf_free(&c->text);
    free(c->location);
    free(c->foreign_url);
    *c = (struct dc_call){0};
}
