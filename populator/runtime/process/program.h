// SPDX-License-Identifier: Apache-2.0
/* runtime/process/program.h - main() of a program that consists of controllers. */
#pragma once
#include "runtime/frame/controller.h"

/*
 * Read the options, run the controllers until a signal comes. The answer is the exit code: 0 asked to end,
 * 1 could not start or go on, 2 wrong options. summary: one line for --help.
 */
int dc_run_controllers(const char *summary, const struct dc_controller_entry *entries, int argc,
                       char **argv);
