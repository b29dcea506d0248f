// SPDX-License-Identifier: Apache-2.0
/* decode/gzip.h - does another gzip member follow? Shared by both libraries. */
#pragma once
#include "decode/codec.h"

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
