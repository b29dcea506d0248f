// SPDX-License-Identifier: Apache-2.0
/* format/qcow2.c - the qcow2 format, as all others are described: see format/image_format.h. */
#include "format/qcow2.h"

#include <stdio.h>
#include <string.h>

#include "format/qcow2_stream.h"
#include "format/qcow2_table_entry.h"

_Static_assert(sizeof(struct dc_qcow2_header) <= DC_IMAGE_OWN, "a head has room for it");

static void describe_image(const struct dc_qcow2_header *h, struct dc_image_info *ret)
{
    *ret = (struct dc_image_info){.version = h->version,
                                  .cluster_bytes = (uint32_t)1 << (h->cluster_bits & 31),
                                  .snapshots = h->snapshots,
                                  .encrypted = h->crypt_method != 0};
    if (h->compression == DC_QCOW2_ZLIB || h->compression == DC_QCOW2_ZSTD)
        (void)snprintf(ret->compression, sizeof ret->compression, "%s",
                       h->compression == DC_QCOW2_ZSTD ? "zstd" : "zlib");
    (void)snprintf(ret->backing_file, sizeof ret->backing_file, "%s", h->backing);
    (void)snprintf(ret->data_file, sizeof ret->data_file, "%s", h->data_file);
}

static int qcow2_parse(const void *head, size_t len, uint64_t file_bytes,
                       struct dc_image_head *ret, struct dc_image_info *ret_info,
                       struct dc_err *err)
{
    struct dc_qcow2_header h;

    if (dc_qcow2_parse(head, len, &h, err) != 0)
        return -1;
    describe_image(&h, ret_info);
    *ret = (struct dc_image_head){.virtual_bytes = h.virtual_bytes};
    if (dc_qcow2_check(&h, file_bytes, err) != 0)
        return -1;
    ret->table_covers = qcow2_l1_covers(&h);
    ret->cluster_bytes = qcow2_cluster(&h);
    ret->packing = h.compression == DC_QCOW2_ZSTD ? DC_BLOCK_ZSTD : DC_BLOCK_DEFLATE;
    memcpy(ret->own, &h, sizeof h);
    return 0;
}

const struct dc_image_format dc_image_qcow2 = {
    .name = "qcow2",
    .parse = qcow2_parse,
    .walk = qcow2_walk,
    .stream = qcow2_stream_open,
};
