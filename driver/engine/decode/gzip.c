// SPDX-License-Identifier: Apache-2.0
/* decode/gzip.c - does another gzip member follow? */
#include "decode/gzip.h"

enum { METHOD_DEFLATE = 8 }; /* the third byte */

enum gzip_next gzip_next(struct gzip_seen *seen, struct dc_codec_io *io)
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
        return GZIP_NEXT_IS;
    }
    if (io->in_left == 0)
        return GZIP_NEXT_MORE;
    return *io->in == METHOD_DEFLATE ? GZIP_NEXT_DAMAGED : GZIP_NEXT_NONE;
}
