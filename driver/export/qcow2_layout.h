// SPDX-License-Identifier: Apache-2.0
/*
 * export/qcow2_layout.h - presents a disk as a qcow2 image that is generated on demand, at any
 * offset.
 *
 *   header | L1 table | refcount table | refcount blocks | L2 tables | data in disk order
 *
 * The image is version 3, with 64 KiB clusters, 16-bit refcounts and no compression. See
 * docs/interop/qcow2.rst in QEMU.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "export/data_map.h"
#include "export/disk.h"

/* The fields from `l1` to `end` are the cluster numbers at which the image's sections start. */
struct dc_qcow2_layout {
    uint64_t l1_entries;
    uint64_t l1, refcounts, blocks, l2, data, end;
    /* tables[i] counts the L2 tables before L1 entry i. The last element is the total. */
    uint64_t *tables;
};

/* Computes the layout. Call dc_data_map_count() first. Can fail with DC_NO_MEMORY. */
int dc_qcow2_layout_init(struct dc_qcow2_layout *q, const struct dc_data_map *map,
                         struct dc_err *err);
void dc_qcow2_layout_done(struct dc_qcow2_layout *q); /* Accepts a zeroed struct. */

/* Reads len bytes of the image at off. The range must lie within the image. */
int dc_qcow2_layout_read(const struct dc_qcow2_layout *q, const struct dc_data_map *map,
                         const struct dc_export_disk *disk, uint64_t off, void *to, size_t len,
                         struct dc_err *err);
