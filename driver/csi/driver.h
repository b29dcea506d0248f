// SPDX-License-Identifier: Apache-2.0
/* csi/driver.h - settings, state and services of the reference CSI driver. */
#pragma once
#include "base/program/opts.h"
#include "base/text/text.h"
#include "csi/copy/copy_jobs.h"
#include "csi/request.h"
#include "csi/store/store.h"
#include "csi/store/volume_lock.h"
#include "proto/csi.pb-c.h"
#include "rpc/rpc.h"

#define DC_TOPOLOGY_KEY_SIZE (sizeof "topology." + DC_CSI_NAME_MAX + sizeof "/node")

/* A node that this process serves. With zones there can be several, each on its own socket. */
struct dc_csi_served_node {
    struct dc_csi_driver *driver;
    char id[DC_ZONE_SIZE];
    char zone[DC_ZONE_SIZE]; /* Empty if the driver has no zones. */
    const char *socket;
};

/* The driver's state. All services share one instance. */
struct dc_csi_driver {
    const char *name; /* CSI driver name. */
    const char *node_id;
    char topology_key[DC_TOPOLOGY_KEY_SIZE]; /* "topology.NAME/node" or "topology.NAME/zone". */
    const char *socket;                      /* Socket path, as reported to kubelet. */
    struct dc_csi_store *store;
    struct dc_volume_locks locks;
    struct dc_copy_jobs copies;
    /* The first entry is the node called `node_id`. */
    struct dc_csi_served_node nodes[1 + DC_OPT_LIST_MAX];
    size_t n_nodes;
    /* Makes checking the attachment limit and adding an attachment atomic. */
    pthread_mutex_t attach_slots;
    _Atomic bool has_background_restores;

    bool no_topology;               /* Advertise topology support, but report no topology. */
    bool attach_required;           /* Advertise PUBLISH_UNPUBLISH_VOLUME. */
    bool no_stage;                  /* Do not advertise STAGE_UNSTAGE_VOLUME. */
    bool no_recovery;               /* Mount read-only targets with norecovery. */
    bool no_block;                  /* Reject Block volumes. */
    const char *default_fs;         /* "ext4" or "xfs". Used if a request has no fs_type. */
    uint64_t max_volumes;           /* Attachment limit per node, or 0 for none. */
    struct dc_opt_list other_nodes; /* Additional nodes to which volumes may be attached. */
    /* Directory for internal staging paths, see dc_publish_unstaged(). Owned. */
    char *staging_dir;
};

/* Validates the names and initialises the driver. The strings are borrowed. */
int dc_csi_driver_init(struct dc_csi_driver *d, const char *name, const char *node_id,
                       struct dc_err *err);
void dc_csi_driver_done(struct dc_csi_driver *d);

/*
 * Ties volumes to zones instead of nodes. `peers` lists additional nodes as "NAME,ZONE,SOCKET".
 */
int dc_csi_set_zones(struct dc_csi_driver *d, const char *zone, const struct dc_opt_list *peers,
                     struct dc_err *err);
/* NULL if this process does not serve the node. */
const struct dc_csi_served_node *dc_csi_find_node(const struct dc_csi_driver *d,
                                                  const char *id);

/*
 * Sets the directory for internal staging paths, and creates it if needed. The store must be
 * open.
 */
int dc_csi_driver_init_staging_dir(struct dc_csi_driver *d, struct dc_err *err);

/* Like dc_cap_parse() for the volume_capability field, but also enforces --no-block. */
int dc_csi_parse_capability(const struct dc_csi_driver *d, const Csi__V1__VolumeCapability *cap,
                            struct dc_cap *ret, struct dc_err *err);
/* Like dc_caps_check(), but also applies --no-block and --default-fs. */
int dc_csi_check_capabilities(const struct dc_csi_driver *d, size_t n,
                              Csi__V1__VolumeCapability *const *caps, bool *ret_wants_xfs,
                              struct dc_err *err);

/* Builds the topology of `zone`, or of the driver's node if `zone` is empty. */
Csi__V1__Topology *dc_csi_topology(const struct dc_csi_driver *d, const char *zone);
/* Returns the first of the driver's nodes that matches all segments, or NULL. */
const struct dc_csi_served_node *dc_csi_match_node(const struct dc_csi_driver *d,
                                                   const Csi__V1__Topology *t);

/*
 * Method tables. The service pointer is a struct dc_csi_served_node for the node service, and
 * the driver for the others.
 */
extern const struct dc_rpc_method dc_csi_identity_methods[];
extern const struct dc_rpc_method dc_csi_controller_methods[];
extern const struct dc_rpc_method dc_csi_group_methods[];
extern const struct dc_rpc_method dc_csi_snapshot_metadata_methods[];
extern const struct dc_rpc_method dc_csi_node_methods[];

/*
 * Checks that `publish_context`, with `n` entries, matches the volume's current attachment to
 * this node. Sets `*ret_readonly` if that is read-only.
 */
int dc_csi_check_attached(const struct dc_csi_served_node *node, const char *id, size_t n,
                          const void *publish_context, bool *ret_readonly, struct dc_err *err);

struct dc_condition;
/* Builds a VolumeCondition message. */
Csi__V1__VolumeCondition *dc_csi_condition_message(const struct dc_condition *condition);

/* Returns kubelet's plugin registration service, which is served on a separate socket. */
struct dc_rpc_service dc_csi_registration_service(struct dc_csi_driver *d);
