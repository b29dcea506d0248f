// SPDX-License-Identifier: Apache-2.0
/*
 * kube/cache.c - the objects of one kind, indexed by name and by UID.
 *
 * Listed objects are queued outside the store until the list is complete, so readers see either
 * the old state or the new one. Unchanged objects are only marked as seen.
 */
#include "kube/cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "kube/object_store.h"

/* A FIFO queue that holds a reference to each of its items. */
struct queue {
    struct dc_kube_item *first, *last;
};

struct dc_kube_cache {
    void (*trim)(json_t *object);
    struct dc_kube_cache_events events;
    struct dc_kube_store store;
    struct queue listed; /* New and changed objects from the list being loaded. */
    /* Sequence number of the current list, copied to each item that the list contains. */
    uint64_t list_number;
    json_t *tombstones; /* UIDs of deleted objects whose DELETED event has not arrived yet. */
    /* UIDs that had a watch event during the current list. The value is true for a deletion. */
    json_t *changed_during_list;
    /* Report every listed object as changed; see dc_kube_cache_invalidate_versions(). */
    bool versions_invalid;
};

struct dc_kube_cache *dc_kube_cache_new(enum dc_kube_kind kind, void (*trim)(json_t *object),
                                        const struct dc_kube_cache_events *events)
{
    const struct dc_kube_resource *resource = dc_kube_resource(kind);
    struct dc_kube_cache *cache = dc_xcalloc(1, sizeof *cache);

    cache->trim = trim;
    cache->events = *events;
    dc_kube_store_init(&cache->store, resource->api_version, resource->kind);
    return cache;
}

void dc_kube_cache_pack(struct dc_kube_cache *cache, unsigned warm)
{
    dc_kube_store_pack(&cache->store, warm);
}

void dc_kube_cache_keep_unpacked(struct dc_kube_cache *cache,
                                 bool (*which)(const json_t *object))
{
    cache->store.stays_unpacked = which;
}

static void queue_add(struct queue *q, struct dc_kube_item *item)
{
    *(q->last ? &q->last->listed_next : &q->first) = item;
    q->last = item;
}

/*
 * Remove the first item, and pass its reference to the caller. Returns NULL if the queue is
 * empty.
 */
static struct dc_kube_item *queue_take(struct queue *q)
{
    struct dc_kube_item *item = q->first;

    if (!item)
        return NULL;
    q->first = item->listed_next;
    item->listed_next = NULL;
    if (!q->first)
        q->last = NULL;
    return item;
}

static void queue_drop(struct queue *q)
{
    struct dc_kube_item *item;

    while ((item = queue_take(q)) != NULL)
        dc_kube_item_drop(item);
}

void dc_kube_cache_free(struct dc_kube_cache *cache)
{
    if (!cache)
        return;
    queue_drop(&cache->listed);
    dc_kube_store_done(&cache->store);
    json_decref(cache->tombstones);
    json_decref(cache->changed_during_list);
    free(cache);
}

/* --- Reading --- */

static json_t *get_tree(struct dc_kube_item *item)
{
    return item ? dc_kube_item_tree(item) : NULL;
}

json_t *dc_kube_cache_get(const struct dc_kube_cache *cache, const char *ns, const char *name)
{
    return get_tree(dc_kube_store_find(&cache->store, ns, name));
}

json_t *dc_kube_cache_by_uid(const struct dc_kube_cache *cache, const char *uid)
{
    return get_tree(dc_kube_store_find_uid(&cache->store, uid));
}

const char *dc_kube_cache_version(const struct dc_kube_cache *cache, const char *uid)
{
    const struct dc_kube_item *item = dc_kube_store_find_uid(&cache->store, uid);

    return item ? dc_kube_item_version(item) : NULL;
}

const char *dc_kube_cache_version_by_name(const struct dc_kube_cache *cache, const char *ns,
                                          const char *name)
{
    const struct dc_kube_item *item = dc_kube_store_find(&cache->store, ns, name);

    return item ? dc_kube_item_version(item) : NULL;
}

size_t dc_kube_cache_count(const struct dc_kube_cache *cache)
{
    return cache->store.count;
}

void *dc_kube_cache_first(const struct dc_kube_cache *cache)
{
    return cache->store.first;
}

void *dc_kube_cache_next(const struct dc_kube_cache *cache, void *it)
{
    const struct dc_kube_item *item = it;

    (void)cache;
    return item->next;
}

json_t *dc_kube_cache_object(void *it)
{
    return dc_kube_item_peek_tree(it);
}

void *dc_kube_cache_pause(void *it)
{
    ((struct dc_kube_item *)it)->refs++;
    return it;
}

void *dc_kube_cache_resume(const struct dc_kube_cache *cache, void *paused)
{
    const bool is_there = dc_kube_store_find_same_name(&cache->store, paused) == paused;

    dc_kube_item_drop(paused);
    return is_there ? paused : cache->store.first;
}

bool dc_kube_cache_is_in_namespace(const void *it, const char *ns)
{
    const struct dc_kube_item *item = it;

    return item->name_at == strlen(ns) + 1 && memcmp(item->key, ns, item->name_at - 1) == 0;
}

const char *dc_kube_cache_uid(const void *it)
{
    const struct dc_kube_item *item = it;

    return item->key + item->uid_at;
}

/* --- Writing --- */

bool dc_kube_is_older_version(const char *version, const char *than)
{
    uint64_t a, b;

    return version && than && dc_parse_u64(version, &a) && dc_parse_u64(than, &b) && a < b;
}

static bool same_uid(const struct dc_kube_item *item, const json_t *object)
{
    return strcmp(dc_kube_item_uid(item), dc_json_text_or_empty(object, "metadata.uid")) == 0;
}

static bool same_version(const struct dc_kube_item *item, const json_t *object)
{
    return same_uid(item, object) &&
           strcmp(dc_kube_item_version(item),
                  dc_json_text_or_empty(object, "metadata.resourceVersion")) == 0;
}

/*
 * Whether the cached item is newer than `object`. The cache can be ahead of the watch after an
 * API response or an inconsistent list (see list_done() in kube/watch.c). A stale event may
 * even be for an earlier object of the same name.
 */
static bool is_newer(const struct dc_kube_item *item, const json_t *object)
{
    return dc_kube_is_older_version(dc_json_str(object, "metadata.resourceVersion"),
                                    dc_kube_item_version(item));
}

static bool has_tombstone(const struct dc_kube_cache *cache, const json_t *object)
{
    return json_object_get(cache->tombstones, dc_json_text_or_empty(object, "metadata.uid"));
}

/* Set *ret to the cached item with the object's namespace and name, or to NULL. */
static int find_existing(const struct dc_kube_cache *cache, const json_t *object,
                         struct dc_kube_item **ret, struct dc_err *err)
{
    const char *name = dc_json_str(object, "metadata.name");

    if (!name || !dc_json_text_or_empty(object, "metadata.uid")[0])
        return dc_fail(err, DC_CORRUPT, 0,
                       "the API server has sent an object without a name or without a UID");
    *ret = dc_kube_store_find(&cache->store, dc_json_str(object, "metadata.namespace"), name);
    return 0;
}

static int make_item(struct dc_kube_cache *cache, json_t *object, struct dc_kube_item **ret,
                     struct dc_err *err)
{
    json_t *meta = dc_json_at(object, "metadata");

    if (cache->trim)
        cache->trim(object);
    /* Drop managedFields, unless dc_kube_parse() has already reduced it to field names. */
    if (!json_is_string(json_array_get(json_object_get(meta, "managedFields"), 0)))
        (void)json_object_del(meta, "managedFields");
    return dc_kube_item_new(&cache->store, object, ret, err);
}

/* Remove an item from the store, and return a reference to it. */
static struct dc_kube_item *detach_item(struct dc_kube_cache *cache, struct dc_kube_item *item)
{
    item->refs++;
    dc_kube_store_remove(&cache->store, item);
    return item;
}

static void notify_change(struct dc_kube_cache *cache, enum dc_kube_change change,
                          struct dc_kube_item *old, struct dc_kube_item *now)
{
    if (!cache->events.changed)
        return;
    /* Hold references, since lookups in the callback may evict these parsed objects. */
    dc_autojson json_t *was = json_incref(get_tree(old)), *is = json_incref(get_tree(now));
    cache->events.changed(cache->events.arg, change, was, is);
}

int dc_kube_cache_put(struct dc_kube_cache *cache, json_t *object, struct dc_err *err)
{
    DC_AUTO(dc_kube_item_drop_at) struct dc_kube_item *item = NULL, *old = NULL;
    struct dc_kube_item *there;

    if (find_existing(cache, object, &there, err) != 0)
        return -1;
    if (has_tombstone(cache, object) ||
        (there && (same_version(there, object) || is_newer(there, object))))
        return 0;
    if (make_item(cache, object, &item, err) != 0)
        return -1;
    if (there)
        old = detach_item(cache, there);
    if (old && !same_uid(old, object)) {
        notify_change(cache, DC_KUBE_DELETED, old, NULL);
        dc_kube_item_drop(old);
        old = NULL;
    }
    dc_kube_store_add(&cache->store, item);
    dc_kube_item_cache_tree(item, object);
    notify_change(cache, old ? DC_KUBE_MODIFIED : DC_KUBE_ADDED, old, item);
    return 0;
}

int dc_kube_cache_drop(struct dc_kube_cache *cache, json_t *object, struct dc_err *err)
{
    DC_AUTO(dc_kube_item_drop_at) struct dc_kube_item *old = NULL;
    struct dc_kube_item *there;

    if (find_existing(cache, object, &there, err) != 0)
        return -1;
    (void)json_object_del(cache->tombstones, dc_json_text_or_empty(object, "metadata.uid"));
    if (!there || !same_uid(there, object))
        return 0; /* The object was never cached, or has already been replaced. */
    old = detach_item(cache, there);
    notify_change(cache, DC_KUBE_DELETED, old, NULL);
    return 0;
}

bool dc_kube_cache_mark_deleted(struct dc_kube_cache *cache, const char *uid)
{
    DC_AUTO(dc_kube_item_drop_at) struct dc_kube_item *old = NULL;
    struct dc_kube_item *there = dc_kube_store_find_uid(&cache->store, uid);

    if (!there)
        return false;
    if (!cache->tombstones)
        cache->tombstones = json_object();
    dc_json_put(cache->tombstones, uid, json_true());
    old = detach_item(cache, there);
    notify_change(cache, DC_KUBE_DELETED, old, NULL);
    return true;
}

void dc_kube_cache_list_begin(struct dc_kube_cache *cache)
{
    /* The list will reflect all earlier deletions. */
    (void)json_object_clear(cache->tombstones);
    json_decref(dc_steal(cache->changed_during_list));
    queue_drop(&cache->listed);
    cache->list_number++;
}

void dc_kube_cache_invalidate_versions(struct dc_kube_cache *cache)
{
    cache->versions_invalid = true;
}

static int stage_listed_object(struct dc_kube_cache *cache, json_t *object, struct dc_err *err)
{
    struct dc_kube_item *there, *item;

    if (find_existing(cache, object, &there, err) != 0)
        return -1;
    if (there && same_uid(there, object))
        there->listed = cache->list_number;
    if (there && same_version(there, object) && !cache->versions_invalid)
        return 0;
    if (make_item(cache, object, &item, err) != 0)
        return -1;
    item->listed = cache->list_number;
    queue_add(&cache->listed, item);
    return 0;
}

int dc_kube_cache_list_page(struct dc_kube_cache *cache, json_t *items, struct dc_err *err)
{
    json_t *item;
    size_t i;

    json_array_foreach (items, i, item) {
        if (!json_object_get(cache->changed_during_list,
                             dc_json_text_or_empty(item, "metadata.uid")) &&
            stage_listed_object(cache, item, err) != 0)
            return dc_wrap(err, "item %zu of a list", i);
    }
    return 0;
}

int dc_kube_cache_list_change(struct dc_kube_cache *cache, json_t *object, bool deleted,
                              struct dc_err *err)
{
    struct dc_kube_item *there;

    if (find_existing(cache, object, &there, err) != 0)
        return -1;
    if (!cache->changed_during_list)
        cache->changed_during_list = json_object();
    dc_json_put(cache->changed_during_list, dc_json_text_or_empty(object, "metadata.uid"),
                json_boolean(deleted));
    if (there && same_uid(there, object))
        there->listed = deleted ? 0 : cache->list_number;
    if (deleted || (there && is_newer(there, object) && !cache->versions_invalid))
        return 0;
    return stage_listed_object(cache, object, err);
}

/*
 * Report a listed item as added or modified. `old` is the previous item with its name, or NULL.
 */
static void notify_listed_item(struct dc_kube_cache *cache, struct dc_kube_item *old,
                               struct dc_kube_item *now)
{
    const bool is_same = old && strcmp(dc_kube_item_uid(old), dc_kube_item_uid(now)) == 0;

    if (old && !is_same)
        notify_change(cache, DC_KUBE_DELETED, old, NULL);
    notify_change(cache, is_same ? DC_KUBE_MODIFIED : DC_KUBE_ADDED, is_same ? old : NULL, now);
}

/*
 * Move the listed items into the store, and report the changes. `gone` holds the deleted items,
 * which have already been removed.
 */
static void publish_listed_items(struct dc_kube_cache *cache, struct queue gone)
{
    struct queue shown = {0};
    struct dc_kube_item *item;

    while ((item = queue_take(&cache->listed)) != NULL) {
        struct dc_kube_item *old = dc_kube_store_find_same_name(&cache->store, item);

        if (json_is_true(json_object_get(cache->changed_during_list, dc_kube_item_uid(item)))) {
            dc_kube_item_drop(item);
            continue;
        }
        item->replaced = old ? detach_item(cache, old) : NULL;
        dc_kube_store_add(&cache->store, item);
        queue_add(&shown, item);
    }
    while ((item = queue_take(&gone)) != NULL) {
        notify_change(cache, DC_KUBE_DELETED, item, NULL);
        dc_kube_item_drop(item);
    }
    while ((item = queue_take(&shown)) != NULL) {
        notify_listed_item(cache, item->replaced, item);
        dc_kube_item_drop(dc_steal(item->replaced));
        dc_kube_item_drop(item);
    }
}

void dc_kube_cache_list_publish(struct dc_kube_cache *cache)
{
    publish_listed_items(cache, (struct queue){0});
}

void dc_kube_cache_list_commit(struct dc_kube_cache *cache)
{
    struct queue gone = {0};

    cache->versions_invalid = false;
    for (struct dc_kube_item *item = cache->store.first, *next; item; item = next) {
        next = item->next;
        if (item->listed != cache->list_number)
            queue_add(&gone, detach_item(cache, item));
    }
    publish_listed_items(cache, gone);
    json_decref(dc_steal(cache->changed_during_list));
}
