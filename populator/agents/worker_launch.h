// SPDX-License-Identifier: Apache-2.0
/* agents/worker_launch.h - creates and observes a worker pod, for PVCs and exports alike. */
#pragma once
#include "agents/copy_source.h"
#include "agents/worker.h"

enum dc_launch_step {
    DC_LAUNCH_NONE,
    DC_LAUNCH_READ_AUTHORITY,
    DC_LAUNCH_CREATE_SECRET,
    DC_LAUNCH_CREATE_POD,
};

/*
 * Adds the request that follows the step whose answer is in the view, and returns its step. A Secret
 * from an earlier try is used again. Returns DC_LAUNCH_NONE with *err set if it cannot go on.
 */
enum dc_launch_step dc_launch_worker(struct dc_view *view, const struct dc_worker_spec *spec,
                                     enum dc_launch_step answered, struct dc_outcome *out,
                                     struct dc_err *err);

/* What a pod in the volumes namespace needs to mount a user's volume. See agents/copy_source.h. */
struct dc_second_volume_request {
    struct dc_second_volume_spec spec;
    const json_t *volume; /* The second PV, or NULL if it does not exist yet. */
    const json_t *user;   /* The PVC whose labels the cluster's policies may require. */
    bool labels_claim;    /* The new PVC gets spec.label too. */
};

/* Creates the PV, or else its PVC. Whatever a crash leaves, its label or name identifies the owner. */
int dc_launch_second_volume(struct dc_view *view,
                            const struct dc_second_volume_request *request,
                            struct dc_outcome *out, struct dc_err *err);

/* Like dc_worker_report(), with the latest event about the pod. */
void dc_inspect_worker(struct dc_view *view, const json_t *pod, const json_t *template,
                       struct dc_worker_report *ret);
