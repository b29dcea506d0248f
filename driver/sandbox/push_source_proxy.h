// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/push_source_proxy.h - reads and seeks a push source in the parent, on behalf of the
 * child.
 */
#pragma once
#include "sandbox/messages.h"
#include "source/source.h"

/* Zero-initialise before use. */
struct confine_inlet {
    struct dc_source *source; /* NULL if the job has no push source. */
    int orders;               /* The child's command socket. Borrowed. */
    struct dc_err failed;     /* The error of a failed read. */
};

/*
 * Opens the push source. Wake-ups are sent to the child on `orders`. `in` must not move
 * afterwards.
 */
int confine_inlet_open(struct confine_inlet *in, struct dc_loop *loop,
                       const struct dc_source_spec *spec, int orders, struct dc_err *err);
void confine_inlet_close(struct confine_inlet *in);

/* Returns true if the source is open and has not failed. */
bool confine_inlet_is_usable(const struct confine_inlet *in);
/* Reads at most `most` bytes into the shared buffer. `most` must be positive. */
void confine_inlet_pull(struct confine_inlet *in, uint64_t most, struct confine_window *window,
                        struct confine_pulled *ret, struct dc_err *err);
