// SPDX-License-Identifier: Apache-2.0
/* source/extents.h - where a sparse file has data, asked as it is read. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Holes below this cost more requests than they save bytes: they are read as data. */
#define SOURCE_HOLE_MIN (64 * 1024ull)

struct source_extents {
    int fd;
    uint64_t size; /* of the file */
    bool blind;    /* the file system cannot tell: all is data */
    bool hole;     /* [from, to) is one; else it is data       */
    uint64_t from, to;
    uint64_t unseen; /* bytes that are taken for data behind many small holes */
};

/* Whether pos, below size, is in a hole, and where that hole or data ends: above pos. */
bool source_extents_hole(struct source_extents *e, uint64_t pos, uint64_t *ret_end);
