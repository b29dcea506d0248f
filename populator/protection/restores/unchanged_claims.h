// SPDX-License-Identifier: Apache-2.0
/*
 * restores/unchanged_claims.h - the PVCs that a restore or move leaves alone on purpose:
 * excluded, ephemeral and shared ones. It lists them in status.unchanged. Pure functions.
 */
#pragma once
#include "restores/sources.h"
#include "schedules/pvc_outcome.h"

/*
 * Judges a PVC that would get a new volume without being specified. If it does not exist, the
 * pods and workloads in `f` show whether it was an ephemeral volume.
 */
struct dc_pvc_verdict dc_wr_judge_replaced_pvc(const char *name, enum dc_pvc_request request,
                                               const struct dc_wr_findings *f);

/* Sets status.unchanged of a restore that neither renames nor specifies its PVCs. */
void dc_wr_record_unchanged(json_t *status, const json_t *restore,
                            const struct dc_wr_findings *f);

/*
 * Adds `uncaptured`, an item of the snapshot's status.excludedVolumes, to status.unchanged if
 * it was excluded by its label and no PVC has `name`, its name after the restore.
 */
void dc_wr_record_absent_exclusion(json_t *status, const json_t *uncaptured, const char *name,
                                   const struct dc_wr_findings *f);

static inline bool dc_wr_is_unchanged(const json_t *status, const char *claim)
{
    return dc_json_find(json_object_get(status, "unchanged"), "name", claim) != NULL;
}

/* Refuses a restore that has no volume left, or whose PVC would keep a pod from starting. */
bool dc_wr_check_remaining_volumes(const json_t *status, const json_t *restore,
                                   const struct dc_wr_findings *f, struct dc_ws_refusal *r);
