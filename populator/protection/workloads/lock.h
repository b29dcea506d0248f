// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/lock.h - lets one operation at a time stop a workload or replace its PVCs. An
 * operation is a WorkloadRestore, or a WorkloadSnapshot that copies volumes.
 *
 * An operation's status serves as its lock; only the controller writes it. Each operation
 * writes its status first, and then looks for the others. If two begin at once, even in
 * different controller processes, at least one sees the other.
 *
 * A restore checks before every action. If it sees a conflict, it acts only if it is already
 * replacing PVCs and has precedence. A snapshot checks once, before it stops anything.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Returns true if the operation has, or is acquiring, exclusive use of its PVCs and workloads.
 */
bool dc_lock_is_held(const json_t *operation);

/*
 * Returns the entry of `others` with the highest precedence that locks one of the operation's
 * workloads or a PVC in status.volumes. The result is borrowed, or NULL if there is no
 * conflict.
 */
const json_t *dc_lock_find_conflict(const json_t *operation, const json_t *status,
                                    const json_t *others);
/*
 * Returns true if `a` has precedence over `b`. A restore in progress has precedence over a
 * snapshot, so it waits for the snapshot to release the lock, and does not fail.
 */
bool dc_lock_has_precedence(const json_t *a, const json_t *b);
/*
 * Like dc_lock_find_conflict(), among the cached operations of one kind. That is enough between
 * snapshots and other operations, because each acts only once its own lock is in that cache.
 */
const json_t *dc_lock_find_cached_conflict(struct dc_view *v, const json_t *operation,
                                           enum dc_kube_kind kind);
/* Returns "WorkloadSnapshot" or "WorkloadRestore". */
const char *dc_lock_get_kind(const json_t *operation);
