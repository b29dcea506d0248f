// SPDX-License-Identifier: Apache-2.0
/*
 * format/vdi.c - reads VirtualBox's VDI images.
 *
 * A file has a header, a table with one entry per block, and then the blocks in any order.
 * Sources: VirtualBox's src/VBox/Storage/VDICore.h and QEMU's block/vdi.c.
 */
#include "format/image_format.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "format/image_load.h"

/* Offsets of the little-endian fields of VDIPREHEADER and VDIHEADER1 (VDICore.h). */
enum {
    MAGIC_AT = 64,
    VERSION_AT = 68,
    TYPE_AT = 76,
    TABLE_AT = 340,
    DATA_AT = 344,
    SIZE_AT = 368,
    BLOCK_AT = 376,
    EXTRA_AT = 380,
    BLOCKS_AT = 384,
    LINK_AT = 424, /* UUID of the base image of a differencing image. */
    PARENT_AT = 440,
    HEADER_END = 456,
};
enum { UUID_BYTES = 16 };

#define MAGIC       0xbeda107fu
#define VERSION_1_1 0x00010001u

/* Image types (VDI_IMAGE_TYPE in VDICore.h). */
enum { TYPE_DYNAMIC = 1, TYPE_STATIC, TYPE_UNDO, TYPE_DIFFERENCE };

/*
 * This value and the next mark blocks without data (VDI_IMAGE_BLOCK_ZERO and
 * VDI_IMAGE_BLOCK_FREE).
 */
#define ENTRY_ZERO 0xfffffffeu

/* Accepted block sizes. VirtualBox's default is 1 MiB. */
enum { BLOCK_MIN = 4096, BLOCK_MAX = 1 << 30 };
enum { TABLE_COVERS = 16384 }; /* Blocks covered by 64 KiB of the table. */

struct vdi {
    uint32_t type;
    uint64_t table_off, data_off; /* File offsets. */
    uint64_t virtual_bytes;
    /* Block size, and size of the ignored prefix before each block. */
    uint32_t block_bytes, extra_bytes;
    uint32_t blocks; /* Number of table entries. */
    bool linked;
};

_Static_assert(sizeof(struct vdi) <= DC_IMAGE_PRIVATE_BYTES, "a head has room for it");

static void read_fields(const uint8_t *head, struct vdi *ret)
{
    static const uint8_t none[UUID_BYTES];

    *ret = (struct vdi){
        .type = dc_le32(head + TYPE_AT),
        .table_off = dc_le32(head + TABLE_AT),
        .data_off = dc_le32(head + DATA_AT),
        /* VBoxManage convertfromraw can create unaligned sizes. Round up, as QEMU does. */
        .virtual_bytes = dc_align_up(DC_MIN(dc_le64(head + SIZE_AT), (uint64_t)INT64_MAX), 512),
        .block_bytes = dc_le32(head + BLOCK_AT),
        .extra_bytes = dc_le32(head + EXTRA_AT),
        .blocks = dc_le32(head + BLOCKS_AT),
        .linked = memcmp(head + LINK_AT, none, UUID_BYTES) != 0 ||
                  memcmp(head + PARENT_AT, none, UUID_BYTES) != 0,
    };
}

static int check_header_supported(const struct vdi *v, uint32_t version, struct dc_err *err)
{
    if (version != VERSION_1_1)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "VDI version %" PRIu32 ".%" PRIu32
            " is not supported, only version 1.1; convert it with: VBoxManage clonemedium",
            version >> 16, version & 0xffff);
    if (v->type == TYPE_UNDO || v->type == TYPE_DIFFERENCE || v->linked)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VDI image depends on a parent image (it is %s image); flatten it "
                       "with: VBoxManage clonemedium",
                       v->type == TYPE_UNDO ? "an undo" : "a differencing");
    if (v->type != TYPE_DYNAMIC && v->type != TYPE_STATIC)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VDI image is of type %" PRIu32
                       "; only dynamic (1) and static (2) are supported",
                       v->type);
    return 0;
}

static int check_fields(const struct vdi *v, uint64_t file_bytes, struct dc_err *err)
{
    uint64_t table_end = v->table_off + 4ull * v->blocks;

    if (v->block_bytes < BLOCK_MIN || v->block_bytes > BLOCK_MAX ||
        (v->block_bytes & (v->block_bytes - 1)) != 0 || v->extra_bytes > v->block_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VDI header specifies blocks of %" PRIu32 " bytes with %" PRIu32
                       " extra bytes each; expected a power of two from 4 KiB to 1 GiB, and at "
                       "most that many extra bytes",
                       v->block_bytes, v->extra_bytes);
    if (v->virtual_bytes > (uint64_t)v->blocks * v->block_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VDI header is inconsistent: it specifies %" PRIu64
                       " bytes in %" PRIu32 " blocks of %" PRIu32,
                       v->virtual_bytes, v->blocks, v->block_bytes);
    if (v->table_off < HEADER_END || v->data_off < table_end)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VDI header is inconsistent: its table at %" PRIu64 " to %" PRIu64
                       " and its blocks from %" PRIu64 " on overlap",
                       v->table_off, table_end, v->data_off);
    if (v->virtual_bytes > 0 && table_end > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the table of the VDI image ends at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       table_end, file_bytes);
    return 0;
}

static int vdi_parse(const void *head, size_t len, uint64_t file_bytes,
                     struct dc_image_head *ret, struct dc_image_info *ret_info,
                     struct dc_err *err)
{
    const uint8_t *h = head;
    struct vdi v;

    if (len < HEADER_END || dc_le32(h + MAGIC_AT) != MAGIC)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VDI header ends after %zu bytes; fetch the image again", len);
    uint32_t version = dc_le32(h + VERSION_AT);
    read_fields(h, &v);
    *ret_info =
        (struct dc_image_info){.version = version >> 16, .cluster_bytes = v.block_bytes};
    (void)snprintf(ret_info->variant, sizeof ret_info->variant, "%s",
                   v.type == TYPE_DYNAMIC      ? "dynamic"
                   : v.type == TYPE_STATIC     ? "static"
                   : v.type == TYPE_UNDO       ? "undo"
                   : v.type == TYPE_DIFFERENCE ? "differencing"
                                               : "");
    *ret = (struct dc_image_head){.virtual_bytes = v.virtual_bytes, .exclusive = true};
    if (check_header_supported(&v, version, err) != 0 || check_fields(&v, file_bytes, err) != 0)
        return -1;
    ret->table_covers = (uint64_t)v.block_bytes * TABLE_COVERS;
    memcpy(ret->format_data, &v, sizeof v);
    return 0;
}

static int read_entry(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                      uint64_t len, struct image_extent *ret, struct dc_err *err)
{
    const struct vdi *v = (const void *)load->build.map->head.format_data;
    uint64_t file_bytes = load->build.map->file_bytes;
    uint32_t place = dc_le32(entry);

    if (place >= ENTRY_ZERO)
        return 0;
    ret->kind = DC_IMAGE_DATA;
    ret->host =
        v->data_off + v->extra_bytes + place * ((uint64_t)v->block_bytes + v->extra_bytes);
    if (ret->host <= file_bytes && len <= file_bytes - ret->host)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "block %" PRIu64 " of the VDI image is at %" PRIu64
                   ", but the file ends at %" PRIu64 "; fetch the image again",
                   n, ret->host, file_bytes);
}

static int vdi_walk(struct dc_image_load *load, struct dc_err *err)
{
    const struct vdi *v = (const void *)load->build.map->head.format_data;
    const struct image_flat_table flat = {.what = "the block table of the VDI image",
                                          .off = v->table_off,
                                          .entry_bytes = 4,
                                          .block_bytes = v->block_bytes,
                                          .entry = read_entry};

    return image_load_walk_flat_table(load, &flat, err);
}

const struct dc_image_format dc_image_vdi = {
    .name = "vdi",
    .parse = vdi_parse,
    .walk = vdi_walk,
};
