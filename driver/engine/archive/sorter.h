// SPDX-License-Identifier: Apache-2.0
/*
 * archive/sorter.h - sorts more records than fit into memory.
 *
 * Whenever memory is full, its records are sorted and appended to a spool as one run. At the
 * end the runs are merged.
 */
#pragma once
#include "archive/spool.h"

/* Merging needs a buffer for each run, so this limit bounds its memory. */
enum { SORTER_RUNS_MAX = 1024 };

/* Set the first four fields, and zero the rest. Records are aligned for any 64-bit field. */
struct sorter {
    int (*compare)(const void *a, const void *b);
    size_t memory_bytes;
    const char *too_many; /* The message of the error for more than SORTER_RUNS_MAX runs. */
    struct spool runs;

    struct dc_buf records;
    struct dc_buf offsets; /* A uint32_t for each record in memory. */
    size_t n_runs;
    uint64_t run_ends[SORTER_RUNS_MAX + 1];
};

/* Copies a record. Fails like spool_append(), or with DC_UNSUPPORTED if there are too many. */
int sorter_add(struct sorter *s, const void *record, size_t len, struct dc_err *err);
/* Passes all records to visit() in order, unless it fails. On success, the sorter is empty. */
int sorter_drain(struct sorter *s,
                 int (*visit)(void *arg, const void *record, struct dc_err *err), void *arg,
                 struct dc_err *err);
/* Accepts a zeroed struct. The sorter is then empty, and can be used again. */
void sorter_done(struct sorter *s);
