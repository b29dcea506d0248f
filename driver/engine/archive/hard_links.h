// SPDX-License-Identifier: Apache-2.0
/*
 * archive/hard_links.h - remembers where each inode with several names was first archived.
 *
 * This is a hash table whose chains are in a spool, so its memory is at most 12 MiB.
 */
#pragma once
#include <sys/stat.h>

#include "archive/spool.h"

/* Set `inodes` to an empty spool, and zero the rest. */
struct hard_links {
    struct spool inodes;
    uint32_t *buckets; /* The number of each chain's newest record, counted from 1, or 0. */
};

static inline bool is_hard_linked(const struct stat *st)
{
    return !S_ISDIR(st->st_mode) && st->st_nlink > 1;
}

/*
 * Sets *ret_first to the `position` that was passed when this inode was first seen. Fails like
 * spool_append(), or with DC_UNSUPPORTED after four billion inodes.
 */
int hard_links_track(struct hard_links *l, const struct stat *st, uint64_t position,
                     uint64_t *ret_first, struct dc_err *err);
/* Sets *position like hard_links_track() if the inode has been seen, but never records it. */
int hard_links_find(const struct hard_links *l, const struct stat *st, uint64_t *position,
                    struct dc_err *err);
void hard_links_done(struct hard_links *l);
