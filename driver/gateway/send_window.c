// SPDX-License-Identifier: Apache-2.0
/* gateway/send_window.c - see send_window.h. */
#include "gateway/send_window.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/num.h"

#define PUT_MS 40000u /* an agent answers sooner, whatever is the matter */

/* The field data of PutUploadRequest, which is sent from where the client's bytes have come to. */
#define BULK 6u

/* --- Buffers --- */

/* Who fills it has one reference, and gRPC one as long as it sends from it. */
struct dc_gw_chunk {
    _Atomic unsigned refs;
    char data[DC_GW_CHUNK];
};

static void chunk_unref(void *arg)
{
    struct dc_gw_chunk *c = arg;

    if (c && atomic_fetch_sub(&c->refs, 1) == 1)
        free(c);
}

bool dc_gw_piece_renew(struct dc_gw_piece *p)
{
    if (p->chunk && atomic_load(&p->chunk->refs) == 1)
        return true;
    chunk_unref(p->chunk);
    p->chunk = malloc(sizeof *p->chunk);
    if (p->chunk)
        atomic_init(&p->chunk->refs, 1);
    return p->chunk;
}

char *dc_gw_piece_data(struct dc_gw_piece *p)
{
    return p->chunk->data;
}

static uint64_t end_of(const struct dc_gw_piece *p)
{
    return p->off + (p->len - p->from);
}

/* --- The ring; under the lock --- */

static struct dc_gw_piece *get_piece(struct dc_gw_sender *s, unsigned i)
{
    return &s->piece[(s->first + i) % DC_GW_PIECES];
}

static void state_free(Decant__V1alpha1__UploadState *state)
{
    if (state)
        decant__v1alpha1__upload_state__free_unpacked(state, NULL);
}

static void drop_first(struct dc_gw_sender *s)
{
    state_free(get_piece(s, 0)->answer);
    get_piece(s, 0)->answer = NULL;
    s->first = (s->first + 1) % DC_GW_PIECES;
    s->n--;
}

/* Has all of it been taken, as it should? */
static bool is_taken(const struct dc_gw_piece *p)
{
    const Decant__V1alpha1__UploadState *a = p->answer;

    return p->err.kind == DC_OK && a && !a->done && !a->problem && a->offset >= end_of(p);
}

static bool in_trouble(struct dc_gw_sender *s)
{
    for (unsigned i = 0; i < s->n; i++)
        if (get_piece(s, i)->is == DC_GW_ANSWERED && !is_taken(get_piece(s, i)))
            return true;
    return false;
}

static void pop_taken(struct dc_gw_sender *s)
{
    while (s->n > 0 && get_piece(s, 0)->is == DC_GW_ANSWERED && is_taken(get_piece(s, 0))) {
        state_free(s->heard);
        s->heard = get_piece(s, 0)->answer;
        s->ahead = s->heard->ahead;
        get_piece(s, 0)->answer = NULL;
        drop_first(s);
    }
}

/* The next that may be sent, which flies from then on, or NULL. */
static struct dc_gw_piece *take_next_piece(struct dc_gw_sender *s)
{
    if (s->over || s->flying > (s->ahead ? 1 : 0) || in_trouble(s))
        return NULL;
    for (unsigned i = 0; i < s->n; i++)
        if (get_piece(s, i)->is == DC_GW_QUEUED) {
            get_piece(s, i)->is = DC_GW_FLYING;
            s->flying++;
            return get_piece(s, i);
        }
    return NULL;
}

/* --- Calls --- */

/*
 * p is answered. What is to be sent then, which keeps the sender from being closed; without such a one
 * it may be gone by now.
 */
static struct dc_gw_piece *finish_piece(struct dc_gw_piece *p, const struct dc_err *err)
{
    struct dc_gw_sender *s = p->sender;

    dc_monitor_lock(&s->monitor);
    p->err = *err;
    p->is = DC_GW_ANSWERED;
    s->flying--;
    pop_taken(s);
    struct dc_gw_piece *more = take_next_piece(s);
    dc_monitor_wake_one(&s->monitor);
    dc_monitor_unlock(&s->monitor);
    return more;
}

static void on_state(void *arg, ProtobufCMessage *msg)
{
    struct dc_gw_piece *p = arg;

    p->answer = (Decant__V1alpha1__UploadState *)msg; /* nobody looks before it has landed */
}

static void on_done(void *arg, const struct dc_err *err);

/* It may land, and the sender be gone, before this returns. */
static int start_put(struct dc_gw_piece *p, Decant__V1alpha1__PutUploadRequest *req,
                     const struct dc_rpc_bulk *bulk, struct dc_err *err)
{
    const struct dc_rpc_events events = {
        .message = on_state, .done = on_done, .arg = p, .bulk = bulk, .unary = true};
    const struct dc_gw_sender *s = p->sender;
    struct dc_rpc_async *call;

    req->upload = (char *)(uintptr_t)s->locator.wanted.upload;
    req->fill_id = (char *)(uintptr_t)s->locator.wanted.fill_id;
    req->sender = (char *)(uintptr_t)s->id;
    req->total = s->total;
    if (dc_rpc_async_start(dc_gw_agent_client(s->agent), &decant__v1alpha1__uploads__descriptor,
                           "PutUpload", &req->base, PUT_MS, &events, &call, err) != 0)
        return -1;
    dc_rpc_async_free(call);
    return 0;
}

static void send_piece(struct dc_gw_piece *p)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    struct dc_gw_chunk *c = p->chunk;
    const struct dc_rpc_bulk bulk = {BULK, c->data + p->from, p->len - p->from, chunk_unref, c};
    struct dc_err err = {0};

    req.offset = p->off;
    atomic_fetch_add(&c->refs, 1);
    if (start_put(p, &req, &bulk, &err) != 0)
        (void)finish_piece(p, &err); /* nothing follows what has failed */
}

/* On gRPC's thread, while the request's own reads what the client sends. */
static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_gw_piece *more = finish_piece(arg, err);

    if (more)
        send_piece(more);
}

static int take_answer(struct dc_gw_piece *p, Decant__V1alpha1__UploadState **ret,
                       struct dc_err *err)
{
    Decant__V1alpha1__UploadState *answer = p->answer;

    p->answer = NULL;
    if (p->err.kind == DC_OK && answer) {
        *ret = answer;
        return 0;
    }
    state_free(answer);
    *err = p->err;
    return err->kind != DC_OK ? -1 : dc_fail(err, DC_UNAVAILABLE, 0, "no answer of the agent");
}

int dc_gw_call(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
               Decant__V1alpha1__UploadState **ret, struct dc_err *err)
{
    struct dc_gw_piece *p = &s->call;

    dc_monitor_lock(&s->monitor);
    p->is = DC_GW_FLYING;
    s->flying++;
    dc_monitor_unlock(&s->monitor);
    if (start_put(p, req, NULL, err) != 0) {
        (void)finish_piece(p, err);
        return -1;
    }
    dc_monitor_lock(&s->monitor);
    while (p->is != DC_GW_ANSWERED)
        dc_monitor_wait(&s->monitor);
    dc_monitor_unlock(&s->monitor);
    return take_answer(p, ret, err);
}

/* --- For the request's thread --- */

static void go_on(struct dc_gw_sender *s)
{
    dc_monitor_lock(&s->monitor);
    struct dc_gw_piece *p = take_next_piece(s);
    dc_monitor_unlock(&s->monitor);
    if (p)
        send_piece(p);
}

void dc_gw_pieces_add(struct dc_gw_sender *s)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    p->from = 0;
    p->off = s->at - p->len;
    p->is = DC_GW_QUEUED;
    s->filling = (s->filling + 1) % DC_GW_PIECES;
    dc_monitor_lock(&s->monitor);
    s->n++;
    dc_monitor_unlock(&s->monitor);
    go_on(s);
}

bool dc_gw_pieces_await(struct dc_gw_sender *s, unsigned left,
                        Decant__V1alpha1__UploadState **ret_heard)
{
    bool trouble;

    dc_monitor_lock(&s->monitor);
    for (;;) {
        trouble = in_trouble(s);
        if (trouble ? s->flying == 0 : s->n <= left)
            break;
        dc_monitor_wait(&s->monitor);
    }
    *ret_heard = s->heard;
    s->heard = NULL;
    dc_monitor_unlock(&s->monitor);
    return trouble;
}

int dc_gw_pieces_take(struct dc_gw_sender *s, Decant__V1alpha1__UploadState **ret,
                      struct dc_err *err)
{
    return take_answer(get_piece(s, 0), ret, err);
}

void dc_gw_pieces_again(struct dc_gw_sender *s, uint64_t wanted)
{
    dc_monitor_lock(&s->monitor);
    while (s->n > 0 && wanted >= end_of(get_piece(s, 0)))
        drop_first(s);
    for (unsigned i = 0; i < s->n; i++) {
        struct dc_gw_piece *p = get_piece(s, i);

        state_free(p->answer);
        p->answer = NULL;
        p->is = DC_GW_QUEUED;
        if (wanted > p->off) {
            p->from += (size_t)(wanted - p->off);
            p->off = wanted;
        }
    }
    s->ahead = false; /* until it is told again */
    dc_monitor_unlock(&s->monitor);
    go_on(s);
}

void dc_gw_pieces_drop(struct dc_gw_sender *s)
{
    dc_monitor_lock(&s->monitor);
    s->over = true;
    while (s->flying > 0)
        dc_monitor_wait(&s->monitor);
    while (s->n > 0)
        drop_first(s);
    s->over = false;
    dc_monitor_unlock(&s->monitor);
}

void dc_gw_pieces_free(struct dc_gw_sender *s)
{
    state_free(s->heard);
    for (size_t i = 0; i < DC_LEN(s->piece); i++)
        chunk_unref(s->piece[i].chunk);
}
