// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2.h - reads QEMU's qcow2 images.
 *
 *   dc_qcow2_parse()      extracts the header fields without validating them
 *   dc_qcow2_check()      checks that the image is valid and supported
 *   qcow2_walk()          reads the tables (format/qcow2.c)
 *   qcow2_stream_open()   reads an unseekable image (format/qcow2_stream.c)
 *
 * "The qcow2 spec" is QEMU's docs/interop/qcow2.rst. Invalid images give DC_CORRUPT, and valid
 * but unsupported ones give DC_UNSUPPORTED with advice.
 */
#pragma once
#include "base/num.h"
#include "format/image_format.h"

extern const struct dc_image_format dc_image_qcow2;

/* Buffer size for a sanitized string from the file, including the NUL. */
#define DC_QCOW2_NAME 128

enum dc_qcow2_compression { DC_QCOW2_ZLIB, DC_QCOW2_ZSTD };

/* The unvalidated header fields, in file order. */
struct dc_qcow2_header {
    uint32_t version;
    uint64_t backing_off;
    uint32_t backing_bytes;
    uint32_t cluster_bits;
    uint64_t virtual_bytes; /* Size of the disk. */
    uint32_t crypt_method;
    uint32_t l1_entries;
    uint64_t l1_off;
    uint32_t snapshots;
    uint64_t incompatible, autoclear;
    uint32_t header_bytes;
    uint8_t compression; /* An `enum dc_qcow2_compression`, or an unknown value. */
    /*
     * Name of the backing file. Like the names below, "" if absent or beyond the parsed bytes.
     */
    char backing[DC_QCOW2_NAME];
    char feature[DC_QCOW2_NAME]; /* Name of the lowest unknown incompatible feature bit. */
    char data_file[DC_QCOW2_NAME];
};

/* Parses the header. Fails with DC_CORRUPT if it is truncated or not qcow2. */
int dc_qcow2_parse(const void *head, size_t len, struct dc_qcow2_header *ret,
                   struct dc_err *err);
/*
 * Checks that the image is valid and supported. `file_bytes` is the file size, or UINT64_MAX if
 * unknown.
 */
int dc_qcow2_check(const struct dc_qcow2_header *h, uint64_t file_bytes, struct dc_err *err);

/* Returns the qcow2 header stored in a generic image header. */
static inline const struct dc_qcow2_header *qcow2_header(const struct dc_image_head *h)
{
    return (const void *)h->format_data;
}

/* Implements `dc_image_format.walk`. */
int qcow2_walk(struct dc_image_load *load, struct dc_err *err);

/*
 * Decoding of L1 and L2 table entries. See "Cluster mapping" and "Extended L2 Entries" in the
 * qcow2 spec.
 */

enum {
    QCOW2_CLUSTER_BITS_MIN = 9,
    QCOW2_CLUSTER_BITS_MAX = 21, /* QEMU's limit. Larger clusters do not occur in practice. */
    QCOW2_EXTENDED_BITS_MIN = 14,
    QCOW2_SUBCLUSTERS = 32,
};

#define QCOW2_COMPRESSION_TYPE (1ull << 3)
#define QCOW2_EXTENDED_L2      (1ull << 4)
/*
 * The offset field of L1 and L2 entries (qcow2 spec, "L1 table entry" and "Standard Cluster
 * Descriptor").
 */
#define QCOW2_OFFSET_BITS  0x00fffffffffffe00ull
#define QCOW2_L1_BYTES_MAX (32 * DC_MIB) /* QEMU's limit. */

static inline uint32_t qcow2_cluster(const struct dc_qcow2_header *h)
{
    return 1u << h->cluster_bits;
}

static inline uint32_t qcow2_entry_bytes(const struct dc_qcow2_header *h)
{
    return h->incompatible & QCOW2_EXTENDED_L2 ? 16 : 8;
}

/* Returns the disk bytes covered by one L1 entry. */
static inline uint64_t qcow2_l1_covers(const struct dc_qcow2_header *h)
{
    return (uint64_t)(qcow2_cluster(h) / qcow2_entry_bytes(h)) << h->cluster_bits;
}

/* Returns the size of the cluster at disk offset `guest`. The last cluster may be short. */
static inline uint32_t qcow2_guest_bytes(const struct dc_qcow2_header *h, uint64_t guest)
{
    uint64_t left = h->virtual_bytes - guest, cluster = qcow2_cluster(h);

    return (uint32_t)DC_MIN(left, cluster);
}

/*
 * Decodes an L1 entry into the L2 table's file offset, or 0 if its range is all zeros. `index`
 * is for error messages.
 */
int qcow2_l1_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t index, uint64_t *ret_off, struct dc_err *err);

/* A decoded L2 entry. */
struct qcow2_cluster {
    enum dc_image_kind kind; /* DC_IMAGE_ZEROS, DC_IMAGE_DATA or DC_IMAGE_COMPRESSED. */
    uint64_t host;           /* File offset. Unused for zeros. */
    uint32_t bytes;          /* Compressed size, for DC_IMAGE_COMPRESSED. */
    /*
     * For DC_IMAGE_DATA: bitmap of allocated subclusters, lowest bit first. The others read as
     * zeros.
     */
    uint32_t allocated;
};

/* Decodes the L2 entry for disk offset `guest`, which must be within the disk. */
int qcow2_l2_entry(const struct dc_qcow2_header *h, uint64_t file_bytes, const uint8_t *entry,
                   uint64_t guest, struct qcow2_cluster *ret, struct dc_err *err);
