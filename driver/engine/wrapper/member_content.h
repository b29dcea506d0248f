// SPDX-License-Identifier: Apache-2.0
/* wrapper/member_content.h - reads the content of one archive member, including its holes. */
#pragma once
#include "wrapper/archive_reader.h"
#include "wrapper/disk_in_archive.h"
#include "wrapper/zip.h"

struct wrapper_content {
    struct dc_archive_member *disk;
    struct zip_unsized *unsized;   /* Finds the member's end while its size is unknown. */
    struct dc_stage *up;           /* Read directly, by range, if `reader` is NULL. */
    struct wrapper_reader *reader; /* Sequential reader, positioned at or before the content. */
    uint64_t pos, end;             /* Next offset to deliver, and end of the range to read. */
    bool empty;                    /* The requested range is empty. */
    size_t extent; /* In a sparse file, index of the first extent that ends after `pos`. */
};

/*
 * Returns true if the member is delivered exactly as stored, so that upstream can fill the
 * caller's buffers directly.
 */
bool content_is_passthrough(const struct wrapper_content *c);
/* Starts reading the member sequentially from its beginning. */
void content_begin(struct wrapper_content *c);
/* Implements `dc_stage_ops.seek` for a seekable archive. */
int content_seek(struct wrapper_content *c, uint64_t off, uint64_t len, struct dc_err *err);
/* Implements `dc_stage_ops.pull`. */
enum dc_pull content_pull(struct wrapper_content *c, struct dc_span *span, struct dc_err *err);
