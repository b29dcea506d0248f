// SPDX-License-Identifier: Apache-2.0
/*
 * format/vmdk_descriptor.h - parses VMDK descriptors (VMDK spec, "The Descriptor File").
 *
 * A single-file image embeds its descriptor after the header. Otherwise the descriptor is a
 * text file that lists the extents: files in the same directory, each holding one range of the
 * disk.
 */
#pragma once
#include "base/crypto/digest.h"
#include "format/vmdk.h"

/*
 * Size limit for a descriptor file, small enough for a probe to read. A 2 TiB disk in 2 GiB
 * extents needs 60 KiB.
 */
#define DC_VMDK_DESCRIPTOR_MAX (250 * 1024u)
#define DC_VMDK_EXTENTS_MAX    4096u

/* Returns true if `head` is the start of a VMDK descriptor. */
bool dc_vmdk_is_descriptor(const void *head, size_t len);
/*
 * Extracts values from the descriptor's first DC_IMAGE_HEAD_BYTES into `*h`. Truncated text is
 * accepted.
 */
void dc_vmdk_descriptor_parse(const void *text, size_t len, struct dc_vmdk_header *h);
/* Fails with DC_UNSUPPORTED if the disk is encrypted or is not entirely in this file. */
int dc_vmdk_descriptor_check(const struct dc_vmdk_header *h, struct dc_err *err);

enum dc_vmdk_extent_kind {
    DC_EXTENT_FLAT,   /* Raw disk data. */
    DC_EXTENT_SPARSE, /* Has its own header and tables. */
    DC_EXTENT_ZERO,   /* All zeros, without a file. */
};

struct dc_vmdk_extent {
    enum dc_vmdk_extent_kind kind;
    /* File name in the descriptor's directory, never a path. NULL for DC_EXTENT_ZERO. */
    char *name;
    uint64_t start, bytes; /* Disk offset and length. */
    uint64_t offset;       /* File offset of a flat extent's data. */
    /* --- Set by dc_source_extents_probe() --- */
    /* The file's offset within the concatenated extents, and its size. */
    uint64_t file_off, file_bytes;
    char validator[256];
    char validators[320]; /* ETag and date. See source/http/file_version.h. */
    bool seekable;
    struct dc_vmdk_header header; /* For DC_EXTENT_SPARSE. */
};

/* A disk's extents, in disk order. */
struct dc_vmdk_layout {
    struct dc_vmdk_extent *extents;
    size_t n, room;
    uint64_t bytes;             /* Size of the disk. */
    char digest[DC_SHA256_HEX]; /* SHA-256 of the descriptor. */
    char *path;                 /* The descriptor's path in its archive (owned), or NULL. */
    unsigned users;
};

/*
 * Creates an empty layout. Reference counting is not thread-safe. The ref and unref functions
 * accept NULL.
 */
int dc_vmdk_layout_new(struct dc_vmdk_layout **ret, struct dc_err *err);
struct dc_vmdk_layout *dc_vmdk_layout_ref(struct dc_vmdk_layout *layout);
void dc_vmdk_layout_unref(struct dc_vmdk_layout *layout);
/*
 * Appends an extent and copies `name`. Fails with DC_CORRUPT if the disk gets too large, and
 * with DC_UNSUPPORTED if it has too many extents.
 */
int dc_vmdk_layout_add(struct dc_vmdk_layout *layout, enum dc_vmdk_extent_kind kind,
                       const char *name, uint64_t bytes, uint64_t offset, struct dc_err *err);
/*
 * Parses a complete descriptor file. Fails with DC_CORRUPT on a malformed line. Fails with
 * DC_UNSUPPORTED for a snapshot, a device, an encrypted disk or a file outside the descriptor's
 * directory.
 */
int dc_vmdk_layout_parse(const void *text, size_t len, struct dc_vmdk_layout **ret,
                         struct dc_err *err);
/*
 * Returns the extent that contains disk offset `off`, which must be less than `layout->bytes`.
 */
const struct dc_vmdk_extent *dc_vmdk_layout_find(const struct dc_vmdk_layout *layout,
                                                 uint64_t off);

/*
 * Reads a descriptor into `text`, initialized with DC_BUF(DC_VMDK_DESCRIPTOR_MAX). Returns
 * DC_PULL_END when it is complete.
 */
struct dc_buf;
enum dc_pull dc_vmdk_descriptor_read(struct dc_stage *from, struct dc_buf *text,
                                     struct dc_err *err);
