// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/initial_status.c - builds a WorkloadSnapshot's initial status: the volumes, their
 * snapshot classes, and a copy of the workload's manifest.
 */
#include "snapshots/initial_status.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "chain/manifests_header.h"
#include "kube/object.h"
#include "runtime/names.h"
#include "runtime/storage/snapshot_trust.h"
#include "runtime/storage/traits.h"
#include "runtime/storage/views.h"
#include "schedules/change_tracking.h"
#include "schedules/pvc_outcome.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/copies/stop.h"
#include "snapshots/lineage.h"
#include "snapshots/live/live_status.h"
#include "snapshots/storage_indications.h"
#include "snapshots/uncaptured_pvcs.h"
#include "workloads/groups.h"
#include "workloads/pod_revision.h"
#include "workloads/workload.h"

#define ANNOTATION_DEFAULT_CLASS       "snapshot.storage.kubernetes.io/is-default-class"
#define ANNOTATION_DEFAULT_GROUP_CLASS "groupsnapshot.storage.kubernetes.io/is-default-class"

#define ADVISE_LABEL ", or exclude the PVC with the label " DC_LABEL_EXCLUDE "=true"

const char *dc_ws_volume_snapshot_name(const json_t *snapshot, const char *claim,
                                       char ret[DC_WS_NAME_SIZE])
{
    char label[DC_LABEL_SIZE];

    (void)snprintf(ret, DC_WS_NAME_SIZE, "workloadsnapshot-%.*s-%s", DC_UID_SIZE - 1,
                   dc_uid(snapshot), dc_label_value(claim, label));
    return ret;
}

bool dc_ws_refuse(struct dc_ws_refusal *r, const char *reason, const char *fmt, ...)
{
    va_list args;

    r->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(r->message, sizeof r->message, fmt, args);
    va_end(args);
    return false;
}

/* --- Choosing snapshot classes and group snapshots --- */

static bool is_default_class(const json_t *class, const char *annotation)
{
    const char *value = dc_json_annotation(class, annotation);

    return value && strcmp(value, "true") == 0;
}

/*
 * Returns the name of the driver's only snapshot class, or else of its only default class
 * (annotation `annotation` is "true"), or NULL. *ret_count is the number of classes for the
 * driver.
 */
static const char *find_class(const json_t *classes, const char *driver, const char *annotation,
                              size_t *ret_count)
{
    const char *any = NULL, *chosen = NULL;
    size_t i, count = 0, defaults = 0;
    const json_t *class;

    json_array_foreach (classes, i, class) {
        if (!dc_json_text_is(class, "driver", driver))
            continue;
        any = dc_json_str(class, "metadata.name");
        count++;
        if (is_default_class(class, annotation)) {
            chosen = any;
            defaults++;
        }
    }
    *ret_count = count;
    return count == 1 ? any : defaults == 1 ? chosen : NULL;
}

static json_t *build_unused_group_status(const char *reason, json_t *message)
{
    return json_pack("{sb ss so}", "used", false, "reason", reason, "message", message);
}

/* Returns the CSI driver that all volumes share, or NULL if they differ. */
static const char *find_driver(const json_t *volumes, const json_t *found)
{
    const char *driver = NULL;
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const char *claim = dc_json_text_or_empty(volume, "claimName");
        const char *own =
            dc_json_text_or_empty(json_object_get(found, claim), "spec.csi.driver");

        if (driver && strcmp(driver, own) != 0)
            return NULL;
        driver = own;
    }
    return driver;
}

json_t *dc_ws_group_choose(const json_t *snapshot, const json_t *volumes,
                           const struct dc_ws_findings *f)
{
    const char *driver = find_driver(volumes, f->volumes), *class;
    size_t count;

    if (json_array_size(volumes) < 2)
        return build_unused_group_status("OneVolume", json_string("there is only one volume"));
    if (dc_snapshot_is_live(snapshot))
        return build_unused_group_status("Live", json_string("the files are read in place"));
    if (dc_json_at(snapshot, "spec.copy"))
        return build_unused_group_status("Stopped",
                                         json_string("the workload is stopped instead"));
    if (!f->group_classes)
        return build_unused_group_status("NoVolumeGroupSnapshots",
                                         json_string("the cluster has no VolumeGroupSnapshots "
                                                     "(" DC_GROUP_SNAPSHOTS "/v1)"));
    if (!driver)
        return build_unused_group_status("SeveralDrivers",
                                         json_string("the volumes belong to several drivers"));
    class = find_class(f->group_classes, driver, ANNOTATION_DEFAULT_GROUP_CLASS, &count);
    if (!class && count == 0)
        return build_unused_group_status(
            "NoGroupSnapshotClass",
            json_sprintf("there is no VolumeGroupSnapshotClass for the driver "
                         "%s; if it supports them, create one",
                         driver));
    if (!class)
        return build_unused_group_status(
            "SeveralGroupSnapshotClasses",
            json_sprintf("the driver %s has %zu VolumeGroupSnapshotClasses; set the "
                         "annotation " ANNOTATION_DEFAULT_GROUP_CLASS
                         ": \"true\" on one of them",
                         driver, count));
    if (f->blocking_group)
        return build_unused_group_status(
            "SnapshotLimitReached",
            json_sprintf("the volumes are snapshotted separately, because the snapshot limit "
                         "does not allow another group snapshot. Delete WorkloadSnapshot %s "
                         "once you do not need its last copy of a PVC",
                         f->blocking_group));
    return json_pack("{sb so ss}", "used", true, "name",
                     json_sprintf("workloadsnapshot-%s", dc_uid(snapshot)),
                     "volumeGroupSnapshotClassName", class);
}

/* --- Recording each PVC --- */

/*
 * Returns the annotations worth restoring, or NULL if there are none. Omits those about how the
 * original was bound, applied or populated.
 */
static json_t *record_annotations(const json_t *object)
{
    static const char *const prefixes[] = {
        "pv.kubernetes.io/", "volume.kubernetes.io/", "volume.beta.kubernetes.io/",
        DC_PREFIX,           "cdi.kubevirt.io/",      DC_ANNOTATION_MANIFEST};
    dc_autojson json_t *annotations = json_object();
    const char *key;
    json_t *value;

    json_object_foreach (dc_json_at(object, "metadata.annotations"), key, value) {
        bool is_kept = true;

        for (size_t i = 0; i < DC_LEN(prefixes); i++)
            is_kept = is_kept && strncmp(key, prefixes[i], strlen(prefixes[i])) != 0;
        if (is_kept || strcmp(key, DC_ANNOTATION_CDI_CONTENT) == 0)
            (void)json_object_set(annotations, key, value);
    }
    return json_object_size(annotations) > 0 ? dc_steal(annotations) : NULL;
}

/*
 * Returns the PVC's annotations plus its lineage. If a DataVolume owns the PVC, adds the
 * annotation that makes it adopt the restored PVC instead of populating it again.
 */
static json_t *record_pvc_annotations(const json_t *claim, const json_t *volume)
{
    const json_t *owner = dc_find_owner(claim, "DataVolume");
    json_t *annotations = record_annotations(claim),
           *lineage = dc_ws_get_lineage(claim, volume);

    if ((owner || lineage) && !annotations)
        annotations = json_object();
    if (lineage)
        (void)dc_json_put(annotations, DC_ANNOTATION_LINEAGE, lineage);
    if (owner)
        (void)json_object_set(annotations, DC_ANNOTATION_CDI_POPULATED_FOR,
                              json_object_get(owner, "name"));
    return annotations;
}

/*
 * Returns the PVC's labels without the temporary group snapshot labels, or NULL if it has none.
 */
static json_t *record_claim_labels(const json_t *claim)
{
    json_t *labels = json_copy(dc_json_at(claim, "metadata.labels"));
    const char *key;
    json_t *value;
    void *next;

    json_object_foreach_safe (labels, next, key, value)
        if (strncmp(key, DC_WS_LABEL_GROUP, strlen(DC_WS_LABEL_GROUP)) == 0)
            (void)json_object_del(labels, key);
    return labels;
}

json_t *dc_ws_record_claim(const json_t *claim, const json_t *volume)
{
    dc_autojson json_t *spec = json_deep_copy(dc_json_at(claim, "spec"));

    (void)json_object_del(spec, "volumeName"); /* May be absent. */
    (void)json_object_del(spec, "dataSource");
    if (!dc_workload_declared_source(claim))
        (void)json_object_del(spec, "dataSourceRef");
    return json_pack("{s{so* so*} sO}", "metadata", "labels", record_claim_labels(claim),
                     "annotations", record_pvc_annotations(claim, volume), "spec", spec);
}

static void add_volume(json_t *status, const json_t *snapshot, const json_t *claim,
                       const json_t *volume, const json_t *classes)
{
    const char *name = dc_name(claim);
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    const char *alternative =
        dc_get_pvc_request(dc_json_at(snapshot, "spec.source"), name) == DC_PVC_BY_NAME
            ? ""
            : ADVISE_LABEL;
    char snapshot_name[DC_WS_NAME_SIZE];
    const char *class;
    size_t count;

    class = driver ? find_class(classes, driver, ANNOTATION_DEFAULT_CLASS, &count) : NULL;
    if (!driver)
        dc_ws_add_excluded_volume(status, name, "NoCSIDriver",
                                  "its volume has no CSI driver, so it does not support "
                                  "snapshots. " DC_WS_ADVISE_STOP "%s",
                                  alternative);
    else if (dc_is_view(volume))
        dc_ws_add_excluded_volume(status, name, "ReadOnlyView",
                                  "its volume is a read-only view of a snapshot, which cannot "
                                  "be snapshotted. Recreate the PVC");
    else if (!class && count == 0)
        dc_ws_add_excluded_volume(
            status, name, "NoSnapshotClass",
            "there is no VolumeSnapshotClass for the driver %s; if the driver "
            "supports snapshots, create one. Otherwise use --stop (spec.copy)%s",
            driver, alternative);
    else if (!class)
        dc_ws_add_excluded_volume(status, name, "SeveralSnapshotClasses",
                                  "the driver %s has %zu VolumeSnapshotClasses; set the "
                                  "annotation " ANNOTATION_DEFAULT_CLASS
                                  ": \"true\" on one of them",
                                  driver, count);
    else
        (void)dc_json_append(
            status, "volumes",
            json_pack("{ss so* ss ss sb so}", "claimName", name, "sourceID",
                      dc_make_source_id(claim, volume), "volumeSnapshotName",
                      dc_ws_volume_snapshot_name(snapshot, name, snapshot_name),
                      "volumeSnapshotClassName", class, "readyToUse", false, "claim",
                      dc_ws_record_claim(claim, volume)));
}

/* With spec.copy, a volume is copied unless its storage takes exact snapshots. */
static bool needs_copy(const json_t *snapshot, const json_t *volume,
                       const struct dc_ws_findings *f)
{
    const char *driver = dc_json_str(volume, "spec.csi.driver");
    const struct dc_storage_traits traits =
        dc_volume_traits(volume,
                         dc_json_find(f->storage_classes, "metadata.name",
                                      dc_json_text_or_empty(volume, "spec.storageClassName")),
                         f->csi_drivers);

    return dc_json_at(snapshot, "spec.copy") &&
           (!driver || !dc_json_find(f->classes, "driver", driver) ||
            dc_judge_snapshots(&traits) == DC_SNAPSHOT_UNTRUSTED);
}

static void add_copied_volume(json_t *status, const json_t *snapshot, const json_t *claim,
                              const json_t *volume)
{
    json_t *name = json_sprintf(DC_WS_COPY_PREFIX "%s-%zu", dc_uid(snapshot),
                                json_array_size(json_object_get(status, "volumes")));

    (void)dc_json_append(status, "volumes",
                         json_pack("{ss so* ss so sO* sb so}", "claimName", dc_name(claim),
                                   "sourceID", dc_make_source_id(claim, volume), "claimUID",
                                   dc_uid(claim), "copyName", name, "restoreSize",
                                   dc_json_at(volume, "spec.capacity.storage"), "readyToUse",
                                   false, "claim", dc_ws_record_claim(claim, volume)));
}

static bool is_unused(const char *claim, const json_t *pods)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim))
            return false;
    return true;
}

/*
 * Whether a recovery has to create this unbound PVC. A pod or a DataVolume creates its own, and
 * a PVC that waits for a static PV must not be provisioned instead.
 */
static bool needs_manifest(const json_t *claim)
{
    const char *class = dc_json_str(claim, "spec.storageClassName");

    return claim && !dc_json_is_deleting(claim) && !dc_find_owner(claim, "Pod") &&
           !dc_find_owner(claim, "DataVolume") && (!class || class[0]);
}

/* A stop deletes a pod's ephemeral volumes before they could be captured. */
static enum dc_pvc_request get_request(const json_t *snapshot, const char *name)
{
    const enum dc_pvc_request request =
        dc_get_pvc_request(dc_json_at(snapshot, "spec.source"), name);

    return request == DC_PVC_BY_POD &&
                   dc_json_text_is(snapshot, "spec.copy.consistency", "Stop")
               ? DC_PVC_BY_WORKLOAD
               : request;
}

static void add_pvc(json_t *status, const json_t *snapshot, const char *name,
                    const struct dc_ws_findings *f)
{
    const json_t *claim = dc_json_find(f->claims, "metadata.name", name);
    const json_t *volume = json_object_get(f->volumes, name);
    const char *copy_problem = json_string_value(json_object_get(f->uncopyable, name));
    const struct dc_pvc_verdict verdict = dc_judge_pvc(
        &(struct dc_pvc_facts){.claim = claim,
                               .request = get_request(snapshot, name),
                               .had_data = dc_json_strings_contain(f->earlier_claims, name),
                               .is_unused = is_unused(name, f->pods)});

    if (verdict.outcome != DC_PVC_CAPTURED) {
        json_t *item =
            dc_ws_add_excluded_volume(status, name, verdict.reason, "%s", verdict.message);

        if (verdict.outcome == DC_PVC_NO_DATA && needs_manifest(claim))
            (void)dc_json_put(item, "claim", dc_ws_record_claim(claim, NULL));
    } else if (dc_snapshot_is_live(snapshot)) {
        dc_ws_add_live_volume(status, claim, dc_ws_record_claim(claim, volume), f->pods);
    } else if (copy_problem) {
        dc_ws_add_excluded_volume(status, name, "CopyFailed",
                                  "it cannot be copied: %s. Choose a StorageClass for the copy "
                                  "with --storage-class (spec.copy.storageClassName)",
                                  copy_problem);
    } else if (needs_copy(snapshot, volume, f)) {
        add_copied_volume(status, snapshot, claim, volume);
    } else {
        add_volume(status, snapshot, claim, volume, f->classes);
    }
}

static bool add_volumes(json_t *status, const json_t *snapshot, const json_t *names,
                        const struct dc_ws_findings *f, struct dc_ws_refusal *r)
{
    const json_t *name;
    size_t i;

    json_array_foreach (names, i, name) {
        if (dc_ws_is_migration_target(f->workload, f->instance, json_string_value(name)))
            return dc_ws_refuse(r, DC_PVC_NOT_READY,
                                "KubeVirt has not finished migrating a disk to PVC %s; create "
                                "the snapshot again when it has",
                                json_string_value(name));
        add_pvc(status, snapshot, json_string_value(name), f);
    }
    return true;
}

/* --- Recording the workload and its pods --- */

json_t *dc_ws_record_workload(const json_t *workload)
{
    return json_pack("{sO sO s{sO sO* so*} sO}", "apiVersion",
                     json_object_get(workload, "apiVersion"), "kind",
                     json_object_get(workload, "kind"), "metadata", "name",
                     dc_json_at(workload, "metadata.name"), "labels",
                     dc_json_at(workload, "metadata.labels"), "annotations",
                     record_annotations(workload), "spec", json_object_get(workload, "spec"));
}

/*
 * Counts the pods that use any of the volumes but have no pre hook. *ret_name is the name of
 * one of them.
 */
static size_t count_pods_without_hooks(const json_t *status, const json_t *pods,
                                       const char **ret_name)
{
    const json_t *pod, *volume;
    size_t i, j, count = 0;

    json_array_foreach (pods, i, pod) {
        const char *name = dc_name(pod);
        bool uses = false;

        json_array_foreach (json_object_get(status, "volumes"), j, volume)
            uses = uses ||
                   dc_workload_pod_uses_pvc(pod, dc_json_text_or_empty(volume, "claimName"));
        if (!uses || dc_json_find(json_object_get(status, "preHooks"), "podName", name))
            continue;
        *ret_name = name;
        count++;
    }
    return count;
}

/* Stores the pods' hooks in status[member], unless there are none. */
static void add_hooks(json_t *status, const json_t *pods, const char *when, const char *member)
{
    dc_autojson json_t *hooks =
        dc_ws_find_hooks(pods, json_object_get(status, "volumes"), when);

    if (json_array_size(hooks) > 0)
        (void)json_object_set(status, member, hooks);
}

static void add_indication(json_t *status, const char *indication, json_t *message)
{
    (void)dc_json_append(status, "sourceIndications",
                         json_pack("{ss so}", "indication", indication, "message", message));
}

static void add_indications(json_t *status, const json_t *pods)
{
    bool together = dc_json_bool(status, "volumeGroupSnapshot.used");
    size_t hooks = json_array_size(json_object_get(status, "preHooks"));
    const char *name = "";
    size_t users = count_pods_without_hooks(status, pods, &name);

    if (users > 0)
        add_indication(
            status, "Online",
            json_sprintf("%s%s: %s%s", name,
                         users > 1 ? " and other pods use the volumes" : " uses the volumes",
                         dc_ws_describe_consistency(status),
                         together ? ""
                                  : ", and their snapshots are taken one after the other"));
    if (hooks > 0)
        add_indication(
            status, "Hooks",
            json_sprintf("pods in which a hook flushes the data before the snapshot: %zu",
                         hooks));
    dc_ws_indicate_partial(status);
}

/* --- The complete status --- */

/* Returns the volume that best explains why nothing can be captured, or NULL. */
static const json_t *choose_excluded_volume(const json_t *status)
{
    static const enum dc_pvc_outcome order[] = {DC_PVC_MISSING, DC_PVC_NO_DATA,
                                                DC_PVC_EXCLUDED};
    const json_t *excluded;
    size_t i;

    for (size_t k = 0; k < DC_LEN(order); k++)
        json_array_foreach (json_object_get(status, "excludedVolumes"), i, excluded)
            if (dc_get_recorded_outcome(excluded) == order[k])
                return excluded;
    return NULL;
}

/* Returns the reason for which a snapshot fails if it has only this volume. */
static const char *get_refusal_reason(const json_t *excluded)
{
    static const char *const reasons[][2] = {
        {DC_PVC_NOT_FOUND, DC_PVC_NOT_FOUND},
        {DC_PVC_NEVER_CREATED, DC_PVC_NOT_FOUND},
        {DC_PVC_NOT_READY, DC_PVC_NOT_READY},
        {DC_PVC_NEVER_BOUND, DC_PVC_NOT_READY},
        {"SeveralSnapshotClasses", "SeveralSnapshotClasses"},
        {"CopyFailed", "CopyFailed"}};

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (dc_json_text_is(excluded, "reason", reasons[i][0]))
            return reasons[i][1];
    return "NoVolumes";
}

static bool check_volumes(const json_t *status, const char *source, size_t found,
                          struct dc_ws_refusal *r)
{
    const json_t *excluded = choose_excluded_volume(status);

    if (found > DC_WORKLOAD_VOLUMES)
        return dc_ws_refuse(
            r, "TooManyVolumes",
            "%s has more than %d PVCs; take several snapshots, each with a selector", source,
            DC_WORKLOAD_VOLUMES);
    if (json_array_size(json_object_get(status, "volumes")) > 0)
        return true;
    if (excluded)
        return dc_ws_refuse(r, get_refusal_reason(excluded),
                            "no volume of %s can be snapshotted; %s: %s", source,
                            dc_json_text_or_empty(excluded, "name"),
                            dc_json_text_or_empty(excluded, "message"));
    return dc_ws_refuse(r, "NoVolumes", "%s has no PVCs; expected at least one", source);
}

static void remove_indication(json_t *status, const char *indication)
{
    json_t *all = json_object_get(status, "sourceIndications");

    for (size_t i = json_array_size(all); i-- > 0;)
        if (dc_json_text_is(json_array_get(all, i), "indication", indication))
            (void)json_array_remove(all, i);
}

/*
 * Records referenced Secrets, ConfigMaps and ServiceAccounts by name only. Their contents would
 * be visible to anyone who can read the snapshot.
 */
static void add_references(json_t *status, const json_t *workload)
{
    dc_autojson json_t *references = dc_workload_find_references(workload);

    remove_indication(status, "ReferencesNotIncluded");
    (void)json_object_del(status, "references"); /* May be absent. */
    if (json_array_size(references) == 0)
        return;
    (void)json_object_set(status, "references", references);
    add_indication(
        status, "ReferencesNotIncluded",
        json_sprintf("Secrets, ConfigMaps and ServiceAccounts that the workload needs, "
                     "but that the snapshot records only by name: %zu. They are listed "
                     "in status.references; back them up separately",
                     json_array_size(references)));
}

void dc_ws_record_running_template(json_t *status, const json_t *workload, const json_t *pods,
                                   const json_t *revisions)
{
    json_t *recorded = json_object_get(status, "workload");
    struct dc_running_revision running;

    if (!recorded || !dc_json_at(workload, "spec.template"))
        return;
    /* The manifest may share its spec with the workload. */
    (void)dc_json_put(recorded, "spec", json_deep_copy(json_object_get(recorded, "spec")));
    dc_workload_find_running_revision(workload, pods, revisions, &running);
    (void)dc_json_put(json_object_get(recorded, "spec"), "template", running.template);
    remove_indication(status, "MixedRevisions");
    add_references(status, recorded);
    if (running.is_mixed)
        add_indication(status, "MixedRevisions",
                       json_sprintf("the pods run different revisions. A restore starts "
                                    "all of them with the oldest, %s",
                                    running.name));
}

static void add_workload(json_t *status, const struct dc_ws_findings *f)
{
    if (!f->workload)
        return;
    (void)dc_json_put(status, "sourceUID", json_string(dc_uid(f->workload)));
    (void)dc_json_put(status, "workload", dc_ws_record_workload(f->workload));
    if (dc_json_at(f->workload, "spec.template"))
        dc_ws_record_running_template(status, f->workload, f->pods, f->revisions);
    else
        add_references(status, f->workload);
}

/* Returns the names in `found`, and those that only the template of the pods has. */
static json_t *list_claims(const json_t *found, const struct dc_ws_findings *f)
{
    json_t *names = json_deep_copy(found);
    struct dc_running_revision running;
    const json_t *volume;
    size_t i;

    if (!dc_json_at(f->workload, "spec.template"))
        return names;
    dc_workload_find_running_revision(f->workload, f->pods, f->revisions, &running);
    dc_autojson json_t *template = running.template;

    json_array_foreach (dc_json_at(template, "spec.volumes"), i, volume) {
        const char *name = dc_workload_get_claim_name(volume);

        if (name && !dc_json_strings_contain(names, name))
            (void)json_array_append_new(names, json_string(name));
    }
    return names;
}

/*
 * Records the hooks that quiesce the pods or VM, and indications of how consistent the snapshot
 * is.
 */
static void add_hooks_and_indications(json_t *status, const json_t *snapshot,
                                      const struct dc_ws_findings *f)
{
    bool is_vm =
        dc_json_text_is(f->workload, "kind", dc_kube_resource(DC_KUBE_VIRTUALMACHINE)->kind);
    dc_autojson json_t *pods = dc_workload_exclude_vm_pods(f->pods, is_vm ? f->workload : NULL);

    if (dc_snapshot_stops_pods(snapshot)) {
        if (dc_group_count(status) > 1)
            add_indication(status, DC_INDICATION_ROLLING, json_string(DC_ROLLING_TEXT));
        else
            add_indication(
                status, "Stopped",
                json_string("the pods are stopped while their volumes are captured"));
        add_indications(status, NULL);
        dc_workload_add_revisions(status, f->workload, f->revisions);
    } else if (is_vm) {
        add_indications(status, pods);
        dc_ws_add_vm_hooks(status, f->workload, f->instance,
                           dc_json_int(snapshot, "spec.freezeTimeoutSeconds"));
        dc_workload_add_revisions(status, f->workload, f->revisions);
    } else {
        add_hooks(status, pods, "pre", "preHooks");
        add_hooks(status, pods, "post", "postHooks");
        add_indications(status, pods);
    }
}

json_t *dc_ws_build_initial_status(const json_t *snapshot,
                                   const struct dc_workload_volumes *found,
                                   const struct dc_ws_findings *f, const char *now,
                                   struct dc_ws_refusal *refusal)
{
    dc_autojson json_t *status =
        json_pack("{ss sb ss}", "phase", "InProgress", "readyToUse", false, "startTime", now);
    dc_autojson json_t *names = list_claims(found->claims, f);
    size_t n = json_array_size(names);
    char source[DC_WORKLOAD_SOURCE_SIZE];

    refusal->reason = NULL;
    (void)dc_workload_source_text(dc_json_at(snapshot, "spec.source"), source);
    if (json_array_size(found->excluded) > 0)
        (void)dc_json_put(status, "excludedVolumes", json_deep_copy(found->excluded));
    if ((n <= DC_WORKLOAD_VOLUMES && !add_volumes(status, snapshot, names, f, refusal)) ||
        !check_volumes(status, source, n, refusal))
        return NULL;
    (void)dc_json_put(status, "volumeGroupSnapshot",
                      dc_ws_group_choose(snapshot, json_object_get(status, "volumes"), f));
    dc_ws_add_storage_indications(status, f, dc_json_at(snapshot, "spec.copy"));
    if ((dc_snapshot_is_live(snapshot) && !dc_ws_begin_live(status, f, refusal)) ||
        (dc_snapshot_stops_pods(snapshot) &&
         !dc_ws_record_workloads(status, snapshot, f, refusal)))
        return NULL;
    add_hooks_and_indications(status, snapshot, f);
    dc_ws_indicate_omitted_volumes(status, f->workload);
    add_workload(status, f);
    return dc_steal(status);
}
