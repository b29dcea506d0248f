// SPDX-License-Identifier: Apache-2.0
/* sandbox/drop_privileges.h - irreversibly drops the privileges of a process. */
#pragma once
#include "sandbox/job.h"

/*
 * Enters the sandbox. Call before starting any thread, from the directory that the job writes
 * or reads. Returns a bit mask of the unavailable enum dc_sandbox_part features.
 */
unsigned sandbox_drop_privileges(const struct sandbox_job *job);

/* --- Individual steps. They return false if this host does not support them. --- */

/* Makes the working directory the root, and prevents opening device nodes in it. */
bool sandbox_enter_chroot(const struct sandbox_job *job);
/* Returns the effective capabilities as a bit mask. */
uint64_t sandbox_get_capabilities(void);
/* Installs the seccomp filter. This must be the last step. */
bool sandbox_filter_syscalls(const struct sandbox_job *job);
/* Writes to a file in /proc/self, and ignores errors. */
void sandbox_write_proc_file(const char *path, const char *text);
