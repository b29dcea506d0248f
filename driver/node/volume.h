// SPDX-License-Identifier: Apache-2.0
/* node/volume.h - inspects and locks an attached volume, and manages its disk.img. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "proto/decant.pb-c.h"

/*
 * Sets `*ret_block` to true for a block device and false for a directory. Fails with
 * DC_BAD_INPUT for anything else.
 */
int dc_volume_inspect(const char *path, bool *ret_block, struct dc_err *err);

/* Gets the size of a block device. Fails with DC_DEVICE. */
int dc_volume_bytes(const char *path, uint64_t *ret, struct dc_err *err);

/*
 * Locks a directory against all other fills, including those in other processes or using other
 * paths. Fails with DC_BUSY. Close `*ret` to unlock.
 */
int dc_volume_lock(const char *dir, int *ret, struct dc_err *err);

/*
 * Makes an out-of-space error permanent if the file system belongs to this volume alone,
 * judging by the PVC's `capacity`. On a shared file system, space may be freed later. Call
 * after tree_detect_full_backend().
 */
void dc_volume_classify_no_space(int lock, uint64_t capacity, struct dc_err *err);

/*
 * Whether so few blocks or inodes are left that a write may have failed for lack of them. A
 * large write fails early, and a fill that has failed releases some space.
 */
bool dc_volume_is_nearly_full(int lock);

/* --- disk_image.c: sizes of disk.img and its PVC --- */

struct dc_image_size {
    uint64_t file; /* Size to which a smaller image is extended, a multiple of 1 MiB. */
    uint64_t max;  /* Maximum size of disk.img. */
};

/*
 * Computes the sizes from the file system's `available` bytes and the PVC's `capacity` (0 if
 * unknown). Reserves space for the file's extent tree: 1/1024 of `available`, plus 1 MiB or
 * 1/64, whichever is less.
 */
struct dc_image_size dc_image_size_of(uint64_t available, uint64_t capacity);

/*
 * Returns the PVC size needed for an image, a multiple of 1 MiB. For Filesystem volumes this
 * includes the usual overhead, or more if `capacity` yielded only `max` usable bytes.
 */
uint64_t dc_image_get_required_pvc_size(uint64_t image, bool block, uint64_t capacity,
                                        uint64_t max);

/* --- disk_image.c: allocation and ownership --- */

#define DC_IMAGE_MODE 0660

/*
 * Computes the size limits of the disk image at `path` in `dir`. `capacity` is the PVC's
 * request, and `volume_bytes` the volume's size (0 to use the file system's). A file from an
 * earlier attempt counts as free space, and is removed unless `resume` is set. Fails with
 * DC_DEVICE.
 */
int dc_image_prepare(const char *path, const char *dir, uint64_t capacity,
                     uint64_t volume_bytes, bool resume, struct dc_image_size *ret,
                     struct dc_err *err);
/*
 * Durably allocates all holes of disk.img in `dir`, if it exists. Without fallocate(2) this
 * writes the blocks, which is slow, so is_cancelled() is polled. Fails with DC_NO_SPACE,
 * DC_DEVICE or DC_CANCELLED.
 */
int dc_image_allocate(const char *dir, bool (*is_cancelled)(void *arg), void *arg,
                      struct dc_err *err);
/*
 * Durably sets the owner, mode and mtime of disk.img or its directory from `s`, or applies
 * KubeVirt's defaults if `s` is NULL. Sets `*lacks_owner` if the owner cannot be changed.
 */
int dc_image_set_ownership(const char *path, const Decant__V1alpha1__FileStat *s,
                           bool *lacks_owner, struct dc_err *err);
/*
 * Makes disk.img in `dir` accessible to all users if the volume's root directory is, and the
 * file has the default owner and mode. Provisioners of hostPath volumes create such directories
 * because kubelet applies no fsGroup to them. Fails with DC_DEVICE.
 */
int dc_image_inherit_access(int volume, const char *dir, struct dc_err *err);
