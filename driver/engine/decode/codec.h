// SPDX-License-Identifier: Apache-2.0
/* decode/codec.h - what one compression library does for decode.c. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decode/decode.h"

/* Bytes to read and room to write; a step moves the pointers and takes from the counts. */
struct dc_codec_io {
    const uint8_t *in;
    uint8_t *out;
    size_t in_left, out_left;
    bool last; /* after in comes nothing more */
};

enum dc_codec_at {
    DC_CODEC_INSIDE,  /* the input must not end here */
    DC_CODEC_BETWEEN, /* it may                      */
    DC_CODEC_BEHIND,  /* it has: what follows is something else, which is left out */
    DC_CODEC_FAIL,
};

#define DC_CODEC_MORE_DATA \
    "more compressed data follows the damage; get the file again, or ask who made it"

struct dc_codec_room {
    uint64_t memory;   /* bytes that it may use from now on                        */
    uint64_t most;     /* the same where its input cannot be unpacked with fewer   */
    uint64_t parallel; /* the same where it unpacks several blocks at once       */
    unsigned threads;
    struct dc_memory_part
        *window; /* to grow before it allocates megabytes; outlives the codec */
};

struct dc_codec {
    struct dc_stage_ops stage; /* with the format's name */
    /* Required. */
    int (*open)(const struct dc_codec_room *room, void **ret, struct dc_err *err);
    /*
     * Required. Goes on until the input is used up, the room is full, or something has ended:
     * does one of them, however little is borrowed. Called with neither input nor io->last only
     * when the room was full before.
     */
    enum dc_codec_at (*step)(void *codec, struct dc_codec_io *io, struct dc_err *err);
    /* Required. NULL is allowed. */
    void (*close)(void *codec);
};

extern const struct dc_codec dc_codec_bzip2, dc_codec_deflate64, dc_codec_gzip_zlib,
    dc_codec_xz, dc_codec_zstd;
#ifdef DECANT_ISAL
extern const struct dc_codec dc_codec_gzip_isal;
#endif

/* For the tables: the slots of struct dc_codec.stage. */
enum dc_pull dc_decode_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err);
void dc_decode_close(struct dc_stage *st);

/* --- Does another gzip member follow? Shared by both libraries --- */

#define GZIP_MAGIC "\x1f\x8b" /* RFC 1952, section 2.3.1 */
enum { GZIP_MAGIC_BYTES = 2 };

enum gzip_next {
    GZIP_NEXT_NONE,    /* what follows is no gzip                          */
    GZIP_NEXT_MORE,    /* that needs another byte, which may never come    */
    GZIP_NEXT_IS,      /* *seen is 0 again; the magic is taken from the io */
    GZIP_NEXT_DAMAGED, /* a member, but for one byte of its magic */
};

/* Of the magic; zeroed at first. */
struct gzip_seen {
    unsigned bytes, wrong;
};

/* After a whole member, with input. */
enum gzip_next gzip_next(struct gzip_seen *seen, struct dc_codec_io *io);
