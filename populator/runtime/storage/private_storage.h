// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/private_storage.h - decides whether a PV has storage of its own (I18).
 *
 * File server drivers let a StorageClass specify the directory, so several PVs can share one.
 * Deleting any of them then deletes the data of all.
 */
#pragma once
#include "runtime/names.h"
#include "runtime/storage/drivers.h"

/*
 * "true" or "false". Administrators set it on a StorageClass to override the detection. Decant
 * sets it on a PV when it rebinds or keeps that PV.
 */
#define DC_ANNOTATION_PRIVATE DC_PREFIX "private-storage"

/*
 * Whether PVs of this StorageClass would share a directory. If so, `ret` gets the responsible
 * "KEY: VALUE".
 */
bool dc_class_shares_storage(const json_t *class, char *ret, size_t size);
/* Whether two PVCs of the same name would get the same directory. */
bool dc_class_names_storage_after_claim(const json_t *class);
/*
 * Whether each new PV gets its own storage. `is_isolated` means that the driver or the volume
 * mode normally guarantees that.
 */
bool dc_class_is_private(const json_t *class, bool is_isolated);
/* Whether PVCs from different namespaces would share a directory. */
bool dc_class_mixes_namespaces(const json_t *class, enum dc_tenancy tenancy);
/*
 * Whether deleting this provisioned PV certainly deletes no other PV's data. `class` may be
 * NULL. `driver_isolates` means that the driver creates a disk or subvolume for each PV.
 */
bool dc_volume_is_private(const json_t *volume, const json_t *class, bool driver_isolates);

/*
 * Whether a PV is evidently a disk: it has a disk's file system, has to be attached, and cannot
 * be written by several nodes. `csi_driver` is its CSIDriver object, or NULL.
 */
bool dc_volume_is_attached_disk(const json_t *volume, const json_t *csi_driver);
/* Whether the driver is known or declared to give each PV its own storage. */
bool dc_driver_isolates_volumes(const char *driver, const json_t *csi_driver);
/*
 * Whether temporary Filesystem PVs of this StorageClass may be left behind, because it has the
 * policy Retain and its volumes are not known to have separate storage.
 */
bool dc_class_may_keep_copies(const json_t *class, const json_t *csi_driver);
