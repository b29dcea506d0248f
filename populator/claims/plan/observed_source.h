// SPDX-License-Identifier: Apache-2.0
/* plan/observed_source.h - the part of observed.h about the source: what it needs, what a Clone names. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* What an error says beside its reason and its message. Zeros: nothing. */
struct dc_cause {
    enum dc_remedy remedy; /* DC_REMEDY_NONE: the one that goes with the reason */
    int http_status;
    bool checksum_differs;
    enum dc_problem problem;
};

struct dc_obs_source {
    bool exists;
    const char *uid;
    int64_t generation;
    const char *refusal; /* why its spec cannot be used; "": it can */
    bool node_pulls; /* an image that the node's container runtime pulls, for a pod of ours */
    bool lists; /* its probe lists the files of a bucket or a hub, which may take an hour */
    /* The URL may be a one-time link, so the source is never probed. */
    bool single_request;
    const char *secret; /* its secretRef, or NULL */
    /* Of spec.backup, once the probe has chosen. */
    struct {
        bool wanted;
        const char *name; /* "": there has never been one */
        bool block;
        uint64_t claim_bytes;
    } backup;
};

/* Secrets and ConfigMaps that the source names. */
enum dc_secrets_state { DC_SECRETS_UNREAD, DC_SECRETS_READY, DC_SECRETS_MISSING };
struct dc_obs_secrets {
    enum dc_secrets_state state; /* READY also when none is named */
    const char *problem;         /* MISSING: what is missing */
    bool of_volume;              /* MISSING: the volume's driver needs it, not the source */
    bool of_login;               /* MISSING: the source's ServiceAccount has got no login */
    unsigned tries;              /* MISSING: how often it was looked for */
    uint64_t at_ms;              /* MISSING: when it was last looked for */
};

enum dc_probe_state { DC_PROBE_NONE, DC_PROBE_OK, DC_PROBE_FAILED };
struct dc_obs_probe {          /* the look at the source's head */
    enum dc_probe_state state; /* of the source as it is now, else NONE */
    uint64_t virtual_bytes;    /* 0: not known */
    uint64_t files;            /* of contentType files; else 0 */
    const char *reason, *message;
    bool retryable;
    struct dc_cause cause;
    unsigned tries;   /* FAILED: failures in a row */
    uint64_t at_ms;   /* FAILED: when */
    uint64_t folders; /* that hold the files */
    const char *node; /* FAILED: where */
};

/* How a Clone is done: by the driver, or by an agent that reads one volume and writes the other. */
enum dc_strategy { DC_STRATEGY_NONE, DC_STRATEGY_CSI, DC_STRATEGY_COPY };

/* What the driver has not done for a Clone. From EXPANSION on the source is copied. */
enum dc_refused {
    DC_REFUSED_NOTHING,
    DC_REFUSED_SIZE, /* restore the snapshot into a volume of another size than its own */
    DC_REFUSED_EXPANSION,
    DC_REFUSED_RESTORE,
    DC_REFUSED_SNAPSHOT,
};

/* What a Clone waits for from the driver: our snapshot, a volume from it, or the expansion of that. Zeros: nothing. */
struct dc_obs_driver_wait {
    bool waits;
    bool slow; /* errors may only say that the driver is not done yet */
    unsigned failures;
    uint64_t since_ms;   /* since the first failure, if there was one */
    const char *problem; /* the last failure, in the driver's words */
};

/* What a Clone names: another claim, or a snapshot. All but clone is void when the source is no Clone. */
struct dc_obs_origin {
    bool clone;
    bool snapshot; /* it names a VolumeSnapshot, else a claim */
    const char *ns, *name;
    const char *uid;         /* "": it is not there */
    enum dc_strategy pinned; /* spec.strategy */
    bool granted;            /* its namespace lets the claim's use it, or is the claim's */
    bool covered;            /* ... and has done so since before there was the hidden claim */
    const char *ungranted;   /* what a DataVolume lacks to do without a grant; "" */
    bool grants_known;       /* the kind ReferenceGrant is in the cluster */
    bool snapshots_known;    /* the kinds of snapshots are */
    bool exists;             /* ... and is not going */
    bool ready;              /* a claim: Bound to a volume; a snapshot: readyToUse */
    const char *problem;     /* why a snapshot is not ready, as its status says; "" */
    const char *driver, *volume; /* of CSI; volume: the claim's PersistentVolume */
    const char *snapshot_class;  /* a VolumeSnapshotClass of that driver; "": none */
    const char *classless;       /* why there is none that can be used */
    bool block;
    uint64_t bytes;          /* what a volume of it needs at least */
    uint64_t rounding_bytes; /* ... of which its own claim has not asked for so many */
    bool same_class;         /* it is known to be of the claim's storage class */
    bool other_fs; /* it is known to have another file system than the claim's class makes */
    bool
        other_keys; /* The PVC's class gives the node plugin other Secrets than the source has. */
    bool lossy; /* only a read-only volume from its snapshot has all metadata of its files */
    bool by_volume; /* the driver is to clone the claim's volume, without a snapshot */
    bool allocates; /* spec.preallocation */
    enum dc_refused refused;
    /* The allowedTopologies of the PVC's class exclude every node that can reach it. */
    bool outside_class;
    /* The driver restores its snapshots in any zone. */
    bool crosses_zones;
    bool on_selected; /* The claim's selected node can reach it */
    const char *node; /* where it is, when it is of one node; "" */
    bool direct;      /* the agents may call its driver */
    bool attaches;    /* its driver needs a VolumeAttachment */
    const char *user; /* of a claim, who has it: "pod web-0", "node node-2"; "": nobody */
    bool
        written; /* user can write to it, and the Clone is one of CDI's, which take only a disk at rest */
    bool
        skips_journal; /* its driver ignores the journal of a file system that a pod has read-only */
    bool unfilled; /* of a claim: its volume lacks the data of its own source */
};

/* What is next for the driver's clone of a second PersistentVolume that is a device: see agents/device_clone.h. */
enum dc_device_clone_step {
    DC_DEVICE_CLONE_NONE, /* none is needed */
    DC_DEVICE_CLONE_CREATE,
    DC_DEVICE_CLONE_WAIT,
    DC_DEVICE_CLONE_BIND,
    DC_DEVICE_CLONE_READY,
    DC_DEVICE_CLONE_REFUSED, /* the pod has the second volume itself */
};

/*
 * A claim in the hidden namespace from which is copied: of a volume that the source's driver makes from
 * a snapshot; or, for a pod, of a second PersistentVolume for the source's own volume.
 */
struct dc_obs_copy_source {
    bool exists, deleting;
    bool ready;         /* Bound to a volume */
    bool made;          /* there is a volume for it that it has to name */
    bool foreign;       /* Bound to a volume that was not made for it */
    bool returned;      /* ... and that is not its any more */
    const char *volume; /* that; "" */
    const char
        *second_volume_of; /* the source's own PersistentVolume; "": made from a snapshot */
    bool half;             /* a second PersistentVolume lacks its claim */
    bool other;            /* made from another snapshot's source than the source names */
    const char *class;     /* in which one can be made; "": there is none */
    bool stranded;         /* No node is left that can reach the scratch volume. */
    bool other_class;      /* there is another one to try if the driver refuses that */
    const char *problem;   /* the provisioner's; "" */
    enum dc_device_clone_step device; /* while there is no hidden claim */
};

/*
 * The snapshot in the hidden namespace from which the driver makes the hidden claim's volume. One may serve
 * several claims.
 */
struct dc_obs_shared_snapshot {
    bool exists;       /* any of it, made for the claim (too) */
    bool complete;     /* all of it, and none is going */
    bool deleting;     /* nothing to do but wait for its end */
    bool lingers;      /* ... which may be far off */
    bool ready;        /* can be restored from */
    bool taking;       /* the driver is being asked for it */
    bool working;      /* ... and has not finally refused, or is making it ready */
    bool shared;       /* another claim than the claim still needs it */
    bool busy;         /* not complete: another claim's turn sees to it, or to one like it */
    bool other;        /* of another source than the source names */
    bool spoilt;       /* origin.written was seen since it was asked for, and no hidden claim */
    const char *error; /* why it is not ready; "" */
};

/*
 * What is copied is read from another node than the hidden claim's, whose agent exports it to the fill. Or an agent there waits
 * for the first bytes of an upload in place of a pod.
 */
struct dc_obs_export {
    const char *node;       /* The hidden claim's note; "": it is not */
    bool agent, gone, down; /* a ready one there; no such node; one that is not up */
    bool over;              /* of the hidden claim's generation: that agent has let go of it */
    unsigned lost;          /* tries in a row to have it do so that failed */
    uint64_t at_ms;         /* lost: when */
    const char *message;    /* lost: why */
};
