// SPDX-License-Identifier: Apache-2.0
/* node/run_fill.h - one fill, between what is prepared for it and its run on a writer's loop. */
#pragma once
#include "decant/fill.h"
#include "node/agent.h"
#include "node/remote_source.h"

/* What a journal keeps of a target's name is cut behind 255 bytes. */
#define ENGINE_TARGET_SIZE 256

struct engine_run {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_loop *loop;
    struct dc_fill_spec spec;
    uint64_t capacity; /* of the claim */
    bool block, archive;
    const Decant__V1alpha1__Exact
        *exact;                /* what the export of the source has recorded; NULL: nothing */
    const char *tree;          /* of a volume that is copied, as it is mounted; NULL: none */
    struct dc_remote *remote;  /* the volume that is copied is elsewhere; NULL: it is not */
    bool remote_tree;          /* ... and its whole tree is                                */
    struct dc_upload *upload;  /* the source is sent here; NULL: it is not                 */
    struct dc_share *with;     /* whom it may share a download with */
    struct dc_limited limited; /* its part of the bandwidth */
    char target[ENGINE_TARGET_SIZE];
    struct dc_loop_work start, cancel;

    /* The loop's thread only. */
    struct dc_fill *fill;
    struct dc_loop_timer share; /* looks at what its part is now */
    bool told, shares;

    /* The loop's thread while the fill is there, else the job's. */
    bool joined; /* it has a part of the bandwidth */

    uint64_t look_ns; /* upload: when to look for its sender; the job's thread */

    /* Under the table's lock. */
    bool over, cancel_posted, cancel_ran;
    struct dc_err err;
};

/* fill_outcome.c: does its source come over the network, from a server that others ask as well? */
bool engine_downloads(const struct engine_run *r);
/* Run the spec and wait for the end. */
int engine_wait(struct engine_run *r, struct dc_err *err);
