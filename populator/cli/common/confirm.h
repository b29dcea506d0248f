// SPDX-License-Identifier: Apache-2.0
/* cli/common/confirm.h - the user's consent to a deletion (--yes) or a loss (--accept-loss). */
#pragma once
#include "base/text/json.h"
#include "cli/options.h"

/*
 * Get the user's consent to `consequence`, a clause such as "this deletes 3 backups". Print the
 * details first. Passes with --yes, and otherwise asks on the terminal. Fails with DC_BAD_INPUT
 * if the user declines, or if there is no terminal.
 */
int cli_confirm(const struct cli_settings *s, const char *consequence, struct dc_err *err);

/*
 * Check that --accept-loss contains only names of losses, or "none". Fails with DC_BAD_INPUT.
 */
int cli_check_accepted_losses(const struct cli_settings *s, struct dc_err *err);
/*
 * Apply --accept-loss to acceptedLosses in `spec`, which is a new spec if `stored_spec` is
 * NULL, and otherwise a merge patch for it. The stored losses stay, unless the option contains
 * "none". Does nothing if that changes nothing.
 */
void cli_set_accepted_losses(const struct cli_settings *s, const json_t *stored_spec,
                             json_t *spec);
