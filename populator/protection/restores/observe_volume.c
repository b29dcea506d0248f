// SPDX-License-Identifier: Apache-2.0
/*
 * restores/observe_volume.c - decides which PVCs and PVs belong to one volume of a restore, and
 * which of them the restore may delete. These functions are pure.
 */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "chain/lineage.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "runtime/names.h"
#include "runtime/progress_state.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/storage_class.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/node_selection.h"
#include "workloads/paused_copy.h"

#define POLICY "spec.persistentVolumeReclaimPolicy"

const json_t *dc_wr_find_by_name(const json_t *objects, const char *name)
{
    const json_t *object;
    size_t i;

    json_array_foreach (objects, i, object)
        if (dc_json_text_is(object, "metadata.name", name))
            return object;
    return NULL;
}

static bool is_bound(const json_t *claim)
{
    return dc_json_text_is(claim, "status.phase", "Bound");
}

bool dc_wr_has_recorded_uids(const json_t *restore)
{
    return dc_json_at(restore, "status.stopped") != NULL;
}

const char *dc_wr_get_new_pv_name(const json_t *volume, const json_t *claims)
{
    const char *noted = dc_json_str(volume, "volumeName");
    const json_t *copy = dc_wr_find_by_name(claims, dc_json_text_or_empty(volume, "copyName"));

    return noted ? noted : is_bound(copy) ? dc_json_str(copy, "spec.volumeName") : NULL;
}

/* --- The temporary PVC --- */

/*
 * Returns true if Decant populated the PV for this restore. Being bound is not enough, because
 * Kubernetes may bind any matching free PV. Users cannot forge the annotation, since it is on
 * the PV.
 */
static bool is_populated_for_restore(const struct dc_wr_observation *s, const json_t *volume,
                                     const json_t *pv)
{
    const char *from = dc_json_annotation(pv, DC_ANNOTATION_POPULATED_FROM);
    char expected[DC_CLAIM_TEXT_SIZE];

    (void)snprintf(expected, sizeof expected, "%s/%s",
                   dc_json_text_or_empty(s->restore, "metadata.namespace"),
                   dc_json_text_or_empty(volume, "copyName"));
    return from && strcmp(from, expected) == 0;
}

static bool is_own_copy(const json_t *restore, const json_t *claim)
{
    const char *uid = dc_json_label(claim, DC_WR_LABEL_UID);

    return uid && strcmp(uid, dc_uid(restore)) == 0 &&
           dc_json_text_is(claim, "spec.dataSourceRef.kind",
                           dc_kube_resource(dc_wr_get_source_kind(restore))->kind);
}

static bool is_clone_of(const json_t *clone, const json_t *volume)
{
    const char *claim = dc_json_str(volume, "sourceClaimName");

    return dc_json_text_is(clone, "spec.source.kind",
                           claim ? "PersistentVolumeClaim" : "VolumeSnapshot") &&
           dc_json_text_is(clone, "spec.source.namespace", "") &&
           dc_json_text_is(clone, "spec.source.name",
                           claim ? claim
                                 : dc_json_text_or_empty(volume, "volumeSnapshotName")) &&
           (!claim || dc_json_bool(clone, "spec.exact"));
}

/*
 * Returns the Population owned by this PVC, ignoring one left by an earlier PVC of the same
 * name.
 */
static const json_t *find_population(const struct dc_wr_observation *s, const json_t *copy)
{
    const json_t *population =
        copy ? dc_wr_find_by_name(s->related->populations, dc_name(copy)) : NULL;

    return dc_json_find(dc_json_at(population, "metadata.ownerReferences"), "uid", dc_uid(copy))
               ? population
               : NULL;
}

static const json_t *find_populated_condition(const json_t *population)
{
    return dc_json_condition(population, "Populated");
}

static bool is_used_by_pod(const struct dc_wr_observation *s, const char *claim)
{
    const json_t *pod;
    size_t i;

    /* A pod that has finished and is being deleted is one that the move has stopped. */
    json_array_foreach (s->related->pods, i, pod)
        if (dc_json_str(pod, "spec.nodeName") &&
            (dc_json_is_deleting(pod) ? dc_workload_pod_uses_pvc
                                      : dc_workload_pod_holds_pvc)(pod, claim))
            return true;
    return false;
}

/* An Import falls back to an earlier backup if the specified one lacks the volume. */
static const char *check_backup(const json_t *restore, const json_t *pv)
{
    const struct dc_lineage lineage =
        dc_lineage_parse(dc_json_annotation(pv, DC_ANNOTATION_LINEAGE));
    const char *backup = dc_json_str(restore, "spec.backup.name");

    if (backup && strcmp(lineage.from, backup) != 0)
        return "it is not in that backup; select the other PVCs with claimNames (--pvc)";
    return "";
}

static enum dc_group_turn get_turn(const struct dc_wr_observation *s, const json_t *volume)
{
    return dc_group_get_turn(json_object_get(s->restore, "status"), volume);
}

/* Returns why the copy of a move must not replace the old PVC, or NULL. */
static const char *check_move(const struct dc_wr_observation *s, const struct dc_wr_objects *x,
                              const json_t *pv)
{
    if (!s->observed.is_move || !x->copy)
        return NULL;
    if (!(s->observed.fenced && get_turn(s, x->volume) == DC_GROUP_CURRENT) &&
        !dc_copy_is_paused(x->copy))
        return "its copy was resumed while pods could still write to it";
    if (is_bound(x->copy) && is_used_by_pod(s, dc_name(x->claim)))
        return "a pod has used it since it was copied";
    if (!pv && dc_copy_is_prepared(find_population(s, x->copy)))
        pv = x->pending_pv;
    if (!dc_wr_can_reach_volume(s->restore, x->volume, pv, s->related->nodes))
        return "the new volume was provisioned where its pod cannot use it; check the free "
               "capacity and the topology of the StorageClass";
    return NULL;
}

/*
 * Whether to give up a copy that is waiting. A move may keep its workload down, and a
 * restore must not start by surprise when somebody repairs its backup. Both block snapshots
 * with spec.copy, so neither waits indefinitely for a failing provisioner. A driver may need
 * hours to provision a volume from a VolumeSnapshot.
 */
static bool should_abandon_waiting_copy(const struct dc_wr_observation *s, const json_t *volume,
                                        const json_t *population)
{
    const char *reason = dc_json_text_or_empty(find_populated_condition(population), "reason");
    const bool awaits_empty_volume =
        dc_json_text_is(population, "status.phase", "Provisioning") &&
        !dc_json_at(volume, "volumeSnapshotName");

    if (dc_copy_awaits_driver(s->restore, population))
        return false;
    if ((s->observed.is_move || awaits_empty_volume) && s->observed.memory->has_stuck_copy &&
        dc_json_at(population, "status.failingSince"))
        return true;
    /* The populator may see the temporary PVC before its Clone or Import. */
    return !dc_json_at(s->restore, "spec.snapshotName") && dc_claim_reason_needs_user(reason) &&
           strcmp(reason, "CloneSourceInUse") != 0 &&
           strcmp(reason, "SourceObjectNotFound") != 0;
}

/*
 * A Population's message may promise a retry, which a failed restore does not make, so prefer
 * the plain error.
 */
static const char *get_cause(const json_t *population, const char *message)
{
    const char *cause = dc_json_text_or_empty(population, "status.error.message");

    return cause[0] ? cause : message;
}

static const char *find_problem(const struct dc_wr_observation *s,
                                const struct dc_wr_objects *x, const json_t *pv)
{
    const json_t *population = find_population(s, x->copy);
    const json_t *snapshot = s->related->snapshot;
    const json_t *clone =
        dc_wr_find_by_name(s->related->clones, dc_json_text_or_empty(x->volume, "copyName"));

    if (dc_json_bool(x->volume, "reused"))
        return x->copy ? "an export or another restore is reading its old volume" : "";
    if (pv && !is_populated_for_restore(s, x->volume, pv))
        return "its copy is bound to a PersistentVolume that was not populated from the "
               "snapshot; remove the Available PVs of that StorageClass";
    if (x->copy && !is_own_copy(s->restore, x->copy))
        return "an unrelated PVC has the name of its temporary PVC";
    if (clone && !is_clone_of(clone, x->volume))
        return "the Clone of its copy references a source other than the snapshot";
    if (dc_json_text_is(x->copy, "status.phase", "Lost"))
        return "its new volume was deleted";
    const char *obstacle = check_move(s, x, pv);

    if (obstacle)
        return obstacle;
    if (is_bound(x->copy))
        return check_backup(s->restore, pv);
    if (should_abandon_waiting_copy(s, x->volume, population))
        return get_cause(
            population, dc_json_text_or_empty(find_populated_condition(population), "message"));
    if (dc_json_text_is(find_populated_condition(population), "reason",
                        "CloneSourceNotFound") &&
        (!dc_json_bool(snapshot, "status.readyToUse") || dc_json_is_deleting(snapshot)))
        return "the snapshot was deleted before the volume was copied";
    if (!dc_json_text_is(population, "status.phase", "Failed"))
        return "";
    const char *error = dc_json_text_or_empty(population, "status.lastError");
    return get_cause(population, error[0] ? error : "its copy has failed");
}

/*
 * Returns what the copy is waiting for, or "". Progress messages are omitted because they
 * change constantly.
 */
static const char *get_wait_message(const struct dc_wr_observation *s, const json_t *copy)
{
    const json_t *population = find_population(s, copy);
    const char *message =
        dc_json_text_or_empty(find_populated_condition(population), "message");

    if (copy && !message[0])
        return "waiting for its temporary PVC";
    if (dc_json_text_is(population, "status.phase", "Filling") &&
        !dc_json_text_is(population, "status.lastError", message))
        return "";
    return message;
}

/* The worker pod of a move tolerates a cordon, so it cannot be waiting for that. */
static const char *find_cordoned_node(const struct dc_wr_observation *s,
                                      const struct dc_wr_objects *x)
{
    const json_t *populated = find_populated_condition(find_population(s, x->copy)), *node;
    const char *cordoned = "";
    size_t i;

    if (s->observed.is_move || !x->pending_pv ||
        !dc_json_text_is(populated, "reason", "WorkerUnschedulable"))
        return "";
    json_array_foreach (s->related->nodes, i, node) {
        if (!dc_volume_fits_node(x->pending_pv, node))
            continue;
        if (!dc_json_bool(node, "spec.unschedulable"))
            return "";
        cordoned = dc_name(node);
    }
    return cordoned;
}

/* --- The user's PVC and the new PV --- */

static void observe_claim(const struct dc_wr_observation *s, const struct dc_wr_objects *x,
                          struct dc_wr_volume *ret)
{
    const char *pv = dc_json_str(x->volume, "volumeName");

    ret->claim.refilled = x->data_volume && !dc_json_is_deleting(x->data_volume) &&
                          !dc_json_annotation(x->data_volume, DC_ANNOTATION_CDI_PRE_POPULATED);
    if (!x->claim) {
        ret->claim.is = DC_WR_NO_CLAIM;
        return;
    }
    ret->claim.deleting = dc_json_is_deleting(x->claim);
    if (pv && dc_json_text_is(x->claim, "spec.volumeName", pv)) {
        ret->claim.is = DC_WR_NEW_CLAIM;
        ret->claim.bound =
            is_bound(x->claim) && dc_json_text_is(x->pv, "spec.claimRef.uid", dc_uid(x->claim));
        return;
    }
    ret->claim.is = !dc_wr_has_recorded_uids(s->restore) ||
                            dc_json_text_is(x->volume, "replacedUID", dc_uid(x->claim))
                        ? DC_WR_OLD
                        : DC_WR_FOREIGN_CLAIM;
    ret->claim.bound = !dc_json_text_is(x->claim, "spec.volumeName", "");
}

/*
 * Returns false if an administrator has given the PV to another PVC, or if its deletion has
 * begun.
 */
static bool is_available(const struct dc_wr_observation *s, const json_t *volume,
                         const json_t *pv)
{
    const json_t *ref = dc_json_at(pv, "spec.claimRef");
    bool released = dc_json_text_is(pv, "status.phase", "Released") ||
                    dc_json_text_is(pv, "status.phase", "Failed");

    return !dc_json_is_deleting(pv) && !(released && dc_json_text_is(pv, POLICY, "Delete")) &&
           dc_json_text_is(ref, "namespace",
                           dc_json_text_or_empty(s->restore, "metadata.namespace")) &&
           (dc_json_text_is(ref, "name", dc_json_text_or_empty(volume, "copyName")) ||
            dc_json_text_is(ref, "name", dc_json_text_or_empty(volume, "claimName")));
}

/*
 * A restore of etcd can hide that the WorkloadRestore finished, and the new PV was used. The
 * agents know that too, and are asked later; see dc_wr_build_pv_deletion_patch().
 */
static struct dc_permit judge_new_volume(const struct dc_wr_observation *s,
                                         const struct dc_wr_objects *x, bool is_handed_over)
{
    const bool is_ours = is_populated_for_restore(s, x->volume, x->pv) && !is_handed_over;
    /* If somebody deletes the PVC during a move, its copy is all that is left. */
    const bool is_last_copy = s->observed.is_move && !s->observed.namespace_deleting &&
                              (!x->old_pv || dc_json_is_deleting(x->claim));
    const bool may_be_used = is_last_copy ||
                             dc_json_annotation(s->restore, DC_ANNOTATION_ETCD_RESTORED) ||
                             dc_json_annotation(x->pv, DC_ANNOTATION_KEPT);
    const struct dc_volume_facts facts = {
        .uid = dc_uid(x->pv),
        .holder = is_ours ? DC_HOLDER_DECANT : DC_HOLDER_OTHER,
        .history = may_be_used ? DC_HISTORY_MAYBE_USED : DC_HISTORY_UNUSED,
        .storage =
            dc_volume_is_private(x->pv, NULL, false) ? DC_STORAGE_PRIVATE : DC_STORAGE_UNKNOWN,
        .deletes_by_default = dc_json_text_is(x->volume, "reclaimPolicy", "Delete"),
    };

    return dc_judge_volume(&facts);
}

static void observe_pv(const struct dc_wr_observation *s, struct dc_wr_objects *x,
                       struct dc_wr_volume *ret)
{
    bool named = dc_json_text_is(x->pv, "spec.claimRef.name", ret->name);
    bool taken = !dc_json_text_is(x->pv, "spec.claimRef.uid", "");

    if (!x->pv)
        return;
    ret->volume.exists = true;
    ret->volume.kept = dc_json_text_is(x->pv, POLICY, "Retain");
    ret->volume.reserved =
        named && !(taken && dc_json_text_is(x->pv, "status.phase", "Released"));
    ret->volume.settled =
        !dc_json_annotation(x->pv, DC_WR_ANNOTATION_UNDO) &&
        dc_json_text_is(x->pv, POLICY, dc_json_text_or_empty(x->volume, "reclaimPolicy"));
    x->permit = judge_new_volume(s, x, named && taken);
    ret->volume.disposable = x->permit.may_delete;
    ret->volume.may_be_used = !x->permit.may_release;
    ret->volume.handed_over = named && taken;
    /* A reserved PV that may contain the user's data stays reserved for the user's PVC. */
    ret->volume.set_aside =
        (!taken && !x->permit.may_release) || dc_json_annotation(x->pv, DC_ANNOTATION_KEPT);
    ret->volume.dropped =
        taken && dc_json_text_is(x->pv, POLICY, "Delete") && s->observed.memory->was_begun_here;
}

/* Returns the namespace's Imports or Clones, whichever kind populates the temporary PVCs. */
static const json_t *get_sources(const struct dc_wr_observation *s)
{
    return dc_wr_get_source_kind(s->restore) == DC_KUBE_IMPORT ? s->related->imports
                                                               : s->related->clones;
}

void dc_wr_observe_volume(const json_t *volume, size_t i, struct dc_wr_observation *s)
{
    const json_t *pvs = s->related->volumes;
    const char *copy_name = dc_json_text_or_empty(volume, "copyName");
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const char *pv_name = dc_wr_get_new_pv_name(volume, s->related->claims);
    const json_t *pv = pv_name ? json_object_get(pvs, pv_name) : NULL;
    bool noted = json_object_get(volume, "volumeName") != NULL;
    struct dc_wr_objects *x = &s->objects[i];
    struct dc_wr_volume *v = &s->volumes[i];

    *x = (struct dc_wr_objects){
        .volume = volume,
        .copy = dc_wr_find_by_name(s->related->claims, copy_name),
        .claim = dc_wr_find_by_name(s->related->claims, name),
        .data_volume = dc_wr_find_by_name(s->related->data_volumes, name),
        .pending_pv = json_object_get(s->related->pending_volumes, copy_name),
        .pv = is_available(s, volume, pv) && (noted || is_populated_for_restore(s, volume, pv))
                  ? pv
                  : NULL,
    };
    *v = (struct dc_wr_volume){
        .name = name,
        .turn = get_turn(s, volume),
        .copy = {.exists = is_own_copy(s->restore, x->copy),
                 .deleting = dc_json_is_deleting(x->copy),
                 .bound = is_bound(x->copy),
                 .lacks_source = !dc_wr_find_by_name(get_sources(s), copy_name),
                 .paused = dc_copy_is_paused(x->copy),
                 .provisioned = dc_copy_is_prepared(find_population(s, x->copy)),
                 .rejected = dc_copy_is_rejected(find_population(s, x->copy)),
                 .problem = find_problem(s, x, pv),
                 .wait = get_wait_message(s, x->copy),
                 .cordoned_node = find_cordoned_node(s, x)},
        .is_reused = dc_json_bool(volume, "reused"),
        .is_pv_recorded = noted,
    };
    observe_claim(s, x, v);
    const json_t *old =
        json_object_get(pvs, dc_json_text_or_empty(x->claim, "spec.volumeName"));

    if (v->claim.is == DC_WR_OLD && dc_json_text_is(old, "spec.claimRef.uid", dc_uid(x->claim)))
        x->old_pv = old;
    observe_pv(s, x, v);
    v->claim.endangers_data =
        x->old_pv && !dc_wr_is_kept_for_data(x->old_pv) &&
        (dc_wr_keeps_old_volumes(s->restore) || dc_wr_has_own_retain_policy(x->old_pv));
    v->claim.endangers_snapshots =
        dc_wr_endangers_snapshots(x->old_pv, s->related->classes, s->related->csi_drivers);
}
