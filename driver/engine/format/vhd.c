// SPDX-License-Identifier: Apache-2.0
/*
 * format/vhd.c - reads the VHD images of Virtual PC and Hyper-V.
 *
 * "The VHD spec" is Microsoft's Virtual Hard Disk Image Format Specification. A dynamic image
 * starts with a copy of its footer. A fixed image is raw data followed by a footer, so it
 * cannot be recognized from its start.
 */
#include "format/image_format.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "format/image_load.h"

enum { SECTOR = 512, FOOTER_BYTES = 512, HEADER_BYTES = 1024 };

/* Offsets of the big-endian footer fields (VHD spec, "Hard Disk Footer Format"). */
enum {
    HEADER_AT = 16, /* File offset of a dynamic image's header. */
    CREATOR_AT = 28,
    SIZE_AT = 48,
    CYLINDERS_AT = 56,
    HEADS_AT = 58,
    SECTORS_AT = 59,
    TYPE_AT = 60,
    SUM_AT = 64,
};
enum { TYPE_FIXED = 2, TYPE_DYNAMIC, TYPE_DIFFERENCE };

/* Offsets of the header fields (VHD spec, "Dynamic Disk Header Format"). */
enum { TABLE_AT = 16, ENTRIES_AT = 28, BLOCK_AT = 32, HEADER_SUM_AT = 36 };

/* The largest CHS geometry in sectors, which all larger disks report too. */
#define GEOMETRY_MAX (65535ull * 16 * 255)
/*
 * Maximum gap between a fixed disk and its footer. More suggests a raw disk that happens to end
 * with a VHD file.
 */
#define PADDING_MAX    (4 * DC_MIB)
#define DISK_MAX_BYTES (2040 * DC_GIB)

enum { BLOCK_MIN = 4096, BLOCK_MAX = 1 << 30 }; /* Blocks are usually 2 MiB. */
enum { TABLE_COVERS = 16384 };                  /* Blocks covered by 64 KiB of the table. */
#define FIXED_COVERS (1ull << 41) /* Large enough to make a fixed image a single extent. */
#define ENTRY_NONE   UINT32_MAX

struct vhd {
    uint32_t type;
    uint64_t virtual_bytes;
    uint64_t header_off; /* This field and those below apply to dynamic images. */
    uint64_t table_off, entries;
    uint32_t block_bytes, bitmap_bytes;
};

_Static_assert(sizeof(struct vhd) <= DC_IMAGE_PRIVATE_BYTES, "a head has room for it");

/*
 * Verifies a checksum that covers all bytes except its own field (VHD spec, "Hard Disk Footer
 * Format").
 */
static bool has_valid_checksum(const uint8_t *bytes, size_t len, size_t sum_at)
{
    uint32_t sum = 0;

    for (size_t i = 0; i < len; i++)
        sum += i >= sum_at && i < sum_at + 4 ? 0 : bytes[i];
    return dc_be32(bytes + sum_at) == ~sum;
}

/*
 * Returns the disk size. Virtual PC and QEMU round it to whole cylinders but store the
 * requested size in the footer, so the geometry is used for their images. See
 * vpc_ignore_current_size() in QEMU's block/vpc.c.
 */
static uint64_t get_volume_size(const uint8_t *footer)
{
    uint64_t sectors =
        (uint64_t)dc_be16(footer + CYLINDERS_AT) * footer[HEADS_AT] * footer[SECTORS_AT];
    const uint8_t *creator = footer + CREATOR_AT;
    bool by_geometry = memcmp(creator, "vpc ", 4) == 0 || memcmp(creator, "qemu", 4) == 0;

    return by_geometry && sectors != GEOMETRY_MAX
               ? sectors * SECTOR
               : dc_align_down(dc_be64(footer + SIZE_AT), SECTOR);
}

bool dc_vhd_is_footer(const void *tail, uint64_t before, uint64_t *ret_padding)
{
    const uint8_t *t = tail;
    const uint64_t size = dc_be64(t + SIZE_AT);

    if (memcmp(t, "conectix", 8) != 0 || dc_be32(t + TYPE_AT) != TYPE_FIXED || size > before ||
        before - size > PADDING_MAX || get_volume_size(t) > before ||
        !has_valid_checksum(t, FOOTER_BYTES, SUM_AT))
        return false;
    *ret_padding = size < before ? before - get_volume_size(t) : 0;
    return true;
}

static void describe_image(const struct vhd *v, struct dc_image_info *ret)
{
    *ret = (struct dc_image_info){.version = 1, .cluster_bytes = v->block_bytes};
    (void)snprintf(ret->variant, sizeof ret->variant, "%s",
                   v->type == TYPE_FIXED        ? "fixed"
                   : v->type == TYPE_DYNAMIC    ? "dynamic"
                   : v->type == TYPE_DIFFERENCE ? "differencing"
                                                : "");
}

static int check_footer(const uint8_t *footer, const struct vhd *v, struct dc_err *err)
{
    if (!has_valid_checksum(footer, FOOTER_BYTES, SUM_AT))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the checksum of the VHD footer is wrong; fetch the image again");
    if (v->type == TYPE_DIFFERENCE)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VHD image depends on a parent image (it is a differencing image); "
                       "merge the two, for example with Merge-VHD");
    if (v->type != TYPE_DYNAMIC)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD footer at the start of the file specifies type %" PRIu32
                       "; expected a dynamic image (3)",
                       v->type);
    if (v->virtual_bytes > DISK_MAX_BYTES)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD image specifies a size of %" PRIu64
                       " bytes; the format's limit is 2040 GiB",
                       v->virtual_bytes);
    return 0;
}

static int parse_header(const uint8_t *header, struct vhd *v, struct dc_err *err)
{
    if (memcmp(header, "cxsparse", 8) != 0 ||
        !has_valid_checksum(header, HEADER_BYTES, HEADER_SUM_AT))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the header of the dynamic VHD image is damaged; fetch the image again");
    v->table_off = dc_be64(header + TABLE_AT);
    v->entries = dc_be32(header + ENTRIES_AT);
    v->block_bytes = dc_be32(header + BLOCK_AT);
    if (v->block_bytes < BLOCK_MIN || v->block_bytes > BLOCK_MAX ||
        (v->block_bytes & (v->block_bytes - 1)) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD header specifies blocks of %" PRIu32
                       " bytes; expected a power of two from 4 KiB to 1 GiB",
                       v->block_bytes);
    /*
     * The bitmap has one bit per sector and is padded to whole sectors (VHD spec, "Block
     * Allocation Table and Data Blocks").
     */
    v->bitmap_bytes = (uint32_t)dc_align_up(v->block_bytes / SECTOR / 8, SECTOR);
    return 0;
}

static int check_table(const struct vhd *v, uint64_t file_bytes, struct dc_err *err)
{
    uint64_t end = 0;

    if (v->virtual_bytes > v->entries * v->block_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD image is inconsistent: it specifies %" PRIu64
                       " bytes in %" PRIu64 " blocks of %" PRIu32,
                       v->virtual_bytes, v->entries, v->block_bytes);
    if (v->table_off < v->header_off + HEADER_BYTES ||
        !dc_add(v->table_off, 4 * v->entries, &end))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the block table of the VHD image is at %" PRIu64
                       "; expected an offset after the header",
                       v->table_off);
    if (v->virtual_bytes > 0 && end > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the block table of the VHD image ends at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       end, file_bytes);
    return 0;
}

static void make_head(const struct vhd *v, struct dc_image_head *ret)
{
    *ret = (struct dc_image_head){.virtual_bytes = v->virtual_bytes, .exclusive = true};
    ret->table_covers =
        v->type == TYPE_FIXED ? FIXED_COVERS : (uint64_t)v->block_bytes * TABLE_COVERS;
    memcpy(ret->format_data, v, sizeof *v);
}

static int vhd_parse(const void *head, size_t len, uint64_t file_bytes,
                     struct dc_image_head *ret, struct dc_image_info *ret_info,
                     struct dc_err *err)
{
    const uint8_t *footer = head;

    if (len < FOOTER_BYTES)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD footer ends after %zu bytes; fetch the image again", len);
    struct vhd v = {.type = dc_be32(footer + TYPE_AT),
                    .virtual_bytes = get_volume_size(footer),
                    .header_off = dc_be64(footer + HEADER_AT)};
    describe_image(&v, ret_info);
    make_head(&v, ret);
    if (check_footer(footer, &v, err) != 0)
        return -1;
    if (v.header_off >= FOOTER_BYTES && v.header_off <= len &&
        len - v.header_off < HEADER_BYTES && len < DC_IMAGE_HEAD_BYTES)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHD image ends after %zu bytes, inside its header; fetch the image "
                       "again",
                       len);
    if (v.header_off < FOOTER_BYTES || v.header_off > len || len - v.header_off < HEADER_BYTES)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the header of the dynamic VHD image is at %" PRIu64
                       "; expected it after the first footer",
                       v.header_off);
    if (parse_header(footer + v.header_off, &v, err) != 0)
        return -1;
    describe_image(&v, ret_info);
    make_head(&v, ret);
    return check_table(&v, file_bytes, err);
}

/*
 * Returns true if the file size suggests a VHD footer. Raw images are usually a multiple of 4
 * KiB, which a 512-byte footer breaks. Disks of whole cylinders have a multiple of 17, 31 or 63
 * sectors (VHD spec, "CHS Calculation").
 */
static bool vhd_may_have_footer(uint64_t file_bytes, bool sure)
{
    uint64_t sectors = file_bytes / SECTOR - 1;

    if (file_bytes % SECTOR != 0 || file_bytes <= FOOTER_BYTES)
        return false;
    return sure || file_bytes % 4096 != 0 || sectors % 17 == 0 || sectors % 31 == 0 ||
           sectors % 63 == 0;
}

/* Parses the end of the file. With a valid footer it is a fixed VHD, and otherwise raw. */
static int vhd_parse_more(const void *tail, size_t len, uint64_t file_bytes,
                          struct dc_image_head *h, struct dc_image_info *info,
                          struct dc_err *err)
{
    const struct dc_image_format *format = h->format;
    struct vhd v = {.type = TYPE_FIXED};
    uint64_t padding = 0;

    *h = (struct dc_image_head){0};
    if (len < FOOTER_BYTES)
        return 0;
    if (!dc_vhd_is_footer(tail, file_bytes - FOOTER_BYTES, &padding))
        return dc_trailer_check(tail, file_bytes, err);
    v.virtual_bytes = get_volume_size(tail);
    describe_image(&v, info);
    make_head(&v, h);
    h->format = format;
    return 0;
}

/*
 * Decodes a block table entry. Like QEMU, ignores the block's sector bitmap, because writers
 * fill new blocks with zeros.
 */
static int read_entry(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                      uint64_t len, struct image_extent *ret, struct dc_err *err)
{
    const struct vhd *v = (const void *)load->build.map->head.format_data;
    uint64_t file_bytes = load->build.map->file_bytes;
    uint32_t sector = dc_be32(entry);
    uint64_t begin = (uint64_t)sector * SECTOR, host = begin + v->bitmap_bytes;

    if (sector == ENTRY_NONE)
        return 0;
    if (begin < v->header_off + HEADER_BYTES ||
        (begin < v->table_off + 4 * v->entries && host + len > v->table_off))
        return dc_fail(err, DC_CORRUPT, 0,
                       "block %" PRIu64 " of the VHD image is at %" PRIu64
                       ", which is in its header or table",
                       n, host);
    if (host > file_bytes || len > file_bytes - host)
        return dc_fail(err, DC_CORRUPT, 0,
                       "block %" PRIu64 " of the VHD image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       n, host, file_bytes);
    ret->kind = DC_IMAGE_DATA;
    ret->host = host;
    return 0;
}

static int vhd_walk(struct dc_image_load *load, struct dc_err *err)
{
    const struct vhd *v = (const void *)load->build.map->head.format_data;
    const struct image_flat_table flat = {.what = "the block table of the VHD image",
                                          .off = v->table_off,
                                          .entry_bytes = 4,
                                          .block_bytes = v->block_bytes,
                                          .entry = read_entry};

    if (v->type != TYPE_FIXED)
        return image_load_walk_flat_table(load, &flat, err);
    struct image_extent all = {
        .kind = DC_IMAGE_DATA, .host = load->guest, .len = image_load_region_remaining(load)};
    return image_load_add(load, &all, err);
}

const struct dc_image_format dc_image_vhd = {
    .name = "vhd",
    .parse = vhd_parse,
    .parse_more = vhd_parse_more,
    .may_have_footer = vhd_may_have_footer,
    .walk = vhd_walk,
};
