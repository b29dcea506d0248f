// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/volume_snapshots.h - which snapshots were taken of which PV. */
#pragma once
#include "runtime/frame/view.h"

/*
 * Whether a VolumeSnapshotContent was taken of this PV. Always false for a pre-provisioned
 * content, which does not record its source.
 */
bool dc_is_snapshot_of(const json_t *content, const json_t *volume);

/* The VolumeSnapshotContents of a PV, as an array that the view holds. The PV may be NULL. */
const json_t *dc_list_snapshots_of(struct dc_view *view, const json_t *volume);

/* Whether the PV that a VolumeSnapshotContent was taken of has been deleted. */
bool dc_is_snapshot_source_deleted(struct dc_view *view, const json_t *content);

/*
 * Returns the PV that a VolumeSnapshotContent was taken of, or NULL if it is gone or unknown.
 */
const json_t *dc_find_snapshot_source(struct dc_view *view, const json_t *content);
