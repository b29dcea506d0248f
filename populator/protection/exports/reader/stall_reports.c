// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/stall_reports.c - reports an attempt that is running, but makes no progress.
 * Pure.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "exports/reader/volume.h"
#include "schedules/push_waits.h"

#define SLOW_ATTACH_S   120
#define STALLED_QUEUE_S 3600

/*
 * A retry can take minutes to hit one of these errors again, so its start is no sign of
 * recovery.
 */
static const char *const outages[] = {"DestinationUnreachable", "DeviceError", "Timeout",
                                      "Unavailable"};

static void explain_attach(struct dc_ex_volume *volume)
{
    const int64_t since_s = volume->memory->attaching_s;
    struct dc_ex_plan *plan = &volume->plan;

    if (since_s == 0 || volume->observed.now_s - since_s < SLOW_ATTACH_S)
        return;
    volume->delay = DC_EX_SLOW_ATTACH;
    if (volume->memory->is_listing)
        dc_ex_plan_report(plan, plan->phase, plan->reason,
                          "listing the files of PVC %s on node %s has made no progress for %d "
                          "minutes; check its storage",
                          volume->observed.claim, plan->node, SLOW_ATTACH_S / 60);
    else
        dc_ex_plan_report(
            plan, plan->phase, plan->reason,
            "the volume of PVC %s is still not attached to node %s after %d minutes; "
            "check the CSI driver's node plugin on that node",
            volume->observed.claim, plan->node, SLOW_ATTACH_S / 60);
}

/* Reports what the agent says that an unfinished push is waiting for. */
static void explain_wait(struct dc_ex_volume *volume)
{
    const struct dc_ex_transfer *t = &volume->memory->transfer;
    struct dc_ex_plan *plan = &volume->plan;

    if (t->wait == DC_EX_WAITS_FOR_NOTHING || volume->observed.served != DC_EX_READABLE)
        return;
    volume->delay = DC_EX_BLOCKED;
    if (t->wait == DC_EX_WAITS_FOR_DESTINATION) {
        dc_ex_plan_report(plan, DC_EX_RUNNING, DC_EX_WAITING_FOR_DESTINATION,
                          "a request to the destination failed and will be retried: %s",
                          t->wait_text);
    } else if (t->queue_idle_s >= STALLED_QUEUE_S) {
        dc_ex_plan_report(plan, DC_EX_RUNNING, DC_EX_QUEUE_STALLED,
                          "the push is queued on node %s behind transfers that have made no "
                          "progress for an hour; find them with kubectl decant status -A",
                          plan->node);
    } else {
        volume->delay = DC_EX_QUEUED;
        dc_ex_plan_report(plan, DC_EX_RUNNING,
                          t->wait == DC_EX_WAITS_FOR_MEMORY ? DC_EX_WAITING_FOR_MEMORY
                                                            : DC_EX_QUEUED_REASON,
                          "the push is queued on node %s: %s", plan->node, t->wait_text);
    }
}

void dc_ex_explain_delays(struct dc_ex_export *x)
{
    /*
     * Pushes stay Running, because a schedule abandons a backup sooner if it is Pending with an
     * error.
     */
    const enum dc_ex_phase retrying =
        dc_ex_destination(x->object) ? DC_EX_RUNNING : DC_EX_PENDING;

    for (struct dc_ex_volume *volume = x->volumes; volume < x->volumes + x->n; volume++) {
        const struct dc_ex_observed *o = &volume->observed;
        struct dc_ex_plan *plan = &volume->plan;
        const bool starts = strcmp(plan->reason, "Starting") == 0;
        const bool has_outage = dc_strings_contain(outages, DC_LEN(outages), o->failure);

        if (volume->memory->is_listing &&
            ((starts && o->served == DC_EX_STARTING) ||
             (strcmp(plan->reason, "Pushing") == 0 && o->served == DC_EX_READABLE)))
            dc_ex_plan_report(plan, plan->phase, plan->reason,
                              "the files of PVC %s are being listed", o->claim);
        if (plan->phase == DC_EX_RUNNING)
            explain_wait(volume);
        if (has_outage && (starts || strcmp(plan->reason, "Pushing") == 0 ||
                           strcmp(plan->reason, DC_EX_WAITING_FOR_DESTINATION) == 0))
            dc_ex_plan_report(plan, retrying, o->failure, "%s", o->failure_text);
        else if (starts && o->served == DC_EX_STARTING && plan->node[0])
            explain_attach(volume);
        if (has_outage && strcmp(plan->reason, o->failure) == 0)
            volume->delay = DC_EX_BLOCKED;
    }
}
