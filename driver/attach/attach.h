// SPDX-License-Identifier: Apache-2.0
/*
 * attach/attach.h - stages, publishes, unpublishes and unstages volumes through any CSI v1 node
 * plugin's Unix socket, as kubelet does.
 *
 * See CSI spec v1.12.0, "Node Service RPC". Paths and error classes follow kubelet's CSI
 * plugin.
 *
 * Calls to the driver block for up to two minutes each. The caller must serialise calls per
 * volume, and use a struct dc_csi_node from one thread at a time.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/text.h"
#include "decant/err.h"

/* A volume, as described by its PV and the controller. All pointers are borrowed. */
struct dc_csi_volume {
    const char *driver;    /* CSI driver name. */
    const char *volume_id; /* The PV's spec.csi.volumeHandle. */
    const char *pv_name;
    bool block;          /* volumeMode is Block. */
    bool read_only;      /* Publish the volume read-only. */
    const char *fs_type; /* NULL or "" selects the driver's default. */
    const char *const *mount_flags;
    unsigned n_mount_flags;
    const char *access_mode; /* The PV's access mode, such as "ReadWriteOnce". */
    struct dc_kvs volume_context, publish_context;
    /*
     * Added to the NodePublishVolume context. Empty unless the driver asks for pod information.
     */
    struct dc_kvs pod_info;
    struct dc_kvs stage_secrets, publish_secrets; /* Never logged or stored. */
};

/* The staging and target paths of a volume. */
struct dc_csi_paths {
    char staging[512];
    char target[512]; /* A device node for a Block volume, otherwise a directory. */
};

struct dc_csi_node; /* A connection to a driver's node plugin. */

/* --- Attach state --- */

/*
 * The steps of attaching and detaching. Code relies on their order, and journals on disk store
 * their names.
 */
enum dc_csi_step {
    DC_CSI_OPENED,       /* No call was made, but our directories may exist. */
    DC_CSI_STAGING,      /* NodeStageVolume may have taken effect. */
    DC_CSI_STAGED,       /* Staged and not published. */
    DC_CSI_PUBLISHING,   /* NodePublishVolume may have taken effect. */
    DC_CSI_PUBLISHED,    /* The target exists. */
    DC_CSI_UNPUBLISHING, /* The target may still exist. */
    DC_CSI_UNPUBLISHED,  /* Not published, but possibly staged. */
    DC_CSI_UNSTAGING,    /* NodeUnstageVolume may not have taken effect. */
    DC_CSI_UNSTAGED,     /* At most our directories remain. */
};

/* Returns a static name such as "staging". */
const char *dc_csi_step_name(enum dc_csi_step step);
/* Returns false if the name is unknown. */
bool dc_csi_step_parse(const char *name, enum dc_csi_step *ret);

/*
 * Whether the driver supported staging when the volume was attached. Later changes are ignored.
 */
enum dc_csi_staging { DC_CSI_STAGING_UNKNOWN, DC_CSI_STAGING_NO, DC_CSI_STAGING_YES };

struct dc_csi_progress {
    enum dc_csi_step step;
    enum dc_csi_staging staging;
};

/*
 * Tracks the progress of attaching and detaching. write(), unless NULL, must durably record
 * each step before its CSI call. If write() fails, the call is not made. Steps that leave less
 * to undo are only kept in memory.
 */
struct dc_csi_attach_state {
    struct dc_csi_progress progress;
    int (*write)(void *arg, const struct dc_csi_progress *reach, struct dc_err *err);
    void *arg;
    bool shared; /* Another job also has the volume staged, and will unstage it. */
};

/* Returns true if detaching from this state requires a CSI call. */
bool dc_csi_needs_driver(const struct dc_csi_progress *reach);

/* --- Node plugins --- */

/*
 * Connects to a driver, and checks its name, readiness and node capabilities. The socket path
 * comes from plugins_registry/<driver>-reg.sock under `kubelet_dir`, and defaults to
 * plugins/<driver>/csi.sock. Fails with DC_UNAVAILABLE if the driver does not respond.
 */
int dc_csi_node_open(const char *kubelet_dir, const char *driver, struct dc_csi_node **ret,
                     struct dc_err *err);
void dc_csi_node_free(struct dc_csi_node *node); /* Accepts NULL. */
/*
 * Returns true if the socket is unchanged and still connected, without making a call. Otherwise
 * reopen the driver, whose socket or capabilities may have changed.
 */
bool dc_csi_node_is_unchanged(const struct dc_csi_node *node);

/* Observes each completed node service call, on the thread that made it. */
struct dc_csi_watch {
    const char *fill; /* Fill ID for log messages, or NULL. Borrowed. */
    /* `grpc_status` is 0 on success, and `ns` is the call's duration. */
    void (*called)(void *arg, const char *method, int grpc_status, uint64_t ns);
    void *arg;
};
void dc_csi_node_watch(struct dc_csi_node *node, const struct dc_csi_watch *watch);

#define DC_CSI_NODE_ID_MAX 256 /* In bytes. See NodeGetInfoResponse in the CSI spec. */

struct dc_csi_info {
    /* Empty if the driver does not implement NodeGetInfo. */
    char node_id[DC_CSI_NODE_ID_MAX + 1];
    int64_t volumes_max; /* The node's attachment limit, or 0 for none. */
};

/* Calls NodeGetInfo. Detaching does not depend on it. */
int dc_csi_node_info(struct dc_csi_node *node, struct dc_csi_info *ret, struct dc_err *err);

/*
 * Computes the staging and target paths for a volume and fill. Deterministic, and does no I/O.
 */
int dc_csi_paths(const char *kubelet_dir, const struct dc_csi_volume *volume,
                 const char *fill_id, struct dc_csi_paths *ret, struct dc_err *err);

/*
 * Returns true if the paths could have come from dc_csi_paths(). No other paths are ever
 * removed.
 */
bool dc_csi_paths_ok(const struct dc_csi_paths *paths);

/*
 * Creates the required directories, stages the volume if the driver supports that, and
 * publishes it. For a Block volume, `*ret_fd` holds the device open so that it cannot
 * disappear: close it before detaching. Otherwise it is -1.
 *
 * A failure is rolled back. If that fails too, `err` says so and `attach_state` shows what
 * dc_csi_detach() must still undo.
 */
int dc_csi_attach(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  int *ret_fd, struct dc_err *err);

/*
 * Undoes the steps in `attach_state` in reverse order, and removes our directories. Idempotent.
 * `node` may be NULL if dc_csi_needs_driver() returns false.
 */
int dc_csi_detach(struct dc_csi_node *node, const char *volume_id,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  struct dc_err *err);
