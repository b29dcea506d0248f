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

/* Begins as zeros. */
struct deferred_zeros {
    uint8_t *bits; /* one for each granule; NULL: not open */
    uint64_t granule;
    size_t first, end; /* no bit outside this range is set */
};

/* For an image of up to `bytes`. The granule is doubled until 64 KiB of bits cover that. */
int deferred_zeros_open(uint64_t bytes, uint64_t granule, struct deferred_zeros *ret,
                        struct dc_err *err);
void deferred_zeros_close(struct deferred_zeros *d);
/* Shorten *len to the first part of a hole. True: that part is deferred; false: zero it at once. */
bool deferred_zeros_add(struct deferred_zeros *d, uint64_t off, uint64_t *len);
/* Remove the first range, of at most `most` bytes rounded up to a granule. False: there is none. */
bool deferred_zeros_take(struct deferred_zeros *d, uint64_t most, uint64_t *ret_off,
                         uint64_t *ret_len);
bool deferred_zeros_is_empty(const struct deferred_zeros *d);
