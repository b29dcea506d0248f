// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/static_volume.c - finds the PV that is reserved for a DataVolume, and builds its
 * PVC.
 */
#include "datavolumes/static_volume.h"

#include <string.h>

#include "base/text/text_list.h"
#include "runtime/gitops_markers.h"
#include "spec/spec.h"

#define ANNOTATION_CHECK_STATIC DC_DV_PREFIX "storage.checkStaticVolume"

/* Index the PVs that are reserved but were never bound, whose claimRef has no UID. */
static void add_reserved_key(const json_t *volume, struct dc_keys *ret)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef");

    if (ref && !dc_json_text_or_empty(ref, "uid")[0] && !dc_json_is_deleting(volume))
        dc_keys_add(ret, dc_json_text_or_empty(ref, "namespace"),
                    dc_json_text_or_empty(ref, "name"));
}

static const json_t *get_claim_spec(const json_t *dv)
{
    const json_t *pvc = dc_json_at(dv, "spec.pvc");

    return pvc ? pvc : dc_json_at(dv, "spec.storage");
}

/*
 * Whether the PV has the required volume mode. If spec.storage requires none, either will do.
 */
static bool has_volume_mode(const json_t *dv, const json_t *volume)
{
    const char *mode = dc_json_text_or_empty(get_claim_spec(dv), "volumeMode");

    if (!mode[0] &&
        (dc_json_at(dv, "spec.pvc") || dc_json_text_is(dv, "spec.contentType", "archive")))
        mode = "Filesystem";
    return !mode[0] || strcmp(mode, "FromStorageProfile") == 0 ||
           dc_json_text_is(volume, "spec.volumeMode", mode);
}

static bool is_suitable_volume(const json_t *dv, const json_t *volume)
{
    const json_t *wishes = get_claim_spec(dv), *access;
    const char *class = dc_json_text_or_empty(wishes, "storageClassName");
    size_t i;

    json_array_foreach (json_object_get(wishes, "accessModes"), i, access)
        if (!dc_json_strings_contain(dc_json_at(volume, "spec.accessModes"),
                                     json_string_value(access)))
            return false;
    return has_volume_mode(dv, volume) &&
           (!class[0] || dc_json_text_is(volume, "spec.storageClassName", class)) &&
           dc_json_quantity(wishes, "resources.requests.storage") <=
               dc_json_quantity(volume, "spec.capacity.storage");
}

const json_t *dc_dv_find_static_volume(struct dc_view *v, const json_t *dv)
{
    static const struct dc_index reserved = {DC_KUBE_PV, add_reserved_key};
    const json_t *volume;
    size_t i;

    if (!dc_json_annotation(dv, ANNOTATION_CHECK_STATIC))
        return NULL;
    const json_t *volumes = dc_view_find(v, &reserved, dc_namespace(dv), dc_name(dv));
    json_array_foreach (volumes, i, volume)
        if (is_suitable_volume(dv, volume))
            return volume;
    return NULL;
}

static json_t *build_pvc_spec(const json_t *dv, const json_t *volume)
{
    json_t *access = json_object_get(get_claim_spec(dv), "accessModes");
    json_t *size = dc_json_at(get_claim_spec(dv), "resources.requests.storage");
    json_t *resources = dc_build_storage_request(
        json_incref(size ? size : dc_json_at(volume, "spec.capacity.storage")));

    if (json_array_size(access) == 0)
        access = dc_json_at(volume, "spec.accessModes");
    return json_pack("{ss ss sO* sO* sO so}", "volumeName", dc_name(volume), "storageClassName",
                     dc_json_text_or_empty(volume, "spec.storageClassName"), "volumeMode",
                     dc_json_at(volume, "spec.volumeMode"), "volumeAttributesClassName",
                     dc_json_at(volume, "spec.volumeAttributesClassName"), "accessModes",
                     access, "resources", resources);
}

json_t *dc_dv_static_claim_make(const json_t *dv, const json_t *volume)
{
    const char *content = dc_json_str(dv, "spec.contentType");
    dc_autojson json_t *annotations = json_deep_copy(dc_json_at(dv, "metadata.annotations"));

    (void)dc_json_put(annotations, DC_ANNOTATION_CDI_POPULATED_FOR, json_string(dc_name(dv)));
    (void)dc_json_put(annotations, DC_ANNOTATION_CDI_CONTENT,
                      json_string(content ? content : "kubevirt"));
    return dc_remove_prune_marks(dc_object_new(
        DC_KUBE_PVC, dc_namespace(dv), dc_name(dv),
        json_pack("{s{so* sO s[o]} so}", "metadata", "labels",
                  json_deep_copy(dc_json_at(dv, "metadata.labels")), "annotations", annotations,
                  "ownerReferences", dc_owner_ref(DC_KUBE_DATAVOLUME, dv, false), "spec",
                  build_pvc_spec(dv, volume))));
}
