// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/clone_origin.h - the PVC or VolumeSnapshot that a Clone reads.
 *
 * The controller resolves a Clone of a DataSource in memory. It adds spec.target, with the
 * kind, namespace and name of one published version and the DataSource's UID. The temporary PVC
 * records that spec, so a PVC keeps the version with which it began. Permissions are always
 * checked for spec.source. The CRD has no such field, so users cannot set it.
 */
#pragma once
#include "runtime/storage/data_sources.h"

/* Parses a Clone's spec.source or spec.target. `ns` is the default namespace. */
struct dc_kube_ref dc_read_clone_ref(const json_t *ref, const char *ns);
/* Returns what the Clone reads. That is a DataSource only if no version has been resolved. */
struct dc_kube_ref dc_get_clone_origin(const json_t *spec, const char *ns);

static inline bool dc_is_clone_of_data_source(const json_t *spec)
{
    return dc_json_text_is(spec, "source.kind", "DataSource");
}

/*
 * Builds spec.target for a version of the DataSource. Returns NULL unless `origin` is a PVC or
 * snapshot in the DataSource's namespace, because a grant must not pass on another's data.
 */
json_t *dc_make_clone_target(const json_t *datasource, const struct dc_ds_ref *origin);
/*
 * Returns a resolved Clone in the DataSource's own namespace, which the view owns, or NULL if
 * `target` is NULL. Takes ownership of `target` and of `cache`, which becomes spec.cache.
 */
const json_t *dc_build_publishers_clone(struct dc_view *view, const char *datasource,
                                        json_t *target, json_t *cache);
