// SPDX-License-Identifier: Apache-2.0
/*
 * plan/observed.h - what the controller knows about one user's claim, as plain data.
 *
 * Strings are borrowed and
 * never NULL, "" where there is none, unless said otherwise. An observation may be stale.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/progress.h"
#include "plan/observed_cache.h"
#include "plan/observed_source.h"
#include "plan/observed_volume.h"
#include "plan/observed_worker.h"
#include "plan/route.h"

/* The claim. */
struct dc_obs_claim {
    bool exists; /* an object with this UID; all else is void when not */
    bool deleting, finalizer, lost, bind_completed, block, selector;
    bool read_only;       /* its only access mode is ReadOnlyMany */
    bool used;            /* deleting: a pod has it */
    bool announced;       /* the cluster has written on it which provisioner is to serve it */
    bool immediate;       /* annotation: do not wait for a consumer */
    bool misnamed;        /* its source was named in dataSource, which the API server dropped */
    bool cross_namespace; /* ... or in dataSourceRef with a namespace, which it drops too */
    const char *ns, *name, *uid;
    const char *volume_name;
    const char *source_kind, *source_name, *source_ns;
    const char *class_name;            /* NULL: not set (yet); "": no dynamic provisioning */
    const char *attributes;            /* volumeAttributesClassName */
    const char *selected_node, *retry; /* the scheduler's choice; a person's wish */
    const char *accepted_volume;       /* The PV that the user takes as it is, or "". */
    uint64_t request_bytes;
    uint64_t deleting_ms; /* since when it is seen to be deleting; 0: it is not */
};

/* What the driver's clone of a Block volume contains beyond the size of its source. */
enum dc_clone_tail {
    DC_CLONE_TAIL_ACCEPTABLE, /* Zeros, or the StorageClass is exempt from zeroing. */
    DC_CLONE_TAIL_UNKNOWN,
    DC_CLONE_TAIL_NOISE,
};

/* The PVC's StorageClass and its CSI driver. The route is chosen from this. */
struct dc_obs_class {
    bool exists, wait_for_consumer;
    bool expands;    /* allowVolumeExpansion */
    bool csi;        /* The CSI driver is installed. */
    bool fronted;    /* The PVC references the front class of this one. */
    bool is_static;  /* Administrators create its volumes by hand. */
    bool per_tenant; /* Its volumes must be provisioned in the PVC's namespace. */
    bool direct;     /* Agents may call the driver. Otherwise worker pods write. */
    bool listed;     /* An administrator has chosen direct mode, which rules out a fallback. */
    /* With the usual name, this attempt could get the same storage as an earlier one. */
    bool needs_unique_name;
    /* The StorageClass gives each namespace its own directory. */
    bool directory_per_namespace;
    /* Whether the driver accepts ReadOnlyMany. Only set for a PVC that has no other mode. */
    enum { DC_READ_ONLY_WORKS, DC_READ_ONLY_UNTESTED, DC_READ_ONLY_REFUSED } read_only;
    bool lacks_many_writers; /* The PVC requests ReadWriteMany, which the traits do not list. */
    enum dc_storage storage;
    enum dc_clone_tail clone_tail;
    const char *provisioner;
    const char *secret;    /* The parameter that selects a Secret by the PVC's name, or "". */
    const char *shared;    /* The parameter that puts several volumes in one place, or "". */
    const char *marked;    /* A static volume that the PVC can have, or "". */
    uint64_t header_bytes; /* The space that encryption takes of a device. */
};

/* The proxy PVC, while a temporary PVC waits for its volume. See observe/proxy_claim.h. */
struct dc_obs_proxy {
    enum { DC_PROXY_NOT_NEEDED, DC_PROXY_MISSING, DC_PROXY_NAME_TAKEN, DC_PROXY_PENDING } state;
    const char *ns, *name;
    const char *problem; /* The provisioner's latest error, or "". */
    unsigned failures;
};

/* The hidden claim. What we wrote on it is truth: users have no rights there. */
enum dc_hidden_claim_phase {
    DC_HIDDEN_CLAIM_PENDING,
    DC_HIDDEN_CLAIM_BOUND,
    DC_HIDDEN_CLAIM_LOST
};
struct dc_obs_hidden_claim {
    bool exists;
    bool ours; /* exists, and is labelled by us for this claim */
    bool deleting, finalizer;
    bool used; /* deleting: a pod has it */
    uint64_t deleted_for_ms;
    struct dc_route route;
    bool replays; /* The worker mounts the source writable, to replay its journal. */
    bool expands; /* it was made with the size of its snapshot, and is to grow to the claim's */
    bool reuses_volume; /* An earlier attempt for this PVC has written its static volume. */
    bool awaits;        /* Pending until we have named the volume that is made for it */
    bool deferred;      /* ... and none is made before somebody sends an upload */
    enum dc_hidden_claim_phase phase;
    const char *uid, *volume_name, *selected_node;
    const char *node; /* where the fill runs, or is to run */
    uint64_t request_bytes;
    int64_t generation;     /* fencing number of the latest attempt on this hidden claim */
    bool sends;             /* ... was made as somebody sends an upload */
    int64_t attempt;        /* 1 for the first hidden claim of the claim */
    const char *source_uid; /* The source as it was when the hidden claim was made */
    int64_t source_generation;
    enum dc_strategy strategy; /* of a Clone */
    const char *why, *origin;  /* that strategy; UID of what its data is of, "": unknown */
    const char *copied;        /* COPY: the PersistentVolume that is read */
    const char *retry;         /* The claim's retry annotation then */
    const char *populated;     /* completion marker: the digest */
    const char *problem;       /* the provisioner's, in its own words */
    const char *failed_reason, *failed_message; /* the fill ended for good */
    const char *
        failed_error; /* failed_message without its advice; NULL: no error of the source or the size */
    struct dc_cause failed_cause;
    bool
        failed_passes; /* an older controller ran out of tries: what was wrong then may have passed */
    bool snapshot_gone; /* the snapshot that its volume is to be made from is gone, or going */
};

/* The agents. Nodes are "" where there is none. */
struct dc_obs_agents {
    const char *name; /* for advice: what runs them */
    bool
        retired; /* fill_node_gone, because the driver has other agents and the former are gone */
    const char *any_node; /* of some ready agent */
    const char *new_node; /* of one where a volume of the claim's class could be made */
    bool new_unusable;    /* ... ordinary pods are not scheduled there */
    bool new_elsewhere;   /* ... what a Clone names cannot be reached from there */
    uint64_t
        new_wait_ms;    /* ... it is not to be taken for so long: its agent is not ready, or */
    bool new_scheduled; /* ... a pod has the claim, for which the scheduler may yet choose */
    /* The PV was provisioned where the agent that receives the upload cannot attach it. */
    bool unreachable_from_upload_node;
    const char *
        fit_node; /* of a ready agent on a node that can reach the volume, and what is copied */
    /* One that could be fit_node, or the hidden claim's where the volume is to be attached, had it not as many volumes as it can take. */
    const char *full_node;
    bool zone_is_empty; /* The volume is intact, but no node that can reach it is up. */
    bool on_selected,
        on_fill_node; /* a ready one on the claim's selected node, on the hidden claim's node */
    /* No Node object, or tainted out-of-service. Its processes may still be running. */
    bool fill_node_gone, selected_node_gone,
        stranded;  /* stranded: all that can reach the volume */
    bool replaced; /* the agent's pod on the hidden claim's node is younger than that claim */
    bool fill_node_down; /* Kubernetes hears nothing of it, or that it is not ready */
    const char
        *volume_only_node; /* ... that can reach the volume, when none of these reaches both */
    const char *source_node; /* ... that can reach what is copied, or is to be */
};

/* The fill of the hidden claim at the hidden claim's generation, as its agent last told it. */
enum dc_obs_fill_state {
    DC_FILL_UNKNOWN, /* not asked since start, or contact was lost */
    DC_FILL_RUNNING,
    DC_FILL_SUCCEEDED,
    DC_FILL_FAILED,
    DC_FILL_CANCELLED, /* the agent has confirmed: nothing is left on the node */
};
/* Of a fill that takes an upload: whether it needs the volume. */
enum dc_volume_use {
    DC_USE_WRITES,  /* it does, or is no such fill */
    DC_USE_IDLE,    /* it has ended, as nobody sends */
    DC_USE_NOT_YET, /* it has none, and nobody sends */
    DC_USE_WANTS,   /* it has none, and somebody does */
};
struct dc_obs_fill {
    enum dc_obs_fill_state state;
    uint64_t total_bytes, durable_bytes, unverified_files;
    const char *digest;           /* SUCCEEDED */
    const char *reason, *message; /* FAILED; SUCCEEDED: message is what was left out */
    const char
        *refused_by; /* FAILED: the CSI driver that did not let the agent have a volume; "" */
    struct dc_cause cause;       /* FAILED */
    bool retryable, waits;       /* waits: RUNNING, for an upload of which nothing has come */
    const char *rejected;        /* ... and why the last one was of no use; NULL: it was not */
    enum dc_volume_use use;      /* RUNNING; FAILED and not WRITES: for no other reason */
    const char *download_waits;  /* RUNNING: for what, and until when; NULL: it does not */
    enum dc_fill_wait waits_for; /* the kind of download_waits */
    bool changed;                /* FAILED because the source is not the one that was probed */
    bool restarted;              /* FAILED because the agent was: the same attempt may go on */
    unsigned lost;               /* NONE: contacts in a row that failed */
    uint64_t at_ms;              /* FAILED, NONE with lost: when */
};

/* The agent or worker pod that was last asked to write the volume. See plan_replace.c. */
struct dc_obs_writer {
    const char *node;      /* As recorded on the temporary PVC, or "". */
    bool unrecorded;       /* A worker pod runs on another node than the recorded one. */
    bool exited;           /* kubelet reports that the worker pod has ended. */
    bool lost;             /* It has left the cluster without confirming that it has stopped. */
    bool can_be_fenced;    /* It is stopped by the detach that precedes the next attachment. */
    int64_t starting_s;    /* Since the pod was scheduled, or the attachment was requested. */
    unsigned replacements; /* Attempts of the PVC that were given up for failing. */
    bool given_up;         /* An earlier action has given up this attempt. */

    /* The rest is observed only while the fill fails. */
    unsigned repeats;    /* Tries in a row that have failed in the same way without progress. */
    bool volume_missing; /* The CSI driver does not know the volume. */
    bool nothing_stored; /* No try has made a byte durable. */
    bool unreachable;    /* The agent also fails the controller's regular checks. */
    bool has_other_node; /* A new attempt could run on a node that has not failed. */
};

struct dc_observed {
    uint64_t now_ms; /* monotonic */
    uint8_t jitter;  /* random; spreads retries */
    unsigned restarts,
        idle; /* The hidden claim's discarded; idle tries in a row before the hidden claim's last one */
    unsigned rejections; /* nodes of our choice for which no volume could be made */
    uint64_t discarded_ms, rejected_ms; /* when the last of them was */
    bool placed;                        /* the CDI object limits the nodes on which fills run */
    bool releasing; /* Decant is being uninstalled: begin nothing, end what is not filled */
    const char *any_direct; /* for people: drivers that agents may call, "a, b" */
    struct dc_obs_claim claim;
    struct dc_obs_class class;
    struct dc_obs_source source;
    struct dc_obs_cache cache;
    struct dc_obs_shortage shortage;
    struct dc_obs_origin origin;
    struct dc_obs_shared_snapshot shared_snapshot;
    struct dc_obs_copy_source copy_source;
    struct dc_obs_driver_wait driver_wait;
    struct dc_obs_secrets secrets;
    struct dc_obs_probe probe;
    struct dc_obs_hidden_claim hidden;
    struct dc_obs_proxy proxy;
    struct dc_obs_volume volume;
    struct dc_obs_returned returned;
    struct dc_obs_attachment attachment;
    struct dc_obs_worker worker;
    struct dc_obs_agents agents;
    struct dc_obs_fill fill;
    struct dc_obs_writer writer;
    struct dc_obs_export export;
};
