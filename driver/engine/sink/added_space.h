// SPDX-License-Identifier: Apache-2.0
/* sink/added_space.h - zeroes the space that a cloned device has beyond its source's size. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_added_space {
    const char *path;
    /* The sizes that the storage driver has reported for the source and for this device. */
    uint64_t source_bytes, reported_bytes;
    bool is_size_certain;
    /* Reports how many bytes have been read or zeroed so far. Returns false to cancel. */
    bool (*on_progress)(void *arg, uint64_t bytes);
    void *arg;
};

/*
 * Zeroes the device from `source_bytes` to its end, and blocks until that is durable. Fails
 * with DC_UNSUPPORTED, before it writes anything, if the sizes do not match the device or the
 * range contains data that may belong to the source.
 */
int dc_zero_added_space(const struct dc_added_space *spec, struct dc_err *err);
