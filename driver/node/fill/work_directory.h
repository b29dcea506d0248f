// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/work_directory.h - the agent's work directory in a volume, .decant-fill-HASH, where
 * HASH derives from the fill ID. Its record of moved names is in the state directory.
 */
#pragma once
#include "archive/work_directory.h"

/*
 * Locks the volume at `dir` without writing to it. Initialise `w` with DC_NO_WORK_DIRECTORY and
 * set `content` first.
 */
int dc_work_directory_open(struct dc_work_directory *w, const char *dir, const char *state_dir,
                           const char *fill_id, struct dc_err *err);
