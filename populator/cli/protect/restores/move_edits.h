// SPDX-License-Identifier: Apache-2.0
/* cli/protect/restores/move_edits.h - prints the edits that manifests need after a move. */
#pragma once
#include <stdio.h>

#include "restores/sources.h"

/*
 * Print the edits that the target's manifests need after this move and all earlier ones.
 * `status` is the move's initial status. Until the move has succeeded, the advice is
 * conditional.
 */
void cli_print_move_edits(FILE *out, const json_t *move, const json_t *status,
                          const struct dc_wr_findings *f, bool has_succeeded,
                          const char *kubectl_options);
