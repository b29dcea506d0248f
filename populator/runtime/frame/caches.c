// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/caches.c - runs the shared watches, maintains their indexes, and notifies
 * listeners of changes.
 */
#include "runtime/frame/caches.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/log.h"
#include "kube/object.h"
#include "runtime/containers/map.h"
#include "runtime/frame/cache_settings.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"

/* An index row, which maps one key to one object. */
struct index_row {
    struct dc_map_link by_key, by_uid;
    char texts[]; /* The UID, namespace and key, separated by NULs. */
};

struct index {
    void (*keys)(const json_t *object, struct dc_keys *ret);
    const char *label;
    uint64_t seed; /* Hash seed, which distinguishes this index's keys from those of others. */
    struct dc_map by_key, by_uid;
    struct index *next;
};

struct cached_kind {
    struct dc_caches *all;
    enum dc_kube_kind kind;
    struct dc_kube_watch *watch;
    /* Used instead of `watch` if there is no runtime or the kind is disabled. */
    struct dc_kube_cache *unwatched;
    bool lacking;
    struct index *indexes;
    json_t *sorted;
};

struct dc_caches {
    struct dc_runtime *runtime;
    struct cached_kind kinds[DC_KUBE_KINDS];
    struct dc_listener *listeners;
    uint64_t *marks; /* Dependency hashes of the change that is being reported. */
    size_t n_marks, marks_max;
    unsigned n_indexes;
    /* The set of UIDs of bundled agents and reader pods, which are indexed in any namespace. */
    json_t *guests;
    char *gateway_ca;
    json_t *unreachable_nodes, *unsandboxed_nodes;
    json_t *pod_history;
    uint64_t pod_lists; /* The number of lists before `pod_history` began. */
    void (*etcd_restored)(void *arg, const struct dc_err *err);
    void *arg;
};

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

/* --- Filtering out users' pods --- */

/*
 * Return the configuration with Decant's namespaces if this kind is filtered by them, or else
 * NULL.
 */
static const struct dc_runtime_config *get_namespaces(const struct dc_caches *c,
                                                      enum dc_kube_kind kind)
{
    return kind == DC_KUBE_POD && c->runtime ? c->runtime->config : NULL;
}

/*
 * Remember a reader pod, or one with a bundled agent. It stays in the set until it is deleted,
 * even without its label, because the indexes contain it.
 */
static void record_guest_pod(struct dc_caches *c, const json_t *pod)
{
    if (!dc_json_label(pod, DC_LABEL_BUNDLE) && !dc_get_reader_anchor(pod))
        return;
    if (!c->guests)
        c->guests = json_object();
    dc_json_put(c->guests, dc_uid(pod), json_true());
}

static bool is_users_pod(const struct cached_kind *k, const json_t *object)
{
    const struct dc_runtime_config *ours = get_namespaces(k->all, k->kind);

    return ours && strcmp(dc_namespace(object), ours->ns) != 0 &&
           strcmp(dc_namespace(object), ours->volumes_ns) != 0 &&
           !json_object_get(k->all->guests, dc_uid(object));
}

void *dc_caches_next(struct dc_caches *c, enum dc_kube_kind kind, void *it)
{
    const struct dc_runtime_config *ours = get_namespaces(c, kind);
    const struct dc_kube_cache *cache = dc_caches_get_cache(c, kind);

    it = it ? dc_kube_cache_next(cache, it) : dc_kube_cache_first(cache);
    while (it && ours && !dc_kube_cache_is_in_namespace(it, ours->ns) &&
           !dc_kube_cache_is_in_namespace(it, ours->volumes_ns) &&
           !json_object_get(c->guests, dc_kube_cache_uid(it)))
        it = dc_kube_cache_next(cache, it);
    return it;
}

/* --- Dependency hashes --- */

static uint64_t hash_key(uint64_t seed, const char *ns, const char *text)
{
    return dc_hash_add_field(dc_hash_add_field(seed, or_empty(ns)), or_empty(text));
}

uint64_t dc_dependency_hash(enum dc_read how, enum dc_kube_kind kind, const char *ns,
                            const char *text)
{
    const uint64_t seed = dc_hash_add_byte(dc_hash_text(""), (unsigned char)how);

    return hash_key(dc_hash_add_byte(seed, (unsigned char)kind), ns, text);
}

static void add_dependency_hash(struct dc_caches *c, uint64_t mark)
{
    if (c->n_marks == c->marks_max) {
        c->marks_max = 2 * c->marks_max + 16;
        c->marks = dc_xreallocarray(c->marks, c->marks_max, sizeof *c->marks);
    }
    c->marks[c->n_marks++] = mark;
}

/* --- Indexes --- */

static const char *get_next_string(const char *text)
{
    return text + strlen(text) + 1;
}

static bool has_key(const struct index_row *row, const char *ns, const char *text)
{
    const char *its_ns = get_next_string(row->texts);

    return strcmp(its_ns, or_empty(ns)) == 0 && strcmp(get_next_string(its_ns), text) == 0;
}

/* Return the object's next index row after `row`, or its first if `row` is NULL. */
static struct index_row *next_row_for_uid(const struct index *index,
                                          const struct index_row *row, const char *uid)
{
    const uint64_t hash = dc_hash_text(uid);

    for (struct dc_map_link *at = dc_map_find(&index->by_uid, row ? &row->by_uid : NULL, hash);
         at; at = dc_map_find(&index->by_uid, at, hash))
        if (strcmp(dc_container_of(at, struct index_row, by_uid)->texts, uid) == 0)
            return dc_container_of(at, struct index_row, by_uid);
    return NULL;
}

struct index_update {
    struct dc_keys keys;
    struct index *index;
    const char *uid;
};

void dc_keys_add(struct dc_keys *keys, const char *ns, const char *text)
{
    if (text)
        keys->add(keys, ns, text);
}

static void add_row(struct dc_keys *keys, const char *ns, const char *text)
{
    const struct index_update *in = dc_container_of(keys, struct index_update, keys);
    const char *const texts[] = {in->uid, or_empty(ns), text};
    struct index_row *row = NULL;
    size_t size = sizeof *row;

    while ((row = next_row_for_uid(in->index, row, in->uid)))
        if (has_key(row, ns, text))
            return;
    for (size_t i = 0; i < DC_LEN(texts); i++)
        size += strlen(texts[i]) + 1;
    row = dc_xmalloc(size);

    char *at = row->texts;
    for (size_t i = 0; i < DC_LEN(texts); i++)
        at = mempcpy(at, texts[i], strlen(texts[i]) + 1);
    dc_map_add(&in->index->by_key, &row->by_key, hash_key(in->index->seed, ns, text));
    dc_map_add(&in->index->by_uid, &row->by_uid, dc_hash_text(in->uid));
}

static void add_rows(struct index *index, const json_t *object)
{
    struct index_update in = {{add_row}, index, dc_uid(object)};

    if (index->keys) {
        index->keys(object, &in.keys);
    } else if (dc_json_label(object, index->label)) {
        add_row(&in.keys, dc_namespace(object), dc_json_label(object, index->label));
        add_row(&in.keys, dc_namespace(object), DC_ANY_VALUE);
    }
}

static void remove_row(struct index *index, struct index_row *row)
{
    dc_map_remove(&index->by_key, &row->by_key);
    dc_map_remove(&index->by_uid, &row->by_uid);
    free(row);
}

static void update_index(struct dc_caches *c, struct index *index, const char *uid,
                         const json_t *now)
{
    struct index_row *row;

    while ((row = next_row_for_uid(index, NULL, uid))) {
        add_dependency_hash(c, row->by_key.hash);
        remove_row(index, row);
    }
    if (now)
        add_rows(index, now);
    while ((row = next_row_for_uid(index, row, uid)))
        add_dependency_hash(c, row->by_key.hash);
}

static struct index *ensure_index(struct dc_caches *c, const struct dc_lookup *lookup)
{
    struct cached_kind *k = &c->kinds[lookup->index.kind];
    struct index *index;

    for (index = k->indexes; index; index = index->next)
        if (index->keys == lookup->index.keys &&
            strcmp(or_empty(index->label), or_empty(lookup->label)) == 0)
            return index;
    index = dc_xmalloc(sizeof *index);
    *index = (struct index){
        .keys = lookup->index.keys,
        .label = lookup->label,
        .seed = dc_hash_add_byte(dc_dependency_hash(DC_READ_INDEX, k->kind, NULL, NULL),
                                 (unsigned char)++c->n_indexes),
        .next = k->indexes,
    };
    for (void *it = NULL; (it = dc_caches_next(c, k->kind, it));)
        add_rows(index, dc_kube_cache_object(it));
    return k->indexes = index;
}

size_t dc_caches_find(struct dc_caches *c, const struct dc_lookup *lookup, json_t *ret,
                      uint64_t *ret_mark)
{
    const struct dc_kube_cache *cache = dc_caches_get_cache(c, lookup->index.kind);
    const struct index *index = ensure_index(c, lookup);
    size_t n = 0;

    *ret_mark = hash_key(index->seed, lookup->ns, lookup->text);
    for (struct dc_map_link *at = NULL; (at = dc_map_find(&index->by_key, at, *ret_mark));) {
        const struct index_row *row = dc_container_of(at, struct index_row, by_key);

        /*
         * The index lags behind the cache while a relist is being reported, so check that the
         * object exists.
         */
        if (!has_key(row, lookup->ns, lookup->text) ||
            !dc_kube_cache_version(cache, row->texts))
            continue;
        if (ret)
            json_array_append(ret, dc_kube_cache_by_uid(cache, row->texts));
        n++;
    }
    return n;
}

static void free_index(struct index *index)
{
    for (struct dc_map_link *at = dc_map_next(&index->by_uid, NULL), *next; at; at = next) {
        next = dc_map_next(&index->by_uid, at);
        free(dc_container_of(at, struct index_row, by_uid));
    }
    dc_map_done(&index->by_key);
    dc_map_done(&index->by_uid);
    free(index);
}

/* --- Changes --- */

static void notify_listeners(const struct cached_kind *k, const json_t *old, const json_t *now)
{
    struct dc_caches *c = k->all;
    const struct dc_change change = {k->kind, old, now, c->marks, c->n_marks};

    for (struct dc_listener *l = c->listeners; l; l = l->next)
        l->changed(l, &change);
    c->n_marks = 0;
}

bool dc_caches_is_crd_missing(const struct dc_caches *c, enum dc_kube_kind kind)
{
    const struct dc_kube_watch *crds = c->kinds[DC_KUBE_CRD].watch;
    char name[DC_CRD_NAME_SIZE];

    return crds && dc_kube_watch_synced(crds) &&
           !dc_kube_cache_version_by_name(dc_kube_watch_cache(crds), NULL,
                                          dc_kube_crd_name(kind, name));
}

static bool is_crd_known_missing(void *arg)
{
    const struct cached_kind *k = arg;

    return dc_caches_is_crd_missing(k->all, k->kind);
}

/*
 * Tell a kind's watch that its CRD has changed. A new CRD is served only once it is
 * established, which causes another call.
 */
static void notify_crd_change(const struct dc_caches *c, const json_t *crd, bool deleted)
{
    char name[DC_CRD_NAME_SIZE];

    for (const struct cached_kind *k = c->kinds; k < c->kinds + DC_KUBE_KINDS; k++) {
        if (!k->watch || strcmp(dc_kube_crd_name(k->kind, name), dc_name(crd)) != 0)
            continue;
        if (deleted)
            dc_kube_watch_mark_crd_deleted(k->watch);
        else
            dc_kube_watch_retry_missing_kind(k->watch, false);
    }
}

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct cached_kind *k = arg;
    const json_t *object = change == DC_KUBE_DELETED ? old : now;

    if (k->kind == DC_KUBE_POD)
        record_guest_pod(k->all, object);
    const bool is_users = is_users_pod(k, object);
    if (change == DC_KUBE_DELETED)
        (void)json_object_del(k->all->guests, dc_uid(object));

    json_decref(dc_steal(k->sorted));
    if (k->kind == DC_KUBE_CRD)
        notify_crd_change(k->all, object, change == DC_KUBE_DELETED);
    add_dependency_hash(k->all, dc_dependency_hash(DC_READ_NAME, k->kind, dc_namespace(object),
                                                   dc_name(object)));
    add_dependency_hash(k->all, dc_dependency_hash(DC_READ_UID, k->kind, NULL, dc_uid(object)));
    add_dependency_hash(k->all, dc_dependency_hash(DC_READ_ALL, k->kind, NULL, NULL));
    for (struct index *index = k->indexes; index; index = index->next)
        if (!is_users || index->keys == dc_pods_by_claim.keys)
            update_index(k->all, index, dc_uid(object), now);
    notify_listeners(k, old, now);
}

static void on_kind_served_change(void *arg)
{
    const struct cached_kind *k = arg;

    add_dependency_hash(k->all, dc_dependency_hash(DC_READ_KIND, k->kind, NULL, NULL));
    notify_listeners(k, NULL, NULL);
}

void dc_caches_set_gateway_ca(struct dc_caches *c, const char *ca)
{
    if (strcmp(or_empty(ca), or_empty(c->gateway_ca)) == 0)
        return;
    free(c->gateway_ca);
    c->gateway_ca = ca ? dc_xstrdup(ca) : NULL;
    add_dependency_hash(c, dc_dependency_hash(DC_READ_CA, 0, NULL, NULL));
    notify_listeners(&c->kinds[DC_KUBE_SECRET], NULL, NULL);
}

json_t *dc_caches_unreachable_nodes(struct dc_caches *c)
{
    if (!c->unreachable_nodes)
        c->unreachable_nodes = json_object();
    return c->unreachable_nodes;
}

json_t *dc_caches_unsandboxed_nodes(struct dc_caches *c)
{
    if (!c->unsandboxed_nodes)
        c->unsandboxed_nodes = json_object();
    return c->unsandboxed_nodes;
}

json_t *dc_caches_get_pod_history(struct dc_caches *c)
{
    struct dc_kube_watch_stats stats = {0};

    if (c->kinds[DC_KUBE_POD].watch)
        dc_kube_watch_stats(c->kinds[DC_KUBE_POD].watch, &stats);
    if (!c->pod_history || stats.lists != c->pod_lists) {
        json_decref(c->pod_history);
        c->pod_history = json_object();
        c->pod_lists = stats.lists;
    }
    return c->pod_history;
}

bool dc_caches_are_streaming(const struct dc_caches *c, enum dc_kube_kind kind)
{
    return !c->kinds[kind].watch || dc_kube_watch_is_streaming(c->kinds[kind].watch);
}

bool dc_caches_catch_up(struct dc_caches *c, enum dc_kube_kind kind, uint64_t since_ms)
{
    return !c->kinds[kind].watch || dc_kube_watch_catch_up(c->kinds[kind].watch, since_ms);
}

static void on_caught_up(void *arg)
{
    const struct cached_kind *k = arg;

    add_dependency_hash(k->all, dc_dependency_hash(DC_READ_CAUGHT_UP, k->kind, NULL, NULL));
    notify_listeners(k, NULL, NULL);
}

const char *dc_caches_gateway_ca(const struct dc_caches *c)
{
    return c->gateway_ca;
}

static void on_watch_error(void *arg, const struct dc_err *err)
{
    (void)arg;
    dc_log_err(DC_LOG_WARN, "control", "a watch failed; retrying", err, NULL);
}

void dc_caches_on_etcd_restore(struct dc_caches *c,
                               void (*gone_back)(void *arg, const struct dc_err *err),
                               void *arg)
{
    c->etcd_restored = gone_back;
    c->arg = arg;
}

static void on_etcd_restore(void *arg, const struct dc_err *err)
{
    const struct cached_kind *k = arg;

    k->all->etcd_restored(k->all->arg, err);
}

void dc_caches_listen(struct dc_caches *c, struct dc_listener *listener)
{
    listener->next = c->listeners;
    c->listeners = listener;
}

void dc_caches_unlisten(struct dc_caches *c, struct dc_listener *listener)
{
    struct dc_listener **at = &c->listeners;

    while (*at && *at != listener)
        at = &(*at)->next;
    if (*at)
        *at = listener->next;
}

/* --- Updating the caches from API responses --- */

/*
 * Whether finalizers or a grace period delay the object's deletion (apiserver,
 * registry/generic/registry/store.go).
 */
static bool is_deletion_delayed(const json_t *object)
{
    return json_array_size(dc_json_at(object, "metadata.finalizers")) > 0 ||
           dc_json_int(object, "metadata.deletionGracePeriodSeconds") > 0;
}

/* Return the UID of the object that the response shows to be deleted, or NULL. */
static const char *find_deleted_uid(const struct dc_kube_request *request,
                                    const struct dc_kube_reply *reply)
{
    const bool done = reply->answer == DC_KUBE_DONE;

    if (request->verb == DC_KUBE_DELETE)
        return (done && !is_deletion_delayed(reply->body)) ||
                       (reply->answer == DC_KUBE_NOT_FOUND &&
                        dc_json_str(reply->body, "details.name"))
                   ? request->uid
                   : NULL;
    return done && request->verb != DC_KUBE_GET && dc_json_is_deleting(reply->body) &&
                   !is_deletion_delayed(reply->body)
               ? dc_uid(reply->body)
               : NULL;
}

/*
 * After a GET returned 404, drop the cached object unless it has changed since the request was
 * sent.
 */
static void drop_missing_object(struct dc_kube_watch *watch, const struct dc_kube_ref *ref,
                                const char *version)
{
    dc_autojson json_t *cached =
        json_incref(dc_kube_cache_get(dc_kube_watch_cache(watch), ref->ns, ref->name));

    if (cached && dc_json_text_is(cached, "metadata.resourceVersion", version))
        (void)dc_kube_watch_apply_deletion(watch, dc_uid(cached));
}

bool dc_caches_apply_response(struct dc_caches *c, const struct dc_kube_request *request,
                              const char *version, const struct dc_kube_reply *reply)
{
    struct dc_kube_watch *watch = c->kinds[request->ref.kind].watch;
    const char *subresource = request->ref.subresource,
               *gone = find_deleted_uid(request, reply);
    const bool done = reply->answer == DC_KUBE_DONE;

    if (!watch || request->dry_run || request->verb == DC_KUBE_LIST || request->metadata_only ||
        (subresource && strcmp(subresource, "status") != 0))
        return done;
    if (gone)
        return dc_kube_watch_apply_deletion(watch, gone);
    if (request->verb == DC_KUBE_GET && reply->answer == DC_KUBE_NOT_FOUND &&
        dc_json_str(reply->body, "details.name"))
        drop_missing_object(watch, &request->ref, version);
    if (!done || !dc_json_str(reply->body, "metadata.resourceVersion"))
        return false;
    dc_kube_watch_apply_response(watch, reply->body);
    return true;
}

const char *dc_caches_version(const struct dc_caches *c, const struct dc_kube_ref *ref)
{
    const struct dc_kube_watch *watch = c->kinds[ref->kind].watch;

    return or_empty(watch && ref->name ? dc_kube_cache_version_by_name(
                                             dc_kube_watch_cache(watch), ref->ns, ref->name)
                                       : NULL);
}

/* --- Watches --- */

struct dc_caches *dc_caches_new(struct dc_runtime *runtime)
{
    struct dc_caches *c = dc_xcalloc(1, sizeof *c);

    for (size_t i = 0; i < DC_KUBE_KINDS; i++)
        c->kinds[i] = (struct cached_kind){.all = c, .kind = (enum dc_kube_kind)i};
    c->runtime = runtime;
    return c;
}

void dc_caches_free(struct dc_caches *c)
{
    if (!c)
        return;
    for (struct cached_kind *k = c->kinds; k < c->kinds + DC_KUBE_KINDS; k++) {
        dc_kube_watch_stop(k->watch);
        dc_kube_cache_free(k->unwatched);
        json_decref(k->sorted);
        for (struct index *index = k->indexes, *next; index; index = next) {
            next = index->next;
            free_index(index);
        }
    }
    json_decref(c->guests);
    free(c->gateway_ca);
    free(c->marks);
    json_decref(c->unreachable_nodes);
    json_decref(c->unsandboxed_nodes);
    json_decref(c->pod_history);
    free(c);
}

static const struct dc_kube_cache *ensure_unwatched_cache(struct cached_kind *k)
{
    if (k->unwatched)
        return k->unwatched;
    const struct dc_kube_watch_spec spec = dc_kind_spec(k->kind, NULL);
    const struct dc_kube_cache_events events = {on_changed, k};

    k->unwatched = dc_kube_cache_new(k->kind, spec.trim, &events);
    if (spec.packed)
        dc_kube_cache_pack(k->unwatched, spec.packed);
    return k->unwatched;
}

int dc_caches_watch_kind(struct dc_caches *c, enum dc_kube_kind kind, struct dc_err *err)
{
    struct cached_kind *k = &c->kinds[kind];

    if (!c->runtime || k->lacking) {
        ensure_unwatched_cache(k);
        return 0;
    }
    if (k->watch) {
        dc_kube_watch_retry_missing_kind(k->watch, true);
        return 0;
    }

    const struct dc_kube_watch_spec spec = dc_kind_spec(kind, c->runtime->config);
    const struct dc_kube_watch_events events = {.changed = on_changed,
                                                .on_error = on_watch_error,
                                                .on_etcd_restore = on_etcd_restore,
                                                .on_caught_up = on_caught_up,
                                                .on_served_change = on_kind_served_change,
                                                .is_announced = is_crd_known_missing,
                                                .arg = k};
    if (dc_kube_watch_start(c->runtime->kube, &spec, &events, &k->watch, err) != 0)
        return -1;
    /*
     * Create the index early, so that it grows page by page instead of blocking the event loop
     * later.
     */
    if (kind == DC_KUBE_POD)
        (void)ensure_index(c, &(struct dc_lookup){.index = dc_pods_by_claim});
    return 0;
}

bool dc_caches_are_synced(const struct dc_caches *c, enum dc_kube_kind kind)
{
    return !c->kinds[kind].watch || dc_kube_watch_synced(c->kinds[kind].watch);
}

bool dc_caches_have_kind(const struct dc_caches *c, enum dc_kube_kind kind)
{
    const struct cached_kind *k = &c->kinds[kind];

    return k->watch ? dc_kube_watch_is_kind_served(k->watch) : !k->lacking;
}

const struct dc_kube_cache *dc_caches_get_cache(struct dc_caches *c, enum dc_kube_kind kind)
{
    struct cached_kind *k = &c->kinds[kind];

    if (k->watch)
        return dc_kube_watch_cache(k->watch);
    /* Fails if no controller has declared this kind in its table. */
    assert(!c->runtime || k->lacking);
    return ensure_unwatched_cache(k);
}

json_t *dc_caches_sorted(const struct dc_caches *c, enum dc_kube_kind kind)
{
    return c->kinds[kind].sorted;
}

/* Skip kinds that are stored as text, whose parsed objects must not stay in memory. */
void dc_caches_keep_sorted(struct dc_caches *c, enum dc_kube_kind kind, json_t *objects)
{
    if (!dc_kind_spec(kind, NULL).packed)
        c->kinds[kind].sorted = json_incref(objects);
}

void dc_caches_measure(const struct dc_caches *c, struct dc_runtime_metrics *metrics)
{
    struct dc_kube_watch_stats stats;

    for (const struct cached_kind *k = c->kinds; k < c->kinds + DC_KUBE_KINDS; k++) {
        if (!k->watch)
            continue;
        dc_kube_watch_stats(k->watch, &stats);
        dc_runtime_metrics_watch(metrics, k->kind, &stats);
    }
}

int dc_caches_put(struct dc_caches *c, enum dc_kube_kind kind, json_t *object, bool deleted,
                  struct dc_err *err)
{
    const struct dc_kube_reader reader = dc_kind_spec(kind, NULL).reader;
    dc_autojson json_t *read = NULL;

    if (dc_caches_watch_kind(c, kind, err) != 0 ||
        (reader.read && dc_kube_reader_apply(&reader, object, &read, err) != 0))
        return -1;
    return (deleted ? dc_kube_cache_drop : dc_kube_cache_put)(c->kinds[kind].unwatched,
                                                              read ? read : object, err);
}

void dc_caches_disable_kind(struct dc_caches *c, enum dc_kube_kind kind)
{
    c->kinds[kind].lacking = true;
}
