// SPDX-License-Identifier: Apache-2.0
/* node/fill/run_engine.h - one run of the engine on a loop, waited for by the job's thread. */
#pragma once
#include "decant/fill.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/fill/fill.h"
#include "node/fill/run_files.h"

/* What a journal keeps of a target's name is cut behind 255 bytes. */
#define TARGET_NAME_SIZE 256

struct fill_run {
    const char *tenant; /* a namespace, or "NAMESPACE/CLAIM" */
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_loop_task task;
    struct dc_fill_spec spec;
    uint64_t capacity;          /* of the claim */
    struct dc_work_folder work; /* of a file system, during a try */
    uint64_t disk_bytes;        /* that it wants disk.img to have; 0: all there is room for */
    bool stays_empty;
    bool block, archive, preallocate;
    const Decant__V1alpha1__Exact
        *exact; /* what the export of the source has recorded; NULL: nothing */
    const Decant__V1alpha1__Files *files; /* NULL: the source is no tree of files */
    struct dc_folders folders;            /* n 0: it has one source */
    const char *tree; /* of a volume that is copied, as it is mounted; NULL: none */
    struct dc_remote_source
        *remote;              /* the volume that is copied is elsewhere; NULL: it is not */
    bool remote_tree;         /* ... and its whole tree is                                */
    struct dc_upload *upload; /* the source is sent here; NULL: it is not                 */
    struct dc_shared_download *download; /* whom it may share a download with */
    struct dc_bandwidth_share bandwidth; /* its part of the bandwidth */
    char target[TARGET_NAME_SIZE];

    /* The loop's thread only. */
    struct dc_confined *fill;
    struct dc_loop_timer share; /* looks at what its part is now */
    bool resume_logged, shares;

    /* The loop's thread while the fill is there, else the job's. */
    bool joined; /* it has a part of the bandwidth */

    uint64_t check_ns; /* upload: when to look for its sender; the job's thread */

    struct dc_err err; /* of a run, once its task is done */
};

/* Run r->spec on r->task.loop, and wait for the end. Its progress becomes the job's. */
int dc_run_engine(struct fill_run *r, struct dc_err *err);
