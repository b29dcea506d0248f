// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/caches.h - the watches, caches and indexes that all controllers share, with one
 * watch per kind.
 *
 * Controllers read them through runtime/frame/view.h. runtime/frame/cache_settings.c defines
 * which fields of each kind are cached.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "kube/cache.h"
#include "kube/client.h"

struct dc_caches;
struct dc_keys;
struct dc_runtime;
struct dc_runtime_config;
struct dc_runtime_metrics;

/*
 * Defines an index, which is identified by its kind and function. It is built on first use, and
 * then kept up to date. Pod indexes omit users' pods; see runtime/frame/cached_pod.h.
 */
struct dc_index {
    enum dc_kube_kind kind;
    /*
     * Calls dc_keys_add() for each index key of the object, if any. Must have no side effects.
     */
    void (*keys)(const json_t *object, struct dc_keys *ret);
};

/*
 * Add an index key, which consists of a namespace (or NULL) and a string. Does nothing if
 * `text` is NULL.
 */
void dc_keys_add(struct dc_keys *keys, const char *ns, const char *text);

/* --- For the runtime, and tests --- */

/* A set of kinds is one word. Later kinds are in no set, so a view cannot read them. */
#define DC_KIND_BIT(kind) ((uint64_t)((kind) <= DC_KUBE_CDI) << (kind) % 64)
_Static_assert(DC_KUBE_CDI < 64, "too many kinds can be cached");

struct dc_keys {
    void (*add)(struct dc_keys *keys, const char *ns, const char *text);
};

/*
 * Types of reads, for dependency tracking. Each read is identified by a "mark": a hash of its
 * type, the kind, and a name, UID or index key. A view records the marks that it reads, and a
 * change lists those that it affects. A collision only causes an unnecessary reconcile.
 */
enum dc_read {
    DC_READ_NAME,
    DC_READ_UID,
    DC_READ_ALL,
    DC_READ_KIND,
    DC_READ_TOPIC,
    DC_READ_CA,
    DC_READ_CAUGHT_UP,
    DC_READ_INDEX
};
uint64_t dc_dependency_hash(enum dc_read how, enum dc_kube_kind kind, const char *ns,
                            const char *text);

struct dc_change {
    enum dc_kube_kind kind;
    const json_t *old, *now; /* Both NULL if the change does not concern a single object. */
    const uint64_t *marks;
    size_t n_marks;
};

struct dc_listener {
    void (*changed)(struct dc_listener *listener, const struct dc_change *change);
    struct dc_listener *next;
};

/*
 * Create the caches. If `runtime` is NULL, nothing is watched, and dc_caches_put() supplies the
 * objects.
 */
struct dc_caches *dc_caches_new(struct dc_runtime *runtime);
/* Stop all watches and free `caches`, which may be NULL. */
void dc_caches_free(struct dc_caches *caches);

/*
 * Set the callback for a detected etcd restore, after which in-memory state cannot be trusted.
 */
void dc_caches_on_etcd_restore(struct dc_caches *caches,
                               void (*gone_back)(void *arg, const struct dc_err *err),
                               void *arg);

/*
 * Watch the kind for the rest of the process's life. If its CRD was missing, check again
 * immediately.
 */
int dc_caches_watch_kind(struct dc_caches *caches, enum dc_kube_kind kind, struct dc_err *err);
/* Whether the kind's first list has been loaded, or the cluster is known not to serve it. */
bool dc_caches_are_synced(const struct dc_caches *caches, enum dc_kube_kind kind);
bool dc_caches_have_kind(const struct dc_caches *caches, enum dc_kube_kind kind);
/*
 * Whether the CRD watch shows that this kind is not installed. If so, listeners are notified
 * when it appears.
 */
bool dc_caches_is_crd_missing(const struct dc_caches *caches, enum dc_kube_kind kind);
/* Return the cache of a kind for which dc_caches_watch_kind() has been called. */
const struct dc_kube_cache *dc_caches_get_cache(struct dc_caches *caches,
                                                enum dc_kube_kind kind);

/*
 * Advance a cache iterator, or start one if `it` is NULL. Skips users' pods; see
 * runtime/frame/cached_pod.h.
 */
void *dc_caches_next(struct dc_caches *caches, enum dc_kube_kind kind, void *it);

/*
 * Add or remove a listener for changes of all kinds. Neither may be called from a `changed`
 * callback.
 */
void dc_caches_listen(struct dc_caches *caches, struct dc_listener *listener);
void dc_caches_unlisten(struct dc_caches *caches, struct dc_listener *listener);

/*
 * Update the cache from an API response. `version` is the result of dc_caches_version() when
 * the request was sent. Returns false if the request failed, or deleted nothing that was
 * cached.
 */
bool dc_caches_apply_response(struct dc_caches *caches, const struct dc_kube_request *request,
                              const char *version, const struct dc_kube_reply *reply);

/*
 * Return the cached object's resourceVersion, or "" if it is not cached. The string is valid
 * until the object changes.
 */
const char *dc_caches_version(const struct dc_caches *caches, const struct dc_kube_ref *ref);

/* An index query. `label` is set for dc_view_labelled(), whose index has no key function. */
struct dc_lookup {
    struct dc_index index;
    const char *label, *ns, *text;
};
#define DC_ANY_VALUE "\n" /* Index key that matches any value of a label. */
/* Count the matching objects, and append them to the array `ret` unless it is NULL. */
size_t dc_caches_find(struct dc_caches *caches, const struct dc_lookup *lookup, json_t *ret,
                      uint64_t *ret_mark);

/*
 * Store a copy of the gateway's CA bundle. If it has changed, reconcile everything that has
 * read it.
 */
void dc_caches_set_gateway_ca(struct dc_caches *caches, const char *ca);
const char *dc_caches_gateway_ca(const struct dc_caches *caches);

/*
 * Return a JSON object that maps each bundle to an object whose keys are the nodes with a Ready
 * but unresponsive agent. Changes to it trigger no reconcile.
 */
json_t *dc_caches_unreachable_nodes(struct dc_caches *caches);
/* The same for nodes whose agent refuses to parse anything, because it has no sandbox. */
json_t *dc_caches_unsandboxed_nodes(struct dc_caches *caches);

/*
 * Return a JSON object for conclusions that hold only if no pod has been missed. It is emptied
 * whenever the pods are listed again, since a list does not show those that have come and gone.
 * Changes to it trigger no reconcile.
 */
json_t *dc_caches_get_pod_history(struct dc_caches *caches);
/* Whether the kind's watch is delivering changes at this moment. */
bool dc_caches_are_streaming(const struct dc_caches *caches, enum dc_kube_kind kind);
/* See dc_kube_watch_catch_up(). */
bool dc_caches_catch_up(struct dc_caches *caches, enum dc_kube_kind kind, uint64_t since_ms);

/*
 * Get or set the memoised result of dc_view_all(), which is dropped when any object changes.
 * NULL if there is none.
 */
json_t *dc_caches_sorted(const struct dc_caches *caches, enum dc_kube_kind kind);
void dc_caches_keep_sorted(struct dc_caches *caches, enum dc_kube_kind kind, json_t *objects);

void dc_caches_measure(const struct dc_caches *caches, struct dc_runtime_metrics *metrics);

/*
 * Simulate a watch event in caches that have no runtime. `object` is trimmed in place and
 * stored.
 */
int dc_caches_put(struct dc_caches *caches, enum dc_kube_kind kind, json_t *object,
                  bool deleted, struct dc_err *err);
/*
 * Treat the kind as not installed, and never watch it. With a runtime, call this before
 * dc_caches_watch_kind().
 */
void dc_caches_disable_kind(struct dc_caches *caches, enum dc_kube_kind kind);
