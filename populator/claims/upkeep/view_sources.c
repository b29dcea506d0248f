// SPDX-License-Identifier: Apache-2.0
/* claims/upkeep/view_sources.c - applies the steps of runtime/storage/view_protection.h. */
#include "claims/upkeep/view_sources.h"

#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/views.h"

#define KEY "protected"

static void add_protected_key(const json_t *object, struct dc_keys *ret)
{
    if (dc_kube_has_finalizer(object, DC_VIEW_SOURCE_FINALIZER) ||
        (!dc_namespace(object)[0] && dc_is_kept_for_views(object)))
        dc_keys_add(ret, NULL, KEY);
}

static const struct dc_index protected_claims = {DC_KUBE_PVC, add_protected_key};
static const struct dc_index protected_volumes = {DC_KUBE_PV, add_protected_key};

bool dc_has_view_source_finalizers(struct dc_view *view)
{
    return dc_view_count(view, &protected_claims, NULL, KEY) > 0;
}

static void update_protection(const struct dc_view *view, const json_t *volume,
                              const json_t *claim, bool has_views, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    char owner[DC_CLAIM_TEXT_SIZE];

    switch (dc_choose_protection_step(volume, claim, has_views, view->config->release)) {
    case DC_PROTECTION_ADD_FINALIZER:
        (void)dc_kube_patch_finalizer_add(&patch, claim, DC_VIEW_SOURCE_FINALIZER);
        dc_patch(out, DC_KUBE_PVC, claim, &patch);
        break;
    case DC_PROTECTION_REMOVE_FINALIZER:
        (void)dc_kube_patch_finalizer_remove(&patch, claim, DC_VIEW_SOURCE_FINALIZER);
        dc_patch(out, DC_KUBE_PVC, claim, &patch);
        break;
    case DC_PROTECTION_RETAIN_VOLUME:
        dc_kube_patch_test_identity(&patch, volume, true);
        /*
         * Overwrite any saved reclaim policy with the current one. A cached volume has its
         * StorageClass's policy saved there, but must return to Delete.
         */
        dc_kube_patch_add(&patch,
                          json_incref(dc_json_at(volume, "spec.persistentVolumeReclaimPolicy")),
                          "metadata", "annotations", DC_ANNOTATION_RECLAIM_POLICY);
        dc_mark_volume_kept(&patch, volume, DC_KEPT_HAS_VIEWS,
                            dc_claim_text(dc_namespace(claim), dc_name(claim), owner));
        dc_patch(out, DC_KUBE_PV, volume, &patch);
        break;
    case DC_PROTECTION_RESTORE_POLICY:
        dc_kube_patch_test_identity(&patch, volume, true);
        dc_restore_reclaim_policy(&patch, volume);
        dc_patch(out, DC_KUBE_PV, volume, &patch);
        break;
    case DC_PROTECTION_NO_CHANGE:
        break;
    }
}

static void reconcile_sources(struct dc_view *view, const json_t *unused, void *state,
                              struct dc_outcome *out)
{
    json_t *sources = (json_t *)(uintptr_t)dc_list_view_sources(view), *object;
    const json_t *claims = dc_view_find(view, &protected_claims, NULL, KEY);
    const json_t *volumes = dc_view_find(view, &protected_volumes, NULL, KEY);
    const char *name;
    size_t i;

    (void)unused;
    (void)state;
    out->finished = true;
    json_object_foreach (sources, name, object)
        update_protection(view, object, dc_find_bound_claim(view, object), true, out);
    json_array_foreach (claims, i, object) {
        const json_t *source =
            json_object_get(sources, dc_json_text_or_empty(object, "spec.volumeName"));

        if (!dc_json_text_is(source, "spec.claimRef.uid", dc_uid(object)))
            update_protection(view, NULL, object, false, out);
    }
    json_array_foreach (volumes, i, object)
        if (!json_object_get(sources, dc_name(object)))
            update_protection(view, object, NULL, false, out);
}

const struct dc_reconciler dc_view_source_reconciler = {
    .single = true,
    .reconcile = reconcile_sources,
};
