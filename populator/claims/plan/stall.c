// SPDX-License-Identifier: Apache-2.0
/* plan/stall.c - see stall.h. */
#include "plan/stall.h"

#include "base/hash.h"
#include "plan/steps.h"

#define STALL_MS (DC_STALL_MINUTES * UINT64_C(60000))

/* A warning has said what is wrong; and people may take as long as they like. */
static bool is_ordinary_wait(const struct dc_action *a)
{
    const struct dc_report *r = &a->report;

    return a->kind == DC_ACT_REST && r->event != DC_EVENT_WARNING &&
           r->phase != DC_PHASE_NONE && r->phase != DC_PHASE_Succeeded &&
           r->phase != DC_PHASE_Failed && !plan_same(r->reason, "WaitForFirstConsumer") &&
           !plan_same(r->reason, "WaitingForUpload");
}

void dc_stall_check(struct dc_stall *stall, const struct dc_observed *o, uint64_t pulled_bytes,
                    struct dc_action *a)
{
    if (!is_ordinary_wait(a)) {
        stall->hash = 0;
        return;
    }
    const struct dc_report was = a->report;
    uint64_t hash =
        (dc_hash_text(was.message) + pulled_bytes + o->fill.durable_bytes) | UINT64_C(1) << 63;

    if (hash != stall->hash)
        *stall = (struct dc_stall){hash, o->now_ms};
    if (o->now_ms - stall->since_ms < STALL_MS)
        plan_wake_within(a, stall->since_ms + STALL_MS - o->now_ms);
    else
        plan_report(
            a, was.phase, DC_EVENT_WARNING, was.reason,
            "%.400s; nothing has moved for %u minutes: unless the storage is that slow, an "
            "administrator has to look at the CSI driver and the events in the hidden "
            "namespace",
            was.message, DC_STALL_MINUTES);
}
