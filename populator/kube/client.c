// SPDX-License-Identifier: Apache-2.0
/*
 * kube/client.c - queues, sends and retries API requests.
 *
 * A connection failure, a timeout, and a response that is malformed or too large all give
 * DC_KUBE_UNKNOWN. kube/response_status.h classifies the server's error responses.
 */
#include "kube/client.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/credential_refresh.h"
#include "kube/list_item_reader.h"
#include "kube/parse_object.h"
#include "kube/request.h"
#include "kube/response_status.h"
#include "kube/transport.h"

#define CALL_TIMEOUT_MS 30000
/*
 * Maximum number of requests in flight. Each takes about 50 KiB in libcurl, and callers may
 * start thousands at once, which the server would not handle any faster.
 */
#define MAX_IN_FLIGHT 40
/* Enough for a page of 500 objects of 128 KiB. One object is at most 1.5 MiB. */
#define REPLY_MAX (64 * DC_MIB)

struct dc_kube {
    struct dc_kube_transport transport;
    char *name; /* The fieldManager of all writes. */
    struct dc_kube_call *calls;
    /* FIFO queue of requests that exceed the concurrency limit. */
    struct dc_kube_call *waiting, *waiting_last;
    unsigned in_flight;
    bool closing;
    struct dc_kube_stats stats;
    /* Optional listener for metrics. */
    void (*on_exchange)(void *arg, const struct dc_kube_exchange *exchange);
    void *on_exchange_arg;
};

struct dc_kube_call {
    struct dc_kube *kube;
    struct dc_kube_call *next, *prev;
    struct dc_kube_call *queue_next;
    bool queued, in_flight;
    /* Its strings point to `ns`, `name` and `subresource` below. */
    struct dc_kube_request_summary summary;
    char *ns, *name, *subresource;
    struct dc_kube_wire wire;
    dc_kube_done_fn *done;
    void *arg;
    struct dc_http_req *req;    /* The HTTP request in flight, or NULL. */
    struct dc_loop_timer timer; /* Fires when the next retry is due. */
    struct dc_buf reply;
    bool keeps_managed_fields;
    /* Parser for streamed list items. Without a reader, the items stay in `reply`. */
    struct dc_kube_items items;
    int status;
    uint32_t retry_after_s;
    uint64_t started_ns, deadline_ns;
    uint64_t sent_ns; /* When the current attempt was sent. */
    unsigned tries;
    bool retried_after_401; /* The request has already been retried after a 401. */
    struct dc_err err;      /* Why the request could not be sent. */
};

struct dc_kube_transport *dc_kube_transport_of(struct dc_kube *kube)
{
    return &kube->transport;
}

bool dc_kube_has_audience(const struct dc_kube *kube, const char *audience)
{
    return dc_kube_token_has_audience(&kube->transport.token, audience);
}

int dc_kube_new(struct dc_loop *loop, const struct dc_kube_config *config, const char *name,
                struct dc_kube **ret, struct dc_err *err)
{
    struct dc_kube *kube = dc_xcalloc(1, sizeof *kube);

    kube->name = dc_xstrdup(name);
    if (dc_kube_transport_init(&kube->transport, loop, config, name, err) != 0) {
        dc_kube_free(kube);
        return -1;
    }
    *ret = kube;
    return 0;
}

static void call_free(struct dc_kube_call *call)
{
    free(call->ns);
    free(call->name);
    free(call->subresource);
    dc_kube_wire_done(&call->wire);
    dc_buf_free(&call->reply);
    dc_kube_items_reset(&call->items);
    free(call);
}

static void call_free_at(struct dc_kube_call **call)
{
    if (*call)
        call_free(*call);
}

static void call_link(struct dc_kube_call *call)
{
    struct dc_kube *kube = call->kube;

    call->next = kube->calls;
    if (kube->calls)
        kube->calls->prev = call;
    kube->calls = call;
    kube->stats.running++;
}

static void call_unlink(struct dc_kube_call *call)
{
    struct dc_kube *kube = call->kube;

    if (call->prev)
        call->prev->next = call->next;
    else
        kube->calls = call->next;
    if (call->next)
        call->next->prev = call->prev;
    kube->stats.running--;
}

/* --- Limiting concurrent requests --- */

static void call_send(struct dc_kube_call *call);

/* Lease requests bypass the queue, so that other work cannot delay leader election. */
static bool call_must_wait(const struct dc_kube_call *call)
{
    return call->kube->in_flight >= MAX_IN_FLIGHT && call->summary.ref.kind != DC_KUBE_LEASE;
}

static void enqueue_call(struct dc_kube_call *call)
{
    struct dc_kube *kube = call->kube;

    call->queued = true;
    call->queue_next = NULL;
    *(kube->waiting_last ? &kube->waiting_last->queue_next : &kube->waiting) = call;
    kube->waiting_last = call;
}

static void dequeue_call(struct dc_kube_call *call)
{
    struct dc_kube *kube = call->kube;
    struct dc_kube_call *before = NULL, *at = kube->waiting;

    for (; at != call; at = at->queue_next)
        before = at;
    *(before ? &before->queue_next : &kube->waiting) = call->queue_next;
    if (kube->waiting_last == call)
        kube->waiting_last = before;
    call->queued = false;
}

/* Release the request's concurrency slot, and send queued requests. */
static void release_call_slot(struct dc_kube_call *call)
{
    struct dc_kube *kube = call->kube;

    if (!call->in_flight)
        return;
    call->in_flight = false;
    kube->in_flight--;
    while (kube->waiting && kube->in_flight < MAX_IN_FLIGHT && !kube->closing) {
        struct dc_kube_call *next = kube->waiting;

        dequeue_call(next);
        call_send(next);
    }
}

void dc_kube_cancel(struct dc_kube_call *call)
{
    if (!call)
        return;
    if (call->req)
        dc_http_cancel(call->req);
    if (call->queued)
        dequeue_call(call);
    release_call_slot(call);
    dc_loop_timer_disarm(call->kube->transport.loop, &call->timer);
    call_unlink(call);
    call_free(call);
}

void dc_kube_free(struct dc_kube *kube)
{
    if (!kube)
        return;
    kube->closing = true;
    while (kube->calls)
        dc_kube_cancel(kube->calls);
    dc_kube_transport_done(&kube->transport);
    free(kube->name);
    free(kube);
}

void dc_kube_stats(const struct dc_kube *kube, struct dc_kube_stats *ret)
{
    *ret = kube->stats;
}

void dc_kube_on_exchange(struct dc_kube *kube,
                         void (*on_exchange)(void *arg,
                                             const struct dc_kube_exchange *exchange),
                         void *arg)
{
    kube->on_exchange = on_exchange;
    kube->on_exchange_arg = arg;
}

/* --- Handling the response --- */

/* Run the request's callback, and then free the request. */
static void call_finish(struct dc_kube_call *call, const struct dc_kube_reply *reply)
{
    struct dc_kube_stats *stats = &call->kube->stats;

    dc_loop_timer_disarm(call->kube->transport.loop, &call->timer);
    call_unlink(call);
    stats->calls++;
    stats->failed += reply->answer == DC_KUBE_UNKNOWN;
    stats->call_ms += (dc_clock_ns() - call->started_ns) / DC_NS_PER_MS;
    call->done(call->arg, reply);
    call_free(call);
}

/* Finish with DC_KUBE_UNKNOWN because there is no usable response. `why` is the cause. */
static void call_finish_unknown(struct dc_kube_call *call, int status, const struct dc_err *why)
{
    struct dc_kube_reply reply = {.answer = DC_KUBE_UNKNOWN, .status = status};
    bool on_exchange = why->kind == DC_TIMEOUT || why->kind == DC_NO_MEMORY;

    (void)dc_fail(&reply.err, on_exchange ? why->kind : DC_UNAVAILABLE, 0, "%s %s: %s",
                  call->summary.verb, dc_kube_resource(call->summary.ref.kind)->plural,
                  why->msg);
    call_finish(call, &reply);
}

static int parse_reply(struct dc_kube_call *call, json_t **ret, struct dc_err *err)
{
    if (call->reply.len == 0)
        return 0;
    if (call->keeps_managed_fields)
        return dc_json_parse(call->reply.data, call->reply.len, ret, err);
    if (dc_kube_parse(call->reply.data, call->reply.len, ret, err) != 0)
        return -1;
    return dc_kube_items_finish(&call->items, *ret, err);
}

static void call_finish_status(struct dc_kube_call *call, int status)
{
    struct dc_kube_reply reply = {.status = status};
    dc_autojson json_t *body = NULL;
    struct dc_err why = {0};

    if (parse_reply(call, &body, &why) != 0 && status < 300) {
        call_finish_unknown(call, status, &why);
        return;
    }
    reply.answer = dc_kube_classify_response(&call->summary, status, body);
    reply.body = body;
    if (!body)
        body = dc_kube_status_of_text(call->reply.data, call->reply.len);
    if (reply.answer != DC_KUBE_DONE)
        (void)dc_kube_status_fail(&call->summary, status, body, &reply.err);
    call_finish(call, &reply);
}

/* Schedule a retry. Returns false if that would be past the deadline. */
static bool schedule_retry(struct dc_kube_call *call, uint64_t wait_ms)
{
    if (dc_clock_ns() + wait_ms * DC_NS_PER_MS >= call->deadline_ns)
        return false;
    call->tries++;
    call->kube->stats.retries++;
    dc_loop_timer_arm(call->kube->transport.loop, &call->timer, wait_ms);
    return true;
}

static void report_exchange(const struct dc_kube_call *call, int status)
{
    const struct dc_kube_exchange exchange = {
        .verb = call->summary.verb,
        .ref = &call->summary.ref,
        .status = status,
        .duration_ns = dc_clock_ns() - call->sent_ns,
    };

    if (call->kube->on_exchange)
        call->kube->on_exchange(call->kube->on_exchange_arg, &exchange);
}

static void http_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_kube_call *call = arg;
    struct dc_err large = {0};

    call->req = NULL;
    release_call_slot(call);
    report_exchange(call, err->kind == DC_OK ? status : 0);
    if (err->kind != DC_OK || call->items.err.kind != DC_OK) {
        call_finish_unknown(call, status, err->kind != DC_OK ? err : &call->items.err);
        return;
    }
    if (call->reply.failed) {
        (void)dc_fail(&large, DC_UNAVAILABLE, 0, "the response is larger than %llu MiB",
                      REPLY_MAX / DC_MIB);
        call_finish_unknown(call, status, &large);
        return;
    }
    if (dc_kube_status_is_retryable(status, call->retry_after_s) &&
        !dc_kube_is_eviction(&call->summary)) {
        uint64_t wait_ms = dc_kube_backoff_ms(call->tries) + call->retry_after_s * 1000ull;

        if (schedule_retry(call, wait_ms))
            return;
    }
    struct dc_kube_transport *t = &call->kube->transport;
    if (status == 401 && (t->token.path || t->config->plugin) && !call->retried_after_401) {
        call->retried_after_401 = true;
        dc_kube_token_invalidate(&t->token);
        dc_kube_plugin_invalidate(t->config, call->sent_ns);
        if (schedule_retry(call, 0))
            return;
    }
    call_finish_status(call, status);
}

static bool http_head(void *arg, const struct dc_http_head *head)
{
    struct dc_kube_call *call = arg;

    call->status = head->status;
    call->retry_after_s = head->retry_after_s;
    return true;
}

static enum dc_http_take http_body(void *arg, const void *data, size_t len)
{
    struct dc_kube_call *call = arg;
    const bool taken = call->items.reader.read && call->status == 200
                           ? dc_kube_items_add(&call->items, data, len, &call->reply)
                           : dc_buf_add(&call->reply, data, len);

    return taken ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

/*
 * Send the request, or queue it if too many are in flight. Time in the queue counts towards its
 * timeout.
 */
static void call_send(struct dc_kube_call *call)
{
    struct dc_http_events events = {
        .head = http_head, .body = http_body, .done = http_done, .arg = call};
    uint64_t now = dc_clock_ns();
    uint64_t left_ms = now < call->deadline_ns ? (call->deadline_ns - now) / DC_NS_PER_MS : 0;

    if (call_must_wait(call)) {
        enqueue_call(call);
        return;
    }
    call->sent_ns = now;
    dc_buf_reset(&call->reply);
    call->retry_after_s = 0;
    call->wire.send.total_timeout_ms = (uint32_t)left_ms + 1;
    /* Report a failure from the timer, because done() must not run inside dc_kube_start(). */
    if (dc_kube_transport_send(&call->kube->transport, &call->wire.send, &events, &call->req,
                               &call->err) != 0) {
        dc_loop_timer_arm(call->kube->transport.loop, &call->timer, 0);
        return;
    }
    call->in_flight = true;
    call->kube->in_flight++;
}

static void timer_fired(struct dc_loop_timer *t)
{
    struct dc_kube_call *call = dc_container_of(t, struct dc_kube_call, timer);

    if (call->err.kind != DC_OK)
        call_finish_unknown(call, 0, &call->err);
    else
        call_send(call);
}

/* --- Starting a request --- */

static char *copy_text(const char *s)
{
    return s ? dc_xstrdup(s) : NULL;
}

static int build_call(struct dc_kube_call *call, const struct dc_kube_request *r,
                      struct dc_err *err)
{
    if (dc_kube_wire_build(r, call->kube->name, &call->wire, err) != 0)
        return -1;
    call->ns = copy_text(r->ref.ns);
    call->name = copy_text(r->ref.name);
    call->subresource = copy_text(r->ref.subresource);
    if (r->reader)
        call->items = (struct dc_kube_items){.reader = *r->reader, .item = DC_BUF(REPLY_MAX)};
    call->keeps_managed_fields = dc_kube_keeps_managed_fields(r);
    call->summary = (struct dc_kube_request_summary){
        .verb = dc_kube_verb_name(r->verb),
        .ref = {r->ref.kind, call->ns, call->name, call->subresource},
        .json_patch = r->verb == DC_KUBE_JSON_PATCH,
    };
    return 0;
}

int dc_kube_start(struct dc_kube *kube, const struct dc_kube_request *request,
                  dc_kube_done_fn *done, void *arg, struct dc_kube_call **ret,
                  struct dc_err *err)
{
    uint32_t timeout_ms = request->timeout_ms ? request->timeout_ms : CALL_TIMEOUT_MS;
    DC_AUTO(call_free_at) struct dc_kube_call *call = dc_xcalloc(1, sizeof *call);

    call->kube = kube;
    call->reply = DC_BUF(REPLY_MAX);
    call->done = done;
    call->arg = arg;
    call->timer.fire = timer_fired;
    call->started_ns = dc_clock_ns();
    call->deadline_ns = call->started_ns + timeout_ms * DC_NS_PER_MS;
    if (build_call(call, request, err) != 0)
        return -1;
    call_link(call);
    call_send(call);
    if (ret)
        *ret = call;
    (void)dc_steal(call);
    return 0;
}
