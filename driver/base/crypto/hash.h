// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/hash.h - FNV-1a, 64 bits (http://www.isthe.com/chongo/tech/comp/fnv/). It tells
 * texts apart, and is no protection: collisions can be made. Labels in clusters hold its
 * values, so it must not change.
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

/* One more text, which ends the one before: "a" and "bc" differ from "ab" and "c". */
static inline uint64_t dc_hash_add_field(uint64_t hash, const char *text)
{
    return dc_hash_add_text(dc_hash_add_byte(hash, 0), text);
}
