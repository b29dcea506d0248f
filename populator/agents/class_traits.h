// SPDX-License-Identifier: Apache-2.0
/*
 * agents/class_traits.h - how the volumes of a storage class behave: as an administrator has
 * declared it on the class, else as runtime/storage/drivers.h knows it. A class may be NULL.
 */
#pragma once
#include <stdint.h>

#include "agents/settings.h"
#include "runtime/frame/view.h"

#include "runtime/storage/storage_class.h"
enum dc_fill_mode dc_fill_mode_of(struct dc_view *view,
                                  const struct dc_agent_settings *settings, const char *driver,
                                  const json_t *class);

/* Whether the driver is known to give each volume its own storage, or its CSIDriver declares so. */
bool dc_driver_has_private_volumes(struct dc_view *view, const char *driver);

/* Whether a Block volume that was made without a source reads as zeros. */
bool dc_volume_is_zeroed(const json_t *volume, const json_t *class);

/* What encryption on the node takes of a device; 0: the class has none. */
uint64_t dc_class_header_bytes(const json_t *class);

/* Whether only a ReadOnlyMany volume from a snapshot has all the metadata of its files. */
bool dc_restores_lose_metadata(const char *driver, const json_t *class);

/* Whether a claim is better cloned as a volume than through a snapshot. */
bool dc_class_clones_volumes(struct dc_view *view, const json_t *class);
