// SPDX-License-Identifier: Apache-2.0
/*
 * velero/related_objects.h - pure functions that find the objects to back up together with an
 * object.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/*
 * Lists the objects needed to populate or use this one, such as a PVC's source or an Import's
 * Secrets, as {"group", "resource", "namespace", "name"}. The array is empty for objects
 * unrelated to Decant. Returns NULL if out of memory.
 */
json_t *dc_velero_list_related(const json_t *object);
/*
 * Returns a PVC's dataSourceRef as {"group", "resource", "namespace", "name"}, or NULL if it is
 * not a Decant source or if out of memory.
 */
json_t *dc_velero_source_of(const json_t *claim);

/*
 * Returns true for the name of a temporary source that exists only while a DataVolume is being
 * populated.
 */
bool dc_velero_is_temporary_source(const char *name);
/* Returns the name of the DataVolume that owns the PVC (borrowed), or NULL. */
const char *dc_velero_datavolume_of(const json_t *claim);
