// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/small_file.h - reads a small file, such as a token or a key, into memory.
 *
 * Unlike dc_file_read(), these functions follow symbolic links and read until the end of the
 * file, so they work for mounted Secrets, pipes and /proc. They leave no other copy of the
 * contents in memory.
 */
#pragma once
#include <stddef.h>

#include "decant/err.h"

/*
 * Reads a file of at most `max` bytes into a NUL-terminated buffer, which the caller frees.
 * ret_len may be NULL. Fails with DC_NOT_FOUND, DC_DENIED, DC_BAD_INPUT (too large, or a
 * directory), DC_UNAVAILABLE or DC_NO_MEMORY.
 */
int dc_small_file_read(const char *path, size_t max, char **ret, size_t *ret_len,
                       struct dc_err *err);
/* Like dc_small_file_read() for the text file dir/name. An empty file is DC_BAD_INPUT. */
int dc_small_file_read_text(const char *dir, const char *name, size_t max, char **ret,
                            struct dc_err *err);
