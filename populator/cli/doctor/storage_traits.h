// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/storage_traits.h - shows and validates the storage traits of a StorageClass. */
#pragma once
#include "cli/doctor/check.h"

/*
 * Describe the StorageClass's capabilities as a new array of {"trait", "value", "source"}, or
 * return NULL if out of memory.
 */
json_t *cli_describe_traits(const json_t *class);

/*
 * Reports the annotations of runtime/storage/traits.h that the controller ignores as invalid.
 */
void cli_check_trait_annotations(const json_t *class, struct cli_findings *f);
