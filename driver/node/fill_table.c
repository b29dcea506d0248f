// SPDX-License-Identifier: Apache-2.0
/* node/fill_table.c - the fills that this agent knows, and who may write which volume. */
#include "node/fill_table.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/fair.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "node/changes.h"
#include "node/metrics.h"
#include "node/recover.h"
#include "node/run_queue.h"

int dc_table_new(struct dc_table **ret, struct dc_err *err)
{
    struct dc_table *t = calloc(1, sizeof *t);
    pthread_condattr_t monotonic;

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "job table");
    t->running_max = DC_TABLE_RUNNING_MAX;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    *ret = t;
    return 0;
}

/* Out of line: inlined twice in one function, gcc 12 takes it for a use after free. */
__attribute__((noinline)) static void unref(struct dc_job *job)
{
    if (--job->refs > 0)
        return;
    free(job->content);
    free(job);
}

void dc_table_free(struct dc_table *t)
{
    if (!t)
        return;
    while (t->jobs) {
        struct dc_job *job = t->jobs;

        t->jobs = job->next;
        unref(job);
    }
    dc_fences_free(&t->fences);
    pthread_cond_destroy(&t->changed);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

struct dc_job *dc_job_new(const struct dc_journal_record *record)
{
    struct dc_job *job = calloc(1, sizeof *job);

    if (!job)
        return NULL;
    job->record = *record;
    job->refs = 1;
    job->since_ns = dc_clock_ns();
    job->view.phase = DECANT__V1ALPHA1__FILL_PHASE__ATTACHING;
    return job;
}

struct dc_job *dc_job_ref(struct dc_table *t, struct dc_job *job)
{
    pthread_mutex_lock(&t->lock);
    job->refs++;
    pthread_mutex_unlock(&t->lock);
    return job;
}

void dc_job_unref(struct dc_table *t, struct dc_job *job)
{
    if (!job)
        return;
    pthread_mutex_lock(&t->lock);
    unref(job);
    pthread_mutex_unlock(&t->lock);
}

/* --- Under the lock --- */

static bool has_ended(const struct dc_job *job)
{
    return dc_phase_ended(job->view.phase);
}

static struct dc_job *hold_job(struct dc_job *job)
{
    job->refs++;
    return job;
}

static struct dc_job *find_job(const struct dc_table *t, const char *fill_id)
{
    struct dc_job *job = t->jobs;

    while (job && strcmp(job->record.fill_id, fill_id) != 0)
        job = job->next;
    return job;
}

static struct dc_job *writer_of(const struct dc_table *t, const struct dc_journal_record *r)
{
    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (!has_ended(job) && strcmp(job->record.driver, r->driver) == 0 &&
            strcmp(job->record.volume_id, r->volume_id) == 0)
            return job;
    return NULL;
}

static void drop_job(struct dc_table *t, struct dc_job *job)
{
    struct dc_job **at = &t->jobs;

    while (*at != job)
        at = &(*at)->next;
    *at = job->next;
    t->n_ended -= has_ended(job);
    struct dc_fence *fence = dc_fence_get(&t->fences, job->record.fill_id);
    if (fence) /* else nobody is told: whoever asks for it will be */
        fence->gone = t->news = ++t->change;
    unref(job);
}

/*
 * The list is newest first, so the last ended one is the oldest. Before others one that a restart has
 * ended: it is started again just so when it is not known.
 */
static void forget_oldest(struct dc_table *t)
{
    struct dc_job *oldest = NULL;

    for (struct dc_job *job = t->jobs; job; job = job->next)
        if (has_ended(job) && (!oldest || job->recovering || !oldest->recovering))
            oldest = job;
    if (oldest)
        drop_job(t, oldest);
}

/* Whether job, which may be NULL, is this very attempt, and not what is left of it or another. */
static bool is_this(const struct dc_job *job, int64_t generation)
{
    return job && !job->recovering && job->record.generation == generation;
}

static enum dc_admit admit_known(struct dc_table *t, struct dc_job *job, int64_t generation,
                                 struct dc_job **ret_other)
{
    if (is_this(job, generation)) {
        *ret_other = hold_job(job);
        return DC_ADMIT_KNOWN;
    }
    if (!has_ended(job)) {
        job->cancel = true;
        pthread_cond_broadcast(&t->changed);
        *ret_other = hold_job(job);
        return DC_ADMIT_WAIT;
    }
    drop_job(t, job);
    return DC_ADMIT_NEW;
}

static int check_fence(struct dc_table *t, const struct dc_journal_record *r,
                       const struct dc_job *same, struct dc_err *err)
{
    struct dc_fence *fence = dc_fence_get(&t->fences, r->fill_id);

    if (!fence)
        return dc_fail(err, DC_NO_MEMORY, 0, "fence");
    if (same) /* one that has waited for longer than fences are kept */
        fence->seen = DC_MAX(fence->seen, same->record.generation);
    if (r->generation < fence->seen)
        return dc_fail(err, DC_FENCED, 0,
                       "fill %s: generation %lld is over, %lld has been seen", r->fill_id,
                       (long long)r->generation, (long long)fence->seen);
    if (r->generation <= fence->cancelled && !is_this(same, r->generation))
        return dc_fail(err, DC_FENCED, 0,
                       "fill %s: generation %lld has been cancelled or released", r->fill_id,
                       (long long)r->generation);
    fence->seen = r->generation;
    return 0;
}

/* Uploads, or those that wait for their turn: nobody's keep others out. */
static int check_crowd(const struct dc_table *t, const struct dc_job *fresh, struct dc_err *err)
{
    unsigned all = 0, own = 0;

    for (const struct dc_job *job = t->jobs; job; job = job->next) {
        bool counts = fresh->upload ? job->upload && !has_ended(job) : job->view.waiting;

        all += counts;
        own += counts && dc_same_namespace(job->record.claim, fresh->record.claim);
    }
    if (fresh->upload && !dc_fair_room(own, all, DC_TABLE_UPLOADS_MAX))
        return dc_fail(err, DC_BUSY, 0,
                       "%u fills on this node wait for uploads, %u of them for this namespace; "
                       "send some of them, or delete their claims",
                       all, own);
    if (!fresh->upload && !dc_fair_room(own, all, DC_TABLE_WAITING_MAX))
        return dc_fail(err, DC_BUSY, 0,
                       "%u fills run and %u wait on this node, %u of them for this namespace; "
                       "try again later",
                       t->n_running, all, own);
    return 0;
}

static int check_room(struct dc_table *t, const struct dc_job *fresh,
                      const struct dc_job *other, struct dc_err *err)
{
    if (other)
        return dc_fail(err, DC_EXISTS, 0,
                       "volume %s is being written by fill %s (claim %s); cancel that one, or "
                       "wait until it has ended",
                       other->record.volume_id, other->record.fill_id, other->record.claim);
    if (t->single && t->jobs)
        return dc_fail(err, DC_EXISTS, 0,
                       "this worker is for fill %s (claim %s) alone; start another worker",
                       t->jobs->record.fill_id, t->jobs->record.claim);
    return check_crowd(t, fresh, err);
}

static void insert_job(struct dc_table *t, struct dc_job *fresh)
{
    fresh->next = t->jobs;
    t->jobs = hold_job(fresh);
    t->begun = true;
    struct dc_fence *fence = dc_fence_get(&t->fences, fresh->record.fill_id);
    if (fence)
        fence->gone = 0;
    fresh->view.change = fresh->news = t->news = ++t->change;
    pthread_cond_broadcast(&t->changed);
}

static void insert_live(struct dc_table *t, struct dc_job *fresh)
{
    insert_job(t, fresh);
    t->n_live++;
}

static enum dc_admit admit_job(struct dc_table *t, struct dc_job *fresh,
                               struct dc_job **ret_other, struct dc_err *err)
{
    struct dc_job *same = find_job(t, fresh->record.fill_id), *other;

    if (t->stopping) {
        dc_fail(err, DC_UNAVAILABLE, 0, "the agent is stopping");
        return DC_ADMIT_FAIL;
    }
    if (check_fence(t, &fresh->record, same, err) != 0)
        return DC_ADMIT_FAIL;
    if (same) {
        enum dc_admit answer = admit_known(t, same, fresh->record.generation, ret_other);

        if (answer != DC_ADMIT_NEW)
            return answer;
    }
    other = writer_of(t, &fresh->record);
    if (other && other->recovering) {
        *ret_other = hold_job(other);
        return DC_ADMIT_WAIT;
    }
    if (check_room(t, fresh, other, err) != 0)
        return DC_ADMIT_FAIL;
    insert_live(t, fresh);
    dc_turn_queue(t, fresh);
    fresh->view.waiting = true;
    t->n_waiting++;
    return DC_ADMIT_NEW;
}

static int cancel_job(struct dc_table *t, const char *fill_id, int64_t generation,
                      struct dc_job **ret, struct dc_err *err)
{
    struct dc_fence *fence = dc_fence_get(&t->fences, fill_id);
    struct dc_job *job = find_job(t, fill_id);

    if (!fence)
        return dc_fail(err, DC_NO_MEMORY, 0, "fence");
    if (job && !job->recovering && generation < job->record.generation)
        return dc_fail(err, DC_FENCED, 0,
                       "fill %s: generation %lld cannot cancel generation %lld", fill_id,
                       (long long)generation, (long long)job->record.generation);
    if (generation > fence->cancelled)
        fence->cancelled = generation;
    if (job)
        job->cancel = true;
    pthread_cond_broadcast(&t->changed);
    *ret = job ? hold_job(job) : NULL;
    return 0;
}

/* --- Outside --- */

enum dc_admit dc_table_admit(struct dc_table *t, struct dc_job *fresh,
                             struct dc_job **ret_other, struct dc_err *err)
{
    pthread_mutex_lock(&t->lock);
    enum dc_admit answer = admit_job(t, fresh, ret_other, err);
    pthread_mutex_unlock(&t->lock);
    return answer;
}

void dc_table_recover(struct dc_table *t, struct dc_job *fresh)
{
    pthread_mutex_lock(&t->lock);
    struct dc_fence *fence = dc_fence_get(&t->fences, fresh->record.fill_id);
    struct dc_job *told = find_job(t, fresh->record.fill_id);
    /* No ledger knows it, so nobody has released it. No memory: told once too often. */
    fresh->shown = told || !fence || fence->seen == 0;
    if (fence)
        fence->seen = DC_MAX(fence->seen, fresh->record.generation);
    if (told)
        drop_job(t, told);
    fresh->recovering = true;
    fresh->view.phase = DECANT__V1ALPHA1__FILL_PHASE__RELEASING;
    insert_live(t, fresh);
    pthread_mutex_unlock(&t->lock);
}

void dc_table_remember(struct dc_table *t, const char *fill_id, int64_t seen, int64_t cancelled)
{
    pthread_mutex_lock(&t->lock);
    struct dc_fence *fence = dc_fence_get(&t->fences, fill_id);
    if (fence)
        *fence = (struct dc_fence){.next = fence->next, .seen = seen, .cancelled = cancelled};
    if (fence)
        memcpy(fence->fill_id, fill_id, strlen(fill_id) + 1);
    t->begun = true;
    pthread_mutex_unlock(&t->lock);
}

void dc_table_restore(struct dc_table *t, struct dc_job *fresh, const struct dc_job_view *ended)
{
    pthread_mutex_lock(&t->lock);
    if (ended) {
        fresh->view = *ended;
    } else {
        fresh->recovering = fresh->shown = true;
        fresh->view.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
        dc_fail(&fresh->view.err, DC_RESTARTED, 0, DC_RESTARTED_TEXT);
    }
    insert_job(t, fresh);
    if (++t->n_ended > DC_TABLE_ENDED_MAX)
        forget_oldest(t);
    pthread_mutex_unlock(&t->lock);
}

int dc_table_cancel(struct dc_table *t, const char *fill_id, int64_t generation,
                    struct dc_job **ret, struct dc_err *err)
{
    pthread_mutex_lock(&t->lock);
    int rc = cancel_job(t, fill_id, generation, ret, err);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

int64_t dc_table_last_generation(struct dc_table *t, const char *fill_id)
{
    pthread_mutex_lock(&t->lock);
    const struct dc_fence *fence = t->fences.first;
    while (fence && strcmp(fence->fill_id, fill_id) != 0)
        fence = fence->next;
    int64_t seen = fence ? fence->seen : 0;
    pthread_mutex_unlock(&t->lock);
    return seen;
}

/* The volume is its user's by now: a StartFill that was held up on its way must not write on it. */
static void close_fence(struct dc_fences *fences, const char *fill_id)
{
    for (struct dc_fence *f = fences->first; f; f = f->next)
        if (strcmp(f->fill_id, fill_id) == 0)
            f->cancelled = DC_MAX(f->cancelled, f->seen);
}

int dc_table_release(struct dc_table *t, const char *fill_id, struct dc_err *err)
{
    int rc = 0;

    pthread_mutex_lock(&t->lock);
    struct dc_job *job = find_job(t, fill_id);
    if (job && has_ended(job))
        drop_job(t, job);
    else if (job && job->recovering)
        job->shown = false;
    else if (job)
        rc = dc_fail(err, DC_PRECONDITION, 0, "fill %s still %s: cancel it first", fill_id,
                     job->view.waiting ? "waits for its turn" : "runs");
    if (rc == 0)
        close_fence(&t->fences, fill_id);
    pthread_mutex_unlock(&t->lock);
    return rc;
}

struct dc_job *dc_table_find(struct dc_table *t, const char *fill_id)
{
    pthread_mutex_lock(&t->lock);
    struct dc_job *job = find_job(t, fill_id);
    if (job)
        job = dc_job_shown(job) ? hold_job(job) : NULL;
    pthread_mutex_unlock(&t->lock);
    return job;
}

void dc_table_stop(struct dc_table *t)
{
    pthread_mutex_lock(&t->lock);
    t->stopping = true;
    for (struct dc_job *job = t->jobs; job; job = job->next)
        job->cancel = true;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&t->lock);
}

bool dc_table_stopping(struct dc_table *t)
{
    pthread_mutex_lock(&t->lock);
    bool stopping = t->stopping;
    pthread_mutex_unlock(&t->lock);
    return stopping;
}

bool dc_table_wait_idle(struct dc_table *t, uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    pthread_mutex_lock(&t->lock);
    for (uint64_t now; t->n_live > 0 && (now = dc_clock_ns()) < until;)
        dc_table_wait_locked(t, (uint32_t)((until - now) / DC_NS_PER_MS) + 1);
    bool idle = t->n_live == 0;
    pthread_mutex_unlock(&t->lock);
    return idle;
}

bool dc_table_over(struct dc_table *t)
{
    pthread_mutex_lock(&t->lock);
    bool over = t->single && t->begun && !t->jobs;
    pthread_mutex_unlock(&t->lock);
    return over;
}

static void end_job(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    t->n_running -= job->turn;
    t->n_waiting -= job->view.waiting;
    job->turn = job->wants_turn = job->parked = job->view.waiting = false;
    dc_turn_leave(t, job);
    job->view.phase = err->kind == DC_OK ? DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED
                                         : DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    job->view.err = *err;
    job->view.elapsed_ms = (dc_clock_ns() - job->since_ns) / DC_NS_PER_MS;
    if (!job->recovering)
        dc_node_metrics_ended(t->metrics, err->kind, job->view.elapsed_ms);
    t->n_live--;
    t->n_ended++;
    dc_job_changed(t, job, true);
    if (!dc_job_shown(job))
        drop_job(t, job);
    else if (t->n_ended > DC_TABLE_ENDED_MAX)
        forget_oldest(t);
    unref(job);
}

void dc_job_end(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    pthread_mutex_lock(&t->lock);
    end_job(t, job, err);
    pthread_mutex_unlock(&t->lock);
}

struct dc_job *dc_job_end_next(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    pthread_mutex_lock(&t->lock);
    end_job(t, job, err);
    struct dc_job *next = dc_turn_give(t);
    pthread_mutex_unlock(&t->lock);
    return next;
}
