// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2.h - QEMU's qcow2 images, read only: what the head says.
 *
 *     dc_qcow2_parse()           fields of the first bytes, however odd
 *     dc_qcow2_check()           may it be read?
 *     qcow2_walk()               the tables (format/qcow2.c)
 *     qcow2_stream_open()        an image that comes once (format/qcow2_stream.c)
 *
 * The format is that of QEMU's "docs/interop/qcow2.rst", cited as "qcow2, <section>". Failures are
 * DC_CORRUPT for what contradicts it, DC_UNSUPPORTED for what others read; they say what to do.
 */
#pragma once
#include "base/num.h"
#include "format/image_format.h"

extern const struct dc_image_format dc_image_qcow2;

#define DC_QCOW2_NAME 128 /* bytes of a text quoted from the file, printable, with NUL */

enum dc_qcow2_compression { DC_QCOW2_ZLIB, DC_QCOW2_ZSTD };

/* The header's fields as they stand in the file, in its order. */
struct dc_qcow2_header {
    uint32_t version;
    uint64_t backing_off;
    uint32_t backing_bytes;
    uint32_t cluster_bits;
    uint64_t virtual_bytes; /* of the volume */
    uint32_t crypt_method;
    uint32_t l1_entries;
    uint64_t l1_off;
    uint32_t snapshots;
    uint64_t incompatible, autoclear;
    uint32_t header_bytes;
    uint8_t compression;         /* enum dc_qcow2_compression, or one that is not known   */
    char backing[DC_QCOW2_NAME]; /* names from the file; "": none, or behind the bytes    */
    char feature[DC_QCOW2_NAME]; /* of the lowest unknown incompatible bit                */
    char data_file[DC_QCOW2_NAME];
};

/* DC_CORRUPT when it is no qcow2 header, or ends within it. */
int dc_qcow2_parse(const void *head, size_t len, struct dc_qcow2_header *ret,
                   struct dc_err *err);
/* file_bytes: of the whole image file; UINT64_MAX: not known. */
int dc_qcow2_check(const struct dc_qcow2_header *h, uint64_t file_bytes, struct dc_err *err);

/* As it stands in the head of a qcow2 image. */
static inline const struct dc_qcow2_header *qcow2_header(const struct dc_image_head *h)
{
    return (const void *)h->own;
}

/* As a format's `walk`. */
int qcow2_walk(struct dc_image_load *load, struct dc_err *err);

/*
 * Entries of the L1 and L2 tables: pure functions of a few bytes.
 *
 * qcow2, "Cluster mapping" and "Extended L2 Entries".
 */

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
