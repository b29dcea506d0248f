// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/class_traits.c - combines a StorageClass's annotations with the known
 * behaviour of its CSI driver.
 */
#include "shared/volumes/class_traits.h"

#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/json.h"
#include "kube/object.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

/* The default size of a LUKS2 header (DEFAULT_LUKS2_HDR_SIZE in cryptsetup). */
#define LUKS_HEADER_BYTES (16 * DC_MIB)

bool dc_driver_has_private_volumes(struct dc_view *view, const char *driver)
{
    return dc_driver_isolates_volumes(driver,
                                      dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, driver));
}

bool dc_volume_is_private_disk(struct dc_view *view, const json_t *volume)
{
    const json_t *driver =
        dc_view_get(view, DC_KUBE_CSIDRIVER, NULL, dc_json_str(volume, "spec.csi.driver"));

    return dc_volume_is_attached_disk(volume, driver) &&
           dc_volume_is_private(volume, dc_class_of(view, volume), true);
}

bool dc_volume_has_private_storage(struct dc_view *view, const json_t *volume)
{
    const char *driver = dc_json_text_or_empty(volume, "spec.csi.driver");

    return dc_volume_is_private_disk(view, volume) ||
           dc_volume_is_private(volume, dc_class_of(view, volume),
                                dc_driver_has_private_volumes(view, driver));
}

bool dc_volume_is_zeroed(struct dc_view *view, const json_t *volume, const json_t *class)
{
    return dc_json_text_is(volume, "spec.volumeMode", "Block") &&
           !dc_json_annotation(volume, DC_ANNOTATION_BOUND_BY_CONTROLLER) &&
           dc_lookup_volume_traits(view, volume, class).new_space == DC_SPACE_ZEROS;
}

uint64_t dc_class_header_bytes(const json_t *class)
{
    const bool has_luks =
        dc_driver_traits(dc_json_text_or_empty(class, "provisioner"))->encrypts_with_luks &&
        dc_parameter_is_on(dc_class_parameter(class, "encrypted"));

    return has_luks ? LUKS_HEADER_BYTES : 0;
}

bool dc_class_clones_volumes(struct dc_view *view, const json_t *class)
{
    const char *const asked[] = {
        dc_json_str(dc_view_get(view, DC_KUBE_CDICONFIG, NULL, "config"),
                    "status.cloneStrategyOverride"),
        dc_json_str(dc_view_get(view, DC_KUBE_STORAGEPROFILE, NULL, dc_name(class)),
                    "spec.cloneStrategy"),
        dc_json_annotation(class, DC_ANNOTATION_CLONE_STRATEGY),
    };

    for (size_t i = 0; i < DC_LEN(asked); i++)
        if (asked[i])
            return strcmp(asked[i], "csi-clone") == 0;
    return dc_lookup_class_traits(view, class).prefers_volume_clones;
}
