// SPDX-License-Identifier: Apache-2.0
/*
 * fill/vmdk_archive.h - reads a multi-file VMDK image from an archive in one pass.
 *
 * Each extent is written to its disk offset as it arrives. Most archives store the descriptor
 * last. Until then, extents are placed by the numbers in their names, and the descriptor must
 * confirm that guess.
 */
#pragma once
#include "decode/decode.h"
#include "format/vmdk_descriptor.h"
#include "wrapper/disk_in_archive.h"

struct archive_extents_options {
    /* The parsed descriptor with its path, or NULL if not known yet. A reference is taken. */
    struct dc_vmdk_layout *layout;
    bool descriptor_seen; /* The descriptor has already been read and will not appear again. */
    /*
     * If `layout` is NULL: the archive's current extent file, and the last stage that reads it.
     */
    struct dc_archive_member *first;
    struct dc_stage *first_top;
    /* The user selected the descriptor by name, so it must be present. */
    bool requires_descriptor;
    uint64_t announced_bytes; /* Disk size already reported to the fill, or 0. */
    bool repeatable; /* The archive can be read a second time once the layout is known. */
    struct dc_decode_options decode; /* For decompressing zip members. */
};

/*
 * Opens the stage on top of `wrapper`. On success, it owns the stages after `wrapper`, up to
 * `options->first_top`.
 */
int archive_extents_open(struct dc_stage *wrapper,
                         const struct archive_extents_options *options, struct dc_stage **ret,
                         struct dc_err *err);
/*
 * Call before the first pull. Spans are block-aligned, may come out of order and hold at most
 * `block_bytes` of data, as with `dc_image_format.stream`. Only the block size and memory limit
 * in `options` are used.
 */
void archive_extents_begin(struct dc_stage *st, const struct dc_image_stream_options *options,
                           size_t block_bytes);
/*
 * After a failure, returns the layout (borrowed) to use for a second pass, or NULL if a second
 * pass would not help.
 */
struct dc_vmdk_layout *archive_extents_get_retry_layout(const struct dc_stage *st);

/* Parses the VMDK descriptor `text`, found at `path` in an archive. */
int archive_extents_parse(const struct dc_buf *text, const char *path,
                          struct dc_vmdk_layout **ret, struct dc_err *err);
/* Closes `top` and its upstream stages, stopping before `wrapper`. */
void archive_extents_close_file(struct dc_stage *top, const struct dc_stage *wrapper);
