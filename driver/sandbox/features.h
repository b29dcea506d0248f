// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/features.h - tracks which sandbox features are missing, and decides whether a job may
 * run without them.
 */
#pragma once
#include "sandbox/job.h"
#include "sandbox/sandbox.h"

#define SANDBOX_ALL_PARTS ((1u << DC_SANDBOX_PARTS_N) - 1)

/* Sets what dc_sandbox_get_missing() returns. */
void sandbox_set_missing(unsigned missing);
unsigned sandbox_get_required_parts(enum dc_sandboxing mode);

/*
 * Logs missing sandbox features, once per process. Fails with DC_INTERNAL if the job requires
 * them.
 */
int sandbox_check_missing_features(const struct sandbox_job *job, unsigned missing,
                                   struct dc_err *err);
/*
 * Call after starting a child has failed with `*err`. Clears the error and returns 0 if
 * children are unsupported here and the job may run in this process.
 */
int sandbox_check_in_process_fallback(const struct sandbox_job *job, struct dc_err *err);
/*
 * Call if a child has ended with `*err` before it was ready. It has read no input, so the cause
 * is the host: a node agent then reports that it has no sandbox.
 */
void sandbox_explain_failed_start(const struct sandbox_job *job, struct dc_err *err);
