// SPDX-License-Identifier: Apache-2.0
/*
 * lib/memory_store.h - an object store in memory. tests/unit/store runs the same tests on it as
 * on the real ones. The URL is an object's path, and access.arg the struct memory_bucket.
 */
#pragma once
#include <jansson.h>
#include <stdbool.h>

#include "base/text/buf.h"
#include "decant/err.h"
#include "store/object.h"
#include "store/store.h"

struct memory_version {
    struct memory_version *next;
    struct dc_object object; /* Its name is the whole path. */
    struct dc_buf data;      /* Padded with zeros to the object's size. */
    struct dc_object_lock lock;
    bool has_legal_hold;
    json_t *notes; /* A JSON object for the test's own use. */
};

/* Zero-initialise it, and set only the first members. */
struct memory_bucket {
    bool has_versions, has_locks;
    /* Optional. Called before each operation, which fails if this returns -1. */
    int (*admit)(const struct dc_store_call *c, const char *path, struct dc_err *err);

    struct memory_version *versions; /* Sorted by path, and then newest first. */
    struct memory_version *uploads;
    unsigned serial;
};

extern const struct dc_store_type memory_store;

void memory_bucket_done(struct memory_bucket *b);

/* The version "" means the current one. Returns NULL if there is none with data. */
struct memory_version *memory_bucket_find(const struct memory_bucket *b, const char *path,
                                          const char *version);

/* These bypass locks and admit(), as an administrator could. */
struct memory_version *memory_bucket_put(struct memory_bucket *b, const char *path,
                                         const void *data, size_t len);
void memory_bucket_erase(struct memory_bucket *b, const char *path); /* Erases all versions. */
