// SPDX-License-Identifier: Apache-2.0
/*
 * cache/observe.c - reads the cache's PVCs, their PVs, their Imports and Clones, and their
 * users.
 */
#include "cache/observe.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "cache/versions.h"
#include "runtime/process/runtime.h"
#include "shared/volumes/cache_pvc.h"

/*
 * An unready snapshot older than this is blocked by something else, and does not count as a
 * running clone.
 */
#define SNAPSHOT_MS 600000

static const char *get_label(const json_t *claim, const char *key)
{
    const char *value = dc_json_label(claim, key);

    return value ? value : "";
}

/*
 * Index a source under both its per-namespace and its shared key, since an index cannot see
 * which the options select.
 */
static void add_source_keys(const json_t *source, struct dc_keys *ret)
{
    char hash[DC_CACHE_HASH_SIZE];

    if (dc_json_is_deleting(source))
        return;
    if (dc_cache_hash_source(source, false, hash))
        dc_keys_add(ret, dc_namespace(source), hash);
    if (dc_cache_hash_source(source, true, hash))
        dc_keys_add(ret, NULL, hash);
}

static bool has_clone_source(const json_t *claim)
{
    return dc_json_text_is(claim, "spec.dataSourceRef.kind", "Clone");
}

/* Summary of the Imports or Clones that have a cached PVC's source. */
struct sources {
    const json_t *best; /* The one that requests the most spares, or NULL. */
    bool named; /* One of the sources is the object that the PVC's dataSourceRef references. */
};

/*
 * Return the number of spares that `source` requests. Spares use its Secrets, so an Import in
 * another namespace counts only if its credentials work.
 */
static int64_t count_spares(const json_t *source, const json_t *claim)
{
    return dc_cache_label_is(claim, DC_LABEL_CLAIM_NS, dc_namespace(source)) ||
                   dc_json_bool(source, "status.cacheable")
               ? dc_json_int(source, "spec.cache.spares")
               : 0;
}

/*
 * Prefer the source that requests more spares. If both request some, prefer the one whose
 * credentials work.
 */
static bool is_preferred_source(const json_t *source, const json_t *best, const json_t *claim)
{
    const int64_t its = count_spares(source, claim), most = count_spares(best, claim);
    const bool works = dc_json_bool(source, "status.cacheable");

    if (its > 0 && most > 0 && works != dc_json_bool(best, "status.cacheable"))
        return works;
    return its > most;
}

static void add_sources(struct dc_view *view, const json_t *claim, bool shared,
                        struct sources *ret)
{
    static const struct dc_index imports = {DC_KUBE_IMPORT, add_source_keys},
                                 clones = {DC_KUBE_CLONE, add_source_keys};
    const char *ns = get_label(claim, DC_LABEL_CLAIM_NS);
    const json_t *found =
                     dc_view_find(view, has_clone_source(claim) ? &clones : &imports,
                                  shared ? NULL : ns, get_label(claim, DC_LABEL_CACHE_SOURCE)),
                 *source;
    size_t i;

    json_array_foreach (found, i, source) {
        if (dc_cache_is_shared(source, &dc_cache_limits_of(view)->shared) != shared ||
            (!shared && dc_cache_owner_of(view, claim, source) == DC_OWNER_EARLIER))
            continue;
        if (!ret->best || is_preferred_source(source, ret->best, claim))
            ret->best = source;
        if (strcmp(dc_namespace(source), ns) == 0 &&
            dc_json_text_is(claim, "spec.dataSourceRef.name", dc_name(source)))
            ret->named = true;
    }
}

static struct sources find_sources(struct dc_view *view, const json_t *claim)
{
    struct sources found = {0};

    add_sources(view, claim, false, &found);
    if (!found.best)
        add_sources(view, claim, true, &found);
    return found;
}

const json_t *dc_cache_find_source(struct dc_view *view, const json_t *claim)
{
    return dc_cache_is_published(claim, view->config->volumes_ns)
               ? dc_cache_find_publisher(view, claim)
               : find_sources(view, claim).best;
}

static void add_origin_key(const json_t *snapshot, struct dc_keys *ret)
{
    if (!dc_json_is_deleting(snapshot))
        dc_keys_add(ret, dc_namespace(snapshot),
                    dc_json_annotation(snapshot, DC_ANNOTATION_ORIGIN));
}

static bool is_being_cloned(struct dc_view *view, const json_t *claim)
{
    static const struct dc_index by_origin = {DC_KUBE_SNAPSHOT, add_origin_key};
    const char *ns = view->config->volumes_ns;
    const json_t *snapshots = dc_view_find(view, &by_origin, ns, dc_uid(claim)), *snapshot;
    int64_t created_ms;
    size_t i;

    json_array_foreach (snapshots, i, snapshot)
        if (!dc_json_bool(snapshot, "status.readyToUse") &&
            dc_clock_parse(dc_json_text_or_empty(snapshot, "metadata.creationTimestamp"),
                           &created_ms) &&
            view->wall_ms - created_ms < SNAPSHOT_MS)
            return true;
    return json_array_size(
               dc_view_labelled(view, DC_KUBE_PVC, ns, DC_LABEL_CACHED_IN, dc_name(claim))) > 0;
}

/*
 * Round the size up to whole GiB, as many drivers do. That also makes the byte limit bound the
 * number of volumes.
 */
static uint64_t get_counted_size(const json_t *claim)
{
    uint64_t bytes = DC_MIN(dc_cache_requested_bytes(claim), UINT64_MAX - DC_GIB);

    return (bytes + DC_GIB - 1) / DC_GIB * DC_GIB;
}

/*
 * Until a cached PVC is bound, it needs the exact source that it references. Afterwards, any
 * source with the same spec keeps it.
 */
static bool has_matching_source(const struct dc_view *view, const json_t *claim,
                                const struct sources *sources)
{
    if (view->config->release)
        return false;
    return dc_json_str(claim, "spec.volumeName") ? sources->best != NULL : sources->named;
}

static bool has_outdated_clone_source(struct dc_view *view, const json_t *claim,
                                      const json_t *clone)
{
    char version[DC_CACHE_HASH_SIZE];

    return clone && has_clone_source(claim) &&
           !(dc_cache_hash_clone_source(view, clone, version) &&
             dc_cache_label_is(claim, DC_LABEL_CACHE_VERSION, version));
}

static struct dc_cache_item observe_item(struct dc_view *view, const json_t *claim)
{
    const char *dash = strrchr(dc_name(claim), '-');
    const json_t *volume;
    enum dc_cache_content content = dc_cache_content_of(view, claim, &volume);
    bool spare = dc_cache_role_of(claim, view->config->volumes_ns) == DC_CACHE_SPARE;
    bool copy = dc_json_label(claim, DC_LABEL_COPY_OF) != NULL;
    int64_t made_ms = view->wall_ms;
    uint64_t number = 0;

    (void)dc_clock_parse(dc_json_text_or_empty(claim, "metadata.creationTimestamp"), &made_ms);
    if (spare && dash)
        (void)dc_parse_u64(dash + 1, &number);
    return (struct dc_cache_item){
        .ns = get_label(claim, DC_LABEL_CLAIM_NS),
        .source = get_label(claim, DC_LABEL_CACHE_SOURCE),
        .version = get_label(claim, DC_LABEL_CACHE_VERSION),
        .bytes = get_counted_size(claim),
        .created_ms = made_ms,
        .seen_ms = dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_SEEN),
        .used_ms = dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_USED),
        .number = (unsigned)number,
        .spare_refused_ms = dc_json_int(dc_cache_get_refusal(view, dc_name(claim)), "at"),
        .spare = spare,
        .copy = copy,
        .admitted = dc_json_annotation(claim, DC_ANNOTATION_CACHE_ADMITTED) != NULL,
        .filled = content == DC_CONTENT_FILLED,
        .deleting = dc_json_is_deleting(claim),
        .lost = content == DC_CONTENT_GONE,
        .given_up = dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON) != NULL,
        .changed = dc_cache_is_outdated(claim),
        .displaced = dc_cache_is_evicted(claim),
    };
}

static void observe_users(struct dc_view *view, const json_t *claim, struct dc_cache_item *item)
{
    item->busy = !view->config->release && (item->spare ? dc_spare_is_reserved(view, claim)
                                                        : is_being_cloned(view, claim));
    if (dc_cache_is_published(claim, view->config->volumes_ns)) {
        dc_cache_observe_version(view, claim, item);
        return;
    }
    const struct sources sources = find_sources(view, claim);

    item->spares = item->spare || item->copy ? 0 : (unsigned)count_spares(sources.best, claim);
    item->spares_ns = dc_namespace(sources.best);
    /* Replace a spare that failed with one namespace's credentials if another's can be used. */
    item->unwanted = !has_matching_source(view, claim, &sources) ||
                     (item->spare && item->given_up && !item->changed &&
                      strcmp(item->ns, item->spares_ns) != 0);
    item->replaced = has_outdated_clone_source(view, claim, sources.best);
}

/* Find an item by binary search. The view has sorted the PVCs by name. */
static const struct dc_cache_item *find_item(const struct dc_cache_observation *s,
                                             const char *name)
{
    for (size_t low = 0, high = s->n; name && low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(name, dc_name(json_array_get(s->claims, middle)));

        if (order == 0)
            return &s->items[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

void dc_cache_observe(struct dc_view *view, const char *source,
                      struct dc_cache_observation *ret)
{
    const json_t *labelled = dc_cache_list_pvcs(view, source);
    json_t *claims = json_array(), *claim;
    size_t i;

    *ret = (struct dc_cache_observation){.claims = dc_view_hold(view, claims)};
    json_array_foreach (labelled, i, claim)
        if (dc_cache_role_of(claim, view->config->volumes_ns) != DC_CACHE_USER)
            (void)json_array_append(claims, claim);
    ret->items = dc_xcalloc(json_array_size(claims), sizeof *ret->items);
    ret->n = json_array_size(claims);
    json_array_foreach (claims, i, claim) {
        ret->items[i] = observe_item(view, claim);
        if (!source)
            observe_users(view, claim, &ret->items[i]);
        ret->items[i].parent = find_item(ret, dc_cache_parent_of(claim));
    }
}

void dc_cache_observation_done(struct dc_cache_observation *s)
{
    free(s->items);
}
