// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/unwritten_periods.h - a version for the contents of a PVC.
 *
 * Kubernetes keeps no trace of a pod that has written to a PVC and was deleted. The contents
 * are therefore known to be unchanged only while one process watches all pods without a gap.
 * Each such period has a name, which is kept in memory only and never used again.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Returns the name of the PVC's current period, beginning one if necessary. The caller has
 * checked that no pod can write to the PVC at this moment. The name is valid until the period
 * ends.
 */
const char *dc_get_unwritten_period(struct dc_view *view, const json_t *claim);

/* Call this for every change of a pod. `pod` may be NULL. */
void dc_record_pod_writes(struct dc_caches *caches, const json_t *pod);
/* Call this for a deleted PVC, to free its memory. */
void dc_end_unwritten_period(struct dc_caches *caches, const char *ns, const char *claim);
