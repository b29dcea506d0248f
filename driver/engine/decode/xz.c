// SPDX-License-Identifier: Apache-2.0
/*
 * decode/xz.c - decompresses concatenated xz streams, with padding (xz-file-format 1.2.0).
 *
 * Blocks with sizes in their headers, as written by xz -T0, are decompressed in parallel if
 * memory allows. Otherwise liblzma falls back to one thread.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <lzma.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/codec.h"

/* A stream header plus the largest block header (xz-file-format, sections 2.1.1 and 3.1). */
enum { HEAD_MAX = 12 + 1024 };

/* Generous bound on the decoder's memory besides the dictionary. */
#define DECODER_OVERHEAD DC_MIB
#define USUAL_DICTIONARY (8 * DC_MIB) /* The dictionary size of xz -6. */

struct xz {
    lzma_stream z;
    /* Memory limits for parallel decoding and for a single block. */
    uint64_t memory, max_memory;
    uint64_t allowed; /* liblzma's current hard limit, raised on demand. */
    struct dc_memory_charge *window;
    bool ended;
    unsigned threads;
    uint8_t head[HEAD_MAX]; /* The first input bytes, kept to determine the dictionary size. */
    size_t head_len;
};

static lzma_ret stream_open(struct xz *x, unsigned threads)
{
    const lzma_mt options = {.flags = LZMA_CONCATENATED,
                             .threads = threads,
                             .memlimit_threading = x->memory,
                             .memlimit_stop = x->allowed};

    if (threads > 1)
        return lzma_stream_decoder_mt(&x->z, &options);
    return lzma_stream_decoder(&x->z, x->allowed, LZMA_CONCATENATED);
}

static int xz_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    dc_autofree struct xz *x = calloc(1, sizeof *x);

    if (!x)
        return dc_fail(err, DC_NO_MEMORY, 0, "xz decoder");
    *x = (struct xz){.z = LZMA_STREAM_INIT,
                     /* Never pass a limit of 0 to liblzma. */
                     .memory = DC_MAX(room->parallel, 1u),
                     .max_memory = DC_MAX(room->max_memory, 1u),
                     .window = room->window,
                     .threads = room->threads};
    /* If memory for parallel decoding is not available, use less rather than wait. */
    if (dc_memory_grow(x->window, x->memory, &(struct dc_err){0}) != 0)
        x->memory = DC_MIN(x->memory, USUAL_DICTIONARY + DECODER_OVERHEAD);
    x->allowed = DC_MIN(x->memory, x->max_memory);
    if (dc_memory_grow(x->window, x->memory, err) != 0)
        return -1;
    if (stream_open(x, room->threads) != LZMA_OK) {
        lzma_end(&x->z);
        return dc_fail(err, DC_NO_MEMORY, 0, "xz decoder");
    }
    *ret = dc_steal(x);
    return 0;
}

/*
 * Returns the memory that the first block needs if it exceeds the limit, otherwise 0. Uses a
 * single-threaded decoder, because the multithreaded one in liblzma 5.4 does not report this.
 */
static uint64_t get_required_memory(const struct xz *x)
{
    lzma_stream one = LZMA_STREAM_INIT;
    uint64_t needs = 0;

    one.next_in = x->head;
    one.avail_in = x->head_len;
    if (lzma_stream_decoder(&one, x->allowed, 0) == LZMA_OK &&
        lzma_code(&one, LZMA_RUN) == LZMA_MEMLIMIT_ERROR)
        needs = lzma_memusage(&one);
    lzma_end(&one);
    return needs;
}

static void fail_dictionary_too_large(const struct xz *x, uint64_t needs, struct dc_err *err)
{
    char exactly[48] = "more"; /* With several threads, a later block's need is unknown. */

    if (needs > x->max_memory)
        snprintf(exactly, sizeof exactly, "%llu bytes of memory", (unsigned long long)needs);
    (void)dc_fail(
        err, DC_UNSUPPORTED, 0,
        "its xz dictionary needs %s, but only %llu bytes are available; " DC_MORE_MEMORY
        ", or recompress it with a smaller dictionary (xz -6)",
        exactly, (unsigned long long)x->max_memory);
}

static enum dc_codec_status xz_fail(lzma_ret rc, struct dc_err *err)
{
    if (rc == LZMA_MEM_ERROR)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "xz decoder");
    else if (rc == LZMA_OPTIONS_ERROR)
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "the xz data uses a filter or flag that this version does not support; "
                      "recompress it with the default xz options");
    else if (rc == LZMA_FORMAT_ERROR)
        (void)dc_fail(err, DC_CORRUPT, 0, "the data at or after this position is not xz");
    else
        (void)dc_fail(err, DC_CORRUPT, 0,
                      "corrupt xz data, a wrong checksum, or trailing data");
    return DC_CODEC_FAIL;
}

/*
 * Raises the memory limit to what the dictionary needs, or to the maximum if that is unknown.
 * Decoding can then continue.
 */
static int raise_memory_limit(struct xz *x, struct dc_err *err)
{
    const uint64_t needs = x->threads > 1 ? get_required_memory(x) : lzma_memusage(&x->z);

    if (needs > x->max_memory || x->allowed == x->max_memory) {
        fail_dictionary_too_large(x, needs, err);
        return -1;
    }
    x->allowed =
        needs > x->allowed ? DC_MIN(needs + DECODER_OVERHEAD, x->max_memory) : x->max_memory;
    if (dc_memory_grow(x->window, x->allowed, err) != 0)
        return -1;
    /* If the limit is still too low, the next call reports it. */
    (void)lzma_memlimit_set(&x->z, x->allowed);
    return 0;
}

static enum dc_codec_status xz_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct xz *x = codec;

    if (x->ended)
        return DC_CODEC_BETWEEN;
    size_t known = DC_MIN(io->in_left, HEAD_MAX - x->head_len);
    if (known > 0)
        memcpy(x->head + x->head_len, io->in, known);
    x->head_len += known;
    x->z.next_in = io->in;
    x->z.avail_in = io->in_left;
    x->z.next_out = io->out;
    x->z.avail_out = io->out_left;
    lzma_ret rc = lzma_code(&x->z, io->last ? LZMA_FINISH : LZMA_RUN);
    while (rc == LZMA_MEMLIMIT_ERROR) {
        if (raise_memory_limit(x, err) != 0)
            return DC_CODEC_FAIL;
        rc = lzma_code(&x->z, io->last ? LZMA_FINISH : LZMA_RUN);
    }
    io->in = x->z.next_in;
    io->in_left = x->z.avail_in;
    io->out = x->z.next_out;
    io->out_left = x->z.avail_out;

    /* The end is reported only with LZMA_FINISH, since another stream could follow. */
    x->ended = rc == LZMA_STREAM_END;
    if (x->ended)
        return DC_CODEC_BETWEEN;
    /* LZMA_BUF_ERROR only means no progress. decode.c decides whether that is an error. */
    return rc == LZMA_OK || rc == LZMA_BUF_ERROR ? DC_CODEC_INSIDE : xz_fail(rc, err);
}

static void xz_close(void *codec)
{
    struct xz *x = codec;

    if (x)
        lzma_end(&x->z);
    free(x);
}

const struct dc_codec dc_codec_xz = {
    .stage = {.name = "xz", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = xz_open,
    .step = xz_step,
    .close = xz_close,
};
