// SPDX-License-Identifier: Apache-2.0
/* claims/observe_clone.c - a Clone as the plan sees it. See clone.h. */
#include <stdio.h>
#include <string.h>

#include "agents/copy_source.h"
#include "agents/device_clone.h"
#include "agents/new_volume.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/clone.h"
#include "claims/datavolume_right.h"
#include "claims/direct_mode.h"
#include "plan/known_drivers.h"
#include "runtime/claim_data.h"

#define MANAGED_BY    "snapshot.storage.kubernetes.io/managed-by"
#define DEFAULT_CLASS "snapshot.storage.kubernetes.io/is-default-class"

static bool is_default(const json_t *class)
{
    const char *note = dc_json_annotation(class, DEFAULT_CLASS);

    return note && strcmp(note, "true") == 0;
}

/* deletionPolicy and labels are nothing to our snapshots. */
static bool is_alike(const json_t *a, const json_t *b)
{
    json_t *of_a = json_object_get(a, "parameters"), *of_b = json_object_get(b, "parameters");

    return (json_object_size(of_a) == 0 && json_object_size(of_b) == 0) ||
           json_equal(of_a, of_b);
}

/*
 * The driver's default one, else the first by name where the choice makes no difference. "": s->classless
 * says why there is none.
 */
static const char *class_of(const struct dc_kube_cache *classes, const char *driver,
                            struct dc_observation *s)
{
    const json_t *best = NULL;
    bool differ = false;

    for (void *it = dc_kube_cache_first(classes); it; it = dc_kube_cache_next(classes, it)) {
        const json_t *class = dc_kube_cache_object(it);
        int rank = is_default(class) - (best && is_default(best));

        if (!dc_json_text_is(class, "driver", driver) || (best && rank < 0))
            continue;
        differ = best && rank == 0 && (differ || !is_alike(best, class));
        if (!best || rank > 0 ||
            strcmp(dc_json_text_or_empty(class, "metadata.name"),
                   dc_json_text_or_empty(best, "metadata.name")) < 0)
            best = class;
    }
    if (!best)
        (void)snprintf(s->classless, sizeof s->classless,
                       "there is no VolumeSnapshotClass of the source's driver");
    else if (differ)
        (void)snprintf(s->classless, sizeof s->classless,
                       "the source's driver has several VolumeSnapshotClasses with different "
                       "parameters: annotate one of them, and no other, with " DEFAULT_CLASS
                       "=true");
    else if (dc_class_names_snapshot(best))
        (void)snprintf(s->classless, sizeof s->classless,
                       "VolumeSnapshotClass %.200s names its Secrets by the snapshot, which "
                       "would be a hidden one",
                       dc_json_text_or_empty(best, "metadata.name"));
    return s->classless[0] ? "" : dc_json_text_or_empty(best, "metadata.name");
}

const char *dc_clone_node(const struct dc_caches *caches, const json_t *origin_volume,
                          bool snapshot)
{
    const char *label = dc_json_label(origin_volume, MANAGED_BY), *best = "";

    if (snapshot)
        return label ? label : "";
    if (!dc_json_at(origin_volume, "spec.nodeAffinity.required"))
        return "";
    for (void *it = dc_kube_cache_first(caches->nodes); it;
         it = dc_kube_cache_next(caches->nodes, it)) {
        const json_t *node = dc_kube_cache_object(it);
        const char *name = dc_json_text_or_empty(node, "metadata.name");

        if (dc_volume_fits_node(origin_volume, node) && (!best[0] || strcmp(name, best) < 0))
            best = name;
    }
    return best;
}

static bool is_on(const struct dc_caches *caches, const json_t *v, bool snapshot,
                  const char *selected)
{
    const char *label = dc_json_label(v, MANAGED_BY);
    const json_t *node = selected[0] ? dc_kube_cache_get(caches->nodes, NULL, selected) : NULL;

    if (snapshot)
        return !label || strcmp(label, selected) == 0;
    return node && dc_volume_fits_node(v, node);
}

static void observe_snapshot(const struct dc_caches *caches, struct dc_observation *s,
                             struct dc_obs_origin *o)
{
    const char *content = dc_json_str(s->origin, "status.boundVolumeSnapshotContentName");
    const json_t *v = content ? dc_kube_cache_get(caches->contents, NULL, content) : NULL;

    /* Both must name each other, or one could have another namespace's content. */
    if (v && !dc_json_text_is(v, "spec.volumeSnapshotRef.uid",
                              dc_json_text_or_empty(s->origin, "metadata.uid")))
        v = NULL;
    s->origin_volume = dc_observation_hold(s, (json_t *)(uintptr_t)v);
    o->ready = json_is_true(dc_json_at(s->origin, "status.readyToUse")) &&
               dc_json_str(v, "status.snapshotHandle");
    o->problem = dc_json_text_or_empty(s->origin, "status.error.message");
    o->driver = dc_json_text_or_empty(v, "spec.driver");
    o->block = dc_json_str(v, "spec.sourceVolumeMode")
                   ? dc_json_text_is(v, "spec.sourceVolumeMode", "Block")
                   : s->observed.claim.block;
    o->bytes = dc_json_quantity(s->origin, "status.restoreSize");
}

static const char *user_node(struct dc_observation *s, const char *node)
{
    (void)snprintf(s->user, sizeof s->user, "node %s, to which it is attached", node);
    return s->user;
}

/*
 * Whether the Clone is the one of a DataVolume, or of a claim with CDI's annotations: by the name in the claim's
 * dataSourceRef, which cannot be changed and ends in a UID.
 */
static bool stands_for_cdi(const char *clone)
{
    static const char *const prefixes[] = {DC_DATAVOLUME_SOURCE_PREFIX, DC_CLAIM_SOURCE_PREFIX};
    const size_t uid_length = 36;

    for (size_t i = 0; i < DC_LEN(prefixes); i++) {
        size_t length = strlen(prefixes[i]);

        if (strncmp(clone, prefixes[i], length) == 0 && strlen(clone + length) == uid_length)
            return strspn(clone + length, "0123456789abcdef-") == uid_length;
    }
    return false;
}

/*
 * Who has a claim's volume: what an agent reads must not be written meanwhile. A node that has it without a pod may not
 * have flushed it yet.
 */
static const char *find_user(const struct dc_caches *caches, struct dc_observation *s,
                             bool *ret_writes)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const json_t *pod = dc_pod_writing_claim(caches->users, o->ns, o->name);
    const char *node;

    *ret_writes = pod != NULL;
    if (!pod)
        pod = dc_pod_of_claim(caches->users, o->ns, o->name, false);
    if (pod) {
        (void)snprintf(s->user, sizeof s->user, "pod %s",
                       dc_json_text_or_empty(pod, "metadata.name"));
        return s->user;
    }
    node = o->volume[0] ? dc_attached_to(caches->attachments, o->volume) : NULL;
    *ret_writes = node != NULL;
    return node ? user_node(s, node) : "";
}

static void observe_claim(const struct dc_caches *caches, struct dc_observation *s,
                          struct dc_obs_origin *o)
{
    const char *volume = dc_json_str(s->origin, "spec.volumeName");
    const json_t *v = volume ? dc_kube_cache_get(caches->volumes, NULL, volume) : NULL;
    bool of_cdi = stands_for_cdi(s->observed.claim.source_name), writes;

    if (v && !dc_json_text_is(v, "spec.claimRef.uid",
                              dc_json_text_or_empty(s->origin, "metadata.uid")))
        v = NULL;
    s->origin_volume = dc_observation_hold(s, (json_t *)(uintptr_t)v);
    o->ready = v && dc_json_text_is(s->origin, "status.phase", "Bound");
    o->driver = dc_json_text_or_empty(v, "spec.csi.driver");
    o->volume = dc_json_text_or_empty(v, "metadata.name");
    o->block = dc_json_text_is(v, "spec.volumeMode", "Block");
    o->bytes = dc_json_quantity(v, "spec.capacity.storage");
    o->user = find_user(caches, s, &writes);
    o->written = of_cdi && writes;
    o->unfilled = dc_claim_data_of(s->origin, v) == DC_DATA_MISSING;
}

static void observe_grant(const struct dc_caches *caches, struct dc_observation *s,
                          struct dc_obs_origin *o)
{
    bool own = strcmp(o->ns, s->observed.claim.ns) == 0;
    const char *since, *made = dc_json_text_or_empty(s->hidden, "metadata.creationTimestamp");

    const struct dc_clone_wish wish = {s->observed.claim.ns, s->observed.claim.source_name,
                                       o->ns, o->name, o->snapshot};

    if (!own)
        s->grant = dc_observation_hold(s, dc_clone_permit(caches, &wish, &o->ungranted));
    since = dc_json_text_or_empty(s->grant, "metadata.creationTimestamp"); /* RFC 3339, UTC */
    o->granted = own || s->grant;
    o->covered = own || (s->grant && strcmp(since, made) <= 0);
}

static void observe_origin(const struct dc_observe_config *config,
                           const struct dc_caches *caches, struct dc_observation *s,
                           const json_t *spec)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const char *ns = dc_json_str(spec, "source.namespace");

    o->snapshot = dc_json_text_is(spec, "source.kind", "VolumeSnapshot");
    o->ns = ns ? ns : s->observed.claim.ns;
    o->name = dc_json_text_or_empty(spec, "source.name");
    o->pinned = dc_clone_way(dc_json_text_or_empty(spec, "strategy"));
    o->snapshots_known = caches->snapshots_known;
    o->grants_known = caches->grants_known;
    observe_grant(caches, s, o);
    /* With a P it was allowed then, and is looked at to see whether P has its data. */
    if (!o->granted && !s->hidden)
        return; /* nothing of it is looked at */
    s->origin = dc_observation_hold(
        s, dc_kube_cache_get(o->snapshot ? caches->snapshots : caches->claims, o->ns, o->name));
    o->uid = dc_json_text_or_empty(s->origin, "metadata.uid");
    o->exists = s->origin && !dc_json_is_deleting(s->origin);
    if (!o->exists)
        return;
    if (o->snapshot)
        observe_snapshot(caches, s, o);
    else
        observe_claim(caches, s, o);
    o->snapshot_class = class_of(caches->snapshot_classes, o->driver, s);
    o->on_selected =
        is_on(caches, s->origin_volume, o->snapshot, s->observed.claim.selected_node);
    o->node = s->origin_volume ? dc_clone_node(caches, s->origin_volume, o->snapshot) : "";
    o->direct = dc_is_direct(config, caches, o->driver, "", s->observed.now_ms);
    o->attaches = !json_is_false(
        dc_json_at(dc_kube_cache_get(caches->drivers, NULL, o->driver), "spec.attachRequired"));
}

/*
 * The source's volume under a second name. One whose claim is gone may be held by a node still, where
 * a pod of the source's owner has taken the volume over: then that one uses it.
 */
static void observe_second_volume(const struct dc_caches *caches, const struct dc_entry *e,
                                  struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    struct dc_obs_origin *o = &s->observed.origin;
    char name[DC_SECOND_VOLUME_NAME_SIZE];
    json_t *v = dc_kube_cache_get(caches->volumes, NULL, dc_second_volume_name(e->uid, name));
    bool lost = dc_json_text_is(s->copy_source, "status.phase", "Lost");

    dc_observation_hold(s, v);
    if (!dc_second_volume_of(v)[0] && dc_json_text_is(s->copy_source, "spec.volumeName", name))
        t->second_volume_of =
            lost ? dc_json_text_or_empty(s->copy_source, "spec.volumeName") : o->volume;
    if (!dc_second_volume_of(v)[0])
        return;
    if (dc_json_is_deleting(v) && !s->copy_source) {
        const char *node = dc_attached_to(caches->attachments, name);

        if (node && !o->user[0])
            o->user = user_node(s, node);
        return;
    }
    s->second_volume = v;
    t->second_volume_of = dc_second_volume_of(v);
    t->half = !s->copy_source;
    t->exists = true;
    t->deleting = t->deleting || dc_json_is_deleting(v);
}

/* Of a twin both are made by us. */
static void observe_copy_volume(const struct dc_observe_config *config,
                                const struct dc_caches *caches, struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    const char *of;

    t->made = dc_new_volume_is_awaited(s->copy_source);
    if (t->made)
        s->copy_source_volume = dc_new_volume_find(caches->volumes, s->copy_source);
    else if (t->volume[0])
        s->copy_source_volume = dc_kube_cache_get(caches->volumes, NULL, t->volume);
    dc_observation_hold(s, s->copy_source_volume);
    t->made = t->made && s->copy_source_volume;
    t->foreign = !dc_second_volume_of(s->copy_source_volume)[0] &&
                 dc_volume_is_foreign(s->copy_source_volume, s->copy_source);
    t->returned = dc_volume_is_returned(s->copy_source_volume, config->volumes_ns, &of);
}

static void observe_copy_source(const struct dc_observe_config *config,
                                const struct dc_caches *caches, const struct dc_entry *e,
                                struct dc_observation *s)
{
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE], of[DC_UID_SIZE];
    const char *uid;

    s->copy_source = dc_kube_cache_get(caches->claims, config->volumes_ns,
                                       dc_copy_source_name(e->uid, name));
    dc_observation_hold(s, s->copy_source);
    if (!dc_copy_source_is_ours(s->copy_source, config->volumes_ns, &uid))
        s->copy_source = NULL;
    t->exists = s->copy_source != NULL;
    t->deleting = dc_json_is_deleting(s->copy_source);
    observe_second_volume(caches, e, s);
    t->volume = dc_json_text_or_empty(s->copy_source, "spec.volumeName");
    observe_copy_volume(config, caches, s);
    t->ready = dc_json_text_is(s->copy_source, "status.phase", "Bound") &&
               s->copy_source_volume && !t->foreign && !t->returned;
    if (e->problem && dc_json_text_is(s->copy_source, "metadata.uid", e->problem_of))
        t->problem = e->problem;
    dc_copy_source_origin(caches, config->volumes_ns, s->copy_source, of);
    t->other = s->copy_source && !t->second_volume_of[0] && s->observed.origin.uid[0] &&
               strcmp(of, s->observed.origin.uid) != 0;
    if (s->observed.origin.driver[0])
        t->class =
            dc_copy_source_class(caches, s->observed.origin.driver,
                                 dc_json_text_or_empty(s->origin, "spec.storageClassName"));
}

/* What a pod needs to read the source safely. */
static void observe_reading(const struct dc_caches *caches, struct dc_entry *e,
                            struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    struct dc_obs_copy_source *t = &s->observed.copy_source;
    const struct dc_device_clone_spec device = dc_device_clone_of_copy(caches, s);

    if (strcmp(e->fill.reason, dc_err_reason(DC_NOT_REPLAYED)) == 0)
        e->skips_journal = true;
    o->skips_journal = !o->block && (e->skips_journal || dc_driver_skips_journal(o->driver));
    if (t->ready && !s->hidden)
        t->device = dc_device_clone_next(&device);
}

/* So that a change of what it names finds U, and one snapshot finds all who wait for one. */
static void note_origin(struct dc_entry *e, const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    bool waits = o->exists && o->ready && !s->hidden && !s->observed.shared_snapshot.exists &&
                 o->pinned != DC_WAY_COPY && o->block == s->observed.claim.block &&
                 strcmp(o->driver, s->observed.class.provisioner) == 0;

    e->at_rest = !o->snapshot && stands_for_cdi(s->observed.claim.source_name);
    /* Without memory, U waits for something else to change. */
    (void)dc_text_set(&e->origin_ns, o->clone ? o->ns : "");
    (void)dc_text_set(&e->origin_name, o->clone ? o->name : "");
    (void)snprintf(e->origin, sizeof e->origin, "%s",
                   waits ? dc_json_text_or_empty(s->origin, "metadata.uid") : "");
}

void dc_observe_clone(const struct dc_observe_config *config, const struct dc_caches *caches,
                      struct dc_entry *e, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const json_t *spec = dc_observation_source_spec(s);

    *o = (struct dc_obs_origin){.ns = "",
                                .name = "",
                                .uid = "",
                                .problem = "",
                                .driver = "",
                                .volume = "",
                                .snapshot_class = "",
                                .classless = s->classless,
                                .ungranted = "",
                                .node = "",
                                .user = ""};
    s->observed.copy_source = (struct dc_obs_copy_source){
        .volume = "", .second_volume_of = "", .class = "", .problem = ""};
    o->clone = spec && strcmp(s->observed.claim.source_kind, "Clone") == 0 &&
               !s->observed.source.refusal[0];
    if (o->clone)
        observe_origin(config, caches, s, spec);
    dc_observe_clone_snapshot(config, caches, e, s);
    observe_copy_source(config, caches, e, s);
    observe_reading(caches, e, s);
    if (s->observed.hidden.way == DC_WAY_COPY && s->observed.hidden.copied[0])
        s->copied = dc_observation_hold(
            s, dc_kube_cache_get(caches->volumes, NULL, s->observed.hidden.copied));
    if (o->clone && s->hidden) {
        dc_hidden_claim_origin(caches, config->volumes_ns, s, s->made_from);
        s->observed.hidden.origin = s->made_from;
    }
    note_origin(e, s);
}
