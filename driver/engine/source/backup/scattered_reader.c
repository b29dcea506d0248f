// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/scattered_reader.c - downloads the runs of an incremental backup in parallel.
 *
 * It uses the connections, the memory and the reorder window of the fill's parallel ranges
 * (source/http/parallel_ranges.h). Each request is an HTTP source, with the usual
 * authentication and retries. Its data always fits into the window, so no response is left
 * unread while the reader waits for an earlier one.
 */
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "net/connection_tuner.h"
#include "net/loop.h"
#include "source/backup/readers.h"
#include "source/backup/request_plan.h"
#include "source/http/parallel_ranges.h"
#include "source/http/reorder_window.h"

enum { FIRST_CONNECTIONS = 8, ROUND_MIN_MS = 100, RECEIVE_BYTES = 64 * 1024 };
/* Holds a block of 512 KiB, even if that is encrypted and cannot be compressed. */
#define REQUEST_MIN_BYTES (640 * DC_KIB)
#define REQUEST_MAX_BYTES (16 * DC_MIB)
/* The window holds this many requests of the current size for each connection. */
#define WINDOW_REQUESTS 4

struct request {
    struct dc_source *source;
    struct planned_range range; /* `range.from` advances as data arrives. */
};

struct scattered_reader {
    struct dc_source src;
    const struct chain_access *access;
    struct dc_parallel_ranges *shared;
    struct dc_parallel_ranges own; /* Used if the caller has no parallel ranges. */
    struct dc_loop_timer timer;
    struct dc_err err;
    bool is_awaited; /* The last pull returned DC_PULL_WAIT. */
    uint64_t awaited_since_ms;

    struct reorder_window window;
    struct dc_memory_charge memory;
    uint64_t memory_limit;

    struct request requests[DC_TUNER_MAX_CONNECTIONS]; /* Oldest first. */
    unsigned n_requests;
    uint32_t earlier_retries;

    struct dc_connection_tuner tuner;
    /* A throughput measurement, which lasts for one request per connection. */
    struct {
        uint64_t since_ms, bytes;
        unsigned requests;
        bool has_retried;
        uint64_t awaited_ms; /* How long the reader had to wait for data. */
    } round;

    struct request_plan plan;
    char received[RECEIVE_BYTES];
};

/* --- The number of connections, and the size of the requests and the window --- */

/* Requests vary in size, so it takes more of them than of equal parts to fill the window. */
static uint64_t get_max_request_bytes(const struct scattered_reader *r)
{
    return DC_MIN((uint64_t)r->shared->part_bytes / 3 * 2, REQUEST_MAX_BYTES);
}

/*
 * Limits requests to half a second at the rate of one connection. Longer ones would delay the
 * tuner, and leave connections idle at the end. They grow only while the reader waits for them,
 * because a slow reader lets the whole window fill up.
 */
static void set_request_size(struct scattered_reader *r, uint64_t bytes_per_s, bool may_grow)
{
    const uint64_t wanted = DC_MIN(bytes_per_s / 2, r->plan.request_bytes * (may_grow ? 4 : 1));

    r->plan.request_bytes = DC_MIN(DC_MAX(wanted, REQUEST_MIN_BYTES), get_max_request_bytes(r));
}

/* Also adds the time that the reader has waited since the last call to the round. */
static void set_awaited(struct scattered_reader *r, bool is_awaited)
{
    const uint64_t now_ms = dc_clock_ms();

    r->round.awaited_ms += r->is_awaited ? now_ms - r->awaited_since_ms : 0;
    r->awaited_since_ms = now_ms;
    r->is_awaited = is_awaited;
}

static void count_finished_request(struct scattered_reader *r, uint32_t retries)
{
    const uint64_t now_ms = dc_clock_ms(), taken_ms = now_ms - r->round.since_ms;

    r->round.has_retried |= retries > 0;
    if (++r->round.requests < r->tuner.connections || taken_ms < ROUND_MIN_MS)
        return;
    set_awaited(r, r->is_awaited);
    const struct dc_throughput_sample sample = {.now_ms = now_ms,
                                                .rate = r->round.bytes * 1000 / taken_ms,
                                                .parts = r->round.requests,
                                                .has_local_bottleneck =
                                                    r->round.awaited_ms < taken_ms / 2};
    set_request_size(r, sample.rate / r->tuner.connections, !sample.has_local_bottleneck);
    if (!r->round.has_retried)
        dc_connection_tuner_update(&r->tuner, &sample,
                                   dc_connection_limit(r->shared->max_connections));
    else if (r->tuner.connections > FIRST_CONNECTIONS)
        dc_connection_tuner_shrink(&r->tuner, now_ms);
    memset(&r->round, 0, sizeof r->round);
    r->round.since_ms = now_ms;
}

/* Returns the usable size of the window, which grows with the requests and their number. */
static uint64_t reserve_window(struct scattered_reader *r)
{
    if (chain_is_reading_head(r->access, &r->src))
        return CHAIN_HEAD_READ_AHEAD;
    const uint64_t used = r->memory.account ? r->memory.account->used : 0;
    const uint64_t unused = r->shared->account_limit - DC_MIN(used, r->shared->account_limit);
    uint64_t wanted = DC_MIN(WINDOW_REQUESTS * r->plan.request_bytes * r->tuner.connections,
                             r->memory.bytes + unused);

    while ((wanted = DC_MIN(wanted, r->memory_limit)) > r->memory.bytes &&
           dc_memory_grow(&r->memory, wanted, &(struct dc_err){0}) != 0)
        r->memory_limit = wanted / 2;
    return DC_MAX(r->memory.bytes, CHAIN_HEAD_READ_AHEAD);
}

/* --- Requests --- */

/* A source must not be pulled inside its own callback, so a timer does that. */
static void on_request_ready(void *arg)
{
    struct scattered_reader *r = arg;

    if (!r->timer.armed)
        dc_loop_timer_arm(r->access->loop, &r->timer, 0);
}

static void set_request_count(struct scattered_reader *r, unsigned n)
{
    r->n_requests = n;
    r->shared->running = n - (n > 0); /* The fill counts one connection for its source. */
}

static int start_request(struct scattered_reader *r, const struct planned_range *range)
{
    struct request *q = &r->requests[r->n_requests];
    struct dc_source_options options = r->access->options;

    options.parallel_ranges = NULL;
    options.buffer_bytes = RECEIVE_BYTES;
    options.window_at = range->from;
    options.window_bytes = range->to - range->from;
    q->range = *range;
    if (chain_open_object(r->access, range->object, options,
                          (struct dc_waker){on_request_ready, r}, &q->source, &r->err) != 0)
        return chain_fail_object(r->access->index, range->object, &r->err);
    set_request_count(r, r->n_requests + 1);
    on_request_ready(r); /* A source calls its waker only after a pull had to wait. */
    return 0;
}

static void start_requests(struct scattered_reader *r)
{
    const unsigned most = DC_MIN(r->tuner.connections, r->shared->max_connections);
    const uint64_t window_bytes = reserve_window(r);
    struct planned_range range;

    while (r->err.kind == DC_OK && r->n_requests < most &&
           request_plan_take(&r->plan, r->src.pulled, window_bytes, &range))
        (void)start_request(r, &range);
}

static void close_request(struct scattered_reader *r, struct request *q)
{
    r->earlier_retries += q->source->retries;
    dc_stage_close(&q->source->st);
    set_request_count(r, r->n_requests - 1);
    memmove(q, q + 1, (size_t)(r->requests + r->n_requests - q) * sizeof *q);
}

/*
 * Copies received data to each piece that it belongs to. Complete pieces are unlinked, because
 * the plan reuses them once they are delivered.
 */
static void store_bytes(struct scattered_reader *r, struct planned_range *range, size_t len)
{
    const uint64_t end = range->from + len;

    for (struct planned_piece **link = &range->pieces, *piece; (piece = *link);) {
        const uint64_t from = piece->off + piece->received;
        const uint64_t to = DC_MIN(piece->off + piece->len, end);

        if (from < to) {
            reorder_window_write(&r->window, piece->at + piece->received,
                                 r->received + (from - range->from), (size_t)(to - from));
            piece->received += (uint32_t)(to - from);
            r->src.buffered += to - from;
            r->round.bytes += to - from;
        }
        if (piece->received == piece->len)
            *link = piece->next;
        else
            link = &piece->next;
    }
    range->from = end;
}

/* Moves a request's data to the window. Returns true if the request is complete. */
static bool receive_range(struct scattered_reader *r, struct request *q)
{
    struct dc_span span = {.buf = r->received, .cap = sizeof r->received};
    enum dc_pull got;

    while ((got = dc_stage_pull(&q->source->st, &span, &r->err)) == DC_PULL_SPAN)
        store_bytes(r, &q->range, (size_t)span.len);
    if (got == DC_PULL_END && q->range.pieces)
        (void)dc_fail(&r->err, DC_CORRUPT, 0, "it ends too early");
    if (r->err.kind != DC_OK)
        (void)chain_fail_object(r->access->index, q->range.object, &r->err);
    return got == DC_PULL_END;
}

/* Returns how many bytes at the reader's position are in the window. */
static uint64_t count_ready_bytes(struct scattered_reader *r)
{
    const struct planned_piece *piece = request_plan_advance(&r->plan, r->src.pulled);

    return piece ? piece->at + piece->received - r->src.pulled : 0;
}

static void on_timer(struct dc_loop_timer *t)
{
    struct scattered_reader *r = dc_container_of(t, struct scattered_reader, timer);

    for (unsigned i = 0; i < r->n_requests && r->err.kind == DC_OK;) {
        struct request *q = &r->requests[i];

        if (receive_range(r, q)) {
            count_finished_request(r, q->source->retries);
            close_request(r, q);
        } else {
            i++;
        }
    }
    start_requests(r);
    if (r->is_awaited && (r->err.kind != DC_OK || count_ready_bytes(r) > 0)) {
        set_awaited(r, false);
        r->access->waker.wake(r->access->waker.arg);
    }
}

/* --- The stage --- */

static void report_status(struct scattered_reader *r)
{
    r->src.retries = r->earlier_retries;
    for (unsigned i = 0; i < r->n_requests; i++)
        r->src.retries += r->requests[i].source->retries;
    r->src.wait_reason[0] = '\0';
    if (r->is_awaited && r->n_requests > 0)
        memcpy(r->src.wait_reason, r->requests[0].source->wait_reason,
               sizeof r->src.wait_reason);
}

static size_t deliver_bytes(struct scattered_reader *r, char *to, size_t cap)
{
    size_t done = 0, len;

    while ((len = (size_t)DC_MIN(count_ready_bytes(r), (uint64_t)(cap - done))) > 0) {
        const char *data = reorder_window_read(&r->window, r->src.pulled, &len);

        memcpy(to + done, data, len);
        done += len;
        r->src.pulled += len;
    }
    r->src.buffered -= done;
    reorder_window_advance(&r->window, r->src.pulled);
    return done;
}

static enum dc_pull scattered_pull(struct dc_stage *st, struct dc_span *span,
                                   struct dc_err *err)
{
    struct scattered_reader *r = (struct scattered_reader *)st;

    span->kind = DC_SPAN_DATA;
    span->off = r->src.pulled;
    span->len = deliver_bytes(r, span->buf, span->cap);
    start_requests(r);
    set_awaited(r, span->len == 0);
    report_status(r);
    if (r->err.kind != DC_OK) {
        *err = r->err;
        return DC_PULL_FAIL;
    }
    if (span->len > 0)
        return DC_PULL_SPAN;
    return r->plan.has_ended && r->src.pulled == r->plan.queued_bytes ? DC_PULL_END
                                                                      : DC_PULL_WAIT;
}

static void scattered_close(struct dc_stage *st)
{
    struct scattered_reader *r = (struct scattered_reader *)st;

    while (r->n_requests > 0)
        close_request(r, &r->requests[r->n_requests - 1]);
    dc_loop_timer_disarm(r->access->loop, &r->timer);
    reorder_window_done(&r->window);
    dc_memory_release(&r->memory);
    free(r);
}

static const struct dc_stage_ops scattered_ops = {
    .name = "chain runs",
    .pull = scattered_pull,
    .close = scattered_close,
};

static uint64_t count_stored_bytes(struct chain_cursor cursor)
{
    uint64_t bytes = 0;

    for (struct chain_run run; chain_take_run(&cursor, &run);)
        bytes += run.stored.end - run.stored.at;
    return bytes;
}

int chain_scattered_reader_open(const struct chain_access *access, struct chain_cursor from,
                                struct dc_source **ret, struct dc_err *err)
{
    dc_autofree struct scattered_reader *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "chain source");
    r->own = (struct dc_parallel_ranges){.max_connections = FIRST_CONNECTIONS,
                                         .part_bytes = DC_MIB,
                                         .window_bytes = 8 * DC_MIB,
                                         .account_limit = UINT64_MAX};
    r->src.st.ops = &scattered_ops;
    r->access = access;
    r->shared = access->options.parallel_ranges ? access->options.parallel_ranges : &r->own;
    r->timer.fire = on_timer;
    r->memory.account = r->shared->account;
    r->memory_limit = DC_MIN(r->shared->window_bytes, count_stored_bytes(from));
    r->tuner.connections = FIRST_CONNECTIONS;
    r->round.since_ms = dc_clock_ms();
    r->plan.cursor = from;
    set_request_size(r, 0, false);
    if (!reorder_window_init(&r->window, 0, DC_MAX(r->memory_limit, CHAIN_HEAD_READ_AHEAD)))
        return dc_fail(err, DC_NO_MEMORY, 0, "reorder buffer");
    *ret = &dc_steal(r)->src;
    return 0;
}
