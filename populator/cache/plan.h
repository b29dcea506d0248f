// SPDX-License-Identifier: Apache-2.0
/* cache/plan.h - from all cached volumes and spares to the one write that is next, as a pure function. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/program/opts.h"

struct dc_cache_limits {
    uint64_t cluster_bytes, namespace_bytes;
    uint64_t max_days;         /* of a cached volume; 0: any age */
    struct dc_opt_list shared; /* namespaces: see dc_cache_is_shared() */
};

/* A cache claim. Texts are borrowed. Times are milliseconds since 1970. */
struct dc_cache_item {
    const char *ns, *source, *version;
    const struct dc_cache_item
        *of;        /* of a spare or a copy: its cached volume; NULL: that is gone */
    uint64_t bytes; /* that it counts for */
    int64_t made_ms, seen_ms, used_ms; /* used 0: never */
    unsigned number;                   /* of a spare */
    unsigned spares;                   /* of a cached volume: how many it is to have */
    const char *spares_ns;             /* ... and against whose limit they count */
    int64_t spare_refused_ms; /* ... and when one was last refused, or displaced; 0: none was */
    bool spare;
    bool copy; /* a local copy */
    bool admitted, filled, going;
    bool busy;     /* a claim is being made from it */
    bool unwanted; /* no Import or Clone has its source, or Decant is uninstalled */
    bool lost;     /* DC_CONTENT_GONE */
    bool replaced; /* what its Clone names is gone, another one, or being written */
    /* It is a spare that may have reached a user, so it is not for the cache to delete. */
    bool maybe_used;
    bool given_up;
    bool changed;   /* ... as the source is not its version any more */
    bool displaced; /* ... as a quota or the storage has no room for it beside others */
};

enum dc_cache_step {
    DC_CACHE_REST,
    DC_CACHE_DELETE,
    DC_CACHE_ADMIT,
    DC_CACHE_REFUSE,
    DC_CACHE_NOTE_USE,
    DC_CACHE_ADD_SPARE,
};

struct dc_cache_plan {
    enum dc_cache_step step;
    const struct dc_cache_item *item; /* ADD_SPARE: its cached volume */
    const char *why;                  /* DELETE: one word, for the log and for metrics */
    bool of_namespace;                /* REFUSE: that limit is in the way, else the cluster's */
    unsigned number;                  /* ADD_SPARE */
    uint64_t wait_ms;                 /* REST: 0: until something changes */
};

struct dc_cache_world {
    const struct dc_cache_item *items;
    size_t n;
    const struct dc_cache_limits *limits;
    int64_t now_ms;
};

/* False: out of memory. */
bool dc_cache_plan_next(const struct dc_cache_world *w, struct dc_cache_plan *ret);
/* What holds storage, or may. */
uint64_t dc_cache_usage(const struct dc_cache_world *w);
