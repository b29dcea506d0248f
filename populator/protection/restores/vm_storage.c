// SPDX-License-Identifier: Apache-2.0
/*
 * restores/vm_storage.c - a restored VM's DataVolumes and its TPM and UEFI state. See
 * KubeVirt 1.9: pkg/virt-controller/watch/vm (handleDataVolumes) and
 * pkg/storage/backend-storage (PVCForVMI).
 */
#include "restores/objects.h"

#include <string.h>

#include "runtime/names.h"
#include "workloads/workload.h"

/*
 * Lets a DataVolume adopt a PVC, even one that had no DataVolume when the snapshot was taken.
 */
#define ANNOTATION_ADOPTION "cdi.kubevirt.io/allowClaimAdoption"

/* --- DataVolumes --- */

const json_t *dc_wr_find_data_volume_template(const json_t *restore, const json_t *volume)
{
    const json_t *template;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.workload.spec.dataVolumeTemplates"), i,
                        template)
        if (dc_json_text_is(template, "metadata.name",
                            dc_json_text_or_empty(volume, "claimName")))
            return template;
    return NULL;
}

json_t *dc_wr_build_data_volume(const json_t *template)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_DATAVOLUME);
    const char *name = dc_json_text_or_empty(template, "metadata.name");
    dc_autojson json_t *annotations =
        json_deep_copy(dc_json_at(template, "metadata.annotations"));

    if (!annotations)
        annotations = json_object();
    if (!dc_json_put(annotations, DC_ANNOTATION_CDI_PRE_POPULATED, json_string(name)) ||
        !dc_json_put(annotations, ANNOTATION_ADOPTION, json_string("true")))
        return NULL;
    return json_pack("{ss ss s{ss sO* sO} sO}", "apiVersion", r->api_version, "kind", r->kind,
                     "metadata", "name", name, "labels",
                     dc_json_at(template, "metadata.labels"), "annotations", annotations,
                     "spec", json_object_get(template, "spec"));
}

json_t *dc_wr_data_volume_patch(const json_t *data_volume)
{
    return json_pack("{s{ss s{ss}}}", "metadata", "uid",
                     dc_json_text_or_empty(data_volume, "metadata.uid"), "annotations",
                     DC_ANNOTATION_CDI_PRE_POPULATED,
                     dc_json_text_or_empty(data_volume, "metadata.name"));
}

/* --- TPM and UEFI state --- */

static bool is_state_pvc_of_vm(const json_t *claim, const char *vm)
{
    const char *of = dc_json_label(claim, DC_WORKLOAD_LABEL_STATE_OF);

    return of && vm && strcmp(of, vm) == 0;
}

bool dc_wr_is_outdated_state_pvc(const json_t *restore, const json_t *claim)
{
    const json_t *volumes = dc_json_at(restore, "status.volumes"), *volume;
    const char *vm = dc_json_label(claim, DC_WORKLOAD_LABEL_STATE_OF);
    size_t i;

    if (!vm || dc_json_is_deleting(claim) ||
        dc_json_find(volumes, "claimName", dc_json_text_or_empty(claim, "metadata.name")))
        return false;
    json_array_foreach (volumes, i, volume)
        if (is_state_pvc_of_vm(json_object_get(volume, "claim"), vm))
            return true;
    return false;
}

/* An inactive state PVC has no label. KubeVirt names it "persistent-state-for-VM[-SUFFIX]". */
bool dc_wr_is_unowned_state_pvc(const json_t *claim, const json_t *vm)
{
    static const char prefix[] = DC_WORKLOAD_LABEL_STATE_OF "-";
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const char *vm_name = dc_json_text_or_empty(vm, "metadata.name");
    const bool is_inactive = !dc_json_label(claim, DC_WORKLOAD_LABEL_STATE_OF) &&
                             strncmp(name, prefix, strlen(prefix)) == 0 &&
                             strncmp(name + strlen(prefix), vm_name, strlen(vm_name)) == 0;

    return (is_inactive || is_state_pvc_of_vm(claim, vm_name)) &&
           json_array_size(dc_json_at(claim, "metadata.ownerReferences")) == 0;
}

const char *dc_wr_find_missing_state_label(const json_t *volume, const json_t *claim)
{
    return claim && dc_json_bool(volume, "reused") &&
                   !dc_json_label(claim, DC_WORKLOAD_LABEL_STATE_OF)
               ? dc_json_label(json_object_get(volume, "claim"), DC_WORKLOAD_LABEL_STATE_OF)
               : NULL;
}

json_t *dc_wr_state_label_patch(const json_t *claim, const char *vm)
{
    return json_pack("{s{ss s{ss?}}}", "metadata", "uid",
                     dc_json_text_or_empty(claim, "metadata.uid"), "labels",
                     DC_WORKLOAD_LABEL_STATE_OF, vm);
}
