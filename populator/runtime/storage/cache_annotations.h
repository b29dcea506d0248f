// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/cache_annotations.h - the annotations with which a DataVolume, DataSource or
 * DataImportCron requests a cache. `owner` may be NULL.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/ignored_settings.h"

bool dc_asks_for_cache(const json_t *owner);
/* Builds spec.cache from the annotations. Returns NULL if they request no cache. */
json_t *dc_make_cache_spec(const json_t *owner);
void dc_list_ignored_spares(const json_t *owner, struct dc_ignored *ret);
