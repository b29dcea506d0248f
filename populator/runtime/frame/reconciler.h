// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/reconciler.h - the controller framework. A reconciler is a function from the
 * observed state to an outcome, which the runtime applies.
 *
 * Each reconciled object has a work queue entry. It is reconciled when something that it has
 * read changes, its timer fires, or its requests finish. The outcome is applied in this order:
 *
 *     1. add the finalizer
 *     2. write the status
 *     3. record Events
 *     4. send all requests and start the job, concurrently
 *     5. remove the finalizer
 *
 * Each step runs only if the previous one succeeded, so the status is stored before the action
 * that it announces. The entry is not reconciled in the meantime. The responses determine the
 * next reconcile:
 *
 *     success, or a read that finds nothing   immediately
 *     already exists, not found, conflict     when the cache changes, or after 1 s to 30 s
 *     any other error, which is logged        after 50 ms to 30 s
 *
 * Both delays double on repetition. Nothing is reconciled until all caches are synced and the
 * process holds the Lease. Everything runs on one thread.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "kube/event.h"
#include "kube/patch.h"
#include "runtime/frame/view.h"

struct dc_series;
struct dc_work; /* A running controller. */

/* --- The outcome --- */

/*
 * Asynchronous work other than an API request, such as a call to an agent. Embed it first in a
 * malloc'd struct with the arguments and result. The runtime frees that after the reconcile
 * that receives it as view->job.
 */
struct dc_side_job {
    /*
     * Start the job. On success, dc_job_done() must be called later, but not from within this
     * call.
     */
    int (*start)(struct dc_side_job *job, void *context, struct dc_err *err);
    /*
     * Cancel the job if it is running, and free its resources. Called once, even if it never
     * started.
     */
    void (*clear)(struct dc_side_job *job);
    uint64_t timeout_ms; /* The job is cancelled and fails after this time; 0 for 10 minutes. */
    bool interruptible;  /* Cancel the job when the reconciled object is deleted. */
    void *entry;         /* Private to the runtime. */
};
/*
 * Finish a job. If `failure` is NULL, the object is reconciled again immediately. A job that
 * handles its own errors stores them in its struct and passes NULL.
 */
void dc_job_done(struct dc_side_job *job, const struct dc_err *failure);

/*
 * The result of a reconcile. If it stays zeroed, nothing is done until something that was read
 * changes.
 */
struct dc_outcome {
    enum { DC_FINALIZER_AS_IS, DC_FINALIZER_ADD, DC_FINALIZER_REMOVE } finalizer;
    /*
     * The new status, owned; see dc_set_status(). It replaces the stored one if it differs,
     * provided that the object has not changed since it was read.
     */
    json_t *status;
    /*
     * Report the object as Stalled, for condition reasons that can mean either a failure or a
     * normal wait. See health.c.
     */
    bool is_failing;
    /* Optional counter to increment when the status changes. */
    struct dc_series *status_counter;

    int step; /* A tag that is passed back as view->step with the responses. */
    /* Treat 4xx responses as ordinary results, without logging or backoff. */
    bool tolerates_4xx;
    struct dc_side_job *job; /* Set with dc_start_job(). */

    /*
     * Requeue delay; see dc_wake_in(). Objects are also resynced every 10 minutes, in case the
     * clock jumps.
     */
    uint64_t wake_ms;
    bool finished; /* Skip the periodic resync, and reconcile only after a change. */
    /*
     * Free the queue entry once the outcome is applied. Only for reconcilers with `outlives`.
     */
    bool forget;
    /* If set, write the status and Events, and then back off as after a failed request. */
    struct dc_err failure;

    /* The remaining fields are set by the functions below. */
    struct dc_kube_request *requests;
    size_t n_requests;
    json_t *events; /* Array of {"type", "reason", "message"}. */
    json_t *held;
    const char *awaited;
    uint64_t awaited_since_ms;
    /* A value was missing or not valid UTF-8, so the outcome must not be applied. */
    bool incomplete;
};
/* Free an outcome. Only tests need this, since the runtime frees its own. */
void dc_outcome_done(struct dc_outcome *out);

/*
 * Set the new status. This and the following functions take ownership of their non-const json_t
 * argument. If it is NULL, as after invalid UTF-8, the reconcile fails and nothing is applied.
 */
void dc_set_status(struct dc_outcome *out, json_t *status);
/*
 * Set a condition in out->status, which starts as a copy of the object's status if unset. An
 * unchanged condition keeps its timestamps. CDI's kinds also get lastHeartbeatTime.
 */
void dc_set_condition(struct dc_outcome *out, const struct dc_view *v, const json_t *object,
                      const char *type, bool is, const char *reason, const char *message);
/*
 * Record an Event on the reconciled object. The same Events are not sent twice in a row, unless
 * a reconcile without Events, requests or a job came in between.
 */
void dc_add_event(struct dc_outcome *out, enum dc_kube_event_type type, const char *reason,
                  const char *fmt, ...) __attribute__((format(printf, 4, 5)));
/* Like dc_add_event(), for a Warning about another cached object. */
void dc_add_warning_about(struct dc_outcome *out, const json_t *object, const char *reason,
                          const char *message);

/*
 * Add an arbitrary API request, copying its strings. `body` replaces request->body, and may be
 * NULL for verbs without one. A Secret's data is wiped when the outcome is freed.
 */
void dc_add_request(struct dc_outcome *out, const struct dc_kube_request *request,
                    json_t *body);
/* Get an object directly from the API server, if it is not cached or must not be stale. */
void dc_read(struct dc_outcome *out, enum dc_kube_kind kind, const char *ns, const char *name);
/* Create the object in the namespace given in its metadata. */
void dc_create(struct dc_outcome *out, enum dc_kube_kind kind, json_t *object);
/*
 * Delete, merge-patch or JSON-patch an object, with its UID as a precondition. Objects that
 * hold data must be deleted through storage/destroy.h.
 */
void dc_delete(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object);
void dc_merge(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              json_t *patch);
/* Consumes the patch's operations. */
void dc_patch(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              struct dc_kube_patch *patch);
/* Start a job, taking ownership of it. An outcome can have only one. */
void dc_start_job(struct dc_outcome *out, struct dc_side_job *job);

/*
 * Reconcile again after at most `ms`. The shortest delay of several calls wins, and 0 is
 * ignored.
 */
void dc_wake_in(struct dc_outcome *out, uint64_t ms);
/* If `due_ms` is later than v->now_ms, requeue for that time and return true. */
bool dc_wait_until(struct dc_outcome *out, const struct dc_view *v, uint64_t due_ms);
/*
 * Track a wait, identified by the static string `what`, and requeue for its timeout. Returns
 * true once consecutive reconciles have waited for `limit_ms`. A controller restart resets the
 * time, so store strict deadlines in the status.
 */
bool dc_is_overdue(struct dc_outcome *out, const struct dc_view *v, const char *what,
                   uint64_t limit_ms);

/* --- Declaring watches and reconcilers --- */

/* A kind that a controller reads. */
struct dc_watch {
    enum dc_kube_kind kind;
    /*
     * Start without waiting for this cache to sync, because RBAC may deny it or it only
     * improves messages.
     */
    bool sync_optional;
    /*
     * Optional. Return false for updates that should trigger no reconcile, such as a Node's
     * heartbeat.
     */
    bool (*matters)(const json_t *old, const json_t *now);
    /*
     * Optional. Called for every change, even on a standby controller, for transitions that
     * reconciles could miss. `old` or `now` may be NULL.
     */
    void (*changed)(void *context, const json_t *old, const json_t *now);
};

/*
 * A kind whose objects reference the key of their owner's queue entry. A missing entry is
 * created, so that leftovers are found after a crash.
 */
struct dc_owned {
    enum dc_kube_kind kind;
    /* Calls dc_keys_add(ret, NULL, key) for each owner. Must have no side effects. */
    void (*owners)(const struct dc_runtime_config *config, const json_t *object,
                   struct dc_keys *ret);
};

struct dc_reconciler {
    enum dc_kube_kind kind; /* Each object of this kind gets a queue entry. */
    /* Optional. Reconcile only the objects for which this returns true. */
    bool (*selects)(const struct dc_runtime_config *config, const json_t *object);
    /* Use a single queue entry with the key "" and no object. `kind` is ignored. */
    bool single;
    /*
     * Keep reconciling after the object is deselected or deleted (it is then NULL), until an
     * outcome sets `forget`.
     */
    bool outlives;
    const struct dc_owned *owned; /* Requires `outlives`. */
    size_t n_owned;

    const char *finalizer; /* Optional. The finalizer that outcomes add and remove. */
    const char *log_key;   /* Name of the log field for the object's key. */
    /* Optional. Reason of the Warning Event that is recorded for each failure. */
    const char *failure_event;

    /* Size of the in-memory state of each object, which starts zeroed in every process. */
    size_t state_size;
    /* Optional. Frees the resources in an object's state. Also called at exit. */
    void (*clear)(void *context, void *state);

    /*
     * Compute the outcome. This must not do I/O or read a clock, but may change `state` and the
     * controller's context.
     */
    void (*reconcile)(struct dc_view *view, const json_t *object, void *state,
                      struct dc_outcome *out);
    /*
     * Optional. Called right after each reconcile, for actions that must run even if the API
     * server is down, such as thawing a file system.
     */
    void (*act)(void *context, const json_t *object, void *state);
};

/* --- For use outside a reconcile, as by streams, timers and metrics --- */

struct dc_runtime *dc_work_runtime(const struct dc_work *work);
/* Open a view whose reads trigger no reconciles. Close it with dc_view_close(). */
struct dc_view dc_work_view(const struct dc_work *work);
/*
 * Whether the controller is reconciling: its caches are synced, and the process is the leader.
 */
bool dc_work_is_active(const struct dc_work *work);

/* Queue a reconcile for `key`. Does nothing if the key has no entry. */
void dc_wake(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/* Cancels the entry's job if that is interruptible. The entry is then reconciled again. */
void dc_interrupt_job(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/*
 * Like dc_wake(), but create a missing entry, which requires `outlives`. Returns the entry's
 * state.
 */
void *dc_wake_or_add(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/*
 * Queue a reconcile for every object of this controller that has subscribed to `topic` with
 * dc_view_subscribe().
 */
void dc_wake_topic(struct dc_work *work, const char *topic);

/* Return the in-memory state for `key`, or NULL if it has no entry. */
void *dc_work_state(const struct dc_work *work, const struct dc_reconciler *r, const char *key);
/*
 * Iterate over the states of all entries, as for gauges. Pass NULL to get the first; returns
 * NULL at the end.
 */
void *dc_work_next(const struct dc_work *work, const struct dc_reconciler *r,
                   const void *state);
const char *dc_work_key(const void *state);

struct dc_work_stats {
    size_t entries;
    /* Entries that are due, scheduled for later, and being applied. */
    size_t ready, delayed, running;
    uint64_t oldest_ms; /* Longest wait among the entries that are due. */
    uint64_t retries;   /* Total failures since the controller started. */
};
struct dc_work_stats dc_work_stats(const struct dc_work *work, const struct dc_reconciler *r);
