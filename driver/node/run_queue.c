// SPDX-License-Identifier: Apache-2.0
/*
 * node/run_queue.c - so many fills run at once; the others wait, and namespaces have their turns in turn.
 *
 * Each fill that waits has a round: the present one, or that after the last one of its namespace. The
 * lowest goes first, so a namespace with one fill does not wait for all those of another one.
 *
 * One that waits has no thread. Whoever tells it to end, or ends a fill that ran, asks
 * dc_table_turn() afterwards and does what it says.
 */
#include "node/run_queue.h"

#include "base/clock.h"
#include "base/fair.h"
#include "base/num.h"
#include "node/changes.h"

void dc_table_queue(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    pthread_mutex_lock(&t->lock);
    job->req = req;
    pthread_mutex_unlock(&t->lock);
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
    return (job->view.waiting || job->parked) && job->req && job->cancel;
}

static bool may_run(const struct dc_job *job)
{
    return job->wants_turn || (job->view.waiting && job->req && !job->cancel);
}

/* The list is newest first, so the last of a round has waited longest. */
static struct dc_job *find_next(const struct dc_table *t, bool (*may)(const struct dc_job *))
{
    struct dc_job *found = NULL;

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (may(job) && (!found || job->round <= found->round))
            found = job;
    return found;
}

/* All that want a turn get one as soon as they ask. */
static bool has_room(const struct dc_table *t)
{
    unsigned wanted = t->n_running;

    for (const struct dc_job *job = t->jobs; job; job = job->next)
        wanted += job->wants_turn || job->view.waiting;
    return wanted <= t->running_max;
}

bool dc_table_lacks_turn(struct dc_table *t, const struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    bool lacks = job->view.waiting && !has_room(t);
    pthread_mutex_unlock(&t->lock);
    return lacks;
}

static void wait_over(struct dc_table *t, struct dc_job *job)
{
    job->refs++;
    t->n_waiting -= job->view.waiting;
    job->view.waiting = job->parked = false;
    dc_job_changed(t, job, true);
}

static void take_turn(struct dc_table *t, struct dc_job *job)
{
    job->turn = true;
    job->wants_turn = false;
    t->n_running++;
    t->round = DC_MAX(t->round, job->round);
    pthread_cond_broadcast(&t->changed);
}

struct dc_job *dc_turn_give(struct dc_table *t)
{
    struct dc_job *job;

    while (t->n_running < t->running_max && (job = find_next(t, may_run)) != NULL) {
        bool has_thread = job->wants_turn;

        take_turn(t, job);
        if (has_thread)
            continue;
        wait_over(t, job);
        return job;
    }
    return NULL;
}

enum dc_turn dc_table_turn(struct dc_table *t, struct dc_job **ret)
{
    enum dc_turn turn = DC_TURN_NONE;

    pthread_mutex_lock(&t->lock);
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
    pthread_mutex_unlock(&t->lock);
    return turn;
}

/* --- Those that wait for a person --- */

void dc_table_rest(struct dc_table *t, struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    t->n_running -= job->turn;
    job->turn = job->wants_turn = false;
    dc_turn_leave(t, job);
    pthread_mutex_unlock(&t->lock);
}

int dc_table_resume(struct dc_table *t, struct dc_job *job, uint32_t timeout_ms,
                    struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;
    int rc = 0;

    pthread_mutex_lock(&t->lock);
    if (!job->turn && !job->wants_turn) {
        dc_turn_queue(t, job);
        job->wants_turn = true;
    }
    if (!job->turn && t->n_running < t->running_max &&
        (has_room(t) || find_next(t, may_run) == job))
        take_turn(t, job);
    for (uint64_t now; !job->turn && !job->cancel && (now = dc_clock_ns()) < until;)
        dc_table_wait_locked(t, (uint32_t)((until - now) / DC_NS_PER_MS) + 1);
    if (!job->turn)
        rc = dc_fail(err, DC_EXHAUSTED, 0, DC_TURNS_TAKEN, t->n_running);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

/* Under the lock. */
static bool park_job(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    if (job->cancel)
        return false;
    t->n_waiting -= job->view.waiting;
    t->n_running -= job->turn;
    job->turn = job->wants_turn = job->view.waiting = false;
    dc_turn_leave(t, job);
    job->parked = true;
    job->req = req;
    /* Who watches it sees that it waits for bytes. */
    job->view.phase = DECANT__V1ALPHA1__FILL_PHASE__WRITING;
    job->view.progress = (struct dc_fill_progress){0};
    dc_job_changed(t, job, true);
    return true;
}

bool dc_table_park(struct dc_table *t, struct dc_job *job, struct dc_request *req)
{
    pthread_mutex_lock(&t->lock);
    bool parks = park_job(t, job, req);
    pthread_mutex_unlock(&t->lock);
    return parks;
}

bool dc_table_park_next(struct dc_table *t, struct dc_job *job, struct dc_request *req,
                        struct dc_job **ret)
{
    pthread_mutex_lock(&t->lock);
    bool parks = park_job(t, job, req);
    if (parks) {
        *ret = dc_turn_give(t);
        job->refs--; /* the table has its own */
    }
    pthread_mutex_unlock(&t->lock);
    return parks;
}

bool dc_table_unpark(struct dc_table *t, struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    bool was = job->parked;
    if (was) {
        job->parked = false;
        job->view.waiting = true;
        t->n_waiting++;
        dc_turn_queue(t, job);
        dc_job_changed(t, job, true);
    }
    pthread_mutex_unlock(&t->lock);
    return was;
}

bool dc_table_parked(struct dc_table *t, const struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    bool parked = job->parked;
    pthread_mutex_unlock(&t->lock);
    return parked;
}

bool dc_table_unbegun(struct dc_table *t, const struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    bool unbegun = may_end(job);
    pthread_mutex_unlock(&t->lock);
    return unbegun;
}

void dc_table_tell(struct dc_table *t, struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    dc_job_changed(t, job, true);
    pthread_mutex_unlock(&t->lock);
}

void dc_table_begin(struct dc_table *t, struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    wait_over(t, job);
    pthread_mutex_unlock(&t->lock);
}
