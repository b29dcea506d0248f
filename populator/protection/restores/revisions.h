// SPDX-License-Identifier: Apache-2.0
/*
 * restores/revisions.h - the ControllerRevisions with the instance type and the preference of a restored virtual machine.
 * Pure functions; see snapshots/instance_type.h.
 *
 * KubeVirt refuses a machine whose revision does not exist, so they are created first. They belong to the restore until the
 * machine has them.
 */
#pragma once
#include "base/json.h"
#include "restores/plan.h"

/*
 * List those that are to be created in status.revisions, and name them in status.workload. machine: the target, if it
 * exists; what it has already stays. False: out of memory.
 */
bool dc_wr_add_revisions(json_t *status, const json_t *snapshot, const json_t *machine);

/* found: ControllerRevisions by their names. */
enum dc_wr_revisions dc_wr_revisions_state(const json_t *restore, const json_t *found,
                                           const json_t *machine);

/* revision: one of status.revisions. NULL: out of memory. */
json_t *dc_wr_revision_make(const json_t *restore, const json_t *revision);
