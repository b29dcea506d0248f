// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/shared_listings.c - finds a running file listing, and passes its result to the
 * waiting PVCs.
 */
#include "claims/sources/shared_listings.h"

#include <string.h>

#include "base/num.h"

static bool has_same_source(const struct dc_entry *a, const struct dc_entry *b)
{
    return strcmp(a->source_uid, b->source_uid) == 0 &&
           a->source_generation == b->source_generation;
}

static struct dc_entry *find_probe_to_share(const struct dc_probes *p, const struct dc_entry *e,
                                            uint64_t now_ms)
{
    struct dc_entry *other;

    TAILQ_FOREACH(other, &p->running, probe_link)
    {
        if (other->listing.begun_ms > 0 &&
            now_ms - other->listing.begun_ms < DC_PROBE_FRESH_MS && has_same_source(other, e))
            return other;
    }
    return NULL;
}

bool dc_listing_follow(struct dc_claims *c, struct dc_entry *e, uint64_t now_ms)
{
    if (e->listing.leader && has_same_source(e->listing.leader, e))
        return true;
    dc_listing_unfollow(e);
    struct dc_entry *leader = find_probe_to_share(&c->probes, e, now_ms);
    leader = leader ? leader : find_probe_to_share(&c->import_probes, e, now_ms);
    if (leader)
        LIST_INSERT_HEAD(&leader->listing.followers, e, listing.link);
    e->listing.leader = leader;
    return leader != NULL;
}

void dc_listing_unfollow(struct dc_entry *e)
{
    if (e->listing.leader)
        LIST_REMOVE(e, listing.link);
    e->listing.leader = NULL;
}

void dc_listing_end(struct dc_claims *c, struct dc_entry *e, bool has_answer)
{
    if (has_answer && e->listing.begun_ms > 0)
        e->probe.listing_ms = DC_MAX(e->probe.at_ms - e->listing.begun_ms, UINT64_C(1));
    e->listing.begun_ms = 0;
    for (struct dc_entry *next; (next = LIST_FIRST(&e->listing.followers)) != NULL;) {
        dc_listing_unfollow(next);
        if (has_answer)
            dc_probe_copy(&next->probe, &e->probe);
        dc_wake_claim(c, next->uid);
    }
}
