// SPDX-License-Identifier: Apache-2.0
/* kube/vm_state.h - recognises the PVC in which KubeVirt stores a VM's TPM and UEFI state. */
#pragma once
#include "base/text/json.h"

/* The label's value is the VM's name. */
#define DC_LABEL_VM_STATE "persistent-state-for"

/*
 * Returns whether KubeVirt would give this PVC to the named VM. A live migration moves the
 * state to a new PVC, and the old one can stay Terminating for as long as the VM runs.
 */
bool dc_is_vm_state_pvc(const json_t *claim, const char *vm);

/*
 * Returns whether the PVC has the fixed name that older KubeVirt releases used instead of the
 * label. KubeVirt falls back to it if no PVC satisfies dc_is_vm_state_pvc().
 */
bool dc_is_legacy_vm_state_pvc(const json_t *claim, const char *vm);
