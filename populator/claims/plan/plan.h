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

#include "plan/disposal.h"
#include "plan/observed.h"

/* The actions. Every write has preconditions on the UID, resourceVersion or claimRef. */
#define DC_ACTIONS(X)                                                                         \
    X(REST, "nothing, until something changes or wait_ms has passed")                         \
    X(FORGET, "nothing, ever: drop what is kept in memory about the claim")                   \
    X(ADD_FINALIZER, "our finalizer on the claim")                                            \
    X(READ_SECRETS, "read what the source names from the claim's namespace")                  \
    X(PROBE, "look at the source's head from node")                                           \
    X(SHARE_SNAPSHOT, "make the snapshot in the hidden namespace, or what of it is missing")  \
    X(CREATE_COPY_SOURCE,                                                                     \
      "a volume from that snapshot, to be copied; for node when not empty")                   \
    X(CREATE_SECOND_VOLUME, "the source's volume under a second name, to be copied by a pod") \
    X(CLONE_DEVICE,                                                                           \
      "have the driver clone that second volume, or name the volume that it has made")        \
    X(CREATE_HIDDEN_CLAIM, "make the hidden claim, whole; for node when that is not empty")   \
    X(ASK_VOLUME,                                                                             \
      "have a volume made for the hidden claim, which has waited for somebody who sends")     \
    X(CREATE_PROXY, "create the proxy PVC for which the volume is provisioned")               \
    X(REUSE_VOLUME, "bind the static volume of an earlier attempt to the temporary PVC")      \
    X(BIND_HIDDEN, "name the volume that was made for a hidden claim in that claim")          \
    X(EXPAND_VOLUME, "raise the request of the hidden claim to that of the claim")            \
    X(RETURN_VOLUME, "take a volume that was not made for it from a hidden claim")            \
    X(FREE_VOLUME, "take the reservation off a volume that was given back")                   \
    X(STRIP_NODE, "take the selected node off the claim: the provisioner wants another one")  \
    X(RECORD_FILL,                                                                            \
      "write node and generation on the hidden claim, before any fill with them begins")      \
    X(ATTACH, "our VolumeAttachment of the volume to node")                                   \
    X(CREATE_WORKER,                                                                          \
      "the pod that fills the volume, with its certificate; or both, if it takes two")        \
    X(RECORD_WRITER, "record the node of the worker pod, before that pod may write")          \
    X(START_FILL, "tell the agent on node to fill, or find that it does; then watch it")      \
    X(RECORD_CHECKPOINT, "on the hidden claim, from where another pod can go on")             \
    X(RECORD_DONE, "the completion marker on the hidden claim")                               \
    X(RECORD_FAILED, "reason and message on the hidden claim: ended for good")                \
    X(REBIND, "give the volume to the claim")                                                 \
    X(END_EXPORT, "have the agent on node let go of what the fill takes from there")          \
    X(CANCEL_FILL, "have the agent on node stop and let go of the volume")                    \
    X(DELETE_WORKER, "delete the pod that fills the volume, and one that exports for it")     \
    X(DETACH, "delete our VolumeAttachment of the volume")                                    \
    X(HAND_OVER_ATTACHMENT, "remove our VolumeAttachment, and leave the volume attached")     \
    X(SET_ACCESS_MODE, "give the populated volume the PVC's access mode")                     \
    X(RECORD_ACCESS_MODE, "note on the temporary PVC that the driver accepts that mode")      \
    X(RECLAIM_DELETE, "the volume's reclaim policy to Delete: it dies with the hidden claim") \
    X(RECLAIM_RETAIN, "keep the volume, and record why")                                      \
    X(DELETE_HIDDEN_CLAIM, "delete the hidden claim")                                         \
    X(RELEASE_HIDDEN_CLAIM, "our finalizer off the hidden claim")                             \
    X(DELETE_COPY_SOURCE,                                                                     \
      "delete the hidden claim from which was copied, and a second volume")                   \
    X(DELETE_SNAPSHOT, "delete the snapshot in the hidden namespace")                         \
    X(DROP_FINALIZER, "our finalizer off the claim")                                          \
    X(ASK_CACHE, "create the claim of a cached volume; for node when that is not empty")      \
    X(GIVE_UP_CACHE, "the report on that claim: nothing is made from it any more")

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
 * DC_EVENT_PASSING is a Normal Event that is dropped if the state changes before the Population
 * is updated.
 */
enum dc_event_type { DC_EVENT_NONE, DC_EVENT_NORMAL, DC_EVENT_WARNING, DC_EVENT_PASSING };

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
};

struct dc_action {
    enum dc_action_kind kind;
    uint64_t wait_ms; /* For DC_ACT_REST: when to plan again. 0 waits for a change. */
    const char *node; /* Borrowed from the observation. "" if the action needs no node. */
    /*
     * The node of a second agent (see struct dc_obs_export) to record on the temporary PVC, or
     * "".
     */
    const char *from;
    const char *provisioner; /* For DC_ACT_ASK_VOLUME. Borrowed from the observation. */
    /*
     * The fencing number for recording, starting or stopping a fill, or creating a worker pod.
     */
    int64_t generation;
    bool later; /* Start the fill without a volume, to wait for an upload. */
    bool sends; /* Record that a client is uploading, so that the volume gets attached. */
    bool writer_stopped;   /* Record that the previous worker pod is known to have stopped. */
    struct dc_route route; /* The route to record on a new temporary PVC. */
    /* What the action may do to the PV of the temporary PVC. */
    struct dc_permit permit;
    /* For DC_ACT_RECORD_DONE: also remove our finalizer from the temporary PVC. */
    bool releases;
    /* No pod uses the PVC, so remove the pvc-protection finalizer along with ours. */
    bool unused;
    /* The temporary PVC is deleted because of a failure, so the next attempt backs off. */
    bool discards;
    /* The temporary PVC is deleted because provisioning failed on the node that we chose. */
    bool rejects;
    bool gives_up;           /* The attempt must not continue, even if the cause goes away. */
    const char *failed_node; /* The attempt is given up for failing on this node, or NULL. */
    bool by_pod; /* Direct mode has failed, so the next temporary PVC must use a worker pod. */
    enum dc_strategy strategy; /* The strategy to record on the new temporary PVC of a Clone. */
    const char *why;           /* The reason for choosing `strategy`. */
    uint64_t bytes; /* The size of a new temporary PVC, or 0 for that of the user's PVC. */
    /* An operation that the driver has refused, to be remembered for this PVC. */
    enum dc_refused refused;
    bool displaces;  /* For DC_ACT_GIVE_UP_CACHE: evict another cache PVC to make room. */
    bool next_class; /* For DC_ACT_DELETE_COPY_SOURCE: try another StorageClass next. */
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
#define DC_PLAN_NO_VERSION                                                                 \
    "the source has no strong ETag, date or digest that tells its versions apart, or the " \
    "node agents are older than the controller"

/* Chooses the next action from the observation alone. `*ret` borrows strings from `o`. Thread-safe. */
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

/*
 * Whether a fill may take another of a node's `limit` attach slots. A limit of 0 means
 * unlimited.
 */
bool dc_plan_grants_slot(const struct dc_obs_claim *claim, size_t limit, size_t ours,
                         size_t others);

/*
 * Whether a failure with this reason is temporary. `retryable` is the flag from the agent's
 * report.
 */
bool dc_plan_passes(const char *reason, bool retryable);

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

/* Whether a clone must be copied so that the space beyond the source's size is zeroed. */
bool dc_clone_needs_zeroing(const struct dc_observed *o);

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
void dc_cache_check(struct dc_cache_trouble *trouble, const struct dc_observed *o,
                    struct dc_action *a);

/* The state from earlier reconciles of a PVC. dc_plan_claim() updates the two timers. */
struct dc_plan_memory {
    struct dc_stall *stall;
    struct dc_cache_trouble *cache_trouble;
    /* The bytes that the fill has downloaded or verified. */
    uint64_t transferred_bytes;
    /* The last action that the API server rejected, and its error. The error is NULL if none. */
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
