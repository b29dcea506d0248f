// SPDX-License-Identifier: Apache-2.0
/* csi/stage/prepare_fs.h - the file system of a volume that is staged: made once and never over data, and grown after a restore. */
#pragma once
#include "csi/store/store.h"
#include "decant/err.h"

/*
 * See to it that the volume, with its image open at image and attached as device, has the file
 * system that is asked for ("ext4", "xfs"; "": what there is, or default_fs). v->fs says which.
 *
 * mkfs runs only on an image that was never written, or where a former mkfs was cut short:
 * the record says so before it starts. DC_PRECONDITION: there is something else on it.
 */
int dc_format_volume(struct dc_store *store, struct dc_volume *v, int image, const char *device,
                     const char *fs, const char *default_fs, struct dc_err *err);

/* --- The file system on a volume that was made from a smaller one takes all of it --- */

/*
 * Once, when the volume is first mounted for writing; its record says whether that is to come.
 * ext4 grows before it is mounted, which needs no CAP_SYS_RESOURCE, xfs can only afterwards.
 * The caller holds the volume (csi/store/volume_lock.h).
 */

/* Before the mount of v's image, open at image, from device. */
int dc_grow_restored_device(struct dc_store *store, struct dc_volume *v, int image,
                            const char *device, struct dc_err *err);
/* After the mount at path. */
int dc_grow_restored_mounted(struct dc_store *store, struct dc_volume *v, const char *path,
                             struct dc_err *err);
