// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/reconciler.h - the frame of all controllers: a table, and a function from what
 * is observed to an outcome.
 *
 *     something that an entry has read changes, its time has come, or its requests are answered ->
 *     reconcile(view, object, state) -> outcome -> the runtime carries it out, in this order:
 *         add the finalizer -> write the status -> events -> requests and job, all at once -> remove the finalizer
 *
 * Each step is taken only when the one before has succeeded, so the status is stored before what it announces is done.
 * An entry is never reconciled while its outcome is being carried out. Answers are sorted in one way:
 *
 *     done; a read that finds nothing      reconcile again at once
 *     exists, not found, conflict          somebody was faster: when the caches show it, or after 1 s, doubled up to 30 s
 *     anything else                        a failure: logged, and tried again after 50 ms, doubled up to 30 s
 *
 * Nothing is reconciled before all kinds in the table have their first list, nor without the Lease. All is on one thread.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "kube/event.h"
#include "kube/patch.h"
#include "runtime/frame/view.h"

struct dc_series;
struct dc_work; /* a controller that runs */

/* --- The outcome --- */

/*
 * What is no request to the API server, such as a call to an agent. It is the first member of a struct from malloc that has
 * its arguments and its result, and the runtime frees it after the reconcile that sees it as view->job.
 */
struct dc_side_job {
    /* Unless it fails, dc_job_done() follows, though not from inside. */
    int (*start)(struct dc_side_job *job, void *context, struct dc_err *err);
    /* Cancels it if it runs, and frees what it holds. Called once, also if it was never started. */
    void (*clear)(struct dc_side_job *job);
    uint64_t timeout_ms; /* then it is cancelled, and a failure; 0: 10 minutes */
    bool interruptible;  /* it is cancelled when the entry's object is deleted */
    void *entry;         /* the runtime's */
};
/* failure NULL: reconcile again at once. A job that judges its own errors keeps them in its struct and passes NULL. */
void dc_job_done(struct dc_side_job *job, const struct dc_err *failure);

/* All zeros: nothing to do until something changes that was read. */
struct dc_outcome {
    enum { DC_FINALIZER_AS_IS, DC_FINALIZER_ADD, DC_FINALIZER_REMOVE } finalizer;
    /* Owned; see dc_set_status(). Written whole if it differs, and only onto the version of the object that was seen. */
    json_t *status;
    bool is_failing; /* for health.c, where a wait and a failure have the same reason */
    struct dc_series *counted; /* one is added to it when the status has changed */

    int step;      /* comes back as view->step with the answers */
    bool tolerant; /* refusals (4xx) are answers like any other: no failure, no back-off */
    struct dc_side_job *job; /* see dc_start_job() */

    uint64_t
        wake_ms; /* see dc_wake_in(). Every entry is woken after 10 minutes, as clocks can be set */
    bool finished; /* not even then: only a change wakes it */
    bool
        forget; /* of a reconciler whose entries outlive their objects: free this one, once the rest is done */
    struct dc_err
        failure; /* not DC_OK: after status and events, back off as after a failed request */

    /* Written by the functions below. */
    struct dc_kube_request *requests;
    size_t n_requests;
    json_t *events; /* [{"type", "reason", "message"}] */
    json_t *held;
    const char *awaited;
    uint64_t awaited_since_ms;
    bool incomplete; /* out of memory */
};
void dc_outcome_done(struct dc_outcome *out); /* for tests: the runtime frees its own */

/* Functions that take a json_t steal it. Where one is NULL for want of memory, the outcome is a failure and nothing is done. */
void dc_set_status(struct dc_outcome *out, json_t *status);
/*
 * Sets a condition in out->status, which begins as a copy of object's if it is not set. Its times stay while it does not change.
 * CDI's kinds get lastHeartbeatTime.
 */
void dc_set_condition(struct dc_outcome *out, const struct dc_view *v, const json_t *object,
                      const char *type, bool is, const char *reason, const char *message);
/* On the entry's object. The events that were sent last are not sent again, until the entry has rested without any. */
void dc_add_event(struct dc_outcome *out, enum dc_kube_event_type type, const char *reason,
                  const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* The data of a Secret in a body are overwritten when the outcome is done with. Any request: its texts are copied, and body, which may be NULL where the verb has none, takes the place of its own. */
void dc_add_request(struct dc_outcome *out, const struct dc_kube_request *request,
                    json_t *body);
/* From the API server itself, for what is not cached or must not be stale. */
void dc_read(struct dc_outcome *out, enum dc_kube_kind kind, const char *ns, const char *name);
/* In the namespace that object names. */
void dc_create(struct dc_outcome *out, enum dc_kube_kind kind, json_t *object);
/* These three hold for object's UID only. Objects with data are deleted by storage/destroy.h. */
void dc_delete(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object);
void dc_merge(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              json_t *patch);
void dc_patch(struct dc_outcome *out, enum dc_kube_kind kind, const json_t *object,
              struct dc_kube_patch *patch); /* takes its operations */
/* Takes job. One for each outcome. */
void dc_start_job(struct dc_outcome *out, struct dc_side_job *job);

/* At the latest then; of several calls the earliest counts. 0 is ignored. */
void dc_wake_in(struct dc_outcome *out, uint64_t ms);
/*
 * The entry waits for `what`, a static text, and is woken after limit_ms. True: it has waited that long, in each reconcile
 * since the first. A new process begins to count again; a deadline that must hold belongs in the status.
 */
bool dc_is_overdue(struct dc_outcome *out, const struct dc_view *v, const char *what,
                   uint64_t limit_ms);

/* --- The table --- */

/* A kind that a controller reads. */
struct dc_watch {
    enum dc_kube_kind kind;
    bool
        incidental; /* work begins without its first list: roles may not allow it, or it only adds to messages */
    /* Optional. False: this modification wakes nobody, such as a node's heartbeat. */
    bool (*matters)(const json_t *old, const json_t *now);
    /* Optional, for what must not be missed between two reconciles. old or now may be NULL. Also without the Lease. */
    void (*changed)(void *context, const json_t *old, const json_t *now);
};

/* Objects that name their entry, which they make if there is none: what a crash has left behind is found so. */
struct dc_owned {
    enum dc_kube_kind kind;
    /* Pure. Calls dc_keys_add(ret, NULL, key) for each. */
    void (*owners)(const struct dc_runtime_config *config, const json_t *object,
                   struct dc_keys *ret);
};

struct dc_reconciler {
    enum dc_kube_kind kind; /* there is an entry for each of its objects */
    /* Optional: only for these. */
    bool (*selects)(const struct dc_runtime_config *config, const json_t *object);
    bool
        single; /* there is one entry instead, with the key "" and no object; kind is not used */
    /* An entry stays when its object is gone (NULL) or not selected any more, until the outcome says to forget it. */
    bool outlives;
    const struct dc_owned *owned; /* only where entries outlive their objects */
    size_t n_owned;

    const char *finalizer;     /* optional */
    const char *log_key;       /* under which the log has the entry's key */
    const char *failure_event; /* optional: the reason of a Warning for each failure */

    size_t state_size; /* what an entry remembers: zeros at first, and in a new process */
    /* Optional: frees what the state holds. Also when the process ends. */
    void (*clear)(void *context, void *state);

    /* Decides. It starts nothing and reads no clock; it may change state, and what its controller keeps in memory. */
    void (*reconcile)(struct dc_view *view, const json_t *object, void *state,
                      struct dc_outcome *out);
    /* Optional, right after each reconcile: for what must go on when the API server does not answer, such as a thaw. */
    void (*act)(void *context, const json_t *object, void *state);
};

/* --- For what a controller does outside its reconciles: streams, timers, metrics --- */

struct dc_runtime *dc_work_runtime(const struct dc_work *work);
/* To be closed with dc_view_close(). What it reads wakes nobody. */
struct dc_view dc_work_view(const struct dc_work *work);
/* It reconciles: its caches are filled, and the process leads. */
bool dc_work_is_active(const struct dc_work *work);

/* Nothing happens if there is no such entry. */
void dc_wake(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/* Cancels the entry's job if that is interruptible. The entry is then reconciled again. */
void dc_interrupt_job(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/* Makes the entry if there is none. Only where entries outlive their objects. Its state; NULL: out of memory. */
void *dc_wake_or_add(struct dc_work *work, const struct dc_reconciler *r, const char *key);
/* All entries of the controller that have called dc_view_follow() with it. */
void dc_wake_topic(struct dc_work *work, const char *topic);

/* NULL: no such entry. */
void *dc_work_state(const struct dc_work *work, const struct dc_reconciler *r, const char *key);
/* For gauges: the state after this one, or for NULL the first. NULL: no more. */
void *dc_work_next(const struct dc_work *work, const struct dc_reconciler *r,
                   const void *state);
const char *dc_work_key(const void *state);

struct dc_work_stats {
    size_t entries;
    size_t ready, delayed, running; /* wait for their turn; for a time; are being carried out */
    uint64_t oldest_ms;             /* how long the first that is ready has waited */
    uint64_t retries;               /* failures, since the start */
};
struct dc_work_stats dc_work_stats(const struct dc_work *work, const struct dc_reconciler *r);
