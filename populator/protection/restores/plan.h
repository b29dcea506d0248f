// SPDX-License-Identifier: Apache-2.0
/*
 * restores/plan.h - a pure function that decides a WorkloadRestore's next action and status.
 *
 * 1. After a dry run, copy each volume's data into a temporary PVC (the "copy").
 * 2. After another dry run, stop the workloads (workloads/stop.h), and write the undo snapshot.
 * 3. After a last dry run, set status.replacing. Until then, cancelling changes nothing.
 * 4. For each volume: retain both PVs, delete the temporary PVC, reserve its PV, delete the
 *    old PVC, and create a PVC of the same name.
 * 5. Restore the workload's definition, and start the workload if it was running.
 *
 * A move copies the old PVCs themselves. Its copies are paused until all have a volume. Then,
 * for one group after the other (workloads/groups.h), it fences the PVCs, stops their pods,
 * resumes the copies, and takes steps 3 to 5. An undo skips step 1, because it reuses existing
 * PVs.
 *
 * A PVC that somebody has deleted keeps its PV only for as long as a pod uses it. If a restore
 * replaces such a PVC, it stops the workloads in step 4, once the old PVs are retained.
 *
 * Every step is visible in the cluster, so a restarted controller can resume. The PV is
 * reserved before the old PVC is deleted, so the next PVC of that name gets the restored data,
 * whoever creates it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "snapshots/initial_status.h"
#include "workloads/groups.h"
#include "workloads/stop_checks.h"

/*
 * If a workload is running again after this many stops, assume that another controller restarts
 * it.
 */
#define DC_WR_STOPS_MAX 5

/* The only failure reason that leaves the workload stopped. */
#define DC_WR_VOLUME_LOST "VolumeLost"

#define DC_WR_NOTHING_CHANGED "nothing was changed; try again when this is solved: "

enum dc_wr_phase { DC_WR_NEW, DC_WR_IN_PROGRESS, DC_WR_SUCCEEDED, DC_WR_FAILED };

enum dc_wr_claim {
    DC_WR_CLAIM_UNKNOWN,
    DC_WR_NO_CLAIM,
    DC_WR_OLD, /* The PVC existed when the restore began. */
    /* Somebody else created the PVC during the restore. It is never deleted. */
    DC_WR_FOREIGN_CLAIM,
    DC_WR_NEW_CLAIM, /* The PVC references the restored PV. */
};

/* The observed state of one volume. Strings are borrowed, and "" when absent. */
struct dc_wr_volume {
    const char *name; /* The name of the final PVC. */
    enum dc_group_turn turn;
    struct {
        bool exists, deleting, bound;
        bool lacks_source;   /* The Clone or Import does not exist. */
        bool paused;         /* Nothing is copied until the restore removes an annotation. */
        bool provisioned;    /* The copy has its volume, and waits only for its source. */
        bool rejected;       /* The API server would reject its worker pod. */
        const char *problem; /* Why the temporary PVC cannot be populated. */
        const char *wait;    /* What the temporary PVC is waiting for. */
        /* Set if the worker pod waits because all nodes that reach the PV are cordoned. */
        const char *cordoned_node;
    } copy;
    struct {
        enum dc_wr_claim is;
        bool deleting, bound;
        /*
         * If the PVC were deleted, its DataVolume would recreate it from the original source.
         */
        bool refilled;
        /* Deleting the PVC would delete its PV, and perhaps that PV's snapshots. */
        bool endangers_snapshots;
        /* The PV has yet to be recorded as kept, for an undo or because of its own policy. */
        bool endangers_data;
    } claim;
    /* The new PV is an old PV of an undo snapshot. It has no copy, and is never deleted. */
    bool is_reused;
    bool is_pv_recorded; /* The name of the new PV is recorded in the status. */
    struct {
        bool exists;
        bool kept;        /* The reclaim policy is Retain. */
        bool reserved;    /* The claimRef has the final PVC's name. */
        bool settled;     /* The PV has its final reclaim policy. */
        bool disposable;  /* The PV's permit allows deleting it. */
        bool handed_over; /* The PV has been bound to the final PVC. */
        bool may_be_used; /* The PV's permit forbids leaving it to its reclaim policy. */
        bool set_aside;   /* The PV survives the deletion of the temporary PVC. */
        bool dropped;     /* The PV will be deleted with the temporary PVC. */
    } volume;
};

/* The steps for one volume, in order. The WAIT steps send no requests. */
enum dc_wr_step {
    DC_WR_STEP_UNKNOWN,
    DC_WR_COPY,
    DC_WR_RESUME_COPY,
    DC_WR_WAIT_FOR_COPY,
    DC_WR_RECORD_PV, /* Record the new PV in the next status update. */
    DC_WR_RETAIN_NEW_PV,
    DC_WR_COMPLETE, /* The copy is complete; wait for status.replacing. */
    DC_WR_KEEP_FOR_UNDO,
    DC_WR_KEEP_FOR_SNAPSHOTS,
    DC_WR_ANNOTATE_DATA_VOLUME,
    DC_WR_DELETE_COPY,
    DC_WR_WAIT_FOR_VOLUME,
    DC_WR_RESERVE,
    DC_WR_CREATE,
    DC_WR_DELETE_OLD,
    DC_WR_WAIT_FOR_OLD,
    DC_WR_WAIT_FOR_FOREIGN,
    DC_WR_WAIT_FOR_CLAIM,
    DC_WR_RESET_POLICY,
    DC_WR_KEEP_NEW_PV,   /* Record that the new PV is kept, because it may not be deleted. */
    DC_WR_DELETE_NEW_PV, /* Delete the new PV of a failed or cancelled restore. */
    DC_WR_DONE,
};

enum dc_wr_workload {
    DC_WR_WORKLOAD_UNKNOWN,
    DC_WR_NO_WORKLOAD, /* Only PVCs are restored. */
    DC_WR_MISSING,
    DC_WR_DELETING,
    /* Somebody else created the workload during the restore. It is never changed. */
    DC_WR_FOREIGN,
    DC_WR_DIFFERENT,
    DC_WR_RESTORED,
};

/* The state of the ControllerRevisions for a VM's instance type and preference. */
enum dc_wr_revisions {
    DC_WR_REVISIONS_UNKNOWN,
    DC_WR_REVISIONS_DONE, /* All are in place, or none is needed. */
    DC_WR_REVISIONS_MISSING,
    DC_WR_REVISIONS_FOREIGN, /* A revision of the same name has different content. */
    DC_WR_REVISIONS_UNOWNED,
};

/* The values of status.undo.phase. The undo snapshot preserves the PVCs that are replaced. */
enum dc_wr_undo {
    DC_WR_UNDO_NONE,
    /* Lasts until status.replacing is set. */
    DC_WR_UNDO_TAKING,
    DC_WR_UNDO_READY,
    DC_WR_UNDO_SKIPPED,
};

/* The result of the last API requests. */
enum dc_wr_verdict {
    DC_WR_UNTRIED,
    DC_WR_PASSED,  /* A dry run succeeded, and nothing has happened since. */
    DC_WR_DENIED,  /* Rejected by RBAC, a quota or a policy, which a person can fix. */
    DC_WR_INVALID, /* The requests can never succeed. */
};

/*
 * State that is kept only in the controller's memory. If it is lost, some steps are repeated.
 */
struct dc_wr_memory {
    enum dc_wr_verdict verdict;
    /* The API server's error, or "" if the last requests succeeded. */
    char refusal[DC_WS_TEXT_SIZE];
    unsigned stops; /* How often the workload has been stopped. */
    /*
     * The workload's definition was written, so remaining differences come from admission
     * webhooks.
     */
    bool updated;
    enum {
        DC_WR_ROLE_UNKNOWN,
        /* RBAC denied the last requests, but a RoleBinding may still be on its way. */
        DC_WR_ROLE_AWAITED,
        DC_WR_ROLE_MISSING,
    } role;
    /* This process has begun the restore, so no restore of etcd hides an earlier outcome. */
    bool was_begun_here;
    bool has_stuck_copy;
    /* The fence has been up, or a move has waited for its checks, for too long. */
    bool is_overdue;
    /* The error from creating or deleting the undo snapshot, or "". */
    char undo_refusal[DC_WS_TEXT_SIZE];
};

struct dc_wr_observed {
    enum dc_wr_phase phase;
    const struct dc_wr_volume *volumes;
    size_t n_volumes;
    /* Whether the restore has our finalizer, and whether it is being deleted. */
    bool has_finalizer, deleting;
    /* The namespace is being deleted, so nothing can be created in it. */
    bool namespace_deleting;
    bool replacing;
    bool is_move;
    /* The current group, counted from 0. The groups before it are moved. */
    int64_t group, n_groups;
    /* The status asks for the fence, which keeps pods away and reserves the PVCs' names. */
    bool fenced;
    struct dc_stop_verdict checks;
    /* Why the namespace may not keep the old PVs, or "". Always "" after the stop. */
    char limit_problem[DC_WS_TEXT_SIZE];
    /* Has a reason if the result would be one that the user has to allow first. */
    struct dc_ws_refusal objection;
    /* A node that went down while its pods used the PVCs of a move, or NULL. */
    const char *lost_node;
    struct {
        /*
         * Another active restore of the same PVCs or workload, or "". See the locking in
         * workloads/lock.h.
         */
        const char *name;
        bool is_first;
        /* A WorkloadSnapshot that is stopping the workload to copy its volumes, or NULL. */
        const char *snapshot;
    } conflict;
    const char *blocking_pod; /* A pod that uses one of the old PVCs, or "". */
    /* A pod that uses an old PVC and does not stop with the workload, or "". */
    const char *unrelated_pod;
    enum dc_wr_workload workload;
    enum dc_wr_revisions revisions;
    struct {
        bool other_state, unowned_state, lacks_data_volume;
    } vm;
    /* The target had a pod template that its pods did not run. */
    bool drops_staged_template;
    const char *warning;       /* status.warning, or NULL. */
    const char *not_preserved; /* status.notPreserved, or NULL. */
    /* Missing objects that the workload needs, as in "Secret a, ConfigMap b". */
    const char *missing;
    /* The workload's PVCs that are not in the snapshot, as in "a, b". */
    const char *not_restored;
    bool lacks_empty_claim; /* See empty_claims.h. */
    struct dc_stop_state state;
    bool may_stop; /* targetReadinessPolicy allows stopping the workload. */
    bool stopped;  /* This restore stopped the workload and must restart it. */
    struct {
        enum dc_wr_undo phase;
        /*
         * `wanted` means that the policy asks for a snapshot and that the restore changes
         * something.
         */
        bool wanted, required;
        bool exists, deleting, ready;
        /* It lists a PVC that a failed or cancelled move has not replaced after all. */
        bool lists_unmoved_claim;
        bool outdated; /* The snapshot consists of VolumeSnapshots, as in release 0.4.0. */
        const char *name;
        const char *problem; /* Why no usable undo snapshot can be taken, or "". */
    } undo;
    const struct dc_wr_memory *memory;
    const char *reason, *message; /* From the current Complete condition. */
};

enum dc_wr_action {
    DC_WR_NO_ACTION,
    DC_WR_BEGIN,
    DC_WR_STEP, /* Carry out the plan's `step` for every volume that has reached it. */
    DC_WR_ADD_FINALIZER,
    DC_WR_DRY_RUN, /* Send the remaining writes as a dry run. */
    DC_WR_STOP,
    DC_WR_TAKE_UNDO,
    DC_WR_DROP_UNDO,
    DC_WR_CREATE_REVISIONS,
    DC_WR_LABEL_STATE,
    DC_WR_CREATE_DATA_VOLUMES,
    DC_WR_CREATE_WORKLOAD,
    DC_WR_UPDATE_WORKLOAD,
    DC_WR_START,
    DC_WR_OWN_REVISIONS,
    DC_WR_OWN_STATE,
    DC_WR_CREATE_EMPTY_CLAIM,
    DC_WR_DISCARD,          /* Delete the temporary PVCs. */
    DC_WR_REMOVE_FINALIZER, /* Remove our finalizer. */
};

struct dc_wr_plan {
    enum dc_wr_action action;
    enum dc_wr_step step;
    bool polls; /* With DC_WR_NO_ACTION, poll the workload while waiting. */
    enum dc_wr_phase phase;
    bool replacing, stopped, fenced, queued;
    bool advances_group;
    enum dc_wr_undo undo;
    const char *reason; /* The reason for the Complete condition. */
    char message[4 * DC_WS_TEXT_SIZE];
};

/* Returns true if the restore has recorded the volume's new PV, and that PV is gone. */
bool dc_wr_is_volume_lost(const struct dc_wr_volume *v);
/* Returns a volume whose new PV is gone, or NULL. */
const struct dc_wr_volume *dc_wr_find_lost_volume(const struct dc_wr_observed *o);
/* Returns true if the restore failed, or was deleted before it began to replace PVCs. */
bool dc_wr_is_rolling_back(const struct dc_wr_observed *o);

/* Returns the next step for o->volumes[i]. */
enum dc_wr_step dc_wr_next_step(const struct dc_wr_observed *o, size_t i);
/*
 * Returns the earliest step that some volume can carry out. If all are waiting, returns the
 * earliest waiting step.
 */
enum dc_wr_step dc_wr_find_step(const struct dc_wr_observed *o);
bool dc_wr_is_waiting_step(enum dc_wr_step step);
/* Decides the next action and status. *ret borrows strings from `o`. */
void dc_wr_plan_next(const struct dc_wr_observed *o, struct dc_wr_plan *ret);
