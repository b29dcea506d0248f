// SPDX-License-Identifier: Apache-2.0
/* cache/observe.h - converts the cache's PVCs into the input of the cache plan. */
#pragma once
#include "cache/plan.h"
#include "runtime/frame/view.h"

struct dc_cache_observation {
    const json_t *claims;        /* Array of PVCs, owned by the view. */
    struct dc_cache_item *items; /* One item for each PVC, in the same order. */
    size_t n;
};

/*
 * Observe all of the cache's PVCs if `source` is NULL. Otherwise observe those of one source,
 * for an Import's status, and omit what depends on other Imports and users' PVCs, which would
 * take quadratic time.
 */
void dc_cache_observe(struct dc_view *view, const char *source,
                      struct dc_cache_observation *ret);
void dc_cache_observation_done(struct dc_cache_observation *s);

/*
 * Among the Imports or Clones with this cached PVC's source, return the one that requests the
 * most spares, or NULL. For the cache of a DataSource, return that DataSource.
 */
const json_t *dc_cache_find_source(struct dc_view *view, const json_t *claim);

/* The first member of the cache controller's context. */
struct dc_cache_context {
    const struct dc_cache_limits *limits;
    /*
     * Maps a cached PVC's name to {"at", "message"} if its last spare was rejected or evicted
     * for space, or if it holds a DataSource's version and has itself failed.
     */
    json_t *refusals;
};
/* The dc_view_subscribe() topic for changes to the records of rejected spares. */
#define DC_CACHE_REFUSALS "refused spares"

static inline const struct dc_cache_limits *dc_cache_limits_of(const struct dc_view *view)
{
    return ((const struct dc_cache_context *)view->context)->limits;
}

/* Return the record in `refusals` for the cached PVC with this name, or NULL. */
static inline const json_t *dc_cache_get_refusal(const struct dc_view *view, const char *name)
{
    return json_object_get(((const struct dc_cache_context *)view->context)->refusals, name);
}
