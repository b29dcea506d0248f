// SPDX-License-Identifier: Apache-2.0
/*
 * kube/json_span.h - finds values in JSON text without parsing it, which takes ten times as
 * long and up to thirty times the text's memory.
 *
 * Meant for responses of the API server: keys are compared without unescaping, and skipped text
 * is not validated. Invalid JSON gives arbitrary spans within the text.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/text/json.h"

/*
 * The borrowed text of one JSON value. `at` is NULL for a missing value, which all functions
 * accept.
 */
struct dc_json_span {
    const char *at;
    size_t len;
};

/* Return the first value in `text`, or an empty span if it is truncated. */
struct dc_json_span dc_span_first(const char *text, size_t len);
struct dc_json_span dc_span_member(struct dc_json_span object, const char *key);
/*
 * Advance *item to the array's next element, or to the first if *item is empty. Returns false
 * at the end.
 */
bool dc_span_next(struct dc_json_span array, struct dc_json_span *item);

/* Whether the value is the string `text`, which must not need escaping. */
bool dc_span_is(struct dc_json_span value, const char *text);
bool dc_span_is_true(struct dc_json_span value);
/* Parse the value. Returns NULL if it is missing or invalid. */
json_t *dc_span_parse(struct dc_json_span value);
