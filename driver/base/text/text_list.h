// SPDX-License-Identifier: Apache-2.0
/* base/text/text_list.h - tests whether a list contains a string. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"

/* Returns whether a comma-separated list contains item. No list contains "". */
bool dc_comma_list_contains(const char *list, const char *item);
/* texts may be NULL when n is 0. */
bool dc_strings_contain(const char *const *texts, size_t n, const char *text);
/*
 * Returns whether a JSON array contains the string. Ignores other item types, and returns false
 * for a non-array.
 */
bool dc_json_strings_contain(const json_t *array, const char *text);
