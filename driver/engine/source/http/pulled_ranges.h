// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/pulled_ranges.h - the ranges beyond a source's position that have been pulled out
 * of order. No I/O.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum { PULLED_RANGES_MAX = 160 };

/* Initialize to zero. */
struct pulled_ranges {
    /* In ascending order. No two overlap or touch. */
    struct {
        uint64_t from, to;
    } ranges[PULLED_RANGES_MAX];
    unsigned n;
};

bool pulled_ranges_is_full(const struct pulled_ranges *set);
/* Adds a range that overlaps no other. The set must not be full. */
void pulled_ranges_add(struct pulled_ranges *set, uint64_t off, uint64_t len);
/*
 * Returns true if the byte at `off` is in the set. Reduces `*len` to the length for which that
 * answer holds.
 */
bool pulled_ranges_has(const struct pulled_ranges *set, uint64_t off, uint64_t *len);
/* Returns the first offset from `off` on that is not in the set. */
uint64_t pulled_ranges_skip(const struct pulled_ranges *set, uint64_t off);
/* Forgets the ranges that end at or before `off`. */
void pulled_ranges_drop_before(struct pulled_ranges *set, uint64_t off);
