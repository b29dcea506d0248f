// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/class_lookup.c - the parts of storage_class.h and traits.h that need a
 * controller's caches.
 */
#include "base/text/json.h"
#include "kube/object.h"
#include "runtime/frame/view.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

bool dc_class_needs_front(struct dc_view *view, const json_t *class)
{
    char name[DC_CLASS_NAME_SIZE];

    return class && (dc_class_lacks_csi(class) ||
                     dc_get_real_class_name(dc_view_get(view, DC_KUBE_STORAGECLASS, NULL,
                                                        dc_front_name(dc_name(class), name))));
}

const char *dc_claim_class_name(struct dc_view *view, const json_t *claim)
{
    const char *name = dc_json_str(claim, "spec.storageClassName");
    const char *behind =
        dc_get_real_class_name(dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, name));

    return behind ? behind : name;
}

const json_t *dc_class_of(struct dc_view *view, const json_t *claim)
{
    return dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, dc_claim_class_name(view, claim));
}

struct dc_storage_traits dc_lookup_class_traits(struct dc_view *view, const json_t *class)
{
    return dc_class_traits(class, dc_view_all(view, DC_KUBE_CSIDRIVER));
}

struct dc_storage_traits dc_lookup_volume_traits(struct dc_view *view, const json_t *volume,
                                                 const json_t *class)
{
    return dc_volume_traits(volume, class, dc_view_all(view, DC_KUBE_CSIDRIVER));
}
