// SPDX-License-Identifier: Apache-2.0
/*
 * restores/objects.c - builds the PVCs, PV patches and workloads that a restore writes. The
 * field names are defined in deploy/crds/workloadrestores.yaml.
 */
#include "restores/objects.h"

#include <string.h>

#include "chain/lineage.h"
#include "kube/object.h"
#include "kube/patch.h"
#include "runtime/cache_names.h"
#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/new_claim.h"
#include "shared/volumes/scratch_class.h"
#include "workloads/lock.h"

static const char *get_restore_namespace(const json_t *restore)
{
    return dc_json_text_or_empty(restore, "metadata.namespace");
}

static const char *get_restore_uid(const json_t *restore)
{
    return dc_json_text_or_empty(restore, "metadata.uid");
}

bool dc_wr_is_active(const json_t *restore)
{
    return (!dc_json_at(restore, "status.phase") && !dc_json_is_deleting(restore)) ||
           dc_lock_is_held(restore) || dc_kube_has_finalizer(restore, DC_WR_FINALIZER);
}

bool dc_wr_keeps_old_volumes(const json_t *restore)
{
    return dc_json_str(restore, "spec.undo.policy") &&
           !dc_json_text_is(restore, "spec.undo.policy", "Never");
}

enum dc_kube_kind dc_wr_get_source_kind(const json_t *restore)
{
    return dc_json_at(restore, "spec.backup") ? DC_KUBE_IMPORT : DC_KUBE_CLONE;
}

/* --- Temporary PVCs --- */

json_t *dc_wr_build_owner_references(const json_t *restore)
{
    return json_pack("[{ss ss ss ss}]", "apiVersion",
                     dc_kube_resource(DC_KUBE_WORKLOADRESTORE)->api_version, "kind",
                     "WorkloadRestore", "name", dc_json_text_or_empty(restore, "metadata.name"),
                     "uid", get_restore_uid(restore));
}

static json_t *make_source_spec(const json_t *restore, const json_t *volume)
{
    const char *claim = dc_json_str(volume, "sourceClaimName");

    if (claim)
        return json_pack("{s{ss ss} sb}", "source", "kind", "PersistentVolumeClaim", "name",
                         claim, "exact", true);
    if (dc_wr_get_source_kind(restore) == DC_KUBE_CLONE)
        return json_pack("{s{ss ss}}", "source", "kind", "VolumeSnapshot", "name",
                         dc_json_text_or_empty(volume, "volumeSnapshotName"));
    dc_autojson json_t *spec = json_deep_copy(dc_json_at(restore, "status.import"));
    json_t *original = json_object_get(volume, "originalName");

    /* By default, an Import would look for the name of the temporary PVC in the backup. */
    return json_object_set(json_object_get(spec, "backup"), "volume",
                           original ? original : json_object_get(volume, "claimName")) == 0
               ? dc_steal(spec)
               : NULL;
}

json_t *dc_wr_build_source(const json_t *restore, const json_t *volume, const json_t *snapshot)
{
    const char *name = dc_json_str(volume, "volumeSnapshotName");
    const json_t *taken =
        name ? dc_json_find(dc_json_at(snapshot, "status.volumes"), "volumeSnapshotName", name)
             : NULL;
    const char *class = dc_json_text_or_empty(taken, "claim.spec.storageClassName");
    json_t *annotations =
        json_pack("{ss* sO*}", DC_ANNOTATION_SNAPSHOT_STORAGE_CLASS, class[0] ? class : NULL,
                  DC_ANNOTATION_CONTENT_SUM, json_object_get(volume, "contentSum"));
    json_t *metadata = json_pack(
        "{ss ss s{ss} so so}", "name", dc_json_text_or_empty(volume, "copyName"), "namespace",
        get_restore_namespace(restore), "labels", DC_WR_LABEL_UID, get_restore_uid(restore),
        "ownerReferences", dc_wr_build_owner_references(restore), "annotations", annotations);

    return dc_assemble_object(dc_wr_get_source_kind(restore), metadata,
                              make_source_spec(restore, volume));
}

/* Returns the spec of the final PVC, enlarged to restoreSize if necessary. */
static json_t *make_claim_spec(const json_t *volume)
{
    json_t *spec = json_deep_copy(dc_json_at(volume, "claim.spec"));
    json_t *requests = dc_json_at(spec, "resources.requests");

    if (requests &&
        dc_json_quantity(volume, "restoreSize") > dc_json_quantity(requests, "storage"))
        (void)json_object_set(requests, "storage", json_object_get(volume, "restoreSize"));
    return spec;
}

/* Returns DC_ANNOTATION_SOURCE_USAGE for an exact copy, or NULL if the user chose its size. */
static json_t *describe_source_usage(const json_t *restore, const json_t *volume)
{
    const char *text = dc_json_annotation(restore, DC_WR_ANNOTATION_MEASURED_USAGE);

    if (!dc_json_at(volume, "sourceClaimName") || dc_json_at(restore, "spec.move.size"))
        return NULL;
    dc_autojson json_t *all = text ? json_loads(text, 0, NULL) : NULL;
    const json_t *usage = json_object_get(all, dc_json_text_or_empty(volume, "claimName"));
    dc_autofree char *value = usage ? dc_json_text(usage) : NULL;

    return json_string(value ? value : "{}");
}

/*
 * No pod uses the temporary PVC, so the scheduler does not place it. These annotations place it
 * near the original PVC and with the other PVCs of the same replica. The copy of a move starts
 * paused.
 */
static json_t *build_copy_annotations(const json_t *restore, const json_t *volume)
{
    return json_pack("{so* ss* ss ss* ss* so}", DC_ANNOTATION_SOURCE_USAGE,
                     describe_source_usage(restore, volume), DC_ANNOTATION_COPY_PAUSED,
                     dc_json_at(restore, "spec.move") ? "true" : NULL, DC_ANNOTATION_IMMEDIATE,
                     "true", DC_ANNOTATION_SELECTED_NODE, dc_json_str(volume, "nodeName"),
                     DC_ANNOTATION_NEAR_CLAIM, dc_json_str(volume, "nearClaim"),
                     DC_ANNOTATION_PLACEMENT,
                     json_sprintf("%s/%lld", get_restore_uid(restore),
                                  (long long)dc_json_int(volume, "replica")));
}

json_t *dc_wr_build_temporary_pvc(const json_t *restore, const json_t *volume)
{
    const char *name = dc_json_text_or_empty(volume, "copyName");
    dc_autojson json_t *spec = make_claim_spec(volume);

    /* dc_create_claim() adds Decant's selector in place of the user's. */
    (void)json_object_del(spec, "selector");
    (void)dc_json_put(spec, "dataSourceRef",
                      dc_build_data_source(dc_wr_get_source_kind(restore), name));
    json_t *labels = json_pack("{ss ss}", DC_WR_LABEL_UID, get_restore_uid(restore),
                               DC_LABEL_TEMPORARY, "true");
    json_t *metadata =
        json_pack("{ss ss so so so}", "name", name, "namespace", get_restore_namespace(restore),
                  "labels", labels, "annotations", build_copy_annotations(restore, volume),
                  "ownerReferences", dc_wr_build_owner_references(restore));

    return dc_assemble_object(DC_KUBE_PVC, metadata, dc_steal(spec));
}

/* --- The new PV --- */

static json_t *finish_patch(struct dc_kube_patch *p)
{
    struct dc_err ignored = {0};
    json_t *body = NULL;

    (void)dc_kube_patch_take(p, &body, &ignored);
    return body;
}

json_t *dc_wr_volume_policy_patch(const json_t *pv, const char *policy)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();

    dc_kube_patch_test_identity(&p, pv, false);
    dc_set_original_policy(&p, policy);
    return finish_patch(&p);
}

static json_t *make_claim_ref(const json_t *restore, const char *name, const char *uid)
{
    return json_pack("{ss ss ss ss ss*}", "apiVersion", "v1", "kind", "PersistentVolumeClaim",
                     "namespace", get_restore_namespace(restore), "name", name, "uid", uid);
}

/*
 * Reserves the PV for the final PVC by name. The claimRef has no UID, because that PVC does not
 * exist yet.
 */
json_t *dc_wr_volume_reserve_patch(const json_t *restore, const json_t *volume,
                                   const json_t *pv)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    const char *lineage =
        dc_json_annotation(json_object_get(volume, "claim"), DC_ANNOTATION_LINEAGE);
    const char *sources = dc_json_str(volume, "restoredFrom");
    const char *copy_uid = dc_json_str(pv, "spec.claimRef.uid");

    dc_kube_patch_test_identity(&p, pv, false);
    /* The new PV continues the history of its data. Users can edit the annotation of a PVC. */
    if (lineage)
        dc_kube_patch_add(&p, json_string(lineage), "metadata", "annotations",
                          DC_ANNOTATION_LINEAGE);
    if (sources)
        dc_kube_patch_add(&p, json_string(sources), "metadata", "annotations",
                          DC_WR_ANNOTATION_RESTORED_FROM);
    /* This makes the agents record the swap; see claims/handovers/reused_volumes.h. */
    if (copy_uid && !dc_json_annotation(pv, DC_WR_ANNOTATION_REPLACED))
        dc_kube_patch_add(&p, json_string(copy_uid), "metadata", "annotations",
                          DC_WR_ANNOTATION_REPLACED);
    dc_kube_patch_test(&p, json_deep_copy(dc_json_at(pv, "spec.claimRef")), "spec", "claimRef");
    dc_kube_patch_replace(
        &p, make_claim_ref(restore, dc_json_text_or_empty(volume, "claimName"), NULL), "spec",
        "claimRef");
    return finish_patch(&p);
}

/* claims/handovers/replaced_volumes.c frees such a PV, unless an agent has recorded its use. */
static void give_up_volume(struct dc_kube_patch *p, const json_t *pv, const char *claim_uid)
{
    char claim[DC_CLAIM_TEXT_SIZE];

    dc_patch_annotation(p, pv, DC_ANNOTATION_KEPT, dc_kept_reasons[DC_KEPT_MAYBE_USED].name);
    dc_patch_annotation(p, pv, DC_ANNOTATION_KEPT_FOR, dc_format_claim_ref(pv, claim));
    dc_patch_annotation(p, pv, DC_WR_ANNOTATION_REPLACED, claim_uid);
    dc_patch_annotation(p, pv, DC_ANNOTATION_GIVEN_UP, DC_GIVEN_UP_BY_USER);
    dc_patch_annotation(p, pv, DC_ANNOTATION_RECLAIM_POLICY, "Delete");
    dc_set_original_policy(p, "Retain");
}

/*
 * Kubernetes never deletes a PV that is merely reserved, so such a PV gets a claimRef with a
 * UID that no PVC has.
 */
json_t *dc_wr_build_pv_deletion_patch(const json_t *restore, const json_t *volume,
                                      const json_t *pv, struct dc_permit permit,
                                      bool asks_agents)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    const bool is_reserved = dc_json_text_is(pv, "spec.claimRef.uid", "");

    dc_kube_patch_test_identity(&p, pv, true);
    if (permit.may_delete && asks_agents)
        give_up_volume(&p, pv,
                       is_reserved ? get_restore_uid(restore)
                                   : dc_json_str(pv, "spec.claimRef.uid"));
    else if (!dc_allow_deletion(&p, pv, permit))
        dc_mark_volume_kept(&p, pv, permit.keep_reason, "");
    if (is_reserved)
        dc_kube_patch_replace(&p,
                              make_claim_ref(restore, dc_json_text_or_empty(volume, "copyName"),
                                             get_restore_uid(restore)),
                              "spec", "claimRef");
    return finish_patch(&p);
}

/* --- The workload --- */

json_t *dc_wr_build_workload(const json_t *restore)
{
    dc_autojson json_t *workload = json_deep_copy(dc_json_at(restore, "status.workload"));
    dc_autojson json_t *more =
        json_pack("{s{ss s{ss}}}", "metadata", "namespace", get_restore_namespace(restore),
                  "annotations", DC_WR_LABEL_UID, get_restore_uid(restore));

    return json_object_update_recursive(workload, more) == 0 ? dc_steal(workload) : NULL;
}
