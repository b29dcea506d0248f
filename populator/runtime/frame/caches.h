// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/caches.h - one watch and one cache for each kind, for all controllers of the
 * process, and indexes of them.
 *
 * Controllers read through runtime/frame/view.h. runtime/frame/kinds.c says how much of each
 * kind is kept.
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
 * Static: its address tells it from others. It is built when it is first used, and kept up to date from then on. One of pods has
 * those of our namespaces: see runtime/frame/cached_pod.h.
 */
struct dc_index {
    enum dc_kube_kind kind;
    /* Pure. Calls dc_keys_add() for each key by which the object is found; mostly for none. */
    void (*keys)(const json_t *object, struct dc_keys *ret);
};

/* A key is a namespace, NULL for none, and a text. A text that is NULL adds nothing. */
void dc_keys_add(struct dc_keys *keys, const char *ns, const char *text);

/* --- For the runtime, and tests --- */

#define DC_KIND_BIT(kind) (1ull << (kind))
_Static_assert(DC_KUBE_KINDS <= 64, "a set of kinds is one word");

struct dc_keys {
    void (*add)(struct dc_keys *keys, const char *ns, const char *text);
};

/*
 * What can be read has a mark: a hash of the kind, and of a name, a UID or a key. A view collects the marks of what it reads,
 * and a change comes with the marks of all that it alters. Two that collide wake somebody in vain.
 */
enum dc_read {
    DC_READ_NAME,
    DC_READ_UID,
    DC_READ_ALL,
    DC_READ_KIND,
    DC_READ_TOPIC,
    DC_READ_CA,
    DC_READ_INDEX
};
uint64_t dc_read_mark(enum dc_read how, enum dc_kube_kind kind, const char *ns,
                      const char *text);

struct dc_change {
    enum dc_kube_kind kind;
    const json_t *old, *now; /* both NULL: it is of no object; only the marks count */
    const uint64_t *marks;
    size_t n_marks;
};

struct dc_listener {
    void (*changed)(struct dc_listener *listener, const struct dc_change *change);
    struct dc_listener *next;
};

/* runtime NULL: nothing is watched, and dc_caches_put() fills them. NULL: out of memory. */
struct dc_caches *dc_caches_new(struct dc_runtime *runtime);
void dc_caches_free(struct dc_caches *caches); /* NULL is allowed */

/* etcd was restored from a backup: what was learned since has no ground any more. */
void dc_caches_on_gone_back(struct dc_caches *caches,
                            void (*gone_back)(void *arg, const struct dc_err *err), void *arg);

/* From then on the kind is watched, as long as the process runs. If the cluster has lacked it, it is asked for at once. */
int dc_caches_need(struct dc_caches *caches, enum dc_kube_kind kind, struct dc_err *err);
/* Whether its first list is in, or it is known that the cluster lacks it. */
bool dc_caches_are_filled(const struct dc_caches *caches, enum dc_kube_kind kind);
bool dc_caches_have_kind(const struct dc_caches *caches, enum dc_kube_kind kind);
/* CRDs are watched, and their cache says that this kind has none: listeners will hear when it comes. */
bool dc_caches_await_crd(const struct dc_caches *caches, enum dc_kube_kind kind);
/* Of a kind that is needed. */
const struct dc_kube_cache *dc_caches_of(struct dc_caches *caches, enum dc_kube_kind kind);

/* As dc_kube_cache_next(), or for NULL _first(), without the pods of users: see runtime/frame/cached_pod.h. */
void *dc_caches_next(struct dc_caches *caches, enum dc_kube_kind kind, void *it);

/* Listeners are told of all kinds. Neither from inside `changed`. */
void dc_caches_listen(struct dc_caches *caches, struct dc_listener *listener);
void dc_caches_unlisten(struct dc_caches *caches, struct dc_listener *listener);

/* Take in what an answer says of an object. version: dc_caches_version() when the request was sent. False: it was not done, or has deleted nothing that was here. */
bool dc_caches_learn(struct dc_caches *caches, const struct dc_kube_request *request,
                     const char *version, const struct dc_kube_reply *reply);

/* The resourceVersion of the object with that name; "": none is cached. Borrowed until it changes. */
const char *dc_caches_version(const struct dc_caches *caches, const struct dc_kube_ref *ref);

/* A key of an index. label: of dc_view_labelled(), whose index has no function. */
struct dc_lookup {
    struct dc_index index;
    const char *label, *ns, *text;
};
#define DC_ANY_VALUE "\n" /* the text under which a label is found whatever its value */
/* Appends the objects to the array `ret`, unless that is NULL, and counts them. SIZE_MAX: out of memory. */
size_t dc_caches_find(struct dc_caches *caches, const struct dc_lookup *lookup, json_t *ret,
                      uint64_t *ret_mark);

/* See dc_certs_edge_ca(). It is copied, and who has read it is woken if it differs. */
void dc_caches_set_gateway_ca(struct dc_caches *caches, const char *ca);
const char *dc_caches_gateway_ca(const struct dc_caches *caches);

/* The keys are the nodes whose agent is Ready but does not respond. Changes wake nobody. */
json_t *dc_caches_unreachable_nodes(struct dc_caches *caches);

/* All objects in the order of dc_view_all(), as long as none changes. NULL: none is kept. */
json_t *dc_caches_sorted(const struct dc_caches *caches, enum dc_kube_kind kind);
void dc_caches_keep_sorted(struct dc_caches *caches, enum dc_kube_kind kind, json_t *objects);

void dc_caches_measure(const struct dc_caches *caches, struct dc_runtime_metrics *metrics);

/* Where nothing is watched: as a watch would. object is changed and kept. */
int dc_caches_put(struct dc_caches *caches, enum dc_kube_kind kind, json_t *object,
                  bool deleted, struct dc_err *err);
/* Treat the kind as not installed, and never watch it. With a runtime, call this before dc_caches_need(). */
void dc_caches_lack(struct dc_caches *caches, enum dc_kube_kind kind);
