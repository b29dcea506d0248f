// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_calls.c - manages the gRPC clients, and passes responses to the
 * event loop's thread.
 */
#include "shared/agent_client/agent_calls.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "proto/health.pb-c.h"
#include "rpc/rpc.h"
#include "runtime/reader_names.h"

#define AGENT_TLS_NAME "decant-node"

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

struct client {
    struct dc_loop_timer idle; /* Must be the first member. */
    struct dc_agents *agents;
    uint64_t id; /* Calls can outlive their client, so they refer to it by this ID. */
    unsigned running;
    struct dc_rpc_client *rpc;
    struct client *next;
    char target[DC_AGENT_TARGET_SIZE]; /* The address, such as "10.0.0.7:8443". */
    char name[DC_WORKER_NAME_SIZE];    /* The name required in the peer's certificate. */
};

struct dc_agents {
    struct dc_loop *loop;
    struct dc_rpc_tls tls;
    struct client *clients;
    uint64_t last_id;
    uint64_t paced_ms; /* The time up to which the rate limiter has handed out call slots. */
    unsigned running;  /* Calls whose completion the event loop has not processed yet. */
    void (*failed)(void *arg, const char *target);
    void *failed_arg;
    struct dc_connection_watches *connection_watches;
};

/*
 * A call in progress, created and freed on the event loop's thread. gRPC's thread writes
 * `message_dropped` and `result`, posts `ended_work`, and then never touches the call again.
 */
struct dc_agent_call {
    struct dc_loop_work ended_work; /* Must be the first member. */
    struct dc_agents *agents;
    struct dc_agent_events events;
    struct dc_rpc_async *rpc;
    uint64_t client_id;
    bool cancelled;
    bool message_dropped; /* A message was dropped because an allocation failed. */
    struct dc_err result;
};

struct message_work {
    struct dc_loop_work work; /* Must be the first member. */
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

void dc_agents_watch_failures(struct dc_agents *agents,
                              void (*failed)(void *arg, const char *target), void *arg)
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

struct dc_loop *dc_agents_get_loop(const struct dc_agents *agents)
{
    return agents->loop;
}

static void client_free(struct client *c)
{
    dc_loop_timer_disarm(c->agents->loop, &c->idle);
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
        dc_loop_timer_arm(agents->loop, &idle->idle, n > KEPT_CLIENTS ? 0 : IDLE_MS);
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
    while (agents->running > 0 && dc_loop_step(agents->loop, 0, &ignored) == 0)
        continue;
    free(agents);
}

void dc_format_agent_address(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE])
{
    bool v6 = strchr(pod->address, ':') != NULL;

    (void)snprintf(ret, DC_AGENT_TARGET_SIZE, "%s%s%s:%d", v6 ? "[" : "", pod->address,
                   v6 ? "]" : "", pod->port);
}

/*
 * Writes the name that the pod's certificate must have. A worker's certificate is specific to
 * one temporary PVC, so a request cannot reach the worker of another volume.
 */
static void format_peer_name(const struct dc_agent_pod *pod, char ret[DC_WORKER_NAME_SIZE])
{
    if (pod->is_reader)
        (void)snprintf(ret, DC_WORKER_NAME_SIZE, DC_READER_PREFIX "%s", pod->temporary_pvc_uid);
    else if (pod->temporary_pvc_uid)
        dc_worker_name(pod->temporary_pvc_uid, ret);
    else
        (void)snprintf(ret, DC_WORKER_NAME_SIZE, "%s", AGENT_TLS_NAME);
}

static bool client_matches_pod(const struct client *c, const struct dc_agent_pod *pod)
{
    char target[DC_AGENT_TARGET_SIZE], name[DC_WORKER_NAME_SIZE];

    dc_format_agent_address(pod, target);
    format_peer_name(pod, name);
    return strcmp(target, c->target) == 0 && strcmp(name, c->name) == 0;
}

unsigned dc_agents_count_calls(const struct dc_agents *agents, const struct dc_agent_pod *pod)
{
    for (const struct client *c = agents->clients; c; c = c->next)
        if (client_matches_pod(c, pod))
            return c->running;
    return 0;
}

static struct client *get_or_create_client(struct dc_agents *agents,
                                           const struct dc_agent_pod *pod, struct dc_err *err)
{
    struct dc_rpc_tls tls = agents->tls;
    struct client *c;

    for (c = agents->clients; c; c = c->next)
        if (client_matches_pod(c, pod))
            return c;
    c = calloc(1, sizeof *c);
    if (!c) {
        dc_fail(err, DC_NO_MEMORY, 0, "client of agent %s", pod->address);
        return NULL;
    }
    dc_format_agent_address(pod, c->target);
    format_peer_name(pod, c->name);
    tls.peer_name = c->name;
    if (dc_rpc_client_new(c->target, &tls, &c->rpc, err) != 0) {
        free(c);
        return NULL;
    }
    c->idle.fire = drop_idle_client;
    c->agents = agents;
    c->id = ++agents->last_id;
    c->next = agents->clients;
    agents->clients = c;
    return c;
}

static void add_client_key(const json_t *pod, struct dc_keys *ret)
{
    char target[DC_AGENT_TARGET_SIZE], name[DC_WORKER_NAME_SIZE];
    struct dc_agent_pod found;

    if (!dc_worker_pod_runs(pod, &found) && !dc_agent_pod_ready(pod, &found))
        return;
    dc_format_agent_address(&found, target);
    format_peer_name(&found, name);
    dc_keys_add(ret, name, target);
}

static const struct dc_index by_client = {DC_KUBE_POD, add_client_key};

const json_t *dc_find_agent_at(struct dc_view *view, const char *target)
{
    return json_array_get(dc_view_find(view, &by_client, AGENT_TLS_NAME, target), 0);
}

void dc_agents_close_stale_clients(struct dc_agents *agents, struct dc_view *view)
{
    struct client **at = &agents->clients;

    while (*at) {
        struct client *c = *at;

        if (dc_view_count(view, &by_client, c->name, c->target) > 0) {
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
    struct message_work *m = calloc(1, sizeof *m);

    if (!m) {
        protobuf_c_message_free_unpacked(msg, NULL);
        call->message_dropped = true;
        return;
    }
    *m = (struct message_work){.work.run = deliver_message, .call = call, .msg = msg};
    dc_loop_post(call->agents->loop, &m->work);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_agent_call *call = arg;

    call->result = *err;
    if (call->message_dropped && err->kind == DC_OK)
        dc_fail(&call->result, DC_NO_MEMORY, 0, "an answer of an agent");
    dc_loop_post(call->agents->loop, &call->ended_work);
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
    dc_rpc_async_free(call->rpc);
    free(call);
}

static void report_failure(const struct dc_agent_call *call)
{
    const struct dc_agents *agents = call->agents;
    const enum dc_err_kind kind = call->result.kind;

    if (!agents->failed || (kind != DC_UNAVAILABLE && kind != DC_TIMEOUT && kind != DC_REMOTE))
        return;
    for (const struct client *c = agents->clients; c; c = c->next)
        if (c->id == call->client_id)
            agents->failed(agents->failed_arg, c->target);
}

static void deliver_completion(struct dc_loop_work *w)
{
    struct dc_agent_call *call = (struct dc_agent_call *)w;

    count_finished_call(call);
    report_failure(call);
    if (!call->cancelled && call->events.done)
        call->events.done(call->events.arg, &call->result);
    call_free(call);
}

int dc_agents_call(struct dc_agents *agents, const struct dc_agent_pod *pod, const char *method,
                   const ProtobufCMessage *req, uint32_t timeout_ms,
                   const struct dc_agent_events *events, struct dc_agent_call **ret,
                   struct dc_err *err)
{
    struct dc_agent_call *call = calloc(1, sizeof *call);

    if (!call)
        return dc_fail(err, DC_NO_MEMORY, 0, "call of an agent");
    struct client *client = get_or_create_client(agents, pod, err);
    if (!client) {
        free(call);
        return -1;
    }
    call->client_id = client->id;
    call->ended_work.run = deliver_completion;
    call->agents = agents;
    call->events = *events;

    const struct dc_rpc_events rpc = {
        .message = on_message, .done = on_done, .arg = call, .unary = !events->stream};
    const ProtobufCServiceDescriptor *service = pod->is_reader
                                                    ? &grpc__health__v1__health__descriptor
                                                    : &decant__v1alpha1__fills__descriptor;
    agents->running++;
    client->running++;
    dc_loop_timer_disarm(agents->loop, &client->idle);
    if (dc_rpc_async_start(client->rpc, service, method, req, timeout_ms, &rpc, &call->rpc,
                           err) != 0) {
        count_finished_call(call);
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
