// SPDX-License-Identifier: Apache-2.0
/* cache/versions.c - caches a DataSource's new version before any PVC asks for it. */
#include "cache/versions.h"

#include <string.h>

#include "base/num.h"
#include "kube/patch.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/cache_annotations.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/clone_origin.h"

/* A cached volume gets a successor only if a user's PVC has needed it within this time. */
#define WANTED_MS (7 * 86400000LL)

/* --- What a DataSource publishes --- */

struct version {
    const json_t *clone; /* NULL if the version does not exist, or cannot be cached now. */
    struct dc_cache_key key;
};

struct publication {
    struct version current, next;
    bool asks_for_cache;
};

static struct version observe_version(struct dc_view *view, const json_t *datasource,
                                      const struct dc_ds_ref *origin)
{
    struct version v = {.clone = dc_build_publishers_clone(
                            view, dc_name(datasource), dc_make_clone_target(datasource, origin),
                            dc_make_cache_spec(datasource))};

    if (!dc_cache_hash_source(v.clone, false, v.key.source) ||
        !dc_cache_hash_clone_source(view, v.clone, v.key.version))
        return (struct version){0};
    return v;
}

static struct publication observe_publication(struct dc_view *view, const json_t *datasource)
{
    struct dc_ds_observation seen;
    struct dc_ds_plan plan;

    if (!datasource || dc_json_is_deleting(datasource) || view->config->release)
        return (struct publication){0};
    const struct dc_ds_ref next = dc_ds_read_next(datasource);

    dc_ds_observe(view, datasource, &seen);
    dc_ds_plan_next(&seen.observed, &plan);
    return (struct publication){observe_version(view, datasource, &plan.origin),
                                observe_version(view, datasource, &next),
                                dc_asks_for_cache(datasource)};
}

static const struct version *get_newest(const struct publication *p)
{
    return p->next.clone ? &p->next : &p->current;
}

static bool holds_version(const json_t *claim, const struct version *v)
{
    return v->clone && dc_cache_label_is(claim, DC_LABEL_CACHE_VERSION, v->key.version);
}

const json_t *dc_cache_find_publisher(struct dc_view *view, const json_t *claim)
{
    return dc_view_by_uid(
        view, DC_KUBE_DATASOURCE,
        dc_json_str(dc_cache_get_published_source(view, claim), "spec.target.dataSourceUID"));
}

/* --- Cached volumes for a new version --- */

struct new_volume {
    const json_t *model; /* The PVC whose settings it gets. */
    uint64_t request_bytes, bytes;
    int64_t wanted_ms;
    struct dc_cache_key key;
    char name[DC_CACHE_NAME_SIZE];
};

static struct dc_copied_keys get_copied_keys(const struct dc_view *view)
{
    return (struct dc_copied_keys){&view->config->copy_labels, &view->config->copy_annotations};
}

/* Completes `volume`, and returns whether it has yet to be created. */
static bool is_missing(struct dc_view *view, const struct version *v, struct new_volume *volume)
{
    const struct dc_copied_keys copied = get_copied_keys(view);
    const json_t *class =
        dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, dc_claim_class_name(view, volume->model));

    volume->key = v->key;
    volume->bytes = dc_cache_choose_bytes(view, v->clone, volume->model, volume->request_bytes);
    return class &&
           dc_cache_hash_pvc_settings(volume->model, class, &copied, volume->key.shape) &&
           dc_cache_name_pvc(&volume->key, volume->bytes, volume->name) &&
           !dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns, volume->name) &&
           !dc_cache_get_refusal(view, volume->name);
}

static bool is_wanted_lately(const struct dc_view *view, const json_t *claim)
{
    return dc_cache_role_of(claim, view->config->volumes_ns) == DC_CACHE_VOLUME &&
           !dc_cache_parent_of(claim) && !dc_json_is_deleting(claim) &&
           !dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON) &&
           view->wall_ms - dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_WANTED) <
               WANTED_MS;
}

static bool lacks_successor(struct dc_view *view, const json_t *claim, const struct version *v,
                            struct new_volume *ret)
{
    *ret = (struct new_volume){.model = claim,
                               .wanted_ms =
                                   dc_cache_read_timestamp(claim, DC_ANNOTATION_CACHE_WANTED)};
    return v->clone && !holds_version(claim, v) && is_wanted_lately(view, claim) &&
           dc_parse_u64(dc_json_annotation_or_empty(claim, DC_ANNOTATION_CACHE_REQUEST),
                        &ret->request_bytes) &&
           is_missing(view, v, ret);
}

/* A StorageClass that has a front class can be populated only through that. */
static const json_t *use_front_class(struct dc_view *view, const json_t *claim)
{
    const json_t *class = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL,
                                      dc_json_str(claim, "spec.storageClassName"));
    char name[DC_CLASS_NAME_SIZE];

    if (!class || !dc_class_needs_front(view, class))
        return claim;
    json_t *copy = json_deep_copy(claim);

    (void)dc_json_put(json_object_get(copy, "spec"), "storageClassName",
                      json_string(dc_front_name(dc_name(class), name)));
    return dc_view_hold(view, copy);
}

/* The model is the version's own PVC, or the PVC that its snapshot was taken of. */
static bool lacks_first_volume(struct dc_view *view, const struct version *v,
                               struct new_volume *ret)
{
    const struct dc_kube_ref ref = dc_get_clone_origin(json_object_get(v->clone, "spec"), "");
    const json_t *model = dc_view_get(view, ref.kind, ref.ns, ref.name);

    if (ref.kind == DC_KUBE_SNAPSHOT)
        model = dc_view_get(view, DC_KUBE_PVC, ref.ns,
                            dc_json_str(model, "spec.source.persistentVolumeClaimName"));
    if (!model)
        return false;
    *ret = (struct new_volume){.model = use_front_class(view, model),
                               .request_bytes = dc_cache_requested_bytes(model)};
    return is_missing(view, v, ret);
}

static bool find_missing_volume(struct dc_view *view, const struct publication *p,
                                struct new_volume *ret)
{
    const struct version *newest = get_newest(p);
    const json_t *claims = dc_cache_list_pvcs(view, newest->key.source), *claim;
    bool has_users = false;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (lacks_successor(view, claim, newest, ret))
            return true;
        has_users = has_users || is_wanted_lately(view, claim);
    }
    return !has_users && dc_json_int(p->next.clone, "spec.cache.spares") > 0 &&
           lacks_first_volume(view, &p->next, ret);
}

static void create_volume(struct dc_view *view, const struct version *v,
                          const struct new_volume *volume, struct dc_outcome *out)
{
    const struct dc_copied_keys copied = get_copied_keys(view);
    const struct dc_cache_pvc_spec spec = {
        .claim = volume->model,
        .source = v->clone,
        .bytes = volume->bytes,
        .request_bytes = volume->request_bytes,
        .wanted_ms = volume->wanted_ms,
        .key = &volume->key,
        .copied = &copied,
        .node = "",
        .seen_ms = view->wall_ms,
    };

    dc_cache_create_pvc(view, &spec, out);
}

/* Our finalizer stays on a cache PVC until it is ready for use. */
static bool is_being_populated(struct dc_view *view, const struct version *v)
{
    const json_t *claims = dc_cache_list_pvcs(view, v->key.source), *claim;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (holds_version(claim, v) && !dc_json_is_deleting(claim) &&
            !dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON) &&
            (!dc_json_str(claim, "spec.volumeName") ||
             dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER)))
            return true;
    return false;
}

/* --- For the reconciler --- */

void dc_cache_observe_version(struct dc_view *view, const json_t *claim,
                              struct dc_cache_item *item)
{
    const struct publication p =
        observe_publication(view, dc_cache_find_publisher(view, claim));
    const bool is_offered = holds_version(claim, &p.current) || holds_version(claim, &p.next);
    struct new_volume successor;

    item->is_published = true;
    item->spares_ns = item->ns;
    if (is_offered && !item->spare && !item->copy)
        item->spares = (unsigned)dc_json_int(get_newest(&p)->clone, "spec.cache.spares");
    /* An old volume is the only record of what its successor should look like. */
    const bool awaits_successor =
        get_newest(&p)->clone
            ? lacks_successor(view, claim, get_newest(&p), &successor)
            : p.asks_for_cache && item->filled && is_wanted_lately(view, claim);

    item->unwanted = !is_offered && !awaits_successor;
    /* The controller starts before it has listed the DataSources. */
    if (!view->config->release && dc_view_has_kind(view, DC_KUBE_DATASOURCE) &&
        !dc_caches_are_synced(view->caches, DC_KUBE_DATASOURCE))
        item->busy = true;
}

static void add_cached_key(const json_t *datasource, struct dc_keys *ret)
{
    if (dc_asks_for_cache(datasource))
        dc_keys_add(ret, NULL, "cached");
}

bool dc_cache_prepare_versions(struct dc_view *view, json_t *prepared,
                               char ret_name[DC_CACHE_NAME_SIZE], struct dc_outcome *out)
{
    static const struct dc_index cached = {DC_KUBE_DATASOURCE, add_cached_key};
    const json_t *datasources = dc_view_find(view, &cached, NULL, "cached"), *datasource;
    struct new_volume volume;
    size_t i;

    json_array_foreach (datasources, i, datasource) {
        const struct publication p = observe_publication(view, datasource);

        if (get_newest(&p)->clone && find_missing_volume(view, &p, &volume)) {
            create_volume(view, get_newest(&p), &volume, out);
            memcpy(ret_name, volume.name, sizeof volume.name);
            return true;
        }
        if (p.next.clone && !is_being_populated(view, &p.next))
            (void)json_object_set(prepared, dc_uid(datasource),
                                  dc_json_at(datasource, "status.next.source"));
    }
    return false;
}
