// SPDX-License-Identifier: Apache-2.0
/*
 * sink/content_checksum.h - a checksum of a volume's content that is independent of write
 * order.
 *
 * The checksum is the sum, modulo 2^128, of each block's XXH3_128 hash seeded with its offset.
 * Zero blocks contribute nothing, so zeroed and unwritten ranges need no work. Whole blocks may
 * be added in any order and grouping, each exactly once. This detects accidental corruption,
 * but not tampering.
 *
 * A checksum is a plain value that can be copied, stored and merged across threads and runs.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct dc_sum {
    uint64_t lo, hi; /* Both are 0 for all-zero content. */
};

/*
 * Adds `len` bytes at `off`, which must be a multiple of `block`. A short final block is padded
 * with zeros. Checksums can only be compared if they use the same block size.
 */
void dc_sum_add(struct dc_sum *sum, uint64_t off, const void *data, size_t len, uint32_t block);
/* Adds the blocks covered by `other` to `sum`. */
void dc_sum_merge(struct dc_sum *sum, const struct dc_sum *other);
bool dc_sum_same(const struct dc_sum *a, const struct dc_sum *b);

#define DC_SUM_TEXT 33 /* 32 hexadecimal digits and a NUL. */
const char *dc_sum_text(const struct dc_sum *sum, char ret[DC_SUM_TEXT]);
/* Parses the output of dc_sum_text(). Returns false if it is malformed. */
bool dc_sum_parse(const char *text, struct dc_sum *ret);

/*
 * A stored checksum with its block size. Only checksums with the same block size are
 * comparable.
 */
struct dc_content_sum {
    uint32_t block;
    struct dc_sum sum;
};

/* The text form is "BLOCK:HEX", as in `dc_fill_progress`. */
#define DC_CONTENT_SUM_TEXT 48
void dc_content_sum_write(const struct dc_content_sum *s, char ret[DC_CONTENT_SUM_TEXT]);
bool dc_content_sum_parse(const char *text, struct dc_content_sum *ret);
