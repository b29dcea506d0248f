// SPDX-License-Identifier: Apache-2.0
/*
 * push/source_opener.h - opens the source of a push on a thread. Listing a tree waits for the
 * volume, so the push can meanwhile verify its base, which waits for the store.
 */
#pragma once
#include "base/system/thread.h"
#include "push/disk_file.h"

/* Set the first three fields, which are borrowed, and zero the rest. */
struct dc_source_opener {
    const struct dc_push_spec *spec;
    const struct dc_member_hints *hints; /* May be NULL. */
    struct dc_disk_file *file;           /* Only the thread may access it until the end. */
    _Atomic uint64_t listed_files;

    /* --- Private --- */
    struct dc_threads thread;
    atomic_bool is_cancelled;
    struct dc_monitor monitor;
    bool has_ended; /* Protected by `monitor`. */
    struct dc_err err;
};

/* Call dc_source_opener_end() even after a failure. */
int dc_source_opener_start(struct dc_source_opener *o, struct dc_err *err);
/* Waits for a moment. Returns whether the thread has ended. */
bool dc_source_opener_wait(struct dc_source_opener *o);
/* Stops the thread if it still runs. Returns its error, unless *err has one already. */
int dc_source_opener_end(struct dc_source_opener *o, struct dc_err *err);
