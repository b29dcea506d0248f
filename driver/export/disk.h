// SPDX-License-Identifier: Apache-2.0
/*
 * export/disk.h - a disk that is exported: a device, or a file such as disk.img; and a tree of files, as a tar file.
 *
 * Any number of threads may read it, from any place.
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
    int fd;                      /* -1: it is a tree */
    struct dc_tree_reader *tree; /* NULL: it is none */
    uint64_t size;
    bool regular;            /* a file: it has holes, and a time of its last change */
    struct timespec changed; /* when it was opened */
    struct dc_volume_content content;
};

/* Of a directory the file disk.img if that is all of it, else all files. */
int dc_export_disk_open(const char *path, const struct dc_tree_opener *opener,
                        const struct dc_export_watch *watch, struct dc_export_disk *ret,
                        struct dc_err *err);

/* The same, but files beside a disk.img are only named as left out. */
int dc_export_disk_open_image(const char *path, const struct dc_tree_opener *opener,
                              const struct dc_export_watch *watch, struct dc_export_disk *ret,
                              struct dc_err *err);
void dc_export_disk_close(struct dc_export_disk *d);

/* All len bytes, which must not go beyond the end. */
int dc_export_disk_read(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err);
/* Bytes from off on, below the size, that are a hole; 0: they are data, or nobody knows. */
uint64_t dc_export_disk_hole(const struct dc_export_disk *d, uint64_t off);
/* DC_CHANGED: the file was written since it was opened. What writes to a device is not noticed here. Also fails once a tree cannot be read any more. */
int dc_export_disk_check(const struct dc_export_disk *d, struct dc_err *err);
