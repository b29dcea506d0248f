// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/connection_watches.c - the controller's end of WatchConnections. */
#include "shared/agent_client/connection_watches.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "base/system/required_memory.h"
#include "shared/agent_client/required_features.h"
#include "shared/network/network.h"

/* A stream is closed after this long without other calls. A push is polled more often. */
#define IDLE_MS 30000u
/* How long a failure is remembered, so that every call that waits for the stream sees it. */
#define FAILURE_MS (2 * DC_WATCH_POLL_MS)
#define ANSWER_MS  5000u

struct watch {
    struct dc_loop_timer expiry; /* Must be the first member. */
    LIST_ENTRY(watch) link;
    struct dc_connection_watches *all;
    struct dc_agent_endpoint endpoint;
    struct dc_agent_call *call; /* NULL once the stream has failed. */
    bool is_open;
    struct dc_err failure;
};

struct dc_connection_watches {
    struct dc_runtime *rt;
    struct dc_agents *agents;
    LIST_HEAD(, watch) list;
};

static void watch_free(struct watch *w)
{
    if (w->call)
        (void)dc_agent_cancel(w->call);
    dc_loop_timer_disarm(w->all->rt->loop, &w->expiry);
    LIST_REMOVE(w, link);
    free(w);
}

static void expire_watch(struct dc_loop_timer *timer)
{
    struct watch *w = (struct watch *)timer;

    if (w->call && w->is_open && dc_agents_count_calls(w->all->agents, &w->endpoint) > 1)
        dc_loop_timer_arm(w->all->rt->loop, &w->expiry, IDLE_MS);
    else
        watch_free(w);
}

static void answer_question(void *arg, const ProtobufCMessage *msg)
{
    static const Decant__V1alpha1__ConnectionVerdict verdicts[] = {
        [DC_CONNECTION_DENIED] = DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_DENIED,
        [DC_CONNECTION_UNDECIDED] = DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_UNDECIDED,
        [DC_CONNECTION_ALLOWED] = DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_ALLOWED,
        [DC_CONNECTION_EXTERNAL] = DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_EXTERNAL};
    struct watch *w = arg;
    const Decant__V1alpha1__ConnectionQuestion *asked = (const void *)msg;
    Decant__V1alpha1__ConnectionAnswer answer = DECANT__V1ALPHA1__CONNECTION_ANSWER__INIT;
    struct dc_connection_question question = {.port = (uint16_t)asked->port};
    struct dc_connection_judgement judgement;

    w->is_open = true;
    if (asked->id == 0)
        return;
    (void)snprintf(question.ns, sizeof question.ns, "%s", asked->policy_namespace);
    (void)snprintf(question.url, sizeof question.url, "%s", asked->bucket_url);
    (void)snprintf(question.address, sizeof question.address, "%s", asked->address);
    dc_network_judge(w->all->rt->network, &question, &judgement);
    answer.id = asked->id;
    answer.verdict = verdicts[judgement.verdict];
    answer.message = judgement.message;
    (void)dc_agents_call(w->all->agents, &w->endpoint, "AnswerConnection", &answer.base,
                         ANSWER_MS, &(struct dc_agent_events){0}, NULL, &(struct dc_err){0});
}

/* The other calls to the agent fail too, and repeating them opens a new stream. */
static void end_watch(void *arg, const struct dc_err *err)
{
    struct watch *w = arg;

    w->call = NULL;
    if (w->is_open) {
        watch_free(w);
        return;
    }
    w->failure = *err;
    dc_loop_timer_arm(w->all->rt->loop, &w->expiry, FAILURE_MS);
}

static struct watch *find_or_start_watch(struct dc_connection_watches *all,
                                         const struct dc_agent_endpoint *to, struct dc_err *err)
{
    const Decant__V1alpha1__WatchConnectionsRequest request =
        DECANT__V1ALPHA1__WATCH_CONNECTIONS_REQUEST__INIT;
    struct watch *w;

    LIST_FOREACH(w, &all->list, link)
    {
        if (dc_is_same_endpoint(&w->endpoint, to))
            return w;
    }
    w = dc_xmalloc(sizeof *w);
    *w = (struct watch){.expiry.fire = expire_watch, .all = all, .endpoint = *to};
    const struct dc_agent_events events = {.message = answer_question,
                                           .done = end_watch,
                                           .arg = w,
                                           .stream = true,
                                           .required_features = DC_NEEDS(NETWORK_POLICIES)};

    if (dc_agents_call(all->agents, to, "WatchConnections", &request.base, 0, &events, &w->call,
                       err) != 0) {
        free(w);
        return NULL;
    }
    LIST_INSERT_HEAD(&all->list, w, link);
    dc_loop_timer_arm(all->rt->loop, &w->expiry, IDLE_MS);
    return w;
}

static enum dc_connection_watch_state report_watch(struct watch *w, struct dc_err *err)
{
    if (w->is_open) {
        dc_loop_timer_arm(w->all->rt->loop, &w->expiry, IDLE_MS);
        return DC_WATCH_OPEN;
    }
    if (w->failure.kind != DC_OK)
        *err = w->failure;
    else
        (void)dc_fail(err, DC_UNAVAILABLE, 0, "the agent at %s does not respond",
                      w->endpoint.target);
    return w->call ? DC_WATCH_PENDING : DC_WATCH_FAILED;
}

enum dc_connection_watch_state dc_prepare_connection_watch(struct dc_agents *agents,
                                                           const struct dc_agent_endpoint *to,
                                                           struct dc_err *err)
{
    struct dc_connection_watches *all = dc_agents_get_connection_watches(agents);
    const enum dc_network_state state = dc_network_prepare(all->rt->network, err);

    if (state == DC_NETWORK_OPEN)
        return DC_WATCH_NOT_NEEDED;
    if (state != DC_NETWORK_RESTRICTED)
        return state == DC_NETWORK_LOADING ? DC_WATCH_PENDING : DC_WATCH_FAILED;
    struct watch *w = find_or_start_watch(all, to, err);

    return w ? report_watch(w, err) : DC_WATCH_FAILED;
}

int dc_connection_watches_start(struct dc_agents *agents, struct dc_err *err)
{
    struct dc_runtime *rt = dc_agents_get_runtime(agents);

    if (dc_network_acquire(rt, err) != 0)
        return -1;
    struct dc_connection_watches *all = dc_xmalloc(sizeof *all);

    *all = (struct dc_connection_watches){.rt = rt, .agents = agents};
    dc_agents_set_connection_watches(agents, all);
    return 0;
}

void dc_connection_watches_stop(struct dc_agents *agents)
{
    dc_autofree struct dc_connection_watches *all =
        agents ? dc_agents_get_connection_watches(agents) : NULL;

    if (!all)
        return;
    for (struct watch *w = LIST_FIRST(&all->list), *next; w; w = next) {
        next = LIST_NEXT(w, link);
        watch_free(w);
    }
    dc_network_release(all->rt);
    dc_agents_set_connection_watches(agents, NULL);
}
