// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/fill_target.c - opens, inspects and cleans up the volumes of a fill. */
#include "sim/neighbours/fill_target.h"

#include <string.h>

#include "base/err.h"
#include "sim/neighbours/neighbours.h"

/* Kubernetes attaches the volumes of worker pods, and the controller those of agents. */
static void require_attachment(const json_t *pod, const char *handle)
{
    if (!dc_json_text_is(sim_traits_at(handle), "watchesPVs", "true") ||
        dc_json_text_is(pod, "metadata.namespace", "decant-volumes"))
        return;
    sim_each (attachment, DC_KUBE_VOLUMEATTACHMENT, NULL) {
        const json_t *volume = sim_get(
            DC_KUBE_PV, NULL, dc_json_str(attachment, "spec.source.persistentVolumeName"));

        if (dc_json_text_is(volume, "spec.csi.volumeHandle", handle) &&
            sim_equal(attachment, pod, "spec.nodeName") &&
            dc_json_bool(attachment, "status.attached"))
            return;
    }
    sim_fail("%s opens %s, which is not attached to its node", sim_name(pod), handle);
}

const char *sim_open_volume(const json_t *pod, const char *requested, const char *excluded)
{
    const char *opened = sim_text("%s", requested);
    const json_t *mount;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, mount) {
        const json_t *claim = sim_get(DC_KUBE_PVC, sim_namespace(pod),
                                      dc_json_str(mount, "persistentVolumeClaim.claimName"));
        const char *handle = sim_get_handle(claim);

        if (!handle || (excluded && strcmp(handle, excluded) == 0))
            continue;
        opened = handle;
        /* Without CSI, a request has the name of the PV in place of a handle. */
        if (strcmp(handle, requested) == 0 ||
            dc_json_text_is(claim, "spec.volumeName", requested))
            break;
    }
    sim_require(!sim_is_view(opened) || strcmp(sim_content_at(opened), SIM_FOREIGN_FILES) != 0,
                "data exposed: the view %s is mounted without its source", opened);
    require_attachment(pod, opened);
    sim_attach_storage(opened);
    return opened;
}

static bool has_work_directory(const char *handle, const char *fill_id)
{
    const char *owner = sim_get_work_directory(handle);

    return owner && strcmp(owner, fill_id) == 0;
}

int sim_inspect_target(const char *handle, bool block, const char *fill_id, struct dc_err *err)
{
    const char *content = sim_content_at(handle);

    if (!content)
        return dc_fail(err, DC_DEVICE, 0, "volume %s does not exist", handle);
    if (!block && content[0] && !has_work_directory(handle, fill_id))
        return dc_fail(err, DC_NOT_EMPTY, 0,
                       "the new volume is not empty: it has \"disk.img\"");
    return 0;
}

void sim_close_target(const char *handle, const char *fill_id, const struct dc_err *outcome)
{
    if (!has_work_directory(handle, fill_id))
        return;
    if (outcome->kind != DC_OK) {
        if (dc_err_remedy(outcome) == DC_REMEDY_RETRY || outcome->kind == DC_DENIED)
            return;
        sim_set_content_at(handle, "");
    }
    sim_set_work_directory(handle, NULL);
}

bool sim_can_zero_added_space(const char *handle, uint64_t source_bytes, bool is_size_certain)
{
    const uint64_t actual = (uint64_t)dc_json_int(sim_traits_at(handle), "sourceBytes");

    sim_require(actual > 0, "I3: volume %s is not a clone", handle);
    sim_require(source_bytes <= actual, "I10: a part of volume %s is not zeroed", handle);
    sim_require(source_bytes == actual || !is_size_certain,
                "data lost: cloned data in volume %s is zeroed", handle);
    return is_size_certain ||
           (source_bytes == actual && !dc_json_at(sim_traits_at(handle), "oldData"));
}
