// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/required_memory.h - allocation for programs that cannot continue without memory.
 *
 * The controller, the gateway, the CSI driver and the commands are killed by their cgroup long
 * before malloc() fails, so they exit instead of checking each allocation. libdecant, the agent
 * and the sandboxed child must survive a failure, and never use this file.
 */
#pragma once
#include <stddef.h>

/*
 * Sets the exit code for a failed allocation, which is 1 by default, and makes Jansson's
 * allocations exit too. Call it before Jansson is used.
 *
 * Jansson's constructors still return NULL for a NULL argument or invalid UTF-8, so check them
 * where text comes from a user, a server or a driver.
 */
void dc_require_memory(int exit_code);

/* Returns `memory`, the result of an allocation, or exits if it is NULL. */
__attribute__((returns_nonnull)) void *dc_xcheck(void *memory);

/* Like the functions of libc, but they never return NULL, not even for a size of 0. */
__attribute__((returns_nonnull, malloc, alloc_size(1))) void *dc_xmalloc(size_t size);
__attribute__((returns_nonnull, malloc, alloc_size(1, 2))) void *dc_xcalloc(size_t n,
                                                                            size_t size);
__attribute__((returns_nonnull)) void *dc_xreallocarray(void *memory, size_t n, size_t size);
__attribute__((returns_nonnull, malloc, nonnull)) char *dc_xstrdup(const char *text);
__attribute__((returns_nonnull, malloc, nonnull)) char *dc_xstrndup(const char *text,
                                                                    size_t max);
__attribute__((returns_nonnull, malloc, format(printf, 1, 2))) char *dc_xasprintf(
    const char *fmt, ...);
