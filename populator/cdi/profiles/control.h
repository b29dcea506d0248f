// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/control.h - the controller of StorageProfile, CDIConfig and CDI: watches, a queue, observe -> plan -> apply.
 *
 *     a watch tells of a change -> the storage class that it concerns is queued, or the cluster, or all of them ->
 *     what the plan says is done -> the answer, and the watch, queue it again
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "profiles/observe.h"
#include "runtime/key_list.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"

/* A storage class, or the cluster. */
struct dc_profiles_entry {
    struct dc_queue_item item; /* first member */
    struct dc_profiles_control *control;
    char *class_name;           /* "": the cluster */
    struct dc_kube_call *call;  /* one at a time */
    struct dc_key_item in_list; /* by class_name */
};

struct dc_profiles_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    struct dc_profiles_caches caches;
    struct dc_key_list entries;
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_profiles_control_new(struct dc_runtime *runtime, struct dc_profiles_control **ret,
                            struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_profiles_control_free(struct dc_profiles_control *c);
