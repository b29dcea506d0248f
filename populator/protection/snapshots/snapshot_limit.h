// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/snapshot_limit.h - keeps a schedule working where a volume can have only a few
 * snapshots.
 *
 * Retention deletes a snapshot after a later one has succeeded, which cannot happen at the
 * limit. The schedule then evicts its oldest snapshot first. That needs evidence (I20): the
 * driver's error, or a limit on the StorageClass. A driver's default is not enough, because it
 * can be raised.
 *
 * If only last copies are left, the oldest gives up the VolumeSnapshots of its other PVCs.
 *
 * Each new snapshot evicts at most one, however long the error lasts: see status.lastEviction.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/schedule_plan.h"

struct dc_ws_limit_check {
    const json_t *schedule;
    const struct dc_ws_member *taken;
    size_t n_taken;
    /* The name of the snapshot that is about to be created, or NULL. */
    const char *starting;
    /* The driver has enforced its default limit. The caller keeps this between reconciles. */
    bool *is_default_confirmed;
};

/*
 * Evicts a snapshot if a volume is at its limit. `out` must already have a status. Returns true
 * while the starting snapshot has to wait.
 */
bool dc_ws_evict_if_at_limit(struct dc_view *v, const struct dc_ws_limit_check *check,
                             struct dc_outcome *out);

/*
 * A VolumeGroupSnapshot can be deleted only as a whole, so the last copy of one PVC occupies a
 * snapshot of every other PVC. If one more such group would block the schedule, returns the
 * name of one that is kept, and otherwise NULL. `status` is the new snapshot's initial status.
 */
const char *dc_ws_find_blocking_group(struct dc_view *v, const json_t *snapshot,
                                      const json_t *status);
