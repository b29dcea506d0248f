// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/control.h - the controller of WorkloadSnapshots: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of a snapshot or of what belongs to it, or it is time -> the status is written if it has
 *     changed -> one action
 *
 * Everything is on one thread. The status is all that is known of a snapshot: a new controller goes on from there.
 */
#pragma once
#include "kube/cache.h"
#include "runtime/batch.h"
#include "runtime/names.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"
#include "snapshots/observe.h"

/* What the controller keeps in memory about one WorkloadSnapshot. */
struct dc_ws_entry {
    struct dc_work_entry base; /* first member */
    struct dc_ws_control *control;
    struct dc_batch *batch; /* several calls, instead of base.call */
    json_t *source; /* the replies that came first; see read_source.h and apply_group.h */
    struct dc_ws_runs *runs; /* or hooks */
    struct dc_ws_memory memory;
    int64_t due_s;  /* of what a schedule has just had taken */
    char event[64]; /* the reason that goes with the status that is being written */
    char event_text[DC_WS_TEXT_SIZE];
    bool event_warns;
};

struct dc_ws_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    const struct dc_kube_cache *snapshots;
    struct dc_ws_caches caches;
    struct dc_family *finished; /* of the runtime's metrics */
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_ws_control_new(struct dc_runtime *runtime, struct dc_ws_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_ws_control_free(struct dc_ws_control *c);
