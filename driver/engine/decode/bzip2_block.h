// SPDX-License-Identifier: Apache-2.0
/*
 * decode/bzip2_block.h - decompresses one block of a bzip2 stream with libbz2.
 *
 *   load -> decode (in any thread) -> read... -> load ... -> done
 *
 * libbz2 gets the block as the start of a stream of its own. It sees only bits of the real
 * input, so its output and its errors are real even if the block was cut at a false boundary.
 */
#pragma once
#include <bzlib.h>

#include "base/num.h"
#include "decode/bzip2_scanner.h"
#include "decode/codec.h"

/* libbz2 needs 3.7 MB for the largest blocks. */
#define BZIP2_ARENA_BYTES (4 * DC_MIB)
/* Most blocks fit. One with long runs can expand to 46 MB, whose rest is decoded on reading. */
#define BZIP2_OUTPUT_BYTES (2 * DC_MIB)

enum bzip2_block_status {
    BZIP2_BLOCK_CORRUPT,
    BZIP2_BLOCK_CUT_SHORT, /* The block continues beyond the boundary. */
    BZIP2_BLOCK_HAS_MORE,  /* The output buffer is full. */
    BZIP2_BLOCK_ENDED,     /* All output was read, and its CRC is right. */
};

/* Initialise it to zero. */
struct bzip2_block {
    bz_stream z;
    int rc;         /* libbz2's last result. */
    uint8_t *arena; /* Memory for libbz2, followed by the output buffer. */
    size_t arena_used;
    uint8_t *in;
    unsigned magic_bytes; /* Bytes of `in` that follow the block. */
    size_t out_at;
    size_t out_len;
};

/* Copies the block at which `s` has stopped. `bytes` starts with the block's first byte. */
int bzip2_block_load(struct bzip2_block *b, const struct bzip2_scanner *s, const uint8_t *bytes,
                     struct dc_err *err);
void bzip2_block_decode(struct bzip2_block *b);
/* Appends to the output of `io`. */
enum bzip2_block_status bzip2_block_read(struct bzip2_block *b, struct dc_codec_io *io);
void bzip2_block_done(struct bzip2_block *b);
