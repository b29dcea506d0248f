// SPDX-License-Identifier: Apache-2.0
/*
 * plan/observed.h - the plan's input: everything that the controller knows about one PVC, as
 * plain data.
 *
 * Strings are borrowed. A missing string is "" rather than NULL, unless stated otherwise. An
 * observation may be stale.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/progress.h"
#include "plan/observed_cache.h"
#include "plan/observed_growth.h"
#include "plan/observed_source.h"
#include "plan/observed_volume.h"
#include "plan/observed_worker.h"
#include "plan/route.h"

/* The user's PVC. */
struct dc_obs_claim {
    bool is_reported_pending; /* The phase of its Population is Pending. */
    bool exists;              /* A PVC with this UID exists. */
    bool deleting, finalizer, lost, bind_completed, block, selector;
    bool is_internal; /* Decant created the PVC for a restore, a snapshot or an export. */
    bool read_only;   /* The only access mode is ReadOnlyMany. */
    bool used;        /* The PVC is terminating, and a pod still references it. */
    /* Kubernetes has set the storage-provisioner annotation. */
    bool has_provisioner_annotation;
    bool immediate; /* An annotation requests populating without waiting for a consumer. */
    /* The API server dropped the PVC's source, for example from dataSource. */
    bool source_was_dropped;
    bool cross_namespace; /* The source was dropped because dataSourceRef had a namespace. */
    const char *ns, *name, *uid;
    const char *volume_name;
    const char *source_kind, *source_name, *source_ns;
    const char *class_name; /* NULL if unset. "" disables dynamic provisioning. */
    const char *attributes; /* The volumeAttributesClassName. */
    /* The values of the selected-node and retry annotations. */
    const char *selected_node, *retry;
    /* The PV that the user has agreed to take with its present content, or "". */
    const char *accepted_volume;
    uint64_t request_bytes;
    uint64_t deleting_ms; /* When the PVC was first seen terminating, or 0. */
};

/* What the driver's clone of a Block volume contains beyond the size of its source. */
enum dc_clone_tail {
    DC_CLONE_TAIL_UNKNOWN,
    DC_CLONE_TAIL_ACCEPTABLE, /* Zeros, or the StorageClass is exempt from zeroing. */
    DC_CLONE_TAIL_NOISE,
};

/*
 * The PVC's StorageClass and its CSI driver, which determine how the volume is obtained and who
 * writes it.
 */
struct dc_obs_class {
    bool exists, wait_for_consumer;
    bool expands; /* The value of allowVolumeExpansion. */
    bool csi;     /* The CSI driver is installed. */
    /*
     * The PVC references this StorageClass through Decant's wrapper StorageClass (front class).
     */
    bool uses_front_class;
    bool is_static;  /* The StorageClass has no provisioner, only static PVs. */
    bool per_tenant; /* PVs must be provisioned for a PVC in the user's namespace. */
    bool direct;     /* Agents may call the driver. Otherwise worker pods write. */
    bool listed;     /* An administrator has chosen direct mode, which rules out a fallback. */
    /* `direct` is false only because the agent lacks a sandbox or a feature. */
    bool has_unfit_agent;
    /*
     * The PV must be provisioned under a new PVC name, because with the usual name it could get
     * the same storage as an earlier attempt.
     */
    bool needs_unique_name;
    /* The StorageClass gives each namespace its own directory. */
    bool directory_per_namespace;
    /* Whether the driver accepts ReadOnlyMany. A writable PVC gets DC_READ_ONLY_WORKS. */
    enum { DC_READ_ONLY_UNTESTED, DC_READ_ONLY_WORKS, DC_READ_ONLY_REFUSED } read_only;
    /* The PVC requests ReadWriteMany, which the storage is known not to support. */
    bool lacks_many_writers;
    enum dc_storage storage;
    enum dc_clone_tail clone_tail;
    const char *provisioner;
    const char *secret; /* The parameter that selects a Secret by the PVC's name, or "". */
    const char *shared; /* The parameter that puts several volumes in one place, or "". */
    /*
     * The name of a suitable static PV that an administrator allows Decant to overwrite, or "".
     */
    const char *fillable_volume;
    uint64_t header_bytes; /* The size of the encryption header on a block device. */
};

/* The proxy PVC, while a temporary PVC waits for its volume. See observe/proxy_pvc.h. */
struct dc_obs_proxy {
    enum { DC_PROXY_NOT_NEEDED, DC_PROXY_MISSING, DC_PROXY_NAME_TAKEN, DC_PROXY_PENDING } state;
    const char *ns, *name;
    const char *problem; /* The provisioner's latest error, or "". */
    unsigned failures;
};

/*
 * The state of the temporary PVC. Its annotations can be trusted, because users have no
 * permissions in its namespace.
 */
enum dc_temporary_pvc_phase {
    DC_TEMPORARY_PVC_PENDING,
    DC_TEMPORARY_PVC_BOUND,
    DC_TEMPORARY_PVC_LOST
};
struct dc_obs_temporary_pvc {
    bool exists;
    bool ours; /* The temporary PVC exists, and has our labels for this user's PVC. */
    bool deleting, finalizer;
    bool used; /* The temporary PVC is terminating, and a pod still references it. */
    uint64_t deleted_for_ms;
    struct dc_route route;
    bool replays_journal; /* The worker mounts the source writable, to replay its journal. */
    bool expands;       /* The volume is restored at the snapshot's size, and then expanded. */
    bool reuses_volume; /* An earlier attempt for this PVC has written its static volume. */
    /* The temporary PVC stays unbound until we set its volumeName to the new PV. */
    bool awaits_volume_name;
    bool deferred; /* No PV is provisioned until an upload starts. */
    enum dc_temporary_pvc_phase phase;
    const char *uid, *volume_name, *selected_node;
    const char *node; /* The node on which the fill runs or will run. */
    uint64_t request_bytes;
    int64_t generation;      /* The fencing number of the latest try on this temporary PVC. */
    bool upload_in_progress; /* This generation was started because a client is uploading. */
    int64_t attempt;         /* 1 for the first temporary PVC of a user's PVC. */
    const char *source_uid;  /* The source's UID when the temporary PVC was created. */
    int64_t source_generation;
    enum dc_strategy strategy; /* Set only for a Clone. */
    /* The reason for the strategy, and the UID of the cloned object ("" if unknown). */
    const char *why, *origin;
    const char *copied; /* For a copy: the PV that is read. */
    const char *retry;  /* The user's retry annotation when the temporary PVC was created. */
    /* The completion marker (DC_ANNOTATION_POPULATED), or "" until the volume is populated. */
    const char *populated;
    const char *problem;                        /* The provisioner's latest error message. */
    const char *failed_reason, *failed_message; /* Set if the fill has failed permanently. */
    /* `failed_message` without its advice, or NULL if no structured error was recorded. */
    const char *failed_error;
    struct dc_cause failed_cause;
    /* An older controller ran out of retries, so the error may have been temporary. */
    bool failure_is_temporary;
    bool snapshot_gone; /* The snapshot or PVC in dataSource is gone or terminating. */
};

/* The agents and their nodes. A node name is "" if no node qualifies. */
struct dc_obs_agents {
    const char *name; /* Describes the workload that runs the agents, for messages. */
    /*
     * The agents that began the fill have been uninstalled. The fill's node then counts as
     * gone.
     */
    bool retired;
    const char *any_node; /* Any node with a ready agent. */
    const char *new_node; /* The node that Decant would choose for a new volume. */
    bool new_unusable;    /* Ordinary pods cannot be scheduled on `new_node`. */
    bool new_elsewhere;   /* The Clone's source cannot be reached from `new_node`. */
    /* How long to wait for the agent on `new_node`, or for the scheduler. */
    uint64_t new_wait_ms;
    bool new_scheduled; /* A pod uses the PVC, so the scheduler may still select a node. */
    /* The PV was provisioned where the agent that receives the upload cannot attach it. */
    bool unreachable_from_upload_node;
    /* A suitable node that can reach both the PV and the source of a copy. */
    const char *suitable_node;
    /* A node that would be used if it had not reached its attach limit. */
    const char *full_node;
    bool zone_is_empty; /* The volume is intact, but no node that can reach it is up. */
    /* Whether an agent is ready on the PVC's selected node, and on the fill's node. */
    bool on_selected, on_fill_node;
    /*
     * A node is gone if it has no Node object or is tainted out-of-service, although its
     * processes may still be running. `stranded` means that all nodes that can reach the PV are
     * gone.
     */
    bool fill_node_gone, selected_node_gone, stranded;
    bool replaced; /* The agent's pod on the fill's node is newer than the temporary PVC. */
    bool fill_node_down; /* The fill's node is unreachable or not ready. */
    /* A node that can reach the PV, if none can reach both the PV and the source. */
    const char *volume_only_node;
    const char *source_node; /* A node that can reach the source of a copy. */
};

/* The last reported state of the fill with the temporary PVC's current generation. */
enum dc_obs_fill_state {
    DC_FILL_UNKNOWN, /* The agent has not been asked yet, or contact was lost. */
    DC_FILL_RUNNING,
    DC_FILL_SUCCEEDED,
    DC_FILL_FAILED,
    DC_FILL_CANCELLED, /* The agent has confirmed that it released the volume. */
};
/* Whether a fill that receives an upload needs its volume. */
enum dc_volume_use {
    DC_USE_WRITES,  /* The fill is using the volume. This also applies to all other sources. */
    DC_USE_IDLE,    /* The fill has ended because no client is uploading. */
    DC_USE_NOT_YET, /* The fill is waiting for a client, without a volume. */
    DC_USE_WANTS,   /* A client is uploading, and the fill needs a volume. */
};
struct dc_obs_fill {
    enum dc_obs_fill_state state;
    uint64_t total_bytes, durable_bytes, unverified_files;
    uint64_t listed_files; /* By a running scan of the source or its copy. */
    const char *digest;    /* Set after success. */
    /* The error after a failure. After success, `message` lists skipped content. */
    const char *reason, *message;
    /* The CSI driver that denied the agent access to a volume, or "". */
    const char *refused_by;
    struct dc_cause cause; /* Details of the failure. */
    /* `awaits_upload` means that the fill has received no upload data yet. */
    bool retryable, awaits_upload;
    const char *rejected; /* Why the last upload was rejected, or NULL. */
    /*
     * A failed fill with a value other than DC_USE_WRITES has ended only in order to release or
     * obtain its volume.
     */
    enum dc_volume_use use;
    const char *download_waits;  /* Explains why a running fill is paused, or NULL. */
    enum dc_fill_wait waits_for; /* The resource that a stalled fill is waiting for. */
    bool changed; /* The fill failed because the source has changed since the probe. */
    /* The fill failed because the agent restarted. The same generation may resume. */
    bool restarted;
    unsigned contact_failures; /* The number of consecutive failures to reach the agent. */
    uint64_t at_ms;            /* When the fill failed, or contact was last lost. */
};

/* The agent or worker pod that was last asked to write the volume. See plan_replace.c. */
struct dc_obs_writer {
    const char *node; /* As recorded on the temporary PVC, or "". */
    bool unrecorded;  /* A worker pod runs on another node than the recorded one. */
    bool exited;      /* kubelet reports that the worker pod has ended. */
    bool lost; /* The writer has left the cluster without confirming that it has stopped. */
    /* Detaching the volume stops the lost writer before the next one starts. */
    bool can_be_fenced;
    /* Seconds since the pod was scheduled, or the attachment was requested. */
    int64_t starting_s;
    /* How many of the PVC's temporary PVCs were discarded because they kept failing. */
    unsigned replacements;
    bool given_up; /* The temporary PVC is annotated as abandoned, and must be discarded. */

    /* The remaining fields are set only while the fill is failing. */
    unsigned repeats;    /* Tries in a row that have failed in the same way without progress. */
    bool volume_missing; /* The CSI driver does not know the volume. */
    bool nothing_stored; /* No try has flushed any data to the volume. */
    bool unreachable;    /* The agent also fails the controller's regular checks. */
    bool has_other_node; /* A new attempt could run on a node that has not failed. */
};

struct dc_observed {
    uint64_t now_ms; /* Monotonic time. */
    uint8_t jitter;  /* A random value that spreads retries over time. */
    /*
     * The number of discarded temporary PVCs, and of consecutive earlier tries without
     * progress.
     */
    unsigned restarts, fruitless_tries;
    unsigned rejections; /* How often provisioning has failed on a node that we chose. */
    /* The times of the last restart and the last rejection. */
    uint64_t discarded_ms, rejected_ms;
    /* The provisioner's error at the last rejection, or NULL if it has reported none. */
    const char *provisioning_error;
    uint64_t read_only_ms;      /* When the PV was first seen with ReadOnlyMany, or 0. */
    bool has_node_restrictions; /* The CDI object restricts the nodes on which fills run. */
    bool releasing; /* Decant is being uninstalled, so unfinished PVCs are released. */
    /* The comma-separated values of --direct-driver, for messages. */
    const char *direct_drivers;
    struct dc_obs_claim claim;
    struct dc_obs_class class;
    struct dc_obs_source source;
    struct dc_obs_cache cache;
    struct dc_obs_origin origin;
    struct dc_obs_shared_snapshot shared_snapshot;
    struct dc_obs_copy_source copy_source;
    struct dc_obs_read_lock read_lock;
    struct dc_obs_view view;
    struct dc_obs_driver_wait driver_wait;
    struct dc_obs_secrets secrets;
    struct dc_obs_probe probe;
    struct dc_obs_probe_pod probe_pod;
    struct dc_obs_temporary_pvc temporary_pvc;
    struct dc_obs_proxy proxy;
    struct dc_obs_volume volume;
    struct dc_obs_returned returned;
    struct dc_obs_attachment attachment;
    struct dc_obs_worker worker;
    struct dc_obs_reader reader;
    struct dc_obs_agents agents;
    struct dc_obs_fill fill;
    struct dc_obs_writer writer;
    struct dc_obs_second_agent second_agent;
    struct dc_obs_growth growth;

    /* The remaining facts are expensive, and are observed only if the next step needs them. */
    struct dc_obs_sharing sharing;
    struct dc_obs_shortage shortage;
    /* Why the namespace's quota does not allow a volume, or NULL. */
    const char *quota_problem;
};
