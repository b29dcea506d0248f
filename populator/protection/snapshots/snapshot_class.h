// SPDX-License-Identifier: Apache-2.0
/* snapshots/snapshot_class.h - which of several classes belongs to a driver. A pure function. */
#pragma once
#include <stddef.h>

#include "base/json.h"

/*
 * The only class of the driver, or else the only one whose annotation note is "true". Classes are VolumeSnapshotClasses or
 * VolumeGroupSnapshotClasses. NULL: *ret_count says if there are several.
 */
const char *dc_ws_find_class(const json_t *classes, const char *driver, const char *note,
                             size_t *ret_count);
