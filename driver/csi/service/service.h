// SPDX-License-Identifier: Apache-2.0
/* csi/service/service.h - handlers and helpers of the controller service. */
#pragma once
#include "csi/driver.h"
#include "csi/store/store.h"

#define autorelease DC_AUTO(dc_volume_lock_release)

/* volumes.c */
dc_rpc_unary_fn dc_csi_create_volume, dc_csi_delete_volume;
Csi__V1__Volume *dc_csi_volume_message(const struct dc_csi_driver *d,
                                       const struct dc_volume *v);

/* controller.c */
dc_rpc_unary_fn dc_csi_list_volumes, dc_csi_get_volume, dc_csi_get_capacity,
    dc_csi_controller_expand;

/* attachments.c */
dc_rpc_unary_fn dc_csi_controller_publish, dc_csi_controller_unpublish;
/*
 * Fails with DC_PRECONDITION if the volume is attached to any node. Always succeeds without
 * --attach-required.
 */
int dc_csi_check_detached(const struct dc_csi_driver *d, const char *id, struct dc_err *err);
/* Stores the IDs of the nodes that the volume is attached to in a repeated string field. */
int dc_csi_attached_nodes(const struct dc_csi_driver *d, const char *id, size_t *n, char ***ret,
                          struct dc_err *err);

/* cloud_disk_emulation.c */
/*
 * Returns the Unix time in ms at which a delay starting at this moment ends, or 0 if it is not
 * configured.
 */
int64_t dc_csi_delay_end(const struct dc_volume *v, enum dc_delay delay);
int dc_csi_check_access_modes(const struct dc_volume *v, size_t n,
                              Csi__V1__VolumeCapability *const *caps, struct dc_err *err);
int dc_csi_check_attachable(const struct dc_csi_driver *d, const struct dc_volume *v,
                            const char *node, struct dc_err *err);
/*
 * Checks that a new volume's source is ready and in a usable zone, and sets `v->restored_ms`.
 */
int dc_csi_begin_restore(struct dc_csi_driver *d, struct dc_volume *v, struct dc_err *err);
/*
 * Call before deleting a volume or snapshot. Breaks unfinished restores from it and, with
 * snapshotLifetime=volume, deletes its snapshots.
 */
int dc_csi_drop_dependents(const struct dc_csi_driver *d, const char *id, struct dc_err *err);

/* snapshots.c */
dc_rpc_unary_fn dc_csi_create_snapshot, dc_csi_delete_snapshot, dc_csi_get_snapshot,
    dc_csi_list_snapshots;
Csi__V1__Snapshot *dc_csi_snapshot_message(const struct dc_snapshot *s);
Google__Protobuf__Timestamp *dc_csi_time_message(int64_t ns);
/*
 * Rejects all snapshot parameters except the sidecar's. `entries` is a protobuf map with `n`
 * entries.
 */
int dc_csi_snapshot_parameters(size_t n, void *entries, struct dc_err *err);
/* Cancellation callback for dc_copy_jobs_run(). The argument is a struct dc_rpc_call. */
bool dc_csi_is_call_cancelled(const void *call);
/*
 * Loads a volume and checks that it may be snapshotted. Fails with DC_UNSUPPORTED if its
 * StorageClass disables snapshots, DC_EXHAUSTED at its snapshot limit, or DC_BAD_INPUT if it is
 * a read-only view of a snapshot.
 */
int dc_csi_load_for_snapshot(const struct dc_csi_driver *d, const char *id,
                             struct dc_volume *ret, struct dc_err *err);
