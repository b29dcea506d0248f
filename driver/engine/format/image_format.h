// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_format.h - the interface that each disk image format implements.
 *
 * To add a format, define its `struct dc_image_format`, and add it and its magic number to the
 * tables in format/magic.c. The main functions are:
 *
 *   parse     validates the header and fills in a `dc_image_head`
 *   walk      converts the next table entries to extents, in disk order
 *   stream    reads from an unseekable source (NULL if the tables precede the data)
 *
 * The caller handles oversized tables, read order, resuming and checksums. Use DC_CORRUPT for
 * invalid images, and DC_UNSUPPORTED for valid ones that cannot be read. Error messages give
 * the format, what was found and expected, and what to do.
 */
#pragma once
#include "decant/source.h"
#include "format/image_map.h"

#define DC_IMAGE_TAIL_BYTES 512

struct dc_image_load;

struct dc_image_stream_options {
    uint32_t block;      /* The sink's block size, as in `dc_image_load_options`. */
    size_t memory_bytes; /* Memory for table data, at least 64 KiB. */
    unsigned threads;    /* Decompression threads, as in `dc_image_read_options`. */
    /* Directory for an unnamed temporary file, created on demand. Copied. */
    const char *spill_dir;
    uint64_t spill_bytes; /* Size limit for the temporary file. */
    /* Advice to add to the error if the image cannot be streamed. Copied. */
    const char *advice;
};

struct dc_image_format {
    const char *name; /* The name that users and dc_format_recognise() use, such as "qcow2". */
    /*
     * Parses the start of the file. `file_bytes` is UINT64_MAX if unknown, and `len` is less
     * than DC_IMAGE_HEAD_BYTES only for a shorter file. Sets `*ret`, except for its format, and
     * the known fields of `*ret_info`. Both are also set on DC_UNSUPPORTED, for `decant
     * inspect`.
     */
    int (*parse)(const void *head, size_t len, uint64_t file_bytes, struct dc_image_head *ret,
                 struct dc_image_info *ret_info, struct dc_err *err);
    /*
     * Optional. Parses the range that the previous call requested in `h->more`, which is short
     * if the file ends first. Updates `*h` and `*info`, and may request another range.
     */
    int (*parse_more)(const void *bytes, size_t len, uint64_t file_bytes,
                      struct dc_image_head *h, struct dc_image_info *info, struct dc_err *err);
    /*
     * Optional, for formats identified by a footer. Returns true if an apparently raw file of
     * this size may have one. `sure` means that checking is free, so unlikely sizes count too.
     * parse_more() then receives the last DC_IMAGE_TAIL_BYTES and a header with no parsed
     * fields, and clears `h->format` if there is no footer.
     */
    bool (*may_have_footer)(uint64_t file_bytes, bool sure);
    /* Converts the next table entries to extents. See format/image_load.h. */
    int (*walk)(struct dc_image_load *load, struct dc_err *err);
    /*
     * Opens a stage that reads `up` sequentially from byte 0 to its end. Like
     * dc_format_image_open(), it delivers whole blocks in any order, but it keeps no buffers.
     * Fails with DC_UNSUPPORTED if it would have to seek back, and with DC_EXHAUSTED if it
     * exceeds the limits in `options`.
     */
    int (*stream)(struct dc_stage *up, const struct dc_image_head *h,
                  const struct dc_image_stream_options *options, struct dc_loop *loop,
                  struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
};

/*
 * Returns the format whose footer a file of this size may have, or NULL. See `may_have_footer`.
 */
const struct dc_image_format *dc_image_format_guess_by_size(uint64_t file_bytes, bool sure);
/* Finds a format by name. Returns NULL for "raw" and for unknown names. */
const struct dc_image_format *dc_image_format_find(const char *name);

/* Lists the supported formats for messages, as in "raw, qcow2 or vdi". */
#define DC_IMAGE_NAMES 128
const char *dc_image_format_names(const char *conjunction, char ret[DC_IMAGE_NAMES]);

/* --- VDI and VHD --- */

extern const struct dc_image_format dc_image_vdi;

extern const struct dc_image_format dc_image_vhd;

/*
 * Returns true if the 512 bytes at `tail` are a valid footer for a fixed VHD, at file offset
 * `before`. `*ret_padding` is the gap between the disk's end and the footer.
 */
bool dc_vhd_is_footer(const void *tail, uint64_t before, uint64_t *ret_padding);

/* --- Unsupported formats that can only be recognized by their end --- */

/*
 * Checks the last DC_IMAGE_TAIL_BYTES of a file that is being read as raw. Fails with
 * DC_UNSUPPORTED or DC_CORRUPT if they reveal another format.
 */
int dc_trailer_check(const void *tail, uint64_t file_bytes, struct dc_err *err);

/* A pseudo-format for dc_image_format_guess_by_size() that only runs dc_trailer_check(). */
extern const struct dc_image_format dc_image_trailer;

/*
 * Reads an image from start to end, in a format whose table comes before all blocks, such as
 * VDI and VHD.
 *
 * The table is kept in memory, and blocks are delivered in the order of the file. No temporary
 * file is needed.
 */

/*
 * The default for `dc_image_format.stream`. Pulls fail with DC_UNSUPPORTED if the table needs
 * more than half of the memory.
 */
int image_stream_open(struct dc_stage *up, const struct dc_image_head *h,
                      const struct dc_image_stream_options *options, struct dc_loop *loop,
                      struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
