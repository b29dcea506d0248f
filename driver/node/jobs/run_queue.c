// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/run_queue.c - starts queued fills and pushes, fairly across namespaces.
 *
 * Each queued fill has a round number: the current round, or one more than the last fill of its
 * namespace. The lowest round runs first, so a namespace with one fill does not wait behind all
 * fills of another. A slow fill can keep its slot for days, so the last slots are reserved for
 * namespaces that have few (dc_reserve_allows()).
 *
 * A fill also needs memory (see node/jobs/memory_budget.h). Smaller fills do not overtake one
 * that waits for memory, which would starve it, but the first fill of another namespace may.
 *
 * Pushes queue in the same way, but in a lane with its own rounds, so that a namespace's
 * imports do not wait behind its backups. The older of the two lanes' first jobs goes first.
 * The memory budget limits how many pushes run, so they need no run slot.
 *
 * Queued jobs have no thread. After cancelling one or ending a running job, call
 * dc_table_dequeue_job() and act on the result.
 */
#include "node/jobs/run_queue.h"

#include <stdio.h>
#include <string.h>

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

static bool is_same_queue(const struct dc_job *job, const struct dc_job *other)
{
    return job->lane == other->lane && strcmp(job->tenant, other->tenant) == 0;
}

void dc_run_queue_add(struct dc_table *t, struct dc_job *job)
{
    job->round = t->lanes[job->lane].round;
    for (const struct dc_job *other = t->jobs; other; other = other->next)
        if (other != job && other->round >= job->round && is_same_queue(job, other))
            job->round = other->round + 1;
}

void dc_run_queue_leave(const struct dc_table *t, struct dc_job *job)
{
    if (job->round > t->lanes[job->lane].round)
        job->round = 0;
}

static bool is_cancelled_in_queue(const struct dc_job *job)
{
    return (job->status.waiting || job->parked) && job->req && job->cancel;
}

static bool wants_to_run(const struct dc_job *job)
{
    return job->wants_run_slot || (job->status.waiting && job->req && !job->cancel);
}

/* Returns true if a namespace that has `own` of `all` used run slots may take another. */
static bool allows_slot(const struct dc_table *t, unsigned own, unsigned all)
{
    return dc_reserve_allows(t->memory.single_tenant ? 0 : own, all, t->running_max);
}

/* The fills that have a run slot. Listed once, because the queue can be much longer. */
struct running_fills {
    const struct dc_job *job[DC_TABLE_RUNNING_MAX];
    unsigned n;
};

static struct running_fills list_running_fills(const struct dc_table *t)
{
    struct running_fills running = {0};

    for (const struct dc_job *job = t->jobs; job; job = job->next)
        if (job->has_run_slot && running.n < DC_LEN(running.job))
            running.job[running.n++] = job;
    return running;
}

static bool has_free_slot(const struct dc_table *t, const struct running_fills *running,
                          const struct dc_job *fill)
{
    unsigned own = 0;

    /* Count only if the result depends on it. */
    if (allows_slot(t, running->n, running->n) || !allows_slot(t, 0, running->n))
        return running->n < t->running_max;
    for (unsigned i = 0; i < running->n; i++)
        own += is_same_queue(running->job[i], fill);
    return allows_slot(t, own, running->n);
}

/* Returns true if only memory and the order of the queue can keep the job from running. */
static bool may_run(const struct dc_table *t, const struct running_fills *running,
                    const struct dc_job *job)
{
    if (!wants_to_run(job))
        return false;
    return job->lane == DC_LANE_PUSHES ? dc_job_reservation_allows_push(&job->memory)
                                       : has_free_slot(t, running, job);
}

/*
 * Returns true if `job` may overtake `first`, which waits for memory. A paused upload always
 * may: it already holds its memory, which `first` may be waiting for.
 */
static bool may_overtake(const struct dc_job *job, const struct dc_job *first)
{
    if (!dc_job_reservation_needs_more(&job->memory))
        return true;
    return !is_same_queue(job, first) && dc_job_reservation_fits(&job->memory) &&
           dc_job_reservation_is_first_in_namespace(&job->memory);
}

/*
 * Returns the first job in queue order that may run, and may overtake `blocked` unless that is
 * NULL. The list is newest first, so each candidate is older than those found before it.
 */
static struct dc_job *find_next(const struct dc_table *t, const struct dc_job *blocked)
{
    struct dc_job *first[DC_LANES] = {0}, *oldest = NULL;
    const struct running_fills running = list_running_fills(t);

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if ((!first[job->lane] || job->round <= first[job->lane]->round) &&
            may_run(t, &running, job) && (!blocked || may_overtake(job, blocked)))
            oldest = first[job->lane] = job;
    return oldest;
}

/* Returns the next queued job for which there is enough memory, or NULL. */
static struct dc_job *find_job_that_fits(const struct dc_table *t)
{
    struct dc_job *first = find_next(t, NULL);

    return !first || dc_job_reservation_fits(&first->memory) ? first : find_next(t, first);
}

/* --- Why a job waits --- */

static void describe_memory_wait(const struct dc_table *t, char *ret, size_t size)
{
    char all[DC_SIZE_TEXT];

    (void)snprintf(ret, size,
                   "other transfers are using the agent's %s of memory; this one continues "
                   "when memory is free",
                   dc_size_text(t->memory.bytes, all));
}

static void describe_push_wait(const struct dc_table *t, const struct dc_job *push,
                               struct dc_export_progress *ret)
{
    uint64_t progress_ns = t->lanes[DC_LANE_PUSHES].progress_ns;

    ret->queue.is_queued = true;
    ret->queue.lacks_memory = dc_job_reservation_allows_push(&push->memory);
    if (ret->queue.lacks_memory) {
        describe_memory_wait(t, ret->waits, sizeof ret->waits);
        progress_ns = DC_MAX(progress_ns, t->lanes[DC_LANE_FILLS].progress_ns);
    } else {
        (void)snprintf(ret->waits, sizeof ret->waits,
                       "the agent is running as many pushes as it allows, in total or for "
                       "this namespace; this one starts when others end");
    }
    progress_ns = DC_MAX(progress_ns, push->since_ns);
    ret->queue.idle_s = (uint32_t)((dc_clock_ns() - progress_ns) / DC_NS_PER_S);
}

void dc_table_describe_push_wait(struct dc_table *t, const struct dc_job *job,
                                 struct dc_export_progress *ret)
{
    dc_monitor_lock(&t->monitor);
    if (job->lane == DC_LANE_PUSHES && wants_to_run(job))
        describe_push_wait(t, job, ret);
    dc_monitor_unlock(&t->monitor);
}

/* Reports what a queued fill waits for. DC_WAIT_SOURCE ends that report. */
static void show_wait(struct dc_table *t, struct dc_job *job, enum dc_fill_wait wait)
{
    struct dc_fill_progress *p = &job->status.progress;
    const bool was_shown = p->waits_for == DC_WAIT_MEMORY || p->waits_for == DC_WAIT_SLOT;

    if (job->lane != DC_LANE_FILLS || wait == (was_shown ? p->waits_for : DC_WAIT_SOURCE))
        return;
    p->waits_for = wait;
    p->waits[0] = '\0';
    if (wait == DC_WAIT_MEMORY)
        describe_memory_wait(t, p->waits, sizeof p->waits);
    else if (wait == DC_WAIT_SLOT)
        (void)snprintf(p->waits, sizeof p->waits,
                       "the agent is running as many transfers as it allows, in total or for "
                       "this namespace; this one starts when others end");
    dc_job_changed(t, job, true);
}

static void show_waits(struct dc_table *t)
{
    const struct running_fills running = list_running_fills(t);

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (job->lane == DC_LANE_FILLS && wants_to_run(job))
            show_wait(t, job, has_free_slot(t, &running, job) ? DC_WAIT_MEMORY : DC_WAIT_SLOT);
}

/* Returns true if `fill` gets a run slot even after all other queued fills. */
static bool has_enough_slots(const struct dc_table *t, const struct dc_job *fill)
{
    unsigned all = 0, own = 0;

    for (const struct dc_job *job = t->jobs; job; job = job->next) {
        const bool counts = job != fill && job->lane == DC_LANE_FILLS &&
                            (job->has_run_slot || job->wants_run_slot || job->status.waiting);

        all += counts;
        own += counts && is_same_queue(job, fill);
    }
    return allows_slot(t, own, all);
}

bool dc_table_lacks_run_slot(struct dc_table *t, const struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    bool lacks = job->status.waiting && (!has_enough_slots(t, job) ||
                                         job->status.progress.waits_for == DC_WAIT_MEMORY);
    dc_monitor_unlock(&t->monitor);
    return lacks;
}

/* --- Starting jobs --- */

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
    show_wait(t, job, DC_WAIT_SOURCE);
    job->has_run_slot = job->lane == DC_LANE_FILLS;
    job->wants_run_slot = false;
    t->n_running += job->has_run_slot;
    t->lanes[job->lane].round = DC_MAX(t->lanes[job->lane].round, job->round);
    t->lanes[job->lane].progress_ns = dc_clock_ns();
    dc_monitor_wake_all(&t->monitor);
}

struct dc_job *dc_run_queue_assign_slots(struct dc_table *t)
{
    struct dc_job *job;

    while ((job = find_job_that_fits(t)) != NULL) {
        bool has_thread = job->wants_run_slot;

        take_run_slot(t, job);
        if (has_thread)
            continue;
        dequeue_job(t, job);
        return job;
    }
    show_waits(t);
    return NULL;
}

/* Returns the oldest one. */
static struct dc_job *find_cancelled_job(const struct dc_table *t)
{
    struct dc_job *found = NULL;

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (is_cancelled_in_queue(job))
            found = job;
    return found;
}

enum dc_queue_action dc_table_dequeue_job(struct dc_table *t, struct dc_job **ret)
{
    enum dc_queue_action turn = DC_QUEUE_ACTION_NONE;

    dc_monitor_lock(&t->monitor);
    struct dc_job *job = find_cancelled_job(t);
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
    if (!job->has_run_slot && (has_enough_slots(t, job) || find_job_that_fits(t) == job))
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
