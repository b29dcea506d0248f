// SPDX-License-Identifier: Apache-2.0
/*
 * restores/plan.h - what happens next to a WorkloadRestore, and what its status says. A pure function.
 *
 *     dry run -> each volume is copied from its VolumeSnapshot into a claim of its own -> all copies are complete -> dry run
 *         -> the workload is stopped -> a snapshot of the old claims -> dry run -> `replacing` is in the status, and there is no way back:
 *         copy's claim deleted, its volume kept -> volume reserved -> old claim deleted -> claim created under the old name
 *     -> the definition is restored -> the workload is started again, if it ran
 *
 * Each step is seen in the cluster, so whoever looks next goes on there. Until `replacing`, giving up leaves all as it was.
 * The volume is reserved while the old claim still exists: whoever creates a claim of that name first gets the restored data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "snapshots/begin.h"

/* A workload that runs again after this many stops has a controller that starts it. */
#define DC_WR_STOPS 3

/* The reason of the one failure after which the workload is not started again. */
#define DC_WR_VOLUME_LOST "VolumeLost"

enum dc_wr_phase { DC_WR_NEW, DC_WR_IN_PROGRESS, DC_WR_SUCCEEDED, DC_WR_FAILED };

enum dc_wr_claim {
    DC_WR_NO_CLAIM,
    DC_WR_OLD,           /* was there when the restore began */
    DC_WR_FOREIGN_CLAIM, /* somebody has created it since: never deleted */
    DC_WR_NEW_CLAIM,     /* names the restored volume */
};

/* Texts are borrowed; "" where there is none. */
struct dc_wr_volume {
    const char *name; /* of the claim, in the end */
    struct {
        bool exists, deleting, bound;
        bool lacks_clone;
        const char *problem; /* why it cannot be filled */
        const char *wait;    /* what its fill waits for */
    } copy;
    struct {
        enum dc_wr_claim is;
        bool deleting, bound;
        bool refilled; /* a DataVolume would create it again, and fill it from its source */
        /* Deleting it would delete its volume, and perhaps that volume's snapshots. */
        bool endangers_snapshots;
        /* A pod may be writing to it, and its volume is not kept. */
        bool endangers_writes;
    } claim;
    bool noted; /* the status says which PersistentVolume it is */
    struct {
        bool exists;
        bool kept;        /* reclaim policy Retain               */
        bool reserved;    /* for the claim, by its name          */
        bool settled;     /* has the reclaim policy that it is to have */
        bool disposable;  /* filled for this restore, and never bound to the claim */
        bool may_be_used; /* The restore may have finished before etcd was restored. */
        bool set_aside;   /* It survives the deletion of the copy. */
        bool dropped;     /* is deleted as soon as the copy is */
    } volume;
};

/* In order. Those that wait have nothing to do. */
enum dc_wr_step {
    DC_WR_COPY,
    DC_WR_WAIT_FOR_COPY,
    DC_WR_NOTE, /* into the status, with the next one that is written */
    DC_WR_KEEP,
    DC_WR_COMPLETE,     /* until `replacing` */
    DC_WR_KEEP_WRITTEN, /* Keep an old volume that was used after the undo snapshot. */
    DC_WR_KEEP_OLD,
    DC_WR_MARK_DATA_VOLUME,
    DC_WR_DELETE_COPY,
    DC_WR_WAIT_FOR_VOLUME,
    DC_WR_RESERVE,
    DC_WR_CREATE,
    DC_WR_DELETE_OLD,
    DC_WR_WAIT_FOR_OLD,
    DC_WR_WAIT_FOR_FOREIGN,
    DC_WR_WAIT_FOR_CLAIM,
    DC_WR_SETTLE,
    DC_WR_SET_ASIDE, /* Keep a volume that may have been used. */
    DC_WR_DROP,      /* of a restore that is given up */
    DC_WR_DONE,
};

enum dc_wr_workload {
    DC_WR_NO_WORKLOAD, /* claims are all there is */
    DC_WR_MISSING,
    DC_WR_DELETING,
    DC_WR_FOREIGN, /* somebody has created it since the restore began: never changed */
    DC_WR_DIFFERENT,
    DC_WR_RESTORED,
};

/* Of a virtual machine: see objects.h. */
enum dc_wr_revisions {
    DC_WR_REVISIONS_DONE, /* also if there are none */
    DC_WR_REVISIONS_MISSING,
    DC_WR_REVISIONS_FOREIGN, /* one has the name, and other content */
    DC_WR_REVISIONS_UNOWNED,
};

/* status.undo.phase: of the snapshot of the old claims. */
enum dc_wr_undo {
    DC_WR_UNDO_NONE,
    DC_WR_UNDO_TAKING, /* until `replacing`: it is taken again if the claims are used meanwhile */
    DC_WR_UNDO_READY,
    DC_WR_UNDO_SKIPPED,
};

/* What came of the last requests. */
enum dc_wr_verdict {
    DC_WR_UNTRIED,
    DC_WR_PASSED,  /* they were a dry run, and nothing has happened since */
    DC_WR_DENIED,  /* a right, a quota, a policy: a person can change that */
    DC_WR_INVALID, /* they can never succeed */
};

/* What only the running controller knows of a restore. Losing it costs a repetition. */
struct dc_wr_memory {
    enum dc_wr_verdict verdict;
    char refusal[DC_WS_TEXT_SIZE]; /* by the API server; "": the last requests were done */
    unsigned stops;                /* of the workload so far */
    bool updated; /* the definition was written: what differs since, admission has added */
    bool undo_overdue;
    char undo_refusal[DC_WS_TEXT_SIZE]; /* to create or delete that snapshot; "": none */
};

struct dc_wr_observed {
    enum dc_wr_phase phase;
    const struct dc_wr_volume *volumes;
    size_t n_volumes;
    bool held, deleting; /* our finalizer; somebody wants it gone */
    bool abandoned;      /* its namespace is being deleted: nothing can be created there */
    bool replacing;
    struct {
        const char *
            name; /* another restore of the same claims, see the lock in restores.h; "": none */
        bool is_first;
    } rival;
    const char *user;     /* a pod that uses one of the old claims; "": none */
    const char *stranger; /* one of these that does not end with the workload */
    enum dc_wr_workload workload;
    enum dc_wr_revisions revisions;
    struct {
        bool other_state, unowned_state, lacks_data_volume;
    } machine;                /* see objects.h */
    const char *warning;      /* status.warning; NULL: none */
    const char *missing;      /* "Secret a, ConfigMap b": what it needs and was not there */
    const char *not_restored; /* "a, b": its claims that the snapshot does not have */
    int64_t replicas, wanted; /* of the workload; wanted: as it ran before, 0: it did not */
    bool runs;
    bool stops;   /* the policy allows to stop it */
    bool stopped; /* by this restore, which has to start it again */
    struct {
        bool is, was; /* now; and before it was stopped */
    } deletes_claims; /* a StatefulSet with whenScaled: Delete */
    struct {
        enum dc_wr_undo phase;
        bool wanted, required; /* wanted: also, there is data to lose */
        bool exists, deleting, ready;
        const char *name;
        const char *problem; /* why there will be none, or was none; "": none */
    } undo;
    const struct dc_wr_memory *memory;
    const char *reason, *message; /* of the condition Complete so far */
};

enum dc_wr_action {
    DC_WR_REST,
    DC_WR_BEGIN,
    DC_WR_STEP, /* see step: for each volume that is there */
    DC_WR_HOLD,
    DC_WR_TRY, /* what is still to be written, as a dry run */
    DC_WR_STOP,
    DC_WR_TAKE_UNDO,
    DC_WR_DROP_UNDO,
    DC_WR_CREATE_REVISIONS,
    DC_WR_UNLABEL_STATE,
    DC_WR_CREATE_DATA_VOLUMES,
    DC_WR_CREATE_WORKLOAD,
    DC_WR_UPDATE_WORKLOAD,
    DC_WR_START,
    DC_WR_OWN_REVISIONS,
    DC_WR_OWN_STATE,
    DC_WR_DISCARD, /* the copies */
    DC_WR_RELEASE, /* our finalizer */
};

struct dc_wr_plan {
    enum dc_wr_action action;
    enum dc_wr_step step;
    bool polls; /* REST: look again soon */
    enum dc_wr_phase phase;
    bool replacing, stopped;
    enum dc_wr_undo undo;
    const char *reason; /* of the condition Complete */
    char message[4 * DC_WS_TEXT_SIZE];
};

/* Of o->volumes[i]. */
enum dc_wr_step dc_wr_next_step(const struct dc_wr_observed *o, size_t i);
/* *ret borrows from o. */
void dc_wr_plan_next(const struct dc_wr_observed *o, struct dc_wr_plan *ret);

const char *dc_wr_phase_name(enum dc_wr_phase phase); /* "InProgress"; "" for a new one */
enum dc_wr_phase dc_wr_phase_of(const char *name);
