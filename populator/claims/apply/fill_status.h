// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/fill_status.h - receives the status of fills, over one WatchFills stream for
 * each agent.
 *
 * The stream is opened when the first fill starts on an agent, and each update goes to
 * dc_fill_on_status(). If the stream breaks, the state of its fills becomes unknown, and the
 * plan repeats StartFill to find them again.
 */
#pragma once
#include "claims/context.h"

/* Sets up `c->fill_streams`. */
void dc_fill_streams_init(struct dc_claims *c);
/* Makes `e->fill` track the fill with this temporary PVC and generation. */
void dc_fill_begin(struct dc_entry *e, const char *temporary_pvc_uid, int64_t generation);
/* Subscribes `e->fill` to the agent's status updates. Call it before StartFill. */
void dc_fill_stream_join(struct dc_claims *c, struct dc_entry *e,
                         const struct dc_agent_pod *pod);
/*
 * Starts the gRPC call of the entry's stream, unless it is running. Call it after a reconcile.
 */
void dc_fill_stream_open(struct dc_entry *e);
/* Unsubscribes the entry. The stream stays open for a while, for the agent's next fill. */
void dc_fill_stream_leave(struct dc_entry *e);

/* Updates `e->fill` from an agent's status report. */
void dc_fill_on_status(struct dc_claims *c, struct dc_entry *e,
                       const Decant__V1alpha1__FillStatus *status);
/* Handles the result of StartFill, or the failure to send it. */
void dc_fill_handle_start_result(struct dc_entry *e, const struct dc_err *err);
/* Records that the agent could not be reached, or rejected a request. */
void dc_fill_record_error(struct dc_entry *e, const struct dc_err *err);
