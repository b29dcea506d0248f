// SPDX-License-Identifier: Apache-2.0
/*
 * push/disk_layer.h - a disk as the only layer of a container image: a tar with disk/NAME in it, packed with gzip.
 *
 * KubeVirt's user guide, "containerDisk": the file may be raw or qcow2, lies below /disk, and the user 107 can read it.
 */
#pragma once
#include "base/digest.h"
#include "push/disk_file.h"

#define DC_LAYER_HEAD 1024 /* the headers of the directory and of the file */

struct dc_disk_layer {
    struct dc_disk_file file;
    const char *name;
    char head[DC_LAYER_HEAD];
    uint64_t at, size;        /* of the tar; size 0: not known yet */
    struct dc_digest *digest; /* of the tar                      */
    char *plain, *packed;
    size_t packed_len, packed_used;
};

/* format: raw or qcow2. name: of the file, static. */
int dc_disk_layer_open(const char *path, enum dc_export_format format, const char *name,
                       const struct dc_export_watch *watch, struct dc_disk_layer *ret,
                       struct dc_err *err);
void dc_disk_layer_close(struct dc_disk_layer *l); /* a zeroed one is allowed */
/* As struct dc_part_file has them; arg: a struct dc_disk_layer. */
int dc_disk_layer_read(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                       size_t *ret, struct dc_err *err);
uint64_t dc_disk_layer_done(const void *arg);
