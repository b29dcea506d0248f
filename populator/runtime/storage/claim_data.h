// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/claim_data.h - pure functions that decide whether a PVC contains its source's
 * data.
 *
 * Bound is not enough, because Kubernetes binds a PVC to any Available PV of its StorageClass,
 * whatever its source is. The evidence is an annotation on the PV, which users cannot write.
 * The rebind sets it in the same patch as the claimRef, so even a stale cache has both or
 * neither. The Population is only informational.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"

enum dc_claim_data {
    DC_DATA_AWAITED, /* The PVC is not Bound, or its PV does not reference it yet. */
    DC_DATA_PRESENT, /* The PVC has its source's data, or needs none. */
    DC_DATA_MISSING, /* The PVC has a source, but its PV was not populated from it. */
};

/* Decides whether the PVC has its data. `volume` is its PV. Either argument may be NULL. */
enum dc_claim_data dc_judge_claim_data(const json_t *claim, const json_t *volume);
/* Returns the name of the PV if dc_judge_claim_data() needs it, or else NULL. */
const char *dc_claim_volume_to_check(const json_t *claim);

/*
 * Calls dc_judge_claim_data() with the PV from the view. It is inline because the Velero plugin
 * links this module without the caches.
 */
static inline enum dc_claim_data dc_observe_claim_data(struct dc_view *v, const json_t *claim)
{
    return dc_judge_claim_data(
        claim, dc_view_get(v, DC_KUBE_PV, NULL, dc_claim_volume_to_check(claim)));
}

/* Whether Decant populated the PV for the PVC in its claimRef. Accepts NULL. */
bool dc_volume_is_filled(const json_t *volume);
