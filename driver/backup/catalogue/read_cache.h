// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/read_cache.h - a cache that avoids re-reading unchanged backups.
 *
 * The bucket is still listed every time. An entry is only used if the listing shows the same
 * ETag, size and date for every object that it was read from or depends on. The controller
 * keeps the cache in memory, so write access to the bucket does not allow forging it.
 */
#pragma once

#include "catalogue/catalogue.h"

/* Applies cached data to a freshly listed catalogue. Empty or invalid data is ignored. */
void dc_summary_apply(struct dc_catalogue *c, const void *data, size_t len);

/*
 * Serialises the cache for the next run, with as many of the newest backups as fit. Returns a
 * malloc'ed buffer, or NULL if there is nothing to cache or memory runs out.
 */
void *dc_summary_make(const struct dc_catalogue *c, size_t *ret_len);
