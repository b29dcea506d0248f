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
 * dc_table_turn() and act on the result.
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

void dc_turn_queue(struct dc_table *t, struct dc_job *job)
{
    job->round = t->round;
    for (const struct dc_job *other = t->jobs; other; other = other->next)
        if (other != job && other->round >= job->round &&
            dc_same_namespace(other->record.claim, job->record.claim))
            job->round = other->round + 1;
}

void dc_turn_leave(const struct dc_table *t, struct dc_job *job)
{
    if (job->round > t->round)
        job->round = 0;
}

static bool may_end(const struct dc_job *job)
{
    return (job->status.waiting || job->parked) && job->req && job->cancel;
}

static bool may_run(const struct dc_job *job)
{
    return job->wants_turn || (job->status.waiting && job->req && !job->cancel);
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
static bool may_pass(const struct dc_job *job, const struct dc_job *first)
{
    if (!dc_hold_may_wait(&job->memory))
        return true;
    return !dc_same_namespace(job->record.claim, first->record.claim) &&
           dc_hold_fits(&job->memory) && dc_hold_is_first(&job->memory);
}

/* Returns the next queued job for which there is enough memory, or NULL. */
static struct dc_job *find_fitting(const struct dc_table *t)
{
    struct dc_job *first = find_next(t, may_run), *found = NULL;

    if (!first || dc_hold_fits(&first->memory))
        return first;
    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (may_run(job) && (!found || job->round <= found->round) && may_pass(job, first))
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
static bool has_room(const struct dc_table *t)
{
    unsigned wanted = t->n_running;

    for (const struct dc_job *job = t->jobs; job; job = job->next)
        wanted += job->wants_turn || job->status.waiting;
    return wanted <= t->running_max;
}

bool dc_table_lacks_turn(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool lacks = job->status.waiting &&
                 (!has_room(t) || job->status.progress.waits_for == DC_WAIT_MEMORY);
    dc_monitor_unlock(&t->monitor);
    return lacks;
}

static void wait_over(struct dc_table *t, struct dc_job *job)
{
    job->refs++;
    t->n_waiting -= job->status.waiting;
    job->status.waiting = job->parked = false;
    dc_job_changed(t, job, true);
}

static void take_turn(struct dc_table *t, struct dc_job *job)
{
    dc_hold_set(&job->memory, DC_MAX(job->memory.wanted, job->memory.held));
    show_memory_wait(t, job, false);
    job->turn = true;
    job->wants_turn = false;
    t->n_running++;
    t->round = DC_MAX(t->round, job->round);
    dc_monitor_wake_all(&t->monitor);
}

struct dc_job *dc_turn_give(struct dc_table *t)
{
    struct dc_job *job;

    while (t->n_running < t->running_max && (job = find_fitting(t)) != NULL) {
        bool has_thread = job->wants_turn;

        take_turn(t, job);
        if (has_thread)
            continue;
        wait_over(t, job);
        return job;
    }
    for (job = t->jobs; job && t->n_running < t->running_max; job = job->next)
        if (may_run(job))
            show_memory_wait(t, job, true);
    return NULL;
}

enum dc_turn_kind dc_table_turn(struct dc_table *t, struct dc_job **ret)
{
    enum dc_turn_kind turn = DC_TURN_NONE;

    dc_monitor_lock(&t->monitor);
    struct dc_job *job = find_next(t, may_end);
    if (job) {
        wait_over(t, job);
        turn = DC_TURN_END;
    } else {
        job = dc_turn_give(t);
        turn = job ? DC_TURN_RUN : DC_TURN_NONE;
    }
    if (job)
        *ret = job;
    dc_monitor_unlock(&t->monitor);
    return turn;
}

bool dc_table_requeue(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    const bool waits = dc_hold_may_wait(&job->memory);
    if (waits) {
        dc_hold_set(&job->memory, 0);
        t->n_running -= job->turn;
        job->turn = false;
        job->wants_turn = true;
    }
    dc_monitor_unlock(&t->monitor);
    return waits;
}

int dc_table_await_turn(struct dc_table *t, struct dc_job *job, struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    while (!job->turn && !job->cancel)
        dc_monitor_wait(&t->monitor);
    const bool has_turn = job->turn;
    job->wants_turn = false;
    dc_monitor_unlock(&t->monitor);
    return has_turn ? 0 : dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
}

/* --- Uploads that wait for a client --- */

void dc_table_rest(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    t->n_running -= job->turn;
    job->turn = job->wants_turn = false;
    dc_turn_leave(t, job);
    dc_monitor_unlock(&t->monitor);
}

int dc_table_resume(struct dc_table *t, struct dc_job *job, uint32_t timeout_ms,
                    struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;
    int rc = 0;

    dc_monitor_lock(&t->monitor);
    if (!job->turn && !job->wants_turn) {
        dc_turn_queue(t, job);
        job->wants_turn = true;
    }
    if (!job->turn && t->n_running < t->running_max && (has_room(t) || find_fitting(t) == job))
        take_turn(t, job);
    while (!job->turn && !job->cancel && dc_monitor_wait_until(&t->monitor, until))
        continue;
    if (!job->turn)
        rc = dc_fail(err, DC_EXHAUSTED, 0, DC_TURNS_TAKEN, t->n_running);
    dc_monitor_unlock(&t->monitor);
    return rc;
}

/* The caller holds the table's lock. */
static bool park_job(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    if (job->cancel)
        return false;
    dc_hold_set(&job->memory, 0);
    t->n_waiting -= job->status.waiting;
    t->n_running -= job->turn;
    job->turn = job->wants_turn = job->status.waiting = false;
    dc_turn_leave(t, job);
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

bool dc_table_park_next(struct dc_table *t, struct dc_job *job, struct dc_request *req,
                        struct dc_job **ret)
{
    dc_monitor_lock(&t->monitor);
    bool parks = park_job(t, job, req);
    if (parks) {
        *ret = dc_turn_give(t);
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
        dc_turn_queue(t, job);
        dc_job_changed(t, job, true);
    }
    dc_monitor_unlock(&t->monitor);
    return was;
}

bool dc_table_parked(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool parked = job->parked;
    dc_monitor_unlock(&t->monitor);
    return parked;
}

bool dc_table_unbegun(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool unbegun = may_end(job);
    dc_monitor_unlock(&t->monitor);
    return unbegun;
}

void dc_table_report(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    dc_job_changed(t, job, true);
    dc_monitor_unlock(&t->monitor);
}

void dc_table_begin(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    wait_over(t, job);
    dc_monitor_unlock(&t->monitor);
}
