// SPDX-License-Identifier: Apache-2.0
/*
 * source/fed_source.h - a source fed by other threads, for uploads and for copies from another
 * node.
 *
 * One fill pulls from the source on its event loop, while one sender at a time writes to it.
 * The buffer is small and writes block when it is full, which provides backpressure.
 *
 * The source reports the offset that it expects next. That normally follows the last byte
 * written, but a resumed fill seeks past the data that is already durable. Such a fill still
 * needs the start of the image to detect its format, so those bytes can be supplied at
 * creation.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "decant/err.h"

struct dc_fed_source;

/* Number of bytes that a fill needs to detect the image format. */
#define DC_FED_SOURCE_HEAD_BYTES 4096u

struct dc_fed_source_start {
    size_t buffer_bytes; /* Must be larger than `head_len`. */
    /* Total size, or 0 if it is unknown or will be set by dc_fed_source_set_total(). */
    uint64_t total;
    const void *head; /* Optional copy of the first bytes, which then need not be sent. */
    size_t head_len;
    const char *validator; /* Identifies the content. If "", the transfer cannot be resumed. */
};

int dc_fed_source_new(const struct dc_fed_source_start *start, struct dc_fed_source **ret,
                      struct dc_err *err);
/* Call only after the fill and all senders have finished. Accepts NULL. */
void dc_fed_source_free(struct dc_fed_source *in);

struct dc_fed_source_state {
    uint64_t wanted; /* Offset of the next byte to send. */
    uint64_t total;  /* Total size, or 0 if unknown. */
    bool ready;      /* The fill has chosen its start offset. */
    bool ended;      /* All data has been sent. */
    bool closed;     /* The fill accepts no more data. */
};

/* This function and all those below are thread-safe. */
void dc_fed_source_get_state(struct dc_fed_source *in, struct dc_fed_source_state *ret);
/* Waits up to `ms` for the source to become ready or closed. */
void dc_fed_source_wait_ready(struct dc_fed_source *in, uint32_t ms);
/* Waits up to `ms` for other senders to supply all bytes before `off`. */
void dc_fed_source_wait_offset(struct dc_fed_source *in, uint64_t off, uint32_t ms);
/*
 * Sets the total size. Call before sending any data. Fails with DC_PRECONDITION if the transfer
 * began with a different size.
 */
int dc_fed_source_set_total(struct dc_fed_source *in, uint64_t total, struct dc_err *err);
/*
 * Writes `len` bytes at `off`, waiting up to `ms` for buffer space. The write may be partial,
 * so check `ret->wanted`. Fails with DC_PRECONDITION if `off` is not the expected offset, and
 * with DC_BAD_INPUT beyond the total size.
 */
int dc_fed_source_put(struct dc_fed_source *in, uint64_t off, const void *data, size_t len,
                      uint32_t ms, struct dc_fed_source_state *ret, struct dc_err *err);
/* Like dc_fed_source_put(), for an array of `n` buffers. */
int dc_fed_source_put_pieces(struct dc_fed_source *in, uint64_t off, const struct iovec *pieces,
                             size_t n, uint32_t ms, struct dc_fed_source_state *ret,
                             struct dc_err *err);
/*
 * Appends `len` zeros without using buffer space. Later data blocks until the zeros are
 * consumed.
 */
int dc_fed_source_put_zeros(struct dc_fed_source *in, uint64_t off, uint64_t len,
                            struct dc_err *err);
/* Waits up to `ms` until the fill has consumed all zeros. Returns false if it has not. */
bool dc_fed_source_wait_zeros(struct dc_fed_source *in, uint32_t ms);
/* Signals the end of the data. Fails with DC_BAD_INPUT if less than the total size was sent. */
int dc_fed_source_end(struct dc_fed_source *in, struct dc_err *err);
/* Makes the fill fail with the error `why`. */
void dc_fed_source_fail(struct dc_fed_source *in, const struct dc_err *why);
/*
 * Copies up to `cap` bytes from the start of the data and returns the count. Returns 0 until
 * DC_FED_SOURCE_HEAD_BYTES have arrived.
 */
size_t dc_fed_source_copy_head(struct dc_fed_source *in, void *to, size_t cap);
