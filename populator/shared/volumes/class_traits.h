// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/class_traits.h - how the volumes of a StorageClass behave.
 *
 * An administrator's annotations on the StorageClass override the built-in table in
 * runtime/storage/drivers.h. The `class` arguments may be NULL.
 */
#pragma once
#include <stdint.h>

#include "runtime/frame/view.h"
#include "runtime/storage/storage_class.h"

/*
 * Whether the driver is known to give each volume its own storage, or its CSIDriver declares
 * so.
 */
bool dc_driver_has_private_volumes(struct dc_view *view, const char *driver);
/* Whether the PV itself shows that it is a disk, and nothing declares it to be shared. */
bool dc_volume_is_private_disk(struct dc_view *view, const json_t *volume);
/* Whether the PV is such a disk, or its driver or StorageClass is known to share no storage. */
bool dc_volume_has_private_storage(struct dc_view *view, const json_t *volume);

/* Returns whether a Block volume that was provisioned without a data source reads as zeros. */
bool dc_volume_is_zeroed(struct dc_view *view, const json_t *volume, const json_t *class);

/*
 * Returns the space that a LUKS header takes on each device of the StorageClass, or 0 without
 * LUKS.
 */
uint64_t dc_class_header_bytes(const json_t *class);

/*
 * Returns whether PVCs of the StorageClass should be cloned directly instead of through a
 * snapshot.
 */
bool dc_class_clones_volumes(struct dc_view *view, const json_t *class);
