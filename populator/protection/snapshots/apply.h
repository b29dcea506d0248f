// SPDX-License-Identifier: Apache-2.0
/* snapshots/apply.h - do what the plan says; the answers queue the snapshot again. */
#pragma once
#include "snapshots/control.h"
#include "snapshots/observe.h"

/* Write a status that differs from the one that is there. True: a request was started. Takes status. */
bool dc_ws_apply_status(struct dc_ws_entry *e, const json_t *snapshot, json_t *status);
/* CREATE, DELETE. */
void dc_ws_apply_action(struct dc_ws_entry *e, const struct dc_ws_observation *s,
                        enum dc_ws_action action);
/* What was written is about to be seen. */
void dc_ws_await_watch(struct dc_ws_entry *e);
/* Once more in so many seconds; 0: when something comes. */
void dc_ws_wait(struct dc_ws_entry *e, int64_t seconds);
/* Delete it when its time is over, unless it has to stay. True: a request was started. Else *ret_left_s: until then; 0: never. */
bool dc_ws_delete_expired(struct dc_ws_entry *e, const json_t *snapshot, int64_t *ret_left_s);
/* Once more after a pause, and say why in the log. */
void dc_ws_retry_later(struct dc_ws_entry *e, const struct dc_err *err);
