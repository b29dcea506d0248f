// SPDX-License-Identifier: Apache-2.0
/* format/format.h - detects a source's format, and provides the stages for raw images. */
#pragma once
#include <stddef.h>

#include "decant/source.h"
#include "decant/stage.h"
#include "format/image_format.h"

/* Leading bytes needed to detect a format. The tar magic is at offset 257. */
#define DC_MAGIC_BYTES 512

/*
 * Detects the format from the first bytes. Sets `ret->format`, and `ret->virtual_bytes` if
 * known (`ret->served_bytes` for raw data). Data without a magic number is "html" or "text" if
 * it looks like that, otherwise "raw".
 */
void dc_format_recognise(const void *head, size_t len, struct dc_source_info *ret);

/*
 * Checks that the detected format is a supported image or compression. Fails with
 * DC_UNSUPPORTED and advice for other formats, and with DC_BAD_INPUT for text or an empty
 * source.
 */
int dc_format_check(const struct dc_source_info *info, const void *head, size_t len,
                    struct dc_err *err);

/*
 * Opens a stage that regroups raw data from `up` into blocks. Every data span but the last
 * fills `block_bytes`, or the caller's buffer if that is smaller, even when it follows a hole.
 * Holes become zero spans, in multiples of 4 KiB except at the end. Buffers that may be kept
 * are passed to `up` and must not exceed `block_bytes`. Does not take ownership of `up`.
 */
int dc_format_raw_open(struct dc_stage *up, size_t block_bytes, struct dc_stage **ret,
                       struct dc_err *err);
/* Sets the offset of the first span, if upstream does not begin at 0. */
void dc_format_raw_set_start(struct dc_stage *st, uint64_t off);
/*
 * Uses the offsets that upstream reports, which after the first block may come in any order.
 * The caller must let upstream keep its buffers.
 */
void dc_format_raw_take_offsets(struct dc_stage *st);

/* Whether an apparently raw image may end with the footer of a fixed VHD. */

enum dc_raw_footer {
    DC_FOOTER_NONE, /* The disk size is already final, so a footer is an error. */
    DC_FOOTER_POSSIBLE,
    DC_FOOTER_REQUIRED, /* Fail with DC_BAD_INPUT if there is no footer. */
};

/*
 * Opens a stage that checks the end of a raw image. It strips the footer of a fixed VHD, and
 * rejects the formats that dc_trailer_check() detects. `total` is the file size, or 0 if
 * unknown.
 */
int dc_raw_footer_check_open(struct dc_stage *up, uint64_t total, enum dc_raw_footer footer,
                             struct dc_stage **ret, struct dc_err *err);
/*
 * Returns true if a VHD footer was found. Call after the stage has ended. `*ret_padding` is the
 * number of delivered bytes between the disk's end and the footer.
 */
bool dc_raw_found_vhd_footer(const struct dc_stage *st, uint64_t *ret_padding);

/*
 * Returns the name of the partition table, file system or volume header at the start of raw
 * data, such as "mbr" or "ext4". Returns "empty boot area" if `head` is all zeros, and "" if
 * nothing is recognised or `len` is less than DC_IMAGE_HEAD_BYTES.
 */
const char *dc_format_find_disk_signature(const void *head, size_t len);
