// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/profiles.h - the controller of StorageProfile, CDIConfig and CDI, and pure functions
 * that compute their contents.
 *
 * A profile's spec takes precedence over the driver's known defaults. Code that creates PVCs
 * calls these functions instead of reading the profile's status, so a StorageClass works before
 * its profile exists.
 *
 * Users edit the CDI object, which may have any name. Clients read the CDIConfig named
 * "config", whose spec is a copy of the CDI object's spec.config.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include "runtime/cdi_names.h"

#include "base/text/json.h"
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_profiles_controller; /* Takes no settings. */

/* --- profile.c --- */

/* Annotation on a StorageProfile: the minimum PVC size. */
#define DC_CDI_ANNOTATION_MIN_SIZE "cdi.kubevirt.io/minimumSupportedPvcSize"

/*
 * StorageProfile annotations for the images of DataImportCrons: their VolumeSnapshotClass, and
 * "true" to make them ReadWriteOnce.
 */
#define DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS "cdi.kubevirt.io/snapshotClassForDataImportCron"
#define DC_CDI_ANNOTATION_IMAGE_RWO            "cdi.kubevirt.io/useReadWriteOnceForDataImportCron"

/* In the dc_profile_ functions and dc_clone_strategy(), `class` and `profile` may be NULL. */

/* Return the claimPropertySets in order of preference, as a new reference. */
json_t *dc_profile_get_property_sets(const json_t *class, const json_t *csi_drivers,
                                     const json_t *profile);
/*
 * Return the first of `sets` with this volume mode and access mode, or NULL. A NULL mode
 * matches any. The result is borrowed.
 */
const json_t *dc_profile_choose(const json_t *sets, const char *volume_mode,
                                const json_t *access_mode);
/*
 * Return the preferred clone strategy ("copy", "snapshot" or "csi-clone"), or NULL if there is
 * none. The string is borrowed.
 */
const char *dc_profile_strategy(const json_t *class, const json_t *profile);
/*
 * Like dc_profile_strategy(), but the override in the CDIConfig, which may be NULL, takes
 * precedence.
 */
const char *dc_clone_strategy(const json_t *class, const json_t *profile, const json_t *config);
/* Return the StorageClass's minimum volume size in bytes, or 0 if it has none. */
uint64_t dc_profile_min_bytes(const json_t *class, const json_t *profile);

/*
 * Build a StorageProfile's status. `snapshot_class` is the name of the preferred
 * VolumeSnapshotClass, or "".
 */
json_t *dc_profile_status_make(const json_t *class, const json_t *csi_drivers,
                               const json_t *profile, const json_t *config,
                               const char *snapshot_class, const char *now);
/*
 * Whether `snapshot_class` suits the StorageClass better than `before`, the best so far, which
 * may be NULL.
 */
bool dc_profile_prefers_snapshot_class(const json_t *class, const json_t *profile,
                                       const json_t *snapshot_class, const json_t *before);

/* --- config.c --- */

/* Name of the CDI object that Decant creates if there is none. */
#define DC_CDI_NAME "cdi"

/*
 * The CDI release whose API Decant serves. Forklift uses it to choose how to identify VMs, and
 * treats 4.0 to 4.20.15 as OpenShift releases (canUseInstanceUUID in
 * pkg/controller/plan/adapter/vsphere/builder.go).
 */
#define DC_CDI_VERSION "v1.66.0"

/*
 * Return a StorageClass's file system overhead in thousandths, from the CDIConfig, which may be
 * NULL.
 */
unsigned dc_cdi_overhead(const json_t *config, const char *class_name);

/*
 * Build the CDIConfig's {"spec", "status"}. `classes` is an array of StorageClass names, and
 * `upload_url` is the gateway's URL or NULL.
 */
json_t *dc_cdi_config_make(const json_t *cdi, const json_t *classes, const char *upload_url);

/* Build a CDI object's status. `counts` is true for the single object that is in effect. */
json_t *dc_cdi_status_make(const json_t *cdi, bool counts, const char *now);
/*
 * Whether this is the placeholder CDI object that Decant created, and its spec is still empty.
 */
bool dc_cdi_is_placeholder(const json_t *cdi);
/*
 * Whether `cdi` takes precedence over `before`, which may be NULL. Decant's placeholder ranks
 * last, and otherwise the oldest wins.
 */
bool dc_cdi_takes_precedence(const json_t *cdi, const json_t *before);
