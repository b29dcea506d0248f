// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/recovered_claims.c - ties recovered PVCs to their workload. */
#include "cli/protect/backups/recovered_claims.h"

#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/text/text_list.h"
#include "kube/object.h"
#include "kube/vm_state.h"
#include "runtime/storage/restored_claim.h"
#include "workloads/template_claims.h"

/* The value of DC_ANNOTATION_RECOVERED_FOR until the workload exists. */
#define NO_WORKLOAD "none"
/*
 * The value of DC_ANNOTATION_RECOVERED_FOR if the workload, kept with --keep-existing, did not
 * reference the PVC.
 */
#define UNRELATED_WORKLOAD "unrelated"

const json_t *backups_find_workload(const json_t *documents)
{
    static const char *const kinds[] = {"VirtualMachine", "StatefulSet", "Deployment",
                                        "DaemonSet", "Pod"};
    const json_t *workload = NULL;

    for (size_t i = 0; !workload && i < DC_LEN(kinds); i++)
        workload = dc_json_find(documents, "kind", kinds[i]);
    return workload;
}

static bool is_from_template(const char *name, const json_t *set, const json_t *template)
{
    dc_autojson json_t *claims = json_pack("[{s{ss}}]", "metadata", "name", name);
    dc_autojson json_t *matching = dc_workload_list_template_claims(set, template, claims);

    return dc_json_strings_contain(matching, name);
}

/* The manifests record a template's StorageClass in an annotation of the StatefulSet. */
static json_t *build_waiting_claim(const char *name, const json_t *set, const json_t *template)
{
    dc_autojson json_t *classes = dc_recovery_original(set);
    dc_autojson json_t *original =
        json_pack("{sO*}", "storageClassName", json_object_get(classes, dc_name(template)));
    dc_autofree char *text = dc_json_text(original);
    json_t *labels = json_object();

    (void)json_object_update(labels, dc_json_at(template, "metadata.labels"));
    (void)json_object_update(labels, dc_json_at(set, "spec.selector.matchLabels"));
    return json_pack("{ss ss s{ss so s{ss ss}} s{sO* sO* sO* sO* s{ss ss ss}}}", "apiVersion",
                     "v1", "kind", "PersistentVolumeClaim", "metadata", "name", name, "labels",
                     labels, "annotations", DC_ANNOTATION_ORIGINAL, text,
                     DC_ANNOTATION_RECOVER_FROM, name, "spec", "accessModes",
                     dc_json_at(template, "spec.accessModes"), "volumeMode",
                     dc_json_at(template, "spec.volumeMode"), "storageClassName",
                     dc_json_at(template, "spec.storageClassName"), "resources",
                     dc_json_at(template, "spec.resources"), "dataSourceRef", "apiGroup",
                     DC_KUBE_GROUP, "kind", "Import", "name", name);
}

static void add_waiting_claims(json_t *claims, const json_t *set, const json_t *missing)
{
    const json_t *template, *name;
    size_t i, j;

    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template)
        json_array_foreach (missing, j, name)
            if (is_from_template(json_string_value(name), set, template))
                (void)json_array_append_new(
                    claims, build_waiting_claim(json_string_value(name), set, template));
}

json_t *backups_build_waiting_claims(const json_t *documents, const json_t *missing)
{
    json_t *claims = json_array();
    const json_t *document;
    size_t i;

    json_array_foreach (documents, i, document)
        add_waiting_claims(claims, document, missing);
    return claims;
}

void backups_annotate_unused(json_t *documents)
{
    json_t *claim;
    size_t i;

    json_array_foreach (documents, i, claim) {
        if (dc_json_text_is(claim, "kind", "PersistentVolumeClaim"))
            (void)dc_json_put(
                dc_json_object_at(json_object_get(claim, "metadata"), "annotations"),
                DC_ANNOTATION_RECOVERED_FOR, json_string(NO_WORKLOAD));
    }
}

static bool has_annotation(const json_t *object, const char *key, const char *value)
{
    const char *has = dc_json_annotation(object, key);

    return has && strcmp(has, value) == 0;
}

bool backups_had_unrelated_workload(const json_t *claim)
{
    return has_annotation(claim, DC_ANNOTATION_RECOVERED_FOR, UNRELATED_WORKLOAD);
}

bool backups_has_outlived_workload(const json_t *claim, const json_t *workload)
{
    if (has_annotation(claim, DC_ANNOTATION_RECOVERED_FOR, NO_WORKLOAD) ||
        backups_had_unrelated_workload(claim))
        return false;
    /* An unbound PVC is unused, but Kubernetes is about to delete it if its owner is gone. */
    if (!dc_json_str(claim, "spec.volumeName") && !dc_find_owner(claim, "VirtualMachine"))
        return false;
    /* Releases up to 0.4.0 and --print write no annotation. */
    if (!dc_json_annotation(claim, DC_ANNOTATION_RECOVERED_FOR))
        return !workload;
    return !has_annotation(claim, DC_ANNOTATION_RECOVERED_FOR, dc_uid(workload));
}

/* A different VM that was kept with --keep-existing may not even use the disk. */
static bool is_owned_disk(const json_t *claim, const json_t *vm)
{
    const char *backup = dc_json_annotation(vm, DC_ANNOTATION_RECOVERED_FROM);

    return backup && has_annotation(claim, DC_ANNOTATION_RECOVERED_FROM, backup) &&
           has_annotation(claim, DC_ANNOTATION_OWNING_VM, dc_name(vm));
}

/* The owner is set only once, because a user may remove it in order to keep the PVC. */
static bool needs_owner(const json_t *claim, const json_t *workload)
{
    return dc_json_text_is(workload, "kind", "VirtualMachine") &&
           !dc_json_at(claim, "metadata.ownerReferences") &&
           !has_annotation(claim, DC_ANNOTATION_RECOVERED_FOR, dc_uid(workload)) &&
           (dc_is_vm_state_pvc(claim, dc_name(workload)) || is_owned_disk(claim, workload));
}

/* VMs and StatefulSets also use PVCs that their templates do not list. */
static bool may_have_used(const json_t *claim, const json_t *workload)
{
    const json_t *volumes = dc_json_text_is(workload, "kind", "Pod")
                                ? dc_json_at(workload, "spec.volumes")
                                : dc_json_at(workload, "spec.template.spec.volumes");

    return dc_json_text_is(workload, "kind", "VirtualMachine") ||
           dc_json_text_is(workload, "kind", "StatefulSet") ||
           dc_json_annotation(workload, DC_ANNOTATION_RECOVERED_FROM) ||
           has_annotation(claim, DC_ANNOTATION_RECOVERED_FOR, dc_uid(workload)) ||
           dc_json_find(volumes, "persistentVolumeClaim.claimName", dc_name(claim));
}

json_t *backups_build_workload_patch(const json_t *claim, const json_t *workload)
{
    /* A disk gets no controller, so that a DataVolume can still adopt it. */
    json_t *owners =
        !needs_owner(claim, workload)
            ? NULL
            : json_pack("[{ss ss ss ss sb}]", "apiVersion",
                        dc_kube_resource(DC_KUBE_VIRTUALMACHINE)->api_version, "kind",
                        "VirtualMachine", "name", dc_name(workload), "uid", dc_uid(workload),
                        "controller", dc_is_vm_state_pvc(claim, dc_name(workload)));

    return json_pack("{s{ss s{ss} so*}}", "metadata", "uid", dc_uid(claim), "annotations",
                     DC_ANNOTATION_RECOVERED_FOR,
                     may_have_used(claim, workload) ? dc_uid(workload) : UNRELATED_WORKLOAD,
                     "ownerReferences", owners);
}
