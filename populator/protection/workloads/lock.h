// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/lock.h - lets one operation at a time stop a workload or replace its PVCs. An
 * operation is a WorkloadRestore, or a WorkloadSnapshot that copies volumes.
 *
 * An operation's status serves as its lock; only the controller writes it. Each operation writes
 * its status first, and then lists the others from the API server. If two begin at once, even in
 * different controller processes, at least one sees the other.
 *
 * A restore checks before every action. If it sees a conflict, it acts only if it is already
 * replacing PVCs and has precedence. A snapshot checks once, before it stops anything.
 */
#pragma once
#include "base/text/json.h"

/* Returns true if the operation has, or is acquiring, exclusive use of its PVCs and workloads. */
bool dc_lock_is_held(const json_t *operation);

/*
 * Returns the entry of `others` with the highest precedence that locks one of the operation's
 * workloads or a PVC in status.volumes. The result is borrowed, or NULL if there is no conflict.
 */
const json_t *dc_lock_find_conflict(const json_t *operation, const json_t *status,
                                    const json_t *others);
/*
 * Returns true if `a` has precedence over `b`. A restore in progress has precedence over a
 * snapshot, so it waits for the snapshot to release the lock, and does not fail.
 */
bool dc_lock_has_precedence(const json_t *a, const json_t *b);
