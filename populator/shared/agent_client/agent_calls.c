// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_calls.c - manages the gRPC clients, and passes responses to the
 * event loop's thread.
 */
#include "shared/agent_client/agent_calls.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "proto/health.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc.h"
#include "shared/agent_client/required_features.h"

/*
 * Idle clients are freed after this time, because gRPC keeps a connection's last bytes in
 * plaintext and those may be credentials. gRPC's own idle timer fires only once per channel.
 */
#define IDLE_MS 10000
/* Above this number, idle clients are freed immediately. Each uses about 100 KiB. */
#define KEPT_CLIENTS 64
/* dc_agents_acquire_call_slot() allows a burst of 32 calls, and then 20 per second. */
#define CALL_INTERVAL_MS 50
#define CALL_BURST       32
/* The timeout of GetInfo, unless the call has a shorter one. */
#define INFO_MS 15000u

struct client {
    struct dc_loop_timer idle; /* Must be the first member. */
    struct dc_agents *agents;
    uint64_t id; /* Calls can outlive their client, so they refer to it by this ID. */
    unsigned running;
    struct dc_rpc_client *rpc;
    struct client *next;
    struct dc_agent_endpoint to;
};

struct dc_agents {
    struct dc_runtime *rt;
    struct client *clients;
    uint64_t last_id;
    uint64_t paced_ms; /* The time up to which the rate limiter has handed out call slots. */
    unsigned running;  /* Calls whose completion the event loop has not processed yet. */
    void (*failed)(void *arg, const char *pod_uid);
    void *failed_arg;
    struct dc_connection_watches *connection_watches;
};

/*
 * A call in progress, created and freed on the event loop's thread. gRPC's thread writes
 * `info` and `result`, and posts `ended_work`, once for GetInfo and once for the request.
 */
struct dc_agent_call {
    struct dc_loop_work ended_work; /* Must be the first member. */
    struct dc_agents *agents;
    struct dc_agent_events events;
    struct dc_rpc_async *rpc;
    uint64_t client_id;
    bool cancelled;
    const char *method;
    uint32_t timeout_ms;
    ProtobufCMessage *held_request; /* The request while GetInfo runs, and otherwise NULL. */
    Decant__V1alpha1__AgentInfo *info;
    struct dc_err result;
};

struct message_work {
    struct dc_loop_work work; /* Must be the first member. */
    struct dc_agent_call *call;
    ProtobufCMessage *msg;
};

struct dc_agents *dc_agents_new(struct dc_runtime *rt)
{
    struct dc_agents *agents = dc_xcalloc(1, sizeof *agents);

    agents->rt = rt;
    return agents;
}

void dc_agents_watch_failures(struct dc_agents *agents,
                              void (*failed)(void *arg, const char *pod_uid), void *arg)
{
    agents->failed = failed;
    agents->failed_arg = arg;
}

void dc_agents_set_connection_watches(struct dc_agents *agents,
                                      struct dc_connection_watches *watches)
{
    agents->connection_watches = watches;
}

struct dc_connection_watches *dc_agents_get_connection_watches(const struct dc_agents *agents)
{
    return agents->connection_watches;
}

struct dc_runtime *dc_agents_get_runtime(const struct dc_agents *agents)
{
    return agents->rt;
}

struct dc_agent_endpoint dc_agents_get_endpoint(const struct dc_agents *agents,
                                                const struct dc_agent_pod *pod)
{
    return dc_agent_endpoint_of(agents->rt, pod);
}

/* --- Clients --- */

static void client_free(struct client *c)
{
    dc_loop_timer_disarm(c->agents->rt->loop, &c->idle);
    dc_rpc_client_free(c->rpc);
    free(c);
}

static void drop_idle_client(struct dc_loop_timer *t)
{
    struct client *c = (struct client *)t, **at = &c->agents->clients;

    while (*at != c)
        at = &(*at)->next;
    *at = c->next;
    client_free(c);
}

static void count_finished_call(const struct dc_agent_call *call)
{
    struct dc_agents *agents = call->agents;
    struct client *idle = NULL;
    size_t n = 0;

    agents->running--;
    for (struct client *c = agents->clients; c; c = c->next, n++)
        if (c->id == call->client_id && --c->running == 0)
            idle = c;
    if (idle)
        dc_loop_timer_arm(agents->rt->loop, &idle->idle, n > KEPT_CLIENTS ? 0 : IDLE_MS);
}

void dc_agents_free(struct dc_agents *agents)
{
    struct dc_err ignored = {0};

    if (!agents)
        return;
    while (agents->clients) {
        struct client *c = agents->clients;

        agents->clients = c->next;
        client_free(c);
    }
    /* Every call has posted its completion. Run the loop to process and free them. */
    while (agents->running > 0 && dc_loop_step(agents->rt->loop, 0, &ignored) == 0)
        continue;
    free(agents);
}

static struct client *find_client(const struct dc_agents *agents,
                                  const struct dc_agent_endpoint *to)
{
    struct client *c = agents->clients;

    while (c && !dc_is_same_endpoint(&c->to, to))
        c = c->next;
    return c;
}

/* Returns NULL if the call's client has been closed. */
static struct client *find_client_of_call(const struct dc_agent_call *call)
{
    struct client *c = call->agents->clients;

    while (c && c->id != call->client_id)
        c = c->next;
    return c;
}

unsigned dc_agents_count_calls(const struct dc_agents *agents,
                               const struct dc_agent_endpoint *to)
{
    const struct client *c = find_client(agents, to);

    return c ? c->running : 0;
}

static struct client *get_or_create_client(struct dc_agents *agents,
                                           const struct dc_agent_endpoint *to,
                                           struct dc_err *err)
{
    struct dc_rpc_tls tls = dc_runtime_tls(agents->rt);
    struct client *c = find_client(agents, to);
    struct dc_rpc_client *rpc;

    if (c)
        return c;
    tls.peer_name = to->peer_name;
    if (dc_rpc_client_new(to->target, &tls, &rpc, err) != 0)
        return NULL;
    c = dc_xmalloc(sizeof *c);
    *c = (struct client){.idle.fire = drop_idle_client,
                         .agents = agents,
                         .id = ++agents->last_id,
                         .rpc = rpc,
                         .next = agents->clients,
                         .to = *to};
    agents->clients = c;
    return c;
}

void dc_agents_close_stale_clients(struct dc_agents *agents, struct dc_view *view)
{
    struct client **at = &agents->clients;

    while (*at) {
        struct client *c = *at;

        if (dc_endpoint_is_served(view, &c->to)) {
            at = &c->next;
            continue;
        }
        *at = c->next;
        client_free(c);
    }
}

bool dc_agents_acquire_call_slot(struct dc_agents *agents, const struct dc_view *view,
                                 uint64_t *turn_ms, struct dc_outcome *out)
{
    const uint64_t ahead_ms = (uint64_t)CALL_BURST * CALL_INTERVAL_MS;

    if (*turn_ms == 0)
        *turn_ms = agents->paced_ms = DC_MAX(agents->paced_ms, view->now_ms) + CALL_INTERVAL_MS;
    if (*turn_ms > view->now_ms + ahead_ms) {
        dc_wake_in(out, *turn_ms - view->now_ms - ahead_ms);
        return false;
    }
    *turn_ms = 0;
    return true;
}

/* --- On gRPC's thread --- */

static void deliver_message(struct dc_loop_work *w);

static void on_message(void *arg, ProtobufCMessage *msg)
{
    struct dc_agent_call *call = arg;
    struct message_work *m = dc_xmalloc(sizeof *m);

    *m = (struct message_work){.work.run = deliver_message, .call = call, .msg = msg};
    dc_loop_post(call->agents->rt->loop, &m->work);
}

static void on_info(void *arg, ProtobufCMessage *msg)
{
    ((struct dc_agent_call *)arg)->info = (Decant__V1alpha1__AgentInfo *)msg;
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_agent_call *call = arg;

    call->result = *err;
    dc_loop_post(call->agents->rt->loop, &call->ended_work);
}

/* --- On the loop's thread --- */

static void deliver_message(struct dc_loop_work *w)
{
    struct message_work *m = (struct message_work *)w;

    if (!m->call->cancelled && m->call->events.message)
        m->call->events.message(m->call->events.arg, m->msg);
    protobuf_c_message_free_unpacked(m->msg, NULL);
    free(m);
}

static void call_free(struct dc_agent_call *call)
{
    count_finished_call(call);
    dc_rpc_async_free(call->rpc);
    protobuf_c_message_free_unpacked(call->held_request, NULL);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)call->info, NULL);
    free(call);
}

static void report_failure(const struct dc_agent_call *call)
{
    const struct dc_agents *agents = call->agents;
    const enum dc_err_kind kind = call->result.kind;
    const struct client *c = find_client_of_call(call);

    if (c && agents->failed &&
        (kind == DC_UNAVAILABLE || kind == DC_TIMEOUT || kind == DC_REMOTE))
        agents->failed(agents->failed_arg, c->to.pod_uid);
}

static void deliver_completion(struct dc_loop_work *w)
{
    struct dc_agent_call *call = (struct dc_agent_call *)w;

    report_failure(call);
    if (!call->cancelled && call->events.done)
        call->events.done(call->events.arg, &call->result);
    call_free(call);
}

static int send_request(struct dc_agent_call *call, const struct client *client,
                        const ProtobufCMessage *req, struct dc_err *err)
{
    const struct dc_rpc_events rpc = {
        .message = on_message, .done = on_done, .arg = call, .unary = !call->events.stream};
    const ProtobufCServiceDescriptor *service = client->to.kind == DC_ENDPOINT_READER
                                                    ? &grpc__health__v1__health__descriptor
                                                    : &decant__v1alpha1__fills__descriptor;

    call->ended_work.run = deliver_completion;
    return dc_rpc_async_start(client->rpc, service, call->method, req, call->timeout_ms, &rpc,
                              &call->rpc, err);
}

/* Checks the result of GetInfo. An agent without that method has no features. */
static int check_agent(const struct dc_agent_call *call, const struct dc_agent_endpoint *to,
                       struct dc_err *err)
{
    const Decant__V1alpha1__AgentInfo *info = call->info;

    if (call->result.kind != DC_OK && call->result.kind != DC_UNSUPPORTED) {
        *err = call->result;
        return to->kind == DC_ENDPOINT_BUNDLED_AGENT
                   ? dc_wrap(err, "the agent in pod %s", to->pod)
                   : -1;
    }
    if (to->rival[0])
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "pods %s and %s both use the address %s; give one of their agents "
                       "another port",
                       to->pod, to->rival, to->target);
    if (info && strcmp(info->node, to->node) != 0)
        return dc_fail(
            err, DC_UNAVAILABLE, 0,
            "pod %s is on node %s, but the agent at its address %s has the node name "
            "\"%.253s\"",
            to->pod, to->node, to->target, info->node);
    if (info && call->events.info)
        call->events.info(call->events.arg, info);
    return dc_check_features(info, call->events.required_features, err);
}

static void continue_after_info(struct dc_loop_work *w)
{
    struct dc_agent_call *call = (struct dc_agent_call *)w;
    const struct client *client = find_client_of_call(call);
    struct dc_err err = {0};

    dc_rpc_async_free(dc_steal(call->rpc));
    if (!client || call->cancelled) {
        (void)dc_fail(&err, DC_CANCELLED, 0, "the connection to the agent was closed");
    } else if (check_agent(call, &client->to, &err) == 0 &&
               send_request(call, client, call->held_request, &err) == 0) {
        protobuf_c_message_free_unpacked(dc_steal(call->held_request), NULL);
        return;
    }
    call->result = err;
    deliver_completion(w);
}

static int ask_for_info(struct dc_agent_call *call, const struct client *client,
                        const ProtobufCMessage *req, struct dc_err *err)
{
    const Decant__V1alpha1__GetInfoRequest ask = DECANT__V1ALPHA1__GET_INFO_REQUEST__INIT;
    const struct dc_rpc_events rpc = {
        .message = on_info, .done = on_done, .arg = call, .unary = true};

    call->held_request = dc_xcheck(dc_msg_copy(req));
    call->ended_work.run = continue_after_info;
    return dc_rpc_async_start(
        client->rpc, &decant__v1alpha1__fills__descriptor, "GetInfo", &ask.base,
        call->timeout_ms ? DC_MIN(call->timeout_ms, INFO_MS) : INFO_MS, &rpc, &call->rpc, err);
}

int dc_agents_call(struct dc_agents *agents, const struct dc_agent_endpoint *to,
                   const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err)
{
    struct client *client = get_or_create_client(agents, to, err);

    if (!client)
        return -1;
    struct dc_agent_call *call = dc_xmalloc(sizeof *call);

    *call = (struct dc_agent_call){.agents = agents,
                                   .events = *events,
                                   .client_id = client->id,
                                   .method = method,
                                   .timeout_ms = timeout_ms};
    agents->running++;
    client->running++;
    dc_loop_timer_disarm(agents->rt->loop, &client->idle);
    if ((dc_endpoint_is_agent(to) ? ask_for_info : send_request)(call, client, req, err) != 0) {
        call_free(call);
        return -1;
    }
    if (ret)
        *ret = call;
    return 0;
}

void dc_agents_notify(struct dc_agents *agents, const struct dc_agent_pod *pod,
                      const char *method, const ProtobufCMessage *req, uint32_t timeout_ms)
{
    const struct dc_agent_endpoint to = dc_agents_get_endpoint(agents, pod);
    const struct dc_agent_events nobody = {0};
    struct dc_err ignored = {0};

    (void)dc_agents_call(agents, &to, method, req, timeout_ms, &nobody, NULL, &ignored);
}

void *dc_agent_cancel(struct dc_agent_call *call)
{
    call->cancelled = true;
    dc_rpc_async_cancel(call->rpc);
    return call->events.arg;
}
