// SPDX-License-Identifier: Apache-2.0
/* restores/restores.h - the controller of WorkloadRestores, and its pure parts around the plan. */
#pragma once
#include "restores/plan.h"
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_restores_controller; /* without settings */

#define DC_WR_UNDO_NAME_SIZE 254

/* --- begin.c: what a new restore is to do, or why it is refused --- */

/*
 * All that is needed of the snapshot goes into the status: only its VolumeSnapshots are read later.
 */

/* NULL: not there. */
struct dc_wr_findings {
    const json_t *snapshot;     /* the WorkloadSnapshot                        */
    const json_t *workload;     /* the target                                  */
    const json_t *claims;       /* of the namespace                            */
    const json_t *pods;         /* the same                                    */
    const json_t *missing;      /* of status.references of the snapshot */
    const json_t *restores;     /* of the namespace */
    const json_t *data_volumes; /* the same */
};

/* The first status, without conditions. now: RFC 3339. NULL: refused, or, if *refusal says nothing, out of memory. */
json_t *dc_wr_begin(const json_t *restore, const struct dc_wr_findings *f, const char *now,
                    struct dc_ws_refusal *refusal);

/* Record in a status how the workload runs, which may be NULL. False: out of memory. */
bool dc_wr_add_run_state(json_t *status, const json_t *workload);

/* Whether it restores a workload, not claims alone, and which kind. */
bool dc_wr_workload_kind(const json_t *restore, enum dc_kube_kind *ret);

/* --- lock.c: one restore at a time for each claim and each workload --- */

/*
 * The lock is the status of a restore that is at work, which only the controller writes. Each restore writes its status first,
 * and lists the others from the API server before every action. So of two that begin at once, under whichever controllers,
 * at least one sees the other; and none acts while it sees one, unless it is replacing and the first of them.
 */

/* Whether it has claims or a workload to itself. */
bool dc_wr_holds_lock(const json_t *restore);

/*
 * Of restores, which are those of the namespace, the first other one that holds a claim of status.volumes or the target of
 * restore. NULL: none. Borrowed.
 */
const json_t *dc_wr_find_rival(const json_t *restore, const json_t *status,
                               const json_t *restores);
/* Whether a goes on, and b gives way. */
bool dc_wr_comes_first(const json_t *a, const json_t *b);

/* --- pods.c: those that are in the way --- */

/* Whether a claim that is deleted would stay for this pod. One that has ended holds it until it is deleted, too. */
bool dc_wr_pod_holds(const json_t *pod, const char *claim);
/* Whether it goes when the workload is stopped. workload may be NULL. */
bool dc_wr_pod_ends_with(const json_t *pod, const json_t *workload);

/* --- observe.c: what there is of a restore --- */

/*
 * found: {"restores", "claims", "pods", "populations", "clones", "dataVolumes": arrays of the namespace; "namespace";
 * "snapshot"; "workload": the target; "volumes", "revisions", "undos": PersistentVolumes, ControllerRevisions and the
 * WorkloadSnapshot of status.undo by their names; "classes": all StorageClasses}.
 * What is not there is absent.
 */
struct dc_wr_observation {
    struct dc_wr_observed observed;
    struct dc_view *view; /* the caller's to set, for dc_wr_add_requests() */
    const json_t *restore, *found, *workload;
    /* In the order of status.volumes. NULL: not there. */
    struct dc_wr_objects {
        const json_t *volume; /* the entry of status.volumes */
        const json_t *copy, *claim, *data_volume;
        const json_t *pv;     /* of a copy that is complete */
        const json_t *old_pv; /* of the claim that is replaced */
    } objects[DC_WS_VOLUMES];
    struct dc_wr_volume volumes[DC_WS_VOLUMES];
    const json_t *undo; /* its snapshot of the old claims; NULL: not there */
    char undo_name[DC_WR_UNDO_NAME_SIZE], undo_problem[DC_WS_TEXT_SIZE];
    json_t *not_restored; /* names of claims; owned */
    char missing[DC_WS_TEXT_SIZE / 2],
        not_restored_text[DC_WS_TEXT_SIZE / 2]; /* cut, if there are many */
};

/* Borrowed from restore, found and memory. */
void dc_wr_observe(const json_t *restore, const json_t *found,
                   const struct dc_wr_memory *memory, struct dc_wr_observation *ret);
void dc_wr_observation_done(struct dc_wr_observation *s);

/*
 * Whether its status says which objects it replaces, and whether it has stopped the workload. The status of an earlier release
 * does not, and that restore goes by names.
 */
bool dc_wr_knows_objects(const json_t *restore);

/* Whether volume i is of a dataVolumeTemplate, and has no DataVolume that stays. */
bool dc_wr_lacks_data_volume(const struct dc_wr_observation *s, size_t i);

/* The name of the PersistentVolume behind one of status.volumes; NULL: none yet. */
const char *dc_wr_volume_name(const json_t *volume, const json_t *claims);
/* In a list of objects; NULL: none. Borrowed. */
const json_t *dc_wr_find_named(const json_t *objects, const char *name);

/* --- undo.c: the snapshot of the old claims --- */

/* The last part of dc_wr_observe(). */
void dc_wr_observe_undo(struct dc_wr_observation *s);
/* Until when it is waited for, in seconds since 1970; 0: it is not being taken. */
int64_t dc_wr_undo_deadline(const json_t *restore);
/* The WorkloadSnapshot. NULL: out of memory. */
json_t *dc_wr_undo_make(const struct dc_wr_observation *s);
/* Sets status.undo. False: out of memory. */
bool dc_wr_note_undo(json_t *status, const struct dc_wr_observation *s,
                     const struct dc_wr_plan *plan, const char *now);

/* --- old_volumes.c: replaced PVs that must not be deleted yet --- */

/* Whether deleting the PV's PVC may destroy snapshots. classes is an array of StorageClasses. */
bool dc_wr_endangers_snapshots(const json_t *volume, const json_t *classes);
void dc_wr_keep_old_volume(struct dc_outcome *out, const json_t *volume, const json_t *claim);
bool dc_wr_is_kept_for_snapshots(const json_t *volume);
/* Gives such a PV its reclaim policy back when its last snapshot is gone. */
extern const struct dc_reconciler dc_wr_old_volume_reconciler;
/* Whether one of these pods uses the PV, and deleting its PVC would destroy what the pod writes. */
bool dc_wr_endangers_writes(const json_t *volume, const json_t *pods);
void dc_wr_keep_written_volume(struct dc_outcome *out, const json_t *volume,
                               const json_t *claim);

/* --- status.c --- */

/* The status that goes with a plan: it is written before the plan's action is done. NULL: out of memory. */
json_t *dc_wr_status_make(const struct dc_wr_observation *s, const struct dc_wr_plan *plan,
                          const char *now);
/* A first status with its condition; status is taken, and NULL for one that is refused. */
json_t *dc_wr_first_status_make(json_t *status, const struct dc_ws_refusal *refusal,
                                const char *now);

/* --- requests.c --- */

/*
 * Those that carry out a plan; none for what changes only the restore itself. The answer is how many of the last ones, in a
 * dry run, create claims that a quota counts on top of the old claims and the copies.
 */
size_t dc_wr_add_requests(struct dc_outcome *out, const struct dc_wr_observation *s,
                          const struct dc_wr_plan *plan);

/* --- read.c: all that a restore is about, from the API server itself --- */

/* Each round adds its requests, and then what they have brought to `found`: see dc_wr_observe(). */
void dc_wr_read_namespace(struct dc_outcome *out, const json_t *restore);
int dc_wr_keep_namespace(json_t *found, const struct dc_view *v, struct dc_err *err);
/* Those that the first round has named. May be none. */
void dc_wr_read_named(struct dc_outcome *out, const json_t *restore, json_t *found);
int dc_wr_keep_named(json_t *found, const struct dc_view *v, struct dc_err *err);
