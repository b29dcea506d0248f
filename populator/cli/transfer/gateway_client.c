// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/gateway_client.c - queries the status of an upload from decant-gateway, and
 * sends the remaining data.
 */
#include "cli/transfer/upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "decant/cleanup.h"

#define RESPONSE_MAX (64u * 1024)
/* Timeout of a status request. The gateway may need several seconds to find the agent. */
#define STATUS_TIMEOUT_MS 30000u
/*
 * Abort a PUT after this long without traffic. Either the connection is lost or the last bytes
 * are being written; the next status request shows which.
 */
#define STALL_S 60
/* The interval at which a PUT without progress calls `cli_put.stalled`. */
#define STALL_CHECK_MS 2000

struct exchange {
    struct cli_gateway *gateway;
    const struct cli_put *put;
    struct cli_extent_reader *extents; /* NULL for a plain body. */
    uint64_t at;
    uint64_t quiet_since_ms; /* When data was last sent, or a stall was last reported. */
    struct dc_buf body;
    bool finished;
    struct cli_gateway_reply *reply;
    struct dc_err local_error; /* An error from reading the local file. */
};

void cli_gateway_reply_parse(const char *body, size_t len, struct cli_gateway_reply *ret)
{
    dc_autojson json_t *j = NULL;
    struct dc_err ignored = {0}; /* A body that is not JSON is probably a proxy's error page. */

    if (dc_json_parse(body, len, &j, &ignored) != 0) {
        (void)snprintf(ret->message, sizeof ret->message, "%.*s", (int)DC_MIN(len, (size_t)300),
                       body);
        return;
    }
    (void)snprintf(ret->reason, sizeof ret->reason, "%s", dc_json_text_or_empty(j, "reason"));
    (void)snprintf(ret->message, sizeof ret->message, "%s",
                   dc_json_text_or_empty(j, "message"));
    ret->filled = dc_json_bool(j, "filled");
    ret->ready = dc_json_bool(j, "ready");
    ret->busy = dc_json_bool(j, "busy");
    ret->accepts_extents = dc_json_bool(j, "extents");
    int64_t offset = dc_json_int(j, "offset"), length = dc_json_int(j, "length");
    ret->offset = offset > 0 ? (uint64_t)offset : 0;
    ret->length = length > 0 ? (uint64_t)length : 0;
}

bool cli_gateway_refuses_extents(const struct cli_gateway_reply *reply)
{
    /* An older gateway takes a PATCH for tus. A proxy may forbid PATCH or chunked bodies. */
    if (!reply->reason[0])
        return (reply->status >= 400 && reply->status < 500) || reply->status == 501;
    return reply->status == 405 || reply->status == 412 ||
           strcmp(reply->reason, DC_EXTENTS_REFUSED) == 0;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct exchange *v = arg;

    return dc_buf_add(&v->body, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static ssize_t on_send(void *arg, void *to, size_t cap)
{
    struct exchange *v = arg;
    uint64_t left = v->put->image->size - v->at;
    ssize_t n = v->extents ? cli_extent_reader_read(v->extents, to, cap, &v->local_error)
                           : cli_upload_file_read(v->put->image, v->at, to,
                                                  (size_t)DC_MIN(left, cap), &v->local_error);

    if (n > 0)
        v->at = v->extents ? cli_extent_reader_get_offset(v->extents) : v->at + (uint64_t)n;
    v->quiet_since_ms = dc_clock_ms();
    v->put->sent(v->put->arg, v->at);
    return n;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct exchange *v = arg;

    v->finished = true;
    v->reply->status = err->kind == DC_OK ? status : 0;
    v->reply->err = *err;
    if (v->reply->status > 0)
        cli_gateway_reply_parse(v->body.data ? v->body.data : "", v->body.len, v->reply);
}

static void report_stall(struct exchange *v, struct dc_err *err)
{
    if (!v->put || !v->put->stalled || v->finished ||
        dc_clock_ms() - v->quiet_since_ms < STALL_CHECK_MS)
        return;
    v->put->stalled(v->put->arg, err);
    v->quiet_since_ms = dc_clock_ms();
}

static int run_request(struct exchange *v, const struct dc_http_spec *spec, struct dc_err *err)
{
    const struct dc_http_events events = {
        .body = on_body, .send = on_send, .done = on_done, .arg = v};
    struct dc_http_req *req;
    struct cli_session *s = v->gateway->session;

    *v->reply = (struct cli_gateway_reply){0};
    v->body = DC_BUF(RESPONSE_MAX);
    if (dc_http_start(v->gateway->http, spec, &events, &req, err) != 0)
        return -1;
    v->quiet_since_ms = dc_clock_ms();
    while (!v->finished && !s->interrupted && err->kind == DC_OK)
        if (dc_loop_step(s->loop, STALL_CHECK_MS, err) == 0)
            report_stall(v, err);
    if (!v->finished)
        dc_http_cancel(req);
    dc_buf_free(&v->body);
    if (err->kind == DC_OK && s->interrupted)
        (void)dc_fail(err, DC_CANCELLED, 0, "interrupted");
    else if (err->kind == DC_OK)
        *err = v->local_error;
    return err->kind == DC_OK ? 0 : -1;
}

static const char *const accept_json[] = {"Accept: application/json", NULL};

static struct dc_http_spec make_http_spec(const struct cli_gateway *d)
{
    return (struct dc_http_spec){.url = d->url,
                                 .headers = accept_json,
                                 .bearer = d->token,
                                 .ca_file = d->ca_pem ? NULL : d->ca_file,
                                 .ca_pem = d->ca_pem,
                                 .insecure = d->insecure,
                                 .connect_to = d->connect_to,
                                 .use_proxy_env = !d->connect_to,
                                 .large_body = true};
}

int cli_gateway_get_status(struct cli_gateway *d, struct cli_gateway_reply *ret,
                           struct dc_err *err)
{
    struct exchange v = {.gateway = d, .reply = ret};
    struct dc_http_spec spec = make_http_spec(d);

    spec.total_timeout_ms = STATUS_TIMEOUT_MS;
    return run_request(&v, &spec, err);
}

int cli_gateway_discard(struct cli_gateway *d, struct cli_gateway_reply *ret,
                        struct dc_err *err)
{
    struct exchange v = {.gateway = d, .reply = ret};
    struct dc_http_spec spec = make_http_spec(d);

    spec.method = "DELETE";
    spec.stall_timeout_s = STALL_S;
    return run_request(&v, &spec, err);
}

int cli_gateway_put(struct cli_gateway *d, const struct cli_put *put,
                    struct cli_gateway_reply *ret, struct dc_err *err)
{
    dc_autofree struct cli_extent_reader *extents =
        put->as_extents ? cli_extent_reader_new(put->image, put->from) : NULL;
    struct exchange v = {
        .gateway = d, .put = put, .extents = extents, .at = put->from, .reply = ret};
    struct dc_http_spec spec = make_http_spec(d);
    uint64_t size = put->image->size;
    char range[96];
    const char *headers[] = {accept_json[0],
                             extents ? "Content-Type: " DC_EXTENTS_TYPE
                                     : "Content-Type: application/octet-stream",
                             extents || put->from > 0 ? range : NULL, NULL};

    (void)snprintf(range, sizeof range, "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64,
                   put->from, size - 1, size);
    spec.method = extents ? "PATCH" : "PUT";
    spec.headers = headers;
    spec.send_bytes = extents ? UINT64_MAX : size - put->from;
    spec.stall_timeout_s = STALL_S;
    return run_request(&v, &spec, err);
}
