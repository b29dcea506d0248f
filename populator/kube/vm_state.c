// SPDX-License-Identifier: Apache-2.0
/* kube/vm_state.c - follows PVCForVMI in pkg/storage/backend-storage of KubeVirt 1.9. */
#include "kube/vm_state.h"

#include <string.h>

#include "base/text/text.h"

#define LEGACY_PREFIX DC_LABEL_VM_STATE "-"

bool dc_is_vm_state_pvc(const json_t *claim, const char *vm)
{
    const char *of = dc_json_label(claim, DC_LABEL_VM_STATE);

    return of && vm && strcmp(of, vm) == 0 && !dc_json_is_deleting(claim);
}

bool dc_is_legacy_vm_state_pvc(const json_t *claim, const char *vm)
{
    const char *name = dc_json_text_or_empty(claim, "metadata.name");

    return dc_starts_with(name, LEGACY_PREFIX) &&
           strcmp(name + strlen(LEGACY_PREFIX), vm) == 0 && !dc_json_is_deleting(claim);
}
