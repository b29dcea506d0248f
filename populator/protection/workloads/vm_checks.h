// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/vm_checks.h - predicts whether a halted VM comes back as it was. KubeVirt builds
 * each VirtualMachineInstance (VMI) from the VM's template, so whatever only the VMI has is
 * lost in a stop.
 */
#pragma once
#include "workloads/stop_checks.h"
#include "workloads/workload.h"

/* Checks each VM of the operation. The controller must watch PVCs. */
void dc_check_vms(struct dc_view *v, const struct dc_stop *stop, struct dc_stop_verdict *ret);

/* Checks one VM for a snapshot or move. `instance` is its VMI, or NULL. */
void dc_check_vm_state(const json_t *vm, const json_t *instance, struct dc_stop_verdict *ret);

/*
 * Adds the PVCs that only the running VMI uses to found->excluded, so that a snapshot counts as
 * partial.
 */
void dc_vm_exclude_undeclared_disks(const json_t *vm, const json_t *instance,
                                    struct dc_workload_volumes *found);

/* Whether the VMI exists and has not finished. */
bool dc_vm_instance_is_active(const json_t *instance);

/*
 * KubeVirt keeps status.created after the guest has powered off. If `vm` is a VM whose VMI in
 * the array `objects` has finished, this removes the field, so that the VM counts as off.
 */
void dc_vm_apply_instance(json_t *vm, const json_t *objects);

/* Whether the pod is a finished launcher pod from which its VM has migrated, or failed to. */
bool dc_vm_pod_is_superseded(const json_t *pod, const json_t *pods);

/* KubeVirt rejects a dataVolumeTemplate that no volume uses. */
void dc_vm_remove_data_volume_template(json_t *vm, const char *name);

/* Whether KubeVirt refuses to start the VM, because a volume migration was interrupted. */
bool dc_vm_needs_recovery(const json_t *vm);

/* Returns a copy of such a VM that references the migration's source PVCs again. */
json_t *dc_vm_revert_migration(const json_t *vm);
