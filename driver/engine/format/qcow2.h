// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2.h - QEMU's qcow2 images, read only: what the head says.
 *
 *     dc_qcow2_parse()           fields of the first bytes, however odd
 *     dc_qcow2_check()           may it be read?
 *     qcow2_walk()               the tables (format/qcow2_tables.c)
 *     qcow2_stream_open()        an image that comes once (format/qcow2_stream.c)
 *
 * The format is that of QEMU's "docs/interop/qcow2.rst", cited as "qcow2, <section>". Failures are
 * DC_CORRUPT for what contradicts it, DC_UNSUPPORTED for what others read; they say what to do.
 */
#pragma once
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
