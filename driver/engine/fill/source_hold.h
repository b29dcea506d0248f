// SPDX-License-Identifier: Apache-2.0
/*
 * fill/source_hold.h - refuses a local disk that something may write to, and keeps writers away
 * while a fill or a push reads it.
 *
 * The source stage does not hold the disk, because it may be opened several times, or in a
 * sandbox. Several readers can hold the same disk.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* A disk has up to 255 partitions. */
#define DC_SOURCE_HOLD_FDS_MAX 257

struct dc_source_hold {
    char *path; /* NULL if nothing is held. */
    int fds[DC_SOURCE_HOLD_FDS_MAX];
    unsigned n_fds;
    /* The device is shared with other readers, so it can become writable at any time. */
    bool is_shared;
    uint64_t checked_ms;
};

/*
 * Holds a block device, a file, or the disk.img in a directory. Anything else is left to the
 * reader, as are errors of opening it. Fails with DC_CHANGED if the disk is in use. `*h` must
 * be zeroed, and released even after a failure.
 */
int dc_source_hold_take(struct dc_source_hold *h, const char *path, struct dc_err *err);
/* Call this regularly while reading. Fails like dc_source_hold_take(). */
int dc_source_hold_renew(struct dc_source_hold *h, struct dc_err *err);
void dc_source_hold_release(struct dc_source_hold *h); /* Accepts a zeroed struct. */
