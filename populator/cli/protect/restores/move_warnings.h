// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/restores/move_warnings.h - warns about what delays a move, and about what it
 * affects.
 */
#pragma once
#include "cli/common/cluster_session.h"
#include "restores/sources.h"

/* `status` is the move's initial status. Skips what the user may not read. */
void cli_warn_about_move(struct cli_session *s, const json_t *move, const json_t *status,
                         const struct dc_wr_findings *f);
