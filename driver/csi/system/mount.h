// SPDX-License-Identifier: Apache-2.0
/*
 * csi/system/mount.h - what is at a path, and mount(2) without mount(8).
 *
 * Whether a path is a mount point is asked of the kernel (statx, STATX_ATTR_MOUNT_ROOT, Linux
 * 5.8), which also sees a bind mount of a file; bind mounts are made by open_tree, mount_setattr
 * and move_mount (Linux 5.12). Any thread.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "decant/err.h"

#define DC_MOUNT_DATA_MAX \
    4096 /* bytes of options for the file system: one page, the kernel's */

/* Mount flags as mount(2) takes them. data may hold secrets: not for a log. */
struct dc_mount_opts {
    unsigned long flags;
    char data[DC_MOUNT_DATA_MAX];
};

/* "ro", "noatime", ... become flags, the rest is for the file system. Pure. */
int dc_mount_opts_parse(char *const *words, size_t n, struct dc_mount_opts *ret,
                        struct dc_err *err);

struct dc_path_info {
    bool exists, mounted, is_dir, is_block;
    dev_t dev;  /* of the file system there         */
    dev_t rdev; /* of the device node, if it is one */
};

/*
 * Does not follow a symbolic link in the last component. Absent is not an error; nor is the root
 * of a file system that has stopped to answer, which is a directory that is mounted.
 */
int dc_path_inspect(const char *path, struct dc_path_info *ret, struct dc_err *err);

#define DC_SUPER_MAX 1024 /* bytes of options, more are cut off */
/* Options of the file system on that device as the kernel states them; "" when not mounted. */
int dc_super_options(dev_t dev, char *ret, size_t size, struct dc_err *err);
/* The same from one line of /proc/self/mountinfo; false when it is of another device. Pure. */
bool dc_super_options_of(const char *line, dev_t dev, char *ret, size_t size);
/* Whether the line is of a mount at that path, and of which device. Pure. */
bool dc_mount_point_of(const char *line, const char *path, dev_t *ret);
/* Whether word is one of the options, which commas part. Pure. */
bool dc_option_in(const char *options, const char *word);

int dc_mount_fs(const char *device, const char *path, const char *fs,
                const struct dc_mount_opts *opts, struct dc_err *err);
/* Show source at path too, which exists. A read-only one is never writable, not for a moment. */
int dc_mount_bind(const char *source, const char *path, bool readonly, struct dc_err *err);
/* Until path is no mount point any more. DC_PRECONDITION when it is in use. */
int dc_unmount_path(const char *path, struct dc_err *err);
