// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/table.h - the jobs that this agent knows (fills, exports, sources of clones), and who may write which volume.
 *
 * One monitor guards the table and what is shared of each job, and is woken at every change. Only a login's lock is taken under it.
 */
#pragma once
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/system/thread.h"
#include "base/volume/folder_name.h"
#include "base/volume/volume_content.h"
#include "decant/fill.h"
#include "node/jobs/budget.h"
#include "node/state/journal.h"
#include "proto/decant.pb-c.h"

/*
 * A StartFill that was held up on its way must not begin what a later call has ended. The latest
 * 4096 fills are remembered; across a restart, which cuts every connection, only those that the
 * journal names.
 */
#define DC_FENCES_MAX 4096

struct dc_fence {
    char fill_id[DC_FILL_ID_MAX + 1];
    int64_t seen;      /* by StartFill: no lower generation may start */
    int64_t cancelled; /* or released: neither this generation nor a lower one may start */
    uint64_t gone;     /* the table's change with which the fill left it; 0: it is there */
    struct dc_fence *next;
};

/* The one used last comes first. Zero-initialised is empty. */
struct dc_fences {
    struct dc_fence *first;
    unsigned n;
};

struct dc_request;

/* Fills that run at once, at most; each has a thread that mostly sleeps. */
#define DC_TABLE_RUNNING_MAX 64
/* Fills that wait for their turn: a request each, no thread. One namespace has half at most. */
#define DC_TABLE_WAITING_MAX 1024
/* Fills of uploads, beside all others: 8 KiB each while nobody sends. One namespace has half at most. */
#define DC_TABLE_UPLOADS_MAX 4096
/* Ended fills that the controller has not released: beyond, the oldest are forgotten. */
#define DC_TABLE_ENDED_MAX 256
/* All that may be shown. */
#define DC_TABLE_MAX \
    (DC_TABLE_RUNNING_MAX + DC_TABLE_WAITING_MAX + DC_TABLE_UPLOADS_MAX + DC_TABLE_ENDED_MAX)

/* What stands in the journal for the volume that a job fills, if it fills none. */
#define DC_NO_TARGET_DRIVER "lent"

enum dc_job_kind {
    DC_JOB_FILL,         /* writes a volume                                    */
    DC_JOB_CLONE_SOURCE, /* serves a volume to the fill of another node        */
    DC_JOB_EXPORT,       /* serves a volume to the gateway, or stores it elsewhere */
};

/* As in ExportStatus. */
struct dc_export_progress {
    uint64_t size, read, stored, resumed;
    uint32_t retries;
    bool tree;
    char digest[DC_DIGEST_TEXT];
    char token_digest[DC_DIGEST_TEXT]; /* "": it is not served */
    char waits[256];
    char version[256]; /* not known after a restart */
};

/* What others may see of a job. */
struct dc_job_status {
    Decant__V1alpha1__FillPhase phase;
    union {
        struct dc_fill_progress progress;
        struct dc_export_progress export; /* of DC_JOB_EXPORT */
    };
    struct dc_err err;   /* why it FAILED, or the latest trouble while RELEASING */
    uint64_t elapsed_ms; /* since StartFill                                      */
    bool waiting;        /* for its turn                                         */
    unsigned version;    /* changes when something else here does                */
    uint64_t change;     /* of the table, with which it did                      */
};

struct dc_job {
    /* Never changed after dc_table_admit(), but reach: that is the job's own thread's. */
    struct dc_journal_record record;
    enum dc_job_kind kind;
    bool recovering; /* an earlier agent's: only detached, if it must be; ends as RESTARTED */
    const char *refused_by; /* the driver in record that let it have no volume; NULL: none */
    bool parks;   /* its thread's: it is done with this run, and waits for a person again */
    char *labels; /* FillStatus.labels: its thread's until it has SUCCEEDED; owned; NULL */
    bool upload;  /* takes what people send */
    bool later;   /* ... and has no volume: it waits for them and never runs             */
    struct dc_temporary_login *login[DC_LOGINS_MAX]; /* owned, emptied at its end; NULL: none */

    /* Under the table's lock. */
    struct dc_job_status status;
    struct dc_volume_content *content; /* of an export; owned; NULL: not known */
    struct dc_hold memory;             /* of a fill: from its turn until its run has ended */
    uint64_t since_ns;
    bool cancel, abandoned; /* abandoned: no later attempt will come          */
    bool shown;             /* recovering: the controller has not released it */
    bool turn;              /* it counts as running                           */
    bool wants_turn;        /* it has a thread, which waits for one           */
    bool parked;            /* nobody has sent anything: no turn is wanted    */
    uint64_t round;         /* run_queue.c: in which its namespace has its turn    */
    uint64_t news;          /* the last change that is to be reported at once     */
    struct dc_request *req; /* while it waits; then its thread's              */
    unsigned refs, awaited; /* awaited: by so many calls                      */
    struct dc_job *next;
};

struct dc_table {
    struct dc_monitor monitor;
    struct dc_job *jobs;
    struct dc_fences fences;
    struct dc_budget memory; /* its bytes are set before the first job */
    unsigned running_max;    /* 1 to DC_TABLE_RUNNING_MAX; set before the first job   */
    bool single;             /* for one fill and no other; set before the first job */
    bool begun;              /* single: there has been a fill                        */
    unsigned n_live;         /* not ended: waiting, running or being detached        */
    unsigned n_running, n_waiting, n_ended, n_pushing;
    _Atomic bool stopping; /* changed under the lock, read without it, too */
    uint64_t round;        /* of the last turn                                    */
    uint64_t change, news; /* numbers changes; the last that is to be reported at once */
    struct dc_node_metrics *metrics; /* counts; NULL: nobody does; set before the first job */
};

int dc_table_new(struct dc_table **ret, struct dc_err *err);
void dc_table_free(struct dc_table *t); /* NULL is allowed; nothing may run any more */

/* Not yet in the table; one reference. */
struct dc_job *dc_job_new(const struct dc_journal_record *record);
struct dc_job *dc_job_ref(struct dc_table *t, struct dc_job *job);
void dc_job_unref(struct dc_table *t, struct dc_job *job);

enum dc_admit {
    DC_ADMIT_NEW,   /* fresh is in the table, which has its own reference: queue it   */
    DC_ADMIT_KNOWN, /* *ret_other is this very fill; a reference, to be dropped       */
    DC_ADMIT_WAIT,  /* *ret_other must end first (it was told to); then ask again     */
    DC_ADMIT_FAIL,  /* DC_FENCED, DC_EXISTS, DC_BUSY, DC_UNAVAILABLE                  */
};

/* Decide about a StartFill. fresh has the fill, generation, driver and volume that are asked. */
enum dc_admit dc_table_admit(struct dc_table *t, struct dc_job *fresh,
                             struct dc_job **ret_other, struct dc_err *err);

/*
 * Tell a fill to end, and fence this generation and all older ones. *ret is a reference, or NULL
 * when nothing of the fill is known. DC_FENCED when a newer generation runs.
 */
int dc_table_cancel(struct dc_table *t, const char *fill_id, int64_t generation,
                    struct dc_job **ret, struct dc_err *err);
/* The highest generation that was started of a fill; 0: none is known. */
int64_t dc_table_last_generation(struct dc_table *t, const char *fill_id);
/* Forget an ended fill. DC_PRECONDITION while it runs or waits. */
int dc_table_release(struct dc_table *t, const char *fill_id, struct dc_err *err);
/* A reference, or NULL: not known, or released while it was recovered. */
struct dc_job *dc_table_find(struct dc_table *t, const char *fill_id);
/* References to all that are shown, at most max; how many. */
size_t dc_table_list(struct dc_table *t, struct dc_job **ret, size_t max);

/* Refuse new fills and tell all to end. */
void dc_table_stop(struct dc_table *t);
bool dc_table_stopping(struct dc_table *t);
/* Wait until no job runs or waits; false when timeout_ms were too few. */
bool dc_table_wait_idle(struct dc_table *t, uint32_t timeout_ms);
/* Single: its fill has been released, and nothing of it runs. */
bool dc_table_over(struct dc_table *t);

/* --- A job --- */

static inline bool dc_phase_ended(Decant__V1alpha1__FillPhase phase)
{
    return phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED ||
           phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED;
}

void dc_job_get_status(struct dc_table *t, const struct dc_job *job, struct dc_job_status *ret);
bool dc_job_cancelled(struct dc_table *t, const struct dc_job *job);
/* Sleep until it is cancelled or anything else changes, for timeout_ms at most. True: it is cancelled. */
bool dc_job_sleep(struct dc_table *t, const struct dc_job *job, uint32_t timeout_ms);
/* Wait until the status is not `version` any more, or timeout_ms have passed. */
void dc_job_wait(struct dc_table *t, const struct dc_job *job, unsigned version,
                 uint32_t timeout_ms);

/* By the job's own thread, or its fill's. */
void dc_job_progress(struct dc_table *t, struct dc_job *job,
                     const struct dc_fill_progress *progress);
void dc_job_export_progress(struct dc_table *t, struct dc_job *job,
                            const struct dc_export_progress *progress);
void dc_job_phase(struct dc_table *t, struct dc_job *job, Decant__V1alpha1__FillPhase phase);
/* What the volume that it exports is; copied. DC_NO_MEMORY. */
int dc_job_set_content(struct dc_table *t, struct dc_job *job,
                       const struct dc_volume_content *content, struct dc_err *err);
/* Any thread. Not known: nobody has set it. */
void dc_job_get_content(struct dc_table *t, const struct dc_job *job,
                        struct dc_volume_content *ret);
/* Trouble that the job goes on in spite of. */
void dc_job_trouble(struct dc_table *t, struct dc_job *job, const struct dc_err *err);
/*
 * The last word: DC_OK is SUCCEEDED. A recovered job that nobody asks for leaves the table. Drops
 * the caller's reference, since the table itself may be gone as soon as nothing runs.
 */
void dc_job_end(struct dc_table *t, struct dc_job *job, const struct dc_err *err);

/* --- Changes, for the streams that report them --- */

/* What has changed after change number *since, which is set to the present one: references, at most max;
 * how many. news: only what is to be reported at once. */
size_t dc_table_changed(struct dc_table *t, bool news, uint64_t *since, struct dc_job **ret,
                        size_t max);
/* Fills that have left the table after change number since, from malloc. False: not all, for lack of memory. */
bool dc_table_gone(struct dc_table *t, uint64_t since, Decant__V1alpha1__GoneFill ***ret,
                   size_t *ret_n);

/* Under the table's lock: the job has changed, and who waits is woken. news: report it at once. */
void dc_job_changed(struct dc_table *t, struct dc_job *job, bool news);
/* Under the table's lock: whether the controller is told of it. */
static inline bool dc_job_shown(const struct dc_job *job)
{
    return !job->recovering || job->shown;
}

/* --- Calls that wait for a job's end: never so many that others do not get through --- */

/* Calls that may wait for jobs: half of the streams of a connection. One namespace has half of them. */
#define DC_TABLE_AWAITED_MAX 64
/* A call may wait for the end of this job, until dc_job_awaited(). False: too many do. */
bool dc_job_await(struct dc_table *t, struct dc_job *job);
void dc_job_awaited(struct dc_table *t, struct dc_job *job);

/* --- Jobs of an earlier agent, before the first call --- */

/* What a fill is told to have ended with that an earlier agent began. */
#define DC_RESTARTED_TEXT \
    "the agent was restarted during the transfer; start it again to resume"

/* The generations of a fill that were seen and cancelled. */
void dc_table_remember(struct dc_table *t, const char *fill_id, int64_t seen,
                       int64_t cancelled);
/* A fill that was not released. ended NULL: it ran, is shown as RESTARTED, and a StartFill of the same generation resumes it. */
void dc_table_restore(struct dc_table *t, struct dc_job *fresh,
                      const struct dc_job_status *ended);
/* A job that is still attached: it is in the way of its fill and of its volume until it ends. */
void dc_table_recover(struct dc_table *t, struct dc_job *fresh);
