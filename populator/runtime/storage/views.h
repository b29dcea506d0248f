// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/views.h - read-only views, and the volumes that they depend on.
 *
 * A view is a ReadOnlyMany volume that mounts a snapshot in place. Once the snapshot's source
 * volume is deleted, a view can show anything: ceph-csi mounts the root of the file system. So
 * only Decant reads views, and only while claims/upkeep/view_sources.c protects their source.
 */
#pragma once
#include "runtime/frame/view.h"
#include "runtime/names.h"
#include "runtime/storage/view_protection.h"

/*
 * On a view's PVC in the volumes namespace, and on the PV of an export's ReadOnlyMany PVC: the
 * name of the source PV, or "" if the volume is not a view.
 */
#define DC_ANNOTATION_VIEW_OF DC_PREFIX "view-of"

/*
 * Whether a PV or temporary PVC mounts a snapshot in place. This also recognises the CephFS PVs
 * that Decant 0.4 created without DC_ANNOTATION_VIEW_OF.
 */
bool dc_is_view(const json_t *object);

/* Returns the source PV of a view, or NULL if it is gone or unknown. */
const json_t *dc_find_view_source(struct dc_view *v, const json_t *object);

/* Returns the PVC that a PV is bound to, or NULL. */
const json_t *dc_find_bound_claim(struct dc_view *v, const json_t *volume);

/* Returns whether views of a PV, which may be NULL, can be created or read. */
enum dc_source_state dc_get_source_state(struct dc_view *v, const json_t *volume);

/* Whether the object is a view that has lost its source, and must never be mounted. */
bool dc_is_broken_view(struct dc_view *v, const json_t *object);

/*
 * Returns the PVs whose snapshots are mounted in place, as a JSON object keyed by name, which
 * `v` owns.
 */
const json_t *dc_list_view_sources(struct dc_view *v);
bool dc_has_views(struct dc_view *v, const json_t *volume);
