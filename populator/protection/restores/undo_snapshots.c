// SPDX-License-Identifier: Apache-2.0
/*
 * restores/undo_snapshots.c - reconciles an undo snapshot after its restore has written it.
 *
 * The old PVs normally have no PVC, so no pod can change them. Undoing a restore binds them
 * under their old names. Any other reader, such as an export, gets a temporary PVC for as long
 * as it needs one.
 */
#include "restores/old_volumes.h"

#include "base/num.h"
#include "restores/objects.h"
#include "restores/restores.h"
#include "runtime/frame/health.h"
#include "runtime/schedule/schedule.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/new_claim.h"
#include "shared/volumes/new_pv_binding.h"
#include "snapshots/expiry.h"
#include "workloads/readiness.h"

enum { READING_CRDS = 1 }; /* A value of view->step. */
/* The API server's clock dates a deletion, but ours decides when a snapshot expires. */
enum { CLOCK_SKEW_S = 300 };

/* Who needs the old PVs. A later value takes precedence. */
enum old_volume_use { UNUSED, READ, SWAPPED };

static bool reads_through_pvcs(const json_t *restore, const json_t *undo)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(undo, "status.volumes"), i, entry)
        if (dc_json_find(dc_json_at(restore, "status.volumes"), "sourceClaimName",
                         dc_json_text_or_empty(entry, "copyName")))
            return true;
    return false;
}

static bool is_export_of(const json_t *export, const json_t *undo)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           dc_json_text_is(export, "spec.source.name", dc_name(undo)) &&
           !dc_json_text_is(export, "status.phase", "Succeeded") &&
           !dc_json_text_is(export, "status.phase", "Failed") &&
           !dc_json_text_is(export, "status.phase", "Terminated");
}

static enum old_volume_use find_use(struct dc_view *v, const json_t *undo)
{
    const json_t *restores =
        dc_view_in_namespace(v, DC_KUBE_WORKLOADRESTORE, dc_namespace(undo));
    const json_t *exports = dc_view_in_namespace(v, DC_KUBE_VOLUMEEXPORT, dc_namespace(undo));
    enum old_volume_use use = UNUSED;
    const json_t *each;
    size_t i;

    json_array_foreach (restores, i, each) {
        if (!dc_wr_is_active(each))
            continue;
        if (reads_through_pvcs(each, undo))
            use = READ;
        else if (dc_json_text_is(each, "spec.snapshotName", dc_name(undo)) ||
                 dc_json_text_is(each, "status.undo.snapshotName", dc_name(undo)))
            return SWAPPED;
    }
    json_array_foreach (exports, i, each)
        if (is_export_of(each, undo) && !dc_json_is_deleting(undo))
            use = READ;
    return use;
}

/* --- Temporary PVCs for readers --- */

static json_t *build_reader_pvc(const json_t *undo, const json_t *entry, const json_t *volume)
{
    json_t *metadata =
        json_pack("{s{ss} s[o]}", "labels", DC_LABEL_TEMPORARY, "true", "ownerReferences",
                  dc_owner_ref(DC_KUBE_WORKLOADSNAPSHOT, undo, false));
    json_t *spec =
        json_pack("{ss ss sO* sO* sO*}", "volumeName", dc_name(volume), "storageClassName",
                  dc_json_text_or_empty(volume, "spec.storageClassName"), "volumeMode",
                  dc_json_at(volume, "spec.volumeMode"), "accessModes",
                  dc_json_at(volume, "spec.accessModes"), "resources",
                  dc_json_at(entry, "claim.spec.resources"));

    return dc_object_new(DC_KUBE_PVC, dc_namespace(undo),
                         dc_json_text_or_empty(entry, "copyName"),
                         json_pack("{so so}", "metadata", metadata, "spec", spec));
}

static void bind_reader_pvc(const json_t *volume, const json_t *claim, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_kube_patch_replace(&patch, dc_make_claim_ref(claim), "spec", "claimRef");
    dc_kube_patch_add(&patch, json_string(dc_uid(claim)), "metadata", "annotations",
                      DC_WR_ANNOTATION_REPLACED);
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

static const json_t *get_volume(struct dc_view *v, const json_t *entry)
{
    return dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(entry, "volumeName"));
}

static void sync_reader_pvc(struct dc_view *v, const json_t *undo, const json_t *entry,
                            enum old_volume_use use, struct dc_outcome *out)
{
    const json_t *volume = get_volume(v, entry);
    const json_t *claim =
        dc_view_get(v, DC_KUBE_PVC, dc_namespace(undo), dc_json_str(entry, "copyName"));

    if (claim && (dc_json_is_deleting(claim) || !dc_is_owned_by(claim, undo)))
        return;
    if (claim && use == UNUSED)
        dc_destroy(out, DC_KUBE_PVC, claim, dc_owned_copy(undo));
    if (use != READ || !dc_wr_is_old_volume_of(volume, undo) ||
        !dc_json_text_is(volume, "status.phase", "Released"))
        return;
    if (!claim)
        dc_create_claim(v, json_object_get(entry, "claim"),
                        build_reader_pvc(undo, entry, volume), out);
    else if (!dc_json_text_is(volume, "spec.claimRef.uid", dc_uid(claim)))
        bind_reader_pvc(volume, claim, out);
}

/* --- The end of an undo snapshot --- */

/* Whether an undo has taken all old PVs back, or an administrator has removed them. */
static bool has_no_old_volumes_left(struct dc_view *v, const json_t *undo)
{
    const json_t *entries = dc_json_at(undo, "status.volumes"), *entry;
    size_t i;

    json_array_foreach (entries, i, entry) {
        const json_t *volume = get_volume(v, entry);

        if (!dc_json_at(entry, "volumeName") || dc_wr_is_old_volume_of(volume, undo) ||
            dc_json_text_is(volume, "spec.claimRef.uid",
                            dc_json_text_or_empty(entry, "claimUID")))
            return false;
    }
    return json_array_size(entries) > 0;
}

static const json_t *find_restore(struct dc_view *v, const json_t *undo)
{
    return dc_view_get(v, DC_KUBE_WORKLOADRESTORE, dc_namespace(undo),
                       dc_json_str(undo, "spec.undo.restoreName"));
}

static void index_by_undo(const json_t *volume, struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, dc_json_annotation(volume, DC_WR_ANNOTATION_UNDO));
}

static const json_t *list_linked_volumes(struct dc_view *v, const json_t *undo)
{
    static const struct dc_index by_undo = {DC_KUBE_PV, index_by_undo};

    return dc_view_find(v, &by_undo, NULL, dc_uid(undo));
}

/* A move that fails between two groups leaves every PVC with its data. */
static bool has_failed_swap(const json_t *restore)
{
    return dc_json_text_is(restore, "status.phase", "Failed") &&
           (dc_json_bool(restore, "status.replacing") ||
            dc_json_int(restore, "status.group") == 0);
}

/*
 * A restore of etcd can hide that an undo has put the old PVs back into use, and the user then
 * needs to repeat it. After a failed swap, the workload may have no other volumes.
 */
static bool must_keep_old_volumes(struct dc_view *v, const json_t *undo)
{
    const json_t *volumes = list_linked_volumes(v, undo), *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_is_kept_because(volume, DC_KEPT_MAYBE_USED))
            return true;
    return dc_json_bool(undo, "spec.hold") ||
           dc_json_annotation(undo, DC_ANNOTATION_ETCD_RESTORED) ||
           has_failed_swap(find_restore(v, undo));
}

/*
 * Deleting the first CRD deletes every undo snapshot. Deleting the second removes the restores
 * that kept some from expiring. A cache may not show either yet.
 */
static void read_crds(struct dc_outcome *out)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADSNAPSHOT,
                                              DC_KUBE_WORKLOADRESTORE};
    char name[DC_CRD_NAME_SIZE];

    out->step = READING_CRDS;
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        const struct dc_kube_request request = {
            .verb = DC_KUBE_GET,
            .ref = {DC_KUBE_CRD, NULL, dc_kube_crd_name(kinds[i], name), NULL},
            .metadata_only = true};

        dc_add_request(out, &request, NULL);
    }
}

enum crd_state { CRDS_UNKNOWN, CRDS_STAY, CRDS_GO };

static enum crd_state judge_crds(const struct dc_view *v)
{
    enum crd_state state = v->step == READING_CRDS ? CRDS_STAY : CRDS_UNKNOWN;

    for (const struct dc_answer *a = v->answers;
         state == CRDS_STAY && a != v->answers + v->n_answers; a++)
        if (a->answer == DC_KUBE_NOT_FOUND || dc_json_is_deleting(a->body))
            state = CRDS_GO;
        else if (a->answer != DC_KUBE_DONE)
            state = CRDS_UNKNOWN;
    return state;
}

/* Returns how the deleted snapshot's PVs were given up, or NULL if nobody has done so. */
static const char *judge_deletion(const json_t *undo, enum crd_state crds)
{
    const int64_t ttl_s = dc_json_int(undo, "spec.ttlSeconds");
    const int64_t age_s = dc_time_s(undo, "metadata.deletionTimestamp") -
                          dc_time_s(undo, "metadata.creationTimestamp");

    if (crds == CRDS_GO || dc_json_bool(undo, "spec.hold"))
        return NULL;
    return ttl_s != 0 && age_s + CLOCK_SKEW_S >= ttl_s ? DC_GIVEN_UP_BY_EXPIRY
                                                       : DC_GIVEN_UP_BY_USER;
}

static void unlink_volumes(struct dc_view *v, const json_t *undo, struct dc_outcome *out)
{
    const json_t *volumes = list_linked_volumes(v, undo), *volume;
    const enum crd_state crds = judge_crds(v);
    size_t i;

    if (json_array_size(volumes) == 0)
        out->finalizer = DC_FINALIZER_REMOVE;
    else if (crds == CRDS_UNKNOWN)
        read_crds(out);
    else
        json_array_foreach (volumes, i, volume)
            dc_wr_unlink_volume(out, volume, judge_deletion(undo, crds));
}

static void reconcile_undo(struct dc_view *v, const json_t *undo, void *state,
                           struct dc_outcome *out)
{
    const enum old_volume_use use = find_use(v, undo);
    const json_t *entry;
    size_t i;

    if (use == UNUSED && dc_json_is_deleting(undo)) {
        unlink_volumes(v, undo, out);
        return;
    }
    /* Uninstalling removes the finalizer. */
    if (!dc_kube_has_finalizer(undo, DC_WR_UNDO_FINALIZER)) {
        out->finalizer = DC_FINALIZER_ADD;
        return;
    }
    if (dc_json_at(undo, "status.phase") &&
        dc_health_is_stale(DC_KUBE_WORKLOADSNAPSHOT, undo)) {
        dc_health_refresh(v, undo, state, out);
        return;
    }
    json_array_foreach (dc_json_at(undo, "status.volumes"), i, entry)
        sync_reader_pvc(v, undo, entry, use, out);
    if (use != UNUSED || must_keep_old_volumes(v, undo))
        return;
    if (has_no_old_volumes_left(v, undo))
        dc_destroy_unchanged(out, DC_KUBE_WORKLOADSNAPSHOT, undo,
                             dc_user_order(undo, dc_uid(undo)));
    else if (!dc_readiness_find_unmet(find_restore(v, undo)))
        dc_ws_delete_if_expired(v, undo, out);
}

/* With an outdated CRD, the snapshot has lost spec.undo, and only its finalizer is left. */
static bool select_undo(const struct dc_runtime_config *config, const json_t *snapshot)
{
    (void)config;
    return dc_json_is_deleting(snapshot) ? dc_kube_has_finalizer(snapshot, DC_WR_UNDO_FINALIZER)
                                         : dc_json_at(snapshot, "spec.undo") != NULL;
}

const struct dc_reconciler dc_wr_undo_snapshot_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = select_undo,
    .finalizer = DC_WR_UNDO_FINALIZER,
    .log_key = "snapshot",
    .failure_event = "RequestFailed",
    .reconcile = reconcile_undo,
};
