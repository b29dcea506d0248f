// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_internal.h - internals of the HTTP client. Each file calls only those listed above
 * it:
 *
 *   curl_multi.c       sockets and timers
 *   receive_thread.c   a thread that receives one body
 *   http_threads.c     which bodies the threads receive
 *   http_limits.c      address policy and rate limit
 *   http_trust.c       trusted CAs
 *   http_proxy.c       proxies
 *   http_setup.c       curl options
 *   http_transfer.c    request life cycle and redirects
 *   http_pool.c        multi handles, and running curl
 *   http.c             public functions
 */
#pragma once
#include <curl/curl.h>
#include <openssl/types.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/stage.h"
#include "net/address_policy.h"
#include "net/curl_multi.h"
#include "net/http.h"
#include "net/http_head.h"
#include "net/proxy.h"
#include "net/s3_signature.h"
#include "net/service_name.h"
#include "net/url.h"

/*
 * A token bucket that limits the combined rate of several receivers. Data that has already
 * arrived may overdraw it. The caller supplies the current time.
 */

struct dc_rate {
    uint64_t per_s; /* Bytes per second, or 0 for no limit. */
    int64_t tokens; /* Bytes available. Negative when overdrawn. */
    uint64_t at_ns; /* Time of the last refill. */
};

/* Starts with an empty bucket, so that short transfers are held to the limit too. */
void dc_rate_init(struct dc_rate *r, uint64_t per_s, uint64_t now_ns);
/* Returns the nanoseconds until tokens are available, or 0 if they already are. */
uint64_t dc_rate_wait_ns(struct dc_rate *r, uint64_t now_ns);
/* Charges received bytes to the bucket, up to UINT32_MAX per call. */
void dc_rate_spend(struct dc_rate *r, uint64_t bytes);

/*
 * A pool of connections and requests.
 *
 * curl must not be re-entered, so calls into it are bracketed by http_enter() and http_leave().
 * Adding and removing handles is deferred to the outermost http_leave(), which lets callbacks
 * start, cancel or free anything.
 */

struct dc_http {
    struct dc_loop *loop;
    struct http_multi *multis;    /* Most recently used first. */
    struct http_threads *threads; /* NULL if the loop receives everything itself. */
    struct dc_loop_timer defer;   /* Resumes requests in the next loop iteration. */
    struct dc_http_req *first, *last;
    struct dc_addresses *addresses; /* The address policy, or NULL to allow all. */
    /* From the source's spec, or read from the environment on first use. */
    struct dc_proxies proxies;
    bool proxies_read;
    /* Namespace in which a host without dots is first tried as a Service. */
    char service_namespace[DC_LABEL_LENGTH + 1];
    char no_service[DC_SERVICE_NAME_SIZE]; /* The last Service name that failed to resolve. */
    char *proxy_ca;                        /* An additional trusted CA in PEM, or NULL. */
    struct http_trust {
        enum { TRUST_OF_CURL, TRUST_UNCHOSEN, TRUST_SHARED } state;
        char *pem;         /* The first request's CAs, or NULL for the system CAs. */
        X509_STORE *store; /* Created on first use. */
    } trust;
    /*
     * A ring buffer of origins that passed the address check and may be requested through a
     * proxy.
     */
    struct http_checked_origin {
        char host[DC_URL_NAME];
        uint64_t until_ns;
    } checked_origins[4];
    /* The next ring buffer slot to replace, and the limit set by dc_http_keep_connections(). */
    unsigned next_checked_origin, kept_connections;
    struct http_mirror {
        char *from;       /* The original URL, or NULL if no redirect is cached. */
        struct dc_url to; /* The URL of the last successful response. */
        bool foreign;     /* The redirect left the origin, so no credentials are sent. */
        struct curl_slist *cookies; /* The cookies that were set on the way. */
    } mirror;
    /* Set by dc_http_set_redirect_header(), otherwise NULL. */
    char *redirect_origin, *redirect_header;
    struct dc_rate rate;             /* Rate limit shared by all bodies. */
    const uint64_t *followed_rate;   /* Set by dc_http_follow_rate_limit(), otherwise NULL. */
    struct dc_loop_timer rate_timer; /* Fires when the rate limit allows more data. */
    unsigned busy;                   /* Nesting depth of http_enter(). */
    bool dying;                      /* The outermost http_leave() will free the pool. */
    bool used;             /* A request has been started, so connections may be open. */
    bool curl_initialized; /* curl_global_init() has succeeded */
    uint64_t received;     /* Total body bytes delivered. */
    bool has_reached_nginx;
    bool http2; /* A server rejected HTTP/1.1, so offer HTTP/2 for large bodies too. */
    /* Hash of the origin that last answered a download in HTTP/1.1. */
    uint64_t answering_origin;
    void *attached; /* Set by dc_http_attach(). */
    void (*free_attached)(void *what);
};

/* --- http_pool.c --- */

/* Hands the request to curl. Do not call this from one of curl's callbacks. */
int http_add_request(struct dc_http_req *req, struct dc_err *err);
void http_enter(struct dc_http *http);
void http_leave(struct dc_http *http);

/* --- curl_idle.c --- */

/* Call after curl has handled a timeout. */
void http_delay_idle_timer(struct http_multi *m);
/* Call when curl may have new work, so that its timer is not delayed. */
void http_end_idling(struct http_multi *m);

/* --- http_threads.c --- */

/* `waker` runs when a thread has data or has finished. Returns NULL on failure. */
struct http_threads *http_threads_new(struct dc_loop *loop, struct dc_waker waker,
                                      unsigned limit, struct dc_memory_account *account);
/* Call after all requests are freed. Accepts NULL. */
void http_threads_free(struct http_threads *t);
void http_threads_prepare_request(const struct http_threads *t, CURL *easy);
/* Moves the request to a thread if it is receiving a large body, and a thread is available. */
void http_threads_offer_request(struct http_threads *t, struct dc_http_req *req);

/* --- http_transfer.c --- */

/* Handles a transfer that curl reports as finished. */
void http_transfer_ended(CURL *easy, CURLcode rc);
/* Unpauses the request if it is ready again, and delivers what its thread has received. */
void http_continue_request(struct dc_http_req *req);
/* Gives each HTTP/2 stream its own connection. */
void http_separate_streams(struct http_multi *m);

/* --- One request --- */

/* Flow control state of a request. */
enum http_flow {
    HTTP_FLOWS,
    HTTP_FULL,      /* Paused because the receiver is full. */
    HTTP_THROTTLED, /* Paused by the rate limit. */
    HTTP_RESUMES,   /* To be unpaused in the next loop iteration. */
};

struct dc_http_req {
    struct dc_http *http;
    struct dc_http_req *next, *prev;
    CURL *easy;
    struct http_multi *multi; /* NULL until the request is first handed to curl. */
    struct dc_http_events ev;
    struct dc_url url; /* The current URL, updated by redirects. */
    /* All headers, and the subset that may be sent to other origins. */
    struct curl_slist *all_headers, *plain_headers;
    /* The headers for the current URL if it gets a signature or http->redirect_header. */
    struct curl_slist *url_headers;
    struct dc_s3_signer signer;    /* Zeroed unless the request is signed. */
    struct curl_slist *connect_to; /* The CURLOPT_CONNECT_TO list, or NULL. */
    struct http_head head;
    /* The SSL object if the body ends when the connection closes, otherwise NULL. */
    const void *tls;
    char detail[CURL_ERROR_SIZE];

    enum http_flow flow;
    bool added;             /* The request is in the multi handle. */
    bool dead;              /* Cancelled or finished, and waiting to be freed. */
    bool stopped;           /* The receiver ended the request early, which counts as success. */
    bool bypass_rate_once;  /* The next chunk may bypass the rate limit. */
    bool follows_redirects; /* Follow redirects. Only set for GET and HEAD. */
    bool only_head;         /* The method is HEAD. */
    bool large;             /* The body is large, so prefer HTTP/1.1. */
    bool chunked;           /* The request's body has an unknown length. */
    bool http2;             /* Offer HTTP/2 even for a large body. */
    bool own_trust;         /* The request has its own CAs, or skips verification. */
    bool shares_trust;      /* The request uses the shared CA store, http->trust. */
    bool proxied;           /* The proxy settings apply to this request. */
    const struct dc_proxy *proxy; /* The proxy for the current URL, or NULL. */
    bool to_service;   /* The host has no dots and is being tried as a Kubernetes Service. */
    bool resolve_only; /* Only resolve the host to check its addresses, without connecting. */
    long connect_timeout_ms;
    char *original_url; /* The original URL if `keep_mirror` is set, otherwise NULL. */
    bool mirrored;      /* The request started at a cached redirect target. */
    bool cross_origin;  /* A redirect left the origin that the credentials belong to. */
    unsigned redirects, max_redirects;

    /* Why the policy has refused an address of the current host, or DC_OK. */
    struct dc_err refusal;
    bool tried;       /* A connection to an allowed address was attempted. */
    uint64_t dropped; /* Bytes discarded from a redirect's body. */

    bool (*refuses_redirect)(const struct dc_http_head *head, const char *s3_region);

    struct dc_loop_timer stall;
    /* Bytes sent and received in total, and as of the last stall check. */
    uint64_t received, received_before;
    uint32_t stall_timeout_s;
    uint32_t progress_bytes; /* The least that must arrive between two stall checks. */
    unsigned slow_checks;    /* Consecutive stall checks with too little progress. */
};

/* Set all curl options of a request whose url is parsed. */
int http_setup(struct dc_http_req *req, const struct dc_http_spec *spec, struct dc_err *err);
/* Drops the credentials and custom headers before a redirect to another origin. */
void http_forget_secrets(struct dc_http_req *req);
/*
 * The first function installs the address policy check. After a failure, the second sets *err
 * and returns true if the policy was the cause.
 */
CURLcode http_limits_setup(struct dc_http_req *req);
bool http_limits_refused(struct dc_http_req *req, struct dc_err *err);
/*
 * Returns whether the rate limit requires pausing the request. If so, a timer resumes it later.
 */
bool http_throttle_request(struct dc_http_req *req);
/* Returns how many bytes a request may send in one turn, at most `wanted`. */
size_t http_limit_send_chunk(const struct dc_http *http, size_t wanted);
/*
 * Lets each throttled request transfer one chunk, so that none starves. Returns false if no
 * tokens are available yet.
 */
bool http_release_throttled(struct dc_http *http);
/* Point curl at req->url. */
int http_setup_url(struct dc_http_req *req, struct dc_err *err);
/*
 * Returns whether the request failed because its host does not resolve as a Service.
 * http_setup_url() then uses the plain host name.
 */
bool http_service_lookup_failed(struct dc_http_req *req, CURLcode rc, bool connected);

/* --- http_transfer.c --- */

/* Installs curl's header, write and read callbacks. */
void http_install_callbacks(struct dc_http_req *req);
/* Marks the request to be freed. Nothing is received into its places afterwards. */
void http_abandon_request(struct dc_http_req *req);
/* Calls done(), at most once, and marks the request to be freed. */
void http_end_request(struct dc_http_req *req, const struct dc_err *err);
void http_free_request(struct dc_http_req *req);

/* Caches the redirect target once a successful response's headers have arrived. */
void http_cache_redirect(struct dc_http_req *req);
/* Sends the request to the cached redirect target for its URL, if there is one. */
int http_use_cached_redirect(struct dc_http_req *req, struct dc_err *err);

/* --- http_trust.c --- */

/*
 * Returns whether libcurl uses OpenSSL. The shared CA store and truncation detection require
 * it.
 */
bool http_has_openssl(void);
/* Adds the certificates in pem to store. Returns false if pem is NULL or contains none. */
bool http_trust_add(X509_STORE *store, const char *pem);
/* Lets the pool's requests share a CA store. Call this after configuring the proxies. */
void http_trust_enable_sharing(struct dc_http *http);
/*
 * Returns whether a request can use the shared store, because it trusts the same CAs as the
 * first request.
 */
bool http_trust_is_shared(struct dc_http *http, const struct dc_http_spec *spec);
/* Creates the shared CA store if needed. Returns false if it is unavailable. */
bool http_trust_open(struct dc_http *http);
void http_trust_done(struct dc_http *http);

/* --- http_proxy.c --- */

/* Choose the proxy for req->url. */
int http_proxy_setup(struct dc_http_req *req, struct dc_err *err);
/*
 * After the host has been resolved, either refuses the request or prepares to restart it
 * through the proxy.
 */
int http_proxy_finish_lookup(struct dc_http_req *req, struct dc_err *err);
/* Whether the response is the proxy's 407 to an http URL, and not a response of the server. */
bool http_proxy_denies_access(const struct dc_http_req *req);
/* Sets *err if the proxy caused the request to fail. */
void http_proxy_failed(struct dc_http_req *req, CURLcode rc, struct dc_err *err);

/*
 * The next functions detect truncated TLS responses.
 *
 * A body without Content-Length or chunking ends when the connection closes. The server must
 * signal this with a close_notify alert, which cannot be forged (RFC 8446 section 6.1). Without
 * the alert the body is incomplete (RFC 9112 section 9.8), but libcurl does not report the
 * difference.
 */

/* Makes the request's new connections record close_notify alerts in req->multi. */
CURLcode http_watch_tls_end(struct dc_http_req *req);
/*
 * Records which TLS connection carries the response. Call this from a curl callback, once the
 * headers are complete.
 */
void http_record_tls_connection(struct dc_http_req *req);
/* Returns whether a transfer that curl considers successful was in fact truncated. */
bool http_is_truncated(const struct dc_http_req *req);

/* --- Error messages for failed transfers --- */

/*
 * Sets *err for a transfer from `name` ("host/path") that failed with rc. `detail` is curl's
 * message and may be empty. `connected` distinguishes a slow server from an unreachable one.
 */
void http_err_set(struct dc_err *err, CURLcode rc, const char *name, const char *detail,
                  bool connected);
/* Returns whether a transfer failed because the server rejected all offered ALPN protocols. */
bool http_is_alpn_error(CURLcode rc, const char *detail);
