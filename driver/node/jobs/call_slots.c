// SPDX-License-Identifier: Apache-2.0
/* node/jobs/call_slots.c - counts the running calls to buckets by namespace. */
#include "node/jobs/call_slots.h"

#include <string.h>

#include "base/time/clock.h"

static bool has_free_slot(const struct dc_table *t, const char *tenant)
{
    unsigned all = 0, own = 0;

    for (const struct dc_call_slot *s = LIST_FIRST(&t->calls); s; s = LIST_NEXT(s, link)) {
        all++;
        own += strcmp(s->tenant, tenant) == 0;
    }
    return dc_fair_share_allows(own, all, DC_CALL_SLOTS);
}

int dc_call_slot_acquire(struct dc_table *t, struct dc_call_slot *slot, uint32_t timeout_ms,
                         struct dc_err *err)
{
    const uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&t->monitor);
    while (!has_free_slot(t, slot->tenant) && !t->stopping &&
           dc_monitor_wait_until(&t->monitor, until))
        continue;
    const bool is_free = has_free_slot(t, slot->tenant);
    if (is_free)
        LIST_INSERT_HEAD(&t->calls, slot, link);
    dc_monitor_unlock(&t->monitor);
    return is_free ? 0
                   : dc_fail(err, DC_BUSY, 0,
                             "the agent is running as many calls to buckets as it allows, in "
                             "total or for this namespace; try again later");
}

void dc_call_slot_release(struct dc_table *t, struct dc_call_slot *slot)
{
    dc_monitor_lock(&t->monitor);
    LIST_REMOVE(slot, link);
    dc_monitor_wake_all(&t->monitor);
    dc_monitor_unlock(&t->monitor);
}
