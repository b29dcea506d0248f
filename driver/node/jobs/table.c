// SPDX-License-Identifier: Apache-2.0
/* node/jobs/table.c - admits, fences, cancels and releases jobs. */
#include "node/jobs/table.h"
#include "net/temporary_credentials.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/fair_share.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "node/jobs/run_queue.h"
#include "node/metrics.h"

/* --- Fences: the highest generation of each fill --- */

static struct dc_fence *unlink_fence(struct dc_fences *f, const char *fill_id)
{
    for (struct dc_fence **at = &f->first; *at; at = &(*at)->next)
        if (strcmp((*at)->fill_id, fill_id) == 0) {
            struct dc_fence *found = *at;

            *at = found->next;
            f->n--;
            return found;
        }
    return NULL;
}

/* Unlinks the least recently used fence. */
static struct dc_fence *unlink_oldest_fence(struct dc_fences *f)
{
    struct dc_fence **at = &f->first;

    assert(f->first);
    while ((*at)->next)
        at = &(*at)->next;
    struct dc_fence *last = *at;
    *at = NULL;
    f->n--;
    return last;
}

/* Returns the fill's fence, creating it if needed. Returns NULL if out of memory. */
static struct dc_fence *get_fence(struct dc_fences *f, const char *fill_id)
{
    struct dc_fence *fence = unlink_fence(f, fill_id);

    if (!fence) {
        fence = f->n < DC_FENCES_MAX ? malloc(sizeof *fence) : unlink_oldest_fence(f);
        if (!fence)
            return NULL;
        *fence = (struct dc_fence){0};
        (void)snprintf(fence->fill_id, sizeof fence->fill_id, "%s", fill_id);
    }
    fence->next = f->first;
    f->first = fence;
    f->n++;
    return fence;
}

static void free_fences(struct dc_fences *f)
{
    while (f->first) {
        struct dc_fence *next = f->first->next;

        free(f->first);
        f->first = next;
    }
    f->n = 0;
}

/* --- The table --- */

int dc_table_new(struct dc_table **ret, struct dc_err *err)
{
    struct dc_table *t = calloc(1, sizeof *t);

    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "job table");
    t->running_max = DC_TABLE_RUNNING_MAX;
    t->memory.monitor = &t->monitor;
    dc_monitor_init(&t->monitor);
    *ret = t;
    return 0;
}

/* GCC 12 reports a false use-after-free if this is inlined twice in one function. */
__attribute__((noinline)) static void unref(struct dc_job *job)
{
    if (--job->refs > 0)
        return;
    free(job->content);
    free(job->labels);
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++)
        dc_temporary_credentials_free(job->credentials[i]);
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
    free_fences(&t->fences);
    dc_monitor_done(&t->monitor);
    free(t);
}

void dc_job_set_tenant(struct dc_job *job, const char *tenant)
{
    if (tenant[0])
        (void)snprintf(job->tenant, sizeof job->tenant, "%.*s", (int)strcspn(tenant, "/"),
                       tenant);
}

struct dc_job *dc_job_new(const struct dc_journal_record *record)
{
    struct dc_job *job = calloc(1, sizeof *job);

    if (!job)
        return NULL;
    job->record = *record;
    dc_job_set_tenant(job, record->claim);
    job->refs = 1;
    job->since_ns = dc_clock_ns();
    job->status.phase = DECANT__V1ALPHA1__FILL_PHASE__ATTACHING;
    return job;
}

struct dc_job *dc_job_ref(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    job->refs++;
    dc_monitor_unlock(&t->monitor);
    return job;
}

void dc_job_unref(struct dc_table *t, struct dc_job *job)
{
    if (!job)
        return;
    dc_monitor_lock(&t->monitor);
    unref(job);
    dc_monitor_unlock(&t->monitor);
}

/* --- Helpers that require the table's lock --- */

static bool has_ended(const struct dc_job *job)
{
    return dc_phase_ended(job->status.phase);
}

static struct dc_job *ref_job(struct dc_job *job)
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

static struct dc_job *find_volume_writer(const struct dc_table *t,
                                         const struct dc_journal_record *r)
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
    struct dc_fence *fence = get_fence(&t->fences, job->record.fill_id);
    if (fence) /* Without a fence, watchers miss the removal until they query this fill. */
        fence->removed_at_change = t->urgent_change = ++t->change;
    unref(job);
}

/*
 * Evicts the oldest ended job. Prefers jobs interrupted by a restart, because the controller
 * restarts those even if they are unknown.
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

/*
 * Returns true if `job` is non-NULL, has this generation and is not left over from a restart.
 */
static bool is_same_attempt(const struct dc_job *job, int64_t generation)
{
    return job && !job->recovering && job->record.generation == generation;
}

static enum dc_admit admit_known(struct dc_table *t, struct dc_job *job, int64_t generation,
                                 struct dc_job **ret_other)
{
    if (is_same_attempt(job, generation)) {
        *ret_other = ref_job(job);
        return DC_ADMIT_KNOWN;
    }
    if (!has_ended(job)) {
        job->cancel = true;
        dc_monitor_wake_all(&t->monitor);
        *ret_other = ref_job(job);
        return DC_ADMIT_WAIT;
    }
    drop_job(t, job);
    return DC_ADMIT_NEW;
}

static int check_fence(struct dc_table *t, const struct dc_journal_record *r,
                       const struct dc_job *same, struct dc_err *err)
{
    struct dc_fence *fence = get_fence(&t->fences, r->fill_id);

    if (!fence)
        return dc_fail(err, DC_NO_MEMORY, 0, "fence");
    if (same) /* The fence may have been evicted while the job was waiting. */
        fence->seen = DC_MAX(fence->seen, same->record.generation);
    if (r->generation < fence->seen)
        return dc_fail(err, DC_FENCED, 0,
                       "fill %s: generation %lld is outdated; the latest is %lld", r->fill_id,
                       (long long)r->generation, (long long)fence->seen);
    if (r->generation <= fence->cancelled && !is_same_attempt(same, r->generation))
        return dc_fail(err, DC_FENCED, 0,
                       "fill %s: generation %lld has been cancelled or released", r->fill_id,
                       (long long)r->generation);
    fence->seen = r->generation;
    return 0;
}

/*
 * Enforces the limits on uploads, queued fills and queued pushes, so that one namespace cannot
 * block others.
 */
static int check_queue_limits(const struct dc_table *t, const struct dc_job *fresh,
                              struct dc_err *err)
{
    unsigned all = 0, own = 0;

    for (const struct dc_job *job = t->jobs; job; job = job->next) {
        bool counts = fresh->upload ? job->upload && !has_ended(job)
                                    : job->status.waiting && job->lane == fresh->lane;

        all += counts;
        own += counts && strcmp(job->tenant, fresh->tenant) == 0;
    }
    if (fresh->upload && !dc_fair_share_allows(own, all, DC_TABLE_UPLOADS_MAX))
        return dc_fail(err, DC_BUSY, 0,
                       "%u PVCs on this node are waiting for uploads, %u of them for this "
                       "namespace; finish some of those uploads",
                       all, own);
    if (!fresh->upload &&
        !dc_fair_share_allows(own, all,
                              fresh->lane == DC_LANE_PUSHES ? DC_TABLE_WAITING_PUSHES_MAX
                                                            : DC_TABLE_WAITING_MAX))
        return dc_fail(err, DC_BUSY, 0,
                       "%u transfers are running and %u are queued on this node, %u of them "
                       "for this namespace; try again later",
                       t->n_running, all, own);
    return 0;
}

static int check_can_add(struct dc_table *t, const struct dc_job *fresh,
                         const struct dc_job *other, struct dc_err *err)
{
    if (other)
        return dc_fail(err, DC_EXISTS, 0,
                       "volume %s is being written by fill %s (PVC %s); cancel that fill, or "
                       "wait until it has ended",
                       other->record.volume_id, other->record.fill_id, other->record.claim);
    if (t->single_fill && t->jobs)
        return dc_fail(err, DC_EXISTS, 0,
                       "this worker only runs fill %s (PVC %s); start another worker",
                       t->jobs->record.fill_id, t->jobs->record.claim);
    return check_queue_limits(t, fresh, err);
}

static void insert_job(struct dc_table *t, struct dc_job *fresh)
{
    fresh->next = t->jobs;
    t->jobs = ref_job(fresh);
    t->begun = true;
    struct dc_fence *fence = get_fence(&t->fences, fresh->record.fill_id);
    if (fence)
        fence->removed_at_change = 0;
    fresh->status.change = fresh->urgent_change = t->urgent_change = ++t->change;
    dc_monitor_wake_all(&t->monitor);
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
    other = find_volume_writer(t, &fresh->record);
    if (other && other->recovering) {
        *ret_other = ref_job(other);
        return DC_ADMIT_WAIT;
    }
    if (check_can_add(t, fresh, other, err) != 0)
        return DC_ADMIT_FAIL;
    insert_live(t, fresh);
    dc_run_queue_add(t, fresh);
    fresh->status.waiting = true;
    t->n_waiting++;
    return DC_ADMIT_NEW;
}

static int cancel_job(struct dc_table *t, const char *fill_id, int64_t generation,
                      struct dc_job **ret, struct dc_err *err)
{
    struct dc_fence *fence = get_fence(&t->fences, fill_id);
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
    dc_monitor_wake_all(&t->monitor);
    *ret = job ? ref_job(job) : NULL;
    return 0;
}

/* --- Public functions --- */

enum dc_admit dc_table_admit(struct dc_table *t, struct dc_job *fresh,
                             struct dc_job **ret_other, struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    enum dc_admit answer = admit_job(t, fresh, ret_other, err);
    dc_monitor_unlock(&t->monitor);
    return answer;
}

void dc_table_recover(struct dc_table *t, struct dc_job *fresh)
{
    dc_monitor_lock(&t->monitor);
    struct dc_fence *fence = get_fence(&t->fences, fresh->record.fill_id);
    struct dc_job *told = find_job(t, fresh->record.fill_id);
    /*
     * A job missing from the fill log cannot have been released, so report it. If out of
     * memory, report it to be safe.
     */
    fresh->visible = told || !fence || fence->seen == 0;
    if (fence)
        fence->seen = DC_MAX(fence->seen, fresh->record.generation);
    if (told)
        drop_job(t, told);
    fresh->recovering = true;
    fresh->status.phase = DECANT__V1ALPHA1__FILL_PHASE__RELEASING;
    insert_live(t, fresh);
    dc_monitor_unlock(&t->monitor);
}

void dc_table_restore_fence(struct dc_table *t, const char *fill_id, int64_t seen,
                            int64_t cancelled)
{
    dc_monitor_lock(&t->monitor);
    struct dc_fence *fence = get_fence(&t->fences, fill_id);
    if (fence)
        *fence = (struct dc_fence){.next = fence->next, .seen = seen, .cancelled = cancelled};
    if (fence)
        memcpy(fence->fill_id, fill_id, strlen(fill_id) + 1);
    t->begun = true;
    dc_monitor_unlock(&t->monitor);
}

void dc_table_restore(struct dc_table *t, struct dc_job *fresh,
                      const struct dc_job_status *ended)
{
    dc_monitor_lock(&t->monitor);
    if (ended) {
        fresh->status = *ended;
    } else {
        fresh->recovering = fresh->visible = true;
        fresh->status.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
        dc_fail(&fresh->status.err, DC_RESTARTED, 0, DC_RESTARTED_TEXT);
    }
    insert_job(t, fresh);
    if (++t->n_ended > DC_TABLE_ENDED_MAX)
        forget_oldest(t);
    dc_monitor_unlock(&t->monitor);
}

int dc_table_cancel(struct dc_table *t, const char *fill_id, int64_t generation,
                    struct dc_job **ret, struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    int rc = cancel_job(t, fill_id, generation, ret, err);
    dc_monitor_unlock(&t->monitor);
    return rc;
}

int64_t dc_table_last_generation(struct dc_table *t, const char *fill_id)
{
    dc_monitor_lock(&t->monitor);
    const struct dc_fence *fence = t->fences.first;
    while (fence && strcmp(fence->fill_id, fill_id) != 0)
        fence = fence->next;
    int64_t seen = fence ? fence->seen : 0;
    dc_monitor_unlock(&t->monitor);
    return seen;
}

/*
 * Fences all generations seen so far. The user owns the volume after a release, so a delayed
 * StartFill must not write to it.
 */
static void close_fence(struct dc_fences *fences, const char *fill_id)
{
    for (struct dc_fence *f = fences->first; f; f = f->next)
        if (strcmp(f->fill_id, fill_id) == 0)
            f->cancelled = DC_MAX(f->cancelled, f->seen);
}

int dc_table_release(struct dc_table *t, const char *fill_id, struct dc_err *err)
{
    int rc = 0;

    dc_monitor_lock(&t->monitor);
    struct dc_job *job = find_job(t, fill_id);
    if (job && has_ended(job))
        drop_job(t, job);
    else if (job && job->recovering)
        job->visible = false;
    else if (job)
        rc = dc_fail(err, DC_PRECONDITION, 0, "fill %s is still %s: cancel it first", fill_id,
                     job->status.waiting ? "queued" : "running");
    if (rc == 0)
        close_fence(&t->fences, fill_id);
    dc_monitor_unlock(&t->monitor);
    return rc;
}

struct dc_job *dc_table_find(struct dc_table *t, const char *fill_id)
{
    dc_monitor_lock(&t->monitor);
    struct dc_job *job = find_job(t, fill_id);
    if (job)
        job = dc_job_is_visible(job) ? ref_job(job) : NULL;
    dc_monitor_unlock(&t->monitor);
    return job;
}

void dc_table_stop(struct dc_table *t)
{
    dc_monitor_lock(&t->monitor);
    t->stopping = true;
    for (struct dc_job *job = t->jobs; job; job = job->next)
        job->cancel = true;
    dc_monitor_wake_all(&t->monitor);
    dc_monitor_unlock(&t->monitor);
}

bool dc_table_stopping(struct dc_table *t)
{
    dc_monitor_lock(&t->monitor);
    bool stopping = t->stopping;
    dc_monitor_unlock(&t->monitor);
    return stopping;
}

bool dc_table_wait_idle(struct dc_table *t, uint32_t timeout_ms)
{
    uint64_t until = dc_clock_ns() + timeout_ms * DC_NS_PER_MS;

    dc_monitor_lock(&t->monitor);
    while (t->n_live > 0 && dc_monitor_wait_until(&t->monitor, until))
        continue;
    bool idle = t->n_live == 0;
    dc_monitor_unlock(&t->monitor);
    return idle;
}

bool dc_table_is_finished(struct dc_table *t)
{
    dc_monitor_lock(&t->monitor);
    bool over = t->single_fill && t->begun && !t->jobs;
    dc_monitor_unlock(&t->monitor);
    return over;
}

static bool is_unfinished(const struct dc_job *job)
{
    const bool serves = job->kind == DC_JOB_CLONE_SOURCE ||
                        (job->kind == DC_JOB_EXPORT && job->status.export.token_digest[0]);

    if (serves && (!has_ended(job) || job->status.err.kind == DC_CANCELLED))
        return false;
    return job->status.phase != DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
}

bool dc_table_has_unfinished_work(struct dc_table *t)
{
    dc_monitor_lock(&t->monitor);
    bool unfinished = t->single_fill && !t->begun;
    for (const struct dc_job *job = t->jobs; job && !unfinished; job = job->next)
        unfinished = is_unfinished(job);
    dc_monitor_unlock(&t->monitor);
    return unfinished;
}

static void end_job(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++)
        dc_temporary_credentials_close(job->credentials[i]);
    dc_job_reservation_set(&job->memory, 0);
    t->n_running -= job->has_run_slot;
    t->n_waiting -= job->status.waiting;
    job->has_run_slot = job->wants_run_slot = job->parked = job->status.waiting = false;
    dc_run_queue_leave(t, job);
    job->status.phase = err->kind == DC_OK ? DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED
                                           : DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    job->status.err = *err;
    job->status.elapsed_ms = (dc_clock_ns() - job->since_ns) / DC_NS_PER_MS;
    if (!job->recovering)
        dc_node_metrics_ended(t->metrics, err->kind, job->status.elapsed_ms);
    t->n_live--;
    t->n_ended++;
    dc_job_changed(t, job, true);
    if (!dc_job_is_visible(job))
        drop_job(t, job);
    else if (t->n_ended > DC_TABLE_ENDED_MAX)
        forget_oldest(t);
    unref(job);
}

void dc_job_end(struct dc_table *t, struct dc_job *job, const struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    end_job(t, job, err);
    dc_monitor_unlock(&t->monitor);
}

struct dc_job *dc_job_end_and_get_next(struct dc_table *t, struct dc_job *job,
                                       const struct dc_err *err)
{
    dc_monitor_lock(&t->monitor);
    end_job(t, job, err);
    struct dc_job *next = dc_run_queue_assign_slots(t);
    dc_monitor_unlock(&t->monitor);
    return next;
}

/* --- Calls that wait for a job's end --- */

bool dc_job_add_waiter(struct dc_table *t, struct dc_job *job)
{
    unsigned all = 0, own = 0;

    dc_monitor_lock(&t->monitor);
    for (const struct dc_job *other = t->jobs; other; other = other->next) {
        all += other->n_waiters;
        if (other->n_waiters > 0 && strcmp(other->tenant, job->tenant) == 0)
            own += other->n_waiters;
    }
    bool may = dc_fair_share_allows(own, all, DC_TABLE_AWAITED_MAX);
    job->n_waiters += may;
    dc_monitor_unlock(&t->monitor);
    return may;
}

void dc_job_remove_waiter(struct dc_table *t, struct dc_job *job)
{
    dc_monitor_lock(&t->monitor);
    job->n_waiters--;
    dc_monitor_unlock(&t->monitor);
}
