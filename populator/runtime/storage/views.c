// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/views.c - recognises read-only views, and finds their source volumes. */
#include "runtime/storage/views.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "runtime/process/runtime.h"

/*
 * In ceph-csi, a volume's path is /volumes/GROUP/SUBVOLUME/UUID. A view has its source's path
 * without the UUID, or "" if the source was gone (populateVolumeOptionsFromBackingSnapshot).
 */
#define CEPHFS_PATH "spec.csi.volumeAttributes.subvolumePath"

bool dc_is_view(const json_t *object)
{
    const char *source = dc_json_annotation(object, DC_ANNOTATION_VIEW_OF);
    const char *path = dc_json_str(object, CEPHFS_PATH);

    if (source)
        return source[0];
    return path && (!path[0] || path[strlen(path) - 1] == '/') &&
           dc_json_strings_contain(dc_json_at(object, "spec.accessModes"), "ReadOnlyMany") &&
           dc_json_annotation(object, DC_ANNOTATION_POPULATED);
}

static void add_subvolume_key(const json_t *volume, struct dc_keys *ret)
{
    const char *path = dc_json_text_or_empty(volume, CEPHFS_PATH), *slash = strrchr(path, '/');
    char subvolume[256];

    if (!slash || !slash[1] || dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
        return;
    (void)snprintf(subvolume, sizeof subvolume, "%.*s/", (int)(slash - path), path);
    dc_keys_add(ret, NULL, subvolume);
}

const json_t *dc_find_view_source(struct dc_view *v, const json_t *object)
{
    static const struct dc_index by_subvolume = {DC_KUBE_PV, add_subvolume_key};
    const char *name = dc_json_annotation(object, DC_ANNOTATION_VIEW_OF);

    if (!dc_is_view(object))
        return NULL;
    if (name)
        return dc_view_get(v, DC_KUBE_PV, NULL, name);
    return json_array_get(
        dc_view_find(v, &by_subvolume, NULL, dc_json_str(object, CEPHFS_PATH)), 0);
}

const json_t *dc_find_bound_claim(struct dc_view *v, const json_t *volume)
{
    const char *uid = dc_json_str(volume, "spec.claimRef.uid");

    return uid ? dc_view_by_uid(v, DC_KUBE_PVC, uid) : NULL;
}

enum dc_source_state dc_get_source_state(struct dc_view *v, const json_t *volume)
{
    return dc_judge_view_source(volume, dc_find_bound_claim(v, volume));
}

bool dc_is_broken_view(struct dc_view *v, const json_t *object)
{
    return dc_is_view(object) &&
           dc_get_source_state(v, dc_find_view_source(v, object)) == DC_VIEW_SOURCE_GONE;
}

static void add_view_key(const json_t *object, struct dc_keys *ret)
{
    if (dc_is_view(object) && !dc_json_text_is(object, "status.phase", "Released"))
        dc_keys_add(ret, dc_json_str(object, "metadata.namespace"), "view");
}

const json_t *dc_list_view_sources(struct dc_view *v)
{
    static const struct dc_index claims = {DC_KUBE_PVC, add_view_key},
                                 volumes = {DC_KUBE_PV, add_view_key};
    /* Users can annotate the PVCs in their own namespaces, so those do not count. */
    const json_t *const lists[] = {dc_view_find(v, &claims, v->config->volumes_ns, "view"),
                                   dc_view_find(v, &volumes, NULL, "view")};
    json_t *sources = json_object(), *object;
    size_t i;

    for (size_t k = 0; k < DC_LEN(lists); k++) {
        json_array_foreach (lists[k], i, object) {
            const json_t *source = dc_find_view_source(v, object);

            if (source)
                json_object_set(sources, dc_name(source), (json_t *)(uintptr_t)source);
        }
    }
    return dc_view_hold(v, sources);
}

bool dc_has_views(struct dc_view *v, const json_t *volume)
{
    return json_object_get(dc_list_view_sources(v), dc_name(volume)) != NULL;
}
