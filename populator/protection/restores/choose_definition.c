// SPDX-License-Identifier: Apache-2.0
/* restores/choose_definition.c - makes a workload's definition agree with its data. */
#include "restores/definition.h"

#include <string.h>

#include "workloads/run_state.h"
#include "workloads/vm_checks.h"
#include "workloads/vm_spec.h"

/* --- The firmware UUID --- */

static bool restores_vm_state(const json_t *status, const json_t *vm)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        if (dc_is_vm_state_pvc(json_object_get(volume, "claim"), dc_name(vm)))
            return true;
    return false;
}

static bool has_vm_state(const struct dc_wr_findings *f)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (f->claims, i, claim)
        if (dc_is_vm_state_pvc(claim, dc_name(f->workload)))
            return true;
    return false;
}

/* --- Container images --- */

static const char *get_name_and_tag(const json_t *container)
{
    const char *image = dc_json_text_or_empty(container, "image"), *slash = strrchr(image, '/');

    return slash ? slash + 1 : image;
}

/* A cluster may pull the same image from another registry, and the earlier one may be gone. */
static void restore_images(json_t *wanted, const json_t *recorded, const char *path)
{
    json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(wanted, path), i, container) {
        const json_t *was = dc_json_find(dc_json_at(recorded, path), "name",
                                         dc_json_text_or_empty(container, "name"));
        const char *image = dc_json_str(was, "image");

        if (image && strcmp(get_name_and_tag(was), get_name_and_tag(container)) != 0)
            (void)dc_json_put(container, "image", json_string(image));
    }
}

/* --- Entry points --- */

/*
 * A backup may come from another cluster, so the workload keeps its configuration. If the user
 * selects PVCs, the others keep the data of the present images.
 */
json_t *dc_wr_adapt_present_workload(const json_t *status, const json_t *restore,
                                     const struct dc_wr_findings *f)
{
    const json_t *recorded = dc_json_at(f->snapshot, "status.workload");
    dc_autojson json_t *wanted = dc_wr_copy_with_valid_claims(f->workload);

    if (!json_equal(dc_json_at(recorded, "kind"), dc_json_at(wanted, "kind")))
        return dc_steal(wanted);
    if (restores_vm_state(status, wanted) && !dc_vm_update_uuid(wanted, recorded))
        return NULL;
    if (dc_json_at(restore, "spec.backup") && !dc_json_at(restore, "spec.claimNames")) {
        restore_images(wanted, recorded, "spec.template.spec.containers");
        restore_images(wanted, recorded, "spec.template.spec.initContainers");
    }
    return dc_steal(wanted);
}

bool dc_wr_adapt_recorded_workload(json_t *wanted, const json_t *status, const json_t *restore,
                                   const struct dc_wr_findings *f)
{
    /* dc_vm_copy_uuid() leaves other kinds of workloads unchanged. */
    if (!f->workload)
        return dc_vm_copy_uuid(wanted, wanted);
    dc_autojson json_t *present = dc_wr_copy_with_valid_claims(f->workload);

    /* KubeVirt then clears the condition, whichever PVCs the VM references. */
    if (dc_vm_needs_recovery(f->workload))
        (void)json_object_del(json_object_get(wanted, "spec"), "updateVolumesStrategy");
    if (dc_json_at(restore, "spec.claimNames"))
        dc_wr_keep_other_roles(wanted, status, present);
    /* An undo lacks the state PVC if the restore has created it. */
    return restores_vm_state(status, wanted) || !has_vm_state(f) ||
           dc_json_at(f->snapshot, "spec.undo") || dc_vm_update_uuid(wanted, f->workload);
}
