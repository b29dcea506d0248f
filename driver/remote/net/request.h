// SPDX-License-Identifier: Apache-2.0
/*
 * net/request.h - one request, and what happens to it. Each file calls only those above it:
 *
 *   http_limits.c      whom it may reach, and how fast its body may come
 *   http_proxy.c       through which proxy
 *   http_setup.c       the options of curl
 *   http_mirror.c      where redirects have led
 *   http_transfer.c    from its start to its end
 *   curl_loop.c        sockets and timers, see curl_loop.h
 *   http.c             what its users call
 */
#pragma once
#include <curl/curl.h>

#include "net/curl_loop.h"
#include "net/http_head.h"
#include "net/url.h"

/* Whether bytes of the body come. */
enum http_flow {
    HTTP_FLOWS,
    HTTP_FULL,    /* the receiver is full                                       */
    HTTP_HELD,    /* no bytes are due yet: http->due resumes it                 */
    HTTP_RESUMES, /* the receiver has room again: curl is told on the next turn */
};

struct dc_http_req {
    struct dc_http *http;
    struct dc_http_req *next, *prev;
    CURL *easy;
    struct dc_http_events ev;
    struct dc_url url;              /* where it goes now            */
    struct curl_slist *all, *plain; /* headers: at home, and abroad */
    struct curl_slist *way;         /* where to connect to, when the url does not say it */
    struct http_head head;
    const void
        *tls; /* whose end is the body's end: an SSL; NULL: the body says where it ends */
    char detail[CURL_ERROR_SIZE];

    enum http_flow flow;
    bool added;     /* curl has it                                               */
    bool dead;      /* cancelled, or done() has been called: swept away          */
    bool stopped;   /* the receiver has enough: ends well                        */
    bool grace;     /* its turn: one piece may come, due or not                  */
    bool follows;   /* GET or HEAD, and redirects are wanted                     */
    bool only_head; /* HEAD */
    bool large;     /* a large body: HTTP/1.1 where it is spoken                 */
    bool http2;     /* it was offered HTTP/2 too                                 */
    bool proxied;   /* proxies of the environment hold                           */
    /* Of this hop: the proxy that it goes through; NULL: none. */
    const struct dc_proxy *proxy;
    bool looking; /* for now only the host's addresses are wanted, no connection */
    long connect_timeout_ms;
    char *first;   /* the url that was asked for, when its mirror is to be kept; else NULL */
    bool mirrored; /* it began at a mirror that was kept                                 */
    bool foreign;  /* it has left the origin of its secrets                              */
    unsigned redirects, max_redirects;

    /* Of this hop: an address that may not be spoken to, and the rule that says so. */
    char refused[DC_ADDRESS_TEXT]; /* "": none                                */
    const char *refused_by;
    bool tried;       /* another one may                         */
    uint64_t dropped; /* bytes of a redirect's own body */

    struct dc_loop_timer stall;
    uint64_t received, received_before; /* bytes, either way, now and at the last look */
    uint32_t stall_timeout_s;
    unsigned slow_looks; /* in a row */
};

/* Set all curl options of a request whose url is parsed. */
int http_setup(struct dc_http_req *req, const struct dc_http_spec *spec, struct dc_err *err);
/* The next hop belongs to somebody else: forget what was given for this one. */
void http_forget_secrets(struct dc_http_req *req);
/* Hold it against the policy of its connections, and say so when that is why it has failed. */
CURLcode http_gate_setup(struct dc_http_req *req);
bool http_gate_refused(struct dc_http_req *req, struct dc_err *err);
/* Must this piece wait? Then http->due resumes the request. */
bool http_gate_holds(struct dc_http_req *req);
/* All that are held may have one piece each, so that none starves behind the first. False: not yet. */
bool http_release_held(struct dc_http *http);
/* Point curl at req->url. */
int http_setup_url(struct dc_http_req *req, struct dc_err *err);

/* --- http_transfer.c --- */

/* Have curl bring what it receives. */
void http_receive(struct dc_http_req *req);
/* Tell the owner, once; after it the request is only waiting to be swept away. */
void http_end_request(struct dc_http_req *req, const struct dc_err *err);
void http_free_request(struct dc_http_req *req);

/* --- http_mirror.c --- */

/* The head of the answer has come: remember where from. */
void http_mirror_keep(struct dc_http_req *req);
/* Begin where an earlier request for the same url has ended. */
int http_mirror_take(struct dc_http_req *req, struct dc_err *err);

/* --- http_proxy.c --- */

/* Choose the proxy for req->url. */
int http_proxy_setup(struct dc_http_req *req, struct dc_err *err);
/* Its host has been looked up: refuse it, or have the request start again, through the proxy. */
int http_proxy_looked(struct dc_http_req *req, struct dc_err *err);
/* Why a request through a proxy has failed. */
void http_proxy_failed(struct dc_http_req *req, CURLcode rc, struct dc_err *err);
