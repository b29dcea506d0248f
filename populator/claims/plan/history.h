// SPDX-License-Identifier: Apache-2.0
/*
 * plan/history.h - decides from the agents' records whether a PV has ever reached a user.
 *
 * claims/handovers/handovers.h explains the records. Queries about them are numbered from 1,
 * and each agent answers them in order, so one number describes how far an agent has come.
 */
#pragma once
#include "plan/observed.h"

struct dc_agent_progress {
    bool is_ready;
    /* The agent records handovers, which agents of older releases do not. */
    bool has_log;
    /* The last query that the agent has answered, and the last one in its running call. */
    uint64_t answered, asked;
    /* The number of consecutive calls that have failed. */
    unsigned failures;
};

/* Applies the result of FindHandovers. Returns false if the queries must be sent again. */
bool dc_apply_query_result(struct dc_agent_progress *agent, bool has_reply,
                           enum dc_err_kind error);

/*
 * The highest query number that has been answered by all reachable agents, by all agents but
 * one, and by all agents.
 */
struct dc_agent_answers {
    uint64_t by_reachable, by_all_but_one, by_all;
    /* At least one agent records handovers. */
    bool has_logs;
};

/* The starting value for dc_add_agent_answers(). */
#define DC_NO_AGENTS ((struct dc_agent_answers){UINT64_MAX, UINT64_MAX, UINT64_MAX, false})

void dc_add_agent_answers(struct dc_agent_answers *all, const struct dc_agent_progress *agent);

struct dc_history_query {
    /* This process has watched the volume since its creation, so no agent is asked. */
    bool is_trusted;
    /* The query's sequence number, or 0 if it could not be registered. */
    uint64_t number;
    uint64_t waited_ms;
    /* An agent has a record that the PV was bound to a user's PVC. */
    bool has_handover;
    /* The agent that was writing the volume, or NULL. */
    const struct dc_agent_progress *writer;
};

struct dc_history_verdict {
    /*
     * DC_HISTORY_GIVEN_TO_OTHER if any user's PVC has had the PV. dc_judge_attempt_history()
     * then checks whether that was the PVC being populated.
     */
    enum dc_history history;
    bool all_have_answered;
    /* The result is pending because the agent that wrote the volume has not answered. */
    bool awaits_writer;
    /* The result is unverified, and the absent agents may have all records of a handover. */
    bool lacks_witnesses;
};

struct dc_history_verdict dc_judge_history(const struct dc_agent_answers *all,
                                           const struct dc_history_query *query);

/* --- The PV of a temporary PVC --- */

struct dc_history_facts {
    /* The UID of the PVC that should hold the PV: the temporary PVC or the spare's PVC. */
    const char *holder_uid;
    /*
     * The PV is being pre-populated for the cache, or is being taken from it as such a spare.
     */
    bool is_spare;
    /* An administrator has annotated the holder as restored from a backup of etcd. */
    bool etcd_was_restored;
    struct dc_history_verdict agents;
    /* The PVC and the PV in the agents' record of a handover. */
    const char *recorded_claim_uid, *recorded_volume_uid;
};

/* Whether dc_judge_attempt_history() needs the agents' verdict and record. */
bool dc_needs_history_query(const struct dc_observed *o, const struct dc_history_facts *f);
enum dc_history dc_judge_attempt_history(const struct dc_observed *o,
                                         const struct dc_history_facts *f);

/* --- A spare in the cache --- */

/* Returns DC_HISTORY_UNUSED only if the spare may be handed out or deleted. */
enum dc_history dc_judge_spare_history(struct dc_history_verdict agents,
                                       bool etcd_was_restored);
