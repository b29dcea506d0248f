// SPDX-License-Identifier: Apache-2.0
/* net/curl_multi.c - the sockets and the timer of a curl multi handle. */
#include "net/curl_multi.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* A socket that curl wants to have watched, until CURL_POLL_REMOVE. */
struct http_socket {
    struct dc_loop_fd w;
    struct http_socket *next;
    struct http_multi *multi;
};

/* --- Sockets --- */

static void socket_ready(struct dc_loop_fd *w, uint32_t events)
{
    struct http_multi *m = dc_container_of(w, struct http_socket, w)->multi;
    int mask = 0;

    if (events & EPOLLIN)
        mask |= CURL_CSELECT_IN;
    if (events & EPOLLOUT)
        mask |= CURL_CSELECT_OUT;
    if (events & (EPOLLERR | EPOLLHUP))
        mask |= CURL_CSELECT_ERR;
    m->on_event(m, w->fd, mask);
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

static int socket_add(struct http_multi *m, curl_socket_t fd, uint32_t events)
{
    dc_autofree struct http_socket *s = calloc(1, sizeof *s);

    if (!s)
        return -1;
    *s = (struct http_socket){.w = {.ready = socket_ready, .fd = fd, .events = events},
                              .next = m->sockets,
                              .multi = m};
    if (!m->is_detached && dc_loop_fd_add(m->loop, &s->w, &(struct dc_err){0}) != 0)
        return -1;
    m->sockets = s;
    /* This can only fail for an unknown socket. */
    (void)curl_multi_assign(m->handle, fd, dc_steal(s));
    return 0;
}

static int socket_change(struct http_socket *s, uint32_t events)
{
    if (s->w.added)
        return dc_loop_fd_change(s->multi->loop, &s->w, events, &(struct dc_err){0});
    s->w.events = events;
    return 0;
}

static void socket_free(struct http_socket *s)
{
    struct http_socket **at = &s->multi->sockets;

    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    dc_loop_fd_remove(s->multi->loop, &s->w);
    free(s);
}

/* CURLMOPT_SOCKETFUNCTION: curl reports which events it needs on a socket. */
static int on_socket(CURL *easy, curl_socket_t fd, int what, void *arg, void *sock)
{
    struct http_multi *m = arg;
    struct http_socket *s = sock;

    (void)easy;
    if (what == CURL_POLL_REMOVE) {
        if (s)
            socket_free(s);
        return 0;
    }
    if ((s ? socket_change(s, socket_events(what)) : socket_add(m, fd, socket_events(what))) ==
        0)
        return 0;
    m->is_broken = true;
    return -1;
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

/* All sockets are checked because curl reports a request's only if no other request uses it. */
void http_multi_drop_silent_connections(const struct http_multi *m, CURL *timed_out)
{
    curl_socket_t idle = CURL_SOCKET_BAD;

    if (curl_easy_getinfo(timed_out, CURLINFO_ACTIVESOCKET, &idle) == CURLE_OK &&
        idle != CURL_SOCKET_BAD)
        shut_down_if_silent(idle);
    for (const struct http_socket *s = m->sockets; s; s = s->next)
        shut_down_if_silent(s->w.fd);
}

/* --- The timer --- */

static int set_timer(CURLM *handle, long timeout_ms, void *arg)
{
    struct http_multi *m = arg;

    (void)handle;
    if (m->is_detached)
        return 0;
    if (timeout_ms < 0)
        dc_loop_timer_disarm(m->loop, &m->timer);
    else
        dc_loop_timer_arm(m->loop, &m->timer, (uint64_t)timeout_ms);
    return 0;
}

static void on_timer(struct dc_loop_timer *t)
{
    struct http_multi *m = dc_container_of(t, struct http_multi, timer);

    m->on_event(m, CURL_SOCKET_TIMEOUT, 0);
}

/* --- Running without the loop --- */

void http_multi_detach(struct http_multi *m)
{
    for (struct http_socket *s = m->sockets; s; s = s->next)
        dc_loop_fd_remove(m->loop, &s->w);
    dc_loop_timer_disarm(m->loop, &m->timer);
    m->is_detached = true;
}

void http_multi_attach(struct http_multi *m)
{
    long timeout_ms = 0;

    m->is_detached = false;
    for (struct http_socket *s = m->sockets; s; s = s->next)
        m->is_broken |= dc_loop_fd_add(m->loop, &s->w, &(struct dc_err){0}) != 0;
    (void)curl_multi_timeout(m->handle, &timeout_ms);
    (void)set_timer(m->handle, timeout_ms, m);
}

bool http_multi_wait_and_run(struct http_multi *m, int timeout_ms)
{
    /* Besides the transfer's socket, curl may be shutting down a few old connections. */
    enum { MAX_SOCKETS = 8 };
    curl_socket_t fds[MAX_SOCKETS] = {CURL_SOCKET_TIMEOUT};
    unsigned n = 0;
    int running = 1;

    /* A failure only skips the wait. */
    (void)curl_multi_poll(m->handle, NULL, 0, timeout_ms, NULL);
    for (const struct http_socket *s = m->sockets; s && n < MAX_SOCKETS; s = s->next)
        fds[n++] = s->w.fd;
    /* Each call handles expired timers too, and may change the list of sockets. */
    for (unsigned i = 0; i < DC_MAX(n, 1u); i++)
        (void)curl_multi_socket_action(m->handle, fds[i], CURL_CSELECT_IN, &running);
    return running > 0 && !m->is_broken;
}

/* --- The handle --- */

struct http_multi *http_multi_new(struct dc_loop *loop,
                                  void (*on_event)(struct http_multi *, curl_socket_t, int))
{
    dc_autofree struct http_multi *m = calloc(1, sizeof *m);
    CURLM *handle = m ? curl_multi_init() : NULL;

    if (!handle)
        return NULL;
    *m = (struct http_multi){
        .handle = handle, .loop = loop, .on_event = on_event, .timer.fire = on_timer};
    curl_multi_setopt(handle, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(handle, CURLMOPT_SOCKETDATA, m);
    curl_multi_setopt(handle, CURLMOPT_TIMERFUNCTION, set_timer);
    curl_multi_setopt(handle, CURLMOPT_TIMERDATA, m);
    return dc_steal(m);
}

void http_multi_free(struct http_multi *m)
{
    curl_multi_cleanup(m->handle);
    dc_loop_timer_disarm(m->loop, &m->timer);
    free(m);
}
