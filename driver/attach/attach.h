// SPDX-License-Identifier: Apache-2.0
/*
 * attach/attach.h - what kubelet does with a CSI driver's node plugin, done by us: stage, publish,
 * unpublish, unstage, over the driver's unix socket. Works with any CSI v1 node plugin.
 *
 * Source: CSI spec v1.12.0, "Node Service RPC"; kubelet's CSI plugin for paths and error classes.
 * Every function blocks (up to two minutes a call). One call at a time per volume is the
 * caller's duty; different volumes may go in parallel. A node is one thread's at a time.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/text.h"
#include "decant/err.h"

/* A volume as the PersistentVolume and the controller describe it. Borrowed. */
struct dc_csi_volume {
    const char *driver;    /* CSI driver name                                     */
    const char *volume_id; /* spec.csi.volumeHandle                               */
    const char *pv_name;
    bool block;          /* volumeMode Block                                    */
    bool read_only;      /* published for reading alone                         */
    const char *fs_type; /* NULL or "": the driver's default                    */
    const char *const *mount_flags;
    unsigned n_mount_flags;
    const char *access_mode; /* "ReadWriteOnce", "ReadWriteMany", ...: of the PV */
    struct dc_kvs volume_context, publish_context;
    struct dc_kvs
        pod_info; /* added to NodePublish's context; none: the driver asked for none */
    struct dc_kvs stage_secrets, publish_secrets; /* never logged, never stored */
};

/* Where a published volume is, and all that is needed to take it down again. */
struct dc_csi_paths {
    char staging[512];
    char target[512]; /* block: the device node or a bind mount of it; else: a directory */
};

struct dc_csi_node; /* a driver's node plugin on this node */

/* --- How far a volume is --- */

/* The numbers are in journals on disk: they stay. */
enum dc_csi_step {
    DC_CSI_OPENED,       /* our directories may be there, no call was made */
    DC_CSI_STAGING,      /* NodeStageVolume may have happened              */
    DC_CSI_STAGED,       /* and nothing above it has                       */
    DC_CSI_PUBLISHING,   /* NodePublishVolume may have happened            */
    DC_CSI_PUBLISHED,    /* the target is there                            */
    DC_CSI_UNPUBLISHING, /* the target may be there                        */
    DC_CSI_UNPUBLISHED,  /* but may be staged                              */
    DC_CSI_UNSTAGING,    /* may be staged                                  */
    DC_CSI_UNSTAGED,     /* our directories may be there, no more          */
};

/* "staging" and so on; static. */
const char *dc_csi_step_name(enum dc_csi_step step);
/* False: there is no such name. */
bool dc_csi_step_parse(const char *name, enum dc_csi_step *ret);

/* Whether the driver stages: as it was when the volume went up, whatever it says since. */
enum dc_csi_staging { DC_CSI_STAGING_UNKNOWN, DC_CSI_STAGING_NO, DC_CSI_STAGING_YES };

struct dc_csi_reach {
    enum dc_csi_step step;
    enum dc_csi_staging staging;
};

/*
 * Where attach and detach write down what they are about to do. write() puts the reach on stable
 * storage before the call that it allows for; when it fails, that call is not made. A step that
 * only takes back what was written is kept in memory. NULL: nothing is written.
 */
struct dc_csi_attach_state {
    struct dc_csi_reach reach;
    int (*write)(void *arg, const struct dc_csi_reach *reach, struct dc_err *err);
    void *arg;
    bool shared; /* another of ours has it staged too: taking it down is left to that one */
};

/* Whether a detach from there needs the driver. Pure. */
bool dc_csi_needs_driver(const struct dc_csi_reach *reach);

/* --- A driver --- */

/*
 * Find the driver's socket below kubelet_dir (plugins_registry/<driver>-reg.sock if it answers,
 * else plugins/<driver>/csi.sock), check GetPluginInfo, Probe and the node's capabilities.
 * DC_UNAVAILABLE, naming the socket and what to look at, when nobody answers.
 */
int dc_csi_node_open(const char *kubelet_dir, const char *driver, struct dc_csi_node **ret,
                     struct dc_err *err);
void dc_csi_node_free(struct dc_csi_node *node); /* NULL is allowed */
/*
 * Whether the driver that was found then answers there still, as far as can be seen without asking it. If
 * not, it may be elsewhere, or be able to do something else: open it again.
 */
bool dc_csi_node_same(const struct dc_csi_node *node);

/* Told of each call of the node service that has ended, on the thread that made it. */
struct dc_csi_watch {
    const char *fill; /* whose volume it is, for the log; borrowed; NULL: nobody's */
    /* grpc_status: 0 is OK */
    void (*called)(void *arg, const char *method, int grpc_status, uint64_t ns);
    void *arg;
};
void dc_csi_node_watch(struct dc_csi_node *node, const struct dc_csi_watch *watch);

#define DC_CSI_NODE_ID_MAX 256 /* bytes; CSI spec, NodeGetInfoResponse */

struct dc_csi_info {
    char node_id[DC_CSI_NODE_ID_MAX + 1]; /* "": the driver has no NodeGetInfo  */
    int64_t volumes_max;                  /* attached to this node; 0: no limit */
};

/* Ask NodeGetInfo. A detach never needs it. */
int dc_csi_node_info(struct dc_csi_node *node, struct dc_csi_info *ret, struct dc_err *err);

/* The paths that volume has on this node for one fill. Pure; the same answer every time. */
int dc_csi_paths(const char *kubelet_dir, const struct dc_csi_volume *volume,
                 const char *fill_id, struct dc_csi_paths *ret, struct dc_err *err);

/* Whether these may have come from dc_csi_paths(): nothing else is ever removed. Pure. */
bool dc_csi_paths_ok(const struct dc_csi_paths *paths);

/*
 * Stage (when the driver has STAGE_UNSTAGE_VOLUME) and publish, making the directories that are
 * the caller's duty by the spec. *ret_fd, for a block volume: an open descriptor of the device, so
 * that it cannot go away; close it before the detach. Else -1. On failure everything that may have
 * happened has been undone, or *err says what was left and the attach state where a detach goes on.
 */
int dc_csi_attach(struct dc_csi_node *node, const struct dc_csi_volume *volume,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  int *ret_fd, struct dc_err *err);

/*
 * Undo what the attach state says may have happened, the last first, and remove our directories. May be
 * repeated. node may be NULL when dc_csi_needs_driver() says so.
 */
int dc_csi_detach(struct dc_csi_node *node, const char *volume_id,
                  const struct dc_csi_paths *paths, struct dc_csi_attach_state *attach_state,
                  struct dc_err *err);
