// SPDX-License-Identifier: Apache-2.0
/*
 * plan/observed_source.h - the part of observed.h about the source: its Secrets, its probe, and
 * cloning.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/* The structured details of an error. All fields are zero if there are none. */
struct dc_cause {
    enum dc_remedy remedy; /* DC_REMEDY_NONE selects the default for the error's reason. */
    int http_status;
    bool checksum_differs;
    enum dc_problem problem;
};

struct dc_obs_source {
    bool exists;
    const char *uid;
    int64_t generation;
    const char *refusal; /* Why the spec is invalid, or "". */
    bool node_pulls;     /* The node's container runtime pulls the image for a worker pod. */
    /* The probe lists the files of a bucket or model hub, which can take an hour. */
    bool lists;
    /* The URL may be a one-time link, so the source is never probed. */
    bool single_request;
    /* Only a probe can read the image's labels, or confirm the version that the Import pins. */
    bool requires_probe;
    const char *secret; /* The source's secretRef, or NULL. */
    /* The backup that the probe has chosen for spec.backup. */
    struct {
        bool wanted;
        const char *name;   /* "" if the volume has never been backed up. */
        const char *losses; /* Those that degrade the backup, separated by commas. */
        bool block;
        uint64_t claim_bytes;
    } backup;
};

/* The state of the Secrets and ConfigMaps that the source references. */
enum dc_secrets_state { DC_SECRETS_UNREAD, DC_SECRETS_READY, DC_SECRETS_MISSING };
struct dc_obs_secrets {
    enum dc_secrets_state state; /* DC_SECRETS_READY if none are needed. */
    const char *problem;         /* Describes what is missing. */
    bool of_volume; /* The missing Secret is needed by the CSI driver, not by the source. */
    bool of_credentials; /* The source's ServiceAccount could not obtain credentials. */
    unsigned tries;      /* The number of failed reads. */
    uint64_t at_ms;      /* The time of the last failed read. */
};

enum dc_probe_state { DC_PROBE_NONE, DC_PROBE_OK, DC_PROBE_FAILED };
/* The result of probing the source for its format and size. */
struct dc_obs_probe {
    enum dc_probe_state state; /* Reset to DC_PROBE_NONE when the source object changes. */
    uint64_t virtual_bytes;    /* 0 if unknown. */
    uint64_t files;            /* The number of files for contentType files, or else 0. */
    const char *reason, *message;
    bool retryable;
    struct dc_cause cause;
    unsigned tries;       /* The number of consecutive failures. */
    uint64_t at_ms;       /* When the probe finished. */
    uint64_t directories; /* The number of directories that contain the files. */
    const char *node;     /* The node on which the probe failed. */
};

/* The worker pod that probes the source if no agent is ready. */
struct dc_obs_probe_pod {
    bool is_allowed;
    const char *reason, *message; /* Why the pod does not work. `reason` is NULL otherwise. */
};

/* Whether the CSI driver clones the volume, or Decant copies it. */
enum dc_strategy { DC_STRATEGY_NONE, DC_STRATEGY_CSI, DC_STRATEGY_COPY };

/*
 * The operation that the driver has refused for a Clone. DC_REFUSED_EXPANSION and all later
 * values make Decant copy the source.
 */
enum dc_refused {
    DC_REFUSED_NOTHING,
    DC_REFUSED_SIZE, /* Restoring a snapshot into a larger volume. */
    DC_REFUSED_EXPANSION,
    DC_REFUSED_RESTORE,
    DC_REFUSED_SNAPSHOT,
    DC_REFUSED_ZEROING, /* The agent could not zero the added space of a larger clone. */
    DC_REFUSED_DEVICE, /* Cloning a Block volume for a worker pod, so a reader pod serves it. */
    DC_REFUSED_READER, /* That reader pod cannot run, so the worker reads the original. */
};

/* A Clone's wait for the driver to take a snapshot, restore it or expand the volume. */
struct dc_obs_driver_wait {
    bool waits;
    bool slow; /* The driver's errors may only mean that it has not finished yet. */
    unsigned failures;
    uint64_t since_ms;   /* The time of the first failure, or else the start of the wait. */
    const char *problem; /* The driver's last error message. */
};

/* Whether a pod may have written to a PVC since its copy began. */
enum dc_source_writes {
    DC_WRITES_NONE,
    /* The fill has succeeded, but the watch has yet to deliver all pods of that time. */
    DC_WRITES_UNCONFIRMED,
    DC_WRITES_POSSIBLE,
};

/*
 * The PVC or VolumeSnapshot that a Clone references. The other fields are valid only if `clone`
 * is set.
 */
struct dc_obs_origin {
    bool clone;
    bool snapshot; /* The source is a VolumeSnapshot instead of a PVC. */
    const char *ns, *name;
    /* The name of the DataSource that the Clone references, or NULL. */
    const char *data_source;
    /* Why that DataSource has no version to clone, or NULL. */
    const char *missing_version;
    const char *uid;                     /* "" if the source does not exist. */
    enum dc_strategy requested_strategy; /* The value of spec.strategy. */
    bool granted; /* The source is in the PVC's namespace, or access has been granted. */
    /* The permission already existed when the temporary PVC was created. */
    bool was_granted_before;
    const char *grant_advice; /* Advice on how a DataVolume can clone without a grant, or "". */
    bool grants_known;        /* The ReferenceGrant CRD is installed. */
    bool snapshots_known;     /* The VolumeSnapshot CRDs are installed. */
    bool exists;              /* The source exists, and is not terminating. */
    bool ready;               /* The source PVC is Bound, or the snapshot is readyToUse. */
    const char *problem;      /* The error in the snapshot's status, or "". */
    const char *driver, *volume; /* The source's CSI driver, and the name of its PV. */
    const char *snapshot_class;  /* A VolumeSnapshotClass for the source's driver, or "". */
    const char *snapshot_class_problem; /* Why no VolumeSnapshotClass can be used. */
    bool block;
    uint64_t bytes; /* The minimum size of a clone. */
    /* The part of `bytes` that the driver added to the source's request. */
    uint64_t rounding_bytes;
    /* A snapshot has confirmed that `bytes` is the size of the source's device. */
    bool is_size_certain;
    bool same_class; /* The source is known to have the same StorageClass as the PVC. */
    /* The source's file system is known to differ from that of the PVC's StorageClass. */
    bool other_fs;
    /* The PVC's StorageClass has other node Secrets or encryption settings than the source. */
    bool other_keys;
    /* Restoring a snapshot into a writable volume is known to lose file metadata. */
    bool lossy;
    /*
     * The name of the loss that a writable restore would cause, if the PVC needs its file
     * metadata and the Clone does not accept that loss. Otherwise NULL.
     */
    const char *unaccepted_loss;
    bool has_exact_view; /* A copy avoids that loss, by reading a read-only view. */
    bool unrestorable;   /* The driver is known not to restore the source's snapshots. */
    /*
     * To keep all file metadata, a copy should mount the snapshot in place (a read-only view).
     * That is possible because the snapshot's source volume still exists.
     */
    bool offers_view;
    /*
     * The PVC belongs to a VolumeExport, and can itself be a read-only view of the snapshot, so
     * nothing is copied.
     */
    bool becomes_view;
    /* The source PVC mounts a snapshot in place, and that snapshot's source volume is gone. */
    bool is_broken_view;
    bool by_volume; /* The driver should clone the volume directly, without a snapshot. */
    bool allocates; /* The value of spec.preallocation. */
    bool exact;     /* spec.exact: copy the unused source itself, and verify the copy. */
    /* Like `unaccepted_loss`, for an exact copy by a pod, which cannot see trusted.*. */
    const char *unaccepted_pod_loss;
    enum dc_refused refused;
    /*
     * The allowedTopologies of the PVC's StorageClass exclude every node that can reach the
     * source.
     */
    bool outside_class;
    /* The driver restores its snapshots in any zone. */
    bool crosses_zones;
    bool on_selected; /* The PVC's selected node can reach the source. */
    /* A node that can reach the source, or "" if the source is not tied to nodes. */
    const char *node;
    bool direct;   /* Agents may call the source's CSI driver. */
    bool attaches; /* The source's driver requires a VolumeAttachment. */
    /* The source is a PVC, and deleting a duplicate PV may harm its volume. */
    bool forbids_duplicates;
    /* That harm is not known, so it does not justify a read lock, which denies pods. */
    bool is_untested;
    /* The admission policy that keeps pods away from a locked PV is not in force. */
    bool lacks_read_fence;
    /* A scratch volume is known to equal the source, and needs no proxy PVC. */
    bool has_exact_scratch;
    /* A move or a snapshot is keeping pods away from the source, for this exact copy. */
    bool is_fenced;
    enum dc_source_writes writes;
    const char *user; /* Who is using the source PVC, such as "pod web-0", or "". */
    /*
     * The driver's snapshots and clones of the source PVC do not capture one moment, and the
     * Clone does not accept that.
     */
    bool copies_live_files;
    /*
     * Something can write to the source, which must be idle because of `copies_live_files`, or
     * because this is a CDI clone or a clone of a DataSource.
     */
    bool written;
    /* The source's driver does not replay the file system's journal for read-only mounts. */
    bool skips_journal;
    bool unfilled; /* The source PVC is Bound, but was never populated from its own source. */
};

/*
 * The temporary PVC or the PVC that a copy reads from, if it mounts a snapshot in place (a
 * read-only view). See runtime/storage/views.h.
 */
struct dc_obs_view {
    bool exists;
    bool has_source;   /* The volume that the snapshot was taken of still exists. */
    bool is_protected; /* The source volume is kept even if its PVC is deleted. */
};

/*
 * The next step in having the driver clone a block device for a worker pod to read. See
 * shared/volumes/device_clone.h.
 */
enum dc_device_clone_step {
    DC_DEVICE_CLONE_NONE, /* No clone is needed. */
    DC_DEVICE_CLONE_CREATE,
    DC_DEVICE_CLONE_WAIT,
    DC_DEVICE_CLONE_BIND,
    DC_DEVICE_CLONE_READY,
    DC_DEVICE_CLONE_REFUSED, /* The driver has refused, or has not answered in time. */
};

/*
 * The PVC in the volumes namespace that a copy reads from. It is bound either to a scratch
 * volume that was restored from a snapshot, or to a duplicate PV for the source's own storage.
 */
struct dc_obs_copy_source {
    bool exists, deleting;
    bool ready;          /* The PVC is Bound to a usable PV. */
    bool awaits_binding; /* A PV has been provisioned, and we still have to bind it. */
    bool foreign;        /* The PVC is bound to a PV that was not provisioned for it. */
    bool returned;       /* The unrelated PV has been given back. */
    const char *volume;  /* The name of the bound PV, or "". */
    /* The source PV that the duplicate PV stands for, or "" for a scratch volume. */
    const char *duplicate_pv_of;
    bool lacks_pvc; /* The duplicate PV exists, but its PVC does not. */
    /* An exact copy has got its volume first, and reads a snapshot that is taken later. */
    bool is_deferred;
    /* The name is taken by a PVC that must stay. See dc_claim_shields_volume(). */
    bool is_blocked;
    /* The PVC must be replaced: it holds an earlier source, or its PV is unusable. */
    bool is_outdated;
    const char *class;   /* The StorageClass for a scratch volume, or "" if there is none. */
    bool stranded;       /* No node is left that can reach the scratch volume. */
    bool other_class;    /* Another StorageClass can be tried if the driver refuses this one. */
    const char *problem; /* The provisioner's latest error, or "". */
    enum dc_device_clone_step device; /* Set only until the copy can start. */
    /* The StorageClass that the snapshot is from, if it is known and missing. May be NULL. */
    const char *missing_class;
};

/*
 * The temporary snapshot in the volumes namespace from which a clone is restored. Several PVCs
 * can share it.
 */
struct dc_obs_shared_snapshot {
    bool exists; /* The VolumeSnapshot or its content exists. */
    /* The VolumeSnapshot and its content both exist, and neither is terminating. */
    bool complete;
    bool deleting;
    bool lingers;     /* Deleting the snapshot may take a long time. */
    bool ready;       /* The snapshot can be restored. */
    bool taking;      /* CreateSnapshot has not completed yet. */
    bool working;     /* The driver is still creating the snapshot, or making it ready. */
    bool shared;      /* Another PVC still needs the snapshot. */
    bool busy;        /* Another PVC is creating this snapshot, or one of the same source. */
    bool is_outdated; /* The snapshot belongs to an earlier source of the Clone. */
    /* The source had to be idle, but may have been written during the snapshot. */
    bool is_inconsistent;
    const char *error; /* Why the snapshot is not ready, or "". */
};

/*
 * A second agent that takes part in a fill. It serves the source of a copy from another node,
 * or waits for an upload until a worker pod takes over.
 */
struct dc_obs_second_agent {
    const char *node; /* As recorded on the temporary PVC, or "" if there is no second agent. */
    /* Whether the node has a ready agent, has been removed, or is down. */
    bool agent, gone, down;
    /* The agent has confirmed that its job for the current generation has ended. */
    bool has_ended;
    unsigned contact_failures; /* The number of consecutive failures to stop the agent's job. */
    uint64_t at_ms;            /* The time of the last failure. */
    const char *message;       /* The error message of the last failure. */
};
