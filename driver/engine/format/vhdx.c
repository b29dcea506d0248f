// SPDX-License-Identifier: Apache-2.0
/* format/vhdx.c - parses Hyper-V's VHDX images and implements `dc_image_format` for them. */
#include "format/vhdx.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/crc.h"
#include "base/num.h"
#include "format/image_load.h"

/* --- Headers, regions and metadata --- */

/* Layout of the first MiB (MS-VHDX, "Header Section"). */
enum {
    HEADER_1 = 64 * 1024,
    HEADER_2 = 128 * 1024,
    HEADER_BYTES = 4096,
    REGIONS_1 = 192 * 1024,
    REGIONS_2 = 256 * 1024,
    TABLE_BYTES = 64 * 1024, /* Size of a region table or metadata table. */
    CHECKSUM_AT = 4,
};

enum { ENTRY_BYTES = 32, ENTRIES_MAX = 2047, GUID = 16 };

#define VIRTUAL_MAX (64 * 1024 * DC_GIB)
#define BLOCK_MAX   (256 * DC_MIB)
/*
 * The BAT has one sector bitmap entry after the blocks for this many sectors (MS-VHDX, "BAT").
 */
#define CHUNK_SECTORS (1ull << 23)

#define CONVERT "convert it with: qemu-img convert -O qcow2"

/* --- Checksums --- */

/* Verifies a structure's CRC-32C, computed with the checksum field set to zero. */
static bool has_valid_checksum(const uint8_t *p, size_t len)
{
    static const uint8_t zeros[4];
    struct dc_crc c;

    (void)dc_crc_init(&c, "crc32c");
    const uint64_t head =
        dc_crc_add(&c, dc_crc_add(&c, 0, p, CHECKSUM_AT), zeros, sizeof zeros);
    return dc_crc_add(&c, head, p + CHECKSUM_AT + 4, len - CHECKSUM_AT - 4) ==
           dc_le32(p + CHECKSUM_AT);
}

/* --- Headers --- */

static bool header_is_valid(const uint8_t *h)
{
    return memcmp(h, "head", 4) == 0 && has_valid_checksum(h, HEADER_BYTES);
}

/* Returns the valid header with the higher sequence number, or NULL (MS-VHDX, "Headers"). */
static const uint8_t *find_current_header(const uint8_t *front)
{
    const uint8_t *one = front + HEADER_1, *two = front + HEADER_2;

    if (!header_is_valid(two))
        return header_is_valid(one) ? one : NULL;
    return header_is_valid(one) && dc_le64(one + 8) >= dc_le64(two + 8) ? one : two;
}

static int parse_header(const uint8_t *h, struct dc_vhdx *v, struct dc_err *err)
{
    if (!h)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image has no valid header: neither checksum matches; fetch "
                       "the image again");
    if (dc_le16(h + 66) != 1)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VHDX image has version %u; only version 1 is supported; " CONVERT,
                       dc_le16(h + 66));
    memcpy(v->log_guid, h + 48, GUID);
    v->log = (struct dc_vhdx_region){.off = dc_le64(h + 72), .bytes = dc_le32(h + 68)};
    return 0;
}

/* --- The log --- */

/* Largest log that is searched. Hyper-V and QEMU create 1 MiB. */
#define LOG_MAX_BYTES (4 * DC_MIB)

static int refuse_log(struct dc_err *err)
{
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the VHDX image was not closed cleanly: its log has changes that are not in "
                   "its tables yet; apply them with: qemu-img check -r all");
}

/*
 * Entries start at sector boundaries (MS-VHDX, "Log Entry"). A torn entry also counts as a
 * pending change.
 */
int dc_vhdx_check_log(const void *log, size_t len, const struct dc_vhdx *v, struct dc_err *err)
{
    enum { SECTOR = 4096, GUID_AT = 32 };

    if (len < v->log.bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image ends inside its log; fetch the image again");
    for (size_t at = 0; at + SECTOR <= len; at += SECTOR) {
        const uint8_t *entry = (const uint8_t *)log + at;

        if (memcmp(entry, "loge", 4) == 0 && memcmp(entry + GUID_AT, v->log_guid, GUID) == 0)
            return refuse_log(err);
    }
    return 0;
}

/* --- Regions --- */

static bool table_is_valid(const uint8_t *t)
{
    return memcmp(t, "regi", 4) == 0 && has_valid_checksum(t, TABLE_BYTES) &&
           dc_le32(t + 8) <= ENTRIES_MAX;
}

static int parse_region(const uint8_t *e, struct dc_vhdx *v, struct dc_err *err)
{
    /* Region GUIDs in on-disk byte order (MS-VHDX, "Region Table Entry"). */
    static const char bat[] =
        "\x66\x77\xc2\x2d\x23\xf6\x00\x42\x9d\x64\x11\x5e\x9b\xfd\x4a\x08";
    static const char metadata[] =
        "\x06\xa2\x7c\x8b\x90\x47\x9a\x4b\xb8\xfe\x57\x5f\x05\x0f\x88\x6e";
    const struct dc_vhdx_region r = {.off = dc_le64(e + GUID), .bytes = dc_le32(e + GUID + 8)};
    struct dc_vhdx_region *to = memcmp(e, bat, GUID) == 0        ? &v->bat
                                : memcmp(e, metadata, GUID) == 0 ? &v->metadata
                                                                 : NULL;

    if (!to && (dc_le32(e + GUID + 12) & 1))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the VHDX image needs a region that this version does not support; " CONVERT);
    if (to && to->bytes > 0)
        return dc_fail(err, DC_CORRUPT, 0, "the VHDX image lists a region twice");
    if (to)
        *to = r;
    return 0;
}

int dc_vhdx_parse_headers(const void *front_bytes, size_t len, struct dc_vhdx *ret,
                          struct dc_err *err)
{
    const uint8_t *front = front_bytes;
    struct dc_vhdx v = {0};

    if (len < 8 || memcmp(front, "vhdxfile", 8) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "no VHDX header: the magic is missing");
    if (len < DC_VHDX_FRONT_BYTES)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the VHDX image ends after %zu bytes, inside its header; fetch the image "
            "again",
            len);
    if (parse_header(find_current_header(front), &v, err) != 0)
        return -1;
    const uint8_t *table = front + REGIONS_1;
    if (!table_is_valid(table))
        table = front + REGIONS_2;
    if (!table_is_valid(table))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image has no valid region table: neither checksum matches; "
                       "fetch the image again");
    for (uint32_t i = 0; i < dc_le32(table + 8); i++) {
        if (parse_region(table + 16 + i * ENTRY_BYTES, &v, err) != 0)
            return -1;
    }
    *ret = v;
    return 0;
}

/* --- Metadata --- */

enum metadata_item {
    PARAMETERS,
    DISK_SIZE,
    LOGICAL_SECTOR,
    ITEMS_NEEDED,
    OTHER = ITEMS_NEEDED
};

/* See MS-VHDX, "Known Metadata Items". Those marked OTHER are not needed to read the disk. */
static const struct {
    const char *guid;
    enum metadata_item item;
    uint32_t bytes;
} items[] = {
    {"\x37\x67\xa1\xca\x36\xfa\x43\x4d\xb3\xb6\x33\xf0\xaa\x44\xe7\x6b", PARAMETERS, 8},
    {"\x24\x42\xa5\x2f\x1b\xcd\x76\x48\xb2\x11\x5d\xbe\xd8\x3b\xf4\xb8", DISK_SIZE, 8},
    {"\x1d\xbf\x41\x81\x6f\xa9\x09\x47\xba\x47\xf2\x33\xa8\xfa\xab\x5f", LOGICAL_SECTOR, 4},
    /* Physical sector size. */
    {"\xc7\x48\xa3\xcd\x5d\x44\x71\x44\x9c\xc9\xe9\x88\x52\x51\xc5\x56", OTHER, 0},
    /* SCSI page 83 data. */
    {"\xab\x12\xca\xbe\xe6\xb2\x23\x45\x93\xef\xc3\x09\xe0\x00\xc7\x46", OTHER, 0},
    /* Parent locator. */
    {"\x2d\x5f\xd3\xa8\x0b\xb3\x4d\x45\xab\xf7\xd3\xd8\x48\x34\xab\x0c", OTHER, 0},
};

static int parse_item(const uint8_t *region, size_t len, const uint8_t *e,
                      const uint8_t *found[ITEMS_NEEDED], struct dc_err *err)
{
    uint32_t off = dc_le32(e + GUID), flags = dc_le32(e + GUID + 8);
    size_t i = 0;

    while (i < DC_LEN(items) && memcmp(e, items[i].guid, GUID) != 0)
        i++;
    if (i == DC_LEN(items))
        return !(flags & 4) ? 0
                            : dc_fail(err, DC_UNSUPPORTED, 0,
                                      "the VHDX image needs metadata that this version does "
                                      "not support; " CONVERT);
    if (items[i].item == OTHER)
        return 0;
    if (found[items[i].item] || off < TABLE_BYTES || off > len || len - off < items[i].bytes ||
        dc_le32(e + GUID + 4) < items[i].bytes)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the VHDX image lists a metadata item twice, or at an invalid offset (%" PRIu32 ")",
            off);
    found[items[i].item] = region + off;
    return 0;
}

int dc_vhdx_parse_metadata(const void *region_bytes, size_t len, struct dc_vhdx *v,
                           struct dc_err *err)
{
    const uint8_t *region = region_bytes, *found[ITEMS_NEEDED] = {0};

    if (len < TABLE_BYTES || memcmp(region, "metadata", 8) != 0 ||
        dc_le16(region + 10) > ENTRIES_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image has no metadata at %" PRIu64 "; fetch the image again",
                       v->metadata.off);
    for (unsigned i = 0; i < dc_le16(region + 10); i++) {
        if (parse_item(region, len, region + (i + 1) * ENTRY_BYTES, found, err) != 0)
            return -1;
    }
    for (unsigned i = 0; i < ITEMS_NEEDED; i++) {
        if (!found[i])
            return dc_fail(err, DC_CORRUPT, 0, "the VHDX image does not specify its %s",
                           i == PARAMETERS  ? "block size"
                           : i == DISK_SIZE ? "disk size"
                                            : "sector size");
    }
    v->block_bytes = dc_le32(found[PARAMETERS]);
    v->fixed = found[PARAMETERS][4] & 1;
    v->has_parent = found[PARAMETERS][4] & 2;
    v->virtual_bytes = dc_le64(found[DISK_SIZE]);
    v->sector_bytes = dc_le32(found[LOGICAL_SECTOR]);
    return 0;
}

/* --- Validation --- */

static bool overlaps(const struct dc_vhdx_region *r, uint64_t off, uint64_t len)
{
    return off < r->off + r->bytes && r->off < off + len;
}

static int check_region(const struct dc_vhdx_region *r, uint64_t file_bytes, const char *what,
                        struct dc_err *err)
{
    if (r->off < DC_MIB || r->off % DC_MIB != 0 || r->off > INT64_MAX || r->bytes == 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the %s of the VHDX image is at %" PRIu64
                       "; expected a multiple of 1 MiB after the header",
                       what, r->off);
    if (r->off + r->bytes > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the %s of the VHDX image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       what, r->off, file_bytes);
    return 0;
}

int dc_vhdx_check_metadata(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_err *err)
{
    return check_region(&v->metadata, file_bytes, "metadata", err);
}

static int check_regions(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_err *err)
{
    if (dc_vhdx_check_metadata(v, file_bytes, err) != 0 ||
        check_region(&v->bat, file_bytes, "block table", err) != 0)
        return -1;
    if (overlaps(&v->bat, v->metadata.off, v->metadata.bytes))
        return dc_fail(err, DC_CORRUPT, 0, "the tables of the VHDX image overlap each other");
    return 0;
}

static int check_sizes(const struct dc_vhdx *v, struct dc_err *err)
{
    if (v->sector_bytes != 512 && v->sector_bytes != 4096)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image specifies sectors of %" PRIu32
                       " bytes; expected 512 or 4096",
                       v->sector_bytes);
    if (v->block_bytes < DC_MIB || v->block_bytes > BLOCK_MAX ||
        (v->block_bytes & (v->block_bytes - 1)) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image specifies blocks of %" PRIu32
                       " bytes; expected a power of two, 1 to 256 MiB",
                       v->block_bytes);
    if (v->virtual_bytes > VIRTUAL_MAX || v->virtual_bytes % v->sector_bytes != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image specifies a disk size of %" PRIu64
                       " bytes; expected whole sectors, 64 TiB at most",
                       v->virtual_bytes);
    return 0;
}

int dc_vhdx_check(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_err *err)
{
    uint64_t blocks;

    if (check_regions(v, file_bytes, err) != 0 || check_sizes(v, err) != 0)
        return -1;
    if (v->has_parent)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VHDX image depends on a parent image (it is a checkpoint); merge "
                       "the checkpoint in Hyper-V, or use Convert-VHD");
    blocks = dc_vhdx_count_blocks(v);
    if (blocks > 0 && dc_vhdx_entry_off(v, blocks - 1) + 8 > v->bat.bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VHDX image has a block table of %" PRIu64
                       " bytes, too small for %" PRIu64 " blocks",
                       v->bat.bytes, blocks);
    return 0;
}

/* --- Blocks --- */

uint64_t dc_vhdx_count_blocks(const struct dc_vhdx *v)
{
    return v->virtual_bytes / v->block_bytes + (v->virtual_bytes % v->block_bytes != 0);
}

uint64_t dc_vhdx_chunk_blocks(const struct dc_vhdx *v)
{
    return CHUNK_SECTORS * v->sector_bytes / v->block_bytes;
}

uint64_t dc_vhdx_entry_off(const struct dc_vhdx *v, uint64_t i)
{
    return 8 * (i + i / dc_vhdx_chunk_blocks(v));
}

int dc_vhdx_decode_bat_entry(const struct dc_vhdx *v, uint64_t file_bytes,
                             const uint8_t entry[8], uint64_t i, uint64_t *ret_off,
                             struct dc_err *err)
{
    /*
     * See MS-VHDX, "Payload Block BAT Entry States". Drafts of the format used 5 for UNMAPPED.
     */
    enum { NOT_PRESENT, UNDEFINED, ZERO, UNMAPPED, UNMAPPED_DRAFT = 5, PRESENT };
    uint64_t off = dc_align_down(dc_le64(entry), DC_MIB);
    uint64_t left = v->virtual_bytes - i * v->block_bytes, len = DC_MIN(left, v->block_bytes);
    unsigned state = entry[0] & 7;

    *ret_off = 0;
    if (state <= UNMAPPED || state == UNMAPPED_DRAFT)
        return 0;
    if (state != PRESENT)
        return dc_fail(err, DC_CORRUPT, 0,
                       "block %" PRIu64
                       " of the VHDX image is in state %u, which needs a parent",
                       i, state);
    if (off < DC_MIB || off > INT64_MAX || overlaps(&v->bat, off, len) ||
        overlaps(&v->metadata, off, len) || overlaps(&v->log, off, len))
        return dc_fail(
            err, DC_CORRUPT, 0,
            "block %" PRIu64 " of the VHDX image is at %" PRIu64 ", inside its tables", i, off);
    if (off >= file_bytes || len > file_bytes - off)
        return dc_fail(err, DC_CORRUPT, 0,
                       "block %" PRIu64 " of the VHDX image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       i, off, file_bytes);
    *ret_off = off;
    return 0;
}

/* --- The `dc_image_format` implementation --- */

enum { TABLE_COVERS = 8192 }; /* Blocks covered by 64 KiB of the table. */

_Static_assert(sizeof(struct dc_vhdx) <= DC_IMAGE_PRIVATE_BYTES, "a head has room for it");

static struct dc_vhdx *vhdx_of(struct dc_image_head *h)
{
    return (struct dc_vhdx *)(void *)h->format_data;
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

static int parse_metadata(const void *region, size_t len, uint64_t file_bytes,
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

static int request_log(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_image_head *h,
                       struct dc_err *err)
{
    if (check_region(&v->log, file_bytes, "log", err) != 0)
        return -1;
    if (overlaps(&v->log, v->metadata.off, v->metadata.bytes))
        return dc_fail(err, DC_CORRUPT, 0, "the tables of the VHDX image overlap each other");
    if (v->log.bytes > LOG_MAX_BYTES)
        return refuse_log(err);
    h->more.off = v->log.off;
    h->more.len = (uint32_t)v->log.bytes;
    return 0;
}

/* Parses the header section, the log if there is one, and the metadata, in successive calls. */
static int vhdx_parse_more(const void *bytes, size_t len, uint64_t file_bytes,
                           struct dc_image_head *h, struct dc_image_info *info,
                           struct dc_err *err)
{
    struct dc_vhdx *v = vhdx_of(h);

    h->more.len = 0;
    if (h->more.off == 0) {
        if (dc_vhdx_parse_headers(bytes, len, v, err) != 0 ||
            dc_vhdx_check_metadata(v, file_bytes, err) != 0)
            return -1;
        if (!dc_all_zero(v->log_guid, GUID))
            return request_log(v, file_bytes, h, err);
    } else if (h->more.off == v->metadata.off) {
        return parse_metadata(bytes, len, file_bytes, h, info, err);
    } else if (dc_vhdx_check_log(bytes, len, v, err) != 0) {
        return -1;
    }
    h->more.off = v->metadata.off;
    h->more.len = (uint32_t)DC_MIN(v->metadata.bytes, (uint64_t)DC_VHDX_METADATA_BYTES);
    return 0;
}

static int add_block_entry(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                           uint64_t len, struct image_extent *ret, struct dc_err *err)
{
    uint64_t host = 0;

    (void)len;
    if (dc_vhdx_decode_bat_entry(vhdx_of(&load->build.map->head), load->build.map->file_bytes,
                                 entry, n, &host, err) != 0)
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
    const struct image_flat_table flat = {.what = "the block table",
                                          .off = v->bat.off,
                                          .entry_bytes = 8,
                                          .block_bytes = v->block_bytes,
                                          .chunk_entries = dc_vhdx_chunk_blocks(v),
                                          .entry = add_block_entry};

    return image_load_walk_flat_table(load, &flat, err);
}

const struct dc_image_format dc_image_vhdx = {
    .name = "vhdx",
    .parse = vhdx_parse,
    .parse_more = vhdx_parse_more,
    .walk = vhdx_walk,
};
