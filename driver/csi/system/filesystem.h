// SPDX-License-Identifier: Apache-2.0
/* csi/system/filesystem.h - detects, creates and grows file systems. */
#pragma once
#include <stdint.h>

#include "decant/err.h"

/* Minimum size that mkfs.xfs accepts since xfsprogs 5.19. */
#define DC_XFS_MIN_BYTES (300ull << 20)

enum dc_content {
    DC_CONTENT_EMPTY, /* Never written: the whole image is a hole. */
    DC_CONTENT_EXT,   /* ext2, ext3 or ext4. */
    DC_CONTENT_XFS,
    DC_CONTENT_OTHER,
};

/* Detects what the open image `fd` contains. */
int dc_content_probe(int fd, enum dc_content *ret, struct dc_err *err);

/*
 * Formats `device`, the loop device of `image`, as "ext4" or "xfs", destroying its content. On
 * failure, `err` includes the end of mkfs's output. Fails with DC_UNSUPPORTED if mkfs is not
 * installed.
 *
 * mkfs keeps running if the driver is killed. It therefore holds the device open, so that no
 * other volume can reuse it, and locks the image. Fails with DC_BUSY while an earlier mkfs is
 * still running.
 */
int dc_make_fs(const char *fs, const char *device, int image, struct dc_err *err);

/*
 * Grows an unmounted ext4 to the size of its device, with e2fsck and resize2fs. Idempotent.
 * Locking and errors are as for dc_make_fs().
 */
int dc_enlarge_ext4(const char *device, int image, struct dc_err *err);

/*
 * Grows the "ext4" or "xfs" mounted at `path` to the device size `bytes`, using ioctls.
 * Idempotent. Fails with DC_PRECONDITION if it is read-only or damaged, and with DC_DENIED
 * without CAP_SYS_RESOURCE, which ext4 requires.
 */
int dc_grow_fs(const char *path, const char *fs, uint64_t bytes, struct dc_err *err);
