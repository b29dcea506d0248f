// SPDX-License-Identifier: Apache-2.0
/* fill/steps.h - the steps of a fill: each returns the next state, or its own when it has to wait. */
#pragma once
#include "fill/state.h"

/* --- prepare.c --- */

/* Look at the head of the source. */
enum fill_state fill_read_head(struct dc_fill *f);
/* Open the target once the source is known. */
enum fill_state fill_open_target(struct dc_fill *f);
/* Read the tables of an image, then give its shares to connections. */
enum fill_state fill_read_tables(struct dc_fill *f);

/* --- transfer.c, verify.c --- */

/* Move spans from the connections to the sink until all of them have to wait. */
enum fill_state fill_write(struct dc_fill *f);
enum fill_state fill_verify(struct dc_fill *f);

/* --- shared_follower.c --- */

enum fill_state fill_join(struct dc_fill *f);
enum fill_state fill_follow(struct dc_fill *f);
enum fill_state fill_start_over(struct dc_fill *f);
/* False while something of it reads from the leader's target. */
bool follower_rests(struct dc_fill *f);
