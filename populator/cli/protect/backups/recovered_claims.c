// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/recovered_claims.c - ties recovered PVCs to their workload. */
#include "cli/protect/backups/recovered_claims.h"

#include <string.h>

#include "base/num.h"
#include "kube/object.h"
#include "kube/vm_state.h"
#include "runtime/storage/restored_claim.h"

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
