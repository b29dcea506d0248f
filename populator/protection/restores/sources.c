// SPDX-License-Identifier: Apache-2.0
/* restores/sources.c - decides where each volume of a new restore gets its data. */
#include "restores/sources.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text_list.h"
#include "chain/manifests_header.h"
#include "restores/old_volumes.h"
#include "runtime/content_names.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"

#define REQUEST "spec.resources.requests.storage"

bool dc_wr_get_workload_kind(const json_t *restore, enum dc_kube_kind *ret)
{
    return dc_workload_parse_source_kind(dc_json_at(restore, "spec.target"), ret) &&
           *ret != DC_KUBE_PVC;
}

bool dc_wr_stops_users(const json_t *restore)
{
    return dc_json_text_is(restore, "spec.target.kind", "PersistentVolumeClaim") &&
           dc_json_bool(restore, "spec.stopWorkloads");
}

static const json_t *find_named(const json_t *objects, const char *name)
{
    return dc_json_find(objects, "metadata.name", name);
}

const json_t *dc_wr_find_volume_of(const struct dc_wr_findings *f, const char *claim)
{
    return json_object_get(
        f->volumes, dc_json_text_or_empty(find_named(f->claims, claim), "spec.volumeName"));
}

/* --- The present workload and PVCs --- */

json_t *dc_wr_list_target_claims(const json_t *restore, const json_t *workload,
                                 const json_t *claims)
{
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};

    if (!dc_json_str(restore, "spec.target.name"))
        return json_incref(dc_json_at(restore, "spec.claimNames"));
    dc_workload_find_volumes(dc_json_at(restore, "spec.target"), workload, claims, &used);
    return json_incref(used.claims);
}

static void copy_annotation(json_t *manifest, const json_t *claim, const char *key)
{
    if (dc_json_annotation(claim, key))
        (void)dc_json_put(
            dc_json_object_at(json_object_get(manifest, "metadata"), "annotations"), key,
            json_string(dc_json_annotation(claim, key)));
}

json_t *dc_wr_record_claim_with_content(const json_t *claim, const json_t *volume)
{
    json_t *manifest = dc_ws_record_claim(claim, volume);

    copy_annotation(manifest, claim, DC_ANNOTATION_CONTENT_RECORD);
    copy_annotation(manifest, claim, DC_ANNOTATION_ACCEPT_VOLUME);
    return manifest;
}

static bool add_existing_pvc(json_t *status, const char *name, const struct dc_wr_findings *f,
                             struct dc_ws_refusal *r)
{
    const json_t *claim = find_named(f->claims, name), *volume = dc_wr_find_volume_of(f, name);

    if (!claim)
        return dc_ws_refuse(r, "ClaimNotFound", "PVC %s does not exist", name);
    if (dc_json_is_deleting(claim))
        return dc_ws_refuse(r, "ClaimNotFound", DC_TERMINATING_PVC_TEXT, name);
    (void)dc_json_append(status, "volumes",
                         json_pack("{ss so}", "claimName", name, "claim",
                                   dc_wr_record_claim_with_content(claim, volume)));
    return true;
}

json_t *dc_wr_describe_target(const json_t *restore, const struct dc_wr_findings *f,
                              struct dc_ws_refusal *r)
{
    const json_t *target = dc_json_at(restore, "spec.target"), *name;
    const json_t *chosen = dc_json_at(restore, "spec.claimNames");
    dc_autojson json_t *used = dc_wr_list_target_claims(restore, f->workload, f->claims);
    dc_autojson json_t *status = json_object();
    const json_t *names = chosen ? chosen : used;
    char text[DC_WORKLOAD_SOURCE_SIZE];
    enum dc_kube_kind kind;
    size_t i;

    (void)dc_workload_source_text(target, text);
    if (dc_wr_get_workload_kind(restore, &kind) && !f->workload)
        (void)dc_ws_refuse(r, "TargetNotFound", "%s does not exist in this namespace", text);
    else if (json_array_size(names) == 0 || json_array_size(names) > DC_WORKLOAD_VOLUMES)
        (void)dc_ws_refuse(r, "ClaimNotFound", "%s must have between 1 and %d PVCs", text,
                           DC_WORKLOAD_VOLUMES);
    json_array_foreach (names, i, name) {
        if (!r->reason && !dc_json_strings_contain(used, json_string_value(name)))
            (void)dc_ws_refuse(r, "ClaimNotFound", "%s does not use PVC %s", text,
                               json_string_value(name));
        if (r->reason || !add_existing_pvc(status, json_string_value(name), f, r))
            return NULL;
    }
    if (r->reason)
        return NULL;
    if (f->workload)
        (void)dc_json_put(status, "workload", dc_ws_record_workload(f->workload));
    return json_pack("{s{sO} sO}", "spec", "source", target, "status", status);
}

/* --- Snapshots --- */

/* An undo snapshot's PVs are copied if they have to stay as they are, or are being read. */
static bool must_copy_old_volumes(const json_t *restore, const struct dc_wr_findings *f)
{
    const json_t *taken;
    size_t i;

    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, taken)
        if (find_named(f->claims, dc_json_text_or_empty(taken, "copyName")))
            return true;
    return dc_json_bool(f->snapshot, "spec.hold") ||
           dc_json_at(restore, "spec.storageClassName");
}

static bool add_old_volume(json_t *volume, const json_t *restore, const json_t *taken,
                           const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const char *name = dc_json_text_or_empty(taken, "claimName");
    const char *copy = dc_json_text_or_empty(taken, "copyName");
    const char *recorded = dc_json_str(taken, "volumeName");
    const json_t *pv =
        recorded ? json_object_get(f->volumes, recorded) : dc_wr_find_volume_of(f, name);
    /* The earlier restore has only unlabelled this PVC, or failed before it replaced it. */
    const bool is_in_place =
        pv &&
        (!recorded || dc_json_text_is(taken, "claimUID", dc_uid(find_named(f->claims, name))));

    if (!is_in_place && !dc_wr_is_old_volume_of(pv, f->snapshot))
        return dc_ws_refuse(
            r, "SnapshotNotReady",
            "the old volume of PVC %s has been restored already, or was deleted", name);
    if (!dc_json_text_is(volume, "claimName", name) ||
        (!is_in_place && must_copy_old_volumes(restore, f)))
        return dc_json_put(volume, "sourceClaimName", json_string(is_in_place ? name : copy));
    (void)json_object_del(volume, "restoreSize"); /* May be absent. */
    (void)json_object_update_new(volume, json_pack("{sb ss ss ss}", "reused", true,
                                                   "volumeName", dc_name(pv), "copyName", copy,
                                                   "reclaimPolicy", dc_wr_get_own_policy(pv)));
    return true;
}

bool dc_wr_add_volume_source(json_t *volume, const json_t *restore, const json_t *taken,
                             const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    json_t *claim =
        json_object_get(taken, dc_json_at(restore, "spec.move") ? "claimName" : "copyName");
    json_t *snapshot = json_object_get(taken, "volumeSnapshotName");

    if (dc_json_at(f->snapshot, "spec.undo"))
        return add_old_volume(volume, restore, taken, f, r);
    if (claim)
        (void)json_object_set(volume, "sourceClaimName", claim);
    else if (snapshot)
        (void)json_object_set(volume, "volumeSnapshotName", snapshot);
    return true;
}

bool dc_wr_warn_of_reverted_move(json_t *status, const json_t *restore, const json_t *volume,
                                 const json_t *old, const json_t *pv)
{
    const json_t *claim = json_object_get(volume, "claim");

    if (!dc_wr_was_swapped(old) || dc_json_at(status, "warning") ||
        dc_json_at(restore, "spec.move") || dc_json_at(restore, "spec.storageClassName"))
        return true;
    if (!dc_wr_are_moved_fields_equal(claim, old))
        return dc_json_put(
            status, "warning",
            json_sprintf("PVC %.150s gets its earlier spec back (%s of StorageClass "
                         "%.150s), so update your manifests",
                         dc_name(old), dc_json_text_or_empty(claim, REQUEST),
                         dc_json_text_or_empty(claim, "spec.storageClassName")));
    if (dc_json_quantity(pv, "spec.capacity.storage") <=
        dc_json_quantity(old, "status.capacity.storage"))
        return true;
    return dc_json_put(status, "warning",
                       json_sprintf("PVC %s gets a volume of %s, because the data is from "
                                    "before it shrank. Move it afterwards to shrink it again",
                                    dc_name(old),
                                    dc_json_text_or_empty(pv, "spec.capacity.storage")));
}

void dc_wr_add_snapshot_loss(json_t *status, const struct dc_wr_findings *f)
{
    char loss[DC_LOSS_TEXT_SIZE];
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const json_t *pv = dc_wr_find_volume_of(f, dc_json_text_or_empty(volume, "nearClaim"));

        if (!dc_json_at(pv, "spec.csi") || dc_json_at(volume, "sourceClaimName") ||
            dc_json_bool(volume, "reused"))
            continue;
        const struct dc_storage_traits traits = dc_volume_traits(
            pv, find_named(f->classes, dc_json_text_or_empty(pv, "spec.storageClassName")),
            f->csi_drivers);

        if (dc_describe_snapshot_loss(&traits, true, loss)) {
            (void)dc_json_put(status, "notPreserved", json_string(loss));
            return;
        }
    }
}

void dc_wr_add_consistency_notices(json_t *status, const struct dc_wr_findings *f)
{
    const json_t *indications = dc_json_at(f->snapshot, "status.sourceIndications");

    if (dc_json_find(indications, "indication", DC_INDICATION_LIVE_FILES))
        (void)dc_json_put(status, "sourceLiveFiles", json_true());
    if (json_array_size(json_object_get(status, "volumes")) >= 2 &&
        dc_json_find(indications, "indication", DC_INDICATION_ROLLING))
        (void)dc_json_put(status, "sourceRolling", json_true());
}
