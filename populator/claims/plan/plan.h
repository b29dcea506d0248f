// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan.h - chooses the next action for a PVC, and the status to report.
 *
 * The plan is a pure function: it uses no clock, I/O, logging or allocation. Crashes, stale
 * observations and reordered events are all handled by planning again.
 */
#pragma once
#include <stddef.h>

#include <stdbool.h>
#include <stdint.h>

#include "plan/observed.h"
#include "plan/volume_disposal.h"

/* The actions. Every write has preconditions on the UID, resourceVersion or claimRef. */
#define DC_ACTIONS(X)                                                                      \
    X(REST, "wait for a change, or until wait_ms has passed")                              \
    X(FORGET, "drop the in-memory state of the PVC")                                       \
    X(ADD_FINALIZER, "add Decant's finalizer to the PVC")                                  \
    X(READ_SECRETS, "read the Secrets and ConfigMaps that the source references")          \
    X(PROBE, "have the agent on `node`, or a probe pod, inspect the source")               \
    X(SHARE_SNAPSHOT, "make the source's snapshot available in the volumes namespace")     \
    X(CREATE_COPY_SOURCE, "restore the snapshot to a scratch volume, for `node` if set")   \
    X(CREATE_DUPLICATE_PV, "create a second PV for the source, for a worker pod to read")  \
    X(CLONE_DEVICE, "have the driver clone the second PV, or bind the finished clone")     \
    X(CREATE_TEMPORARY_PVC, "create the temporary PVC, for `node` if set")                 \
    X(ASK_VOLUME, "start provisioning for a temporary PVC that waited for an upload")      \
    X(CREATE_PROXY, "create the proxy PVC for which the volume is provisioned")            \
    X(REUSE_VOLUME, "bind the static volume of an earlier attempt to the temporary PVC")   \
    X(BIND_TEMPORARY_PVC, "bind the temporary PVC to the PV that was provisioned for it")  \
    X(EXPAND_VOLUME, "expand the temporary PVC to the size that the user requested")       \
    X(RETURN_VOLUME, "unbind a PV that was not provisioned for the temporary PVC")         \
    X(FREE_VOLUME, "make a PV that was bound by mistake Available again")                  \
    X(STRIP_NODE, "remove the PVC's selected node, which the provisioner has rejected")    \
    X(RECORD_FILL, "record node and generation on the temporary PVC before a fill starts") \
    X(ATTACH, "create a VolumeAttachment for `node`")                                      \
    X(LOCK_SOURCE, "lock the source's PV, to have it attached for an agent")               \
    X(UNLOCK_SOURCE, "release the lock on the source's PV")                                \
    X(DRY_RUN_WORKER, "send the worker pods of a paused copy and their PVs as a dry run")  \
    X(CREATE_WORKER, "create the worker pod, or both pods of a copy, with a certificate")  \
    X(REQUEST_READER, "set or withdraw the request for a reader pod, as `reader` says")    \
    X(RECORD_WRITER, "record the node of the worker pod, before that pod may write")       \
    X(START_FILL, "start the fill on `node` unless it is running, and watch it")           \
    X(RECORD_CHECKPOINT, "record on the temporary PVC where another pod can resume")       \
    X(RECORD_DONE, "mark the temporary PVC as populated")                                  \
    X(RECORD_FAILED, "record a permanent failure on the temporary PVC")                    \
    X(REBIND, "bind the PV to the user's PVC")                                             \
    X(END_SECOND_AGENT, "have the agent on `node` stop serving the clone's source")        \
    X(CANCEL_FILL, "have the agent on `node` stop the fill and unmount the volume")        \
    X(DELETE_WORKER, "delete the worker pod, and any pod that serves its source")          \
    X(DETACH, "delete our VolumeAttachment of the volume")                                 \
    X(HAND_OVER_ATTACHMENT, "remove our VolumeAttachment, and leave the volume attached")  \
    X(SET_ACCESS_MODE, "give the populated volume the PVC's access mode")                  \
    X(RECORD_ACCESS_MODE, "record on the temporary PVC that the driver accepts the mode")  \
    X(RECLAIM_DELETE, "set the policy Delete, so the PV goes with the temporary PVC")      \
    X(RECLAIM_RETAIN, "keep the volume, and record why")                                   \
    X(DELETE_TEMPORARY_PVC, "delete the temporary PVC")                                    \
    X(RELEASE_TEMPORARY_PVC, "remove Decant's finalizer from the temporary PVC")           \
    X(DELETE_COPY_SOURCE, "delete the temporary source PVC, and any second PV")            \
    X(DELETE_SNAPSHOT, "delete the snapshot in the volumes namespace")                     \
    X(DROP_FINALIZER, "remove Decant's finalizer from the PVC")                            \
    X(ASK_CACHE, "create the PVC for a cached volume, for `node` if set")                  \
    X(GIVE_UP_CACHE, "mark the cache PVC as unusable, with the reason")

enum dc_action_kind {
#define X(name, text) DC_ACT_##name,
    DC_ACTIONS(X)
#undef X
        DC_ACT_COUNT
};

/* The phases of a Population. With DC_PHASE_NONE, nothing is reported. */
#define DC_PHASES(X) \
    X(Pending) X(Resolving) X(Provisioning) X(Filling) X(Rebinding) X(Succeeded) X(Failed)

enum dc_phase {
    DC_PHASE_NONE,
#define X(name) DC_PHASE_##name,
    DC_PHASES(X)
#undef X
};

/*
 * DC_EVENT_TRANSIENT is a Normal Event that is dropped if the state changes before the
 * Population is updated.
 */
enum dc_event_type { DC_EVENT_NONE, DC_EVENT_NORMAL, DC_EVENT_WARNING, DC_EVENT_TRANSIENT };

/* The state that the Population's condition Prepared reports. See runtime/stop_names.h. */
enum dc_preparation {
    DC_PREPARATION_NONE,
    DC_AWAITS_DRIVER,
    DC_DRY_RUN_REJECTED,
    DC_AWAITS_SOURCE
};

#define DC_REPORT_SIZE 640

/*
 * The status for the user. It becomes the Population's condition and, if `event` is set, an
 * Event on the PVC.
 */
struct dc_report {
    enum dc_phase phase;
    enum dc_event_type event;
    /* A CamelCase string that is static, or borrowed from the observation. */
    const char *reason;
    char message[DC_REPORT_SIZE];
    /*
     * The error without advice, as a static or borrowed string. It is NULL if there is no
     * error, and "" if the error is the whole message.
     */
    const char *error;
    struct dc_cause cause;
    enum dc_preparation preparation;
};

struct dc_action {
    enum dc_action_kind kind;
    uint64_t wait_ms; /* For DC_ACT_REST: when to plan again. 0 waits for a change. */
    const char *node; /* Borrowed from the observation. "" if the action needs no node. */
    /*
     * The node of a second agent (see struct dc_obs_second_agent) to record on the temporary
     * PVC, or "".
     */
    const char *source_node;
    const char *provisioner; /* For DC_ACT_ASK_VOLUME. Borrowed from the observation. */
    /*
     * The fencing number for recording, starting or stopping a fill, or creating a worker pod.
     */
    int64_t generation;
    bool without_volume; /* Start the fill without a volume, to wait for an upload. */
    /* Record that a client is uploading, so that the volume gets attached. */
    bool upload_in_progress;
    bool writer_stopped;   /* Record that the worker pod has exited or paused its upload. */
    struct dc_route route; /* How a new temporary PVC gets its volume, and who writes it. */
    /* For DC_ACT_REQUEST_READER. The default, DC_READS_NOTHING, withdraws the request. */
    enum dc_reader_use reader;
    /* What the action may do to the PV of the temporary PVC. */
    struct dc_permit permit;
    /* For DC_ACT_RECORD_DONE: also remove our finalizer from the temporary PVC. */
    bool removes_finalizer;
    /* No pod uses the PVC, so remove the pvc-protection finalizer along with ours. */
    bool unused;
    /* The temporary PVC is deleted because of a failure, so the next attempt backs off. */
    bool discards;
    /* The temporary PVC is deleted because provisioning failed on the node that we chose. */
    bool rejects_node;
    /*
     * Annotate the temporary PVC as abandoned, so that it is discarded even if the error goes
     * away.
     */
    bool gives_up;
    /* The node on which the abandoned attempt kept failing, or NULL. */
    const char *failed_node;
    /* Direct mode has failed, so the next temporary PVC must use a worker pod. */
    bool needs_worker_pod;
    enum dc_strategy strategy; /* The strategy to record on the new temporary PVC of a Clone. */
    const char *why;           /* The reason for choosing `strategy`. */
    uint64_t bytes; /* The size of a new temporary PVC, or 0 for that of the user's PVC. */
    /* Set if a new temporary PVC is enlarged, or if one is discarded for being too small. */
    struct dc_growth growth;
    /* An operation that the driver has refused, to be remembered for this PVC. */
    enum dc_refused refused;
    bool evicts_other; /* For DC_ACT_GIVE_UP_CACHE: evict another cache PVC to make room. */
    bool next_class;   /* For DC_ACT_DELETE_COPY_SOURCE: try another StorageClass next. */
    struct dc_report report;
};

/*
 * A format string for copies and exports. Its arguments are the name of the source PVC and the
 * driver's error.
 */
#define DC_PLAN_DEVICE_SHARED                                                                \
    "the CSI driver has not cloned PVC %s, so a worker pod reads the original device; if a " \
    "pod of that PVC starts on the same node meanwhile and stays in ContainerCreating, "     \
    "delete that pod once (%.300s)"

/*
 * After losing this many volumes in a row, a PVC gets only one per hour, because disks cost
 * money.
 */
#define DC_PLAN_RESTARTS_MAX 10u

/* The reason that is recorded on a cache PVC when it is evicted to make room. */
#define DC_PLAN_NO_ROOM "NoRoom"

/* Reasons for not caching a source, which are reported on both PVCs and Imports. */
#define DC_PLAN_ENCRYPTED "encrypted sources are not cached"
#define DC_PLAN_NO_VERSION                                                                    \
    "the source has no strong ETag, date or digest that identifies its version, or the node " \
    "agents are older than the controller"

/*
 * Chooses the next action from the observation alone. `*ret` borrows strings from `o`.
 * Thread-safe.
 */
void dc_plan_next(const struct dc_observed *o, struct dc_action *ret);

/*
 * Chooses the next action for an Import that needs a probe: READ_SECRETS, PROBE or REST. Uses
 * only the facts about the source, its Secrets, the probe and the agents.
 */
void dc_plan_import(const struct dc_observed *o, struct dc_action *ret);

/* Returns a name such as "ATTACH", for logs and metrics. */
const char *dc_action_name(enum dc_action_kind kind);
/* Returns a name such as "Filling", or "" for DC_PHASE_NONE. */
const char *dc_phase_name(enum dc_phase phase);

/* A node's attach slots. A limit of 0 means unlimited. `ours` includes `of_tenant`. */
struct dc_slot_counts {
    size_t limit, ours, others, of_tenant;
};
/* Whether a fill may take another attach slot. */
bool dc_plan_grants_slot(const struct dc_obs_claim *claim, struct dc_slot_counts n);

/*
 * Whether a failure with this reason is temporary. `retryable` is the flag from the agent's
 * report.
 */
bool dc_failure_is_temporary(const char *reason, bool retryable);

/*
 * Returns the delay after `n` failures. It starts at 0.5 s and doubles up to 60 s, with 25 %
 * jitter.
 */
uint64_t dc_plan_backoff_ms(unsigned n, uint8_t jitter);

/*
 * After this long without progress, a normal wait becomes a warning. Provisioners, attachers,
 * kubelet and kube-controller-manager report nothing when they are down or stuck.
 */
#define DC_STALL_MINUTES 10u

/* Tracks how long one PVC has been waiting. Initialise it with zeros. */
struct dc_stall {
    /*
     * A hash of the status message and the progress (0 if not waiting), and when it last
     * changed.
     */
    uint64_t hash, since_ms;
};

/*
 * Turns the report of a stalled wait into a warning with the same reason, or schedules the next
 * check.
 */
void dc_stall_check(struct dc_stall *stall, const struct dc_observed *o, uint64_t pulled_bytes,
                    struct dc_action *a);

/*
 * Whether Decant must zero the extra space of a clone that is larger than its source. It does
 * so in the driver's clone if it can, and otherwise copies the source.
 */
bool dc_clone_needs_zeroing(const struct dc_observed *o);

/* Whether a new copy would have no other permitted way to read its source than a reader pod. */
bool dc_copy_needs_reader(const struct dc_observed *o);

/* Tracks one PVC's problems with the cache. Initialise it with zeros. */
struct dc_cache_trouble {
    uint64_t since_ms;      /* The time of the first warning since the last progress, or 0. */
    uint64_t durable_bytes; /* The progress at `since_ms`. */
    uint64_t lack_ms;       /* Since when the PVC has lacked quota or storage, or 0. */
    /* Since when no eviction has been in progress during the shortage, or 0. */
    uint64_t calm_ms;
};

/*
 * Abandons a cached volume after a failure, or after warnings without progress, and evicts
 * cache PVCs for a PVC that lacks room. The report must already include stalls and API errors.
 */
void dc_plan_cache_eviction(struct dc_cache_trouble *trouble, const struct dc_observed *o,
                            struct dc_action *a);

/* The state from earlier reconciles of a PVC. dc_plan_claim() updates the two timers. */
struct dc_plan_memory {
    struct dc_stall *stall;
    struct dc_cache_trouble *cache_trouble;
    /* The bytes that the fill has downloaded or verified. */
    uint64_t transferred_bytes;
    /*
     * The last action that the API server rejected, and its error. The error is NULL if none.
     */
    enum dc_action_kind rejected_action;
    const char *rejection;
};

struct dc_decision {
    struct dc_action action;
    /* The report without API errors and cache evictions. */
    struct dc_report progress;
};

/*
 * Makes the final decision for a PVC: dc_plan_next(), followed by the rules that depend on
 * earlier reconciles. The controller may delay the action, but never replaces it.
 */
struct dc_decision dc_plan_claim(const struct dc_observed *o,
                                 const struct dc_plan_memory *memory);
