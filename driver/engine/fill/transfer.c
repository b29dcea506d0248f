// SPDX-License-Identifier: Apache-2.0
/*
 * fill/transfer.c - moves data and zeros from the readers to the sink, and zeroes the rest of
 * the volume.
 */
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
#include "location/source_kinds.h"

enum {
    SPANS_PER_BATCH = 64, /* Yield to other fills on the event loop after this many spans. */
    /* Submit after this many bytes, so that writing overlaps with reading. */
    BYTES_PER_BATCH = 1 << 20,
};
/* Longer runs of zeros are split, so that progress stays visible. */
#define ZERO_RUN_MAX (4 * DC_GIB)
/*
 * This many zeros are written immediately rather than deferred, since they barely delay the
 * download.
 */
#define PROMPT_ZEROS (16 * DC_MIB)
/* Limit on pending zeros for a raw image, whose download has to wait while they are written. */
#define RAW_ZERO_RUN_MAX (64 * DC_MIB)
/*
 * Size of the first request that zeroes space after the image. The total doubles with each
 * further request until the next checkpoint.
 */
#define TAIL_PIECE_MIN (64 * DC_MIB)

enum step_result {
    STEP_MOVED,
    STEP_WAIT, /* No data yet. The source will wake the fill. */
    STEP_FULL, /* No free buffer. The next completed write wakes the fill. */
    STEP_FAIL,
};

/* --- Writing to the sink --- */

/*
 * Pads the image's last partial block with the target's existing data, which `keep_tail` must
 * preserve.
 */
static int pad_with_existing_data(struct dc_fill *f, char *buf, uint64_t off, size_t len)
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
    const struct dc_span whole = *span; /* dc_sink_put() may shorten the span. */
    uint64_t off = span->off;

    if (f->checkpoint.written.sums && span->kind == DC_SPAN_DATA)
        written_add_checksum(&f->checkpoint.written, off, span->buf, (size_t)span->len,
                             f->out.sink->block);
    if (f->checkpoint.written.n > 0 && span->kind == DC_SPAN_DATA)
        samples_take(&f->checkpoint.samples, off, span->buf, (size_t)image_bytes);
    if (dc_sink_put(f->out.sink, span, &f->err) != 0)
        return -1;
    f->out.touched = true;
    /* Each follower zeroes the space after the image by itself. */
    if (f->image.state < IMAGE_ENDED)
        sharing_put(f, &whole, image_bytes);
    if (f->checkpoint.written.n > 0)
        written_add(&f->checkpoint.written, off, image_bytes);
    return 0;
}

static int put_data(struct dc_fill *f, struct dc_span *span)
{
    uint64_t bytes = span->len;
    uint64_t len = f->out.sink->stream ? bytes : dc_align_up(bytes, f->out.sink->block);
    char *buf = span->buf;

    if (len > bytes && f->request.spec.keep_tail) {
        if (pad_with_existing_data(f, buf, span->off, (size_t)bytes) != 0) {
            dc_sink_give_back(f->out.sink, span);
            return -1;
        }
    } else {
        memset(buf + bytes, 0, (size_t)(len - bytes));
    }
    span->len = len;
    return put_span(f, span, bytes);
}

/*
 * Merges adjacent zero spans, so that a terabyte hole takes few requests instead of a million.
 */
static void accumulate_zeros(struct reader *c, uint64_t off, uint64_t len)
{
    if (c->zero_len > 0 && (c->zero_closed || c->zero_off + c->zero_len != off)) {
        assert(c->later_len == 0); /* A closed run is always written before the next pull. */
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

/*
 * Returns true if zeroing may take real I/O. A file without preallocation only gets holes,
 * which is instant.
 */
static bool may_zero_slowly(const struct dc_target *t)
{
    return t->keep_space || (t->device && !t->reads_zero);
}

static bool zeros_delay_download(const struct dc_fill *f)
{
    bool is_slow = may_zero_slowly(&f->out.target);

    for (const struct dc_fill *t = f->sharing.followers; t; t = t->sharing.next)
        is_slow = is_slow || may_zero_slowly(&t->out.target);
    return is_slow && dc_source_has_trait(&f->request.spec.source, DC_TRAIT_WEB);
}

/*
 * Returns the alignment at which holes may be split without making a thin device allocate a
 * chunk.
 */
static uint64_t get_zeroing_unit(const struct dc_target *t)
{
    return DC_MAX(t->chunk, t->zero_granule);
}

/*
 * Starts deferring zeros if they would delay the download. Seekable raw images are always
 * written in order, because they resume from the first gap.
 */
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

/* Writes or defers the reader's pending zeros. Consumes the borrowed buffer in `span`. */
static int put_pending_zeros(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    uint64_t block = f->out.sink->block, bytes = DC_MIN(c->zero_len, ZERO_RUN_MAX);
    uint64_t whole = dc_align_down(c->zero_off + bytes, block) - c->zero_off;

    span->off = c->zero_off;
    if (f->request.spec.keep_tail && whole < bytes && whole > 0)
        bytes = whole; /* The final partial block follows as a data write. */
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
        accumulate_zeros(c, c->later_off, c->later_len);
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
        return put_data(f, span);
    }
    span->kind = DC_SPAN_ZERO;
    span->len = dc_align_up(span->off + bytes, block) - span->off;
    return put_span(f, span, bytes);
}

/* --- Pulling from a reader --- */

/*
 * Returns true if an earlier run already wrote this span. A resumed stream is read from its
 * start again, and such spans are skipped.
 */
static bool is_already_written(const struct dc_fill *f, const struct dc_span *span)
{
    return f->checkpoint.resumed > 0 && f->ranges.order != READ_RANGES &&
           (!f->tables.map || f->checkpoint.rechecks) &&
           written_has(&f->checkpoint.written, span->off, span->len);
}

static enum step_result write_span(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    uint64_t end = 0;

    if (!dc_add(span->off, span->len, &end) || end > f->out.limit) {
        dc_sink_give_back(f->out.sink, span);
        (void)fill_fail_too_small(f, end, "more than ");
        return STEP_FAIL;
    }
    if (f->image.state == IMAGE_UNSIZED)
        f->image.bytes = DC_MAX(f->image.bytes, end);
    if (f->out.sink->stream && span->kind == DC_SPAN_ZERO) {
        /* Only format stages produce holes larger than the buffer. */
        assert(span->len <= span->cap);
        memset(span->buf, 0, (size_t)span->len);
        span->kind = DC_SPAN_DATA;
    }
    if (span->kind == DC_SPAN_DATA)
        c->data_end = end;
    if (span->kind == DC_SPAN_DATA && f->checkpoint.rechecks)
        written_sum_present(&f->checkpoint.written, span->off, span->buf, (size_t)span->len,
                            f->out.sink->block, &f->checkpoint.source_sum);
    bool there = is_already_written(f, span);
    if (span->kind == DC_SPAN_DATA && !there) {
        c->zero_closed = c->zero_len > 0;
        return put_data(f, span) == 0 ? STEP_MOVED : STEP_FAIL;
    }
    if (span->kind == DC_SPAN_ZERO && !there)
        accumulate_zeros(c, span->off, span->len);
    if (f->ranges.order == READ_RANGES && c->zero_len >= RAW_ZERO_RUN_MAX &&
        end % get_zeroing_unit(&f->out.target) == 0 && zeros_delay_download(f))
        c->zero_closed = true;
    dc_sink_give_back(f->out.sink, span);
    return STEP_MOVED;
}

/*
 * Clips a span to the reader's range and writes it. A stream that continues from the header
 * read does not stop at the range's end by itself.
 */
static enum step_result clip_and_write_span(struct dc_fill *f, struct reader *c,
                                            struct dc_span *span)
{
    if (c->end != OPEN_END) {
        assert(span->off == c->pos || c->has_any_order);
        if (span->len > f->image.bytes - span->off) {
            dc_sink_give_back(f->out.sink, span);
            (void)dc_fail(&f->err, DC_CORRUPT, 0,
                          "the source delivered more than its reported size of %" PRIu64
                          " bytes",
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
    return write_span(f, c, span);
}

static void keep_buffer(struct reader *c, void *buf)
{
    assert(c->n_kept < FILL_SLOTS);
    c->kept[c->n_kept++] = buf;
}

/* Records that the pipeline returned the older buffer `back` and kept `borrowed` instead. */
static void swap_kept_buffer(struct reader *c, const void *back, void *borrowed)
{
    unsigned i = 0;

    while (i < c->n_kept && c->kept[i] != back)
        i++;
    assert(i < c->n_kept);
    c->kept[i] = borrowed;
}

/*
 * Ends the image at a VHD footer. Any padding before the footer has already been written, which
 * is harmless only if it was zeros and `keep_tail` is off.
 */
static int end_at_footer(struct dc_fill *f, struct reader *c, uint64_t padding)
{
    c->end = c->pos;
    f->image.bytes = c->pos - padding;
    if (padding == 0 || (c->data_end <= dc_align_up(f->image.bytes, f->out.sink->block) &&
                         !f->request.spec.keep_tail))
        return 0;
    return dc_fail(&f->err, DC_UNSUPPORTED, 0,
                   "the source is a fixed VHD image of %" PRIu64 " bytes with %" PRIu64
                   " extra bytes before its footer, which cannot be read as a stream; use the "
                   "uncompressed image, as a file or from a server that supports ranges",
                   f->image.bytes, padding);
}

static enum step_result reader_ended(struct dc_fill *f, struct reader *c)
{
    uint64_t padding = 0;

    if (c->pipe.footer && dc_raw_found_vhd_footer(c->pipe.footer, &padding) &&
        end_at_footer(f, c, padding) != 0)
        return STEP_FAIL;
    if (f->ranges.order == READ_RANGES && c->pos < c->end && c->end != OPEN_END) {
        (void)dc_fail(&f->err, DC_CORRUPT, 0,
                      "the source ended at byte %" PRIu64 ", %" PRIu64 " were expected", c->pos,
                      f->image.bytes);
        return STEP_FAIL;
    }
    c->end = c->pos; /* reader_step() writes any pending zeros before finishing. */
    return STEP_MOVED;
}

static enum step_result reader_pull(struct dc_fill *f, struct reader *c, struct dc_span *span)
{
    void *borrowed = span->buf;

    span->keep = true;
    switch (dc_stage_pull(c->pipe.top, span, &f->err)) {
    case DC_PULL_SPAN:
        if (span->buf != borrowed)
            swap_kept_buffer(c, span->buf, borrowed);
        if (c->digest_only) {
            const int rc = dc_chunk_hashes_add(f->source.chunk_hashes, span, &f->err);

            dc_sink_give_back(f->out.sink, span);
            return rc == 0 ? STEP_MOVED : STEP_FAIL;
        }
        chain_resume_track(f);
        return clip_and_write_span(f, c, span);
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

static enum step_result reader_step(struct dc_fill *f, struct reader *c)
{
    struct dc_span span = {0};
    uint64_t off, len;

    if (c->is_finishing) {
        const enum dc_pull got = reader_finish(f, c, &f->err);

        return got == DC_PULL_END ? STEP_MOVED : got == DC_PULL_WAIT ? STEP_WAIT : STEP_FAIL;
    }
    if (c->zero_len == 0 && chain_resume_take_zeros(f, &off, &len)) {
        accumulate_zeros(c, off, len);
        c->zero_closed = true;
    }
    if (!c->zero_closed && c->pos >= c->end && c->zero_len > 0)
        c->zero_closed = true;
    if (!c->zero_closed && c->pos >= c->end)
        return reader_start_next_range(f, c, &f->err) == 0 ? STEP_MOVED : STEP_FAIL;
    if (!dc_sink_borrow(f->out.sink, &span))
        return STEP_FULL;
    if (!c->zero_closed)
        return reader_pull(f, c, &span);
    return put_pending_zeros(f, c, &span) == 0 ? STEP_MOVED : STEP_FAIL;
}

/* --- The write loop --- */

static bool is_checkpoint_due(const struct dc_fill *f)
{
    return f->sharing.yields ||
           (!f->out.sink->stream && f->out.sink->submitted > f->out.sink->durable &&
            dc_clock_ns() - f->out.synced_ns >= CHECKPOINT_NS);
}

bool fill_is_all_queued(const struct dc_fill *f)
{
    return f->image.state >= IMAGE_ENDED && f->out.tail_at >= f->out.tail_end;
}

/* Zeroes the next piece after the image, unless an earlier run did. The sink must be idle. */
static int put_tail_piece(struct dc_fill *f)
{
    const struct written_map *written = &f->checkpoint.written;
    struct dc_sink *sink = f->out.sink;
    const uint64_t off = f->out.tail_at;
    const uint64_t wanted =
        dc_align_up(off + sink->submitted - sink->durable + 1, TAIL_PIECE_MIN);
    uint64_t len = DC_MIN(wanted, f->out.tail_end) - off;
    const bool is_written = f->checkpoint.resumed > 0 && off + len <= written->size &&
                            written_get_status(written, off, &len);
    struct dc_span span = {0};

    if (is_written) {
        f->out.tail_at += len;
        return 0;
    }
    /* A follower's sink has no buffers to borrow. */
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
 * Zeroes the volume after the image. Network storage can take minutes per terabyte, so this
 * proceeds in pieces with checkpoints in between.
 */
static enum fill_state write_tail(struct dc_fill *f)
{
    if (f->image.state < IMAGE_ENDED) {
        f->image.state = IMAGE_ENDED;
        /* The last block was padded. */
        f->out.tail_at = dc_align_up(f->image.bytes, f->out.sink->block);
    }
    while (!fill_is_all_queued(f)) {
        const uint64_t before = f->out.tail_at;

        if (is_checkpoint_due(f))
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

/*
 * Queues all pending zeros, so that the checkpoint can include them. Returns false on error or
 * if no buffer is free.
 */
static bool put_all_pending_zeros(struct dc_fill *f)
{
    for (unsigned i = 0; i < f->source.n_readers; i++) {
        while (f->source.readers[i].zero_len > 0) {
            struct dc_span span = {0};

            if (!dc_sink_borrow(f->out.sink, &span) ||
                put_pending_zeros(f, &f->source.readers[i], &span) != 0)
                return false;
        }
    }
    return true;
}

static enum fill_state begin_checkpoint(struct dc_fill *f)
{
    if (put_all_pending_zeros(f))
        return FILL_DRAIN;
    return f->err.kind == DC_OK ? FILL_WRITE : FILL_ABORT;
}

static enum step_result put_deferred_zeros(struct dc_fill *f)
{
    struct dc_span span = {0};

    if (!dc_sink_borrow(f->out.sink, &span))
        return STEP_FULL;
    (void)deferred_zeros_take(&f->out.deferred, ZERO_RUN_MAX, &span.off, &span.len);
    span.kind = DC_SPAN_ZERO;
    f->out.zeroed += span.len;
    return put_span(f, &span, span.len) == 0 ? STEP_MOVED : STEP_FAIL;
}

/*
 * Advances each reader by one span. Returns STEP_WAIT only if all of them are waiting for data.
 */
static enum step_result readers_step(struct dc_fill *f)
{
    enum step_result best = STEP_WAIT;

    if (!sharing_ready(f))
        return STEP_FULL;
    if (readers_are_finished(f))
        return put_deferred_zeros(f);
    for (unsigned i = 0; i < f->source.n_readers; i++) {
        enum step_result got =
            f->source.readers[i].finished ? STEP_WAIT : reader_step(f, &f->source.readers[i]);

        if (got == STEP_FAIL || got == STEP_FULL)
            return got;
        if (got == STEP_MOVED)
            best = got;
    }
    return best;
}

enum fill_state fill_write(struct dc_fill *f)
{
    uint64_t until = f->out.sink->submitted + BYTES_PER_BATCH;

    f->sharing.starved = false;
    if (f->image.state >= IMAGE_ENDED)
        return write_tail(f);
    if (chain_resume_poll_archive(f) && checkpoint_save(f, &f->err) != 0)
        return FILL_ABORT;
    if (!readers_are_finished(f))
        dc_sink_flush_ahead(f->out.sink);
    for (int i = 0; i < SPANS_PER_BATCH && f->out.sink->submitted < until; i++) {
        if (readers_are_finished(f) && image_has_more(f))
            return FILL_READ_TABLES;
        if (readers_are_finished(f) && deferred_zeros_is_empty(&f->out.deferred))
            return write_tail(f);
        if (is_checkpoint_due(f) && !checkpoint_must_wait(f))
            return begin_checkpoint(f);
        if (f->sharing.needs_drain)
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

/* --- Verifying the target by reading it back --- */

static void on_verified(void *arg, const struct dc_err *err)
{
    struct dc_fill *f = arg;

    f->verify.readback = NULL; /* The read-back has freed itself. */
    f->verify.done = true;
    f->verify.suspects_earlier_run = f->checkpoint.needs_readback && !f->request.spec.verify &&
                                     err->kind == DC_DEVICE && err->sys == 0;
    f->verify.verified = err->kind == DC_OK ? f->verify.bytes : f->report.verified;
    if (f->err.kind == DC_OK)
        f->err = *err;
    fill_wake(f);
}

static int start_verification(struct dc_fill *f)
{
    const struct dc_readback_events ev = {.done = on_verified, .arg = f};
    struct dc_target target = f->out.target;
    struct dc_sum want;

    /* Checksums use the sink's block size, which may exceed the target's. */
    target.block = f->out.sink->block;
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
    if (f->verify.table) {
        const enum dc_pull got = table_check_compare_tree(f);

        return got == DC_PULL_WAIT  ? FILL_VERIFY
               : got == DC_PULL_END ? FILL_FINISH
                                    : FILL_ABORT;
    }
    if (f->verify.done)
        return FILL_FINISH; /* fill_run() has already handled any error. */
    if (!f->verify.readback && start_verification(f) != 0)
        return FILL_ABORT;
    return FILL_VERIFY;
}
