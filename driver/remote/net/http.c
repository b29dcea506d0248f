// SPDX-License-Identifier: Apache-2.0
/* net/http.c - the public functions to start, resume and cancel requests. */
#include "net/http.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/http_internal.h"

/* Checks per stall timeout, so a stall is detected within 1.25 times the timeout. */
enum { CHECKS_PER_STALL = 4 };

static void req_free_at(struct dc_http_req **req)
{
    if (*req)
        http_free_request(*req);
}

static void req_link(struct dc_http_req *req)
{
    struct dc_http *http = req->http;

    req->prev = http->last;
    *(http->last ? &http->last->next : &http->first) = req;
    http->last = req;
}

static void on_stall_timer(struct dc_loop_timer *t)
{
    struct dc_http_req *req = dc_container_of(t, struct dc_http_req, stall);
    struct dc_http *http = req->http;

    if (req->flow != HTTP_FLOWS || req->received - req->received_before >= req->progress_bytes)
        req->slow_checks = 0;
    else
        req->slow_checks++;
    req->received_before = req->received;
    if (req->slow_checks < CHECKS_PER_STALL) {
        dc_loop_timer_arm(http->loop, t, req->stall_timeout_s * 1000u / CHECKS_PER_STALL);
        return;
    }
    struct dc_err err = {0};
    (void)dc_fail(&err, DC_TIMEOUT, 0, "%s: %s for %u s; check the server and the network",
                  req->url.name,
                  req->head.parsed.status > 0 && !req->head.complete
                      ? "the response headers have been incomplete"
                      : "no data was received",
                  req->stall_timeout_s);
    http_enter(http);
    http_end_request(req, &err);
    http_leave(http);
}

static int req_make(struct dc_http *http, const struct dc_http_spec *spec,
                    const struct dc_http_events *events, struct dc_http_req **ret,
                    struct dc_err *err)
{
    DC_AUTO(req_free_at) struct dc_http_req *req = calloc(1, sizeof *req);

    if (!req)
        return dc_fail(err, DC_NO_MEMORY, 0, "http request");
    req->http = http;
    req->ev = *events;
    req->stall = (struct dc_loop_timer){.fire = on_stall_timer};
    req->stall_timeout_s = spec->stall_timeout_s;
    req->chunked = spec->send_bytes == UINT64_MAX;
    req->progress_bytes =
        spec->allows_trickle ? 1 : DC_MAX(spec->stall_timeout_s / CHECKS_PER_STALL, 1u);
    req->max_redirects = spec->max_redirects;
    req->refuses_redirect = spec->refuses_redirect;
    req->large = spec->large_body;
    req->http2 = http->http2;
    req->only_head = spec->method && strcmp(spec->method, "HEAD") == 0;
    req->follows_redirects =
        spec->max_redirects > 0 &&
        (!spec->method || !strcmp(spec->method, "GET") || !strcmp(spec->method, "HEAD"));
    if (dc_url_parse(spec->url, &req->url, err) != 0)
        return -1;
    req->easy = curl_easy_init();
    if (!req->easy)
        return dc_fail(err, DC_NO_MEMORY, 0, "http request");
    if (http_setup(req, spec, err) != 0 ||
        (spec->keep_mirror && http_use_cached_redirect(req, err) != 0))
        return -1;
    http_install_callbacks(req);
    *ret = dc_steal(req);
    return 0;
}

int dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                  const struct dc_http_events *events, struct dc_http_req **ret,
                  struct dc_err *err)
{
    struct dc_http_req *req = NULL;

    assert(events->done && !http->dying && (spec->send_bytes == 0 || events->send));
    http->used = true;
    if (req_make(http, spec, events, &req, err) != 0)
        return -1;
    if (http->busy == 0 && http_add_request(req, err) != 0) {
        http_free_request(req);
        return -1;
    }
    req_link(req);
    if (req->stall_timeout_s > 0)
        dc_loop_timer_arm(http->loop, &req->stall,
                          req->stall_timeout_s * 1000u / CHECKS_PER_STALL);
    *ret = req;
    return 0;
}

void dc_http_attach(struct dc_http *http, void *what, void (*free_it)(void *what))
{
    assert(!http->attached);
    http->attached = what;
    http->free_attached = free_it;
}

void *dc_http_attached(const struct dc_http *http)
{
    return http->attached;
}

bool dc_http_has_reached_nginx(const struct dc_http *http)
{
    return http->has_reached_nginx;
}

void dc_http_resume(struct dc_http_req *req)
{
    if (req->flow != HTTP_FULL)
        return;
    req->flow = HTTP_RESUMES;
    dc_loop_timer_arm(req->http->loop, &req->http->defer, 0);
}

void dc_http_set_events(struct dc_http_req *req, const struct dc_http_events *events)
{
    req->ev = *events;
}

void dc_http_cancel(struct dc_http_req *req)
{
    struct dc_http *http = req->http;

    http_enter(http);
    http_abandon_request(req);
    http_leave(http);
}
