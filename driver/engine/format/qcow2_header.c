// SPDX-License-Identifier: Apache-2.0
/* format/qcow2_header.c - parses and validates the qcow2 header and table entries. No I/O. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "format/qcow2.h"

/* --- Table entries --- */

/*
 * Entry bits (qcow2 spec, "L1 table entry", "L2 table entry" and "Standard Cluster
 * Descriptor").
 */
#define COPIED       (1ull << 63) /* Concerns refcounts, so readers ignore it. */
#define PACKED       (1ull << 62)
#define L1_RESERVED  0x7f000000000001ffull
#define STD_RESERVED 0x3f000000000001feull
#define ZERO         1ull

int qcow2_l1_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t index, uint64_t *ret_off, struct dc_err *err)
{
    uint64_t raw = dc_be64(entry), off = raw & QCOW2_OFFSET_BITS, cluster = qcow2_cluster(h);

    if (raw & L1_RESERVED)
        return dc_fail(err, DC_CORRUPT, 0,
                       "entry %" PRIu64 " of the L1 table has reserved bits (0x%" PRIx64 ")",
                       index, raw);
    if (off % cluster != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "L2 table %" PRIu64 " is at %" PRIu64 "; expected a multiple of the "
                       "cluster size",
                       index, off);
    if (off != 0 && (off >= file_bytes || cluster > file_bytes - off))
        return dc_fail(err, DC_CORRUPT, 0,
                       "L2 table %" PRIu64 " is at %" PRIu64 ", but the file ends at %" PRIu64
                       "; fetch the image again",
                       index, off, file_bytes);

    uint64_t l1_end = h->l1_off + 8ull * h->l1_entries;
    if (off != 0 && off < l1_end && off + cluster > h->l1_off)
        return dc_fail(err, DC_CORRUPT, 0,
                       "L2 table %" PRIu64 " at %" PRIu64 " overlaps the L1 table", index, off);
    *ret_off = off;
    return 0;
}

static int fail_outside_file(uint64_t guest, uint64_t host, uint64_t file_bytes,
                             struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0,
                   "the cluster for volume offset %" PRIu64 " is at %" PRIu64
                   ", but the file ends at %" PRIu64 "; fetch the image again",
                   guest, host, file_bytes);
}

static int fail_reserved_bits(uint64_t guest, uint64_t raw, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0,
                   "the L2 entry for volume offset %" PRIu64 " has reserved bits (0x%" PRIx64
                   ")",
                   guest, raw);
}

/*
 * Decodes a "Compressed Clusters Descriptor" (qcow2 spec). Its size is in whole sectors, so it
 * may extend past the end of the file.
 */
static int decode_compressed_entry(const struct dc_qcow2_header *h, uint64_t file_bytes,
                                   uint64_t raw, uint64_t guest, struct qcow2_cluster *ret,
                                   struct dc_err *err)
{
    unsigned x = 62 - (h->cluster_bits - 8);
    uint64_t host = raw & ((1ull << x) - 1), sectors = ((raw & ~(COPIED | PACKED)) >> x) + 1;

    if (host >> 56 != 0)
        return fail_reserved_bits(guest, raw, err);
    if (host >= file_bytes)
        return fail_outside_file(guest, host, file_bytes, err);
    uint64_t bytes = sectors * 512 - host % 512, left = file_bytes - host;
    *ret = (struct qcow2_cluster){
        .kind = DC_IMAGE_COMPRESSED, .host = host, .bytes = (uint32_t)DC_MIN(bytes, left)};
    return 0;
}

/* Extracts the bitmap of allocated subclusters (qcow2 spec, "Extended L2 Entries"). */
static int read_subclusters(uint64_t bitmap, uint64_t guest, uint32_t *ret, struct dc_err *err)
{
    uint32_t allocated = (uint32_t)bitmap, zeros = (uint32_t)(bitmap >> 32);

    if (allocated & zeros)
        return dc_fail(err, DC_CORRUPT, 0,
                       "subclusters for volume offset %" PRIu64
                       " are marked as both data and zeros (0x%" PRIx64 ")",
                       guest, bitmap);
    *ret = allocated;
    return 0;
}

/*
 * Checks that the used part of a cluster lies within the file. Writers need not pad the last
 * cluster.
 */
static int check_data(const struct dc_qcow2_header *h, uint64_t file_bytes, uint64_t raw,
                      uint64_t guest, const struct qcow2_cluster *c, struct dc_err *err)
{
    uint32_t cluster = qcow2_cluster(h);
    uint32_t used =
        (32 - (uint32_t)__builtin_clz(c->allocated)) * (cluster / QCOW2_SUBCLUSTERS);
    uint32_t there = qcow2_guest_bytes(h, guest), end = DC_MIN(used, there);

    if (c->host == 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the L2 entry for volume offset %" PRIu64
                       " is marked as allocated, but has no file offset (0x%" PRIx64 ")",
                       guest, raw);
    if (c->host % cluster != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the cluster for volume offset %" PRIu64 " is at %" PRIu64
                       "; expected a multiple of the cluster size",
                       guest, c->host);
    if (c->host >= file_bytes || end > file_bytes - c->host)
        return fail_outside_file(guest, c->host, file_bytes, err);
    return 0;
}

int qcow2_l2_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t guest, struct qcow2_cluster *ret, struct dc_err *err)
{
    bool extended = h->incompatible & QCOW2_EXTENDED_L2;
    uint64_t raw = dc_be64(entry), bitmap = extended ? dc_be64(entry + 8) : 0;
    struct qcow2_cluster c = {.kind = DC_IMAGE_DATA, .host = raw & QCOW2_OFFSET_BITS};

    if (raw & PACKED) {
        if (bitmap != 0)
            return fail_reserved_bits(guest, bitmap, err);
        return decode_compressed_entry(h, file_bytes, raw, guest, ret, err);
    }
    if (raw & STD_RESERVED || (raw & ZERO && (extended || h->version == 2)))
        return fail_reserved_bits(guest, raw, err);
    if (extended) {
        if (read_subclusters(bitmap, guest, &c.allocated, err) != 0)
            return -1;
    } else if (!(raw & ZERO) && raw != 0) {
        c.allocated = UINT32_MAX;
    }
    /* Ignore the offset of a cluster that is preallocated but has no data. */
    if (c.allocated == 0) {
        *ret = (struct qcow2_cluster){.kind = DC_IMAGE_ZEROS};
        return 0;
    }
    if (check_data(h, file_bytes, raw, guest, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

/* --- The header --- */

/* See "Header" and "Additional fields" in the qcow2 spec. */
enum {
    HEADER_V2 = 72,
    HEADER_V3 = 104,
    COMPRESSION_TYPE_AT = 104,
};

/* See "Header extensions" in the qcow2 spec. */
enum {
    EXT_END = 0,
    EXT_FEATURES = 0x6803f857,
    EXT_DATA_FILE = 0x44415441,
    FEATURE_ENTRY = 48,
    /* Limit on extensions examined. There are only six kinds, each used at most once. */
    EXT_MAX = 64,
};

static const struct {
    unsigned bit;
    const char *what, *hint;
} refused[] = {
    {1, "marked corrupt", "repair it with: qemu-img check -r all"},
    {2, "an image whose data is in another file",
     "merge them into one file with: qemu-img convert -O qcow2"},
};

/* Bits that are understood: dirty, corrupt, external data, compression type, extended L2. */
#define KNOWN_INCOMPATIBLE 0x1full
#define AUTOCLEAR_RAW_DATA 2ull

/* Escapes an untrusted name for messages. It need not be NUL-terminated. */
static void copy_printable(const uint8_t *from, size_t len, char ret[DC_QCOW2_NAME])
{
    char name[DC_QCOW2_NAME] = "";

    memcpy(name, from, DC_MIN(len, sizeof name - 1));
    (void)dc_escape_unprintable(name, ret, DC_QCOW2_NAME);
}

/* Looks up the name of the lowest unknown incompatible feature bit. */
static void find_feature_name(const uint8_t *table, size_t len, struct dc_qcow2_header *h)
{
    uint64_t unknown = h->incompatible & ~KNOWN_INCOMPATIBLE;

    if (unknown == 0)
        return;
    for (; len >= FEATURE_ENTRY; table += FEATURE_ENTRY, len -= FEATURE_ENTRY) {
        if (table[0] == 0 && table[1] == __builtin_ctzll(unknown)) {
            copy_printable(table + 2, FEATURE_ENTRY - 2, h->feature);
            return;
        }
    }
}

/*
 * Extracts names for error messages from the header extensions. Stops silently at malformed
 * data.
 */
static void parse_extensions(const uint8_t *head, size_t len, struct dc_qcow2_header *h)
{
    size_t at = h->header_bytes;

    for (int i = 0; i < EXT_MAX && at <= len && len - at >= 8; i++) {
        uint32_t type = dc_be32(head + at), bytes = dc_be32(head + at + 4);

        at += 8;
        if (type == EXT_END || bytes > len - at)
            return;
        if (type == EXT_FEATURES)
            find_feature_name(head + at, bytes, h);
        if (type == EXT_DATA_FILE)
            copy_printable(head + at, bytes, h->data_file);
        at += (size_t)dc_align_up(bytes, 8);
    }
}

static void parse_v3_fields(const uint8_t *head, size_t len, struct dc_qcow2_header *h)
{
    h->incompatible = dc_be64(head + 72);
    h->autoclear = dc_be64(head + 88);
    h->header_bytes = dc_be32(head + 100);
    /* A field beyond the header's length counts as 0 (qcow2 spec, "Additional fields"). */
    if (h->header_bytes > COMPRESSION_TYPE_AT && len > COMPRESSION_TYPE_AT)
        h->compression = head[COMPRESSION_TYPE_AT];
}

int dc_qcow2_parse(const void *head_bytes, size_t len, struct dc_qcow2_header *ret,
                   struct dc_err *err)
{
    const uint8_t *head = head_bytes;
    struct dc_qcow2_header h = {0};

    if (len < 8 || memcmp(head, "QFI\xfb", 4) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "no qcow2 header: the magic is missing");
    h.version = dc_be32(head + 4);
    if (len < HEADER_V2 || (h.version == 3 && len < HEADER_V3))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 header ends after %zu bytes; fetch the image again", len);
    h.backing_off = dc_be64(head + 8);
    h.backing_bytes = dc_be32(head + 16);
    h.cluster_bits = dc_be32(head + 20);
    h.virtual_bytes = dc_be64(head + 24);
    h.crypt_method = dc_be32(head + 32);
    h.l1_entries = dc_be32(head + 36);
    h.l1_off = dc_be64(head + 40);
    h.snapshots = dc_be32(head + 60);
    h.header_bytes = HEADER_V2;
    if (h.version == 3)
        parse_v3_fields(head, len, &h);
    parse_extensions(head, len, &h);
    if (h.backing_off > 0 && h.backing_off < len && h.backing_bytes <= len - h.backing_off)
        copy_printable(head + h.backing_off, h.backing_bytes, h.backing);
    *ret = h;
    return 0;
}

/* Rejects images that need other files or use unsupported features. */
static int check_header_supported(const struct dc_qcow2_header *h, struct dc_err *err)
{
    uint64_t unknown = h->incompatible & ~KNOWN_INCOMPATIBLE;

    if (h->version < 2 || h->version > 3)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "qcow version %" PRIu32 " is not supported, only versions 2 and 3; "
                       "convert it with: qemu-img convert -O qcow2",
                       h->version);
    for (size_t i = 0; i < DC_LEN(refused); i++) {
        if (h->incompatible >> refused[i].bit & 1)
            return dc_fail(err, refused[i].bit == 1 ? DC_CORRUPT : DC_UNSUPPORTED, 0,
                           "the qcow2 image is %s%s%s; %s", refused[i].what,
                           refused[i].bit == 2 && h->data_file[0] ? ", " : "",
                           refused[i].bit == 2 ? h->data_file : "", refused[i].hint);
    }
    if (unknown != 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the qcow2 image needs a feature that this version does not support "
                       "(bit %d%s%s); convert it with: qemu-img convert -O qcow2",
                       __builtin_ctzll(unknown), h->feature[0] ? ", " : "", h->feature);
    if (h->backing_off != 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the qcow2 image depends on a backing file%s%s; flatten it with: "
                       "qemu-img convert -O qcow2",
                       h->backing[0] ? ", " : "", h->backing);
    if (h->crypt_method != 0)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the qcow2 image is encrypted (method %" PRIu32 "); decrypt it with: "
                       "qemu-img convert",
                       h->crypt_method);
    if (h->compression > DC_QCOW2_ZSTD)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the qcow2 image is compressed by method %u; only zlib (0) and zstd (1) "
                       "are supported; convert it with: qemu-img convert -O qcow2",
                       h->compression);
    return 0;
}

/* Rejects invalid or contradictory header fields. */
static int check_fields(const struct dc_qcow2_header *h, struct dc_err *err)
{
    bool extended = h->incompatible & QCOW2_EXTENDED_L2;

    if (h->cluster_bits < QCOW2_CLUSTER_BITS_MIN || h->cluster_bits > QCOW2_CLUSTER_BITS_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 header specifies clusters of 2^%" PRIu32
                       " bytes; expected 2^9 to 2^21",
                       h->cluster_bits);
    if (extended && h->cluster_bits < QCOW2_EXTENDED_BITS_MIN)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the qcow2 header specifies extended L2 entries with clusters of 2^%" PRIu32
            " bytes; expected 2^14 or more",
            h->cluster_bits);
    if (h->version == 3 && (h->header_bytes < HEADER_V3 || h->header_bytes % 8 != 0 ||
                            h->header_bytes > 1u << h->cluster_bits))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 header specifies a header length of %" PRIu32
                       " bytes; expected a multiple of 8 from 104 up to a cluster",
                       h->header_bytes);
    if (!(h->incompatible & QCOW2_COMPRESSION_TYPE) != !h->compression)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "the qcow2 header specifies compression type %u, which contradicts its feature bit",
            h->compression);
    if (h->autoclear & AUTOCLEAR_RAW_DATA)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 header specifies a raw external data file, but the image has "
                       "none; repair it with: qemu-img check -r all");
    return 0;
}

/* Checks the L1 table's size and position (qcow2 spec, "Cluster mapping"). */
static int check_l1(const struct dc_qcow2_header *h, uint64_t file_bytes, struct dc_err *err)
{
    uint64_t cluster = 1ull << h->cluster_bits, covers = qcow2_l1_covers(h);
    uint64_t bytes = 8ull * h->l1_entries, end;

    if (h->virtual_bytes > INT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 image has an invalid virtual size of %" PRIu64 " bytes",
                       h->virtual_bytes);
    uint64_t needed = h->virtual_bytes / covers + (h->virtual_bytes % covers != 0);
    if (h->l1_entries < needed)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the qcow2 image has an L1 table of %" PRIu32 " entries; %" PRIu64
                       " bytes need %" PRIu64,
                       h->l1_entries, h->virtual_bytes, needed);
    if (bytes > QCOW2_L1_BYTES_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the qcow2 image has an L1 table of %" PRIu64
                       " bytes; the limit is %llu; convert it with larger clusters: qemu-img "
                       "convert -O qcow2 -o cluster_size=2M",
                       bytes, QCOW2_L1_BYTES_MAX);
    if (needed == 0)
        return 0;
    if (h->l1_off % cluster != 0 || h->l1_off < cluster)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the L1 table of the qcow2 image is at %" PRIu64 "; expected a multiple "
                       "of the cluster size, after the header",
                       h->l1_off);
    if (!dc_add(h->l1_off, 8 * needed, &end) || end > file_bytes)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the L1 table of the qcow2 image is at %" PRIu64
                       ", but the file ends at %" PRIu64 "; fetch the image again",
                       h->l1_off, file_bytes);
    return 0;
}

int dc_qcow2_check(const struct dc_qcow2_header *h, uint64_t file_bytes, struct dc_err *err)
{
    if (check_header_supported(h, err) != 0 || check_fields(h, err) != 0)
        return -1;
    return check_l1(h, file_bytes, err);
}
