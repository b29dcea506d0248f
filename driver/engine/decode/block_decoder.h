// SPDX-License-Identifier: Apache-2.0
/*
 * decode/block_decoder.h - decompresses a small block, such as an image cluster, in one call.
 *
 * A decoder can be reused for many blocks, by one thread at a time. It needs about 200 KiB,
 * whatever the input.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

enum dc_block_kind {
    DC_BLOCK_DEFLATE, /* Raw deflate (RFC 1951), with any window size. */
    DC_BLOCK_ZSTD,    /* One zstd frame (RFC 8878). */
    DC_BLOCK_ZLIB,    /* Deflate with a header and checksum (RFC 1950). */
};

struct dc_block_decoder;

int dc_block_decoder_new(enum dc_block_kind kind, struct dc_block_decoder **ret,
                         struct dc_err *err);
/*
 * Decompresses `in` to `out`, ignoring input after the end of the compressed data. Fails with
 * DC_CORRUPT, leaving `out` undefined, if the data is invalid or truncated, or if the output is
 * not between `least` and `most` bytes.
 */
int dc_block_decoder_run(struct dc_block_decoder *d, const void *in, size_t in_len, void *out,
                         size_t least, size_t most, struct dc_err *err);
void dc_block_decoder_free(struct dc_block_decoder *d); /* Accepts NULL. */
