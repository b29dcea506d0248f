// SPDX-License-Identifier: Apache-2.0
/*
 * push/call.h - one request to a server that stores a disk, tried again while that can help.
 *
 *   start -> [refused: again at once, or later] -> over
 *
 * What kind of server it is says struct dc_call_server: a bucket or a container registry.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "decant/err.h"
#include "net/http.h"
#include "net/loop.h"

#define DC_ETAG_SIZE 256

struct dc_call;

/* Set by its owner; the strings are borrowed. */
struct dc_call_server {
    struct dc_loop *loop;
    struct dc_http *http;
    const char *ca_pem; /* NULL: the system's */
    bool insecure;
    unsigned max_tries; /* of each call, beyond the first */
    /* Add url, login and headers to *ask; all lives as long as the call. */
    int (*address)(struct dc_call *c, struct dc_http_spec *ask, struct dc_err *err);
    /* The answer is c->status, 300 or above: set *err to the reason. True: ask again at once. */
    bool (*refused)(struct dc_call *c, struct dc_err *err);
    /* NULL, or looks at an answer below 300: -1 if it does not prove what was asked for. */
    int (*check)(struct dc_call *c, struct dc_err *err);
    /* True: whoever wants the disk there has changed his mind. In the loop's thread. */
    bool (*stopped)(void *arg);
    void *arg;
    char waits[200]; /* why a request waits for its next try; "": none does */
};

struct dc_call {
    struct dc_call_server *server;
    const char *method;
    const void *body; /* borrowed; NULL: none */
    size_t len;
    bool once; /* it is not tried again */
    /* NULL, or takes the body of a good answer instead of text. False: that is enough. */
    bool (*take)(struct dc_call *c, const void *data, size_t len);

    /* --- The answer, once it is over --- */
    bool over;
    struct dc_err err;
    int status;
    char etag[DC_ETAG_SIZE], location[4096], region[64], authenticate[2048], sha256[64],
        range[64];
    char modified[40], image_digest[80];
    int64_t length; /* -1: not told */
    struct dc_buf text;
    unsigned tries; /* that failed */

    /* --- Its own --- */
    struct dc_http_req *req;
    struct dc_loop_timer again;
    size_t sent;
    uint32_t retry_after_s;
};

/* server, method, body and len are set, the rest is zero, or of an earlier call that is over. Ends in dc_call_end(). */
void dc_call_start(struct dc_call *c);
/* Start it and run the loop until it is over: -1 is its failure, or DC_CANCELLED. */
int dc_call_run(struct dc_call *c, struct dc_err *err);
void dc_call_end(struct dc_call *c); /* over or not; a zeroed one is allowed */

/* Run the loop for as long as a call would wait after this failure, the one of so many tries. DC_CANCELLED: it was stopped. */
int dc_call_pause(struct dc_call *c, unsigned tries, struct dc_err *err);

/* Run the loop until something has happened. DC_CANCELLED: it was stopped. */
int dc_call_server_step(struct dc_call_server *s, struct dc_err *err);
