// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/volume_snapshots.c - matches snapshots and PVs by driver and volume handle.
 */
#include "runtime/storage/volume_snapshots.h"

#include "runtime/names.h"

#define SOURCE_HANDLE "spec.source.volumeHandle"
#define VOLUME_HANDLE "spec.csi.volumeHandle"

bool dc_is_snapshot_of(const json_t *content, const json_t *volume)
{
    return json_equal(dc_json_at(content, SOURCE_HANDLE), dc_json_at(volume, VOLUME_HANDLE)) &&
           json_equal(dc_json_at(content, "spec.driver"),
                      dc_json_at(volume, "spec.csi.driver"));
}

static void add_source_key(const json_t *content, struct dc_keys *ret)
{
    dc_keys_add(ret, dc_json_str(content, "spec.driver"), dc_json_str(content, SOURCE_HANDLE));
}

const json_t *dc_list_snapshots_of(struct dc_view *view, const json_t *volume)
{
    static const struct dc_index by_source = {DC_KUBE_SNAPSHOTCONTENT, add_source_key};

    return dc_view_find(view, &by_source, dc_json_str(volume, "spec.csi.driver"),
                        dc_json_text_or_empty(volume, VOLUME_HANDLE));
}

/* A duplicate PV does not keep its storage alive. */
static void add_handle_key(const json_t *volume, struct dc_keys *ret)
{
    if (!dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
        dc_keys_add(ret, dc_json_str(volume, "spec.csi.driver"),
                    dc_json_str(volume, VOLUME_HANDLE));
}

static const struct dc_index by_handle = {DC_KUBE_PV, add_handle_key};

bool dc_is_snapshot_source_deleted(struct dc_view *view, const json_t *content)
{
    const char *handle = dc_json_str(content, SOURCE_HANDLE);

    return handle &&
           dc_view_count(view, &by_handle, dc_json_str(content, "spec.driver"), handle) == 0;
}

const json_t *dc_find_snapshot_source(struct dc_view *view, const json_t *content)
{
    const json_t *volumes = dc_view_find(view, &by_handle, dc_json_str(content, "spec.driver"),
                                         dc_json_text_or_empty(content, SOURCE_HANDLE)),
                 *volume;
    size_t i;

    /* If several PVs share the storage, the provisioned one decides when it is deleted. */
    json_array_foreach (volumes, i, volume)
        if (dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY))
            return volume;
    return json_array_get(volumes, 0);
}
