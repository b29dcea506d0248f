// SPDX-License-Identifier: Apache-2.0
/* format/vhdx.c - the VHDX format, as all others are described: see format/image_format.h. */
#include "format/vhdx.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "format/image_load.h"

enum { TABLE_COVERS = 8192 }; /* blocks: 64 KiB of the table */

_Static_assert(sizeof(struct dc_vhdx) <= DC_IMAGE_OWN, "a head has room for it");

static struct dc_vhdx *vhdx_of(struct dc_image_head *h)
{
    return (struct dc_vhdx *)(void *)h->own;
}

static int vhdx_parse(const void *head, size_t len, uint64_t file_bytes,
                      struct dc_image_head *ret, struct dc_image_info *ret_info,
                      struct dc_err *err)
{
    if (len < 8 || memcmp(head, "vhdxfile", 8) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "no VHDX header: the magic is missing");
    (void)file_bytes;
    *ret_info = (struct dc_image_info){0};
    *ret = (struct dc_image_head){.exclusive = true, .more = {0, DC_VHDX_FRONT_BYTES}};
    return 0;
}

static int metadata_parse(const void *region, size_t len, uint64_t file_bytes,
                          struct dc_image_head *h, struct dc_image_info *info,
                          struct dc_err *err)
{
    struct dc_vhdx *v = vhdx_of(h);

    if (dc_vhdx_parse_metadata(region, len, v, err) != 0)
        return -1;
    h->virtual_bytes = v->virtual_bytes;
    *info = (struct dc_image_info){.version = 1, .cluster_bytes = v->block_bytes};
    (void)snprintf(info->variant, sizeof info->variant, "%s", v->fixed ? "fixed" : "dynamic");
    if (dc_vhdx_check(v, file_bytes, err) != 0)
        return -1;
    h->tables_off = v->bat.off;
    h->table_covers = (uint64_t)v->block_bytes * TABLE_COVERS;
    return 0;
}

static int vhdx_parse_more(const void *bytes, size_t len, uint64_t file_bytes,
                           struct dc_image_head *h, struct dc_image_info *info,
                           struct dc_err *err)
{
    struct dc_vhdx v;

    if (h->more.off > 0) {
        h->more.len = 0;
        return metadata_parse(bytes, len, file_bytes, h, info, err);
    }
    h->more.len = 0;
    if (dc_vhdx_parse_front(bytes, len, &v, err) != 0 ||
        dc_vhdx_check_metadata(&v, file_bytes, err) != 0)
        return -1;
    memcpy(h->own, &v, sizeof v);
    h->more.off = v.metadata.off;
    h->more.len = (uint32_t)DC_MIN(v.metadata.bytes, (uint64_t)DC_VHDX_METADATA_BYTES);
    return 0;
}

static int block_entry(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                       uint64_t len, struct image_extent *ret, struct dc_err *err)
{
    uint64_t host = 0;

    (void)len;
    if (dc_vhdx_block(vhdx_of(&load->build.map->head), load->build.map->file_bytes, entry, n,
                      &host, err) != 0)
        return -1;
    if (host != 0) {
        ret->kind = DC_IMAGE_DATA;
        ret->host = host;
    }
    return 0;
}

static int vhdx_walk(struct dc_image_load *load, struct dc_err *err)
{
    const struct dc_vhdx *v = vhdx_of(&load->build.map->head);
    const struct image_flat flat = {.what = "the block table",
                                    .off = v->bat.off,
                                    .entry_bytes = 8,
                                    .block_bytes = v->block_bytes,
                                    .skips = dc_vhdx_chunk_blocks(v),
                                    .entry = block_entry};

    return image_load_flat(load, &flat, err);
}

const struct dc_image_format dc_image_vhdx = {
    .name = "vhdx",
    .parse = vhdx_parse,
    .parse_more = vhdx_parse_more,
    .walk = vhdx_walk,
};
