// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/http_source.h - internal state of an HTTP source, shared by the files that
 * implement it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/time/clock.h"
#include "bucket/session.h"
#include "location/spec_fields.h"
#include "net/http.h"
#include "net/loop.h"
#include "net/url.h"
#include "registry/client.h"
#include "source/http/any_order.h"
#include "source/http/bucket_object.h"
#include "source/http/head_cache.h"
#include "source/http/overlap.h"
#include "source/http/overwrite_check.h"
#include "source/http/prefetch.h"
#include "source/http/prefix_hash.h"
#include "source/http/pulled_ranges.h"
#include "source/http/range_test.h"
#include "source/http/standby_response.h"
#include "source/receive_buffer.h"
#include "source/source.h"

enum http_state {
    HTTP_REPLAYING,   /* Delivering the cached start of the file, or a prefetched range. */
    HTTP_TESTING,     /* A seek is waiting for the range test. */
    HTTP_PREFETCHING, /* A seek is waiting for a prefetched range. */
    HTTP_REQUESTING,
    HTTP_RECEIVING,
    HTTP_IN_PARTS,
    HTTP_WAITING,
    HTTP_ENDED,
    HTTP_FAILED
};

/* State of the check for slow downloads, which runs every two seconds. */
struct http_rate_check {
    /* Bytes received by this source, and by the whole HTTP client, at the last check. */
    uint64_t taken, received;
    bool was_full;        /* The receive buffer has been full since the last check. */
    unsigned slow_checks; /* Consecutive checks below the minimum rate. */
    unsigned trickles;    /* Slow checks in which at least some data arrived. */
};

/* State of the main request and its response. Reset for each new one. */
struct http_response_state {
    uint64_t from;          /* The source's position when the response began. */
    uint64_t end;           /* End offset of the body, or UINT64_MAX for the end of the file. */
    uint64_t skip;          /* Body bytes to discard before the source's position is reached. */
    uint64_t first_byte_ms; /* When the body began, by dc_clock_ms(), or 0. */
    uint32_t retry_after_s;
    bool is_partial; /* The status is 206. */
    bool redirected;
    bool link_is_stale;     /* The server rejected a cached redirect target. */
    bool validator_differs; /* Only its ETag or date made the response unacceptable. */
    bool comparing;         /* Skipped bytes are being compared with those received earlier. */
    bool was_standby;
    struct http_rate_check rate;
};

/* See source/http/any_order.h. Reset by each seek. */
struct http_any_order {
    uint64_t from, to;
    struct pulled_ranges pulled;
};

struct source_http {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_source_copy spec;
    struct dc_source_options options;
    char expected[DC_VERSION_TEXT]; /* Copy of `options.validator`, or "" for any version. */
    char name[DC_URL_NAME];
    struct source_object *object; /* NULL unless the source is a bucket object. */
    struct dc_google_token_fetch *token_request; /* Token request in progress, or NULL. */
    struct dc_blob_auth auth;                    /* Used if `options.registry` is set. */

    struct dc_http *http;
    bool owns_http;
    struct dc_http_req *req; /* The main request in flight, or NULL. */
    struct dc_loop_timer retry;
    enum http_state state;
    /*
     * The error in HTTP_FAILED. In other states, the error to report when the current request
     * ends.
     */
    struct dc_err err;
    struct http_response_state response;

    struct receive_buffer buffer;
    uint64_t from, to; /* The file range to read. `to` is UINT64_MAX for the end of the file. */
    uint64_t got;      /* Offset of the next byte to receive. */
    uint64_t out;      /* Offset of the next byte to deliver. */
    uint64_t total;    /* File size, or 0 if unknown. */
    /* The file's version can be verified, so the download may resume with a range request. */
    bool can_resume;
    bool ranged;                /* The request had a Range header. */
    bool is_served_elsewhere;   /* The last accepted response came from another origin. */
    uint64_t max_request_bytes; /* Limit for each request of the stream, or 0 for none. */
    unsigned tries;             /* Consecutive failures. */
    /* Hash of the bytes received from offset 0, for comparison after a restart. */
    struct source_prefix *prefix;
    bool restarted; /* The current request restarts the download at byte 0. */
    uint64_t taken; /* Total body bytes consumed, including skipped ones. */
    /* Bytes that other users of the HTTP client had received at the last failure. */
    uint64_t others_received;
    struct dc_loop_timer rate_timer;
    /* Parallel download state (source/http/parallel_ranges.h), or NULL if not started. */
    struct source_parts *parts;
    bool (*continue_in_parts)(struct source_http *s); /* See parallel_ranges_take_over(). */
    struct overlap stream_overlap; /* What the stream received where the first part begins. */
    struct http_any_order any_order;
    struct http_head_cache head_cache;
    struct http_prefetch prefetch;
    struct http_standby standby;
    struct http_range_test range_test;
    struct http_overwrite_check overwrite_check;
    bool has_sought;
    /* See source/http/provable_end.h. The first is about the last accepted response. */
    bool lacks_provable_end, needs_provable_end;
    /* Start time of the last request, and the shortest wait for response headers so far. */
    uint64_t requested_ms, latency_ms;
    uint64_t first_response_ms;
    /* After a rejected range, prefer resuming the paused download until this time. */
    uint64_t refused_until_ms;
    /* Timeouts while waiting for the first response. Each doubles the stall timeout. */
    unsigned header_timeouts;
    /* Wake the consumer once this many bytes are buffered. 0 if it is not waiting. */
    size_t wanted;
};

/* Performs a state transition. No other function may change `s->state`. */
void source_http_enter(struct source_http *s, enum http_state next);
/* Starts fetching the rest of the current range. */
int source_http_fetch(struct source_http *s, struct dc_err *err);
/*
 * Cancels the main request, its timers and any authentication, without running their callbacks.
 */
void source_http_stop(struct source_http *s);
/*
 * Delivers the cached `len` bytes at file offset `off`, from the source's position on. Returns
 * false if the next byte must come from the network.
 */
bool source_http_replay(struct source_http *s, const char *data, uint64_t off, size_t len);
/* Returns the end offset of the range being read, or UINT64_MAX if unknown. */
uint64_t source_http_range_end(const struct source_http *s);
/* Returns true if the whole range has been received. */
bool source_http_received_all(const struct source_http *s);
/* Fails with DC_UNSUPPORTED if the caller needs a provable end, and the response has none. */
int source_http_check_end(const struct source_http *s, struct dc_err *err);
/* Formats the time `in_ms` from now as RFC 3339, and returns `ret`. */
const char *source_http_format_time(uint64_t in_ms, char ret[DC_RFC3339_SIZE]);
/* Fails with DC_TIMEOUT if the request is too slow. The caller must then cancel it. */
int source_http_check_rate(struct source_http *s, struct dc_err *err);
/* Returns how many seconds the server may send nothing before the request times out. */
uint32_t source_http_get_stall_timeout(const struct source_http *s);
/* Schedules the next check of the download rate. */
void source_http_arm_rate_timer(struct source_http *s);
/* Timer callback that aborts a request that is too slow. */
void source_http_on_rate_timer(struct dc_loop_timer *t);
/* Timer callback that retries or continues the download. */
void source_http_on_retry_timer(struct dc_loop_timer *t);

/* Returns true if data before the current position is unlikely to be needed again. */
bool source_http_reads_forward(const struct source_http *s);
/*
 * Returns true if the cached start of the file and the paused response together cover the whole
 * file.
 */
bool source_http_can_rewind(const struct source_http *s);
/*
 * Recovers from rejected range requests by resuming the standby response, or by failing so that
 * the caller can rewind to it. Returns false, without changing anything, if there is no usable
 * standby.
 */
bool source_http_fall_back(struct source_http *s);
void source_http_set_range_outcome(struct source_http *s, enum dc_range_outcome outcome);

/* --- Requests: request.c --- */

/*
 * Describes a request for the range [from, to), or for the whole file if `is_ranged` is false.
 */
struct http_wanted_range {
    bool is_ranged, is_conditional;
    bool only_head; /* Use the HEAD method. */
    uint64_t from, to;
    uint32_t stall_timeout_s;
    bool hides_range_from_origin; /* See `plain_headers_after_redirect` in net/http.h. */
};

/*
 * Returns the file's validators, or the expected ones before the first response. "" matches any
 * version.
 */
const char *source_http_get_validators(const struct source_http *s);
int source_http_start_request(struct source_http *s, const struct http_wanted_range *r,
                              const struct dc_http_events *events, struct dc_http_req **ret,
                              struct dc_err *err);
/*
 * Requests [from, to) with the main stream's credentials and file version. Fails with DC_DENIED
 * if the token must be renewed first.
 */
int source_http_request_range(struct source_http *s, uint64_t from, uint64_t to,
                              const struct dc_http_events *events, struct dc_http_req **ret,
                              struct dc_err *err);
/* Call when a limited request has ended, to size the next one. */
void source_http_adapt_request_limit(struct source_http *s);
/* Checks that `head` is a valid response to source_http_request_range(). */
int source_http_check_range(const struct source_http *s, const struct dc_http_head *head,
                            uint64_t from, uint64_t to, struct dc_err *err);

/* --- Used by parallel ranges --- */

/* Pauses or cancels the main stream when parallel ranges take over. */
void source_http_pause_stream(struct source_http *s);
/*
 * Returns from parallel ranges to the main stream. If `why` is not NULL, handles it as an error
 * of the stream, with the usual retry delay.
 */
void source_http_resume_stream(struct source_http *s, struct dc_err *why,
                               uint32_t retry_after_s);
/*
 * Appends data to the receive buffer, except for bytes that were pulled out of order. Returns
 * the number of bytes consumed.
 */
size_t source_http_put(struct source_http *s, const char *data, size_t len);
/* Returns true if the byte at the source's position was pulled out of order. */
bool source_http_is_at_pulled(const struct source_http *s);
/* Moves past such bytes. Returns false if the receive buffer has to be emptied first. */
bool source_http_skip_pulled(struct source_http *s);
/* Wakes the consumer if its data is ready. Must not be called inside a pull. */
void source_http_wake(struct source_http *s);
/* Like source_http_wake(), for data outside the receive buffer. */
void source_http_force_wake(struct source_http *s);
/* Call when a response begins. */
void source_http_record_latency(struct source_http *s, uint64_t requested_ms);
