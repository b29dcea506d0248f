// SPDX-License-Identifier: Apache-2.0
/* runtime/work_loop.c - see work_loop.h. */
#include "runtime/work_loop.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/json.h"
#include "kube/client.h"

/* Reconciled in one go before answers are read again. */
#define BATCH 256
/* Longer than any watch is behind that works. */
#define AWAIT_MS 1000

/* --- Entries --- */

static struct dc_work_entry *entry_of(struct dc_key_item *in_list)
{
    return in_list ? dc_container_of(in_list, struct dc_work_entry, in_list) : NULL;
}

static struct dc_work_entry *add_entry(struct dc_work_loop *w, const char *uid)
{
    struct dc_work_entry *e = calloc(1, w->entry_size);

    if (!e)
        return NULL;
    (void)snprintf(e->uid, sizeof e->uid, "%s", uid);
    if (dc_key_list_add(&w->entries, &e->in_list, e->uid))
        return e;
    free(e);
    return NULL;
}

static void remove_entry(struct dc_work_loop *w, struct dc_work_entry *e)
{
    dc_key_list_remove(&w->entries, &e->in_list);
    dc_queue_remove(&w->queue, &e->item);
    dc_kube_cancel(e->call);
    if (w->clear_entry)
        w->clear_entry(e);
    free(e);
}

void *dc_work_loop_follow(struct dc_work_loop *w, enum dc_kube_change change,
                          const json_t *object)
{
    const char *uid = dc_json_text_or_empty(object, "metadata.uid");
    struct dc_work_entry *e = entry_of(dc_key_list_find(&w->entries, uid));

    if (change == DC_KUBE_DELETED) {
        if (e)
            remove_entry(w, e);
        return NULL;
    }
    if (!e)
        e = add_entry(w, uid);
    if (e)
        dc_queue_add(&w->queue, &e->item);
    return e;
}

void dc_work_loop_wake(struct dc_work_loop *w, const char *uid)
{
    struct dc_work_entry *e = uid ? entry_of(dc_key_list_find(&w->entries, uid)) : NULL;

    if (e)
        dc_queue_add(&w->queue, &e->item);
}

void *dc_work_loop_next(const struct dc_work_loop *w, const void *entry)
{
    const struct dc_work_entry *e = entry;

    return entry_of(e ? e->in_list.next : w->entries.first);
}

/* --- The loop --- */

void dc_work_loop_await(struct dc_work_loop *w, struct dc_queue_item *item)
{
    dc_queue_done(&w->queue, item, AWAIT_MS, dc_clock_ms());
}

void dc_work_loop_retry(struct dc_work_loop *w, struct dc_queue_item *item)
{
    dc_queue_failed(&w->queue, item, dc_clock_ms(), (uint8_t)dc_clock_ns());
}

static bool is_busy(const struct dc_work_loop *w)
{
    struct dc_kube_stats stats;

    if (w->calls_max == 0)
        return false;
    dc_kube_stats(w->runtime->kube, &stats);
    return stats.running >= w->calls_max;
}

static void before_sleep(struct dc_loop_hook *h)
{
    struct dc_work_loop *w = dc_container_of(h, struct dc_work_loop, hook);
    struct dc_queue_item *item;

    if (!dc_watches_synced(&w->watches) || !dc_runtime_leads(w->runtime))
        return;
    for (int i = 0;
         i < BATCH && !is_busy(w) && (item = dc_queue_take(&w->queue, dc_clock_ms())); i++)
        w->reconcile(item);
    /* An answer wakes the loop. */
    uint64_t wait_ms = is_busy(w) ? UINT64_MAX : dc_queue_wait_ms(&w->queue, dc_clock_ms());
    if (wait_ms == UINT64_MAX)
        dc_loop_timer_disarm(w->runtime->loop, &w->timer);
    else
        dc_loop_timer_arm(w->runtime->loop, &w->timer, wait_ms);
}

/* The work itself is done before the loop sleeps again. */
static void on_time(struct dc_loop_timer *t)
{
    (void)t;
}

int dc_work_loop_start(struct dc_work_loop *w, struct dc_runtime *runtime,
                       const struct dc_watched *watched, size_t n_watched, struct dc_err *err)
{
    w->runtime = runtime;
    w->hook.before_sleep = before_sleep;
    w->timer.fire = on_time;
    if (dc_loop_hook_add(runtime->loop, &w->hook, err) != 0)
        return -1;
    return dc_watches_start(&w->watches, runtime, watched, n_watched, err);
}

void dc_work_loop_stop(struct dc_work_loop *w)
{
    if (!w->runtime)
        return;
    while (w->entries.first)
        remove_entry(w, entry_of(w->entries.first));
    dc_watches_stop(&w->watches);
    dc_loop_timer_disarm(w->runtime->loop, &w->timer);
    dc_loop_hook_remove(w->runtime->loop, &w->hook);
}

void dc_work_loop_report_unready(const void *controller, struct dc_buf *ret)
{
    const struct dc_work_loop *w = controller;

    dc_watches_report_unready(&w->watches, ret);
}
