// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/standby_response.h - a paused response for the rest of the file, kept while
 * ranges are read.
 *
 * Servers check signatures, tokens and quotas when a request begins, and let a running response
 * finish. That response also keeps its version when the file is replaced. So a download that
 * leaves its stream for ranges pauses it, and can complete on it if further requests are
 * refused.
 *
 * Servers close connections that are not read, S3 after about 20 seconds. If access can expire,
 * the standby is therefore replaced by a new request from the download's position: once,
 * shortly before a known expiry, and otherwise regularly. The old one is closed only after the
 * new one is accepted.
 *
 * As a reverse proxy, nginx reads up to 1 GiB of each paused response from its backend. Such a
 * server gets no regular replacements, and keeps a standby only while an expiry may be near.
 */
#pragma once
#include "net/http.h"

struct source_http;

struct http_paused {
    struct dc_http_req *req; /* NULL if there is no response. */
    uint64_t at, end; /* The unread range. `end` is UINT64_MAX for the end of the file. */
};

/* Initialize to zero, except for `on_refused`. */
struct http_standby {
    struct http_paused current, replacement;
    /* Called if the server rejects the replacement request. */
    void (*on_refused)(struct source_http *s);
    struct dc_loop_timer timer;
    bool needs_connection; /* The replacement request is waiting for a free connection. */
    bool is_buffered;      /* A proxy downloads the paused response anyway. */
    bool may_expire_any_time;
    uint64_t expires_ms; /* When the URL's signature expires, by dc_clock_ms(), or 0. */
};

/* Call with the first response, to determine whether a standby is useful and what it costs. */
void http_standby_inspect_server(struct source_http *s, const struct dc_http_head *head);
/* Returns true if a response for the rest of the file would only cause traffic at a proxy. */
bool http_standby_is_costly(const struct source_http *s);
/* Call once ranges work. Closes a costly standby, and limits the size of later requests. */
void http_standby_release_if_costly(struct source_http *s);

/*
 * Pauses the current response and keeps it as the standby. Returns false, leaving `s->req`
 * untouched, if it is not worth keeping. After a successful call, a body callback must return
 * DC_HTTP_FULL.
 */
bool http_standby_keep(struct source_http *s);
/* Returns true if the paused response can deliver [from, to). */
bool http_standby_covers(const struct source_http *s, uint64_t from, uint64_t to);
/* Detaches and returns the paused response. The caller must set its callbacks and resume it. */
struct http_paused http_standby_take(struct source_http *s);
/* Returns how many connections the standby and its replacement use or are waiting for. */
unsigned http_standby_count_connections(const struct source_http *s);
void http_standby_close(struct source_http *s);
