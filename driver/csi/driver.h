// SPDX-License-Identifier: Apache-2.0
/* csi/driver.h - the reference driver: its settings, its volumes, its services. */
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
struct dc_csi_node {
    struct dc_csi_driver *driver;
    char id[DC_ZONE_SIZE];
    char zone[DC_ZONE_SIZE]; /* "" if the driver has no zones */
    const char *socket;
};

/* Lives in main(); the services get a pointer to it. */
struct dc_csi_driver {
    const char *name; /* CSI driver name */
    const char *node_id;
    char topology_key[DC_TOPOLOGY_KEY_SIZE]; /* "topology.NAME/node", or zone */
    const char *socket;                      /* path, as kubelet is told it   */
    struct dc_store *store;
    struct dc_volume_locks locks;
    struct dc_copy_jobs copies;
    struct dc_csi_node nodes[1 + DC_OPT_LIST_MAX]; /* The first one is node_id. */
    size_t n_nodes;
    pthread_mutex_t attach_slots; /* Held from counting a node's volumes to adding one. */
    _Atomic bool has_background_restores;

    bool no_topology;               /* it is announced, and no node or volume has any */
    bool attach_required;           /* PUBLISH_UNPUBLISH_VOLUME is claimed           */
    bool no_stage;                  /* STAGE_UNSTAGE_VOLUME is not                   */
    bool no_recovery;               /* read-only targets skip the journal */
    bool no_block;                  /* volumes can only be mounted                   */
    const char *default_fs;         /* "ext4" or "xfs", where a caller does not say  */
    uint64_t max_volumes;           /* attached to one node; 0: any number           */
    struct dc_opt_list other_nodes; /* that volumes may be attached to, besides ours */
    char *private;                  /* directory of dc_publish_unstaged(); malloc    */
};

/* Check the names and set the topology key. Strings are borrowed. */
int dc_csi_driver_init(struct dc_csi_driver *d, const char *name, const char *node_id,
                       struct dc_err *err);
void dc_csi_driver_done(struct dc_csi_driver *d);

/* Tie volumes to zones instead of nodes. peers: further nodes, each "NAME,ZONE,SOCKET". */
int dc_csi_set_zones(struct dc_csi_driver *d, const char *zone, const struct dc_opt_list *peers,
                     struct dc_err *err);
/* NULL if this process does not serve the node. */
const struct dc_csi_node *dc_csi_find_node(const struct dc_csi_driver *d, const char *id);

/* The directory for what the driver stages itself; made if it does. The store is open. */
int dc_csi_driver_private(struct dc_csi_driver *d, struct dc_err *err);

/* dc_cap_parse() of a field volume_capability, for what this driver can do. */
int dc_csi_cap(const struct dc_csi_driver *d, const Csi__V1__VolumeCapability *cap,
               struct dc_cap *ret, struct dc_err *err);
/* dc_caps_check() of a field volume_capabilities, likewise. */
int dc_csi_caps(const struct dc_csi_driver *d, size_t n, Csi__V1__VolumeCapability *const *caps,
                bool *ret_wants_xfs, struct dc_err *err);

/* The topology of a zone, or of the driver's node if that is "". NULL: out of memory. */
Csi__V1__Topology *dc_csi_topology(const struct dc_csi_driver *d, const char *zone);
/* The first of the driver's nodes that matches all segments, or NULL. */
const struct dc_csi_node *dc_csi_match_node(const struct dc_csi_driver *d,
                                            const Csi__V1__Topology *t);

/* Method tables; their service pointer is the driver, or a node for the last one. */
extern const struct dc_rpc_method dc_csi_identity_methods[];
extern const struct dc_rpc_method dc_csi_controller_methods[];
extern const struct dc_rpc_method dc_csi_group_methods[];
extern const struct dc_rpc_method dc_csi_node_methods[];

/*
 * 0 when the volume is attached here by the call whose publish_context (n entries) this is.
 * *ret_readonly: for reading only.
 */
int dc_csi_check_attached(const struct dc_csi_node *node, const char *id, size_t n,
                          const void *publish_context, bool *ret_readonly, struct dc_err *err);

struct dc_condition;
/* A new VolumeCondition. */
int dc_csi_condition_message(const struct dc_condition *condition,
                             Csi__V1__VolumeCondition **ret, struct dc_err *err);

/* What kubelet asks on a socket of its own: service/identity.c. */
struct dc_rpc_service dc_csi_registration_service(struct dc_csi_driver *d);
