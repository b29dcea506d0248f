// SPDX-License-Identifier: Apache-2.0
/* source/http/pulled_ranges.c - a small sorted array of ranges. */
#include "source/http/pulled_ranges.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"

/* Returns the index of the first range that ends after `off`, or `set->n`. */
static unsigned find_range(const struct pulled_ranges *set, uint64_t off)
{
    unsigned i = 0;

    while (i < set->n && set->ranges[i].to <= off)
        i++;
    return i;
}

/* Moves the ranges from index `from` on, so that they begin at index `to`. */
static void move_ranges(struct pulled_ranges *set, unsigned from, unsigned to)
{
    memmove(set->ranges + to, set->ranges + from, (set->n - from) * sizeof *set->ranges);
    set->n = set->n + to - from;
}

bool pulled_ranges_is_full(const struct pulled_ranges *set)
{
    return set->n == PULLED_RANGES_MAX;
}

void pulled_ranges_add(struct pulled_ranges *set, uint64_t off, uint64_t len)
{
    unsigned first = find_range(set, off), end = first;
    uint64_t to = off + len;

    assert(!pulled_ranges_is_full(set) && (end == set->n || to <= set->ranges[end].from));
    if (first > 0 && set->ranges[first - 1].to == off)
        off = set->ranges[--first].from;
    if (end < set->n && set->ranges[end].from == to)
        to = set->ranges[end++].to;
    move_ranges(set, end, first + 1);
    set->ranges[first].from = off;
    set->ranges[first].to = to;
}

bool pulled_ranges_has(const struct pulled_ranges *set, uint64_t off, uint64_t *len)
{
    const unsigned i = find_range(set, off);

    if (i == set->n)
        return false;
    const bool has = set->ranges[i].from <= off;
    *len = DC_MIN(*len, (has ? set->ranges[i].to : set->ranges[i].from) - off);
    return has;
}

uint64_t pulled_ranges_skip(const struct pulled_ranges *set, uint64_t off)
{
    uint64_t len = UINT64_MAX;

    return pulled_ranges_has(set, off, &len) ? off + len : off;
}

void pulled_ranges_drop_before(struct pulled_ranges *set, uint64_t off)
{
    move_ranges(set, find_range(set, off), 0);
}
