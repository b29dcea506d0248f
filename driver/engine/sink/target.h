// SPDX-License-Identifier: Apache-2.0
/*
 * sink/target.h - the destination of a fill: a block device or regular file, opened
 * exclusively.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "decant/err.h"

/* Shorter runs of zeros are written as data, which is as fast as a separate zeroing request. */
#define DC_ZERO_GRANULE_MIN (64 * 1024)

/* A target is reported as stalled if it completes no pending I/O for this many seconds. */
#define DC_TARGET_STALL_S 10

/* The mode of a new file, which is writable by the volume's group (fsGroup). */
#define DC_TARGET_FILE_MODE 0660

struct stat;
struct dc_fill_spec;
struct dc_fill_progress;

struct dc_target {
    int fd;         /* -1 if closed. */
    uint64_t size;  /* Size in bytes. For a file, the size limit rounded up to a block. */
    uint32_t block; /* Required alignment of offsets and lengths. */
    uint32_t zero_granule; /* Preferred alignment for runs of zeros, a power of two. */
    uint32_t chunk; /* Allocation unit of a thin device, a multiple of 64 KiB. 0 for files. */
    bool device;
    /* Opened with O_DIRECT, which dc_target_disable_direct_io() may have cleared since. */
    bool direct;
    bool zeroes_chunks;  /* Send zeroing commands only for whole chunks. See io_request.h. */
    bool reads_zero;     /* Unwritten ranges read as zeros, as in a new file or volume. */
    bool keep_space;     /* Zeroing must not release preallocated space. */
    bool zeroes_blindly; /* Write zeros without reading first. */
    /* fallocate() reserves no real space on this file system (DC_FS_UNRELIABLE_FALLOCATE). */
    bool ignores_fallocate;
};

/*
 * Opens a block device exclusively. Fails with DC_BUSY if it is mounted or in use, and with
 * DC_DEVICE if it is not a block device or cannot be opened.
 */
int dc_target_open_device(const char *path, struct dc_target *ret, struct dc_err *err);
/*
 * Creates or truncates a regular file that may grow to `max_bytes` (0 for no limit), and keeps
 * it locked. The file must not be a symlink. Fails with DC_DEVICE or DC_NO_SPACE, or with
 * DC_BUSY if it is locked by another program, used as swap or attached to a loop device.
 */
int dc_target_open_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                        struct dc_err *err);
/* Fails with DC_BUSY if a loop device is attached to `file`, whose name is `path`. */
int dc_target_check_no_loop_device(const char *path, const struct stat *file,
                                   struct dc_err *err);
/*
 * Preallocates the first `bytes` of a file, blocking briefly. Sets `*ret_done` to false if the
 * file system cannot do that. Such files, like devices, are allocated by writing their zeros.
 * On DC_NO_SPACE, the partial allocation is released and the message gives the required and
 * free space.
 */
int dc_target_preallocate(struct dc_target *t, uint64_t bytes, bool *ret_done,
                          struct dc_err *err);
/*
 * Sets a file's final size, then syncs the file and its directory entry. Blocks until done.
 * Fails with DC_DEVICE, or with DC_NO_SPACE if the flush runs out of space.
 */
int dc_target_finish_file(struct dc_target *t, const char *path, uint64_t bytes,
                          struct dc_err *err);
/* Syncs the directory that contains `path`, which makes a new file's name durable. */
int dc_target_sync_name(const char *path, struct dc_err *err);
void dc_target_close(struct dc_target *t);

/*
 * Switches the descriptor to buffered I/O. Some file systems accept O_DIRECT in open() but then
 * fail every request with EINVAL. Thread-safe.
 */
void dc_target_disable_direct_io(int fd);
/*
 * Reads whole blocks into an aligned buffer. Returns the byte count, which is short at the end
 * of the target, or -1 with errno set.
 */
ssize_t dc_target_read(const struct dc_target *t, void *buf, size_t len, uint64_t off);

/* Sets the progress report's wait message to say that the target is stalled. */
void dc_target_report_stall(struct dc_fill_progress *p);

/* --- Resuming an earlier run --- */

/*
 * Like dc_target_open_file(), but keeps the content. A missing file is created, and has a new
 * identity.
 */
int dc_target_reopen_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                          struct dc_err *err);
/* Opens the device or file in `spec`. If `keep` is set, a file is not truncated. */
int dc_target_open(const struct dc_fill_spec *spec, bool keep, struct dc_target *ret,
                   struct dc_err *err);
/*
 * Truncates a file target in order to start over. Call before opening a sink. Fails with
 * DC_DEVICE.
 */
int dc_target_truncate(struct dc_target *t, struct dc_err *err);

#define DC_TARGET_IDENTITY 128
/*
 * Builds a string without spaces that identifies the target in a journal: a device's number and
 * size, or a file's file system, inode and creation time. These numbers can change or be
 * reused, so the string is only a hint. Fails with DC_DEVICE.
 */
int dc_target_identity(const struct dc_target *t, char ret[DC_TARGET_IDENTITY],
                       struct dc_err *err);
