// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/crc.c - computes CRCs with carry-less multiplication if the CPU supports it,
 * otherwise with a table.
 *
 * Bit 63 of a word is x^0. 32-bit polynomials are multiplied by x^32, so the same code handles
 * both widths.
 */
#include "base/crypto/crc.h"

#include <string.h>
#ifdef __x86_64__
#include <wmmintrin.h>
#endif

#include "base/num.h"

#define ONE (UINT64_C(1) << 63)

enum { BLOCK = 64 }; /* Bytes folded per iteration. */

static uint64_t multiply_by_x(const struct dc_crc *c, uint64_t a)
{
    return a >> 1 ^ (a & 1) * c->polynomial;
}

static uint64_t multiply_words(const struct dc_crc *c, uint64_t a, uint64_t b)
{
    uint64_t sum = 0;

    for (; b != 0; b <<= 1, a = multiply_by_x(c, a))
        sum ^= (b >> 63) * a;
    return sum;
}

uint64_t dc_crc_shift(const struct dc_crc *c, uint64_t crc, uint64_t bytes_after)
{
    for (uint64_t power = ONE >> 8; bytes_after > 0; bytes_after >>= 1) {
        if (bytes_after & 1)
            crc = multiply_words(c, crc, power);
        power = multiply_words(c, power, power);
    }
    return crc;
}

bool dc_crc_init(struct dc_crc *c, const char *name)
{
    static const struct {
        const char *name;
        unsigned bytes;
        uint64_t polynomial;
    } known[] = {{"crc32", 4, 0xedb88320},
                 {"crc32c", 4, 0x82f63b78},
                 {"crc64nvme", 8, 0x9a6c9329ac4bc9b5}};
    size_t k = 0;

    while (k < DC_LEN(known) && strcmp(name, known[k].name) != 0)
        k++;
    if (k == DC_LEN(known))
        return false;
    c->bytes = known[k].bytes;
    c->polynomial = known[k].polynomial;
    for (size_t i = 0; i < DC_LEN(c->table); i++)
        c->table[i] = multiply_words(c, i, ONE >> 8);
    /*
     * These constants advance the two words of a vector by one block minus one bit. The CPU's
     * carry-less multiplication adds the missing one-bit shift.
     */
    c->fold[0] = dc_crc_shift(c, ONE >> 7, BLOCK + 7);
    c->fold[1] = dc_crc_shift(c, ONE >> 7, BLOCK - 1);
    return true;
}

static uint64_t add_by_table(const struct dc_crc *c, uint64_t rest, const uint8_t *p,
                             size_t len)
{
    for (size_t i = 0; i < len; i++)
        rest = rest >> 8 ^ c->table[(rest ^ p[i]) & 0xff];
    return rest;
}

#ifdef __x86_64__
/* Folds all blocks into one with the same CRC remainder, and returns the updated CRC state. */
__attribute__((target("pclmul"))) static uint64_t add_blocks(const struct dc_crc *c,
                                                             uint64_t rest, const uint8_t *p,
                                                             size_t blocks)
{
    const __m128i fold = _mm_loadu_si128((const void *)c->fold);
    __m128i sum[BLOCK / sizeof fold];

    memcpy(sum, p, BLOCK);
    sum[0] ^= _mm_cvtsi64_si128((long long)rest);
    while (--blocks > 0) {
        p += BLOCK;
#pragma GCC unroll 4
        for (size_t i = 0; i < DC_LEN(sum); i++)
            sum[i] = _mm_clmulepi64_si128(sum[i], fold, 0x00) ^
                     _mm_clmulepi64_si128(sum[i], fold, 0x11) ^
                     _mm_loadu_si128((const void *)(p + i * sizeof fold));
    }
    return add_by_table(c, 0, (const uint8_t *)sum, BLOCK);
}
#endif

uint64_t dc_crc_add(const struct dc_crc *c, uint64_t crc, const void *data, size_t len)
{
    const uint64_t ones = UINT64_MAX >> (64 - 8 * c->bytes);
    const uint8_t *p = data;

    crc ^= ones;
#ifdef __x86_64__
    if (len >= BLOCK && __builtin_cpu_supports("pclmul")) {
        crc = add_blocks(c, crc, p, len / BLOCK);
        p += len - len % BLOCK;
        len %= BLOCK;
    }
#endif
    return add_by_table(c, crc, p, len) ^ ones;
}
