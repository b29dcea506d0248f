// SPDX-License-Identifier: Apache-2.0
/*
 * node/service/watch.c - WatchFills, which streams the status of all jobs.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "node/jobs/table.h"
#include "node/service/service.h"

/*
 * Urgent changes (a fill is added, changes phase or is removed) are sent promptly, in small
 * batches. Progress is sent less often. A watch remembers the last change number sent for each
 * kind.
 */

#define URGENT_MS   20u  /* Minimum interval between urgent updates. */
#define PROGRESS_MS 200u /* Minimum interval between progress updates. */
/* How often a handler checks whether its call was cancelled. */
#define POLL_MS 1000u
/* Fills per message. Even with two errors per fill, a message stays well below 1 MiB. */
#define FILLS_MAX 256u
/*
 * Each watch occupies a server thread. A controller needs one, but may reconnect before its old
 * watch has ended.
 */
#define WATCHERS_MAX 8

typedef Decant__V1alpha1__FillsUpdate fills_update;

struct watch {
    struct dc_agent *agent;
    struct dc_rpc_call *call;
    struct dc_job **jobs; /* Scratch array of DC_TABLE_MAX entries. */
    bool begun;           /* The initial list has been sent. */
    /* Last change numbers sent: urgent, and of any kind. */
    uint64_t sent_urgent_change, sent_change;
    uint64_t sent_urgent_ns, all_ns;
};

static int send_update(struct watch *w, fills_update *update, struct dc_err *err)
{
    return dc_rpc_send(w->call, &update->base, err);
}

static int add_status(struct watch *w, const struct dc_job *job, fills_update *update,
                      struct dc_err *err)
{
    if (!update->fills)
        update->fills = calloc(FILLS_MAX, sizeof *update->fills);
    Decant__V1alpha1__FillStatus *status =
        update->fills ? dc_fill_status_new(w->agent, job) : NULL;
    if (!status)
        return dc_fail(err, DC_NO_MEMORY, 0, "status");
    update->fills[update->n_fills++] = status;
    return 0;
}

/*
 * Adds `n` jobs to `update`, sending it whenever it is full. The caller sends the last batch.
 */
static int add_all(struct watch *w, size_t n, fills_update *update, struct dc_err *err)
{
    int rc = 0;

    for (size_t i = 0; i < n && rc == 0; i++) {
        if (update->n_fills == FILLS_MAX) {
            rc = send_update(w, update, err);
            while (update->n_fills > 0)
                decant__v1alpha1__fill_status__free_unpacked(update->fills[--update->n_fills],
                                                             NULL);
        }
        if (rc == 0)
            rc = add_status(w, w->jobs[i], update, err);
    }
    for (size_t i = 0; i < n; i++)
        dc_job_unref(w->agent->table, w->jobs[i]);
    return rc;
}

static fills_update *update_new(void)
{
    fills_update *update = malloc(sizeof *update);

    if (update)
        decant__v1alpha1__fills_update__init(update);
    return update;
}

static void update_free(fills_update **update)
{
    if (*update)
        decant__v1alpha1__fills_update__free_unpacked(*update, NULL);
}

/* Sends the changes since the last update, or only the urgent ones if `news` is set. */
static int send_changes(struct watch *w, bool news, struct dc_err *err)
{
    DC_AUTO(update_free) fills_update *update = update_new();
    struct dc_table *t = w->agent->table;
    bool first = !w->begun;
    uint64_t told = w->sent_urgent_change;

    if (!update)
        return dc_fail(err, DC_NO_MEMORY, 0, "update");
    w->sent_urgent_ns = dc_clock_ns();
    size_t n = dc_table_list_changed(t, news, news ? &w->sent_urgent_change : &w->sent_change,
                                     w->jobs, DC_TABLE_MAX);
    if (!news) {
        w->sent_urgent_change = w->sent_change;
        w->all_ns = w->sent_urgent_ns;
    }
    if (add_all(w, n, update, err) != 0)
        return -1;
    /* List removals last, so that a fill removed in the meantime is reported as gone. */
    if (!first && !dc_table_list_removed(t, told, &update->gone, &update->n_gone))
        return dc_fail(err, DC_NO_MEMORY, 0, "update");
    w->begun = true;
    update->complete = first;
    return first || update->n_fills + update->n_gone > 0 ? send_update(w, update, err) : 0;
}

/*
 * Waits until an update is due, and sets `*ret_news` if only urgent changes are. Returns false
 * if the watch should end.
 */
static bool await_change(struct watch *w, bool *ret_news)
{
    struct dc_table *t = w->agent->table;
    bool due = false;

    dc_monitor_lock(&t->monitor);
    while (!due && !t->stopping && !dc_rpc_cancelled(w->call)) {
        uint64_t now = dc_clock_ns(), until = now + POLL_MS * DC_NS_PER_MS;
        uint64_t news = w->sent_urgent_ns + URGENT_MS * DC_NS_PER_MS;
        uint64_t all = w->all_ns + PROGRESS_MS * DC_NS_PER_MS;

        if (t->urgent_change > w->sent_urgent_change)
            until = DC_MIN(until, news);
        if (t->change > w->sent_change)
            until = DC_MIN(until, all);
        due = until <= now;
        *ret_news = t->change <= w->sent_change || all > now;
        if (!due)
            (void)dc_monitor_wait_until(&t->monitor, until);
    }
    dc_monitor_unlock(&t->monitor);
    return due;
}

static int watch_fills(struct watch *w, struct dc_err *err)
{
    bool news = false;

    do {
        if (send_changes(w, news, err) != 0)
            return -1;
    } while (await_change(w, &news));
    if (dc_table_stopping(w->agent->table))
        return dc_fail(err, DC_UNAVAILABLE, 0, "the agent is stopping");
    return dc_fail(err, DC_CANCELLED, 0, "the watcher has disconnected");
}

int dc_node_watch_all(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                      struct dc_err *err)
{
    struct dc_agent *agent = service;
    dc_autofree struct dc_job **jobs = calloc(DC_TABLE_MAX, sizeof(struct dc_job *));
    struct watch w = {.agent = agent, .call = call, .jobs = jobs};
    int rc;

    (void)msg;
    if (!jobs)
        return dc_fail(err, DC_NO_MEMORY, 0, "watch of all fills");
    if (atomic_fetch_add(&agent->watchers, 1) < WATCHERS_MAX)
        rc = watch_fills(&w, err);
    else
        rc = dc_fail(err, DC_UNAVAILABLE, 0, "%d clients are already watching all fills",
                     WATCHERS_MAX);
    atomic_fetch_sub(&agent->watchers, 1);
    return rc;
}
