// SPDX-License-Identifier: Apache-2.0
/*
 * web/http_server.h - a small HTTP server for metrics and health checks.
 *
 * It serves GET and HEAD on fixed paths, and returns 405 or 404 otherwise. A server either
 * speaks plain HTTP to everybody and never reads a token, or requires TLS and authorisation for
 * every request.
 *
 * Each connection gets one request, 16 KiB of headers and 10 s in total. There are at most 32
 * connections, and 8 per address. One thread handles connections and non-blocking routes, and a
 * second runs the routes that may block.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/err.h"

/* Maximum size of a response body. The metrics of 20,000 PVCs with long names fit. */
#define DC_WEB_BODY_MAX (32u << 20)

struct dc_web_route {
    const char *path; /* Such as "/metrics". NULL ends the table. */
    const char *help; /* Short description, shown on the 404 page. */
    const char *type; /* Content-Type, or NULL for UTF-8 plain text. */
    /*
     * Writes the body and returns the HTTP status. Returning -1 sends 500 with the text of
     * `err`. At most one blocking and one non-blocking handler run at a time.
     */
    int (*answer)(void *arg, struct dc_buf *ret, struct dc_err *err);
    void *arg;
    /* The handler may block for a second or two. Otherwise it must not block. */
    bool may_block;
};

struct dc_web;

/*
 * Starts serving on "ADDRESS:PORT". See web_listen() in http_server.c for the syntax and
 * errors. `routes` must outlive the server.
 */
int dc_web_start(const char *endpoint, const struct dc_web_route *routes, struct dc_web **ret,
                 struct dc_err *err);

struct dc_web_tls {
    /*
     * Contains tls.crt and tls.key, which are read again when they change. Connections are
     * closed until both exist.
     */
    const char *cert_dir;
    /*
     * Returns 200 to admit a request, or writes why not and returns another HTTP status.
     * `token` is the bearer token, or NULL. `client` is the numeric address. It runs on the
     * thread of the blocking routes, and may block for a few seconds.
     */
    int (*authorize)(void *arg, const char *token, const char *client, struct dc_buf *ret);
    void *arg;
};
/* Like dc_web_start(), with TLS 1.2 or 1.3. `tls` must outlive the server. */
int dc_web_start_tls(const char *endpoint, const struct dc_web_route *routes,
                     const struct dc_web_tls *tls, struct dc_web **ret, struct dc_err *err);

int dc_web_port(const struct dc_web *web);
/* Closes all connections, waits for running handlers and frees the server. Accepts NULL. */
void dc_web_stop(struct dc_web *web);
