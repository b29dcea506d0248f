// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/claim_selector.h - keeps the PVCs that Decant writes from binding to somebody
 * else's PV.
 *
 * Kubernetes binds a PVC to any Available PV of its StorageClass, whatever its dataSourceRef
 * is. The PVC would expose that PV's data, and deleting it would delete the PV (I20). A
 * selector that matches no PV prevents this, and does not affect a PV reserved for the PVC.
 *
 * Provisioners reject a PVC with a selector. Decant therefore also provides the volume if
 * another tool copies such a PVC without its source: see restored_claim.h.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"

/*
 * Adds the selector to a new PVC that Decant will populate. Every PVC that Decant creates,
 * prints or stores in a backup passes through here. A PVC that specifies its own PV or selector
 * is left unchanged. Returns false if `claim` is NULL, or needs a selector but has no spec.
 */
bool dc_exclude_existing_volumes(json_t *claim);
/* Removes that selector from a PVC that somebody else will provision. Other terms stay. */
void dc_remove_own_selector(json_t *claim);

static inline bool dc_has_own_selector(const json_t *claim)
{
    return json_object_get(dc_json_at(claim, "spec.selector.matchLabels"), DC_LABEL_TEMPORARY);
}

/* Whether the PVC has a selector other than Decant's own. */
bool dc_claim_selects_volumes(const json_t *claim);
