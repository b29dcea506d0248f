// SPDX-License-Identifier: Apache-2.0
/*
 * decode/bzip2_scanner.h - finds the blocks of bzip2 streams without decompressing them.
 *
 * A stream is "BZh" and a digit, its blocks, an end marker, and padding to a whole byte. Blocks
 * and the end marker start at any bit, with a 48-bit magic number and a CRC-32. Nothing records
 * a block's length, and a magic number can also occur inside a block, so only a decoder can
 * confirm a boundary. A scanner is a plain value: keep a copy to return to a false boundary.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BZIP2_MAGIC_BITS = 48 };

enum bzip2_scanner_state {
    BZIP2_IN_HEADER,
    BZIP2_IN_FIRST_MAGIC,
    BZIP2_IN_BLOCK_CRC,
    BZIP2_IN_BLOCK,
    BZIP2_IN_STREAM_CRC,
    /* The scanner consumes no input in the following states. */
    BZIP2_AT_BOUNDARY, /* A block seems to span the bits from `block_start` to `block_end`. */
    BZIP2_TRAILING,    /* Something else than a stream follows the last one. */
    BZIP2_CORRUPT,
};

/* Initialise it to zero. */
struct bzip2_scanner {
    enum bzip2_scanner_state state;
    uint64_t offset;      /* Bytes consumed. */
    uint64_t block_start; /* The bit offset of the current block's magic number. */
    uint64_t block_end;
    uint64_t streams; /* Streams completed. */
    uint8_t level;    /* The stream's block size, from '1' to '9'. */

    uint64_t recent;           /* The last eight bytes. */
    unsigned field_bytes;      /* Bytes consumed of the current header, magic number or CRC. */
    unsigned spare_bits;       /* Bits that followed the last magic number in its final byte. */
    unsigned false_boundaries; /* In the current block. */
    uint32_t stream_crc;
};

/* Consumes input until the scanner stops, and returns the number of bytes consumed. */
size_t bzip2_scan(struct bzip2_scanner *s, const uint8_t *in, size_t len);
/* These continue from BZIP2_AT_BOUNDARY, after the block or inside it. */
void bzip2_accept_boundary(struct bzip2_scanner *s);
void bzip2_reject_boundary(struct bzip2_scanner *s);

static inline bool bzip2_wants_input(const struct bzip2_scanner *s)
{
    return s->state < BZIP2_AT_BOUNDARY;
}

static inline bool bzip2_is_between_streams(const struct bzip2_scanner *s)
{
    return s->state == BZIP2_IN_HEADER && s->field_bytes == 0 && s->streams > 0;
}
