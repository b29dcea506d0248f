// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/handover_queries.h - asks all agents whether they have recorded that a PV
 * was bound to a user's PVC (a handover; see claims/handovers/handovers.h).
 *
 * Queries are numbered consecutively, and each agent answers them in order, in batches. An
 * agent that appears later is asked too.
 */
#pragma once
#include "claims/context.h"

/* This reconciler must be listed before those that call dc_query_handover(). */
extern const struct dc_reconciler dc_handover_query_reconciler;

/*
 * The callback of `batch_timer` in struct dc_handover_queries, which sends the pending queries.
 */
void dc_send_handover_queries(struct dc_loop_timer *timer);

/* An agent's record that a PV was bound to a user's PVC. */
struct dc_handover {
    char *volume_uid;
    char *claim_uid; /* "" if agents have recorded different PVCs. */
    char *claim;     /* NAMESPACE/NAME */
    char *digest;
};

struct dc_handover_result {
    struct dc_history_verdict verdict;
    /* NULL if no agent has reported one. It is valid until the key is trusted or forgotten. */
    const struct dc_handover *handover;
    uint64_t asked_ms;
    const char *silent_agent;
};

/*
 * Queries the agents about `key`, and returns their answers so far. If `writer` is a ready
 * agent's pod, its answer is awaited without a timeout.
 */
struct dc_handover_result dc_query_handover(struct dc_claims *c, struct dc_view *view,
                                            const char *key, const json_t *writer);

/*
 * Skips the agent queries for `key`, because this process has watched the volume since its
 * creation and knows that no user has had it.
 */
void dc_trust_handover_key(struct dc_claims *c, const char *key);
void dc_forget_handover_key(struct dc_claims *c, const char *key);
void dc_forget_all_handover_keys(struct dc_claims *c);

/*
 * To limit connections, only this many agents record handovers, apart from the one that wrote
 * the volume.
 */
#define DC_HANDOVER_RECORDERS ((size_t)8)

/* Finds ready agents, of any bundle, among those that are queried. Returns their number. */
size_t dc_find_recording_agents(const struct dc_claims *c, struct dc_view *view,
                                struct dc_agent_pod ret[DC_HANDOVER_RECORDERS]);
