// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/profiles.h - StorageProfile, CDIConfig and CDI: their controller, and what they say as pure functions.
 *
 * What people write in a profile's spec comes first, then what is known about the driver. Whoever creates claims asks these
 * functions and not the profile's status: so a class can be used before its profile is there.
 *
 * People write the CDI object, whatever its name, and clients read the CDIConfig named "config", whose spec is a copy
 * of CDI.spec.config.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_profiles_controller; /* without settings */

/* --- profile.c --- */

#define DC_CDI_NOTE_LEAST "cdi.kubevirt.io/minimumSupportedPvcSize" /* on a StorageProfile */

/* On a StorageProfile, for the images of DataImportCrons: their VolumeSnapshotClass; "true": they are ReadWriteOnce. */
#define DC_CDI_NOTE_IMAGE_SNAPSHOT_CLASS "cdi.kubevirt.io/snapshotClassForDataImportCron"
#define DC_CDI_NOTE_IMAGE_ONCE           "cdi.kubevirt.io/useReadWriteOnceForDataImportCron"

/* class and profile may be NULL everywhere. */

/* [{"accessModes": [...], "volumeMode": "..."}], the preferred one first. NULL: out of memory. */
json_t *dc_profile_sets(const json_t *class, const json_t *profile);
/*
 * The first set with this volume mode and this access mode; NULL: any. NULL: there is none. Borrowed from sets.
 */
const json_t *dc_profile_choose(const json_t *sets, const char *volume_mode,
                                const json_t *access_mode);
/* "copy", "snapshot", "csi-clone"; NULL: nobody prefers one. Borrowed. */
const char *dc_profile_strategy(const json_t *class, const json_t *profile);
/* The same for a clone: the override of the CDIConfig, which may be NULL, comes first. */
const char *dc_clone_strategy(const json_t *class, const json_t *profile, const json_t *config);
/* The smallest volume of the class in bytes; 0: any. */
uint64_t dc_profile_least_bytes(const json_t *class, const json_t *profile);

/* snapshot_class: the name of the one that dc_profile_prefers() to all others; "": none. */
json_t *dc_profile_status_make(const json_t *class, const json_t *profile, const json_t *config,
                               const char *snapshot_class, const char *now);
/* Whether a VolumeSnapshotClass is a better choice for the class than the one before, which may be NULL. */
bool dc_profile_prefers(const json_t *class, const json_t *profile,
                        const json_t *snapshot_class, const json_t *before);

/* --- config.c --- */

#define DC_CDI_CONFIG_NAME "config"
#define DC_CDI_NAME        "cdi" /* of the CDI object that Decant creates where there is none */

/*
 * The release of CDI whose API is served. Forklift chooses by it how to name virtual machines, and takes 4.0 to
 * 4.20.15 for releases of OpenShift (pkg/controller/plan/adapter/vsphere/builder.go, canUseInstanceUUID).
 */
#define DC_CDI_VERSION "v1.66.0"

/* What a file system needs of its volume, in thousandths: from a CDIConfig, which may be NULL. */
unsigned dc_cdi_overhead(const json_t *config, const char *class_name);

/* {"spec", "status"} of the CDIConfig. classes: their names. upload_url: of decant-gateway; NULL: none. */
json_t *dc_cdi_config_make(const json_t *cdi, const json_t *classes, const char *upload_url);

/* The status of a CDI object; only one counts. */
json_t *dc_cdi_status_make(const json_t *cdi, bool counts, const char *now);
/* The one that Decant has created, and nobody has written to. */
bool dc_cdi_is_spare(const json_t *cdi);
/* Whether cdi counts rather than the one before, which may be NULL: spare ones do last, the oldest first. */
bool dc_cdi_prefers(const json_t *cdi, const json_t *before);
