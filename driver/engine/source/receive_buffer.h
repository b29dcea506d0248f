// SPDX-License-Identifier: Apache-2.0
/*
 * source/receive_buffer.h - buffers received data until it is pulled.
 *
 * Ordinary pulls are served from a small ring. Once a pull lets the source keep its buffer
 * (`dc_span.keep`), data goes directly into the kept buffers, filling the oldest first. Data
 * left in the ring is moved into them first, so the ring then holds data only while all kept
 * buffers are full.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/stage.h"

/* --- Ring buffer --- */

struct source_ring {
    char *data;
    size_t cap, at, len; /* Capacity, index of the oldest byte, and bytes stored. */
};

int source_ring_init(struct source_ring *r, size_t cap); /* Returns -1 if out of memory. */
void source_ring_done(struct source_ring *r);
/* Changes the capacity and keeps the contents, which must fit. Returns -1 if out of memory. */
int source_ring_resize(struct source_ring *r, size_t cap);
/* Appends all of `data`, or returns false if it does not fit. */
bool source_ring_put(struct source_ring *r, const void *data, size_t len);
/* Moves up to `cap` bytes to `to`, and returns the count. */
size_t source_ring_take(struct source_ring *r, void *to, size_t cap);

/* --- Receive buffer --- */

struct receive_buffer {
    struct source_ring ring;
    /* Ring of `keeps` + 1 borrowed buffers. Each `len` is the number of bytes filled. */
    struct dc_span *kept;
    /* Maximum and current number of borrowed buffers, and index of the oldest. */
    unsigned keeps, n, at;
    unsigned full;          /* Number of borrowed buffers that are full. */
    bool keeping;           /* New data goes to borrowed buffers instead of the ring. */
    uint64_t full_since_ns; /* Start of the current period without space, or 0. */
    uint64_t full_ns;
};

/* Returns -1 if out of memory. */
int receive_buffer_init(struct receive_buffer *in, size_t ring_bytes, unsigned keeps);
void receive_buffer_done(struct receive_buffer *in);
/* Discards all data and forgets the borrowed buffers. */
void receive_buffer_reset(struct receive_buffer *in);

/* Appends as much data as fits, and returns the byte count. */
size_t receive_buffer_put(struct receive_buffer *in, const void *data, size_t len);
/* Returns true if there is enough space to resume a paused transfer. */
bool receive_buffer_has_room(const struct receive_buffer *in);
/* Returns how long the buffer has been full since the previous call. */
uint64_t receive_buffer_take_full_ms(struct receive_buffer *in);
bool receive_buffer_empty(const struct receive_buffer *in);
/*
 * Returns true if a pull would succeed: a borrowed buffer is full, or the ring has `enough`
 * bytes.
 */
bool receive_buffer_ready(const struct receive_buffer *in, size_t enough);
/* Returns how many bytes the ring must hold to serve a pull into `span`. */
size_t receive_buffer_min_pull_bytes(const struct receive_buffer *in,
                                     const struct dc_span *span);
/*
 * Serves a pull. Returns true after setting the span's `buf`, `cap`, `kind` and `len`. Returns
 * false if there is too little data, with `span->buf` set to NULL if the buffer was kept. Set
 * `last` at the end of the input to allow a short span.
 */
bool receive_buffer_pull(struct receive_buffer *in, struct dc_span *span, bool last);
