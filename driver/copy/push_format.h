// SPDX-License-Identifier: Apache-2.0
/* copy/push_format.h - in which format decant push stores DISK, by what that holds and by the name in URL. */
#pragma once
#include "copy/options.h"
#include "push/push.h"

bool cli_push_is_to_registry(const struct cli_settings *s);
bool cli_push_is_to_chain(const struct cli_settings *s);

/*
 * Reads the head of DISK, and sets format, content and disk_name. *ret_lookalike: it is stored in a way that only
 * comes back unchanged with a stated compression. DC_BAD_INPUT: the disk would not come back, or the name would mislead.
 */
int cli_push_choose_format(const struct cli_settings *s, struct dc_push_spec *spec,
                           bool *ret_lookalike, struct dc_err *err);
