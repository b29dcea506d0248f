// SPDX-License-Identifier: Apache-2.0
/* format/qcow2_table_entry.c - what the entries of the two tables say, and whether they may. */
#include "format/qcow2_table_entry.h"

#include <inttypes.h>

/* Bits of an entry; qcow2, "L1 table entry", "L2 table entry", "Standard Cluster Descriptor". */
#define COPIED       (1ull << 63) /* about refcounts: says nothing to a reader */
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
                       "L2 table %" PRIu64 " is at %" PRIu64 ", and the file ends at %" PRIu64
                       "; fetch the image again",
                       index, off, file_bytes);

    uint64_t l1_end = h->l1_off + 8ull * h->l1_entries; /* the header is at 0: no table */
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
                   "the cluster of the volume's byte %" PRIu64 " is at %" PRIu64
                   ", and the file ends at %" PRIu64 "; fetch the image again",
                   guest, host, file_bytes);
}

static int fail_reserved_bits(uint64_t guest, uint64_t raw, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0,
                   "the L2 entry of the volume's byte %" PRIu64 " has reserved bits (0x%" PRIx64
                   ")",
                   guest, raw);
}

/*
 * "Compressed Clusters Descriptor". It counts sectors, so that it may reach beyond the end of a
 * file that ends with the data.
 */
static int packed_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, uint64_t raw,
                        uint64_t guest, struct qcow2_cluster *ret, struct dc_err *err)
{
    unsigned x = 62 - (h->cluster_bits - 8);
    uint64_t host = raw & ((1ull << x) - 1), sectors = ((raw & ~(COPIED | PACKED)) >> x) + 1;

    if (host >> 56 != 0)
        return fail_reserved_bits(guest, raw, err);
    if (host >= file_bytes)
        return fail_outside_file(guest, host, file_bytes, err);
    uint64_t bytes = sectors * 512 - host % 512, left = file_bytes - host;
    *ret = (struct qcow2_cluster){
        .kind = DC_IMAGE_PACKED, .host = host, .bytes = (uint32_t)DC_MIN(bytes, left)};
    return 0;
}

/* "Extended L2 Entries": which subclusters are there. */
static int read_subclusters(uint64_t bitmap, uint64_t guest, uint32_t *ret, struct dc_err *err)
{
    uint32_t allocated = (uint32_t)bitmap, zeros = (uint32_t)(bitmap >> 32);

    if (allocated & zeros)
        return dc_fail(err, DC_CORRUPT, 0,
                       "subclusters of the volume's byte %" PRIu64 " are both data and zeros "
                       "(0x%" PRIx64 ")",
                       guest, bitmap);
    *ret = allocated;
    return 0;
}

/* All that is read of the cluster must be in the file; a writer need not have padded it. */
static int data_check(const struct dc_qcow2_header *h, uint64_t file_bytes, uint64_t raw,
                      uint64_t guest, const struct qcow2_cluster *c, struct dc_err *err)
{
    uint32_t cluster = qcow2_cluster(h);
    uint32_t used =
        (32 - (uint32_t)__builtin_clz(c->allocated)) * (cluster / QCOW2_SUBCLUSTERS);
    uint32_t there = qcow2_guest_bytes(h, guest), end = DC_MIN(used, there);

    if (c->host == 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the L2 entry of the volume's byte %" PRIu64 " says data, and not where "
                       "(0x%" PRIx64 ")",
                       guest, raw);
    if (c->host % cluster != 0)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the cluster of the volume's byte %" PRIu64 " is at %" PRIu64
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
        return packed_entry(h, file_bytes, raw, guest, ret, err);
    }
    if (raw & STD_RESERVED || (raw & ZERO && (extended || h->version == 2)))
        return fail_reserved_bits(guest, raw, err);
    if (extended) {
        if (read_subclusters(bitmap, guest, &c.allocated, err) != 0)
            return -1;
    } else if (!(raw & ZERO) && raw != 0) {
        c.allocated = UINT32_MAX;
    }
    if (c.allocated == 0) { /* a place kept for data that is not there is not looked at */
        *ret = (struct qcow2_cluster){.kind = DC_IMAGE_ZEROS};
        return 0;
    }
    if (data_check(h, file_bytes, raw, guest, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}
