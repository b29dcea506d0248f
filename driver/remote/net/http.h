// SPDX-License-Identifier: Apache-2.0
/*
 * net/http.h - HTTP requests over libcurl, driven by a dc_loop. Used by sources (large bodies,
 * back-pressure) and by the Kubernetes client (small bodies, endless watches).
 *
 * Redirects of GET and HEAD are followed here, not by libcurl: at most max_redirects, http(s)
 * only, never from https to http. What was given for one origin (headers, user, bearer, client
 * certificate) never leaves it, also not when a redirect leads back.
 */
#pragma once
#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "decant/err.h"
#include "net/loop.h"

struct dc_http;     /* a connection pool on a loop */
struct dc_http_req; /* one request                 */

int dc_http_new(struct dc_loop *loop, struct dc_http **ret, struct dc_err *err);
/*
 * Which addresses its connections may go to (net/address.h says how lists are read): each that a
 * name resolves to is checked when a socket to it is opened, for every hop. One that is refused
 * is DC_DENIED, unless another address of the name serves.
 *
 * Through a proxy of the environment it is the proxy that resolves the name and connects. A name is
 * then looked up here too: one that has a refused address is DC_DENIED, and the proxy hears nothing
 * of it; one that is not known here is the proxy's to refuse. The proxy itself may be anywhere.
 *
 * Before the first request. Later only the same lists again, for open connections are not
 * looked at again; others are DC_BAD_INPUT, and so are lists that cannot be read.
 */
int dc_http_restrict(struct dc_http *http, const char *const *allow, const char *const *deny,
                     struct dc_err *err);
struct dc_source_spec;
/*
 * dc_http_restrict() with the lists of a source; and its proxies and their CA, for all requests with use_proxy_env. These are
 * taken before the first request, and stay. DC_BAD_INPUT: one is no proxy, or the CA no certificate.
 */
int dc_http_route(struct dc_http *http, const struct dc_source_spec *spec, struct dc_err *err);
/* Bodies come no faster than this, all requests together; 0: no limit. May be called again. */
void dc_http_limit(struct dc_http *http, uint64_t bytes_per_s);
/* Whether that limit is why bodies come at this rate, and no faster. */
bool dc_http_is_limited(const struct dc_http *http, uint64_t bytes_per_s);
/* Bytes of bodies that its requests have taken, all together. */
uint64_t dc_http_received(const struct dc_http *http);
/* For who reads by another protocol under the same limit: when it may ask for more, and that it has asked. */
uint64_t dc_http_wait_ms(struct dc_http *http); /* 0: now */
void dc_http_count(struct dc_http *http, uint64_t bytes);
/* While more than so many connections are open, each request that ends closes one. 0: 128. */
void dc_http_keep_connections(struct dc_http *http, unsigned connections);
/* Forget where redirects have led (keep_mirror): the next request asks the first url again. */
void dc_http_leave_mirror(struct dc_http *http);
/*
 * Send this header line with every request that a redirect leads from another origin to the
 * origin of url, and with no other. Both are copied, and replace those of an earlier call.
 */
int dc_http_set_redirect_header(struct dc_http *http, const char *url, const char *line,
                                struct dc_err *err);
/* What its users have in common beside connections, such as a login; one at most, freed with it. */
void dc_http_attach(struct dc_http *http, void *what, void (*free_it)(void *what));
void *dc_http_attached(const struct dc_http *http); /* NULL: nothing yet */
/* Cancels what runs, without callbacks. NULL is allowed. */
void dc_http_free(struct dc_http *http);

enum dc_http_take {
    DC_HTTP_TAKEN, /* all bytes taken                                                  */
    DC_HTTP_FULL,  /* none taken: the same bytes come again after dc_http_resume()     */
    DC_HTTP_STOP,  /* enough: end the request; done() is called with DC_OK             */
};

/* What the final response (after redirects) said, before its body. */
struct dc_http_head {
    int status;             /* 200, 206, 404, ...; 203 is reported as 200             */
    int64_t content_length; /* -1: not told                                           */
    bool has_range;         /* Content-Range names a part                             */
    uint64_t range_first, range_last; /* of that part, both included                  */
    uint64_t range_total; /* also of a 416, which names no part; 0: '*', or none    */
    bool accept_ranges;   /* Accept-Ranges: bytes, or a 206 */
    bool redirected;      /* it comes from elsewhere than the url says */
    bool foreign;    /* a redirect has left the origin of the url, and its credentials behind */
    bool remembered; /* from where an earlier request was led: the url was not asked */
    const char *etag; /* as sent, with quotes and W/; NULL: none. Valid in head() */
    const char *last_modified;
    int64_t date_s; /* the server's time, since 1970; not above 0: it does not say */
    bool settled; /* Last-Modified is so much older than Date that no other version bears it */
    const char *content_encoding; /* NULL: the bytes are what they are; cut when long */
    uint32_t retry_after_s;       /* 0: not told                                      */
    const char *content_type;     /* NULL: not told; cut when long                    */
    const char *authenticate;     /* WWW-Authenticate: Bearer where it is offered; NULL: none */
    const char *image_digest;     /* Docker-Content-Digest; NULL: none                */
    const char *bucket_region;    /* x-amz-bucket-region; NULL: none                  */
    const char *version;          /* x-amz-version-id; NULL: none                     */
    const char *sha256;           /* x-amz-checksum-sha256, in base64; NULL: none     */
    const char *checksum, *checksum_name; /* any x-amz-checksum-NAME; NULL: none */
    bool checksum_is_whole;               /* x-amz-checksum-type: FULL_OBJECT */
    const char *range; /* of an upload, what the server has of it: "0-LAST"; NULL: none */
    uint64_t chunk_min, chunk_max; /* OCI-Chunk-Min-Length, -Max-Length; 0: not told */
    const char *link;     /* Link, if it has a rel="next"; NULL: none; "": too long      */
    bool etag_is_opaque;  /* S3: encrypted with a key of KMS or of the customer, so no MD5 */
    const char *location; /* of an answer that is followed by nobody here; NULL: none */
    const char *url;      /* that has answered */
};

/* Callbacks, all on the loop's thread. */
struct dc_http_events {
    /* Optional. The head of the final response; return false to end the request (done: DC_OK). */
    bool (*head)(void *arg, const struct dc_http_head *head);
    /* Optional; NULL: the body is dropped. */
    enum dc_http_take (*body)(void *arg, const void *data, size_t len);
    /*
     * With send_bytes: the next part of the body, at most cap bytes; 0 or less ends the request
     * (done: DC_REMOTE), for the owner knows why.
     */
    ssize_t (*send)(void *arg, void *to, size_t cap);
    /*
     * Required. Exactly once, last, unless cancelled. err->kind: DC_OK when the whole response
     * arrived (whatever its status), DC_REMOTE, DC_TIMEOUT, ... when not. req dies on return.
     */
    void (*done)(void *arg, int status, const struct dc_err *err);
    void *arg;
};

struct dc_temporary_login;

struct dc_http_spec {
    const char *method;         /* NULL: GET                                              */
    const char *url;            /* http:// or https://                                    */
    const char *const *headers; /* whole lines, NULL-terminated; NULL: none               */
    /* Headers without secrets, which redirects take along to any origin: Range, If-Range.    */
    const char *const *plain_headers;
    const void *body; /* copied; NULL: none                                     */
    size_t body_len;
    /* Instead of body: so many bytes of events->send, once the server asks for them or a second
     * has passed (Expect: 100-continue). With large_body. */
    uint64_t send_bytes;
    const char *connect_to; /* "HOST:PORT", in place of where url's name leads; NULL: there */
    const char *user, *password; /* basic authentication; NULL: none                      */
    const char *bearer;          /* bearer token; NULL: none                              */
    /* If it holds one: in place of user, password, and the header of its name; NULL: none */
    struct dc_temporary_login *login;
    /* Region to sign the request for, with user and password as the keys of an S3 store (AWS Signature Version 4);
     * NULL: it is not signed. */
    const char *s3_region;
    const char
        *s3_body; /* the SHA-256 of the body in hex, which is signed; NULL: it has no body */
    const char *ca_file; /* NULL: the system's, or ca_pem                         */
    const char *ca_pem;  /* PEM text, copied; NULL: none                          */
    const char *cert_file, *key_file; /* client certificate; NULL: none                   */
    const char *cert_pem, *key_pem;   /* the same as text                                 */
    bool insecure;               /* do not verify the server                              */
    uint32_t connect_timeout_ms; /* 0: 10 s                                               */
    uint32_t total_timeout_ms;   /* 0: none                                               */
    uint32_t dead_peer_s; /* close a connection that acknowledges nothing for so long; 0: off */
    uint32_t stall_timeout_s; /* fail when less than 1 byte/s comes for so long; 0: off;
                                    does not run while the receiver is full               */
    unsigned max_redirects;   /* 0: a redirect is an ordinary answer                   */
    bool keep_mirror;         /* go straight to where the last answer came from, when that
                                    was a redirect's; see dc_http_leave_mirror()          */
    bool use_proxy_env;       /* honour http_proxy and friends (sources yes, API no)   */
    bool large_body;          /* a connection of its own, so that a full receiver stops
                                    the peer: HTTP/1.1, and HTTP/2 from servers that speak
                                    nothing else                                          */
};

/* The HTTP status of an error when a proxy denies access: RFC 9110 section 15.5.8. */
#define DC_HTTP_PROXY_DENIED 407

/* err->sys of what does not get better within seconds: an unknown host, redirects without end. */
#define DC_HTTP_LASTING ENXIO
/* err->sys: what has answered is not TLS. */
#define DC_HTTP_NO_TLS EPROTONOSUPPORT

/* Start. Everything in spec is copied. *ret is valid until done() returns or _cancel(). */
int dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                  const struct dc_http_events *events, struct dc_http_req **ret,
                  struct dc_err *err);
/* After DC_HTTP_FULL: it can go on. Not from inside body() or send(). */
void dc_http_resume(struct dc_http_req *req);
/* Give the request to another owner. Also from inside one of its callbacks. */
void dc_http_set_events(struct dc_http_req *req, const struct dc_http_events *events);
/* End it now; no more callbacks. Not from inside a callback of this request. */
void dc_http_cancel(struct dc_http_req *req);
