// SPDX-License-Identifier: Apache-2.0
/* source/extents.c - lseek(2) SEEK_DATA and SEEK_HOLE, with small holes left out. */
#include "source/extents.h"

#include <errno.h>
#include <unistd.h>

#include "base/num.h"

enum { SMALL_HOLES_AT_ONCE = 64 }; /* a bound for one look; the next goes on */
/*
 * Where one look has found small holes alone, more would cost as much as the reading. What is taken
 * for data instead doubles with each such look, up to so much: more zeros than that are never read.
 */
#define UNSEEN_LEAST (4 * DC_MIB)
#define UNSEEN_MOST  (64 * DC_MIB)

/* Where the next data or hole begins, at pos or behind it, at most at the size. */
static uint64_t extent_next(struct source_extents *e, uint64_t pos, int whence)
{
    off_t at = lseek(e->fd, (off_t)pos, whence);

    if (at >= 0)
        return DC_MIN((uint64_t)at, e->size);
    if (errno != ENXIO) /* ENXIO: there is none up to the end */
        e->blind = true;
    return e->size;
}

/* Data begins at pos: to the next hole that is worth it. */
static uint64_t data_end(struct source_extents *e, uint64_t pos)
{
    uint64_t end = pos;

    for (int i = 0; i < SMALL_HOLES_AT_ONCE; i++) {
        end = extent_next(e, end, SEEK_HOLE);
        uint64_t data = end < e->size ? extent_next(e, end, SEEK_DATA) : end;

        if (end == e->size || data - end >= SOURCE_HOLE_MIN) {
            e->unseen = 0;
            return end;
        }
        end = data; /* at the size: the small hole is the last */
    }
    e->unseen = DC_MIN(DC_MAX(2 * e->unseen, UNSEEN_LEAST), UNSEEN_MOST);
    return end + DC_MIN(e->unseen, e->size - end);
}

static void extents_find(struct source_extents *e, uint64_t pos)
{
    uint64_t data = extent_next(e, pos, SEEK_DATA);

    e->from = pos;
    e->hole = data - pos >= SOURCE_HOLE_MIN;
    e->to = e->hole ? data : data_end(e, data);
    if (e->to <= pos) /* the file changes meanwhile */
        e->blind = true;
}

bool source_extents_hole(struct source_extents *e, uint64_t pos, uint64_t *ret_end)
{
    if (!e->blind && (pos < e->from || pos >= e->to))
        extents_find(e, pos);
    *ret_end = e->blind ? e->size : e->to;
    return e->hole && !e->blind;
}
