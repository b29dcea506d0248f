// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/wrong_api_group.h - PVCs that reference one of Decant's kinds in a similar API group,
 * or a kind that is not a data source.
 */
#pragma once
#include <string.h>

#include "base/text/text.h"
#include "kube/resource.h"
#include "runtime/names.h"

/*
 * Whether dataSourceRef references a snapshot, restore or export, which cannot populate a PVC.
 */
static inline bool dc_claim_references_protection(const json_t *claim)
{
    const char *kind = dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");

    return strcmp(kind, "WorkloadSnapshot") == 0 || strcmp(kind, "WorkloadRestore") == 0 ||
           strcmp(kind, "VolumeExport") == 0;
}

static inline const char *dc_explain_wrong_group(const json_t *claim)
{
    if (dc_claim_references_protection(claim))
        return "the kind in dataSourceRef cannot populate a PVC. Delete this PVC, and use "
               "`kubectl decant restore` with --to to restore into a new one";
    return "dataSourceRef has the wrong apiGroup, so nothing populates this PVC. Recreate it "
           "with apiGroup: " DC_KUBE_GROUP;
}

/*
 * Whether an unbound PVC references one of Decant's kinds in a wrong but similar API group.
 * Unrelated groups are ignored, because other populators may have kinds with the same names.
 */
static inline bool dc_claim_has_wrong_group(const json_t *claim)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    const char *group = dc_json_text_or_empty(ref, "apiGroup");

    return strcmp(group, DC_KUBE_GROUP) != 0 &&
           (dc_ends_with(group, "kubevirt.io") || dc_ends_with(group, "decant.dev") ||
            dc_starts_with(group, DC_KUBE_GROUP)) &&
           (dc_json_text_is(ref, "kind", "Import") || dc_json_text_is(ref, "kind", "Clone") ||
            dc_json_text_is(ref, "kind", "Upload") || dc_claim_references_protection(claim)) &&
           !dc_json_str(claim, "spec.volumeName") && !dc_json_is_deleting(claim);
}
