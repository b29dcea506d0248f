// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/table.h - the agent's table of jobs (fills, exports and clone sources). It ensures
 * that each volume has at most one writer.
 *
 * One monitor protects the table and the shared fields of each job, and is signalled on every
 * change. Only the lock of a job's credentials may be taken while it is held.
 */
#pragma once
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/fair_share.h"
#include "base/system/thread.h"
#include "base/volume/directory_name.h"
#include "base/volume/read_summary.h"
#include "base/volume/volume_content.h"
#include "decant/fill.h"
#include "node/jobs/memory_budget.h"
#include "node/state/journal.h"
#include "proto/decant.pb-c.h"

/*
 * A fence stops a delayed StartFill from restarting a fill that a later call has ended. Fences
 * are kept for this many recent fills. A restart closes all connections, and restores only the
 * fences recorded in the state directory.
 */
#define DC_FENCES_MAX 4096

struct dc_fence {
    char fill_id[DC_FILL_ID_MAX + 1];
    int64_t seen; /* Highest generation seen by StartFill. Lower ones are rejected. */
    /* Highest generation cancelled or released. It and all lower ones are rejected. */
    int64_t cancelled;
    uint64_t removed_at_change; /* Change number at which the fill left the table, or 0. */
    struct dc_fence *next;
};

/* A list of fences, most recently used first. A zeroed struct is an empty list. */
struct dc_fences {
    struct dc_fence *first;
    unsigned n;
};

struct dc_request;

/* Maximum number of concurrent fills. Each has a thread that mostly sleeps. */
#define DC_TABLE_RUNNING_MAX 64
/* Maximum number of queued fills, of which one namespace may have half. They have no thread. */
#define DC_TABLE_WAITING_MAX 1024
/*
 * Maximum number of upload jobs, of which one namespace may have half. They are counted
 * separately, and use 8 KiB each while idle.
 */
#define DC_TABLE_UPLOADS_MAX 4096
/* Maximum number of queued pushes, of which one namespace may have half. */
#define DC_TABLE_WAITING_PUSHES_MAX 4096
/*
 * Maximum number of ended fills that await release by the controller. The oldest are dropped.
 */
#define DC_TABLE_ENDED_MAX 256
/* Maximum number of jobs in a listing. */
#define DC_TABLE_MAX                                                      \
    (DC_TABLE_RUNNING_MAX + DC_TABLE_WAITING_MAX + DC_TABLE_UPLOADS_MAX + \
     DC_RUNNING_PUSHES_MAX + DC_TABLE_WAITING_PUSHES_MAX + DC_TABLE_ENDED_MAX)

/* Placeholder driver name in the journal for jobs that have no target volume. */
#define DC_NO_TARGET_DRIVER "lent"

enum dc_job_kind {
    DC_JOB_FILL,         /* Writes a volume. */
    DC_JOB_CLONE_SOURCE, /* Serves a volume to a fill on another node. */
    DC_JOB_EXPORT, /* Serves a volume to the gateway, or pushes it to a bucket or registry. */
};

/* Fills and pushes take turns separately. See run_queue.c. */
enum dc_lane { DC_LANE_FILLS, DC_LANE_PUSHES, DC_LANES };

/* See the ExportStatus message for the meaning of these fields. */
struct dc_export_progress {
    uint64_t size, read, stored, resumed, verified;
    uint64_t needed_bytes, needed_inodes; /* Lost when the agent restarts. */
    struct dc_read_summary read_summary;  /* Likewise. */
    bool has_read_summary;
    uint32_t retries;
    bool tree;
    char digest[DC_DIGEST_TEXT];
    char token_digest[DC_DIGEST_TEXT]; /* Empty unless the export serves downloads. */
    char waits[256];
    char version[256]; /* The stored object's version. Lost when the agent restarts. */
    /* Set by dc_table_describe_push_wait(). */
    struct {
        bool is_queued, lacks_memory;
        uint32_t idle_s;
    } queue;
};

/* The externally visible state of a job. */
struct dc_job_status {
    Decant__V1alpha1__FillPhase phase;
    union {
        struct dc_fill_progress progress;
        struct dc_export_progress export; /* Used if the job is a DC_JOB_EXPORT. */
    };
    struct dc_err err; /* The cause in phase FAILED, or the latest detach error in RELEASING. */
    uint64_t listed_files; /* By an export, or by the scan that a fill is waiting for. */
    uint64_t elapsed_ms;   /* Time since StartFill. */
    bool waiting;          /* Queued for a run slot. */
    /*
     * When an export last finished reading, or 0 if the controller has confirmed that read. The
     * time is monotonic, so that a confirmation from before a restart matches no later read.
     */
    uint64_t unconfirmed_read_ns;
    unsigned version; /* Incremented on every change to this struct. */
    uint64_t change;  /* The table's change number at the last update. */
};

struct dc_job {
    /*
     * Constant after dc_table_admit(), except that the job's thread updates the attach state.
     */
    struct dc_journal_record record;
    /*
     * The namespace against whose shares the job counts. For a cached volume, that is not the
     * namespace of its PVC.
     */
    char tenant[DC_TENANT_SIZE];
    enum dc_job_kind kind;
    enum dc_lane lane;
    /*
     * Left over from before a restart. The job only detaches its volumes, if needed, and ends
     * with DC_RESTARTED.
     */
    bool recovering;
    /* The CSI driver that failed to attach a volume, or NULL. Points into `record`. */
    const char *refused_by;
    /* Set by the job's thread when the job should wait for another upload after this run. */
    bool should_park;
    /*
     * Owned value of FillStatus.labels, or NULL. Private to the job's thread until the job has
     * succeeded.
     */
    char *labels;
    bool upload; /* The source is an upload. */
    /* An upload job without a volume. It waits for a client and never runs. */
    bool attach_later;
    /* Temporary credentials, owned by the job and wiped when it ends. Entries may be NULL. */
    struct dc_temporary_login *credentials[DC_CREDENTIALS_MAX];

    /* The following fields are protected by the table's lock. */
    struct dc_job_status status;
    struct dc_volume_content *content; /* Metadata of an exported volume, or NULL. Owned. */
    struct dc_job_reservation memory;  /* Held while a fill or push runs. */
    uint64_t since_ns;
    uint64_t lease_end_ns;  /* See ServeExport.lease_ms. */
    uint64_t confirmed_ns;  /* The reads up to this time are confirmed. */
    bool cancel, abandoned; /* `abandoned` means that there will be no further attempt. */
    bool visible;           /* The controller has not yet released this recovered job. */
    bool has_run_slot;      /* Holds a run slot. */
    bool wants_run_slot;    /* The job's thread is waiting for a run slot. */
    bool parked;            /* Waits for an upload to begin, and needs no run slot. */
    uint64_t round;         /* Queue position. See run_queue.c. */
    uint64_t urgent_change; /* Number of the last change that watchers must get immediately. */
    struct dc_request *req; /* Held here until a thread takes the job. */
    unsigned refs, n_waiters; /* `n_waiters` counts the RPCs that wait for the job to end. */
    struct dc_job *next;
};

struct dc_table {
    struct dc_monitor monitor;
    struct dc_job *jobs;
    struct dc_fences fences;
    struct dc_budget memory; /* Set `memory.bytes` before adding the first job. */
    unsigned running_max;    /* 1 to DC_TABLE_RUNNING_MAX. Set before adding the first job. */
    bool single_fill;        /* Accept only one fill. Set before adding the first job. */
    bool begun;              /* At least one fill has been added. */
    unsigned n_live;         /* Number of jobs that have not ended. */
    unsigned n_running, n_waiting, n_ended;
    _Atomic bool stopping; /* Written under the lock, but may be read without it. */
    struct {
        uint64_t round;       /* Highest scheduling round that has started. */
        uint64_t progress_ns; /* When a job last started or transferred data. */
    } lanes[DC_LANES];
    /* Numbers of the last change, and of the last one that watchers must get immediately. */
    uint64_t change, urgent_change;
    LIST_HEAD(, dc_call_slot) calls; /* See call_slots.h. */
    struct dc_node_metrics *metrics; /* May be NULL. Set before adding the first job. */
};

int dc_table_new(struct dc_table **ret, struct dc_err *err);
void dc_table_free(struct dc_table *t); /* Call after all jobs have ended. Accepts NULL. */

/* Creates a job with one reference, without adding it to the table. NULL if out of memory. */
struct dc_job *dc_job_new(const struct dc_journal_record *record);
/* Sets the tenant, unless `tenant` is empty. The default is the namespace of the PVC. */
void dc_job_set_tenant(struct dc_job *job, const char *tenant);
struct dc_job *dc_job_ref(struct dc_table *t, struct dc_job *job);
void dc_job_unref(struct dc_table *t, struct dc_job *job);

enum dc_admit {
    /* The job was added, and the table holds its own reference. The caller must queue it. */
    DC_ADMIT_NEW,
    /*
     * The same fill and generation already exists. `*ret_other` is a reference that the caller
     * must drop.
     */
    DC_ADMIT_KNOWN,
    DC_ADMIT_WAIT, /* The job in `*ret_other` is ending. Wait for it, then try again. */
    DC_ADMIT_FAIL, /* Rejected with DC_FENCED, DC_EXISTS, DC_BUSY or DC_UNAVAILABLE. */
};

/*
 * Decides whether to accept a StartFill. `fresh` holds the requested fill ID, generation,
 * driver and volume.
 */
enum dc_admit dc_table_admit(struct dc_table *t, struct dc_job *fresh,
                             struct dc_job **ret_other, struct dc_err *err);

/*
 * Cancels a fill, and fences this generation and all older ones. `*ret` is a reference, or NULL
 * if the fill is unknown. Fails with DC_FENCED if a newer generation exists.
 */
int dc_table_cancel(struct dc_table *t, const char *fill_id, int64_t generation,
                    struct dc_job **ret, struct dc_err *err);
/* Returns the highest generation started for a fill, or 0 if the fill is unknown. */
int64_t dc_table_last_generation(struct dc_table *t, const char *fill_id);
/* Removes an ended fill. Fails with DC_PRECONDITION if it is still running or queued. */
int dc_table_release(struct dc_table *t, const char *fill_id, struct dc_err *err);
/* Returns a reference to the job, or NULL if it is unknown or was released during recovery. */
struct dc_job *dc_table_find(struct dc_table *t, const char *fill_id);
/* Stores references to at most `max` visible jobs in `ret`, and returns their number. */
size_t dc_table_list(struct dc_table *t, struct dc_job **ret, size_t max);

/* Rejects new jobs and cancels all existing ones. */
void dc_table_stop(struct dc_table *t);
bool dc_table_stopping(struct dc_table *t);
/* Waits until all jobs have ended. Returns false on timeout. */
bool dc_table_wait_idle(struct dc_table *t, uint32_t timeout_ms);
/*
 * Returns true if the table accepts only one fill, and that fill has ended and been released.
 */
bool dc_table_is_finished(struct dc_table *t);
/*
 * Returns true if a job has failed or is incomplete, or if the table's only fill has not been
 * started. Serving a volume has no end of its own, so it never counts as incomplete.
 */
bool dc_table_has_unfinished_work(struct dc_table *t);

/* --- A job --- */

static inline bool dc_phase_ended(Decant__V1alpha1__FillPhase phase)
{
    return phase == DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED ||
           phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED;
}

void dc_job_get_status(struct dc_table *t, const struct dc_job *job, struct dc_job_status *ret);
bool dc_job_cancelled(struct dc_table *t, const struct dc_job *job);
/*
 * Sleeps until the table changes or the timeout expires. Returns true if the job is cancelled.
 */
bool dc_job_sleep(struct dc_table *t, const struct dc_job *job, uint32_t timeout_ms);
/* Waits until the job's status version differs from `version`, or the timeout expires. */
void dc_job_wait(struct dc_table *t, const struct dc_job *job, unsigned version,
                 uint32_t timeout_ms);

/*
 * Waits until dc_job_confirm() covers what has been read so far. Returns false if the job is
 * cancelled, or `until_ns` passes, first.
 */
bool dc_job_await_confirmation(struct dc_table *t, struct dc_job *job, uint64_t until_ns);
/* Confirms the waiting reads up to this `unconfirmed_read_ns`, and never a future one. */
void dc_job_confirm(struct dc_table *t, struct dc_job *job, uint64_t read_ns);

/* Never shortens the lease. 0 removes its limit. */
void dc_job_renew_lease(struct dc_table *t, struct dc_job *job, uint32_t lease_ms);
bool dc_job_has_lease(struct dc_table *t, const struct dc_job *job);
bool dc_job_is_lease_limited(struct dc_table *t, const struct dc_job *job);

/* Status setters. Call them from the job's thread or from its fill's event loop. */
void dc_job_set_progress(struct dc_table *t, struct dc_job *job,
                         const struct dc_fill_progress *progress);
void dc_job_export_progress(struct dc_table *t, struct dc_job *job,
                            const struct dc_export_progress *progress);
void dc_job_set_listed_files(struct dc_table *t, struct dc_job *job, uint64_t files);
void dc_job_set_phase(struct dc_table *t, struct dc_job *job,
                      Decant__V1alpha1__FillPhase phase);
/* Stores a copy of the exported volume's metadata. Fails with DC_NO_MEMORY. */
int dc_job_set_content(struct dc_table *t, struct dc_job *job,
                       const struct dc_volume_content *content, struct dc_err *err);
/* Gets the exported volume's metadata. `ret->known` is false if none was set. Thread-safe. */
void dc_job_get_content(struct dc_table *t, const struct dc_job *job,
                        struct dc_volume_content *ret);
/* Reports an error in the job's status without ending the job. */
void dc_job_report_error(struct dc_table *t, struct dc_job *job, const struct dc_err *err);
/*
 * Ends the job, successfully if `err` is DC_OK. A recovered job that was already released
 * leaves the table. Drops the caller's reference, because the table may be freed as soon as no
 * job runs.
 */
void dc_job_end(struct dc_table *t, struct dc_job *job, const struct dc_err *err);

/* --- Change tracking for watch streams --- */

/*
 * Stores references to at most `max` jobs that changed after change number `*since`, and
 * returns their count. Advances `*since`. If `news` is set, only urgent changes count.
 */
size_t dc_table_list_changed(struct dc_table *t, bool news, uint64_t *since,
                             struct dc_job **ret, size_t max);
/*
 * Lists the fills removed after change number `since`. The caller frees the list. Returns false
 * if it is incomplete for lack of memory.
 */
bool dc_table_list_removed(struct dc_table *t, uint64_t since,
                           Decant__V1alpha1__GoneFill ***ret, size_t *ret_n);

/*
 * Records a change and wakes all waiters. If `news` is set, watchers report it immediately. The
 * caller holds the table's lock.
 */
void dc_job_changed(struct dc_table *t, struct dc_job *job, bool news);
/* Returns true if the job is reported to the controller. The caller holds the table's lock. */
static inline bool dc_job_is_visible(const struct dc_job *job)
{
    return !job->recovering || job->visible;
}

/* --- Limiting the RPCs that wait for a job to end --- */

/*
 * Maximum number of RPCs waiting for jobs: half of a connection's streams, so that other calls
 * get through. One namespace may use half of these.
 */
#define DC_TABLE_AWAITED_MAX 64
/*
 * Registers an RPC as waiting for this job, until dc_job_remove_waiter(). Returns false if too
 * many are waiting.
 */
bool dc_job_add_waiter(struct dc_table *t, struct dc_job *job);
void dc_job_remove_waiter(struct dc_table *t, struct dc_job *job);

/* --- Restoring jobs after a restart, before serving RPCs --- */

/* The error message for a fill that a restart interrupted. */
#define DC_RESTARTED_TEXT \
    "the agent was restarted during the transfer; start it again to resume"

/* Restores the highest started and cancelled generations of a fill. */
void dc_table_restore_fence(struct dc_table *t, const char *fill_id, int64_t seen,
                            int64_t cancelled);
/*
 * Restores an unreleased fill with its final status. If `ended` is NULL, the fill was
 * interrupted: it reports DC_RESTARTED, and a StartFill of the same generation resumes it.
 */
void dc_table_restore(struct dc_table *t, struct dc_job *fresh,
                      const struct dc_job_status *ended);
/*
 * Adds a job whose volume is still attached. Until it ends, it blocks other jobs with the same
 * fill ID or volume.
 */
void dc_table_recover(struct dc_table *t, struct dc_job *fresh);
