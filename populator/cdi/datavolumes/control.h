// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/control.h - the controller of DataVolumes: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of a change -> the DataVolume that it concerns is queued -> its status is written, if it has
 *     changed -> what the plan says is done -> the answer, and the watch, queue it again
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "datavolumes/entry.h"
#include "datavolumes/observe.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

struct dc_dv_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_dv_caches caches;
    struct dc_key_list entries;
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_dv_control_new(struct dc_runtime *runtime, struct dc_dv_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_dv_control_free(struct dc_dv_control *c);
