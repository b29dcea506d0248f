// SPDX-License-Identifier: Apache-2.0
/* snapshots/ownership.c - decides which VolumeSnapshots are part of a WorkloadSnapshot. */
#include "snapshots/objects.h"

#include "kube/object.h"

bool dc_ws_is_own_volume_snapshot(const json_t *snapshot, const json_t *volume,
                                  const json_t *object)
{
    const char *was_cut = dc_json_str(volume, "creationTime");
    const char *claim = dc_json_str(object, "spec.source.persistentVolumeClaimName");
    const char *owner = dc_json_label(object, DC_WS_LABEL_UID);

    if (!claim && !dc_json_at(object, "spec.source.selector"))
        return was_cut != NULL;
    if (claim && !dc_json_text_is(volume, "claimName", claim))
        return false;
    if (was_cut)
        return dc_json_text_is(object, "status.creationTime", was_cut);
    return owner && dc_json_text_is(snapshot, "metadata.uid", owner);
}

/*
 * The owner reference alone could be forged on an older VolumeSnapshot. Unlike a group member,
 * such a snapshot has a class.
 */
static bool is_member(const json_t *snapshot, const json_t *group)
{
    return !dc_json_str(snapshot, "spec.volumeSnapshotClassName") &&
           dc_json_find(dc_json_at(snapshot, "metadata.ownerReferences"), "uid",
                        dc_uid(group)) != NULL;
}

void dc_ws_group_find_members(json_t *volumes, const json_t *group, const json_t *all)
{
    const json_t *snapshot;
    size_t i;

    json_array_foreach (all, i, snapshot) {
        const char *claim =
            dc_json_text_or_empty(snapshot, "spec.source.persistentVolumeClaimName");
        const char *name = dc_name(snapshot);
        json_t *size = dc_json_at(snapshot, "status.restoreSize");
        json_t *volume = dc_json_find(volumes, "claimName", claim);

        if (!volume || !is_member(snapshot, group) ||
            !dc_json_bool(snapshot, "status.readyToUse"))
            continue;
        (void)dc_json_put(volume, "volumeSnapshotName", json_string(name));
        if (size)
            (void)json_object_set(volume, "restoreSize", size);
        (void)json_object_del(volume, "volumeSnapshotClassName");
    }
}

bool dc_ws_group_has_all_members(const json_t *volumes)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (json_object_get(volume, "volumeSnapshotClassName"))
            return false;
    return true;
}
