// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_table_entry.h - entries of the L1 and L2 tables: pure functions of a few bytes.
 *
 * qcow2, "Cluster mapping" and "Extended L2 Entries".
 */
#pragma once
#include "base/num.h"
#include "format/qcow2.h"

enum {
    QCOW2_CLUSTER_BITS_MIN = 9,
    QCOW2_CLUSTER_BITS_MAX = 21, /* QEMU's limit; larger clusters exist nowhere */
    QCOW2_EXTENDED_BITS_MIN = 14,
    QCOW2_SUBCLUSTERS = 32,
};

#define QCOW2_COMPRESSION_TYPE (1ull << 3)
#define QCOW2_EXTENDED_L2      (1ull << 4)
/* Of an entry of either table; "L1 table entry", "Standard Cluster Descriptor". */
#define QCOW2_OFFSET_BITS  0x00fffffffffffe00ull
#define QCOW2_L1_BYTES_MAX (32 * DC_MIB) /* QEMU's limit */

static inline uint32_t qcow2_cluster(const struct dc_qcow2_header *h)
{
    return 1u << h->cluster_bits;
}

static inline uint32_t qcow2_entry_bytes(const struct dc_qcow2_header *h)
{
    return h->incompatible & QCOW2_EXTENDED_L2 ? 16 : 8;
}

/* Bytes of the guest in one L1 entry. */
static inline uint64_t qcow2_l1_covers(const struct dc_qcow2_header *h)
{
    return (uint64_t)(qcow2_cluster(h) / qcow2_entry_bytes(h)) << h->cluster_bits;
}

/* Bytes of the guest in the cluster at guest: fewer at the image's end. */
static inline uint32_t qcow2_guest_bytes(const struct dc_qcow2_header *h, uint64_t guest)
{
    uint64_t left = h->virtual_bytes - guest, cluster = qcow2_cluster(h);

    return (uint32_t)DC_MIN(left, cluster);
}

/* Where the L2 table begins; 0: there is none, all reads as zeros. index: for texts. */
int qcow2_l1_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t index, uint64_t *ret_off, struct dc_err *err);

/* What a cluster is made of. */
struct qcow2_cluster {
    enum dc_image_kind kind; /* ZEROS, DATA or PACKED                                       */
    uint64_t host;           /* DATA, PACKED                                                */
    uint32_t bytes;          /* PACKED: of the file                                         */
    uint32_t allocated;      /* DATA: a bit for each subcluster, the lowest is the first; the
                                others are zeros                                            */
};

/* The cluster whose guest bytes begin at guest, < virtual_bytes. */
int qcow2_l2_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t guest, struct qcow2_cluster *ret, struct dc_err *err);
