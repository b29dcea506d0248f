// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/lineage.h - decides which history a volume belongs to (see chain/lineage.h).
 *
 * Retention deletes an old copy of a volume only if a later one has the same history. A new PV
 * therefore starts a new history, unless there is evidence that the data was carried over:
 *
 *   lineage.c         the PV's annotation, which Decant writes when it carries the data over
 *                     or sees KubeVirt hand over a VM's state
 *   lineage_traces.c  the traces of another controller's restore, migration or recreation of
 *                     a PV
 */
#pragma once
#include "chain/lineage.h"
#include "runtime/frame/reconciler.h"
#include "snapshots/initial_status.h"

/* --- lineage.c --- */

/* Returns the lineage of a bound PVC as a new string, or NULL if `volume`, its PV, is NULL. */
json_t *dc_ws_get_lineage(const json_t *claim, const json_t *volume);
/* Parses the lineage in an item of a snapshot's status.volumes, which may be NULL. */
struct dc_lineage dc_ws_parse_lineage(const json_t *item);
/*
 * Returns the lineage of a volume that has taken over the data of the PVC named `replaced`.
 * `own_line` is the line that it would have had otherwise.
 */
json_t *dc_ws_inherit_lineage(struct dc_lineage inherited, const char *replaced,
                              const char *own_line);
/*
 * Records in an item of a restore's status.volumes that the user has chosen its data over that
 * of the present PVC and PV, which may be NULL. Returns false if the lineage is not valid
 * UTF-8.
 */
bool dc_ws_record_replacement(json_t *item, const json_t *claim, const json_t *volume);

/* Annotates the PV to which a live migration has moved a VM's TPM and UEFI state. */
extern const struct dc_reconciler dc_ws_vm_state_reconciler;

/* --- lineage_traces.c --- */

/*
 * Returns the snapshots and schedules of the same workload or PVC. All selectors count as one
 * source, and so do all lists of names.
 */
const json_t *dc_ws_list_similar_snapshots(struct dc_view *v, const json_t *snapshot);

/*
 * Gives each replaced volume in a new snapshot's `status` the lineage of its predecessor in an
 * earlier snapshot of the same source. Returns false if a lineage cannot be recorded.
 */
bool dc_ws_continue_histories(struct dc_view *v, const json_t *snapshot,
                              const struct dc_ws_findings *f, json_t *status);

/*
 * Returns whether a storage migration to the named PVC is running or was interrupted. The VM's
 * spec then lists a PVC that has only part of the data. `instance` may be NULL.
 */
bool dc_ws_is_migration_target(const json_t *vm, const json_t *instance, const char *claim);
