// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_mirror.c - where redirects have led, so that the next request goes there at once.
 *
 * Redirectors choose another mirror for each request. Mirrors may differ in what they have and in how
 * they name a version, so a download stays with the one that has answered. What the redirects have
 * forgotten (credentials of another origin) is forgotten here too.
 */
#include <stdlib.h>
#include <string.h>

#include "net/request.h"

void dc_http_leave_mirror(struct dc_http *http)
{
    free(http->mirror.from);
    dc_url_done(&http->mirror.to);
    http->mirror = (struct http_mirror){0};
}

/* Without memory for it the next request asks the first url again. */
void http_mirror_keep(struct dc_http_req *req)
{
    int status = req->head.say.status;
    struct http_mirror m = {.foreign = req->foreign};
    struct dc_err ignored = {0};

    if (!req->first || req->redirects == 0 || (status != 200 && status != 206))
        return;
    m.from = strdup(req->first);
    if (!m.from || dc_url_parse(req->url.text, &m.to, &ignored) != 0) {
        free(m.from);
        return;
    }
    dc_http_leave_mirror(req->http);
    req->http->mirror = m;
}

int http_mirror_take(struct dc_http_req *req, struct dc_err *err)
{
    const struct http_mirror *m = &req->http->mirror;
    struct dc_url to = {0};

    req->first = strdup(req->url.text);
    if (!req->first)
        return dc_fail(err, DC_NO_MEMORY, 0, "http request");
    if (!m->from || strcmp(m->from, req->first) != 0)
        return 0;
    if (dc_url_parse(m->to.text, &to, err) != 0)
        return -1;
    dc_url_done(&req->url);
    req->url = to;
    req->mirrored = true;
    req->foreign = m->foreign;
    if (m->foreign)
        http_forget_secrets(req);
    return http_setup_url(req, err);
}
