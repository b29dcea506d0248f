// SPDX-License-Identifier: Apache-2.0
/*
 * kube/cache.h - the cached objects of one watch, indexed by namespace and name and by UID.
 *
 * Cached objects are immutable: an update replaces the object. To keep one beyond a call, take
 * a reference with json_incref(). Every object has apiVersion and kind, and its
 * metadata.managedFields is reduced as described in kube/parse_object.h.
 *
 * Kinds with thousands of objects are "packed": stored as text and parsed on demand. A borrowed
 * object then stays valid only for a limited number of further lookups; see
 * dc_kube_cache_pack().
 *
 * Use the cache only on the event loop's thread. Only the watch modifies it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/resource.h"

struct dc_kube_cache;

/*
 * Return a borrowed object, or NULL if it is not cached. `ns` is NULL for cluster-scoped kinds.
 */
json_t *dc_kube_cache_get(const struct dc_kube_cache *cache, const char *ns, const char *name);
json_t *dc_kube_cache_by_uid(const struct dc_kube_cache *cache, const char *uid);
/*
 * Return an object's resourceVersion without parsing the object, or NULL if it is not cached.
 * The string is valid until the object changes.
 */
const char *dc_kube_cache_version(const struct dc_kube_cache *cache, const char *uid);
/* Like dc_kube_cache_version(), but look the object up by name. */
const char *dc_kube_cache_version_by_name(const struct dc_kube_cache *cache, const char *ns,
                                          const char *name);
size_t dc_kube_cache_count(const struct dc_kube_cache *cache);

/*
 * Iterate over all objects, in no particular order:
 *
 *     for (void *it = dc_kube_cache_first(c); it; it = dc_kube_cache_next(c, it))
 *         use(dc_kube_cache_object(it));
 *
 * The iterator is valid until the event loop runs again. In a cache that stores text, each
 * object is valid only until the next dc_kube_cache_object().
 */
void *dc_kube_cache_first(const struct dc_kube_cache *cache);
void *dc_kube_cache_next(const struct dc_kube_cache *cache, void *it);
json_t *dc_kube_cache_object(void *it);
/*
 * Suspend an iteration while the event loop runs. dc_kube_cache_resume() returns the same
 * position, or the first one if that object has changed. Changed objects move to the end, so
 * none is missed.
 */
void *dc_kube_cache_pause(void *it);
void *dc_kube_cache_resume(const struct dc_kube_cache *cache, void *paused);
/* Test the namespace, or get the UID, of the iterator's object without parsing it. */
bool dc_kube_cache_is_in_namespace(const void *it, const char *ns);
const char *dc_kube_cache_uid(const void *it);

/* --- Functions that only the watch calls --- */

enum dc_kube_change { DC_KUBE_ADDED, DC_KUBE_MODIFIED, DC_KUBE_DELETED };

struct dc_kube_cache_events {
    /*
     * Called after the cache has changed. `old` is NULL for ADDED and `now` is NULL for
     * DELETED; both are borrowed for the call. An object that was recreated under the same name
     * is reported as DELETED, then ADDED. A relist does not report objects whose UID and
     * resourceVersion are unchanged.
     */
    void (*changed)(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
    void *arg;
};

/*
 * Create a cache. `trim`, if not NULL, removes unneeded fields from each object; see
 * kube/watch.h. *events is copied.
 */
struct dc_kube_cache *dc_kube_cache_new(enum dc_kube_kind kind, void (*trim)(json_t *object),
                                        const struct dc_kube_cache_events *events);
/*
 * Store objects as text, and keep only the last `warm` (at least 4) parsed objects. A borrowed
 * object is valid until it is evicted from those. Call while the cache is empty.
 */
void dc_kube_cache_pack(struct dc_kube_cache *cache, unsigned warm);
/*
 * Exempt objects from being stored as text if they are read too often to parse them each time.
 */
void dc_kube_cache_keep_unpacked(struct dc_kube_cache *cache,
                                 bool (*which)(const json_t *object));
/* Free the cache, which may be NULL, without calling any callbacks. */
void dc_kube_cache_free(struct dc_kube_cache *cache);

/*
 * Apply one watch event. dc_kube_cache_put() trims `object` in place and stores it, unless a
 * newer version is cached. Both fail with DC_CORRUPT if the object has no name or UID.
 */
int dc_kube_cache_put(struct dc_kube_cache *cache, json_t *object, struct dc_err *err);
int dc_kube_cache_drop(struct dc_kube_cache *cache, json_t *object, struct dc_err *err);
/*
 * Remove an object whose deletion the watch has not reported yet, and ignore its remaining
 * events. Returns false if it is not cached.
 */
bool dc_kube_cache_mark_deleted(struct dc_kube_cache *cache, const char *uid);

/*
 * Load a paginated list: call _list_begin(), _list_page() for each page, and _list_commit().
 * Readers see the old state until the commit, which reports all differences, deletions first.
 * Beginning again discards the pages so far. A malformed item fails with DC_CORRUPT, and the
 * list must then be discarded.
 */
void dc_kube_cache_list_begin(struct dc_kube_cache *cache);
int dc_kube_cache_list_page(struct dc_kube_cache *cache, json_t *items, struct dc_err *err);
/*
 * Merge a watch event into the list being loaded, so that later pages do not undo it. The watch
 * must have started at the list's resourceVersion.
 */
int dc_kube_cache_list_change(struct dc_kube_cache *cache, json_t *object, bool deleted,
                              struct dc_err *err);
/*
 * Publish and report the pages loaded so far. Use this only if readers do not need the old
 * state.
 */
void dc_kube_cache_list_publish(struct dc_kube_cache *cache);
void dc_kube_cache_list_commit(struct dc_kube_cache *cache);
/*
 * Make the current or next list report every object as changed, even if its resourceVersion is
 * the same. Needed after an etcd restore, when versions may be reused.
 */
void dc_kube_cache_invalidate_versions(struct dc_kube_cache *cache);

/*
 * Whether resourceVersion `version` is older than `than`. Versions of the same kind may be
 * compared as numbers (KEP-5504). Returns false if either is NULL or not a number.
 */
bool dc_kube_is_older_version(const char *version, const char *than);
