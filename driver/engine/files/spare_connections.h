// SPDX-License-Identifier: Apache-2.0
/*
 * files/spare_connections.h - divides the connections that no file needs among the large files.
 *
 * A file with a share downloads in parallel ranges (source/http/parallel_ranges.h). Several
 * files have one at once, because each is hashed and written by only one thread. A share
 * remembers how many connections were useful, so that the next file need not measure that
 * again.
 */
#pragma once
#include "source/http/parallel_ranges.h"
#include "source/source.h"

enum { MAX_CONNECTION_SHARES = 8 };

struct spare_connections {
    struct connection_share {
        struct dc_parallel_ranges *ranges;
        const struct dc_source *holder; /* NULL if the share is free. */
    } shares[MAX_CONNECTION_SHARES];
    struct dc_parallel_ranges own_ranges[MAX_CONNECTION_SHARES - 1];
};

/* `ranges` is borrowed for the first share, and is the model for the others. */
void spare_connections_init(struct spare_connections *c, struct dc_parallel_ranges *ranges);

bool spare_connections_has_share(const struct spare_connections *c,
                                 const struct dc_source *source);
/* Returns false if the `spare` connections are not enough for another file of this size. */
bool spare_connections_grant_share(struct spare_connections *c, struct dc_source *source,
                                   uint64_t missing_bytes, unsigned spare);
/* Frees the source's share, if it has one. */
void spare_connections_release_share(struct spare_connections *c,
                                     const struct dc_source *source);
/* Sets the limits of all shares. `spare` of the `total` connections are not a file's own. */
void spare_connections_divide(struct spare_connections *c, unsigned total, unsigned spare);
/* Returns the number of range requests in flight. */
unsigned spare_connections_count_running(const struct spare_connections *c);
