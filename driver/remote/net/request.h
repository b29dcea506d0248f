// SPDX-License-Identifier: Apache-2.0
/*
 * net/request.h - one request, and what happens to it. Each file calls only those above it:
 *
 *   http_limits.c      whom it may reach, and how fast its body may come
 *   http_trust.c       which CAs it trusts
 *   http_proxy.c       through which proxy
 *   http_setup.c       the options of curl
 *   http_transfer.c    from its start to its end, and where redirects have led
 *   curl_loop.c        sockets and timers
 *   http.c             what its users call
 */
#pragma once
#include <curl/curl.h>
#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "net/address.h"
#include "net/http.h"
#include "net/http_head.h"
#include "net/proxy.h"
#include "net/service_name.h"
#include "net/url.h"

/*
 * So many bytes a second, over many receivers: a token bucket that may be overdrawn
 * by what has come already. Pure: the caller brings the time.
 */

struct dc_rate {
    uint64_t per_s; /* bytes; 0: no limit           */
    int64_t tokens; /* bytes that may come; < 0: debt */
    uint64_t at_ns; /* when that was so              */
};

/* Starts with an empty bucket, so that short transfers are held to the limit too. */
void dc_rate_init(struct dc_rate *r, uint64_t per_s, uint64_t now_ns);
/* How long until bytes may come again, in ns; 0: now. */
uint64_t dc_rate_wait_ns(struct dc_rate *r, uint64_t now_ns);
/* So many have come. At most 2^32 at once. */
void dc_rate_spend(struct dc_rate *r, uint64_t bytes);

/*
 * A curl multi handle on a dc_loop, and the rule that curl is never re-entered.
 *
 * Everything that calls into curl stands between http_enter() and http_leave(). Handles are
 * added and removed only by the outermost http_leave(), so a callback may start, cancel or free
 * whatever it likes.
 */

struct dc_http {
    struct dc_loop *loop;
    CURLM *multi;               /* NULL after a breakdown: made anew by the next start */
    struct dc_loop_timer timer; /* curl's                                    */
    struct dc_loop_timer defer; /* resumes that were asked for: next turn    */
    struct dc_http_req *first, *last;
    struct http_socket *sockets;    /* those that the loop watches */
    struct dc_addresses *addresses; /* NULL: all are allowed                     */
    struct dc_proxies proxies; /* of a source, or of the environment once one is asked for */
    bool proxies_read;
    char service_namespace[DC_LABEL_LENGTH + 1]; /* see service_name.h */
    char no_service[DC_SERVICE_NAME_SIZE];       /* the last such name that did not exist */
    char *proxy_ca; /* PEM that is trusted beside all else; NULL: none */
    struct http_trust {
        enum { TRUST_OF_CURL, TRUST_UNCHOSEN, TRUST_SHARED } state;
        char *pem;         /* of the first request; NULL: the system's CAs */
        X509_STORE *store; /* NULL: no request has needed it yet */
    } trust;
    struct http_looked { /* a host that may be asked for through a proxy */
        char host[DC_URL_NAME];
        uint64_t until_ns;
    } looked[4];                            /* the next one to go is looked[next_looked] */
    unsigned next_looked, kept_connections; /* the latter: of dc_http_keep_connections() */
    struct http_mirror {
        char *from;       /* the url that was asked for; NULL: no redirect yet     */
        struct dc_url to; /* where its last good answer came from              */
        bool foreign;     /* the way there has left the origin: no secrets     */
    } mirror;
    char *redirect_origin, *redirect_header; /* of dc_http_set_redirect_header(); NULL: none */
    struct dc_rate rate;                     /* of all bodies together                    */
    struct dc_loop_timer due;                /* when bytes may come again                 */
    unsigned busy;                           /* depth of http_enter()                     */
    bool broken;            /* curl could not watch a socket: its multi is dead   */
    bool dying;             /* freed by the outermost http_leave()       */
    bool used;              /* there has been a request: connections may be open */
    bool global;            /* curl_global_init() has succeeded          */
    const void *closed_tls; /* the TLS connection that was closed last, not cut: an SSL */
    uint64_t received;      /* bytes of bodies that were taken           */
    bool http2;             /* a server of large bodies speaks nothing else */
    void *attached;         /* its users'                                */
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

/* --- One request --- */

/* Whether bytes of the body come. */
enum http_flow {
    HTTP_FLOWS,
    HTTP_FULL,    /* the receiver is full, or the sender empty                  */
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
    struct curl_slist *of_hop;      /* plain, and http->redirect_header; NULL: not used */
    struct curl_slist *way;         /* where to connect to, when the url does not say it */
    struct http_head head;
    const void *tls; /* the SSL whose end ends the body; NULL: the body has its own end */
    char detail[CURL_ERROR_SIZE];

    enum http_flow flow;
    bool added;        /* curl has it                                               */
    bool dead;         /* cancelled, or done() has been called: swept away          */
    bool stopped;      /* the receiver has enough: ends well                        */
    bool grace;        /* its turn: one piece may come, due or not                  */
    bool follows;      /* GET or HEAD, and redirects are wanted                     */
    bool only_head;    /* HEAD */
    bool large;        /* a large body: HTTP/1.1 where it is spoken                 */
    bool http2;        /* it was offered HTTP/2 too                                 */
    bool own_trust;    /* it brings its CAs, or verifies nothing                    */
    bool shares_trust; /* its CAs are those of http->trust */
    bool proxied;      /* proxies of the environment hold                           */
    const struct dc_proxy *proxy; /* of this hop; NULL: none */
    bool to_service;              /* `way` leads to the Service that the host may stand for */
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
CURLcode http_limits_setup(struct dc_http_req *req);
bool http_limits_refused(struct dc_http_req *req, struct dc_err *err);
/* Must this piece wait? Then http->due resumes the request. */
bool http_limits_holds(struct dc_http_req *req);
/* All that are held may have one piece each, so that none starves behind the first. False: not yet. */
bool http_release_held(struct dc_http *http);
/* Point curl at req->url. */
int http_setup_url(struct dc_http_req *req, struct dc_err *err);
/*
 * Whether the request ended for want of a Service: http_setup_url() then takes the host itself.
 */
bool http_misses_service(struct dc_http_req *req, CURLcode rc, bool connected);

/* --- http_transfer.c --- */

/* Have curl bring what it receives. */
void http_receive(struct dc_http_req *req);
/* Tell the owner, once; after it the request is only waiting to be swept away. */
void http_end_request(struct dc_http_req *req, const struct dc_err *err);
void http_free_request(struct dc_http_req *req);

/* The head of the answer has come: remember where from. */
void http_mirror_keep(struct dc_http_req *req);
/* Begin where an earlier request for the same url has ended. */
int http_mirror_take(struct dc_http_req *req, struct dc_err *err);

/* --- http_trust.c --- */

/* libcurl may be built with another library, whose connections are neither watched nor trusted here. */
bool http_has_openssl(void);
/* False: pem is NULL, or has no certificate. */
bool http_trust_add(X509_STORE *store, const char *pem);
/* Let the requests of this pool share a store. Its proxies are known. */
void http_trust_allow(struct dc_http *http);
/* Whether this request trusts the same CAs as the first one. */
bool http_trust_is_shared(struct dc_http *http, const struct dc_http_spec *spec);
/* Make the store if it is not there yet. False: there is none. */
bool http_trust_open(struct dc_http *http);
void http_trust_done(struct dc_http *http);

/* --- http_proxy.c --- */

/* Choose the proxy for req->url. */
int http_proxy_setup(struct dc_http_req *req, struct dc_err *err);
/* Its host has been looked up: refuse it, or have the request start again, through the proxy. */
int http_proxy_looked(struct dc_http_req *req, struct dc_err *err);
/* Whether the response is the proxy's 407 to an http URL, and not a response of the server. */
bool http_proxy_denies_access(const struct dc_http_req *req);
/* Why a request through a proxy has failed. */
void http_proxy_failed(struct dc_http_req *req, CURLcode rc, struct dc_err *err);

/*
 * Whether a TLS connection was closed or cut.
 *
 * A body with neither a length nor chunks ends with its connection. RFC 8446 section 6.1 has the server announce
 * that by a close_notify alert, which nobody else on the way can send; RFC 9112 section 9.8 calls such a body
 * incomplete without it. libcurl reports both alike.
 */

/* Have the connections that this request opens note their alerts in req->http. */
CURLcode http_watch_tls_end(struct dc_http_req *req);
/* The head is complete: note which connection it came by. Only from a callback of curl. */
void http_note_tls(struct dc_http_req *req);
/* The transfer has ended well, says curl: was its body cut? */
bool http_is_cut(const struct dc_http_req *req);

/* --- What a failed transfer means to people --- */

/*
 * Fill *err for a transfer from `name` ("host/path") that ended with rc, never CURLE_OK.
 * detail is curl's own text, may be empty; connected tells a slow answer from no answer.
 */
void http_err_set(struct dc_err *err, CURLcode rc, const char *name, const char *detail,
                  bool connected);
/* Whether it ended because the server speaks none of the protocols that TLS offered it. */
bool http_err_protocol(CURLcode rc, const char *detail);
