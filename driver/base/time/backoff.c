// SPDX-License-Identifier: Apache-2.0
/* base/time/backoff.c - capped exponential backoff with jitter. */
#include "base/time/backoff.h"

#include <stdlib.h>

#include "base/num.h"

static uint64_t get_exponential_delay(const struct dc_backoff *b, unsigned attempt)
{
    return attempt < 32 ? DC_MIN((uint64_t)b->base_ms << attempt, (uint64_t)b->cap_ms)
                        : b->cap_ms;
}

uint64_t dc_backoff_ms(const struct dc_backoff *b, unsigned attempt, uint32_t random)
{
    uint64_t whole = get_exponential_delay(b, attempt), half = whole / 2;

    return half + (((whole - half) * ((uint64_t)random + 1)) >> 32);
}

uint64_t dc_backoff_random_ms(const struct dc_backoff *b, unsigned attempt)
{
    return dc_backoff_ms(b, attempt, arc4random());
}

uint64_t dc_backoff_around_ms(const struct dc_backoff *b, unsigned attempt, uint8_t jitter)
{
    uint64_t ms = get_exponential_delay(b, attempt);

    return ms * 3 / 4 + ms / 2 * jitter / UINT8_MAX;
}
