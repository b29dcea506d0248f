// SPDX-License-Identifier: Apache-2.0
/*
 * restores/old_volumes.c - keeps a replaced PV if deleting it could destroy data (I20).
 *
 * Some drivers store snapshots inside their volume. Deleting the old volume would then destroy
 * the undo snapshot and every earlier one. The record is on the PV, because it outlives the
 * restore.
 */
#include "restores/restores.h"

#include "runtime/storage/destroy.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/volume_snapshots.h"

/*
 * The UID of the replaced PVC. A PV that an administrator has given to another PVC is left
 * alone.
 */
#define ANNOTATION_REPLACED_CLAIM DC_PREFIX "replaced-claim-uid"

enum { LISTING_SNAPSHOTS = 1 }; /* A value of view->step. */
enum { ITEMS_PER_PAGE = 250, RETRY_MS = 60000 };

bool dc_wr_endangers_snapshots(const json_t *volume, const json_t *classes)
{
    const json_t *class = dc_json_find(classes, "metadata.name",
                                       dc_json_text_or_empty(volume, "spec.storageClassName"));

    return dc_json_at(volume, "spec.csi") &&
           dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           !dc_volume_is_retained(volume) &&
           !dc_volume_traits(volume, class).snapshots_outlive_volume;
}

bool dc_wr_is_kept_for_snapshots(const json_t *volume)
{
    return dc_annotation_equals(volume, DC_ANNOTATION_KEPT,
                                dc_kept_reasons[DC_KEPT_HAS_SNAPSHOTS].name) &&
           dc_annotation_equals(volume, ANNOTATION_REPLACED_CLAIM,
                                dc_json_text_or_empty(volume, "spec.claimRef.uid"));
}

void dc_wr_keep_old_volume(struct dc_outcome *out, const json_t *volume, const json_t *claim)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_kube_patch_add(&patch, json_string(dc_kept_reasons[DC_KEPT_HAS_SNAPSHOTS].name),
                      "metadata", "annotations", DC_ANNOTATION_KEPT);
    dc_kube_patch_add(&patch, json_sprintf("%s/%s", dc_namespace(claim), dc_name(claim)),
                      "metadata", "annotations", DC_ANNOTATION_KEPT_FOR);
    dc_kube_patch_add(&patch, json_string(dc_uid(claim)), "metadata", "annotations",
                      ANNOTATION_REPLACED_CLAIM);
    dc_retain_volume(&patch, volume);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
    dc_add_event(out, DC_KUBE_NORMAL, "OldVolumeKept",
                 "the old PV %s of PVC %s is kept until it has no snapshots, because its "
                 "driver may delete them with it",
                 dc_name(volume), dc_name(claim));
}

/* --- Writes that the undo snapshot lacks --- */

bool dc_wr_endangers_writes(const json_t *volume, const json_t *pods)
{
    const json_t *pod;
    size_t i;

    if (!dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) ||
        (dc_volume_is_retained(volume) && !dc_wr_is_kept_for_snapshots(volume)))
        return false;
    json_array_foreach (pods, i, pod)
        if (dc_json_str(pod, "spec.nodeName") &&
            dc_ws_pod_holds_pvc(pod, dc_json_text_or_empty(volume, "spec.claimRef.name")))
            return true;
    return false;
}

void dc_wr_keep_written_volume(struct dc_outcome *out, const json_t *volume,
                               const json_t *claim)
{
    char owner[DC_CLAIM_TEXT_SIZE];

    dc_keep_volume(out, volume, DC_KEPT_MAYBE_USED,
                   dc_claim_text(dc_namespace(claim), dc_name(claim), owner));
    dc_add_event(
        out, DC_KUBE_WARNING, "OldVolumeKept",
        "the old PV %s of PVC %s is kept, because a pod used it after the undo snapshot "
        "was taken. If you do not need its data, ask an administrator to free it",
        dc_name(volume), dc_name(claim));
}

/* --- Freeing a PV after its last snapshot --- */

static void restore_policy(const json_t *volume, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_kube_patch_remove(&patch, "metadata", "annotations", ANNOTATION_REPLACED_CLAIM);
    dc_restore_reclaim_policy(&patch, volume);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static bool contains_snapshot_of(const json_t *page, const json_t *volume)
{
    const json_t *content;
    size_t i;

    json_array_foreach (json_object_get(page, "items"), i, content)
        if (dc_is_snapshot_of(content, volume))
            return true;
    return false;
}

/* The cache may lack the undo snapshot, so the API server has to confirm that there is none. */
static void free_if_confirmed(const struct dc_view *v, const json_t *volume,
                              struct dc_outcome *out)
{
    const json_t *page = v->step == LISTING_SNAPSHOTS && v->answers[0].answer == DC_KUBE_DONE
                             ? v->answers[0].body
                             : NULL;
    const char *next = dc_json_text_or_empty(page, "metadata.continue");
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref.kind = DC_KUBE_SNAPSHOTCONTENT,
                                         .limit = ITEMS_PER_PAGE,
                                         .continue_token = next[0] ? next : NULL};

    if (v->step == LISTING_SNAPSHOTS && (!page || contains_snapshot_of(page, volume))) {
        dc_wake_in(out, RETRY_MS);
    } else if (page && !next[0]) {
        restore_policy(volume, out);
    } else {
        out->step = LISTING_SNAPSHOTS;
        dc_add_request(out, &list, NULL);
    }
}

static void reconcile_volume(struct dc_view *v, const json_t *volume, void *state,
                             struct dc_outcome *out)
{
    (void)state;
    if (dc_volume_traits(volume, dc_class_of(v, volume)).snapshots_outlive_volume)
        restore_policy(volume, out);
    else if (dc_view_has_kind(v, DC_KUBE_SNAPSHOTCONTENT) &&
             json_array_size(dc_list_snapshots_of(v, volume)) == 0)
        free_if_confirmed(v, volume, out);
}

static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    (void)config;
    return dc_json_text_is(volume, "status.phase", "Released") &&
           dc_volume_is_retained(volume) && !dc_json_is_deleting(volume) &&
           dc_wr_is_kept_for_snapshots(volume);
}

const struct dc_reconciler dc_wr_old_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .reconcile = reconcile_volume,
};
