// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/prefetch.h - fetches the small objects of several backups concurrently, so that
 * the code that parses them can read one after another without waiting for the store.
 *
 * An object that was not fetched, for whatever reason, is read when it is needed. Only that
 * read reports errors.
 */
#pragma once

#include "catalogue/listing.h"
#include "push/store_prefix.h"

/* The objects of one batch. A zeroed struct is empty. */
struct dc_prefetch {
    struct dc_fetched_object *objects;
    size_t n;
    uint64_t bytes;
};

/* Discards the batch. */
void dc_prefetch_done(struct dc_prefetch *r);

/* Returns whether the batch is large enough to be fetched. It still accepts more objects. */
bool dc_prefetch_is_due(const struct dc_prefetch *r);
/* Adds the first `len` bytes of an object to the batch, if it has room. */
void dc_prefetch_add(struct dc_prefetch *r, const struct dc_directory *d,
                     const struct dc_listed_object *o, uint64_t len);
/*
 * Fetches the batch from the directories below `top`. Does nothing if that would save no time.
 * Fails only if the store's loop is stopped.
 */
int dc_prefetch_fetch(struct dc_prefetch *r, const struct dc_store_prefix *top,
                      struct dc_err *err);

/*
 * Like dc_prefix_read_range() for the current version, but uses fetched data if there is any.
 * `o` is the object's entry in the listing.
 */
int dc_prefetch_read(const struct dc_prefetch *r, const struct dc_store_prefix *f,
                     const struct dc_listed_object *o, struct dc_call_range *range,
                     struct dc_err *err);
/* Like dc_prefix_load() for the current version. `d` is the listing of f. */
int dc_prefetch_load(const struct dc_prefetch *r, const struct dc_store_prefix *f,
                     const struct dc_directory *d, const char *name, struct dc_buf *ret,
                     struct dc_err *err);
