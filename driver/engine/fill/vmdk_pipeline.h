// SPDX-License-Identifier: Apache-2.0
/*
 * fill/vmdk_pipeline.h - builds the pipeline for a VMDK image that consists of several files.
 *
 *   descriptor as a file or URL     parse it, then use source/vmdk_extents.h as the source
 *   descriptor in an archive        parse it, then read with fill/vmdk_archive.h
 *   extent in a streamed archive    continue from there with fill/vmdk_archive.h
 */
#pragma once
#include "fill/pipeline.h"

/*
 * Returns true if the requested format allows a multi-file VMDK. A descriptor and its extents
 * then count as one disk in an archive.
 */
bool descriptor_is_wanted(const struct pipeline *p);
/*
 * Returns true if the innermost layer, given its format and first bytes, starts a multi-file
 * VMDK. Continue with descriptor_open_extents().
 */
bool descriptor_begin(struct pipeline *p, const char *format, const void *head, size_t len);
/*
 * Starts a second pass over an archive, using `p->extents.layout` from the first. Call right
 * after opening `p->wrapper`.
 */
int descriptor_begin_second_pass(struct pipeline *p, struct dc_err *err);
/*
 * Reads the descriptor and opens its extents. Call again after DC_PULL_WAIT. On DC_PULL_SPAN,
 * `p->head` and the source's info are complete, and `p->top` delivers the image.
 */
enum dc_pull descriptor_open_extents(struct pipeline *p, struct dc_err *err);
void descriptor_done(struct pipeline *p);
