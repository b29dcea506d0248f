// SPDX-License-Identifier: Apache-2.0
/*
 * kube/watch.h - keeps a cache of one kind's objects in sync with the API server.
 *
 * It lists the newest state in pages of 500, and then watches from that resourceVersion. The
 * server keeps events for only about a minute, so during a slow list the watch is opened early
 * and its events are merged in. For a cache that stores text, the first list is reported page
 * by page, so that it does not block the event loop.
 *
 * A watch ends after a few minutes, with jitter, or after `stall_ms` without even a bookmark.
 * It then resumes from the last resourceVersion, after checking that etcd was not restored to
 * an older one. A restore, 410 Gone or an unparsable event causes a relist, which reports all
 * differences, including deletions.
 *
 * Failures are retried forever with jittered backoff, while the cache keeps its last state.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/cache.h"
#include "kube/client.h"
#include "kube/list_item_reader.h"
#include "kube/resource.h"

struct dc_kube_watch;

/* What to watch. Strings are copied. */
struct dc_kube_watch_spec {
    enum dc_kube_kind kind;
    const char *ns;             /* NULL for all namespaces. */
    const char *label_selector; /* May be NULL. */
    const char *field_selector; /* May be NULL. */
    /*
     * The kind's CRD may be missing. That gives an empty cache instead of an error, and the
     * list is retried periodically.
     */
    bool optional;
    /* If not 0, store objects as text and keep this many parsed; see dc_kube_cache_pack(). */
    unsigned packed;
    /* Optional; see dc_kube_cache_keep_unpacked(). */
    bool (*stays_unpacked)(const json_t *object);
    bool metadata_only; /* Fetch only apiVersion, kind and metadata. */
    /*
     * Optional. Removes unneeded fields before an object is cached. It must keep the name,
     * namespace, UID and resourceVersion. managedFields is already reduced; see
     * kube/parse_object.h.
     */
    void (*trim)(json_t *object);
    /*
     * Optional. Extracts fields from the text of objects that may be too large to parse. Runs
     * before `trim`.
     */
    struct dc_kube_reader reader;
    /*
     * Reopen a watch that is silent this long; 0 for 100 s. Bookmarks come about once a minute.
     */
    uint32_t stall_ms;
    uint32_t page; /* Objects per page, or 0 for 500. */
};

/* Callbacks. They run on the event loop's thread, never inside dc_kube_watch_start(). */
struct dc_kube_watch_events {
    /* Optional. Called after each change to the cache; see struct dc_kube_cache_events. */
    void (*changed)(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
    /*
     * Optional. Called when the first list has been cached and its objects have been reported.
     */
    void (*synced)(void *arg);
    /*
     * Optional. Reports an error that is being retried, for logs and health checks. Not called
     * when a watch ends normally. For DC_DENIED and DC_NOT_FOUND, the message includes a
     * remedy.
     */
    void (*on_error)(void *arg, const struct dc_err *err);
    /*
     * Optional. Called when the server's resourceVersion has gone back because etcd was
     * restored from a backup. Earlier conclusions may be wrong, and versions may be reused. The
     * cache then adopts the older state, and reports every object as changed.
     */
    void (*on_etcd_restore)(void *arg, const struct dc_err *err);
    /* Optional. Called when a dc_kube_watch_catch_up() that returned false may return true. */
    void (*on_caught_up)(void *arg);
    /* Optional. Called when the result of dc_kube_watch_is_kind_served() changes. */
    void (*on_served_change)(void *arg);
    /*
     * Optional. Return true if dc_kube_watch_retry_missing_kind() will be called when a missing
     * CRD is installed, so that the watch need only poll rarely.
     */
    bool (*is_announced)(void *arg);
    void *arg;
};

/* Start a watch. `kube` must outlive it, and *events is copied. Fails with DC_BAD_INPUT. */
int dc_kube_watch_start(struct dc_kube *kube, const struct dc_kube_watch_spec *spec,
                        const struct dc_kube_watch_events *events, struct dc_kube_watch **ret,
                        struct dc_err *err);
/*
 * Stop the watch, which may be NULL, and free its cache. Must not be called from its callbacks.
 */
void dc_kube_watch_stop(struct dc_kube_watch *watch);

/* Return the watch's cache, which is valid until the watch is stopped. */
const struct dc_kube_cache *dc_kube_watch_cache(const struct dc_kube_watch *watch);
/* Whether the first list has been loaded. Connection failures do not reset this. */
bool dc_kube_watch_synced(const struct dc_kube_watch *watch);
/* Whether changes are arriving. If not, the cache may have missed some. */
bool dc_kube_watch_is_streaming(const struct dc_kube_watch *watch);
/*
 * Whether the cache is known to have every change from before `since_ms`, a past value of
 * dc_clock_ms(). If not, finds out, which takes up to a second unless the server is slow.
 * Must not be called from the watch's callbacks.
 */
bool dc_kube_watch_catch_up(struct dc_kube_watch *watch, uint64_t since_ms);

/* Whether the cluster serves the kind of an optional watch. True until a list returns 404. */
bool dc_kube_watch_is_kind_served(const struct dc_kube_watch *watch);

/*
 * If the kind was missing, list it again immediately. With `unsync`, the watch counts as not
 * synced until that list finishes.
 */
void dc_kube_watch_retry_missing_kind(struct dc_kube_watch *watch, bool unsync);
/*
 * Record that the CRD of an optional kind was deleted. Denied access is then not reported until
 * a list succeeds again: our role may be gone too, and the next CRD of that name may be another
 * project's.
 */
void dc_kube_watch_mark_crd_deleted(struct dc_kube_watch *watch);

/*
 * Update the cache from an API response before the watch event arrives: store an object, or
 * remove one by UID (which returns whether the cache changed). Ignored during a list, and by
 * watches that filter objects. Must not be called from the watch's callbacks.
 */
void dc_kube_watch_apply_response(struct dc_kube_watch *watch, json_t *object);
bool dc_kube_watch_apply_deletion(struct dc_kube_watch *watch, const char *uid);

struct dc_kube_watch_stats {
    uint64_t lists;   /* Completed lists. */
    uint64_t watches; /* Watch requests opened. */
    uint64_t events;  /* Events applied. */
    uint64_t skipped; /* Events that could not be parsed or applied. */
    bool connected;   /* A watch request is currently open. */
};
void dc_kube_watch_stats(const struct dc_kube_watch *watch, struct dc_kube_watch_stats *ret);
