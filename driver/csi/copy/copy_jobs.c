// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/copy_jobs.c - background jobs that copy images for snapshots, clones and restores.
 */
#include "csi/copy/copy_jobs.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "csi/copy/snapshot_copy.h"
#include "decant/log.h"

/* Twice the longest retry interval of csi-provisioner and csi-snapshotter. */
#define LINGER_NS (10ull * 60 * DC_NS_PER_S)
/* How often a waiting call checks whether it was cancelled. */
#define POLL_NS (50ull * 1000 * 1000)
/* Queued calls check for cancellation less often, because there can be many. */
#define POLL_QUEUED_NS (10 * POLL_NS)

enum copy_state { RUNNING, READY, FAILED };

struct dc_copy {
    struct dc_copy_jobs *copies;
    struct dc_copy *next;
    struct dc_snapshot_copy work;
    char id[DC_VOLUME_ID];
    char *args;
    enum copy_state state;
    bool has_waiter;        /* A call is waiting for the result. */
    bool taken;             /* A call has claimed the result and owns ID.new. */
    bool drop;              /* The copy should be discarded. */
    uint64_t idle_since_ns; /* When the copy finished or the last call stopped waiting. */
    struct dc_err err;
};

void dc_copy_jobs_init(struct dc_copy_jobs *c)
{
    *c = (struct dc_copy_jobs){.linger_ns = LINGER_NS};
    dc_monitor_init(&c->monitor);
}

void dc_copy_jobs_done(struct dc_copy_jobs *c)
{
    dc_monitor_lock(&c->monitor);
    c->stopping = true;
    dc_monitor_wake_all(&c->monitor);
    while (c->first)
        dc_monitor_wait(&c->monitor);
    dc_monitor_unlock(&c->monitor);
    dc_monitor_done(&c->monitor);
}

static void wait_for_change(struct dc_copy_jobs *c, uint64_t ns)
{
    (void)dc_monitor_wait_until(&c->monitor, dc_clock_ns() + ns);
}

/* --- The copy's thread --- */

static bool is_abandoned(const struct dc_copy *copy)
{
    return copy->copies->stopping || copy->drop ||
           (!copy->has_waiter && dc_clock_ns() - copy->idle_since_ns > copy->copies->linger_ns);
}

static bool should_cancel_copy(void *arg)
{
    struct dc_copy *copy = arg;

    dc_monitor_lock(&copy->copies->monitor);
    bool stop = is_abandoned(copy);
    dc_monitor_unlock(&copy->copies->monitor);
    return stop;
}

static void copy_free(struct dc_copy *copy)
{
    dc_snapshot_copy_done(&copy->work);
    free(copy->args);
    free(copy);
}

static void unlink_copy(struct dc_copy_jobs *c, const struct dc_copy *copy)
{
    struct dc_copy **at = &c->first;

    while (*at != copy)
        at = &(*at)->next;
    *at = copy->next;
}

/*
 * Waits for a call to claim the result. Returns false if the copy is abandoned. Requires the
 * monitor.
 */
static bool await_result_claimed(struct dc_copy_jobs *c, const struct dc_copy *copy)
{
    while (!copy->taken && !is_abandoned(copy))
        wait_for_change(c, copy->has_waiter ? c->linger_ns : c->linger_ns / 8 + 1);
    return copy->taken;
}

static void *copy_thread(void *arg)
{
    struct dc_copy *copy = arg;
    struct dc_copy_jobs *c = copy->copies;
    const struct dc_copy_watch watch = {should_cancel_copy, copy};
    struct dc_err failed = {0};

    int rc = dc_snapshot_copy_run(&copy->work, &watch, &failed);
    if (rc != 0)
        dc_snapshot_copy_undo(&copy->work);

    dc_monitor_lock(&c->monitor);
    copy->state = rc == 0 ? READY : FAILED;
    copy->err = failed;
    copy->idle_since_ns = dc_clock_ns();
    c->running--;
    dc_monitor_wake_all(&c->monitor);
    /* Keep a failure only for a call that is waiting. A later call starts a new copy. */
    bool taken = rc == 0 || copy->has_waiter ? await_result_claimed(c, copy) : true;
    dc_monitor_unlock(&c->monitor);

    if (rc == 0 && !taken) {
        dc_snapshot_copy_undo(&copy->work);
        dc_log(DC_LOG_INFO, "csi", "removed an abandoned copy", {"id", copy->id});
    }
    dc_monitor_lock(&c->monitor);
    unlink_copy(c, copy);
    /*
     * Free it under the lock, because dc_copy_jobs_done() may return as soon as that is
     * released.
     */
    copy_free(copy);
    dc_monitor_wake_all(&c->monitor);
    dc_monitor_unlock(&c->monitor);
    return NULL;
}

/* --- The RPC side --- */

static struct dc_copy *find_copy(struct dc_copy_jobs *c, const char *id)
{
    struct dc_copy *copy = c->first;

    while (copy && (copy->taken || strcmp(copy->id, id) != 0))
        copy = copy->next;
    return copy;
}

static void copy_free_at(struct dc_copy **copy)
{
    if (*copy)
        copy_free(*copy);
}

/* Starts the copy's thread with all signals blocked. */
static int start_copy_thread(struct dc_copy *copy, struct dc_err *err)
{
    sigset_t all, old;
    pthread_t thread;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    int rc = pthread_create(&thread, NULL, copy_thread, copy);
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (rc != 0)
        return dc_fail(err, DC_EXHAUSTED, rc, "start a copy");
    (void)pthread_detach(thread);
    return 0;
}

/* The caller holds `c->monitor`. */
static int start_copy(struct dc_copy_jobs *c, const struct dc_copy_plan *plan,
                      struct dc_copy **ret, struct dc_err *err)
{
    if (c->stopping)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the driver is stopping");

    DC_AUTO(copy_free_at) struct dc_copy *copy = dc_xcalloc(1, sizeof *copy);
    copy->args = dc_xstrdup(plan->args);
    copy->copies = c;
    copy->has_waiter = true;
    (void)snprintf(copy->id, sizeof copy->id, "%s", plan->id);
    if (dc_snapshot_copy_init(&copy->work, plan, err) != 0)
        return -1;

    copy->next = c->first;
    c->first = copy;
    c->running++;
    if (start_copy_thread(copy, err) != 0) {
        unlink_copy(c, copy);
        c->running--;
        return -1;
    }
    *ret = dc_steal(copy);
    return 0;
}

/* Waits until the copy exists or a slot is free. The caller holds `c->monitor`. */
static int await_copy_slot(struct dc_copy_jobs *c, const char *id,
                           const struct dc_copy_caller *caller, struct dc_err *err)
{
    bool gone = false;

    if (c->running >= DC_COPY_JOBS_MAX && !find_copy(c, id) && c->queued >= DC_COPY_JOBS_QUEUE)
        return dc_fail(err, DC_BUSY, 0, "%u copies are already running or queued; retry later",
                       c->running + c->queued);
    c->queued++;
    while (c->running >= DC_COPY_JOBS_MAX && !c->stopping && !gone && !find_copy(c, id)) {
        wait_for_change(c, POLL_QUEUED_NS);
        gone = caller->gone(caller->arg);
    }
    c->queued--;
    return gone
               ? dc_fail(err, DC_CANCELLED, 0, "the call was cancelled before its copy started")
               : 0;
}

/* Joins the copy with this ID, or starts it. The caller holds `c->monitor`. */
static int join_copy(struct dc_copy_jobs *c, const struct dc_copy_plan *plan,
                     struct dc_copy **ret, struct dc_err *err)
{
    struct dc_copy *copy = find_copy(c, plan->id);

    if (!copy)
        return start_copy(c, plan, ret, err);
    if (is_abandoned(copy) || copy->state == FAILED)
        return dc_fail(err, DC_BUSY, 0,
                       "an abandoned copy with this name is being removed; retry later");
    if (strcmp(copy->args, plan->args) != 0)
        return dc_fail(err, DC_EXISTS, 0,
                       "a copy with this name, but another source or size, is in progress");
    copy->has_waiter = true;
    *ret = copy;
    return 0;
}

/* Waits until the copy has finished or failed. The caller holds `c->monitor`. */
static int await_end(struct dc_copy_jobs *c, struct dc_copy *copy,
                     const struct dc_copy_caller *caller, struct dc_err *err)
{
    while (copy->state == RUNNING) {
        wait_for_change(c, POLL_NS);
        if (copy->state != RUNNING || !caller->gone(caller->arg))
            continue;
        copy->has_waiter = false;
        copy->idle_since_ns = dc_clock_ns();
        return dc_fail(
            err, DC_CANCELLED, 0,
            "the call was cancelled while the copy continues; retry to get its result");
    }
    copy->taken = true;
    dc_monitor_wake_all(&c->monitor);
    if (copy->state == READY)
        return 0;
    *err = copy->err;
    return -1;
}

int dc_copy_jobs_run(struct dc_copy_jobs *c, const struct dc_copy_plan *plan,
                     const struct dc_copy_caller *caller, struct dc_copy_source_info *ret,
                     int64_t *ret_taken_ns, struct dc_err *err)
{
    struct dc_copy *copy;

    dc_monitor_lock(&c->monitor);
    int rc = await_copy_slot(c, plan->id, caller, err);
    if (rc == 0)
        rc = join_copy(c, plan, &copy, err);
    if (rc == 0)
        rc = await_end(c, copy, caller, err);
    if (rc == 0) {
        *ret_taken_ns = copy->work.taken_ns;
        for (size_t i = 0; i < plan->n; i++)
            ret[i] = copy->work.parts[i].source_info;
    }
    dc_monitor_unlock(&c->monitor);
    return rc;
}

void dc_copy_jobs_drop(struct dc_copy_jobs *c, const char *id)
{
    dc_monitor_lock(&c->monitor);
    struct dc_copy *copy = find_copy(c, id);
    if (copy && !copy->has_waiter)
        copy->drop = true;
    dc_monitor_wake_all(&c->monitor);
    dc_monitor_unlock(&c->monitor);
}
