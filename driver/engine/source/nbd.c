// SPDX-License-Identifier: Apache-2.0
/*
 * source/nbd.c - reads an NBD export through libnbd, with several requests in flight.
 *
 *   connecting -> negotiating -> reading -> (on error: waiting -> connecting)
 *
 * Holes are queried first and are not read. Data goes into the source's own buffers, because
 * libnbd cannot cancel a request when the caller seeks. An export has no version, so the user
 * must ensure that nothing writes to it. Only a change of size is detected.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "net/http.h"
#include "net/retrying_call.h"
#include "source/nbd_requests.h"

static void nbd_wake(struct source_nbd *s)
{
    s->waker.wake(s->waker.arg);
}

/* --- Disconnecting and retrying --- */

static void drop_connection(struct source_nbd *s)
{
    dc_loop_fd_remove(s->loop, &s->watch);
    dc_loop_timer_disarm(s->loop, &s->stall);
    nbd_socket_close(s->connect);
    s->connect = NULL;
    /* Disconnect cleanly, so that the server logs no error. */
    if (s->nbd && nbd_aio_is_ready(s->nbd) == 1)
        (void)nbd_aio_disconnect(s->nbd, 0);
    if (s->nbd)
        nbd_close(s->nbd); /* Discards all requests in flight. */
    s->nbd = NULL;
    for (unsigned i = 0; i < PIECES; i++)
        s->piece[i].state = PIECE_IDLE;
    s->n_queue = 0;
    s->querying_holes = s->holes_stale = false;
    s->next_request = dc_align_down(s->pos, nbd_holes_get_alignment(&s->holes));
}

static void nbd_fail(struct source_nbd *s)
{
    drop_connection(s);
    s->state = NBD_FAILED;
    nbd_wake(s);
}

/*
 * Returns true if retrying cannot help. A socket or export that existed earlier may reappear
 * when the server has restarted.
 */
static bool is_permanent_error(const struct source_nbd *s, enum dc_err_kind kind)
{
    if (kind == DC_NOT_FOUND)
        return !s->src.has_info && !s->expected[0];
    return kind != DC_REMOTE && kind != DC_TIMEOUT;
}

/* Handles the error in `s->err` by scheduling a reconnect or failing the source. */
static void reconnect_or_fail(struct source_nbd *s)
{
    if (is_permanent_error(s, s->err.kind) || s->tries >= s->options.max_tries ||
        s->options.head_bytes > 0) {
        if (s->tries > 0)
            (void)dc_wrap(&s->err, "gave up after %u tries", s->tries + 1);
        nbd_fail(s);
        return;
    }
    drop_connection(s);
    uint64_t ms = dc_backoff_random_ms(&s->options.backoff, s->tries++);
    dc_retry_describe("the source", ms, &s->err, s->src.wait_reason, sizeof s->src.wait_reason);
    s->src.retries++;
    s->state = NBD_WAITING;
    dc_loop_timer_arm(s->loop, &s->retry, ms);
}

/* --- Events --- */

static void update_poll_events(struct source_nbd *s)
{
    unsigned direction = nbd_aio_get_direction(s->nbd);
    uint32_t events = (direction & LIBNBD_AIO_DIRECTION_READ ? EPOLLIN : 0u) |
                      (direction & LIBNBD_AIO_DIRECTION_WRITE ? EPOLLOUT : 0u);
    int fd = nbd_aio_get_fd(s->nbd);
    struct dc_err ignored = {0}; /* If watching fails, the stall timer ends the connection. */

    if (fd < 0 || (s->watch.added && s->watch.events == events))
        return;
    if (s->watch.added) {
        (void)dc_loop_fd_change(s->loop, &s->watch, events, &ignored);
    } else {
        s->watch.fd = fd;
        s->watch.events = events;
        (void)dc_loop_fd_add(s->loop, &s->watch, &ignored);
    }
}

/* Reallocates the read buffers. No request may be in flight. */
static int make_buffers(struct source_nbd *s, size_t piece_bytes, struct dc_err *err)
{
    free(s->buffers);
    s->piece_bytes = piece_bytes;
    s->buffers = malloc(PIECES * piece_bytes);
    if (!s->buffers)
        return dc_fail(err, DC_NO_MEMORY, 0, "nbd source");
    for (unsigned i = 0; i < PIECES; i++)
        s->piece[i].buf = s->buffers + i * piece_bytes;
    return 0;
}

/*
 * Adapts to the server's request size limits. The minimum must be a power of two, at most 64
 * KiB and no larger than the maximum (NBD protocol, "Size constraints").
 */
static int apply_block_sizes(struct source_nbd *s)
{
    const int64_t told_least = nbd_get_block_size(s->nbd, LIBNBD_SIZE_MINIMUM);
    const int64_t told_most = nbd_get_block_size(s->nbd, LIBNBD_SIZE_MAXIMUM);
    const uint64_t least = told_least > 0 ? (uint64_t)told_least : 1;
    const uint64_t most = told_most > 0 ? (uint64_t)told_most : PIECE_MAX_BYTES;
    uint64_t grain = DC_MAX(least, (uint64_t)GRAIN);

    if ((least & (least - 1)) != 0 || least > 64 * DC_KIB || most < least)
        return dc_fail(&s->err, DC_UNSUPPORTED, 0,
                       "%s requires requests of %" PRIu64 " to %" PRIu64
                       " bytes, which NBD does not allow",
                       s->url.name, least, most);
    while (grain > most)
        grain /= 2;
    if (grain > s->piece_bytes && make_buffers(s, (size_t)grain, &s->err) != 0)
        return -1;
    s->request_bytes = (size_t)dc_align_down(DC_MIN(most, (uint64_t)s->piece_bytes), grain);
    if (grain != nbd_holes_get_alignment(&s->holes)) {
        s->next_request = dc_align_down(s->pos, grain);
        s->holes.n = 0;
        s->holes.known = s->next_request;
        s->holes.grain = grain;
    }
    return 0;
}

/* Completes the handshake, and checks that the export's size has not changed. */
static int on_export_opened(struct source_nbd *s)
{
    int64_t size = nbd_get_size(s->nbd);
    struct dc_source_info *info = &s->src.info;
    char version[64];

    if (size < 0) {
        source_nbd_set_error(s, "size of");
        return -1;
    }
    (void)snprintf(version, sizeof version, "nbd-%" PRId64, size);
    const char *before = s->src.has_info ? info->validator : s->expected;
    if (before[0] && strcmp(before, version) != 0)
        return dc_fail(&s->err, DC_CHANGED, 0, "%s has changed: it has %" PRId64 " bytes",
                       s->url.name, size);
    if (!s->src.has_info) {
        memcpy(info->validator, version, sizeof version);
        info->served_bytes = (uint64_t)size;
        info->seekable = s->src.has_info = true;
        s->end = DC_MIN(s->end, info->served_bytes);
    }
    if (apply_block_sizes(s) != 0)
        return -1;
    s->has_block_status = nbd_can_meta_context(s->nbd, "base:allocation") == 1;
    if (!s->has_block_status)
        s->holes.known = info->served_bytes;
    s->state = NBD_READING;
    return 0;
}

static void nbd_progress(struct source_nbd *s)
{
    if (s->state == NBD_NEGOTIATING && nbd_aio_is_ready(s->nbd) == 1 &&
        on_export_opened(s) != 0) {
        reconnect_or_fail(s);
        return;
    }
    if (s->err.kind == DC_OK &&
        (nbd_aio_is_dead(s->nbd) == 1 || nbd_aio_is_closed(s->nbd) == 1))
        (void)dc_fail(&s->err, DC_REMOTE, 0, "%s closed the connection", s->url.name);
    if (s->err.kind == DC_OK && s->state == NBD_READING)
        (void)source_nbd_send_requests(s);
    if (s->err.kind != DC_OK) {
        reconnect_or_fail(s);
        return;
    }
    update_poll_events(s);
    dc_loop_timer_arm(s->loop, &s->stall, s->options.stall_timeout_s * 1000ull);
    if (s->state == NBD_READING)
        nbd_wake(s);
}

static void on_event(struct dc_loop_fd *w, uint32_t events)
{
    struct source_nbd *s = dc_container_of(w, struct source_nbd, watch);
    unsigned direction = nbd_aio_get_direction(s->nbd);
    int rc = 0;

    /*
     * Notify only one direction, because a read can change whether libnbd wants to write. See
     * nbd_aio_get_direction(3).
     */
    if ((direction & LIBNBD_AIO_DIRECTION_READ) && (events & (EPOLLIN | EPOLLHUP | EPOLLERR)))
        rc = nbd_aio_notify_read(s->nbd);
    else if (direction & LIBNBD_AIO_DIRECTION_WRITE)
        rc = nbd_aio_notify_write(s->nbd);
    if (rc != 0 && s->err.kind == DC_OK)
        source_nbd_set_error(s, "read");
    nbd_progress(s);
}

static void on_stall(struct dc_loop_timer *t)
{
    struct source_nbd *s = dc_container_of(t, struct source_nbd, stall);

    if (s->state == NBD_READING && nbd_aio_in_flight(s->nbd) == 0)
        return; /* Idle, not stalled. */
    dc_err_clear(&s->err);
    (void)dc_fail(&s->err, DC_TIMEOUT, 0, "%s has sent nothing for %u s", s->url.name,
                  s->options.stall_timeout_s);
    reconnect_or_fail(s);
}

static void on_kick(struct dc_loop_timer *t)
{
    struct source_nbd *s = dc_container_of(t, struct source_nbd, kick);

    if (s->state == NBD_READING)
        nbd_progress(s);
}

static void on_connected(void *arg)
{
    struct source_nbd *s = arg;
    int fd = nbd_socket_take(s->connect, &s->err);

    nbd_socket_close(s->connect);
    s->connect = NULL;
    if (fd < 0) {
        reconnect_or_fail(s);
        return;
    }
    s->nbd = nbd_create();
    /* libnbd takes ownership of `fd`, even if connecting fails. */
    if (!s->nbd || nbd_set_export_name(s->nbd, s->url.export) != 0 ||
        nbd_add_meta_context(s->nbd, "base:allocation") != 0 ||
        nbd_set_pread_initialize(s->nbd, false) != 0 ||
        nbd_aio_connect_socket(s->nbd, fd) != 0) {
        source_nbd_set_error(s, "open");
        reconnect_or_fail(s);
        return;
    }
    s->state = NBD_NEGOTIATING;
    nbd_progress(s);
}

static int begin_connecting(struct source_nbd *s, struct dc_err *err)
{
    const struct dc_source_spec *spec = &s->spec.spec;
    const struct nbd_socket_spec how = {.url = &s->url,
                                        .allow = spec->allow,
                                        .deny = spec->deny,
                                        .ca_pem = spec->ca_pem,
                                        .service_namespace = spec->service_namespace,
                                        .insecure = spec->insecure,
                                        .timeout_s = s->options.stall_timeout_s};

    s->state = NBD_CONNECTING;
    return nbd_socket_open(s->loop, &how, on_connected, s, &s->connect, err);
}

static void on_retry(struct dc_loop_timer *t)
{
    struct source_nbd *s = dc_container_of(t, struct source_nbd, retry);

    dc_err_clear(&s->err);
    if (begin_connecting(s, &s->err) != 0)
        nbd_fail(s);
}

/* --- The stage --- */

static enum dc_pull emit_span(struct source_nbd *s, struct dc_span *span, uint64_t len)
{
    span->off = s->pos;
    span->len = len;
    s->pos += len;
    s->src.pulled += len;
    s->src.wait_reason[0] = '\0';
    s->tries = 0;
    return DC_PULL_SPAN;
}

static enum dc_pull nbd_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_nbd *s = (struct source_nbd *)st;
    uint64_t end = 0;

    if (s->state == NBD_FAILED) {
        *err = s->err;
        return DC_PULL_FAIL;
    }
    if (s->src.has_info && s->pos >= s->end)
        return DC_PULL_END;
    if (s->state != NBD_READING)
        return DC_PULL_WAIT;
    if (s->pos < s->holes.known && nbd_holes_at(&s->holes, s->pos, &end)) {
        span->kind = DC_SPAN_ZERO;
        return emit_span(s, span,
                         dc_source_zero_span_length(span, DC_MIN(end, s->end) - s->pos));
    }
    struct nbd_piece *p = s->n_queue > 0 ? s->queue[0] : NULL;
    if (!p || p->state != PIECE_READY)
        return DC_PULL_WAIT;
    uint64_t skip = s->pos - p->off;
    uint64_t len = DC_MIN(DC_MIN(p->len - skip, (uint64_t)span->cap), s->end - s->pos);
    memcpy(span->buf, p->buf + skip, (size_t)len);
    span->kind = DC_SPAN_DATA;
    if (skip + len == p->len || s->pos + len == s->end) {
        p->state = PIECE_IDLE;
        memmove(s->queue, s->queue + 1, --s->n_queue * sizeof s->queue[0]);
        if (source_nbd_send_requests(s) != 0)
            dc_loop_timer_arm(s->loop, &s->kick, 0);
        else
            update_poll_events(s);
    }
    return emit_span(s, span, len);
}

/* Replies to earlier requests still arrive, and are dropped. */
static int nbd_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct source_nbd *s = (struct source_nbd *)st;
    uint64_t size = s->src.has_info ? s->src.info.served_bytes : UINT64_MAX;

    if (off > size)
        return dc_fail(err, DC_BAD_INPUT, 0, "seek to %" PRIu64 " past the end at %" PRIu64,
                       off, size);
    for (unsigned i = 0; i < s->n_queue; i++) {
        s->queue[i]->stale = s->queue[i]->state == PIECE_REQUESTED;
        if (!s->queue[i]->stale)
            s->queue[i]->state = PIECE_IDLE;
    }
    s->n_queue = 0;
    s->pos = off;
    s->end = off + DC_MIN(len, size - off);
    s->next_request = dc_align_down(off, nbd_holes_get_alignment(&s->holes));
    s->holes_stale = s->querying_holes;
    s->holes.n = 0;
    s->holes.known = !s->has_block_status || s->end - off <= WINDOW_SMALL
                         ? s->src.info.served_bytes
                         : s->next_request;
    if (s->state == NBD_READING)
        dc_loop_timer_arm(s->loop, &s->kick, 0);
    return 0;
}

static void nbd_close_stage(struct dc_stage *st)
{
    struct source_nbd *s = (struct source_nbd *)st;

    drop_connection(s);
    dc_loop_timer_disarm(s->loop, &s->retry);
    dc_loop_timer_disarm(s->loop, &s->kick);
    dc_nbd_url_done(&s->url);
    dc_source_copy_done(&s->spec);
    free(s->buffers);
    free(s);
}

static const struct dc_stage_ops nbd_ops = {
    .name = "nbd",
    .pull = nbd_pull,
    .seek = nbd_seek,
    .close = nbd_close_stage,
};

static void nbd_close_at(struct source_nbd **s)
{
    if (*s)
        nbd_close_stage(&(*s)->src.st);
}

static size_t choose_piece_bytes(const struct dc_source_options *options)
{
    return (size_t)DC_MAX(
        DC_MIN(dc_align_down(options->buffer_bytes / 2, GRAIN), PIECE_MAX_BYTES),
        (uint64_t)GRAIN);
}

int dc_source_nbd_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                       const struct dc_source_options *options, struct dc_waker waker,
                       struct dc_source **ret, struct dc_err *err)
{
    DC_AUTO(nbd_close_at) struct source_nbd *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "nbd source");
    *s = (struct source_nbd){.src.st.ops = &nbd_ops,
                             .loop = loop,
                             .waker = waker,
                             .options = *options,
                             .watch = {.ready = on_event, .fd = -1},
                             .retry.fire = on_retry,
                             .stall.fire = on_stall,
                             .kick.fire = on_kick,
                             .end = options->head_bytes ? options->head_bytes : UINT64_MAX};
    (void)snprintf(s->expected, sizeof s->expected, "%s",
                   options->validator ? options->validator : "");
    s->options.validator = NULL;
    if (dc_nbd_url_parse(spec->url, &s->url, err) != 0 ||
        dc_source_copy_make(spec, &s->spec, err) != 0 ||
        make_buffers(s, choose_piece_bytes(options), err) != 0 || begin_connecting(s, err) != 0)
        return -1;
    if (options->http)
        dc_http_set_rate_limit(options->http, spec->bytes_per_s);
    *ret = &dc_steal(s)->src;
    return 0;
}
