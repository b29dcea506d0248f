// SPDX-License-Identifier: Apache-2.0
/* velero/related.h - which other objects belong to an object in a backup. Pure functions. */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/*
 * {"group","resource","namespace","name"} of each object without which this one cannot be filled or used again: a
 * claim's source, a source's Secrets. Empty for objects that are not Decant's. NULL: out of memory.
 */
json_t *dc_velero_related(const json_t *object);
/* The claim's dataSourceRef in that form. NULL: it names no source of Decant, or out of memory. */
json_t *dc_velero_source_of(const json_t *claim);

/* Whether it is one of the sources that exist only until the claim of a DataVolume is filled. */
bool dc_velero_is_passing_source(const char *name);
/* The name of the DataVolume that owns the claim; NULL: none does. Borrowed. */
const char *dc_velero_datavolume_of(const json_t *claim);
