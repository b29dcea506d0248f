// SPDX-License-Identifier: Apache-2.0
/*
 * copy/source_hold.h - refuses a local disk that something may write to, and keeps writers away
 * while the command reads it.
 *
 * The command holds the disk, not the engine, which may open it several times. Node agents
 * share that engine, and serve a volume to many readers at once.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/* A disk has up to 255 partitions. */
#define COPY_HOLD_FDS_MAX 257

struct copy_source_hold {
    char *path; /* NULL if nothing is held. */
    int fds[COPY_HOLD_FDS_MAX];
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
int copy_source_hold_take(struct copy_source_hold *h, const char *path, struct dc_err *err);
/* Call this regularly while reading. Fails like copy_source_hold_take(). */
int copy_source_hold_renew(struct copy_source_hold *h, struct dc_err *err);
void copy_source_hold_release(struct copy_source_hold *h); /* Accepts a zeroed struct. */
