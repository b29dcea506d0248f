// SPDX-License-Identifier: Apache-2.0
/* fill/shared_leader.h - fills that share a download: what the one that reads does for the others. */
#pragma once
#include "base/clock.h"
#include "fill/state.h"

#define LATE_NS (2 * DC_NS_PER_S) /* without a flush: then the leader waits for it */

/* All are for any fill, and do nothing where nobody shares. */

/* Find a leader in the group, or become one: f->leader says which. */
void group_enter(struct dc_fill *f);
/*
 * f has joined, and has much more of the image than its leader: f is to read, and the other one to
 * follow. False: they stay as they are.
 */
bool group_take_over(struct dc_fill *f);
/* Leave the leader, or the group without one. */
void group_leave(struct dc_fill *f);
/* It cannot go on with its leader, nor with another: it starts anew with a download of its own. */
void stop_sharing(struct dc_fill *f);
/* Can a span be read now, or has a follower no room for it? */
bool group_ready(const struct dc_fill *f);
/* This span has been put here: put it there. Its bytes of the image, without padding. */
void group_put(struct dc_fill *f, const struct dc_span *span, uint64_t image_bytes);
void group_submit(struct dc_fill *f);
/* Nothing is in flight here: what followers have missed can be copied. all: nothing more comes. */
void group_settle(struct dc_fill *f, bool all);
/* It has failed: followers fail with it, or start anew. */
void group_abandon(struct dc_fill *f);
/* Followers look again. */
void group_wake(const struct dc_fill *f);
/* Does it have what is not durable, and has it not flushed for this long? */
bool follower_has_unflushed(const struct dc_fill *f, uint64_t ns);
