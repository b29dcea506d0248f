// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/private_storage.h - whether the storage of a new volume is that volume's
 * alone (I18).
 *
 * Drivers of file servers let a class name the directory, so that many volumes can be one. To
 * delete one of them is then to delete all.
 */
#pragma once
#include "runtime/names.h"

/*
 * On a StorageClass, by an administrator: "true" or "false" decides what neither its parameters
 * nor its driver show. On a volume, by us: what was proven at the rebind, or found by a fill.
 */
#define DC_NOTE_PRIVATE DC_PREFIX "private-storage"

/* Whether this class would put hidden claims into one place; ret says by what, "KEY: VALUE". */
bool dc_class_shares_storage(const json_t *class, char *ret, size_t size);
/* Whether two PVCs of the same name would get the same directory. */
bool dc_class_names_storage_after_claim(const json_t *class);
/* Whether each new volume gets storage of its own. is_isolated: the driver or volume mode says so. */
bool dc_class_is_private(const json_t *class, bool is_isolated);
/* Whether that place would be the same for the claims of different namespaces. */
bool dc_class_mixes_namespaces(const json_t *class);
/*
 * Whether it is proven that deleting this provisioned volume deletes no other's data. class may
 * be NULL. driver_isolates: its driver is known to make a disk or a subvolume for each volume.
 */
bool dc_volume_is_private(const json_t *volume, const json_t *class, bool driver_isolates);
