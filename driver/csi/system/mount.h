// SPDX-License-Identifier: Apache-2.0
/*
 * csi/system/mount.h - inspects, mounts and unmounts paths without running mount(8).
 *
 * Mount points, including bind-mounted files, are detected with STATX_ATTR_MOUNT_ROOT (Linux
 * 5.8). Bind mounts use open_tree, mount_setattr and move_mount (Linux 5.12). These functions
 * are thread-safe.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "decant/err.h"

#define DC_MOUNT_DATA_MAX 4096 /* The kernel limits file system options to one page. */

/* Arguments for mount(2). Do not log `data`, which may contain secrets. */
struct dc_mount_opts {
    unsigned long flags;
    char data[DC_MOUNT_DATA_MAX];
};

/*
 * Splits mount options into flags, such as "ro" and "noatime", and file system specific data.
 */
int dc_mount_opts_parse(char *const *words, size_t n, struct dc_mount_opts *ret,
                        struct dc_err *err);

struct dc_path_info {
    bool exists, mounted, is_dir, is_block;
    dev_t dev;  /* Device of the file system that contains the path. */
    dev_t rdev; /* Device number, if the path is a device node. */
};

/*
 * Inspects `path` without following a final symbolic link. A missing path is not an error. The
 * root of a file system that was shut down is reported as a mounted directory.
 */
int dc_path_inspect(const char *path, struct dc_path_info *ret, struct dc_err *err);

#define DC_SUPER_MAX 1024 /* Longer superblock options are truncated. */
/* Gets the superblock options of the file system on `dev`, or "" if it is not mounted. */
int dc_get_superblock_options(dev_t dev, char *ret, size_t size, struct dc_err *err);
/*
 * Extracts the superblock options from a mountinfo line. Returns false if it is for another
 * device.
 */
bool dc_parse_superblock_options(const char *line, dev_t dev, char *ret, size_t size);
/* Returns true, and the device, if a mountinfo line describes a mount at `path`. */
bool dc_mount_point_of(const char *line, const char *path, dev_t *ret);
/* Returns true if the comma-separated `options` contain `word`. */
bool dc_has_mount_option(const char *options, const char *word);

int dc_mount_fs(const char *device, const char *path, const char *fs,
                const struct dc_mount_opts *opts, struct dc_err *err);
/*
 * Bind mounts `source` on the existing `path`. A read-only mount is never writable, even
 * briefly.
 */
int dc_mount_bind(const char *source, const char *path, bool readonly, struct dc_err *err);
/* Unmounts everything mounted at `path`. Fails with DC_PRECONDITION if it is busy. */
int dc_unmount_path(const char *path, struct dc_err *err);
