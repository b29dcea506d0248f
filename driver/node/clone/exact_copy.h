// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/exact_copy.h - the checks before and after an exact copy of a volume's files.
 *
 * The source and the copy are summarised separately, each on its own node and without the code
 * that copied them. exact_verdict.h judges the summaries.
 */
#pragma once
#include "node/fill/run_engine.h"

/* Summarises the source's metadata, and fails if its files do not fit into the volume. */
int dc_exact_copy_check_space(struct fill_run *r, struct dc_tree_summary *ret_before,
                              struct dc_err *err);

/* Compares the work directory with the source, and reports its content checksum to the job. */
int dc_exact_copy_verify(struct fill_run *r, const struct dc_tree_summary *before,
                         struct dc_err *err);
