// SPDX-License-Identifier: Apache-2.0
/* csi/service/service.h - the calls of the controller service, by what they are about. */
#pragma once
#include "csi/driver.h"
#include "csi/store/store.h"

#define autorelease DC_AUTO(dc_volume_lock_release)

/* volumes.c */
dc_rpc_unary_fn dc_csi_create_volume, dc_csi_delete_volume;
/* NULL: out of memory. */
Csi__V1__Volume *dc_csi_volume_message(const struct dc_csi_driver *d,
                                       const struct dc_volume *v);

/* controller.c */
dc_rpc_unary_fn dc_csi_list_volumes, dc_csi_get_volume, dc_csi_get_capacity,
    dc_csi_controller_expand;

/* attachments.c */
dc_rpc_unary_fn dc_csi_controller_publish, dc_csi_controller_unpublish;
/* 0 when no node has it, as far as this driver knows of nodes. */
int dc_csi_check_detached(const struct dc_csi_driver *d, const char *id, struct dc_err *err);
/* Ids of the nodes that have it, into a repeated string. */
int dc_csi_attached_nodes(const struct dc_csi_driver *d, const char *id, size_t *n, char ***ret,
                          struct dc_err *err);

/* network_disk.c */
/* When a delay that begins at this moment ends, since 1970. 0 if the volume has none. */
int64_t dc_csi_delay_end(const struct dc_volume *v, enum dc_delay delay);
int dc_csi_check_access_modes(const struct dc_volume *v, size_t n,
                              Csi__V1__VolumeCapability *const *caps, struct dc_err *err);
int dc_csi_check_attachable(const struct dc_csi_driver *d, const struct dc_volume *v,
                            const char *node, struct dc_err *err);
/* Check that the source of a new volume is ready and within reach, and set v->restored_ms. */
int dc_csi_begin_restore(struct dc_csi_driver *d, struct dc_volume *v, struct dc_err *err);
/* Before a volume or snapshot is deleted: destroy what cannot exist without it. */
int dc_csi_drop_dependents(const struct dc_csi_driver *d, const char *id, struct dc_err *err);

/* snapshots.c */
dc_rpc_unary_fn dc_csi_create_snapshot, dc_csi_delete_snapshot, dc_csi_get_snapshot,
    dc_csi_list_snapshots;
/* NULL: out of memory. */
Csi__V1__Snapshot *dc_csi_snapshot_message(const struct dc_snapshot *s);
Google__Protobuf__Timestamp *dc_csi_time_message(int64_t ns);
/* There are none but the sidecar's own; n pairs of any map<string, string>. */
int dc_csi_snapshot_parameters(size_t n, void *entries, struct dc_err *err);
/* Whether the caller of a struct dc_rpc_call has gone, for dc_copy_jobs_run(). */
bool dc_csi_call_gone(const void *call);
/* The record of a volume of which a snapshot is to be taken. DC_UNSUPPORTED: its class has none. */
int dc_csi_load_for_snapshot(const struct dc_csi_driver *d, const char *id,
                             struct dc_volume *ret, struct dc_err *err);
