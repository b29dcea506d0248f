// SPDX-License-Identifier: Apache-2.0
/* base/text/text_list.h - whether a list of texts has a certain one. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"

/* texts may be NULL when n is 0. */
bool dc_texts_have(const char *const *texts, size_t n, const char *text);
/* What is no array has none, and an item that is no string is passed over. */
bool dc_json_texts_have(const json_t *array, const char *text);
