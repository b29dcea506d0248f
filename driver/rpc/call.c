// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/call.c - the life cycle of an incoming call.
 *
 *   expect -> requested -> (RECV_MESSAGE) received -> worker: unpack, handler -> finish
 *
 * A separate RECV_CLOSE_ON_SERVER batch runs from the start. It completes when the call ends,
 * and reports whether the client cancelled. The call is freed when both that batch and the
 * final one have completed.
 *
 * Once a call has arrived, every failure ends in dc_rpc_call_finish(): an unknown method, wrong
 * peer, full queue, invalid message, handler error, disconnect, timeout or shutdown.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "proto/health.pb-c.h"
#include "rpc/call.h"
#include "rpc/msg.h"
#include "rpc/redact.h"

#define LOG_TEXT_MAX 2048

static void call_unref(struct dc_rpc_call *c)
{
    if (atomic_fetch_sub(&c->refs, 1) != 1)
        return;
    if (c->owes_slot && !dc_rpc_call_expect(c->server))
        dc_debug("proto", "cannot accept calls on one of the server's slots");
    dc_rpc_wipe_and_free(c->payload);
    if (c->out)
        grpc_byte_buffer_destroy(c->out);
    grpc_slice_unref(c->status_text);
    grpc_call_details_destroy(&c->details);
    grpc_metadata_array_destroy(&c->metadata);
    grpc_slice_unref(c->trailing.value);
    struct dc_rpc_server *server = c->server;
    bool counted = c->counted;
    if (c->call)
        grpc_call_unref(c->call);
    dc_monitor_done(&c->monitor);
    free(c);
    if (counted)
        dc_rpc_server_count_active_call(server, -1);
    dc_rpc_server_count_allocated_call(server, -1);
}

bool dc_rpc_cancelled(const struct dc_rpc_call *call)
{
    return atomic_load(&call->cancelled) || atomic_load(&call->server->grace_expired);
}

size_t dc_rpc_get_bulk_len(const struct dc_rpc_call *call)
{
    return call->bulk.len;
}

void dc_rpc_bulk(const struct dc_rpc_call *call, size_t at, struct iovec *to, size_t cap,
                 size_t *ret_n)
{
    const grpc_slice_buffer *all = &call->payload->data.raw.slice_buffer;
    size_t skip = call->bulk.off + at, left = call->bulk.len - at;

    *ret_n = 0;
    for (size_t i = 0; i < all->count && left > 0 && *ret_n < cap; i++) {
        size_t have = GRPC_SLICE_LENGTH(all->slices[i]);

        if (skip >= have) {
            skip -= have;
            continue;
        }
        size_t n = DC_MIN(have - skip, left);
        to[(*ret_n)++] = (struct iovec){GRPC_SLICE_START_PTR(all->slices[i]) + skip, n};
        left -= n;
        skip = 0;
    }
}

void dc_rpc_reply_bytes(struct dc_rpc_call *call, uint32_t field, ProtobufCBinaryData *bytes)
{
    assert(call->method->unary && !call->reply.release);
    call->reply = (struct dc_rpc_bulk){.field = field,
                                       .data = bytes->data,
                                       .len = bytes->len,
                                       .release = free,
                                       .arg = bytes->data};
    *bytes = (ProtobufCBinaryData){0};
}

static void on_finished(struct dc_rpc_tag *tag, bool ok)
{
    (void)ok; /* False only means that the client has disconnected. */
    call_unref(dc_container_of(tag, struct dc_rpc_call, finished));
}

static void on_closed(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_call *c = dc_container_of(tag, struct dc_rpc_call, closed);

    if (!ok || c->was_cancelled)
        atomic_store(&c->cancelled, true);
    if (c->health == DC_RPC_HEALTH_WATCH)
        dc_rpc_health_closed(c->server->health, c);
    call_unref(c);
}

static void prepare_status_op(struct dc_rpc_call *c, const struct dc_err *err, grpc_op *op)
{
    int code = dc_err_grpc(err->kind);

    c->status_text = dc_rpc_slice(err->msg);
    op->op = GRPC_OP_SEND_STATUS_FROM_SERVER;
    op->data.send_status_from_server.status = (grpc_status_code)code;
    op->data.send_status_from_server.status_details = &c->status_text;
    if (err->kind == DC_OK)
        return;
    c->trailing.key = grpc_slice_from_static_string(DC_RPC_DETAILS_KEY);
    c->trailing.value = dc_rpc_details_pack(err, dc_err_reason(err->kind));
    op->data.send_status_from_server.trailing_metadata_count = 1;
    op->data.send_status_from_server.trailing_metadata = &c->trailing;
}

void dc_rpc_call_finish(struct dc_rpc_call *c, const struct dc_err *err)
{
    grpc_op ops[3] = {0};
    size_t n = 0;

    if (!c->headers_sent)
        ops[n++].op = GRPC_OP_SEND_INITIAL_METADATA;
    if (c->out) {
        ops[n].op = GRPC_OP_SEND_MESSAGE;
        ops[n++].data.send_message.send_message = c->out;
    }
    prepare_status_op(c, err, &ops[n++]);
    dc_rpc_start_batch(c->call, ops, n, &c->finished);
}

void dc_rpc_call_refuse(struct dc_rpc_call *c, enum dc_err_kind kind, const char *text)
{
    struct dc_err err = {0};

    dc_fail(&err, kind, 0, "%s", text);
    dc_rpc_call_finish(c, &err);
}

static int call_unary(struct dc_rpc_call *c, const ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *reply = dc_msg_new(c->desc->output);
    const struct dc_rpc_bulk *bulk = &c->reply;

    if (!reply)
        return dc_fail(err, DC_NO_MEMORY, 0, "reply");
    int rc = c->method->unary(c->service->service, c, req, reply, err);
    if (rc == 0)
        rc = dc_rpc_pack_bulk(reply, bulk->release ? bulk : NULL, &c->out, err);
    else if (bulk->release)
        bulk->release(bulk->arg);
    protobuf_c_message_free_unpacked(reply, NULL);
    return rc;
}

static int call_handle(struct dc_rpc_call *c, struct dc_err *err)
{
    ProtobufCMessage *req;

    if (dc_rpc_cancelled(c))
        return dc_fail(err, DC_CANCELLED, 0, "the call ended while it was queued");
    int rc = c->method->bulk ? dc_rpc_unpack_except_field(c->desc->input, c->method->bulk,
                                                          c->payload, &c->bulk, &req, err)
                             : dc_rpc_unpack(c->desc->input, c->payload, &req, err);
    if (rc != 0)
        return dc_wrap(err, "request");
    rc = c->method->unary ? call_unary(c, req, err)
                          : c->method->stream(c->service->service, c, req, err);
    protobuf_c_message_free_unpacked(req, NULL);
    return rc;
}

static void call_log(struct dc_rpc_call *c, const struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(LOG_TEXT_MAX);
    struct dc_err ignored = {0};
    grpc_slice slice;

    if (!c->server->log_calls || dc_log_threshold() > DC_LOG_DEBUG)
        return;
    if (dc_rpc_flatten(c->payload, &slice, &ignored) == 0) {
        dc_redact_text(c->desc->input, GRPC_SLICE_START_PTR(slice), GRPC_SLICE_LENGTH(slice),
                       &text);
        grpc_slice_unref(slice);
    }
    dc_debug_line("proto", "%s.%s %s -> %s%s%s in %llu us", c->service->desc->name,
                  c->method->name, text.data ? text.data : "",
                  err->kind == DC_OK ? "OK" : dc_err_name(err->kind), err->msg[0] ? ": " : "",
                  err->msg, (unsigned long long)(dc_clock_ns() - c->since_ns) / 1000);
}

/* Runs on a worker, or on the completion queue's thread if the method is marked `quick`. */
static void call_run(struct dc_rpc_job *job)
{
    struct dc_rpc_call *c = dc_container_of(job, struct dc_rpc_call, job);
    struct dc_err err = {0};

    if (call_handle(c, &err) != 0)
        assert(err.kind != DC_OK);
    else
        assert(err.kind == DC_OK);
    call_log(c, &err);
    dc_rpc_call_finish(c, &err);
}

static struct dc_rpc_workers *get_call_workers(const struct dc_rpc_call *c)
{
    const struct dc_rpc_server *s = c->server;

    return s->workers[s->n_workers > 1 ? c->service - s->services : 0];
}

static void on_received(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_call *c = dc_container_of(tag, struct dc_rpc_call, received);

    if (!ok || !c->payload)
        dc_rpc_call_refuse(c, DC_CANCELLED, "no request was received");
    else if (c->health != DC_RPC_HEALTH_NONE)
        dc_rpc_health_answer(c->server->health, c);
    else if (c->method->quick)
        call_run(&c->job);
    else if (!dc_rpc_workers_submit(get_call_workers(c), &c->job))
        dc_rpc_call_refuse(c, DC_UNAVAILABLE, "too many concurrent calls; try again");
}

static bool find_health_method(struct dc_rpc_call *c, const char *method)
{
    if (strcmp(method, "Check") == 0)
        c->health = DC_RPC_HEALTH_CHECK;
    else if (strcmp(method, "Watch") == 0)
        c->health = DC_RPC_HEALTH_WATCH;
    return c->health != DC_RPC_HEALTH_NONE;
}

/*
 * Looks up the service and method for a path such as "/csi.v1.Identity/Probe". Returns false if
 * unknown.
 */
static bool find_method(struct dc_rpc_call *c)
{
    dc_autofree char *path = grpc_slice_to_c_string(c->details.method);
    char *slash = path && path[0] == '/' ? strchr(path + 1, '/') : NULL;

    if (!slash)
        return false;
    *slash = '\0';
    if (c->server->health && strcmp(path + 1, grpc__health__v1__health__descriptor.name) == 0)
        return find_health_method(c, slash + 1);
    for (unsigned i = 0; i < c->server->n_services && !c->service; i++)
        if (strcmp(c->server->services[i].desc->name, path + 1) == 0)
            c->service = &c->server->services[i];
    if (!c->service)
        return false;
    c->desc = protobuf_c_service_descriptor_get_method_by_name(c->service->desc, slash + 1);
    const struct dc_rpc_method *m = c->service->methods;
    while (m->name && strcmp(m->name, slash + 1) != 0)
        m++;
    c->method = m;
    return c->desc && m->name;
}

static void call_receive(struct dc_rpc_call *c)
{
    grpc_op op = {.op = GRPC_OP_RECV_MESSAGE, .data.recv_message.recv_message = &c->payload};

    dc_rpc_start_batch(c->call, &op, 1, &c->received);
}

/* Authorises the client. `peer_name` may call every service, and each guest only its own. */
static int call_check_peer(struct dc_rpc_call *c, bool found, struct dc_err *err)
{
    const struct dc_rpc_server *s = c->server;

    if (!s->peer_name || dc_rpc_peer_check(c->call, s->peer_name, false, err) == 0)
        return 0;
    for (unsigned i = 0; found && c->service && i < s->n_guests; i++) {
        const struct dc_rpc_guest *g = &s->guests[i];
        struct dc_err other = {0};

        if (c->service->desc != g->service ||
            dc_rpc_peer_check(c->call, g->name, g->is_prefix, &other) != 0)
            continue;
        dc_err_clear(err);
        return 0;
    }
    return -1;
}

int dc_rpc_check_caller(const struct dc_rpc_call *call, const char *common_name,
                        struct dc_err *err)
{
    if (!call->server->peer_name)
        return 0;
    return dc_rpc_peer_check(call->call, common_name, false, err);
}

/* Accepts or rejects a new call. Health checks are accepted even during shutdown. */
static void call_admit(struct dc_rpc_call *c)
{
    bool found = find_method(c);
    struct dc_err err = {0};

    if (call_check_peer(c, found, &err) != 0)
        dc_rpc_call_finish(c, &err);
    else if (!found)
        dc_rpc_call_refuse(c, DC_UNSUPPORTED, "unknown method");
    else if (c->health == DC_RPC_HEALTH_NONE && atomic_load(&c->server->closing))
        dc_rpc_call_refuse(c, DC_UNAVAILABLE, "the server is stopping");
    else
        call_receive(c);
}

static void on_requested(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_call *c = dc_container_of(tag, struct dc_rpc_call, requested);

    if (!ok) { /* The server is shutting down. */
        atomic_store(&c->refs, 1);
        call_unref(c);
        return;
    }
    c->counted = true;
    dc_rpc_server_count_active_call(c->server, +1);
    c->owes_slot = !dc_rpc_call_expect(c->server);
    c->since_ns = dc_clock_ns();
    grpc_op op = {.op = GRPC_OP_RECV_CLOSE_ON_SERVER,
                  .data.recv_close_on_server.cancelled = &c->was_cancelled};
    dc_rpc_start_batch(c->call, &op, 1, &c->closed);

    call_admit(c);
}

static void on_sent(struct dc_rpc_tag *tag, bool ok)
{
    struct dc_rpc_call *c = dc_container_of(tag, struct dc_rpc_call, sent);

    if (c->health == DC_RPC_HEALTH_WATCH) {
        dc_rpc_health_sent(c->server->health, c, ok);
        return;
    }
    dc_monitor_lock(&c->monitor);
    c->send = ok ? DC_RPC_SEND_OK : DC_RPC_SEND_FAILED;
    dc_monitor_wake_one(&c->monitor);
    dc_monitor_unlock(&c->monitor);
}

static bool call_send(struct dc_rpc_call *c, grpc_byte_buffer *bytes)
{
    grpc_op ops[2] = {0};
    size_t n = 0;

    if (!c->headers_sent)
        ops[n++].op = GRPC_OP_SEND_INITIAL_METADATA;
    c->headers_sent = true;
    ops[n].op = GRPC_OP_SEND_MESSAGE;
    ops[n++].data.send_message.send_message = bytes;

    c->send = DC_RPC_SEND_RUNNING; /* No lock is needed, because no send is in flight. */
    dc_rpc_start_batch(c->call, ops, n, &c->sent);
    dc_monitor_lock(&c->monitor);
    while (c->send == DC_RPC_SEND_RUNNING)
        dc_monitor_wait(&c->monitor);
    bool ok = c->send == DC_RPC_SEND_OK;
    dc_monitor_unlock(&c->monitor);
    return ok;
}

int dc_rpc_send(struct dc_rpc_call *call, const ProtobufCMessage *msg, struct dc_err *err)
{
    grpc_byte_buffer *bytes;

    assert(call->method->stream && msg->descriptor == call->desc->output);
    if (dc_rpc_cancelled(call))
        return dc_fail(err, DC_CANCELLED, 0, "the client has disconnected");
    if (dc_rpc_pack(msg, &bytes, err) != 0)
        return -1;
    bool ok = call_send(call, bytes);
    grpc_byte_buffer_destroy(bytes);
    return ok ? 0 : dc_fail(err, DC_CANCELLED, 0, "the client has disconnected");
}

bool dc_rpc_call_expect(struct dc_rpc_server *server)
{
    struct dc_rpc_call *c = calloc(1, sizeof *c);

    if (!c)
        return false;
    *c = (struct dc_rpc_call){
        .server = server,
        .requested.fn = on_requested,
        .received.fn = on_received,
        .closed.fn = on_closed,
        .sent.fn = on_sent,
        .finished.fn = on_finished,
        .job.run = call_run,
        .status_text = grpc_empty_slice(),
        .trailing.value = grpc_empty_slice(),
        .refs = 2, /* One each for the `closed` and `finished` batches. */
    };
    dc_rpc_server_count_allocated_call(server, +1);
    dc_monitor_init(&c->monitor);
    grpc_call_details_init(&c->details);
    grpc_metadata_array_init(&c->metadata);
    dc_rpc_tag_publish(&c->requested);
    if (grpc_server_request_call(server->grpc, &c->call, &c->details, &c->metadata, server->cq,
                                 server->cq, &c->requested) == GRPC_CALL_OK)
        return true;
    atomic_store(&c->refs, 1);
    call_unref(c);
    return false;
}
