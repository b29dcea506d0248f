// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/copies/destination_check.h - keeps a schedule from stopping its workload for a
 * backup that no bucket can store.
 */
#pragma once
#include "runtime/frame/view.h"
#include "workloads/stop_checks.h"

/*
 * Changes *verdict if all VolumeExports of the snapshot's schedule report status.writeError.
 * The snapshot waits until each has tried again since it was created, and is refused if the
 * errors then need the user's attention.
 */
void dc_ws_check_destinations(struct dc_view *v, const json_t *snapshot,
                              struct dc_stop_verdict *verdict);
