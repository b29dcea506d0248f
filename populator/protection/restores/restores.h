// SPDX-License-Identifier: Apache-2.0
/*
 * restores/restores.h - the WorkloadRestore controller, and the functions that feed and apply
 * its plan.
 */
#pragma once
#include "base/volume/permit.h"
#include "restores/plan.h"
#include "restores/sources.h"
#include "runtime/frame/controller.h"
#include "workloads/lock.h"

extern const struct dc_controller dc_restores_controller; /* Takes no settings. */
/* Acts only under --release-claims, and takes no settings. */
extern const struct dc_controller dc_uninstall_controller;

#define DC_WR_UNDO_NAME_SIZE 254

/*
 * The objects that one reconcile of a restore has read. A member is NULL if its object does not
 * exist or was not needed. The struct owns the members that are not const.
 */
struct dc_wr_related {
    /* From the first round of reads: arrays of all such objects in the namespace. */
    json_t *restores, *claims, *pods, *populations, *clones, *imports, *exports, *data_volumes;
    json_t *stateful_sets, *deployments;
    /* From the first round: the restore's Namespace, WorkloadSnapshot and target workload. */
    json_t *namespace, *snapshot, *workload;

    /* From the second round: PVs, ControllerRevisions and the undo snapshot, by name. */
    json_t *volumes, *revisions, *undo_snapshots;
    /* The metadata of PVCs including managedFields, by name. */
    json_t *claim_metadata;
    /* The arrays `workloads` and `related` of struct dc_stop. */
    json_t *workloads, *stop_objects;
    /* An array of the entries of the snapshot's status.references that do not exist. */
    json_t *missing_references;
    /* Arrays of all such objects in the namespace, if a new restore creates a workload. */
    json_t *services, *network_policies;
    bool has_fence_policy;

    /* The requests of the second round, in order. Those of the stop follow them. */
    struct dc_wr_read *reads;
    size_t n_reads;

    /* From the caches: arrays of all StorageClasses, CSIDrivers and Nodes. */
    const json_t *classes, *csi_drivers, *nodes;
    /* A WorkloadSnapshot that holds the workload's lock. */
    const json_t *copying_snapshot;
    /* The PVs of unfinished copies, by the name of the copy. */
    json_t *pending_volumes;
};

/* --- observe.c and observe_volume.c: gathering the plan's input --- */

/* The plan's input and the objects behind it. */
struct dc_wr_observation {
    struct dc_wr_observed observed;
    struct dc_view *view; /* Set by the caller before dc_wr_add_requests(). */
    const json_t *restore, *workload;
    const struct dc_wr_related *related;
    struct dc_stop stop;
    /* The objects for each entry of status.volumes. Missing objects are NULL. */
    struct dc_wr_objects {
        const json_t *volume; /* The entry of status.volumes. */
        const json_t *copy, *claim, *data_volume;
        const json_t *pv;         /* The new PV, once it is populated. */
        const json_t *pending_pv; /* The new PV, while it is being populated. */
        const json_t *old_pv;     /* The PV of the PVC that is replaced. */
        struct dc_permit permit;  /* What the restore may do with the new PV. */
    } objects[DC_WORKLOAD_VOLUMES];
    struct dc_wr_volume volumes[DC_WORKLOAD_VOLUMES];
    const json_t *undo; /* This restore's undo snapshot, or NULL. */
    char undo_name[DC_WR_UNDO_NAME_SIZE], undo_problem[DC_WS_TEXT_SIZE];
    /* An owned array of the workload's PVC names that the snapshot lacks. */
    json_t *not_restored;
    /* Lists of names for the status message, truncated if too long. */
    char missing[DC_WS_TEXT_SIZE / 2], not_restored_text[DC_WS_TEXT_SIZE / 2];
};

/* Fills *ret, which borrows from `restore`, `related` and `memory`. */
void dc_wr_observe(const json_t *restore, const struct dc_wr_related *related,
                   const struct dc_wr_memory *memory, struct dc_wr_observation *ret);
void dc_wr_observation_done(struct dc_wr_observation *s);
/* Fills s->objects[i] and s->volumes[i] for `volume`, an entry of status.volumes. */
void dc_wr_observe_volume(const json_t *volume, size_t i, struct dc_wr_observation *s);

/*
 * Returns true if the status records the UIDs of the replaced objects and whether the workload
 * was stopped. If an earlier release has not, objects match by name until the status has them.
 */
bool dc_wr_has_recorded_uids(const json_t *restore);

/*
 * Returns true if volume i comes from a dataVolumeTemplate whose DataVolume is missing or being
 * deleted.
 */
bool dc_wr_lacks_data_volume(const struct dc_wr_observation *s, size_t i);

/*
 * Returns the name of the new PV for an entry of status.volumes, or NULL if there is none yet.
 */
const char *dc_wr_get_new_pv_name(const json_t *volume, const json_t *claims);
/* Returns the object with this name in an array (borrowed), or NULL. */
const json_t *dc_wr_find_by_name(const json_t *objects, const char *name);

/* --- changes.c: noticing that a waiting restore has to read its objects again --- */

/* Adds the UID and resourceVersion of `object`, which may be NULL. */
uint64_t dc_wr_hash_version(uint64_t hash, const json_t *object);
/* Hashes every cached object whose change could let a waiting restore continue. */
uint64_t dc_wr_hash_caches(struct dc_view *v, const json_t *restore);
/* Returns the Import that lists the backup of a restore that has not begun, or NULL. */
const json_t *dc_wr_get_cached_listing(struct dc_view *v, const json_t *restore);

/* --- final_pvc.c --- */

/*
 * Updates the manifest in `volume`, a copy of entry i of status.volumes, from the old PVC and
 * the new PV. Returns false if the manifest has no requests.
 */
bool dc_wr_update_manifest(json_t *volume, const struct dc_wr_observation *s, size_t i);
/*
 * If the plan ends a stop, a group or the restore, adds the requests that release the fields
 * of the workloads and new PVCs; see workloads/field_managers.h.
 */
void dc_wr_release_fields(struct dc_outcome *out, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan);

/* --- swap_checks.c --- */

/*
 * Sets s->observed.checks and s->observed.limit_problem. It needs s->view. Returns false if the
 * status lacks the manifest of a PVC.
 */
bool dc_wr_check_swap(struct dc_wr_observation *s);

/* --- undo.c: the snapshot of the old PVCs --- */

/* Sets s->undo and s->undo_name. Must be the first step of dc_wr_observe(). */
void dc_wr_find_undo_snapshot(struct dc_wr_observation *s);
/* Fills s->observed.undo. Must be the last step of dc_wr_observe(). */
void dc_wr_observe_undo(struct dc_wr_observation *s);
/* Returns the undo snapshot if it lists the old PVs and will free them, or else NULL. */
const json_t *dc_wr_get_undo_record(const struct dc_wr_observation *s);
/* Builds the undo snapshot's status. */
json_t *dc_wr_build_undo_status(const struct dc_wr_observation *s, const char *now);
/* Builds the undo WorkloadSnapshot. */
json_t *dc_wr_build_undo_snapshot(const struct dc_wr_observation *s);
/* Sets status.undo. Returns false if its message is not valid UTF-8. */
bool dc_wr_set_undo_status(json_t *status, const struct dc_wr_observation *s,
                           const struct dc_wr_plan *plan, const char *now);

/* --- status.c --- */

/* Returns the value for status.phase, such as "InProgress", or "" for a new restore. */
const char *dc_wr_phase_name(enum dc_wr_phase phase);
enum dc_wr_phase dc_wr_parse_phase(const char *name);

/*
 * Builds the status for a plan. It is stored before the plan's action is taken. Returns NULL if
 * a message is not valid UTF-8.
 */
json_t *dc_wr_build_status(const struct dc_wr_observation *s, const struct dc_wr_plan *plan,
                           const char *now);
/*
 * Adds the Complete condition to an initial status, taking ownership of `status`. Pass NULL for
 * a refused restore.
 */
json_t *dc_wr_finish_initial_status(json_t *status, const struct dc_ws_refusal *refusal,
                                    const char *now);

/* --- requests.c --- */

/*
 * Adds the requests that carry out a plan, apart from changes to the restore itself. Returns
 * how many of the last requests are dry-run PVC creations that may exceed a quota only because
 * the old and temporary PVCs still exist.
 */
size_t dc_wr_add_requests(struct dc_outcome *out, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan);

/* --- read_objects.c: reading the related objects directly from the API server --- */

/*
 * Each round has one function that adds the requests and one that stores the responses in
 * `related`, which must start out zeroed.
 */
void dc_wr_read_namespace(struct dc_outcome *out, const json_t *restore);
int dc_wr_store_namespace_responses(struct dc_wr_related *related, const json_t *restore,
                                    const struct dc_view *v, struct dc_err *err);
/* Requests the objects referenced by the results of the first round, if any. */
void dc_wr_read_referenced_objects(struct dc_outcome *out, const json_t *restore,
                                   struct dc_wr_related *related);
int dc_wr_store_referenced_responses(struct dc_wr_related *related, const json_t *restore,
                                     const struct dc_view *v, struct dc_err *err);
/* Frees what `related` owns, and zeroes it. */
void dc_wr_related_done(struct dc_wr_related *related);
