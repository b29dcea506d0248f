// SPDX-License-Identifier: Apache-2.0
/*
 * source/vmdk_extents.h - concatenates the extent files listed in a VMDK descriptor into one
 * source.
 *
 * The validator covers the descriptor and all extent files, so a change to any of them counts
 * as a new version.
 */
#pragma once
#include "format/vmdk_descriptor.h"
#include "source/source.h"

/*
 * Returns true if `validator` covers a descriptor with its extent files, rather than a single
 * file. Accepts NULL.
 */
bool dc_extents_is_validator(const char *validator);

/*
 * Opens the extent files as one source. `spec` is the descriptor's HTTP or file source, and is
 * copied. The options `validator`, `total_bytes` and `head_bytes` do not apply to the files.
 * Takes a reference to `layout`. Pulls and seeks are allowed once dc_source_extents_probe()
 * has completed for that layout, on any source.
 */
int dc_source_extents_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                           const struct dc_source_options *options, struct dc_waker waker,
                           struct dc_vmdk_layout *layout, struct dc_source **ret,
                           struct dc_err *err);
/*
 * Reads the first sector of each extent file, records the results in the layout and sets
 * `src->info`. Call again after DC_PULL_WAIT. Returns DC_PULL_SPAN once all files have been
 * found to match the descriptor.
 */
enum dc_pull dc_source_extents_probe(struct dc_source *src, struct dc_err *err);
