// SPDX-License-Identifier: Apache-2.0
/* files/md5_batch.c - a member waits a moment for those that have been here lately; who comes last, or has waited enough, computes. */
#include "files/md5_batch.h"

#include "base/clock.h"

#define WAIT_NS   (2 * DC_NS_PER_MS)
#define LATELY_NS (10 * DC_NS_PER_MS)

void md5_batch_init(struct md5_batch *b)
{
    *b = (struct md5_batch){0};
    dc_monitor_init(&b->monitor);
}

void md5_batch_done(struct md5_batch *b)
{
    dc_monitor_done(&b->monitor);
}

static bool expects_more(const struct md5_batch *b, uint64_t now)
{
    for (const struct md5_member *m = b->members; m < b->members + DC_MD5_LANES; m++) {
        if (m->state == MD5_RUNS || (m->state == MD5_AWAY && now < m->left_ns + LATELY_NS))
            return true;
    }
    return false;
}

/* Lets go of the lock meanwhile. */
static void run_waiting(struct md5_batch *b)
{
    struct dc_digest_part parts[DC_MD5_LANES];
    struct md5_member *taken[DC_MD5_LANES];
    unsigned n = 0;

    for (struct md5_member *m = b->members; m < b->members + DC_MD5_LANES; m++) {
        if (m->state != MD5_WAITS)
            continue;
        m->state = MD5_RUNS;
        parts[n] = m->part;
        taken[n++] = m;
    }
    dc_monitor_unlock(&b->monitor);
    dc_digest_add_md5s(parts, n);
    const uint64_t now = dc_clock_ns();
    dc_monitor_lock(&b->monitor);
    while (n > 0)
        *taken[--n] = (struct md5_member){.state = MD5_AWAY, .left_ns = now};
    dc_monitor_wake_all(&b->monitor);
}

void md5_batch_add(struct md5_batch *b, unsigned member, struct dc_digest_part part)
{
    struct md5_member *me = &b->members[member];
    const uint64_t now = dc_clock_ns();

    dc_monitor_lock(&b->monitor);
    *me = (struct md5_member){.part = part, .state = MD5_WAITS};
    while (me->state == MD5_WAITS && expects_more(b, now) &&
           dc_monitor_wait_until(&b->monitor, now + WAIT_NS))
        continue;
    if (me->state == MD5_WAITS)
        run_waiting(b);
    while (me->state != MD5_AWAY)
        dc_monitor_wait(&b->monitor);
    dc_monitor_unlock(&b->monitor);
}
