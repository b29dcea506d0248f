// SPDX-License-Identifier: Apache-2.0
/*
 * format/vmdk.h - parses the headers and tables of VMware's VMDK images.
 *
 * "The VMDK spec" is VMware's technical note "Virtual Disk Format 5.0". A disk consists of
 * blocks called grains. A grain directory points to grain tables, which point to the grains. In
 * a stream-optimized image, each grain is compressed and preceded by a marker with its disk
 * offset.
 *
 *   dc_vmdk_parse()          extracts the header fields without validating them
 *   dc_vmdk_check()          checks that a header or footer is valid and supported
 *   dc_vmdk_locate_grain()   decodes a grain table entry
 *   dc_vmdk_marker()         decodes a marker
 *
 * Invalid images give DC_CORRUPT, and valid but unsupported ones give DC_UNSUPPORTED.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/stage.h"
#include "format/image_format.h"

extern const struct dc_image_format dc_image_vmdk;

#define DC_VMDK_SECTOR 512
/* Buffer size for a sanitized string from the file, including the NUL. */
#define DC_VMDK_NAME 128
/* The grain directory's offset is stored in the footer. */
#define DC_VMDK_DIR_IN_END UINT64_MAX
/* Size of the file's last three sectors: footer marker, footer and end marker. */
#define DC_VMDK_END_BYTES 1536

/* The type of a .vmdk file. */
enum dc_vmdk_kind {
    DC_VMDK_SPARSE,     /* Has a header, tables and grains. */
    DC_VMDK_DESCRIPTOR, /* A text file that lists the data files. */
    DC_VMDK_COWD,       /* ESXi's sparse format (VMDK spec, "ESXi Host Sparse Extents"). */
    DC_VMDK_SESPARSE,   /* ESXi's sparse format for larger disks. */
};

struct dc_vmdk_header {
    enum dc_vmdk_kind kind;
    uint32_t version, flags;
    uint64_t virtual_bytes;
    uint64_t grain_bytes;
    uint32_t table_entries; /* Entries per grain table. */
    uint64_t dir_off;       /* Byte offset of the grain directory, or DC_VMDK_DIR_IN_END. */
    uint64_t head_end;      /* End offset of the header and the embedded descriptor. */
    uint64_t data_off;      /* Offset of the grain area, and thus the minimum file size. */
    uint16_t compression;   /* 0 for none, 1 for deflate. */
    bool line_ends;         /* The newline test bytes are intact. */
    bool has_descriptor;    /* The file has a descriptor, possibly beyond the parsed bytes. */
    /* Values from the descriptor, or "" if absent. */
    char create_type[DC_VMDK_NAME], parent[DC_VMDK_NAME], extent[DC_VMDK_NAME];
    bool has_parent, encrypted;
    unsigned extents; /* Extents listed in the parsed part of the descriptor. */
};

/* Parses the header. Fails with DC_CORRUPT if it is truncated or not VMDK. */
int dc_vmdk_parse(const void *head, size_t len, struct dc_vmdk_header *ret, struct dc_err *err);
/*
 * Checks that the image is valid and supported. `file_bytes` is the file size, or UINT64_MAX if
 * unknown.
 */
int dc_vmdk_check(const struct dc_vmdk_header *h, uint64_t file_bytes, struct dc_err *err);
/*
 * Parses and checks the first sector of a sparse extent. `bytes` is its disk size according to
 * the descriptor, or 0 if unknown. Error messages call the file "it", so the caller must add
 * its name.
 */
int dc_vmdk_extent_parse(const void *head, size_t len, uint64_t file_bytes, uint64_t bytes,
                         struct dc_vmdk_header *ret, struct dc_err *err);
/* Builds the generic image header for a single-file VMDK. */
void dc_vmdk_head_make(const struct dc_vmdk_header *h, struct dc_image_head *ret);
/*
 * Builds the generic image header for a multi-file VMDK, whose files are concatenated by
 * source/vmdk_extents.h. `layout` must outlive the header and its copies. Such an image cannot
 * be streamed.
 */
struct dc_vmdk_layout;
void dc_vmdk_head_from_layout(const struct dc_vmdk_layout *layout, struct dc_image_head *ret);

/*
 * Replaces `*h` with the footer from the file's last DC_VMDK_END_BYTES. Use if the header has
 * DC_VMDK_DIR_IN_END.
 */
int dc_vmdk_parse_footer(const void *end, struct dc_vmdk_header *h, uint64_t file_bytes,
                         struct dc_err *err);

static inline bool dc_vmdk_is_compressed(const struct dc_vmdk_header *h)
{
    return h->compression != 0;
}

/* Returns the disk bytes covered by one grain table. */
static inline uint64_t dc_vmdk_table_covers(const struct dc_vmdk_header *h)
{
    return h->table_entries * h->grain_bytes;
}

/* Returns the number of grain tables. Each has a 4-byte directory entry. */
uint64_t dc_vmdk_count_tables(const struct dc_vmdk_header *h);

/*
 * Decodes a directory entry into the grain table's byte offset, or 0 if its range is all zeros.
 */
int dc_vmdk_locate_table(const struct dc_vmdk_header *h, uint64_t file_bytes,
                         const uint8_t entry[4], uint64_t index, uint64_t *ret_off,
                         struct dc_err *err);
/*
 * Decodes the table entry for disk offset `guest` into the grain's byte offset, or 0 if it
 * reads as zeros.
 */
int dc_vmdk_locate_grain(const struct dc_vmdk_header *h, uint64_t file_bytes,
                         const uint8_t entry[4], uint64_t guest, uint64_t *ret_off,
                         struct dc_err *err);

/*
 * A marker occupies the first 16 bytes of a sector (VMDK spec, "Stream-Optimized Compressed").
 */
#define DC_VMDK_MARKER_BYTES 16
#define DC_VMDK_GRAIN_HEAD   12 /* Offset of the compressed data in a grain's marker. */
enum dc_vmdk_marker_kind {
    DC_VMDK_MARK_END,
    DC_VMDK_MARK_TABLE,
    DC_VMDK_MARK_DIR,
    DC_VMDK_MARK_FOOTER,
    /* Has no payload. VMware writes it for long empty parts of a disk. */
    DC_VMDK_MARK_PROGRESS,
    DC_VMDK_MARK_GRAIN,
};
struct dc_vmdk_marker {
    enum dc_vmdk_marker_kind kind;
    uint64_t guest; /* Disk offset of a grain. */
    /* A grain's compressed size or, for other markers, the bytes after the marker's sector. */
    uint64_t bytes;
};
/* Decodes a marker. `at` is its file offset, for error messages. */
int dc_vmdk_marker(const struct dc_vmdk_header *h, const uint8_t bytes[DC_VMDK_MARKER_BYTES],
                   uint64_t at, struct dc_vmdk_marker *ret, struct dc_err *err);

/*
 * Reads a stream-optimised VMDK image from start to end.
 *
 * Each grain (a compressed block of the disk) has its position in front, so no table is needed.
 * Positions without a grain are zeros.
 */

struct vmdk_stream_options {
    uint32_t block; /* The sink's block size, a power of two. */
    /* Advice to add to the error if the image cannot be streamed. Copied. */
    const char *advice;
};

/*
 * Opens a stage that reads `up` from byte 0 to its end. `h` must be the validated header of a
 * compressed image. Delivers whole blocks in disk order and keeps no buffers. Fails with
 * DC_CORRUPT for a missing or damaged grain, and with DC_UNSUPPORTED if the grains are out of
 * order.
 */
int vmdk_stream_open(struct dc_stage *up, const struct dc_vmdk_header *h,
                     const struct vmdk_stream_options *options, struct dc_stage **ret,
                     struct dc_err *err);
