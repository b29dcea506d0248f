// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/list_slots.c - limits how many uncached lists a controller has in memory at
 * once, and how often it requests the same one.
 *
 * A list of 2,000 pods takes tens of MiB, and a thousand schedules can fire in the same minute.
 * An entry needs a slot to send a LIST without a field selector. It keeps the slot while it
 * only reads, because a reconciler may keep the list for its next round of requests.
 *
 * Entries that wait for the same lists get a slot together, and share the responses. These are
 * as fresh as their own would be, because all of them have asked before the requests are sent.
 * If they need further lists, they take turns within their slot.
 */
#include <string.h>

#include "base/num.h"
#include "runtime/frame/work_queue.h"

/* After this many rounds of reads in a row, an entry lets the others go first. */
#define ROUNDS_MAX 3
/* A larger group would delay other controllers with the requests that it does not share. */
#define GROUP_MAX 128

/* --- Requests --- */

bool dc_outcome_only_reads(const struct dc_outcome *out)
{
    for (size_t i = 0; i < out->n_requests; i++)
        if (out->requests[i].verb != DC_KUBE_GET && out->requests[i].verb != DC_KUBE_LIST)
            return false;
    return out->n_requests > 0 && !out->job;
}

bool dc_is_large_list(const struct dc_kube_request *request)
{
    return request->verb == DC_KUBE_LIST && !request->field_selector;
}

/* An outcome that also writes never waits, because its decision would become stale. */
static bool needs_slot(const struct dc_outcome *out)
{
    for (size_t i = 0; i < out->n_requests; i++)
        if (dc_is_large_list(&out->requests[i]))
            return dc_outcome_only_reads(out);
    return false;
}

static bool is_same_text(const char *a, const char *b)
{
    return strcmp(a ? a : "", b ? b : "") == 0;
}

const struct dc_kube_request *dc_find_same_list(const struct dc_outcome *out,
                                                const struct dc_kube_request *list)
{
    for (const struct dc_kube_request *r = out->requests; r < out->requests + out->n_requests;
         r++)
        if (dc_is_large_list(r) && r->ref.kind == list->ref.kind && r->limit == list->limit &&
            r->reader == list->reader && r->metadata_only == list->metadata_only &&
            is_same_text(r->ref.ns, list->ref.ns) &&
            is_same_text(r->label_selector, list->label_selector) &&
            is_same_text(r->continue_token, list->continue_token))
            return r;
    return NULL;
}

static bool has_all_lists(const struct dc_outcome *out, const struct dc_outcome *other)
{
    for (size_t i = 0; i < other->n_requests; i++)
        if (dc_is_large_list(&other->requests[i]) &&
            !dc_find_same_list(out, &other->requests[i]))
            return false;
    return true;
}

/* --- Slots --- */

void dc_list_slots_init(struct dc_work *w)
{
    TAILQ_INIT(&w->list_queue);
    for (size_t i = 0; i < DC_LEN(w->list_slots); i++)
        TAILQ_INIT(&w->list_slots[i].queue);
}

static struct dc_list_queue *get_queue(const struct dc_entry_head *e)
{
    return e->list_slot ? &e->list_slot->queue : &e->entries->work->list_queue;
}

static void stop_waiting_or_reading(struct dc_entry_head *e)
{
    if (e->awaited_lists)
        TAILQ_REMOVE(get_queue(e), e, list_link);
    else if (e->list_slot)
        e->list_slot->readers--;
    e->awaited_lists = NULL;
}

void dc_list_slot_release(struct dc_entry_head *e)
{
    stop_waiting_or_reading(e);
    e->list_slot = NULL;
    e->list_rounds = 0;
}

bool dc_list_slot_acquire(struct dc_entry_head *e, const struct dc_outcome *out, bool is_urgent)
{
    if (e->list_slot && ++e->list_rounds >= ROUNDS_MAX)
        dc_list_slot_release(e);
    if (!needs_slot(out))
        return true;
    stop_waiting_or_reading(e);
    e->awaited_lists = out;
    if (is_urgent)
        TAILQ_INSERT_HEAD(get_queue(e), e, list_link);
    else
        TAILQ_INSERT_TAIL(get_queue(e), e, list_link);
    return false;
}

static void assign_slot(struct dc_entry_head *e, struct dc_list_slot *slot)
{
    stop_waiting_or_reading(e);
    e->list_slot = slot;
    slot->readers++;
}

/* Takes the first entry and those that need no other lists. Returns their number. */
static size_t take_entries_sharing_lists(struct dc_list_queue *queue, struct dc_list_slot *slot,
                                         struct dc_turn *ret[GROUP_MAX])
{
    struct dc_entry_head *e = TAILQ_FIRST(queue), *next;
    const struct dc_outcome *lists = e ? e->awaited_lists : NULL;
    size_t n = 0;

    for (; e && n < GROUP_MAX; e = next) {
        next = TAILQ_NEXT(e, list_link);
        if (!has_all_lists(lists, e->awaited_lists))
            continue;
        assign_slot(e, slot);
        ret[n++] = e->turn;
    }
    return n;
}

void dc_list_slots_assign(struct dc_work *w, void (*resume)(struct dc_turn **group, size_t n))
{
    struct dc_turn *group[GROUP_MAX];
    size_t n;

    for (struct dc_list_slot *s = w->list_slots; s < w->list_slots + DC_LEN(w->list_slots); s++)
        while (s->readers == 0 &&
               (n = take_entries_sharing_lists(
                    TAILQ_EMPTY(&s->queue) ? &w->list_queue : &s->queue, s, group)) > 0)
            resume(group, n);
}
