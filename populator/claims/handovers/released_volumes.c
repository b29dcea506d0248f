// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/released_volumes.c - deletes retained PVs that nobody has used, and counts
 * the PVs that are kept.
 */
#include "claims/handovers/released_volumes.h"

#include <string.h>

#include "claims/handovers/handover_queries.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/private_storage.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/device_clone.h"

static bool has_claim_name_prefix(const json_t *volume, const char *prefix)
{
    return strncmp(dc_json_text_or_empty(volume, "spec.claimRef.name"), prefix,
                   strlen(prefix)) == 0;
}

/*
 * Whether the PV held a temporary copy of a clone's or export's source. Such PVs never go to a
 * user. The PVC's name can be trusted, because only the controller creates PVCs in its
 * namespace.
 */
static bool is_scratch_volume(const json_t *volume)
{
    return has_claim_name_prefix(volume, DC_COPY_SOURCE_NAME_PREFIX) ||
           has_claim_name_prefix(volume, DC_DEVICE_CLONE_PREFIX);
}

/*
 * Selects scratch volumes, and PVs that arrived after their temporary PVC had gone. Each of
 * these annotations shows that the PV was not new, or that somebody has decided about it
 * already.
 */
static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    static const char *const excluding[] = {DC_ANNOTATION_KEPT, DC_ANNOTATION_RECLAIM_POLICY,
                                            DC_ANNOTATION_POPULATED,
                                            DC_ANNOTATION_BOUND_BY_CONTROLLER, NULL};
    enum dc_kept_reason reason;

    if (!dc_volume_is_kept(volume, config->volumes_ns, &reason) ||
        reason != DC_KEPT_MAYBE_SHARED ||
        !dc_json_text_is(volume, "spec.claimRef.namespace", config->volumes_ns))
        return false;
    for (const char *const *key = excluding; *key; key++)
        if (dc_json_annotation(volume, *key))
            return false;
    return dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           (is_scratch_volume(volume) ||
            has_claim_name_prefix(volume, DC_TEMPORARY_PVC_NAME_PREFIX));
}

static bool is_private(struct dc_view *view, const json_t *volume)
{
    const json_t *class = dc_class_of(view, volume);

    /*
     * Older releases used one PVC name for all attempts, so a directory that is named after the
     * PVC may also hold the user's volume.
     */
    if (dc_class_names_storage_after_claim(class) && !is_scratch_volume(volume))
        return false;
    return dc_volume_has_private_storage(view, volume);
}

static void reconcile_volume(struct dc_view *view, const json_t *volume, void *state,
                             struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    const char *holder = dc_json_text_or_empty(volume, "spec.claimRef.uid");
    struct dc_handover_result agents = {.verdict.history = DC_HISTORY_UNUSED};

    (void)state;
    if (!is_scratch_volume(volume))
        agents = dc_query_handover(view->context, view, holder, NULL);
    if (agents.verdict.history == DC_HISTORY_PENDING)
        return;
    const struct dc_permit permit = dc_judge_volume(&(struct dc_volume_facts){
        .uid = dc_uid(volume),
        .holder = DC_HOLDER_DELETED,
        .history = agents.verdict.history,
        .storage = is_private(view, volume) ? DC_STORAGE_PRIVATE : DC_STORAGE_UNKNOWN});

    out->finished = true;
    dc_kube_patch_test_identity(&patch, volume, true);
    dc_save_reclaim_policy(&patch, volume);
    /*
     * Do not annotate an unused PV as kept, so that it is still deleted if an administrator
     * later declares that its StorageClass shares no storage.
     */
    if (!permit.may_release) {
        dc_keep_volume(out, volume, permit.keep_reason,
                       agents.handover ? agents.handover->claim : "");
    } else if (dc_allow_deletion(&patch, volume, permit)) {
        dc_forget_handover_key(view->context, holder);
        dc_patch(out, DC_KUBE_PV, volume, &patch);
    }
}

const struct dc_reconciler dc_released_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .reconcile = reconcile_volume,
};

static void add_released_key(const json_t *volume, struct dc_keys *ret)
{
    const bool is_released = dc_json_text_is(volume, "status.phase", "Released");

    if (is_released || dc_is_kept_duplicate(volume))
        dc_keys_add(ret, NULL, "Released");
}

void dc_count_kept_volumes(struct dc_view *view, size_t counts[DC_KEPT_VOLUME_REASONS])
{
    static const struct dc_index released = {DC_KUBE_PV, add_released_key};
    const json_t *volumes = dc_view_find(view, &released, NULL, "Released"), *volume;
    enum dc_kept_reason reason;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_volume_is_kept(volume, view->config->volumes_ns, &reason))
            counts[reason]++;
}
