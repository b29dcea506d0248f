// SPDX-License-Identifier: Apache-2.0
/*
 * kube/watch.c - the list-and-watch state machine.
 *
 *     WATCH_LIST: load all pages, then stream
 *     WATCH_STREAM: apply events until the watch ends, then check
 *     WATCH_CHECK: stream again, or list if the resourceVersion went back
 *     WATCH_BACKOFF: back off after a failure, then list or check
 *
 * A list has no resourceVersion, so it returns the newest state even if one of several API
 * servers lags. Watch data is buffered in the HTTP callback and processed from a timer, where
 * requests may be started and cancelled.
 *
 * After an etcd restore, a watch from a resourceVersion that the server has not reached stays
 * silent, without even an error (process() in apiserver/pkg/storage/cacher/cache_watcher.go).
 * So a watch resumes only after a one-object list shows that the server's version is not older
 * than ours.
 *
 * An open watch may lag, or its connection may be dead. To catch up, it is checked and reopened
 * with a timeout of one second. It is current once it reaches the version of that check, or the
 * server ends it without having anything new.
 *
 * Failures are handled as follows:
 *
 *     connection error, 5xx, 429        back off, then resume from the last resourceVersion
 *     no response for AWAY_MS           relist, since a restored etcd may have caught up
 *     silence for stall_ms              reopen; report it if there was no response at all
 *     410 as a status or an event       relist
 *     410 during a list                 continue with its new token; see on_list_response()
 *     a list exceeds LONG_LIST_MS       open the watch early, before its events expire
 *     the resourceVersion went back     relist, and report all objects as changed
 *     an invalid or oversized event     relist, since its content is unknown
 *     an event without a name or UID    skip and report it
 *     three refused watches in a row    relist
 *     403 after the CRD was deleted     wait silently for the CRD
 */
#include "kube/watch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "kube/watch_priv.h"

#define STALL_MS        100000
#define LIST_TIMEOUT_MS 60000 /* Timeout for one page. */
#define ABSENT_S        10    /* Interval for polling a kind whose CRD is missing. */
/* Polling interval if the caller will tell us when the missing CRD appears. */
#define ANNOUNCED_S 3600
/* Relist after an outage this long. A leader gives up its Lease after the same time. */
#define AWAY_MS 10000
#define PAGE    500 /* Objects per page, as in client-go. */

/*
 * Open the watch early if a list takes this long. The server aims to keep only 75 s of events
 * (DefaultEventFreshDuration in apiserver).
 */
#define LONG_LIST_MS 15000

static void start_list(struct dc_kube_watch *w, const char *page);
static void start_version_check(struct dc_kube_watch *w);

#define TO(s) (1u << WATCH_##s)
static const struct {
    const char *name;
    unsigned may_go_to;
} states[] = {
    [WATCH_LIST] = {"list", TO(STREAM) | TO(BACKOFF)},
    [WATCH_STREAM] = {"stream", TO(CHECK) | TO(LIST) | TO(BACKOFF)},
    [WATCH_CHECK] = {"check", TO(STREAM) | TO(LIST) | TO(BACKOFF)},
    [WATCH_BACKOFF] = {"rest", TO(LIST) | TO(CHECK)},
};

void dc_kube_watch_report_error(struct dc_kube_watch *w, const struct dc_err *err)
{
    if (w->events.on_error)
        w->events.on_error(w->events.arg, err);
}

void dc_kube_watch_enter(struct dc_kube_watch *w, enum dc_kube_watch_state next)
{
    uint64_t wait_ms;

    assert(!w->call && (!w->req || next == WATCH_STREAM) &&
           (states[w->state].may_go_to & (1u << next)));
    dc_debug("kube", "%s: %s -> %s", dc_kube_resource(w->list.ref.kind)->plural,
             states[w->state].name, states[next].name);
    w->state = next;
    switch (next) {
    case WATCH_LIST:
        start_list(w, NULL);
        break;
    case WATCH_STREAM:
        if (!w->req)
            dc_kube_stream_open(w);
        break;
    case WATCH_CHECK:
        start_version_check(w);
        break;
    case WATCH_BACKOFF:
        wait_ms = dc_kube_backoff_ms(w->failures);
        dc_loop_timer_arm(w->transport->loop, &w->backoff_timer,
                          DC_MAX(wait_ms, w->retry_after_s * 1000ull));
        w->failures++;
        break;
    }
}

void dc_kube_watch_back_off(struct dc_kube_watch *w, enum dc_kube_watch_state after,
                            const struct dc_err *why)
{
    dc_kube_watch_report_error(w, why);
    w->after_backoff = after;
    dc_kube_watch_enter(w, WATCH_BACKOFF);
}

static void on_backoff_timer(struct dc_loop_timer *t)
{
    struct dc_kube_watch *w = dc_container_of(t, struct dc_kube_watch, backoff_timer);

    w->retry_after_s = 0;
    dc_kube_watch_enter(w, w->after_backoff);
}

/* --- Listing --- */

void dc_kube_watch_record_version(struct dc_kube_watch *w, const json_t *object)
{
    const char *version = dc_json_str(object, "metadata.resourceVersion");

    if (!version)
        return;
    w->catch_up.has_advanced |= dc_kube_is_older_version(w->version, version);
    free(w->version);
    w->version = dc_xstrdup(version);
}

/*
 * Whether the list's resourceVersion is older than one already seen, which means that the
 * server has lost writes.
 */
static bool has_version_regressed(const struct dc_kube_watch *w, const json_t *list)
{
    return dc_kube_is_older_version(dc_json_str(list, "metadata.resourceVersion"), w->version);
}

/*
 * Record the first page's resourceVersion as the start of the watch. If later pages are from a
 * newer state (see on_list_response()), the watch supplies the changes in between.
 */
static void record_list_version(struct dc_kube_watch *w, const json_t *list)
{
    if (w->pages++ > 0)
        return;
    if (has_version_regressed(w, list)) {
        (void)dc_fail(
            &w->etcd_restore, DC_CHANGED, 0,
            "list %s: the API server has gone back from resourceVersion %s to %s; was "
            "etcd restored from a backup?",
            dc_kube_resource(w->list.ref.kind)->plural, w->version,
            dc_json_str(list, "metadata.resourceVersion"));
        dc_kube_cache_invalidate_versions(w->cache);
    }
    dc_kube_watch_record_version(w, list);
}

/*
 * Kubernetes 1.30.3 leaves `items` out of empty lists of admission policies and their bindings.
 */
static bool is_list(const struct dc_kube_watch *w, const json_t *body)
{
    const json_t *items = json_object_get(body, "items");
    const char *kind = dc_kube_resource(w->list.ref.kind)->kind;
    const char *said = dc_json_text_or_empty(body, "kind");

    if (items)
        return json_is_array(items) || json_is_null(items);
    return strncmp(said, kind, strlen(kind)) == 0 && strcmp(said + strlen(kind), "List") == 0;
}

/*
 * Load one page into the cache. *ret_page is the continue token, borrowed from the reply, or
 * NULL after the last page.
 */
static int load_page(struct dc_kube_watch *w, const struct dc_kube_reply *reply,
                     const char **ret_page, struct dc_err *err)
{
    json_t *items = dc_json_at(reply->body, "items");

    if (reply->answer != DC_KUBE_DONE) {
        *err = reply->err;
        return -1;
    }
    if (!is_list(w, reply->body))
        return dc_fail(err, DC_CORRUPT, 0, "list %s: the response is not a list",
                       dc_kube_resource(w->list.ref.kind)->plural);
    record_list_version(w, reply->body);
    if (dc_kube_cache_list_page(w->cache, items, err) != 0)
        return -1;
    const char *page = dc_json_str(reply->body, "metadata.continue");
    *ret_page = page && *page ? page : NULL;
    w->expired = false;
    return 0;
}

static void commit_list(struct dc_kube_watch *w)
{
    struct dc_err gone_back = w->etcd_restore;

    w->stats.lists++;
    dc_err_clear(&w->etcd_restore);
    if (gone_back.kind != DC_OK) {
        dc_kube_watch_report_error(w, &gone_back);
        if (w->events.on_etcd_restore)
            w->events.on_etcd_restore(w->events.arg, &gone_back);
    }
    dc_kube_cache_list_commit(w->cache);
    if (!w->synced) {
        w->synced = true;
        if (w->events.synced)
            w->events.synced(w->events.arg);
    }
}

static void set_kind_absent(struct dc_kube_watch *w, bool absent)
{
    const bool changes = w->absent != absent;

    w->absent = absent;
    if (changes && w->events.on_served_change)
        w->events.on_served_change(w->events.arg);
}

static void stop_listing(struct dc_kube_watch *w)
{
    dc_kube_cancel(dc_steal(w->call));
    dc_kube_stream_close(w);
}

void dc_kube_watch_abandon_list(struct dc_kube_watch *w, const struct dc_err *why)
{
    stop_listing(w);
    dc_kube_watch_back_off(w, WATCH_LIST, why);
}

static void finish_list(struct dc_kube_watch *w)
{
    w->list.limit = w->page;
    set_kind_absent(w, false);
    w->crd_deleted = false;
    w->refused = 0;
    commit_list(w);
    free(dc_steal(w->catch_up.target));
    dc_kube_watch_mark_current(w, w->listing_ns / DC_NS_PER_MS);
    dc_kube_watch_enter(w, WATCH_STREAM);
}

static void continue_list(struct dc_kube_watch *w, const char *page)
{
    if (w->packs && w->stats.lists == 0)
        dc_kube_cache_list_publish(w->cache);
    start_list(w, page);
    if (w->call && !w->req && dc_clock_ns() - w->listing_ns >= LONG_LIST_MS * DC_NS_PER_MS)
        dc_kube_stream_open(w);
}

static void await_kind(struct dc_kube_watch *w)
{
    stop_listing(w);
    w->failures = 0;
    w->retry_after_s = w->events.is_announced && w->events.is_announced(w->events.arg)
                           ? ANNOUNCED_S
                           : ABSENT_S;
    w->after_backoff = WATCH_LIST;
}

/* Treat a kind that the cluster does not serve as an empty list. */
static void handle_missing_kind(struct dc_kube_watch *w)
{
    set_kind_absent(w, true);
    await_kind(w);
    commit_list(w);
    dc_kube_watch_enter(w, WATCH_BACKOFF);
}

/*
 * Adjust the page size for the next attempt: larger if the list expired, and smaller if a
 * response was oversized or truncated.
 */
static void adjust_page_size(struct dc_kube_watch *w, const struct dc_kube_reply *reply)
{
    uint32_t limit = w->list.limit;

    if (reply->answer == DC_KUBE_EXPIRED)
        w->list.limit = DC_MAX(limit, DC_MIN(limit * 2, PAGE));
    else if (reply->answer == DC_KUBE_UNKNOWN && reply->status == 200)
        w->list.limit = DC_MAX(limit / 2, 1);
}

/*
 * Handle one page of a list. etcd compacts old revisions after a few minutes, and the next page
 * then gets 410 with a token for the rest of the current state
 * (apiserver/pkg/storage/etcd3/store.go). Use that token, since an unpaginated list could
 * exceed the response size limit.
 */
static void on_list_response(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_watch *w = arg;
    const char *page = NULL;
    struct dc_err err = {0};

    w->call = NULL;
    if (w->optional && reply->answer == DC_KUBE_NOT_FOUND) {
        handle_missing_kind(w);
        return;
    }
    if (w->crd_deleted && reply->answer == DC_KUBE_DENIED) {
        /* Keep the cache, since denied access does not mean that objects are gone. */
        await_kind(w);
        dc_kube_watch_enter(w, WATCH_BACKOFF);
        return;
    }
    if (load_page(w, reply, &page, &err) == 0) {
        if (page)
            continue_list(w, page);
        else
            finish_list(w);
        return;
    }
    if (reply->answer == DC_KUBE_EXPIRED && !w->expired) {
        page = dc_json_text_or_empty(reply->body, "metadata.continue");
        w->expired = true; /* A second 410 in a row restarts the list. */
        if (*page) {
            start_list(w, page);
            return;
        }
    }
    adjust_page_size(w, reply);
    dc_kube_watch_abandon_list(w, &err);
}

static void start_list(struct dc_kube_watch *w, const char *page)
{
    struct dc_kube_request request = w->list;
    struct dc_err err = {0};

    request.continue_token = page;
    request.reader = w->reader.read ? &w->reader : NULL;
    if (!page) {
        w->pages = 0;
        w->listing_ns = dc_clock_ns();
        w->expired = false;
        dc_kube_cache_list_begin(w->cache);
    }
    if (dc_kube_start(w->kube, &request, on_list_response, w, &w->call, &err) != 0)
        dc_kube_watch_abandon_list(w, &err);
}

/* --- Catching up --- */

void dc_kube_watch_mark_current(struct dc_kube_watch *w, uint64_t since_ms)
{
    const bool is_awaited = w->catch_up.wanted_ms > w->catch_up.reached_ms;

    if (since_ms <= w->catch_up.reached_ms)
        return;
    w->catch_up.reached_ms = since_ms;
    if (is_awaited && w->events.on_caught_up)
        w->events.on_caught_up(w->events.arg);
}

void dc_kube_watch_compare_target(struct dc_kube_watch *w)
{
    if (w->state == WATCH_LIST || !w->catch_up.target ||
        dc_kube_is_older_version(w->version, w->catch_up.target))
        return;
    free(dc_steal(w->catch_up.target));
    dc_kube_watch_mark_current(w, w->catch_up.check_ms);
}

bool dc_kube_watch_catch_up(struct dc_kube_watch *w, uint64_t since_ms)
{
    if (since_ms <= w->catch_up.reached_ms)
        return true;
    w->catch_up.wanted_ms = DC_MAX(w->catch_up.wanted_ms, since_ms);
    /* In any other state, the next request has the short timeout anyway. */
    if (w->state == WATCH_STREAM && !w->catch_up.is_short) {
        dc_kube_stream_close(w);
        dc_kube_watch_enter(w, WATCH_CHECK);
    }
    return false;
}

/* --- Checking the resourceVersion before resuming --- */

static void resume_stream(struct dc_kube_watch *w, const json_t *list)
{
    const char *version = dc_json_str(list, "metadata.resourceVersion");

    w->catch_up.target = version ? dc_xstrdup(version) : NULL;
    dc_kube_watch_compare_target(w);
    dc_kube_watch_enter(w, WATCH_STREAM);
}

static void on_version_check(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_kube_watch *w = arg;
    bool away = dc_clock_ns() - w->closed_ns >= AWAY_MS * DC_NS_PER_MS;

    w->call = NULL;
    if (reply->answer == DC_KUBE_UNKNOWN)
        dc_kube_watch_back_off(w, WATCH_CHECK, &reply->err);
    else if (reply->answer != DC_KUBE_DONE || away || has_version_regressed(w, reply->body))
        dc_kube_watch_enter(w, WATCH_LIST); /* The list reports any error. */
    else
        resume_stream(w, reply->body);
}

static void start_version_check(struct dc_kube_watch *w)
{
    struct dc_kube_request request = w->list;
    struct dc_err err = {0};

    free(dc_steal(w->catch_up.target));
    w->catch_up.check_ms = dc_clock_ms();
    request.limit = 1;
    request.metadata_only = true;
    if (dc_kube_start(w->kube, &request, on_version_check, w, &w->call, &err) != 0)
        dc_kube_watch_back_off(w, WATCH_CHECK, &err);
}

/* --- Public functions --- */

static int init_watch(struct dc_kube_watch *w, const struct dc_kube_watch_spec *spec,
                      const struct dc_kube_watch_events *events, struct dc_err *err)
{
    const struct dc_kube_cache_events cache_events = {.changed = events->changed,
                                                      .arg = events->arg};
    dc_autofree char *path = NULL;

    w->list = (struct dc_kube_request){
        .verb = DC_KUBE_LIST,
        .ref.kind = spec->kind,
        .limit = spec->page ? spec->page : PAGE,
        .metadata_only = spec->metadata_only,
        .timeout_ms = LIST_TIMEOUT_MS,
    };
    w->page = w->list.limit;
    w->list.ref.ns = w->ns = spec->ns ? dc_xstrdup(spec->ns) : NULL;
    w->list.label_selector = w->label_selector =
        spec->label_selector ? dc_xstrdup(spec->label_selector) : NULL;
    w->list.field_selector = w->field_selector =
        spec->field_selector ? dc_xstrdup(spec->field_selector) : NULL;
    /* Build the path only to reject an invalid namespace early. */
    if (dc_kube_path(&w->list.ref, &path, err) != 0)
        return -1;
    w->cache = dc_kube_cache_new(spec->kind, spec->trim, &cache_events);
    dc_kube_cache_keep_unpacked(w->cache, spec->stays_unpacked);
    if (spec->packed)
        dc_kube_cache_pack(w->cache, spec->packed);
    return 0;
}

int dc_kube_watch_start(struct dc_kube *kube, const struct dc_kube_watch_spec *spec,
                        const struct dc_kube_watch_events *events, struct dc_kube_watch **ret,
                        struct dc_err *err)
{
    struct dc_kube_watch *w = dc_xcalloc(1, sizeof *w);

    w->kube = kube;
    w->transport = dc_kube_transport_of(kube);
    w->events = *events;
    w->optional = spec->optional;
    w->trims = spec->trim != NULL;
    w->packs = spec->packed > 0;
    w->reader = spec->reader;
    w->stall_ms = spec->stall_ms ? spec->stall_ms : STALL_MS;
    w->backoff_timer.fire = on_backoff_timer;
    w->state = WATCH_BACKOFF;
    w->after_backoff = WATCH_LIST;
    dc_kube_stream_init(w);
    if (init_watch(w, spec, events, err) != 0) {
        dc_kube_watch_stop(w);
        return -1;
    }
    dc_loop_timer_arm(w->transport->loop, &w->backoff_timer, 0);
    *ret = w;
    return 0;
}

void dc_kube_watch_stop(struct dc_kube_watch *w)
{
    if (!w)
        return;
    stop_listing(w);
    dc_kube_lines_done(&w->lines);
    dc_loop_timer_disarm(w->transport->loop, &w->backoff_timer);
    dc_kube_cache_free(w->cache);
    free(w->version);
    free(w->catch_up.target);
    free(w->ns);
    free(w->label_selector);
    free(w->field_selector);
    free(w);
}

const struct dc_kube_cache *dc_kube_watch_cache(const struct dc_kube_watch *w)
{
    return w->cache;
}

bool dc_kube_watch_is_streaming(const struct dc_kube_watch *w)
{
    return w->state == WATCH_STREAM && w->stats.connected;
}

bool dc_kube_watch_synced(const struct dc_kube_watch *w)
{
    return w->synced;
}

bool dc_kube_watch_is_kind_served(const struct dc_kube_watch *w)
{
    return !w->absent;
}

void dc_kube_watch_retry_missing_kind(struct dc_kube_watch *w, bool unsync)
{
    if (!w->absent && !w->crd_deleted)
        return;
    w->synced &= !(unsync && w->absent);
    if (w->state == WATCH_BACKOFF)
        dc_loop_timer_arm(w->transport->loop, &w->backoff_timer, 0);
}

void dc_kube_watch_mark_crd_deleted(struct dc_kube_watch *w)
{
    w->crd_deleted = w->optional && w->synced;
}

/*
 * Whether API responses may update the cache directly. Not during a list, which may predate the
 * response and would treat the object as deleted.
 */
static bool accepts_responses(const struct dc_kube_watch *w)
{
    return w->synced && !w->absent && w->state != WATCH_LIST && !w->ns && !w->label_selector &&
           !w->field_selector && !w->list.metadata_only;
}

/*
 * Accept only versions that the watch has not reached yet. An older one may have been deleted
 * since.
 */
void dc_kube_watch_apply_response(struct dc_kube_watch *w, json_t *object)
{
    struct dc_err ignored = {0};

    if (!accepts_responses(w) ||
        !dc_kube_is_older_version(w->version, dc_json_str(object, "metadata.resourceVersion")))
        return;

    dc_autojson json_t *kept = NULL;
    if (w->reader.read)
        (void)dc_kube_reader_apply(&w->reader, object, &kept, &ignored);
    else
        kept = w->trims ? json_deep_copy(object) : json_incref(object);
    /* On failure, the watch event updates the cache later. */
    if (kept)
        (void)dc_kube_cache_put(w->cache, kept, &ignored);
}

bool dc_kube_watch_apply_deletion(struct dc_kube_watch *w, const char *uid)
{
    return accepts_responses(w) && dc_kube_cache_mark_deleted(w->cache, uid);
}

void dc_kube_watch_stats(const struct dc_kube_watch *w, struct dc_kube_watch_stats *ret)
{
    *ret = w->stats;
}
