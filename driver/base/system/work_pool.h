// SPDX-License-Identifier: Apache-2.0
/* base/system/work_pool.h - runs short jobs on a few threads, oldest first. */
#pragma once
#include <stdbool.h>

#include "base/system/thread.h"
#include "decant/err.h"

/* Embed this in a job, and set `run`. */
struct dc_pool_work {
    /* `thread` identifies the calling thread, counting from 0. */
    void (*run)(struct dc_pool_work *w, unsigned thread);

    /* --- Private --- */
    struct dc_link link;
    bool is_pending;
};

struct dc_work_pool {
    struct dc_channel queue;
    struct dc_monitor monitor; /* Protects `is_pending` of all jobs. */
    struct dc_threads threads;
};

/* Starts up to n threads. Call dc_work_pool_done() even after a failure. */
int dc_work_pool_init(struct dc_work_pool *p, unsigned n, struct dc_err *err);
/* Finishes the submitted jobs, and stops the threads. Accepts a zeroed struct. */
void dc_work_pool_done(struct dc_work_pool *p);

/* Any thread may submit a job that is not pending. */
void dc_work_submit(struct dc_work_pool *p, struct dc_pool_work *w);
bool dc_work_is_pending(struct dc_work_pool *p, const struct dc_pool_work *w);
/* Waits until a job has finished. Returns at once if it was never submitted. */
void dc_work_wait(struct dc_work_pool *p, const struct dc_pool_work *w);
