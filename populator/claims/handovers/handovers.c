// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/handovers.c - records handovers, and tells the plan what the records say
 * about a volume.
 */
#include "claims/handovers/handovers.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/handovers/handover_queries.h"
#include "decant/log.h"

#define KEY_SIZE (2 * (size_t)DC_UID_SIZE)
#define CALL_MS  5000u
#define TRIES    3u

/* Returns the PVC that holds the PV until the rebind: the temporary PVC, or the spare's PVC. */
static const json_t *find_pvc_holding_volume(struct dc_view *view,
                                             const struct dc_observation *s)
{
    const char *spare = dc_json_label(s->temporary_pvc, DC_LABEL_SPARE);

    return spare ? dc_view_by_uid(view, DC_KUBE_PVC, spare) : s->temporary_pvc;
}

/* Returns the PVC of the spare that is being taken or populated, or NULL. */
static const json_t *find_spare(struct dc_view *view, const struct dc_observation *s)
{
    if (s->observed.temporary_pvc.route.supply == DC_SUPPLY_SPARE)
        return find_pvc_holding_volume(view, s);
    return s->observed.cache.is_spare ? s->claim : NULL;
}

static char *format_key(struct dc_view *view, const struct dc_observation *s,
                        char ret[KEY_SIZE])
{
    const json_t *spare = find_spare(view, s);

    if (s->observed.temporary_pvc.route.supply == DC_SUPPLY_STATIC)
        (void)snprintf(ret, KEY_SIZE, "%s/%s", dc_uid(s->volume),
                       dc_json_annotation_or_empty(s->volume, DC_ANNOTATION_LAST_ATTEMPT));
    else
        (void)snprintf(ret, KEY_SIZE, "%s", dc_uid(spare ? spare : s->temporary_pvc));
    return ret;
}

/* Returns the pod of the agent that may be writing the volume, or NULL. */
static const json_t *find_writing_agent(struct dc_view *view, const struct dc_observation *s)
{
    const struct dc_observed *o = &s->observed;
    struct dc_agent_pod writer = {0};

    if (o->temporary_pvc.route.writer == DC_WRITER_AGENT && o->agents.on_fill_node &&
        !o->temporary_pvc.populated[0])
        (void)dc_find_agent_on_node(view, s->bundle, o->temporary_pvc.node, &writer);
    return writer.pod;
}

void dc_observe_history(struct dc_claims *c, struct dc_view *view, struct dc_observation *s)
{
    struct dc_observed *o = &s->observed;
    const json_t *holder = find_pvc_holding_volume(view, s);
    struct dc_history_facts facts = {
        .holder_uid = dc_uid(holder),
        .is_spare = find_spare(view, s) != NULL,
        .etcd_was_restored = dc_json_annotation(holder, DC_ANNOTATION_ETCD_RESTORED) != NULL,
    };
    struct dc_handover_result t = {0};
    char key[KEY_SIZE];

    if (dc_needs_history_query(o, &facts))
        t = dc_query_handover(c, view, format_key(view, s, key), find_writing_agent(view, s));
    facts.agents = t.verdict;
    facts.recorded_claim_uid = t.handover ? t.handover->claim_uid : "";
    facts.recorded_volume_uid = t.handover ? t.handover->volume_uid : "";
    o->volume.history = dc_judge_attempt_history(o, &facts);
    o->volume.lacks_witnesses = t.verdict.lacks_witnesses && !facts.etcd_was_restored;
    o->volume.asked_ms = t.asked_ms;
    o->volume.silent_agent = t.silent_agent;
    s->handover = t.handover;
}

void dc_trust_new_attempt(struct dc_action_run *run, const json_t *temporary_pvc)
{
    dc_trust_handover_key(run->claims, dc_uid(temporary_pvc));
    if (strcmp(dc_text(run->entry->ns), run->view->config->volumes_ns) == 0)
        dc_trust_handover_key(run->claims, run->entry->uid);
}

/* --- Recording --- */

/*
 * Chooses the agents that record a handover, starting with the one that wrote the volume.
 * Returns their number.
 */
static size_t choose_recording_agents(const struct dc_action_run *run,
                                      struct dc_agent_pod ret[TRIES + 1])
{
    const struct dc_observation *s = run->s;
    const char *node = s->observed.temporary_pvc.node;
    const json_t *agents = dc_ready_agents(run->view, s->bundle);
    const size_t candidates = DC_MIN(json_array_size(agents), DC_HANDOVER_RECORDERS);
    const size_t first = dc_hash_text(s->observed.claim.uid) % DC_HANDOVER_RECORDERS;
    size_t n = node[0] && dc_find_agent_on_node(run->view, s->bundle, node, &ret[0]);

    for (size_t i = 0; i < candidates && n <= TRIES; i++)
        if (dc_agent_pod_ready(json_array_get(agents, (first + i) % candidates), &ret[n]) &&
            strcmp(ret[n].node, node) != 0)
            n++;
    return n;
}

/* Casts away const for protobuf-c. This is safe because the message is only serialised. */
static char *cast_away_const(const char *text)
{
    return (char *)(uintptr_t)text;
}

bool dc_record_handover(struct dc_action_run *run)
{
    const struct dc_agent_answer *answer =
        run->step == DC_STEP_HANDOVER ? dc_agent_answer(run->view) : NULL;
    Decant__V1alpha1__Handover handover = DECANT__V1ALPHA1__HANDOVER__INIT;
    const struct dc_observation *s = run->s;
    struct dc_entry *e = run->entry;
    struct dc_agent_pod agents[TRIES + 1];
    char key[KEY_SIZE], claim[DC_CLAIM_TEXT_SIZE];

    if (s->observed.cache.is_cache_pvc || (answer && answer->reply))
        return true;
    const size_t n = choose_recording_agents(run, agents);

    e->last.handover_failures =
        run->step == DC_STEP_HANDOVER ? (uint8_t)(e->last.handover_failures + 1) : 0;
    if (n == 0 || e->last.handover_failures >= TRIES) {
        if (answer && answer->err.kind != DC_UNSUPPORTED)
            dc_log_err(
                DC_LOG_WARN, "control",
                "no agent has recorded yet that the PV is about to be bound to the user's PVC",
                &answer->err,
                (const struct dc_field[]){{"claim", e->name}, {"ns", e->ns}, {NULL, NULL}});
        return true;
    }
    handover.key = format_key(run->view, s, key);
    handover.volume_uid = cast_away_const(dc_uid(s->volume));
    handover.claim_uid = e->uid;
    handover.claim = cast_away_const(dc_claim_text(e->ns, e->name, claim));
    handover.digest = cast_away_const(s->observed.temporary_pvc.populated);
    dc_call_agent(run->out, run->claims->agents, &agents[e->last.handover_failures % n],
                  "RecordHandover", &handover.base, CALL_MS);
    if (n > 1) /* A second agent stores the record too, but its response is not awaited. */
        dc_agents_notify(run->claims->agents, &agents[(e->last.handover_failures + 1) % n],
                         "RecordHandover", &handover.base, CALL_MS);
    run->out->step = DC_STEP_HANDOVER;
    return false;
}

void dc_finish_handover(struct dc_action_run *run)
{
    char key[KEY_SIZE];

    /* All other keys are PVC UIDs, and are dropped when that PVC is deleted. */
    if (run->s->observed.temporary_pvc.route.supply == DC_SUPPLY_STATIC)
        dc_forget_handover_key(run->claims, format_key(run->view, run->s, key));
}
