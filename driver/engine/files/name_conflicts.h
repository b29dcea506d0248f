// SPDX-License-Identifier: Apache-2.0
/*
 * files/name_conflicts.h - finds conflicting paths in an unsorted list, using at most 16 MiB.
 */
#pragma once
#include <stdatomic.h>

#include "files/file_list.h"

/*
 * Fails with DC_BAD_INPUT if a file is listed twice or is also a directory. Takes seconds for
 * millions of files. Fails with DC_CANCELLED if `*stop` is set.
 */
int name_conflicts_check(const struct file_list *l, const atomic_bool *stop,
                         struct dc_err *err);
/*
 * Sets the error for a conflict at `path` and returns -1. `is_mixed` means that one entry is a
 * directory.
 */
int name_conflicts_fail(const char *path, bool is_mixed, struct dc_err *err);
