// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/http.c - an HTTP download that resumes after a broken connection.
 *
 *   requesting -> receiving -> ended     (a seek starts a new request)
 *       ^             |
 *       +-- waiting <-+                  (backoff, or Retry-After)
 *
 * Parallel range requests may take over from the single stream (source/http/parallel_ranges.h).
 * A seek is served from the cached start of the file or from the paused standby response if
 * either is close enough, and by a range request otherwise, which source/http/prefetch.h may
 * have sent in advance.
 *
 * Downloads resume with Range and If-Range, so that two versions of a file are never mixed. A
 * 206 must start at the first missing byte and report the same total size. A 200 must have the
 * same validator, and the bytes already received are skipped. Without a strong validator, the
 * source cannot seek and a broken download restarts. It continues only if the bytes received
 * earlier arrive again unchanged. See RFC 9110, sections 8.8.2.2 (strong dates), 13.1.5
 * (If-Range), 14.2 (Range), 15.3.7 (206) and 15.5.17 (416).
 *
 * After a redirect, all connections use the mirror that responded. If that mirror fails, the
 * original URL is requested again, since it may redirect elsewhere. Mirrors share a file's date
 * but may have different ETags. If a validator differs, `on_etag_change` in source.h decides
 * whether a final checksum or a comparison of the received bytes may establish that the file is
 * the same.
 *
 * The download fails on an error status (408, 429 and most 5xx are retried), after too many
 * broken or stalled connections, if the file changes, or if a seek finds that the server
 * ignores ranges.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "source/http/provable_end.h"

enum { RING_BYTES = 64 * 1024 }; /* Holds several of curl's 16 KiB chunks. */
/* A one-time link cannot be requested again, so an early reconnect would fail the download. */
enum { SINGLE_REQUEST_STALL_S = 600 };

/*
 * Enlarges the ring buffer for a consumer, such as a decoder, that reads beyond the header but
 * does not lend buffers to receive into.
 */
static void grow_receive_ring(struct source_http *s, const struct dc_span *span)
{
    if (span->keep || s->src.pulled < RING_BYTES ||
        s->buffer.ring.cap >= s->options.buffer_bytes)
        return;
    if (source_ring_resize(&s->buffer.ring, s->options.buffer_bytes) != 0)
        s->options.buffer_bytes = 0; /* Not fatal: the small buffer is only slower. */
}

/*
 * Accumulates small chunks into a full span, so that the format stage does not have to copy
 * them.
 */
static enum dc_pull http_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_http *s = (struct source_http *)st;
    bool last = source_http_received_all(s);

    if (s->state == HTTP_FAILED) {
        *err = s->err;
        return DC_PULL_FAIL;
    }
    if (last && receive_buffer_empty(&s->buffer)) {
        /* Let the response finish, so that its connection can be reused. */
        if (s->state != HTTP_ENDED) {
            s->wanted = 1;
            return DC_PULL_WAIT;
        }
        receive_buffer_reset(&s->buffer); /* Borrowed buffers revert to the caller. */
        return DC_PULL_END;
    }
    grow_receive_ring(s, span);
    bool served = receive_buffer_pull(&s->buffer, span, last || source_http_is_at_pulled(s));
    if (s->req && receive_buffer_has_room(&s->buffer))
        dc_http_resume(s->req);
    if (s->state == HTTP_REPLAYING && receive_buffer_has_room(&s->buffer))
        dc_loop_timer_arm(s->loop, &s->retry, 0);
    parallel_ranges_on_pull(s);
    if (!served && span->buf && parallel_ranges_pull_ahead(s, span)) {
        s->src.pulled += span->len;
        return DC_PULL_SPAN;
    }
    if (!served) {
        /*
         * If the buffer was kept, wake when it is full, so any nonzero value will do. Otherwise
         * wake when the ring holds enough for this pull.
         */
        s->wanted = span->buf ? receive_buffer_min_pull_bytes(&s->buffer, span) : 1;
        return DC_PULL_WAIT;
    }
    span->off = s->out;
    s->out += span->len;
    s->src.pulled += span->len;
    s->src.buffered = s->got - s->out;
    return DC_PULL_SPAN;
}

/*
 * Checks that the source can seek to `off`. Before the first response, any offset is accepted.
 */
static int seek_check(const struct source_http *s, uint64_t off, struct dc_err *err)
{
    if (!s->src.has_info || off == 0)
        return 0;
    if (!s->src.info.seekable && !s->options.accepts_whole_file)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "%s cannot be read from an offset: the server does not offer ranges, reports no "
            "size, or provides neither a strong ETag nor a reliable Last-Modified header",
            s->name);
    if (s->total > 0 && off > s->total)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek to %" PRIu64 " past the end at %" PRIu64,
                       off, s->total);
    return 0;
}

static int http_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_http *s = (struct source_http *)st;

    if (seek_check(s, off, err) != 0)
        return -1;
    s->has_sought = true;
    parallel_ranges_stop(s);
    if (s->options.ranges == DC_RANGES_TRUSTED)
        http_standby_close(s);
    else
        (void)http_standby_keep(s);
    source_http_stop(s);
    receive_buffer_reset(&s->buffer);
    dc_err_clear(&s->err);
    s->from = s->got = s->out = off;
    s->any_order.to = s->any_order.pulled.n = 0;
    source_prefix_reset(s->prefix);
    s->src.buffered = 0;
    if (!dc_add(off, len, &s->to))
        s->to = UINT64_MAX;
    if (s->to != UINT64_MAX && s->total > 0)
        s->to = DC_MIN(s->to, s->total);
    s->tries = 0;
    if (s->total > 0 && off == s->total) {
        source_http_enter(s, HTTP_ENDED);
        return 0;
    }
    return source_http_fetch(s, err);
}

static void http_close(struct dc_stage *st)
{
    struct source_http *s = (struct source_http *)st;

    parallel_ranges_stop(s);
    source_http_stop(s);
    http_standby_close(s);
    http_range_test_cancel(s);
    http_prefetch_cancel(s);
    http_overwrite_check_cancel(&s->overwrite_check, s->loop);
    http_head_cache_done(&s->head_cache);
    if (s->owns_http)
        dc_http_free(s->http);
    source_object_free(s->object);
    receive_buffer_done(&s->buffer);
    source_prefix_free(s->prefix);
    dc_source_copy_done(&s->spec);
    free(s);
}

static const struct dc_stage_ops http_ops = {
    .name = "http",
    .pull = http_pull,
    .seek = http_seek,
    .close = http_close,
};

bool dc_source_http_rewind(struct dc_source *src)
{
    struct source_http *s = (struct source_http *)src;

    if (src->st.ops != &http_ops || !source_http_can_rewind(s))
        return false;
    struct dc_source_info info = {.served_bytes = src->info.served_bytes};
    memcpy(info.validator, src->info.validator, sizeof info.validator);
    src->info = info;
    src->st.last = DC_PULL_WAIT;
    src->on_etag_change = DC_ETAG_CHANGE_UNDECIDED;
    s->options.ranges = DC_RANGES_TO_RESUME;
    http_range_test_cancel(s);
    http_prefetch_cancel(s);
    return dc_stage_seek(&src->st, 0, UINT64_MAX, &(struct dc_err){0}) == 0;
}

int dc_source_require_provable_end(struct dc_source *src, struct dc_err *err)
{
    struct source_http *s = (struct source_http *)src;

    if (src->st.ops != &http_ops)
        return 0;
    s->needs_provable_end = true;
    return source_http_check_end(s, err);
}

void dc_source_http_allow_ranges(struct dc_source *src, struct dc_parallel_ranges *ranges)
{
    if (src->st.ops != &http_ops || !src->stays_on_one_connection)
        return;
    ((struct source_http *)src)->options.parallel_ranges = ranges;
    src->stays_on_one_connection = false;
}

bool dc_source_prefers_any_order(const struct dc_source *src)
{
    const struct source_http *s = (const struct source_http *)src;

    /* The other ways to handle a new ETag hash the data in order. */
    return src->st.ops == &http_ops && s->options.parallel_ranges && src->info.seekable &&
           src->on_etag_change == DC_ETAG_CHANGE_FAIL && s->latency_ms > DISTANT_MS;
}

int dc_source_allow_any_order(struct dc_source *src, uint64_t from, uint64_t to,
                              size_t span_bytes, struct dc_err *err)
{
    struct source_http *s = (struct source_http *)src;

    assert(src->st.ops == &http_ops && ANY_ORDER_GRAIN % span_bytes == 0);
    if (s->buffer.ring.cap < 2 * span_bytes &&
        source_ring_resize(&s->buffer.ring, 2 * span_bytes) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "receive buffer");
    s->any_order.from = from;
    /* The end of the range is always returned in order, so that nothing follows it. */
    s->any_order.to = DC_MIN(to, source_http_range_end(s) - 1);
    return 0;
}

void dc_source_prefetch(struct dc_source *src, uint64_t off, uint64_t len)
{
    if (src->st.ops == &http_ops)
        http_prefetch_add((struct source_http *)src, off, len);
}

/*
 * Called when the server rejects a new standby request. Stops using ranges at once, because
 * later ones would be rejected too, and by then the server may have closed the old standby
 * response.
 */
static void stop_using_ranges(struct source_http *s)
{
    /* The main stream will renew its credentials or resume the paused response. */
    if (s->state == HTTP_IN_PARTS) {
        parallel_ranges_stop(s);
        source_http_resume_stream(s, NULL, 0);
    } else if (s->state == HTTP_RECEIVING && source_http_reads_forward(s)) {
        (void)source_http_fall_back(s);
    }
}

static void http_close_at(struct source_http **s)
{
    if (*s)
        http_close(&(*s)->src.st);
}

/*
 * Sets up a private HTTP client or the fill's shared one. All sources that share a client set
 * the same rate limit and address rules.
 */
static int http_connect(struct source_http *s, struct dc_err *err)
{
    const struct dc_source_spec *spec = &s->spec.spec;

    s->owns_http = !s->http;
    if (s->owns_http && dc_http_new(s->loop, &s->http, err) != 0)
        return -1;
    dc_http_set_rate_limit(s->http, spec->bytes_per_s);
    if (dc_http_apply_network_settings(s->http, spec, err) != 0)
        return -1;
    /* Store requests are not retried by the store, since the source does the retrying. */
    const struct dc_store_access access = {
        .loop = s->loop, .spec = spec, .http = s->http, .is_source = true};
    return source_object_open(&access, s->options.head_bytes > 0, &s->object, err);
}

int dc_source_http_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                        const struct dc_source_options *options, struct dc_waker waker,
                        struct dc_source **ret, struct dc_err *err)
{
    DC_AUTO(http_close_at) struct source_http *s = calloc(1, sizeof *s);
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    size_t ring = options->max_kept_buffers > 0 ? 0 : options->buffer_bytes;

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "http source");
    *s = (struct source_http){.src.st.ops = &http_ops,
                              .src.st.keeps = options->max_kept_buffers,
                              .src.check_unchanged = http_overwrite_check_step,
                              .loop = loop,
                              .waker = waker,
                              .options = *options,
                              .http = options->http,
                              .total = options->total_bytes,
                              .max_request_bytes = options->request_bytes,
                              .retry.fire = source_http_on_retry_timer,
                              .rate_timer.fire = source_http_on_rate_timer,
                              .continue_in_parts = parallel_ranges_take_over,
                              .standby.on_refused = stop_using_ranges,
                              .to = options->head_bytes ? options->head_bytes : UINT64_MAX};
    if (spec->stall_timeout_s > 0)
        s->options.stall_timeout_s = spec->stall_timeout_s;
    else if (spec->single_request)
        s->options.stall_timeout_s = SINGLE_REQUEST_STALL_S;
    if (options->window_bytes > 0) {
        s->from = s->got = s->out = options->window_at;
        s->to = options->window_at + options->window_bytes;
    }
    /* A part of a multipart upload can have a different ETag from the object. */
    if (options->validator && options->part_number == 0)
        snprintf(s->expected, sizeof s->expected, "%s", options->validator);
    s->options.validator = NULL; /* The caller owns this string. Use the copy in `expected`. */
    if (dc_source_copy_make(spec, &s->spec, err) != 0 || http_connect(s, err) != 0 ||
        (options->part_number > 0 &&
         source_object_choose_part(s->object, options->part_number, err) != 0) ||
        dc_url_parse(s->object ? s->object->request.url : spec->url, &url, err) != 0)
        return -1;
    memcpy(s->name, url.name, sizeof s->name);
    s->prefix = source_prefix_new();
    if (!s->prefix || receive_buffer_init(&s->buffer, DC_MAX(ring, (size_t)RING_BYTES),
                                          options->max_kept_buffers) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "receive buffer");
    if (source_http_fetch(s, err) != 0)
        return -1;
    *ret = &dc_steal(s)->src;
    return 0;
}
