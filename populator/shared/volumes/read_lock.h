// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/read_lock.h - lets an agent read a user's own PV that has to be attached.
 *
 * Detaching a volume takes it away from every pod on that node, so no pod may use it while it
 * is attached for us. The reader labels the PV, which makes an admission policy deny new pods.
 * claims/upkeep/read_locks.c does the rest:
 *
 *     the reader locks the PV -> no pod or attachment is left -> our attachment is created
 *     the reader releases it  -> our attachment is gone       -> the label is removed
 *
 * A PV has one reader at a time, which is the UID of a PVC or the ID of an exported volume.
 */
#pragma once
#include "plan/observed_volume.h"
#include "runtime/frame/reconciler.h"
#include "runtime/read_lock_names.h"

struct dc_read_lock_request {
    const json_t *volume; /* NULL if no agent is to read a volume. */
    const char *reader, *node;
    int64_t generation;
};

struct dc_obs_read_lock dc_read_lock_observe(struct dc_view *view,
                                             const struct dc_read_lock_request *request);

/* `owner` is the PVC or VolumeExport that a user can delete to end the reading. */
void dc_read_lock_acquire(const struct dc_read_lock_request *request, enum dc_kube_kind kind,
                          const json_t *owner, struct dc_outcome *out);
/* Call this only after the agent has unmounted the volume, or its node is gone. */
void dc_read_lock_release(struct dc_view *view, const char *reader, struct dc_outcome *out);

/* Returns our VolumeAttachment of the PV with this UID, or NULL. */
const json_t *dc_read_lock_find_attachment(struct dc_view *view, const char *volume_uid);
