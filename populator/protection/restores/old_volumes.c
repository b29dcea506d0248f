// SPDX-License-Identifier: Apache-2.0
/* restores/old_volumes.c - retains the PVs of restores, and gives them up. */
#include "restores/old_volumes.h"

#include <string.h>

#include "base/num.h"
#include "base/text/uid_name.h"
#include "chain/lineage.h"
#include "runtime/cache_names.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/kept_inventory.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "snapshots/lineage.h"

bool dc_wr_endangers_snapshots(const json_t *volume, const json_t *classes,
                               const json_t *csi_drivers)
{
    const json_t *class = dc_json_find(classes, "metadata.name",
                                       dc_json_text_or_empty(volume, "spec.storageClassName"));
    const struct dc_storage_traits traits = dc_volume_traits(volume, class, csi_drivers);

    return dc_json_at(volume, "spec.csi") &&
           dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           !dc_volume_is_retained(volume) &&
           dc_judge_snapshots(&traits) != DC_SNAPSHOT_INDEPENDENT;
}

bool dc_wr_is_kept_for_data(const json_t *volume)
{
    return dc_volume_is_replaced(volume) && !dc_is_kept_because(volume, DC_KEPT_HAS_SNAPSHOTS);
}

bool dc_wr_is_old_volume_of(const json_t *volume, const json_t *undo)
{
    return dc_volume_is_replaced(volume) && !dc_json_is_deleting(volume) &&
           dc_annotation_equals(volume, DC_WR_ANNOTATION_UNDO, dc_uid(undo));
}

const char *dc_wr_get_own_policy(const json_t *volume)
{
    const char *saved = dc_json_annotation(volume, DC_ANNOTATION_RECLAIM_POLICY);

    return saved && dc_volume_is_replaced(volume)
               ? saved
               : dc_json_text_or_empty(volume, "spec.persistentVolumeReclaimPolicy");
}

bool dc_wr_has_own_retain_policy(const json_t *volume)
{
    return strcmp(dc_wr_get_own_policy(volume), "Retain") == 0;
}

/* --- Retaining a PV --- */

static void keep_volume(struct dc_outcome *out, const json_t *volume, const json_t *claim,
                        enum dc_kept_reason reason, const json_t *undo)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    dc_autojson json_t *lineage = dc_ws_get_lineage(claim, volume);
    char owner[DC_CLAIM_TEXT_SIZE];

    dc_kube_patch_test_identity(&patch, volume, true);
    if (!dc_json_at(volume, "metadata.annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_KEPT_FOR,
                        dc_format_claim_ref(volume, owner));
    dc_patch_annotation(&patch, volume, DC_WR_ANNOTATION_REPLACED, dc_uid(claim));
    dc_patch_annotation(&patch, volume, DC_WR_ANNOTATION_UNDO,
                        dc_json_str(undo, "metadata.uid"));
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_RECLAIM_POLICY,
                        dc_wr_get_own_policy(volume));
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_GIVEN_UP, NULL);
    dc_patch_annotation(&patch, volume, DC_ANNOTATION_CHARGED, "true");
    /* The lineage may be recorded only on the PVC, which is about to be deleted. */
    if (undo)
        dc_patch_annotation(&patch, volume, DC_ANNOTATION_LINEAGE, json_string_value(lineage));
    dc_set_original_policy(&patch, "Retain");
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

void dc_wr_keep_for_undo(struct dc_outcome *out, const json_t *volume, const json_t *claim,
                         const json_t *undo)
{
    const enum dc_kept_reason unlisted =
        dc_wr_has_own_retain_policy(volume) ? DC_KEPT_RETAINED : DC_KEPT_MAYBE_USED;

    keep_volume(out, volume, claim, undo ? DC_KEPT_REPLACED : unlisted, undo);
    if (undo)
        dc_add_event(
            out, DC_KUBE_NORMAL, "OldVolumeKept",
            "the old PV %s of PVC %s is kept for as long as WorkloadSnapshot %s exists",
            dc_name(volume), dc_name(claim), dc_name(undo));
    else
        dc_add_event(
            out, DC_KUBE_WARNING, "OldVolumeKept",
            "the old PV %s of PVC %s is kept because %s. If you do not need it, ask an "
            "administrator to free it",
            dc_name(volume), dc_name(claim), dc_kept_reasons[unlisted].cause);
}

void dc_wr_keep_for_snapshots(struct dc_outcome *out, const json_t *volume, const json_t *claim)
{
    keep_volume(out, volume, claim, DC_KEPT_HAS_SNAPSHOTS, NULL);
    dc_add_event(out, DC_KUBE_NORMAL, "OldVolumeKept",
                 "the old PV %s of PVC %s is kept until it has no snapshots, because its "
                 "driver may delete them with it",
                 dc_name(volume), dc_name(claim));
}

void dc_wr_set_final_policy(struct dc_outcome *out, const json_t *volume, const char *policy)
{
    /* DC_WR_ANNOTATION_REPLACED stays until the agents have recorded the undo. */
    static const char *const annotations[] = {DC_WR_ANNOTATION_UNDO, DC_ANNOTATION_CHARGED,
                                              DC_ANNOTATION_RECLAIM_POLICY, DC_ANNOTATION_KEPT,
                                              DC_ANNOTATION_KEPT_FOR};
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    for (size_t i = 0; i < DC_LEN(annotations); i++)
        dc_patch_annotation(&patch, volume, annotations[i], NULL);
    dc_set_original_policy(&patch, policy);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

/* --- The end of an undo snapshot --- */

void dc_wr_unlink_volume(struct dc_outcome *out, const json_t *volume, const char *given_up)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_patch_annotation(&patch, volume, DC_WR_ANNOTATION_UNDO, NULL);
    /*
     * If the PV is not marked as replaced, an administrator has changed it, or it is the new PV
     * of a move by release 0.5.0. That release set Retain, and an administrator may rely on it.
     */
    if (given_up && dc_volume_is_replaced(volume) &&
        !dc_is_kept_because(volume, DC_KEPT_MAYBE_USED))
        dc_patch_annotation(&patch, volume, DC_ANNOTATION_GIVEN_UP, given_up);
    else
        dc_patch_annotation(&patch, volume, DC_ANNOTATION_KEPT,
                            dc_kept_reasons[DC_KEPT_MAYBE_USED].name);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

/* --- The PVs of failed restores --- */

/*
 * A restore that ends just as a copy completes never learns of that PV. If its StorageClass
 * retains volumes, nobody else would either.
 */
static bool select_abandoned(const struct dc_runtime_config *config, const json_t *volume)
{
    const char *rest =
        dc_skip_prefix_and_uid(dc_json_text_or_empty(volume, "spec.claimRef.name"), "restore-");
    char claim[DC_CLAIM_TEXT_SIZE];

    (void)config;
    return dc_json_text_is(volume, "status.phase", "Released") &&
           dc_volume_is_retained(volume) && rest && rest[0] == '-' &&
           dc_annotation_equals(volume, DC_ANNOTATION_POPULATED_FROM,
                                dc_format_claim_ref(volume, claim)) &&
           !dc_json_annotation(volume, DC_ANNOTATION_KEPT);
}

static void reconcile_abandoned(struct dc_view *v, const json_t *volume, void *state,
                                struct dc_outcome *out)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef"), *restore;
    const json_t *restores = dc_view_in_namespace(v, DC_KUBE_WORKLOADRESTORE,
                                                  dc_json_text_or_empty(ref, "namespace"));
    char claim[DC_CLAIM_TEXT_SIZE];
    size_t i;

    (void)state;
    json_array_foreach (restores, i, restore)
        if (dc_json_at(restore, "metadata.finalizers") &&
            strstr(dc_json_text_or_empty(ref, "name"), dc_uid(restore)))
            return;
    dc_keep_volume(out, volume, DC_KEPT_MAYBE_SHARED, dc_format_claim_ref(volume, claim));
}

const struct dc_reconciler dc_wr_abandoned_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_abandoned,
    .reconcile = reconcile_abandoned,
};
