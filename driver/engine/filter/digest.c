// SPDX-License-Identifier: Apache-2.0
/*
 * filter/digest.c - computes a checksum of the stream in a separate thread, without copying.
 *
 * Buffers that this stage may keep move in FIFO order: caller -> spares -> upstream -> hash
 * thread -> caller. If the upstream stage cannot keep buffers, this stage fills the oldest
 * spare with repeated pulls.
 */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "filter/digest_thread.h"
#include "filter/filter.h"
#include "filter/reread_check.h"

/* One buffer being filled, one being hashed and one waiting for delivery. */
enum { OWN_KEEPS = 3 };

/*
 * The headers of an image are within these first bytes, which may be read again after a seek.
 */
#define HEAD_MAX (8 * DC_MIB)

struct filter_digest {
    struct dc_stage st;
    struct digest_thread *digest_thread;
    struct early_reads early;
    struct dc_wakeup wakeup;
    struct dc_span *spares; /* Empty borrowed buffers, oldest first. Has `st.keeps` entries. */
    /* `held` counts all borrowed buffers: spare, upstream and in the hash thread. */
    unsigned n_spares, held;
    size_t filled; /* Bytes in the first spare buffer. See fill_spare(). */
    /* Next upstream offset, and the source's size once `end_seen` is set. */
    uint64_t next, whole;
    bool to_the_end; /* The current range extends to the end of the source. */
    /* Whether the end of the source, and of the current range, has been reached. */
    bool end_seen, up_ended;
    bool has_sought, is_suspended;
};

static void push_spare(struct filter_digest *f, const struct dc_span *span)
{
    assert(f->n_spares < f->st.keeps);
    f->spares[f->n_spares++] = *span;
}

static void pop_spare(struct filter_digest *f)
{
    memmove(f->spares, f->spares + 1, --f->n_spares * sizeof *f->spares);
}

static void on_upstream_end(struct filter_digest *f)
{
    f->up_ended = true;
    if (!f->to_the_end)
        return;
    f->end_seen = true;
    f->whole = f->next;
}

static void add_span(struct filter_digest *f, const struct dc_span *span)
{
    f->next = span->off + span->len;
    early_reads_compare(&f->early, span);
    digest_thread_add(f->digest_thread, span);
}

/*
 * Lends the oldest spare buffer upstream. Returns DC_PULL_WAIT if upstream has no data and did
 * not keep the buffer.
 */
static enum dc_pull pass_spare_up(struct filter_digest *f, struct dc_err *err)
{
    struct dc_span span = f->spares[0];
    enum dc_pull got = dc_stage_pull(f->st.up, &span, err);

    if (got == DC_PULL_WAIT && !span.buf) {
        pop_spare(f);
        return DC_PULL_SPAN;
    }
    if (got != DC_PULL_SPAN)
        return got;
    if (span.kind == DC_SPAN_ZERO && span.buf == f->spares[0].buf)
        span.buf = NULL; /* A hole does not use the buffer, so it remains the oldest spare. */
    else
        pop_spare(f);
    add_span(f, &span);
    return DC_PULL_SPAN;
}

/* Sends the first spare buffer to the hash thread, unless it is empty. */
static void queue_filled_spare(struct filter_digest *f, enum dc_span_kind kind)
{
    struct dc_span span = f->spares[0];

    if (f->filled == 0)
        return;
    span.kind = kind;
    span.off = f->next;
    span.len = f->filled;
    f->filled = 0;
    pop_spare(f);
    add_span(f, &span);
}

/*
 * Fills the first spare buffer completely, when upstream cannot keep buffers. Holes take up
 * buffer space too, because a caller that lends buffers of different sizes relies on which
 * offsets come back in each.
 */
static enum dc_pull fill_spare(struct filter_digest *f, struct dc_err *err)
{
    struct dc_span piece = {.buf = (char *)f->spares[0].buf + f->filled,
                            .cap = f->spares[0].cap - f->filled};
    enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

    if (got == DC_PULL_END)
        queue_filled_spare(f, DC_SPAN_DATA);
    if (got != DC_PULL_SPAN)
        return got;
    /* Without `whole_holes`, a source's holes fit the buffer. */
    assert(piece.len <= piece.cap);
    bool hole = piece.kind == DC_SPAN_ZERO && piece.len == f->spares[0].cap;
    if (piece.kind == DC_SPAN_ZERO && !hole)
        memset(piece.buf, 0, (size_t)piece.len);
    f->filled += (size_t)piece.len;
    if (f->filled == f->spares[0].cap)
        queue_filled_spare(f, hole ? DC_SPAN_ZERO : DC_SPAN_DATA);
    return DC_PULL_SPAN;
}

/*
 * Pulls into the spare buffers until upstream has to wait. The loop is bounded, because each
 * iteration uses buffer space or a queue slot.
 */
static enum dc_pull refill_spares(struct filter_digest *f, struct dc_err *err)
{
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && !f->up_ended && f->n_spares > 0 &&
           digest_thread_count_free_slots(f->digest_thread) > 0)
        got = f->st.up->keeps > 0 ? pass_spare_up(f, err) : fill_spare(f, err);
    if (got == DC_PULL_END)
        on_upstream_end(f);
    return got;
}

static enum dc_pull keep_buffer_and_wait(struct filter_digest *f, struct dc_span *span,
                                         struct dc_err *err)
{
    if (f->held < f->st.keeps) {
        push_spare(f, span);
        span->buf = NULL;
        f->held++;
    }
    if (refill_spares(f, err) == DC_PULL_FAIL)
        return DC_PULL_FAIL;
    if (f->up_ended && digest_thread_empty(f->digest_thread)) {
        f->held = f->n_spares = 0;
        return DC_PULL_END;
    }
    /* Hashing may have finished meanwhile. If not, the thread will signal the wakeup. */
    if (digest_thread_ready(f->digest_thread))
        dc_wakeup_signal(&f->wakeup);
    return DC_PULL_WAIT;
}

static enum dc_pull pull_async(struct filter_digest *f, struct dc_span *span,
                               struct dc_err *err)
{
    const struct dc_span *ready = digest_thread_ready(f->digest_thread);
    struct dc_span borrowed = *span, made;

    if (!ready)
        return keep_buffer_and_wait(f, span, err);
    if (digest_thread_take(f->digest_thread, &made, err) != 0)
        return DC_PULL_FAIL;
    *span = made;
    if (made.buf) {
        push_spare(f, &borrowed); /* Keep the new buffer in exchange for the one returned. */
    } else {                      /* A hole has no buffer, so return the caller's. */
        span->buf = borrowed.buf;
        span->cap = borrowed.cap;
    }
    span->keep = true;
    return refill_spares(f, err) == DC_PULL_FAIL ? DC_PULL_FAIL : DC_PULL_SPAN;
}

/* Serves a pull whose buffer may not be kept, by hashing it synchronously. */
static enum dc_pull pull_sync(struct filter_digest *f, struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got = dc_stage_pull(f->st.up, span, err);

    assert(f->held == 0);
    if (got == DC_PULL_END)
        on_upstream_end(f);
    if (got != DC_PULL_SPAN)
        return got;
    f->next = span->off + span->len;
    if (f->is_suspended)
        return early_reads_add(&f->early, span, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
    const bool is_head = !f->has_sought && span->off < HEAD_MAX;
    if (!is_head && span->off <= dc_digest_bytes(digest_thread_state(f->digest_thread)))
        early_reads_compare(&f->early, span);
    else if (early_reads_add(&f->early, span, err) != 0)
        return DC_PULL_FAIL;
    return digest_thread_hash_inline(f->digest_thread, span, err) == 0 ? DC_PULL_SPAN
                                                                       : DC_PULL_FAIL;
}

static enum dc_pull digest_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct filter_digest *f = (struct filter_digest *)st;

    span->whole_holes = false; /* Holes are hashed too, so take them one buffer at a time. */
    return span->keep ? pull_async(f, span, err) : pull_sync(f, span, err);
}

static int digest_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct filter_digest *f = (struct filter_digest *)st;

    if (dc_stage_seek(st->up, off, len, err) != 0)
        return -1;
    digest_thread_drop(f->digest_thread);
    f->held = f->n_spares = 0;
    f->filled = 0;
    f->up_ended = false;
    f->has_sought = true;
    f->next = off;
    f->to_the_end = len == UINT64_MAX;
    return 0;
}

static void digest_close(struct dc_stage *st)
{
    struct filter_digest *f = (struct filter_digest *)st;

    digest_thread_free(f->digest_thread);
    dc_wakeup_close(&f->wakeup);
    early_reads_done(&f->early);
    free(f->spares);
    free(f);
}

static const struct dc_stage_ops digest_ops = {
    .name = "digest",
    .pull = digest_pull,
    .seek = digest_seek,
    .close = digest_close,
};

int dc_filter_digest_open(struct dc_stage *up, const char *algorithm, struct dc_loop *loop,
                          struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    struct filter_digest *f = calloc(1, sizeof *f);
    unsigned keeps = OWN_KEEPS + up->keeps;

    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest");
    *f = (struct filter_digest){.st = {.ops = &digest_ops, .up = up, .keeps = keeps},
                                .spares = calloc(keeps, sizeof *f->spares),
                                .to_the_end = true};
    int rc = f->spares ? dc_wakeup_open(&f->wakeup, loop, waker, err)
                       : dc_fail(err, DC_NO_MEMORY, 0, "digest");
    if (rc == 0)
        rc = digest_thread_new(algorithm, keeps + 1, &f->wakeup, &f->digest_thread, err);
    if (rc != 0) {
        digest_close(&f->st);
        return -1;
    }
    *ret = &f->st;
    return 0;
}

static struct filter_digest *digest_of(struct dc_stage *st)
{
    assert(st->ops == &digest_ops);
    return (struct filter_digest *)st;
}

void dc_filter_digest_suspend(struct dc_stage *st)
{
    digest_of(st)->is_suspended = true;
}

bool dc_filter_digest_covers_reads(struct dc_stage *st)
{
    return !digest_of(st)->early.is_incomplete;
}

int dc_filter_digest_restart(struct dc_stage *st, struct dc_err *err)
{
    struct filter_digest *f = digest_of(st);

    assert(f->next == 0);
    f->is_suspended = false;
    early_reads_rewind(&f->early);
    return digest_thread_reset(f->digest_thread, err);
}

int dc_filter_digest_text(struct dc_stage *st, uint64_t total, char *ret, struct dc_err *err)
{
    const struct filter_digest *f = digest_of(st);
    const struct dc_digest *hashed = digest_thread_state(f->digest_thread);
    uint64_t whole = total > 0 ? total : f->whole;

    if (f->early.differs)
        return dc_fail(
            err, DC_CHANGED, 0,
            "the source has changed: it returned different bytes when a range was read again");
    if (total == 0 && !f->end_seen)
        return dc_fail(err, DC_INTERNAL, 0,
                       "a digest was requested before the end of the source");
    if (dc_digest_bytes(hashed) != whole)
        return dc_fail(err, DC_INTERNAL, 0,
                       "a digest was requested after only %" PRIu64 " of %" PRIu64
                       " bytes were read sequentially",
                       dc_digest_bytes(hashed), whole);
    return dc_digest_finish(hashed, ret, err);
}

size_t dc_filter_digest_save(struct dc_stage *st, uint8_t ret[DC_DIGEST_STATE],
                             uint64_t *ret_off)
{
    const struct dc_digest *hashed = digest_thread_state(digest_of(st)->digest_thread);

    *ret_off = dc_digest_bytes(hashed);
    return dc_digest_save(hashed, ret);
}

int dc_filter_digest_load(struct dc_stage *st, const void *state, size_t len, uint64_t *ret_off,
                          struct dc_err *err)
{
    struct filter_digest *f = digest_of(st);

    assert(st->last != DC_PULL_FAIL);
    if (digest_thread_load(f->digest_thread, state, len, err) != 0)
        return -1;
    *ret_off = dc_digest_bytes(digest_thread_state(f->digest_thread));
    return 0;
}
