// SPDX-License-Identifier: Apache-2.0
/*
 * archive/entry_cache.h - keeps the entries of a virtual tar file open between reads.
 *
 * Opening an entry generates its whole sparse map, so doing that for each read would take
 * quadratic time. A thread takes an entry out while it reads, and then puts it back.
 */
#pragma once
#include "archive/virtual_entry.h"

struct entry_cache;

struct entry_cache *entry_cache_new(void);        /* Returns NULL if out of memory. */
void entry_cache_free(struct entry_cache *cache); /* Accepts NULL. */

/* Moves the entry of file `index` to *ret. Returns false if there is none. */
bool entry_cache_take(struct entry_cache *cache, uint32_t index, struct tar_entry *ret);
/*
 * Takes over *entry, and closes the least recently used one if the cache is full. Entries that
 * were read to their end go first, so that a fast reader does not displace a slow one's entry.
 */
void entry_cache_put(struct entry_cache *cache, uint32_t index, const struct tar_entry *entry,
                     bool is_finished);
