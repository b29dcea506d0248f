// SPDX-License-Identifier: Apache-2.0
/* confine/child_task.h - a child that runs one task of confine/task.h. */
#pragma once
#include "confine/job.h"
#include "confine/task.h"
#include "decant/err.h"

/* tasks: NULL, or NULL-terminated. call: its loop, stopped() and arg are set. */
int confine_run_task(const struct dc_task *const *tasks, const struct confine_job *job,
                     struct dc_task_call call, struct dc_err *err);
