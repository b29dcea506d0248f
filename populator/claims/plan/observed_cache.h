// SPDX-License-Identifier: Apache-2.0
/* plan/observed_cache.h - the part of observed.h about the cache of an Import or Clone: see agents/cache_claim.h. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* Of the cached volume that has the version which the claim has found, or from which its hidden claim is made. */
enum dc_cached_state {
    DC_CACHED_UNVERSIONED, /* the source has not been asked, or does not tell its versions apart */
    DC_CACHED_NONE,
    DC_CACHED_COMING, /* waits for room, is being filled, or its predecessor is going */
    DC_CACHED_READY,
    DC_CACHED_UNUSABLE,
};

/* Of any claim: see observe/shortage.h. Zeros where it lacks nothing. */
struct dc_obs_shortage {
    enum { DC_LACKS_NOTHING, DC_LACKS_QUOTA, DC_LACKS_STORAGE } lacks;
    /* What the cache could give up for it. IDLE: a spare, or a volume that has failed. */
    enum { DC_RIVAL_NONE, DC_RIVAL_VOLUME, DC_RIVAL_IDLE } rival;
    bool is_easing; /* a claim of the cache is about to go */
};

/* Zeros, texts too, where the claim has nothing to do with a cache. */
struct dc_obs_cache {
    bool wanted;
    bool encrypted; /* ... for a source that is never cached */
    bool of_clone;  /* ... for a Clone, whose version nobody has to ask for */
    bool local;     /* the state is that of a local copy, for the claim's node */
    enum dc_cached_state state;
    const char *name;    /* of its claim; "" */
    const char *problem; /* UNUSABLE: why */
    uint64_t
        wait_ms; /* COMING: it is not waited for any longer; 0: it has deadlines of its own */
    const char *refusal; /* COMING: what the API server refuses for it; NULL: nothing */
    bool gone;           /* the hidden claim is made from one that is gone, or going */
    bool may_ask;        /* NONE: for one */
    bool stale;          /* what the probe has found is too old to act on */
    bool spare;          /* there is one for the claim */

    /* The spare that the temporary PVC has reserved is still available. */
    bool offered;

    /* The claim is itself that of a cached volume, or a spare. */
    bool own;
    bool is_spare;
    bool admitted;
    bool outdated;        /* the source is not what it is to hold */
    const char *given_up; /* why; "": it is not */
};

static inline bool dc_cache_is_awaited(const struct dc_obs_cache *c)
{
    return (!c->own || c->local) &&
           (c->state == DC_CACHED_COMING || (c->state == DC_CACHED_NONE && c->may_ask));
}
