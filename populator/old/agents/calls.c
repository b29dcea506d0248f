// SPDX-License-Identifier: Apache-2.0
/* agents/calls.c - keeps the gRPC clients, and hands their answers to the loop's thread. */
#include "agents/calls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"
#include "rpc/rpc.h"
#include "runtime/names.h"

#define AGENT_TLS_NAME "decant-node"

struct client {
    struct dc_rpc_client *rpc;
    struct client *next;
    char target[DC_AGENT_TARGET_SIZE]; /* "10.0.0.7:8443", "[fd00::7]:8443" */
    char name[DC_WORKER_NAME_SIZE];    /* that its certificate has to have */
};

struct dc_agents {
    struct dc_loop *loop;
    struct dc_rpc_tls tls;
    struct client *clients;
    unsigned running; /* calls whose end has not come to the loop yet */
};

/*
 * Made and freed on the loop's thread. gRPC's thread writes `lost` and `end` and then posts
 * ended_work, after which it does not touch the call again.
 */
struct dc_agent_call {
    struct dc_loop_work ended_work; /* first member */
    struct dc_agents *agents;
    struct dc_agent_events events;
    struct dc_rpc_async *rpc;
    bool cancelled;
    bool lost; /* a message, for lack of memory */
    struct dc_err end;
};

struct message_work {
    struct dc_loop_work work; /* first member */
    struct dc_agent_call *call;
    ProtobufCMessage *msg;
};

int dc_agents_new(struct dc_loop *loop, const struct dc_rpc_tls *tls, struct dc_agents **ret,
                  struct dc_err *err)
{
    struct dc_agents *agents = calloc(1, sizeof *agents);

    if (!agents)
        return dc_fail(err, DC_NO_MEMORY, 0, "agents");
    *agents = (struct dc_agents){.loop = loop, .tls = *tls};
    *ret = agents;
    return 0;
}

static void client_free(struct client *c)
{
    dc_rpc_client_free(c->rpc);
    free(c);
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
    /* Every call has posted its end by now: let the loop take them in, which frees them. */
    while (agents->running > 0 && dc_loop_step(agents->loop, 0, &ignored) == 0)
        continue;
    free(agents);
}

void dc_agent_target(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE])
{
    bool v6 = strchr(pod->address, ':') != NULL;

    (void)snprintf(ret, DC_AGENT_TARGET_SIZE, "%s%s%s:%d", v6 ? "[" : "", pod->address,
                   v6 ? "]" : "", pod->port);
}

/* A worker's certificate is for one P: what is meant for one volume cannot come to another one's. */
static void write_name(const struct dc_agent_pod *pod, char ret[DC_WORKER_NAME_SIZE])
{
    if (pod->hidden_uid)
        dc_worker_name(pod->hidden_uid, ret);
    else
        (void)snprintf(ret, DC_WORKER_NAME_SIZE, "%s", AGENT_TLS_NAME);
}

static bool is_of(const struct client *c, const struct dc_agent_pod *pod)
{
    char target[DC_AGENT_TARGET_SIZE], name[DC_WORKER_NAME_SIZE];

    dc_agent_target(pod, target);
    write_name(pod, name);
    return strcmp(target, c->target) == 0 && strcmp(name, c->name) == 0;
}

static struct client *client_of(struct dc_agents *agents, const struct dc_agent_pod *pod,
                                struct dc_err *err)
{
    struct dc_rpc_tls tls = agents->tls;
    struct client *c;

    for (c = agents->clients; c; c = c->next)
        if (is_of(c, pod))
            return c;
    c = calloc(1, sizeof *c);
    if (!c) {
        dc_fail(err, DC_NO_MEMORY, 0, "client of agent %s", pod->address);
        return NULL;
    }
    dc_agent_target(pod, c->target);
    write_name(pod, c->name);
    tls.peer_name = c->name;
    if (dc_rpc_client_new(c->target, &tls, &c->rpc, err) != 0) {
        free(c);
        return NULL;
    }
    c->next = agents->clients;
    agents->clients = c;
    return c;
}

typedef bool ready_fn(const json_t *pod, struct dc_agent_pod *ret);

static bool is_used(const struct client *c, const struct dc_kube_cache *pods, ready_fn *ready)
{
    struct dc_agent_pod pod;

    for (void *it = dc_kube_cache_first(pods); it; it = dc_kube_cache_next(pods, it))
        if (ready(dc_kube_cache_object(it), &pod) && is_of(c, &pod))
            return true;
    return false;
}

void dc_agents_sweep(struct dc_agents *agents, const struct dc_kube_cache *pods,
                     const struct dc_kube_cache *workers)
{
    struct client **at = &agents->clients;

    while (*at) {
        struct client *c = *at;

        if (is_used(c, pods, dc_agent_pod_ready) || is_used(c, workers, dc_worker_pod_runs)) {
            at = &c->next;
            continue;
        }
        *at = c->next;
        client_free(c);
    }
}

/* --- On gRPC's thread --- */

static void take_message(struct dc_loop_work *w);

static void on_message(void *arg, ProtobufCMessage *msg)
{
    struct dc_agent_call *call = arg;
    struct message_work *m = calloc(1, sizeof *m);

    if (!m) {
        protobuf_c_message_free_unpacked(msg, NULL);
        call->lost = true;
        return;
    }
    *m = (struct message_work){.work.run = take_message, .call = call, .msg = msg};
    dc_loop_post(call->agents->loop, &m->work);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_agent_call *call = arg;

    call->end = *err;
    if (call->lost && err->kind == DC_OK)
        dc_fail(&call->end, DC_NO_MEMORY, 0, "an answer of an agent");
    dc_loop_post(call->agents->loop, &call->ended_work);
}

/* --- On the loop's thread --- */

static void take_message(struct dc_loop_work *w)
{
    struct message_work *m = (struct message_work *)w;

    if (!m->call->cancelled && m->call->events.message)
        m->call->events.message(m->call->events.arg, m->msg);
    protobuf_c_message_free_unpacked(m->msg, NULL);
    free(m);
}

static void call_free(struct dc_agent_call *call)
{
    dc_rpc_async_free(call->rpc);
    free(call);
}

static void take_end(struct dc_loop_work *w)
{
    struct dc_agent_call *call = (struct dc_agent_call *)w;

    call->agents->running--;
    if (!call->cancelled && call->events.done)
        call->events.done(call->events.arg, &call->end);
    call_free(call);
}

int dc_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err)
{
    struct client *client = client_of(agents, pod, err);
    struct dc_agent_call *call = client ? calloc(1, sizeof *call) : NULL;

    if (!client)
        return -1;
    if (!call)
        return dc_fail(err, DC_NO_MEMORY, 0, "call of an agent");
    call->ended_work.run = take_end;
    call->agents = agents;
    call->events = *events;

    const struct dc_rpc_events rpc = {
        .message = on_message, .done = on_done, .arg = call, .unary = !events->stream};
    agents->running++;
    if (dc_rpc_async_start(client->rpc, &decant__v1alpha1__fills__descriptor, method, req,
                           timeout_ms, &rpc, &call->rpc, err) != 0) {
        agents->running--;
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
    const struct dc_agent_events nobody = {0};
    struct dc_err ignored = {0};

    (void)dc_agents_call(agents, pod, method, req, timeout_ms, &nobody, NULL, &ignored);
}

void *dc_agent_cancel(struct dc_agent_call *call)
{
    call->cancelled = true;
    dc_rpc_async_cancel(call->rpc);
    return call->events.arg;
}
