// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/kept_inventory.h - the kept PVs of one namespace, and their sizes. */
#pragma once
#include "runtime/frame/view.h"
#include "runtime/storage/kept_volume.h"

/*
 * On a Namespace, for users who may not list PVs: a JSON object with the "count" and total
 * "bytes" of its kept PVs, and the records of the first of these "volumes". It is only for
 * display.
 */
#define DC_ANNOTATION_KEPT_VOLUMES DC_PREFIX "kept-volumes"
/*
 * On a Namespace, for the policy decant-kept-volumes: what its charged PVs use, by the resource
 * names of a ResourceQuota, as in "persistentvolumeclaims=1,requests.storage=1024".
 */
#define DC_ANNOTATION_KEPT_USAGE DC_PREFIX "kept-usage"
/* On a replaced PV. Those that releases up to 0.6.0 kept lack it, and use no quota. */
#define DC_ANNOTATION_CHARGED DC_PREFIX "uses-quota"
/* On a Namespace: a quantity that replaces --kept-volumes-limit. */
#define DC_ANNOTATION_KEPT_LIMIT DC_PREFIX "kept-volumes-limit"

/* Returns a new record with the PV's "name", "reason", "bytes" and, if known, "pvc". */
json_t *dc_record_kept_volume(const json_t *volume, enum dc_kept_reason reason);

/*
 * Returns the records of the PVs that are kept for a namespace, sorted by name and held by the
 * view. The controller must watch PVs.
 */
const json_t *dc_list_kept_volumes(struct dc_view *view, const char *ns);
uint64_t dc_sum_kept_bytes(const json_t *records);

/*
 * Returns the replaced PVs that count against a namespace's quota, held by the view. Some may
 * still have a PVC, which Kubernetes charges already.
 */
const json_t *dc_list_charged_volumes(struct dc_view *view, const char *ns);
