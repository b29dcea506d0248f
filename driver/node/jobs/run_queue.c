// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/run_queue.c - assigns run slots to queued fills, fairly across namespaces.
 *
 * Each queued fill has a round number: the current round, or one more than the last fill of its
 * namespace. The lowest round runs first, so a namespace with one fill does not wait behind all
 * fills of another.
 *
 * A fill also needs memory (see node/jobs/memory_budget.h). Smaller fills do not overtake one
 * that waits for memory, which would starve it, but the first fill of another namespace may.
 *
 * Queued fills have no thread. After cancelling one or ending a running fill, call
 * dc_table_dequeue_job() and act on the result.
 */
#include "node/jobs/run_queue.h"

#include <stdio.h>

#include "base/fair_share.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "node/jobs/table.h"

void dc_table_queue(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    dc_monitor_lock(&t->monitor);
    job->req = req;
    dc_monitor_unlock(&t->monitor);
}

void dc_run_queue_add(struct dc_table *t, struct dc_job *job)
{
    job->round = t->round;
    for (const struct dc_job *other = t->jobs; other; other = other->next)
        if (other != job && other->round >= job->round &&
            dc_same_namespace(other->record.claim, job->record.claim))
            job->round = other->round + 1;
}

void dc_run_queue_leave(const struct dc_table *t, struct dc_job *job)
{
    if (job->round > t->round)
        job->round = 0;
}

static bool is_cancelled_in_queue(const struct dc_job *job)
{
    return (job->status.waiting || job->parked) && job->req && job->cancel;
}

static bool may_run(const struct dc_job *job)
{
    return job->wants_run_slot || (job->status.waiting && job->req && !job->cancel);
}

/*
 * Returns the matching job with the lowest round. The list is newest first, so ties go to the
 * oldest job.
 */
static struct dc_job *find_next(const struct dc_table *t, bool (*may)(const struct dc_job *))
{
    struct dc_job *found = NULL;

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (may(job) && (!found || job->round <= found->round))
            found = job;
    return found;
}

/*
 * Returns true if `job` may overtake `first`, which waits for memory. A paused upload always
 * may: it already holds its memory, which `first` may be waiting for.
 */
static bool may_overtake(const struct dc_job *job, const struct dc_job *first)
{
    if (!dc_job_reservation_needs_more(&job->memory))
        return true;
    return !dc_same_namespace(job->record.claim, first->record.claim) &&
           dc_job_reservation_fits(&job->memory) &&
           dc_job_reservation_is_first_in_namespace(&job->memory);
}

/* Returns the next queued job for which there is enough memory, or NULL. */
static struct dc_job *find_job_that_fits(const struct dc_table *t)
{
    struct dc_job *first = find_next(t, may_run), *found = NULL;

    if (!first || dc_job_reservation_fits(&first->memory))
        return first;
    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (may_run(job) && (!found || job->round <= found->round) && may_overtake(job, first))
            found = job;
    return found;
}

static void show_memory_wait(struct dc_table *t, struct dc_job *job, bool waits)
{
    struct dc_fill_progress *p = &job->status.progress;
    char all[DC_SIZE_TEXT];

    if (waits == (p->waits_for == DC_WAIT_MEMORY))
        return;
    p->waits_for = waits ? DC_WAIT_MEMORY : DC_WAIT_SOURCE;
    p->waits[0] = '\0';
    if (waits)
        (void)snprintf(p->waits, sizeof p->waits,
                       "other transfers are using the agent's %s of memory; this one continues "
                       "when memory is free",
                       dc_size_text(t->memory.bytes, all));
    dc_job_changed(t, job, true);
}

/* Returns true if there are enough run slots for all queued jobs. */
static bool has_enough_slots(const struct dc_table *t)
{
    unsigned wanted = t->n_running;

    for (const struct dc_job *job = t->jobs; job; job = job->next)
        wanted += job->wants_run_slot || job->status.waiting;
    return wanted <= t->running_max;
}

bool dc_table_lacks_run_slot(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool lacks = job->status.waiting &&
                 (!has_enough_slots(t) || job->status.progress.waits_for == DC_WAIT_MEMORY);
    dc_monitor_unlock(&t->monitor);
    return lacks;
}

static void dequeue_job(struct dc_table *t, struct dc_job *job)
{
    job->refs++;
    t->n_waiting -= job->status.waiting;
    job->status.waiting = job->parked = false;
    dc_job_changed(t, job, true);
}

static void take_run_slot(struct dc_table *t, struct dc_job *job)
{
    dc_job_reservation_set(&job->memory, DC_MAX(job->memory.wanted, job->memory.held));
    show_memory_wait(t, job, false);
    job->has_run_slot = true;
    job->wants_run_slot = false;
    t->n_running++;
    t->round = DC_MAX(t->round, job->round);
    dc_monitor_wake_all(&t->monitor);
}

struct dc_job *dc_run_queue_assign_slots(struct dc_table *t)
{
    struct dc_job *job;

    while (t->n_running < t->running_max && (job = find_job_that_fits(t)) != NULL) {
        bool has_thread = job->wants_run_slot;

        take_run_slot(t, job);
        if (has_thread)
            continue;
        dequeue_job(t, job);
        return job;
    }
    for (job = t->jobs; job && t->n_running < t->running_max; job = job->next)
        if (may_run(job))
            show_memory_wait(t, job, true);
    return NULL;
}

enum dc_queue_action dc_table_dequeue_job(struct dc_table *t, struct dc_job **ret)
{
    enum dc_queue_action turn = DC_QUEUE_ACTION_NONE;

    dc_monitor_lock(&t->monitor);
    struct dc_job *job = find_next(t, is_cancelled_in_queue);
    if (job) {
        dequeue_job(t, job);
        turn = DC_QUEUE_ACTION_END;
    } else {
        job = dc_run_queue_assign_slots(t);
        turn = job ? DC_QUEUE_ACTION_RUN : DC_QUEUE_ACTION_NONE;
    }
    if (job)
        *ret = job;
    dc_monitor_unlock(&t->monitor);
    return turn;
}

bool dc_table_requeue(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    const bool waits = dc_job_reservation_needs_more(&job->memory);
    if (waits) {
        dc_job_reservation_set(&job->memory, 0);
        t->n_running -= job->has_run_slot;
        job->has_run_slot = false;
        job->wants_run_slot = true;
    }
    dc_monitor_unlock(&t->monitor);
    return waits;
}

int dc_table_await_run_slot(struct dc_table *t, struct dc_job *job, struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    while (!job->has_run_slot && !job->cancel)
        dc_monitor_wait(&t->monitor);
    const bool has_turn = job->has_run_slot;
    job->wants_run_slot = false;
    dc_monitor_unlock(&t->monitor);
    return has_turn ? 0 : dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
}

/* --- Uploads that wait for a client --- */

void dc_table_release_run_slot(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    t->n_running -= job->has_run_slot;
    job->has_run_slot = job->wants_run_slot = false;
    dc_run_queue_leave(t, job);
    dc_monitor_unlock(&t->monitor);
}

int dc_table_reacquire_run_slot(struct dc_table *t, struct dc_job *job, uint32_t timeout_ms,
                                struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;
    int rc = 0;

    dc_monitor_lock(&t->monitor);
    if (!job->has_run_slot && !job->wants_run_slot) {
        dc_run_queue_add(t, job);
        job->wants_run_slot = true;
    }
    if (!job->has_run_slot && t->n_running < t->running_max &&
        (has_enough_slots(t) || find_job_that_fits(t) == job))
        take_run_slot(t, job);
    while (!job->has_run_slot && !job->cancel && dc_monitor_wait_until(&t->monitor, until))
        continue;
    if (!job->has_run_slot)
        rc = dc_fail(err, DC_EXHAUSTED, 0, DC_NO_RUN_SLOT_TEXT, t->n_running);
    dc_monitor_unlock(&t->monitor);
    return rc;
}

/* The caller holds the table's lock. */
static bool park_job(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    if (job->cancel)
        return false;
    dc_job_reservation_set(&job->memory, 0);
    t->n_waiting -= job->status.waiting;
    t->n_running -= job->has_run_slot;
    job->has_run_slot = job->wants_run_slot = job->status.waiting = false;
    dc_run_queue_leave(t, job);
    job->parked = true;
    job->req = req;
    /* This phase tells watchers that the job is ready for data. */
    job->status.phase = DECANT__V1ALPHA1__FILL_PHASE__WRITING;
    job->status.progress = (struct dc_fill_progress){0};
    dc_job_changed(t, job, true);
    return true;
}

bool dc_table_park(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    dc_monitor_lock(&t->monitor);
    bool parks = park_job(t, job, req);
    dc_monitor_unlock(&t->monitor);
    return parks;
}

bool dc_table_park_and_get_next(struct dc_table *t, struct dc_job *job, struct dc_request *req,
                                struct dc_job **ret)
{
    dc_monitor_lock(&t->monitor);
    bool parks = park_job(t, job, req);
    if (parks) {
        *ret = dc_run_queue_assign_slots(t);
        job->refs--; /* Cannot reach 0, because the table holds a reference. */
    }
    dc_monitor_unlock(&t->monitor);
    return parks;
}

bool dc_table_unpark(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool was = job->parked;
    if (was) {
        job->parked = false;
        job->status.waiting = true;
        t->n_waiting++;
        dc_run_queue_add(t, job);
        dc_job_changed(t, job, true);
    }
    dc_monitor_unlock(&t->monitor);
    return was;
}

bool dc_table_is_parked(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool parked = job->parked;
    dc_monitor_unlock(&t->monitor);
    return parked;
}

bool dc_table_is_cancelled_in_queue(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool unbegun = is_cancelled_in_queue(job);
    dc_monitor_unlock(&t->monitor);
    return unbegun;
}

void dc_table_notify_watchers(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    dc_job_changed(t, job, true);
    dc_monitor_unlock(&t->monitor);
}

void dc_table_start_without_slot(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    dequeue_job(t, job);
    dc_monitor_unlock(&t->monitor);
}
