// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/exact_copy.h - the checks before and after an exact copy of a volume's files,
 * which must preserve their contents and metadata.
 *
 * The source and the copy are checksummed separately, each on its own node and without the code
 * that copied them. exact_verdict.h compares the results.
 */
#pragma once
#include "node/fill/run_engine.h"

/*
 * Scans the metadata of the source's files, and fails if they do not fit into the new volume.
 * Pass `*ret_before` to dc_exact_copy_verify() after copying.
 */
int dc_exact_copy_check_space(struct fill_run *r, struct dc_tree_summary *ret_before,
                              struct dc_err *err);

/*
 * Compares the copied files, which are still in the fill's work directory, with the source.
 * Reports their content checksum in the job's status.
 */
int dc_exact_copy_verify(struct fill_run *r, const struct dc_tree_summary *before,
                         struct dc_err *err);
