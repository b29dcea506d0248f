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
#include "plan/observed_worker.h"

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
    uint64_t request_bytes;
    uint64_t deleting_ms; /* since when it is seen to be deleting; 0: it is not */
};

/* The claim's storage class and its CSI driver. */
struct dc_obs_class {
    bool exists, wait_for_consumer;
    bool expands;    /* allowVolumeExpansion */
    bool csi;        /* that driver is installed */
    bool fronted;    /* the claim names the front class of this one */
    bool is_static;  /* its volumes are made by hand */
    bool per_tenant; /* its volumes are made in the claim's namespace */
    bool direct;     /* the agents may call this driver, and fill; else worker pods do */
    bool listed;     /* ... because somebody has said so, and so they do in any case */
    const char *provisioner, *secret; /* secret: names one by the claim, "KEY: VALUE"; "" */
    const char *shared;               /* what makes its volumes one place, "KEY: VALUE"; "" */
    bool apart;                       /* ... which is another one for each namespace */
    const char *marked;    /* is_static: a volume that the claim can have; "": none */
    uint64_t header_bytes; /* what encryption takes of a device */
};

/* What is next for the claim by which a volume is made: see observe/tenant_claim.h. */
enum dc_tenant_step {
    DC_TENANT_NONE,
    DC_TENANT_CREATE,
    DC_TENANT_WAIT,
    DC_TENANT_MOVE,
    DC_TENANT_DELETE
};

struct dc_obs_tenant_claim {
    enum dc_tenant_step step;
    const char *ns, *name; /* CREATE, WAIT */
    uint64_t settling_ms;  /* WAIT: for so long a volume is likely to appear */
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
    bool used;     /* deleting: a pod has it */
    bool worker;   /* a pod fills it, no agent */
    bool two_pods; /* ... and another one reads what is copied, where that is */
    bool replays;  /* ... and has what is copied writable, for its journal */
    bool expands; /* it was made with the size of its snapshot, and is to grow to the claim's */
    bool awaits;  /* Pending until we have named the volume that is made for it */
    bool deferred; /* ... and none is made before somebody sends an upload */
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

/* The volume of the hidden claim, or of the claim when there is no hidden claim. All is empty when it does not exist. */
struct dc_obs_volume {
    bool exists, deleting;
    bool provisioned; /* made by a provisioner, which may delete it */
    bool retain;      /* reclaim policy */
    bool is_private;  /* it is proven that no other volume has its storage */
    bool foreign;     /* The hidden claim's, but not made for it: it was there before */
    bool returned;    /* ... and is not the hidden claim's any more */
    bool attached;    /* a VolumeAttachment that is not ours names it */
    bool populated;   /* carries our mark: it was filled by us */
    bool block;
    const char *attributes; /* volumeAttributesClassName */
    const char *claim_uid;  /* claimRef */
    uint64_t capacity_bytes;
};

/* A volume that a hidden claim of the claim had though it was not made for it, and that is still reserved. */
struct dc_obs_returned {
    const char *volume; /* "": there is none */
    uint64_t unheld_ms; /* since when no hidden claim names it; 0: one does */
};

/* Our VolumeAttachment of the volume. */
struct dc_obs_attachment {
    bool needed; /* by the volume's driver, before a node can use the volume */
    bool later;  /* ... but not before somebody sends what the volume is to be filled with */
    bool exists, deleting, attached;
    const char *node;
    const char *error; /* of the last try to attach, or to detach; "": none */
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
    bool
        astray; /* The volume was made for an upload, where the agent that waits for it cannot reach it */
    const char *
        fit_node; /* of a ready agent on a node that can reach the volume, and what is copied */
    /* One that could be fit_node, or the hidden claim's where the volume is to be attached, had it not as many volumes as it can take. */
    const char *full_node;
    bool on_selected,
        on_fill_node; /* a ready one on the claim's selected node, on the hidden claim's node */
    /* No Node object, or tainted out-of-service: an administrator's word that nothing writes. */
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
    struct dc_obs_tenant_claim tenant;
    struct dc_obs_volume volume;
    struct dc_obs_returned returned;
    struct dc_obs_attachment attachment;
    struct dc_obs_worker worker;
    struct dc_obs_agents agents;
    struct dc_obs_fill fill;
    struct dc_obs_export export;
};
