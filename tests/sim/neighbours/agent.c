// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/agent.c - replaces the gRPC client, and simulates agents and worker pods. It
 * follows the rules of the service Fills in proto/decant.proto.
 */
#include "sim/neighbours/agent.h"

#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "rpc/rpc.h"
#include "rpc/rpc_client.h"
#include "runtime/names.h"
#include "sim/neighbours/agent_identity.h"
#include "sim/neighbours/fill_target.h"
#include "sim/neighbours/handovers.h"
#include "sim/neighbours/neighbours.h"
#include "sim/neighbours/readers.h"
#include "sim/neighbours/sources.h"

#define SYSTEM  "decant-system"
#define HIDDEN  "decant-volumes"
#define CALL_MS 2u
#define MOST    256u

#define PHASE(name) DECANT__V1ALPHA1__FILL_PHASE__##name
#define USE(name)   DECANT__V1ALPHA1__VOLUME_USE__##name
#define KIND(name)  DECANT__V1ALPHA1__SOURCE__KIND_##name

struct fill {
    const char *pod; /* The UID of its agent or worker. */
    const char *id;
    int64_t generation;
    int64_t cancelled; /* Generations up to this one must not start. */
    bool block;
    enum { RUNS, SUCCEEDED, FAILED, FORGOTTEN } state;
    const char *handle;   /* The volume that it writes, or NULL. */
    const char *content;  /* The content that it writes, or NULL if that has not arrived yet. */
    const char *expected; /* StartFillRequest.content_sum, or NULL. */
    const char *upload;   /* "namespace/name"                               */
    const char *reader;   /* The UID of the reader pod that it copies from, or NULL. */
    struct sim_source *source;
    struct dc_err err;
    uint64_t change, timer, verified_bytes, capacity_bytes;
};

struct dc_rpc_client {
    const char *address, *name;
};

struct dc_rpc_async {
    struct dc_rpc_client *client;
    struct dc_rpc_events events;
    const char *method, *pod;
    ProtobufCMessage *request;
    uint64_t timer;
    bool ended, watches, watches_connections;
    struct dc_rpc_async *next;
};

static struct {
    struct fill fills[MOST];
    size_t n_fills;
    json_t *uploads; /* Maps "namespace/name" to the uploaded content. */
    struct dc_rpc_async *calls;
    bool (*serve)(struct sim_call *call);
    void (*watch)(const struct sim_call *call);
    bool released, allows_used_volumes, lacks_sandbox;
    uint64_t changes, needed_bytes;
} world;

#define each_fill(f) for (struct fill *f = world.fills; f < world.fills + world.n_fills; f++)

static bool is_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

static ProtobufCMessage *copy_message(const ProtobufCMessage *msg)
{
    size_t size = protobuf_c_message_get_packed_size(msg);
    uint8_t *packed = malloc(size + 1);

    assert_non_null(packed);
    (void)protobuf_c_message_pack(msg, packed);
    ProtobufCMessage *copy = protobuf_c_message_unpack(msg->descriptor, NULL, size, packed);
    free(packed);
    return copy;
}

void sim_answer(struct sim_call *call, const ProtobufCMessage *reply)
{
    call->reply = copy_message(reply);
}

void sim_set_agents_sandboxed(bool are)
{
    world.lacks_sandbox = !are;
}

/* As driver/sandbox/features.c. Worker pods parse even without a sandbox. */
static int check_sandbox(const json_t *pod, struct dc_err *err)
{
    if (!world.lacks_sandbox || dc_json_label(pod, DC_LABEL_TEMPORARY_PVC_UID))
        return 0;
    return dc_with_problem(err, NEEDS_WORKER,
                           dc_fail(err, DC_INTERNAL, 0, "the agent has no seccomp"));
}

static void probe_source(struct sim_call *call)
{
    struct dc_err err = {0};

    (void)check_sandbox(call->pod, &err);
    sim_answer_probe(call, world.released, &err);
}

/* --- Fills --- */

static Decant__V1alpha1__FillStatus *make_status(const struct fill *f)
{
    Decant__V1alpha1__FillStatus s = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    Decant__V1alpha1__UploadState upload = DECANT__V1ALPHA1__UPLOAD_STATE__INIT;
    bool sent = f->upload && json_object_get(world.uploads, f->upload);

    s.fill_id = (char *)(uintptr_t)f->id;
    s.generation = f->generation;
    s.change = f->change;
    s.phase = f->state == RUNS        ? PHASE(WRITING)
              : f->state == SUCCEEDED ? PHASE(SUCCEEDED)
                                      : PHASE(FAILED);
    s.image_bytes = f->content ? DC_MIB : 0;
    s.durable_bytes = f->state == SUCCEEDED ? s.image_bytes : s.image_bytes / 2;
    s.verified_bytes = f->verified_bytes;
    s.error = f->state == FAILED ? sim_make_fill_error(&f->err, world.released) : NULL;
    if (f->state == SUCCEEDED && f->source && f->source->labels)
        s.labels = (char *)(uintptr_t)f->source->labels;
    if (f->state == SUCCEEDED && f->source && f->source->digest)
        s.digest = (char *)(uintptr_t)f->source->digest;
    if (f->state == SUCCEEDED && f->expected) /* A simulated content is its own checksum. */
        s.content_sum = (char *)(uintptr_t)f->content;
    if (f->upload && f->state == RUNS) {
        upload.offset = f->content ? 1 : 0;
        upload.volume = f->handle ? USE(IN_USE) : sent ? USE(WANTED) : USE(NOT_YET);
        s.upload = &upload;
    }
    ProtobufCMessage *copy = copy_message(&s.base);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)s.error, NULL);
    return (Decant__V1alpha1__FillStatus *)copy;
}

/* Without a status, reports that the initial list is complete. */
static void send_status(struct dc_rpc_async *call, Decant__V1alpha1__FillStatus *status)
{
    Decant__V1alpha1__FillsUpdate update = DECANT__V1ALPHA1__FILLS_UPDATE__INIT;

    update.fills = &status;
    update.n_fills = status != NULL;
    update.complete = !status;
    call->events.message(call->events.arg, copy_message(&update.base));
}

static void send_update(struct dc_rpc_async *call, const struct fill *f)
{
    Decant__V1alpha1__FillStatus *status = f ? make_status(f) : NULL;

    send_status(call, status);
    protobuf_c_message_free_unpacked((ProtobufCMessage *)status, NULL);
}

static bool is_watching(const struct dc_rpc_async *call, const char *pod)
{
    return call->watches && !call->ended && is_same(call->pod, pod);
}

void sim_announce_job(const char *pod, Decant__V1alpha1__FillStatus *status)
{
    for (struct dc_rpc_async *call = world.calls; call; call = call->next)
        if (is_watching(call, pod))
            send_status(call, status);
}

static void announce_fill(struct fill *f)
{
    f->change = ++world.changes;
    for (struct dc_rpc_async *call = world.calls; call; call = call->next)
        if (is_watching(call, f->pod))
            send_update(call, f);
}

static void fail_fill(struct fill *f, enum dc_err_kind kind, const char *why)
{
    if (f->state != RUNS)
        return;
    sim_cancel(f->timer);
    f->state = FAILED;
    (void)dc_fail(&f->err, kind, 0, "%s", why);
}

/* Returns false after it has failed the fill. */
static bool accept_target(struct fill *f)
{
    if (world.allows_used_volumes &&
        sim_inspect_target(f->handle, f->block, f->id, &f->err) != 0)
        f->state = FAILED;
    return f->state == RUNS;
}

static void finish_fill(void *arg)
{
    struct fill *f = arg;

    if ((f->source && f->source->wrong_checksum) ||
        (f->expected && f->expected[0] && !is_same(f->expected, f->content))) {
        fail_fill(f, DC_CORRUPT, "the checksum differs");
        (void)dc_err_set_checksum_differs(&f->err);
    } else if (f->source && !is_same(f->source->content, f->content)) {
        fail_fill(f, DC_CHANGED, "the source has changed");
    } else if (f->source && !f->source->labels && sim_request_source(f->source, &f->err) != 0) {
        f->state = FAILED;
    } else if (f->capacity_bytes < world.needed_bytes) {
        fail_fill(f, DC_NO_SPACE, "No space left on device");
    } else if (accept_target(f)) {
        sim_require(sim_content_at(f->handle), "I4: volume %s was deleted under its fill",
                    f->handle);
        sim_set_content_at(f->handle, f->content);
        f->state = SUCCEEDED;
    }
    sim_close_target(f->handle, f->id, &f->err);
    sim_note("agent: fill %s/%d has %s", f->id, (int)f->generation,
             f->state == FAILED ? "failed" : "succeeded");
    announce_fill(f);
}

static void begin_writing(struct fill *f, const char *content)
{
    if (!accept_target(f))
        return;
    f->content = sim_text("%s", content);
    sim_set_content_at(f->handle, SIM_PARTIAL);
    if (!f->block)
        sim_set_work_directory(f->handle, f->id);
    f->timer = sim_after(f->source ? f->source->fill_ms : 3 * SIM_SECOND, finish_fill, f);
}

void sim_set_needed_bytes(uint64_t bytes)
{
    world.needed_bytes = bytes;
}

bool sim_is_being_written(const char *handle)
{
    each_fill(f) if (f->state == RUNS && is_same(f->handle, handle)) return true;
    return false;
}

void sim_advance_fills(uint64_t bytes)
{
    each_fill(f)
    {
        if (f->state != RUNS || !f->handle)
            continue;
        f->verified_bytes += bytes;
        announce_fill(f);
    }
}

size_t sim_running_fills(void)
{
    size_t n = 0;

    each_fill(f) n += f->state == RUNS;
    return n;
}

static void take_volume(struct fill *f, const char *handle, bool is_clone)
{
    const char *content = sim_content_at(handle);
    bool own = is_clone;

    each_fill(other) own = own || (is_same(other->id, f->id) && is_same(other->handle, handle));
    sim_require(!sim_is_being_written(handle), "I2: volume %s has a second writer", handle);
    sim_require(world.allows_used_volumes || (content && (own || !content[0])),
                "I3: volume %s is not new", handle);
    f->handle = sim_text("%s", handle);
}

/* Returns the content that the fill with this ID serves on another node, or NULL. */
static const char *find_served(const char *id)
{
    each_fill(f) if (f->state == RUNS && is_same(f->id, id) && !f->handle &&
                     f->content) return f->content;
    return NULL;
}

static const char *read_from_reader(struct fill *f, const Decant__V1alpha1__RemoteSource *from)
{
    const json_t *reader = sim_connect_to_reader(from, f->id, &f->err);

    f->reader = sim_uid(reader);
    f->state = reader ? RUNS : FAILED;
    return reader ? sim_content_at(sim_get_read_volume(reader)) : NULL;
}

static void run_fill(struct fill *f, const json_t *pod,
                     const Decant__V1alpha1__StartFillRequest *req)
{
    const Decant__V1alpha1__Source *from = req->source;
    const char *content = NULL;

    if (req->volume) {
        f->block = req->volume->mode == DECANT__V1ALPHA1__VOLUME_MODE__BLOCK;
        f->capacity_bytes = req->volume->capacity_bytes;
        take_volume(f, sim_open_volume(pod, req->volume->volume_handle, NULL),
                    from->kind_case == KIND(ADDED_SPACE));
    }
    if (req->volume && check_sandbox(pod, &f->err) != 0) {
        f->state = FAILED;
        return;
    }
    if (from->kind_case == KIND(ADDED_SPACE)) {
        f->content = sim_content_at(f->handle);
        if (sim_can_zero_added_space(f->handle, from->added_space->source_bytes,
                                     from->added_space->is_size_certain))
            f->timer = sim_after(SIM_SECOND, finish_fill, f);
        else
            fail_fill(f, DC_UNSUPPORTED, "the clone has data that may belong to its source");
        return;
    }
    if ((req->sums_content || req->content_sum[0]) && !world.released)
        f->expected = sim_text("%s", req->content_sum);
    if (from->kind_case == KIND(UPLOAD)) {
        f->upload = sim_text("%s", from->upload->upload);
        content = json_string_value(json_object_get(world.uploads, f->upload));
        if (content && f->handle)
            begin_writing(f, content);
        return;
    }
    if (from->kind_case == KIND(VOLUME)) {
        content = sim_content_at(
            sim_open_volume(pod, from->volume->volume->volume_handle, f->handle));
    } else if (from->kind_case == KIND(REMOTE) && from->remote->reader_endpoint[0]) {
        content = read_from_reader(f, from->remote);
    } else if (from->kind_case == KIND(REMOTE)) {
        content = find_served(f->id);
    } else {
        f->source = sim_find_source(from);
        f->source->fills++;
        sim_record_version(sim_get_source_url(from), f->source->content);
        content = req->validator[0] ? req->validator : f->source->content;
    }
    if (!content)
        fail_fill(f, DC_UNAVAILABLE, "what is to be copied cannot be read");
    else if (req->lend)
        f->content = sim_text("%s", content);
    else
        begin_writing(f, content);
}

/* Returns the latest fill, even a forgotten one, whose generation still fences older ones. */
static struct fill *find_fill(const json_t *pod, const char *id)
{
    struct fill *found = NULL;

    each_fill(f) if (is_same(f->pod, sim_uid(pod)) && is_same(f->id, id)) found = f;
    return found;
}

static struct fill *add_fill(const json_t *pod, const char *id, int64_t generation)
{
    struct fill *older = find_fill(pod, id);

    if (older) {
        fail_fill(older, DC_FENCED, "a newer attempt has begun");
        older->state = FORGOTTEN;
    }
    assert_true(world.n_fills < MOST);
    world.fills[world.n_fills] =
        (struct fill){.pod = sim_uid(pod), .id = sim_text("%s", id), .generation = generation};
    return &world.fills[world.n_fills++];
}

static void start_fill(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;
    struct fill *f = find_fill(call->pod, req->fill_id);
    const bool is_known = f && req->generation == f->generation && f->state != FORGOTTEN &&
                          f->err.kind != DC_RESTARTED;

    if (f && !is_known &&
        (req->generation < f->generation || req->generation <= f->cancelled)) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return;
    }
    if (!is_known) {
        f = add_fill(call->pod, req->fill_id, req->generation);
        run_fill(f, call->pod, req);
        announce_fill(f);
    }
    call->reply = &make_status(f)->base;
}

static void cancel_fill(struct sim_call *call)
{
    const Decant__V1alpha1__CancelFillRequest *req = (const void *)call->request;
    struct fill *f = find_fill(call->pod, req->fill_id);
    struct fill unknown = {.id = req->fill_id, .generation = req->generation};

    if (f && f->state != FORGOTTEN && req->generation < f->generation) {
        (void)dc_fail(&call->err, DC_FENCED, 0, "generation %d is over", (int)req->generation);
        return;
    }
    if (!f) {
        f = add_fill(call->pod, req->fill_id, 0);
        f->state = FORGOTTEN;
    }
    f->cancelled = DC_MAX(f->cancelled, req->generation);
    if (f->state == FORGOTTEN) {
        f = &unknown;
        fail_fill(f, DC_CANCELLED, "cancelled");
    }
    if (f->state == RUNS) {
        fail_fill(f, DC_CANCELLED, "cancelled");
        announce_fill(f);
    }
    call->reply = &make_status(f)->base;
}

static void release_fill(struct sim_call *call)
{
    const Decant__V1alpha1__ReleaseFillRequest *req = (const void *)call->request;
    const Decant__V1alpha1__ReleaseFillResponse reply =
        DECANT__V1ALPHA1__RELEASE_FILL_RESPONSE__INIT;
    struct fill *f = find_fill(call->pod, req->fill_id);

    if (f && f->state == RUNS) {
        (void)dc_fail(&call->err, DC_PRECONDITION, 0, "the fill still runs");
        return;
    }
    if (f) {
        f->state = FORGOTTEN;
        f->cancelled = DC_MAX(f->cancelled, f->generation);
    }
    sim_answer(call, &reply.base);
}

static void list_fills(struct sim_call *call)
{
    Decant__V1alpha1__ListFillsResponse reply = DECANT__V1ALPHA1__LIST_FILLS_RESPONSE__INIT;
    Decant__V1alpha1__FillStatus *all[MOST];

    reply.fills = all;
    if (check_sandbox(call->pod, &(struct dc_err){0}) != 0)
        reply.missing_sandbox = (char *)(uintptr_t) "seccomp";
    each_fill(f) if (f->state != FORGOTTEN && is_same(f->pod, sim_uid(call->pod)))
        all[reply.n_fills++] = make_status(f);
    sim_answer(call, &reply.base);
    for (size_t i = 0; i < reply.n_fills; i++)
        protobuf_c_message_free_unpacked(&all[i]->base, NULL);
}

void sim_send_upload(const char *ns, const char *name, const char *content)
{
    const char *upload = sim_text("%s/%s", ns, name);

    sim_record_version(upload, content);
    assert_true(dc_json_put(world.uploads, upload, json_string(content)));
    each_fill(f)
    {
        if (f->state != RUNS || !is_same(f->upload, upload) || f->content)
            continue;
        if (f->handle)
            begin_writing(f, content);
        announce_fill(f);
    }
}

/* --- Calls --- */

static void end_call(struct dc_rpc_async *call, const struct dc_err *err)
{
    if (call->ended)
        return;
    call->ended = true;
    sim_cancel(call->timer);
    call->events.done(call->events.arg, err);
}

static void break_call(struct dc_rpc_async *call, enum dc_err_kind kind)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, kind, 0, "the connection has ended");
    end_call(call, &err);
}

/* Returns the pod at the client's address, if its certificate has the expected name. */
static const json_t *find_server(const struct dc_rpc_client *client)
{
    const bool is_agent = strstr(client->name, "decant-node");
    const json_t *pod = sim_find_listener(client->address, is_agent ? NULL : HIDDEN);

    if (pod && (!is_agent || sim_agent_has_name(pod, client->name)))
        return pod;
    return sim_reach_reader(client->address, client->name);
}

static bool is_bucket_call(const char *method)
{
    return strstr(method, "Object") || strstr(method, "Folder") || strstr(method, "Backup") ||
           strstr(method, "Locks");
}

static void serve_call(struct sim_call *call)
{
    static const struct {
        const char *method;
        void (*serve)(struct sim_call *call);
    } methods[] = {{"ProbeSource", probe_source},
                   {"StartFill", start_fill},
                   {"CancelFill", cancel_fill},
                   {"ReleaseFill", release_fill},
                   {"ListFills", list_fills}};

    if (world.watch)
        world.watch(call);
    if (is_bucket_call(call->method) && check_sandbox(call->pod, &call->err) != 0)
        return;
    if (world.serve && world.serve(call))
        return;
    for (size_t i = 0; i < DC_LEN(methods); i++) {
        if (is_same(methods[i].method, call->method)) {
            methods[i].serve(call);
            return;
        }
    }
    const ProtobufCMessage *reply = world.released ? NULL : sim_serve_handovers(call);
    if (reply)
        sim_answer(call, reply);
    else
        (void)dc_fail(&call->err, DC_UNSUPPORTED, 0, "unknown method %s", call->method);
}

/* Returns how long the source delays the response. */
static uint64_t begin_probe(const struct dc_rpc_async *call)
{
    const char *node = dc_json_str(find_server(call->client), "spec.nodeName");

    if (!node || !is_same(call->method, "ProbeSource"))
        return 0;
    return sim_begin_probe(node, call->request);
}

static void begin_watch(struct dc_rpc_async *call)
{
    call->watches = true;
    each_fill(f) if (f->state != FORGOTTEN && is_same(f->pod, call->pod)) send_update(call, f);
    send_update(call, NULL);
}

static void expire_call(void *call)
{
    break_call(call, DC_TIMEOUT);
}

static void deliver_call(void *arg)
{
    struct dc_rpc_async *rpc = arg;
    const json_t *pod = find_server(rpc->client);
    struct sim_call call = {.node = dc_json_str(pod, "spec.nodeName"),
                            .pod = pod,
                            .method = rpc->method,
                            .request = rpc->request};
    bool reads = is_same(rpc->method, "ProbeSource") || is_same(rpc->method, "ListFills");

    rpc->pod = sim_uid(pod);
    if (pod && is_same(rpc->method, "GetInfo")) {
        const ProtobufCMessage *info = world.released ? NULL : sim_get_agent_info(pod);

        if (info)
            rpc->events.message(rpc->events.arg, copy_message(info));
        else
            (void)dc_fail(&call.err, DC_UNSUPPORTED, 0, "unknown method");
        end_call(rpc, &call.err);
        return;
    }
    if (pod && is_same(rpc->method, "WatchFills")) {
        begin_watch(rpc);
        return;
    }
    if (pod && !world.released && is_same(rpc->method, "WatchConnections")) {
        const Decant__V1alpha1__ConnectionQuestion none =
            DECANT__V1ALPHA1__CONNECTION_QUESTION__INIT;

        rpc->watches_connections = true;
        rpc->events.message(rpc->events.arg, copy_message(&none.base));
        return;
    }
    enum sim_fault fault = !pod    ? SIM_REQUEST_LOST
                           : reads ? SIM_NO_FAULT
                                   : sim_draw_fault(rpc->method);
    if (fault != SIM_REQUEST_LOST && sim_is_reader(pod))
        sim_answer(&call, sim_serve_reader(rpc->method));
    else if (fault != SIM_REQUEST_LOST)
        serve_call(&call);
    sim_note("agent at %s: %s %s", rpc->client->address, rpc->method, call.err.msg);
    ProtobufCMessage *reply = (ProtobufCMessage *)(uintptr_t)call.reply;
    if (fault != SIM_NO_FAULT) {
        protobuf_c_message_free_unpacked(reply, NULL);
        if (fault != SIM_CRASH)
            break_call(rpc, DC_UNAVAILABLE);
        return;
    }
    if (reply)
        rpc->events.message(rpc->events.arg, reply);
    end_call(rpc, &call.err);
}

int __wrap_dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                             struct dc_rpc_client **ret, struct dc_err *err);
void __wrap_dc_rpc_client_free(struct dc_rpc_client *client);
int __wrap_dc_rpc_async_start(struct dc_rpc_client *client,
                              const ProtobufCServiceDescriptor *service, const char *method,
                              const ProtobufCMessage *req, uint32_t timeout_ms,
                              const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                              struct dc_err *err);
void __wrap_dc_rpc_async_cancel(struct dc_rpc_async *call);
void __wrap_dc_rpc_async_free(struct dc_rpc_async *call);

int __wrap_dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                             struct dc_rpc_client **ret, struct dc_err *err)
{
    (void)err;
    *ret = malloc(sizeof **ret);
    assert_non_null(*ret);
    **ret = (struct dc_rpc_client){sim_text("%.*s", (int)strcspn(target, ":"), target),
                                   sim_text("%s", tls->peer_name)};
    return 0;
}

void __wrap_dc_rpc_client_free(struct dc_rpc_client *client)
{
    for (struct dc_rpc_async *call = world.calls; call; call = call->next)
        if (call->client == client)
            break_call(call, DC_CANCELLED);
    free(client);
}

int __wrap_dc_rpc_async_start(struct dc_rpc_client *client,
                              const ProtobufCServiceDescriptor *service, const char *method,
                              const ProtobufCMessage *req, uint32_t timeout_ms,
                              const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                              struct dc_err *err)
{
    const ProtobufCMethodDescriptor *known =
        protobuf_c_service_descriptor_get_method_by_name(service, method);
    const size_t bytes = protobuf_c_message_get_packed_size(req);

    if (bytes > DC_RPC_MAX_MESSAGE) /* as dc_rpc_pack() */
        return dc_fail(err, DC_INTERNAL, 0, "%s has %zu bytes, and at most %u are sent",
                       req->descriptor->name, bytes, DC_RPC_MAX_MESSAGE);
    struct dc_rpc_async *call = malloc(sizeof *call);
    assert_non_null(call);
    sim_require(known && known->input == req->descriptor, "%s is called with another message",
                method);
    *call = (struct dc_rpc_async){.client = client,
                                  .events = *events,
                                  .method = known->name,
                                  .request = copy_message(req),
                                  .next = world.calls};
    const uint64_t probe_ms = begin_probe(call);
    call->timer = probe_ms > timeout_ms ? sim_after(timeout_ms, expire_call, call)
                                        : sim_after(CALL_MS + probe_ms, deliver_call, call);
    *ret = world.calls = call;
    return 0;
}

void __wrap_dc_rpc_async_cancel(struct dc_rpc_async *call)
{
    break_call(call, DC_CANCELLED);
}

/* Calls are freed when the run ends. */
void __wrap_dc_rpc_async_free(struct dc_rpc_async *call)
{
    (void)call;
}

bool sim_ask_about_connection(const Decant__V1alpha1__ConnectionQuestion *question)
{
    struct dc_rpc_async *call = world.calls;

    while (call && (call->ended || !call->watches_connections))
        call = call->next;
    if (call && question)
        call->events.message(call->events.arg, copy_message(&question->base));
    return call != NULL;
}

void sim_serve_calls(bool (*serve)(struct sim_call *call))
{
    world.serve = serve;
}

void sim_watch_calls(void (*watch)(const struct sim_call *call))
{
    world.watch = watch;
}

/* --- Pods --- */

static void break_calls(const json_t *pod)
{
    for (struct dc_rpc_async *call = world.calls; call; call = call->next)
        if (is_same(call->pod, sim_uid(pod)))
            break_call(call, DC_UNAVAILABLE);
}

static void end_process(const json_t *pod)
{
    break_calls(pod);
    each_fill(f) if (is_same(f->pod, sim_uid(pod)))
        fail_fill(f, DC_RESTARTED, "the agent was restarted");
}

static const json_t *get_agent(const char *node)
{
    return sim_get(DC_KUBE_POD, SYSTEM, sim_text("decant-%s", node));
}

void sim_set_agent_ready(const char *node, bool ready)
{
    sim_patch_status(get_agent(node), "{conditions: [{type: Ready, status: '%s'}]}",
                     ready ? "True" : "False");
    if (!ready)
        break_calls(get_agent(node));
}

void sim_restart_agent(const char *node)
{
    end_process(get_agent(node));
}

void sim_use_released_agents(void)
{
    world.released = true;
}

void sim_allow_used_volumes(void)
{
    world.allows_used_volumes = true;
}

/* A pod's state is deleted with it, even if a restore of etcd brings its UID back. */
static void note_change(const struct sim_change *change)
{
    if (change->kind != DC_KUBE_POD || change->after)
        return;
    end_process(change->before);
    each_fill(f) if (is_same(f->pod, sim_uid(change->before))) f->pod = NULL;
    each_fill(f)
    {
        if (f->state != RUNS || !is_same(f->reader, sim_uid(change->before)))
            continue;
        sim_cancel(f->timer);
        f->state = FAILED;
        sim_set_reader_lost(&f->err);
        announce_fill(f);
    }
}

static void begin_run(void)
{
    memset(&world, 0, sizeof world);
    world.uploads = sim_keep(json_object());
    sim_erase_handovers();
    sim_erase_sources();
    sim_erase_agent_identities();
    for (int i = 1; i <= 2; i++) {
        const json_t *pod =
            sim_create("{kind: Pod, metadata: {namespace: " SYSTEM
                       ", name: decant-node-%d, labels: {app.kubernetes.io/name: decant-node}},"
                       " spec: {nodeName: node-%d, containers: [{name: agent, image: decant, "
                       "ports: [{name: fills, containerPort: 8443}]}]}}",
                       i, i);

        sim_patch_status(
            pod,
            "{phase: Running, podIP: 192.0.2.%d, conditions: [{type: Ready, status: 'True'}]}",
            i);
    }
}

static void end_run(void)
{
    while (world.calls) {
        struct dc_rpc_async *call = world.calls;

        world.calls = call->next;
        protobuf_c_message_free_unpacked(call->request, NULL);
        free(call);
    }
}

const struct sim_neighbour sim_agent = {
    .name = "agent", .changed = note_change, .begin = begin_run, .end = end_run};
