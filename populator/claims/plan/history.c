// SPDX-License-Identifier: Apache-2.0
/* plan/history.c - the rules for concluding that a PV has, or has not, reached a user. */
#include "plan/history.h"

#include "base/num.h"
#include "plan/steps.h"

/* How long to wait for unreachable agents, if they could have both copies of a record. */
#define ABSENCE_MS 60000u

bool dc_apply_query_result(struct dc_agent_progress *agent, bool has_reply,
                           enum dc_err_kind error)
{
    /* An agent that lacks FindHandovers has recorded nothing. Any other error tells nothing. */
    if (!has_reply && error != DC_UNSUPPORTED) {
        agent->asked = agent->answered;
        agent->failures++;
        return false;
    }
    agent->answered = agent->asked;
    agent->has_log = has_reply;
    agent->failures = 0;
    return true;
}

void dc_add_agent_answers(struct dc_agent_answers *all, const struct dc_agent_progress *agent)
{
    const uint64_t higher = DC_MAX(all->by_all, agent->answered);

    if (agent->is_ready && agent->failures == 0)
        all->by_reachable = DC_MIN(all->by_reachable, agent->answered);
    all->by_all_but_one = DC_MIN(all->by_all_but_one, higher);
    all->by_all = DC_MIN(all->by_all, agent->answered);
    all->has_logs = all->has_logs || agent->has_log;
}

/* Two agents record each handover, so one may be missing, unless it is the only agent. */
static bool has_quorum(const struct dc_agent_answers *all, uint64_t number)
{
    return number <= (all->by_all_but_one == UINT64_MAX ? all->by_all : all->by_all_but_one);
}

/*
 * The agent that writes a volume is the first to record its handover. Its answer suffices, so
 * that a few broken nodes do not restart every import whenever the controller restarts.
 */
static struct dc_history_verdict judge_without_quorum(const struct dc_history_query *query)
{
    const struct dc_agent_progress *writer = query->writer;

    return (struct dc_history_verdict){.history = DC_HISTORY_UNVERIFIED,
                                       .lacks_witnesses = !writer || !writer->has_log ||
                                                          writer->answered < query->number};
}

struct dc_history_verdict dc_judge_history(const struct dc_agent_answers *all,
                                           const struct dc_history_query *query)
{
    struct dc_history_verdict v = {.history = DC_HISTORY_PENDING};

    if (query->is_trusted)
        return (struct dc_history_verdict){.history = DC_HISTORY_UNUSED,
                                           .all_have_answered = true};
    if (query->number == 0)
        return v;
    v.all_have_answered = query->number <= all->by_all;
    if (query->has_handover)
        v.history = DC_HISTORY_GIVEN_TO_OTHER;
    else if (query->writer && query->writer->is_ready &&
             query->writer->answered < query->number)
        v.awaits_writer = true;
    else if (query->number > all->by_reachable)
        return v;
    else if (has_quorum(all, query->number))
        v.history = all->has_logs ? DC_HISTORY_UNUSED : DC_HISTORY_UNVERIFIED;
    else if (query->waited_ms >= ABSENCE_MS)
        return judge_without_quorum(query);
    return v;
}

/* --- A spare in the cache --- */

static bool found_no_handover(struct dc_history_verdict agents)
{
    return agents.history == DC_HISTORY_UNUSED || agents.history == DC_HISTORY_UNVERIFIED;
}

enum dc_history dc_judge_spare_history(struct dc_history_verdict agents, bool etcd_was_restored)
{
    if (!found_no_handover(agents))
        return agents.history;
    if (etcd_was_restored)
        return DC_HISTORY_GIVEN_TO_OTHER;
    /*
     * Wait for all agents, because one may have the only record that a user had this volume.
     * PVCs can be populated without spares meanwhile.
     */
    return agents.all_have_answered ? DC_HISTORY_UNUSED : DC_HISTORY_UNKNOWN;
}

/* --- The PV of a temporary PVC --- */

static bool is_our_attempt(const struct dc_observed *o, const struct dc_history_facts *f)
{
    if (!o->temporary_pvc.ours || o->volume.foreign)
        return false;
    return !o->volume.exists || (plan_has_text(f->holder_uid) &&
                                 plan_text_equals(o->volume.claim_uid, f->holder_uid));
}

/* Unlike a spare, a cached volume never goes to a user. */
static bool is_cached_volume(const struct dc_observed *o, const struct dc_history_facts *f)
{
    return o->cache.is_cache_pvc && !f->is_spare;
}

/*
 * The agents are asked even before the PV exists, so that a new leader sends all its queries in
 * one batch.
 */
bool dc_needs_history_query(const struct dc_observed *o, const struct dc_history_facts *f)
{
    return is_our_attempt(o, f) && !is_cached_volume(o, f);
}

/* After a restore of etcd, the provisioner may return the storage that the user has had. */
static bool may_get_used_storage(const struct dc_observed *o, const struct dc_history_facts *f)
{
    return o->temporary_pvc.route.supply == DC_SUPPLY_PROVISIONED && !f->is_spare &&
           o->temporary_pvc.phase == DC_TEMPORARY_PVC_PENDING;
}

static enum dc_history interpret_handover(const struct dc_observed *o,
                                          const struct dc_history_facts *f)
{
    if (!plan_text_equals(f->recorded_claim_uid, o->claim.uid))
        return DC_HISTORY_GIVEN_TO_OTHER;
    /*
     * If the PV is not the recorded one, it is unknown whether it has the user's storage or
     * new, empty storage.
     */
    if (o->volume.exists && plan_text_equals(f->recorded_volume_uid, o->volume.uid))
        return DC_HISTORY_GIVEN_TO_CLAIM;
    return DC_HISTORY_MAYBE_USED;
}

enum dc_history dc_judge_attempt_history(const struct dc_observed *o,
                                         const struct dc_history_facts *f)
{
    if (!is_our_attempt(o, f))
        return DC_HISTORY_UNKNOWN;
    if (is_cached_volume(o, f))
        return DC_HISTORY_UNUSED;
    if (!o->volume.exists && !may_get_used_storage(o, f))
        return DC_HISTORY_UNKNOWN;
    if (f->agents.history == DC_HISTORY_GIVEN_TO_OTHER)
        return interpret_handover(o, f);
    if (!found_no_handover(f->agents))
        return f->agents.history;
    if (f->etcd_was_restored || f->agents.lacks_witnesses)
        return f->is_spare ? DC_HISTORY_GIVEN_TO_OTHER : DC_HISTORY_MAYBE_USED;
    if (o->temporary_pvc.route.supply == DC_SUPPLY_SPARE && !f->agents.all_have_answered)
        return DC_HISTORY_GIVEN_TO_OTHER;
    return f->agents.history;
}
