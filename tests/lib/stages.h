// SPDX-License-Identifier: Apache-2.0
/* lib/stages.h - pipeline stages that fragment data, pause and fail on request. */
#pragma once
#include "source/source.h"

/* --- A filter that injects faults --- */

struct dc_filter_faults {
    uint64_t fail_at;      /* Unless 0, the pull that reaches this byte fails. */
    enum dc_err_kind kind; /* The error of that failure. */
    unsigned wait_every;   /* Unless 0, every nth pull returns WAIT. */
    size_t fragment;       /* The most bytes for each pull, or 0 for no limit. */
};
/* The filter does not call the waker after WAIT, so the test has to pull again. */
int dc_filter_fault_open(struct dc_stage *up, const struct dc_filter_faults *faults,
                         struct dc_stage **ret, struct dc_err *err);

/* --- A source that returns `len` borrowed bytes at `data` in pieces --- */
#define SOURCE_MEMORY_KEEPS 8
struct dc_source_memory {
    const void *data;
    size_t len;
    size_t fragment;     /* The most bytes for each pull, or 0 for no limit. */
    unsigned wait_every; /* Unless 0, every nth pull returns WAIT. */
    unsigned keeps;      /* How many buffers the source keeps before it returns one. */
};
/* If `loop` is NULL, the waker is not called, so the test has to pull again. */
int dc_source_memory_open(struct dc_loop *loop, const struct dc_source_memory *m,
                          struct dc_waker waker, struct dc_source **ret, struct dc_err *err);
