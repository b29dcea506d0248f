// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/virtctl.c - the upload paths used by `virtctl image-upload` and other CDI clients.
 *
 * They send the whole image in one POST, and identify the upload only by the token. The Upload
 * object, not the path, determines the content type. A concurrent upload gets 503, as these
 * clients expect.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "gateway/metrics.h"
#include "gateway/request.h"

/* --- Streaming the "file" part of multipart/form-data (RFC 7578, RFC 2046) --- */

struct form {
    struct dc_gw_request *r;
    struct dc_gw_sender *s;
    struct dc_err err;
    bool found;
};

static int on_field(const char *key, const char *filename, char *path, size_t size, void *arg)
{
    struct form *f = arg;

    (void)filename, (void)path, (void)size;
    if (strcmp(key, "file") != 0 || f->found)
        return MG_FORM_FIELD_STORAGE_SKIP;
    f->found = true;
    return MG_FORM_FIELD_STORAGE_GET;
}

static int on_value(const char *key, const char *value, size_t len, void *arg)
{
    struct form *f = arg;

    (void)key;
    f->r->body_read += len;
    dc_gw_metrics_bytes(f->r->gw->metrics, len);
    for (size_t done = 0; done < len;) {
        size_t cap;
        char *to = dc_gw_sender_get_buffer(f->s, &cap);
        size_t n = DC_MIN(cap, len - done);

        memcpy(to, value + done, n);
        if (dc_gw_sender_commit_buffer(f->s, n, false, &f->err) != 0)
            return MG_FORM_FIELD_HANDLE_ABORT;
        done += n;
    }
    return MG_FORM_FIELD_HANDLE_GET;
}

/*
 * Forwards the form's "file" part. Fails with DC_BAD_INPUT if the form is invalid or lacks that
 * part.
 */
static int forward_form_file(struct dc_gw_request *r, struct dc_gw_sender *s,
                             struct dc_err *err)
{
    struct form f = {.r = r, .s = s};
    struct mg_form_data_handler handler = {
        .field_found = on_field, .field_get = on_value, .user_data = &f};

    dc_gw_send_continue(r);
    int n = mg_handle_form_request(r->conn, &handler);

    r->body_over = true;
    if (f.err.kind != DC_OK) {
        *err = f.err;
        return -1;
    }
    if (n < 0 || !f.found)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "expected multipart/form-data with a part named \"file\"");
    return dc_gw_sender_flush(s, err);
}

/* --- Request handlers --- */

static void refuse_upload(struct dc_gw_request *r, const struct dc_gw_sender *s,
                          const struct dc_err *err)
{
    if (err->kind == DC_CANCELLED)
        return;
    if (err->kind == DC_BUSY || err->kind == DC_NOT_FOUND || err->kind == DC_NO_MEMORY)
        dc_gw_reply(r, 503, dc_err_reason(err->kind), "Retry-After: 2\r\n", "%s", err->msg);
    else if (s && s->content_rejected)
        dc_gw_reply(r, 400, dc_err_reason(err->kind), NULL, "Saving stream failed: %s",
                    err->msg);
    else
        dc_gw_reply_error(r, s, err);
}

static int receive_image(struct dc_gw_request *r, struct dc_gw_sender *s, bool async, bool form,
                         struct dc_err *err)
{
    long long length = r->info->content_length;
    uint64_t total = form || length < 0 ? 0 : (uint64_t)length;

    if (dc_gw_sender_begin(s, true, 0, total, err) != 0)
        return -1;
    if ((form ? forward_form_file(r, s, err) : dc_gw_forward_body(r, s, UINT64_MAX, err)) != 0)
        return -1;
    return dc_gw_sender_end(s, !async, err);
}

static void handle_upload(struct dc_gw_request *r, bool async, bool form)
{
    struct dc_gw_sender s;
    struct dc_err err = {0};

    if (dc_gw_open_upload(r, &s, &err) != 0)
        refuse_upload(r, &s, &err);
    else if (s.done)
        dc_gw_reply(r, 409, "Filled", NULL, "PVC %s is already populated", s.state->claim);
    else if (receive_image(r, &s, async, form, &err) != 0)
        refuse_upload(r, &s, &err);
    else
        dc_gw_reply(r, 200, async && !s.done ? "Taken" : "Filled", NULL, "%s",
                    async && !s.done ? "accepted; check the PVC for the result" : "filled");
    dc_gw_sender_close(&s);
}

void dc_gw_handle_virtctl(struct dc_gw_request *r, bool async, bool form)
{
    if (strcmp(r->method, "HEAD") == 0)
        dc_gw_reply_empty(r, 200, NULL);
    else if (strcmp(r->method, "POST") == 0 || strcmp(r->method, "PUT") == 0)
        handle_upload(r, async, form);
    else
        dc_gw_reply(r, 404, "NotFound", NULL, "%s is not supported; expected POST", r->method);
}
