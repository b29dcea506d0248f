// SPDX-License-Identifier: Apache-2.0
/* fill/read_ranges.h - which connection reads which range of the image, and how many there are. */
#pragma once
#include "fill/connections.h"

/* Are more connections faster? Asked once a second until the answer is no. */
struct tuning {
    enum {
        TUNING_TRIES,
        TUNING_DOUBTS, /* the last look found no gain: one more decides */
        TUNING_SETTLED,
    } state;
    unsigned want;     /* connections                                      */
    uint64_t since_ns; /* of this look; 0: not begun                 */
    uint64_t pulled;   /* at since_ns                                */
    uint64_t rate;     /* bytes a second with fewer connections; 0: no look yet */
    unsigned full;     /* turns that ended for want of a buffer: the sink is what limits */
    unsigned waits;    /* turns that ended for want of bytes                             */
};

enum read_order {
    READ_STREAM,       /* from the start to the end of the source                  */
    READ_RANGES,       /* a raw image, by several connections                      */
    READ_IMAGE_STREAM, /* from the start to the end of the image's file            */
    READ_IMAGE_TABLES, /* its tables first, then its clusters, by several connections */
};

struct read_ranges {
    enum read_order order;
    uint64_t cursor;           /* READ_RANGES: bytes that connections have been given    */
    uint64_t pulled_at_reopen; /* by all connections, when one was opened again          */
    struct tuning tuning;
};

/* Give the first connection its range. */
int connections_begin(struct dc_fill *f, struct dc_err *err);
/* The range of this connection ends here: another one, or it is over. */
int connection_next(struct dc_fill *f, struct connection *c, struct dc_err *err);
/*
 * A connection has failed, *err says why. True: the fill goes on with the other connections, or
 * with a new one that cuts its range out of the whole file, and *err is cleared. Servers may want
 * fewer connections, or have no ranges, whatever they had said.
 */
bool connection_recover(struct dc_fill *f, struct connection *c, struct dc_err *err);
/* Once a second: more connections, if they are faster. */
int connections_tune(struct dc_fill *f, struct dc_err *err);
