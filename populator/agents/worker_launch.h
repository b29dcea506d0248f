// SPDX-License-Identifier: Apache-2.0
/* agents/worker_launch.h - creates a worker pod in three reconciles, for PVCs and exports alike. */
#pragma once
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
