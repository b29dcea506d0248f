// SPDX-License-Identifier: Apache-2.0
/* csi/system/filesystem.h - what an image holds; making a file system on it, and growing one. */
#pragma once
#include <stdint.h>

#include "decant/err.h"

/* mkfs.xfs (xfsprogs 5.19 and later) refuses less. */
#define DC_XFS_MIN_BYTES (300ull << 20)

enum dc_content {
    DC_CONTENT_EMPTY, /* nothing was ever written: one hole */
    DC_CONTENT_EXT,   /* ext2, ext3 or ext4                 */
    DC_CONTENT_XFS,
    DC_CONTENT_OTHER,
};

/* What is in the image open at fd. */
int dc_content_probe(int fd, enum dc_content *ret, struct dc_err *err);

/*
 * Make a file system ("ext4" or "xfs") on the device of the image open at image; what was there
 * is lost. Runs mkfs.ext4 or mkfs.xfs, whose last words are in *err when it fails.
 *
 * mkfs outlives a driver that is killed. It holds the device, so that it can become no other
 * volume's, and a lock on the image: DC_BUSY while a former one is at work. DC_UNSUPPORTED: not
 * installed.
 */
int dc_make_fs(const char *fs, const char *device, int image, struct dc_err *err);

/*
 * Grow the ext4 on the device, which is not mounted, to all of it; as large already is fine. Runs
 * e2fsck, which it wants first, and resize2fs, as dc_make_fs() does.
 */
int dc_enlarge_ext4(const char *device, int image, struct dc_err *err);

/*
 * Grow the file system ("ext4" or "xfs") mounted at path to `bytes`, the size of its device; as
 * large already is fine. No program is run. DC_PRECONDITION where it is read-only or damaged,
 * DC_DENIED where the process lacks CAP_SYS_RESOURCE, which ext4 wants.
 */
int dc_grow_fs(const char *path, const char *fs, uint64_t bytes, struct dc_err *err);
