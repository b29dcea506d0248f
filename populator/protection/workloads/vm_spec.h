// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/vm_spec.h - the fields of a VM's spec that KubeVirt fills in, and that a restore or
 * recovery must therefore handle itself. See KubeVirt 1.9:
 * pkg/virt-controller/watch/vm/firmware.go and pkg/instancetype.
 */
#pragma once
#include "base/text/json.h"

/*
 * Gives `vm` the firmware UUID with which the VM `from` boots, under which libvirt stores the
 * TPM state. The two may be the same manifest: KubeVirt derives a missing UUID from the name,
 * but gives a new VM a random one. Returns false if SHA-1 is not available, or if the manifest
 * is malformed.
 */
bool dc_vm_copy_uuid(json_t *vm, const json_t *from);
/* Like dc_vm_copy_uuid(), but leaves an existing VM alone if it boots with that UUID anyway. */
bool dc_vm_update_uuid(json_t *vm, const json_t *from);

/*
 * While the spec of a VM references a ControllerRevision for a matcher (see workload.h),
 * KubeVirt rejects a manifest with another instance type or preference. It keeps using the
 * revision without that reference, once it has copied the name to the status.
 */
enum dc_vm_pin {
    DC_VM_UNPINNED,   /* The spec does not reference the revision. */
    DC_VM_PIN_NEEDED, /* KubeVirt would ignore the revision, because of its labels. */
    DC_VM_PIN_UNSEEN, /* The status does not have the name yet. */
    DC_VM_PIN_REMOVABLE,
};
enum dc_vm_pin dc_vm_judge_pin(const json_t *vm, const char *matcher, const char *revision,
                               const json_t *labels);
/* Builds a merge patch that removes the reference. */
json_t *dc_vm_build_unpin_patch(const json_t *vm, const char *matcher);
