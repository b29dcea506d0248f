// SPDX-License-Identifier: Apache-2.0
/* schedules/change_tracking.c - identifies a snapshot's source, and judges its driver. */
#include "schedules/change_tracking.h"

#include "runtime/storage/traits.h"

json_t *dc_make_source_id(const json_t *claim, const json_t *volume)
{
    const char *claim_uid = dc_json_str(claim, "metadata.uid");
    const char *volume_uid = dc_json_str(volume, "metadata.uid");

    return claim_uid && volume_uid ? json_sprintf("%s/%s", claim_uid, volume_uid) : NULL;
}

/* Trust is per namespace, because a user can cause a hidden change in a temporary PVC. */
static void add_distrusted_drivers(const json_t *export, struct dc_keys *ret)
{
    const json_t *change;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.hiddenChanges"), i, change)
        dc_keys_add(ret, dc_namespace(export), dc_json_str(change, "driver"));
}

enum dc_tracking dc_judge_tracking(struct dc_view *v, const char *ns, const json_t *item)
{
    static const struct dc_index by_driver = {DC_KUBE_VOLUMEEXPORT, add_distrusted_drivers};

    if (!dc_json_str(item, "volumeSnapshotName") ||
        !dc_json_text_is(item, "claim.spec.volumeMode", "Block"))
        return DC_TRACKING_NONE;
    const json_t *claim = dc_view_get(v, DC_KUBE_PVC, ns, dc_json_str(item, "claimName"));
    const json_t *volume =
        dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    dc_autojson json_t *source_id = dc_make_source_id(claim, volume);

    if (!json_equal(source_id, json_object_get(item, "sourceID")) ||
        dc_json_is_deleting(claim) ||
        dc_lookup_volume_traits(v, volume, dc_class_of(v, volume)).changed_block_tracking !=
            DC_TRAIT_YES)
        return DC_TRACKING_NONE;
    return dc_view_count(v, &by_driver, ns, dc_json_str(volume, "spec.csi.driver")) != 0
               ? DC_TRACKING_DISTRUSTED
               : DC_TRACKING_USABLE;
}
