// SPDX-License-Identifier: Apache-2.0
/*
 * restores/repeats.h - keeps a restore or move from running twice on the same PVC (I24).
 *
 * A repeated command, or a manifest that a GitOps tool recreates, looks like a new request. So
 * each new PV lists its source and those of the PVs before it. An undo brings back the old PV
 * with the old list.
 *
 * The lists also show how far a move has come, so that repeating one that has ended between two
 * replicas continues it, even if its WorkloadRestore is gone.
 */
#pragma once
#include "restores/sources.h"
#include "runtime/frame/reconciler.h"

/*
 * Sets "restoredFrom" in `volume`, an entry of status.volumes for the snapshot's entry `taken`.
 * Returns false if the text is not valid UTF-8.
 */
bool dc_wr_record_sources(json_t *volume, const json_t *restore, const json_t *taken,
                          const struct dc_wr_findings *f);
/* Whether the move of `volume`, an entry of status.volumes, only repeats an earlier one. */
bool dc_wr_is_copied_again(const json_t *volume);
/*
 * If a new move continues an earlier one, takes the PVCs that are moved out of status.volumes,
 * and lists them in status.alreadyMoved.
 */
void dc_wr_omit_moved_claims(json_t *status, const json_t *restore,
                             const struct dc_wr_findings *f);
/* Refuses a new restore whose source one of its PVCs has received before. */
bool dc_wr_check_repeat(const json_t *status, const json_t *restore,
                        const struct dc_wr_findings *f, struct dc_ws_refusal *r);

/* Annotates the PVs and PVCs of restores that release 0.6.0 or an earlier one began. */
extern const struct dc_reconciler dc_wr_earlier_restore_reconciler;
