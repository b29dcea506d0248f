// SPDX-License-Identifier: Apache-2.0
/* net/rate.c - see rate.h. */
#include "net/rate.h"

#include "base/clock.h"
#include "base/num.h"

/*
 * What may be saved up while nothing comes: a tenth of a second's bytes, for timers are late by
 * milliseconds and a receiver takes some of what is due at once.
 */
enum { SAVE_PARTS = 10, SAVE_LEAST = 16 * 1024 };

/* No machine is faster, and products with nanoseconds of a second stay within 128 bits. */
#define RATE_MAX ((uint64_t)INT64_MAX / 4)

void dc_rate_init(struct dc_rate *r, uint64_t per_s, uint64_t now_ns)
{
    *r = (struct dc_rate){.per_s = DC_MIN(per_s, RATE_MAX), .at_ns = now_ns};
}

/* Add what has become due since the last look; parts of a byte stay for the next one. */
static void rate_refill(struct dc_rate *r, uint64_t now_ns)
{
    int64_t most = (int64_t)DC_MAX(r->per_s / SAVE_PARTS, (uint64_t)SAVE_LEAST);

    if (now_ns <= r->at_ns)
        return;
    __extension__ unsigned __int128 due =
        (unsigned __int128)(now_ns - r->at_ns) * r->per_s / DC_NS_PER_S;

    if (due == 0)
        return;
    if (due >= (uint64_t)(most - r->tokens)) {
        r->tokens = most;
        r->at_ns = now_ns;
        return;
    }
    r->tokens += (int64_t)due;
    r->at_ns += (uint64_t)((due * DC_NS_PER_S + r->per_s - 1) / r->per_s);
}

uint64_t dc_rate_wait_ns(struct dc_rate *r, uint64_t now_ns)
{
    if (r->per_s == 0)
        return 0;
    rate_refill(r, now_ns);
    if (r->tokens > 0)
        return 0;
    __extension__ unsigned __int128 wait =
        ((unsigned __int128)(1 - r->tokens) * DC_NS_PER_S + r->per_s - 1) / r->per_s;
    return wait > UINT64_MAX ? UINT64_MAX : (uint64_t)wait;
}

void dc_rate_spend(struct dc_rate *r, uint64_t bytes)
{
    const int64_t debt_most = -(int64_t)RATE_MAX;

    if (r->per_s > 0 && r->tokens > debt_most)
        r->tokens -= (int64_t)DC_MIN(bytes, (uint64_t)UINT32_MAX);
}
