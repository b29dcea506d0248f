// SPDX-License-Identifier: Apache-2.0
/*
 * csi/stage/prepare_fs.h - formats an empty volume, and grows the file system of a restored
 * one.
 */
#pragma once
#include "csi/store/store.h"
#include "decant/err.h"

/*
 * Ensures that the volume has the file system `fs`, and sets `v->fs`. An empty `fs` accepts the
 * existing one or creates `default_fs`. `device` is the loop device of `image`.
 *
 * mkfs runs only if the image was never written, or if the record shows an interrupted mkfs.
 * Fails with DC_PRECONDITION if the volume contains anything else.
 */
int dc_format_volume(struct dc_csi_store *store, struct dc_volume *v, int image,
                     const char *device, const char *fs, const char *default_fs,
                     struct dc_err *err);

/* --- Growing the file system of a volume created from a smaller source --- */

/*
 * The file system grows at the first read-write mount, if `v->grow` is set. ext4 grows before
 * mounting, which avoids the need for CAP_SYS_RESOURCE. XFS can only grow while mounted. The
 * caller holds the volume lock.
 */

/* Grows ext4 if needed. Call before mounting `device`. */
int dc_grow_restored_device(struct dc_csi_store *store, struct dc_volume *v, int image,
                            const char *device, struct dc_err *err);
/* Grows XFS if needed. Call after mounting it at `path`. */
int dc_grow_restored_mounted(struct dc_csi_store *store, struct dc_volume *v, const char *path,
                             struct dc_err *err);
