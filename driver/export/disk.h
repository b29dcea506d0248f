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

#include "base/volume_content.h"
#include "decant/err.h"

struct dc_tar_file;

struct dc_export_disk {
    int fd;                  /* -1: it is a tree */
    struct dc_tar_file *tar; /* NULL: it is none */
    uint64_t size;
    bool regular;            /* a file: it has holes, and a time of its last change */
    struct timespec changed; /* when it was opened */
    struct dc_volume_content content;
};

/* While something takes long. */
struct dc_export_watch {
    /* Called for each MiB, or file; true: stop, with *err if it is more than DC_CANCELLED. */
    bool (*stopped)(void *arg, struct dc_err *err);
    void *arg;
};
/* -1: it is to stop, and *err says why. */
int dc_export_watch_check(const struct dc_export_watch *watch, struct dc_err *err);

/* The disk.img of a directory. */
struct dc_export_image {
    struct dc_volume_content
        content; /* of an export of it alone; not known: there is no such disk */
    bool is_all; /* a tar file of the directory would keep nothing more */
};
int dc_export_image_find(int dir, struct dc_export_image *ret, struct dc_err *err);

/* Of a directory the file disk.img if that is all of it, else all files. */
int dc_export_disk_open(const char *path, const struct dc_export_watch *watch,
                        struct dc_export_disk *ret, struct dc_err *err);
void dc_export_disk_close(struct dc_export_disk *d);

/* All len bytes, which must not go beyond the end. */
int dc_export_disk_read(const struct dc_export_disk *d, uint64_t off, void *to, size_t len,
                        struct dc_err *err);
/* Bytes from off on, below the size, that are a hole; 0: they are data, or nobody knows. */
uint64_t dc_export_disk_hole(const struct dc_export_disk *d, uint64_t off);
/* DC_CHANGED: the file was written since it was opened. What writes to a device is not noticed here. */
int dc_export_disk_check(const struct dc_export_disk *d, struct dc_err *err);
