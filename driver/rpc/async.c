// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/async.c - asynchronous calls, whose callbacks run on the client's thread.
 *
 * A streaming call uses three gRPC batches: `started` sends the request, `got` receives each
 * message, and `ended` receives the status. done() runs when all three have completed. A unary
 * call does everything in `ended`.
 */
#include <stdlib.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "rpc/client.h"

struct dc_rpc_async {
    struct dc_rpc_client *client;
    struct dc_rpc_channel *channel;
    const ProtobufCMethodDescriptor *method;
    struct dc_rpc_events events;
    struct dc_rpc_tag started, got, ended;
    grpc_byte_buffer *out, *in;
    grpc_metadata_array initial;
    struct dc_rpc_end end;
    struct dc_rpc_status status; /* Valid once the call is done. */
    struct dc_err err; /* A local error, such as a response that cannot be unpacked. */
    unsigned pending;  /* Number of outstanding batches. Used only on the client's thread. */
    /* Links in `client->running`, protected by the client's monitor. */
    struct dc_rpc_async *next, **prev;

    pthread_mutex_t lock;  /* Protects `call`. Taken after the client's monitor. */
    grpc_call *call;       /* NULL once the call is done. */
    _Atomic unsigned refs; /* One for the running call and one for the caller. */
};

static void async_unref(struct dc_rpc_async *a)
{
    if (atomic_fetch_sub(&a->refs, 1) != 1)
        return;
    if (a->out)
        grpc_byte_buffer_destroy(a->out);
    grpc_metadata_array_destroy(&a->initial);
    dc_rpc_end_done(&a->end);
    pthread_mutex_destroy(&a->lock);
    free(a);
}

void dc_rpc_async_cancel(struct dc_rpc_async *call)
{
    pthread_mutex_lock(&call->lock);
    if (call->call)
        grpc_call_cancel(call->call, NULL);
    pthread_mutex_unlock(&call->lock);
}

void dc_rpc_async_free(struct dc_rpc_async *call)
{
    if (call)
        async_unref(call);
}

const struct dc_rpc_status *dc_rpc_async_status(const struct dc_rpc_async *call)
{
    return &call->status;
}

static void async_done(struct dc_rpc_async *a)
{
    struct dc_rpc_client *client = a->client;

    struct dc_err theirs = {0};

    if (dc_rpc_end_read(&a->end, a->method->name, &a->status, &theirs) != 0)
        (void)dc_rpc_client_explain(client, &a->status, &theirs);
    if (a->err.kind == DC_OK)
        a->err = theirs;
    else
        a->status = (struct dc_rpc_status){.code = dc_err_grpc(a->err.kind)};
    pthread_mutex_lock(&a->lock);
    grpc_call_unref(a->call);
    a->call = NULL;
    pthread_mutex_unlock(&a->lock);
    dc_rpc_channel_put(client, a->channel);

    a->events.done(a->events.arg, &a->err);
    dc_monitor_lock(&client->monitor);
    *a->prev = a->next;
    if (a->next)
        a->next->prev = a->prev;
    dc_monitor_wake_one(&client->monitor);
    dc_monitor_unlock(&client->monitor);
    async_unref(a);
}

static void complete_batch(struct dc_rpc_async *a)
{
    if (--a->pending == 0)
        async_done(a);
}

static void on_started(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_async *a = dc_container_of(tag, struct dc_rpc_async, started);

    (void)ok; /* The final status reports any failure. */
    /* Release the request before done(), so that the caller can reuse its buffer. */
    grpc_byte_buffer_destroy(a->out);
    a->out = NULL;
    complete_batch(a);
}

static void on_ended(struct dc_rpc_tag *tag, bool ok)
{
    (void)ok;
    complete_batch(dc_container_of(tag, struct dc_rpc_async, ended));
}

static void async_receive(struct dc_rpc_async *a)
{
    const grpc_op op = {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &a->in};

    dc_rpc_start_batch(a->call, &op, 1, &a->got);
}

static void deliver_message(struct dc_rpc_async *a)
{
    ProtobufCMessage *msg;

    if (a->err.kind != DC_OK)
        return;
    if ((a->events.large
             ? dc_rpc_unpack_large(a->method->output, a->events.large, a->in, &msg, &a->err)
             : dc_rpc_unpack(a->method->output, a->in, &msg, &a->err)) == 0) {
        a->events.message(a->events.arg, msg);
        return;
    }
    dc_wrap(&a->err, "message of %s", a->method->name);
    dc_rpc_async_cancel(a);
}

static void on_message_received(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_async *a = dc_container_of(tag, struct dc_rpc_async, got);

    if (!ok || !a->in) { /* End of the stream. */
        complete_batch(a);
        return;
    }
    deliver_message(a);
    dc_rpc_wipe_and_free(a->in);
    a->in = NULL;
    async_receive(a);
}

static void on_unary_done(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_async *a = dc_container_of(tag, struct dc_rpc_async, ended);

    (void)ok;
    grpc_byte_buffer_destroy(dc_steal(a->out));
    if (a->in)
        deliver_message(a);
    dc_rpc_wipe_and_free(dc_steal(a->in));
    async_done(a);
}

static void async_run(struct dc_rpc_async *a)
{
    enum { STATUS = 4 }; /* Index of the status operation. The earlier ones start the call. */
    const grpc_op ops[] = {
        {.op = GRPC_OP_SEND_INITIAL_METADATA},
        {.op = GRPC_OP_SEND_MESSAGE, .data.send_message.send_message = a->out},
        {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT},
        {.op = GRPC_OP_RECV_INITIAL_METADATA,
         .data.recv_initial_metadata.recv_initial_metadata = &a->initial},
        [STATUS] = {.op = GRPC_OP_RECV_STATUS_ON_CLIENT,
                    .data.recv_status_on_client = {.trailing_metadata = &a->end.trailing,
                                                   .status = &a->end.status,
                                                   .status_details = &a->end.text}},
        {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &a->in},
    };

    if (a->events.unary) {
        a->ended.fn = on_unary_done;
        dc_rpc_start_batch(a->call, ops, DC_LEN(ops), &a->ended);
        return;
    }
    a->pending = 3; /* Set first, because a batch may complete before the next is started. */
    dc_rpc_start_batch(a->call, ops, STATUS, &a->started);
    dc_rpc_start_batch(a->call, &ops[STATUS], 1, &a->ended);
    async_receive(a);
}

static void *client_main(void *arg)
{
    dc_rpc_loop(arg);
    return NULL;
}

/* Starts the client's thread on first use. The caller holds `client->monitor`. */
static int start_thread(struct dc_rpc_client *client, struct dc_err *err)
{
    if (client->cq)
        return 0;
    grpc_completion_queue *cq = grpc_completion_queue_create_for_next(NULL);
    int rc = pthread_create(&client->thread, NULL, client_main, cq);
    if (rc != 0) {
        grpc_completion_queue_shutdown(cq);
        dc_rpc_loop(cq);
        grpc_completion_queue_destroy(cq);
        return dc_fail(err, DC_NO_MEMORY, rc, "client thread");
    }
    client->cq = cq;
    return 0;
}

static int register_call(struct dc_rpc_async *a, const ProtobufCServiceDescriptor *service,
                         uint32_t timeout_ms, struct dc_err *err)
{
    struct dc_rpc_client *client = a->client;

    dc_monitor_lock(&client->monitor);
    int rc = start_thread(client, err);
    if (rc == 0)
        a->call = dc_rpc_call_new(a->channel, client->cq, service, a->method->name, timeout_ms);
    if (a->call) {
        a->next = client->running;
        a->prev = &client->running;
        if (a->next)
            a->next->prev = &a->next;
        client->running = a;
    }
    dc_monitor_unlock(&client->monitor);
    if (rc == 0 && !a->call)
        return dc_fail(err, DC_NO_MEMORY, 0, "call");
    return rc;
}

static void async_unref_at(struct dc_rpc_async **a)
{
    if (*a)
        async_unref(*a);
}

int dc_rpc_async_start(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                       struct dc_err *err)
{
    grpc_byte_buffer *out;

    if (dc_rpc_pack_bulk(req, events->bulk, &out, err) != 0)
        return -1;
    struct dc_rpc_async *made = calloc(1, sizeof *made);
    if (!made) {
        grpc_byte_buffer_destroy(out);
        return dc_fail(err, DC_NO_MEMORY, 0, "call");
    }
    *made = (struct dc_rpc_async){.client = client,
                                  .events = *events,
                                  .started.fn = on_started,
                                  .got.fn = on_message_received,
                                  .ended.fn = on_ended,
                                  .end.text = grpc_empty_slice(),
                                  .out = out,
                                  .refs = 1};
    pthread_mutex_init(&made->lock, NULL);
    DC_AUTO(async_unref_at) struct dc_rpc_async *a = made;

    if (dc_rpc_method_find(service, method, &a->method, err) != 0 ||
        dc_rpc_channel_get(client, &a->channel, err) != 0)
        return -1;
    if (register_call(a, service, timeout_ms, err) != 0) {
        dc_rpc_channel_put(client, a->channel);
        return -1;
    }
    atomic_store(&a->refs, 2);
    async_run(a);
    *ret = dc_steal(a);
    return 0;
}

void dc_rpc_async_stop(struct dc_rpc_client *client)
{
    if (!client->cq)
        return;
    dc_monitor_lock(&client->monitor);
    for (struct dc_rpc_async *a = client->running; a; a = a->next)
        dc_rpc_async_cancel(a);
    while (client->running)
        dc_monitor_wait(&client->monitor);
    dc_monitor_unlock(&client->monitor);

    grpc_completion_queue_shutdown(client->cq);
    pthread_join(client->thread, NULL);
    grpc_completion_queue_destroy(client->cq);
}
