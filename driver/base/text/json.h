// SPDX-License-Identifier: Apache-2.0
/*
 * base/text/json.h - jansson helpers for reading untrusted JSON.
 *
 * Getters take a dotted path ("spec.claimRef.uid") and never fail: a missing or mistyped value
 * yields NULL, 0 or false. A string with an embedded NUL yields NULL. Path components cannot
 * contain dots, so use dc_json_label() and dc_json_annotation() for such keys.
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
/* Declares a local json_t pointer that is released at the end of its scope. It may be NULL. */
#define dc_autojson DC_AUTO(dc_json_free_at)

/* Parses a complete document of len bytes. *ret is a new reference. Fails with DC_CORRUPT. */
int dc_json_parse(const char *text, size_t len, json_t **ret, struct dc_err *err);
/* Serialises j as compact JSON. Returns a malloc'ed string, or NULL if out of memory. */
char *dc_json_text(const json_t *j);

/* Return the value at path. Pointers are borrowed from j. */
json_t *dc_json_at(const json_t *j, const char *path);
const char *dc_json_str(const json_t *j, const char *path);
int64_t dc_json_int(const json_t *j, const char *path);
bool dc_json_bool(const json_t *j, const char *path);
/* Like dc_json_str(), but returns "" instead of NULL. */
const char *dc_json_text_or_empty(const json_t *j, const char *path);
/* Returns whether the string at path equals value. A missing string counts as "". */
bool dc_json_text_is(const json_t *j, const char *path, const char *value);
/*
 * Returns the Kubernetes quantity ("10Gi") at path in bytes, or 0 if it is missing or invalid.
 */
uint64_t dc_json_quantity(const json_t *j, const char *path);

/* Return the RFC 3339 time at path as Unix time, or 0 if it is missing or invalid. */
int64_t dc_time_s(const json_t *j, const char *path);
int64_t dc_time_ms(const json_t *j, const char *path);
/*
 * Returns the seconds since the time at path: 0 if it is in the future, and -1 if it is missing
 * or invalid.
 */
int64_t dc_time_age_s(const json_t *j, const char *path, int64_t now_ms);
/*
 * Returns a Unix time as a new RFC 3339 string, limited to the year 9999. Returns NULL unless
 * time_s is positive.
 */
json_t *dc_time_to_json(int64_t time_s);

/*
 * Sets object[key], stealing the reference to value. Returns false on failure or if value is
 * NULL.
 */
bool dc_json_put(json_t *object, const char *key, json_t *value);
/*
 * Appends value to the array object[key], creating it if needed. Steals the reference to value.
 */
bool dc_json_append(json_t *object, const char *key, json_t *value);
/*
 * Returns a borrowed reference to the object object[key], creating it if needed, or NULL if out
 * of memory.
 */
json_t *dc_json_object_at(json_t *object, const char *key);

/*
 * Returns the first object in array whose `key` equals value, such as a container by its name,
 * or NULL.
 */
json_t *dc_json_find(const json_t *array, const char *key, const char *value);

/*
 * metadata.annotations[key] and metadata.labels[key] of a Kubernetes object; NULL when absent.
 */
const char *dc_json_annotation(const json_t *object, const char *key);
const char *dc_json_label(const json_t *object, const char *key);
/* Like dc_json_annotation(), but returns "" instead of NULL. */
const char *dc_json_annotation_or_empty(const json_t *object, const char *key);
/*
 * Whether a Kubernetes object has a deletionTimestamp: it stays until its finalizers are gone.
 */
bool dc_json_is_deleting(const json_t *object);
/*
 * Compares creation timestamps. Returns a negative value if a is older than b, and 0 for the
 * same second. NULL sorts first.
 */
int dc_json_compare_creation(const json_t *a, const json_t *b);
/* Whether two Kubernetes objects have the same UID. */
bool dc_json_is_same_object(const json_t *a, const json_t *b);
/* Return the condition of this type, or NULL, given a Kubernetes object or only its status. */
json_t *dc_json_condition(const json_t *object, const char *type);
json_t *dc_json_status_condition(const json_t *status, const char *type);
/*
 * Whether a Kubernetes object has the condition of this type in status.conditions, with status
 * True.
 */
bool dc_json_has_condition(const json_t *object, const char *type);
