// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/view.h - what a reconciler sees: the cluster as the caches have it, the time,
 * and what came of its last outcome.
 *
 * The view notes what is read, also what is looked for in vain, and the entry is reconciled again when any of that changes.
 * Objects are immutable, and valid until the view is closed; json_incref() keeps one longer. What this process has written,
 * deleted or read by name is in the caches as soon as the API server has answered. Changes by others may be late.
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

/* As struct dc_kube_reply. The data of a Secret are overwritten after the reconcile: copy what is to be kept. */
struct dc_answer {
    enum dc_kube_answer answer;
    json_t *body; /* NULL: nothing readable came */
    struct dc_err err;
};

struct dc_view {
    const struct dc_runtime_config *config;
    void *context;      /* the controller's: see struct dc_controller */
    const char *key;    /* of the entry: the UID of its object        */
    const json_t *gone; /* where the object is NULL: its last version, if that was seen */

    uint64_t now_ms; /* monotonic */
    int64_t wall_ms;
    char now[DC_RFC3339_SIZE]; /* the wall time, in seconds */
    uint8_t jitter;            /* random */

    /* Once, after the requests and the job of an outcome have ended. Else 0 and NULL, also if they were never sent. */
    int step;                        /* what that outcome called them */
    const struct dc_answer *answers; /* in the order of the requests  */
    size_t n_answers;
    const struct dc_side_job
        *job; /* NULL too if it did not start, ran out of time or was interrupted */

    /* The latest failure of a request or job, until one that changes something succeeds or the entry rests. NULL: none. */
    const struct dc_err *trouble;
    unsigned failures;  /* in a row */
    uint64_t queued_ms; /* how long the entry has waited for its turn */

    /* Its own. */
    struct dc_caches *caches;
    uint64_t kinds; /* DC_KIND_BIT() of those that it may read */
    json_t *held;
    uint64_t *reads;
    size_t n_reads, reads_max;
    const char *awaited; /* see dc_is_overdue() */
    uint64_t awaited_since_ms;
    bool incomplete; /* out of memory: the outcome is thrown away */
};

/* The runtime does both around a reconcile. Code that runs outside one, and tests, open their own. */
struct dc_view dc_view_open(struct dc_caches *caches, const struct dc_runtime_config *config);
void dc_view_close(struct dc_view *v);

/*
 * Whether the object's owner is to hear of this answer: the API server has refused the request, or has failed it several times in a
 * row, as it does while an admission webhook is down.
 */
bool dc_is_refusal(const struct dc_view *v, const struct dc_answer *a);

/* The kind must be in the controller's table. NULL: not there; so for a name that is NULL. ns NULL: cluster-scoped. */
const json_t *dc_view_get(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                          const char *name);
const json_t *dc_view_by_uid(struct dc_view *v, enum dc_kube_kind kind, const char *uid);
/* Whether the cluster has the kind. Of one that it lacks there are no objects. */
bool dc_view_has_kind(struct dc_view *v, enum dc_kube_kind kind);

/* These answer an array, ordered by namespace and name. None of them scans, but the last. */
const json_t *dc_view_find(struct dc_view *v, const struct dc_index *index, const char *ns,
                           const char *key);
/* Those that name owner's UID as an owner, in owner's namespace. Users can write such a reference: see I11. */
const json_t *dc_view_owned(struct dc_view *v, enum dc_kube_kind kind, const json_t *owner);
/* label is static. value NULL: with any. */
const json_t *dc_view_labelled(struct dc_view *v, enum dc_kube_kind kind, const char *ns,
                               const char *label, const char *value);
const json_t *dc_view_in_namespace(struct dc_view *v, enum dc_kube_kind kind, const char *ns);
/* For kinds of which there are few: classes, nodes. */
const json_t *dc_view_all(struct dc_view *v, enum dc_kube_kind kind);

/* For a count at the start, or a gauge: each object in turn, in no order, valid during the call. It wakes nobody. */
void dc_view_each(struct dc_view *v, enum dc_kube_kind kind,
                  void (*visit)(void *arg, const json_t *object), void *arg);

/* How many dc_view_find() would answer, without looking at them. */
size_t dc_view_count(struct dc_view *v, const struct dc_index *index, const char *ns,
                     const char *key);

/* Who signs the gateway's certificate, PEM; NULL: not we, or it is not there yet. */
const char *dc_view_gateway_ca(struct dc_view *v);

/* Depend on something that is no object, such as a free place on a node: see dc_wake_topic(). */
void dc_view_follow(struct dc_view *v, const char *topic);

/* Takes value, and keeps it until the view is closed. Answers it. */
const json_t *dc_view_hold(struct dc_view *v, json_t *value);
