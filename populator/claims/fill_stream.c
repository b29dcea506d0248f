// SPDX-License-Identifier: Apache-2.0
/* claims/fill_stream.c - see fill_stream.h. */
#include "claims/fill_stream.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "claims/control.h"
#include "claims/fill_status.h"

/* An older agent is asked so often, and has so long to answer. */
#define POLL_MS  500u
#define REPLY_MS 10000u
/* How long a call stays that tells of nobody's fill. */
#define IDLE_MS 30000u

struct dc_fill_stream {
    struct dc_control *control;
    char address[64], worker[DC_UID_SIZE]; /* worker "": an agent */
    int port;
    struct dc_agent_call *call; /* NULL: none just now             */
    bool polls;                 /* the agent is of an older version */
    bool listed;                /* ... and has answered             */
    struct dc_loop_timer timer; /* to ask again, or to end          */
    struct dc_entry *first;     /* whose fills it tells of          */
    struct dc_fill_stream *next;
};

static void open_stream(struct dc_fill_stream *s);

static struct dc_agent_pod pod_of(const struct dc_fill_stream *s)
{
    return (struct dc_agent_pod){
        .address = s->address, .port = s->port, .hidden_uid = s->worker[0] ? s->worker : NULL};
}

static void stream_free(struct dc_fill_stream *s)
{
    struct dc_fill_stream **at = &s->control->fill_streams;

    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    if (s->call)
        (void)dc_agent_cancel(s->call);
    dc_loop_timer_disarm(s->control->loop, &s->timer);
    free(s);
}

void dc_fill_stream_leave(struct dc_entry *e)
{
    struct dc_fill_findings *f = &e->fill;
    struct dc_fill_stream *s = f->stream;

    if (!s)
        return;
    *(f->stream_prev ? &f->stream_prev->fill.stream_next : &s->first) = f->stream_next;
    if (f->stream_next)
        f->stream_next->fill.stream_prev = f->stream_prev;
    f->stream = NULL;
    f->stream_next = f->stream_prev = NULL;
    if (!s->first)
        dc_loop_timer_arm(s->control->loop, &s->timer, IDLE_MS);
}

/* --- What is told --- */

/* Its agent does not know it any more. */
static void forget_fill(struct dc_control *c, struct dc_entry *e)
{
    dc_fill_stream_leave(e);
    dc_fill_restarted(c, e);
}

static struct dc_entry *find_entry(const struct dc_fill_stream *s, const char *fill_id)
{
    const json_t *hidden = dc_kube_cache_by_uid(s->control->caches.claims, fill_id);
    const char *uid = hidden ? dc_json_label(hidden, DC_LABEL_CLAIM_UID) : NULL;
    struct dc_entry *e = uid ? dc_entry_find(&s->control->entries, uid) : NULL;

    /* Another agent may lend something to the same fill, and tells of that. */
    return e && e->fill.stream == s && strcmp(e->fill.hidden_uid, fill_id) == 0 ? e : NULL;
}

static void take_statuses(const struct dc_fill_stream *s,
                          Decant__V1alpha1__FillStatus *const *fills, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        struct dc_entry *e = find_entry(s, fills[i]->fill_id);

        /* A list may be older than the answer to StartFill. */
        if (!e || (s->polls && !e->fill.unheard))
            continue;
        e->fill.unheard = false;
        dc_fill_on_status(s->control, e, fills[i]);
        if (e->fill.state != DC_FILL_RUNNING && !e->run) /* else it may be starting */
            dc_fill_stream_leave(e);
    }
}

/*
 * All has been told: what the agent has not named is unknown to it. But a fill that is not yet known to run
 * here is being started, and the agent may have told of the others before it heard of that one.
 */
static void check_unheard(const struct dc_fill_stream *s)
{
    for (struct dc_entry *e = s->first, *next; e; e = next) {
        next = e->fill.stream_next;
        if (e->fill.unheard && e->fill.state == DC_FILL_RUNNING)
            forget_fill(s->control, e);
    }
}

static void on_update(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillsUpdate *u = (const Decant__V1alpha1__FillsUpdate *)msg;
    const struct dc_fill_stream *s = arg;

    take_statuses(s, u->fills, u->n_fills);
    for (size_t i = 0; i < u->n_gone; i++) {
        struct dc_entry *e = find_entry(s, u->gone[i]->fill_id);

        if (e && u->gone[i]->generation >= e->fill.generation)
            forget_fill(s->control, e);
    }
    if (u->complete)
        check_unheard(s);
}

static void on_list(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__ListFillsResponse *r =
        (const Decant__V1alpha1__ListFillsResponse *)msg;
    struct dc_fill_stream *s = arg;

    s->listed = true;
    take_statuses(s, r->fills, r->n_fills);
    check_unheard(s);
}

/* --- The call --- */

static void trouble_all(struct dc_fill_stream *s, const struct dc_err *err)
{
    static const struct dc_err ended = {.kind = DC_UNAVAILABLE, .msg = "the stream has ended"};

    while (s->first) {
        struct dc_entry *e = s->first;

        dc_fill_stream_leave(e);
        if (e->fill.state != DC_FILL_RUNNING)
            continue;
        dc_fill_trouble(e, err->kind == DC_OK ? &ended : err);
        dc_control_enqueue(s->control, e);
    }
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_fill_stream *s = arg;

    s->call = NULL;
    if (!s->polls && err->kind == DC_UNSUPPORTED) {
        s->polls = true;
        open_stream(s);
        return;
    }
    if (s->polls && s->listed) {
        dc_loop_timer_arm(s->control->loop, &s->timer, POLL_MS);
        return;
    }
    trouble_all(s, err);
    stream_free(s); /* the next fill finds out anew what the agent can do */
}

static int start_call(struct dc_fill_stream *s, struct dc_err *err)
{
    Decant__V1alpha1__WatchFillsRequest all = DECANT__V1ALPHA1__WATCH_FILLS_REQUEST__INIT;
    Decant__V1alpha1__ListFillsRequest list = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    const struct dc_agent_events events = {.message = s->polls ? on_list : on_update,
                                           .done = on_done,
                                           .arg = s,
                                           .stream = !s->polls};
    const struct dc_agent_pod pod = pod_of(s);

    s->listed = false;
    for (struct dc_entry *e = s->first; e; e = e->fill.stream_next)
        e->fill.unheard = true;
    return s->polls ? dc_agents_call(s->control->agents, &pod, "ListFills", &list.base,
                                     REPLY_MS, &events, &s->call, err)
                    : dc_agents_call(s->control->agents, &pod, "WatchFills", &all.base, 0,
                                     &events, &s->call, err);
}

static void open_stream(struct dc_fill_stream *s)
{
    struct dc_err err = {0};

    if (start_call(s, &err) == 0)
        return;
    err.kind = DC_UNAVAILABLE; /* to be tried again, whatever it was */
    trouble_all(s, &err);
    stream_free(s);
}

static void on_time(struct dc_loop_timer *t)
{
    struct dc_fill_stream *s = dc_container_of(t, struct dc_fill_stream, timer);

    if (!s->first)
        stream_free(s);
    else if (!s->call)
        open_stream(s);
}

/* --- Outside --- */

static bool is_of(const struct dc_fill_stream *s, const struct dc_agent_pod *pod)
{
    return s->port == pod->port && strcmp(s->address, pod->address) == 0 &&
           strcmp(s->worker, pod->hidden_uid ? pod->hidden_uid : "") == 0;
}

static struct dc_fill_stream *stream_new(struct dc_control *c, const struct dc_agent_pod *pod)
{
    struct dc_fill_stream *s = calloc(1, sizeof *s);

    if (!s)
        return NULL;
    s->control = c;
    s->port = pod->port;
    s->timer.fire = on_time;
    (void)snprintf(s->address, sizeof s->address, "%s", pod->address);
    (void)snprintf(s->worker, sizeof s->worker, "%s", pod->hidden_uid ? pod->hidden_uid : "");
    s->next = c->fill_streams;
    c->fill_streams = s;
    return s;
}

static void add_entry(struct dc_fill_stream *s, struct dc_entry *e)
{
    struct dc_fill_findings *f = &e->fill;

    f->stream = s;
    f->unheard = false;
    f->stream_prev = NULL;
    f->stream_next = s->first;
    if (f->stream_next)
        f->stream_next->fill.stream_prev = e;
    s->first = e;
}

bool dc_fill_stream_join(struct dc_control *c, struct dc_entry *e,
                         const struct dc_agent_pod *pod, struct dc_err *err)
{
    struct dc_fill_stream *s = c->fill_streams;

    while (s && !is_of(s, pod))
        s = s->next;
    if (!s)
        s = stream_new(c, pod);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "watch of an agent's fills") == 0;
    bool first = !s->first;
    add_entry(s, e);
    if (s->call) {
        if (!s->polls)
            dc_loop_timer_disarm(c->loop, &s->timer);
        return true;
    }
    if (s->polls && !first) /* its time comes */
        return true;
    if (start_call(s, err) == 0)
        return true;
    dc_fill_stream_leave(e);
    stream_free(s);
    return false;
}

void dc_fill_streams_free(struct dc_control *c)
{
    while (c->fill_streams)
        stream_free(c->fill_streams);
}

void dc_fill_begin(struct dc_entry *e, const char *hidden_uid, int64_t generation)
{
    struct dc_fill_findings *f = &e->fill;

    if (strcmp(f->hidden_uid, hidden_uid) == 0 && f->generation == generation)
        return;
    dc_fill_stream_leave(e);
    dc_fill_renew(f, hidden_uid, generation);
    f->begun_ms = dc_clock_ms();
}

bool dc_fill_watch(struct dc_control *c, struct dc_entry *e, const struct dc_agent_pod *pod,
                   struct dc_err *err)
{
    if (e->fill.stream || dc_fill_stream_join(c, e, pod, err))
        return true;
    err->kind = DC_UNAVAILABLE; /* to be tried again, whatever it was */
    return false;
}

void dc_fill_started(struct dc_entry *e, const struct dc_err *err)
{
    static const struct dc_err ended = {.kind = DC_UNAVAILABLE, .msg = "the stream has ended"};
    struct dc_fill_findings *f = &e->fill;

    if (err->kind != DC_OK)
        dc_fill_trouble(e, err);
    else if (f->state == DC_FILL_RUNNING && !f->stream)
        dc_fill_trouble(e, &ended);
    if (f->state != DC_FILL_RUNNING)
        dc_fill_stream_leave(e);
}
