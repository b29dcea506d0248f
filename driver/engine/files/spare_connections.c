// SPDX-License-Identifier: Apache-2.0
/* files/spare_connections.c - gives large files equal shares of the spare connections. */
#include "files/spare_connections.h"

#include "base/num.h"

/*
 * With fewer spare connections for each file, the shares would hardly be faster than streams.
 */
enum { MIN_SHARE_CONNECTIONS = 3 };

void spare_connections_init(struct spare_connections *c, struct dc_parallel_ranges *ranges)
{
    *c = (struct spare_connections){.shares[0].ranges = ranges};
    for (unsigned i = 1; i < MAX_CONNECTION_SHARES; i++) {
        c->own_ranges[i - 1] = *ranges;
        c->own_ranges[i - 1].active_source = NULL;
        c->own_ranges[i - 1].running = 0;
        c->shares[i].ranges = &c->own_ranges[i - 1];
    }
}

static unsigned count_holders(const struct spare_connections *c)
{
    unsigned n = 0;

    for (unsigned i = 0; i < MAX_CONNECTION_SHARES; i++)
        n += c->shares[i].holder != NULL;
    return n;
}

/* Returns MAX_CONNECTION_SHARES if there is no such share. */
static unsigned find_share(const struct spare_connections *c, const struct dc_source *holder)
{
    unsigned i = 0;

    while (i < MAX_CONNECTION_SHARES && c->shares[i].holder != holder)
        i++;
    return i;
}

bool spare_connections_has_share(const struct spare_connections *c,
                                 const struct dc_source *source)
{
    return find_share(c, source) < MAX_CONNECTION_SHARES;
}

bool spare_connections_grant_share(struct spare_connections *c, struct dc_source *source,
                                   uint64_t missing_bytes, unsigned spare)
{
    const unsigned i = find_share(c, NULL), holders = count_holders(c);

    if (spare == 0 || i == MAX_CONNECTION_SHARES ||
        (holders > 0 &&
         (missing_bytes < PARALLEL_MIN_BYTES || spare / (holders + 1) < MIN_SHARE_CONNECTIONS)))
        return false;
    c->shares[i].holder = source;
    dc_source_http_allow_ranges(source, c->shares[i].ranges);
    return true;
}

void spare_connections_release_share(struct spare_connections *c,
                                     const struct dc_source *source)
{
    const unsigned i = find_share(c, source);

    if (i < MAX_CONNECTION_SHARES)
        c->shares[i].holder = NULL;
}

void spare_connections_divide(struct spare_connections *c, unsigned total, unsigned spare)
{
    const unsigned holders = DC_MAX(count_holders(c), 1u), each = spare / holders;
    unsigned surplus = 0; /* Requests that began while there were fewer shares. */

    for (unsigned i = 0; i < MAX_CONNECTION_SHARES; i++)
        surplus += c->shares[i].ranges->running - DC_MIN(c->shares[i].ranges->running, each);
    for (unsigned i = 0; i < MAX_CONNECTION_SHARES; i++) {
        struct dc_parallel_ranges *ranges = c->shares[i].ranges;

        /* A new share has no connections until the others are within theirs. */
        ranges->max_connections = 1 + (surplus > 0 && !ranges->active_source ? 0 : each);
        ranges->other_connections = total - ranges->max_connections;
        ranges->other_windows = holders - 1;
    }
}

unsigned spare_connections_count_running(const struct spare_connections *c)
{
    unsigned n = 0;

    for (unsigned i = 0; i < MAX_CONNECTION_SHARES; i++)
        n += c->shares[i].holder ? c->shares[i].ranges->running : 0;
    return n;
}
