// SPDX-License-Identifier: Apache-2.0
/*
 * cache/versions.h - the versions of a DataSource that the cache holds: the current one, and
 * the one in status.next.
 *
 * Each cached volume that PVCs have used lately gets a successor with the newest version. If
 * there is none and spares are wanted, the next version is cached for PVCs like its own.
 */
#pragma once
#include "cache/observe.h"
#include "shared/volumes/cache_pvc.h"

/* Returns the DataSource of a cache PVC, or NULL if it is gone. */
const json_t *dc_cache_find_publisher(struct dc_view *view, const json_t *claim);
/* Sets what the PVC's DataSource wants in `item`, whose other fields are already set. */
void dc_cache_observe_version(struct dc_view *view, const json_t *claim,
                              struct dc_cache_item *item);

/*
 * Requests one missing cached volume, and stores its name in `ret_name`. Otherwise returns
 * false. Call it only if the plan has nothing else to do, so that spares are missing only for
 * lack of room. Adds to `prepared` the DataSources whose next version needs no more waiting;
 * see `prepared_versions` in struct dc_runtime.
 */
bool dc_cache_prepare_versions(struct dc_view *view, json_t *prepared,
                               char ret_name[DC_CACHE_NAME_SIZE], struct dc_outcome *out);
