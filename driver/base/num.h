// SPDX-License-Identifier: Apache-2.0
/*
 * base/num.h - helpers for untrusted numbers: checked arithmetic, alignment and endian-specific
 * loads.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DC_KIB 1024ull
#define DC_MIB (1024 * DC_KIB)
#define DC_GIB (1024 * DC_MIB)

/* These macros evaluate their arguments twice, so do not pass function calls. */
#define DC_MIN(a, b)  ((a) < (b) ? (a) : (b))
#define DC_MAX(a, b)  ((a) > (b) ? (a) : (b))
#define DC_LEN(array) (sizeof(array) / sizeof((array)[0]))

/* The struct that embeds *ptr as its member. */
#define dc_container_of(ptr, type, member) \
    ((type *)(void *)((char *)(ptr)-offsetof(type, member)))

/* Compute a + b and a * b. On overflow, they return false and leave *ret unchanged. */
static inline bool dc_add(uint64_t a, uint64_t b, uint64_t *ret)
{
    uint64_t r;
    if (__builtin_add_overflow(a, b, &r))
        return false;
    *ret = r;
    return true;
}

static inline bool dc_mul(uint64_t a, uint64_t b, uint64_t *ret)
{
    uint64_t r;
    if (__builtin_mul_overflow(a, b, &r))
        return false;
    *ret = r;
    return true;
}

/*
 * Round n to a multiple of align, a power of two. The caller must ensure that rounding up does
 * not overflow.
 */
static inline uint64_t dc_align_down(uint64_t n, uint64_t align)
{
    return n & ~(align - 1);
}

static inline uint64_t dc_align_up(uint64_t n, uint64_t align)
{
    return dc_align_down(n + align - 1, align);
}

static inline uint16_t dc_be16(const void *p)
{
    const uint8_t *b = p;
    return (uint16_t)(b[0] << 8 | b[1]);
}

static inline uint32_t dc_be32(const void *p)
{
    const uint8_t *b = p;
    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

static inline uint64_t dc_be64(const void *p)
{
    return (uint64_t)dc_be32(p) << 32 | dc_be32((const uint8_t *)p + 4);
}

static inline uint16_t dc_le16(const void *p)
{
    const uint8_t *b = p;
    return (uint16_t)(b[0] | b[1] << 8);
}

static inline uint32_t dc_le32(const void *p)
{
    return (uint32_t)dc_le16((const uint8_t *)p + 2) << 16 | dc_le16(p);
}

static inline uint64_t dc_le64(const void *p)
{
    return (uint64_t)dc_le32((const uint8_t *)p + 4) << 32 | dc_le32(p);
}

/* True when all len bytes are zero. */
bool dc_all_zero(const void *p, size_t len);

/* Parses an unsigned decimal number. Returns false on overflow or any non-digit. */
bool dc_parse_u64(const char *s, uint64_t *ret);

/*
 * Parses a Kubernetes quantity ("10Gi", "1.5G", "100", "1e3") into bytes, rounding up. Returns
 * false if it is invalid, negative or above 2^63 - 1. See the Kubernetes API reference,
 * "Quantity", v1.36.
 */
bool dc_parse_quantity(const char *s, uint64_t *ret);

#define DC_SIZE_TEXT 32
/* Formats a human-readable size, such as "1.50 GiB". Returns ret. */
const char *dc_size_text(uint64_t bytes, char ret[DC_SIZE_TEXT]);
