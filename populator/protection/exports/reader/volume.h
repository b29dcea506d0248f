// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/volume.h - the per-volume state and steps that downloads and pushes share.
 *
 * A WorkloadSnapshot's volumes are read once, and then kept in the export's status in the same
 * order. Each volume has its own plan. A reconcile carries out one volume's action, in
 * round-robin order.
 */
#pragma once
#include "base/crypto/digest.h"
#include "base/volume/volume_content.h"
#include "exports/bucket_layout.h"
#include "exports/reader/job_watch.h"
#include "exports/reader/plan.h"
#include "runtime/storage/storage_class.h"
#include "shared/agent_client/agent_bundles.h"
#include "shared/agent_client/remote_source.h"

/* How a volume is read. All routes after the agent's have a worker pod. */
enum dc_ex_route {
    DC_EX_NO_ROUTE,
    DC_EX_BY_AGENT,
    DC_EX_BY_DUPLICATE, /* The worker mounts a second PV for the same storage. */
    DC_EX_BY_SNAPSHOT,  /* The worker mounts a restored snapshot. */
    DC_EX_BY_READER,    /* The worker connects to a reader pod. */
};

/* --- State kept between reconciles --- */

struct dc_ex_reader_memory {
    bool needs_root;
    unsigned failed_connections;   /* In a row. */
    char problem[DC_EX_TEXT_SIZE]; /* Why reader pods do not work, or "". */

    /* The generation that the remaining fields describe. */
    int64_t generation;
    char pod_uid[DC_UID_SIZE];
    bool is_root;
    struct dc_copy_certificate *certificate; /* Owned. NULL until it is issued. */
};

enum dc_ex_culprit {
    DC_EX_NO_CULPRIT,
    DC_EX_BAD_VOLUME,
    DC_EX_BAD_DESTINATION,
    DC_EX_CULPRITS
};

/* A failure that outlasts the single attempts to store a volume; see failing_volumes.h. */
struct dc_ex_trouble {
    enum dc_ex_culprit culprit;      /* Of the last failure. */
    int64_t last_s;                  /* When that failure was last seen. */
    bool is_in_outage;               /* The destination was failing in the last reconcile. */
    int64_t since_s[DC_EX_CULPRITS]; /* Since when each has been failing, or 0. */
    bool is_overdue;
    bool is_paused; /* The overdue volume has to do without a temporary PVC. */
    char reason[64], text[DC_EX_TEXT_SIZE];
    /* How far the current attempt, and the best one, have read the volume. */
    uint64_t read_bytes;
    uint64_t furthest; /* The most listed files plus read bytes of any attempt. */
};

/* One volume's state that is not stored in the API server. */
struct dc_ex_memory {
    enum dc_ex_served served; /* The agent's state for `generation`. */
    int64_t generation, asked_s;
    struct dc_ex_job_watch watch;
    bool outdated;
    enum dc_ex_route route; /* The route of the last attempt. */
    struct dc_ex_reader_memory reader;

    char period[24];     /* The last result of dc_get_unwritten_period(). */
    bool may_be_written; /* A pod has used the PVC since the last reconcile. */
    bool has_had_user;   /* A pod has been seen to use the PVC, in any generation. */
    int64_t used;        /* The last generation during which a pod may have used the PVC. */
    /* The worker's pod, clone or snapshot may predate a write. */
    bool doubts_worker;
    enum dc_ex_confirmation confirmation;
    /* When the agent reported that it has read the whole volume (monotonic), or 0. */
    uint64_t read_ms;
    uint64_t unconfirmed_read; /* As reported at `read_ms`. */

    /* The pod of an agent that lacks a sandbox or a feature for the job, or "". */
    char unfit_agent_uid[DC_UID_SIZE];
    bool refused; /* The CSI driver refused the node agent. */
    bool
        snapshot_failed; /* The CSI driver did not take or restore the snapshot for a worker. */
    /* The CSI driver did not clone the Block volume behind a duplicate PV. */
    bool device_clone_failed;
    int64_t silent_s;  /* Since when calls to the agent have been failing, or 0. */
    char silence[256]; /* The last error, once calls have been failing for a while. */
    char failed_node[DC_LABEL_SIZE]; /* The next attempt avoids this node. */
    char node[DC_LABEL_SIZE];        /* The node of the last attempt. */
    bool has_stored; /* An attempt has sent data, which only the same node can resume. */
    /* Since when the agent has been attaching the volume, without listing more files, or 0. */
    int64_t attaching_s;
    uint64_t listed_files; /* By the current attempt. */
    bool is_listing;

    uint64_t size;                    /* Valid once the volume is readable. */
    bool tree;                        /* The volume contains files rather than a disk image. */
    char digest[DC_DIGEST_TEXT];      /* "" until it is computed. */
    struct dc_volume_content content; /* Valid once the volume is readable or uploaded. */

    struct dc_ex_transfer {
        uint64_t read_bytes, stored_bytes, resumed_bytes, verified_bytes;
        uint64_t needed_bytes, needed_inodes; /* For restoring the files, or 0. */
        bool verifies;
        enum {
            DC_EX_WAITS_FOR_NOTHING,
            DC_EX_WAITS_FOR_DESTINATION,
            DC_EX_WAITS_FOR_PUSHES,
            DC_EX_WAITS_FOR_MEMORY,
        } wait;
        char wait_text[256];
        uint32_t queue_idle_s; /* Since the transfers ahead of this one made progress. */
        char version[256];     /* The version ID of the object or index, or "". */
        int64_t done_s;        /* When the upload finished, or 0. */
    } transfer;

    struct dc_ex_failure failure;
    struct dc_ex_trouble trouble;
    /* The last substitute StorageClass that could not restore the snapshot, or "". */
    char failed_class[DC_CLASS_NAME_SIZE];
};

/*
 * The in-memory state of all volumes. It must be the first member of a download's or push's
 * state.
 */
struct dc_ex_memories {
    struct dc_ex_memory *all; /* Owned. */
    unsigned n;
    /* The volume, generation and reader of the last action. */
    unsigned turn;
    int64_t generation;
    bool by_worker;
};
void dc_ex_memories_done(struct dc_ex_memories *memories);

/* --- State during one reconcile --- */

/* One exported volume. API objects are borrowed from the view. */
struct dc_ex_volume {
    const char *name; /* The user-visible name, or "" until the WorkloadSnapshot is ready. */
    char id[DC_EX_ID_SIZE];
    /*
     * The PVC into which the WorkloadSnapshot has copied the volume, or NULL. It is read
     * directly.
     */
    const char *copy_name, *copy_uid;
    /*
     * For a live backup, the UID of the user's PVC and the SELinux level of its pods, or NULL.
     */
    const char *live_uid, *selinux_level;
    struct dc_ex_memory *memory;
    struct dc_ex_observed observed;
    struct dc_ex_plan plan;
    enum { DC_EX_NO_DELAY, DC_EX_QUEUED, DC_EX_SLOW_ATTACH, DC_EX_BLOCKED } delay;

    const json_t *claim, *volume;
    enum dc_ex_route route;
    /* Why no reader pod can run, if a schedule's exception permits the route; or NULL. */
    const char *kept_route;
    struct dc_reader_report reader;
    bool is_protected;  /* No pod writes to the PVC, even while nobody watches the pods. */
    const char *bundle; /* The agent's bundle (the CSI driver that embeds it), or "". */
    struct dc_agent_pod agent; /* The agent on observed.node or the worker pod, if ready. */
    char agent_name[DC_AGENT_NAME_SIZE]; /* In the node agent's certificate, or "". */
    struct {
        const json_t *pod, *claim, *volume;
        struct dc_worker_report report;
    } worker;
    struct {
        const char *snapshot;       /* The VolumeSnapshot's name. */
        const json_t *size, *claim; /* Its restoreSize, and its original PVC. */
        const json_t *class;        /* A substitute for that PVC's StorageClass, or NULL. */
    } copy;                         /* Set while the temporary PVC is not bound. */
    char unsupported[384], snapshot[300], obstacle[DC_EX_TEXT_SIZE];
};

/* Whether the PVC is a temporary copy that Decant has created, and that no workload uses. */
static inline bool dc_ex_reads_copy(const struct dc_ex_volume *volume)
{
    return volume->snapshot[0] || volume->copy_name;
}

struct dc_ex_export {
    struct dc_view *view;
    const json_t *object;
    const json_t *snapshot; /* The source WorkloadSnapshot if it can be exported, or NULL. */
    struct dc_ex_memories *memories;
    struct dc_ex_volume *volumes; /* Owned. */
    unsigned n;                   /* At least 1. */
};

/* Observes all volumes of an export. */
void dc_ex_observe(struct dc_view *v, const json_t *export, struct dc_ex_memories *memories,
                   struct dc_ex_export *ret);
void dc_ex_export_done(struct dc_ex_export *x);
/*
 * Returns true if some volume's state is unknown, so that the status must not be updated yet.
 */
bool dc_ex_has_unknown_volume(const struct dc_ex_export *x);
/*
 * Returns the next volume that has an action, preferring those whose state is unknown. If there
 * is none, sets a timer and returns NULL.
 */
struct dc_ex_volume *dc_ex_pick_next_volume(struct dc_ex_export *x, struct dc_outcome *out);
/* Carries out the actions that downloads and pushes share, except DC_EX_START. */
void dc_ex_apply_action(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                        struct dc_outcome *out);
/* Handles the response to dc_ex_apply_action(). Returns true if `out` is complete. */
bool dc_ex_handle_step_response(struct dc_view *v, const json_t *export,
                                struct dc_ex_memories *memories, struct dc_outcome *out);

/* Returns the source WorkloadSnapshot, or NULL if there is none that can be exported. */
const json_t *dc_ex_find_workload(struct dc_view *v, const json_t *export);
/*
 * For a temporary PVC that is not bound, finds its snapshot, and the reason why it cannot be
 * created or populated.
 */
void dc_ex_observe_copy(const struct dc_ex_export *x, struct dc_ex_volume *volume);
/* Builds the temporary PVC, after dc_ex_observe_copy() has found no obstacle. */
json_t *dc_ex_build_copy(const struct dc_ex_export *x, const struct dc_ex_volume *volume);
/* Returns when any temporary PVC of a WorkloadSnapshot's export last received data, or 0. */
int64_t dc_ex_get_copy_progress_time(struct dc_view *v, const json_t *export);
void dc_ex_copy_snapshot(const struct dc_ex_export *x, const struct dc_ex_volume *volume,
                         struct dc_outcome *out);

/* Finds the worker's pod, PVC, PV and reader pod, from which the route follows. */
void dc_ex_find_worker_objects(struct dc_view *v, struct dc_ex_volume *volume);
/* Observes the state of those objects, once everything else is known. */
void dc_ex_observe_worker(struct dc_view *v, struct dc_ex_volume *volume);
void dc_ex_create_worker(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                         struct dc_outcome *out);
/* Deletes a worker's pod, PVC or duplicate PV, unless that would harm the user's volume. */
void dc_ex_remove_worker_object(struct dc_view *v, enum dc_kube_kind kind, const json_t *object,
                                struct dc_outcome *out);
/* Carries out DC_EX_REPLACE_POD and DC_EX_REMOVE_WORKER. */
void dc_ex_delete_worker(struct dc_view *v, struct dc_ex_volume *volume,
                         struct dc_outcome *out);

/* Adds what concerns a live backup, once the PVC is observed. */
void dc_ex_observe_live_volume(const struct dc_ex_export *x, struct dc_ex_volume *volume);
/* Whether the manifests must wait until status.definitions shows how the hooks have ended. */
bool dc_ex_awaits_live_verdict(const struct dc_ex_export *x);
/* Returns why that wait cannot end, with the remedy, or NULL. The text is static. */
const char *dc_ex_explain_no_live_verdict(const struct dc_ex_export *x);

/* Observes the reader pod, once the route is known. */
void dc_ex_observe_reader(struct dc_view *v, struct dc_ex_volume *volume);
void dc_ex_request_reader(struct dc_view *v, const struct dc_ex_volume *volume,
                          struct dc_outcome *out);
/*
 * Returns true if the worker has a client certificate for the planned generation. Otherwise
 * begins the step whose response dc_ex_issue_client_certificate() handles.
 */
bool dc_ex_prepare_connection(const struct dc_view *v, struct dc_ex_volume *volume,
                              struct dc_outcome *out);
void dc_ex_issue_client_certificate(const struct dc_view *v, const char *id,
                                    struct dc_ex_memory *m);
/* Records a job's error and returns true, if the reader pod has caused it. */
bool dc_ex_handle_reader_failure(const struct dc_view *v, const struct dc_err *err,
                                 struct dc_ex_memory *m);

/*
 * Sends StartExport. The caller sets the request's action, and this function fills in the rest.
 */
void dc_ex_start(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                 Decant__V1alpha1__StartExportRequest *request, struct dc_outcome *out);
/*
 * Handles the parts of a StartExport response that downloads and pushes share. *ret borrows
 * from the view. Returns false if the call failed.
 */
bool dc_ex_handle_start_response(const struct dc_view *v, struct dc_ex_memories *memories,
                                 bool serves, Decant__V1alpha1__ExportStatus *ret,
                                 struct dc_outcome *out);
void dc_ex_record_content(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status);
void dc_ex_stop(struct dc_view *v, const struct dc_agent_pod *agent, const char *id,
                int64_t generation, bool is_deleted, struct dc_outcome *out);
/*
 * Handles the response to dc_ex_stop(). Returns true if it added a call that releases the
 * agent's record of the job.
 */
bool dc_ex_handle_stop_response(struct dc_view *v, const json_t *export,
                                struct dc_ex_memories *memories, struct dc_outcome *out);

/* Updates the reason and message of volumes that are making no progress. */
void dc_ex_explain_delays(struct dc_ex_export *x);

/*
 * Returns the volume whose state represents the export: the first that is blocked or slow to
 * attach, else pending, else working, else queued, else deferred, else the first.
 */
const struct dc_ex_volume *dc_ex_get_representative_volume(const struct dc_ex_export *x);
/*
 * Builds the status from the plans of all volumes. Takes ownership of `own`, which has the
 * fields specific to a download or push.
 */
void dc_ex_report(const struct dc_ex_export *x, int64_t expires_s, json_t *own,
                  struct dc_outcome *out);
