// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/json.h - reading JSON that somebody else wrote, over jansson.
 *
 * Getters take a dotted path ("spec.claimRef.uid") and never fail: what is absent or of another
 * type answers NULL, 0 or false. A path component may not contain a dot: use dc_json_at() with
 * the keys one by one for labels and annotations. Strings with an embedded NUL answer NULL.
 */
#pragma once
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/cleanup.h"
#include "decant/err.h"

static inline void dc_json_free_at(json_t **j)
{
    json_decref(*j);
}
/* A local that drops its reference at scope end (json_decref accepts NULL). */
#define dc_autojson DC_AUTO(dc_json_free_at)

/* Parse one whole document of at most len bytes. *ret is a new reference. DC_CORRUPT. */
int dc_json_parse(const char *text, size_t len, json_t **ret, struct dc_err *err);
/* Compact text from malloc, or NULL when out of memory. */
char *dc_json_text(const json_t *j);

/* Borrowed from j. */
json_t *dc_json_at(const json_t *j, const char *path);
const char *dc_json_str(const json_t *j, const char *path);
int64_t dc_json_int(const json_t *j, const char *path);
bool dc_json_bool(const json_t *j, const char *path);
/* dc_json_str() that answers "" instead of NULL. */
const char *dc_json_text_or_empty(const json_t *j, const char *path);
/* Whether the text at path is value; what is absent counts as "". */
bool dc_json_text_is(const json_t *j, const char *path, const char *value);
/* A Kubernetes quantity ("10Gi") in bytes; 0 where there is none that dc_parse_quantity() takes. */
uint64_t dc_json_quantity(const json_t *j, const char *path);

/* Takes value; NULL, which json_object_set_new() takes for a failure of its own, answers false too. */
bool dc_json_put(json_t *object, const char *key, json_t *value);
/* The same at the end of object[key], an array that is made where there is none. */
bool dc_json_append(json_t *object, const char *key, json_t *value);
/* The member that is an object, which is added if need be. Borrowed; NULL: out of memory. */
json_t *dc_json_object_at(json_t *object, const char *key);

/* In an array of objects the first whose text under key is value: a condition by its type. */
json_t *dc_json_find(const json_t *array, const char *key, const char *value);

/* metadata.annotations[key] and metadata.labels[key] of a Kubernetes object; NULL when absent. */
const char *dc_json_annotation(const json_t *object, const char *key);
const char *dc_json_label(const json_t *object, const char *key);
/* Whether a Kubernetes object has a deletionTimestamp: it stays until its finalizers are gone. */
bool dc_json_is_deleting(const json_t *object);
/* Below 0 if Kubernetes created a before b, 0 if in the same second. NULL is the oldest. */
int dc_json_compare_creation(const json_t *a, const json_t *b);
/* Whether two Kubernetes objects have the same UID. */
bool dc_json_is_same_object(const json_t *a, const json_t *b);
/* Whether a Kubernetes object has the condition of this type in status.conditions, with status True. */
bool dc_json_has_condition(const json_t *object, const char *type);
