// SPDX-License-Identifier: Apache-2.0
/*
 * archive/patterns.h - include and exclude patterns. A pattern list is NULL-terminated, and may
 * itself be NULL.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"

#define FILE_PATTERNS_MAX 64

int patterns_validate(const char *const *patterns, struct dc_err *err);
/* Returns one bit for each pattern that matches. */
uint64_t patterns_match(const char *const *patterns, const char *name);
/*
 * Like patterns_match(), but a pattern that matches a directory also matches everything in it.
 */
uint64_t patterns_match_tree(const char *const *patterns, const char *name);
/*
 * Fails with DC_NOT_FOUND if any pattern's bit is not set. `purpose` is "include" or "exclude".
 */
int patterns_require_matches(const char *const *patterns, uint64_t bits, const char *purpose,
                             struct dc_err *err);
