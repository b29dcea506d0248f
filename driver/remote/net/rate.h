// SPDX-License-Identifier: Apache-2.0
/*
 * net/rate.h - so many bytes a second, over many receivers: a token bucket that may be overdrawn
 * by what has come already. Pure: the caller brings the time.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

struct dc_rate {
    uint64_t per_s; /* bytes; 0: no limit           */
    int64_t tokens; /* bytes that may come; < 0: debt */
    uint64_t at_ns; /* when that was so              */
};

/* Starts with an empty bucket, so that short transfers are held to the limit too. */
void dc_rate_init(struct dc_rate *r, uint64_t per_s, uint64_t now_ns);
/* How long until bytes may come again, in ns; 0: now. */
uint64_t dc_rate_wait_ns(struct dc_rate *r, uint64_t now_ns);
/* So many have come. At most 2^32 at once. */
void dc_rate_spend(struct dc_rate *r, uint64_t bytes);
