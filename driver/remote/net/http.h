// SPDX-License-Identifier: Apache-2.0
/*
 * net/http.h - asynchronous HTTP requests using libcurl and a dc_loop. Used by sources (large
 * bodies with back-pressure) and by the Kubernetes client (small bodies and long-running
 * watches).
 *
 * This module, not libcurl, follows redirects for GET and HEAD: at most max_redirects, http(s)
 * only, and never from https to http. Custom headers, credentials and the client certificate
 * are dropped when a redirect leaves the origin, even if a later one leads back.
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
struct dc_http_req; /* one request */

int dc_http_new(struct dc_loop *loop, struct dc_http **ret, struct dc_err *err);
struct dc_memory_account;
/*
 * Returns how many receive threads the processors and `memory_bytes` allow, which may be 0.
 * Stores the memory that they need in *ret_bytes.
 */
unsigned dc_http_count_threads(uint64_t memory_bytes, uint64_t *ret_bytes);
/*
 * Lets up to this many threads receive and decrypt large responses, one each. The callbacks
 * still run on the loop. If a thread or its memory is not available, the loop does its work.
 * Call this before the first request. `account` may be NULL.
 */
void dc_http_allow_threads(struct dc_http *http, unsigned threads,
                           struct dc_memory_account *account);
struct dc_source_spec;
/*
 * Restricts the addresses that the pool may connect to, by the lists in `spec`; see
 * address_policy.h. Each resolved address is checked when its socket is opened, including after
 * redirects. A request fails with DC_DENIED if all of the host's addresses are refused.
 *
 * A proxy resolves names itself, so the name is first resolved locally too. If any address is
 * refused, the request fails with DC_DENIED without contacting the proxy. Names that do not
 * resolve locally are left to the proxy. The proxy's own address is not restricted.
 *
 * Call this before the first request. Later calls must pass the same lists, because open
 * connections are not rechecked. Changed or invalid lists fail with DC_BAD_INPUT.
 */
int dc_http_restrict_addresses(struct dc_http *http, const struct dc_source_spec *spec,
                               struct dc_err *err);
/*
 * Applies a source's network settings: its address lists (see dc_http_restrict_addresses()),
 * and its proxies and proxy CA for requests with `use_proxy_env`. Call this before the first
 * request. The proxies cannot be changed later. Fails with DC_BAD_INPUT if a proxy or the CA is
 * invalid.
 */
int dc_http_apply_network_settings(struct dc_http *http, const struct dc_source_spec *spec,
                                   struct dc_err *err);
/*
 * Limits the combined rate of all response bodies and of request bodies from send(). 0 means
 * unlimited. May be called again.
 */
void dc_http_set_rate_limit(struct dc_http *http, uint64_t bytes_per_s);
/*
 * Reads the limit from a variable that outlives the pool, instead of the argument of
 * dc_http_set_rate_limit(). The loop's thread may change it.
 */
void dc_http_follow_rate_limit(struct dc_http *http, const uint64_t *bytes_per_s);
/* Returns whether the rate limit is the likely bottleneck at the observed rate bytes_per_s. */
bool dc_http_is_limited(const struct dc_http *http, uint64_t bytes_per_s);
/* Returns the total body bytes received by the pool's requests. */
uint64_t dc_http_received(const struct dc_http *http);
/* Returns whether any of the pool's responses had `is_from_nginx` set. */
bool dc_http_has_reached_nginx(const struct dc_http *http);
/*
 * These let other protocols share the rate limit. The first returns how long to wait before
 * reading more, and the second charges bytes to the limit.
 */
uint64_t dc_http_wait_ms(struct dc_http *http);
void dc_http_charge_bytes(struct dc_http *http, uint64_t bytes);
/*
 * Sets the size of the connection cache. Above it, each finished request closes a connection. 0
 * selects the default of 128.
 */
void dc_http_keep_connections(struct dc_http *http, unsigned connections);
/*
 * Forgets the redirect target cached by `keep_mirror`, so the next request uses the original
 * URL.
 */
void dc_http_forget_redirect(struct dc_http *http);
/*
 * Sets a header to send only on requests that are redirected to url's origin from another
 * origin. Both strings are copied, and replace those of an earlier call.
 */
int dc_http_set_redirect_header(struct dc_http *http, const char *url, const char *line,
                                struct dc_err *err);
/*
 * Attaches shared user data, such as credentials, to the pool. Can be called only once. The
 * data is freed with the pool.
 */
void dc_http_attach(struct dc_http *http, void *what, void (*free_it)(void *what));
void *dc_http_attached(const struct dc_http *http); /* Returns NULL if nothing is attached. */
/* Frees the pool, cancelling its requests without callbacks. Accepts NULL. */
void dc_http_free(struct dc_http *http);

enum dc_http_take {
    DC_HTTP_TAKEN, /* All bytes were consumed. */
    /* Nothing was consumed. The same bytes are delivered again after dc_http_resume(). */
    DC_HTTP_FULL,
    DC_HTTP_STOP, /* End the request early. done() is called with DC_OK. */
};

/* The status and headers of the final response, after redirects. */
struct dc_http_head {
    int status;             /* 200, 206, 404, ...; 203 is reported as 200 */
    int64_t content_length; /* -1 if unknown. */
    /* Only the end of the connection ends the body, and no TLS shows that it is complete. */
    bool has_unmarked_end;
    bool has_range;                   /* Content-Range specifies a byte range. */
    uint64_t range_first, range_last; /* Inclusive bounds from Content-Range. */
    /* The total size from Content-Range, also set for a 416. 0 if it is '*' or absent. */
    uint64_t range_total;
    bool accept_ranges; /* The response has "Accept-Ranges: bytes" or status 206. */
    bool redirected;    /* The response comes from a redirect target. */
    bool cross_origin;  /* A redirect left the original origin, so credentials were dropped. */
    bool used_cached_redirect; /* The request went straight to a cached redirect target. */
    const char *etag; /* Verbatim, with quotes and W/, or NULL. Valid only during head(). */
    const char *last_modified;
    bool is_from_nginx; /* The Server header specifies nginx or OpenResty. */
    int64_t date_s;     /* The Date header as Unix time. Not positive if missing. */
    /* Last-Modified is old enough, compared with Date, to identify a single version. */
    bool last_modified_is_strong;
    const char *content_encoding; /* NULL if absent or "identity". Possibly truncated. */
    uint32_t retry_after_s;       /* 0 if absent. */
    const char *content_type;     /* NULL if absent or too long. */
    const char *authenticate;  /* WWW-Authenticate, preferring a Bearer challenge, or NULL. */
    const char *image_digest;  /* Docker-Content-Digest, or NULL. */
    const char *scan_progress; /* Decant-Scan-Progress from decant-gateway, or NULL. */
    const char *bucket_region; /* x-amz-bucket-region, or NULL. */
    const char *version;       /* x-amz-version-id, or NULL. */
    const char *sha256;        /* x-amz-checksum-sha256 in base64, or NULL. */
    /* The value and NAME of an x-amz-checksum-NAME header, or NULL. */
    const char *checksum, *checksum_name;
    bool checksum_is_whole; /* x-amz-checksum-type: FULL_OBJECT */
    /*
     * The Range header, "0-LAST", which reports how much of an upload the server has. May be
     * NULL.
     */
    const char *range;
    uint64_t chunk_min, chunk_max; /* OCI-Chunk-Min-Length and OCI-Chunk-Max-Length, or 0. */
    /* The Link header if it has rel="next", otherwise NULL. "" if it is too long. */
    const char *link;
    bool etag_is_opaque; /* The S3 object uses SSE-KMS or SSE-C, so its ETag is not an MD5. */
    /* The Location header of a response that was not followed as a redirect, or NULL. */
    const char *location;
    const char *url; /* The final URL, after redirects. */
};

/* Callbacks, all on the loop's thread. */
struct dc_http_events {
    /*
     * Optional. Receives the final response's headers. Return false to end the request, in
     * which case done() gets DC_OK.
     */
    bool (*head)(void *arg, const struct dc_http_head *head);
    /* Optional. Receives the response body, which is otherwise discarded. */
    enum dc_http_take (*body)(void *arg, const void *data, size_t len);
    /*
     * Optional. Returns the memory in which the body belongs, `ahead` bytes after the data that
     * body() has taken, and may reduce *len. Returns NULL if there is none. A receive thread
     * may write there until the request ends or is cancelled, and body() then gets that
     * pointer.
     */
    void *(*place)(void *arg, size_t ahead, size_t *len);
    /*
     * Required with `send_bytes`. Supplies up to cap bytes of the request body. Ending early or
     * returning -1 aborts the request with DC_REMOTE, since the caller knows the real cause.
     */
    ssize_t (*send)(void *arg, void *to, size_t cap);
    /*
     * Required. Called last and exactly once, unless the request is cancelled. err->kind is
     * DC_OK if the whole response arrived, whatever its status. The request is freed on return.
     */
    void (*done)(void *arg, int status, const struct dc_err *err);
    void *arg;
};

struct dc_temporary_login;

struct dc_http_spec {
    const char *method;         /* NULL means GET. */
    const char *url;            /* http:// or https:// */
    const char *const *headers; /* NULL-terminated "Name: value" lines, or NULL. */
    /*
     * Non-secret headers, such as Range and If-Range, which are also sent after cross-origin
     * redirects.
     */
    const char *const *plain_headers;
    /*
     * Send `plain_headers` only once a redirect has left the origin. If Hugging Face sees a
     * Range header, it signs a link that is valid for no other range.
     */
    bool plain_headers_after_redirect;
    const void *body; /* Copied. May be NULL. */
    size_t body_len;
    /*
     * Length of a body to stream from events->send, instead of `body`. Sending starts after 100
     * Continue or one second. Use together with `large_body`. With UINT64_MAX, the length is
     * unknown, and the body ends when events->send returns 0.
     */
    uint64_t send_bytes;
    const char *connect_to; /* "HOST:PORT" to connect to instead of the URL's host, or NULL. */
    const char *user, *password; /* For basic authentication, or NULL. */
    const char *bearer;          /* Bearer token, or NULL. */
    /*
     * Optional renewable credentials. Once set, they replace `user`, `password` and any header
     * with the same name as theirs.
     */
    struct dc_temporary_login *credentials;
    /*
     * If not NULL, sign the request for this region with AWS Signature Version 4, using `user`
     * and `password` as the S3 keys.
     */
    const char *s3_region;
    /* Hex SHA-256 of the body, for the S3 signature. NULL if there is no body. */
    const char *s3_body;
    const char *ca_file; /* If this and `ca_pem` are NULL, the system CAs are used. */
    const char *ca_pem;  /* Trusted CAs as PEM text, or NULL. */
    const char *cert_file, *key_file; /* Paths of the client certificate and key, or NULL. */
    const char *cert_pem, *key_pem;   /* The client certificate and key as PEM text. */
    bool insecure;                    /* do not verify the server */
    uint32_t connect_timeout_ms;      /* 0 means 10 s. */
    uint32_t total_timeout_ms;        /* 0 means no timeout. */
    /*
     * Close a connection if the peer acknowledges nothing for this long. 0 disables the check.
     */
    uint32_t dead_peer_s;
    /*
     * Fail if less than 1 byte/s arrives for this long, not counting back-pressure. 0 disables
     * the check.
     */
    uint32_t stall_timeout_s;
    bool allows_trickle;    /* Any byte within `stall_timeout_s` counts as progress. */
    unsigned max_redirects; /* If 0, a redirect is returned as an ordinary response. */
    /*
     * Optional. Returns true if a redirect of a request that is signed for `s3_region` should
     * be returned as an ordinary response.
     */
    bool (*refuses_redirect)(const struct dc_http_head *head, const char *s3_region);
    /*
     * Cache where this URL redirects to, and go there directly next time. See
     * dc_http_forget_redirect(). Cookies that the redirects set are sent with later requests.
     */
    bool keep_mirror;
    /*
     * Honour http_proxy and related settings. Set for sources, but not for the Kubernetes API.
     */
    bool use_proxy_env;
    /*
     * Use a dedicated connection, so that back-pressure reaches the server. This means
     * HTTP/1.1, unless the server supports only HTTP/2.
     */
    bool large_body;
};

/* The HTTP status of an error when a proxy denies access: RFC 9110 section 15.5.8. */
#define DC_HTTP_PROXY_DENIED 407

/*
 * Value of err->sys for failures that a quick retry will not fix, such as an unknown host or a
 * redirect loop.
 */
#define DC_HTTP_PERSISTENT_ERROR ENXIO
/* Value of err->sys if the server does not speak TLS. */
#define DC_HTTP_NO_TLS EPROTONOSUPPORT

/*
 * Starts a request, copying everything in spec. *ret is valid until done() returns or
 * dc_http_cancel() is called.
 */
int dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                  const struct dc_http_events *events, struct dc_http_req **ret,
                  struct dc_err *err);
/*
 * Resumes a request that was paused with DC_HTTP_FULL. Do not call this from body() or send().
 */
void dc_http_resume(struct dc_http_req *req);
/* Replaces the request's callbacks. May be called from one of them. */
void dc_http_set_events(struct dc_http_req *req, const struct dc_http_events *events);
/*
 * Cancels a request without further callbacks. Do not call this from one of its own callbacks.
 */
void dc_http_cancel(struct dc_http_req *req);

/* Returns an HTTP date in seconds since 1970, or -1 if it is invalid. */
int64_t dc_http_parse_date(const char *text);
