// SPDX-License-Identifier: Apache-2.0
/*
 * compare/verified_cache.h - remembers what has been verified, so that the backups of a chain
 * need not read it again.
 *
 * A key is a hash of everything that the result depends on. The cache holds the most recently
 * used keys in at most 80 MiB. Forgetting one only costs time, so adding never fails.
 */
#pragma once
#include "chain/index.h"

struct dc_source;

struct dc_verified_key {
    uint64_t words[2];
};

/* What a block in the middle of a file contributes to it. Zero for other keys. */
struct dc_verified_value {
    uint64_t sum;    /* Its share of the checksum of the contents. */
    uint64_t layout; /* A hash of the offsets in the file to which its data belongs. */
};

/* The number of other keys that can be used before an unused key may be forgotten. */
#define DC_VERIFIED_KEYS ((size_t)768 * 1024)

/* A zeroed cache is empty. */
struct dc_verified_cache {
    /* Once `recent` is full, it replaces `earlier`. */
    struct dc_verified_table {
        struct dc_verified_slot *slots;
        size_t capacity, n;
    } recent, earlier;
};
void dc_verified_cache_done(struct dc_verified_cache *c);

void dc_verified_cache_add(struct dc_verified_cache *c, struct dc_verified_key key,
                           struct dc_verified_value value);
/* `ret` may be NULL. */
bool dc_verified_cache_find(struct dc_verified_cache *c, struct dc_verified_key key,
                            struct dc_verified_value *ret);

/* --- Keys --- */

/* Computes keys from the blocks of one index. */
struct dc_key_builder {
    const struct dc_chain_index *index;
    /* For each object, a hash of its location, version, size and payload key. */
    struct dc_verified_key objects[DC_CHAIN_OBJECTS_MAX];
    struct dc_digest *digest;
    struct dc_err err; /* The first error. Keys are invalid if it is set. */
};

/* `index` is that of `source`. Call dc_key_builder_done() even after a failure. */
int dc_key_builder_init(struct dc_key_builder *k, const struct dc_source *source,
                        const struct dc_chain_index *index, struct dc_err *err);
void dc_key_builder_done(struct dc_key_builder *k); /* Accepts a zeroed struct. */

void dc_key_builder_add(struct dc_key_builder *k, const void *data, size_t len);
/* Adds the block's object, range and checksum. */
void dc_key_builder_add_block(struct dc_key_builder *k, size_t block);
/* Returns the key of what was added since the last call. Keys of different kinds differ. */
enum dc_key_kind { DC_KEY_OBJECT, DC_KEY_BLOCK, DC_KEY_STRETCH, DC_KEY_INNER_BLOCK };
struct dc_verified_key dc_key_builder_finish(struct dc_key_builder *k, enum dc_key_kind kind);
