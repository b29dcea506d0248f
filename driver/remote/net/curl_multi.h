// SPDX-License-Identifier: Apache-2.0
/*
 * net/curl_multi.h - a curl multi handle, whose sockets and timer a dc_loop watches.
 *
 * Only one thread may use a multi handle at a time. While the handle is detached from its loop,
 * that may be another thread.
 */
#pragma once
#include <curl/curl.h>
#include <stdbool.h>

#include "net/loop.h"

struct dc_http;
struct receive_thread;

struct http_multi {
    CURLM *handle;
    struct dc_loop *loop;
    /* Called when a socket is ready, or with CURL_SOCKET_TIMEOUT when the timer fires. */
    void (*on_event)(struct http_multi *m, curl_socket_t fd, int mask);
    struct dc_loop_timer timer;
    struct http_socket *sockets;
    bool is_detached;
    bool is_broken; /* Watching a socket failed, so curl refuses all further work. */

    /* --- Managed by the pool --- */
    struct dc_http *http;
    struct http_multi *next;
    unsigned n_requests;
    uint64_t origin;        /* Hash of the origin that the latest request started with. */
    unsigned idle_timeouts; /* Consecutive timeouts of curl in which nothing happened. */
    const void *closed_tls; /* The SSL object that most recently received close_notify. */
    struct receive_thread *thread; /* Drives the handle while it is detached. */
};

/* Returns NULL if out of memory. */
struct http_multi *http_multi_new(struct dc_loop *loop,
                                  void (*on_event)(struct http_multi *, curl_socket_t, int));
/* Closes the connections. The handle must be attached, and have no transfers. */
void http_multi_free(struct http_multi *m);

void http_multi_detach(struct http_multi *m);
void http_multi_attach(struct http_multi *m);
/*
 * For a detached handle: waits up to `timeout_ms` or until curl_multi_wakeup(), and lets curl
 * work. Returns false once all transfers have ended.
 */
bool http_multi_wait_and_run(struct http_multi *m, int timeout_ms);

/*
 * Closes dead connections after a transfer has timed out. A load balancer keeps acknowledging
 * data for a server that has died, and curl would reuse the HTTP/2 connection.
 */
void http_multi_drop_silent_connections(const struct http_multi *m, CURL *timed_out);
