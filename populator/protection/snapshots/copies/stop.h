// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/copies/stop.h - stops a snapshot's workloads while its volumes are captured.
 *
 * This reconciler writes status.copy and status.stopped. The one in snapshot.c captures the
 * volumes during the phase Copying, and reports success only in the phase Finished.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/initial_status.h"

extern const struct dc_reconciler dc_ws_stop_reconciler;

/*
 * Returns a new object that maps each namespace with stopped workloads to the earliest Unix
 * time by which one of them must be started.
 */
json_t *dc_ws_find_restart_deadlines(struct dc_view *v);

/*
 * Adds status.copy, which records the workloads to stop and the nodes of their pods. Returns
 * false if the snapshot is refused (refusal->reason is set).
 */
bool dc_ws_record_workloads(json_t *status, const json_t *snapshot,
                            const struct dc_ws_findings *f, struct dc_ws_refusal *refusal);
