// SPDX-License-Identifier: Apache-2.0
/* gateway/agent_upload.c - see agent_upload.h. */
#include "gateway/agent_upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "base/clock.h"
#include "gateway/send_window.h"
#include "rpc/fill_error.h"

#define RETRY_NS   (200 * DC_NS_PER_MS)
#define PATIENT_NS (30 * DC_NS_PER_S) /* an agent is started again within that          */
#define FIND_NS    (8 * DC_NS_PER_S)
#define BUSY_NS    (7 * DC_NS_PER_S) /* longer than an agent holds a place for one who is gone */

#define VOLUME_NS (300 * DC_NS_PER_S)

bool dc_gw_lacks_volume(const Decant__V1alpha1__UploadState *state, uint64_t now_ns,
                        uint64_t *since_ns)
{
    if (state->volume != DECANT__V1ALPHA1__VOLUME_USE__WANTED)
        *since_ns = 0;
    else if (*since_ns == 0)
        *since_ns = now_ns;
    return *since_ns > 0 && now_ns - *since_ns >= VOLUME_NS;
}

static void sleep_before_retry(void)
{
    const struct timespec ts = {.tv_nsec = RETRY_NS};

    (void)nanosleep(&ts, NULL);
}

static void state_set(struct dc_gw_sender *s, Decant__V1alpha1__UploadState *state)
{
    if (s->state)
        decant__v1alpha1__upload_state__free_unpacked(s->state, NULL);
    s->state = state;
    s->wanted = state->offset;
    s->done = state->done;
}

/* --- Finding --- */

static bool may_pass(const struct dc_err *err)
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
        if (!may_pass(err) || dc_clock_ns() >= until)
            return -1;
        dc_err_clear(err);
        sleep_before_retry();
    }
    dc_gw_agent_unref(s->locator.wanted.agents, s->agent);
    s->agent = agent;
    state_set(s, state);
    return 0;
}

int dc_gw_sender_open(struct dc_gw_sender *s, const struct dc_gw_wanted *wanted,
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
        return dc_fail(err, DC_INTERNAL, 0, "no random bytes");
    for (size_t i = 0; i < sizeof id; i++)
        (void)snprintf(s->id + 2 * i, 3, "%02x", id[i]);
    return find_agent(s, FIND_NS, err);
}

/* --- One call --- */

static int call_agent(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
                      struct dc_err *err)
{
    Decant__V1alpha1__UploadState *state;

    if (dc_gw_call(s, req, &state, err) != 0)
        return -1;
    state_set(s, state);
    return 0;
}

static int fail_with_problem(struct dc_gw_sender *s, struct dc_err *err)
{
    s->useless = true;
    dc_fill_error_read(s->state->problem, err);
    return -1;
}

/* What the state says of bytes that were sent. */
static int check_offset(struct dc_gw_sender *s, uint64_t sent_from, struct dc_err *err)
{
    if (s->done || s->wanted >= sent_from)
        return 0;
    if (s->state->problem)
        return fail_with_problem(s, err);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the upload was interrupted: byte %" PRIu64
                   " is wanted next; send the rest from there",
                   s->wanted);
}

/*
 * An agent that is gone is looked for again, and asked what it wants then. One that is there may wait for
 * the volume to be made or attached.
 */
static int recover_agent(struct dc_gw_sender *s, uint64_t sent_from, struct dc_err *err)
{
    if (!may_pass(err))
        return -1;
    dc_err_clear(err);
    sleep_before_retry();
    if (find_agent(s, PATIENT_NS, err) != 0)
        return -1;
    if (dc_gw_lacks_volume(s->state, dc_clock_ns(), &s->lacks_ns))
        return dc_fail(
            err, DC_UNAVAILABLE, 0,
            "claim %s has no volume for the upload yet, and kubectl describe pvc says "
            "why; send again when it has one",
            s->state->claim);
    return check_offset(s, sent_from, err);
}

/* --- Bytes --- */

/* The first of the ring was not simply taken: is the rest to be sent, and from where? */
static int sort_out(struct dc_gw_sender *s, struct dc_err *err)
{
    uint64_t off = s->piece[s->first].off;
    Decant__V1alpha1__UploadState *state;

    if (dc_gw_pieces_take(s, &state, err) == 0) {
        state_set(s, state);
        /* Also of the first byte: the next upload begins there. */
        if (!s->done && state->problem)
            return fail_with_problem(s, err);
        if (check_offset(s, off, err) != 0)
            return -1;
    } else if (recover_agent(s, off, err) != 0) {
        return -1;
    }
    if (s->done)
        dc_gw_pieces_drop(s);
    else
        dc_gw_pieces_again(s, s->wanted);
    return 0;
}

/* Until at most so many are left of what was filled. */
static int await_pieces(struct dc_gw_sender *s, unsigned left, struct dc_err *err)
{
    bool trouble;

    do {
        Decant__V1alpha1__UploadState *heard;

        trouble = dc_gw_pieces_await(s, left, &heard);
        if (heard)
            state_set(s, heard);
        if (trouble && sort_out(s, err) != 0) {
            dc_gw_pieces_drop(s);
            return -1;
        }
    } while (trouble);
    return 0;
}

static int send_filled(struct dc_gw_sender *s, unsigned left, struct dc_err *err)
{
    dc_gw_pieces_add(s);
    int rc = await_pieces(s, left, err);
    s->piece[s->filling].len = 0;
    return rc;
}

char *dc_gw_sender_room(struct dc_gw_sender *s, size_t *ret)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    *ret = DC_GW_CHUNK - p->len;
    return p->len > 0 || dc_gw_piece_renew(p) ? dc_gw_piece_data(p) + p->len : NULL;
}

int dc_gw_sender_filled(struct dc_gw_sender *s, size_t len, bool soon, struct dc_err *err)
{
    struct dc_gw_piece *p = &s->piece[s->filling];

    p->len += len;
    s->at += len;
    return p->len < DC_GW_CHUNK && !soon ? 0 : send_filled(s, DC_GW_PIECES - 1, err);
}

int dc_gw_sender_flush(struct dc_gw_sender *s, struct dc_err *err)
{
    return s->piece[s->filling].len > 0 ? send_filled(s, 0, err) : await_pieces(s, 0, err);
}

/* --- From beginning to end --- */

/*
 * To begin and to discard can be asked again: of an agent that is gone, and of a worker pod, whose fill
 * ends before it begins over.
 */
static int call_patiently(struct dc_gw_sender *s, Decant__V1alpha1__PutUploadRequest *req,
                          struct dc_err *err)
{
    uint64_t now = dc_clock_ns(), busy = now + BUSY_NS, gone = now + PATIENT_NS;
    bool again = req->begin || req->discard;

    while (call_agent(s, req, err) != 0) {
        bool lost = again && may_pass(err);

        if ((!lost && err->kind != DC_BUSY) || dc_clock_ns() >= (lost ? gone : busy))
            return -1;
        dc_err_clear(err);
        if (lost && find_agent(s, PATIENT_NS, err) != 0)
            return -1;
        sleep_before_retry();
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
    if (call_patiently(s, &req, err) != 0)
        return -1;
    s->at = at;
    if (s->done)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "somebody else has filled claim %s meanwhile; a claim takes one upload",
                       s->state->claim);
    if (s->wanted != at)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "byte %" PRIu64 " was sent, and byte %" PRIu64 " is wanted", at,
                       s->wanted);
    return 0;
}

int dc_gw_sender_end(struct dc_gw_sender *s, bool wait, struct dc_err *err)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;

    if (dc_gw_sender_flush(s, err) != 0)
        return -1;
    req.last = true;
    do {
        req.offset = s->at;
        int rc = call_agent(s, &req, err);
        if (rc != 0 ? recover_agent(s, s->at, err) != 0 : check_offset(s, s->at, err) != 0)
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
    return call_patiently(s, &req, err);
}

static void leave_upload(struct dc_gw_sender *s)
{
    Decant__V1alpha1__PutUploadRequest req = DECANT__V1ALPHA1__PUT_UPLOAD_REQUEST__INIT;
    struct dc_err ignored = {0}; /* it is free in a few seconds anyway */

    req.leave = true;
    (void)call_agent(s, &req, &ignored);
}

void dc_gw_sender_close(struct dc_gw_sender *s)
{
    dc_gw_pieces_drop(s);
    if (s->agent && !s->done)
        leave_upload(s);
    dc_gw_agent_unref(s->locator.wanted.agents, s->agent);
    if (s->state)
        decant__v1alpha1__upload_state__free_unpacked(s->state, NULL);
    dc_gw_pieces_free(s);
    dc_monitor_done(&s->monitor);
}
