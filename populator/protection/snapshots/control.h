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
#include "runtime/scheduled_snapshot.h"
#include "runtime/work_loop.h"
#include "snapshots/observe.h"

#define DC_WS_SCHEDULE_METRICS 3

/* What the controller keeps in memory about one WorkloadSnapshot. */
struct dc_ws_entry {
    struct dc_work_entry base; /* first member */
    struct dc_ws_control *control;
    struct dc_batch *batch; /* several calls, instead of base.call */
    json_t *source; /* the replies that came first; see read_source.h and apply_group.h */
    struct dc_ws_runs *runs; /* its hooks, from the first freeze until all are thawed */
    struct dc_ws_memory memory;
    json_t
        *written; /* the status that was sent last, and the resourceVersion that came of it */
    char written_version[32];
    bool is_spared; /* its time to live is over */
    int64_t due_s;  /* of a schedule: of the snapshot that it starts, and its name */
    char starting[DC_SCHEDULED_NAME_SIZE];
    char event[64]; /* the reason that goes with the status that is being written */
    char event_text[DC_WS_TEXT_SIZE];
    bool event_warns;
};

struct dc_ws_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_ws_caches caches;
    struct dc_ws_runner runner;
    struct dc_family *finished; /* of the runtime's metrics */
    struct dc_family *schedules[DC_WS_SCHEDULE_METRICS];
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_ws_control_new(struct dc_runtime *runtime, struct dc_ws_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_ws_control_free(struct dc_ws_control *c);
