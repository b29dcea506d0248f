// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/tracking_bases.h - keeps an expired snapshot while the next backup needs it as the
 * base for changed block tracking.
 *
 * That need is derived from the present objects in each reconcile, so nothing has to be undone
 * when it ends. The snapshot's status.keptForExport tells users about it, and lets the snapshot
 * be deleted even if its schedule is gone by then. A volume at its snapshot limit still evicts
 * such a snapshot (I21).
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/retention.h"

/* Sets `kept_for_export` in the members that retention would delete, but an export needs. */
void dc_ws_keep_tracking_bases(struct dc_view *v, struct dc_ws_member *taken, size_t n,
                               const struct dc_retention *keep);
/* Makes status.keptForExport of one member match that. Returns false if all of them do. */
bool dc_ws_record_tracking_bases(const struct dc_ws_member *taken, size_t n,
                                 struct dc_outcome *out);

/*
 * Applies spec.ttlSeconds unless an export needs the snapshot, and deletes a base that its
 * schedule has left behind. Call only if the stored phase is Succeeded or Failed.
 */
void dc_ws_expire_snapshot(struct dc_view *v, const json_t *snapshot, struct dc_outcome *out);
