// SPDX-License-Identifier: Apache-2.0
/* gateway/request.c - reads request headers and bodies, and sends responses. */
#include "gateway/request.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "decant/log.h"

#define REPLY_MAX (16u * 1024)
#define JSON_TYPE "application/json"
/* Limits for draining an unwanted body, which lets the client read the response. */
#define DRAIN_BYTES (64u << 20)
#define DRAIN_NS    (2 * DC_NS_PER_S)

bool dc_gw_is_name(const char *s, size_t len)
{
    return len >= 1 && len <= 253 && strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789.-") >= len;
}

const char *dc_gw_header(const struct dc_gw_request *r, const char *name)
{
    return mg_get_header(r->conn, name);
}

bool dc_gw_parse_number_header(const struct dc_gw_request *r, const char *name, uint64_t *ret,
                               bool *ret_wrong)
{
    const char *text = dc_gw_header(r, name);

    *ret_wrong = text && (!dc_parse_u64(text, ret) || *ret > INT64_MAX);
    return text && !*ret_wrong;
}

/* --- Bodies --- */

bool dc_gw_has_extents(const struct dc_gw_request *r)
{
    return dc_is_extents_type(dc_gw_header(r, "Content-Type"));
}

static bool expects_continue(const struct dc_gw_request *r)
{
    const char *expect = dc_gw_header(r, "Expect");

    return expect && strcasecmp(expect, "100-continue") == 0 && !r->continued;
}

void dc_gw_send_continue(struct dc_gw_request *r)
{
    if (expects_continue(r))
        (void)mg_printf(r->conn, "HTTP/1.1 100 Continue\r\n\r\n");
    r->continued = true;
}

int dc_gw_read_body(struct dc_gw_request *r, void *to, size_t cap)
{
    if (r->body_over)
        return 0;
    dc_gw_send_continue(r);
    int n = mg_read(r->conn, to, cap);
    if (n > 0) {
        r->body_read += (uint64_t)n;
        return n;
    }
    r->body_over = true;
    bool whole = r->info->content_length < 0
                     ? n == 0
                     : r->body_read == (uint64_t)r->info->content_length;
    return whole ? 0 : -1;
}

int dc_gw_open_upload(const struct dc_gw_request *r, struct dc_gw_sender *s, struct dc_err *err)
{
    const struct dc_gw_upload_ref wanted = {.agents = r->gw->agents,
                                            .objects = r->gw->objects,
                                            .upload = r->upload,
                                            .fill_id = r->fill_id,
                                            .location = r->location};

    return dc_gw_sender_open(s, &wanted, err);
}

/* --- Responses --- */

static const char *get_status_text(int status)
{
    return mg_get_response_code_text(NULL, status);
}

/*
 * Like CDI's upload proxy, the virtctl paths allow any origin by default. That is safe because
 * browsers never add the token automatically.
 */
static const char *get_allowed_origin(const struct dc_gw_request *r)
{
    const char *given = r->gw->allow_origin;

    return !given && r->protocol == DC_GW_VIRTCTL ? "*" : given;
}

static void add_cors(const struct dc_gw_request *r, struct dc_buf *b)
{
    const char *origin = get_allowed_origin(r);

    if (!origin)
        return;
    dc_buf_addf(b, "Access-Control-Allow-Origin: %s\r\n", origin);
    dc_buf_adds(b, "Access-Control-Expose-Headers: Location, Tus-Resumable, Tus-Version, "
                   "Tus-Extension, Tus-Max-Size, Tus-Checksum-Algorithm, Upload-Offset, "
                   "Upload-Length\r\n");
}

static void write_head(struct dc_gw_request *r, int status, const char *headers,
                       const char *type, size_t len, struct dc_buf *b)
{
    dc_buf_addf(b, "HTTP/1.1 %d %s\r\n", status, get_status_text(status));
    if (type)
        dc_buf_addf(b, "Content-Type: %s\r\n", type);
    if (status != 204)
        dc_buf_addf(b, "Content-Length: %zu\r\n", len);
    dc_buf_adds(b, "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
                   "Connection: close\r\n");
    if (r->protocol == DC_GW_TUS)
        dc_buf_adds(b, "Tus-Resumable: 1.0.0\r\n");
    add_cors(r, b);
    if (headers)
        dc_buf_adds(b, headers);
    dc_buf_adds(b, "\r\n");
}

/* Closing a socket with unread data resets it, and the client could lose the response. */
static void drain_body(struct dc_gw_request *r)
{
    uint64_t until = dc_clock_ns() + DRAIN_NS;
    char waste[16 * 1024];
    size_t left = DRAIN_BYTES;

    while (left > 0 && dc_clock_ns() < until) {
        int n = dc_gw_read_body(r, waste, DC_MIN(sizeof waste, left));

        if (n <= 0)
            return;
        left -= (size_t)n;
    }
}

static void send_all(struct dc_gw_request *r, const struct dc_buf *b, int status)
{
    r->replied = true;
    r->status = status;
    if (!b->failed)
        (void)mg_write(r->conn, b->data, b->len);
    if ((status >= 400 || r->protocol == DC_GW_TUS) && !r->body_over && !expects_continue(r))
        drain_body(r);
    mg_disable_connection_keep_alive(r->conn);
}

void dc_gw_reply_empty(struct dc_gw_request *r, int status, const char *headers)
{
    dc_autobuf struct dc_buf b = DC_BUF(REPLY_MAX);

    write_head(r, status, headers, NULL, 0, &b);
    send_all(r, &b, status);
}

static void send_text(struct dc_gw_request *r, int status, const char *headers,
                      const char *type, const char *body)
{
    dc_autobuf struct dc_buf b = DC_BUF(REPLY_MAX);

    write_head(r, status, headers, type, body ? strlen(body) : 0, &b);
    if (strcmp(r->method, "HEAD") != 0 && body)
        dc_buf_adds(&b, body);
    send_all(r, &b, status);
}

void dc_gw_reply_json(struct dc_gw_request *r, int status, const char *headers, const json_t *j)
{
    dc_autofree char *text = dc_json_text(j);

    send_text(r, text ? status : 500, headers, JSON_TYPE, text);
}

void dc_gw_reply_document(struct dc_gw_request *r, const char *type, const char *text)
{
    dc_autobuf struct dc_buf b = DC_BUF(REPLY_MAX);

    write_head(r, 200, NULL, type, strlen(text), &b);
    send_all(r, &b, 200);
    if (strcmp(r->method, "HEAD") != 0)
        (void)mg_write(r->conn, text, strlen(text));
}

static bool wants_json(const struct dc_gw_request *r)
{
    const char *accept = dc_gw_header(r, "Accept");

    return accept && strstr(accept, "application/json");
}

void dc_gw_reply(struct dc_gw_request *r, int status, const char *reason, const char *headers,
                 const char *fmt, ...)
{
    dc_autofree char *body = NULL;
    bool json = wants_json(r);
    char text[1024];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (status >= 500)
        (void)snprintf(r->error, sizeof r->error, "%.511s", text);
    if (json) {
        dc_autojson json_t *j = json_pack("{sb si ss ss}", "ok", status < 400, "status", status,
                                          "reason", reason, "message", text);
        body = j ? dc_json_text(j) : NULL;
    } else {
        body = dc_xasprintf("%s\n", text);
    }
    send_text(r, status, headers, json ? JSON_TYPE : "text/plain; charset=utf-8", body);
}

/* Maps an error to an HTTP status. `useless` means that the uploaded content was rejected. */
static int get_http_status(const struct dc_err *err, bool useless)
{
    switch ((int)err->kind) {
    case DC_NO_SPACE:
        return 413;
    case DC_CORRUPT:
    case DC_UNSUPPORTED:
        return 422;
    case DC_BAD_INPUT:
        return useless ? 422 : 400;
    case DC_NOT_FOUND:
        return 404;
    case DC_BUSY:
    case DC_PRECONDITION:
    case DC_CHANGED:
        return 409;
    case DC_DENIED:
        return 403;
    case DC_NO_MEMORY:
    case DC_EXHAUSTED:
    case DC_UNAVAILABLE:
    case DC_TIMEOUT:
    case DC_CANCELLED:
        return 503;
    default:
        return 500;
    }
}

void dc_gw_reply_error(struct dc_gw_request *r, const struct dc_gw_sender *s,
                       const struct dc_err *err)
{
    bool useless = s && s->content_rejected;
    bool moved = s && s->locator.moved;
    int status = moved ? 401 : get_http_status(err, useless);
    char headers[200] = "";
    int n = 0;

    if (s && s->state)
        n = snprintf(headers, sizeof headers, "Upload-Offset: %" PRIu64 "\r\n",
                     s->agent_offset);
    if (moved) /* Tell the client to retry with a new token. See RFC 6750 section 3.1. */
        (void)snprintf(
            headers + n, sizeof headers - (size_t)n,
            "WWW-Authenticate: Bearer realm=\"decant\", error=\"invalid_token\"\r\n");
    else if (status == 503)
        (void)snprintf(headers + n, sizeof headers - (size_t)n, "Retry-After: 2\r\n");
    dc_gw_reply(r, status, dc_err_reason(err->kind), headers, "%s%s", err->msg,
                useless ? "; the volume is waiting for another upload" : "");
}
