// SPDX-License-Identifier: Apache-2.0
/* push/bit_set.c - a set of numbers, such as those of a disk's pieces. */
#include "push/bit_set.h"

#include <stdlib.h>

#include "base/num.h"
#include "decant/cleanup.h"

#define WORD_BITS 64

int dc_bit_set_init(struct dc_bit_set *s, uint64_t end, struct dc_err *err)
{
    s->words = calloc(end / WORD_BITS + 1, sizeof *s->words);
    return s->words ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "blocks of a chain");
}

void dc_bit_set_done(struct dc_bit_set *s)
{
    free((void *)dc_steal(s->words));
}

void dc_bit_set_add(struct dc_bit_set *s, uint64_t first, uint64_t end)
{
    for (uint64_t number = first; number < end; number++)
        s->words[number / WORD_BITS] |= UINT64_C(1) << number % WORD_BITS;
}

bool dc_bit_set_has(const struct dc_bit_set *s, uint64_t number)
{
    return s->words && (s->words[number / WORD_BITS] >> number % WORD_BITS & 1);
}

/* Finds the first bit that is 1 after an exclusive or with `flip`. */
static uint64_t find_bit(const struct dc_bit_set *s, uint64_t flip, uint64_t at, uint64_t end)
{
    for (; at < end; at += WORD_BITS - at % WORD_BITS) {
        const uint64_t rest = (s->words[at / WORD_BITS] ^ flip) >> at % WORD_BITS;

        if (rest != 0)
            return DC_MIN(at + (uint64_t)__builtin_ctzll(rest), end);
    }
    return end;
}

uint64_t dc_bit_set_find(const struct dc_bit_set *s, uint64_t first, uint64_t end)
{
    return s->words ? find_bit(s, 0, first, end) : end;
}

uint64_t dc_bit_set_find_gap(const struct dc_bit_set *s, uint64_t first, uint64_t end)
{
    return s->words ? find_bit(s, UINT64_MAX, first, end) : first;
}
