// SPDX-License-Identifier: Apache-2.0
/* base/system/cgroup.h - the memory and processors that this process may use. */
#pragma once
#include <stdint.h>

/*
 * These return the lowest limit of this process's cgroup (v1 or v2) and its ancestors, or 0 if
 * there is none. `root` is prepended to /proc and /sys, and is "" except in tests.
 */
uint64_t dc_cgroup_find_memory_bytes(const char *root);
/* The CPU quota, rounded up to whole processors. */
uint64_t dc_cgroup_find_processors(const char *root);

/*
 * Returns the number of threads that can run at once under the affinity mask and the CPU quota,
 * from 1 to DC_THREADS_MAX. The first result is kept, since a sandbox cannot read the quota.
 */
unsigned dc_count_processors(void);
/* Returns the cgroup's memory limit, or 0 if it has none. The first result is kept here too. */
uint64_t dc_get_memory_limit(void);
