// SPDX-License-Identifier: Apache-2.0
/* runtime/process/program.h - main() of a program that consists of controllers. */
#pragma once
#include "runtime/frame/controller.h"

/*
 * Parse the options, and run the controllers until a signal arrives. Returns the exit code: 0
 * after a requested stop, 1 on failure, or 2 for invalid options. `summary` is one line for
 * --help.
 */
int dc_run_controllers(const char *summary, const struct dc_controller_entry *entries, int argc,
                       char **argv);
