// SPDX-License-Identifier: Apache-2.0
/* decode/zstd.c - decompresses any number of zstd frames and skippable frames (RFC 8878). */
#include <stdlib.h>
#include <string.h>

#include <zstd.h>
#include <zstd_errors.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/zstd_parallel.h"

/*
 * Memory besides the window: tables, and one input and output block. See "Memory" in the zstd
 * manual.
 */
#define DECODER_OVERHEAD (512 * DC_KIB)
#define WINDOW_LOG_MIN   10

/* The magic plus the largest frame header (RFC 8878, section 3.1.1.1). */
enum { HEADER_MAX = 18 };

struct zstd {
    ZSTD_DStream *z;
    struct dc_codec_limits limits;
    uint64_t frames; /* Frames completed. */
    /* Start of the current frame, kept to determine its window size. */
    uint8_t head[HEADER_MAX];
    size_t head_len;
    bool inside; /* A frame is being decompressed. */
    struct zero_frames zero_frames;

    /* Threads take over after a small frame, until they meet one that is too large. */
    enum { THREADS_UNTRIED, THREADS_RUNNING, THREADS_ENDED } threads;
    struct zstd_parallel *parallel;
    /* Input that the threads have taken and declined, which is decompressed first. */
    const uint8_t *declined;
    size_t declined_len;
};

static int zstd_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    int log = WINDOW_LOG_MIN;

    if (room->max_memory < DECODER_OVERHEAD + (1u << WINDOW_LOG_MIN))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "zstd needs %llu bytes of memory, but only %llu are available; " DC_MORE_MEMORY,
            DECODER_OVERHEAD + (1u << WINDOW_LOG_MIN), (unsigned long long)room->max_memory);
    while (log < ZSTD_dParam_getBounds(ZSTD_d_windowLogMax).upperBound &&
           (1ull << log) < room->max_memory - DECODER_OVERHEAD)
        log++; /* Round up to a power of two. stream_frame() enforces the exact limit. */

    struct zstd *z = calloc(1, sizeof *z);
    if (!z)
        return dc_fail(err, DC_NO_MEMORY, 0, "zstd decoder");
    *z = (struct zstd){.z = ZSTD_createDStream(), .limits = *room};
    if (!z->z || ZSTD_isError(ZSTD_DCtx_setParameter(z->z, ZSTD_d_windowLogMax, log))) {
        ZSTD_freeDStream(z->z);
        free(z);
        return dc_fail(err, DC_NO_MEMORY, 0, "zstd decoder");
    }
    *ret = z;
    return 0;
}

static uint64_t read_le(const uint8_t *p, size_t len)
{
    uint64_t n = 0;

    while (len > 0)
        n = n << 8 | p[--len];
    return n;
}

/*
 * Returns a frame's window size (RFC 8878, section 3.1.1.1), or 0 if the header is incomplete.
 */
static uint64_t parse_window_size(const uint8_t *head, size_t len)
{
    static const uint8_t id_bytes[] = {0, 1, 2, 4}, size_bytes[] = {1, 2, 4, 8};

    if (len < 6)
        return 0;
    uint8_t flags = head[4], window = head[5];
    if ((flags & 0x20) == 0) { /* Single_Segment_Flag is clear. */
        uint64_t base = 1ull << (10 + (window >> 3));
        return base + (base / 8) * (window & 7);
    }
    size_t at = 5u + id_bytes[flags & 3], n = size_bytes[flags >> 6];
    if (at + n > len)
        return 0;
    return read_le(head + at, n) + (n == 2 ? 256 : 0);
}

static enum dc_codec_status fail_window_too_large(const struct zstd *z, struct dc_err *err)
{
    (void)dc_fail(
        err, DC_UNSUPPORTED, 0,
        "its zstd window needs %llu bytes of memory, but only %llu are "
        "available; " DC_MORE_MEMORY ", or recompress it without --long and --ultra",
        (unsigned long long)(parse_window_size(z->head, z->head_len) + DECODER_OVERHEAD),
        (unsigned long long)z->limits.max_memory);
    return DC_CODEC_FAIL;
}

/* Returns the current frame's window size, or 0 if it is not known yet. */
static uint64_t find_window(const struct zstd *z)
{
    /* Skippable frames have another magic, and no window. */
    static const uint8_t magic[] = {0x28, 0xb5, 0x2f, 0xfd};

    return z->head_len < sizeof magic || memcmp(z->head, magic, sizeof magic) != 0
               ? 0
               : parse_window_size(z->head, z->head_len);
}

static enum dc_codec_status zstd_fail(const struct zstd *z, size_t rc, struct dc_err *err)
{
    switch ((int)ZSTD_getErrorCode(rc)) {
    case ZSTD_error_frameParameter_windowTooLarge:
        return fail_window_too_large(z, err);
    case ZSTD_error_memory_allocation:
        (void)dc_fail(err, DC_NO_MEMORY, 0, "zstd decoder");
        break;
    case ZSTD_error_dictionary_wrong:
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "the zstd data needs an external dictionary; recompress it without one");
        break;
    case ZSTD_error_prefix_unknown:
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "the data after %llu complete zstd frames is not zstd",
                      (unsigned long long)z->frames);
        break;
    default:
        (void)dc_fail(err, DC_CORRUPT, 0, "%s", ZSTD_getErrorName(rc));
    }
    return DC_CODEC_FAIL;
}

static enum dc_codec_status stream_frame(struct zstd *z, struct dc_codec_io *io,
                                         struct dc_err *err)
{
    if (!z->inside && io->in_left == 0)
        return z->frames > 0 ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
    if (!z->inside)
        z->head_len = 0;
    z->inside = true;
    size_t known = DC_MIN(io->in_left, HEADER_MAX - z->head_len);
    memcpy(z->head + z->head_len, io->in, known);
    z->head_len += known;
    const uint64_t window = known > 0 ? find_window(z) : 0;
    if (window > z->limits.max_memory - DECODER_OVERHEAD)
        return fail_window_too_large(z, err);
    if (dc_memory_grow(z->limits.window, window + DECODER_OVERHEAD, err) != 0)
        return DC_CODEC_FAIL;

    const struct dc_codec_io before = *io;
    ZSTD_inBuffer in = {.src = io->in, .size = io->in_left};
    ZSTD_outBuffer out = {.dst = io->out, .size = io->out_left};
    size_t rc = ZSTD_decompressStream(z->z, &out, &in);
    io->in += in.pos;
    io->in_left -= in.pos;
    io->out += out.pos;
    io->out_left -= out.pos;

    if (ZSTD_isError(rc))
        return zstd_fail(z, rc, err);
    zero_frames_observe(&z->zero_frames, &before, io, rc == 0);
    if (rc > 0)
        return DC_CODEC_INSIDE;
    z->inside = false;
    z->frames++;
    return DC_CODEC_BETWEEN;
}

static enum dc_codec_status stream_declined_input(struct zstd *z, struct dc_codec_io *io,
                                                  struct dc_err *err)
{
    struct dc_codec_io declined = {.in = z->declined,
                                   .in_left = z->declined_len,
                                   .out = io->out,
                                   .out_left = io->out_left};
    const enum dc_codec_status status = stream_frame(z, &declined, err);

    z->declined = declined.in;
    io->held_input = z->declined_len = declined.in_left;
    io->out = declined.out;
    io->out_left = declined.out_left;
    return status;
}

static enum dc_codec_status step_serially(struct zstd *z, struct dc_codec_io *io,
                                          struct dc_err *err)
{
    if (z->declined_len > 0) {
        const enum dc_codec_status status = stream_declined_input(z, io, err);

        if (status != DC_CODEC_INSIDE || io->out_left == 0)
            return status;
    }
    zstd_parallel_free(dc_steal(z->parallel));
    if (!z->inside)
        io->zeros = zero_frames_skip(&z->zero_frames, io);
    z->frames += io->zeros.frames;
    return io->zeros.frames > 0 ? DC_CODEC_BETWEEN : stream_frame(z, io, err);
}

static enum dc_codec_status step_in_parallel(struct zstd *z, struct dc_codec_io *io,
                                             struct dc_err *err)
{
    switch (zstd_parallel_step(z->parallel, io)) {
    case ZSTD_PARALLEL_INSIDE:
        return DC_CODEC_INSIDE;
    case ZSTD_PARALLEL_BETWEEN:
        return DC_CODEC_BETWEEN;
    case ZSTD_PARALLEL_FAILED:
        return zstd_fail(z, zstd_parallel_get_error(z->parallel), err);
    case ZSTD_PARALLEL_DECLINED:
        break;
    }
    z->threads = THREADS_ENDED;
    z->frames += zstd_parallel_count_frames(z->parallel);
    z->declined = zstd_parallel_get_declined_input(z->parallel, &z->declined_len);
    return step_serially(z, io, err);
}

static enum dc_codec_status zstd_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct zstd *z = codec;

    if (z->threads == THREADS_UNTRIED && z->frames > 0 && !z->inside && io->in_left > 0 &&
        zstd_parallel_accepts_frame(z->head, z->head_len)) {
        z->parallel = zstd_parallel_new(&z->limits, &z->zero_frames);
        z->threads = z->parallel ? THREADS_RUNNING : THREADS_ENDED;
    }
    return z->threads == THREADS_RUNNING ? step_in_parallel(z, io, err)
                                         : step_serially(z, io, err);
}

static void zstd_close(void *codec)
{
    struct zstd *z = codec;

    if (!z)
        return;
    zstd_parallel_free(z->parallel);
    ZSTD_freeDStream(z->z);
    free(z);
}

const struct dc_codec dc_codec_zstd = {
    .stage = {.name = "zstd", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = zstd_open,
    .step = zstd_step,
    .close = zstd_close,
};
