// SPDX-License-Identifier: Apache-2.0
/*
 * fill/deferred_zeros.h - the holes of an image that are zeroed after its download.
 *
 * Zeroing can take minutes. A download that waited for it would lose its idle connections, and
 * could not open new ones once its link has expired.
 *
 * Only whole granules are deferred, so a journal can still record every granule that has data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Initialize to zero. */
struct deferred_zeros {
    uint8_t *bits; /* One bit per granule. NULL if not open. */
    uint64_t granule;
    size_t first, end; /* All set bits are in [first, end). */
};

/*
 * Creates the bitmap for an image of up to `bytes`. `granule` is doubled until the bitmap fits
 * in 64 KiB.
 */
int deferred_zeros_open(uint64_t bytes, uint64_t granule, struct deferred_zeros *ret,
                        struct dc_err *err);
void deferred_zeros_close(struct deferred_zeros *d);
/*
 * Handles the first part of a hole and reduces `*len` to that part. Returns true if it was
 * deferred, or false if the caller must zero it immediately.
 */
bool deferred_zeros_add(struct deferred_zeros *d, uint64_t off, uint64_t *len);
/*
 * Removes and returns the first deferred range, limited to `most` bytes rounded up to a
 * granule. Returns false if there is none.
 */
bool deferred_zeros_take(struct deferred_zeros *d, uint64_t most, uint64_t *ret_off,
                         uint64_t *ret_len);
bool deferred_zeros_is_empty(const struct deferred_zeros *d);
