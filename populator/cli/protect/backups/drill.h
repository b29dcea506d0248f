// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/drill.h - decides whether a requested restore test has succeeded. */
#pragma once
#include "cli/common/wait.h"

/* Returns the progress of the drill for spec.drill.request, and describes it in `text`. */
enum cli_progress backups_get_drill_progress(const json_t *export, struct dc_buf *text);
