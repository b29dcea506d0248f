// SPDX-License-Identifier: Apache-2.0
/*
 * cache/plan.h - a pure function that chooses the next change to the cached volumes and their
 * spares.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/program/opts.h"

struct dc_cache_limits {
    uint64_t cluster_bytes, namespace_bytes;
    uint64_t max_days; /* Maximum age of a cached volume, or 0 for no limit. */
    /* Namespaces that share cached volumes; see dc_cache_is_shared(). */
    struct dc_opt_list shared;
};

/* One PVC of the cache. Strings are borrowed, and times are in milliseconds since the epoch. */
struct dc_cache_item {
    const char *ns, *source, *version;
    /*
     * For a spare (pre-populated clone) or a node-local copy: the cached volume that it was
     * made from, or NULL if that is gone.
     */
    const struct dc_cache_item *parent;
    uint64_t bytes; /* The size that counts against the limits. */
    /* When the PVC was created, its source version seen, and it was last used (0 for never). */
    int64_t created_ms, seen_ms, used_ms;
    unsigned number;          /* For a spare: its index. */
    unsigned spares;          /* For a cached volume: the desired number of spares. */
    const char *spares_ns;    /* The namespace whose limit the spares count against. */
    int64_t spare_refused_ms; /* When a spare was last rejected or evicted for space, or 0. */
    bool spare;
    bool copy; /* A copy for nodes that cannot reach the original. */
    /* The source is a DataSource, whose current and next versions are both kept. */
    bool is_published;
    bool admitted, filled, deleting;
    bool busy;     /* A PVC is being populated from this one. */
    bool unwanted; /* No Import or Clone has this source, or Decant is being uninstalled. */
    bool lost;     /* The volume is lost, damaged, modified, or bound to another PVC. */
    bool replaced; /* The Clone's source has been deleted or replaced, or is being written. */
    /*
     * This pre-populated spare may already belong to a user, so the cache must not delete it.
     */
    bool maybe_used;
    bool given_up;
    bool changed; /* Abandoned because the source's version has changed. */
    /* Abandoned because a quota or the storage needs the space for other volumes. */
    bool displaced;
};

enum dc_cache_step {
    DC_CACHE_IDLE,
    DC_CACHE_DELETE,
    DC_CACHE_ADMIT,
    DC_CACHE_REFUSE,
    DC_CACHE_RECORD_USE,
    DC_CACHE_ADD_SPARE,
    DC_CACHE_ADD_VERSION, /* Chosen by cache/versions.h instead of DC_CACHE_IDLE. */
};

struct dc_cache_plan {
    enum dc_cache_step step;
    /* The item to act on. For DC_CACHE_ADD_SPARE, the cached volume. */
    const struct dc_cache_item *item;
    const char *why; /* For DC_CACHE_DELETE: a one-word reason for the log and metrics. */
    /* For DC_CACHE_REFUSE: the namespace's limit was reached, not the cluster's. */
    bool namespace_limit_reached;
    unsigned number;  /* For DC_CACHE_ADD_SPARE: the new spare's index. */
    uint64_t wait_ms; /* For DC_CACHE_IDLE: when to plan again, or 0 to wait for a change. */
};

struct dc_cache_world {
    const struct dc_cache_item *items;
    size_t n;
    const struct dc_cache_limits *limits;
    int64_t now_ms;
};

/* Choose the next step. */
void dc_cache_plan_next(const struct dc_cache_world *w, struct dc_cache_plan *ret);
/* Return the total size of the admitted PVCs, which use or may use storage. */
uint64_t dc_cache_usage(const struct dc_cache_world *w);
