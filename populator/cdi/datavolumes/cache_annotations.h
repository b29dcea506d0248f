// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/cache_annotations.h - the annotations that enable caching for a DataVolume's
 * Import or Clone.
 */
#pragma once
#include "datasources/datasources.h"
#include "runtime/frame/view.h"
#include "runtime/ignored_settings.h"

/*
 * Return the DataSource in the image's namespace that references it and requests a cache, or
 * its DataImportCron if that does, or NULL. The search starts from the image because KubeVirt
 * replaces sourceRef with it.
 */
const json_t *dc_dv_find_cache_owner(struct dc_view *v, const struct dc_ds_ref *image);

/*
 * Build spec.cache from the annotations of `owner`, which may be NULL. Returns NULL if they
 * request no cache.
 */
json_t *dc_dv_cache_make(const json_t *owner);
void dc_dv_list_ignored_spares(const json_t *owner, struct dc_ignored *ret);
