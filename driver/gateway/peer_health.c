// SPDX-License-Identifier: Apache-2.0
/* gateway/peer_health.c - remembers the current series of failed calls to each kind of peer. */
#include "gateway/peer_health.h"

#include <pthread.h>

#include "base/time/clock.h"

/*
 * Failures expire after this time, because an idle gateway makes no calls and would never see a
 * peer recover.
 */
#define FORGET_MS 300000u

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct failures {
    uint64_t first_ms, last_ms; /* `last_ms` is 0 if the last call succeeded. */
} failures[DC_GW_AGENTS + 1];

static bool is_recent(const struct failures *f)
{
    return f->last_ms > 0 && dc_clock_ms() - f->last_ms < FORGET_MS;
}

void dc_gw_record_call(enum dc_gw_peer peer, bool responded)
{
    struct failures *f = &failures[peer];

    pthread_mutex_lock(&lock);
    if (!is_recent(f))
        f->first_ms = dc_clock_ms();
    f->last_ms = responded ? 0 : dc_clock_ms();
    pthread_mutex_unlock(&lock);
}

uint64_t dc_gw_get_failing_s(enum dc_gw_peer peer)
{
    const struct failures *f = &failures[peer];

    pthread_mutex_lock(&lock);
    const uint64_t ms = is_recent(f) ? f->last_ms - f->first_ms : 0;
    pthread_mutex_unlock(&lock);
    return ms / 1000;
}
