// SPDX-License-Identifier: Apache-2.0
/*
 * claims/handovers/handover_queries.c - calls FindHandovers, and judges when enough agents have
 * answered.
 */
#include "claims/handovers/handover_queries.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/system/required_memory.h"
#include "decant/log.h"

#define QUESTIONS "handover questions"
#define ANSWERS   "handover answers"

#define BATCH 1000u
/* How long to collect queries into a batch. A new leader has many at once. */
#define GATHER_MS 20u
#define CALL_MS   10000u

struct dc_handover_query {
    struct dc_map_link link;
    TAILQ_ENTRY(dc_handover_query) order;
    /* No agent needs to be asked. Such a query has the number 0. */
    bool is_trusted;
    uint64_t number, asked_ms;
    bool has_handover;
    struct dc_handover handover;
    char key[];
};

struct queried_agent {
    bool is_agent;
    struct dc_agent_progress progress;
    uint64_t retry_ms, turn_ms;
    char node[DC_LABEL_SIZE];
};

static void count_answers(struct dc_claims *c)
{
    struct dc_handover_queries *all = &c->handover_queries;

    all->answers = DC_NO_AGENTS;
    for (const struct queried_agent *w = NULL;
         (w = dc_work_next(c->work, &dc_handover_query_reconciler, w));) {
        if (!w->is_agent)
            continue;
        if (w->progress.answered < all->answers.by_all)
            (void)snprintf(all->slowest_node, sizeof all->slowest_node, "%s", w->node);
        dc_add_agent_answers(&all->answers, &w->progress);
    }
    all->is_counted = true;
}

static struct dc_handover_query *find_query(const struct dc_handover_queries *all,
                                            const char *key)
{
    for (struct dc_map_link *link = NULL;
         (link = dc_map_find(&all->by_key, link, dc_hash_text(key)));) {
        struct dc_handover_query *query = dc_container_of(link, struct dc_handover_query, link);

        if (strcmp(query->key, key) == 0)
            return query;
    }
    return NULL;
}

static struct dc_handover_query *add_query(struct dc_handover_queries *all, const char *key)
{
    const size_t key_size = strlen(key) + 1;
    struct dc_handover_query *query = dc_xcalloc(1, sizeof *query + key_size);

    memcpy(query->key, key, key_size);
    dc_map_add(&all->by_key, &query->link, dc_hash_text(key));
    TAILQ_INSERT_TAIL(&all->in_order, query, order);
    return query;
}

static void free_handover(struct dc_handover *handover)
{
    free(handover->volume_uid);
    free(handover->claim_uid);
    free(handover->claim);
    free(handover->digest);
}

static void remove_query(struct dc_handover_queries *all, struct dc_handover_query *query)
{
    dc_map_remove(&all->by_key, &query->link);
    TAILQ_REMOVE(&all->in_order, query, order);
    free_handover(&query->handover);
    free(query);
}

static const struct dc_handover_query *get_or_add_query(struct dc_claims *c,
                                                        struct dc_view *view, const char *key)
{
    struct dc_handover_queries *all = &c->handover_queries;
    struct dc_handover_query *query = find_query(all, key);

    if (query)
        return query;
    query = add_query(all, key);
    query->number = ++all->last_number;
    query->asked_ms = view->now_ms;
    if (!all->batch_timer.armed)
        dc_loop_timer_arm(dc_work_runtime(c->work)->loop, &all->batch_timer, GATHER_MS);
    return query;
}

void dc_send_handover_queries(struct dc_loop_timer *timer)
{
    struct dc_claims *c =
        dc_container_of(timer, struct dc_claims, handover_queries.batch_timer);

    dc_wake_topic(c->work, QUESTIONS);
}

struct dc_handover_result dc_query_handover(struct dc_claims *c, struct dc_view *view,
                                            const char *key, const json_t *writer)
{
    const struct dc_handover_queries *all = &c->handover_queries;
    const struct dc_handover_query *stored = get_or_add_query(c, view, key);
    const struct queried_agent *own =
        dc_work_state(c->work, &dc_handover_query_reconciler, dc_uid(writer));
    struct dc_handover_result t = {.handover = stored->has_handover ? &stored->handover : NULL,
                                   .asked_ms = stored->asked_ms};
    const struct dc_history_query query = {
        .is_trusted = stored->is_trusted,
        .number = stored->number,
        .waited_ms = view->now_ms - t.asked_ms,
        .has_handover = t.handover != NULL,
        .writer = own ? &own->progress : NULL,
    };

    if (!query.is_trusted) {
        if (!all->is_counted)
            count_answers(c);
        dc_view_subscribe(view, key);
    }
    t.verdict = dc_judge_history(&all->answers, &query);
    t.silent_agent = own && t.verdict.awaits_writer ? own->node : all->slowest_node;
    if (t.verdict.history == DC_HISTORY_PENDING)
        dc_view_subscribe(view, ANSWERS);
    return t;
}

void dc_trust_handover_key(struct dc_claims *c, const char *key)
{
    dc_forget_handover_key(c, key);
    add_query(&c->handover_queries, key)->is_trusted = true;
}

void dc_forget_handover_key(struct dc_claims *c, const char *key)
{
    struct dc_handover_query *query = find_query(&c->handover_queries, key);

    if (query)
        remove_query(&c->handover_queries, query);
}

void dc_forget_all_handover_keys(struct dc_claims *c)
{
    struct dc_handover_queries *all = &c->handover_queries;

    for (struct dc_handover_query *query = TAILQ_FIRST(&all->in_order), *next; query;
         query = next) {
        next = TAILQ_NEXT(query, order);
        remove_query(all, query);
    }
    dc_map_done(&all->by_key);
}

size_t dc_find_recording_agents(const struct dc_claims *c, struct dc_view *view,
                                struct dc_agent_pod ret[DC_HANDOVER_RECORDERS])
{
    size_t n = 0;

    for (const struct queried_agent *w = NULL;
         n < DC_HANDOVER_RECORDERS &&
         (w = dc_work_next(c->work, &dc_handover_query_reconciler, w));)
        n += w->is_agent &&
             dc_agent_pod_ready(dc_view_by_uid(view, DC_KUBE_POD, dc_work_key(w)), &ret[n]);
    return n;
}

/* --- One agent --- */

static void store_handover(struct dc_claims *c, const Decant__V1alpha1__Handover *h)
{
    struct dc_handover_query *query = find_query(&c->handover_queries, h->key);

    dc_wake_topic(c->work, h->key);
    if (!query || query->is_trusted)
        return;
    /*
     * If agents have recorded different PVCs for one key, it is unknown which PVC got the
     * volume.
     */
    const bool is_disputed =
        query->has_handover && strcmp(query->handover.claim_uid, h->claim_uid) != 0;
    struct dc_handover copy = {.volume_uid = dc_xstrdup(h->volume_uid),
                               .claim_uid = dc_xstrdup(is_disputed ? "" : h->claim_uid),
                               .claim = dc_xstrdup(h->claim),
                               .digest = dc_xstrdup(h->digest)};

    free_handover(&query->handover);
    query->handover = copy;
    query->has_handover = true;
}

static void handle_query_response(struct dc_view *view, struct queried_agent *w)
{
    const struct dc_agent_answer *answer = dc_agent_answer(view);
    const Decant__V1alpha1__FindHandoversResponse *reply =
        answer ? (const void *)answer->reply : NULL;

    for (size_t i = 0; reply && i < reply->n_handovers; i++)
        store_handover(view->context, reply->handovers[i]);
    if (dc_apply_query_result(&w->progress, reply != NULL,
                              answer ? answer->err.kind : DC_CANCELLED))
        return;
    if (answer && w->progress.failures == 1)
        dc_log_err(DC_LOG_WARN, "control",
                   "cannot ask an agent which PVs have been bound to users' PVCs", &answer->err,
                   (const struct dc_field[]){{"node", w->node}, {NULL, NULL}});
    w->retry_ms = view->now_ms + dc_plan_backoff_ms(w->progress.failures, view->jitter);
}

static void ask_agent(struct dc_view *view, struct queried_agent *w,
                      const struct dc_agent_pod *agent, struct dc_outcome *out)
{
    Decant__V1alpha1__FindHandoversRequest req = DECANT__V1ALPHA1__FIND_HANDOVERS_REQUEST__INIT;
    const struct dc_claims *c = view->context;
    uint64_t last = 0;
    char *keys[BATCH];
    struct dc_handover_query *query;

    req.keys = keys;
    for (query = TAILQ_FIRST(&c->handover_queries.in_order); query;
         query = TAILQ_NEXT(query, order)) {
        if (query->number > w->progress.answered && req.n_keys < BATCH) {
            keys[req.n_keys++] = query->key;
            last = query->number;
        }
    }
    if (req.n_keys == 0)
        return;
    if (view->now_ms < w->retry_ms) {
        dc_wake_in(out, w->retry_ms - view->now_ms);
    } else if (dc_agents_acquire_call_slot(c->agents, view, &w->turn_ms, out)) {
        w->progress.asked = last;
        dc_call_agent(out, c->agents, agent, "FindHandovers", &req.base, CALL_MS);
    }
}

static void reconcile_queried_agent(struct dc_view *view, const json_t *pod, void *state,
                                    struct dc_outcome *out)
{
    struct dc_claims *c = view->context;
    struct queried_agent *w = state;
    struct dc_agent_pod agent;

    out->finished = true;
    dc_view_subscribe(view, QUESTIONS);
    (void)snprintf(w->node, sizeof w->node, "%s", dc_json_text_or_empty(pod, "spec.nodeName"));
    w->is_agent = w->node[0] && dc_is_agent(view, pod);
    w->progress.is_ready = w->is_agent && dc_agent_pod_ready(pod, &agent);
    c->handover_queries.is_counted = false;
    if (w->progress.asked > w->progress.answered) {
        const uint64_t before = c->handover_queries.answers.by_reachable;

        handle_query_response(view, w);
        count_answers(c);
        if (c->handover_queries.answers.by_reachable != before)
            dc_wake_topic(c->work, ANSWERS);
    }
    if (w->progress.is_ready)
        ask_agent(view, w, &agent, out);
    else /* Query the agent without a back-off when it becomes ready again. */
        w->retry_ms = w->progress.failures = 0;
}

static void clear_queried_agent(void *context, void *state)
{
    (void)state;
    ((struct dc_claims *)context)->handover_queries.is_counted = false;
}

const struct dc_reconciler dc_handover_query_reconciler = {
    .kind = DC_KUBE_POD,
    .selects = dc_may_be_agent,
    .state_size = sizeof(struct queried_agent),
    .clear = clear_queried_agent,
    .reconcile = reconcile_queried_agent,
};
