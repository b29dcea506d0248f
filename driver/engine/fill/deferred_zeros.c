// SPDX-License-Identifier: Apache-2.0
/* fill/deferred_zeros.c - a bitmap of the granules that are still to be zeroed. */
#include "fill/deferred_zeros.h"

#include <stdlib.h>

#include "base/num.h"

enum { GRANULES = 512 * 1024 };

int deferred_zeros_open(uint64_t bytes, uint64_t granule, struct deferred_zeros *ret,
                        struct dc_err *err)
{
    while (bytes / granule > GRANULES)
        granule *= 2;
    *ret = (struct deferred_zeros){.bits = calloc(GRANULES / 8, 1), .granule = granule};
    return ret->bits ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "map of the image's holes");
}

void deferred_zeros_close(struct deferred_zeros *d)
{
    free(d->bits);
    *d = (struct deferred_zeros){0};
}

bool deferred_zeros_add(struct deferred_zeros *d, uint64_t off, uint64_t *len)
{
    const uint64_t first = (off + d->granule - 1) / d->granule;
    const uint64_t end = DC_MIN((off + *len) / d->granule, (uint64_t)GRANULES);

    if (first >= end)
        return false;
    if (off < first * d->granule) {
        *len = first * d->granule - off;
        return false;
    }
    for (uint64_t i = first; i < end; i++)
        d->bits[i / 8] |= (uint8_t)(1u << i % 8);
    d->first = DC_MIN(d->first, (size_t)first);
    d->end = DC_MAX(d->end, (size_t)end);
    *len = end * d->granule - off;
    return true;
}

static bool is_first_set(const struct deferred_zeros *d)
{
    return d->first < d->end && d->bits[d->first / 8] >> d->first % 8 & 1;
}

bool deferred_zeros_take(struct deferred_zeros *d, uint64_t most, uint64_t *ret_off,
                         uint64_t *ret_len)
{
    while (d->first < d->end && !is_first_set(d))
        d->first++;
    *ret_off = d->first * d->granule;
    for (*ret_len = 0; *ret_len < most && is_first_set(d); d->first++) {
        d->bits[d->first / 8] ^= (uint8_t)(1u << d->first % 8);
        *ret_len += d->granule;
    }
    return *ret_len > 0;
}

bool deferred_zeros_is_empty(const struct deferred_zeros *d)
{
    return d->first >= d->end;
}
