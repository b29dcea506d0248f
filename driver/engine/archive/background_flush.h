// SPDX-License-Identifier: Apache-2.0
/*
 * archive/background_flush.h - writes small files to the storage while further ones are
 * unpacked, so that the final flush is short.
 *
 * This makes no promise of durability. It uses a descriptor of its own, so syncfs(2) on the
 * tree's root still reports every write error. Other errors, such as a failed journal commit,
 * may be reported only once, so a failed flush fails the unpacking.
 */
#pragma once
#include "base/err.h"
#include "base/num.h"
#include "base/system/thread.h"

/* A flush starts after this much. Each one commits the file system's journal. */
#define BACKGROUND_FLUSH_BYTES (32 * DC_MIB)

/* Initialise it to zero. */
struct background_flush {
    uint64_t bytes; /* Written since the last flush started. */
    int fd;         /* Belongs to the thread. */
    int error;      /* The errno of a failed flush. Read it after joining the thread. */
    struct dc_threads thread;
    atomic_bool is_running;
};

/*
 * Counts a finished file below `root`, and starts a flush if one is due and none is running.
 * Fails if an earlier flush has failed.
 */
int background_flush_add(struct background_flush *f, int root, uint64_t bytes,
                         struct dc_err *err);
/* Waits for a running flush. Fails if any flush has failed. */
int background_flush_wait(struct background_flush *f, struct dc_err *err);
/* Waits for a running flush, whatever its result. */
void background_flush_done(struct background_flush *f);
