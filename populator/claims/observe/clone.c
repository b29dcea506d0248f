// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone.c - observes the source of a Clone, and the PVC that a copy reads from.
 *
 * Each temporary object has an annotation with the UID of its data's origin. Version 0.1
 * annotated only snapshots, so its other objects are traced back through the snapshot or PV
 * that they were created from.
 */
#include "observe/clone.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "observe/clone_exactness.h"
#include "observe/clone_fallback.h"
#include "observe/clone_grants.h"
#include "observe/proxy_pvc.h"
#include "observe/reader.h"
#include "observe/route_record.h"
#include "observe/snapshot.h"
#include "runtime/storage/claim_data.h"
#include "runtime/storage/drivers.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/volume_snapshots.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_origin.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/scratch_class.h"
#include "shared/volumes/unreachable_volumes.h"

enum dc_strategy dc_parse_strategy(const char *name)
{
    if (strcmp(name, "csi") == 0)
        return DC_STRATEGY_CSI;
    return strcmp(name, "copy") == 0 ? DC_STRATEGY_COPY : DC_STRATEGY_NONE;
}

const char *dc_strategy_name(enum dc_strategy strategy)
{
    static const char *const names[] = {
        [DC_STRATEGY_NONE] = "", [DC_STRATEGY_CSI] = "csi", [DC_STRATEGY_COPY] = "copy"};

    return names[strategy];
}

struct dc_device_clone_spec dc_device_clone_of_copy(struct dc_view *view,
                                                    const struct dc_observation *s)
{
    return (struct dc_device_clone_spec){.view = view,
                                         .claim = s->duplicate_pv ? s->copy_source : NULL,
                                         .volume = s->origin_volume};
}

struct dc_read_lock_request dc_describe_source_lock(const struct dc_observation *s)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;
    const char *from = dc_json_annotation_or_empty(s->temporary_pvc, DC_ANNOTATION_FROM);

    return (struct dc_read_lock_request){
        .volume = p->route.writer == DC_WRITER_AGENT ? s->copied : NULL,
        .reader = s->observed.claim.uid,
        .node = from[0] ? from : p->node,
        .generation = p->generation};
}

const char *dc_copy_source_node(struct dc_view *view, const struct dc_observed *o,
                                const char *asked)
{
    const json_t *class = dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, o->copy_source.class);
    const struct dc_node_requirements needs = {
        .driver = o->origin.driver,
        .class = class,
        .bundle = dc_get_driver_bundle(view, o->origin.driver),
        .agentless = !o->class.direct || !o->origin.direct,
        .after = "",
        .spread = o->claim.uid};

    if (asked[0])
        return asked;
    if (o->origin.node[0] ||
        !dc_json_text_is(class, "volumeBindingMode", "WaitForFirstConsumer"))
        return o->origin.node;
    return dc_choose_node(view, &needs);
}

/* --- Tracing the origin of a temporary object --- */

static void set_uid(char ret[DC_UID_SIZE], const char *uid)
{
    (void)snprintf(ret, DC_UID_SIZE, "%s", uid ? uid : "");
}

/* Finds the origin of a PVC that was restored from one of our snapshots. */
static void find_origin_via_snapshot(struct dc_view *view, const json_t *claim,
                                     char ret[DC_UID_SIZE])
{
    const char *name = dc_json_str(claim, "spec.dataSource.name");
    const json_t *snapshot =
        name ? dc_view_get(view, DC_KUBE_SNAPSHOT, view->config->volumes_ns, name) : NULL;

    set_uid(ret, dc_json_annotation(snapshot, DC_ANNOTATION_ORIGIN));
}

void dc_copy_source_origin(struct dc_view *view, const json_t *copy_source,
                           char ret[DC_UID_SIZE])
{
    const char *noted = dc_json_annotation(copy_source, DC_ANNOTATION_ORIGIN);

    if (noted)
        set_uid(ret, noted);
    else
        find_origin_via_snapshot(view, copy_source, ret);
}

/*
 * Finds the origin of the PV that is being copied, which is the source's own PV, a duplicate of
 * it, or a restored snapshot.
 */
static void find_origin_via_volume(struct dc_view *view, const char *name,
                                   char ret[DC_UID_SIZE])
{
    const json_t *v = dc_view_get(view, DC_KUBE_PV, NULL, name);
    const char *duplicate_pv_of = dc_duplicate_pv_of(v), *uid;

    if (duplicate_pv_of[0])
        v = dc_view_get(view, DC_KUBE_PV, NULL, duplicate_pv_of);
    const char *claim_uid = dc_json_str(v, "spec.claimRef.uid");
    const json_t *claim = claim_uid ? dc_view_by_uid(view, DC_KUBE_PVC, claim_uid) : NULL;

    if (dc_copy_source_is_ours(claim, view->config->volumes_ns, &uid))
        dc_copy_source_origin(view, claim, ret);
    else
        set_uid(ret, claim_uid);
}

void dc_temporary_pvc_origin(struct dc_view *view, const struct dc_observation *s,
                             char ret[DC_UID_SIZE])
{
    const char *noted = dc_json_str(s->recorded_source, "clone.origin");

    if (noted)
        set_uid(ret, noted);
    else if (s->observed.temporary_pvc.strategy == DC_STRATEGY_CSI)
        find_origin_via_snapshot(view, s->temporary_pvc, ret);
    else
        find_origin_via_volume(view, s->observed.temporary_pvc.copied, ret);
}

/* --- The source of a Clone --- */

#define DEFAULT_CLASS "snapshot.storage.kubernetes.io/is-default-class"

static bool is_default_snapshot_class(const json_t *class)
{
    const char *annotation = dc_json_annotation(class, DEFAULT_CLASS);

    return annotation && strcmp(annotation, "true") == 0;
}

/* Compares two VolumeSnapshotClasses. Only their parameters affect our snapshots. */
static bool have_same_parameters(const json_t *a, const json_t *b)
{
    json_t *of_a = json_object_get(a, "parameters"), *of_b = json_object_get(b, "parameters");

    return (json_object_size(of_a) == 0 && json_object_size(of_b) == 0) ||
           json_equal(of_a, of_b);
}

/*
 * Returns the VolumeSnapshotClass in the PVC's StorageProfile, or NULL if none is set or it
 * belongs to another driver.
 */
static const json_t *find_class_of_profile(struct dc_view *view, const char *driver,
                                           const json_t *claim)
{
    const char *storage = dc_json_str(claim, "spec.storageClassName");
    const json_t *profile =
        storage ? dc_view_get(view, DC_KUBE_STORAGEPROFILE, NULL, storage) : NULL;
    const char *name = dc_json_str(profile, "spec.snapshotClass");
    const json_t *class = name ? dc_view_get(view, DC_KUBE_SNAPSHOTCLASS, NULL, name) : NULL;

    return dc_json_text_is(class, "driver", driver) ? class : NULL;
}

/*
 * Chooses a VolumeSnapshotClass: the StorageProfile's, else the driver's default, else the
 * first by name if all are equivalent. Otherwise returns "", with the reason in
 * `s->snapshot_class_problem`.
 */
static const char *choose_snapshot_class(struct dc_view *view, const char *driver,
                                         struct dc_observation *s)
{
    const json_t *best = find_class_of_profile(view, driver, s->origin), *class;
    const json_t *classes = best ? NULL : dc_view_all(view, DC_KUBE_SNAPSHOTCLASS);
    bool differ = false;
    size_t i;

    json_array_foreach (classes, i, class) {
        int rank = is_default_snapshot_class(class) - (best && is_default_snapshot_class(best));

        if (!dc_json_text_is(class, "driver", driver) || (best && rank < 0))
            continue;
        differ = best && rank == 0 && (differ || !have_same_parameters(best, class));
        if (!best || rank > 0 ||
            strcmp(dc_json_text_or_empty(class, "metadata.name"),
                   dc_json_text_or_empty(best, "metadata.name")) < 0)
            best = class;
    }
    if (!best)
        (void)snprintf(s->snapshot_class_problem, sizeof s->snapshot_class_problem,
                       "there is no VolumeSnapshotClass for the source's driver");
    else if (differ)
        (void)snprintf(s->snapshot_class_problem, sizeof s->snapshot_class_problem,
                       "the source's driver has several VolumeSnapshotClasses with different "
                       "parameters: annotate exactly one of them with " DEFAULT_CLASS "=true");
    else if (dc_class_has_secret_template(best))
        (void)snprintf(s->snapshot_class_problem, sizeof s->snapshot_class_problem,
                       "VolumeSnapshotClass %.200s derives its Secrets from the snapshot, so "
                       "they would not be found for a temporary snapshot",
                       dc_json_text_or_empty(best, "metadata.name"));
    return s->snapshot_class_problem[0] ? "" : dc_json_text_or_empty(best, "metadata.name");
}

const char *dc_find_node_of_volume(struct dc_view *view, const json_t *origin_volume,
                                   bool snapshot)
{
    const char *label = dc_json_label(origin_volume, DC_LABEL_SNAPSHOT_NODE), *best = "";

    if (snapshot)
        return label ? label : "";
    if (!dc_json_at(origin_volume, "spec.nodeAffinity.required"))
        return "";
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const char *name = dc_json_text_or_empty(node, "metadata.name");

        if (dc_volume_fits_node(origin_volume, node) && (!best[0] || strcmp(name, best) < 0))
            best = name;
    }
    return best;
}

static bool is_reachable_from_node(struct dc_view *view, const json_t *v, bool snapshot,
                                   const char *selected)
{
    const char *label = dc_json_label(v, DC_LABEL_SNAPSHOT_NODE);
    const json_t *node = selected[0] ? dc_view_get(view, DC_KUBE_NODE, NULL, selected) : NULL;

    if (snapshot)
        return !label || strcmp(label, selected) == 0;
    return node && dc_volume_fits_node(v, node);
}

static void observe_snapshot(struct dc_view *view, struct dc_observation *s,
                             struct dc_obs_origin *o)
{
    const char *content = dc_json_str(s->origin, "status.boundVolumeSnapshotContentName");
    const json_t *v =
        content ? dc_view_get(view, DC_KUBE_SNAPSHOTCONTENT, NULL, content) : NULL;

    /*
     * The content must reference the snapshot too, or a user could read another namespace's
     * data.
     */
    if (v && !dc_json_text_is(v, "spec.volumeSnapshotRef.uid",
                              dc_json_text_or_empty(s->origin, "metadata.uid")))
        v = NULL;
    s->origin_volume = v;
    s->source_volume = dc_find_snapshot_source(view, v);
    o->ready = json_is_true(dc_json_at(s->origin, "status.readyToUse")) &&
               dc_json_str(v, "status.snapshotHandle");
    o->problem = dc_json_text_or_empty(s->origin, "status.error.message");
    o->driver = dc_json_text_or_empty(v, "spec.driver");
    o->block = dc_json_str(v, "spec.sourceVolumeMode")
                   ? dc_json_text_is(v, "spec.sourceVolumeMode", "Block")
                   : s->observed.claim.block;
    o->bytes = dc_json_quantity(s->origin, "status.restoreSize");
}

static const char *describe_attached_node(struct dc_observation *s, const char *node)
{
    (void)snprintf(s->user, sizeof s->user, "node %s, to which it is attached", node);
    return s->user;
}

/* A snapshot of a DataSource in use is no approved version, and CDI takes none either. */
static bool needs_idle_source(const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;

    return !s->cache.clone && (o->copies_live_files || o->data_source || dc_is_cdi_clone(s));
}

/*
 * Whether reader pods explain the source's attachments, provided that no other pod uses it. A
 * copy through a reader has seen none before its first generation, and that of a replaced
 * reader outlasts the pod.
 */
static bool is_attached_for_reader(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;

    return (o->temporary_pvc.route.writer == DC_WRITER_WORKER_WITH_READER &&
            o->temporary_pvc.generation > 0) ||
           dc_find_pod_mounting_claim(view, o->origin.ns, o->origin.name);
}

/*
 * Describes the pod or node that is using the source PVC, or returns "". A node with an
 * attachment but no pod counts as a writer, because it may not have flushed its data.
 */
static const char *describe_source_user(struct dc_view *view, struct dc_observation *s,
                                        bool *ret_writes)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const json_t *pod = dc_pod_writing_claim(view, o->ns, o->name);
    const char *node;

    *ret_writes = pod != NULL;
    if (!pod && !dc_copy_keeps_readers(view, s))
        pod = dc_find_pod_using_claim(view, o->ns, o->name, false);
    if (pod) {
        (void)snprintf(s->user, sizeof s->user, "pod %s",
                       dc_json_text_or_empty(pod, "metadata.name"));
        return s->user;
    }
    node = o->volume[0] && !is_attached_for_reader(view, s)
               ? dc_find_attached_node(view, o->volume)
               : NULL;
    *ret_writes = node != NULL;
    if (o->exact && dc_json_annotation(s->claim, DC_ANNOTATION_COPY_PAUSED))
        return "its workload";
    return node ? describe_attached_node(s, node) : "";
}

static void observe_claim(struct dc_view *view, struct dc_observation *s,
                          struct dc_obs_origin *o)
{
    const char *volume = dc_json_str(s->origin, "spec.volumeName");
    const json_t *v = volume ? dc_view_get(view, DC_KUBE_PV, NULL, volume) : NULL;
    bool writes;

    if (v && !dc_json_text_is(v, "spec.claimRef.uid",
                              dc_json_text_or_empty(s->origin, "metadata.uid")))
        v = NULL;
    s->origin_volume = s->source_volume = v;
    o->ready = v && dc_json_text_is(s->origin, "status.phase", "Bound");
    o->driver = dc_json_text_or_empty(v, "spec.csi.driver");
    o->volume = dc_json_text_or_empty(v, "metadata.name");
    o->block = dc_json_text_is(v, "spec.volumeMode", "Block");
    o->bytes = dc_json_quantity(v, "spec.capacity.storage");
    o->user = describe_source_user(view, s, &writes);
    o->copies_live_files = dc_clone_copies_live_files(view, s);
    o->written = needs_idle_source(s) && writes;
    o->unfilled = dc_judge_claim_data(s->origin, v) == DC_DATA_MISSING;
}

static void observe_grant(struct dc_view *view, struct dc_observation *s, const json_t *spec)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_clone_access wish =
        dc_describe_clone_access(s->source_ns, s->observed.claim.source_name, spec);
    bool own = s->cache.clone || strcmp(wish.origin_ns, s->source_ns) == 0;

    o->data_source = wish.kind == DC_KUBE_DATASOURCE ? wish.origin : NULL;
    if (!own)
        s->grant = dc_find_clone_permission(view, &wish, &o->grant_advice);
    o->granted = own || s->grant;
    o->was_granted_before =
        own || (s->grant && dc_json_compare_creation(s->grant, s->temporary_pvc) <= 0);
}

static void observe_origin(struct dc_view *view, struct dc_observation *s, const json_t *spec)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_kube_ref ref = dc_get_clone_origin(spec, s->source_ns);

    o->snapshot = ref.kind == DC_KUBE_SNAPSHOT;
    o->ns = ref.ns;
    o->name = ref.name;
    o->missing_version = dc_json_str(spec, "problem");
    o->requested_strategy = dc_parse_strategy(dc_json_text_or_empty(spec, "strategy"));
    o->exact = dc_json_bool(spec, "exact");
    if (o->exact)
        o->requested_strategy = DC_STRATEGY_COPY;
    o->allocates = dc_json_bool(spec, "preallocation");
    o->snapshots_known = dc_view_has_kind(view, DC_KUBE_SNAPSHOT);
    o->grants_known = dc_view_has_kind(view, DC_KUBE_REFERENCEGRANT);
    observe_grant(view, s, spec);
    /*
     * Without permission, do not read the source. The exception is an existing temporary PVC,
     * which had permission once and must be compared with the source.
     */
    if ((!o->granted && !s->temporary_pvc) || ref.kind == DC_KUBE_DATASOURCE)
        return;
    s->origin = dc_view_get(view, ref.kind, ref.ns, ref.name);
    o->uid = dc_json_text_or_empty(s->origin, "metadata.uid");
    o->exists = s->origin && !dc_json_is_deleting(s->origin);
    if (!o->exists)
        return;
    if (o->snapshot)
        observe_snapshot(view, s, o);
    else
        observe_claim(view, s, o);
    o->snapshot_class = choose_snapshot_class(view, o->driver, s);
    o->on_selected = is_reachable_from_node(view, s->origin_volume, o->snapshot,
                                            s->observed.claim.selected_node);
    o->node =
        s->origin_volume ? dc_find_node_of_volume(view, s->origin_volume, o->snapshot) : "";
    /* If the two drivers are served by different agents, worker pods must copy. */
    o->direct =
        strcmp(dc_get_driver_bundle(view, o->driver),
               dc_get_driver_bundle(view, s->observed.class.provisioner)) == 0 &&
        dc_can_use_direct_mode(s->observer, view, o->driver,
                               o->snapshot ? s->class : dc_class_of(view, s->origin_volume), "",
                               dc_is_direct_mode_established(s));
    /* The kubelet has staged the volume for that pod, and CSI allows one staging path. */
    if (dc_copy_keeps_readers(view, s) && dc_find_running_reader(view, o->ns, o->name))
        o->direct = false;
    o->attaches = !json_is_false(dc_json_at(
        dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, o->driver), "spec.attachRequired"));
}

/*
 * Observes the duplicate PV, a second PV for the source's storage. If the duplicate is still
 * attached after its PVC has gone, a user's pod may have taken over the attachment, so the
 * source counts as in use.
 */
static void observe_duplicate_pv(struct dc_view *view, const struct dc_entry *e,
                                 struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    struct dc_obs_origin *o = &s->observed.origin;
    char name[DC_DUPLICATE_PV_NAME_SIZE];
    const json_t *v = dc_view_get(view, DC_KUBE_PV, NULL, dc_duplicate_pv_name(e->uid, name));
    const bool is_bound = dc_json_text_is(s->copy_source, "status.phase", "Bound");

    /*
     * Without its PV, the PVC is Lost or, if it was never Bound, stays Pending. It then stands
     * for no source, so it is replaced.
     */
    if (!dc_duplicate_pv_of(v)[0] && dc_json_text_is(s->copy_source, "spec.volumeName", name))
        t->duplicate_pv_of =
            is_bound ? o->volume : dc_json_text_or_empty(s->copy_source, "spec.volumeName");
    if (!dc_duplicate_pv_of(v)[0])
        return;
    if (dc_json_is_deleting(v) && !s->copy_source) {
        const char *node = dc_find_attached_node(view, name);

        if (node && !o->user[0])
            o->user = describe_attached_node(s, node);
        return;
    }
    s->duplicate_pv = v;
    t->duplicate_pv_of = dc_duplicate_pv_of(v);
    t->lacks_pvc = !s->copy_source;
    t->exists = true;
    /*
     * A duplicate PV that is terminating or Released can never be bound again, so it must be
     * replaced.
     */
    t->is_outdated =
        (dc_json_is_deleting(v) || dc_json_text_is(v, "status.phase", "Released")) &&
        !t->deleting;
}

/*
 * Observes the PV of the copy source. A duplicate PV never counts as foreign, because Decant
 * creates it.
 */
static void observe_copy_volume(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    const char *of;

    t->awaits_binding = dc_new_volume_is_awaited(s->copy_source);
    if (t->awaits_binding)
        s->copy_source_volume = dc_new_volume_find(view, s->copy_source);
    else if (t->volume[0])
        s->copy_source_volume = dc_view_get(view, DC_KUBE_PV, NULL, t->volume);
    t->awaits_binding = t->awaits_binding && s->copy_source_volume;
    t->foreign = !dc_duplicate_pv_of(s->copy_source_volume)[0] &&
                 !dc_is_kept_duplicate(s->copy_source_volume) &&
                 dc_volume_is_foreign(s->copy_source_volume, s->copy_source);
    t->returned = dc_volume_is_returned(s->copy_source_volume, view->config->volumes_ns, &of);
}

static void observe_copy_source(struct dc_view *view, const struct dc_entry *e,
                                struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE], of[DC_UID_SIZE];
    const char *uid;

    s->copy_source = dc_view_get(view, DC_KUBE_PVC, view->config->volumes_ns,
                                 dc_copy_source_name(e->uid, name));
    t->is_deferred = s->observed.temporary_pvc.strategy == DC_STRATEGY_COPY &&
                     !s->observed.temporary_pvc.copied[0];
    t->is_blocked = dc_claim_shields_volume(view, s->copy_source);
    if (t->is_blocked ||
        !dc_copy_source_is_ours(s->copy_source, view->config->volumes_ns, &uid))
        s->copy_source = NULL;
    t->exists = s->copy_source != NULL;
    t->deleting = dc_json_is_deleting(s->copy_source);
    observe_duplicate_pv(view, e, s);
    t->volume = dc_json_text_or_empty(s->copy_source, "spec.volumeName");
    observe_copy_volume(view, s);
    t->ready = dc_json_text_is(s->copy_source, "status.phase", "Bound") &&
               s->copy_source_volume && !t->foreign && !t->returned;
    t->problem = dc_latest_failure_message(view, s->copy_source);
    dc_copy_source_origin(view, s->copy_source, of);
    if (s->copy_source && !t->duplicate_pv_of[0] && s->observed.origin.uid[0])
        t->is_outdated = strcmp(of, s->observed.origin.uid) != 0;
}

/*
 * Observes what a worker pod needs to read the source safely: journal replay, and a clone of
 * the device.
 */
static void observe_source_access(struct dc_view *view, struct dc_entry *e,
                                  struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    const struct dc_device_clone_spec device = dc_device_clone_of_copy(view, s);
    const json_t *scratch = dc_new_volume_find(
        view,
        t->duplicate_pv_of[0] ? dc_device_clone_find(view, s->copy_source) : s->copy_source);

    if (strcmp(e->fill.reason, dc_err_reason(DC_NOT_REPLAYED)) == 0)
        e->skips_journal = true;
    o->skips_journal =
        !o->block &&
        (e->skips_journal || dc_driver_traits(o->driver)->replays_journal == DC_TRAIT_NO);
    t->stranded = scratch && dc_volume_is_lost_with_node(view, scratch);
    t->is_outdated |= t->stranded;
    if (t->ready &&
        (!s->temporary_pvc || (o->exact && s->observed.temporary_pvc.generation < 1)))
        t->device = dc_device_clone_next(&device);
    if (t->device == DC_DEVICE_CLONE_REFUSED)
        t->problem = dc_device_clone_problem(&device);
}

/*
 * Returns the PVC that the Clone references, or from which its snapshot was taken. Returns NULL
 * if that PVC is gone.
 */
static const json_t *find_source_claim(struct dc_view *view, const struct dc_observation *s)
{
    if (!s->observed.origin.snapshot)
        return s->origin;
    const json_t *claim =
        dc_view_get(view, DC_KUBE_PVC, dc_namespace(s->origin),
                    dc_json_str(s->origin, "spec.source.persistentVolumeClaimName"));
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const char *handle = dc_json_str(s->origin_volume, "spec.source.volumeHandle");

    return handle && dc_json_text_is(volume, "spec.csi.volumeHandle", handle) ? claim : NULL;
}

/*
 * Returns how many bytes the driver added to the source's request. If the source PVC is gone,
 * assumes the most that rounding up to a GiB or MiB can add.
 */
static uint64_t get_size_rounding(const json_t *source_claim, uint64_t bytes)
{
    uint64_t asked = dc_json_quantity(source_claim, "spec.resources.requests.storage");

    if (asked > 0 || bytes == 0)
        return bytes - DC_MIN(asked, bytes);
    if (bytes % DC_GIB == 0)
        return DC_GIB - 1;
    return bytes % DC_MIB == 0 ? DC_MIB - 1 : 0;
}

/* A restored volume must be at least as large as its snapshot. */
static void observe_size(const json_t *source_claim, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const uint64_t capacity = dc_json_quantity(s->source_volume, "spec.capacity.storage");
    uint64_t reported = o->snapshot ? o->bytes : 0;

    if (o->exists && !s->observed.shared_snapshot.is_outdated)
        reported = DC_MAX(reported, dc_json_quantity(s->snapshot, "status.restoreSize"));
    o->bytes = DC_MAX(o->bytes, reported);
    o->rounding_bytes = get_size_rounding(source_claim, o->bytes);
    /*
     * Some drivers report the space that a snapshot uses. A round size below the volume's is
     * more likely to mean that the volume has grown since. Cloud disks report the size of the
     * disk.
     */
    if (o->bytes % DC_MIB != 0 && o->bytes < capacity) {
        o->rounding_bytes += capacity - o->bytes;
        o->bytes = capacity;
    }
    o->is_size_certain =
        reported == o->bytes &&
        (reported == capacity || s->observed.class.clone_tail == DC_CLONE_TAIL_NOISE);
}

/*
 * Determines whether a clone by the driver would differ in file system or encryption keys.
 */
static void observe_traits(struct dc_view *view, const json_t *source_claim,
                           struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const json_t *volume =
        dc_view_get(view, DC_KUBE_PV, NULL, dc_json_str(source_claim, "spec.volumeName"));
    const json_t *class = dc_class_of(view, source_claim);
    const char *type = dc_json_str(volume, "spec.csi.fsType");

    if (!o->exists)
        return;
    o->other_fs =
        !o->block && volume && !o->same_class &&
        strcmp(type ? type : dc_class_fs_type(class), dc_class_fs_type(s->class)) != 0;
    o->other_keys = volume && !o->same_class && !dc_class_has_keys_of(view, s->class, volume);
}

/* Prefers a node beside the source that the PVC's class allows. */
static void observe_topology(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const json_t *node;
    size_t i;

    /* A snapshot with a node is managed by that node's own csi-snapshotter. */
    o->crosses_zones = !o->by_volume && !(o->snapshot && o->node[0]) &&
                       dc_lookup_class_traits(view, s->class).snapshots_cross_zones;
    if (!o->node[0] ||
        dc_class_allows_node(s->class, dc_view_get(view, DC_KUBE_NODE, NULL, o->node)))
        return;
    const json_t *nodes = dc_view_all(view, DC_KUBE_NODE);

    json_array_foreach (nodes, i, node) {
        if (dc_class_allows_node(s->class, node) &&
            is_reachable_from_node(view, s->origin_volume, o->snapshot, dc_name(node))) {
            o->node = dc_name(node);
            return;
        }
    }
    o->outside_class = true;
}

/*
 * Records in the entry which source it needs a snapshot of, so that waiting PVCs can share one.
 */
static void record_awaited_source(struct dc_entry *e, const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    bool waits =
        o->exists && o->ready && !s->temporary_pvc && !s->observed.shared_snapshot.exists &&
        o->requested_strategy != DC_STRATEGY_COPY && !o->allocates && !o->by_volume &&
        !o->lossy && !o->unrestorable &&
        (s->observed.class.header_bytes == 0 || !dc_clone_needs_zeroing(&s->observed)) &&
        !o->other_fs && !o->other_keys && !s->observed.class.per_tenant &&
        o->refused <= DC_REFUSED_SIZE && o->block == s->observed.claim.block &&
        strcmp(o->driver, s->observed.class.provisioner) == 0;

    (void)snprintf(e->origin, sizeof e->origin, "%s",
                   waits ? dc_json_text_or_empty(s->origin, "metadata.uid") : "");
}

/*
 * Whether the dataSource of the unbound temporary PVC is gone or terminating. The provisioner
 * does not restore a terminating snapshot, and that snapshot remains while a PVC references it.
 */
static bool is_snapshot_gone(struct dc_view *view, const struct dc_observation *s)
{
    const char *name = dc_json_str(s->temporary_pvc, "spec.dataSource.name");

    const bool of_claim =
        dc_json_text_is(s->temporary_pvc, "spec.dataSource.kind", "PersistentVolumeClaim");
    const enum dc_kube_kind kind = of_claim ? DC_KUBE_PVC : DC_KUBE_SNAPSHOT;
    const char *ns = dc_json_annotation(s->temporary_pvc, DC_ANNOTATION_MADE_IN);

    if (!name || s->observed.temporary_pvc.volume_name[0] || !dc_view_has_kind(view, kind))
        return false;
    /* A duplicate PV does not keep the data of a deleted source alive. */
    if (of_claim && !s->observed.origin.exists)
        return true;
    const json_t *snapshot = dc_view_get(view, kind, ns ? ns : view->config->volumes_ns, name);
    return !snapshot || dc_json_is_deleting(snapshot);
}

static void observe_copied_volume(struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;

    if (dc_starts_with(o->temporary_pvc.copied, DC_READER_VOLUME))
        o->temporary_pvc.copied += strlen(DC_READER_VOLUME);
    if (o->copy_source.is_deferred && o->copy_source.ready)
        o->temporary_pvc.copied = o->copy_source.volume;
    if (o->temporary_pvc.strategy == DC_STRATEGY_COPY && o->temporary_pvc.copied[0])
        s->copied = dc_view_get(view, DC_KUBE_PV, NULL, o->temporary_pvc.copied);
    const struct dc_read_lock_request lock = dc_describe_source_lock(s);

    o->read_lock = dc_read_lock_observe(view, &lock);
}

void dc_observe_clone(struct dc_view *view, struct dc_entry *e, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const json_t *spec = s->cache.clone ? s->cache.clone : dc_observation_source_spec(s);

    *o = (struct dc_obs_origin){.ns = "",
                                .name = "",
                                .uid = "",
                                .problem = "",
                                .driver = "",
                                .volume = "",
                                .snapshot_class = "",
                                .snapshot_class_problem = s->snapshot_class_problem,
                                .grant_advice = "",
                                .node = "",
                                .user = ""};
    s->observed.copy_source = (struct dc_obs_copy_source){
        .volume = "", .duplicate_pv_of = "", .class = "", .problem = ""};
    o->clone = spec && !json_object_get(spec, "blank") &&
               (s->cache.clone || strcmp(s->observed.claim.source_kind, "Clone") == 0) &&
               !s->observed.source.refusal[0] &&
               (s->temporary_pvc || !dc_cache_is_awaited(&s->observed.cache));
    if (o->clone)
        observe_origin(view, s, spec);
    e->needs_idle_source = !o->snapshot && needs_idle_source(s);
    dc_observe_clone_snapshot(view, e, s);
    observe_copy_source(view, e, s);
    dc_observe_proxy(view, s);
    const json_t *source_claim = find_source_claim(view, s);
    observe_size(source_claim, s);
    dc_observe_fallback(view, e, source_claim, s);
    observe_traits(view, source_claim, s);
    dc_observe_clone_exactness(view, s);
    if (o->exists)
        observe_topology(view, s);
    observe_source_access(view, e, s);
    observe_copied_volume(view, s);
    if (o->clone && s->temporary_pvc) {
        dc_temporary_pvc_origin(view, s, s->made_from);
        s->observed.temporary_pvc.origin = s->made_from;
    }
    s->observed.temporary_pvc.snapshot_gone = is_snapshot_gone(view, s);
    record_awaited_source(e, s);
}
