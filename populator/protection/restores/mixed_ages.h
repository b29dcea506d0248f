// SPDX-License-Identifier: Apache-2.0
/* restores/mixed_ages.h - keeps a workload from starting on PVCs of different ages. */
#pragma once
#include "restores/restores.h"

/*
 * Sets s->observed.objection if the restore leaves a PVC unchanged that belongs with the
 * restored ones, and the user has not allowed that, or if the workload would read other PVCs
 * than the restored ones. Returns false if the status lacks a manifest.
 */
bool dc_wr_check_ages(struct dc_wr_observation *s);

/*
 * Refuses a new restore if a replica's PVC had no data when the others were captured, but has a
 * volume by now. A backup's list of such PVCs is available only when the restore begins.
 */
bool dc_wr_check_late_replicas(const json_t *status, const json_t *restore,
                               const struct dc_wr_findings *f, struct dc_ws_refusal *r);
