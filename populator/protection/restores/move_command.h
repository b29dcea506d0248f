// SPDX-License-Identifier: Apache-2.0
/* restores/move_command.h - the command that repeats or continues a move. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/*
 * Appends the command without its namespace. It accepts `losses` in addition to those in the
 * spec. Returns false if no command can express the spec, or if it does not fit.
 */
bool dc_wr_format_move_command(const json_t *restore, unsigned losses, struct dc_buf *command);
