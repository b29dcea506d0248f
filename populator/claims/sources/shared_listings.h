// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/shared_listings.h - lets all PVCs of an Import share one listing of its files.
 *
 * A PVC joins only a listing that has started recently, so that it does not get an outdated
 * version.
 */
#pragma once
#include "claims/context.h"

/* Records that the entry's probe has started a listing, which other entries may join. */
static inline void dc_listing_begin(struct dc_entry *e, uint64_t now_ms)
{
    e->listing.begun_ms = now_ms;
}

/*
 * Joins another entry's listing of the same source. Returns true if there is one; `e` is then
 * woken when it ends.
 */
bool dc_listing_follow(struct dc_claims *c, struct dc_entry *e, uint64_t now_ms);
void dc_listing_unfollow(struct dc_entry *e);
/*
 * Ends the entry's listing, and wakes the entries that joined it. With `has_answer`, they get a
 * copy of `e->probe`.
 */
void dc_listing_end(struct dc_claims *c, struct dc_entry *e, bool has_answer);
