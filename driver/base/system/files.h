// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/files.h - crash-safe operations on small files and flat directories.
 *
 * ENOSPC and EDQUOT are reported as DC_EXHAUSTED, EFBIG as DC_NO_SPACE, and other errors as
 * DC_DEVICE.
 */
#pragma once
#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Name of the disk image file in a Filesystem volume. */
#define DC_IMAGE_NAME "disk.img"

/* Maps the errno of a file operation to an error kind. */
enum dc_err_kind dc_file_error_kind(int sys);

/*
 * Write or read len bytes at off, continuing after short or interrupted calls. Both return the
 * number of bytes transferred. If that is less than len, errno has the reason, or is 0 at end
 * of file.
 */
size_t dc_file_write_at(int fd, const void *data, size_t len, uint64_t off);
size_t dc_file_read_at(int fd, void *ret, size_t len, uint64_t off);

/*
 * Opens an untrusted name for reading, if it is a regular file. Returns the descriptor, or -1
 * with errno set: ELOOP for a symlink, EACCES for a device or pipe.
 */
int dc_file_open_regular(int dir, const char *name);

/* Atomically replaces dir/name with text. The new contents are durable on success. */
int dc_file_write(int dir, const char *name, const char *text, struct dc_err *err);
/*
 * Like dc_file_write(), but without flushing, for data that is useless after a reboot. After a
 * power failure the file may be old, new or empty.
 */
int dc_file_write_unsynced(int dir, const char *name, const char *text, struct dc_err *err);
/*
 * Replaces dir/name after making all earlier writes to its file system durable, with a single
 * flush. Until the next flush, a reboot may bring back the old contents. On file systems
 * without DC_FS_RELIABLE_SYNCFS, the caller must have flushed the other files itself.
 */
int dc_file_write_after_syncfs(int dir, const char *name, const char *text, struct dc_err *err);

/*
 * Reads all of dir/name into a malloc'ed string, or sets *ret to NULL if the file does not
 * exist. Fails with DC_CORRUPT if it exceeds max bytes or is not a regular file.
 */
int dc_file_read(int dir, const char *name, size_t max, char **ret, struct dc_err *err);

/*
 * Creates an anonymous temporary file in dir. Returns the descriptor, or -1 with errno set.
 * Without O_TMPFILE support (NFS, overlayfs before Linux 6.1), the file is created as `name`
 * and unlinked at once.
 */
int dc_file_create_anonymous(int dir, const char *name);
/* Returns `dir` or, if that is NULL, $TMPDIR or /var/tmp. */
const char *dc_spill_dir_or_default(const char *dir);
/*
 * Like dc_file_create_anonymous(), but takes a directory path, or NULL for the default. The
 * address `owner` makes the fallback name unique.
 */
int dc_file_create_spill(const char *dir, const void *owner);

/* For DC_AUTO(): close *d; NULL is allowed. */
void dc_dir_close_at(DIR **d);
/* Closes *fd if it is open, and sets it to -1. */
void dc_fd_close(int *fd);

/* Makes changes to the directory's entries durable. */
int dc_dir_sync(int dir, struct dc_err *err);

/*
 * Removes the directory dir/name and its files. Fails if it has a subdirectory, and succeeds if
 * it does not exist.
 */
int dc_dir_erase(int dir, const char *name, struct dc_err *err);

/* Calls fn for each entry except "." and "..". Stops and fails if fn returns -1. */
int dc_dir_each(int dir, int (*fn)(void *arg, const char *name, struct dc_err *err), void *arg,
                struct dc_err *err);
