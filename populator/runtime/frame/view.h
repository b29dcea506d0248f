// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/view.h - the input of a reconcile: the cached objects, the time, and the
 * results of the previous outcome.
 *
 * The view records every lookup, including unsuccessful ones, and the object is reconciled
 * again when any of their results changes. Objects are immutable and valid until the view is
 * closed; use json_incref() to keep one longer. This process's own writes, deletions and GETs
 * are cached as soon as the response arrives. Changes by others may lag.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/time/clock.h"
#include "kube/client.h"
#include "kube/object.h"
#include "runtime/frame/caches.h"

struct dc_side_job;

/*
 * The response to a request, as in struct dc_kube_reply. A Secret's data is wiped after the
 * reconcile, so copy what you need.
 */
struct dc_answer {
    enum dc_kube_answer answer;
    json_t *body; /* NULL if there was no parsable response. */
    struct dc_err err;
};

struct dc_view {
    const struct dc_runtime_config *config;
    void *context;      /* The controller's shared context; see struct dc_controller. */
    const char *key;    /* The queue key, which is the reconciled object's UID. */
    const json_t *gone; /* If the object has been deleted: its last known version, or NULL. */

    uint64_t now_ms; /* Monotonic time. */
    int64_t wall_ms;
    char now[DC_RFC3339_SIZE]; /* Wall-clock time, with a precision of seconds. */
    uint8_t jitter;            /* A random value for spreading out retries. */

    /*
     * Results of the previous outcome, set in the first reconcile after its requests and job
     * have finished. Otherwise zero, as also if they were never sent.
     */
    int step;                        /* The `step` of the previous outcome. */
    const struct dc_answer *answers; /* The responses, in the order of the requests. */
    size_t n_answers;
    /* The finished job; NULL if it did not start, timed out or was interrupted. */
    const struct dc_side_job *job;

    /*
     * The last error of a request or job, or NULL. Cleared by a successful change, or by a
     * reconcile that has no requests or job.
     */
    const struct dc_err *last_error;
    unsigned failures;  /* Number of consecutive failures. */
    uint64_t queued_ms; /* How long this reconcile waited in the queue after it was due. */

    /* The remaining fields are private. */
    struct dc_caches *caches;
    uint64_t kinds; /* DC_KIND_BIT() set of the kinds that may be read. */
    json_t *held;
    struct dc_view_block *blocks; /* The results of dc_view_alloc(). */
    uint64_t *reads;
    size_t n_reads, reads_max;
    const char *awaited; /* The current wait; see dc_is_overdue(). */
    uint64_t awaited_since_ms;
    bool incomplete; /* dc_view_hold() was given NULL, so the outcome is discarded. */
};

/*
 * Open and close a view. The runtime does this around each reconcile; tests and other code open
 * their own.
 */
struct dc_view dc_view_open(struct dc_caches *caches, const struct dc_runtime_config *config);
void dc_view_close(struct dc_view *v);

/*
 * Whether to report this response to the user: the API server rejected the request, or it has
 * failed repeatedly, as when an admission webhook is down.
 */
bool dc_is_refusal(const struct dc_view *v, const struct dc_answer *a);

/*
 * Return a cached object, or NULL if it is missing or `name` is NULL. `ns` is NULL for a
 * cluster-scoped kind. The controller must have declared the kind.
 */
const json_t *dc_view_get(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                          const char *name);
const json_t *dc_view_by_uid(struct dc_view *v, enum dc_kube_kind kind, const char *uid);
/* Whether the cluster serves the kind. If not, lookups find no objects. */
bool dc_view_has_kind(struct dc_view *v, enum dc_kube_kind kind);

/*
 * Look up objects in an index. This and the next four functions return an array sorted by
 * namespace and name. Only dc_view_all() scans the cache.
 */
const json_t *dc_view_find(struct dc_view *v, const struct dc_index *index, const char *ns,
                           const char *key);
/*
 * Return the objects in the owner's namespace that have an owner reference to its UID. Users
 * can forge such references, so do not trust them as state.
 */
const json_t *dc_view_owned(struct dc_view *v, enum dc_kube_kind kind, const json_t *owner);
/*
 * Return the objects with a label, which must be a static string. A NULL `value` matches any.
 */
const json_t *dc_view_labelled(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                               const char *label, const char *value);
const json_t *dc_view_in_namespace(struct dc_view *v, enum dc_kube_kind kind, const char *ns);
/*
 * Return all objects of a kind. Use it only for small kinds, such as StorageClasses and Nodes.
 */
const json_t *dc_view_all(struct dc_view *v, enum dc_kube_kind kind);

/*
 * Visit all objects in arbitrary order, for a gauge or an initial count. Each is valid only
 * during the callback. No dependency is recorded.
 */
void dc_view_each(struct dc_view *v, enum dc_kube_kind kind,
                  void (*visit)(void *arg, const json_t *object), void *arg);

/* Count the objects that dc_view_find() would return, without parsing them. */
size_t dc_view_count(struct dc_view *v, const struct dc_index *index, const char *ns,
                     const char *key);

/*
 * Return the PEM CA bundle of the gateway's certificate, or NULL if Decant does not issue it or
 * has not yet.
 */
const char *dc_view_gateway_ca(struct dc_view *v);

/*
 * Whether all changes of pods from before `since_ms`, an earlier now_ms, have arrived.
 * If not, the watch catches up, and the object is then reconciled again.
 */
bool dc_view_has_pods_since(struct dc_view *v, uint64_t since_ms);

/*
 * Subscribe to a change that is not an API object, such as free capacity on a node. See
 * dc_wake_topic().
 */
void dc_view_subscribe(struct dc_view *v, const char *topic);

/* Take ownership of `value` until the view is closed, and return it. */
const json_t *dc_view_hold(struct dc_view *v, json_t *value);
/* Return a zeroed array that is freed when the view is closed. */
void *dc_view_alloc(struct dc_view *v, size_t n, size_t size);
