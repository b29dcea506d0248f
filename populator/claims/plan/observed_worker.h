// SPDX-License-Identifier: Apache-2.0
/* plan/observed_worker.h - the part of observed.h about worker and reader pods. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum dc_worker_state {
    DC_WORKER_UNKNOWN, /* The pods were not observed, so one may be writing. */
    DC_WORKER_NONE,
    DC_WORKER_WAITS, /* The pod is not running yet. */
    DC_WORKER_RUNS,  /* The pod is running, and has an address. */
    DC_WORKER_ENDED, /* The pod has ended, and will not run again. */
};

/*
 * The PVC's worker pod. The fields that describe the pod are not valid in the state
 * DC_WORKER_NONE.
 */
struct dc_obs_worker {
    bool has_template; /* The PodTemplate for worker pods exists. */
    /* The template sets fsGroup, so kubelet changes the group of files in writable volumes. */
    bool sets_fs_group;
    bool needs_dry_run; /* The copy is paused, and its pods have not passed a dry run. */
    enum dc_worker_state state;
    bool current;           /* The pod was created for the current temporary PVC. */
    bool deleting, started; /* `started` means that the container has run. */
    /* The pod has not started, and the PodTemplate has changed since its creation. */
    bool outdated;
    /* The copy needs two pods, and the one that serves the source is missing. */
    bool lacks_source_pod;
    /* The current or last pod was shared with other PVCs. The next one will not be. */
    bool shared;
    int64_t generation; /* The temporary PVC's generation when the pod was created. */
    const char *name;
    const char *node;             /* "" until the pod is scheduled. */
    bool down;                    /* The pod's node is unreachable or not ready. */
    const char *reason, *message; /* Why the pod is waiting or has ended, or "" if unknown. */
    uint64_t overdue_ms;          /* When the grace period of a terminating pod ends. */
    /*
     * Whether the latest checkpoint has yet to be saved on the temporary PVC, and when one was
     * last saved.
     */
    bool unsaved;
    uint64_t saved_ms;
    uint64_t ended_ms; /* When the last pod disappeared, or 0 if unknown. */
};

/* The other PVCs that share the worker pod, or could share it. See plan/shared_worker.h. */
struct dc_obs_sharing {
    /* How long to wait for more PVCs before the pod is created. */
    uint64_t gather_ms;
    /*
     * How long to keep the pod for the PVCs that are still being populated, and their number.
     */
    uint64_t keep_ms;
    unsigned busy_claims;
    /* The shared pod makes no progress for this PVC, and is deleted in `split_ms`. */
    bool is_stalled;
    uint64_t split_ms;
};

/* What a temporary PVC requests of a reader pod. */
enum dc_reader_use { DC_READS_NOTHING, DC_READS_TRIAL, DC_READS_VOLUME, DC_READS_AS_ROOT };

enum dc_obs_reader_state {
    DC_OBS_READER_NONE,    /* There is neither a request nor a pod. */
    DC_OBS_READER_WAITS,   /* The pod is starting or terminating. */
    DC_OBS_READER_READY,   /* The pod responds, or the trial has passed. */
    DC_OBS_READER_BLOCKED, /* The pod cannot run until somebody acts. */
};

/* The reader pod of a copy. See plan_reader.c. */
struct dc_obs_reader {
    enum dc_reader_use requested;
    enum dc_obs_reader_state state;
    /* Why the pod does not run, as far as the PVC's namespace may know, or "". */
    const char *message;
    bool needs_root; /* This attempt has failed because its reader was not root. */
    /* A workload will be stopped for this copy, which can be exported only by a reader pod. */
    bool is_needed_for_export;
};
