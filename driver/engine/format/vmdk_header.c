// SPDX-License-Identifier: Apache-2.0
/* format/vmdk_header.c - parses and validates VMDK headers, table entries and markers. */
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "format/vmdk.h"
#include "format/vmdk_descriptor.h"

/* Offsets of the packed little-endian header fields (VMDK spec, "Hosted Sparse Extents"). */
enum {
    AT_VERSION = 4,
    AT_FLAGS = 8,
    AT_CAPACITY = 12,
    AT_GRAIN = 20,
    AT_DESCRIPTOR = 28,
    AT_DESCRIPTOR_SIZE = 36,
    AT_TABLE_ENTRIES = 44,
    AT_DIR = 56,
    AT_DATA = 64,
    AT_LINE_ENDS = 73,
    AT_COMPRESSION = 77,
    HEADER_BYTES = 79,
};

enum {
    FLAG_LINE_ENDS = 1 << 0,
    FLAG_COMPRESSED = 1 << 16,
    FLAG_MARKERS = 1 << 17,
};
/* Readers must understand every flag in the upper 16 bits. Only the two above are known. */
#define UNKNOWN_FLAGS 0xfffc0000u

enum {
    VERSION_MAX = 3,
    /* The largest table that known writers produce, and QEMU's limit. */
    TABLE_ENTRIES_MAX = 512,
    ZERO_GRAIN = 1, /* This table entry means zeros, since no grain can be at sector 1. */
};
#define GRAIN_MAX  (2 * DC_MIB)          /* Grains are usually 64 KiB. */
#define TABLES_MAX (32ull * 1024 * 1024) /* QEMU's limit. A 1 TiB disk has 32768 tables. */

#define CONVERT_IT "convert it with: qemu-img convert -O qcow2"

/* --- Header --- */

/*
 * Reads a sector count and converts it to bytes. On overflow, returns a value larger than any
 * file.
 */
static uint64_t load_sectors(const uint8_t *at)
{
    uint64_t bytes = UINT64_MAX - 1;

    (void)dc_mul(dc_le64(at), DC_VMDK_SECTOR, &bytes);
    return bytes;
}

static void parse_sparse_header(const uint8_t *head, struct dc_vmdk_header *h)
{
    uint64_t dir = dc_le64(head + AT_DIR);

    h->kind = DC_VMDK_SPARSE;
    h->version = dc_le32(head + AT_VERSION);
    h->flags = dc_le32(head + AT_FLAGS);
    h->virtual_bytes = load_sectors(head + AT_CAPACITY);
    h->grain_bytes = load_sectors(head + AT_GRAIN);
    h->table_entries = dc_le32(head + AT_TABLE_ENTRIES);
    h->dir_off = dir == UINT64_MAX ? DC_VMDK_DIR_IN_END : load_sectors(head + AT_DIR);
    h->data_off = load_sectors(head + AT_DATA);
    h->compression = dc_le16(head + AT_COMPRESSION);
    h->line_ends = memcmp(head + AT_LINE_ENDS, "\n \r\n", 4) == 0;
}

/* Parses the part of the embedded descriptor that lies within `head`. */
static void parse_embedded_descriptor(const uint8_t *head, size_t len, struct dc_vmdk_header *h)
{
    uint64_t off = load_sectors(head + AT_DESCRIPTOR), end;
    uint64_t bytes = load_sectors(head + AT_DESCRIPTOR_SIZE);

    h->head_end = DC_VMDK_SECTOR;
    if (off == 0)
        return;
    if (!dc_add(off, bytes, &end) || off >= len) {
        h->has_descriptor = true; /* The descriptor is out of reach, so trust the header. */
        return;
    }
    h->head_end = DC_MAX(h->head_end, end);
    dc_vmdk_descriptor_parse(head + off, (size_t)(DC_MIN(end, len) - off), h);
}

int dc_vmdk_parse(const void *head_bytes, size_t len, struct dc_vmdk_header *ret,
                  struct dc_err *err)
{
    const uint8_t *head = head_bytes;
    struct dc_vmdk_header h = {0};

    if (len >= 4 && memcmp(head, "COWD", 4) == 0) {
        h.kind = DC_VMDK_COWD;
    } else if (len >= 8 && dc_le64(head) == 0xcafebabe) {
        h.kind = DC_VMDK_SESPARSE;
    } else if ((len >= 1 && head[0] == '#') || dc_vmdk_is_descriptor(head, len)) {
        h.kind = DC_VMDK_DESCRIPTOR;
        dc_vmdk_descriptor_parse(head, len, &h);
    } else if (len < 4 || memcmp(head, "KDMV", 4) != 0) {
        return dc_fail(err, DC_CORRUPT, 0, "no VMDK header: the magic is missing");
    } else if (len < HEADER_BYTES) {
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK header ends after %zu bytes; fetch the image again", len);
    } else {
        parse_sparse_header(head, &h);
        parse_embedded_descriptor(head, len, &h);
    }
    *ret = h;
    return 0;
}

static int check_kind(const struct dc_vmdk_header *h, struct dc_err *err)
{
    if (h->kind == DC_VMDK_COWD || h->kind == DC_VMDK_SESPARSE)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the file is part of an ESXi VMDK image (%s); export the VM as OVF, or convert its "
            "descriptor (the small .vmdk next to it) with: qemu-img convert -O qcow2",
            h->kind == DC_VMDK_COWD ? "COWD, vmfsSparse" : "seSparse");
    if (h->kind == DC_VMDK_SPARSE && h->version > VERSION_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has version %" PRIu32
                       "; only versions up to %d are supported; " CONVERT_IT,
                       h->version, VERSION_MAX);
    if ((h->flags & FLAG_LINE_ENDS) && !h->line_ends)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK image was transferred as text, which changed its line "
                       "endings; fetch it again in binary mode");
    return dc_vmdk_descriptor_check(h, err);
}

static int check_compression(const struct dc_vmdk_header *h, struct dc_err *err)
{
    bool flag = h->flags & FLAG_COMPRESSED;

    if ((h->flags & UNKNOWN_FLAGS) != 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image needs a feature that this version does not support "
                       "(flags 0x%" PRIx32 "); " CONVERT_IT,
                       h->flags & UNKNOWN_FLAGS);
    if (h->compression > 1)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image is compressed by method %u; only deflate (1) is "
                       "supported; " CONVERT_IT,
                       h->compression);
    if (flag != dc_vmdk_is_compressed(h))
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the VMDK header specifies compression method %u, which contradicts its flags",
            h->compression);
    if (flag && !(h->flags & FLAG_MARKERS))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image is compressed without markers; " CONVERT_IT);
    return 0;
}

static int check_sizes(const struct dc_vmdk_header *h, struct dc_err *err)
{
    if (h->virtual_bytes > INT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK header specifies a disk size of 2^63 bytes or more");
    if (h->grain_bytes == 0 || (h->grain_bytes & (h->grain_bytes - 1)) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK header specifies grains of %" PRIu64
                       " bytes; expected a power of two",
                       h->grain_bytes);
    if (h->grain_bytes > GRAIN_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has grains of %" PRIu64
                       " bytes; the limit is %llu; " CONVERT_IT,
                       h->grain_bytes, GRAIN_MAX);
    if (h->table_entries == 0 || h->table_entries > TABLE_ENTRIES_MAX ||
        (h->table_entries & (h->table_entries - 1)) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK header specifies grain tables of %" PRIu32
                       " entries; expected a power of two, %d at most",
                       h->table_entries, TABLE_ENTRIES_MAX);
    if (dc_vmdk_count_tables(h) > TABLES_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has %" PRIu64
                       " grain tables; the limit is %llu; convert it with larger grains: "
                       "qemu-img convert -O vmdk",
                       dc_vmdk_count_tables(h), TABLES_MAX);
    return 0;
}

uint64_t dc_vmdk_count_tables(const struct dc_vmdk_header *h)
{
    uint64_t covers = dc_vmdk_table_covers(h);

    return h->virtual_bytes / covers + (h->virtual_bytes % covers != 0);
}

static int check_header_offsets(const struct dc_vmdk_header *h, uint64_t file_bytes,
                                struct dc_err *err)
{
    uint64_t end = 0;

    if (h->data_off > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the grains of the VMDK image begin at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       h->data_off, file_bytes);
    if (h->dir_off == DC_VMDK_DIR_IN_END || h->virtual_bytes == 0)
        return 0;
    if (h->dir_off < h->head_end)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the grain directory of the VMDK image is at %" PRIu64
                       ", inside its header",
                       h->dir_off);
    if (!dc_add(h->dir_off, 4 * dc_vmdk_count_tables(h), &end) || end > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the grain directory of the VMDK image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       h->dir_off, file_bytes);
    return 0;
}

int dc_vmdk_check(const struct dc_vmdk_header *h, uint64_t file_bytes, struct dc_err *err)
{
    if (check_kind(h, err) != 0 || check_compression(h, err) != 0 || check_sizes(h, err) != 0)
        return -1;
    return check_header_offsets(h, file_bytes, err);
}

int dc_vmdk_extent_parse(const void *head, size_t len, uint64_t file_bytes, uint64_t bytes,
                         struct dc_vmdk_header *ret, struct dc_err *err)
{
    struct dc_vmdk_header h;

    if (len < 4 || memcmp(head, "KDMV", 4) != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "it has no sparse extent header; fetch the file again");
    /* Ignore any embedded descriptor. The one that lists this extent applies. */
    if (dc_vmdk_parse(head, DC_MIN(len, (size_t)DC_VMDK_SECTOR), &h, err) != 0)
        return -1;
    h.has_descriptor = true;
    if (dc_vmdk_check(&h, file_bytes, err) != 0)
        return -1;
    if (dc_vmdk_is_compressed(&h))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "it is stream-optimised; if it is the only extent, use this file "
                       "directly, or else " CONVERT_IT);
    /* VirtualBox rounds the size in the header up to a grain. */
    if (h.virtual_bytes == 0 ||
        (bytes > 0 && (h.virtual_bytes < bytes || h.virtual_bytes - bytes >= h.grain_bytes)))
        return dc_fail(err, DC_CORRUPT, 0,
                       "it contains %" PRIu64
                       " bytes of the disk, but the descriptor specifies %" PRIu64
                       "; check that both belong to the same image",
                       h.virtual_bytes, bytes);
    if (h.dir_off == DC_VMDK_DIR_IN_END)
        return dc_fail(err, DC_CORRUPT, 0, "its header specifies no grain directory");
    if (bytes > 0)
        h.virtual_bytes = bytes;
    *ret = h;
    return 0;
}

int dc_vmdk_parse_footer(const void *end_bytes, struct dc_vmdk_header *h, uint64_t file_bytes,
                         struct dc_err *err)
{
    const uint8_t *end = end_bytes, *footer = end + DC_VMDK_SECTOR;
    struct dc_vmdk_marker mark = {0}, last = {0};
    struct dc_vmdk_header f = *h;
    struct dc_err ignored = {0};

    if (dc_vmdk_marker(h, end, 0, &mark, &ignored) != 0 || mark.kind != DC_VMDK_MARK_FOOTER ||
        memcmp(footer, "KDMV", 4) != 0 ||
        dc_vmdk_marker(h, footer + DC_VMDK_SECTOR, 0, &last, &ignored) != 0 ||
        last.kind != DC_VMDK_MARK_END)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK image has no footer at its end to locate its grain directory; "
                       "fetch the image again");
    parse_sparse_header(footer, &f);
    if (f.virtual_bytes != h->virtual_bytes || f.grain_bytes != h->grain_bytes ||
        f.table_entries != h->table_entries || f.compression != h->compression)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the header and the footer of the VMDK image contradict each other");
    if (f.dir_off == DC_VMDK_DIR_IN_END)
        return dc_fail(err, DC_CORRUPT, 0,
                       "neither the header nor the footer of the VMDK image specifies its "
                       "grain directory");
    if (dc_vmdk_check(&f, file_bytes, err) != 0)
        return -1;
    *h = f;
    return 0;
}

/* --- Tables --- */

static int check_file_range(const struct dc_vmdk_header *h, uint64_t file_bytes,
                            const char *what, uint64_t which, uint64_t off, uint64_t len,
                            struct dc_err *err)
{
    if (off < h->head_end)
        return dc_fail(err, DC_CORRUPT, 0,
                       "%s %" PRIu64 " of the VMDK image is at %" PRIu64 ", inside its header",
                       what, which, off);
    if (off >= file_bytes || len > file_bytes - off)
        return dc_fail(err, DC_CORRUPT, 0,
                       "%s %" PRIu64 " of the VMDK image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       what, which, off, file_bytes);
    return 0;
}

int dc_vmdk_locate_table(const struct dc_vmdk_header *h, uint64_t file_bytes,
                         const uint8_t entry[4], uint64_t index, uint64_t *ret_off,
                         struct dc_err *err)
{
    uint64_t off = (uint64_t)dc_le32(entry) * DC_VMDK_SECTOR;

    if (off != 0 && check_file_range(h, file_bytes, "grain table", index, off,
                                     4ull * h->table_entries, err) != 0)
        return -1;
    *ret_off = off;
    return 0;
}

int dc_vmdk_locate_grain(const struct dc_vmdk_header *h, uint64_t file_bytes,
                         const uint8_t entry[4], uint64_t guest, uint64_t *ret_off,
                         struct dc_err *err)
{
    uint64_t sector = dc_le32(entry), left = h->virtual_bytes - guest;
    /* The part of the last grain beyond the disk's end need not be stored. */
    uint64_t len =
        dc_vmdk_is_compressed(h) ? DC_VMDK_MARKER_BYTES : DC_MIN(left, h->grain_bytes);

    *ret_off = 0;
    if (sector <= ZERO_GRAIN)
        return 0;
    if (check_file_range(h, file_bytes, "grain", guest / h->grain_bytes,
                         sector * DC_VMDK_SECTOR, len, err) != 0)
        return -1;
    *ret_off = sector * DC_VMDK_SECTOR;
    return 0;
}

/* --- Markers --- */

/* Returns the default payload size for a marker. Xen Orchestra omits the size. */
static uint64_t get_default_marker_size(const struct dc_vmdk_header *h, uint32_t type)
{
    if (type == DC_VMDK_MARK_TABLE)
        return dc_align_up(4ull * h->table_entries, DC_VMDK_SECTOR);
    if (type == DC_VMDK_MARK_DIR)
        return dc_align_up(4 * dc_vmdk_count_tables(h), DC_VMDK_SECTOR);
    return type == DC_VMDK_MARK_FOOTER ? DC_VMDK_SECTOR : 0;
}

int dc_vmdk_marker(const struct dc_vmdk_header *h, const uint8_t bytes[DC_VMDK_MARKER_BYTES],
                   uint64_t at, struct dc_vmdk_marker *ret, struct dc_err *err)
{
    uint64_t value = load_sectors(bytes);
    uint32_t size = dc_le32(bytes + 8), type = dc_le32(bytes + 12);

    if (size == 0 && type == DC_VMDK_MARK_PROGRESS) {
        *ret = (struct dc_vmdk_marker){.kind = type};
        return 0;
    }
    if (size == 0) {
        if (type > DC_VMDK_MARK_FOOTER || value > TABLES_MAX * 4 + DC_VMDK_SECTOR)
            return dc_fail(err, DC_CORRUPT, 0,
                           "the VMDK image has an unknown marker at %" PRIu64 " (type %" PRIu32
                           ")",
                           at, type);
        *ret = (struct dc_vmdk_marker){
            .kind = type, .bytes = value > 0 ? value : get_default_marker_size(h, type)};
        return 0;
    }
    if (value >= h->virtual_bytes || value % h->grain_bytes != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK image has a grain at %" PRIu64 " for disk offset %" PRIu64
                       ", which is not the start of a grain",
                       at, value);
    if (size > 2 * h->grain_bytes - DC_VMDK_GRAIN_HEAD)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK image has a compressed grain of %" PRIu32 " bytes at %" PRIu64
                       "; its uncompressed size is %" PRIu64,
                       size, at, h->grain_bytes);
    *ret = (struct dc_vmdk_marker){.kind = DC_VMDK_MARK_GRAIN, .guest = value, .bytes = size};
    return 0;
}
