// SPDX-License-Identifier: Apache-2.0
/* sandbox/child_task.h - runs a task (see sandbox/task.h) in the sandboxed child. */
#pragma once
#include "decant/err.h"
#include "sandbox/job.h"
#include "sandbox/task.h"

/*
 * Runs the task that `job` specifies. `tasks` is NULL or a NULL-terminated list. The caller
 * sets `loop`, `stopped` and `arg` in `call`.
 */
int sandbox_run_task(const struct dc_task *const *tasks, const struct sandbox_job *job,
                     struct dc_task_call call, struct dc_err *err);
