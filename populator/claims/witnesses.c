// SPDX-License-Identifier: Apache-2.0
/* claims/witnesses.c - calls FindHandovers, and judges when enough agents have answered. */
#include "claims/witnesses.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/log.h"

#define QUESTIONS "handover questions"
#define ANSWERS   "handover answers"

#define BATCH 1000u
/* How long to collect queries into a batch. A new leader has many at once. */
#define GATHER_MS 20u
#define CALL_MS   10000u
/* How long absent agents are waited for, if both copies of a record could be with them. */
#define ABSENCE_MS 60000u

struct witness {
    bool is_agent, is_ready;
    bool has_log; /* Agents of older releases record nothing. */
    /*
     * The number of the last key that it has answered for, and that its running call asks for.
     */
    uint64_t answered, asked;
    unsigned failures;
    uint64_t retry_ms, turn_ms;
    char node[DC_LABEL_SIZE];
};

/*
 * A handover is recorded with two agents if two are up, so imports do not wait for the last
 * one.
 */
static void count_answers(struct dc_claims *c)
{
    struct dc_witnesses *all = &c->witnesses;
    uint64_t lowest = UINT64_MAX, second_lowest = UINT64_MAX;

    all->answered_by_reachable = UINT64_MAX;
    all->has_logs = false;
    for (const struct witness *w = NULL;
         (w = dc_work_next(c->work, &dc_witness_reconciler, w));) {
        if (!w->is_agent)
            continue;
        if (w->is_ready && w->failures == 0)
            all->answered_by_reachable = DC_MIN(all->answered_by_reachable, w->answered);
        if (w->answered < lowest)
            (void)snprintf(all->slowest_node, sizeof all->slowest_node, "%s", w->node);
        const uint64_t higher = DC_MAX(lowest, w->answered);

        second_lowest = DC_MIN(second_lowest, higher);
        lowest = DC_MIN(lowest, w->answered);
        all->has_logs |= w->has_log;
    }
    all->answered_by_enough = second_lowest == UINT64_MAX ? lowest : second_lowest;
    all->answered_by_all = lowest;
    all->is_counted = true;
}

static const json_t *get_question(struct dc_claims *c, struct dc_view *view, const char *key)
{
    struct dc_witnesses *all = &c->witnesses;

    if (!json_object_get(all->keys, key)) {
        view->incomplete |=
            !dc_json_put(all->keys, key,
                         json_pack("{sI sI}", "number", (json_int_t)++all->last_number, "asked",
                                   (json_int_t)view->now_ms));
        if (!all->batch_timer.armed)
            dc_loop_timer_arm(dc_work_runtime(c->work)->loop, &all->batch_timer, GATHER_MS);
    }
    return json_object_get(all->keys, key);
}

void dc_wake_witnesses(struct dc_loop_timer *timer)
{
    struct dc_claims *c = dc_container_of(timer, struct dc_claims, witnesses.batch_timer);

    dc_wake_topic(c->work, QUESTIONS);
}

struct dc_testimony dc_ask_witnesses(struct dc_claims *c, struct dc_view *view, const char *key,
                                     const json_t *writer)
{
    const struct dc_witnesses *all = &c->witnesses;
    const json_t *question = get_question(c, view, key);
    const uint64_t number = (uint64_t)dc_json_int(question, "number");
    const struct witness *own = dc_work_state(c->work, &dc_witness_reconciler, dc_uid(writer));
    struct dc_testimony t = {DC_HISTORY_PENDING, json_object_get(question, "handover"),
                             (uint64_t)dc_json_int(question, "asked"), all->slowest_node,
                             false};

    if (number == 0)
        return (struct dc_testimony){.history = DC_HISTORY_UNUSED, .is_complete = true};
    if (!all->is_counted)
        count_answers(c);
    const bool is_enough = number <= all->answered_by_enough;

    dc_view_follow(view, key);
    t.is_complete = number <= all->answered_by_all;
    if (t.handover)
        t.history = DC_HISTORY_GIVEN_TO_OTHER;
    else if (own && own->is_ready && own->answered < number)
        t.silent_agent = own->node;
    else if (number <= all->answered_by_reachable &&
             (is_enough || view->now_ms - t.asked_ms >= ABSENCE_MS))
        t.history = is_enough && all->has_logs ? DC_HISTORY_UNUSED : DC_HISTORY_UNVERIFIED;
    if (t.history == DC_HISTORY_PENDING)
        dc_view_follow(view, ANSWERS);
    return t;
}

void dc_trust_key(struct dc_claims *c, const char *key)
{
    /* If this fails, the agents are simply queried. */
    (void)dc_json_put(c->witnesses.keys, key, json_true());
}

void dc_forget_key(struct dc_claims *c, const char *key)
{
    (void)json_object_del(c->witnesses.keys, key);
}

/* --- One agent --- */

static bool store_handover(struct dc_claims *c, const Decant__V1alpha1__Handover *h)
{
    json_t *question = json_object_get(c->witnesses.keys, h->key);
    const char *earlier = dc_json_str(json_object_get(question, "handover"), "claim_uid");
    /*
     * If agents have recorded different PVCs for one key, it is unknown which PVC got the
     * volume.
     */
    const bool is_disputed = earlier && strcmp(earlier, h->claim_uid) != 0;

    dc_wake_topic(c->work, h->key);
    return !json_is_object(question) ||
           dc_json_put(question, "handover",
                       json_pack("{ss ss ss ss}", "volume_uid", h->volume_uid, "claim_uid",
                                 is_disputed ? "" : h->claim_uid, "claim", h->claim, "digest",
                                 h->digest));
}

static void take_answer(struct dc_view *view, struct witness *w)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    const Decant__V1alpha1__FindHandoversResponse *reply =
        answer ? (const void *)answer->reply : NULL;
    bool has_answered = reply || (answer && answer->err.kind == DC_UNSUPPORTED);

    for (size_t i = 0; reply && i < reply->n_handovers; i++)
        has_answered &= store_handover(view->context, reply->handovers[i]);
    if (has_answered) {
        w->answered = w->asked;
        w->has_log = reply != NULL;
        w->failures = 0;
        return;
    }
    if (answer && w->failures == 0)
        dc_log_err(DC_LOG_WARN, "control",
                   "an agent did not report which volumes have gone to users", &answer->err,
                   (const struct dc_field[]){{"node", w->node}, {NULL, NULL}});
    w->asked = w->answered;
    w->retry_ms = view->now_ms + dc_plan_backoff_ms(++w->failures, view->jitter);
}

/* jansson keeps the keys in the order of their insertion, which is that of their numbers. */
static void ask_agent(struct dc_view *view, struct witness *w, const struct dc_agent_pod *agent,
                      struct dc_outcome *out)
{
    Decant__V1alpha1__FindHandoversRequest req = DECANT__V1ALPHA1__FIND_HANDOVERS_REQUEST__INIT;
    const struct dc_claims *c = view->context;
    uint64_t last = 0;
    char *keys[BATCH];
    const char *key;
    json_t *question;

    req.keys = keys;
    json_object_foreach (c->witnesses.keys, key, question) {
        const uint64_t number = (uint64_t)dc_json_int(question, "number");

        if (number > w->answered && req.n_keys < BATCH) {
            keys[req.n_keys++] = (char *)(uintptr_t)key;
            last = number;
        }
    }
    if (req.n_keys == 0)
        return;
    if (view->now_ms < w->retry_ms) {
        dc_wake_in(out, w->retry_ms - view->now_ms);
    } else if (dc_agents_take_turn(c->agents, view, &w->turn_ms, out)) {
        w->asked = last;
        dc_call_agent(out, c->agents, agent, "FindHandovers", &req.base, CALL_MS);
    }
}

static void reconcile_witness(struct dc_view *view, const json_t *pod, void *state,
                              struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    struct witness *w = state;
    struct dc_agent_pod agent;

    out->finished = true;
    dc_view_follow(view, QUESTIONS);
    (void)snprintf(w->node, sizeof w->node, "%s", dc_json_text_or_empty(pod, "spec.nodeName"));
    w->is_agent = w->node[0] && dc_is_agent(view, pod);
    w->is_ready = w->is_agent && dc_agent_pod_ready(pod, &agent);
    c->witnesses.is_counted = false;
    if (w->asked > w->answered) {
        const uint64_t before = c->witnesses.answered_by_reachable;

        take_answer(view, w);
        count_answers(c);
        if (c->witnesses.answered_by_reachable != before)
            dc_wake_topic(c->work, ANSWERS);
    }
    if (w->is_ready)
        ask_agent(view, w, &agent, out);
    else /* Query the agent without a back-off when it becomes ready again. */
        w->retry_ms = w->failures = 0;
}

static void clear_witness(void *context, void *state)
{
    (void)state;
    ((struct dc_claims *)context)->witnesses.is_counted = false;
}

const struct dc_reconciler dc_witness_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_agent,
    .state_size = sizeof(struct witness),
    .clear = clear_witness,
    .reconcile = reconcile_witness,
};
