// SPDX-License-Identifier: Apache-2.0
/*
 * observe/cache.c - finds the cached volume, local copy or spare with the version that the
 * PVC's probe has found.
 */
#include "observe/cache.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "observe/clone_exactness.h"
#include "observe/clone_grants.h"
#include "observe/growth.h"
#include "observe/placement.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/clone_origin.h"
#include "shared/volumes/node_selection.h"
#include "shared/worker_pod/worker_pod.h"

/* How long a PVC waits for room in the cache, or for an old cache PVC to be deleted. */
#define CACHE_WAIT_MS 60000
/*
 * The maximum number of cache PVCs to request for one PVC. Without a limit, a source that
 * reports a new version every time would cause endless requests.
 */
#define REQUESTS_MAX 3u
/* The most cached volumes for one version of a DataSource, whose teams share a limit. */
#define VARIANTS_MAX 8u

void dc_observe_taken_spare(struct dc_view *view, struct dc_observation *s)
{
    const char *name = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_SPARE_VOLUME);
    struct dc_obs_cache *c = &s->observed.cache;

    if (!name || !s->observed.temporary_pvc.ours)
        return;
    s->volume = dc_view_get(view, DC_KUBE_PV, NULL, name);
    s->observed.temporary_pvc.volume_name = name;
    c->spare_is_available = dc_cache_label_is(s->temporary_pvc, DC_LABEL_SPARE,
                                              dc_json_str(s->volume, "spec.claimRef.uid")) &&
                            dc_json_text_is(s->volume, "status.phase", "Bound") &&
                            !dc_json_is_deleting(s->volume);
}

/* --- The cached volume --- */

static bool lacks_platform(const json_t *source)
{
    return dc_json_at(source, "registry") && !dc_json_at(source, "registry.platform");
}

/*
 * Returns the CPU architecture that the nodes would select from a multi-platform image: "" if
 * it does not matter, or NULL if the nodes differ.
 */
static const char *find_architecture(struct dc_view *view, const json_t *import)
{
    const json_t *spec = json_object_get(import, "spec"), *item;
    const char *found = "";
    bool is_open = lacks_platform(spec);
    size_t i;

    json_array_foreach (json_object_get(spec, "folders"), i, item)
        is_open = is_open || lacks_platform(item);
    const json_t *nodes = is_open ? dc_view_all(view, DC_KUBE_NODE) : NULL;
    json_array_foreach (nodes, i, item) {
        const char *own = dc_json_label(item, "kubernetes.io/arch");

        if (own && found[0] && strcmp(own, found) != 0)
            return NULL;
        found = own ? own : found;
    }
    return found;
}

/*
 * Returns the string that is hashed with the source's version for the cache key: the digest if
 * known, "" if spec.checksum is set, or else `variant`, which may differ between mirrors.
 */
static const char *get_content_identity(const struct dc_probe_findings *p, const json_t *import)
{
    return p->digest || dc_json_str(import, "spec.checksum") ? dc_text(p->digest)
                                                             : dc_text(p->variant);
}

static bool find_version(struct dc_view *view, const struct dc_entry *e,
                         struct dc_observation *s)
{
    const struct dc_node_requirements any = {
        .driver = "", .placement = s->placement, .bundle = s->bundle, .after = ""};
    char *version = s->cache.key.version;

    if (s->observed.cache.of_clone)
        return s->source && dc_may_clone(view, s->source) &&
               dc_cache_hash_clone_source(view, s->source, version);
    const char *architecture = find_architecture(view, s->source);
    if (!architecture) {
        s->observed.cache.state = DC_CACHED_UNUSABLE;
        s->observed.cache.problem =
            "the nodes differ in their architecture, and may get different "
            "images; set registry.platform.architecture";
        return false;
    }
    /* Without an agent or a probe pod, the source's version cannot be checked again. */
    return (s->observed.probe_pod.is_allowed || dc_choose_node(view, &any)[0]) &&
           e->probe.state == DC_PROBE_OK && e->probe.version &&
           dc_cache_hash_version(e->probe.version, get_content_identity(&e->probe, s->source),
                                 architecture, version);
}

/*
 * Returns false if the PVC's quota does not allow the cached volume's size. As an ordinary
 * Clone, it then reports that without making the cache unusable for other namespaces.
 */
static bool choose_cached_bytes(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;
    const uint64_t request = s->observed.claim.request_bytes;

    s->cache.bytes =
        c->is_cache_pvc ? request : dc_cache_choose_bytes(view, s->source, s->claim, request);
    if (s->cache.bytes <= request)
        return true;
    c->enlarged_bytes = s->cache.bytes;
    return s->cache.bytes <= dc_observe_max_bytes(view, s);
}

static bool make_key(struct dc_view *view, const struct dc_entry *e, struct dc_observation *s)
{
    const json_t *class =
        dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, s->observed.claim.class_name);
    bool shared = dc_cache_is_shared(s->source, s->observer->shared_caches);
    struct dc_cache_key *key = &s->cache.key;

    if (s->observed.class.is_static || s->observed.class.directory_per_namespace ||
        dc_lookup_class_traits(view, class).tenancy == DC_TENANCY_KEYS) {
        s->observed.cache.state = DC_CACHED_UNUSABLE;
        s->observed.cache.problem = "the StorageClass uses static PVs, or a separate directory "
                                    "or encryption key for each namespace";
        return false;
    }
    return find_version(view, e, s) && choose_cached_bytes(view, s) &&
           dc_cache_hash_source(s->source, shared, key->source) &&
           dc_cache_hash_pvc_settings(s->claim, class, &s->observer->copied, key->shape);
}

static bool has_same_source_version(const json_t *claim, const struct dc_cache_key *key)
{
    return dc_cache_label_is(claim, DC_LABEL_CACHE_SOURCE, key->source) &&
           dc_cache_label_is(claim, DC_LABEL_CACHE_VERSION, key->version);
}

static bool matches_cache_key(const struct dc_view *view, const json_t *claim,
                              enum dc_cache_role role, const struct dc_cache_key *key)
{
    return dc_cache_role_of(claim, view->config->volumes_ns) == role &&
           has_same_source_version(claim, key) &&
           dc_cache_label_is(claim, DC_LABEL_CACHE_SHAPE, key->shape);
}

/*
 * Returns the cache PVC with the same version and size, or NULL. A Block import can also be
 * copied from a smaller one. A file system and its disk image depend on the size, and a Clone
 * can read its own source instead.
 */
static const json_t *find_cached(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_obs_claim *u = &s->observed.claim;
    const json_t *claims = dc_cache_list_pvcs(view, s->cache.key.source), *claim,
                 *smaller = NULL;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (!matches_cache_key(view, claim, DC_CACHE_VOLUME, &s->cache.key) ||
            dc_cache_parent_of(claim))
            continue;
        if (dc_cache_requested_bytes(claim) == s->cache.bytes)
            return claim;
        if (u->block && !s->observed.cache.of_clone && !smaller &&
            dc_cache_requested_bytes(claim) < u->request_bytes && !dc_json_is_deleting(claim) &&
            !dc_json_annotation(claim, DC_ANNOTATION_CACHE_REASON))
            smaller = claim;
    }
    return smaller;
}

static bool has_too_many_variants(struct dc_view *view, const struct dc_observation *s)
{
    const json_t *claims = dc_cache_list_pvcs(view, s->cache.key.source), *claim;
    unsigned n = 0;
    size_t i;

    json_array_foreach (claims, i, claim)
        n += has_same_source_version(claim, &s->cache.key) && !dc_cache_parent_of(claim);
    return dc_json_at(s->source, "spec.target") && n >= VARIANTS_MAX;
}

static void wait_until_timeout(const struct dc_view *view, int64_t since_ms,
                               const char *problem, struct dc_obs_cache *c)
{
    int64_t left_ms = since_ms + CACHE_WAIT_MS - view->wall_ms;

    c->state = left_ms > 0 ? DC_CACHED_PENDING : DC_CACHED_UNUSABLE;
    c->wait_ms = (uint64_t)DC_MAX(left_ms, (int64_t)0);
    c->problem = problem;
}

static void observe_cached_volume_state(struct dc_view *view, const json_t *cached,
                                        struct dc_obs_cache *c)
{
    const json_t *volume;
    enum dc_cache_content content = dc_cache_content_of(view, cached, &volume);

    c->name = dc_name(cached);
    c->state = DC_CACHED_UNUSABLE;
    if (!cached)
        c->state = DC_CACHED_NONE;
    else if (dc_json_is_deleting(cached))
        wait_until_timeout(view, dc_time_ms(cached, "metadata.deletionTimestamp"),
                           "its volume is being deleted", c);
    else if (dc_cache_is_outdated(cached))
        /* The cache controller is about to delete this PVC. */
        wait_until_timeout(view, dc_cache_read_timestamp(cached, DC_ANNOTATION_CACHE_USED),
                           "the source has changed", c);
    else if (dc_json_annotation(cached, DC_ANNOTATION_CACHE_REASON))
        c->problem = dc_json_annotation_or_empty(cached, DC_ANNOTATION_CACHE_MESSAGE);
    else if (content == DC_CONTENT_GONE)
        c->problem = "its volume is lost or damaged, or may have been written to";
    else if (!dc_json_annotation(cached, DC_ANNOTATION_CACHE_ADMITTED))
        wait_until_timeout(
            view, dc_time_ms(cached, "metadata.creationTimestamp"),
            "no space was reserved for it; the controller \"cache\" may be disabled", c);
    else
        c->state = content == DC_CONTENT_FILLED ? DC_CACHED_READY : DC_CACHED_PENDING;
}

static const json_t *get_volume(struct dc_view *view, const json_t *claim)
{
    return dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
}

/*
 * Rejects a cached volume that still needs expansion on a node. A spare passes that need on to
 * its next PVC, but a clone would not.
 */
static void reject_unexpanded_volume(struct dc_view *view, const json_t *cached,
                                     struct dc_obs_cache *c)
{
    if (dc_json_quantity(cached, "status.capacity.storage") >=
        dc_json_quantity(get_volume(view, cached), "spec.capacity.storage"))
        return;
    c->state = DC_CACHED_UNUSABLE;
    c->problem = "its volume is expanded only when a pod mounts it";
}

/* Releases up to 0.6.0 cached a lossy clone although nobody had accepted the loss. */
static void reject_lossy_volume(struct dc_view *view, struct dc_observation *s)
{
    if (!dc_clone_rejects_volume(s, get_volume(view, s->cache.claim)))
        return;
    s->observed.cache.state = DC_CACHED_UNUSABLE;
    s->observed.cache.problem = "its volume may lack file metadata";
}

/*
 * Rejects a cached volume that may belong to an earlier namespace with the same name. The cache
 * controller deletes such volumes.
 */
static void reject_cache_of_old_namespace(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;

    if (!s->cache.claim || dc_json_is_deleting(s->cache.claim) ||
        dc_cache_is_shared(s->source, s->observer->shared_caches) ||
        dc_json_at(s->source, "spec.target") ||
        dc_cache_owner_of(view, s->cache.claim, s->source) == DC_OWNER_SAME)
        return;
    wait_until_timeout(view, dc_time_ms(s->claim, "metadata.creationTimestamp"),
                       "it may belong to an earlier namespace with this name, or the "
                       "controller is not allowed to list namespaces",
                       c);
}

static void reject_class_over_quota(const struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;

    if (!dc_refusals_has(&s->observer->classes_without_room,
                         dc_text(s->observed.claim.class_name), view->now_ms))
        return;
    c->may_ask = false;
    if (c->state != DC_CACHED_NONE)
        return;
    c->state = DC_CACHED_UNUSABLE;
    c->problem = "a ResourceQuota in the volumes namespace does not allow another volume";
}

/* --- Spares --- */

/*
 * Returns the spare's PV, or NULL if it is not available. Our finalizer stays on a spare until
 * its fill has been cleaned up.
 */
static const json_t *find_spare_volume(struct dc_view *view, const json_t *spare)
{
    const json_t *volume;

    if (dc_json_is_deleting(spare) || dc_json_annotation(spare, DC_ANNOTATION_CACHE_REASON) ||
        dc_kube_has_finalizer(spare, DC_CLAIM_FINALIZER) ||
        dc_cache_content_of(view, spare, &volume) != DC_CONTENT_FILLED ||
        !dc_json_text_is(volume, "status.phase", "Bound") || dc_spare_is_reserved(view, spare))
        return NULL;
    return volume;
}

/* A volume that was provisioned for one namespace stays in that namespace's directory (I18). */
static bool is_usable_in_namespace(const json_t *spare, const struct dc_observation *s)
{
    return !s->observed.class.per_tenant ||
           dc_cache_label_is(spare, DC_LABEL_CLAIM_NS, s->observed.claim.ns);
}

/* Returns the PVs of the spares that match the PVC. */
static const json_t *list_spares(struct dc_view *view, const struct dc_observation *s)
{
    const json_t *claims = dc_cache_list_pvcs(view, s->cache.key.source), *claim;
    json_t *volumes = json_array();
    size_t i;

    json_array_foreach (claims, i, claim)
        if (matches_cache_key(view, claim, DC_CACHE_SPARE, &s->cache.key) &&
            is_usable_in_namespace(claim, s) &&
            !json_is_false(json_object_get(s->observer->unused_spares, dc_uid(claim))) &&
            dc_cache_requested_bytes(claim) ==
                DC_MAX(s->cache.bytes, s->observed.claim.request_bytes))
            (void)json_array_append(volumes,
                                    (json_t *)(uintptr_t)find_spare_volume(view, claim));
    return dc_view_hold(view, volumes);
}

/* --- Node-local copies of a cached volume --- */

static bool has_node_affinity(const json_t *volume)
{
    return dc_json_at(volume, "spec.nodeAffinity.required") != NULL;
}

static bool can_copy_cached_volume(struct dc_view *view, const struct dc_observation *s,
                                   const json_t *volume)
{
    const struct dc_node_requirements reader = {.driver = s->observed.class.provisioner,
                                                .volume = volume,
                                                .bundle = s->bundle,
                                                .after = ""};

    if (s->observed.class.direct && !dc_attach_needed(view, volume))
        return dc_choose_node(view, &reader)[0];
    return dc_worker_template_for(view, s->claim) != NULL;
}

/*
 * Returns the node that should have a local copy, or "" if a copy would not help. With
 * Immediate binding, a clone is provisioned next to its source, so local copies spread the PVs
 * over the nodes. With WaitForFirstConsumer, a local copy helps only if the driver can clone
 * it.
 */
static const char *choose_node(struct dc_view *view, struct dc_entry *e,
                               struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    const struct dc_node_requirements needs = {
        .driver = o->class.provisioner,
        .class = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, o->claim.class_name),
        .placement = s->placement,
        .bundle = s->bundle,
        .agentless = !o->class.direct,
        .after = "",
    };

    if (o->class.wait_for_consumer &&
        !dc_json_find(dc_view_all(view, DC_KUBE_SNAPSHOTCLASS), "driver", needs.driver))
        return "";
    if (o->class.wait_for_consumer && (o->claim.selected_node[0] || !o->claim.immediate))
        return o->claim.selected_node;
    return dc_place_cached(view, e, &needs, s);
}

static bool restores_in_any_zone(struct dc_view *view, const struct dc_observation *s)
{
    return dc_lookup_class_traits(view, s->class).snapshots_cross_zones &&
           dc_json_find(dc_view_all(view, DC_KUBE_SNAPSHOTCLASS), "driver",
                        s->observed.class.provisioner);
}

/*
 * Switches to the local copy on the PVC's node. If there cannot be one, the primary cached
 * volume is used.
 */
static void observe_local_copy(struct dc_view *view, struct dc_entry *e,
                               struct dc_observation *s)
{
    const json_t *first = s->cache.first, *volume = get_volume(view, first);
    struct dc_obs_cache local = s->observed.cache;

    if (!has_node_affinity(volume))
        return;
    const bool may_copy = local.state == DC_CACHED_READY && !restores_in_any_zone(view, s) &&
                          dc_cache_requested_bytes(first) == s->cache.bytes &&
                          can_copy_cached_volume(view, s, volume);
    if (may_copy || json_array_size(s->cache.spares) > 0)
        s->cache.node = choose_node(view, e, s);
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL, s->cache.node);
    if (!may_copy || !node || dc_volume_fits_node(volume, node) ||
        !dc_cache_name_copy(first, volume, node, s->cache.copy_name))
        return;
    const json_t *copy =
        dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns, s->cache.copy_name);

    local.local = true;
    observe_cached_volume_state(view, copy, &local);
    if (local.state == DC_CACHED_READY ? !dc_volume_fits_node(get_volume(view, copy), node)
                                       : !dc_cache_is_awaited(&local))
        return;
    s->observed.cache = local;
    s->cache.claim = copy;
}

/* --- The PVC's data source --- */

/*
 * Builds the spec of a Clone of the cached volume. A smaller volume of an Import must be
 * copied, because only a copy zeroes the remaining space.
 */
static const json_t *describe_clone(struct dc_view *view, const struct dc_observation *s)
{
    const json_t *cached = s->cache.claim;
    bool smaller = dc_cache_requested_bytes(cached) < s->cache.bytes;
    bool allocates = dc_json_bool(s->source, "spec.preallocation") &&
                     !dc_json_text_is(s->source, "spec.contentType", "archive");

    return dc_view_hold(
        view, json_pack("{s{ss ss ss} ss* sb}", "source", "kind", "PersistentVolumeClaim",
                        "namespace", dc_namespace(cached), "name", dc_name(cached), "strategy",
                        smaller ? "copy" : NULL, "preallocation", allocates));
}

static void observe_cache_in_use(struct dc_view *view, struct dc_observation *s,
                                 const char *name)
{
    struct dc_obs_cache *c = &s->observed.cache;
    const json_t *cached = dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns, name);

    s->cache.claim = cached;
    s->cache.clone = json_object_get(s->recorded_source, "spec");
    observe_cached_volume_state(view, cached, c);
    c->gone = dc_json_is_deleting(cached) ||
              !dc_json_text_is(s->recorded_source, "clone.origin", dc_uid(cached));
}

/*
 * Requests a new probe if the cached volume has disappeared, because the source may have
 * changed.
 */
static void check_freshness(const struct dc_view *view, struct dc_entry *e,
                            struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;

    if (s->cache.claim)
        e->cache.seen_ms = view->now_ms;
    else if (!c->is_cache_pvc && e->probe.at_ms <= e->cache.seen_ms)
        c->stale = true;
}

/*
 * A PVC's cache is current only if no pod has written to it, and the watch of pods may lag or
 * be dead. So wait until that has caught up with the time when the new PVC was first seen.
 */
static void await_pod_watch(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;

    if (!c->of_clone || c->is_cache_pvc ||
        dc_get_clone_origin(json_object_get(s->source, "spec"), "").kind == DC_KUBE_SNAPSHOT)
        return;
    if (e->cache.asked_ms == 0)
        e->cache.asked_ms = view->now_ms;
    if (dc_view_has_pods_since(view, e->cache.asked_ms) || c->state != DC_CACHED_READY)
        return;
    c->awaits_pod_watch = true;
    wait_until_timeout(view, view->wall_ms - (int64_t)(view->now_ms - e->cache.asked_ms),
                       "a pod may have written to the source while pods could not be watched",
                       c);
}

static void reject_bypassed_cache(const struct dc_entry *e, struct dc_obs_cache *c)
{
    if (!e->cache.is_bypassed)
        return;
    c->state = DC_CACHED_UNUSABLE;
    c->problem = "cloning it has failed for this PVC";
}

static void observe_matching_cache(struct dc_view *view, struct dc_entry *e,
                                   struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;
    bool versioned = make_key(view, e, s);

    /* Continue as an ordinary Clone, which reports why its source is unavailable. */
    if (c->of_clone && !c->is_cache_pvc && !versioned)
        c->wanted = c->of_clone = false;
    c->stale = versioned && !c->of_clone && dc_probe_fresh_ms(&e->probe, view->now_ms) == 0;
    c->outdated =
        c->is_cache_pvc && !(versioned && has_same_source_version(s->claim, &s->cache.key));
    if (!versioned || c->outdated)
        return;
    s->cache.claim = c->is_cache_pvc ? dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                                                   dc_cache_parent_of(s->claim))
                                     : find_cached(view, s);
    observe_cached_volume_state(view, s->cache.claim, c);
    c->may_ask = e->cache.requests < REQUESTS_MAX;
    if (!s->cache.claim && !c->is_cache_pvc && has_too_many_variants(view, s)) {
        c->state = DC_CACHED_UNUSABLE;
        c->problem = "this version is already cached for too many other kinds of PVC";
    }
    reject_class_over_quota(view, s);
    if (!c->is_cache_pvc)
        reject_cache_of_old_namespace(view, s);
    if (!c->of_clone)
        check_freshness(view, e, s);
    await_pod_watch(view, e, s);
    reject_bypassed_cache(e, c);
    reject_lossy_volume(view, s);
    if (c->state != DC_CACHED_READY)
        return;
    s->cache.first = s->cache.claim;
    s->cache.spares = c->is_cache_pvc ? NULL : list_spares(view, s);
    reject_unexpanded_volume(view, s->cache.first, c);
    if (!c->is_cache_pvc || c->is_spare)
        observe_local_copy(view, e, s);
    if (c->state == DC_CACHED_READY)
        s->cache.clone = describe_clone(view, s);
}

/*
 * Resets the failure state when the PVC switches to another cached volume, so that errors of a
 * local copy do not count against the primary one.
 */
static void track_cached_volume(struct dc_entry *e, const json_t *cached)
{
    uint64_t tried = dc_hash_text(dc_uid(cached));

    if (tried != e->cache.tried)
        e->cache.trouble = (struct dc_cache_trouble){0};
    e->cache.tried = tried;
}

void dc_observe_cache(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_obs_cache *c = &s->observed.cache;
    const char *cached = dc_json_label(s->temporary_pvc, DC_LABEL_CACHED_IN);
    const bool takes_spare = s->observed.temporary_pvc.route.supply == DC_SUPPLY_SPARE;

    c->is_cache_pvc = dc_cache_role_of(s->claim, view->config->volumes_ns) != DC_CACHE_USER;
    c->wanted = c->is_cache_pvc || takes_spare || cached || dc_json_at(s->source, "spec.cache");
    if (!c->wanted)
        return;
    c->encrypted = dc_json_at(s->source, "spec.decryption") != NULL;
    c->of_clone = strcmp(s->observed.claim.source_kind, "Clone") == 0;
    c->name = c->problem = c->given_up = "";
    if (c->is_cache_pvc) {
        c->is_spare = dc_cache_role_of(s->claim, view->config->volumes_ns) == DC_CACHE_SPARE;
        s->observed.claim.selector = false;
        /* A local copy must be provisioned on its node, whatever the binding mode. */
        s->observed.class.wait_for_consumer |=
            dc_json_label(s->claim, DC_LABEL_COPY_OF) != NULL;
        c->admitted = dc_json_annotation(s->claim, DC_ANNOTATION_CACHE_ADMITTED) != NULL;
        c->given_up = dc_json_annotation_or_empty(s->claim, DC_ANNOTATION_CACHE_MESSAGE);
    }
    if (cached && !takes_spare) {
        observe_cache_in_use(view, s, cached);
        reject_bypassed_cache(e, c);
    } else if (!s->temporary_pvc && !s->observed.claim.volume_name[0]) {
        observe_matching_cache(view, e, s);
    }
    if (!c->is_cache_pvc && s->cache.claim)
        track_cached_volume(e, s->cache.claim);
    /* Like any Clone, the PVC gets no data once its permission has been revoked. */
    if (cached && c->of_clone && s->source && !dc_may_clone(view, s->source)) {
        c->spare_is_available = false;
        c->gone = true;
    }
}

/*
 * The search starts at a hash of the PVC's UID, so that concurrent PVCs tend to choose
 * different spares.
 */
void dc_observe_spares(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    const char *name = o->claim.selected_node[0] ? o->claim.selected_node : o->agents.new_node;
    const json_t *node = dc_view_get(view, DC_KUBE_NODE, NULL,
                                     o->class.wait_for_consumer ? name : s->cache.node);
    const size_t n = json_array_size(s->cache.spares),
                 first = n ? dc_hash_text(o->claim.uid) % n : 0;

    for (size_t i = 0; i < n && !o->cache.spare; i++) {
        const json_t *volume = json_array_get(s->cache.spares, (first + i) % n);

        o->cache.spare = node ? dc_volume_fits_node(volume, node)
                              : !o->class.wait_for_consumer && !has_node_affinity(volume);
        s->cache.spare_volume = o->cache.spare ? volume : NULL;
    }
    e->cache.awaits_local_copy =
        e->cache.awaits_local_copy || (o->cache.local && !o->cache.spare);
}
