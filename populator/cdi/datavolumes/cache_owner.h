// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/cache_owner.h - the object whose annotations enable caching for a DataVolume's
 * Clone.
 */
#pragma once
#include "datasources/datasources.h"
#include "runtime/frame/view.h"

/*
 * Return the DataSource in the image's namespace that references it and requests a cache, or
 * its DataImportCron if that does, or NULL. The search starts from the image because KubeVirt
 * replaces sourceRef with it.
 */
const json_t *dc_dv_find_cache_owner(struct dc_view *v, const struct dc_ds_ref *image);
