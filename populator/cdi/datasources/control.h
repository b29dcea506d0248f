// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/control.h - the controller of DataSources: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of a DataSource, a claim, a DataVolume or a snapshot -> the DataSources that lead to it are queued ->
 *     status and labels are written, if they have changed
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "datasources/observe.h"
#include "kube/client.h"
#include "runtime/names.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

#define DC_DS_NAME_SIZE 254 /* names of Kubernetes have at most 253 characters */

/* What the controller keeps in memory about one DataSource. */
struct dc_ds_entry {
    struct dc_work_entry base; /* first member */
    struct dc_ds_control *control;
    /* Names that it led to when it was last looked at; "": none. */
    char named[DC_DS_NAME_SIZE], origin[DC_DS_NAME_SIZE];
};

struct dc_ds_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_ds_caches caches;
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_ds_control_new(struct dc_runtime *runtime, struct dc_ds_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_ds_control_free(struct dc_ds_control *c);
