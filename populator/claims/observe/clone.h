// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone.h - observes the source of a Clone, its users, and the PVC that a copy reads
 * from.
 */
#pragma once
#include "observe/observation.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/read_lock.h"

/* Returns DC_STRATEGY_NONE for an unknown name. */
enum dc_strategy dc_parse_strategy(const char *name);
const char *dc_strategy_name(enum dc_strategy strategy);

/* Fills in all parts of the observation that concern a Clone. */
void dc_observe_clone(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);

/*
 * These return the UID of the user's PVC or VolumeSnapshot whose data a copy source or a
 * temporary PVC contains, or "" if that is unknown.
 */
void dc_copy_source_origin(struct dc_view *view, const json_t *copy_source,
                           char ret[DC_UID_SIZE]);
void dc_temporary_pvc_origin(struct dc_view *view, const struct dc_observation *s,
                             char ret[DC_UID_SIZE]);

/*
 * Returns a node that can reach the PV or VolumeSnapshotContent, or "" if it is not tied to
 * known nodes.
 */
const char *dc_find_node_of_volume(struct dc_view *view, const json_t *origin_volume,
                                   bool snapshot);

/*
 * Describes the driver's clone of the block device that a copy reads. `claim` is NULL in the
 * result unless the source is read through a duplicate PV.
 */
struct dc_device_clone_spec dc_device_clone_of_copy(struct dc_view *view,
                                                    const struct dc_observation *s);

/*
 * Returns the node for a scratch volume: `asked` if it is set, else the snapshot's node, else
 * any suitable node if the StorageClass uses WaitForFirstConsumer, else "".
 */
const char *dc_copy_source_node(struct dc_view *view, const struct dc_observed *o,
                                const char *asked);

/* Describes the lock that the current attempt needs if its source has to be attached. */
struct dc_read_lock_request dc_describe_source_lock(const struct dc_observation *s);
