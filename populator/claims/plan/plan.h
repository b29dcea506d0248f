// SPDX-License-Identifier: Apache-2.0
/*
 * plan/plan.h - from what is known about a claim to the one thing to do next, and what to tell.
 *
 * A pure function: no clock, no I/O, no log, no memory. Everything that could go wrong between
 * two steps (a crash, a stale observation, a reordered event) is met by planning again.
 */
#pragma once
#include <stddef.h>

#include <stdbool.h>
#include <stdint.h>

#include "plan/disposal.h"
#include "plan/observed.h"

/* What to do. Every write carries preconditions (UID, resourceVersion, claimRef). */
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

/* Of the Population. NONE: say nothing. */
#define DC_PHASES(X) \
    X(Pending) X(Resolving) X(Provisioning) X(Filling) X(Rebinding) X(Succeeded) X(Failed)

enum dc_phase {
    DC_PHASE_NONE,
#define X(name) DC_PHASE_##name,
    DC_PHASES(X)
#undef X
};

/* PASSING: a Normal one, unless it has passed before the Population says so too. */
enum dc_event_type { DC_EVENT_NONE, DC_EVENT_NORMAL, DC_EVENT_WARNING, DC_EVENT_PASSING };

#define DC_REPORT_SIZE 640

/* For the claim's owner: goes to the Population's condition and, with an event type, to an Event on the claim. */
struct dc_report {
    enum dc_phase phase;
    enum dc_event_type event;
    const char *reason; /* CamelCase; static, or borrowed from the observation */
    char message[DC_REPORT_SIZE];
    /* The error that the message tells of, without advice; borrowed from the observation, or static. NULL: none. */
    const char *error; /* "": it is the whole message */
    struct dc_cause cause;
};

struct dc_action {
    enum dc_action_kind kind;
    uint64_t wait_ms; /* REST: plan again after so long; 0: only when something changes */
    const char *node; /* borrowed from the observation; "" where the action needs none */
    const char
        *from; /* CREATE_HIDDEN_CLAIM, RECORD_FILL: see struct dc_obs_export; "": there */
    const char *provisioner; /* ASK_VOLUME: who makes it; borrowed */
    int64_t generation;      /* RECORD_FILL, *_FILL, CREATE_WORKER: fencing number */
    bool later; /* START_FILL: without the volume, until somebody sends an upload */
    bool sends; /* RECORD_FILL: somebody sends an upload, and the volume is attached for it */
    bool writer_stopped;   /* RECORD_FILL: the recorded worker pod is known to have stopped */
    struct dc_route route; /* CREATE_HIDDEN_CLAIM */
    /* What the action may do to the PV of the temporary PVC. */
    struct dc_permit permit;
    bool releases; /* RECORD_DONE: our finalizer off the hidden claim with it */
    bool
        unused; /* RELEASE_HIDDEN_CLAIM, DROP_FINALIZER: and Kubernetes' own, which is for pods: none has it */
    bool
        discards; /* DELETE_HIDDEN_CLAIM: something went wrong and the hidden claim will be made again */
    bool rejects;  /* DELETE_HIDDEN_CLAIM: no volume could be made for the node of our choice */
    bool gives_up; /* The attempt must not continue, even if the reason passes. */
    const char *failed_node; /* The attempt is given up for failing on this node, or NULL. */
    bool by_pod; /* DELETE_HIDDEN_CLAIM: the next one is for a pod, as agents cannot fill it */
    enum dc_strategy strategy; /* CREATE_HIDDEN_CLAIM of a Clone */
    const char *why;           /* that strategy; static */
    uint64_t bytes;            /* ... what it asks for; 0: what the claim does */
    enum dc_refused refused;   /* of any kind: to be remembered for the claim */
    bool displaces;            /* GIVE_UP_CACHE: it is the rival's */
    bool next_class; /* DELETE_COPY_SOURCE: the next one is of another storage class */
    struct dc_report report;
};

/* Of copies and exports alike; takes the name of the claim that is read, and the cause. */
#define DC_PLAN_DEVICE_SHARED                                                                \
    "the CSI driver has not cloned PVC %s, so a worker pod reads the original device; if a " \
    "pod of that PVC starts on the same node meanwhile and stays in ContainerCreating, "     \
    "delete that pod once (%.300s)"

/* After losing this many volumes in a row, a PVC gets only one per hour, because disks cost money. */
#define DC_PLAN_RESTARTS_MAX 10u

/* The reason of a cache claim that is to free its room. */
#define DC_PLAN_NO_ROOM "NoRoom"

/* Of claims and Imports alike. */
#define DC_PLAN_ENCRYPTED "encrypted sources are not cached"
#define DC_PLAN_NO_VERSION                                                                 \
    "the source has no strong ETag, date or digest that tells its versions apart, or the " \
    "node agents are older than the controller"

/* *ret borrows from o. Any thread. */
void dc_plan_next(const struct dc_observed *o, struct dc_action *ret);

/*
 * The same for an Import alone, whose source nobody has looked at: of it, of its secrets, of the probe and of
 * agents.any_node. READ_SECRETS, PROBE or REST.
 */
void dc_plan_import(const struct dc_observed *o, struct dc_action *ret);

const char *dc_action_name(enum dc_action_kind kind); /* for logs and metrics: "ATTACH" */
const char *dc_phase_name(enum dc_phase phase);       /* "Filling"; NONE: "" */

/* Whether a fill may take one of `limit` attach slots (0: no limit) beside those that are taken. */
bool dc_plan_grants_slot(const struct dc_obs_claim *claim, size_t limit, size_t ours,
                         size_t others);

/* Does a failure with this reason get better by itself? retryable: who told it says so. */
bool dc_plan_passes(const char *reason, bool retryable);

/* The wait before try n + 1, n >= 1: 0.5 s doubled each time up to 60 s, 25 % either way. */
uint64_t dc_plan_backoff_ms(unsigned n, uint8_t jitter);

/*
 * An ordinary wait that does not end becomes a warning. No clock of its own.
 *
 * Provisioners, attachers, kubelet and kube-controller-manager say nothing when they do not run, or are stuck.
 */
#define DC_STALL_MINUTES 10u

/* Of one claim. Zero-initialise. */
struct dc_stall {
    uint64_t hash,
        since_ms; /* of what it waits for, and how far its fill is; 0: it does not wait */
};

/* After each plan: may turn the report into a warning with the same reason, and sets a time to look again. */
void dc_stall_check(struct dc_stall *stall, const struct dc_observed *o, uint64_t pulled_bytes,
                    struct dc_action *a);

/* Whether a clone must be copied so that it ends in zeros. */
bool dc_clone_needs_zeroing(const struct dc_observed *o);

/* Of one claim. Zero-initialise. */
struct dc_cache_trouble {
    uint64_t since_ms;      /* its first warning since it has last got on; 0: none */
    uint64_t durable_bytes; /* then */
    uint64_t lack_ms;       /* since when it lacks room; 0: it does not */
    uint64_t calm_ms;       /* ... and nothing has been freeing any */
};

/*
 * After dc_stall_check(), and with refusals in the report: a failure, or warnings without progress, end the use of a cached volume;
 * and the cache yields to a claim that lacks room.
 */
void dc_cache_check(struct dc_cache_trouble *trouble, const struct dc_observed *o,
                    struct dc_action *a);
