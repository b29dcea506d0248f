// SPDX-License-Identifier: Apache-2.0
/* confine/seal.h - a process gives up its rights, for good. */
#pragma once
#include "confine/job.h"

/*
 * Before the first thread starts, and in the directory that it fills or reads. Answers bit N for each enum dc_confine_part N that
 * could not be had.
 */
unsigned confine_seal(const struct confine_job *job);

/* --- Its steps. False: not possible here. --- */

/* directory.c: nothing outside the working directory has a name, and no device that is made in it can be opened. */
bool confine_root_directory(const struct confine_job *job);
/* directory.c: bit N for each effective capability N. */
uint64_t confine_get_capabilities(void);
/* syscalls.c: the last one. */
bool confine_filter_syscalls(const struct confine_job *job);
