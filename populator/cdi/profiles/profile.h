// SPDX-License-Identifier: Apache-2.0
/*
 * profiles/profile.h - what the StorageProfile of a storage class says. Pure functions.
 *
 * What people write in its spec comes first, then what is known about the driver. Whoever creates claims asks these
 * functions and not the profile's status: so a class can be used before its profile is there.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/json.h"
#include "profiles/drivers.h"

#define DC_CDI_NOTE_LEAST "cdi.kubevirt.io/minimumSupportedPvcSize" /* on a StorageProfile */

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
/* The smallest volume of the class in bytes; 0: any. */
uint64_t dc_profile_least_bytes(const json_t *class, const json_t *profile);

/* snapshot_class: the name of the one that dc_profile_prefers() to all others; "": none. */
json_t *dc_profile_status_make(const json_t *class, const json_t *profile,
                               const char *snapshot_class, const char *now);
/* Whether a VolumeSnapshotClass is a better choice for the class than the one before, which may be NULL. */
bool dc_profile_prefers(const json_t *class, const json_t *profile,
                        const json_t *snapshot_class, const json_t *before);
