// SPDX-License-Identifier: Apache-2.0
/* datavolumes/cache.h - the annotations by which the Import or Clone of a DataVolume gets a cache. */
#pragma once
#include "datasources/datasources.h"
#include "runtime/frame/view.h"
#include "runtime/ignored.h"

/*
 * The DataSource that names this image of its own namespace and asks for a cache, or its DataImportCron if that does.
 * NULL: none. KubeVirt puts the image in place of a sourceRef, so a DataVolume need not name the DataSource.
 */
const json_t *dc_dv_find_cache_owner(struct dc_view *v, const struct dc_ds_ref *image);

/* spec.cache by the annotations of an object, which may be NULL. NULL: they ask for none, or out of memory. */
json_t *dc_dv_cache_make(const json_t *owner);
void dc_dv_list_ignored_spares(const json_t *owner, struct dc_ignored *ret);
