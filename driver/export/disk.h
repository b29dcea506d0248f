// SPDX-License-Identifier: Apache-2.0
/*
 * export/disk.h - the source of an export: a block device, a file such as disk.img, or a
 * directory tree presented as a tar file.
 *
 * Any number of threads may read from it at any offset.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "base/volume/volume_content.h"
#include "decant/err.h"
#include "export/tree_reader.h"

struct dc_export_disk {
    int fd;                        /* -1 for a directory tree or a remote volume. */
    struct dc_remote_disk *remote; /* NULL unless the volume is read through a channel. */
    struct dc_tree_reader *tree;   /* NULL unless the source is a directory tree. */
    /* NULL unless the source is a block device that supports direct I/O. */
    struct dc_device_reader *device;
    uint64_t size;
    uint64_t live_entries; /* As in struct dc_volume_info. */
    bool regular;          /* The source is a regular file, so it has holes and an mtime. */
    struct timespec mtime; /* The file's mtime when it was opened. */
    struct dc_volume_content content;
};

/*
 * Opens a device, file or directory. A directory that contains only disk.img is exported as
 * that disk, and any other as a tar file.
 */
int dc_export_disk_open(const char *path, const struct dc_tree_opener *opener,
                        const struct dc_export_cancel_hook *watch, struct dc_export_disk *ret,
                        struct dc_err *err);

/*
 * Like dc_export_disk_open(), but uses disk.img even if there are other files, which are
 * reported as omitted.
 */
int dc_export_disk_open_image(const char *path, const struct dc_tree_opener *opener,
                              const struct dc_export_cancel_hook *watch,
                              struct dc_export_disk *ret, struct dc_err *err);
void dc_export_disk_close(struct dc_export_disk *d);

/* Reads exactly len bytes. The range must lie within the disk. */
int dc_export_disk_read(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err);
/* The same for a range whose neighbours are not needed, so nothing is read ahead. */
int dc_export_disk_read_isolated(const struct dc_export_disk *d, uint64_t off, void *to,
                                 size_t len, struct dc_err *err);
/*
 * Announces that data will be read again soon after its first read. A device is read through
 * the page cache from then on, so that the storage has to deliver the data only once.
 */
void dc_export_disk_expect_rereads(const struct dc_export_disk *d);
/*
 * Returns the length of the hole at off, or 0 if there is data or holes cannot be detected. off
 * must be less than the size.
 */
uint64_t dc_export_disk_hole_length(const struct dc_export_disk *d, uint64_t off);
/*
 * Fails with DC_CHANGED if the file was modified since it was opened. Writes to a block device
 * are not detected. For a directory tree, fails if its reader has died.
 */
int dc_export_disk_check_unchanged(const struct dc_export_disk *d, struct dc_err *err);
