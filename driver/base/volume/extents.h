// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/extents.h - transfers a file as extents, so that its zeros are only counted.
 *
 * An HTTP body of type DC_EXTENTS_TYPE is a sequence of records. Each has a header of three
 * big-endian 64-bit numbers (offset, zeros, length of the data), followed by the data. gRPC
 * messages list the zeros and data length of each extent in turn, and concatenate the data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_EXTENTS_TYPE        "application/vnd.decant.extents"
#define DC_EXTENT_HEADER_BYTES 24u
/* The reason with which the gateway asks a client to send a plain body instead. */
#define DC_EXTENTS_REFUSED "ExtentsRefused"
/* Senders search for zeros in blocks of this size. Receivers accept any lengths. */
#define DC_EXTENT_BLOCK_BYTES 4096u

/* A run of zeros, and the data that follows it. Either may be empty. */
struct dc_extent {
    uint64_t zeros, len;
};

/* Returns true if a header, which may be NULL, starts with the media type DC_EXTENTS_TYPE. */
bool dc_is_extents_type(const char *content_type);

/* Returns the first extent of a buffer. */
struct dc_extent dc_extent_find(const void *bytes, size_t len);

void dc_extent_write_header(uint64_t off, struct dc_extent e, void *ret);
/*
 * Fails with DC_BAD_INPUT unless the record starts at `off`, is not empty, and ends at or
 * before `end`.
 */
int dc_extent_parse_header(const void *header, uint64_t off, uint64_t end,
                           struct dc_extent *ret, struct dc_err *err);

/* Splits a body into zeros and data. Initialize `at` and `end` with its range. */
struct dc_extent_parser {
    uint64_t at, end;
    uint64_t data_left;
    size_t header_len;
    char header[DC_EXTENT_HEADER_BYTES];
};

/*
 * Consumes the start of `len` bytes of the body, and sets `*ret_used`. These bytes stand for
 * `ret->zeros` zeros, or are `ret->len` bytes of data, or neither. Fails like
 * dc_extent_parse_header().
 */
int dc_extent_parser_feed(struct dc_extent_parser *p, const void *bytes, size_t len,
                          size_t *ret_used, struct dc_extent *ret, struct dc_err *err);

/*
 * Computes the expanded length of a gRPC message's list of `n` numbers. Returns false if the
 * list is malformed, does not describe `data_len` bytes of data, or expands to more than `max`.
 */
bool dc_extents_measure(const uint64_t *list, size_t n, uint64_t data_len, uint64_t max,
                        uint64_t *ret);
