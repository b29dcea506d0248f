// SPDX-License-Identifier: Apache-2.0
/*
 * lib/memory_store.h - a store in memory, which tests/unit/store holds to the same contract as
 * the real ones. The url is the path of an object, and access.arg the struct memory_bucket.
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
    struct dc_object object; /* its name is the whole path */
    struct dc_buf data;      /* zeros follow, up to the object's size */
    struct dc_object_lock lock;
    bool has_legal_hold;
    json_t *notes; /* an object, for the test */
};

/* Begins as zeros, but for what stands first. */
struct memory_bucket {
    bool has_versions, has_locks;
    /* NULL, or sees each call first; -1 is its failure. */
    int (*admit)(const struct dc_store_call *c, const char *path, struct dc_err *err);

    struct memory_version *versions; /* by path, and of one path the latest first */
    struct memory_version *uploads;
    unsigned serial;
};

extern const struct dc_store_type memory_store;

void memory_bucket_done(struct memory_bucket *b);

/* version "": the current one. NULL: there is none with data. */
struct memory_version *memory_bucket_find(const struct memory_bucket *b, const char *path,
                                          const char *version);

/* Past locks and admit(), as an administrator could. */
struct memory_version *memory_bucket_put(struct memory_bucket *b, const char *path,
                                         const void *data, size_t len);
void memory_bucket_erase(struct memory_bucket *b, const char *path); /* all its versions */
