// SPDX-License-Identifier: Apache-2.0
/* decode/bzip2_scanner.c - finds the blocks of bzip2 streams, and checks each stream's CRC. */
#include "decode/bzip2_scanner.h"

#include <pthread.h>

#define BLOCK_MAGIC UINT64_C(0x314159265359)
#define END_MAGIC   UINT64_C(0x177245385090)
#define MAGIC_MASK  ((UINT64_C(1) << BZIP2_MAGIC_BITS) - 1)

enum {
    HEADER_BYTES = 4,
    CRC_BYTES = 4,
    /*
     * Each false boundary has its block decoded again, so crafted input must not have many. By
     * chance, there is one in 16 TiB.
     */
    FALSE_BOUNDARIES_MAX = 16,
};

/*
 * When a magic number has just ended, it covers the two bytes before the last one. These tables
 * have a bit for each alignment at which such a byte fits, and so rule out most positions.
 */
static uint8_t alignments[2][256];

static void fill_alignments(void)
{
    for (unsigned spare = 0; spare < 8; spare++) {
        for (unsigned i = 0; i < 2; i++) {
            alignments[i][(uint8_t)(BLOCK_MAGIC << spare >> 8 * (i + 1))] |=
                (uint8_t)(1u << spare);
            alignments[i][(uint8_t)(END_MAGIC << spare >> 8 * (i + 1))] |=
                (uint8_t)(1u << spare);
        }
    }
}

static void enter_state(struct bzip2_scanner *s, enum bzip2_scanner_state state)
{
    s->state = state;
    s->field_bytes = 0;
}

/* Stops at a boundary if a magic number ends `spare` bits before the end of the input. */
static bool match_magic(struct bzip2_scanner *s, unsigned spare)
{
    const uint64_t magic = s->recent >> spare & MAGIC_MASK;

    if (magic != BLOCK_MAGIC && magic != END_MAGIC)
        return false;
    s->spare_bits = spare;
    s->block_end = s->offset * 8 - spare - BZIP2_MAGIC_BITS;
    enter_state(s, BZIP2_AT_BOUNDARY);
    return true;
}

void bzip2_accept_boundary(struct bzip2_scanner *s)
{
    const bool is_end = (s->recent >> s->spare_bits & MAGIC_MASK) == END_MAGIC;

    s->block_start = s->block_end;
    s->false_boundaries = 0;
    enter_state(s, is_end ? BZIP2_IN_STREAM_CRC : BZIP2_IN_BLOCK_CRC);
}

void bzip2_reject_boundary(struct bzip2_scanner *s)
{
    s->false_boundaries++;
    enter_state(s, s->false_boundaries > FALSE_BOUNDARIES_MAX ? BZIP2_CORRUPT : BZIP2_IN_BLOCK);
}

/* Consumes bytes up to the next one in which a magic number may end. */
static size_t scan_block(struct bzip2_scanner *s, const uint8_t *in, size_t len)
{
    uint64_t recent = s->recent;
    size_t n = 0;

    do
        recent = recent << 8 | in[n++];
    while (n < len &&
           !(alignments[0][(uint8_t)(recent >> 8)] & alignments[1][(uint8_t)(recent >> 16)]));
    s->recent = recent;
    s->offset += n;
    for (unsigned spare = 0; spare < 8 && !match_magic(s, spare); spare++)
        continue;
    return n;
}

static void check_header_byte(struct bzip2_scanner *s, uint8_t byte)
{
    static const uint8_t signature[] = "BZh";
    const bool is_level = s->field_bytes == HEADER_BYTES;

    if (is_level ? byte < '1' || byte > '9' : byte != signature[s->field_bytes - 1]) {
        enter_state(s, s->streams > 0 ? BZIP2_TRAILING : BZIP2_CORRUPT);
    } else if (is_level) {
        s->level = byte;
        s->stream_crc = 0;
        enter_state(s, BZIP2_IN_FIRST_MAGIC);
    }
}

static void check_first_magic(struct bzip2_scanner *s)
{
    if (match_magic(s, 0))
        bzip2_accept_boundary(s);
    else
        enter_state(s, BZIP2_CORRUPT);
}

/* A stream's CRC combines those of its blocks, so it detects a missing block. */
static void take_crc(struct bzip2_scanner *s)
{
    const uint32_t crc = (uint32_t)(s->recent >> s->spare_bits);

    if (s->state == BZIP2_IN_BLOCK_CRC) {
        s->stream_crc = (s->stream_crc << 1 | s->stream_crc >> 31) ^ crc;
        enter_state(s, BZIP2_IN_BLOCK);
    } else {
        s->streams++;
        enter_state(s, crc == s->stream_crc ? BZIP2_IN_HEADER : BZIP2_CORRUPT);
    }
}

static void scan_field_byte(struct bzip2_scanner *s, uint8_t byte)
{
    s->recent = s->recent << 8 | byte;
    s->offset++;
    s->field_bytes++;
    if (s->state == BZIP2_IN_HEADER)
        check_header_byte(s, byte);
    else if (s->state != BZIP2_IN_FIRST_MAGIC && s->field_bytes == CRC_BYTES)
        take_crc(s);
    else if (s->field_bytes == BZIP2_MAGIC_BITS / 8)
        check_first_magic(s);
}

size_t bzip2_scan(struct bzip2_scanner *s, const uint8_t *in, size_t len)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    size_t n = 0;

    (void)pthread_once(&once, fill_alignments);
    while (n < len && bzip2_wants_input(s)) {
        if (s->state == BZIP2_IN_BLOCK)
            n += scan_block(s, in + n, len - n);
        else
            scan_field_byte(s, in[n++]);
    }
    return n;
}
