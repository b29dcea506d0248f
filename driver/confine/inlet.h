// SPDX-License-Identifier: Apache-2.0
/* confine/inlet.h - the parent's end of a source that others put into: it pulls and seeks when the child does. */
#pragma once
#include "confine/messages.h"
#include "source/source.h"

/* Begins as zeros. */
struct confine_inlet {
    struct dc_source *source; /* NULL: the job has none */
    int orders;               /* borrowed */
    struct dc_err failed;     /* what a pull has failed with */
};

/* orders: the socket on which the child is woken. The struct stays put. */
int confine_inlet_open(struct confine_inlet *in, struct dc_loop *loop,
                       const struct dc_source_spec *spec, int orders, struct dc_err *err);
void confine_inlet_close(struct confine_inlet *in);

/* Whether it may be pulled from, or sought in. */
bool confine_inlet_is_usable(const struct confine_inlet *in);
/* most: bytes, > 0. They go to the window. */
void confine_inlet_pull(struct confine_inlet *in, uint64_t most, struct confine_window *window,
                        struct confine_pulled *ret, struct dc_err *err);
