// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/list_slots.c - limits how many objects of a controller have an uncached list in
 * memory at once.
 *
 * A list of 2,000 pods takes about 50 MiB, and a thousand schedules can fire in the same
 * minute. An entry needs a slot to send a LIST without a field selector. It keeps the slot
 * while it only reads, because a reconciler may keep the list for its next round of requests.
 */
#include "runtime/frame/work_queue.h"

#define SLOTS 2
/* After this many rounds of reads in a row, an entry lets the others go first. */
#define ROUNDS_MAX 3

bool dc_outcome_only_reads(const struct dc_outcome *out)
{
    for (size_t i = 0; i < out->n_requests; i++)
        if (out->requests[i].verb != DC_KUBE_GET && out->requests[i].verb != DC_KUBE_LIST)
            return false;
    return out->n_requests > 0 && !out->job;
}

/* An outcome that also writes never waits, because its decision would become stale. */
static bool needs_slot(const struct dc_outcome *out)
{
    for (size_t i = 0; i < out->n_requests; i++)
        if (out->requests[i].verb == DC_KUBE_LIST && !out->requests[i].field_selector)
            return dc_outcome_only_reads(out);
    return false;
}

static void assign_slot(struct dc_entry_head *e)
{
    e->entries->work->listers++;
    e->list_rounds = 1;
}

void dc_list_slot_release(struct dc_entry_head *e)
{
    struct dc_work *w = e->entries->work;

    if (e->awaits_list_slot)
        TAILQ_REMOVE(&w->list_queue, e, list_link);
    w->listers -= e->list_rounds > 0;
    e->awaits_list_slot = false;
    e->list_rounds = 0;
}

bool dc_list_slot_acquire(struct dc_entry_head *e, const struct dc_outcome *out, bool is_urgent)
{
    struct dc_work *w = e->entries->work;

    if (e->list_rounds > 0 && e->list_rounds++ < ROUNDS_MAX)
        return true;
    dc_list_slot_release(e);
    if (!needs_slot(out))
        return true;
    if (w->listers < SLOTS && TAILQ_EMPTY(&w->list_queue)) {
        assign_slot(e);
        return true;
    }
    e->awaits_list_slot = true;
    if (is_urgent)
        TAILQ_INSERT_HEAD(&w->list_queue, e, list_link);
    else
        TAILQ_INSERT_TAIL(&w->list_queue, e, list_link);
    return false;
}

struct dc_entry_head *dc_list_slot_assign_next(struct dc_work *w)
{
    struct dc_entry_head *e = w->listers < SLOTS ? TAILQ_FIRST(&w->list_queue) : NULL;

    if (!e)
        return NULL;
    dc_list_slot_release(e);
    assign_slot(e);
    return e;
}
