// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/hash.h - 64-bit FNV-1a (http://www.isthe.com/chongo/tech/comp/fnv/). It is not
 * cryptographic: collisions can be constructed. Its values are stored in Kubernetes labels, so
 * the function must not change.
 */
#pragma once
#include <stdint.h>

static inline uint64_t dc_hash_add_byte(uint64_t hash, unsigned char byte)
{
    return (hash ^ byte) * 0x100000001b3u;
}

static inline uint64_t dc_hash_add_text(uint64_t hash, const char *text)
{
    for (; *text; text++)
        hash = dc_hash_add_byte(hash, (unsigned char)*text);
    return hash;
}

static inline uint64_t dc_hash_text(const char *text)
{
    return dc_hash_add_text(0xcbf29ce484222325u, text);
}

/* Hashes a separator and then text, so that "a", "bc" and "ab", "c" give different results. */
static inline uint64_t dc_hash_add_field(uint64_t hash, const char *text)
{
    return dc_hash_add_text(dc_hash_add_byte(hash, 0), text);
}
