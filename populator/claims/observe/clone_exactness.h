// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone_exactness.h - observes which ways of cloning a source preserve its files.
 */
#pragma once
#include "observe/observation.h"
#include "runtime/storage/snapshot_trust.h"

/*
 * Whether an export created this PVC to read a snapshot. A user who forges such a PVC affects
 * only that PVC's own volume.
 */
bool dc_belongs_to_export(const json_t *claim);

/*
 * Whether the Clone was generated for a DataVolume or for a PVC with CDI's annotations. This is
 * decided by its name, which ends in a UID and is immutable in the PVC's dataSourceRef.
 */
bool dc_is_cdi_clone(const struct dc_observation *s);

/* Whether a cached PV lacks file metadata that the PVC needs. */
bool dc_clone_rejects_volume(const struct dc_observation *s, const json_t *volume);

/* Returns the value of dc_obs_origin.copies_live_files. Call it after observing the PV. */
bool dc_clone_copies_live_files(struct dc_view *view, const struct dc_observation *s);

/*
 * Observes whether the driver can clone the source with all file metadata. Call it after
 * observing the Clone's source and the PVC that a copy reads from.
 */
void dc_observe_clone_exactness(struct dc_view *view, struct dc_observation *s);

/* Describes the file metadata that a clone with this strategy may lose, or returns NULL. */
const char *dc_describe_clone_loss(struct dc_view *view, const struct dc_observation *s,
                                   enum dc_strategy strategy, char ret[DC_LOSS_TEXT_SIZE]);
