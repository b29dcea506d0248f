// SPDX-License-Identifier: Apache-2.0
/*
 * decode/gzip_zlib.c - decompresses gzip (RFC 1952) with zlib, for builds without ISA-L.
 *
 * zlib checks the header and trailer of one member. This file handles multiple members.
 */
#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <zlib.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/codec.h"

/* --- Detecting another gzip member --- */

enum { METHOD_DEFLATE = 8 }; /* The third byte of a gzip header. */

enum gzip_next gzip_next(struct gzip_magic_state *seen, struct dc_codec_io *io)
{
    static const uint8_t magic[] = GZIP_MAGIC;

    for (; seen->bytes < GZIP_MAGIC_BYTES; seen->bytes++, io->in++, io->in_left--) {
        if (io->in_left == 0)
            return GZIP_NEXT_MORE;
        seen->wrong += *io->in != magic[seen->bytes];
        if (seen->wrong == GZIP_MAGIC_BYTES)
            return GZIP_NEXT_NONE;
    }
    if (seen->wrong == 0) {
        seen->bytes = 0;
        return GZIP_NEXT_MEMBER;
    }
    if (io->in_left == 0)
        return GZIP_NEXT_MORE;
    return *io->in == METHOD_DEFLATE ? GZIP_NEXT_DAMAGED : GZIP_NEXT_NONE;
}

/* --- zlib --- */

/* Inflate needs 44 KiB (see "Memory usage" in zconf.h), plus our own state. */
#define REQUIRED_MEMORY (48 * DC_KIB)

struct gzip {
    z_stream z;
    uint64_t members;             /* Members completed. */
    bool begun;                   /* A member is being decompressed. */
    struct gzip_magic_state seen; /* Progress in matching the next member's magic. */
};

static int gzip_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    dc_autofree struct gzip *g = calloc(1, sizeof *g);

    if (room->memory < REQUIRED_MEMORY)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "gzip needs %llu bytes of memory, but only %llu are available; " DC_MORE_MEMORY,
            REQUIRED_MEMORY, (unsigned long long)room->memory);
    /* Adding 16 selects the gzip format. */
    if (!g || inflateInit2(&g->z, MAX_WBITS + 16) != Z_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "gzip decoder");
    *ret = dc_steal(g);
    return 0;
}

static enum dc_codec_status gzip_fail(const struct gzip *g, int rc, struct dc_err *err)
{
    const char *why = g->z.msg ? g->z.msg : "corrupt gzip data";

    if (rc == Z_MEM_ERROR)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "gzip decoder");
    else
        (void)dc_fail(err, DC_CORRUPT, 0, "%s", why);
    return DC_CODEC_FAIL;
}

/*
 * Starts the next member, if any. After the first member, gzip_next() consumes the magic, so it
 * is replayed to the library.
 */
static enum dc_codec_status begin_next_member(struct gzip *g, struct dc_codec_io *io,
                                              struct dc_err *err)
{
    static const uint8_t magic[] = GZIP_MAGIC;
    enum gzip_next next = g->members > 0 ? gzip_next(&g->seen, io) : GZIP_NEXT_MEMBER;
    int rc = Z_OK;

    if (next == GZIP_NEXT_DAMAGED) {
        (void)dc_fail(err, DC_CORRUPT, 0, DC_CODEC_MORE_DATA);
        return DC_CODEC_FAIL;
    }
    if (next != GZIP_NEXT_MEMBER)
        return next == GZIP_NEXT_NONE ? DC_CODEC_TRAILING : DC_CODEC_BETWEEN;
    rc = inflateReset(&g->z);
    if (rc == Z_OK && g->members > 0) {
        g->z.next_in = (Bytef *)(uintptr_t)magic; /* zlib does not modify the input. */
        g->z.avail_in = GZIP_MAGIC_BYTES;
        g->z.next_out = io->out; /* Unused, since `avail_out` is 0. */
        g->z.avail_out = 0;
        rc = inflate(&g->z, Z_NO_FLUSH);
    }
    g->begun = true;
    return rc == Z_OK ? DC_CODEC_INSIDE : gzip_fail(g, rc, err);
}

static enum dc_codec_status gzip_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct gzip *g = codec;

    if (!g->begun && io->in_left == 0)
        return g->members > 0 ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
    if (!g->begun) {
        enum dc_codec_status at = begin_next_member(g, io, err);

        if (at != DC_CODEC_INSIDE || io->in_left == 0)
            return at;
    }

    uInt in = (uInt)DC_MIN(io->in_left, UINT_MAX), out = (uInt)DC_MIN(io->out_left, UINT_MAX);
    g->z.next_in = (Bytef *)(uintptr_t)io->in; /* zlib does not modify the input. */
    g->z.avail_in = in;
    g->z.next_out = io->out;
    g->z.avail_out = out;
    int rc = inflate(&g->z, Z_NO_FLUSH);
    io->in += in - g->z.avail_in;
    io->in_left -= in - g->z.avail_in;
    io->out += out - g->z.avail_out;
    io->out_left -= out - g->z.avail_out;

    if (rc == Z_STREAM_END) {
        g->members++;
        g->begun = false;
        return DC_CODEC_BETWEEN;
    }
    /* Z_BUF_ERROR only means that the input or output is exhausted. */
    if (rc != Z_OK && rc != Z_BUF_ERROR)
        return gzip_fail(g, rc, err);
    return DC_CODEC_INSIDE;
}

static void gzip_close(void *codec)
{
    struct gzip *g = codec;

    if (g)
        (void)inflateEnd(&g->z); /* Fails only for an invalid state. */
    free(g);
}

uint32_t dc_crc32_add(uint32_t crc, const void *data, size_t len)
{
    return (uint32_t)crc32_z(crc, data, len);
}

bool dc_decode_is_zlib(const void *head, size_t len)
{
    enum { LEAST = 8, ROUNDS = 64, RAN_ON = 256 };
    const uint8_t *in = head;
    uint8_t out[4096];
    z_stream z = {.next_in = (Bytef *)(uintptr_t)head,
                  .avail_in = (uInt)DC_MIN(len, sizeof out)};
    int rc = Z_OK;

    if (len < LEAST || (in[0] & 0x8f) != Z_DEFLATED || dc_be16(in) % 31 != 0 ||
        inflateInit(&z) != Z_OK)
        return false;
    for (int i = 0; i < ROUNDS && rc == Z_OK && z.avail_in > 0; i++) {
        z.next_out = out;
        z.avail_out = sizeof out;
        rc = inflate(&z, Z_NO_FLUSH);
    }
    bool is = rc == Z_STREAM_END || (rc == Z_OK && z.total_out >= RAN_ON);
    (void)inflateEnd(&z);
    return is;
}

const struct dc_codec dc_codec_gzip_zlib = {
    .stage = {.name = "gzip", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = gzip_open,
    .step = gzip_step,
    .close = gzip_close,
};
