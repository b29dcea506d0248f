// SPDX-License-Identifier: Apache-2.0
/*
 * shared/worker_pod/worker_launch.h - creates and observes a worker pod, for PVCs and exports
 * alike.
 */
#pragma once
#include "shared/volumes/clone_source_pvc.h"
#include "shared/worker_pod/worker_pod.h"

enum dc_launch_step {
    DC_LAUNCH_NONE,
    DC_LAUNCH_READ_AUTHORITY,
    DC_LAUNCH_CREATE_SECRET,
    DC_LAUNCH_CREATE_POD,
};

/*
 * Queues the next API request for launching a worker, and returns that step. `answered` is the
 * step whose response is in the view. An existing Secret is reused. On failure, returns
 * DC_LAUNCH_NONE and sets `*err`.
 */
enum dc_launch_step dc_launch_worker(struct dc_view *view, const struct dc_worker_spec *spec,
                                     enum dc_launch_step answered, struct dc_outcome *out,
                                     struct dc_err *err);

/*
 * Describes the extra PV and PVC through which a pod in the volumes namespace mounts a user's
 * volume. See shared/volumes/clone_source_pvc.h.
 */
struct dc_duplicate_pv_request {
    struct dc_duplicate_pv_spec spec;
    const json_t *volume; /* The duplicate PV, or NULL if it does not exist yet. */
    const json_t *user;   /* The PVC whose labels the cluster's policies may require. */
    /* Put the owner label from `spec` on the new PVC as well as on the PV. */
    bool labels_claim;
    bool is_placeholder; /* Create a placeholder PVC, and no PV. */
};

/*
 * Creates the duplicate PV or, once that exists, its PVC. After a crash, the owner of either
 * can be found from its label or name.
 */
int dc_launch_duplicate_pv(struct dc_view *view, const struct dc_duplicate_pv_request *request,
                           struct dc_outcome *out, struct dc_err *err);

/* Like dc_worker_report(), with the latest event about the pod. */
void dc_inspect_worker(struct dc_view *view, const json_t *pod, const json_t *template,
                       struct dc_worker_report *ret);
