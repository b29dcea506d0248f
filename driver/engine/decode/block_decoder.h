// SPDX-License-Identifier: Apache-2.0
/*
 * decode/block_decoder.h - unpack one small block at once: the compressed clusters of an image.
 *
 * A decoder keeps its tables between blocks and belongs to one thread at a time; any number of
 * threads may have one each. It needs about 200 KiB, whatever the blocks say.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

enum dc_block_kind {
    DC_BLOCK_DEFLATE,      /* RFC 1951, neither header nor checksum; any window   */
    DC_BLOCK_ZSTD,         /* RFC 8878, one frame                                 */
    DC_BLOCK_ZLIB,         /* RFC 1950: deflate with a header and a checksum      */
    DC_BLOCK_DEFLATE_ZLIB, /* what DEFLATE is where the fast one is not built in  */
    DC_BLOCK_ZLIB_ZLIB,    /* and what ZLIB is there                              */
};

struct dc_block_decoder;

int dc_block_decoder_new(enum dc_block_kind kind, struct dc_block_decoder **ret,
                         struct dc_err *err);
/*
 * Unpack in into out. The data must end by itself before in does (what follows is not looked at)
 * and have made from `least` to `most` bytes, else DC_CORRUPT, with anything in out.
 */
int dc_block_decoder_run(struct dc_block_decoder *d, const void *in, size_t in_len, void *out,
                         size_t least, size_t most, struct dc_err *err);
void dc_block_decoder_free(struct dc_block_decoder *d); /* NULL is allowed */
