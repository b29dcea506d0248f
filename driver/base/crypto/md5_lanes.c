// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/md5_lanes.c - the four rounds of RFC 1321 section 3.4, with a vector in place of
 * each word.
 */
#include "base/crypto/md5_lanes.h"

#include "base/num.h"

typedef uint32_t words __attribute__((vector_size(4 * DC_MD5_LANES)));

static const uint32_t sines[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613,
    0xfd469501, 0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193,
    0xa679438e, 0x49b40821, 0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d,
    0x02441453, 0xd8a1e681, 0xe7d3fbc8, 0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed,
    0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 0xfffa3942, 0x8771f681, 0x6d9d6122,
    0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 0x289b7ec6, 0xeaa127fa,
    0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 0xf4292244,
    0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb,
    0xeb86d391,
};
static const uint8_t rotations[4][4] = {
    {7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};

/*
 * Each step depends on b, the result of the previous step. Using b as late as possible shortens
 * the dependency chain.
 */
__attribute__((always_inline)) static inline void run_block(words state[4], const words x[16])
{
    words a = state[0], b = state[1], c = state[2], d = state[3];

#pragma GCC unroll 64
    for (unsigned i = 0; i < 64; i++) {
        const unsigned by = rotations[i / 16][i % 4];
        words sum = a + sines[i];

        if (i < 16)
            sum = sum + x[i] + (d ^ (b & (c ^ d)));
        else if (i < 32)
            sum = sum + x[(5 * i + 1) % 16] + (c & ~d) + (b & d);
        else if (i < 48)
            sum = sum + x[(3 * i + 5) % 16] + (b ^ (c ^ d));
        else
            sum = sum + x[7 * i % 16] + (c ^ (b | ~d));
        a = d;
        d = c;
        c = b;
        b += sum << by | sum >> (32 - by);
    }
    state[0] += a;
    state[1] += b;
    state[2] += c;
    state[3] += d;
}

__attribute__((always_inline)) static inline void run_blocks(
    uint32_t state[DC_MD5_LANES][4], const uint8_t *const data[DC_MD5_LANES], size_t blocks)
{
    words all[4], x[16];

    for (unsigned i = 0; i < 4; i++)
        all[i] = (words){state[0][i], state[1][i], state[2][i], state[3][i]};
    for (size_t at = 0; at < blocks * DC_MD5_BLOCK;) {
        for (unsigned i = 0; i < 16; i++, at += 4)
            x[i] = (words){dc_le32(data[0] + at), dc_le32(data[1] + at), dc_le32(data[2] + at),
                           dc_le32(data[3] + at)};
        run_block(all, x);
    }
    for (unsigned i = 0; i < 4 * DC_MD5_LANES; i++)
        state[i / 4][i % 4] = all[i % 4][i / 4];
}

#ifdef __x86_64__
/* AVX-512 has single instructions for rotation and for any three-input Boolean function. */
__attribute__((target("avx512vl"))) static void run_with_avx512(
    uint32_t state[DC_MD5_LANES][4], const uint8_t *const data[DC_MD5_LANES], size_t blocks)
{
    run_blocks(state, data, blocks);
}
#endif

void dc_md5_run_lanes(uint32_t state[DC_MD5_LANES][4], const uint8_t *const data[DC_MD5_LANES],
                      size_t blocks)
{
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx512vl")) {
        run_with_avx512(state, data, blocks);
        return;
    }
#endif
    run_blocks(state, data, blocks);
}
