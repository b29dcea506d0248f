// SPDX-License-Identifier: Apache-2.0
/*
 * net/curl_loop.h - a curl multi handle on a dc_loop, and the rule that curl is never re-entered.
 *
 * Everything that calls into curl stands between http_enter() and http_leave(). Handles are
 * added and removed only by the outermost http_leave(), so a callback may start, cancel or free
 * whatever it likes.
 */
#pragma once
#include <curl/curl.h>
#include <stdbool.h>

#include "net/address.h"
#include "net/http.h"
#include "net/proxy.h"
#include "net/rate.h"
#include "net/url.h"

struct dc_http {
    struct dc_loop *loop;
    CURLM *multi;               /* NULL after a breakdown: made anew by the next start */
    struct dc_loop_timer timer; /* curl's                                    */
    struct dc_loop_timer defer; /* resumes that were asked for: next turn    */
    struct dc_http_req *first, *last;
    struct dc_addresses *addresses; /* NULL: all are allowed                     */
    struct dc_proxies proxies;      /* of the environment, once one is asked for */
    bool proxies_read;
    struct http_looked { /* a host that may be asked for through a proxy */
        char host[DC_URL_NAME];
        uint64_t until_ns;
    } looked[4]; /* the next one to go is looked[next_looked] */
    unsigned next_looked;
    struct http_mirror {
        char *from;       /* the url that was asked for; NULL: no redirect yet     */
        struct dc_url to; /* where its last good answer came from              */
        bool foreign;     /* the way there has left the origin: no secrets     */
    } mirror;
    struct dc_rate rate;      /* of all bodies together                    */
    struct dc_loop_timer due; /* when bytes may come again                 */
    unsigned busy;            /* depth of http_enter()                     */
    bool broken;              /* curl could not watch a socket: its multi is dead   */
    bool dying;               /* freed by the outermost http_leave()       */
    bool used;                /* there has been a request: connections may be open */
    bool global;              /* curl_global_init() has succeeded          */
    const void *closed_tls;   /* the TLS connection that was closed last, not cut: an SSL */
    uint64_t received;        /* bytes of bodies that were taken           */
    bool http2;               /* a server of large bodies speaks nothing else */
    void *attached;           /* its users'                                */
    void (*free_attached)(void *what);
};

/* Make the multi handle if there is none. */
int http_multi(struct dc_http *http, struct dc_err *err);
void http_enter(struct dc_http *http);
void http_leave(struct dc_http *http);

/* --- http_transfer.c --- */

/* Add to curl what has been started, take out and free what has been cancelled. */
void http_sweep(struct dc_http *http);
/* End all that is under way with *err. */
void http_fail_all(struct dc_http *http, const struct dc_err *err);
/* curl has ended this transfer. */
void http_transfer_ended(CURL *easy, CURLcode rc);
/* Go on with those whose receivers have room again. */
void http_resume_all(struct dc_http *http);
/* A connection for each stream of HTTP/2. */
void http_separate_streams(struct dc_http *http);
