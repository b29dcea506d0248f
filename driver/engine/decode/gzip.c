// SPDX-License-Identifier: Apache-2.0
/*
 * decode/gzip.c - decompresses gzip (RFC 1952) with Intel's ISA-L.
 *
 * ISA-L checks the header and trailer of one member. This file handles multiple members and
 * truncated input. Headers are parsed by a separate call with persistent state, because
 * isal_inflate() keeps that state in a local variable and loses it between calls.
 */
#include <stdint.h>
#include <stdlib.h>

#include <isa-l/igzip_lib.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/zero_frame.h"

/* --- Detecting another gzip member --- */

#define GZIP_MAGIC "\x1f\x8b" /* See RFC 1952, section 2.3.1. */
enum { GZIP_MAGIC_BYTES = 2 };
enum { METHOD_DEFLATE = 8 }; /* The third byte of a gzip header. */

enum gzip_next {
    GZIP_NEXT_NONE,    /* The following data is not gzip. */
    GZIP_NEXT_MORE,    /* More input is needed to decide. */
    GZIP_NEXT_MEMBER,  /* A member follows. Its magic is consumed and `*seen` is reset. */
    GZIP_NEXT_DAMAGED, /* A member follows, but one byte of its magic is wrong. */
};

/* Magic bytes read so far, and how many were wrong. Initialize to zero. */
struct gzip_magic_state {
    unsigned bytes, wrong;
};

/*
 * Checks whether another member follows a complete one. Call with at least one byte of input.
 */
static enum gzip_next gzip_next(struct gzip_magic_state *seen, struct dc_codec_io *io)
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

/* --- The codec --- */

struct gzip {
    struct inflate_state s;
    struct isal_gzip_header header;
    enum { GZIP_BETWEEN, GZIP_HEADER, GZIP_BODY } at;
    uint64_t members;             /* Members completed. */
    struct gzip_magic_state seen; /* Progress in matching the next member's magic. */
    struct zero_frames zero_members;
};

static int gzip_open(const struct dc_codec_limits *room, void **ret, struct dc_err *err)
{
    if (room->memory < sizeof(struct gzip))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "gzip needs %zu bytes of memory, but only %llu are available; " DC_MORE_MEMORY,
            sizeof(struct gzip), (unsigned long long)room->memory);

    struct gzip *g = calloc(1, sizeof *g);
    if (!g)
        return dc_fail(err, DC_NO_MEMORY, 0, "gzip decoder");
    *ret = g;
    return 0;
}

static void begin_member(struct gzip *g)
{
    isal_inflate_init(&g->s);
    isal_gzip_header_init(&g->header);
    g->s.crc_flag = ISAL_GZIP_NO_HDR_VER;
    g->at = GZIP_HEADER;
}

/*
 * Starts the next member, if any. After the first member, gzip_next() consumes the magic, so it
 * is replayed to the library.
 */
static enum dc_codec_status begin_next_member(struct gzip *g, struct dc_codec_io *io,
                                              struct dc_err *err)
{
    static uint8_t magic[] = GZIP_MAGIC;
    enum gzip_next next = g->members > 0 ? gzip_next(&g->seen, io) : GZIP_NEXT_MEMBER;

    if (next == GZIP_NEXT_DAMAGED) {
        (void)dc_fail(err, DC_CORRUPT, 0, DC_CODEC_MORE_DATA);
        return DC_CODEC_FAIL;
    }
    if (next != GZIP_NEXT_MEMBER)
        return next == GZIP_NEXT_NONE ? DC_CODEC_TRAILING : DC_CODEC_BETWEEN;
    begin_member(g);
    if (g->members > 0) {
        g->s.next_in = magic;
        g->s.avail_in = GZIP_MAGIC_BYTES;
        /* The result is ignored, since two bytes are never a complete header. */
        (void)isal_read_gzip_header(&g->s, &g->header);
    }
    return DC_CODEC_INSIDE;
}

static enum dc_codec_status gzip_fail(const struct gzip *g, int rc, struct dc_err *err)
{
    if (rc == ISAL_INCORRECT_CHECKSUM)
        (void)dc_fail(err, DC_CORRUPT, 0, "the checksum of a gzip member is wrong");
    else
        (void)dc_fail(err, DC_CORRUPT, 0, "corrupt gzip %s (igzip error %d)",
                      g->at == GZIP_HEADER ? "header" : "data", rc);
    return DC_CODEC_FAIL;
}

static enum dc_codec_status inflate_member(struct gzip *g, struct dc_codec_io *io,
                                           struct dc_err *err)
{
    if (g->at == GZIP_BETWEEN && io->in_left == 0)
        return g->members > 0 ? DC_CODEC_BETWEEN : DC_CODEC_INSIDE;
    if (g->at == GZIP_BETWEEN) {
        enum dc_codec_status at = begin_next_member(g, io, err);

        if (at != DC_CODEC_INSIDE || io->in_left == 0)
            return at;
    }

    uint32_t in = (uint32_t)DC_MIN(io->in_left, UINT32_MAX);
    uint32_t out = (uint32_t)DC_MIN(io->out_left, UINT32_MAX);
    g->s.next_in = (uint8_t *)(uintptr_t)io->in; /* ISA-L does not modify the input. */
    g->s.avail_in = in;
    g->s.next_out = io->out;
    g->s.avail_out = out;
    int rc =
        g->at == GZIP_HEADER ? isal_read_gzip_header(&g->s, &g->header) : isal_inflate(&g->s);
    uint32_t used = in - g->s.avail_in, made = out - g->s.avail_out;
    io->in += used;
    io->in_left -= used;
    io->out += made;
    io->out_left -= made;

    if (rc < 0 || rc == ISAL_NEED_DICT)
        return gzip_fail(g, rc, err);
    if (g->at == GZIP_HEADER) {
        if (rc == ISAL_DECOMP_OK)
            g->at = GZIP_BODY;
    } else if (g->s.block_state == ISAL_BLOCK_FINISH) {
        g->members++;
        g->at = GZIP_BETWEEN;
        return DC_CODEC_BETWEEN;
    }
    return DC_CODEC_INSIDE;
}

static enum dc_codec_status gzip_step(void *codec, struct dc_codec_io *io, struct dc_err *err)
{
    struct gzip *g = codec;
    const struct dc_codec_io before = *io;
    const uint64_t members = g->members;

    if (g->at == GZIP_BETWEEN && g->seen.bytes == 0)
        io->zeros = zero_frames_skip(&g->zero_members, io);
    g->members += io->zeros.frames;
    if (io->zeros.frames > 0)
        return DC_CODEC_BETWEEN;
    const enum dc_codec_status status = inflate_member(g, io, err);
    zero_frames_observe(&g->zero_members, &before, io, g->members > members);
    return status;
}

static void gzip_close(void *codec)
{
    free(codec);
}

const struct dc_codec dc_codec_gzip = {
    .stage = {.name = "gzip", .pull = dc_decode_pull, .close = dc_decode_close},
    .open = gzip_open,
    .step = gzip_step,
    .close = gzip_close,
};
