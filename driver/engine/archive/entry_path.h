// SPDX-License-Identifier: Apache-2.0
/* archive/entry_path.h - validates and normalises the paths of archive entries. */
#pragma once
#include <limits.h>
#include <stddef.h>

#include "decant/err.h"

#define ENTRY_PATH_SHOW 200 /* Buffer size for a path in a message. */

/*
 * Formats a path for messages: "" becomes ".", unprintable characters are escaped, and long
 * paths end in "...". Returns ret.
 */
const char *entry_path_show(const char *name, char ret[ENTRY_PATH_SHOW]);

/*
 * Removes "." components and redundant slashes. A result of "" means the root. Fails with
 * DC_BAD_INPUT if path is NULL, empty, absolute or too long, or has a ".." component.
 */
int entry_path_clean(const char *path, char ret[PATH_MAX], struct dc_err *err);

/* Returns the last path component, and sets *ret_parent to the length of the parent path. */
const char *entry_path_basename(const char *path, size_t *ret_parent);
