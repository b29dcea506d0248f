// SPDX-License-Identifier: Apache-2.0
/*
 * velero/related_objects.h - pure functions that find the objects to back up together with an
 * object.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "kube/resource.h"

/*
 * Lists the objects needed to populate or use this one, such as a PVC's source or an Import's
 * Secrets, as {"group", "resource", "namespace", "name"}. The array is empty for objects
 * unrelated to Decant.
 */
json_t *dc_velero_list_related(const json_t *object);
/* Returns the kind of the PVC's source, or NULL unless Decant can populate from it. */
const struct dc_kube_resource *dc_velero_source_resource(const json_t *claim);
/* Returns true if the object is a PVC that Decant populates. */
bool dc_velero_is_ours(const json_t *claim);
/* Returns true if Decant rather than CDI has written to the object. */
bool dc_velero_is_managed_by_decant(const json_t *object);

/*
 * Returns true for the name of a temporary source that exists only while a DataVolume is being
 * populated.
 */
bool dc_velero_is_temporary_source(const char *name);
/* Returns the name of the DataVolume that owns the PVC (borrowed), or NULL. */
const char *dc_velero_datavolume_of(const json_t *claim);
