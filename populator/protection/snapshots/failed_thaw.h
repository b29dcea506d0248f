// SPDX-License-Identifier: Apache-2.0
/* snapshots/failed_thaw.h - reports a workload that a snapshot may have left frozen. */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/run_hooks.h"

/*
 * Sets the condition WorkloadReady in out->status to False if a thaw keeps failing. The
 * condition outlasts the retries, and is removed once nothing can be frozen any more.
 */
void dc_ws_report_failed_thaw(struct dc_view *v, const json_t *snapshot,
                              const struct dc_ws_hook_summary *hooks, struct dc_outcome *out);
