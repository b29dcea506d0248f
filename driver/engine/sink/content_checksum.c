// SPDX-License-Identifier: Apache-2.0
/*
 * sink/content_checksum.c - a checksum of a volume's content that is independent of write
 * order.
 */
#include "sink/content_checksum.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Inline xxHash, which avoids a runtime dependency and allows its state on the stack. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "base/num.h"

static const char zeros[4096]; /* Padding for a short block. */

static void add_hash(struct dc_sum *sum, XXH128_hash_t h)
{
    bool carry = __builtin_add_overflow(sum->lo, h.low64, &sum->lo);

    sum->hi += h.high64 + carry;
}

/* Hashes a short block as if it were padded with zeros. */
static XXH128_hash_t hash_short_block(const char *data, size_t len, uint32_t block,
                                      uint64_t off)
{
    XXH3_state_t state;

    XXH3_INITSTATE(&state); /* The reset would otherwise read uninitialized memory. */
    (void)XXH3_128bits_reset_withSeed(&state, off);
    (void)XXH3_128bits_update(&state, data, len);
    for (size_t left = block - len; left > 0;) {
        size_t n = DC_MIN(left, sizeof zeros);

        (void)XXH3_128bits_update(&state, zeros, n);
        left -= n;
    }
    return XXH3_128bits_digest(&state);
}

void dc_sum_add(struct dc_sum *sum, uint64_t off, const void *data, size_t len, uint32_t block)
{
    const char *at = data;

    assert(block > 0 && off % block == 0);
    for (; len >= block; at += block, off += block, len -= block) {
        if (!dc_all_zero(at, block))
            add_hash(sum, XXH3_128bits_withSeed(at, block, off));
    }
    if (len > 0 && !dc_all_zero(at, len))
        add_hash(sum, hash_short_block(at, len, block, off));
}

void dc_sum_merge(struct dc_sum *sum, const struct dc_sum *other)
{
    add_hash(sum, (XXH128_hash_t){.low64 = other->lo, .high64 = other->hi});
}

bool dc_sum_same(const struct dc_sum *a, const struct dc_sum *b)
{
    return a->lo == b->lo && a->hi == b->hi;
}

const char *dc_sum_text(const struct dc_sum *sum, char ret[DC_SUM_TEXT])
{
    (void)snprintf(ret, DC_SUM_TEXT, "%016" PRIx64 "%016" PRIx64, sum->hi, sum->lo);
    return ret;
}

bool dc_sum_parse(const char *text, struct dc_sum *ret)
{
    static const char digits[] = "0123456789abcdef";
    uint64_t half[2] = {0};

    if (strlen(text) != DC_SUM_TEXT - 1 || strspn(text, digits) != DC_SUM_TEXT - 1)
        return false;
    for (size_t i = 0; i < DC_SUM_TEXT - 1; i++)
        half[i / 16] = half[i / 16] << 4 | (uint64_t)(strchr(digits, text[i]) - digits);
    *ret = (struct dc_sum){.hi = half[0], .lo = half[1]};
    return true;
}

void dc_content_sum_write(const struct dc_content_sum *s, char ret[DC_CONTENT_SUM_TEXT])
{
    char hex[DC_SUM_TEXT];

    (void)snprintf(ret, DC_CONTENT_SUM_TEXT, "%" PRIu32 ":%s", s->block,
                   dc_sum_text(&s->sum, hex));
}

bool dc_content_sum_parse(const char *text, struct dc_content_sum *ret)
{
    char *end = NULL;
    const unsigned long block = strtoul(text, &end, 10);

    if (*end != ':' || block == 0 || block > UINT32_MAX || !dc_sum_parse(end + 1, &ret->sum))
        return false;
    ret->block = (uint32_t)block;
    return true;
}
