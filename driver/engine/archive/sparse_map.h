// SPDX-License-Identifier: Apache-2.0
/* archive/sparse_map.h - finds the ranges of a file that an archive stores. */
#pragma once
#include <stdint.h>
#include <sys/stat.h>

#include "base/text/pax_records.h"
#include "decant/err.h"

struct sparse_extent {
    uint64_t file_offset;
    uint64_t data_offset; /* The total length of the preceding extents. */
    uint64_t len;
};

struct sparse_map {
    struct sparse_extent *extents; /* In ascending order. Owned. */
    /* 0 if the whole file is stored. A file without data has one empty extent. */
    size_t count;
    enum dc_file_allocation allocation;
};

/*
 * Maps a regular file that is not empty, on a file system with these DC_FS_* traits. Small
 * holes count as data, as do larger ones in a very fragmented file, to keep the map within a
 * reader's limits. The result does not depend on the page cache.
 */
int sparse_map_find(int fd, const struct stat *st, unsigned fs_traits, struct sparse_map *ret,
                    struct dc_err *err);
void sparse_map_done(struct sparse_map *m); /* Accepts a zeroed struct. */

/* Returns how many bytes of a file of this size are stored. */
uint64_t sparse_map_get_data_bytes(const struct sparse_map *m, uint64_t size);
