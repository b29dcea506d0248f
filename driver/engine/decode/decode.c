// SPDX-License-Identifier: Apache-2.0
/*
 * decode/decode.c - decompresses upstream data directly into the caller's buffers.
 *
 * Only one thread uses the codec at a time: the decoder thread while the stage keeps buffers
 * for it, and otherwise the caller's thread during a pull. When upstream has to wait, a
 * synchronous pull returns the data decompressed so far.
 */
#include "decode/decode.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "base/system/cgroup.h"
#include "decant/cleanup.h"
#include "decode/codec.h"
#include "decode/input_queue.h"
#include "net/wakeup.h"

/*
 * Limit on ignored trailing data. Like gzip -d and bzip2 -d, we skip signatures and padding,
 * which are small or all zeros. Anything larger is probably a member with a damaged header, and
 * skipping it would lose data.
 */
#define TRAILING_MAX_BYTES DC_MIB

/*
 * Byte patterns that make trailing data an error: they indicate more compressed data after
 * damage, or a DMG.
 */
static const struct signature {
    const char *bytes;
    size_t len;
    enum dc_err_kind kind;
} signatures[] = {
    {DC_DMG_TRAILER, sizeof DC_DMG_TRAILER - 1, DC_UNSUPPORTED},
    {"1AY&SY", 6, DC_CORRUPT},           /* The first block of a bzip2 stream. */
    {"\x1f\x8b\x08\0", 4, DC_CORRUPT},   /* A gzip member. */
    {"\x1f\x8b\x08\x08", 4, DC_CORRUPT}, /* A gzip member with a file name. */
    {"\x1f\x8b\x08\x04", 4, DC_CORRUPT}, /* A bgzip member. */
};

#define HOLE_ALIGNMENT (4 * DC_KIB) /* Required by `dc_span.whole_holes`. */
/*
 * Holes end at multiples of this size, where a backup's blocks begin and a restore can resume.
 */
#define HOLE_MAX_BYTES DC_GIB

struct out {
    struct dc_span span;
    size_t have;
    uint64_t hole; /* If not 0, the buffer is unused and stands for this many zeros. */
    struct dc_stream_point frame_end; /* The last boundary up to the end of this buffer. */
};

struct decode {
    struct dc_stage st;
    const struct dc_codec *codec;
    struct dc_wakeup wakeup;
    struct dc_threads thread;
    uint64_t out; /* Offset of the next byte to deliver. */
    struct dc_stream_point delivered_frame_end;
    struct dc_codec_limits limits;

    /* Owned by whichever thread is running the codec. */
    void *state; /* The codec's private state. */
    struct dc_memory_charge window;
    uint64_t used, made;  /* Offsets in the input and the output. */
    uint64_t wanted_from; /* Output before this offset is discarded. */
    /*
     * The last boundary that the codec has passed. From `made` to there, the output is zeros.
     */
    struct dc_stream_point frame_end;
    struct dc_stream_point zero_frame; /* The size of each frame in those zeros. */
    enum dc_codec_status status;
    bool holds_input;        /* The last step ended a frame, and the codec has later input. */
    uint64_t trailing_bytes; /* Trailing bytes seen, not counting leading zeros. */
    uint8_t recent[16];      /* The most recent trailing bytes. */
    bool full;               /* The last step filled the output, so the codec may have more. */

    struct input_queue input; /* Its lock also protects the fields below. */
    struct out outs[DC_DECODE_KEEPS];
    /* Index of the oldest kept buffer, number kept, and number ready for delivery. */
    unsigned outs_at, n_outs, n_done;
    bool finished; /* All input has been decompressed. */
    /* Whether the caller is waiting, and whether a free input buffer should also wake it. */
    bool owner_waits, waits_for_idle;
    bool quit;
    struct dc_err err; /* Error from the decoder thread. */
};

static int add_position_to_error(const struct decode *d, const struct dc_codec_io *io,
                                 size_t in_before, struct dc_err *err)
{
    return dc_wrap(
        err, "near byte %" PRIu64 " of the %s data, %" PRIu64 " bytes after decompression",
        d->used + (in_before - io->in_left), d->codec->stage.name, d->made);
}

static const struct signature *find_signature(struct decode *d, const uint8_t *in, size_t len)
{
    for (size_t at = 0; at < len; at++) {
        memmove(d->recent, d->recent + 1, sizeof d->recent - 1);
        d->recent[sizeof d->recent - 1] = in[at];
        for (size_t i = 0; i < DC_LEN(signatures); i++) {
            if (memcmp(d->recent + sizeof d->recent - signatures[i].len, signatures[i].bytes,
                       signatures[i].len) == 0)
                return &signatures[i];
        }
    }
    return NULL;
}

/* Skips trailing input. Fails if there is too much or if it contains a known signature. */
static enum dc_codec_status skip_trailing_data(struct decode *d, struct dc_codec_io *io,
                                               struct dc_err *err)
{
    size_t in_left = io->in_left;

    if (d->trailing_bytes > 0 || !dc_all_zero(io->in, in_left))
        d->trailing_bytes += in_left;
    const struct signature *mark =
        d->trailing_bytes > 0 ? find_signature(d, io->in, in_left) : NULL;
    io->in += in_left;
    io->in_left = 0;
    if (mark) {
        (void)dc_fail(err, mark->kind, 0, "%s",
                      mark->kind == DC_CORRUPT ? DC_CODEC_MORE_DATA : DC_DMG_REFUSAL);
        return DC_CODEC_FAIL;
    }
    if (d->trailing_bytes <= TRAILING_MAX_BYTES)
        return DC_CODEC_TRAILING;
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the compressed data is followed by more than %llu MiB of other data; get a "
                  "new copy of the file",
                  TRAILING_MAX_BYTES / DC_MIB);
    return DC_CODEC_FAIL;
}

static enum dc_codec_status run_codec(struct decode *d, struct dc_codec_io *io,
                                      struct dc_err *err)
{
    size_t in_before = io->in_left, out_before = io->out_left;
    enum dc_codec_status where =
        d->status == DC_CODEC_TRAILING ? d->status : d->codec->step(d->state, io, err);

    d->made += out_before - io->out_left;
    bool still = io->in_left == in_before && io->out_left == out_before;
    if (still && where == DC_CODEC_INSIDE && (io->last || in_before > 0)) {
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "the data ends too early; get a new copy of the file");
        where = DC_CODEC_FAIL;
    }
    if (where == DC_CODEC_TRAILING)
        where = skip_trailing_data(d, io, err);
    if (where == DC_CODEC_FAIL && !d->codec->locates_errors)
        (void)add_position_to_error(d, io, in_before, err);
    d->used += in_before - io->in_left;
    d->full = io->out_left == 0;
    return where;
}

static uint64_t count_pending_zeros(const struct decode *d)
{
    return d->frame_end.out - DC_MIN(d->frame_end.out, d->made);
}

/* Returns the last frame boundary within the output so far. */
static struct dc_stream_point find_last_frame_end(const struct decode *d)
{
    const uint64_t pending = count_pending_zeros(d);
    const uint64_t frames = pending > 0 ? (pending - 1) / d->zero_frame.out + 1 : 0;

    return (struct dc_stream_point){.in = d->frame_end.in - frames * d->zero_frame.in,
                                    .out = d->frame_end.out - frames * d->zero_frame.out};
}

static uint64_t count_unwanted_bytes(const struct decode *d)
{
    return d->wanted_from - DC_MIN(d->wanted_from, d->made);
}

static bool is_complete(const struct out *out)
{
    return out->have == out->span.cap || out->hole > 0;
}

/* Returns true if the codec has input, the end of input or pending output to process. */
static bool has_codec_work(const struct decode *d)
{
    return d->input.len > 0 || d->input.ended || d->full || d->holds_input ||
           count_pending_zeros(d) > 0;
}

/* Outputs some of the pending zeros: as a hole if the caller allows it, or else as bytes. */
static void output_zeros(struct decode *d, struct out *out)
{
    const uint64_t unwanted = count_unwanted_bytes(d), pending = count_pending_zeros(d);
    uint64_t len = dc_align_down(DC_MIN(pending, HOLE_MAX_BYTES - d->made % HOLE_MAX_BYTES),
                                 HOLE_ALIGNMENT);

    if (unwanted > 0) {
        len = DC_MIN(unwanted, pending);
    } else if (out->span.whole_holes && out->have == 0 && len > 0) {
        out->hole = len;
    } else {
        len = DC_MIN(pending, (uint64_t)(out->span.cap - out->have));
        memset((char *)out->span.buf + out->have, 0, (size_t)len);
        out->have += (size_t)len;
    }
    d->made += len;
}

/* Passes the oldest input to the codec. Returns the number of bytes that it has taken. */
static size_t output_data(struct decode *d, struct out *out, const struct input_queue_piece *p,
                          bool is_last, struct dc_err *err)
{
    /* The libraries do pointer arithmetic even on empty input, so avoid NULL. */
    static const uint8_t nothing[1];
    struct dc_codec_io io = {.in = p ? p->data + p->used : nothing,
                             .in_left = p ? p->len - p->used : 0,
                             .out = (uint8_t *)out->span.buf + out->have,
                             .out_left = out->span.cap - out->have,
                             .last = is_last,
                             .accepts_zeros = true};
    const uint64_t unwanted = count_unwanted_bytes(d);
    const size_t before = io.in_left;

    if (unwanted > 0)
        io.out_left = (size_t)DC_MIN(unwanted, (uint64_t)io.out_left);
    d->status = run_codec(d, &io, err);
    if (unwanted == 0)
        out->have = out->span.cap - io.out_left;
    d->holds_input = d->status == DC_CODEC_BETWEEN && io.held_input > 0;
    if (d->status == DC_CODEC_BETWEEN) {
        d->frame_end.in = d->used - io.held_input;
        d->frame_end.out = d->made + io.zeros.frames * io.zeros.frame.out;
        d->zero_frame = io.zeros.frame;
    }
    return before - io.in_left;
}

/*
 * Produces some output. Call with the lock held, which is released meanwhile. Returns true if
 * an input buffer became free.
 */
static bool unpack_step(struct decode *d, struct out *out, struct dc_err *err)
{
    const struct input_queue_piece *p = input_queue_front(&d->input);
    const bool is_last = input_queue_is_last(&d->input), has_zeros = count_pending_zeros(d) > 0;
    size_t used = 0;

    d->finished = !p && d->input.ended && !d->full && !d->holds_input && !has_zeros &&
                  (d->status == DC_CODEC_BETWEEN || d->status == DC_CODEC_TRAILING);
    if (d->finished)
        return false;
    dc_monitor_unlock(&d->input.monitor);
    if (has_zeros)
        output_zeros(d, out);
    else
        used = output_data(d, out, p, is_last, err);
    dc_monitor_lock(&d->input.monitor);
    out->frame_end = find_last_frame_end(d);
    return p && input_queue_consume(&d->input, used);
}

static struct out *get_output_buffer(struct decode *d, unsigned i)
{
    return &d->outs[(d->outs_at + i) % DC_DECODE_KEEPS];
}

/*
 * Decompresses into the kept buffers until there is nothing to do. Runs in the decoder thread,
 * with the lock held.
 */
static void fill_output_buffers(struct decode *d)
{
    while (!d->quit && !d->finished && d->err.kind == DC_OK && d->n_done < d->n_outs &&
           has_codec_work(d)) {
        struct out *out = get_output_buffer(d, d->n_done);
        struct dc_err err = {0};
        bool idle = unpack_step(d, out, &err);
        bool done = is_complete(out) || (d->finished && out->have > 0);

        d->err = err;
        d->n_done += done;
        if (d->owner_waits &&
            (done || d->finished || err.kind != DC_OK || (idle && d->waits_for_idle))) {
            d->owner_waits = false;
            dc_wakeup_signal(&d->wakeup);
        }
    }
}

static void run_decoder(void *arg, unsigned index)
{
    struct decode *d = arg;

    (void)index;
    dc_monitor_lock(&d->input.monitor);
    while (!d->quit) {
        fill_output_buffers(d);
        if (!d->quit)
            dc_monitor_wait(&d->input.monitor);
    }
    dc_monitor_unlock(&d->input.monitor);
}

static void emit_span(struct decode *d, struct dc_span *span, const struct out *out)
{
    span->kind = out->hole > 0 ? DC_SPAN_ZERO : DC_SPAN_DATA;
    span->off = d->out;
    span->len = out->hole + out->have;
    d->out += span->len;
    d->delivered_frame_end = out->frame_end;
}

/*
 * Keeps the caller's buffer for output, or returns false if the queue is full. The lock must be
 * held.
 */
static bool keep_output_buffer(struct decode *d, const struct dc_span *span)
{
    if (d->n_outs == DC_DECODE_KEEPS)
        return false;
    *get_output_buffer(d, d->n_outs++) = (struct out){.span = *span};
    dc_monitor_wake_one(&d->input.monitor);
    return true;
}

/*
 * Returns the oldest filled buffer in exchange for the caller's, or the stage's status if none
 * is ready. The lock must be held.
 */
static enum dc_pull return_unpacked(struct decode *d, struct dc_span *span, bool kept,
                                    struct dc_err *err)
{
    if (d->n_done > 0) {
        const struct dc_span borrowed = *span;
        const struct out *oldest = get_output_buffer(d, 0);

        *span = oldest->span;
        emit_span(d, span, oldest);
        d->outs_at = (d->outs_at + 1) % DC_DECODE_KEEPS;
        d->n_outs--;
        d->n_done--;
        if (!kept)
            (void)keep_output_buffer(d, &borrowed);
        return DC_PULL_SPAN;
    }
    if (d->err.kind != DC_OK) {
        *err = d->err;
        return DC_PULL_FAIL;
    }
    if (d->finished)
        return DC_PULL_END;
    if (kept)
        span->buf = NULL;
    return DC_PULL_WAIT;
}

static enum dc_pull pull_async(struct decode *d, struct dc_span *span, struct dc_err *err)
{
    dc_monitor_lock(&d->input.monitor);
    bool kept = keep_output_buffer(d, span);
    dc_monitor_unlock(&d->input.monitor);

    enum dc_pull fed = input_queue_fill(&d->input, err);
    if (fed == DC_PULL_FAIL)
        return DC_PULL_FAIL;

    dc_monitor_lock(&d->input.monitor);
    enum dc_pull got = return_unpacked(d, span, kept, err);
    d->waits_for_idle = fed == DC_PULL_SPAN;
    d->owner_waits = got == DC_PULL_WAIT;
    /* The thread has freed an input buffer in the meantime. */
    if (d->owner_waits && d->waits_for_idle && d->input.n_idle > 0)
        dc_wakeup_signal(&d->wakeup);
    dc_monitor_unlock(&d->input.monitor);
    return got;
}

/* Decompresses the queued input synchronously. The lock must be held. */
static void decompress_queued_input(struct decode *d, struct out *out, struct dc_err *err)
{
    while (!is_complete(out) && !d->finished && err->kind == DC_OK && has_codec_work(d))
        (void)unpack_step(d, out, err);
}

static enum dc_pull pull_sync(struct decode *d, struct dc_span *span, struct dc_err *err)
{
    struct out out = {.span = *span};
    enum dc_pull fed = DC_PULL_SPAN;

    assert(d->n_outs == 0); /* Without kept buffers, the thread does not touch the codec. */
    while (fed == DC_PULL_SPAN && !is_complete(&out) && err->kind == DC_OK && !d->finished) {
        dc_monitor_lock(&d->input.monitor);
        decompress_queued_input(d, &out, err);
        dc_monitor_unlock(&d->input.monitor);
        if (!is_complete(&out) && err->kind == DC_OK && !d->finished && !d->input.ended)
            fed = input_queue_fill(&d->input, err);
        if (fed == DC_PULL_END)
            fed = DC_PULL_SPAN; /* The codec must still confirm that its data is complete. */
    }
    if (err->kind != DC_OK)
        return DC_PULL_FAIL;
    if (out.have == 0 && out.hole == 0)
        return d->finished ? DC_PULL_END : DC_PULL_WAIT;
    emit_span(d, span, &out);
    return DC_PULL_SPAN;
}

enum dc_pull dc_decode_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct decode *d = (struct decode *)st;

    return span->keep ? pull_async(d, span, err) : pull_sync(d, span, err);
}

struct dc_stream_point dc_decode_get_last_frame_end(const struct dc_stage *st)
{
    return ((const struct decode *)st)->delivered_frame_end;
}

int dc_decode_resume(struct dc_stage *st, struct dc_stream_position to, struct dc_err *err)
{
    struct decode *d = (struct decode *)st;

    assert(d->n_outs == 0 && to.point.out <= to.at);
    if (dc_stage_seek(st->up, to.point.in, UINT64_MAX, err) != 0)
        return -1;
    dc_monitor_lock(&d->input.monitor);
    input_queue_reset(&d->input);
    d->used = to.point.in;
    d->made = to.point.out;
    d->out = d->wanted_from = to.at;
    d->frame_end = d->delivered_frame_end = to.point;
    d->status = DC_CODEC_INSIDE;
    d->full = d->finished = d->holds_input = false;
    dc_monitor_unlock(&d->input.monitor);
    st->last = DC_PULL_WAIT;
    d->codec->close(dc_steal(d->state));
    return d->codec->open(&d->limits, &d->state, err);
}

void dc_decode_close(struct dc_stage *st)
{
    struct decode *d = (struct decode *)st;

    if (d->thread.n > 0) {
        dc_monitor_lock(&d->input.monitor);
        d->quit = true;
        dc_monitor_wake_one(&d->input.monitor);
        dc_monitor_unlock(&d->input.monitor);
        dc_threads_join(&d->thread); /* Quick, since a codec step takes milliseconds. */
    }
    dc_wakeup_close(&d->wakeup);
    d->codec->close(d->state);
    dc_memory_release(&d->window);
    input_queue_done(&d->input);
    free(d);
}

static const struct {
    const char *format;
    const struct dc_codec *codec;
} codecs[] = {
    {"gzip", &dc_codec_gzip},
    {"zstd", &dc_codec_zstd},
    {"xz", &dc_codec_xz},
    {"bzip2", &dc_codec_bzip2},
    /* Has no magic, and is only selected by a zip header. */
    {"deflate64", &dc_codec_deflate64},
};

const struct dc_codec *dc_decode_find(const char *format)
{
    for (size_t i = 0; i < DC_LEN(codecs); i++) {
        if (strcmp(codecs[i].format, format) == 0)
            return codecs[i].codec;
    }
    return NULL;
}

static void decode_close_at(struct decode **d)
{
    if (*d)
        dc_decode_close(&(*d)->st);
}

int dc_decode_open(struct dc_stage *up, const struct dc_codec *codec,
                   const struct dc_decode_options *options, struct dc_stage **ret,
                   struct dc_err *err)
{
    DC_AUTO(decode_close_at) struct decode *d = calloc(1, sizeof *d);
    uint64_t taken = 0;

    if (!d)
        return dc_fail(err, DC_NO_MEMORY, 0, "decoder");
    d->st = (struct dc_stage){.ops = &codec->stage, .up = up, .keeps = DC_DECODE_KEEPS};
    d->codec = codec;
    d->window.account = options->account;
    if (dc_wakeup_open(&d->wakeup, options->loop, options->waker, err) != 0 ||
        input_queue_init(&d->input, up, options->memory_bytes, &taken, err) != 0)
        return -1;
    uint64_t memory = options->memory_bytes - DC_MIN(options->memory_bytes, taken);
    d->limits = (struct dc_codec_limits){
        .memory = memory,
        .max_memory = DC_MAX(memory, options->history_bytes),
        .parallel = DC_MAX(memory, options->parallel_bytes),
        .threads = options->threads > 0 ? options->threads : dc_count_processors(),
        .window = &d->window,
        .argument = options->argument};
    if (codec->open(&d->limits, &d->state, err) != 0)
        return -1;
    d->thread = (struct dc_threads){.run = run_decoder, .arg = d};
    int rc = dc_threads_start(&d->thread, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "start a thread for the decoder");
    *ret = &dc_steal(d)->st;
    return 0;
}
