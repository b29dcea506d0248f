// SPDX-License-Identifier: Apache-2.0
/*
 * exports/manifests/manifests.c - builds the manifests that recreate PVCs and workloads in
 * another cluster.
 *
 * VM fields follow kubevirt.io/api v1.6, core/v1/types.go. Decant's fields are defined in
 * deploy/crds/volumeexports.yaml and imports.yaml.
 */
#include "exports/manifests/manifests.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/volume/claim_size.h"
#include "chain/lineage.h"
#include "chain/manifests_header.h"
#include "exports/bucket_layout.h"
#include "exports/manifests/manifest_header.h"
#include "kube/object.h"
#include "kube/yaml_write.h"
#include "runtime/gitops_markers.h"
#include "runtime/names.h"
#include "runtime/storage/claim_selector.h"
#include "runtime/storage/restored_claim.h"
#include "schedules/live_backup.h"
#include "schedules/pvc_outcome.h"
#include "schedules/snapshot_losses.h"
#include "workloads/vm_spec.h"

/* Enough for one name of maximum length, or dozens of typical ones. */
#define MISSING_SIZE 1024
/* How many volumes the header lists as not captured. */
#define UNCAPTURED_MAX 20

/* --- Which PVCs a workload uses --- */

static bool references_pvc(const json_t *volumes, const char *claim)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_json_text_is(volume, "persistentVolumeClaim.claimName", claim) ||
            dc_json_text_is(volume, "ephemeral.persistentVolumeClaim.claimName", claim))
            return true;
    return false;
}

static int64_t count_replicas(const json_t *workload)
{
    return dc_json_at(workload, "spec.replicas") ? dc_json_int(workload, "spec.replicas") : 1;
}

/*
 * Returns the ordinal in a StatefulSet's PVC name, "TEMPLATE-SET-ORDINAL", or -1 for any other
 * PVC.
 */
static int64_t find_ordinal(const json_t *set, const char *claim)
{
    const char *name = dc_json_text_or_empty(set, "metadata.name"), *dash = strrchr(claim, '-');
    const json_t *template;
    uint64_t ordinal;
    char wanted[768];
    size_t i;

    if (!dash || !dc_parse_u64(dash + 1, &ordinal) || ordinal > INT32_MAX)
        return -1;
    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template) {
        (void)snprintf(wanted, sizeof wanted, "%s-%s-%" PRIu64,
                       dc_json_text_or_empty(template, "metadata.name"), name, ordinal);
        if (strcmp(wanted, claim) == 0)
            return (int64_t)ordinal;
    }
    return -1;
}

/* Returns false for PVCs left over from scaling down, which have no pod. */
static bool belongs_to_replica(const json_t *set, const char *claim)
{
    const int64_t first = dc_json_int(set, "spec.ordinals.start"),
                  ordinal = find_ordinal(set, claim);

    return ordinal >= first && ordinal < first + count_replicas(set);
}

/* A new VM with the run strategy Manual or Halted does not start by itself. */
static bool starts_by_itself(const json_t *vm)
{
    const char *strategy = dc_json_text_or_empty(vm, "spec.runStrategy");

    return dc_json_bool(vm, "spec.running") || strcmp(strategy, "Always") == 0 ||
           strcmp(strategy, "RerunOnFailure") == 0 || strcmp(strategy, "Once") == 0;
}

/*
 * KubeVirt finds a VM's state PVC by label, and mounts it if the TPM or the UEFI variables are
 * persistent.
 */
static bool is_state_pvc_of_vm(const json_t *vm, const json_t *claim)
{
    const json_t *domain = dc_json_at(vm, "spec.template.spec.domain");
    const char *of = dc_json_label(claim, "persistent-state-for");

    /* A VM preference can also make the TPM or the UEFI variables persistent. */
    return of && dc_json_text_is(vm, "metadata.name", of) &&
           (dc_json_bool(domain, "devices.tpm.persistent") ||
            dc_json_bool(domain, "firmware.bootloader.efi.persistent") ||
            dc_json_at(vm, "spec.preference"));
}

/*
 * Returns true if applying the workload's manifest starts a pod that uses the PVC. `workload`
 * may be NULL.
 */
static bool will_be_used_by_pod(const json_t *workload, const json_t *claim)
{
    const char *kind = dc_json_text_or_empty(workload, "kind");
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    bool in_template = references_pvc(dc_json_at(workload, "spec.template.spec.volumes"), name);

    if (strcmp(kind, "Pod") == 0)
        return references_pvc(dc_json_at(workload, "spec.volumes"), name);
    if (strcmp(kind, "VirtualMachine") == 0)
        return starts_by_itself(workload) &&
               (in_template || is_state_pvc_of_vm(workload, claim));
    return count_replicas(workload) > 0 && !dc_json_bool(workload, "spec.paused") &&
           (in_template || belongs_to_replica(workload, name));
}

/*
 * If a pod will use the PVC, the scheduler places it. Other PVCs are populated immediately,
 * with those of one replica on the same node.
 */
static void annotate_placement(json_t *claim, const json_t *workload)
{
    json_t *annotations = dc_json_at(claim, "metadata.annotations");
    const char *name = dc_json_str(workload, "metadata.name");
    int64_t replica =
        dc_json_text_is(workload, "kind", "StatefulSet")
            ? find_ordinal(workload, dc_json_text_or_empty(claim, "metadata.name"))
            : 0;

    if (will_be_used_by_pod(workload, claim))
        (void)json_object_del(annotations, DC_ANNOTATION_IMMEDIATE);
    else if (name && replica >= 0)
        (void)dc_json_put(annotations, DC_ANNOTATION_PLACEMENT,
                          json_sprintf("%s/%" PRId64, name, replica));
}

/* --- PVCs --- */

/* storageClassName is omitted, so that the target cluster's default applies. */
json_t *dc_ex_build_pvc_manifest(const char *name, const json_t *claim)
{
    json_t *size = dc_json_at(claim, "spec.resources.requests.storage");
    json_t *metadata =
        json_pack("{ss s{ss}}", "name", name, "annotations", DC_ANNOTATION_IMMEDIATE, "true");
    json_t *spec =
        json_pack("{sO* sO* so so}", "accessModes", dc_json_at(claim, "spec.accessModes"),
                  "volumeMode", dc_json_at(claim, "spec.volumeMode"), "resources",
                  dc_build_storage_request(json_incref(size)), "dataSourceRef",
                  dc_build_data_source(DC_KUBE_IMPORT, name));
    json_t *made = dc_assemble_object(DC_KUBE_PVC, metadata, spec);

    (void)dc_exclude_existing_volumes(made);
    return made;
}

void dc_ex_copy_portable_metadata(json_t *metadata, const char *member, json_t *from)
{
    static const char *const dropped[] = {
        DC_PREFIX, (DC_PROTECTION_GROUP "/"), DC_ANNOTATION_CDI_POPULATED_FOR,
        "cdi.kubevirt.io/dataImportCron", "restore.kubevirt.io/"};
    const char *key;
    json_t *to = dc_json_object_at(metadata, member), *value;

    json_object_foreach (from, key, value) {
        bool is_kept = !dc_is_prune_mark(key);

        for (size_t i = 0; i < DC_LEN(dropped); i++)
            is_kept = is_kept && strncmp(key, dropped[i], strlen(dropped[i])) != 0;
        if (is_kept || strcmp(key, DC_LABEL_EXCLUDE) == 0)
            (void)json_object_set(to, key, value);
    }
    if (json_object_size(to) == 0)
        (void)json_object_del(metadata, member);
}

/*
 * Annotates a PVC with the volumes that the snapshot excludes. A long list is truncated,
 * because every PVC carries it.
 */
static void annotate_missing_volumes(json_t *annotations, const json_t *snapshot)
{
    const json_t *excluded = dc_json_at(snapshot, "status.excludedVolumes"), *volume;
    char text[MISSING_SIZE] = "";
    size_t i, len = 0;

    json_array_foreach (excluded, i, volume) {
        const char *name = dc_json_text_or_empty(volume, "name");

        if (len + strlen(name) + sizeof ",  and 1024 more" > sizeof text) {
            (void)snprintf(text + len, sizeof text - len, " and %zu more",
                           json_array_size(excluded) - i);
            break;
        }
        len += (size_t)snprintf(text + len, sizeof text - len, "%s%s", i > 0 ? ", " : "", name);
    }
    if (text[0])
        (void)dc_json_put(annotations, DC_ANNOTATION_NOT_EXPORTED, json_string(text));
}

/*
 * Raises the size to restoreSize. The driver may have provisioned more than requested, and the
 * files may need that space.
 */
static void grow_to_restore_size(json_t *claim, const json_t *volume)
{
    json_t *requests = dc_json_at(claim, "spec.resources.requests");

    if (dc_json_quantity(volume, "restoreSize") > dc_json_quantity(requests, "storage"))
        (void)json_object_set(requests, "storage", json_object_get(volume, "restoreSize"));
}

/*
 * Stores `original` in the DC_ANNOTATION_ORIGINAL annotation, replacing a stale one from an
 * earlier recovery. Takes ownership of `original`.
 */
static void annotate_original_values(json_t *object, json_t *original)
{
    dc_autojson json_t *owned = original;
    dc_autofree char *text = dc_json_text(owned);

    (void)json_object_del(dc_json_at(object, "metadata.annotations"), DC_ANNOTATION_ORIGINAL);
    if (json_object_size(owned) > 0)
        (void)dc_json_put(dc_json_object_at(json_object_get(object, "metadata"), "annotations"),
                          DC_ANNOTATION_ORIGINAL, json_string(text));
}

/*
 * Returns "VOLUME: WHY" for the volumes that are excluded or have no data, or NULL. Ephemeral
 * volumes come last, so that they do not displace the others from a long list.
 */
static json_t *list_uncaptured_volumes(const json_t *snapshot)
{
    dc_autojson json_t *lines = json_array();
    const json_t *item;
    size_t i, first_ephemeral = 0;

    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, item)
        if (dc_get_recorded_outcome(item) != DC_PVC_MISSING)
            (void)json_array_insert_new(
                lines,
                dc_json_text_is(item, "reason", DC_PVC_EPHEMERAL) ? json_array_size(lines)
                                                                  : first_ephemeral++,
                json_sprintf("%s: %s", dc_json_text_or_empty(item, "name"),
                             dc_json_text_or_empty(item, "message")));
    const size_t n = json_array_size(lines);

    for (i = n; i > UNCAPTURED_MAX; i--)
        (void)json_array_remove(lines, i - 1);
    if (n > UNCAPTURED_MAX)
        (void)json_array_append_new(lines,
                                    json_sprintf("%zu more volumes", n - UNCAPTURED_MAX));
    return n > 0 ? dc_steal(lines) : NULL;
}

/* A snapshot with spec.copy is exact, because it copies the volumes of lossy storage. */
static json_t *describe_original(const json_t *snapshot, const json_t *volume)
{
    const json_t *claim = json_object_get(volume, "claim");
    /* The header of the manifests is built from the first PVC. */
    const bool is_first = volume == json_array_get(dc_json_at(snapshot, "status.volumes"), 0);
    dc_autojson json_t *accepted =
        dc_losses_to_json(dc_get_accepted_losses(json_object_get(snapshot, "spec")));
    char indications[DC_INDICATIONS_TEXT];

    (void)dc_list_indications(json_object_get(snapshot, "status"), NULL, indications);
    return json_pack("{sO* sO* sO* ss* ss* sO* so* so*}", "storageClassName",
                     dc_json_at(claim, "spec.storageClassName"), "storage",
                     dc_json_at(claim, "spec.resources.requests.storage"), "dataSourceRef",
                     dc_json_at(claim, "spec.dataSourceRef"), "lineage",
                     dc_json_annotation(claim, DC_ANNOTATION_LINEAGE), "indications",
                     indications[0] ? indications : NULL, "acceptedLosses", accepted, "exact",
                     dc_json_at(snapshot, "status.copy") || dc_snapshot_is_live(snapshot)
                         ? json_true()
                         : NULL,
                     "uncaptured", is_first ? list_uncaptured_volumes(snapshot) : NULL);
}

/*
 * Annotates the PVC with the backup that it descends from, in case the manifests are applied
 * directly. A scheduled backup has its snapshot's name.
 */
static bool annotate_lineage(json_t *claim, const json_t *snapshot)
{
    return !dc_json_at(snapshot, "status.schedule") ||
           dc_json_put(dc_json_at(claim, "metadata.annotations"), DC_ANNOTATION_LINEAGE,
                       dc_recovery_lineage(claim, dc_name(snapshot), dc_name(snapshot)));
}

/*
 * Annotates the PVC with the VM that owns it through dataVolumeTemplates. A VM that was itself
 * recovered has no templates, so the PVC's earlier annotation is kept.
 */
static void annotate_owning_vm(json_t *claim, const json_t *recorded, const json_t *snapshot)
{
    const json_t *vm = dc_json_at(snapshot, "status.workload");
    const char *owner = dc_json_find(dc_json_at(vm, "spec.dataVolumeTemplates"),
                                     "metadata.name", dc_name(claim))
                            ? dc_name(vm)
                            : dc_json_annotation(recorded, DC_ANNOTATION_OWNING_VM);

    if (owner)
        (void)dc_json_put(dc_json_at(claim, "metadata.annotations"), DC_ANNOTATION_OWNING_VM,
                          json_string(owner));
}

/* Builds the PVC manifest for an entry of the WorkloadSnapshot's status.volumes. */
static json_t *define_volume(const json_t *snapshot, const json_t *volume,
                             const json_t *workload)
{
    const json_t *recorded = json_object_get(volume, "claim");
    dc_autojson json_t *claim =
        dc_ex_build_pvc_manifest(dc_json_text_or_empty(volume, "claimName"), recorded);
    json_t *metadata = json_object_get(claim, "metadata");
    json_t *annotations = json_object_get(metadata, "annotations");

    if (!claim)
        return NULL;
    dc_ex_copy_portable_metadata(metadata, "labels", dc_json_at(recorded, "metadata.labels"));
    annotate_placement(claim, workload);
    annotate_missing_volumes(annotations, snapshot);
    grow_to_restore_size(claim, volume);
    annotate_original_values(claim, describe_original(snapshot, volume));
    if (!annotate_lineage(claim, snapshot))
        return NULL;
    annotate_owning_vm(claim, recorded, snapshot);
    dc_ex_copy_portable_metadata(metadata, "annotations",
                                 dc_json_at(recorded, "metadata.annotations"));
    return dc_steal(claim);
}

/* Builds the PVC manifest for an entry of status.excludedVolumes that has a `claim`. */
static json_t *define_unbound_pvc(const json_t *excluded)
{
    const json_t *recorded = json_object_get(excluded, "claim");
    json_t *metadata = json_pack("{ss}", "name", dc_json_text_or_empty(excluded, "name"));
    json_t *spec = json_deep_copy(json_object_get(recorded, "spec"));

    dc_ex_copy_portable_metadata(metadata, "labels", dc_json_at(recorded, "metadata.labels"));
    dc_ex_copy_portable_metadata(metadata, "annotations",
                                 dc_json_at(recorded, "metadata.annotations"));
    (void)json_object_del(spec, "storageClassName"); /* May be absent. */
    json_t *claim = dc_assemble_object(DC_KUBE_PVC, metadata, spec);

    annotate_original_values(claim, json_pack("{sO* sb}", "storageClassName",
                                              dc_json_at(recorded, "spec.storageClassName"),
                                              "unbound", true));
    return claim;
}

static bool is_unbound_pvc(const json_t *definition)
{
    dc_autojson json_t *original = dc_recovery_original(definition);

    return dc_json_bool(original, "unbound");
}

/* --- Workloads --- */

static bool has_claim(const json_t *snapshot, const char *name)
{
    return dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName", name) != NULL;
}

/* Replaces the volume source `member` with a reference to an exported PVC. */
static void use_claim(json_t *volume, const char *member, const char *claim)
{
    json_t *made = json_pack("{ss sO*}", "claimName", claim, "hotpluggable",
                             json_object_get(json_object_get(volume, member), "hotpluggable"));

    (void)json_object_del(volume, member);
    (void)dc_json_put(volume, "persistentVolumeClaim", made);
}

static void make_statefulset_portable(json_t *set)
{
    json_t *classes = json_object();
    json_t *template;
    size_t i;

    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template) {
        (void)json_object_set(classes, dc_name(template),
                              dc_json_at(template, "spec.storageClassName"));
        (void)json_object_del(json_object_get(template, "spec"), "storageClassName");
        (void)json_object_del(template, "status");
    }
    annotate_original_values(set, classes);
}

/*
 * Makes a pod's manifest portable. Ephemeral volumes become PVC references, because their
 * restored PVCs exist before the pod does.
 */
static void make_pod_portable(json_t *pod, const json_t *snapshot)
{
    json_t *spec = json_object_get(pod, "spec"), *volume;
    size_t i;

    /*
     * The scheduler sets nodeName, a new pod may not have ephemeralContainers, and admission
     * rejects a priority that differs from its own result.
     */
    (void)json_object_del(spec, "nodeName");
    (void)json_object_del(spec, "ephemeralContainers");
    (void)json_object_del(spec, "priority");
    /* With this label, a ReplicaSet would adopt the pod and delete it as surplus. */
    (void)json_object_del(dc_json_at(pod, "metadata.labels"), "pod-template-hash");
    json_array_foreach (json_object_get(spec, "volumes"), i, volume) {
        dc_autojson json_t *claim =
            json_sprintf("%s-%s", dc_json_text_or_empty(pod, "metadata.name"),
                         dc_json_text_or_empty(volume, "name"));
        const char *name = json_string_value(claim);

        if (json_object_get(volume, "ephemeral") && has_claim(snapshot, name))
            use_claim(volume, "ephemeral", name);
    }
}

/*
 * Replaces a VM's DataVolumes with PVC references. They would populate the PVCs again, from
 * sources in the original cluster.
 */
static bool make_vm_portable(json_t *vm, const json_t *snapshot)
{
    json_t *spec = json_object_get(vm, "spec"), *volume;
    json_t *templates = json_object_get(spec, "dataVolumeTemplates");
    size_t i;

    json_array_foreach (dc_json_at(spec, "template.spec.volumes"), i, volume) {
        const char *name = dc_json_str(volume, "dataVolume.name");

        if (name && has_claim(snapshot, name))
            use_claim(volume, "dataVolume", name);
    }
    for (i = json_array_size(templates); i > 0; i--)
        if (has_claim(snapshot,
                      dc_json_text_or_empty(json_array_get(templates, i - 1), "metadata.name")))
            (void)json_array_remove(templates, i - 1);
    if (templates && json_array_size(templates) == 0)
        (void)json_object_del(spec, "dataVolumeTemplates");
    /* These names refer to ControllerRevisions that exist only in this cluster. */
    (void)json_object_del(json_object_get(spec, "instancetype"), "revisionName");
    (void)json_object_del(json_object_get(spec, "preference"), "revisionName");
    return dc_vm_copy_uuid(vm, vm);
}

/*
 * Adds a ControllerRevision ahead of the VM, named as a WorkloadRestore would name it. If the
 * VM references a revision, KubeVirt does not need the instance type or preference itself
 * (pkg/instancetype/find).
 */
static bool add_revision(json_t *all, json_t *vm, const json_t *snapshot,
                         const json_t *recorded)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_REVISION);
    const char *of = dc_json_text_or_empty(recorded, "of");
    json_t *matcher = json_object_get(json_object_get(vm, "spec"), of);
    char label[DC_LABEL_SIZE];
    dc_autojson json_t *name = json_sprintf(
        "%s-%s-%s", dc_label_value(dc_json_text_or_empty(vm, "metadata.name"), label), of,
        dc_json_text_or_empty(snapshot, "metadata.uid"));

    if (!matcher)
        return true;
    return json_object_set(matcher, "revisionName", name) == 0 &&
           json_array_append_new(
               all, json_pack("{ss ss s{sO sO*} sO si}", "apiVersion", r->api_version, "kind",
                              r->kind, "metadata", "name", name, "labels",
                              json_object_get(recorded, "labels"), "data",
                              json_object_get(recorded, "data"), "revision", 0)) == 0;
}

/*
 * Annotates a VM whose instance type or preference has no ControllerRevision, and so is backed
 * up only by name. Removes a stale annotation from an earlier recovery.
 */
static void annotate_missing_revisions(json_t *vm)
{
    const json_t *spec = json_object_get(vm, "spec");
    json_t *metadata = json_object_get(vm, "metadata");
    bool type = json_object_get(spec, "instancetype") &&
                !dc_json_str(spec, "instancetype.revisionName");
    bool preference =
        json_object_get(spec, "preference") && !dc_json_str(spec, "preference.revisionName");

    (void)json_object_del(json_object_get(metadata, "annotations"), DC_ANNOTATION_NOT_EXPORTED);
    if (!metadata || (!type && !preference))
        return;
    (void)dc_json_put(dc_json_object_at(metadata, "annotations"), DC_ANNOTATION_NOT_EXPORTED,
                      json_string(!preference ? "instancetype"
                                  : type      ? "instancetype, preference"
                                              : "preference"));
}

static json_t *define_workload(const json_t *snapshot)
{
    dc_autojson json_t *workload = json_deep_copy(dc_json_at(snapshot, "status.workload"));
    const char *kind = dc_json_text_or_empty(workload, "kind");

    if (strcmp(kind, "StatefulSet") == 0)
        make_statefulset_portable(workload);
    else if (strcmp(kind, "Pod") == 0)
        make_pod_portable(workload, snapshot);
    else if (strcmp(kind, "VirtualMachine") == 0 && !make_vm_portable(workload, snapshot))
        return NULL;
    return dc_steal(workload);
}

json_t *dc_ex_build_workload_manifests(const json_t *snapshot)
{
    dc_autojson json_t *all = json_array(), *workload = define_workload(snapshot);
    const json_t *item;
    size_t i;

    if (!workload && dc_json_at(snapshot, "status.workload"))
        return NULL;
    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, item)
        if (json_array_append_new(all, define_volume(snapshot, item, workload)) != 0)
            return NULL;
    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, item)
        if (json_object_get(item, "claim") &&
            json_array_append_new(all, define_unbound_pvc(item)) != 0)
            return NULL;
    json_array_foreach (dc_json_at(snapshot, "status.revisions"), i, item)
        if (!add_revision(all, workload, snapshot, item))
            return NULL;
    if (workload) {
        annotate_missing_revisions(workload);
        (void)json_array_append(all, workload);
    }
    return dc_steal(all);
}

/* --- manifests.yaml --- */

json_t *dc_ex_build_exact_spec(const json_t *destination, bool is_tree, uint64_t size)
{
    const char *format = dc_json_str(destination, "format");

    if (!format)
        format = !destination                               ? "raw"
                 : json_object_get(destination, "registry") ? "qcow2"
                                                            : "zstd";
    bool packed = strcmp(format, "gzip") == 0 || strcmp(format, "zstd") == 0;
    return json_pack("{ss* ss* so*}", "compression", packed ? format : NULL, "format",
                     strcmp(format, "qcow2") == 0 ? format : NULL, "size",
                     is_tree || size == 0 ? NULL : json_integer((json_int_t)size));
}

/*
 * Uses the recorded `exact` if there is one. An older controller may have recorded only the
 * content type.
 */
static json_t *make_exact(const json_t *export, const json_t *volume, bool tree)
{
    const json_t *content = dc_json_find(dc_json_at(export, "status.contents"), "name",
                                         dc_json_text_or_empty(volume, "name"));
    json_t *recorded = json_object_get(content, "exact");

    return recorded ? json_incref(recorded)
                    : dc_ex_build_exact_spec(dc_ex_destination(export), tree,
                                             (uint64_t)dc_json_int(volume, "size"));
}

static json_t *make_import(const json_t *export, const json_t *volume)
{
    const char *name = dc_json_text_or_empty(volume, "name");
    const bool tree = dc_json_text_is(volume, "content", "archive");
    dc_autojson json_t *from = dc_ex_volume_destination(export, volume);
    json_t *spec = json_pack("{sO sO sO ss* so sO*}", "s3", json_object_get(from, "s3"),
                             "checksum", json_object_get(volume, "digest"), "contentType",
                             json_object_get(volume, "content"), "deviceNodes",
                             tree ? "create" : NULL, "exact", make_exact(export, volume, tree),
                             "decryption", json_object_get(from, "encryption"));

    return dc_assemble_object(DC_KUBE_IMPORT, json_pack("{ss}", "name", name), spec);
}

static void add_absent_volumes(struct dc_buf *text, const json_t *missing,
                               const json_t *uncaptured)
{
    const json_t *item;
    size_t i;

    json_array_foreach (missing, i, item)
        (void)dc_buf_addf(text, "%s%s%s", i == 0 ? DC_MANIFESTS_PARTIAL : ", ",
                          json_string_value(item),
                          i + 1 == json_array_size(missing) ? "\n" : "");
    json_array_foreach (uncaptured, i, item) {
        const char *line = json_string_value(item);

        (void)dc_buf_addf(text, DC_MANIFESTS_UNCAPTURED "%.*s\n", (int)strcspn(line, "\r\n"),
                          line);
    }
}

/*
 * Writes warnings as YAML comments, since the backup may be all that its reader has. The caller
 * checks for buffer overflow.
 */
static void add_warnings(struct dc_buf *text, const json_t *export)
{
    const json_t *all = dc_json_at(export, "status.definitions");
    const char *by_name = dc_json_annotation(dc_json_find(all, "kind", "VirtualMachine"),
                                             DC_ANNOTATION_NOT_EXPORTED);
    dc_autojson json_t *original = dc_recovery_original(json_array_get(all, 0));
    const json_t *content;
    size_t i;

    add_absent_volumes(text, dc_json_at(export, "status.push.missingVolumes"),
                       json_object_get(original, "uncaptured"));
    if (strstr(dc_json_text_or_empty(original, "indications"), DC_INDICATION_SEPARATE))
        (void)dc_buf_adds(text, "# About this backup: " DC_SEPARATE_TEXT "\n");
    if (strstr(dc_json_text_or_empty(original, "indications"), DC_INDICATION_ROLLING))
        (void)dc_buf_adds(text, "# About this backup: " DC_ROLLING_TEXT "\n");
    if (dc_export_is_live(export))
        (void)dc_buf_adds(text, "# About this backup: " DC_LIVE_TEXT "\n");
    if (by_name)
        (void)dc_buf_addf(
            text, "# This backup records only the names of these objects of the VM: %s\n",
            by_name);
    json_array_foreach (dc_json_at(export, "status.contents"), i, content) {
        const char *left = dc_json_text_or_empty(content, "leftOut");

        if (left[0])
            (void)dc_buf_addf(text, DC_MANIFESTS_LEFT_OUT "%s: %.*s\n",
                              dc_json_text_or_empty(content, "name"),
                              (int)strcspn(left, "\r\n"), left);
    }
}

/* Judges the backup by the header so far, and appends the verdict. */
static void add_losses(struct dc_buf *header, const json_t *export)
{
    dc_autojson json_t *original =
        dc_recovery_original(json_array_get(dc_json_at(export, "status.definitions"), 0));
    const unsigned losses = dc_losses_judge(&(struct dc_copy_facts){
        .indications = dc_json_str(original, "indications"),
        .manifests = header->data,
        .accepted = dc_losses_from_json(json_object_get(original, "acceptedLosses")) |
                    dc_losses_from_json(dc_json_at(export, "spec.acceptedLosses"))});
    char names[DC_LOSSES_TEXT];

    (void)dc_buf_addf(header, DC_MANIFESTS_LOSSES "%s\n",
                      losses ? dc_losses_format(losses, names) : DC_MANIFESTS_NO_LOSSES);
}

/*
 * Enlarges the PVC if needed, because the files of a full file system do not fit into a new one
 * of the same size. The counts of the files are a generous estimate, and are used only then:
 * the original request fits the namespace's quota, and a restore can retry with a larger PV.
 */
static void grow_to_fit_files(json_t *claim, const json_t *volume)
{
    json_t *requests = dc_json_at(claim, "spec.resources.requests");
    const uint64_t tar = (uint64_t)dc_json_int(volume, "size");
    const uint64_t least = dc_claim_needed_bytes(tar + tar / 16, false);
    const uint64_t needed =
        dc_claim_fit_files(least, (uint64_t)dc_json_int(volume, "neededBytes"),
                           (uint64_t)dc_json_int(volume, "neededInodes"));

    if (dc_json_text_is(claim, "kind", "PersistentVolumeClaim") &&
        dc_json_text_is(volume, "content", "archive") &&
        least > dc_json_quantity(requests, "storage"))
        (void)dc_json_put(requests, "storage", json_sprintf("%" PRIu64, needed));
}

static bool is_skipped_claim(const json_t *export, const json_t *definition)
{
    return dc_json_text_is(definition, "kind", "PersistentVolumeClaim") &&
           dc_ex_is_skipped(dc_json_find(dc_json_at(export, "status.push.volumes"), "name",
                                         dc_name(definition)));
}

static json_t *collect_objects(const json_t *export)
{
    dc_autojson json_t *all = json_array(), *volumes = dc_ex_list_included_volumes(export);
    const json_t *item;
    size_t i;

    json_array_foreach (volumes, i, item)
        if (json_array_append_new(all, make_import(export, item)) != 0)
            return NULL;
    json_array_foreach (dc_json_at(export, "status.definitions"), i, item) {
        if (is_unbound_pvc(item) || is_skipped_claim(export, item))
            continue;
        json_t *object = json_deep_copy(item);
        const json_t *volume =
            dc_json_find(volumes, "name", dc_json_text_or_empty(object, "metadata.name"));

        if (json_array_append_new(all, object) != 0 ||
            !dc_claim_fit_disk(object, dc_json_int(volume, "size")))
            return NULL;
        grow_to_fit_files(object, volume);
    }
    return dc_steal(all);
}

/* YAML ends a comment at some Unicode line breaks too, so the JSON is ASCII. */
static bool add_unbound_pvcs(struct dc_buf *documents, const json_t *export)
{
    const json_t *item;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.definitions"), i, item) {
        dc_autofree char *text =
            is_unbound_pvc(item) ? json_dumps(item, JSON_COMPACT | JSON_ENSURE_ASCII) : NULL;

        if (text && !dc_buf_addf(documents, DC_MANIFESTS_UNBOUND "%s\n", text))
            return false;
    }
    return true;
}

/* Returns false if the documents exceed the buffer's limit. */
static bool add_documents(struct dc_buf *documents, const struct dc_buf *first,
                          const json_t *all)
{
    const json_t *object;
    size_t i;

    if (first && !dc_buf_add(documents, first->data, first->len))
        return false;
    json_array_foreach (all, i, object)
        if (!dc_yaml_add_document(documents, object))
            return false;
    return true;
}

char *dc_ex_manifests_make_with(const json_t *export, const struct dc_buf *objects,
                                const json_t *left_out, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_EX_MANIFESTS_MAX);
    DC_AUTO(dc_ex_wipe_and_free_text) struct dc_buf documents = {0};
    dc_autojson json_t *all = collect_objects(export);

    if (!all) {
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "the status of the VolumeExport does not describe all of its volumes");
        return NULL;
    }
    add_warnings(&text, export);
    dc_ex_manifests_add_left_out(&text, left_out);
    add_losses(&text, export);
    documents.max =
        DC_EX_MANIFESTS_MAX - DC_MIN(text.len + DC_EX_CHECKSUM_LINE_SIZE, DC_EX_MANIFESTS_MAX);
    if (text.failed || !add_unbound_pvcs(&documents, export) ||
        !add_documents(&documents, objects, all)) {
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "the manifests of this workload exceed 960 KiB; take several "
                      "WorkloadSnapshots with fewer volumes");
        return NULL;
    }
    return dc_ex_manifests_add_checked(&text, &documents, err) == 0 ? dc_buf_steal(&text)
                                                                    : NULL;
}

char *dc_ex_manifests_make(const json_t *export, struct dc_err *err)
{
    return dc_ex_manifests_make_with(export, NULL, NULL, err);
}
