// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/fed_source_proxy.h - reads and seeks a fed source in the parent, on behalf of the
 * child.
 */
#pragma once
#include "sandbox/messages.h"
#include "source/source.h"

/* Zero-initialise before use. */
struct sandbox_fed_source {
    struct dc_source *source; /* NULL if the job has no fed source. */
    int orders;               /* The child's command socket. Borrowed. */
    struct dc_err failed;     /* The error of a failed read. */
};

/*
 * Opens the fed source. Wake-ups are sent to the child on `orders`. `in` must not move
 * afterwards.
 */
int sandbox_fed_source_open(struct sandbox_fed_source *in, struct dc_loop *loop,
                            const struct dc_source_spec *spec, int orders, struct dc_err *err);
void sandbox_fed_source_close(struct sandbox_fed_source *in);

/* Returns true if the source is open and has not failed. */
bool sandbox_fed_source_is_usable(const struct sandbox_fed_source *in);
/*
 * Reads at most `most` bytes into the shared buffer. `most` must be positive. `whole_holes` is
 * as in struct dc_span.
 */
void sandbox_fed_source_read(struct sandbox_fed_source *in, uint64_t most, bool whole_holes,
                             struct sandbox_shared_buffer *window, struct sandbox_pulled *ret,
                             struct dc_err *err);
