// SPDX-License-Identifier: Apache-2.0
/*
 * plan/observed_cache.h - the part of observed.h about the cache of an Import or Clone: see
 * shared/volumes/cache_pvc.h.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/*
 * The state of the cached volume that matches the PVC's source, or that is being cloned for the
 * PVC.
 */
enum dc_cached_state {
    DC_CACHED_UNVERSIONED, /* The source has not been probed, or has no version identifier. */
    DC_CACHED_NONE,
    /* The volume is waiting for room, for its data, or for an old volume to be deleted. */
    DC_CACHED_PENDING,
    DC_CACHED_READY,
    DC_CACHED_UNUSABLE,
};

/* Whether a PVC lacks quota or storage; all zeros if not. See observe/storage_shortage.h. */
struct dc_obs_shortage {
    enum { DC_LACKS_NOTHING, DC_LACKS_QUOTA, DC_LACKS_STORAGE } lacks;
    /* What the cache could evict. DC_EVICTABLE_IDLE is a spare or a failed volume. */
    enum { DC_EVICTABLE_NONE, DC_EVICTABLE_VOLUME, DC_EVICTABLE_IDLE } evictable;
    bool eviction_in_progress; /* A cache PVC is already being evicted. */
};

/* If the PVC does not use a cache, all fields are zero and the strings are NULL. */
struct dc_obs_cache {
    bool wanted;
    bool encrypted; /* The source is encrypted, and so is never cached. */
    bool of_clone;  /* The source is a Clone, whose version is known without a probe. */
    bool local;     /* `state` describes the local copy on the PVC's node. */
    enum dc_cached_state state;
    const char *name;    /* The name of the cache PVC, or "". */
    const char *problem; /* The reason for DC_CACHED_UNUSABLE. */
    /*
     * How much longer to wait in DC_CACHED_PENDING, or 0 if the cache PVC has its own timeouts.
     */
    uint64_t wait_ms;
    /* The volume is ready, but may be outdated by a pod that has not been reported yet. */
    bool awaits_pod_watch;
    /* The API server's error that is blocking the cached volume, or NULL. */
    const char *refusal;
    bool gone;    /* The cached volume that is being cloned is gone or terminating. */
    bool may_ask; /* The PVC may request a new cached volume. */
    bool stale;   /* The result of the probe is too old to use. */
    bool spare;   /* A suitable spare is available. */
    /* The size of the cached volume and its spares if the PVC requests less, or else 0. */
    uint64_t enlarged_bytes;

    /* The spare that the temporary PVC has reserved is still available. */
    bool spare_is_available;

    /* The PVC itself belongs to the cache, as a cached volume or a spare. */
    bool is_cache_pvc;
    bool is_spare;
    bool admitted;
    /* The source no longer has the version that this cache PVC is meant to hold. */
    bool outdated;
    const char *given_up; /* Why this cache PVC was marked as unusable, or "". */
};

static inline bool dc_cache_is_awaited(const struct dc_obs_cache *c)
{
    return (!c->is_cache_pvc || c->local) &&
           (c->state == DC_CACHED_PENDING || (c->state == DC_CACHED_NONE && c->may_ask));
}
