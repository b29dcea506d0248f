// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/follow.h - lets a DataSource follow the snapshot schedule in its label.
 *
 * A new snapshot is announced in status.next, and replaces spec.source once the cache has
 * prepared it. So PVCs always get what spec.source references, and none waits for an update.
 *
 * Only requested snapshots are published. One that the cron expression starts could capture a
 * refresh that is half done, or that has failed.
 */
#pragma once
#include "runtime/frame/reconciler.h"

/*
 * Adds status.next and the condition UpToDate to out->status, and switches the DataSource when
 * it is time. `prepared` is the runtime's `prepared_versions`.
 */
void dc_ds_follow_schedule(struct dc_view *v, const json_t *datasource, const json_t *prepared,
                           struct dc_outcome *out);
