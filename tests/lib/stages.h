// SPDX-License-Identifier: Apache-2.0
/* lib/stages.h - stages that deliver in pieces, pause and fail as a test says. */
#pragma once
#include "source/source.h"

/* --- fault: what tests need to go wrong. --- */

struct dc_filter_faults {
    uint64_t fail_at;      /* bytes: the pull that would pass this one fails; 0: none */
    enum dc_err_kind kind; /* with this                                               */
    unsigned wait_every;   /* every so-many-th pull answers WAIT; 0: none             */
    size_t fragment;       /* bytes a pull at most; 0: no limit                       */
};
/* Wakes nobody after its WAIT: the test pulls again. */
int dc_filter_fault_open(struct dc_stage *up, const struct dc_filter_faults *faults,
                         struct dc_stage **ret, struct dc_err *err);

/* --- memory: a source --- */

/* --- Memory, for tests: len bytes at data (borrowed) in pieces. --- */
#define SOURCE_MEMORY_KEEPS 8
struct dc_source_memory {
    const void *data;
    size_t len;
    size_t fragment;     /* bytes a pull at most; 0: as many as fit        */
    unsigned wait_every; /* every so-many-th pull answers WAIT; 0: none do */
    unsigned keeps;      /* borrowed buffers that it keeps before one comes back */
};
/* loop may be NULL: nobody is woken then, the test just pulls again. */
int dc_source_memory_open(struct dc_loop *loop, const struct dc_source_memory *m,
                          struct dc_waker waker, struct dc_source **ret, struct dc_err *err);
