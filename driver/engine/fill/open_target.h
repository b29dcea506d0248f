// SPDX-License-Identifier: Apache-2.0
/* fill/open_target.h - the target of a fill: its size, what its journal tells of it, and its sink. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "net/loop.h"
#include "sink/sinks.h"

struct dc_fill;

struct fill_target {
    struct dc_target target; /* fd -1 while closed                                    */
    struct dc_sink *sink;
    struct dc_sink_ways options;
    struct dc_loop_fd watch; /* of the sink                                            */
    uint64_t limit;          /* bytes that the image may have                          */
    uint64_t zeroed;         /* bytes put as zeros                                     */
    bool touched;            /* something has been written, in this run or an earlier one */
    bool syncing;            /* a flush is under way                                   */
    uint64_t synced_ns;      /* when the last flush ended                              */
    uint64_t busy_ns;        /* since when somebody else holds it; 0: nobody           */
    uint64_t answered_ns;    /* when it last completed a request                       */
};

/* -1, with the text; at_least: "" or "more than ". */
int fill_too_small(struct dc_fill *f, uint64_t need, const char *at_least);
/* With what an earlier run has left; it needs no source of its own. */
int fill_target_open(struct dc_fill *f);
/* It has failed, as somebody holds the target: try again soon. False: that is for good. */
bool fill_target_waits(struct dc_fill *f);
/* A sink of its own, that writes what this fill reads. */
int fill_sink_open(struct dc_fill *f);
int fill_sink_watch(struct dc_fill *f);
