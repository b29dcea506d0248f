// SPDX-License-Identifier: Apache-2.0
/* restores/old_volumes.c - retains and frees the PVs of restores. */
#include "restores/old_volumes.h"

#include <string.h>

#include "base/num.h"
#include "chain/lineage.h"
#include "runtime/cache_names.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "runtime/storage/volume_snapshots.h"
#include "snapshots/lineage.h"

enum { LISTING_SNAPSHOTS = 1 }; /* A value of view->step. */
enum { ITEMS_PER_PAGE = 250, RETRY_MS = 60000 };
enum { UID_LENGTH = 36 };

static bool has_independent_snapshots(const json_t *volume, const json_t *class,
                                      const json_t *csi_drivers)
{
    const struct dc_storage_traits traits = dc_volume_traits(volume, class, csi_drivers);

    return dc_judge_snapshots(&traits) == DC_SNAPSHOT_INDEPENDENT;
}

bool dc_wr_endangers_snapshots(const json_t *volume, const json_t *classes,
                               const json_t *csi_drivers)
{
    const json_t *class = dc_json_find(classes, "metadata.name",
                                       dc_json_text_or_empty(volume, "spec.storageClassName"));

    return dc_json_at(volume, "spec.csi") &&
           dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY) &&
           !dc_volume_is_retained(volume) &&
           !has_independent_snapshots(volume, class, csi_drivers);
}

static bool is_replaced(const json_t *volume)
{
    return dc_volume_is_retained(volume) &&
           dc_annotation_equals(volume, DC_WR_ANNOTATION_REPLACED,
                                dc_json_text_or_empty(volume, "spec.claimRef.uid"));
}

static bool is_kept_for_snapshots(const json_t *volume)
{
    return dc_annotation_equals(volume, DC_ANNOTATION_KEPT,
                                dc_kept_reasons[DC_KEPT_HAS_SNAPSHOTS].name);
}

bool dc_wr_is_kept_for_data(const json_t *volume)
{
    return is_replaced(volume) && !is_kept_for_snapshots(volume);
}

bool dc_wr_is_old_volume_of(const json_t *volume, const json_t *undo)
{
    return is_replaced(volume) && !dc_json_is_deleting(volume) &&
           dc_annotation_equals(volume, DC_WR_ANNOTATION_UNDO, dc_uid(undo));
}

const char *dc_wr_get_own_policy(const json_t *volume)
{
    const char *saved = dc_json_annotation(volume, DC_ANNOTATION_RECLAIM_POLICY);

    return saved && is_replaced(volume)
               ? saved
               : dc_json_text_or_empty(volume, "spec.persistentVolumeReclaimPolicy");
}

bool dc_wr_has_own_retain_policy(const json_t *volume)
{
    return strcmp(dc_wr_get_own_policy(volume), "Retain") == 0;
}

/* --- Retaining a PV --- */

/* Sets an annotation, or removes it if `value` is NULL. */
static void set_annotation(struct dc_kube_patch *patch, const json_t *volume, const char *key,
                           const char *value)
{
    if (value)
        dc_kube_patch_add(patch, json_string(value), "metadata", "annotations", key);
    else if (dc_json_annotation(volume, key))
        dc_kube_patch_remove(patch, "metadata", "annotations", key);
}

static const char *describe_claim(const json_t *volume, char ret[DC_CLAIM_TEXT_SIZE])
{
    return dc_claim_text(dc_json_text_or_empty(volume, "spec.claimRef.namespace"),
                         dc_json_text_or_empty(volume, "spec.claimRef.name"), ret);
}

static void keep_volume(struct dc_outcome *out, const json_t *volume, const json_t *claim,
                        enum dc_kept_reason reason, const json_t *undo)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    dc_autojson json_t *lineage = dc_ws_get_lineage(claim, volume);
    char owner[DC_CLAIM_TEXT_SIZE];

    dc_kube_patch_test_identity(&patch, volume, true);
    if (!dc_json_at(volume, "metadata.annotations"))
        dc_kube_patch_add(&patch, json_object(), "metadata", "annotations");
    set_annotation(&patch, volume, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
    set_annotation(&patch, volume, DC_ANNOTATION_KEPT_FOR, describe_claim(volume, owner));
    set_annotation(&patch, volume, DC_WR_ANNOTATION_REPLACED, dc_uid(claim));
    set_annotation(&patch, volume, DC_WR_ANNOTATION_UNDO, dc_json_str(undo, "metadata.uid"));
    set_annotation(&patch, volume, DC_ANNOTATION_RECLAIM_POLICY, dc_wr_get_own_policy(volume));
    /* The lineage may be recorded only on the PVC, which is about to be deleted. */
    if (undo)
        set_annotation(&patch, volume, DC_ANNOTATION_LINEAGE, json_string_value(lineage));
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
    static const char *const annotations[] = {DC_WR_ANNOTATION_REPLACED, DC_WR_ANNOTATION_UNDO,
                                              DC_ANNOTATION_RECLAIM_POLICY, DC_ANNOTATION_KEPT,
                                              DC_ANNOTATION_KEPT_FOR};
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    for (size_t i = 0; i < DC_LEN(annotations); i++)
        set_annotation(&patch, volume, annotations[i], NULL);
    dc_set_original_policy(&patch, policy);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

/* --- Freeing a PV with its undo snapshot --- */

static void restore_policy(const json_t *volume, struct dc_outcome *out)
{
    dc_wr_set_final_policy(out, volume, dc_wr_get_own_policy(volume));
}

/* A PV that Decant has populated was provisioned under the name of a temporary PVC. */
static void index_by_first_claim(const json_t *volume, struct dc_keys *ret)
{
    const char *kept_for = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    char claim[DC_CLAIM_TEXT_SIZE];

    if (!dc_json_annotation(volume, DC_ANNOTATION_POPULATED_FROM))
        dc_keys_add(ret, NULL, kept_for ? kept_for : describe_claim(volume, claim));
}

/* If a directory is named after its PVC, a recreated PVC gets the old PV's directory (I18). */
static bool shares_storage(struct dc_view *v, const json_t *volume)
{
    static const struct dc_index by_first_claim = {DC_KUBE_PV, index_by_first_claim};
    const json_t *class = dc_class_of(v, volume);
    const char *claim = dc_json_annotation(volume, DC_ANNOTATION_KEPT_FOR);
    char parameter[DC_CLAIM_TEXT_SIZE];

    return dc_class_shares_storage(class, parameter, sizeof parameter) ||
           ((!class || dc_class_names_storage_after_claim(class)) &&
            dc_view_count(v, &by_first_claim, NULL, claim) > 1);
}

/* Returns true, and the reason, if the PV must outlive its undo snapshot. */
static bool must_outlive_undo_snapshot(struct dc_view *v, const json_t *volume,
                                       enum dc_kept_reason *ret)
{
    /*
     * An administrator has changed the PV, or it is the new PV of a move by release 0.5.0. That
     * release set Retain, and an administrator may rely on it.
     */
    *ret = DC_KEPT_MAYBE_USED;
    if (!is_replaced(volume))
        return true;
    *ret = DC_KEPT_RETAINED;
    if (dc_wr_has_own_retain_policy(volume))
        return true;
    *ret = DC_KEPT_SHARED;
    if (shares_storage(v, volume))
        return true;
    *ret = DC_KEPT_HAS_SNAPSHOTS;
    return dc_json_at(volume, "spec.csi") && dc_view_has_kind(v, DC_KUBE_SNAPSHOTCONTENT);
}

void dc_wr_free_volume(struct dc_view *v, const json_t *volume, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
    enum dc_kept_reason reason;

    if (!must_outlive_undo_snapshot(v, volume, &reason)) {
        restore_policy(volume, out);
        return;
    }
    dc_kube_patch_test_identity(&patch, volume, true);
    set_annotation(&patch, volume, DC_WR_ANNOTATION_UNDO, NULL);
    set_annotation(&patch, volume, DC_ANNOTATION_KEPT, dc_kept_reasons[reason].name);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

/* --- Freeing a PV after its last snapshot --- */

static bool contains_snapshot_of(const json_t *page, const json_t *volume)
{
    const json_t *content;
    size_t i;

    json_array_foreach (json_object_get(page, "items"), i, content)
        if (dc_is_snapshot_of(content, volume))
            return true;
    return false;
}

/* The cache may lack a new snapshot, so the API server has to confirm that there is none. */
static void free_if_no_snapshot_exists(const struct dc_view *v, const json_t *volume,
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
    if (shares_storage(v, volume)) {
        dc_wr_free_volume(v, volume, out); /* This records the PV as shared. */
        return;
    }
    if (dc_has_views(v, volume))
        return;
    if (has_independent_snapshots(volume, dc_class_of(v, volume),
                                  dc_view_all(v, DC_KUBE_CSIDRIVER)))
        restore_policy(volume, out);
    else if (dc_view_has_kind(v, DC_KUBE_SNAPSHOTCONTENT) &&
             json_array_size(dc_list_snapshots_of(v, volume)) == 0)
        free_if_no_snapshot_exists(v, volume, out);
}

static bool select_volume(const struct dc_runtime_config *config, const json_t *volume)
{
    (void)config;
    return dc_json_text_is(volume, "status.phase", "Released") && is_replaced(volume) &&
           !dc_json_is_deleting(volume) && is_kept_for_snapshots(volume);
}

const struct dc_reconciler dc_wr_old_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_volume,
    .reconcile = reconcile_volume,
};

/* --- The PVs of failed restores --- */

/*
 * A restore that ends just as a copy completes never learns of that PV. If its StorageClass
 * retains volumes, nobody else would either.
 */
static bool select_abandoned(const struct dc_runtime_config *config, const json_t *volume)
{
    static const char prefix[] = "restore-";
    const char *name = dc_json_text_or_empty(volume, "spec.claimRef.name");
    char claim[DC_CLAIM_TEXT_SIZE];

    (void)config;
    return dc_json_text_is(volume, "status.phase", "Released") &&
           dc_volume_is_retained(volume) && strncmp(name, prefix, strlen(prefix)) == 0 &&
           strspn(name + strlen(prefix), "0123456789abcdef-") > UID_LENGTH &&
           dc_annotation_equals(volume, DC_ANNOTATION_POPULATED_FROM,
                                describe_claim(volume, claim)) &&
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
    dc_keep_volume(out, volume, DC_KEPT_MAYBE_SHARED, describe_claim(volume, claim));
}

const struct dc_reconciler dc_wr_abandoned_volume_reconciler = {
    .kind = DC_KUBE_PV,
    .selects = select_abandoned,
    .reconcile = reconcile_abandoned,
};
