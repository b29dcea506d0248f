// SPDX-License-Identifier: Apache-2.0
/* push/bit_set.h - a set of numbers, to which one thread adds while others read it. */
#pragma once
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* A zeroed set is empty, and nothing can be added to it. */
struct dc_bit_set {
    _Atomic uint64_t *words;
};

/* The set can hold the numbers below `end`. */
int dc_bit_set_init(struct dc_bit_set *s, uint64_t end, struct dc_err *err);
void dc_bit_set_done(struct dc_bit_set *s);
void dc_bit_set_add(struct dc_bit_set *s, uint64_t first, uint64_t end);
bool dc_bit_set_has(const struct dc_bit_set *s, uint64_t number);
/* Return the first number from `first` on that is, or is not, in the set, but at most `end`. */
uint64_t dc_bit_set_find(const struct dc_bit_set *s, uint64_t first, uint64_t end);
uint64_t dc_bit_set_find_gap(const struct dc_bit_set *s, uint64_t first, uint64_t end);
