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
 * Servers close connections that are not read, S3 after about 20 seconds. The standby is
 * therefore replaced regularly by a new request from the download's position. The old one is
 * closed only after the new one is accepted.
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
};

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
