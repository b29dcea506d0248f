// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/claim_data.h - whether a claim has its data. Pure functions.
 *
 * Bound does not say so: Kubernetes binds a claim to any Available volume of its class, whatever source it names. The
 * proof is on the PersistentVolume, which users cannot write. The patch that gives a filled volume to its claim also marks
 * it, so a cache has both or neither, however far it is behind. The Population is for display, and proves nothing.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/view.h"

enum dc_claim_data {
    DC_DATA_AWAITED, /* it is not Bound, or its volume is not seen as its own yet             */
    DC_DATA_THERE,   /* filled; or made from another source, or it has none         */
    DC_DATA_MISSING, /* it names a source, and has a volume that was not filled for it */
};

/* Either may be NULL. volume: the PersistentVolume that the claim names. */
enum dc_claim_data dc_claim_data_of(const json_t *claim, const json_t *volume);
/* The name of that volume, where it decides; else NULL. */
const char *dc_claim_proving_volume(const json_t *claim);

/* The same, with the volume from the view. Inline, as Velero's plugin links the rest and has no caches. */
static inline enum dc_claim_data dc_claim_data_see(struct dc_view *v, const json_t *claim)
{
    return dc_claim_data_of(claim,
                            dc_view_get(v, DC_KUBE_PV, NULL, dc_claim_proving_volume(claim)));
}

/* Whether the PersistentVolume was filled for the claim that it names. NULL is allowed. */
bool dc_volume_is_filled(const json_t *volume);
