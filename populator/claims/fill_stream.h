// SPDX-License-Identifier: Apache-2.0
/*
 * claims/fill_stream.h - what each agent tells of its fills: one call for all of them.
 *
 *     a fill is about to start there -> WatchFills, if there is none -> dc_fill_on_status() for each such fill
 *     the call ends -> each of them is in trouble, and StartFill finds it again
 *
 * An agent of an older version has no WatchFills and is asked for ListFills again and again: that, too, is
 * one call, so that others always get through.
 */
#pragma once
#include "agents/calls.h"

struct dc_control;
struct dc_entry;
struct dc_fill_stream;

/* The agent that pod names has e's fill. False: *err says why it cannot be asked. */
bool dc_fill_stream_join(struct dc_control *c, struct dc_entry *e,
                         const struct dc_agent_pod *pod, struct dc_err *err);
/* Nothing more of this fill. The call stays a while for the next one. */
void dc_fill_stream_leave(struct dc_entry *e);
/* All entries have left. */
void dc_fill_streams_free(struct dc_control *c);

/* Remember that this fill is what e->fill is about from now on. */
void dc_fill_begin(struct dc_entry *e, const char *hidden_uid, int64_t generation);
/* Keep e->fill fresh, from before StartFill on, so that nothing is missed. False: *err says why not. */
bool dc_fill_watch(struct dc_control *c, struct dc_entry *e, const struct dc_agent_pod *pod,
                   struct dc_err *err);
/* StartFill was answered, or could not be called. */
void dc_fill_started(struct dc_entry *e, const struct dc_err *err);
