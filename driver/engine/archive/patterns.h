// SPDX-License-Identifier: Apache-2.0
/* archive/patterns.h - include and exclude patterns. A list ends with NULL, or is NULL. */
#pragma once
#include <stdint.h>

#include "decant/err.h"

#define FILE_PATTERNS_MAX 64

int patterns_validate(const char *const *patterns, struct dc_err *err);
/* Returns one bit for each pattern that matches. */
uint64_t patterns_match(const char *const *patterns, const char *name);
/* The same, and a pattern that matches a directory also matches everything in it. */
uint64_t patterns_match_tree(const char *const *patterns, const char *name);
/* DC_NOT_FOUND if the bit of a pattern is not set. purpose: "include" or "exclude". */
int patterns_require_matches(const char *const *patterns, uint64_t bits, const char *purpose,
                             struct dc_err *err);
