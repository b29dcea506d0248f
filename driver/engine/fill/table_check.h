// SPDX-License-Identifier: Apache-2.0
/*
 * fill/table_check.h - verifies the restore of a backup's files against the backup's table.
 *
 *   load the table -> compare the archive while it is unpacked -> compare the restored files
 *
 * The first comparison finds damage in the backup, and the second finds faults of the target.
 * The second replaces the sink's own read-back, which remains for a backup whose table cannot
 * be used. Functions that fail set `f->err`.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/stage.h"

struct dc_archive_checker;
struct dc_fill;
struct table_check;

/*
 * Call once the source's format is known, and again after DC_PULL_WAIT. Sets `f->verify.table`
 * if there are files to compare. Returns DC_PULL_END when done.
 */
enum dc_pull table_check_load(struct dc_fill *f);
/* Returns what the archive sink has to call, or NULL if `c` is. */
const struct dc_archive_checker *table_check_get_checker(const struct table_check *c);
/*
 * Compares the restored files, once they are flushed. Call it again after DC_PULL_WAIT. Adds
 * the result to `f->report`, and returns DC_PULL_END.
 */
enum dc_pull table_check_compare_tree(struct dc_fill *f);
uint64_t table_check_get_bytes(const struct table_check *c);

/* Returns true once no comparison of files is running. `c` may be NULL. */
bool table_check_cancel(struct table_check *c);
/* Close the sink first. `c` may be NULL. */
void table_check_free(struct table_check *c);
