// SPDX-License-Identifier: Apache-2.0
/*
 * restores/control.h - the controller of WorkloadRestores: a watch of them, a queue, observe -> plan -> apply.
 *
 *     it is time, or an action is done -> all that a restore is about is read from the API server -> the status is written if
 *     it has changed -> one action
 *
 * Restores are rare, and what they delete cannot be had again: nothing is concluded from a watch that may be behind.
 */
#pragma once
#include "kube/cache.h"
#include "restores/plan.h"
#include "runtime/batch.h"
#include "runtime/names.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

/* What the controller keeps in memory about one WorkloadRestore. */
struct dc_wr_entry {
    struct dc_work_entry base; /* first member */
    struct dc_wr_control *control;
    struct dc_batch *batch;              /* several calls, instead of base.call */
    json_t *found;                       /* see observe.h         */
    void (*next)(struct dc_wr_entry *e); /* when that is read */
    struct dc_wr_memory memory;
    enum dc_wr_action action; /* of the batch */
    size_t n_surplus;         /* the same: see requests.h */
    uint64_t stopped_ms;      /* when the workload was last stopped */
    json_t *written; /* the status that is being written: its events are sent when it is */
};

struct dc_wr_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    const struct dc_kube_cache *restores;
    struct dc_family *finished; /* of the runtime's metrics */
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_wr_control_new(struct dc_runtime *runtime, struct dc_wr_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_wr_control_free(struct dc_wr_control *c);
