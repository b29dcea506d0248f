// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/claim_selector.c - the selector that matches no PV. */
#include "runtime/storage/claim_selector.h"

#include "kube/resource.h"

bool dc_exclude_existing_volumes(json_t *claim)
{
    if (dc_json_at(claim, "spec.selector") || dc_json_str(claim, "spec.volumeName") ||
        !(dc_json_text_is(claim, "spec.dataSourceRef.apiGroup", DC_KUBE_GROUP) ||
          dc_references_cdi_source(claim)))
        return claim != NULL;
    return dc_json_put(json_object_get(claim, "spec"), "selector",
                       json_pack("{s{ss}}", "matchLabels", DC_LABEL_TEMPORARY, "none"));
}

void dc_remove_own_selector(json_t *claim)
{
    json_t *labels = dc_json_at(claim, "spec.selector.matchLabels");

    if (json_object_del(labels, DC_LABEL_TEMPORARY) == 0 && json_object_size(labels) == 0)
        (void)json_object_del(json_object_get(claim, "spec"), "selector");
}

bool dc_claim_selects_volumes(const json_t *claim)
{
    return dc_json_at(claim, "spec.selector") && !dc_has_own_selector(claim);
}
