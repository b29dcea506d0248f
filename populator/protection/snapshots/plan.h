// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/plan.h - a pure function that decides a WorkloadSnapshot's next action and status.
 *
 * 1. Read the workload, its PVCs and their PVs. Refuse, or record them in the status.
 * 2. Create all VolumeSnapshots at once, or one VolumeGroupSnapshot.
 * 3. Wait until each is cut (its point in time is fixed), and then until each is ready.
 *
 * If a deadline passes or a VolumeSnapshot disappears, the snapshot fails and the remaining
 * VolumeSnapshots are deleted.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "snapshots/copies/stop_plan.h"
#include "snapshots/initial_status.h"
#include "snapshots/live/live_plan.h"
#include "snapshots/run_hooks.h"

#define DC_WS_HOOKS_DENIED "Decant is not allowed to run the hooks of the pods"
/* A format for the snapshot's namespace and that of the controller. */
#define DC_WS_ALLOW_HOOKS                                                           \
    "To allow it in this namespace: kubectl create rolebinding decant-hooks -n %s " \
    "--clusterrole=decant-hooks --serviceaccount=%s:decant-controller"

enum dc_ws_phase { DC_WS_NEW, DC_WS_IN_PROGRESS, DC_WS_SUCCEEDED, DC_WS_FAILED };

/*
 * The state of one VolumeSnapshot or copied PVC, or of the VolumeGroupSnapshot if one is used.
 * Strings are borrowed, and "" when absent.
 */
struct dc_ws_volume {
    const char *name;
    bool is_copy;
    bool exists, deleting;
    bool was_cut;      /* Our status records a creationTime for this volume. */
    bool cut;          /* The storage has fixed the snapshot's point in time. */
    bool ready;        /* The snapshot is ready to use. */
    const char *error; /* Also set if an unrelated object has the snapshot's name. */
};

/* The state of the VolumeGroupSnapshot that covers all volumes. */
struct dc_ws_group {
    bool used;     /* The status says that a group snapshot is used. */
    bool tried;    /* A group snapshot was chosen, even if it later failed. */
    bool labelled; /* This process has added the group label to the PVCs. */
    bool cleaned;  /* This process has removed the group label again. */
    bool exists, deleting, ready;
    bool named; /* The status has the names of all member VolumeSnapshots. */
    int64_t age_s;
    const char *error; /* "" if there is no error. */
    int64_t error_s;   /* How long the error has lasted. */
};

/* The state of the freeze and thaw hooks. */
struct dc_ws_freeze {
    bool has_hooks;     /* The snapshot has hooks. */
    bool is_vm;         /* The hooks freeze a VM through its guest agent. */
    const char *holder; /* Another snapshot that is freezing the same pods or VM, or "". */
    /* The number of other snapshots in the namespace that are freezing a workload. */
    unsigned others;
    bool has_finalizer;          /* The snapshot has our finalizer. */
    bool frozen;                 /* status.frozenSince is set. */
    bool frozen_by_this_process; /* This process wrote status.frozenSince. */
    bool thawed;                 /* status.frozenSeconds is set. */
    int64_t frozen_s, limit_s;
    /* Seconds from the freeze to the latest volume snapshot, or 0 if there is none. */
    int64_t cut_s;
    struct dc_ws_hook_summary ran; /* The results of the hooks that this process ran. */
    /* Whether the status already reports PreHookFailed, PostHookFailed and QuiesceTimeout. */
    bool pre_indicated, post_indicated, timeout_indicated;
    /*
     * The snapshot fails if its hooks are not allowed, and `advice` says how to accept that
     * instead.
     */
    bool are_required;
    char advice[DC_WS_TEXT_SIZE];
};

struct dc_ws_observed {
    const char *ns, *controller_ns;
    enum dc_ws_phase phase;
    const struct dc_ws_volume *volumes;
    size_t n_volumes;
    /* Seconds since the snapshot began, and the limit for taking all volume snapshots. */
    int64_t age_s, deadline_s;
    /* The limit on `age_s` for all volume snapshots to become ready. */
    int64_t ready_deadline_s;
    const char *refusal; /* The API server's error for the last request, or "". */
    struct dc_ws_group group;
    struct dc_ws_freeze freeze;
    struct dc_ws_live live; /* Zeroed unless a live snapshot is in progress. */
    /* For a snapshot with status.copy. */
    struct {
        enum dc_ws_copy_phase phase;
        const char *failure; /* The reason for which the snapshot fails, or NULL. */
        char message[DC_WS_TEXT_SIZE];
        /* The snapshot is in every bucket, and nothing needs its copies. */
        bool is_dispensable;
        bool has_paused_copy;
        bool was_live; /* The snapshot has never had copies. */
    } copy;
    const char *reason, *message; /* From the current Ready condition. */
};

enum dc_ws_action {
    DC_WS_NO_ACTION,
    DC_WS_BEGIN,         /* Read the source. */
    DC_WS_REFUSE,        /* Fail, because the source could not be read in time. */
    DC_WS_CREATE,        /* Create the missing VolumeSnapshots and copies. */
    DC_WS_DELETE,        /* Delete the existing VolumeSnapshots and copies. */
    DC_WS_ADD_FINALIZER, /* Add our finalizer. */
    DC_WS_FREEZE,        /* Run the pre hooks. */
    DC_WS_THAW,          /* Run the post hooks. */
    DC_WS_REMOVE_FINALIZER,
    DC_WS_GROUP_LABEL,  /* Add the group label to the PVCs. */
    DC_WS_GROUP_CREATE, /* Create the VolumeGroupSnapshot. */
    DC_WS_GROUP_DELETE,
    DC_WS_GROUP_CLEAN, /* Remove the group label from the PVCs. */
    DC_WS_GROUP_NAME,  /* Record the names of the group's VolumeSnapshots. */
    DC_WS_PROVISION,   /* Create the missing copies, which start paused. */
    DC_WS_RESUME,      /* Resume the paused copies. */
    DC_WS_READ_LIVE,   /* Let the exports read the files. */
    DC_WS_END_LIVE,    /* Let the exports store the manifests. */
};

/* How to update the freeze state in the status. */
enum dc_ws_mark {
    DC_WS_MARK_NOTHING,
    DC_WS_MARK_FROZEN,
    DC_WS_MARK_THAWED,
    DC_WS_MARK_AGAIN,   /* Clear frozenSince, so that the freeze starts over. */
    DC_WS_MARK_WITHOUT, /* Remove the hooks and continue without them. */
};

struct dc_ws_plan {
    enum dc_ws_action action;
    int64_t wait_s; /* When to reconcile again, or 0 to wait for an event. */
    enum dc_ws_phase phase;
    bool cut, ready;
    bool is_stored;     /* Set status.copy.phase to Stored. */
    const char *reason; /* The reason for the Ready condition. */
    char message[DC_WS_TEXT_SIZE];
    enum dc_ws_mark mark;
    const char *group_reason; /* Why the group snapshot is abandoned, or NULL. */
    char group_text[DC_WS_TEXT_SIZE];
    const char *indication; /* An entry to add to status.sourceIndications, or NULL. */
    char indication_text[DC_WS_TEXT_SIZE];
};

/* Decides the next action and status. *ret borrows strings from `o`. */
void dc_ws_plan_next(const struct dc_ws_observed *o, struct dc_ws_plan *ret);
/* The first part of dc_ws_plan_next(), which ignores hooks and group snapshots. */
void dc_ws_plan_volumes(const struct dc_ws_observed *o, struct dc_ws_plan *ret);
/* Adjusts a plan for individual VolumeSnapshots to use a VolumeGroupSnapshot. */
void dc_ws_plan_group(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/* Plans the cleanup of a snapshot that is being deleted. */
void dc_ws_plan_deleted(const struct dc_ws_observed *o, struct dc_ws_plan *p);
/*
 * Returns true if a previous controller process began the freeze, and its pre hooks may not
 * have finished.
 */
bool dc_ws_is_freeze_unknown(const struct dc_ws_observed *o);

/* Returns the value for status.phase, such as "InProgress", or "" for a new snapshot. */
const char *dc_ws_phase_name(enum dc_ws_phase phase);
enum dc_ws_phase dc_ws_parse_phase(const char *name);
