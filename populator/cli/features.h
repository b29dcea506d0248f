// SPDX-License-Identifier: Apache-2.0
/* cli/features.h - the commands that a reduced build of decant leaves out. */
#pragma once
#include "base/program/opts.h"
#include "sandbox/task.h"

/* The NULL-terminated task list to pass to dc_sandboxed_main(). */
extern const struct dc_task *const cli_sandbox_tasks[];

/* If this build leaves out the command, such as "backup", prints why and returns true. */
bool cli_refuse_missing_command(const char *command);

/* The rows of the top-level help, without the commands that this build leaves out. */
struct cli_overview {
    struct dc_manual_section sections[8];
    struct dc_manual_row rows[40];
};
void cli_filter_overview(const struct dc_manual_section *all, struct cli_overview *ret);
