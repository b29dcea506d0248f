// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/cache_pvc.c - names, finds, creates and annotates the PVCs of the image cache.
 */
#include "shared/volumes/cache_pvc.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/volume/claim_size.h"
#include "plan/plan.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/views.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/source_spec.h"
#include "shared/source_spec/token_services.h"
#include "shared/volumes/clone_origin.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/quantity.h"
#include "shared/volumes/unreachable_volumes.h"
#include "shared/volumes/unwritten_periods.h"

bool dc_cache_label_is(const json_t *claim, const char *label, const char *value)
{
    const char *has = dc_json_label(claim, label);

    return has && value && strcmp(has, value) == 0;
}

enum dc_cache_role dc_cache_role_of(const json_t *claim, const char *volumes_ns)
{
    if (strcmp(dc_namespace(claim), volumes_ns) != 0 ||
        !dc_cache_label_is(claim, DC_LABEL_MANAGED_BY, DC_CONTROLLER) ||
        !dc_json_label(claim, DC_LABEL_CLAIM_NS))
        return DC_CACHE_USER;
    if (dc_cache_label_is(claim, DC_LABEL_CACHE, "volume"))
        return DC_CACHE_VOLUME;
    return dc_cache_label_is(claim, DC_LABEL_CACHE, "spare") ? DC_CACHE_SPARE : DC_CACHE_USER;
}

const char *dc_cache_parent_of(const json_t *claim)
{
    const char *name = dc_json_label(claim, DC_LABEL_SPARE_OF);

    return name ? name : dc_json_label(claim, DC_LABEL_COPY_OF);
}

const char *dc_source_namespace(const json_t *claim, const char *volumes_ns)
{
    return dc_cache_role_of(claim, volumes_ns) == DC_CACHE_USER
               ? dc_namespace(claim)
               : dc_json_label(claim, DC_LABEL_CLAIM_NS);
}

bool dc_cache_is_published(const json_t *claim, const char *volumes_ns)
{
    return dc_cache_role_of(claim, volumes_ns) != DC_CACHE_USER &&
           dc_json_annotation(claim, DC_ANNOTATION_CACHE_TARGET);
}

const json_t *dc_cache_get_published_source(struct dc_view *view, const json_t *claim)
{
    const char *target = dc_json_annotation_or_empty(claim, DC_ANNOTATION_CACHE_TARGET);

    return dc_build_publishers_clone(view, dc_claim_source_name(claim),
                                     json_loads(target, 0, NULL), json_object());
}

/* --- Cache keys --- */

static bool hash_json(json_t *stolen, char ret[DC_CACHE_HASH_SIZE])
{
    dc_autojson json_t *value = stolen;
    dc_autofree char *text = value ? json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS) : NULL;
    char hex[DC_SHA256_HEX];
    struct dc_err ignored = {0};

    if (!text || dc_sha256_hex(text, strlen(text), hex, &ignored) != 0)
        return false;
    (void)snprintf(ret, DC_CACHE_HASH_SIZE, "%.*s", DC_CACHE_HASH_SIZE - 1, hex);
    return true;
}

/*
 * Returns whether the source's credentials might list files that they cannot read, as buckets
 * and model hubs allow. A probe would not notice, because it reads only one file. In a
 * registry, one permission covers both manifest and layers.
 */
static bool may_list_without_reading(const json_t *source)
{
    return dc_source_account(source) || (dc_import_has_trait(source, DC_IMPORT_FILE_TREE) &&
                                         !dc_import_has_trait(source, DC_IMPORT_IMAGE) &&
                                         dc_json_at(dc_import_source(source), "secretRef"));
}

static bool may_have_unreadable_files(const json_t *spec)
{
    const json_t *directory;
    size_t i;

    json_array_foreach (json_object_get(spec, "folders"), i, directory)
        if (may_list_without_reading(directory))
            return true;
    return dc_json_text_is(spec, "contentType", "files") && may_list_without_reading(spec);
}

/*
 * Imports with secret headers never share a cache, because a header can select a different file
 * at the same URL.
 */
bool dc_cache_is_shared(const json_t *source, const struct dc_opt_list *namespaces)
{
    if (!dc_json_text_is(source, "kind", "Import") ||
        may_have_unreadable_files(json_object_get(source, "spec")) ||
        dc_source_references_service(json_object_get(source, "spec")) ||
        json_array_size(dc_json_at(source, "spec.http.secretExtraHeaders")) > 0)
        return false;
    for (size_t i = 0; namespaces && i < namespaces->n; i++)
        if (strcmp(namespaces->item[i], "*") == 0 ||
            strcmp(namespaces->item[i], dc_namespace(source)) == 0)
            return true;
    return false;
}

/* A shared cache ignores the names of Secrets, which differ between namespaces. */
bool dc_cache_hash_source(const json_t *source, bool shared, char ret[DC_CACHE_HASH_SIZE])
{
    if (!dc_json_at(source, "spec.cache"))
        return false;
    if (dc_json_at(source, "spec.target"))
        return hash_json(
            json_pack("[s]", dc_json_text_or_empty(source, "spec.target.dataSourceUID")), ret);
    json_t *spec = json_deep_copy(json_object_get(source, "spec")), *member;
    const char *key;

    (void)json_object_del(spec, "cache");
    /* Releases up to 0.6.0 cached such files as world-readable. */
    if (dc_import_keeps_image_modes(spec))
        dc_json_put(spec, "keepsImageModes", json_true());
    json_object_foreach (spec, key, member)
        if (shared && json_object_get(member, "secretRef"))
            (void)json_object_set_new(member, "secretRef", json_true());
    return hash_json(json_pack("[so]", shared ? "" : dc_namespace(source), spec), ret);
}

bool dc_cache_hash_clone_source(struct dc_view *view, const json_t *clone,
                                char ret[DC_CACHE_HASH_SIZE])
{
    const struct dc_kube_ref ref =
        dc_get_clone_origin(json_object_get(clone, "spec"), dc_namespace(clone));
    const bool snapshot = ref.kind == DC_KUBE_SNAPSHOT;
    const json_t *origin =
        ref.kind == DC_KUBE_DATASOURCE ? NULL : dc_view_get(view, ref.kind, ref.ns, ref.name);

    if (!origin || dc_json_is_deleting(origin))
        return false;
    bool is_at_rest = snapshot ? dc_json_bool(origin, "status.readyToUse")
                               : dc_observe_claim_data(view, origin) == DC_DATA_PRESENT &&
                                     !dc_pod_writing_claim(view, ref.ns, ref.name);
    if (!is_at_rest)
        return false;
    const char *period = snapshot ? "" : dc_get_unwritten_period(view, origin);

    return dc_cache_hash_version(dc_uid(origin), period, "", ret);
}

bool dc_cache_hash_version(const char *version, const char *digest, const char *architecture,
                           char ret[DC_CACHE_HASH_SIZE])
{
    /* An ETag need not be UTF-8. */
    return hash_json(json_pack("[oos*]", json_string_nocheck(version),
                               json_string_nocheck(digest),
                               architecture[0] ? architecture : NULL),
                     ret);
}

static void copy_members(json_t *to, const json_t *from, const struct dc_opt_list *keys)
{
    for (size_t i = 0; keys && i < keys->n; i++)
        dc_copy_member(to, from, keys->item[i]);
}

/*
 * Builds a PVC with only those settings of `claim` that affect the populated volume, except for
 * the size.
 */
static json_t *copy_pvc_settings(const json_t *claim, const struct dc_copied_keys *copied)
{
    static const struct dc_opt_list fields = {
        .item = {"storageClassName", "volumeMode", "accessModes", "volumeAttributesClassName"},
        .n = 4};
    const json_t *annotations = dc_json_at(claim, "metadata.annotations");
    json_t *shape =
        json_pack("{ss ss s{s{} s{}} s{}}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                  "metadata", "labels", "annotations", "spec");
    json_t *kept = dc_json_at(shape, "metadata.annotations");

    copy_members(json_object_get(shape, "spec"), json_object_get(claim, "spec"), &fields);
    copy_members(dc_json_at(shape, "metadata.labels"), dc_json_at(claim, "metadata.labels"),
                 copied->labels);
    copy_members(kept, annotations, copied->annotations);
    dc_copy_member(kept, annotations, DC_ANNOTATION_DISK_SIZE);
    dc_copy_member(kept, annotations, DC_ANNOTATION_VOLUME_TYPE);
    return shape;
}

/* A path template in the StorageClass can give each value its own directory. */
static void copy_keys_of_class(json_t *shape, const json_t *claim, const json_t *class,
                               const char *where)
{
    json_t *value;
    const char *key;

    json_object_foreach (json_object_get(json_object_get(claim, "metadata"), where), key, value)
        if (dc_is_key_copied_for_class(class, where, key))
            (void)json_object_set(json_object_get(json_object_get(shape, "metadata"), where),
                                  key, value);
}

/* StorageClass parameters are immutable, so hashing the UID covers them. */
bool dc_cache_hash_pvc_settings(const json_t *claim, const json_t *class,
                                const struct dc_copied_keys *copied,
                                char ret[DC_CACHE_HASH_SIZE])
{
    json_t *shape = copy_pvc_settings(claim, copied);

    copy_keys_of_class(shape, claim, class, "labels");
    copy_keys_of_class(shape, claim, class, "annotations");
    return hash_json(json_pack("[so]", dc_uid(class), shape), ret);
}

/*
 * Larger PVCs get no spares, so that one team cannot fill the publisher's share of the cache.
 */
#define SPARE_SIZE_FACTOR 4u

struct version_size {
    uint64_t bytes;   /* 0 if it is unknown. */
    const char *mode; /* NULL if it is unknown. */
};

/* A snapshot's size that is not round may be the space that it uses, not that of its volume. */
static struct version_size measure_version(struct dc_view *view, const json_t *target)
{
    const struct dc_kube_ref ref = dc_read_clone_ref(target, "");
    const json_t *origin = dc_view_get(view, ref.kind, ref.ns, ref.name);

    if (ref.kind == DC_KUBE_PVC) {
        const json_t *volume =
            dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(origin, "spec.volumeName"));

        return (struct version_size){dc_json_quantity(volume, "spec.capacity.storage"),
                                     dc_json_str(volume, "spec.volumeMode")};
    }
    const uint64_t bytes = dc_json_quantity(origin, "status.restoreSize");
    const json_t *content =
        dc_view_get(view, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(origin, "status.boundVolumeSnapshotContentName"));

    return (struct version_size){bytes % DC_MIB == 0 ? bytes : 0,
                                 dc_json_str(content, "spec.sourceVolumeMode")};
}

uint64_t dc_cache_choose_bytes(struct dc_view *view, const json_t *source, const json_t *claim,
                               uint64_t request)
{
    const json_t *target = dc_json_at(source, "spec.target");

    if (!target)
        return request;
    const struct version_size size = measure_version(view, target);
    const bool to_block = dc_json_text_is(claim, "spec.volumeMode", "Block");
    const bool from_block = size.mode ? strcmp(size.mode, "Block") == 0 : to_block;

    if (size.bytes == 0 || (to_block && !from_block))
        return request;
    if (from_block && !to_block)
        return DC_MAX(request, dc_claim_needed_bytes(size.bytes, false));
    const bool gets_spares = dc_json_int(source, "spec.cache.spares") > 0 &&
                             request <= DC_MAX(size.bytes, DC_GIB) * SPARE_SIZE_FACTOR;

    return gets_spares ? DC_MAX(request, size.bytes) : size.bytes;
}

/* --- Inspecting cache PVCs --- */

const json_t *dc_cache_list_pvcs(struct dc_view *view, const char *source)
{
    return dc_view_labelled(view, DC_KUBE_PVC, view->config->volumes_ns, DC_LABEL_CACHE_SOURCE,
                            source);
}

int64_t dc_cache_read_timestamp(const json_t *claim, const char *annotation)
{
    const char *text = dc_json_annotation(claim, annotation);
    uint64_t ms;

    return text && dc_parse_u64(text, &ms) && ms <= INT64_MAX ? (int64_t)ms : 0;
}

uint64_t dc_cache_requested_bytes(const json_t *claim)
{
    return dc_json_quantity(claim, "spec.resources.requests.storage");
}

bool dc_cache_is_outdated(const json_t *claim)
{
    const char *reason = dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON);

    return reason && strcmp(reason, dc_err_reason(DC_CHANGED)) == 0;
}

bool dc_cache_is_evicted(const json_t *claim)
{
    const char *reason = dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON);

    return reason && strcmp(reason, DC_PLAN_NO_ROOM) == 0;
}

/*
 * If the source is at least as old as the cache PVC, its namespace cannot have been recreated
 * since.
 */
enum dc_cache_owner dc_cache_owner_of(struct dc_view *view, const json_t *claim,
                                      const json_t *source)
{
    if (dc_json_compare_creation(source, claim) <= 0)
        return DC_OWNER_SAME;
    const json_t *ns = dc_view_get(view, DC_KUBE_NAMESPACE, NULL, dc_namespace(source));
    if (!ns)
        return DC_OWNER_UNKNOWN;
    return dc_json_compare_creation(ns, claim) > 0 ? DC_OWNER_EARLIER : DC_OWNER_SAME;
}

/*
 * The PV watch may lag behind the PVC watch. A PV that still references a PVC in the volumes
 * namespace is therefore pending rather than lost.
 */
enum dc_cache_content dc_cache_content_of(struct dc_view *view, const json_t *claim,
                                          const json_t **ret_volume)
{
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

    *ret_volume = volume;
    /* Decant 0.4 could cache a PV that mounts a snapshot in place, which users must not get. */
    if (dc_json_text_is(claim, "status.phase", "Lost") || dc_json_is_deleting(volume) ||
        dc_is_view(volume) || dc_count_failure_events(view, claim, DC_VOLUME_ABNORMAL) > 0)
        return DC_CONTENT_GONE;
    if (!volume || !dc_json_text_is(claim, "status.phase", "Bound"))
        return DC_CONTENT_AWAITED;
    if (!dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(claim)))
        return dc_json_text_is(volume, "spec.claimRef.namespace", dc_namespace(claim))
                   ? DC_CONTENT_AWAITED
                   : DC_CONTENT_GONE;
    return dc_volume_is_filled(volume) && !dc_volume_is_lost_with_node(view, volume) &&
                   !dc_pod_writing_claim(view, dc_namespace(claim), dc_name(claim))
               ? DC_CONTENT_FILLED
               : DC_CONTENT_GONE;
}

bool dc_spare_is_reserved(struct dc_view *view, const json_t *spare)
{
    return json_array_size(dc_view_labelled(view, DC_KUBE_PVC, view->config->volumes_ns,
                                            DC_LABEL_SPARE, dc_uid(spare))) > 0;
}

/* --- Creating and annotating cache PVCs --- */

static json_t *format_time(int64_t ms)
{
    return json_sprintf("%" PRId64, ms);
}

static bool add_members(json_t *object, const char *path, json_t *stolen)
{
    return json_object_update_new(dc_json_at(object, path), stolen) == 0;
}

static void add_topology(json_t *place, const json_t *term, const json_t *node)
{
    const json_t *expression;
    size_t i;

    json_array_foreach (json_object_get(term, "matchExpressions"), i, expression) {
        const char *key = dc_json_text_or_empty(expression, "key");

        dc_json_put(place, key, json_pack("s?", dc_json_label(node, key)));
    }
    if (json_array_size(json_object_get(term, "matchFields")) > 0)
        dc_json_put(place, "", json_string(dc_name(node)));
}

bool dc_cache_name_copy(const json_t *cached, const json_t *volume, const json_t *node,
                        char ret[DC_CACHE_NAME_SIZE])
{
    const json_t *terms = dc_json_at(volume, "spec.nodeAffinity.required.nodeSelectorTerms"),
                 *term;
    dc_autojson json_t *place = json_object();
    char hash[DC_CACHE_HASH_SIZE];
    size_t i;

    json_array_foreach (terms, i, term)
        add_topology(place, term, node);
    if (!hash_json(json_pack("[sO]", dc_name(cached), place), hash))
        return false;
    (void)snprintf(ret, DC_CACHE_NAME_SIZE, DC_CACHE_NAME_PREFIX "%s", hash);
    return true;
}

bool dc_cache_name_pvc(const struct dc_cache_key *key, uint64_t bytes,
                       char ret[DC_CACHE_NAME_SIZE])
{
    char hash[DC_CACHE_HASH_SIZE];

    if (!hash_json(
            json_pack("[sssI]", key->source, key->version, key->shape, (json_int_t)bytes),
            hash))
        return false;
    (void)snprintf(ret, DC_CACHE_NAME_SIZE, DC_CACHE_NAME_PREFIX "%s", hash);
    return true;
}

/* A DataSource's cache belongs to its own namespace, and outlives each team's Clone. */
static struct dc_kube_ref get_cache_owner(const json_t *source)
{
    return dc_json_at(source, "spec.target")
               ? dc_read_clone_ref(dc_json_at(source, "spec.source"), dc_namespace(source))
               : (struct dc_kube_ref){.ns = dc_namespace(source), .name = dc_name(source)};
}

static json_t *build_cache_pvc_spec(const struct dc_cache_pvc_spec *wish)
{
    json_t *source = json_pack("{ss ss ss}", "apiGroup", DC_KUBE_GROUP, "kind",
                               dc_json_text_or_empty(wish->source, "kind"), "name",
                               get_cache_owner(wish->source).name);

    return json_pack("{so so}", "resources",
                     dc_build_storage_request(dc_format_quantity(wish->bytes)), "dataSourceRef",
                     source);
}

static json_t *build_version_annotations(const struct dc_cache_pvc_spec *wish)
{
    const json_t *target = dc_json_at(wish->source, "spec.target");

    if (!target)
        return json_object();
    dc_autofree char *text = dc_json_text(target);

    return json_pack("{ss so so}", DC_ANNOTATION_CACHE_TARGET, text,
                     DC_ANNOTATION_CACHE_REQUEST, json_sprintf("%" PRIu64, wish->request_bytes),
                     DC_ANNOTATION_CACHE_WANTED, format_time(wish->wanted_ms));
}

void dc_cache_create_pvc(struct dc_view *view, const struct dc_cache_pvc_spec *wish,
                         struct dc_outcome *out)
{
    const struct dc_cache_key *key = wish->key;
    dc_autojson json_t *claim = copy_pvc_settings(wish->claim, wish->copied);
    char name[DC_CACHE_NAME_SIZE];
    bool made =
        dc_cache_name_pvc(key, wish->bytes, name) &&
        add_members(claim, "metadata",
                    json_pack("{ss ss}", "namespace", view->config->volumes_ns, "name",
                              wish->copy_of ? wish->copy_name : name)) &&
        add_members(claim, "metadata.labels",
                    json_pack("{ss ss ss ss ss ss ss ss*}", DC_LABEL_MANAGED_BY, DC_CONTROLLER,
                              DC_LABEL_NO_BACKUP, "true", DC_LABEL_CLAIM_NS,
                              get_cache_owner(wish->source).ns, DC_LABEL_CACHE, "volume",
                              DC_LABEL_CACHE_SOURCE, key->source, DC_LABEL_CACHE_VERSION,
                              key->version, DC_LABEL_CACHE_SHAPE, key->shape, DC_LABEL_COPY_OF,
                              wish->copy_of ? dc_name(wish->copy_of) : NULL)) &&
        add_members(claim, "metadata.annotations",
                    json_pack("{so ss ss*}", DC_ANNOTATION_CACHE_SEEN,
                              format_time(wish->seen_ms), DC_ANNOTATION_IMMEDIATE, "true",
                              DC_ANNOTATION_SELECTED_NODE,
                              wish->node[0] ? wish->node : NULL)) &&
        add_members(claim, "metadata.annotations", build_version_annotations(wish)) &&
        add_members(claim, "spec", build_cache_pvc_spec(wish));

    dc_create_claim(view, wish->claim, made ? dc_steal(claim) : NULL, out);
}

const char *dc_spare_name(const json_t *cached, unsigned number, char ret[DC_CACHE_NAME_SIZE])
{
    const char *dash = strchr(dc_name(cached), '-');

    (void)snprintf(ret, DC_CACHE_NAME_SIZE, DC_SPARE_NAME_PREFIX "%.*s-%u",
                   DC_CACHE_HASH_SIZE - 1, dash ? dash + 1 : "", number);
    return ret;
}

static bool is_binding_annotation(const char *key)
{
    static const char *const prefixes[] = {"pv.kubernetes.io/", "volume.kubernetes.io/",
                                           "volume.beta.kubernetes.io/"};

    for (size_t i = 0; i < DC_LEN(prefixes); i++)
        if (strncmp(key, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

/* Copies a cache PVC's annotations, except those about its own binding and usage. */
static json_t *copy_inherited_annotations(const json_t *cached)
{
    json_t *annotations = json_deep_copy(dc_json_at(cached, "metadata.annotations")), *value;
    const char *key;
    void *next;

    json_object_foreach_safe (annotations, next, key, value)
        if (is_binding_annotation(key) || strcmp(key, DC_ANNOTATION_CACHE_USED) == 0 ||
            strcmp(key, DC_ANNOTATION_ETCD_RESTORED) == 0)
            (void)json_object_del(annotations, key);
    return annotations;
}

/*
 * The placement annotation spreads the spare volumes across nodes, like a workload's replicas.
 */
void dc_spare_create(struct dc_view *view, const json_t *cached, const json_t *source,
                     unsigned number, struct dc_outcome *out)
{
    char name[DC_CACHE_NAME_SIZE];
    dc_autojson json_t *claim =
        json_pack("{ss ss s{ss ss so so} so}", "apiVersion", "v1", "kind",
                  "PersistentVolumeClaim", "metadata", "namespace", dc_namespace(cached),
                  "name", dc_spare_name(cached, number, name), "labels",
                  json_deep_copy(dc_json_at(cached, "metadata.labels")), "annotations",
                  copy_inherited_annotations(cached), "spec",
                  json_deep_copy(json_object_get(cached, "spec")));
    bool made =
        claim &&
        add_members(claim, "metadata.labels",
                    json_pack("{ss ss ss}", DC_LABEL_CACHE, "spare", DC_LABEL_SPARE_OF,
                              dc_name(cached), DC_LABEL_CLAIM_NS, dc_namespace(source))) &&
        dc_json_put(dc_json_at(claim, "metadata.annotations"), DC_ANNOTATION_PLACEMENT,
                    json_sprintf("%s/%u", dc_name(cached), number)) &&
        dc_json_put(dc_json_at(claim, "spec.dataSourceRef"), "name",
                    json_string(dc_name(source)));

    (void)json_object_del(json_object_get(claim, "spec"), "volumeName");
    (void)json_object_del(json_object_get(claim, "spec"), "dataSource");
    dc_create_claim(view, cached, made ? dc_steal(claim) : NULL, out);
}

void dc_cache_annotate_time(const struct dc_view *view, const json_t *claim,
                            const char *annotation, struct dc_outcome *out)
{
    dc_merge(out, DC_KUBE_PVC, claim,
             json_pack("{s{s{so}}}", "metadata", "annotations", annotation,
                       format_time(view->wall_ms)));
}

/* Cloning a spare or a local copy does not count. */
static bool is_cloned_for_user(struct dc_view *view, const json_t *cached)
{
    const char *ns = view->config->volumes_ns;
    const json_t *clones =
        dc_view_labelled(view, DC_KUBE_PVC, ns, DC_LABEL_CACHED_IN, dc_name(cached));
    const json_t *temporary_pvc;
    size_t i;

    json_array_foreach (clones, i, temporary_pvc) {
        const json_t *claim =
            dc_view_by_uid(view, DC_KUBE_PVC, dc_json_label(temporary_pvc, DC_LABEL_CLAIM_UID));

        if (claim && dc_cache_role_of(claim, ns) == DC_CACHE_USER)
            return true;
    }
    return false;
}

void dc_cache_record_use(struct dc_view *view, const json_t *claim, struct dc_outcome *out)
{
    const bool is_wanted = dc_cache_is_published(claim, view->config->volumes_ns) &&
                           is_cloned_for_user(view, claim);

    dc_merge(out, DC_KUBE_PVC, claim,
             json_pack("{s{s{so so*}}}", "metadata", "annotations", DC_ANNOTATION_CACHE_USED,
                       format_time(view->wall_ms), DC_ANNOTATION_CACHE_WANTED,
                       is_wanted ? format_time(view->wall_ms) : NULL));
}

void dc_cache_mark_unusable(const struct dc_view *view, const json_t *claim, const char *reason,
                            const char *message, struct dc_outcome *out)
{
    dc_merge(out, DC_KUBE_PVC, claim,
             json_pack("{s{s{ss ss so}}}", "metadata", "annotations",
                       DC_ANNOTATION_CACHE_REASON, reason, DC_ANNOTATION_CACHE_MESSAGE, message,
                       DC_ANNOTATION_CACHE_USED, format_time(view->wall_ms)));
}
