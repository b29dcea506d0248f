// SPDX-License-Identifier: Apache-2.0
/* base/text/buf.h - a growable string buffer with a mandatory size limit. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/cleanup.h"

/* data is NUL-terminated whenever it is not NULL. Zero-initialise with DC_BUF(max). */
struct dc_buf {
    char *data; /* malloc'ed; NULL while empty */
    size_t len; /* bytes, without the NUL */
    size_t max; /* Upper limit on len. */
    size_t cap;
    bool failed; /* Allocation failed or max was exceeded. Further appends do nothing. */
};

#define DC_BUF(max_bytes) ((struct dc_buf){.max = (max_bytes)})

/*
 * Append to the buffer. These return false and set `failed` if memory runs out or max is
 * exceeded.
 */
bool dc_buf_add(struct dc_buf *b, const void *data, size_t len);
bool dc_buf_adds(struct dc_buf *b, const char *s);
bool dc_buf_addf(struct dc_buf *b, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/*
 * Appends text percent-encoded, except for unreserved characters (RFC 3986, 2.3) and those in
 * `also`.
 */
bool dc_buf_add_escaped(struct dc_buf *b, const char *text, const char *also);
/* Drop the first n bytes. */
void dc_buf_drop(struct dc_buf *b, size_t n);
/* Empties the buffer and clears `failed`, but keeps the allocation. */
void dc_buf_reset(struct dc_buf *b);
void dc_buf_free(struct dc_buf *b);
/*
 * Detaches and returns the string, which the caller frees. Returns NULL if an append failed or
 * memory runs out.
 */
char *dc_buf_steal(struct dc_buf *b);

#define dc_autobuf DC_AUTO(dc_buf_free)

/* Formats into a malloc'ed string. Returns NULL if out of memory. */
char *dc_asprintf(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
