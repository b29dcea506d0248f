// SPDX-License-Identifier: Apache-2.0
/* sandbox/drop_privileges.h - irreversibly drops the privileges of a process. */
#pragma once
#include "sandbox/job.h"

/*
 * Enters the sandbox. Call before starting any thread, from the directory that the job writes
 * or reads. Returns a bit mask of the unavailable enum dc_confine_part features.
 */
unsigned confine_seal(const struct confine_job *job);

/* --- Individual steps. They return false if this host does not support them. --- */

/* Makes the working directory the root, and prevents opening device nodes in it. */
bool confine_root_directory(const struct confine_job *job);
/* Returns the effective capabilities as a bit mask. */
uint64_t confine_get_capabilities(void);
/* Installs the seccomp filter. This must be the last step. */
bool confine_filter_syscalls(const struct confine_job *job);
