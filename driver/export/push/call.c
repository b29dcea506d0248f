// SPDX-License-Identifier: Apache-2.0
/* push/call.c - see call.h. */
#include "push/call.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "base/backoff.h"
#include "base/num.h"

/* The longest answer is the list of 1000 parts. */
#define TEXT_MAX DC_MIB
enum {
    MAX_RETRY_AFTER_S = 60,
    STALL_S = 120, /* a store may think about what it has got */
};
static const struct dc_backoff backoff = {.base_ms = 250, .cap_ms = 10000};

static void ask(struct dc_call *c);

static void finish(struct dc_call *c, const struct dc_err *err)
{
    c->err = *err;
    c->over = true;
    c->server->waits[0] = '\0';
}

static void again_fire(struct dc_loop_timer *t)
{
    ask(dc_container_of(t, struct dc_call, again));
}

static uint64_t pause_ms(const struct dc_call *c, unsigned tries)
{
    uint32_t random = UINT32_MAX / 2;

    (void)!getrandom(&random, sizeof random, GRND_NONBLOCK);
    return DC_MAX(dc_backoff_ms(&backoff, tries, random),
                  DC_MIN(c->retry_after_s, (uint32_t)MAX_RETRY_AFTER_S) * 1000ull);
}

static void fail_or_retry(struct dc_call *c, const struct dc_err *err)
{
    bool passes = (err->kind == DC_REMOTE || err->kind == DC_TIMEOUT) &&
                  err->sys != DC_HTTP_LASTING && c->retry_after_s <= MAX_RETRY_AFTER_S;

    if (!passes || c->once || c->tries >= c->server->max_tries) {
        finish(c, err);
        return;
    }
    uint64_t ms = pause_ms(c, c->tries);
    if (ms >= 1000)
        (void)snprintf(c->server->waits, sizeof c->server->waits, "%.199s", err->msg);
    c->tries++;
    dc_loop_timer_arm(c->server->loop, &c->again, ms);
}

static void copy_field(char *to, size_t cap, const char *value)
{
    (void)snprintf(to, cap, "%s", value ? value : "");
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct dc_call *c = arg;

    c->status = head->status;
    c->retry_after_s = head->retry_after_s;
    copy_field(c->etag, sizeof c->etag, head->etag);
    copy_field(c->location, sizeof c->location, head->location);
    copy_field(c->region, sizeof c->region, head->bucket_region);
    copy_field(c->authenticate, sizeof c->authenticate, head->authenticate);
    copy_field(c->range, sizeof c->range, head->range);
    copy_field(c->sha256, sizeof c->sha256, head->sha256);
    copy_field(c->modified, sizeof c->modified, head->last_modified);
    copy_field(c->image_digest, sizeof c->image_digest, head->image_digest);
    c->length = head->content_length;
    return true;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_call *c = arg;
    bool wants_more =
        c->take && c->status < 300 ? c->take(c, data, len) : dc_buf_add(&c->text, data, len);

    return wants_more ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static ssize_t on_send(void *arg, void *to, size_t cap)
{
    struct dc_call *c = arg;
    size_t len = DC_MIN(cap, c->len - c->sent);

    memcpy(to, (const char *)c->body + c->sent, len);
    c->sent += len;
    return (ssize_t)len;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_call *c = arg;
    struct dc_err why = *err;

    c->req = NULL;
    c->status = status;
    /* A server that refuses need not take the body: what it says counts, not that the connection is gone. */
    if (status >= 300) {
        dc_err_clear(&why);
        if (c->server->refused(c, &why)) {
            ask(c);
            return;
        }
    }
    if (why.kind == DC_OK && c->text.failed)
        (void)dc_fail(&why, DC_UNSUPPORTED, 0, "the server's answer is longer than 1 MiB");
    if (why.kind == DC_OK && c->server->check)
        (void)c->server->check(c, &why);
    if (why.kind == DC_OK)
        finish(c, &why);
    else
        fail_or_retry(c, &why);
}

static void ask(struct dc_call *c)
{
    const struct dc_call_server *s = c->server;
    const struct dc_http_events ev = {
        .head = on_head, .body = on_body, .send = on_send, .done = on_done, .arg = c};
    struct dc_http_spec spec = {.method = c->method,
                                .send_bytes = c->len,
                                .ca_pem = s->ca_pem,
                                .insecure = s->insecure,
                                .stall_timeout_s = STALL_S,
                                .use_proxy_env = true,
                                .large_body = c->len > 0 || c->take};
    struct dc_err err = {0};

    c->sent = 0;
    c->status = 0;
    c->retry_after_s = 0;
    dc_buf_reset(&c->text);
    if (s->address(c, &spec, &err) != 0 ||
        dc_http_start(s->http, &spec, &ev, &c->req, &err) != 0)
        finish(c, &err);
}

void dc_call_start(struct dc_call *c)
{
    c->text.max = TEXT_MAX;
    c->again.fire = again_fire;
    c->over = false;
    c->tries = 0;
    dc_err_clear(&c->err);
    ask(c);
}

int dc_call_server_step(struct dc_call_server *s, struct dc_err *err)
{
    if (dc_loop_step(s->loop, -1, err) != 0)
        return -1;
    return s->stopped(s->arg) ? dc_fail(err, DC_CANCELLED, 0, "interrupted") : 0;
}

static void end_pause(struct dc_loop_timer *t)
{
    dc_container_of(t, struct dc_call, again)->over = true;
}

int dc_call_pause(struct dc_call *c, unsigned tries, struct dc_err *err)
{
    c->over = false;
    c->again.fire = end_pause;
    dc_loop_timer_arm(c->server->loop, &c->again, pause_ms(c, tries));
    while (!c->over) {
        if (dc_call_server_step(c->server, err) != 0)
            return -1;
    }
    return 0;
}

int dc_call_run(struct dc_call *c, struct dc_err *err)
{
    dc_call_start(c);
    while (!c->over) {
        if (dc_call_server_step(c->server, err) != 0)
            return -1;
    }
    *err = c->err;
    return err->kind == DC_OK ? 0 : -1;
}

void dc_call_end(struct dc_call *c)
{
    if (c->req)
        dc_http_cancel(c->req);
    if (c->server)
        dc_loop_timer_disarm(c->server->loop, &c->again);
    dc_buf_free(&c->text);
    *c = (struct dc_call){0};
}
