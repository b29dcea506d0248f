// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/traits.h - how the storage of a StorageClass behaves: as an administrator has
 * declared it in annotations, or else as drivers.h knows it. The class may be NULL.
 */
#pragma once
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"

/* storage_class.h has the annotations for zeros and restores. */
#define DC_ANNOTATION_OUTLIVES_NODES           DC_PREFIX "outlives-nodes"
#define DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES    DC_PREFIX "snapshots-cross-zones"
#define DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME DC_PREFIX "snapshots-outlive-volume"
#define DC_ANNOTATION_DETACH_STOPS_WRITES      DC_PREFIX "detach-stops-writes"
#define DC_ANNOTATION_MAX_SNAPSHOTS            DC_PREFIX "max-snapshots"
#define DC_ANNOTATION_ACCESS_MODES             DC_PREFIX "access-modes"

struct dc_storage_traits dc_class_traits(const json_t *class);

/*
 * Returns the traits of a PV. Its own driver and attributes take precedence, because its
 * StorageClass can be replaced.
 */
struct dc_storage_traits dc_volume_traits(const json_t *volume, const json_t *class);

/*
 * Returns false, and leaves *ret alone, if max-snapshots is missing or invalid. 0 means no
 * limit.
 */
bool dc_get_declared_snapshot_limit(const json_t *class, unsigned *ret);

/* Parses a list such as "ReadWriteOnce, ROX". Returns 0 if it is NULL or invalid. */
unsigned dc_parse_access_modes(const char *list);
