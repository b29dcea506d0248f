// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_pool.c - assigns requests to curl's multi handles, and lets curl run.
 *
 * All requests of a pool normally share one multi handle. With receive threads, each running
 * request has its own, because a thread has to take over the whole handle. An idle handle keeps
 * its connections for the next request.
 */
#include "base/crypto/hash.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "net/http_internal.h"

/*
 * Size of a download's connection cache. curl's default is four per active request, so a
 * multi-file download would lose most of its connections whenever it waits for the disk.
 */
enum { SOURCE_CONNECTIONS = 128 };

/* --- Running curl --- */

/*
 * Completes finished transfers. Call this only from loop callbacks, so that an API call never
 * runs another request's done().
 */
static void complete_finished_transfers(struct dc_http *http)
{
    for (struct http_multi *m = http->multis; m; m = m->next) {
        const CURLMsg *msg;
        int left;

        while (!m->thread && (msg = curl_multi_info_read(m->handle, &left)) != NULL) {
            if (msg->msg != CURLMSG_DONE)
                continue;
            if (msg->data.result == CURLE_OPERATION_TIMEDOUT)
                http_multi_drop_silent_connections(m, msg->easy_handle);
            http_transfer_ended(msg->easy_handle, msg->data.result);
        }
    }
}

/* Ends a callback of the loop that has called http_enter(). */
static void finish_callback(struct dc_http *http)
{
    complete_finished_transfers(http);
    for (struct dc_http_req *req = http->first; req && http->threads; req = req->next) {
        if (!req->dead && !http->dying)
            http_threads_offer_request(http->threads, req);
    }
    http_leave(http);
}

static void on_multi_event(struct http_multi *m, curl_socket_t fd, int mask)
{
    int running;

    http_enter(m->http);
    if (fd != CURL_SOCKET_TIMEOUT)
        http_end_idling(m);
    (void)curl_multi_socket_action(m->handle, fd, mask, &running);
    if (fd == CURL_SOCKET_TIMEOUT)
        http_delay_idle_timer(m);
    finish_callback(m->http);
}

/* Resumes the requests that are ready again, and delivers what the threads have received. */
static void continue_requests(void *arg)
{
    struct dc_http *http = arg;

    http_enter(http);
    for (struct dc_http_req *req = http->first; req; req = req->next)
        http_continue_request(req);
    finish_callback(http);
}

static void on_resume_timer(struct dc_loop_timer *t)
{
    continue_requests(dc_container_of(t, struct dc_http, defer));
}

static void on_rate_timer(struct dc_loop_timer *t)
{
    struct dc_http *http = dc_container_of(t, struct dc_http, rate_timer);

    if (http_release_throttled(http))
        continue_requests(http);
}

/* --- Multi handles --- */

static unsigned get_connection_limit(const struct dc_http *http)
{
    return http->kept_connections > 0 ? http->kept_connections : SOURCE_CONNECTIONS;
}

void dc_http_keep_connections(struct dc_http *http, unsigned connections)
{
    http->kept_connections = connections;
    if (http->multis && !http->threads) /* A failure here only costs speed. */
        (void)curl_multi_setopt(http->multis->handle, CURLMOPT_MAXCONNECTS,
                                (long)get_connection_limit(http));
}

/*
 * Unlinks the handle that is most likely to have a connection to `origin`. Returns NULL if none
 * can take another request.
 */
static struct http_multi *take_multi(struct dc_http *http, uint64_t origin)
{
    struct http_multi **best = NULL;

    for (struct http_multi **link = &http->multis; *link; link = &(*link)->next) {
        const struct http_multi *m = *link;

        if ((!http->threads || m->n_requests == 0) && !m->is_broken &&
            (!best || (m->origin == origin && (*best)->origin != origin)))
            best = link;
    }
    struct http_multi *m = best ? *best : NULL;
    if (m)
        *best = m->next;
    return m;
}

static int assign_multi(struct dc_http_req *req, struct dc_err *err)
{
    struct dc_http *http = req->http;
    const uint64_t origin = dc_hash_text(req->url.origin);
    struct http_multi *m = take_multi(http, origin);

    if (!m)
        m = http_multi_new(http->loop, on_multi_event);
    if (!m)
        return dc_fail(err, DC_NO_MEMORY, 0, "http client");
    m->http = http;
    m->origin = origin;
    m->n_requests++;
    m->next = http->multis;
    http->multis = req->multi = m;
    if (http->http2)
        http_separate_streams(m);
    if (http->threads)
        http_threads_prepare_request(http->threads, req->easy);
    if (req->original_url)
        dc_http_keep_connections(http, http->kept_connections);
    return 0;
}

int http_add_request(struct dc_http_req *req, struct dc_err *err)
{
    if (!req->multi && assign_multi(req, err) != 0)
        return -1;
    const CURLMcode rc = curl_multi_add_handle(req->multi->handle, req->easy);
    if (rc != CURLM_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "%s: %s", req->url.name, curl_multi_strerror(rc));
    req->added = true;
    http_end_idling(req->multi);
    return 0;
}

/* Frees broken handles, and the least recently used idle ones above the connection limit. */
static void free_unwanted_multis(struct dc_http *http)
{
    unsigned kept = 0;

    for (const struct http_multi *m = http->multis; m; m = m->next)
        kept += m->n_requests > 0;
    for (struct http_multi **link = &http->multis, *m; (m = *link);) {
        if (m->n_requests == 0 &&
            (http->dying || m->is_broken || ++kept > get_connection_limit(http))) {
            *link = m->next;
            http_multi_free(m);
        } else {
            link = &m->next;
        }
    }
}

/* --- Deferred work --- */

static bool has_broken_multi(const struct dc_http_req *req)
{
    return !req->dead && req->multi && !req->multi->thread && req->multi->is_broken;
}

/*
 * Adds new requests to a multi handle, and frees finished or cancelled ones. A failed request's
 * callback may start others, which are appended after it.
 */
static void sweep_requests(struct dc_http *http)
{
    for (struct dc_http_req *req = http->first, *next; req; req = next) {
        struct dc_err err = {0};

        if (!http->dying && has_broken_multi(req))
            (void)dc_fail(&err, DC_NO_MEMORY, 0, "no resources to watch a connection");
        else if (!http->dying && !req->dead && !req->added)
            (void)http_add_request(req, &err);
        if (err.kind != DC_OK)
            http_end_request(req, &err);
        next = req->next;
        if (req->dead || http->dying) {
            *(req->prev ? &req->prev->next : &http->first) = req->next;
            *(req->next ? &req->next->prev : &http->last) = req->prev;
            http_free_request(req);
        }
    }
}

static void http_destroy(struct dc_http *http)
{
    sweep_requests(http);
    free_unwanted_multis(http);
    http_threads_free(http->threads);
    dc_loop_timer_disarm(http->loop, &http->defer);
    dc_loop_timer_disarm(http->loop, &http->rate_timer);
    if (http->curl_initialized)
        curl_global_cleanup();
    dc_addresses_free(http->addresses);
    dc_proxies_done(&http->proxies);
    free(http->proxy_ca);
    free(http->redirect_origin);
    free(http->redirect_header);
    http_trust_done(http);
    dc_http_forget_redirect(http);
    if (http->attached)
        http->free_attached(http->attached);
    free(http);
}

void http_enter(struct dc_http *http)
{
    http->busy++;
}

void http_leave(struct dc_http *http)
{
    if (http->busy == 1) {
        sweep_requests(http);
        free_unwanted_multis(http);
    }
    http->busy--;
    if (http->busy == 0 && http->dying)
        http_destroy(http);
}

/* --- The pool --- */

int dc_http_new(struct dc_loop *loop, struct dc_http **ret, struct dc_err *err)
{
    struct dc_http *http = calloc(1, sizeof *http);

    if (!http)
        return dc_fail(err, DC_NO_MEMORY, 0, "http client");
    *http = (struct dc_http){
        .loop = loop, .defer.fire = on_resume_timer, .rate_timer.fire = on_rate_timer};
    /* curl reference-counts this call, which is thread-safe since 7.84. */
    http->curl_initialized = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    if (!http->curl_initialized) {
        http_destroy(http);
        return dc_fail(err, DC_NO_MEMORY, 0, "http client");
    }
    *ret = http;
    return 0;
}

void dc_http_allow_threads(struct dc_http *http, unsigned threads,
                           struct dc_memory_account *account)
{
    if (threads > 0 && !http->used && !http->threads)
        http->threads = http_threads_new(http->loop, (struct dc_waker){continue_requests, http},
                                         threads, account);
}

void dc_http_free(struct dc_http *http)
{
    if (!http)
        return;
    http_enter(http);
    http->dying = true;
    for (struct dc_http_req *req = http->first; req; req = req->next) {
        if (req->multi && req->multi->thread)
            http_abandon_request(req);
    }
    http_leave(http);
}
