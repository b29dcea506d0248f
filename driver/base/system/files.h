// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/files.h - small files and flat directories that survive a crash.
 *
 * ENOSPC and EDQUOT are DC_EXHAUSTED, EFBIG is DC_NO_SPACE, the rest DC_DEVICE.
 */
#pragma once
#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* The disk in a Filesystem volume. */
#define DC_IMAGE_NAME "disk.img"

/* The kind that an errno of a file operation is told as. */
enum dc_err_kind dc_file_kind(int sys);

/*
 * Write, or read, len bytes at off, over short and interrupted calls. Both answer how many were done;
 * with fewer than len errno has the reason: 0 where the file ends.
 */
size_t dc_file_write_at(int fd, const void *data, size_t len, uint64_t off);
size_t dc_file_read_at(int fd, void *ret, size_t len, uint64_t off);

/*
 * Opens a file for reading whose name somebody else controls; -1: see errno. A link is ELOOP,
 * and a device or a pipe EACCES.
 */
int dc_file_open_regular(int dir, const char *name);

/* Replace dir/name by text: after a crash it is the old or the new, and after 0 the new. */
int dc_file_write(int dir, const char *name, const char *text, struct dc_err *err);
/* The same for what is of no use after a reboot: then it is the old, the new, or empty. */
int dc_file_put(int dir, const char *name, const char *text, struct dc_err *err);
/*
 * The same once all that was written to its file system is durable, with one flush for both. Until the next flush, a reboot may bring
 * the old one back. Without DC_FS_SYNCS, the caller has flushed the other files one by one.
 */
int dc_file_write_after_all(int dir, const char *name, const char *text, struct dc_err *err);

/*
 * All of dir/name, at most max bytes, from malloc; *ret is NULL when it is absent. DC_CORRUPT when
 * it is larger or no regular file.
 */
int dc_file_read(int dir, const char *name, size_t max, char **ret, struct dc_err *err);

/*
 * A file in dir that nobody else sees, and that is gone when it is closed; -1: see errno. Where the file
 * system knows none without a name (NFS, overlayfs before Linux 6.1), it has this one for a moment.
 */
int dc_file_unnamed(int dir, const char *name);
/* The same in the directory at this path. The address of its owner makes the name, where it needs one, no other's. */
int dc_file_spill(const char *dir, const void *owner);

/* For DC_AUTO(): close *d; NULL is allowed. */
void dc_dir_close_at(DIR **d);
/* Close *fd where it is open, and make it -1. */
void dc_fd_close(int *fd);

/* Make what was created, renamed and removed in dir durable. */
int dc_dir_sync(int dir, struct dc_err *err);

/* Remove dir/name with the files in it; a directory in it is an error. Absent is fine. */
int dc_dir_erase(int dir, const char *name, struct dc_err *err);

/* Call fn for each name in dir but "." and ".."; its -1 ends the walk. */
int dc_dir_each(int dir, int (*fn)(void *arg, const char *name, struct dc_err *err), void *arg,
                struct dc_err *err);
