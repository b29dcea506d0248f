// SPDX-License-Identifier: Apache-2.0
/*
 * cache/status.c - reports in an Import's status what is cached for it, or why nothing is. The
 * fields are defined in deploy/crds/imports.yaml. Answers queries about DataSources likewise.
 */
#include "cache/status.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "cache/observe.h"
#include "plan/plan.h"
#include "runtime/condition.h"
#include "runtime/process/runtime.h"
#include "runtime/query_names.h"
#include "runtime/storage/cache_annotations.h"
#include "runtime/storage/data_sources.h"
#include "shared/volumes/cache_pvc.h"
#include "shared/volumes/clone_origin.h"

struct cache_summary {
    json_int_t volumes, spares;
    uint64_t bytes;
    int64_t used_ms;
    bool fills;
    const json_t *given_up;    /* A cached PVC that failed or was refused, or NULL. */
    const char *spare_failure; /* Why a spare could not be created, or NULL. */
};

static struct cache_summary summarize_cache(const struct dc_view *view,
                                            const struct dc_cache_observation *s)
{
    struct cache_summary sum = {0};

    for (size_t i = 0; i < s->n; i++) {
        const struct dc_cache_item *item = &s->items[i];
        const json_t *claim = json_array_get(s->claims, i);

        if (item->deleting || item->lost || item->changed)
            continue;
        sum.bytes += item->admitted ? item->bytes : 0;
        if (item->copy) /* Local copies are optional, and do not affect the state. */
            continue;
        if (item->spare_refused_ms > 0)
            sum.spare_failure =
                dc_json_str(dc_cache_get_refusal(view, dc_name(claim)), "message");
        if (item->given_up && item->spare) {
            sum.spare_failure = dc_json_annotation(claim, DC_ANNOTATION_CACHE_MESSAGE);
        } else if (item->given_up) {
            sum.given_up = claim;
        } else if (item->spare) {
            sum.spares += item->filled;
        } else if (item->filled) {
            sum.volumes++;
            sum.used_ms = DC_MAX(sum.used_ms, item->used_ms);
        } else {
            sum.fills = true;
        }
    }
    return sum;
}

static bool lacks_version(const json_t *import)
{
    const json_t *probed = dc_json_condition(import, "Probed");

    return dc_json_text_is(probed, "status", "True") &&
           dc_describes_generation(probed, import) && !dc_json_bool(import, "status.cacheable");
}

static json_t *build_state_fields(const char *state, const char *message)
{
    return json_pack("{ss ss}", "state", state, "message", message);
}

static json_t *describe_cache_state(const json_t *import, const struct cache_summary *sum)
{
    if (dc_json_at(import, "spec.blank"))
        return build_state_fields("NotCached", "a blank volume has nothing to cache");
    if (dc_json_at(import, "spec.decryption"))
        return build_state_fields("NotCached", DC_PLAN_ENCRYPTED);
    if (lacks_version(import))
        return build_state_fields("NotCached", DC_PLAN_NO_VERSION);
    if (sum->given_up)
        return build_state_fields(
            dc_json_annotation(sum->given_up, DC_ANNOTATION_CACHE_ADMITTED) ? "Failed" : "Full",
            dc_json_annotation(sum->given_up, DC_ANNOTATION_CACHE_MESSAGE));
    if (sum->fills)
        return build_state_fields(
            "Filling", "a cached volume is being populated, and PVCs are waiting for it");
    if (sum->volumes == 0)
        return build_state_fields("Empty",
                                  "the cache is populated when the next PVC is created");
    if (sum->spare_failure)
        return json_pack("{ss ss+}", "state", "Ready", "message",
                         "a spare volume could not be created; retrying after this error: ",
                         sum->spare_failure);
    return build_state_fields(
        "Ready",
        sum->spares < sum->volumes * dc_json_int(import, "spec.cache.spares")
            ? "PVCs are cloned from the cache; more spares are created as its limits allow"
            : "PVCs are cloned from the cache");
}

static json_t *build_cache_status(const json_t *import, const struct cache_summary *sum)
{
    json_t *cache = describe_cache_state(import, sum);
    char used[DC_RFC3339_SIZE];

    dc_clock_rfc3339(sum->used_ms, false, used);
    (void)json_object_update_new(
        cache, json_pack("{sI sI sI ss*}", "volumes", sum->volumes, "spares", sum->spares,
                         "bytes", (json_int_t)DC_MIN(sum->bytes, (uint64_t)INT64_MAX),
                         "lastUsed", sum->used_ms > 0 ? used : NULL));
    return cache;
}

static void warn_owner(const json_t *cache, struct dc_outcome *out)
{
    if (dc_json_text_is(cache, "state", "NotCached") ||
        dc_json_text_is(cache, "state", "Full") || dc_json_text_is(cache, "state", "Failed"))
        dc_add_event(out, DC_KUBE_WARNING, "NotCached", "%s",
                     dc_json_text_or_empty(cache, "message"));
}

static void reconcile_import(struct dc_view *view, const json_t *import, void *state,
                             struct dc_outcome *out)
{
    DC_AUTO(dc_cache_observation_done) struct dc_cache_observation s = {0};
    const json_t *before = json_object_get(import, "status");
    dc_autojson json_t *status = before ? json_deep_copy(before) : json_object();
    char source[DC_CACHE_HASH_SIZE];

    (void)state;
    out->finished = true;
    if (!dc_json_at(import, "spec.cache")) {
        (void)json_object_del(status, "cache");
        dc_set_status(out, dc_steal(status));
        return;
    }
    bool shared = dc_cache_is_shared(import, &dc_cache_limits_of(view)->shared);
    if (!dc_cache_hash_source(import, shared, source)) {
        dc_set_status(out, NULL);
        return;
    }
    dc_cache_observe(view, source, &s);
    const struct cache_summary sum = summarize_cache(view, &s);

    dc_view_subscribe(view, DC_CACHE_REFUSALS);
    if (!dc_json_put(status, "cache", build_cache_status(import, &sum))) {
        dc_set_status(out, NULL);
        return;
    }
    warn_owner(json_object_get(status, "cache"), out);
    dc_set_status(out, dc_steal(status));
}

static bool select_import(const struct dc_runtime_config *config, const json_t *import)
{
    return !config->release && !dc_json_is_deleting(import) &&
           (dc_json_at(import, "spec.cache") || dc_json_at(import, "status.cache"));
}

const struct dc_reconciler dc_cache_status_reconciler = {
    .kind = DC_KUBE_IMPORT,
    .selects = select_import,
    .log_key = "import",
    .reconcile = reconcile_import,
};

/* --- DataSources --- */

/* Covers all versions that are cached, also while the DataSource itself has none. */
static json_t *describe_published_cache(struct dc_view *view, const json_t *datasource)
{
    const json_t *clone =
        dc_build_publishers_clone(view, dc_name(datasource),
                                  json_pack("{ss ss}", "namespace", dc_namespace(datasource),
                                            "dataSourceUID", dc_uid(datasource)),
                                  dc_make_cache_spec(datasource));
    DC_AUTO(dc_cache_observation_done) struct dc_cache_observation s = {0};
    char source[DC_CACHE_HASH_SIZE];

    if (!dc_cache_hash_source(clone, false, source))
        return NULL;
    dc_cache_observe(view, source, &s);
    const struct cache_summary sum = summarize_cache(view, &s);
    json_t *cache = build_cache_status(clone, &sum);
    struct dc_ds_observation seen;
    struct dc_ds_plan plan;

    /* Clones wait for a missing version, even if it is still cached. */
    dc_ds_observe(view, datasource, &seen);
    dc_ds_plan_next(&seen.observed, &plan);
    if (!seen.observed.origin.exists && dc_json_text_is(cache, "state", "Ready"))
        (void)json_object_update_new(cache, build_state_fields("NotReady", plan.message));
    (void)dc_json_put(cache, "name", json_string(dc_name(datasource)));
    return cache;
}

static void answer_query(struct dc_view *view, const json_t *clone, void *state,
                         struct dc_outcome *out)
{
    const json_t *all = dc_view_in_namespace(view, DC_KUBE_DATASOURCE, dc_namespace(clone));
    const json_t *datasource;
    json_t *items = json_array();
    size_t i;

    (void)state;
    json_array_foreach (all, i, datasource)
        if (dc_asks_for_cache(datasource))
            (void)json_array_append_new(items, describe_published_cache(view, datasource));
    out->finished = true;
    dc_set_status(out, dc_make_query_status(DC_QUERY_CACHES, items));
}

static bool select_query(const struct dc_runtime_config *config, const json_t *clone)
{
    return !config->release && dc_is_open_query(clone, DC_QUERY_CACHES);
}

const struct dc_reconciler dc_cache_query_reconciler = {
    .kind = DC_KUBE_CLONE,
    .selects = select_query,
    .log_key = "clone",
    .reconcile = answer_query,
};
