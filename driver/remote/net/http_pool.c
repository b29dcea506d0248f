// SPDX-License-Identifier: Apache-2.0
/* net/curl_loop.c - sockets and timers of a curl multi handle, driven by the loop. */

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/http_internal.h"

/* A socket that the loop watches for curl, until CURL_POLL_REMOVE. */
struct http_socket {
    struct dc_loop_fd w;
    struct http_socket *next;
    struct dc_http *http;
};

void http_enter(struct dc_http *http)
{
    http->busy++;
}

/*
 * Shuts down a socket whose peer has not responded for `dead_peer_s`. Ignores sockets without
 * that setting.
 */
static void shut_down_if_silent(int fd)
{
    struct tcp_info tcp;
    unsigned limit_ms;

    if (getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms,
                   &(socklen_t){sizeof limit_ms}) == 0 &&
        limit_ms > 0 &&
        getsockopt(fd, IPPROTO_TCP, TCP_INFO, &tcp, &(socklen_t){sizeof tcp}) == 0 &&
        tcp.tcpi_last_data_recv >= limit_ms &&
        tcp.tcpi_last_data_sent < tcp.tcpi_last_data_recv)
        (void)shutdown(fd, SHUT_RDWR);
}

/*
 * Closes dead connections after a timeout. A load balancer keeps acknowledging data for a
 * server that has died, and curl would reuse the HTTP/2 connection. All sockets are checked
 * because curl reports the request's socket only if no other request uses it.
 */
static void drop_silent_connections(const struct dc_http *http, CURL *timed_out)
{
    curl_socket_t idle = CURL_SOCKET_BAD;

    if (curl_easy_getinfo(timed_out, CURLINFO_ACTIVESOCKET, &idle) == CURLE_OK &&
        idle != CURL_SOCKET_BAD)
        shut_down_if_silent(idle);
    for (const struct http_socket *s = http->sockets; s; s = s->next)
        shut_down_if_silent(s->w.fd);
}

/*
 * Completes finished transfers. Call this only from loop callbacks, so that an API call never
 * runs another request's done().
 */
static void complete_finished_transfers(struct dc_http *http)
{
    CURLMsg *msg;
    int left;

    while ((msg = curl_multi_info_read(http->multi, &left)) != NULL) {
        if (msg->msg != CURLMSG_DONE)
            continue;
        if (msg->data.result == CURLE_OPERATION_TIMEDOUT)
            drop_silent_connections(http, msg->easy_handle);
        http_transfer_ended(msg->easy_handle, msg->data.result);
    }
}

static void http_destroy(struct dc_http *http)
{
    dc_loop_timer_disarm(http->loop, &http->timer);
    dc_loop_timer_disarm(http->loop, &http->defer);
    dc_loop_timer_disarm(http->loop, &http->rate_timer);
    if (http->multi)
        curl_multi_cleanup(http->multi);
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

/*
 * After a socket callback fails, curl refuses all further work on the multi handle. Fail the
 * active requests and create a new handle for later ones.
 */
static void replace_broken_multi(struct dc_http *http)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_NO_MEMORY, 0, "no resources to watch a connection");
    http_fail_all(http, &err);
    http_sweep(http); /* Removes the failed requests, and adds none while `broken` is set. */
    curl_multi_cleanup(http->multi);
    http->multi = NULL;
    http->broken = false;
    dc_loop_timer_disarm(http->loop, &http->timer);
    /* If this fails, http_sweep() fails the remaining requests. */
    if (http->first)
        (void)http_ensure_multi(http, &err);
    http_sweep(http);
}

void http_leave(struct dc_http *http)
{
    if (http->busy == 1) {
        http_sweep(http);
        if (http->broken)
            replace_broken_multi(http);
    }
    http->busy--;
    if (http->busy == 0 && http->dying)
        http_destroy(http);
}

static void socket_ready(struct dc_loop_fd *w, uint32_t events)
{
    struct http_socket *s = dc_container_of(w, struct http_socket, w);
    struct dc_http *http = s->http;
    int mask = 0, running;

    if (events & EPOLLIN)
        mask |= CURL_CSELECT_IN;
    if (events & EPOLLOUT)
        mask |= CURL_CSELECT_OUT;
    if (events & (EPOLLERR | EPOLLHUP))
        mask |= CURL_CSELECT_ERR;
    http_enter(http);
    http_end_idling(http);
    (void)curl_multi_socket_action(http->multi, w->fd, mask, &running); /* This may free s. */
    complete_finished_transfers(http);
    http_leave(http);
}

static uint32_t socket_events(int what)
{
    switch (what) {
    case CURL_POLL_IN:
        return EPOLLIN;
    case CURL_POLL_OUT:
        return EPOLLOUT;
    case CURL_POLL_INOUT:
        return EPOLLIN | EPOLLOUT;
    default:
        return 0;
    }
}

static int socket_watch(struct dc_http *http, curl_socket_t fd, int what, struct http_socket *s)
{
    struct dc_err err = {0};

    if (s)
        return dc_loop_fd_change(http->loop, &s->w, socket_events(what), &err);

    dc_autofree struct http_socket *made = calloc(1, sizeof *made);
    if (!made)
        return -1;
    *made = (struct http_socket){
        .w = {.ready = socket_ready, .fd = fd, .events = socket_events(what)}, .http = http};
    if (dc_loop_fd_add(http->loop, &made->w, &err) != 0)
        return -1;
    made->next = http->sockets;
    http->sockets = made;
    /* This can only fail for an unknown socket. */
    (void)curl_multi_assign(http->multi, fd, dc_steal(made));
    return 0;
}

static void socket_free(struct http_socket *s)
{
    struct http_socket **at = &s->http->sockets;

    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    dc_loop_fd_remove(s->http->loop, &s->w);
    free(s);
}

/* CURLMOPT_SOCKETFUNCTION: curl reports which events it needs on a socket. */
static int on_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *sock)
{
    struct dc_http *http = arg;
    struct http_socket *s = sock;

    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (s)
            socket_free(s);
        return 0;
    }
    if (socket_watch(http, fd, what, s) == 0)
        return 0;
    http->broken = true;
    return -1;
}

static int on_timer(CURLM *multi, long timeout_ms, void *arg)
{
    struct dc_http *http = arg;

    (void)multi;
    if (timeout_ms < 0)
        dc_loop_timer_disarm(http->loop, &http->timer);
    else
        dc_loop_timer_arm(http->loop, &http->timer, (uint64_t)timeout_ms);
    return 0;
}

static void timer_fire(struct dc_loop_timer *t)
{
    struct dc_http *http = dc_container_of(t, struct dc_http, timer);
    int running;

    http_enter(http);
    (void)curl_multi_socket_action(http->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    http_delay_idle_timer(http);
    complete_finished_transfers(http);
    http_leave(http);
}

static void on_resume_timer(struct dc_loop_timer *t)
{
    struct dc_http *http = dc_container_of(t, struct dc_http, defer);

    http_enter(http);
    http_resume_all(http);
    complete_finished_transfers(http);
    http_leave(http);
}

static void on_rate_timer(struct dc_loop_timer *t)
{
    struct dc_http *http = dc_container_of(t, struct dc_http, rate_timer);

    if (!http_release_throttled(http))
        return;
    http_enter(http);
    http_resume_all(http);
    complete_finished_transfers(http);
    http_leave(http);
}

int http_ensure_multi(struct dc_http *http, struct dc_err *err)
{
    if (http->multi)
        return 0;
    http->multi = curl_multi_init();
    if (!http->multi)
        return dc_fail(err, DC_NO_MEMORY, 0, "http client");
    curl_multi_setopt(http->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(http->multi, CURLMOPT_SOCKETDATA, http);
    curl_multi_setopt(http->multi, CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(http->multi, CURLMOPT_TIMERDATA, http);
    if (http->http2)
        http_separate_streams(http);
    return 0;
}

int dc_http_new(struct dc_loop *loop, struct dc_http **ret, struct dc_err *err)
{
    struct dc_http *http = calloc(1, sizeof *http);

    if (!http)
        return dc_fail(err, DC_NO_MEMORY, 0, "http client");
    *http = (struct dc_http){.loop = loop,
                             .timer.fire = timer_fire,
                             .defer.fire = on_resume_timer,
                             .rate_timer.fire = on_rate_timer};
    /* curl reference-counts this call, which is thread-safe since 7.84. */
    http->curl_initialized = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
    if (!http->curl_initialized || http_ensure_multi(http, err) != 0) {
        http_destroy(http);
        return err->kind != DC_OK ? -1 : dc_fail(err, DC_NO_MEMORY, 0, "http client");
    }
    *ret = http;
    return 0;
}

void dc_http_free(struct dc_http *http)
{
    if (!http)
        return;
    http_enter(http);
    http->dying = true;
    http_leave(http);
}
