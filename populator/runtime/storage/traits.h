// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/traits.h - how the storage of a StorageClass behaves.
 *
 * Each of these overrides the previous one: the table in drivers.h, the CSIDriver's
 * annotations, the StorageClass's parameters, and its annotations. `csi_drivers` is an array of
 * CSIDriver objects. It and the StorageClass may be NULL.
 */
#pragma once
#include "runtime/storage/drivers.h"
#include "runtime/storage/storage_class.h"

/* The annotations of StorageClasses and CSIDrivers that declare traits. */
#define DC_ANNOTATION_PER_TENANT               DC_PREFIX "provision-in-namespace"
#define DC_ANNOTATION_FILL_MODE                DC_PREFIX "fill-mode"
#define DC_ANNOTATION_ZEROED                   DC_PREFIX "reads-as-zeros"
#define DC_ANNOTATION_ZERO_BEYOND_IMAGE        DC_PREFIX "zero-beyond-image"
#define DC_ANNOTATION_EXACT_RESTORES           DC_PREFIX "exact-restores"
#define DC_ANNOTATION_BACKGROUND_RESTORES      DC_PREFIX "background-restores"
#define DC_ANNOTATION_OUTLIVES_NODES           DC_PREFIX "outlives-nodes"
#define DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES    DC_PREFIX "snapshots-cross-zones"
#define DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME DC_PREFIX "snapshots-outlive-volume"
#define DC_ANNOTATION_DETACH_STOPS_WRITES      DC_PREFIX "detach-stops-writes"
#define DC_ANNOTATION_MAX_SNAPSHOTS            DC_PREFIX "max-snapshots"
#define DC_ANNOTATION_ACCESS_MODES             DC_PREFIX "access-modes"
#define DC_ANNOTATION_SNAPSHOTS_RESTORABLE     DC_PREFIX "snapshots-restorable"
#define DC_ANNOTATION_SNAPSHOTS_ATOMIC         DC_PREFIX "snapshots-atomic"
#define DC_ANNOTATION_READ_ONLY_VIEWS          DC_PREFIX "read-only-views"
#define DC_ANNOTATION_EXACT_CLONES             DC_PREFIX "exact-clones"
#define DC_ANNOTATION_SLOW_RESTORES            DC_PREFIX "slow-restores"
#define DC_ANNOTATION_SAFE_DUPLICATES          DC_PREFIX "safe-duplicate-pvs"
#define DC_ANNOTATION_SAFE_DIRECT_MODE         DC_PREFIX "safe-direct-mode"
#define DC_ANNOTATION_CHANGED_BLOCK_TRACKING   DC_PREFIX "changed-block-tracking"

/*
 * A format string for the command that disables zeroing beyond the image. Its argument is the
 * StorageClass's name.
 */
#define DC_EXEMPT_TAIL_COMMAND \
    "kubectl annotate --overwrite storageclass %s " DC_ANNOTATION_ZERO_BEYOND_IMAGE "=false"

/*
 * Returns the traits of a StorageClass. Whether restores are exact, snapshots are atomic, and
 * snapshots can be mounted in place is reported for Filesystem volumes.
 */
struct dc_storage_traits dc_class_traits(const json_t *class, const json_t *csi_drivers);

/*
 * Returns the traits of a PV. Its own driver and attributes take precedence, because its
 * StorageClass can be replaced.
 */
struct dc_storage_traits dc_volume_traits(const json_t *volume, const json_t *class,
                                          const json_t *csi_drivers);

/*
 * Returns the traits of a volume whose PV is gone. A class of another driver is ignored, except
 * that it can choose worker mode.
 */
struct dc_storage_traits dc_former_volume_traits(const char *driver, bool block,
                                                 const json_t *class,
                                                 const json_t *csi_drivers);

/*
 * Like dc_class_traits() and dc_volume_traits(), with the cached CSIDrivers. The controller
 * must watch that kind.
 */
struct dc_storage_traits dc_lookup_class_traits(struct dc_view *view, const json_t *class);
struct dc_storage_traits dc_lookup_volume_traits(struct dc_view *view, const json_t *volume,
                                                 const json_t *class);

/*
 * Returns the driver or provisioner that manages a PV's storage, whatever its StorageClass is.
 * That is "" for a static path or NFS export, and NULL for a type that Decant cannot duplicate.
 */
const char *dc_find_volume_manager(const json_t *volume);
/* Returns the CSIDriver of a StorageClass, or NULL. */
const json_t *dc_find_csi_driver(const json_t *class, const json_t *csi_drivers);
/* Whether the StorageClass specifies a file system for disks, such as ext4. */
bool dc_class_formats_disks(const json_t *class);

/* Return the annotation's value for a trait, or "unknown". */
const char *dc_trait_name(enum dc_trait trait);
const char *dc_exactness_name(enum dc_exactness exactness);

/*
 * Reads the max-snapshots annotation of a StorageClass or CSIDriver, where 0 means no limit.
 * Returns false, and leaves *ret unchanged, if it is missing or invalid.
 */
bool dc_get_declared_snapshot_limit(const json_t *object, unsigned *ret);

/* Parses a list such as "ReadWriteOnce, ROX". Returns 0 if it is NULL or invalid. */
unsigned dc_parse_access_modes(const char *list);
