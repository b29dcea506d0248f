// SPDX-License-Identifier: Apache-2.0
/*
 * decode/bzip2.c - decompresses concatenated bzip2 streams. See section 3 of the libbz2 1.0.8
 * manual.
 */
#include <limits.h>
#include <stdlib.h>

#include <bzlib.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/bzip2_parallel.h"

struct bzip2 {
    struct bzip2_parallel *parallel; /* If set, it does all the work. */
    bz_stream z;
    bool begun;
    uint64_t streams;       /* Streams completed. */
    uint64_t memory, taken; /* Memory limit, and bytes allocated for the current stream. */
    uint64_t refused;       /* Total memory requested when the limit was exceeded, or 0. */
};

/*
 * Enforces the memory limit in the allocator, since the need depends on the stream's block
 * size.
 */
static void *bzip2_alloc(void *opaque, int n, int size)
{
    struct bzip2 *b = opaque;
    uint64_t bytes = 0;

    if (n < 0 || size < 0 || !dc_mul((uint64_t)n, (uint64_t)size, &bytes) ||
        !dc_add(bytes, b->taken, &bytes))
        return NULL;
    b->taken = bytes;
    if (bytes > b->memory) {
        b->refused = bytes;
        return NULL;
    }
    return malloc((size_t)n * (size_t)size);
}

static void bzip2_free(void *opaque, void *p)
{
    (void)opaque;
    free(p);
}

static int bzip2_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    struct bzip2 *b = calloc(1, sizeof *b);

    if (!b)
        return dc_fail(err, DC_NO_MEMORY, 0, "bzip2 decoder");
    b->memory = room->memory;
    b->parallel = bzip2_parallel_new(room);
    *ret = b;
    return 0;
}

static int begin_stream(struct bzip2 *b)
{
    b->z = (bz_stream){.bzalloc = bzip2_alloc, .bzfree = bzip2_free, .opaque = b};
    b->taken = 0;

    int rc = BZ2_bzDecompressInit(&b->z, 0, 0);
    b->begun = rc == BZ_OK;
    return rc;
}

static void stream_end(struct bzip2 *b)
{
    if (b->begun)
        (void)BZ2_bzDecompressEnd(&b->z); /* Fails only for an invalid stream. */
    b->begun = false;
}

static enum dc_codec_status bzip2_fail(const struct bzip2 *b, int rc, struct dc_err *err)
{
    if (b->refused > 0)
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "its bzip2 blocks need at least %llu bytes of memory, but only %llu are "
                      "available; " DC_MORE_MEMORY
                      ", or recompress it with smaller blocks (bzip2 -1)",
                      (unsigned long long)b->refused, (unsigned long long)b->memory);
    else if (rc == BZ_MEM_ERROR)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "bzip2 decoder");
    else
        (void)dc_fail(err, DC_CORRUPT, 0, BZIP2_CORRUPT_MESSAGE);
    return DC_CODEC_FAIL;
}

static enum dc_codec_status bzip2_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct bzip2 *b = codec;
    int rc = BZ_OK;

    if (b->parallel)
        return bzip2_parallel_step(b->parallel, io, err);
    if (!b->begun && io->in_left == 0)
        return b->streams > 0 ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
    if (!b->begun)
        rc = begin_stream(b);
    if (rc != BZ_OK)
        return bzip2_fail(b, rc, err);

    unsigned in = (unsigned)DC_MIN(io->in_left, UINT_MAX);
    unsigned out = (unsigned)DC_MIN(io->out_left, UINT_MAX);
    b->z.next_in = (char *)(uintptr_t)io->in; /* libbz2 does not modify the input. */
    b->z.avail_in = in;
    b->z.next_out = (char *)io->out;
    b->z.avail_out = out;
    rc = BZ2_bzDecompress(&b->z);
    io->in += in - b->z.avail_in;
    io->in_left -= in - b->z.avail_in;
    io->out += out - b->z.avail_out;
    io->out_left -= out - b->z.avail_out;

    if (rc == BZ_STREAM_END) {
        stream_end(b);
        b->streams++;
        return DC_CODEC_BETWEEN;
    }
    if (rc == BZ_DATA_ERROR_MAGIC && b->streams > 0) /* Trailing data, not another stream. */
        return DC_CODEC_TRAILING;
    return rc == BZ_OK ? DC_CODEC_INSIDE : bzip2_fail(b, rc, err);
}

static void bzip2_close(void *codec)
{
    struct bzip2 *b = codec;

    if (!b)
        return;
    bzip2_parallel_free(b->parallel);
    stream_end(b);
    free(b);
}

const struct dc_codec dc_codec_bzip2 = {
    .stage = {.name = "bzip2", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = bzip2_open,
    .step = bzip2_step,
    .close = bzip2_close,
};
