// SPDX-License-Identifier: Apache-2.0
/* node/volume.h - the attached volume itself: what kind it is, that it is ours alone, and its disk.img. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "proto/decant.pb-c.h"

/* Is path a block device (*ret_block) or a directory? DC_BAD_INPUT when it is neither. */
int dc_volume_inspect(const char *path, bool *ret_block, struct dc_err *err);

/* How many bytes a block device has. DC_DEVICE. */
int dc_volume_bytes(const char *path, uint64_t *ret, struct dc_err *err);

/*
 * Keep every other fill out of a directory, whatever path it comes by, also one of another
 * process. DC_BUSY. Closing *ret lets go.
 */
int dc_volume_lock(const char *dir, int *ret, struct dc_err *err);

/*
 * After tree_blame_storage(). A file system that is the volume's own and has run full stays so: that error is made final. In one that
 * is shared with others, room may be made. capacity: what the claim asked for.
 */
void dc_volume_blame_size(int lock, uint64_t capacity, struct dc_err *err);

/* --- disk_image.c: how large disk.img may be in a file system, and what a claim must ask for --- */

struct dc_image_size {
    uint64_t file; /* what disk.img is to be when the image is smaller: whole MiB */
    uint64_t max;  /* what it may be at most                                      */
};

/*
 * available: bytes that the mounted file system offers now; capacity: what the claim asked for, 0
 * when not known. Room for the file's own extent tree is left: a thousandth, and 1 MiB or, of a
 * small file system, a 64th.
 */
struct dc_image_size dc_image_size_of(uint64_t available, uint64_t capacity);

/*
 * What a claim must ask for to hold an image: whole MiB, for a file system with its overhead,
 * and with more when this one has turned out to offer less of its capacity than that.
 */
uint64_t dc_image_claim_needed(uint64_t image, bool block, uint64_t capacity, uint64_t max);

/* --- disk_image.c: room for it, and its owner --- */

#define DC_IMAGE_MODE 0660

/*
 * How large the file at path in dir may be, for a claim of that capacity and a volume of
 * volume_bytes (0: as many as the file system has). What an earlier try has left there counts
 * as room, and is removed unless `resume` is set. DC_DEVICE.
 */
int dc_image_prepare(const char *path, const char *dir, uint64_t capacity,
                     uint64_t volume_bytes, bool resume, struct dc_image_size *ret,
                     struct dc_err *err);
/*
 * Take the space of all holes in the disk.img of dir, if it has one, durably. Where the file system cannot, they are
 * written, which takes long: is_cancelled is asked in between. DC_NO_SPACE, DC_DEVICE, DC_CANCELLED.
 */
int dc_image_allocate(const char *dir, bool (*is_cancelled)(void *arg), void *arg,
                      struct dc_err *err);
/*
 * Give disk.img, or its directory, the owner, permissions and time that it had when it was
 * exported, durably. s NULL: those for KubeVirt. *lacks_owner is set if the owner is refused.
 */
int dc_image_give(const char *path, const Decant__V1alpha1__FileStat *s, bool *lacks_owner,
                  struct dc_err *err);
/*
 * Opens the disk.img in dir to all users if the volume's top directory is open to all, and the file
 * has the default owner and mode. Kubelet applies no fsGroup to hostPath volumes, whose provisioners
 * create such a directory instead. DC_DEVICE.
 */
int dc_image_inherit_access(int volume, const char *dir, struct dc_err *err);
