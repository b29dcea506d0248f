// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/plan.h - pure functions that decide the next step for one exported volume.
 * download.c and push.c build on them.
 *
 * Once the PVC is bound and unused, a node is chosen and recorded in the status. Its agent
 * attaches, reads and detaches the volume. If no agent can read it, a worker pod does (see
 * worker_pod.c), and the scheduler chooses the node. The worker may in turn read from a reader
 * pod (see reader_pod.c).
 *
 * Whenever the volume may have been written, it is exported again with a higher generation, so
 * that a download never mixes old and new data.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "exports/controller.h"
#include "plan/observed_volume.h"
#include "shared/reader_pod/reader_request.h"
#include "shared/volumes/quota.h"
#include "shared/worker_pod/worker_pod.h"

#define DC_EX_TEXT_SIZE 640

/* The agent's state for a volume, as last reported to this controller. */
enum dc_ex_served {
    DC_EX_UNKNOWN,  /* The agent has not been asked yet. */
    DC_EX_STARTING, /* The agent is attaching the volume. */
    DC_EX_READABLE, /* The agent reads the volume, or has queued its push. */
    DC_EX_STOPPED,  /* The agent has released the volume. */
};

/* A transfer of a user's PVC is completed only after the controller has confirmed it. */
enum dc_ex_confirmation {
    DC_EX_UNCONFIRMED,
    DC_EX_AWAITS_CONFIRMATION,
    DC_EX_CONFIRMED,
};

/* The state of a volume's worker pod, with its PVC and PV. */
struct dc_ex_worker {
    bool remains;   /* The pod, PVC or PV exists. */
    bool wanted;    /* A worker pod reads the volume instead of a node agent. */
    bool removable; /* The pod, PVC or PV exists and is not being deleted. */
    bool stale;     /* The PVC or PV is unusable, so all three objects must be deleted. */
    enum dc_worker_state state;
    bool deleting, outdated;
    bool awaits_clone;  /* The driver is cloning the Block volume for the pod. */
    int64_t generation; /* The export generation for which the pod was created. */
    const char *node;   /* The pod's node. */
    /* Why the pod is not running, or "". */
    const char *reason, *message;
};

/* The state of the reader pod from which the worker reads. */
struct dc_ex_reader {
    bool wanted;
    bool is_requested; /* The worker's PVC has the current request. */
    bool is_replaced;  /* This generation began with another pod. */
    enum dc_reader_state state;
    const char *message; /* Why the pod is not ready, or "". */
};

/*
 * The observed state of one volume. Strings are borrowed and, unless noted, never NULL. Times
 * are Unix seconds.
 */
struct dc_ex_observed {
    int64_t now_s;

    const char *claim;
    /* The kind and name of the source snapshot, or "" for a PVC source. */
    const char *snapshot;
    /* Why the temporary PVC cannot be created yet, or "". */
    const char *obstacle, *obstacle_text;
    bool exists, bound;
    const char *copy_trouble; /* The current error in populating the temporary PVC, or "". */
    bool copy_has_failed;     /* Populating the temporary PVC failed and needs user action. */
    bool has_own_copy;        /* We created the PVC from a snapshot and may delete it. */
    /* The volume mounts a snapshot whose source volume may be gone, so it must not be read. */
    bool is_broken_view;
    bool copy_is_late; /* The temporary PVC has made no progress for hours. */
    /* The temporary PVC cannot be populated, but another StorageClass may work. */
    bool needs_other_class;
    const char *unsupported; /* Why the volume cannot be exported, or "". */
    const char *user;        /* A pod that uses the PVC, or "". */

    /* From status.servers. */
    const char *node; /* "" if the volume is not attached. */
    int64_t generation;

    const char *agents;  /* The workload that runs the agents, for error messages. */
    const char *choice;  /* A node whose agent can attach the volume, or "". */
    bool agent_ready;    /* The agent on `node` is ready. */
    bool node_gone;      /* `node` is permanently unavailable. */
    const char *silence; /* The error if the agent has been unreachable for a while, or NULL. */
    struct dc_ex_worker worker;
    struct dc_ex_reader reader;
    struct dc_obs_read_lock read_lock;
    enum dc_ex_served served;
    /* When the agent last reported its state, or 0 if it has announced a change since. */
    int64_t asked_s;
    /* The export must restart, because the volume was written or the token changed. */
    bool outdated;
    /* The agent has read the volume, but the watch of pods has not reached that time yet. */
    bool awaits_pods;
    enum dc_ex_confirmation confirmation;

    /* Only for exports with a destination. */
    bool verifies;     /* The upload is complete and is being read back. */
    bool awaits_hooks; /* The files of a live backup may not be read yet. */
    int64_t stored_s;  /* When the upload finished, or 0. */
    bool is_skipped;   /* The volume could not be read, and the backup goes on without it. */
    enum dc_quota_room room; /* For the temporary PVC of a WorkloadSnapshot's volume. */

    /* The failure of the last attempt. */
    const char *failure, *failure_text; /* `failure` is "" if there was none. */
    int64_t retry_s;                    /* When to retry. */
};

enum dc_ex_action {
    DC_EX_NO_ACTION,
    DC_EX_COPY,  /* Create the temporary PVC from the snapshot. */
    DC_EX_START, /* Start the export on the agent, or poll it. */
    DC_EX_STOP,
    DC_EX_LOCK, /* Lock the PV, to have it attached for the agent. */
    DC_EX_UNLOCK,
    DC_EX_CREATE_WORKER, /* Create the worker's next missing object, or request its reader. */
    DC_EX_REPLACE_POD,   /* Delete only the worker pod. */
    DC_EX_REMOVE_WORKER, /* Delete the worker's next remaining object. */
    DC_EX_END_READER,    /* Withdraw the request for the reader pod. */
    DC_EX_DELETE_COPY,   /* Delete the temporary PVC. */
    DC_EX_DELETE,        /* Delete the VolumeExport. */
    /* Only for downloads. */
    DC_EX_READ_TOKEN,
    DC_EX_MAKE_TOKEN,
    /* Only for exports with a destination. */
    DC_EX_READ_CREDENTIALS,
    DC_EX_RESERVE_PREFIX,
    DC_EX_STORE_MANIFESTS,
};

enum dc_ex_phase {
    DC_EX_PENDING,
    DC_EX_READY,
    DC_EX_TERMINATED,
    DC_EX_RUNNING,   /* The upload is in progress. */
    DC_EX_SUCCEEDED, /* The upload is complete. */
};

struct dc_ex_plan {
    enum dc_ex_action action; /* Taken after the status has been stored. */
    bool unknown; /* Leave the status unchanged until the action returns more information. */
    bool is_prepared; /* Only the pre hooks of a live backup are missing. */
    enum dc_ex_phase phase;
    const char *reason; /* Static, or borrowed from the observation. */
    char message[DC_EX_TEXT_SIZE];
    const char *node; /* The node to record in the status. */
    int64_t generation;
    int64_t wake_s; /* When to reconcile again at the latest. */
    /* Why the volume lets the export's other volumes go first. */
    enum { DC_EX_NOT_DEFERRED, DC_EX_AWAITS_QUOTA, DC_EX_KEEPS_FAILING } deferral;
};

/* Initialises a plan with no action and the reason "Starting". */
void dc_ex_plan_begin(const struct dc_ex_observed *o, struct dc_ex_plan *ret);
void dc_ex_plan_report(struct dc_ex_plan *p, enum dc_ex_phase phase, const char *reason,
                       const char *fmt, ...) __attribute__((format(printf, 4, 5)));

/* Returns true, and reports the last failure in the plan, if it is too early to retry. */
bool dc_ex_waits_for_retry(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/* Returns true, and reports why in the plan, if the PVC cannot be exported yet. */
bool dc_ex_waits_for_claim(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/*
 * Plans attaching the volume to an agent or worker pod. Returns true once it is readable; it is
 * then polled every `poll_s` seconds.
 */
bool dc_ex_plan_attach(const struct dc_ex_observed *o, int64_t poll_s, struct dc_ex_plan *p);
/* Plans detaching the volume from its agent, or removing its worker pod. */
void dc_ex_plan_release(const struct dc_ex_observed *o, struct dc_ex_plan *p);
/* Like dc_ex_plan_release(), but also deletes the export at `delete_s`. */
void dc_ex_plan_end(const struct dc_ex_observed *o, int64_t delete_s, struct dc_ex_plan *p);
/*
 * Adjusts a finished plan, so that a volume that needs attaching is locked before its agent
 * starts, and is unlocked once the status has no node.
 */
void dc_ex_plan_read_lock(const struct dc_ex_observed *o, struct dc_ex_plan *p);
