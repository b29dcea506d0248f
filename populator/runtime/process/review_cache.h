// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/review_cache.h - remembers the reviews of scrapers' tokens, and limits how
 * often the API server is asked. It does no I/O, and has no clock or lock.
 *
 * Any pod can send tokens, so invalid ones must not lock out a real scraper. They never
 * displace an allowed token from the cache, one client cannot use up the rate limit, and an
 * allowed token is reviewed again regardless of that limit.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"

/* How long a revoked permission can still work, and how long a new one can take to work. */
#define DC_REVIEW_ALLOWED_MS 60000u
#define DC_REVIEW_REFUSED_MS 10000u

/* A client may cause this many reviews at once, and then one per interval. */
#define DC_REVIEW_CLIENT_BURST       5u
#define DC_REVIEW_CLIENT_INTERVAL_MS 1000u
/* The same for all clients together. */
#define DC_REVIEW_BURST       20u
#define DC_REVIEW_INTERVAL_MS 100u

/* The number of allowed tokens, of other tokens, and of clients that are remembered. */
#define DC_REVIEW_SLOTS 32

enum dc_review_result {
    DC_REVIEW_NEEDED, /* Ask the API server, and call dc_review_cache_add(). */
    DC_REVIEW_ALLOWED,
    DC_REVIEW_UNAUTHENTICATED,
    DC_REVIEW_FORBIDDEN,
    DC_REVIEW_FAILED, /* The API server did not answer the review. */
    DC_REVIEW_RATE_LIMITED,
};

struct dc_review_entry {
    char key[DC_SHA256_HEX]; /* A token's digest or a client's address. */
    uint64_t until_ms; /* When the result expires, or the client has its full burst again. */
    enum dc_review_result result;
};

/* Starts zeroed. */
struct dc_review_cache {
    struct dc_review_entry allowed[DC_REVIEW_SLOTS], refused[DC_REVIEW_SLOTS];
    struct dc_review_entry clients[DC_REVIEW_SLOTS];
    uint64_t rested_ms; /* When all clients together have their full burst again. */
};

/* `digest` is the token's SHA-256. DC_REVIEW_NEEDED counts against the rate limits. */
enum dc_review_result dc_review_cache_check(struct dc_review_cache *c, const char *digest,
                                            const char *client, uint64_t now_ms);
void dc_review_cache_add(struct dc_review_cache *c, const char *digest,
                         enum dc_review_result result, uint64_t now_ms);
