// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/static_volume.h - binds a DataVolume to a PV that already has its data, as after
 * a failover of replicated storage.
 *
 * The PV is reserved for the PVC through claimRef, and the DataVolume has the annotation
 * checkStaticVolume. The PVC gets no data source, so nothing is written. Source:
 * handleStaticVolume in CDI's pkg/controller/datavolume.
 */
#pragma once
#include "runtime/frame/view.h"

/*
 * Return a reserved PV that satisfies the DataVolume's spec, or NULL if there is none or
 * checkStaticVolume is not set.
 */
const json_t *dc_dv_find_static_volume(struct dc_view *v, const json_t *dv);
/* Build a PVC that binds to the static PV. */
json_t *dc_dv_static_claim_make(const json_t *dv, const json_t *volume);
