// SPDX-License-Identifier: Apache-2.0
/* archive/hard_links.c - looks up inodes in hash chains that are stored in a spool. */
#include "archive/hard_links.h"

#include <stdlib.h>

#include "decant/cleanup.h"

/* A prime, so that inode numbers with any stride use all buckets. */
#define BUCKETS 2097143u

struct inode_record {
    uint64_t dev, ino;
    uint64_t position;
    uint64_t older; /* The number of the chain's next record, or 0. */
};

/* Neighbouring inodes get neighbouring buckets, which keeps reads of the spool local. */
static uint32_t *get_bucket(const struct hard_links *l, const struct stat *st)
{
    return &l->buckets[(st->st_ino + st->st_dev * UINT64_C(0x9e3779b1)) % BUCKETS];
}

int hard_links_find(const struct hard_links *l, const struct stat *st, uint64_t *position,
                    struct dc_err *err)
{
    struct inode_record r;

    for (uint64_t number = l->buckets ? *get_bucket(l, st) : 0; number > 0; number = r.older) {
        if (spool_read(&l->inodes, (number - 1) * sizeof r, &r, sizeof r, err) != 0)
            return -1;
        if (r.dev == st->st_dev && r.ino == st->st_ino) {
            *position = r.position;
            break;
        }
    }
    return 0;
}

int hard_links_track(struct hard_links *l, const struct stat *st, uint64_t position,
                     uint64_t *ret_first, struct dc_err *err)
{
    const uint64_t count = spool_length(&l->inodes) / sizeof(struct inode_record);
    uint64_t first = UINT64_MAX;

    if (!l->buckets)
        l->buckets = calloc(BUCKETS, sizeof *l->buckets);
    if (!l->buckets)
        return dc_fail(err, DC_NO_MEMORY, 0, "a hard link");
    if (hard_links_find(l, st, &first, err) != 0)
        return -1;
    if (first != UINT64_MAX) {
        *ret_first = first;
        return 0;
    }
    if (count == UINT32_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the volume has more than four billion files with hard links");
    uint32_t *bucket = get_bucket(l, st);
    const struct inode_record r = {st->st_dev, st->st_ino, position, *bucket};
    if (spool_append(&l->inodes, &r, sizeof r, err) != 0)
        return -1;
    *bucket = (uint32_t)count + 1;
    *ret_first = position;
    return 0;
}

void hard_links_done(struct hard_links *l)
{
    spool_done(&l->inodes);
    free(dc_steal(l->buckets));
}
