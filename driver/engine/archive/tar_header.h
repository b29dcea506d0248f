// SPDX-License-Identifier: Apache-2.0
/* archive/tar_header.h - writes tar headers for content that does not come from a directory. */
#pragma once
#include "archive/tar_entries.h"
#include "base/text/buf.h"

#define DC_TAR_BLOCK_BYTES 512u
#define DC_TAR_END_BYTES   (2 * DC_TAR_BLOCK_BYTES)
/* Enough for a path and a link target of PATH_MAX bytes each. */
#define DC_TAR_HEADER_MAX (16u << 10)

/*
 * Append the GNU tar header of a file, directory or symbolic link. Returns false if out is
 * full.
 */
bool dc_tar_add_header(struct dc_buf *out, const struct dc_tar_entry *e);
