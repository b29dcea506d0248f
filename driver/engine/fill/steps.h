// SPDX-License-Identifier: Apache-2.0
/*
 * fill/steps.h - a fill's state handlers. Each returns the next state, or its own state to
 * wait.
 */
#pragma once
#include "base/time/clock.h"
#include "fill/state.h"

/* --- prepare.c --- */

/* Reads the source's header and detects its format. */
enum fill_state fill_read_head(struct dc_fill *f);
/* Adds the remedy to an error that may come from guessing the format of an older backup. */
void fill_explain_guess(const struct dc_fill *f, struct dc_err *err);
/* Downloads a backup's table, if the restored files are to be compared with it. */
enum fill_state fill_load_record(struct dc_fill *f);
/* Opens the target and the sink once the source's format is known. */
enum fill_state fill_open_target(struct dc_fill *f);
/* Loads the image's tables, then starts reading its clusters. */
enum fill_state fill_read_tables(struct dc_fill *f);

/* --- transfer.c --- */

/* Moves data from the readers to the sink until it has to wait. */
enum fill_state fill_write(struct dc_fill *f);
/* Returns true once the whole image and the zeros after it have been queued in the sink. */
bool fill_is_all_queued(const struct dc_fill *f);
enum fill_state fill_verify(struct dc_fill *f);

/* --- start_over.c --- */

/*
 * Call after a failure. If the source can be read in another way, clears `f->err` and returns
 * true.
 */
bool fill_prepare_start_over(struct dc_fill *f);
/*
 * Like fill_prepare_start_over(), for a fill of a directory tree. Call once `f->files` has
 * finished aborting. Closes `f->files` if the result is true.
 */
bool fill_prepare_files_start_over(struct dc_fill *f);

/* --- shared_follower.c --- */

enum fill_state fill_join(struct dc_fill *f);
enum fill_state fill_follow(struct dc_fill *f);
enum fill_state fill_start_over(struct dc_fill *f);
/* Cancels any copy from the leader's target. Returns true once none is running. */
bool follower_stop_copy(struct dc_fill *f);

/* --- shared_leader.c --- */

/* If a follower has not flushed for this long, the leader pauses to let it. */
#define FLUSH_OVERDUE_NS (2 * DC_NS_PER_S)

/* These functions may also be called for a fill that shares no download. */

/* Joins the group's leader and sets `f->sharing.leader`, or becomes the leader. */
void sharing_enter(struct dc_fill *f);
/*
 * Makes the leader step down if its new follower `f` has much more of the image. Returns true
 * if `f` should restart as the leader.
 */
bool sharing_take_over(struct dc_fill *f);
/* Detaches a follower from its leader, or a leader from its group. */
void sharing_leave(struct dc_fill *f);
/* Makes a follower restart with its own download and never share again. */
void stop_sharing(struct dc_fill *f);
/* Returns true if the leader may read another span, or false if it must wait for a follower. */
bool sharing_ready(const struct dc_fill *f);
/*
 * Forwards a span, already queued in the leader's sink, to the followers. `image_bytes` is its
 * length without padding.
 */
void sharing_put(struct dc_fill *f, const struct dc_span *span, uint64_t image_bytes);
void sharing_submit(struct dc_fill *f);
/*
 * Lets followers copy the data they missed. The leader must have no writes in flight. Set `all`
 * after its last write.
 */
void sharing_allow_catchup(struct dc_fill *f, bool all);
/* Drops all followers. They inherit a source error, and otherwise restart. */
void sharing_abandon(struct dc_fill *f);
/* Wakes all followers. */
void sharing_wake(const struct dc_fill *f);
/* Returns true if the follower has unflushed data and its last flush was at least `ns` ago. */
bool follower_has_unflushed(const struct dc_fill *f, uint64_t ns);
