// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/storage_traits.h - shows and validates the storage traits of a StorageClass. */
#pragma once
#include "cli/doctor/check.h"

/* Describe the StorageClass's capabilities as a new array of {"trait", "value", "source"}. */
json_t *cli_describe_traits(const json_t *class, const json_t *csi_drivers);

/*
 * Returns the annotations that would give all StorageClasses of a driver the traits of the
 * tested one, as a new object: those measured in `advice`, and those that only the StorageClass
 * declares. It omits invalid values, and those that the CSIDriver already has.
 */
json_t *cli_select_driver_annotations(const json_t *tested_class, const json_t *advice,
                                      const json_t *csi_driver);

/*
 * Reports annotations that the controller ignores: traits with an invalid value, and unknown
 * names with Decant's prefix. `kind` is "StorageClass" or "CSIDriver".
 */
void cli_check_trait_annotations(const char *kind, const json_t *object,
                                 struct cli_findings *f);
