// SPDX-License-Identifier: Apache-2.0
/* runtime/process/review_cache.c - remembers the reviews of tokens, and limits their rate. */
#include "runtime/process/review_cache.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"

static struct dc_review_entry *find_entry(struct dc_review_entry *table, const char *key)
{
    for (struct dc_review_entry *e = table; e < table + DC_REVIEW_SLOTS; e++)
        if (e->key[0] && strcmp(e->key, key) == 0)
            return e;
    return NULL;
}

/* A new entry replaces the one that expires first. */
static struct dc_review_entry *find_or_add_entry(struct dc_review_entry *table, const char *key)
{
    struct dc_review_entry *found = find_entry(table, key), *oldest = table;

    if (found)
        return found;
    for (struct dc_review_entry *e = table; e < table + DC_REVIEW_SLOTS; e++)
        if (e->until_ms < oldest->until_ms)
            oldest = e;
    *oldest = (struct dc_review_entry){0};
    (void)snprintf(oldest->key, sizeof oldest->key, "%s", key);
    return oldest;
}

/* Each review postpones the time at which the full burst is available again by one interval. */
static bool charge_rate_limits(struct dc_review_cache *c, const char *client, uint64_t now_ms)
{
    struct dc_review_entry *e = find_or_add_entry(c->clients, client);
    const uint64_t own_ms = DC_MAX(e->until_ms, now_ms) + DC_REVIEW_CLIENT_INTERVAL_MS;
    const uint64_t all_ms = DC_MAX(c->rested_ms, now_ms) + DC_REVIEW_INTERVAL_MS;

    if (own_ms - now_ms > (uint64_t)DC_REVIEW_CLIENT_BURST * DC_REVIEW_CLIENT_INTERVAL_MS ||
        all_ms - now_ms > (uint64_t)DC_REVIEW_BURST * DC_REVIEW_INTERVAL_MS)
        return false;
    e->until_ms = own_ms;
    c->rested_ms = all_ms;
    return true;
}

enum dc_review_result dc_review_cache_check(struct dc_review_cache *c, const char *digest,
                                            const char *client, uint64_t now_ms)
{
    const struct dc_review_entry *e = find_entry(c->allowed, digest);

    if (e)
        return now_ms < e->until_ms ? e->result : DC_REVIEW_NEEDED;
    e = find_entry(c->refused, digest);
    if (e && now_ms < e->until_ms)
        return e->result;
    return charge_rate_limits(c, client, now_ms) ? DC_REVIEW_NEEDED : DC_REVIEW_RATE_LIMITED;
}

void dc_review_cache_add(struct dc_review_cache *c, const char *digest,
                         enum dc_review_result result, uint64_t now_ms)
{
    struct dc_review_entry *e = find_entry(c->allowed, digest);

    /*
     * During an outage, an allowed token gets no access, but stays exempt from the rate limit.
     */
    if (!e || result != DC_REVIEW_FAILED) {
        if (e)
            *e = (struct dc_review_entry){0};
        e = find_or_add_entry(result == DC_REVIEW_ALLOWED ? c->allowed : c->refused, digest);
    }
    e->result = result;
    e->until_ms =
        now_ms + (result == DC_REVIEW_ALLOWED ? DC_REVIEW_ALLOWED_MS : DC_REVIEW_REFUSED_MS);
}
