// SPDX-License-Identifier: Apache-2.0
/*
 * net/retrying_call.h - HTTP requests with automatic retries and resumable range reads.
 *
 * A call is one request together with its retries. A rejected request is repeated either
 * immediately or after a backoff. struct dc_call_server holds the behaviour specific to a type
 * of server, such as an object store or a container registry.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "base/time/backoff.h"
#include "base/volume/extents.h"
#include "decant/err.h"
#include "net/http.h"
#include "net/loop.h"

/* --- Retry delays, also used by downloads that do not use struct dc_call --- */

/*
 * If a server's Retry-After is longer than this, the call fails and the caller decides when to
 * retry.
 */
#define DC_RETRY_AFTER_MAX_S 60u

/*
 * Returns the backoff delay after `failures` consecutive failures. It is at least the server's
 * Retry-After (0 if absent), up to DC_RETRY_AFTER_MAX_S.
 */
uint64_t dc_retry_wait_ms(const struct dc_backoff *b, unsigned failures,
                          uint32_t retry_after_s);
/*
 * Writes the status text "WHO is asked again at TIME: WHY". Leaves ret unchanged if the wait is
 * under a second.
 */
void dc_retry_describe(const char *who, uint64_t wait_ms, const struct dc_err *why, char *ret,
                       size_t size);

/* --- Calls --- */

#define DC_ETAG_SIZE 256

struct dc_call;

/* Settings and callbacks shared by all calls to one server. The strings are borrowed. */
struct dc_call_server {
    struct dc_loop *loop;
    struct dc_http *http;
    const char *ca_pem; /* NULL selects the system CAs. */
    bool insecure;
    unsigned max_tries;        /* Maximum retries per call, not counting the first attempt. */
    struct dc_backoff backoff; /* If zeroed, the backoff grows from 250 ms to 10 s. */
    /*
     * Sets the URL, credentials and headers in *ask before each attempt. They must stay valid
     * as long as the call.
     */
    int (*prepare_request)(struct dc_call *c, struct dc_http_spec *ask, struct dc_err *err);
    /*
     * Called if c->status is 300 or above, to set *err. DC_REMOTE and DC_TIMEOUT are retried
     * after a backoff. Returns true to retry immediately, and must itself limit how often it
     * does so.
     */
    bool (*on_error_status)(struct dc_call *c, struct dc_err *err);
    /*
     * Optional. Called if no response arrived, with the reason in *err. Returns true to retry
     * immediately.
     */
    bool (*on_no_response)(struct dc_call *c, struct dc_err *err);
    /*
     * Optional. Validates a response with a status below 300, and returns -1 if it does not
     * confirm success.
     */
    int (*check)(struct dc_call *c, struct dc_err *err);
    /* Polled by the blocking functions. Returns true to cancel. */
    bool (*stopped)(void *arg);
    void *arg;
    /*
     * The server's name in `wait_reason`, such as "the registry". Setting it also enables
     * slow-response detection. If NULL, `wait_reason` contains only the last error.
     */
    const char *display_name;
    char wait_reason[256]; /* Status text that explains why a request is waiting, or "". */
};

/*
 * A byte range to read with GET. Each byte is delivered once, in order: a retry requests only
 * the rest, and repeated bytes are skipped if the server ignores ranges.
 *
 * The call also succeeds if the file ends before `end`. Later calls may continue with the same
 * struct. Fails with DC_CHANGED if the file's ETag changes.
 */
struct dc_call_range {
    /* The next offset to read, and the exclusive end (UINT64_MAX for end of file). */
    uint64_t at, end;
    /*
     * Receives the data at offset `at`, which is advanced afterwards. An error ends the call
     * without a retry.
     */
    int (*take)(struct dc_call_range *r, const void *data, size_t len, struct dc_err *err);
    /*
     * Like take(), for zeros. Required if the request accepts DC_EXTENTS_TYPE, and otherwise
     * NULL.
     */
    int (*take_zeros)(struct dc_call_range *r, uint64_t len, struct dc_err *err);
    bool has_extents; /* The latest response has that type. */
    /* The file's size, or 0 if unknown. Set before the first data is delivered. */
    uint64_t total;
    char etag[DC_ETAG_SIZE]; /* ETag of the data received so far, or "". */
};

/* A request body that is generated while it is sent. */
struct dc_call_stream {
    /*
     * Produces 1 to cap bytes at offset `at`. Each attempt restarts at 0. An error ends the
     * call without a retry.
     */
    int (*read)(struct dc_call_stream *s, uint64_t at, void *to, size_t cap, size_t *ret,
                struct dc_err *err);
};

struct dc_call {
    struct dc_call_server *server;
    const char *method;
    const void *body;              /* Borrowed. May be NULL. */
    struct dc_call_stream *stream; /* Alternative to `body`. Borrowed. */
    size_t len;                    /* Length of `body` or `stream`. */
    bool no_retry;                 /* Do not retry. */
    /* The range to read, borrowed. If NULL, the response body is stored in `text`. */
    struct dc_call_range *read;
    /* Optional. Called from the loop when the call finishes. It may restart or end the call. */
    void (*done)(struct dc_call *c);

    /* --- The response, valid once the call has finished --- */
    bool finished;
    struct dc_err err;
    int status;
    char etag[DC_ETAG_SIZE], region[64], authenticate[2048], sha256[64], range[64];
    char *location; /* The Location header, or NULL. Owned by the call. */
    /*
     * The final URL if a redirect left the original origin, otherwise NULL. Owned by the call.
     */
    char *foreign_url;
    int64_t date_s;
    char modified[40], image_digest[160], content_type[128], version[256], scan_progress[48];
    /* A registry's limits on upload chunks, or 0 if not reported. */
    uint64_t chunk_min, chunk_max;
    int64_t length;     /* Content-Length, or -1. */
    struct dc_buf text; /* The response body. Limited to 1 MiB unless text.max is raised. */
    unsigned tries;     /* Retries so far. */
    /*
     * An attempt was sent, but its response was lost, so the server may still be working on it.
     */
    bool has_lost_response;

    /* --- Private --- */
    struct dc_http_req *req;
    struct dc_loop_timer retry_timer, speed_timer;
    uint64_t bytes_since_check; /* Body bytes received since the last speed check. */
    /* Consecutive speed checks that were too slow, and how many of those saw any data. */
    unsigned slow_checks, trickles;
    size_t sent;
    uint64_t skip; /* Bytes of this body to discard, because they precede the range's offset. */
    struct dc_extent_parser records;
    uint32_t retry_after_s;
    char range_header[64];
    const char *range_headers[2];
};

/*
 * Starts a call. The caller sets the request fields. The rest must be zero, or left from a
 * finished call. If the call cannot start, it is already finished on return and done() is not
 * called. Release it with dc_call_end().
 */
void dc_call_start(struct dc_call *c);
/*
 * Starts a call and runs the loop until it finishes. Fails with the call's error or
 * DC_CANCELLED.
 */
int dc_call_run(struct dc_call *c, struct dc_err *err);
/* Cancels the call if it is running, and releases it. Accepts a zeroed struct. */
void dc_call_end(struct dc_call *c);
/* Returns the response body, never NULL. */
const char *dc_call_text(const struct dc_call *c);

/* Returns whether a finished call failed with an error that is worth retrying soon. */
bool dc_call_is_retryable(const struct dc_call *c);
/*
 * Runs the loop for the backoff delay after `tries` failures. Fails with DC_CANCELLED if
 * stopped.
 */
int dc_call_wait_backoff(struct dc_call *c, unsigned tries, struct dc_err *err);
/*
 * Runs a best-effort cleanup request after a failure or cancellation. Makes one attempt of at
 * most a few seconds, and ignores the result.
 */
void dc_call_run_cleanup(struct dc_call *c);

/* Waits for events and runs one loop iteration. Fails with DC_CANCELLED if stopped. */
int dc_call_server_step(struct dc_call_server *s, struct dc_err *err);
