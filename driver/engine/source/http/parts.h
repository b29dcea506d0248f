// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/parts.h - the internals of source/http/parallel_ranges.h.
 *
 *   part.c             one range request
 *   part_size.c        chooses the size of the next part
 *   part_queue.c       requests the parts, and delivers their data in file order
 *   long_parts.c       parts whose data the consumer pulls in any order
 *   parallel_ranges.c  measures the throughput, and starts and stops the parts
 */
#pragma once
#include <sys/queue.h>

#include "base/num.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "source/http/reorder_window.h"

#define PART_MIN_BYTES (256 * DC_KIB)

struct part {
    TAILQ_ENTRY(part) link;
    struct source_parts *parts;
    struct dc_http_req *req; /* NULL once the response has ended, whether complete or not. */
    uint64_t from, got, to;  /* File offsets: start, next byte to receive, end. */
    bool was_retried;

    /* A long part has a window of its own. Other parts share that of `source_parts`. */
    bool is_long;
    struct reorder_window own_window;
    struct dc_memory_charge own_memory;
    uint64_t pulled; /* The consumer has pulled the range [from, pulled) out of order. */

    /* State of the part's latest request. */
    uint64_t request_offset; /* Value of `got` when the request started. */
    uint64_t request_end;    /* Exceeds `to` if the part has been split since. */
    uint64_t requested_ms;
    uint64_t answered_ms; /* When the response began, or 0. */
    /* When data last arrived, or 0 if none has since the request started or resumed. */
    uint64_t last_data_ms;
    /* The request is paused until its window reaches this offset. 0 if not paused. */
    uint64_t waits_for;
    uint32_t retry_after_s;
    struct dc_err err;
};

struct source_parts {
    struct source_http *owner;
    struct dc_parallel_ranges *shared;
    struct dc_loop_timer measure, queue_timer;
    /* Time and byte counters at the start of the current sample. */
    uint64_t sampled_ms, received, taken;
    /* Smoothed rates of this download, and of all downloads that share its rate limit. */
    uint64_t recent_rate, shared_rate;
    struct throughput_sample sample;

    /* The remaining fields are valid only while parts_have_window() is true. */
    TAILQ_HEAD(, part) queue; /* In file order. */
    unsigned queued;          /* Number of parts in the queue. */
    struct reorder_window window;
    /* Memory reserved for the reorder window, which limits its size. */
    struct dc_memory_charge memory;
    uint64_t own_bytes; /* Memory reserved by all long parts. */
    bool was_refused_memory;
    uint64_t next_offset; /* Offset of the first byte not yet requested. */
    uint64_t part_ms;     /* Duration of the slowest recent part, or 0 if none has completed. */
    uint64_t completed;
    uint64_t part_rate; /* Rate of the part that has completed last. */
    /* See part_size_get_surplus(). In percent of what a connection receives in a round trip. */
    unsigned surplus_percent;
    struct part *draining;  /* The long part that the consumer has last pulled from, or NULL. */
    struct overlap overlap; /* The start of the first part. */
    size_t min_overlap;     /* Bytes to compare with the stream before parts replace it. */
    /* How long the parts' combined rate has been below half the single-stream rate. */
    uint64_t starved_ms;
    struct dc_err slow_down; /* The 429 or 503 error that is delaying new parts, if any. */
};

static inline bool parts_have_window(const struct source_parts *p)
{
    return p->shared->active_source == p->owner;
}

/* Returns true once the stream and the first part have both delivered the bytes to compare. */
static inline bool parts_have_overlap(const struct source_parts *p)
{
    return DC_MIN(p->owner->stream_overlap.len, p->overlap.len) >= p->min_overlap;
}

/* --- part.c --- */

/*
 * Schedules queue processing. A timer is used so that a part is never retried or freed inside
 * its own callback.
 */
void parts_wake(struct source_parts *p);
/* Returns a part for the range [from, to) that is not queued yet, or NULL if out of memory. */
struct part *part_new(struct source_parts *p, uint64_t from, uint64_t to);
/* Requests the part's missing bytes. Errors are stored in `part->err`. */
void part_request(struct part *part);
/* Resumes the request if it is paused and its window has room again. */
void part_resume(struct part *part);
/* Decides whether to request the rest of an incomplete part. */
bool part_should_retry(struct part *part);
void part_cancel(struct part *part);
/* Cancels and frees a queued part. Returns the next one in the queue. */
struct part *part_free(struct part *part);
struct reorder_window *part_get_window(struct part *part);
/* Frees the window of a long part, if it still has one. */
void part_release_window(struct part *part);
/* Returns the bytes per second of the latest request since `since_ms`. */
uint64_t part_get_rate(const struct part *part, uint64_t since_ms);
/* Passes data at the source's position to the receive buffer. Returns how much fits. */
size_t parts_deliver(struct source_parts *p, const char *data, size_t len);
/* Counts bytes of a part as consumed by the source. */
void parts_count_delivered(struct source_parts *p, size_t len);
bool parts_is_throttling_error(const struct dc_err *err);

/* --- part_size.c --- */

uint64_t parts_get_window_share(const struct dc_parallel_ranges *a);
/* Returns the size to which all windows together may grow. */
uint64_t parts_get_memory_limit(const struct source_parts *p);
/* Returns how many bytes of each short part may wait in its socket for room in the window. */
uint64_t part_size_get_surplus(const struct source_parts *p);
/* Adapts the surplus to the rate at which a short part has been received. */
void part_size_adapt_surplus(struct source_parts *p, uint64_t rate);
/* Return the size of the part at `p->next_offset`. */
uint64_t part_size_choose_short(const struct source_parts *p);
uint64_t part_size_choose_long(const struct source_parts *p);

/* --- part_queue.c --- */

/* The callback of `queue_timer`. */
void parts_process_queue(struct dc_loop_timer *t);
void parts_close_window(struct source_parts *p);
void parts_return_to_stream(struct source_parts *p);
/* Delays new parts after a failure, and reduces the connection count if that may help. */
void parts_back_off(struct source_parts *p, const struct dc_err *why, uint32_t retry_after_s);
/* Returns the number of requests that receive data, including the stream. */
unsigned parts_count_receiving(const struct source_parts *p);

/* --- long_parts.c --- */

/* Returns true if the part at `p->next_offset` should be a long one. */
bool long_parts_are_wanted(const struct source_parts *p);
/* Like part_new(), for a long part. Returns NULL if there is no memory for its window. */
struct part *long_part_new(struct source_parts *p, uint64_t from, uint64_t to);
/*
 * Gives the end of the part that would finish last to a new request. Returns false if no part
 * would finish sooner that way.
 */
bool long_parts_split_slowest(struct source_parts *p);
/* Returns a part that has data to be pulled out of order, or NULL. */
struct part *long_parts_find_ready(const struct source_parts *p);
