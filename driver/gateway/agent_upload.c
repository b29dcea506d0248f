// SPDX-License-Identifier: Apache-2.0
/* gateway/agent_upload.c - forwards one client's upload to an agent. */
#include "gateway/agent_upload.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/hex.h"
#include "base/time/clock.h"
#include "rpc/fill_error.h"
#include "rpc/transfer.h"

/*
 * Each buffer in the ring goes through these states:
 *
 *   queued -> in flight -> answered -> free, or queued again
 *
 * When a piece is accepted, gRPC's thread frees it and sends the next. Any other response
 * pauses the ring until nothing is in flight, and the request's thread handles it.
 */

/* Field number of PutUploadRequest.data, which is sent without copying. */
#define BULK 6u

/* --- Buffers --- */

/* A data buffer. Its piece holds one reference, and gRPC holds another while sending. */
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

/* Ensures that `p` has a buffer that gRPC is not using. */
static void renew_piece(struct dc_gw_piece *p)
{
    if (p->chunk && atomic_load(&p->chunk->refs) == 1)
        return;
    chunk_unref(p->chunk);
    p->chunk = dc_xmalloc(sizeof *p->chunk);
    atomic_init(&p->chunk->refs, 1);
}

static char *get_piece_data(struct dc_gw_piece *p)
{
    return p->chunk->data;
}

static uint64_t get_piece_end(const struct dc_gw_piece *p)
{
    return p->off + p->zeros + (p->len - p->from);
}

/* --- The ring of pieces, protected by the sender's monitor --- */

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

/* Returns true if the agent accepted the whole piece and expects more. */
static bool is_accepted(const struct dc_gw_piece *p)
{
    const Decant__V1alpha1__UploadState *a = p->answer;

    return p->err.kind == DC_OK && a && !a->done && !a->problem &&
           a->offset >= get_piece_end(p);
}

static bool has_unaccepted_piece(struct dc_gw_sender *s)
{
    for (unsigned i = 0; i < s->n; i++)
        if (get_piece(s, i)->phase == DC_GW_ANSWERED && !is_accepted(get_piece(s, i)))
            return true;
    return false;
}

static void pop_accepted(struct dc_gw_sender *s)
{
    while (s->n > 0 && get_piece(s, 0)->phase == DC_GW_ANSWERED &&
           is_accepted(get_piece(s, 0))) {
        state_free(s->last_response);
        s->last_response = get_piece(s, 0)->answer;
        s->can_pipeline = s->last_response->ahead;
        get_piece(s, 0)->answer = NULL;
        drop_first(s);
    }
}

/* Marks the next sendable piece as in flight and returns it, or returns NULL. */
static struct dc_gw_piece *take_next_piece(struct dc_gw_sender *s)
{
    if (s->stopped || s->n_in_flight > (s->can_pipeline ? 1 : 0) || has_unaccepted_piece(s))
        return NULL;
    for (unsigned i = 0; i < s->n; i++)
        if (get_piece(s, i)->phase == DC_GW_QUEUED) {
            get_piece(s, i)->phase = DC_GW_IN_FLIGHT;
            s->n_in_flight++;
            return get_piece(s, i);
        }
    return NULL;
}

/* --- Calls --- */

/*
 * Records the result of `p` and returns the next piece to send, which keeps the sender open. If
 * it returns NULL, the sender may already be freed.
 */
static struct dc_gw_piece *finish_piece(struct dc_gw_piece *p, const struct dc_err *err)
{
    struct dc_gw_sender *s = p->sender;

    dc_monitor_lock(&s->monitor);
    p->err = *err;
    p->phase = DC_GW_ANSWERED;
    s->n_in_flight--;
    pop_accepted(s);
    struct dc_gw_piece *more = take_next_piece(s);
    dc_monitor_wake_one(&s->monitor);
    dc_monitor_unlock(&s->monitor);
    return more;
}

static void on_state(void *arg, ProtobufCMessage *msg)
{
    struct dc_gw_piece *p = arg;

    /* No lock is needed, because this is read only after the call has completed. */
    p->answer = (Decant__V1alpha1__UploadState *)msg;
}

static void on_done(void *arg, const struct dc_err *err);

/* Starts a PutUpload call. It may complete, and the sender be freed, before this returns. */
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
                           "PutUpload", &req->base, DC_RPC_TRANSFER_MS, &events, &call,
                           err) != 0)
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

    req.offset = p->zeros > 0 ? UINT64_MAX : p->off;
    req.extents_offset = p->zeros > 0 ? p->off : 0;
    req.extents = p->extents;
    req.n_extents = p->n_extents;
    atomic_fetch_add(&c->refs, 1);
    if (start_put(p, &req, &bulk, &err) != 0)
        (void)finish_piece(p, &err); /* After a failure there is no next piece to send. */
}

/* Runs on gRPC's thread, while the request's thread reads from the client. */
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
    return err->kind != DC_OK ? -1
                              : dc_fail(err, DC_UNAVAILABLE, 0, "the agent did not respond");
}

/*
 * Makes a synchronous PutUpload call without data. The ring must be idle. The caller frees
 * `*ret`.
 */
static int call_without_bytes(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
                              Decant__V1alpha1__UploadState **ret, struct dc_err *err)
{
    struct dc_gw_piece *p = &s->call;

    dc_monitor_lock(&s->monitor);
    p->phase = DC_GW_IN_FLIGHT;
    s->n_in_flight++;
    dc_monitor_unlock(&s->monitor);
    if (start_put(p, req, NULL, err) != 0) {
        (void)finish_piece(p, err);
        return -1;
    }
    dc_monitor_lock(&s->monitor);
    while (p->phase != DC_GW_ANSWERED)
        dc_monitor_wait(&s->monitor);
    dc_monitor_unlock(&s->monitor);
    return take_answer(p, ret, err);
}

/* --- Called on the request's thread --- */

static void send_next_piece(struct dc_gw_sender *s)
{
    dc_monitor_lock(&s->monitor);
    struct dc_gw_piece *p = take_next_piece(s);
    dc_monitor_unlock(&s->monitor);
    if (p)
        send_piece(p);
}

/* Queues the piece that was being filled, and advances `s->filling`. */
static void add_pieces(struct dc_gw_sender *s)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    p->from = 0;
    p->off = s->client_offset - p->len - p->zeros;
    p->phase = DC_GW_QUEUED;
    s->filling = (s->filling + 1) % DC_GW_PIECES;
    dc_monitor_lock(&s->monitor);
    s->n++;
    dc_monitor_unlock(&s->monitor);
    send_next_piece(s);
}

/*
 * Waits until at most `left` pieces are pending. Returns true instead if a piece was not
 * accepted and nothing is in flight. `*ret_heard` is the last successful response, which the
 * caller frees, or NULL.
 */
static bool await_piece_responses(struct dc_gw_sender *s, unsigned left,
                                  Decant__V1alpha1__UploadState **ret_heard)
{
    bool trouble;

    dc_monitor_lock(&s->monitor);
    for (;;) {
        trouble = has_unaccepted_piece(s);
        if (trouble ? s->n_in_flight == 0 : s->n <= left)
            break;
        dc_monitor_wait(&s->monitor);
    }
    *ret_heard = s->last_response;
    s->last_response = NULL;
    dc_monitor_unlock(&s->monitor);
    return trouble;
}

/* Takes the response to the oldest pending piece. The caller frees it. */
static int take_first_response(struct dc_gw_sender *s, Decant__V1alpha1__UploadState **ret,
                               struct dc_err *err)
{
    return take_answer(get_piece(s, 0), ret, err);
}

/* Resends everything from offset `wanted`, which must not precede the oldest pending piece. */
static void resend_pieces(struct dc_gw_sender *s, uint64_t wanted)
{
    dc_monitor_lock(&s->monitor);
    while (s->n > 0 && wanted >= get_piece_end(get_piece(s, 0)))
        drop_first(s);
    for (unsigned i = 0; i < s->n; i++) {
        struct dc_gw_piece *p = get_piece(s, i);

        state_free(p->answer);
        p->answer = NULL;
        p->phase = DC_GW_QUEUED;
        if (wanted > p->off && p->zeros == 0) { /* The agent itself skips within extents. */
            p->from += (size_t)(wanted - p->off);
            p->off = wanted;
        }
    }
    s->can_pipeline = false; /* No pipelining until the agent allows it again. */
    dc_monitor_unlock(&s->monitor);
    send_next_piece(s);
}

/* Waits for the calls in flight, then discards all pending pieces. */
static void drop_pieces(struct dc_gw_sender *s)
{
    dc_monitor_lock(&s->monitor);
    s->stopped = true;
    while (s->n_in_flight > 0)
        dc_monitor_wait(&s->monitor);
    while (s->n > 0)
        drop_first(s);
    s->stopped = false;
    dc_monitor_unlock(&s->monitor);
}

static void free_pieces(struct dc_gw_sender *s)
{
    state_free(s->last_response);
    for (size_t i = 0; i < DC_LEN(s->piece); i++)
        chunk_unref(s->piece[i].chunk);
}

/* --- The upload --- */

#define AGENT_RESTART_NS (30 * DC_NS_PER_S) /* Long enough for an agent to restart. */
#define FIND_NS          (8 * DC_NS_PER_S)
/* Longer than an agent reserves an upload for a disconnected client. */
#define BUSY_NS (7 * DC_NS_PER_S)

#define VOLUME_NS (300 * DC_NS_PER_S)

bool dc_gw_has_volume_timed_out(const Decant__V1alpha1__UploadState *state, uint64_t now_ns,
                                uint64_t *since_ns)
{
    if (state->volume != DECANT__V1ALPHA1__VOLUME_USE__WANTED)
        *since_ns = 0;
    else if (*since_ns == 0)
        *since_ns = now_ns;
    return *since_ns > 0 && now_ns - *since_ns >= VOLUME_NS;
}

static void set_state(struct dc_gw_sender *s, Decant__V1alpha1__UploadState *state)
{
    if (s->state)
        decant__v1alpha1__upload_state__free_unpacked(s->state, NULL);
    s->state = state;
    s->agent_offset = state->offset;
    s->done = state->done;
}

/* --- Finding the agent --- */

static bool is_transient_error(const struct dc_err *err)
{
    return err->kind == DC_NOT_FOUND || err->kind == DC_UNAVAILABLE ||
           err->kind == DC_TIMEOUT || err->kind == DC_CANCELLED || err->kind == DC_REMOTE;
}

static int find_agent(struct dc_gw_sender *s, uint64_t patience_ns, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + patience_ns;
    Decant__V1alpha1__UploadState *state;
    struct dc_gw_agent *agent;

    while (dc_gw_locate(&s->locator, &agent, &state, err) != 0) {
        if (!is_transient_error(err) || dc_clock_ns() >= until)
            return -1;
        dc_err_clear(err);
        dc_gw_locator_pause(&s->locator);
    }
    dc_gw_agent_unref(s->locator.wanted.agents, s->agent);
    s->agent = agent;
    set_state(s, state);
    return 0;
}

int dc_gw_sender_open(struct dc_gw_sender *s, const struct dc_gw_upload_ref *wanted,
                      struct dc_err *err)
{
    unsigned char id[16];

    *s = (struct dc_gw_sender){0};
    dc_gw_locator_init(&s->locator, wanted);
    s->call.sender = s;
    for (size_t i = 0; i < DC_GW_PIECES; i++)
        s->piece[i].sender = s;
    dc_monitor_init(&s->monitor);
    if (getrandom(id, sizeof id, 0) != (ssize_t)sizeof id)
        return dc_fail(err, DC_INTERNAL, 0, "cannot generate random bytes");
    (void)dc_hex_encode(id, sizeof id, s->id);
    return find_agent(s, FIND_NS, err);
}

/* --- Control calls --- */

static int call_agent(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
                      struct dc_err *err)
{
    Decant__V1alpha1__UploadState *state;

    if (call_without_bytes(s, req, &state, err) != 0)
        return -1;
    set_state(s, state);
    return 0;
}

static int fail_with_problem(struct dc_gw_sender *s, struct dc_err *err)
{
    s->content_rejected = true;
    dc_fill_error_read(s->state->problem, err);
    return -1;
}

/* Fails if the agent expects data before `sent_from`, which the gateway cannot resend. */
static int check_offset(struct dc_gw_sender *s, uint64_t sent_from, struct dc_err *err)
{
    if (s->done || s->agent_offset >= sent_from)
        return 0;
    if (s->state->problem)
        return fail_with_problem(s, err);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the upload was interrupted: byte %" PRIu64
                   " is expected next; send the rest from there",
                   s->agent_offset);
}

/*
 * After a transient error, finds the agent again and checks its offset. The agent may also
 * still be waiting for the volume.
 */
static int recover_agent(struct dc_gw_sender *s, uint64_t sent_from, struct dc_err *err)
{
    if (!is_transient_error(err))
        return -1;
    dc_err_clear(err);
    dc_gw_locator_pause(&s->locator);
    if (find_agent(s, AGENT_RESTART_NS, err) != 0)
        return -1;
    if (dc_gw_has_volume_timed_out(s->state, dc_clock_ns(), &s->volume_wait_since_ns))
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "PVC %s has no volume for the upload yet; check its events, and send "
                       "again when it has one",
                       s->state->claim);
    return check_offset(s, sent_from, err);
}

/* --- Sending data --- */

/* Handles a piece that was not accepted: resends from the agent's offset, finishes or fails. */
static int handle_unaccepted_piece(struct dc_gw_sender *s, struct dc_err *err)
{
    uint64_t off = s->piece[s->first].off;
    Decant__V1alpha1__UploadState *state;

    if (take_first_response(s, &state, err) == 0) {
        set_state(s, state);
        /* Check this separately, because at offset 0 check_offset() would miss a rejection. */
        if (!s->done && state->problem)
            return fail_with_problem(s, err);
        if (check_offset(s, off, err) != 0)
            return -1;
    } else if (recover_agent(s, off, err) != 0) {
        return -1;
    }
    if (s->done) {
        drop_pieces(s);
        return 0;
    }
    if (s->piece[s->first].zeros > 0 && !s->state->accepts_extents)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the agent was replaced by one that does not accept extents; send the "
                       "rest with PUT, from byte %" PRIu64,
                       s->agent_offset);
    resend_pieces(s, s->agent_offset);
    return 0;
}

/* Waits until at most `left` pieces are pending, and recovers from errors on the way. */
static int await_pieces(struct dc_gw_sender *s, unsigned left, struct dc_err *err)
{
    bool trouble;

    do {
        Decant__V1alpha1__UploadState *heard;

        trouble = await_piece_responses(s, left, &heard);
        if (heard)
            set_state(s, heard);
        if (trouble && handle_unaccepted_piece(s, err) != 0) {
            drop_pieces(s);
            return -1;
        }
    } while (trouble);
    return 0;
}

static int send_full_piece(struct dc_gw_sender *s, unsigned left, struct dc_err *err)
{
    add_pieces(s);
    int rc = await_pieces(s, left, err);
    struct dc_gw_piece *p = &s->piece[s->filling];
    p->zeros = p->len = p->n_extents = 0;
    return rc;
}

char *dc_gw_sender_get_buffer(struct dc_gw_sender *s, size_t *ret)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    if (p->len == 0)
        renew_piece(p);
    *ret = DC_GW_CHUNK - p->len;
    return get_piece_data(p) + p->len;
}

int dc_gw_sender_commit_buffer(struct dc_gw_sender *s, size_t len, bool soon,
                               struct dc_err *err)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    p->len += len;
    if (p->n_extents > 0)
        p->extents[p->n_extents - 1] += len;
    s->client_offset += len;
    return p->len < DC_GW_CHUNK && !soon ? 0 : send_full_piece(s, DC_GW_PIECES - 1, err);
}

static void append_extent(struct dc_gw_piece *p, uint64_t data_len)
{
    p->extents[p->n_extents++] = 0;
    p->extents[p->n_extents++] = data_len;
}

int dc_gw_sender_add_zeros(struct dc_gw_sender *s, uint64_t len, bool soon, struct dc_err *err)
{
    if (s->piece[s->filling].n_extents == DC_LEN(s->piece->extents) &&
        send_full_piece(s, DC_GW_PIECES - 1, err) != 0)
        return -1;
    struct dc_gw_piece *p = &s->piece[s->filling];

    if (p->len == 0)
        renew_piece(p);
    if (p->n_extents == 0)
        append_extent(p, p->len);
    if (p->extents[p->n_extents - 1] > 0)
        append_extent(p, 0);
    p->extents[p->n_extents - 2] += len;
    p->zeros += len;
    s->client_offset += len;
    return soon ? send_full_piece(s, DC_GW_PIECES - 1, err) : 0;
}

/* Allows a margin, because an image can be slightly larger than its content. */
bool dc_gw_sender_is_too_large(const struct dc_gw_sender *s, uint64_t total)
{
    uint64_t capacity = s->locator.location.capacity;

    return capacity > 0 && total > capacity + capacity / 1024 + DC_MIB;
}

int dc_gw_sender_flush(struct dc_gw_sender *s, struct dc_err *err)
{
    const struct dc_gw_piece *p = &s->piece[s->filling];

    return p->len > 0 || p->zeros > 0 ? send_full_piece(s, 0, err) : await_pieces(s, 0, err);
}

/* --- Beginning and ending an upload --- */

/*
 * Retries while the upload is busy. `begin` and `discard` are also retried if the agent is
 * lost, as happens when a worker pod ends its fill to start over.
 */
static int call_with_retries(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
                             struct dc_err *err)
{
    uint64_t now = dc_clock_ns(), busy = now + BUSY_NS, gone = now + AGENT_RESTART_NS;
    bool again = req->begin || req->discard;

    while (call_agent(s, req, err) != 0) {
        bool lost = again && is_transient_error(err);

        if ((!lost && err->kind != DC_BUSY) || dc_clock_ns() >= (lost ? gone : busy))
            return -1;
        dc_err_clear(err);
        if (lost && find_agent(s, AGENT_RESTART_NS, err) != 0)
            return -1;
        dc_gw_locator_pause(&s->locator);
    }
    return 0;
}

int dc_gw_sender_begin(struct dc_gw_sender *s, bool over, uint64_t at, uint64_t total,
                       struct dc_err *err)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;

    s->total = total;
    req.begin = over;
    req.offset = over ? 0 : at;
    if (call_with_retries(s, &req, err) != 0)
        return -1;
    s->client_offset = at;
    if (s->done)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "another upload has populated PVC %s in the meantime; a PVC accepts "
                       "only one upload",
                       s->state->claim);
    if (s->agent_offset != at)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "byte %" PRIu64 " was sent, but byte %" PRIu64 " is expected next", at,
                       s->agent_offset);
    return 0;
}

int dc_gw_sender_end(struct dc_gw_sender *s, bool wait, struct dc_err *err)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;

    if (dc_gw_sender_flush(s, err) != 0)
        return -1;
    req.last = true;
    do {
        req.offset = s->client_offset;
        int rc = call_agent(s, &req, err);
        if (rc != 0 ? recover_agent(s, s->client_offset, err) != 0
                    : check_offset(s, s->client_offset, err) != 0)
            return -1;
        if (!s->done && s->state->problem)
            return fail_with_problem(s, err);
    } while (wait && !s->done);
    return 0;
}

int dc_gw_sender_discard(struct dc_gw_sender *s, struct dc_err *err)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;

    req.discard = true;
    return call_with_retries(s, &req, err);
}

static void leave_upload(struct dc_gw_sender *s)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    struct dc_err ignored = {0}; /* The agent releases the upload after a few seconds anyway. */

    req.leave = true;
    (void)call_agent(s, &req, &ignored);
}

void dc_gw_sender_close(struct dc_gw_sender *s)
{
    drop_pieces(s);
    if (s->agent && !s->done)
        leave_upload(s);
    dc_gw_agent_unref(s->locator.wanted.agents, s->agent);
    if (s->state)
        decant__v1alpha1__upload_state__free_unpacked(s->state, NULL);
    free_pieces(s);
    dc_monitor_done(&s->monitor);
}
