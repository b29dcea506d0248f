// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/wrong_api_group.h - PVCs that reference one of Decant's kinds in a similar API group.
 */
#pragma once
#include <string.h>

#include "base/text/text.h"
#include "kube/resource.h"
#include "runtime/names.h"

#define DC_WRONG_GROUP_MESSAGE                                                               \
    "dataSourceRef has the wrong apiGroup, so nothing populates this PVC. Recreate it with " \
    "apiGroup: " DC_KUBE_GROUP

/* Other populators may have kinds with the same names, so unrelated groups are left alone. */
static inline bool dc_claim_has_wrong_group(const json_t *claim)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    const char *group = dc_json_text_or_empty(ref, "apiGroup");

    return strcmp(group, DC_KUBE_GROUP) != 0 &&
           (dc_ends_with(group, "kubevirt.io") || dc_ends_with(group, "decant.dev") ||
            dc_starts_with(group, DC_KUBE_GROUP)) &&
           (dc_json_text_is(ref, "kind", "Import") || dc_json_text_is(ref, "kind", "Clone") ||
            dc_json_text_is(ref, "kind", "Upload")) &&
           !dc_json_str(claim, "spec.volumeName") && !dc_json_is_deleting(claim);
}
