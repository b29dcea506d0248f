// SPDX-License-Identifier: Apache-2.0
/* restores/initial_status.c - validates a new restore and builds its initial status. */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "restores/backup.h"
#include "restores/copy_labels.h"
#include "restores/definition.h"
#include "restores/empty_claims.h"
#include "restores/mixed_ages.h"
#include "restores/objects.h"
#include "restores/repeats.h"
#include "restores/unchanged_claims.h"
#include "runtime/names.h"
#include "runtime/storage/traits.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"
#include "snapshots/lineage.h"
#include "snapshots/source_volumes.h"

#define LET_IT_STOP "set targetReadinessPolicy: StopTarget (--stop), and try again"

#define NAME_SIZE 320

/* Maps the names in the snapshot to the names of the restored objects. */
struct name_mapping {
    const char *from, *to; /* Workload names. They are equal for an in-place restore. */
    const char *only;      /* The only PVC to restore, or NULL for all. */
    const char *claim;     /* The new name of the PVC `only`. */
    const json_t *chosen;  /* spec.claimNames, or NULL for all. */
    const json_t *volumes; /* The snapshot's status.volumes. */
};

/* --- PVC names --- */

/*
 * Renames a StatefulSet's PVC: "data-db-0" becomes "data-copy-0" when db is restored as copy.
 * Returns false if the PVC does not come from a volumeClaimTemplate.
 */
static bool rename_statefulset_pvc(const json_t *workload, const struct name_mapping *n,
                                   const char *claim, char ret[NAME_SIZE])
{
    const json_t *template;
    char prefix[NAME_SIZE];
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template) {
        const char *name = dc_json_text_or_empty(template, "metadata.name");

        (void)snprintf(prefix, sizeof prefix, "%s-%s-", name, n->from);
        if (strncmp(claim, prefix, strlen(prefix)) == 0) {
            (void)snprintf(ret, NAME_SIZE, "%s-%s-%s", name, n->to, claim + strlen(prefix));
            return true;
        }
    }
    return false;
}

static const char *rename_claim(const json_t *workload, const struct name_mapping *n,
                                const char *claim, char ret[NAME_SIZE])
{
    if (n->only)
        (void)snprintf(ret, NAME_SIZE, "%s", n->claim);
    else if (strcmp(n->from, n->to) == 0)
        (void)snprintf(ret, NAME_SIZE, "%s", claim);
    else if (!rename_statefulset_pvc(workload, n, claim, ret))
        (void)snprintf(ret, NAME_SIZE, "%s-%s", n->to, claim);
    return ret;
}

/* --- Validation --- */

static const char *get_source_noun(const json_t *restore)
{
    return dc_json_at(restore, "spec.backup") ? "backup" : "snapshot";
}

static bool check_snapshot(const json_t *restore, const json_t *snapshot,
                           struct dc_ws_refusal *r)
{
    const char *name = dc_json_text_or_empty(restore, "spec.snapshotName");

    if (!snapshot)
        return dc_ws_refuse(
            r, "SnapshotNotFound",
            "WorkloadSnapshot %s does not exist in this namespace%s. To list the "
            "snapshots, run: kubectl get workloadsnapshots -n %s",
            name, dc_advise_on_removed_schedule(name), dc_namespace(restore));
    if (dc_json_text_is(snapshot, "status.copy.phase", "Stored"))
        return dc_ws_refuse(
            r, "SnapshotNotReady",
            "the data of WorkloadSnapshot %s is only in a bucket, so restore it as "
            "a backup%s",
            name, dc_advise_on_removed_schedule(name));
    if (dc_json_str(snapshot, "spec.schedule"))
        return dc_ws_refuse(
            r, "SnapshotNotReady",
            "WorkloadSnapshot %s is a schedule. Restore one of its snapshots from: "
            "kubectl get workloadsnapshots -n %s",
            name, dc_namespace(snapshot));
    /* check_claims() refuses only the PVCs whose snapshots were deleted with their volume. */
    const bool is_usable =
        dc_json_bool(snapshot, "status.readyToUse") ||
        dc_json_text_is(dc_json_condition(snapshot, "Ready"), "reason", DC_WS_SOURCE_DELETED);

    if (!is_usable || dc_json_is_deleting(snapshot))
        return dc_ws_refuse(
            r, "SnapshotNotReady",
            "WorkloadSnapshot %s is not ready; create the restore again when it is, or "
            "use another snapshot",
            name);
    return true;
}

/* Whether the snapshot has only PVCs, and the target is just the workload to stop meanwhile. */
static bool only_stops_target(const json_t *restore, const struct dc_wr_findings *f)
{
    return f->workload && dc_json_at(restore, "spec.claimNames") &&
           (dc_json_text_is(f->snapshot, "spec.source.kind", "PersistentVolumeClaim") ||
            dc_json_text_is(f->snapshot, "spec.source.kind", "Pod"));
}

/* Returns the PVC of the snapshot that the target PVC `name` is restored from, or NULL. */
static const char *find_original_pvc(const json_t *snapshot, const json_t *chosen,
                                     const char *name)
{
    const json_t *volumes = dc_json_at(snapshot, "status.volumes");

    if (json_array_size(chosen) == 1)
        return json_string_value(json_array_get(chosen, 0));
    if (dc_json_find(volumes, "claimName", name))
        return !chosen || dc_json_strings_contain(chosen, name) ? name : NULL;
    if (json_array_size(volumes) != 1 ||
        dc_json_find(dc_json_at(snapshot, "status.excludedVolumes"), "name", name))
        return NULL;
    return dc_json_str(json_array_get(volumes, 0), "claimName");
}

static bool find_names(const json_t *restore, const struct dc_wr_findings *f,
                       struct name_mapping *ret, struct dc_ws_refusal *r)
{
    const json_t *snapshot = f->snapshot, *volumes = dc_json_at(snapshot, "status.volumes");
    const char *kind = dc_json_text_or_empty(restore, "spec.target.kind");
    const char *name = dc_json_str(restore, "spec.target.name");
    const char *taken = dc_json_text_or_empty(snapshot, "spec.source.kind");
    const char *source = get_source_noun(restore);
    enum dc_kube_kind ignored;

    *ret = (struct name_mapping){.from = dc_json_text_or_empty(snapshot, "spec.source.name"),
                                 .to = name ? name : "",
                                 .chosen = dc_json_at(restore, "spec.claimNames"),
                                 .volumes = volumes};
    for (size_t i = 0; i < json_array_size(ret->chosen); i++) {
        const char *claim = json_string_value(json_array_get(ret->chosen, i));

        if (!dc_json_find(volumes, "claimName", claim) &&
            !dc_json_find(volumes, "originalName", claim))
            return dc_ws_refuse(r, "ClaimNotInSnapshot", "the %s does not contain PVC %s",
                                source, claim);
    }
    if (only_stops_target(restore, f)) {
        ret->from = ret->to;
        return true;
    }
    if (dc_wr_get_workload_kind(restore, &ignored))
        return strcmp(kind, taken) == 0 ||
               dc_ws_refuse(
                   r, "WrongKind",
                   "the %s was taken of a %s, and cannot be restored as a %s; expected "
                   "target.kind %s, or PersistentVolumeClaim to restore only its PVCs",
                   source, taken, kind, taken);
    ret->from = ret->to = "";
    if (!name)
        return true;
    ret->claim = name;
    ret->only = find_original_pvc(snapshot, ret->chosen, name);
    return ret->only ||
           dc_ws_refuse(r, "ClaimNotInSnapshot",
                        "cannot tell which PVC of the %s to restore as %s; select one with "
                        "claimNames (--pvc)",
                        source, name);
}

static bool check_lock(const json_t *restore, const json_t *status,
                       const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *rival = dc_lock_find_conflict(restore, status, f->restores);

    return !rival ||
           dc_ws_refuse(r, "RestoreInProgress",
                        "WorkloadRestore %s is restoring the same target or PVCs; create "
                        "this one again when it is complete",
                        dc_json_text_or_empty(rival, "metadata.name"));
}

/*
 * An existing target must be the workload in the snapshot, and must be stopped unless the
 * restore is allowed to stop it.
 */
static bool check_target(const json_t *restore, const struct name_mapping *n,
                         const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const char *kind = dc_json_text_or_empty(restore, "spec.target.kind");
    bool stops = dc_json_text_is(restore, "spec.targetReadinessPolicy", "StopTarget");

    if (f->workload && strcmp(n->from, n->to) != 0)
        return dc_ws_refuse(r, "TargetExists",
                            "%s %s exists, and the snapshot was taken of %s. Restore that "
                            "workload, or choose an unused name",
                            kind, n->to, n->from);
    if (dc_workload_is_vm(f->workload) && dc_workload_is_running(f->workload) && !stops)
        return dc_ws_refuse(r, "TargetRuns", "%s %s is running; stop it, or " LET_IT_STOP, kind,
                            n->to);
    if (dc_json_int(f->workload, "spec.replicas") > 0 && !stops)
        return dc_ws_refuse(
            r, "TargetRuns", "%s %s runs; %s " LET_IT_STOP, kind, n->to,
            dc_json_text_is(f->workload, DC_WHEN_SCALED, "Delete")
                ? "scaling it to 0 would delete its PVCs (whenScaled: Delete), so"
                : "scale it to 0, or");
    return true;
}

/* Returns the name of a pod that uses the PVC, or NULL. */
static const char *find_pod_using_pvc(const json_t *pods, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim))
            return dc_json_text_or_empty(pod, "metadata.name");
    return NULL;
}

static bool check_claim(const struct dc_wr_findings *f, bool has_users, const char *old,
                        const char *new, struct dc_ws_refusal *r)
{
    bool exists = dc_wr_find_by_name(f->claims, new) != NULL;

    if ((exists || dc_wr_find_by_name(f->data_volumes, new)) && strcmp(old, new) != 0)
        return dc_ws_refuse(r, "ClaimExists",
                            "%s %s exists, and cannot be replaced with the data of PVC %s; "
                            "delete it, or choose "
                            "another name for the target",
                            exists ? "PVC" : "DataVolume", new, old);
    /* The restore has no workload to stop, so nothing would end a pod that uses the PVC. */
    const char *user =
        exists && !f->workload && !has_users ? find_pod_using_pvc(f->pods, new) : NULL;

    return !user ||
           dc_ws_refuse(
               r, "TargetRuns",
               "pod %s uses the PVC %s; stop it, and try again. Decant stops StatefulSets and "
               "Deployments with stopWorkloads (--stop), if it has the role "
               "decant-restores",
               user, new);
}

/* A name in claimNames is that of the PVC to replace, or else that of a PVC in the backup. */
static bool is_volume_selected(const json_t *status, const struct name_mapping *n,
                               const json_t *taken)
{
    const char *original = dc_json_text_or_empty(taken, "originalName");

    return !dc_wr_is_unchanged(status, dc_json_text_or_empty(taken, "claimName")) &&
           (!n->only || dc_json_text_is(taken, "claimName", n->only)) &&
           (!n->chosen ||
            dc_json_strings_contain(n->chosen, dc_json_text_or_empty(taken, "claimName")) ||
            (dc_json_strings_contain(n->chosen, original) &&
             !dc_json_find(n->volumes, "claimName", original)));
}

static bool check_claims(const json_t *status, const struct name_mapping *n,
                         const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *workload = dc_json_at(f->snapshot, "status.workload"), *taken;
    char name[NAME_SIZE];
    size_t i;

    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, taken) {
        const char *old = dc_json_text_or_empty(taken, "claimName");

        if (!is_volume_selected(status, n, taken))
            continue;
        if (dc_json_bool(taken, "deletedWithVolume"))
            return dc_ws_refuse(r, "SnapshotNotReady",
                                "the storage has deleted the snapshot of PVC %s together with "
                                "its volume. %s",
                                old,
                                json_array_size(n->volumes) > 1
                                    ? "Select other PVCs with claimNames (--pvc)"
                                    : "Restore a backup instead");
        if (!check_claim(f, json_object_get(status, "workloads") != NULL, old,
                         rename_claim(workload, n, old, name), r))
            return false;
    }
    return true;
}

bool dc_wr_check_volume_mode(const json_t *volume, const char *class_name,
                             const json_t *classes, struct dc_ws_refusal *r)
{
    const json_t *class = dc_json_find(classes, "metadata.name", class_name);
    const char *real = dc_get_real_class_name(class);

    if (real)
        class = dc_json_find(classes, "metadata.name", real);
    if (!dc_json_text_is(volume, "claim.spec.volumeMode", "Block") ||
        !dc_class_traits(class, NULL).lacks_block_volumes)
        return true;
    return dc_ws_refuse(r, "CopyFailed",
                        "PVC %s is a Block volume, which StorageClass %s does not support; "
                        "choose another with storageClassName (--storage-class)",
                        dc_json_text_or_empty(volume, "claimName"), class_name);
}

/* An undo that reuses an old PV provisions nothing. */
static bool check_volume_modes(const json_t *status, const struct dc_wr_findings *f,
                               struct dc_ws_refusal *r)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (!dc_json_bool(volume, "reused") &&
            !dc_wr_check_volume_mode(
                volume, dc_json_text_or_empty(volume, "claim.spec.storageClassName"),
                f->classes, r))
            return false;
    return true;
}

/* --- Volume placement --- */

/*
 * Returns the ordinal of the replica that uses a PVC. PVC names end in the ordinal for
 * StatefulSets, and for most operators (whose PVCs are found by selector). All other PVCs count
 * as replica 0.
 */
static int64_t find_replica(const json_t *snapshot, const char *claim)
{
    const char *source = dc_json_text_or_empty(snapshot, "spec.source.name");
    const struct name_mapping same = {.from = source, .to = source};
    const char *dash = strrchr(claim, '-');
    char ignored[NAME_SIZE];
    uint64_t ordinal;

    if (source[0] &&
        !rename_statefulset_pvc(dc_json_at(snapshot, "status.workload"), &same, claim, ignored))
        return 0;
    return dash && dc_parse_u64(dash + 1, &ordinal) && ordinal <= INT32_MAX ? (int64_t)ordinal
                                                                            : 0;
}

static bool is_bound(const struct dc_wr_findings *f, const char *claim)
{
    return dc_json_text_is(dc_wr_find_by_name(f->claims, claim), "status.phase", "Bound");
}

/*
 * Returns a bound PVC whose location suits the restored volume: the original, or else another
 * PVC of the same replica. Returns NULL if there is none.
 */
static const char *find_near_claim(const struct dc_wr_findings *f, const char *claim)
{
    int64_t replica = find_replica(f->snapshot, claim);
    const json_t *taken;
    size_t i;

    if (is_bound(f, claim))
        return claim;
    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, taken) {
        const char *other = dc_json_text_or_empty(taken, "claimName");

        if (find_replica(f->snapshot, other) == replica && is_bound(f, other))
            return other;
    }
    return NULL;
}

/* --- Building the status --- */

static json_t *make_volume(const json_t *restore, const struct name_mapping *n,
                           const struct dc_wr_findings *f, size_t index)
{
    const json_t *taken = json_array_get(dc_json_at(f->snapshot, "status.volumes"), index);
    const char *old = dc_json_text_or_empty(taken, "claimName");
    const char *original =
        dc_json_at(taken, "originalName") ? dc_json_str(taken, "originalName") : old;
    char name[NAME_SIZE];

    (void)rename_claim(dc_json_at(f->snapshot, "status.workload"), n, old, name);
    return json_pack(
        "{ss ss* so sO* sO* ss* sI ss*}", "claimName", name, "originalName",
        strcmp(original, name) != 0 ? original : NULL, "copyName",
        json_sprintf("restore-%s-%zu", dc_json_text_or_empty(restore, "metadata.uid"), index),
        "contentSum", json_object_get(taken, "contentSum"), "restoreSize",
        json_object_get(taken, "restoreSize"), "replacedUID",
        dc_json_str(dc_wr_find_by_name(f->claims, name), "metadata.uid"), "replica",
        (json_int_t)find_replica(f->snapshot, old), "nearClaim", find_near_claim(f, old));
}

static void add_claims_without_volumes(json_t *status, const json_t *restore,
                                       const struct name_mapping *n,
                                       const struct dc_wr_findings *f)
{
    const json_t *workload = dc_json_at(f->snapshot, "status.workload"), *item;
    char name[NAME_SIZE];
    size_t i;

    /* An undo brings back exactly what was replaced. */
    if (n->only || (n->chosen && !dc_json_bool(restore, "spec.skipExcluded")) ||
        dc_json_at(f->snapshot, "spec.undo"))
        return;
    if (strcmp(n->from, n->to) == 0)
        dc_wr_record_unchanged(status, restore, f);
    json_array_foreach (dc_json_at(f->snapshot, "status.excludedVolumes"), i, item) {
        (void)rename_claim(workload, n, dc_json_text_or_empty(item, "name"), name);
        dc_wr_record_absent_exclusion(status, item, name, f);
        dc_wr_record_empty_claim(status, restore, item, name, f);
    }
}

static bool add_volumes(json_t *status, const json_t *restore, const struct name_mapping *n,
                        const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *taken;
    size_t i;

    add_claims_without_volumes(status, restore, n, f);
    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, taken) {
        if (!is_volume_selected(status, n, taken))
            continue;
        json_t *volume = make_volume(restore, n, f, i);
        const char *name = dc_json_text_or_empty(volume, "claimName");

        if (!dc_json_append(status, "volumes", volume) ||
            !dc_wr_add_manifest(volume, restore, taken, f) ||
            !dc_ws_record_replacement(volume, dc_wr_find_by_name(f->claims, name),
                                      dc_wr_find_volume_of(f, name)) ||
            !dc_wr_add_volume_source(volume, restore, taken, f, r) ||
            !dc_wr_record_sources(volume, restore, taken, f))
            return false;
    }
    return dc_wr_check_remaining_volumes(status, restore, f, r) &&
           dc_wr_check_late_replicas(status, restore, f, r);
}

/* The manifest of a deleted PVC is taken to be like the PVC in the snapshot. */
static void record_moved_fields(const json_t *status, const struct dc_wr_findings *f)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const json_t *old = dc_wr_find_by_name(f->claims, name);
        const json_t *taken =
            dc_json_find(dc_json_at(f->snapshot, "status.volumes"), "claimName", name);

        dc_wr_record_moved_fields(json_object_get(volume, "claim"),
                                  old ? old : json_object_get(taken, "claim"));
    }
}

static void rename_pvc_reference(json_t *object, const char *key, const json_t *taken,
                                 const struct name_mapping *n)
{
    const char *old = dc_json_str(object, key);
    char name[NAME_SIZE];

    if (old)
        (void)dc_json_put(object, key, json_string(rename_claim(taken, n, old, name)));
}

/* Points the workload at the renamed PVCs. A DataVolume has the same name as its PVC. */
static void rename_claims(json_t *workload, const json_t *taken, const struct name_mapping *n)
{
    json_t *each;
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.template.spec.volumes"), i, each) {
        rename_pvc_reference(json_object_get(each, "persistentVolumeClaim"), "claimName", taken,
                             n);
        rename_pvc_reference(dc_json_at(each, "ephemeral.persistentVolumeClaim"), "claimName",
                             taken, n);
        rename_pvc_reference(json_object_get(each, "dataVolume"), "name", taken, n);
    }
    json_array_foreach (dc_json_at(workload, "spec.dataVolumeTemplates"), i, each)
        rename_pvc_reference(json_object_get(each, "metadata"), "name", taken, n);
}

/* Builds the restored workload, in the stopped state, with the new workload and PVC names. */
static json_t *make_workload(const json_t *taken, const struct name_mapping *n)
{
    dc_autojson json_t *workload = json_deep_copy(taken);
    bool is_vm = dc_workload_is_vm(workload);

    rename_claims(workload, taken, n);
    if (strcmp(n->from, n->to) != 0)
        dc_wr_strip_tracking_metadata(workload);
    if (is_vm && strcmp(n->from, n->to) != 0)
        dc_wr_clear_vm_identity(workload);
    if (!dc_json_put(json_object_get(workload, "metadata"), "name", json_string(n->to)) ||
        !(is_vm ? dc_wr_halt_vm_manifest(workload)
                : dc_json_put(json_object_get(workload, "spec"), "replicas", json_integer(0))))
        return NULL;
    return dc_steal(workload);
}

/*
 * Warns that a renamed VM loses its TPM and UEFI state. KubeVirt finds those files by the VM's
 * name and UUID, and both change.
 */
static void warn_of_lost_vm_state(json_t *status, const struct name_mapping *n)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (strcmp(n->from, n->to) != 0 ? json_object_get(status, "volumes") : NULL,
                        i, volume)
        if (dc_json_label(json_object_get(volume, "claim"), DC_WORKLOAD_LABEL_STATE_OF))
            (void)dc_json_put(
                status, "warning",
                json_string("the copy starts with an empty TPM and without UEFI variables, so "
                            "a disk that is sealed to the TPM needs its recovery key"));
}

/* A Degraded snapshot or backup can be restored, but the user should know what it lacks. */
static void record_source_losses(json_t *status, const json_t *restore,
                                 const struct dc_wr_findings *f)
{
    const json_t *export = dc_wr_find_by_name(
        f->exports, dc_json_text_or_empty(restore, "spec.backup.exportName"));
    const json_t *backup = dc_json_find(dc_json_at(export, "status.snapshots"), "name",
                                        dc_json_text_or_empty(restore, "spec.backup.name"));
    const unsigned losses = backup ? dc_losses_from_json(json_object_get(backup, "losses"))
                                   : dc_snapshot_losses(f->snapshot);

    if (losses > 0)
        (void)dc_json_put(status, "sourceLosses", dc_losses_to_json(losses));
}

static const char *find_operation(const json_t *restore, const struct dc_wr_findings *f)
{
    const char *undone = dc_json_str(f->snapshot, "spec.undo.operation");

    if (undone || dc_json_at(restore, "spec.move"))
        return undone ? undone : DC_WR_MOVE;
    return dc_json_at(restore, "spec.backup") || only_stops_target(restore, f)
               ? DC_WR_RESTORE_VOLUMES
               : NULL;
}

/* If the data needs another definition, the restore writes it like that of a snapshot. */
static bool add_present_workload(json_t *status, const json_t *restore,
                                 const struct name_mapping *n, const struct dc_wr_findings *f)
{
    dc_autojson json_t *wanted = dc_json_text_is(status, "operation", DC_WR_MOVE)
                                     ? json_deep_copy(f->workload)
                                     : dc_wr_adapt_present_workload(status, restore, f);
    dc_autojson json_t *recorded = dc_ws_record_workload(wanted);

    if (json_equal(wanted, f->workload))
        return json_object_set(status, "workload", recorded) == 0;
    return recorded && json_object_del(status, "operation") == 0 &&
           dc_json_put(status, "workload", make_workload(recorded, n));
}

static bool add_workload(json_t *status, const json_t *restore, const struct name_mapping *n,
                         const struct dc_wr_findings *f)
{
    dc_workload_record_run_state(status, f->workload);
    if (f->workload && json_object_get(status, "operation"))
        return add_present_workload(status, restore, n, f);
    json_t *canary = dc_json_at(f->snapshot, "status.canaryTemplate");

    if (canary && dc_wr_has_partition(f->workload))
        (void)json_object_set(status, "canaryTemplate", canary);
    if (f->missing)
        (void)json_object_set(status, "missing", (json_t *)(uintptr_t)f->missing);
    return dc_json_put(status, "workload",
                       make_workload(dc_json_at(f->snapshot, "status.workload"), n)) &&
           (strcmp(n->from, n->to) != 0 ||
            dc_wr_adapt_recorded_workload(json_object_get(status, "workload"), status, restore,
                                          f)) &&
           dc_wr_add_revisions(status, f->snapshot, f->workload);
}

/* The lists of workloads are missing if the controller may not read them. */
static void add_users(json_t *status, const json_t *restore, const struct dc_wr_findings *f)
{
    dc_autojson json_t *candidates =
        dc_stop_list_candidates(f->workload, f->stateful_sets, f->deployments);

    if (f->stateful_sets && dc_wr_stops_users(restore))
        dc_stop_add_users(status, candidates, f->claims, f->pods);
    if (dc_json_at(restore, "spec.move"))
        dc_group_assign(status, candidates, f->pods);
}

static bool check_other_pods(const json_t *status, const json_t *restore,
                             const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    struct dc_stop_verdict verdict;

    dc_wr_check_pods_of_move(status, restore, f, &verdict);
    if (verdict.result != DC_STOP_REFUSE)
        return true;
    return dc_ws_refuse(r, verdict.reason, "%s", verdict.message);
}

static json_t *build_status(const json_t *restore, const struct dc_wr_findings *f,
                            const char *now, struct dc_ws_refusal *r)
{
    dc_autojson json_t *status =
        json_pack("{ss ss ss* sb sb ss* ss*}", "phase", "InProgress", "startTime", now,
                  "dataTime", dc_json_str(f->snapshot, "status.creationTime"), "fenced", false,
                  "stopped", false, "targetUID", dc_json_str(f->workload, "metadata.uid"),
                  "operation", find_operation(restore, f));
    enum dc_kube_kind kind;
    struct name_mapping n;

    if (!find_names(restore, f, &n, r) || !add_volumes(status, restore, &n, f, r))
        return NULL;
    dc_wr_omit_moved_claims(status, restore, f);
    add_users(status, restore, f);
    if (!check_lock(restore, status, f, r) || !dc_wr_check_repeat(status, restore, f, r) ||
        !check_volume_modes(status, f, r))
        return NULL;
    if (dc_json_at(restore, "spec.move") && !dc_wr_prepare_move(status, restore, f, r))
        return NULL;
    if (dc_json_at(restore, "spec.backup") &&
        !dc_json_put(status, "import", dc_wr_build_backup_spec(restore, f, r)))
        return NULL;
    if (!check_target(restore, &n, f, r) ||
        (dc_wr_get_workload_kind(restore, &kind) && !add_workload(status, restore, &n, f)) ||
        (dc_json_at(restore, "spec.move") && !check_other_pods(status, restore, f, r)) ||
        !check_claims(status, &n, f, r) ||
        (strcmp(n.from, n.to) != 0 && !dc_wr_relabel_copy(status, f, r)))
        return NULL;
    warn_of_lost_vm_state(status, &n);
    record_moved_fields(status, f);
    dc_wr_add_snapshot_loss(status, f);
    record_source_losses(status, restore, f);
    dc_wr_add_consistency_notices(status, f);
    return dc_steal(status);
}

json_t *dc_wr_build_initial_status(const json_t *restore, const struct dc_wr_findings *f,
                                   const char *now, struct dc_ws_refusal *refusal)
{
    refusal->reason = NULL;
    if (!dc_json_at(restore, "spec.move") && !dc_json_at(restore, "spec.backup"))
        return check_snapshot(restore, f->snapshot, refusal)
                   ? build_status(restore, f, now, refusal)
                   : NULL;
    dc_autojson json_t *described = dc_json_at(restore, "spec.move")
                                        ? dc_wr_describe_target(restore, f, refusal)
                                        : dc_wr_describe_backup(restore, f, refusal);
    struct dc_wr_findings with_source = *f;

    with_source.snapshot = described;
    return described ? build_status(restore, &with_source, now, refusal) : NULL;
}
