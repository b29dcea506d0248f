// SPDX-License-Identifier: Apache-2.0
/*
 * uploadtargets/control.h - the controller of claims that take uploads of CDI's clients, or name their source in
 * annotations: those with the labels upload-target and annotated-source, which DataVolumes and the webhook of
 * deploy/cdi/virtctl set.
 *
 * Everything is on one thread. Nothing is done before all watches have their first list.
 */
#pragma once
#include "runtime/names.h"
#include "runtime/runtime.h"
#include "runtime/work_loop.h"
#include "uploadtargets/ca_bundles.h"

struct dc_ut_control;

struct dc_ut_entry {
    struct dc_queue_item item; /* first member */
    struct dc_ut_control *control;
    char uid[DC_UID_SIZE]; /* of the claim */
    struct dc_kube_call *call;
    struct dc_ut_entry *next;
};

struct dc_ut_control {
    struct dc_work_loop work; /* first member */
    struct dc_runtime *runtime;
    const struct dc_kube_cache *upload_claims, *annotated_claims, *uploads, *imports, *clones;
    const struct dc_kube_cache *volumes;
    struct dc_ut_bundles bundles;
    struct dc_ut_entry *first;
};

/* runtime is borrowed. Work begins when the loop runs. */
int dc_ut_control_new(struct dc_runtime *runtime, struct dc_ut_control **ret,
                      struct dc_err *err);
/* The loop must not run any more. NULL is allowed. */
void dc_ut_control_free(struct dc_ut_control *c);
