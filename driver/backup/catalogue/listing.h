// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/listing.h - the listed objects of each directory, stored compactly because a URL
 * may have millions. An object takes about 100 bytes.
 */
#pragma once

#include "base/text/json.h"
#include "store/object.h"

struct dc_listed_object {
    uint64_t size;
    int64_t modified_s;
    bool is_archived;
    char name[]; /* Followed by the ETag. */
};

struct dc_directory {
    struct dc_listed_object **objects; /* Sorted by name, and followed by NULL. */
    size_t n;
    bool is_denied; /* The credentials may not list it, so its objects are unknown. */
    bool is_counted_as_backup; /* The memory for a backup has been reserved. */
    char name[];
};

/* A zeroed listing is empty. Directories keep their addresses until dc_listing_done(). */
struct dc_listing {
    struct dc_directory **directories;
    size_t n;
    json_t *positions; /* Map from a directory's name to its position in `directories`. */
};

void dc_listing_done(struct dc_listing *l);

struct dc_directory *dc_listing_find(const struct dc_listing *l, const char *name, size_t len);
/* Returns the directory with this name, adding it if necessary, or NULL if out of memory. */
struct dc_directory *dc_listing_add(struct dc_listing *l, const char *name, size_t len);
/* Returns whether a directory with this name has objects. */
bool dc_listing_has_directory(const struct dc_listing *l, const char *name);

/* Adds or replaces an object. Returns false if out of memory. */
bool dc_directory_put(struct dc_directory *d, const char *name, const struct dc_object *o);
/* d may be NULL. */
const struct dc_listed_object *dc_directory_find(const struct dc_directory *d,
                                                 const char *name);
/* Returns "" if the store has reported none. */
const char *dc_listed_object_etag(const struct dc_listed_object *o);

#define dc_directory_foreach(d, o) \
    for (struct dc_listed_object * o, *const *o##_at = (d)->objects; (o = *o##_at); o##_at++)
