// SPDX-License-Identifier: Apache-2.0
/* observe/clone_exactness.c - applies the traits of the source's storage to a Clone. */
#include "observe/clone_exactness.h"

#include <string.h>

#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/text/uid_name.h"
#include "observe/reader.h"
#include "runtime/cdi_names.h"
#include "runtime/read_lock_names.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/restored_claim.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "shared/source_spec/source_spec.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/permitted_routes.h"
#include "shared/volumes/trusted_attributes.h"

bool dc_belongs_to_export(const json_t *claim)
{
    const json_t *owner = dc_find_owner(claim, "VolumeExport");
    const char *name = dc_json_text_or_empty(claim, "metadata.name"),
               *uid = dc_json_str(owner, "uid");
    const size_t prefix = strlen(DC_EXPORT_ID_PREFIX);

    return uid && strncmp(name, DC_EXPORT_ID_PREFIX, prefix) == 0 &&
           strncmp(name + prefix, uid, strlen(uid)) == 0;
}

bool dc_is_cdi_clone(const struct dc_observation *s)
{
    const char *clone = s->observed.claim.source_name;

    return dc_is_prefix_and_uid(clone, DC_DATAVOLUME_SOURCE_PREFIX) ||
           dc_is_prefix_and_uid(clone, DC_CLAIM_SOURCE_PREFIX);
}

static struct dc_storage_traits get_source_traits(struct dc_view *view,
                                                  const struct dc_observation *s)
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const json_t *class = dc_class_of(view, s->source_volume);

    /* Without the source's StorageClass, use the one that the snapshot is restored into. */
    if (!class)
        class =
            dc_json_text_is(s->class, "provisioner", o->driver)
                ? s->class
                : dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, s->observed.copy_source.class);
    return s->source_volume ? dc_lookup_volume_traits(view, s->source_volume, class)
                            : dc_former_volume_traits(o->driver, o->block, class,
                                                      dc_view_all(view, DC_KUBE_CSIDRIVER));
}

/* A clone of a cached volume has its own spec, without the user's settings. */
static bool accepts_loss(const struct dc_observation *s, const char *loss)
{
    const json_t *spec =
        s->cache.clone ? json_object_get(s->source, "spec") : dc_observation_source_spec(s);

    return dc_json_strings_contain(json_object_get(spec, "acceptedLosses"), loss);
}

/* Nothing writes to a cached volume, and an exact copy waits for its source in its own way. */
bool dc_clone_copies_live_files(struct dc_view *view, const struct dc_observation *s)
{
    return !s->cache.clone && !s->observed.origin.exact && !accepts_loss(s, "LiveFiles") &&
           get_source_traits(view, s).snapshots_atomic == DC_TRAIT_NO;
}

/* This also finds the views of version 0.4, which did not record their source. */
static bool requests_view(const json_t *claim)
{
    return dc_is_read_only(claim) && dc_json_at(claim, "spec.dataSource");
}

static void observe_view(struct dc_view *view, struct dc_observation *s)
{
    const json_t *claim = s->observed.temporary_pvc.ours && requests_view(s->temporary_pvc)
                              ? s->temporary_pvc
                              : s->copy_source;

    if (!requests_view(claim))
        return;
    const enum dc_source_state state =
        dc_get_source_state(view, dc_find_view_source(view, claim));

    s->observed.view = (struct dc_obs_view){.exists = true,
                                            .has_source = state != DC_VIEW_SOURCE_GONE,
                                            .is_protected = state == DC_VIEW_SOURCE_PROTECTED};
}

static void observe_permitted_routes(struct dc_view *view, const struct dc_storage_traits *t,
                                     struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_permitted_routes routes = dc_get_permitted_routes(
        view, s->observer->agents, s->source_volume, dc_is_duplicate_established(s));

    if (routes.duplicate_pv && o->refused != DC_REFUSED_DEVICE)
        return;
    o->forbids_duplicates = true;
    o->is_untested = !routes.read_lock;
    if (routes.read_lock) {
        dc_view_subscribe(view, DC_READ_FENCE_POLICY);
        o->lacks_read_fence = s->observer->lacks_read_fence;
    }
    /* A scratch volume has the source's StorageClass, whatever the target's can restore. */
    o->unrestorable = t->snapshots_restorable == DC_TRAIT_NO;
    o->has_exact_scratch =
        t->exact_restores == DC_EXACT &&
        !dc_class_names_storage_after_claim(dc_class_of(view, s->source_volume));
}

/*
 * Restores and exports report a loss themselves. A backup tool's restore has no Clone that
 * could accept one.
 */
static bool is_part_of_operation(const struct dc_observation *s)
{
    const json_t *owner;
    size_t i;

    json_array_foreach (dc_json_at(s->source, "metadata.ownerReferences"), i, owner)
        if (dc_starts_with(dc_json_text_or_empty(owner, "apiVersion"), DC_PROTECTION_GROUP "/"))
            return true;
    return dc_has_implicit_source(s->claim);
}

/* CDI's kinds and cached Imports state whether the volume has only a disk image. */
static bool needs_file_metadata(const struct dc_observation *s)
{
    if (s->observed.claim.block || is_part_of_operation(s))
        return false;
    if (strcmp(s->observed.claim.source_kind, "Import") == 0)
        return dc_source_is_tree(json_object_get(s->source, "spec"));
    return !dc_is_cdi_clone(s) ||
           dc_annotation_equals(s->claim, DC_ANNOTATION_CDI_CONTENT, "archive") ||
           dc_annotation_equals(s->origin, DC_ANNOTATION_CDI_CONTENT, "archive");
}

bool dc_clone_rejects_volume(const struct dc_observation *s, const json_t *volume)
{
    return dc_json_annotation(volume, DC_ANNOTATION_NOT_PRESERVED) && needs_file_metadata(s) &&
           !accepts_loss(s, "MetadataNotPreserved") && !accepts_loss(s, "UntestedStorage");
}

static void observe_snapshot_loss(const struct dc_storage_traits *t, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;
    const char *loss = o->lossy ? "MetadataNotPreserved" : "UntestedStorage";

    o->has_exact_view = dc_get_best_exactness(t, o->offers_view) == DC_EXACT;
    if (t->exact_restores != DC_EXACT && needs_file_metadata(s) && !accepts_loss(s, loss))
        o->unaccepted_loss = loss;
}

static void observe_pod_loss(struct dc_observation *s)
{
    static const char loss[] = "MetadataNotPreserved";
    struct dc_obs_origin *o = &s->observed.origin;

    if (o->exact && !o->block && needs_file_metadata(s) &&
        dc_may_have_trusted_attributes(s->source_volume) && !accepts_loss(s, loss))
        o->unaccepted_pod_loss = loss;
}

void dc_observe_clone_exactness(struct dc_view *view, struct dc_observation *s)
{
    struct dc_obs_origin *o = &s->observed.origin;

    observe_view(view, s);
    if (!o->exists)
        return;
    const struct dc_storage_traits t = get_source_traits(view, s);

    o->is_broken_view = !o->snapshot && dc_is_broken_view(view, s->source_volume);
    o->lossy = t.exact_restores == DC_LOSSY || t.exact_restores == DC_EXACT_WHEN_READ_ONLY;
    o->unrestorable =
        t.snapshots_restorable == DC_TRAIT_NO &&
        dc_lookup_class_traits(view, s->class).snapshots_restorable != DC_TRAIT_YES;
    o->offers_view =
        o->lossy && dc_should_read_through_view(
                        &t, dc_get_source_state(view, s->source_volume) != DC_VIEW_SOURCE_GONE);
    o->becomes_view = o->offers_view && o->snapshot && s->observed.claim.read_only &&
                      dc_belongs_to_export(s->claim);
    observe_snapshot_loss(&t, s);
    observe_pod_loss(s);
    if (!o->snapshot)
        observe_permitted_routes(view, &t, s);
    /* Only a proxy PVC in the source's namespace can be cloned without a duplicate PV. */
    if (o->forbids_duplicates && !s->observed.class.per_tenant)
        return;
    if (o->snapshot || t.exact_clones == DC_TRAIT_NO)
        return;
    o->by_volume =
        (t.exact_clones == DC_TRAIT_YES && (t.exact_restores != DC_EXACT || o->unrestorable)) ||
        (!o->lossy && !o->unaccepted_loss && dc_class_clones_volumes(view, s->class));
}

const char *dc_describe_clone_loss(struct dc_view *view, const struct dc_observation *s,
                                   enum dc_strategy strategy, char ret[DC_LOSS_TEXT_SIZE])
{
    const struct dc_obs_origin *o = &s->observed.origin;
    const struct dc_obs_copy_source *scratch = &s->observed.copy_source;
    struct dc_storage_traits t = get_source_traits(view, s);
    const char *earlier = dc_json_annotation(s->source_volume, DC_ANNOTATION_NOT_PRESERVED);

    /* File metadata that the cached volume has lost is also missing from its clones. */
    if (s->cache.clone && earlier)
        return earlier;
    if (strategy == DC_STRATEGY_COPY)
        return scratch->ready && !scratch->deleting && !scratch->duplicate_pv_of[0]
                   ? dc_describe_snapshot_loss(&t, requests_view(s->copy_source), ret)
                   : NULL;
    if (o->by_volume && t.exact_clones == DC_TRAIT_YES)
        return NULL;
    /*
     * Mounting the snapshot in place would keep the file metadata, but spec.strategy demands a
     * writable restore, which loses it.
     */
    if (o->offers_view && !o->becomes_view)
        t.exact_restores = DC_LOSSY;
    return dc_describe_snapshot_loss(&t, o->becomes_view, ret);
}
