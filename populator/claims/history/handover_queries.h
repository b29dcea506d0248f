// SPDX-License-Identifier: Apache-2.0
/*
 * claims/history/handover_queries.h - asks all agents which handovers they have recorded. See
 * claims/history/handovers.h.
 *
 * Each key that is asked about gets the next number, and each agent works through the numbers
 * in batches. An agent that appears later is asked too.
 */
#pragma once
#include "claims/context.h"

/* This reconciler must be listed before those that call dc_query_handover(). */
extern const struct dc_reconciler dc_handover_query_reconciler;

/*
 * The callback of `batch_timer` in struct dc_handover_queries, which sends the pending queries.
 */
void dc_send_handover_queries(struct dc_loop_timer *timer);

struct dc_handover_result {
    struct dc_history_verdict verdict;
    const json_t *handover; /* The fields of the message Handover, or NULL. */
    uint64_t asked_ms;
    const char *silent_agent;
};

/*
 * Queries the agents about `key`, and returns their answers so far. If `writer` is a ready
 * agent's pod, its answer is awaited without a timeout.
 */
struct dc_handover_result dc_query_handover(struct dc_claims *c, struct dc_view *view,
                                            const char *key, const json_t *writer);

/* This process has followed the key's volume from the start, so no agent is asked. */
void dc_trust_handover_key(struct dc_claims *c, const char *key);
void dc_forget_handover_key(struct dc_claims *c, const char *key);
