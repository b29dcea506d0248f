// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/backoff.h - how long to wait before trying again: exponential, capped, with jitter.
 */
#pragma once
#include <stdint.h>

struct dc_backoff {
    uint32_t base_ms; /* Delay before the first retry. Must be positive. */
    uint32_t cap_ms;  /* Maximum delay. */
};

/*
 * Returns the delay before retry number `attempt`, counting from 0: between 50 % and 100 % of
 * min(cap, base * 2^attempt). The caller supplies 32 random bits.
 */
uint64_t dc_backoff_ms(const struct dc_backoff *b, unsigned attempt, uint32_t random);
/* Like dc_backoff_ms(), but generates the random bits itself. */
uint64_t dc_backoff_random_ms(const struct dc_backoff *b, unsigned attempt);
/* Returns min(cap, base * 2^attempt), adjusted by -25 % (jitter 0) to +25 % (jitter 255). */
uint64_t dc_backoff_around_ms(const struct dc_backoff *b, unsigned attempt, uint8_t jitter);
