// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_transfer.c - the life cycle of a request.
 *
 *   start -> added to curl -> header lines -> head() -> body()... -> done() -> freed
 *              ^                   |
 *              +---- redirect -----+  (its body is discarded)
 *
 * A request ends early if the receiver stops it (done() gets DC_OK), curl fails, it stalls, a
 * redirect is refused, or dc_http_cancel() is called (no done()).
 */
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "net/http_internal.h"
#include "net/receive_thread.h"

/*
 * The next functions cache a redirect's target, so that later requests go there directly.
 *
 * A redirector may choose a different mirror for each request. Mirrors can differ in content
 * and ETags, so a download sticks to the one that responded. If the redirect dropped the
 * credentials, requests to the cached target omit them too.
 */

void dc_http_forget_redirect(struct dc_http *http)
{
    free(http->mirror.from);
    curl_slist_free_all(http->mirror.cookies);
    dc_url_done(&http->mirror.to);
    http->mirror = (struct http_mirror){0};
}

/* If allocation fails, the next request simply uses the original URL. */
void http_cache_redirect(struct dc_http_req *req)
{
    int status = req->head.parsed.status;
    struct http_mirror m = {.foreign = req->cross_origin};
    struct dc_err ignored = {0};

    if (!req->original_url || req->redirects == 0 || (status != 200 && status != 206))
        return;
    m.from = strdup(req->original_url);
    if (!m.from || dc_url_parse(req->url.text, &m.to, &ignored) != 0) {
        free(m.from);
        return;
    }
    (void)curl_easy_getinfo(req->easy, CURLINFO_COOKIELIST, &m.cookies);
    dc_http_forget_redirect(req->http);
    req->http->mirror = m;
}

int http_use_cached_redirect(struct dc_http_req *req, struct dc_err *err)
{
    const struct http_mirror *m = &req->http->mirror;
    struct dc_url to = {0};

    req->original_url = strdup(req->url.text);
    if (!req->original_url)
        return dc_fail(err, DC_NO_MEMORY, 0, "http request");
    if (!m->from || strcmp(m->from, req->original_url) != 0)
        return 0;
    if (dc_url_parse(m->to.text, &to, err) != 0)
        return -1;
    dc_url_done(&req->url);
    req->url = to;
    req->mirrored = true;
    for (const struct curl_slist *cookie = m->cookies; cookie; cookie = cookie->next)
        (void)curl_easy_setopt(req->easy, CURLOPT_COOKIELIST, cookie->data);
    req->cross_origin = m->foreign;
    if (m->foreign)
        http_forget_secrets(req);
    return http_setup_url(req, err);
}

/* --- A request --- */

/* Above this size, closing the connection is cheaper than draining a redirect's body. */
enum { MAX_REDIRECT_BODY = 64 * 1024 };

void http_abandon_request(struct dc_http_req *req)
{
    req->dead = true;
    if (req->multi && req->multi->thread)
        receive_thread_stop(req->multi->thread);
}

void http_free_request(struct dc_http_req *req)
{
    dc_loop_timer_disarm(req->http->loop, &req->stall);
    http_abandon_request(req);
    if (req->multi && req->added)
        curl_multi_remove_handle(req->multi->handle, req->easy);
    if (req->multi)
        req->multi->n_requests--;
    if (req->easy)
        curl_easy_cleanup(req->easy);
    curl_slist_free_all(req->all_headers);
    curl_slist_free_all(req->plain_headers);
    curl_slist_free_all(req->url_headers);
    dc_s3_signer_done(&req->signer);
    curl_slist_free_all(req->connect_to);
    dc_url_done(&req->url);
    http_head_done(&req->head);
    free(req->original_url);
    free(req);
}

void http_end_request(struct dc_http_req *req, const struct dc_err *err)
{
    if (req->dead)
        return;
    http_abandon_request(req);
    req->ev.done(req->ev.arg, req->head.parsed.status, err);
}

/* --- Redirects --- */

static bool is_redirect(const struct dc_http_req *req)
{
    int status = req->head.parsed.status;

    if (!req->follows_redirects || req->head.location_state == HTTP_LOCATION_NONE)
        return false;
    return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

/*
 * Points the request, which is not in the multi handle, at the redirect target. http_leave()
 * adds it again.
 */
static int follow_redirect(struct dc_http_req *req, struct dc_err *err)
{
    struct dc_url next = {0};

    if (req->redirects >= req->max_redirects) {
        (void)dc_fail(err, DC_REMOTE, 0,
                      "%s still redirects after %u redirects; use the final url", req->url.name,
                      req->redirects);
        err->sys = DC_HTTP_PERSISTENT_ERROR;
        return -1;
    }
    if (req->head.location_state == HTTP_LOCATION_TOO_LONG)
        return dc_fail(err, DC_REMOTE, 0, "%s redirects to a url of more than %u bytes",
                       req->url.name, HTTP_LOCATION_MAX);
    if (dc_url_follow(&req->url, req->head.location, &next, err) != 0)
        return -1;
    if (req->url.https && !next.https) {
        (void)dc_fail(
            err, DC_DENIED, 0,
            "%s redirects from https to http (%s), which others on the network can read "
            "and change; use an https url",
            req->url.name, next.name);
        dc_url_done(&next);
        return -1;
    }
    if (!dc_url_same_origin(&req->url, &next)) {
        http_forget_secrets(req);
        req->cross_origin = true;
    }
    dc_url_done(&req->url);
    req->url = next;
    req->redirects++;
    req->dropped = 0;
    req->detail[0] = '\0';
    dc_err_clear(&req->refusal);
    req->tried = false;
    http_head_done(&req->head);
    return http_setup_url(req, err);
}

/* --- curl callbacks --- */

static size_t on_header(char *line, size_t size, size_t n, void *arg)
{
    struct dc_http_req *req = arg;

    if (req->multi->thread) /* Only trailers follow, which have no meaning here. */
        return size * n;
    const bool was_complete = req->head.complete;
    /*
     * Only the end of the headers counts as progress. Otherwise a server could trickle header
     * lines forever.
     */
    if (size * n <= strlen("\r\n"))
        req->slow_checks = 0;
    if (req->dead || req->stopped)
        return 0;
    http_head_parse_line(&req->head, line, size * n);
    if (req->head.location_state == HTTP_LOCATION_NO_MEMORY || http_proxy_denies_access(req))
        return 0;
    if (was_complete || !req->head.complete)
        return size * n;
    if (is_redirect(req) && req->refuses_redirect && req->signer.access_key &&
        req->refuses_redirect(&req->head.parsed, req->signer.region))
        req->follows_redirects = false;
    if (is_redirect(req))
        return size * n;

    http_record_tls_connection(req);
    http_cache_redirect(req);
    req->http->has_reached_nginx |= req->head.parsed.is_from_nginx;
    if (req->large && !req->http2)
        req->http->answering_origin = dc_hash_text(req->url.origin);
    req->head.parsed.redirected = req->redirects > 0 || req->mirrored;
    req->head.parsed.cross_origin = req->cross_origin;
    req->head.parsed.used_cached_redirect = req->mirrored;
    req->head.parsed.url = req->url.text;
    if (req->ev.head && !req->ev.head(req->ev.arg, &req->head.parsed)) {
        req->stopped = true;
        return 0;
    }
    return size * n;
}

/* Returns what curl's write callback would: `len`, CURL_WRITEFUNC_PAUSE, or 0 to stop. */
static size_t deliver_chunk(struct dc_http_req *req, const char *data, size_t len)
{
    if (req->dead || req->stopped)
        return 0;
    if (is_redirect(req)) {
        req->dropped += len;
        return req->dropped <= MAX_REDIRECT_BODY ? len : 0;
    }
    if (http_throttle_request(req))
        return CURL_WRITEFUNC_PAUSE;
    switch (req->ev.body ? req->ev.body(req->ev.arg, data, len) : DC_HTTP_TAKEN) {
    case DC_HTTP_TAKEN:
        req->received += len;
        req->http->received += len;
        http_end_idling(req->multi);
        dc_rate_spend(&req->http->rate, len);
        return len;
    case DC_HTTP_FULL:
        req->flow = HTTP_FULL;
        return CURL_WRITEFUNC_PAUSE;
    case DC_HTTP_STOP:
        req->stopped = true;
        return 0;
    }
    return 0;
}

static size_t on_body(char *data, size_t size, size_t n, void *arg)
{
    struct dc_http_req *req = arg;
    const size_t len = size * n;

    if (req->multi->thread)
        return receive_thread_put(req->multi->thread, data, len) ? len : 0;
    return deliver_chunk(req, data, len);
}

static size_t on_send(char *to, size_t size, size_t n, void *arg)
{
    struct dc_http_req *req = arg;

    if (req->dead || req->stopped)
        return CURL_READFUNC_ABORT;
    if (http_throttle_request(req))
        return CURL_READFUNC_PAUSE;
    ssize_t got = req->ev.send(req->ev.arg, to, http_limit_send_chunk(req->http, size * n));

    if (got < 0 || (got == 0 && !req->chunked))
        return CURL_READFUNC_ABORT;
    req->received += (size_t)got;
    dc_rate_spend(&req->http->rate, (size_t)got);
    http_end_idling(req->multi);
    return (size_t)got;
}

/*
 * Disables multiplexing so that pausing a stream stops its sender. On a shared connection, curl
 * keeps reading for the other streams and may buffer 32 MiB for each paused one.
 */
void http_separate_streams(struct http_multi *m)
{
    curl_multi_setopt(m->handle, CURLMOPT_PIPELINING, CURLPIPE_NOTHING);
}

/*
 * A server that only speaks HTTP/2 sends a TLS alert, disconnects, or answers with a binary
 * frame. The error code of a disconnection depends on its timing and on the version of curl.
 */
static bool may_have_rejected_http1(const struct dc_http_req *req, CURLcode rc)
{
    if (http_is_alpn_error(rc, req->detail))
        return true;
    if (req->head.parsed.status != 0 ||
        req->http->answering_origin == dc_hash_text(req->url.origin))
        return false;
    return rc == CURLE_GOT_NOTHING || rc == CURLE_RECV_ERROR || rc == CURLE_SEND_ERROR ||
           rc == CURLE_UNSUPPORTED_PROTOCOL || rc == CURLE_WEIRD_SERVER_REPLY;
}

/* Returns true if the request restarts with HTTP/2 enabled, because the server may need it. */
static bool offer_http2(struct dc_http_req *req, CURLcode rc)
{
    if (!req->large || req->http2 || !req->url.https || req->ev.send ||
        !may_have_rejected_http1(req, rc) ||
        curl_easy_setopt(req->easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_2TLS) !=
            CURLE_OK)
        return false;
    http_head_done(&req->head);
    req->http2 = true;
    req->http->http2 = true;
    http_separate_streams(req->multi);
    return true;
}

void http_install_callbacks(struct dc_http_req *req)
{
    curl_easy_setopt(req->easy, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(req->easy, CURLOPT_HEADERDATA, req);
    curl_easy_setopt(req->easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(req->easy, CURLOPT_WRITEDATA, req);
    curl_easy_setopt(req->easy, CURLOPT_READFUNCTION, on_send);
    curl_easy_setopt(req->easy, CURLOPT_READDATA, req);
}

void http_transfer_ended(CURL *easy, CURLcode rc)
{
    struct dc_http_req *req = NULL;
    struct dc_err err = {0};
    long asked = 0;

    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &req);
    /* The request size is 0 if curl never connected. */
    curl_easy_getinfo(easy, CURLINFO_REQUEST_SIZE, &asked);
    curl_multi_remove_handle(req->multi->handle, easy);
    req->added = false;
    if (req->dead)
        return;
    if (req->head.location_state == HTTP_LOCATION_NO_MEMORY) {
        http_head_done(&req->head);
        rc = CURLE_OUT_OF_MEMORY;
    }
    if (req->resolve_only) {
        if (http_proxy_finish_lookup(req, &err) != 0)
            http_end_request(req, &err);
        return; /* The outermost http_leave() restarts the request. */
    }
    if (http_service_lookup_failed(req, rc, asked > 0)) {
        req->detail[0] = '\0';
        if (http_setup_url(req, &err) != 0)
            http_end_request(req, &err);
        return;
    }
    if (req->head.complete && is_redirect(req) &&
        (rc == CURLE_OK || req->dropped > MAX_REDIRECT_BODY)) {
        if (follow_redirect(req, &err) != 0)
            http_end_request(req, &err);
        return;
    }
    /* curl reports success even if the headers were cut off. */
    if (rc == CURLE_OK && !req->head.complete)
        rc = CURLE_GOT_NOTHING;
    if (rc != CURLE_OK && offer_http2(req, rc))
        return; /* The outermost http_leave() restarts the request. */
    if (rc != CURLE_OK && !req->stopped && req->proxy)
        http_proxy_failed(req, rc, &err);
    if (rc != CURLE_OK && !req->stopped && err.kind == DC_OK && !http_limits_refused(req, &err))
        http_err_set(&err, rc, req->url.name, req->detail, asked > 0);
    if (rc == CURLE_OK && http_is_truncated(req))
        (void)dc_fail(&err, DC_REMOTE, 0,
                      "%s: the TLS connection was closed unexpectedly, and the response has no "
                      "Content-Length, so it may be incomplete",
                      req->url.name);
    http_end_request(req, &err);
}

/* --- Continuing a paused request, or one that a thread receives --- */

/* Delivers a thread's data in chunks like curl's own, until the request pauses or stops. */
static void continue_on_thread(struct dc_http_req *req)
{
    struct receive_thread *thread = req->multi->thread;
    bool has_ended = false;
    size_t left = receive_thread_count_bytes(thread, &has_ended);

    while (left > 0) {
        size_t len = DC_MIN(left, (size_t)CURL_MAX_WRITE_SIZE);
        const char *data = receive_thread_peek(thread, &len);
        const size_t taken = deliver_chunk(req, data, len);

        if (req->dead) /* A callback has cancelled the request, which stopped the thread. */
            return;
        if (taken == 0) {
            receive_thread_stop(thread);
            http_transfer_ended(req->easy, CURLE_WRITE_ERROR);
            return;
        }
        if (taken != len)
            break;
        receive_thread_consume(thread, len);
        left -= len;
    }
    if (has_ended && left == 0)
        receive_thread_stop(thread); /* curl has a message with the result of the transfer. */
    else
        receive_thread_supply(thread, &req->ev);
}

static void unpause_transfer(struct dc_http_req *req)
{
    http_end_idling(req->multi);
    (void)curl_easy_pause(req->easy, CURLPAUSE_CONT); /* a failure ends the transfer */
    /*
     * Delivering curl's buffered data may have paused the request again. curl 8.14 still reads
     * the socket once unless both directions are paused, so its buffer would grow with every
     * attempt.
     */
    if (req->flow != HTTP_FLOWS)
        (void)curl_easy_pause(req->easy, CURLPAUSE_ALL);
}

void http_continue_request(struct dc_http_req *req)
{
    const bool resumes = req->flow == HTTP_RESUMES;

    if (req->dead || !req->multi)
        return;
    if (resumes)
        req->flow = HTTP_FLOWS;
    if (req->multi->thread && req->flow == HTTP_FLOWS)
        continue_on_thread(req);
    else if (resumes)
        unpause_transfer(req);
}
