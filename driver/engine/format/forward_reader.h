// SPDX-License-Identifier: Apache-2.0
/*
 * format/forward_reader.h - lets a format seek in a source that cannot: forward by reading on, and back
 * only into the part with the tables, near the start of the file, which is kept in memory.
 */
#pragma once
#include "decant/stage.h"

struct forward_reader {
    struct dc_stage st;
    const char *format;   /* of the image, for errors */
    uint64_t at, end;     /* next byte to deliver; end of the range that was sought */
    uint64_t came;        /* bytes read from up so far */
    bool keeping;         /* keep what is read; set to false by the owner after the tables */
    uint64_t first;       /* offset from which bytes are kept */
    uint8_t *kept;        /* these bytes */
    size_t n, room, most; /* bytes kept; allocated; allowed */
};

/*
 * Reads up from byte 0 on, and keeps `most` bytes of it at most, from `first` on. Keeps no buffers.
 */
void forward_init(struct forward_reader *f, struct dc_stage *up, const char *format,
                  uint64_t first, size_t most);
void forward_done(struct forward_reader *f);
