// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/kubevirt.h - what users, guests and KubeVirt 1.9 do with a VM. These functions
 * need sim_virt_controller, and time passes until they are complete.
 */
#pragma once
#include "sim/neighbours/neighbours.h"

#define SIM_STATE_LABEL "persistent-state-for"
/* The name of the launcher pod's volume with the TPM and UEFI state. */
#define SIM_STATE_VOLUME "vm-state"

/*
 * Creates a VM with a random firmware UUID, unless it has one. A VM from sim_create() is like
 * one from KubeVirt 1.5, and gets a UUID that is derived from its name.
 */
const json_t *sim_create_vm(const json_t *vm);
/* Returns the firmware UUID with which the VM would boot. */
const char *sim_get_vm_uuid(const json_t *vm);
/* Creates an instance type or preference. `ns` is NULL for a cluster-scoped one. */
void sim_create_instancetype(const char *ns, const char *name);

/* Adds or removes a condition of a VM or VMI, such as a VMI's Paused. */
void sim_set_vm_condition(const json_t *object, const char *type, bool is_true);
/* The guest shuts itself down. */
void sim_power_off_vm(const json_t *vm);

/* Returns the PVC of an entry in a VM's `volumes` or of SIM_STATE_VOLUME, or NULL. */
const json_t *sim_get_vm_claim(const json_t *vm, const char *volume);

/*
 * Migrates a running VM. Its state moves to a new PVC, and so does `volume` unless that is
 * NULL. An RWX state PVC stays. The old pod stays Completed, which keeps the old PVCs
 * Terminating. `halfway`, if not NULL, is called while both pods run. If the VMI has ended by
 * then, so does the migration.
 */
void sim_migrate_vm(const json_t *vm, const char *volume, void (*halfway)(void));

/* Takes a VirtualMachineSnapshot. Returns {"vm", "volumes": [{"name", "claim", "snapshot"}]}. */
const json_t *sim_snapshot_vm(const json_t *vm);
void sim_delete_vm_snapshot(const json_t *snapshot);

enum sim_restore_policy { SIM_RANDOMIZE_NAMES, SIM_IN_PLACE };
/*
 * Runs a VirtualMachineRestore to a stopped VM whose disks are plain PVCs. If the VM does not
 * exist, it is created, which is how a VirtualMachineClone works.
 */
void sim_restore_vm(const json_t *snapshot, const char *target, enum sim_restore_policy policy);

/* --- Shared by the files of the mock --- */

/* Returns the oldest launcher pod of a VM or VMI that has not finished, or NULL. */
const json_t *sim_find_launcher(const json_t *vm);
void sim_create_launcher(const json_t *instance, const char *name, const json_t *state);
const json_t *sim_create_state_claim(const json_t *vm, const char *label);
/* The webhooks for VMs, as a neighbour's serve(). */
bool sim_admit_vm(const struct sim_request *request, struct sim_reply *ret);
