// SPDX-License-Identifier: Apache-2.0
/* fill/transfer.c - from the readers to the sink: spans, zeros, edges and the tail. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "fill/readers.h"
#include "fill/state.h"
#include "fill/steps.h"
#include "format/format.h"
#include "location/kinds.h"

enum {
    SPANS_A_TURN = 64,      /* then the other fills of the loop have their turn */
    BYTES_A_TURN = 1 << 20, /* the target is given these while the next ones are read */
};
/* A run of zeros this long is put, and no longer one at once, so that progress shows it. */
#define ZERO_RUN_MAX (4 * DC_GIB)
/* So many zeros are not deferred, because they do not hold up a download for long. */
#define PROMPT_ZEROS (16 * DC_MIB)
/* The download of a raw image waits for its zeros, so it gathers only so many. */
#define RAW_ZERO_RUN_MAX (64 * DC_MIB)
/* The first zeros behind the image after a checkpoint. Each further piece doubles the sum. */
#define TAIL_PIECE_LEAST (64 * DC_MIB)
/* What a crash loses, and how far "durable" lags behind. */
#define CHECKPOINT_NS (1 * DC_NS_PER_S)

enum step {
    STEP_MOVED,
    STEP_WAIT, /* no bytes: the source's waker runs us again                   */
    STEP_FULL, /* no buffer: the next completion runs us again                 */
    STEP_FAIL,
};

/* --- To the sink --- */

/* What stands behind an image that ends within a block is not ours when the tail is kept. */
static int read_edge(struct dc_fill *f, char *buf, uint64_t off, size_t len)
{
    size_t block = f->out.sink->block, from = len & (block - 1);
    void *old = NULL;

    if (posix_memalign(&old, 4096, block) != 0)
        return dc_fail(&f->err, DC_NO_MEMORY, 0, "edge of the image");
    dc_autofree void *mine = old;
    ssize_t n = pread(f->out.target.fd, mine, block, (off_t)(off + len - from));
    if (n != (ssize_t)block)
        return dc_fail(&f->err, DC_DEVICE, n < 0 ? errno : 0, "read the block at %" PRIu64,
                       off + len - from);
    memcpy(buf + len, (char *)mine + from, block - from);
    return 0;
}

static int put_span(struct dc_fill *f, struct dc_span *span, uint64_t image_bytes)
{
    const struct dc_span whole = *span; /* putting it may cut it */
    uint64_t off = span->off;

    if (f->checkpoint.written.sums && span->kind == DC_SPAN_DATA)
        written_sum(&f->checkpoint.written, off, span->buf, (size_t)span->len,
                    f->out.sink->block);
    if (f->checkpoint.written.n > 0 && span->kind == DC_SPAN_DATA)
        samples_take(&f->checkpoint.samples, off, span->buf, (size_t)image_bytes);
    if (dc_sink_put(f->out.sink, span, &f->err) != 0)
        return -1;
    f->out.touched = true;
    if (f->image.state < IMAGE_ENDED) /* the tail is each one's own */
        sharing_put(f, &whole, image_bytes);
    if (f->checkpoint.written.n > 0)
        written_add(&f->checkpoint.written, off, image_bytes);
    return 0;
}

static int data_put(struct dc_fill *f, struct dc_span *span)
{
    uint64_t bytes = span->len;
    uint64_t len = f->out.sink->stream ? bytes : dc_align_up(bytes, f->out.sink->block);
    char *buf = span->buf;

    if (len > bytes && f->request.spec.keep_tail) {
        if (read_edge(f, buf, span->off, (size_t)bytes) != 0) {
            dc_sink_give_back(f->out.sink, span);
            return -1;
        }
    } else {
        memset(buf + bytes, 0, (size_t)(len - bytes));
    }
    span->len = len;
    return put_span(f, span, bytes);
}

/* Zeros are gathered over many spans: a hole of a terabyte is few requests, not a million. */
static void zero_add(struct reader *c, uint64_t off, uint64_t len)
{
    if (c->zero_len > 0 && (c->zero_closed || c->zero_off + c->zero_len != off)) {
        assert(c->later_len == 0); /* what is closed is put before the next pull */
        c->zero_closed = true;
        c->later_off = off;
        c->later_len = len;
        return;
    }
    if (c->zero_len == 0)
        c->zero_off = off;
    c->zero_len += len;
    c->zero_closed = c->zero_len >= ZERO_RUN_MAX;
}

/* A file without preallocation only gets holes, which takes no time. */
static bool may_zero_slowly(const struct dc_target *t)
{
    return t->keep_space || (t->device && !t->reads_zero);
}

static bool zeros_delay_download(const struct dc_fill *f)
{
    bool is_slow = may_zero_slowly(&f->out.target);

    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next)
        is_slow = is_slow || may_zero_slowly(&t->out.target);
    return is_slow && dc_source_has(&f->request.spec.source, DC_TRAIT_WEB);
}

/* A hole that is split elsewhere makes a thin device allocate a chunk. */
static uint64_t get_zeroing_unit(const struct dc_target *t)
{
    return DC_MAX(t->chunk, t->zero_granule);
}

/* A raw image is written in order, because it resumes from its first gap. */
static int prepare_deferral(struct dc_fill *f, uint64_t bytes)
{
    if (f->out.deferred.bits || f->ranges.order == READ_RANGES ||
        f->out.zeroed + bytes <= PROMPT_ZEROS || !zeros_delay_download(f))
        return 0;
    const uint64_t size = f->image.state >= IMAGE_SIZED ? f->image.bytes
                          : f->out.target.device        ? f->out.target.size
                                                        : WRITTEN_UNSIZED;
    uint64_t granule = get_zeroing_unit(&f->out.target);
    while (f->checkpoint.written.n > 0 && granule % f->checkpoint.written.granule != 0)
        granule *= 2;
    return deferred_zeros_open(size, granule, &f->out.deferred, &f->err);
}

/* Give a reader's gathered zeros to the sink, in a buffer that is not needed for data. */
static int zero_put(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    uint64_t block = f->out.sink->block, bytes = DC_MIN(c->zero_len, ZERO_RUN_MAX);
    uint64_t whole = dc_align_down(c->zero_off + bytes, block) - c->zero_off;

    span->off = c->zero_off;
    if (f->request.spec.keep_tail && whole < bytes && whole > 0)
        bytes = whole; /* the edge comes next, as data */
    if (prepare_deferral(f, bytes) != 0) {
        dc_sink_give_back(f->out.sink, span);
        return -1;
    }
    const bool is_deferred =
        f->out.deferred.bits && deferred_zeros_add(&f->out.deferred, c->zero_off, &bytes);
    c->zero_off += bytes;
    c->zero_len -= bytes;
    c->zero_closed = c->zero_len > 0;
    if (c->zero_len == 0 && c->later_len > 0) {
        zero_add(c, c->later_off, c->later_len);
        c->later_len = 0;
    }
    if (is_deferred) {
        dc_sink_give_back(f->out.sink, span);
        return 0;
    }
    f->out.zeroed += bytes;
    span->len = bytes;
    if (f->request.spec.keep_tail && whole == 0) {
        memset(span->buf, 0, (size_t)bytes);
        span->kind = DC_SPAN_DATA;
        return data_put(f, span);
    }
    span->kind = DC_SPAN_ZERO;
    span->len = dc_align_up(span->off + bytes, block) - span->off;
    return put_span(f, span, bytes);
}

/* --- From a reader --- */

/* Streams are read from their start again: what an earlier run has written passes by. */
static bool is_there(const struct dc_fill *f, const struct dc_span *span)
{
    return f->checkpoint.resumed > 0 && f->ranges.order != READ_RANGES &&
           (!f->tables.map || f->checkpoint.rechecks) &&
           written_has(&f->checkpoint.written, span->off, span->len);
}

static enum step take_span(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    uint64_t end = 0;

    if (!dc_add(span->off, span->len, &end) || end > f->out.limit) {
        dc_sink_give_back(f->out.sink, span);
        (void)fill_too_small(f, end, "more than ");
        return STEP_FAIL;
    }
    if (f->image.state == IMAGE_UNSIZED)
        f->image.bytes = DC_MAX(f->image.bytes, end);
    if (f->out.sink->stream && span->kind == DC_SPAN_ZERO) {
        assert(span->len <= span->cap); /* of a source: only formats know longer ones */
        memset(span->buf, 0, (size_t)span->len);
        span->kind = DC_SPAN_DATA;
    }
    if (span->kind == DC_SPAN_DATA)
        c->data_end = end;
    if (span->kind == DC_SPAN_DATA && f->checkpoint.rechecks)
        written_sum_present(&f->checkpoint.written, span->off, span->buf, (size_t)span->len,
                            f->out.sink->block, &f->checkpoint.source_sum);
    bool there = is_there(f, span);
    if (span->kind == DC_SPAN_DATA && !there) {
        c->zero_closed = c->zero_len > 0;
        return data_put(f, span) == 0 ? STEP_MOVED : STEP_FAIL;
    }
    if (span->kind == DC_SPAN_ZERO && !there)
        zero_add(c, span->off, span->len);
    if (f->ranges.order == READ_RANGES && c->zero_len >= RAW_ZERO_RUN_MAX &&
        end % get_zeroing_unit(&f->out.target) == 0 && zeros_delay_download(f))
        c->zero_closed = true;
    dc_sink_give_back(f->out.sink, span);
    return STEP_MOVED;
}

/* A source that has read on from the head of the image is cut at the end of the range. */
static enum step take_range(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    if (c->end != OPEN_END) {
        assert(span->off == c->pos);
        if (span->len > f->image.bytes - span->off) {
            dc_sink_give_back(f->out.sink, span);
            (void)dc_fail(&f->err, DC_CORRUPT, 0,
                          "the source brings more than the %" PRIu64 " bytes that it announced",
                          f->image.bytes);
            return STEP_FAIL;
        }
        if (span->off >= c->end) {
            dc_sink_give_back(f->out.sink, span);
            return STEP_MOVED;
        }
        span->len = DC_MIN(span->len, c->end - span->off);
    }
    c->pos = span->off + span->len;
    return take_span(f, c, span);
}

static void keep_buffer(struct reader *c, void *buf)
{
    assert(c->n_kept < FILL_SLOTS);
    c->kept[c->n_kept++] = buf;
}

/* Another buffer has come back than was borrowed: the oldest one that was kept. */
static void swap_kept_buffer(struct reader *c, const void *back, void *borrowed)
{
    unsigned i = 0;

    while (i < c->n_kept && c->kept[i] != back)
        i++;
    assert(i < c->n_kept);
    c->kept[i] = borrowed;
}

/* What was expected after the disk is the footer. Padding before that has been written: as zeros, it does no harm. */
static int end_at_footer(struct dc_fill *f, struct reader *c, uint64_t padding)
{
    c->end = c->pos;
    f->image.bytes = c->pos - padding;
    if (padding == 0 || (c->data_end <= dc_align_up(f->image.bytes, f->out.sink->block) &&
                         !f->request.spec.keep_tail))
        return 0;
    return dc_fail(&f->err, DC_UNSUPPORTED, 0,
                   "the source is a fixed VHD image of %" PRIu64 " bytes with %" PRIu64
                   " more before its footer, which a stream shows too late; give it unpacked, "
                   "as a file or from a server that supports ranges",
                   f->image.bytes, padding);
}

static enum step reader_ended(struct dc_fill *f, struct reader *c)
{
    uint64_t padding = 0;

    if (c->pipe.footer && dc_raw_end_has_footer(c->pipe.footer, &padding) &&
        end_at_footer(f, c, padding) != 0)
        return STEP_FAIL;
    if (f->ranges.order == READ_RANGES && c->pos < c->end && c->end != OPEN_END) {
        (void)dc_fail(&f->err, DC_CORRUPT, 0,
                      "the source ended at byte %" PRIu64 ", %" PRIu64 " were expected", c->pos,
                      f->image.bytes);
        return STEP_FAIL;
    }
    c->end = c->pos; /* its last zeros are put first, then it is over */
    return STEP_MOVED;
}

static enum step reader_pull(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    void *borrowed = span->buf;

    span->keep = true;
    switch (dc_stage_pull(c->pipe.top, span, &f->err)) {
    case DC_PULL_SPAN:
        if (span->buf != borrowed)
            swap_kept_buffer(c, span->buf, borrowed);
        if (c->aside) {
            const int rc = dc_chunk_hashes_add(f->source.chunk_hashes, span, &f->err);

            dc_sink_give_back(f->out.sink, span);
            return rc == 0 ? STEP_MOVED : STEP_FAIL;
        }
        return take_range(f, c, span);
    case DC_PULL_WAIT:
        if (!span->buf) {
            keep_buffer(c, borrowed);
            return STEP_MOVED;
        }
        dc_sink_give_back(f->out.sink, span);
        return STEP_WAIT;
    case DC_PULL_END:
        dc_sink_give_back(f->out.sink, span);
        return reader_ended(f, c);
    case DC_PULL_FAIL:
        break;
    }
    dc_sink_give_back(f->out.sink, span);
    return STEP_FAIL;
}

static enum step reader_step(struct dc_fill *f, struct reader *c)
{
    struct dc_span span = {0};

    if (!c->zero_closed && c->pos >= c->end && c->zero_len > 0)
        c->zero_closed = true;
    if (!c->zero_closed && c->pos >= c->end)
        return reader_next(f, c, &f->err) == 0 ? STEP_MOVED : STEP_FAIL;
    if (!dc_sink_borrow(f->out.sink, &span))
        return STEP_FULL;
    if (!c->zero_closed)
        return reader_pull(f, c, &span);
    return zero_put(f, c, &span) == 0 ? STEP_MOVED : STEP_FAIL;
}

/* --- All of them --- */

static bool checkpoint_due(const struct dc_fill *f)
{
    return f->sharing.yields ||
           (!f->out.sink->stream && f->out.sink->submitted > f->out.sink->durable &&
            dc_clock_ns() - f->out.synced_ns >= CHECKPOINT_NS);
}

bool fill_is_all_put(const struct dc_fill *f)
{
    return f->image.state >= IMAGE_ENDED && f->out.tail_at >= f->out.tail_end;
}

/* The next zeros behind the image, unless an earlier run has written them. The sink is idle. */
static int put_tail_piece(struct dc_fill *f)
{
    const struct written_map *written = &f->checkpoint.written;
    struct dc_sink *sink = f->out.sink;
    const uint64_t off = f->out.tail_at;
    const uint64_t wanted =
        dc_align_up(off + sink->submitted - sink->durable + 1, TAIL_PIECE_LEAST);
    uint64_t len = DC_MIN(wanted, f->out.tail_end) - off;
    const bool is_written = f->checkpoint.resumed > 0 && off + len <= written->size &&
                            written_alike(written, off, &len);
    struct dc_span span = {0};

    if (is_written) {
        f->out.tail_at += len;
        return 0;
    }
    /* The sink of a fill that has followed another one has no buffers of its own. */
    if (f->sharing.role != SHARING_FOLLOWS && !dc_sink_borrow(sink, &span))
        return 0;
    f->out.tail_at += len;
    f->out.zeroed += len;
    span.kind = DC_SPAN_ZERO;
    span.off = off;
    span.len = dc_align_up(len, sink->block);
    return put_span(f, &span, len);
}

/*
 * What the volume has behind the image reads as zeros. Network storage takes minutes for a
 * terabyte of them, so they go piece by piece, with checkpoints between.
 */
static enum fill_state write_tail(struct dc_fill *f)
{
    if (f->image.state < IMAGE_ENDED) {
        f->image.state = IMAGE_ENDED;
        f->out.tail_at =
            dc_align_up(f->image.bytes, f->out.sink->block); /* the last block was padded */
    }
    while (!fill_is_all_put(f)) {
        const uint64_t before = f->out.tail_at;

        if (checkpoint_due(f))
            return FILL_DRAIN;
        if (f->out.sink->in_flight == 0 && put_tail_piece(f) != 0)
            return FILL_ABORT;
        f->sharing.starved = f->out.tail_at == before;
        if (f->sharing.starved)
            return FILL_WRITE;
    }
    dc_sink_end(f->out.sink);
    return FILL_DRAIN;
}

/* What has been gathered would not be in the journal. False: for want of a buffer, or failed. */
static bool zeros_put(struct dc_fill *f)
{
    for (unsigned i = 0; i < f->source.n_readers; i++) {
        while (f->source.readers[i].zero_len > 0) {
            struct dc_span span = {0};

            if (!dc_sink_borrow(f->out.sink, &span) ||
                zero_put(f, &f->source.readers[i], &span) != 0)
                return false;
        }
    }
    return true;
}

static enum step put_deferred_zeros(struct dc_fill *f)
{
    struct dc_span span = {0};

    if (!dc_sink_borrow(f->out.sink, &span))
        return STEP_FULL;
    (void)deferred_zeros_take(&f->out.deferred, ZERO_RUN_MAX, &span.off, &span.len);
    span.kind = DC_SPAN_ZERO;
    f->out.zeroed += span.len;
    return put_span(f, &span, span.len) == 0 ? STEP_MOVED : STEP_FAIL;
}

/* Each reader that can moves one span; the best of what they answer. */
static enum step readers_step(struct dc_fill *f)
{
    enum step best = STEP_WAIT;

    if (!sharing_ready(f))
        return STEP_FULL;
    if (readers_over(f))
        return put_deferred_zeros(f);
    for (unsigned i = 0; i < f->source.n_readers; i++) {
        enum step got =
            f->source.readers[i].over ? STEP_WAIT : reader_step(f, &f->source.readers[i]);

        if (got == STEP_FAIL || got == STEP_FULL)
            return got;
        if (got == STEP_MOVED)
            best = got;
    }
    return best;
}

enum fill_state fill_write(struct dc_fill *f)
{
    uint64_t until = f->out.sink->submitted + BYTES_A_TURN;

    f->sharing.starved = false;
    if (f->image.state >= IMAGE_ENDED)
        return write_tail(f);
    if (!readers_over(f))
        dc_sink_flush_ahead(f->out.sink);
    for (int i = 0; i < SPANS_A_TURN && f->out.sink->submitted < until; i++) {
        if (readers_over(f) && image_has_more(f))
            return FILL_READ_TABLES;
        if (readers_over(f) && deferred_zeros_is_empty(&f->out.deferred))
            return write_tail(f);
        if (checkpoint_due(f) && !checkpoint_must_wait(f))
            return zeros_put(f) ? FILL_DRAIN : f->err.kind == DC_OK ? FILL_WRITE : FILL_ABORT;
        if (f->sharing.unsettled)
            return FILL_SETTLE;
        switch (readers_step(f)) {
        case STEP_MOVED:
            break;
        case STEP_WAIT:
            return FILL_WRITE;
        case STEP_FULL:
            f->sharing.starved = true;
            return FILL_WRITE;
        case STEP_FAIL:
            return FILL_ABORT;
        }
    }
    fill_wake(f);
    return FILL_WRITE;
}

/* --- Read back what was written: the target's word against what was put --- */

static void on_verified(void *arg, const struct dc_err *err)
{
    struct dc_fill *f = arg;

    f->verify.readback = NULL; /* it has freed itself */
    f->verify.done = true;
    f->verify.doubts = f->checkpoint.proves && !f->request.spec.verify &&
                       err->kind == DC_DEVICE && err->sys == 0;
    f->verify.verified = err->kind == DC_OK ? f->verify.bytes : f->report.verified;
    if (f->err.kind == DC_OK)
        f->err = *err;
    fill_wake(f);
}

static int verify_start(struct dc_fill *f)
{
    const struct dc_readback_events ev = {.done = on_verified, .arg = f};
    struct dc_target target = f->out.target;
    struct dc_sum want;

    target.block =
        f->out.sink->block; /* sums are of these: they may be larger than the target's */
    f->verify.bytes = dc_align_up(f->image.bytes, f->out.sink->block);
    f->verify.bytes = DC_MIN(f->verify.bytes, f->out.target.size);
    if (f->request.spec.verify && f->out.target.device)
        f->verify.bytes = DC_MAX(f->verify.bytes, f->out.tail_end);
    written_sum_all(&f->checkpoint.written, &want);
    return dc_readback_start(f->loop, &target, f->verify.bytes, f->source.unpack_bytes, &want,
                             &ev, &f->verify.readback, &f->err);
}

enum fill_state fill_verify(struct dc_fill *f)
{
    if (f->verify.done)
        return FILL_FINISH; /* a failure has been taken care of before */
    if (!f->verify.readback && verify_start(f) != 0)
        return FILL_ABORT;
    return FILL_VERIFY;
}
