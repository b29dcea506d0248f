// SPDX-License-Identifier: Apache-2.0
/*
 * web/web.h - a small HTTP server for what a process tells of itself: metrics and health.
 *
 * GET and HEAD of a few fixed paths; anything else is 405 or 404 with a list of what there is. No
 * TLS, no log-in: what is served must be fit for whoever reaches the address. One request a
 * connection, 32 connections at once and 8 from one address, 16 KiB of headers, 10 s for all of it,
 * so that nobody can hold the server up for longer. It has one thread for connections and the routes
 * that answer at once, and one for those that may have to wait.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/err.h"

/* Bytes that an answer may have. */
#define DC_WEB_BODY_MAX (1u << 20)

struct dc_web_route {
    const char *path; /* "/metrics"; NULL ends the table */
    const char *help; /* a few words for the list of paths */
    const char *type; /* of the content; NULL: plain text in UTF-8 */
    /*
     * Write the body and return the HTTP status. -1, with *err: 500 with its text. One at a time of
     * those that wait, and one of the others beside it.
     */
    int (*answer)(void *arg, struct dc_buf *ret, struct dc_err *err);
    void *arg;
    bool waits; /* it may block, for a second or two; others must not */
};

struct dc_web;

/*
 * Listen on "ADDRESS:PORT" (see web.c for it and its errors) and serve. The routes are borrowed
 * and outlive the server.
 */
int dc_web_start(const char *endpoint, const struct dc_web_route *routes, struct dc_web **ret,
                 struct dc_err *err);
int dc_web_port(const struct dc_web *web);
/* Cut off what is being served, free. NULL is allowed. No route runs any more on return. */
void dc_web_stop(struct dc_web *web);
