// SPDX-License-Identifier: Apache-2.0
/*
 * csi/system/loop_device.h - manages loop devices, identified by their backing file.
 *
 * The kernel stores the backing file's device and inode number (see LOOP_GET_STATUS64 in
 * loop(4)), so a restarted driver finds its devices regardless of paths. An image has at most
 * one writable and one read-only device.
 *
 * Devices have 512-byte sectors and use direct I/O where possible. Zeroing or discarding
 * punches holes in the image.
 *
 * Any thread may call these, but calls for one image must not overlap.
 */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

#include "decant/err.h"

struct dc_loop_device {
    char path[32]; /* For example "/dev/loop7". */
    dev_t rdev;    /* Device number. */
    bool direct;   /* The device uses direct I/O. */
};

/*
 * Finds or creates the loop device of `image_fd`, cancelling any deferred detach. losetup(8)
 * shows `label` (at most 63 bytes) if it cannot determine the path.
 */
int dc_loop_device_attach(int image_fd, const char *label, bool readonly,
                          struct dc_loop_device *ret, struct dc_err *err);

/*
 * Finds the image's loop device without creating one. `*ret` is set only if `*ret_found` is
 * true.
 */
int dc_loop_device_find(int image_fd, bool readonly, struct dc_loop_device *ret,
                        bool *ret_found, struct dc_err *err);

/*
 * Detaches the image's read-only or writable device, if any. If it is still open, fails with
 * DC_PRECONDITION, and the kernel detaches it on the last close.
 */
int dc_loop_device_detach(int image_fd, bool readonly, struct dc_err *err);

bool dc_is_loop_device(dev_t dev);

/* Resizes the image's loop device, if any, to match the image. The device may be in use. */
int dc_loop_device_refresh(int image_fd, bool readonly, struct dc_err *err);

/* Detaches loop devices whose backing file under `dir` has been deleted. Best effort. */
void dc_loop_device_sweep_deleted(const char *dir);
