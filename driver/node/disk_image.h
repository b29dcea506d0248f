// SPDX-License-Identifier: Apache-2.0
/* node/disk_image.h - the file of a file system that is a disk: room for it, and its owner. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "node/disk_image_size.h"
#include "proto/decant.pb-c.h"

#define DC_IMAGE_NAME "disk.img"
#define DC_IMAGE_MODE 0660

/*
 * How large the file at path in dir may be, for a claim of that capacity. What is there already is
 * removed, or with `resume` counted as room. DC_DEVICE.
 */
int dc_image_prepare(const char *path, const char *dir, uint64_t capacity, bool resume,
                     struct dc_space *ret, struct dc_err *err);
/* Its owner and permissions, on stable storage. DC_DEVICE. */
int dc_image_finish(const char *path, struct dc_err *err);
/* Instead of that, the owner, permissions and time that it had when it was exported; also of its directory. DC_DEVICE. */
int dc_image_restore(const char *path, const Decant__V1alpha1__FileStat *s, struct dc_err *err);
