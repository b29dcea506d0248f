// SPDX-License-Identifier: Apache-2.0
/*
 * restores/sources.h - validates a new restore and builds its initial status. Pure functions,
 * which `decant move --dry-run` also calls.
 *
 * Everything needed from the source is copied into the status, so later steps depend only on
 * the data itself. A function that returns false or NULL has either set refusal->reason, or met
 * a malformed manifest or invalid UTF-8.
 */
#pragma once
#include "restores/moved_fields.h"
#include "snapshots/initial_status.h"
#include "workloads/stop_checks.h"

/* The values of status.operation, which an undo inherits. Both replace only volumes. */
#define DC_WR_MOVE            "Move"
#define DC_WR_RESTORE_VOLUMES "RestoreVolumes"
/* The admission policy that keeps pods away from the PVCs of a move. */
#define DC_WR_FENCE_POLICY "decant-move-fence"

/* The objects read for a new restore. A member is NULL if the object does not exist. */
struct dc_wr_findings {
    const json_t *snapshot; /* The WorkloadSnapshot. */
    const json_t *workload; /* The target workload. */
    const json_t *missing;  /* Entries of the snapshot's status.references that do not exist. */
    /* Arrays of all such objects in the namespace. */
    const json_t *claims, *pods, *restores, *data_volumes, *imports, *exports;
    /* The PVs of the target's PVCs and of an undo snapshot, by name. */
    const json_t *volumes;
    /* Arrays of all such objects. If one is NULL, the checks that need it are skipped. */
    const json_t *classes, *nodes, *csi_nodes, *csi_drivers;
    /* All workloads in the namespace. They are read only if the target is PVCs. */
    const json_t *stateful_sets, *deployments;
    /* All such objects in the namespace. They are read only if the workload is missing. */
    const json_t *services, *network_policies;
    bool lacks_network_objects; /* Either list was denied, or is incomplete. */
    bool lacks_fence_policy;
};

/* Builds the initial status, without conditions. `now` is an RFC 3339 time. */
json_t *dc_wr_build_initial_status(const json_t *restore, const struct dc_wr_findings *f,
                                   const char *now, struct dc_ws_refusal *refusal);

/*
 * Refuses `volume`, an entry of status.volumes, if it is a Block volume and the StorageClass is
 * known to have none.
 */
bool dc_wr_check_volume_mode(const json_t *volume, const char *class_name,
                             const json_t *classes, struct dc_ws_refusal *r);

/* --- sources.c: live PVCs, snapshots and undo snapshots --- */

/* Returns true and sets *ret if the target is a workload rather than only PVCs. */
bool dc_wr_get_workload_kind(const json_t *restore, enum dc_kube_kind *ret);
/* Whether the target is PVCs, and the workloads that use them are to be stopped. */
bool dc_wr_stops_users(const json_t *restore);
/* Returns the PV of the PVC with this name, or NULL. */
const json_t *dc_wr_find_volume_of(const struct dc_wr_findings *f, const char *claim);
/* Returns a new array of the names of the PVCs that the target uses at present. */
json_t *dc_wr_list_target_claims(const json_t *restore, const json_t *workload,
                                 const json_t *claims);

/*
 * Builds the manifest of a PVC that keeps its data, with the annotations that describe that
 * data.
 */
json_t *dc_wr_record_claim_with_content(const json_t *claim, const json_t *volume);
/* Describes the workload and PVCs of a move in the form of a WorkloadSnapshot. */
json_t *dc_wr_describe_target(const json_t *restore, const struct dc_wr_findings *f,
                              struct dc_ws_refusal *r);
/*
 * Records where `volume`, an entry of status.volumes, gets the data of the snapshot's `taken`.
 */
bool dc_wr_add_volume_source(json_t *volume, const json_t *restore, const json_t *taken,
                             const struct dc_wr_findings *f, struct dc_ws_refusal *r);
/*
 * Sets status.warning if a restore returns the moved PVC `old` to an earlier StorageClass or
 * size. `pv` is the new PV, or NULL.
 */
bool dc_wr_warn_of_reverted_move(json_t *status, const json_t *restore, const json_t *volume,
                                 const json_t *old, const json_t *pv);
/* Sets status.notPreserved if the data has passed through a snapshot that may be inexact. */
void dc_wr_add_snapshot_loss(json_t *status, const struct dc_wr_findings *f);
/* Sets status.sourceRolling and sourceLiveFiles if the data may be from different moments. */
void dc_wr_add_consistency_notices(json_t *status, const struct dc_wr_findings *f);

/* --- final_pvc.c: the PVC that gets the new volume --- */

/*
 * Sets "claim" in `volume`, an entry of status.volumes, from the snapshot's entry `taken` and
 * the PVC that is replaced.
 */
bool dc_wr_add_manifest(json_t *volume, const json_t *restore, const json_t *taken,
                        const struct dc_wr_findings *f);

/* --- move.c: the destination of a move --- */

/* Checks a move, and writes each volume's new size, access modes and node into the status. */
bool dc_wr_prepare_move(json_t *status, const json_t *restore, const struct dc_wr_findings *f,
                        struct dc_ws_refusal *r);
/* Checks the pods that would not stop for a move whose initial status is complete. */
void dc_wr_check_pods_of_move(const json_t *status, const json_t *restore,
                              const struct dc_wr_findings *f, struct dc_stop_verdict *ret);
/* Whether the target's pods can reach the new PV of `volume`, an entry of status.volumes. */
bool dc_wr_can_reach_volume(const json_t *restore, const json_t *volume, const json_t *pv,
                            const json_t *nodes);
