// SPDX-License-Identifier: Apache-2.0
/* kube/get_text.c - one blocking GET request whose response is not parsed. */
#include "kube/get_text.h"

#include "kube/transport.h"

#define TIMEOUT_MS 15000

struct response {
    struct dc_http_req *request; /* NULL once the request has ended. */
    struct dc_buf *text;
    struct dc_err *err;
    int status;
};

static bool accept_head(void *arg, const struct dc_http_head *head)
{
    (void)arg, (void)head;
    return true;
}

static enum dc_http_take append_body(void *arg, const void *data, size_t len)
{
    const struct response *r = arg;

    return dc_buf_add(r->text, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void finish_response(void *arg, int status, const struct dc_err *err)
{
    struct response *r = arg;

    r->request = NULL;
    r->status = status;
    *r->err = *err;
}

int dc_kube_get_text(struct dc_kube *kube, const char *path, const bool *cancelled,
                     struct dc_buf *ret, struct dc_err *err)
{
    struct dc_kube_transport *t = dc_kube_transport_of(kube);
    struct response r = {.text = ret, .err = err};
    const struct dc_kube_send send = {.method = "GET",
                                      .path = path,
                                      .accept = DC_KUBE_ACCEPT_ANY,
                                      .total_timeout_ms = TIMEOUT_MS};
    const struct dc_http_events events = {
        .head = accept_head, .body = append_body, .done = finish_response, .arg = &r};

    if (dc_kube_transport_send(t, &send, &events, &r.request, err) != 0)
        return -1;
    while (r.request && !*cancelled && err->kind == DC_OK)
        (void)dc_loop_step(t->loop, -1, err);
    if (r.request)
        dc_http_cancel(r.request);
    if (err->kind != DC_OK)
        return -1;
    if (r.request)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    if (!dc_buf_adds(ret, ""))
        return dc_fail(err, DC_UNAVAILABLE, 0, "the response is too large");
    if (r.status != 200)
        return dc_fail(err, DC_UNAVAILABLE, 0, "the API server returned %d: %s", r.status,
                       ret->data ? ret->data : "");
    return 0;
}
