// SPDX-License-Identifier: Apache-2.0
/*
 * source/push_source.h - where other threads put the bytes of a source: the way into a fill of an upload,
 * and of a volume on another node.
 *
 * One fill pulls from it on its loop; one sender at a time puts. What is put waits in a small
 * buffer, and a put waits for room there, so the sender is no faster than the fill.
 *
 * The push source says which byte it wants next. That is the one behind the last one put, until the fill
 * seeks: one that goes on with an earlier try wants only what that has not left durable. For this
 * the first bytes, by which a fill tells what the image is, may be given when the push source is made.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "decant/err.h"

struct dc_push_source;

/* As many bytes as a fill looks at before it knows what it reads. */
#define DC_PUSH_SOURCE_HEAD_BYTES 4096u

struct dc_push_source_start {
    size_t buffer_bytes; /* more than the head has                                         */
    uint64_t total;      /* of the whole source; 0: the first put says it, or nobody        */
    const void *head;    /* the first bytes, which need not be put; NULL, 0: none          */
    size_t head_len;
    const char *validator; /* "": what was sent once cannot be gone on with                 */
};

int dc_push_source_new(const struct dc_push_source_start *start, struct dc_push_source **ret,
                       struct dc_err *err);
/* The fill has ended, and nobody puts any more. NULL is allowed. */
void dc_push_source_free(struct dc_push_source *in);

struct dc_push_source_state {
    uint64_t wanted; /* the byte to put next                                          */
    uint64_t total;  /* 0: not known                                                  */
    bool ready;      /* the fill knows which byte it wants                            */
    bool ended;      /* all has been put                                              */
    bool closed;     /* the fill takes no more                                        */
};

/* All of these: any thread. */
void dc_push_source_get_state(struct dc_push_source *in, struct dc_push_source_state *ret);
/* Wait for a change of ready or closed, ms at most. */
void dc_push_source_wait_ready(struct dc_push_source *in, uint32_t ms);
/* Wait until the bytes before off have been put, by others; ms at most. */
void dc_push_source_wait_wanted(struct dc_push_source *in, uint64_t off, uint32_t ms);
/*
 * How many bytes the whole source has; before the first byte that the fill gets. DC_PRECONDITION
 * when something else was said before.
 */
int dc_push_source_total(struct dc_push_source *in, uint64_t total, struct dc_err *err);
/*
 * Put len bytes that begin at off. Waits for room, ms at most, so fewer may be taken: *ret says how
 * it stands then. DC_PRECONDITION when off is not the byte wanted; DC_BAD_INPUT beyond total.
 */
int dc_push_source_put(struct dc_push_source *in, uint64_t off, const void *data, size_t len,
                       uint32_t ms, struct dc_push_source_state *ret, struct dc_err *err);
/* The same with bytes that lie in n pieces. */
int dc_push_source_put_pieces(struct dc_push_source *in, uint64_t off,
                              const struct iovec *pieces, size_t n, uint32_t ms,
                              struct dc_push_source_state *ret, struct dc_err *err);
/* The same of so many zeros, which take no room. What is put behind them waits for them. */
int dc_push_source_zeros(struct dc_push_source *in, uint64_t off, uint64_t len,
                         struct dc_err *err);
/* Nothing comes any more. DC_BAD_INPUT when that is less than total. */
int dc_push_source_end(struct dc_push_source *in, struct dc_err *err);
/* Let the fill fail with this. */
void dc_push_source_fail(struct dc_push_source *in, const struct dc_err *why);
/* The first bytes, at most `cap`, once there are so many or all; 0: not yet. */
size_t dc_push_source_head(struct dc_push_source *in, void *to, size_t cap);
