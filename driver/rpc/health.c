// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/health.c - the grpc.health.v1 service.
 *
 * It uses no worker threads, so a fully busy server still reports that it is healthy, and a
 * watch costs only memory. A watch stays in the list until its client disconnects or the server
 * stops. Its call is then finished, after any send in flight has completed.
 *
 * See "GRPC Health Checking Protocol", grpc/doc/health-checking.md.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"
#include "proto/health.pb-c.h"
#include "rpc/call.h"

/* Watches are long-lived calls, and clients open one per connection. */
#define WATCHES_MAX 64

#define SERVING     GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING
#define NOT_SERVING GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__NOT_SERVING
#define NOT_KNOWN   GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVICE_UNKNOWN

struct dc_rpc_health {
    /* Protects the fields below and each call's `watch`. Taken before the server's monitor. */
    pthread_mutex_t lock;
    const struct dc_rpc_service *services;
    unsigned n_services;
    bool stopping, over;
    unsigned n_watches;
    struct dc_rpc_call *watches;
    bool serving[]; /* One entry per service, then one for the whole server. */
};

int dc_rpc_health_new(const struct dc_rpc_service *services, unsigned n,
                      struct dc_rpc_health **ret, struct dc_err *err)
{
    struct dc_rpc_health *h = calloc(1, sizeof *h + n + 1);

    if (!h)
        return dc_fail(err, DC_NO_MEMORY, 0, "health");
    pthread_mutex_init(&h->lock, NULL);
    h->services = services;
    h->n_services = n;
    for (unsigned i = 0; i <= n; i++)
        h->serving[i] = true;
    *ret = h;
    return 0;
}

void dc_rpc_health_free(struct dc_rpc_health *h)
{
    if (!h)
        return;
    pthread_mutex_destroy(&h->lock);
    free(h);
}

/* Returns the service's index in `serving`, or `n_services` + 1 if it is unknown. */
static unsigned find_service_index(const struct dc_rpc_health *h, const char *name)
{
    unsigned i = 0;

    if (name[0] == '\0')
        return h->n_services;
    while (i < h->n_services && strcmp(h->services[i].desc->name, name) != 0)
        i++;
    return i < h->n_services ? i : h->n_services + 1;
}

static int get_serving_status(const struct dc_rpc_health *h, unsigned which)
{
    if (which > h->n_services)
        return NOT_KNOWN;
    return h->serving[which] && !h->stopping ? SERVING : NOT_SERVING;
}

static int pack_status(int status, grpc_byte_buffer **ret, struct dc_err *err)
{
    Grpc__Health__V1__HealthCheckResponse reply = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;

    reply.status = (Grpc__Health__V1__HealthCheckResponse__ServingStatus)status;
    return dc_rpc_pack(&reply.base, ret, err);
}

/* Finishes a watch that is unlinked and has no send in flight. Requires the health lock. */
static void watch_finish(struct dc_rpc_call *call)
{
    dc_rpc_call_refuse(call, DC_UNAVAILABLE, "the server is stopping");
}

/*
 * Unlinks a watch, and finishes it as soon as no send is in flight. Requires the health lock.
 */
static void watch_end(struct dc_rpc_health *h, struct dc_rpc_call *call)
{
    struct dc_rpc_watch *w = &call->watch;

    assert(w->prev);
    *w->prev = w->next;
    if (w->next)
        w->next->watch.prev = w->prev;
    w->prev = NULL;
    h->n_watches--;
    w->over = true;
    if (!w->sending)
        watch_finish(call);
}

/* Sends the status if it has changed and no send is in flight. Requires the health lock. */
static void watch_send(struct dc_rpc_health *h, struct dc_rpc_call *call)
{
    struct dc_rpc_watch *w = &call->watch;
    struct dc_err err = {0};
    int status = get_serving_status(h, w->service_index);
    grpc_op ops[2] = {0};
    size_t n = 0;

    if (w->sending || status == w->sent_status)
        return;
    if (pack_status(status, &call->out, &err) != 0)
        return; /* The next change triggers another attempt. */
    if (!call->headers_sent)
        ops[n++].op = GRPC_OP_SEND_INITIAL_METADATA;
    call->headers_sent = true;
    ops[n].op = GRPC_OP_SEND_MESSAGE;
    ops[n++].data.send_message.send_message = call->out;
    w->sending = true;
    w->sent_status = status;
    dc_rpc_start_batch(call->call, ops, n, &call->sent);
}

void dc_rpc_health_sent(struct dc_rpc_health *h, struct dc_rpc_call *call, bool ok)
{
    pthread_mutex_lock(&h->lock);
    call->watch.sending = false;
    grpc_byte_buffer_destroy(call->out);
    call->out = NULL;
    /* Catch up on changes. After a failed send, the call is about to close anyway. */
    if (ok)
        watch_send(h, call);
    if (call->watch.over && !call->watch.sending)
        watch_finish(call);
    pthread_mutex_unlock(&h->lock);
}

void dc_rpc_health_closed(struct dc_rpc_health *h, struct dc_rpc_call *call)
{
    pthread_mutex_lock(&h->lock);
    if (call->watch.prev)
        watch_end(h, call);
    pthread_mutex_unlock(&h->lock);
}

static void watch_begin(struct dc_rpc_health *h, struct dc_rpc_call *call)
{
    struct dc_rpc_watch *w = &call->watch;

    if (atomic_load(&call->cancelled)) {
        dc_rpc_call_refuse(call, DC_CANCELLED, "the client has disconnected");
        return;
    }
    if (h->over || h->n_watches >= WATCHES_MAX) {
        dc_rpc_call_refuse(call, DC_UNAVAILABLE,
                           h->over ? "the server is stopping" : "too many concurrent watches");
        return;
    }
    w->next = h->watches;
    w->prev = &h->watches;
    if (w->next)
        w->next->watch.prev = &w->next;
    h->watches = call;
    h->n_watches++;
    /* Shutdown waits for active calls, so exclude watches, which never finish. */
    call->counted = false;
    dc_rpc_server_count_active_call(call->server, -1);
    watch_send(h, call);
}

static void check_service(struct dc_rpc_health *h, struct dc_rpc_call *call,
                          const char *service, unsigned which)
{
    struct dc_err err = {0};

    if (which > h->n_services)
        dc_fail(&err, DC_NOT_FOUND, 0, "unknown service %.200s", service);
    else
        (void)pack_status(get_serving_status(h, which), &call->out, &err);
    dc_rpc_call_finish(call, &err);
}

void dc_rpc_health_answer(struct dc_rpc_health *h, struct dc_rpc_call *call)
{
    ProtobufCMessage *msg;
    struct dc_err err = {0};

    if (dc_rpc_unpack(&grpc__health__v1__health_check_request__descriptor, call->payload, &msg,
                      &err) != 0) {
        dc_rpc_call_finish(call, &err);
        return;
    }
    const char *service = ((Grpc__Health__V1__HealthCheckRequest *)msg)->service;
    pthread_mutex_lock(&h->lock);
    call->watch.service_index = find_service_index(h, service);
    call->watch.sent_status = -1;
    if (call->health == DC_RPC_HEALTH_WATCH)
        watch_begin(h, call);
    else
        check_service(h, call, service, call->watch.service_index);
    pthread_mutex_unlock(&h->lock);
    protobuf_c_message_free_unpacked(msg, NULL);
}

static void send_to_watchers(struct dc_rpc_health *h)
{
    for (struct dc_rpc_call *c = h->watches; c; c = c->watch.next)
        watch_send(h, c);
}

void dc_rpc_health_update(struct dc_rpc_health *h, const char *service, bool serving)
{
    pthread_mutex_lock(&h->lock);
    unsigned which = service ? find_service_index(h, service) : 0;
    unsigned end = service ? which + 1 : h->n_services + 1;
    for (; which < end && which <= h->n_services; which++)
        h->serving[which] = serving;
    send_to_watchers(h);
    pthread_mutex_unlock(&h->lock);
}

void dc_rpc_health_stopping(struct dc_rpc_health *h)
{
    if (!h)
        return;
    pthread_mutex_lock(&h->lock);
    h->stopping = true;
    send_to_watchers(h);
    pthread_mutex_unlock(&h->lock);
}

bool dc_rpc_health_end(struct dc_rpc_health *h)
{
    if (!h)
        return false;
    pthread_mutex_lock(&h->lock);
    bool any = h->watches != NULL;
    h->over = true;
    while (h->watches)
        watch_end(h, h->watches);
    pthread_mutex_unlock(&h->lock);
    return any;
}
