// SPDX-License-Identifier: Apache-2.0
/*
 * workloads/vm_checks.c - follows syncRunStrategy(), syncVolumeMigration() and updateStatus()
 * in KubeVirt 1.9, pkg/virt-controller/watch/vm/vm.go.
 */
#include "workloads/vm_checks.h"

#include <string.h>

#include "base/text/text_list.h"
#include "runtime/storage/storage_class.h"
#include "workloads/run_state.h"

/* A VMI has the same final phases as a pod. */
bool dc_vm_instance_is_active(const json_t *instance)
{
    return instance && !dc_workload_pod_has_finished(instance);
}

static bool has_guest_to_stop(const json_t *vm, const json_t *instance)
{
    return dc_vm_instance_is_active(instance) && dc_workload_count_replicas(vm) > 0;
}

void dc_vm_apply_instance(json_t *vm, const json_t *objects)
{
    const json_t *instance = dc_stop_find_related(&(struct dc_stop){.related = objects},
                                                  DC_KUBE_MACHINEINSTANCE, dc_name(vm));

    if (dc_workload_is_vm(vm) && dc_workload_pod_has_finished(instance))
        (void)json_object_del(json_object_get(vm, "status"), "created"); /* May be absent. */
}

bool dc_vm_pod_is_superseded(const json_t *pod, const json_t *pods)
{
    const char *vm = dc_json_annotation(pod, DC_WORKLOAD_ANNOTATION_DOMAIN);
    const json_t *other;
    size_t i;

    if (!vm || !dc_workload_pod_has_finished(pod))
        return false;
    json_array_foreach (pods, i, other)
        if (dc_annotation_equals(other, DC_WORKLOAD_ANNOTATION_DOMAIN, vm) &&
            (!dc_workload_pod_has_finished(other) || dc_json_compare_creation(other, pod) > 0))
            return true;
    return false;
}

/* --- Volumes and their migration --- */

static json_t *find_volume(const json_t *vm, const char *name)
{
    return dc_json_find(dc_json_at(vm, "spec.template.spec.volumes"), "name", name);
}

static bool references_pvc(const json_t *vm, const char *volume, const char *claim)
{
    const char *own = dc_workload_get_claim_name(find_volume(vm, volume));

    return own && strcmp(own, claim) == 0;
}

static const json_t *list_migrated_volumes(const json_t *vm)
{
    return dc_json_at(vm, "status.volumeUpdateState.volumeMigrationState.migratedVolumes");
}

bool dc_vm_needs_recovery(const json_t *vm)
{
    return dc_json_has_condition(vm, "ManualRecoveryRequired");
}

/* VolumesChange outlasts an interrupted migration, so this needs an active VMI. */
static bool is_migrating_volumes(const json_t *vm, const json_t *instance)
{
    return dc_json_has_condition(vm, "VolumesChange") ||
           json_array_size(dc_json_at(instance, "status.migratedVolumes")) > 0;
}

void dc_vm_remove_data_volume_template(json_t *vm, const char *name)
{
    json_t *spec = json_object_get(vm, "spec");
    json_t *templates = json_object_get(spec, "dataVolumeTemplates");
    const json_t *template;
    size_t i;

    json_array_foreach (templates, i, template)
        if (strcmp(dc_name(template), name) == 0)
            (void)json_array_remove(templates, i);
    if (json_array_size(templates) == 0)
        (void)json_object_del(spec, "dataVolumeTemplates"); /* May be absent. */
}

static void revert_volume(json_t *vm, const json_t *migration)
{
    json_t *volume = find_volume(vm, dc_json_text_or_empty(migration, "volumeName"));
    const char *source = dc_json_str(migration, "sourcePVCInfo.claimName");
    const char *destination = dc_workload_get_claim_name(volume);

    if (!source || !destination || strcmp(source, destination) == 0)
        return;
    const bool is_hotplugged = dc_json_bool(volume, "dataVolume.hotpluggable") ||
                               dc_json_bool(volume, "persistentVolumeClaim.hotpluggable");

    dc_vm_remove_data_volume_template(vm, destination);
    (void)json_object_del(volume, "dataVolume"); /* May be absent. */
    (void)dc_json_put(volume, "persistentVolumeClaim",
                      json_pack("{ss sO*}", "claimName", source, "hotpluggable",
                                is_hotplugged ? json_true() : NULL));
}

json_t *dc_vm_revert_migration(const json_t *vm)
{
    json_t *copy = json_deep_copy(vm);
    const json_t *migration;
    size_t i;

    json_array_foreach (list_migrated_volumes(vm), i, migration)
        revert_volume(copy, migration);
    (void)json_object_del(json_object_get(copy, "spec"), "updateVolumesStrategy");
    return copy;
}

/* --- Snapshots and moves --- */

static bool is_in_progress(const json_t *state)
{
    return state && !dc_json_bool(state, "completed") && !dc_json_bool(state, "failed");
}

/* Returns what KubeVirt is doing with a running VM, or NULL. */
static const char *find_activity(const json_t *vm, const json_t *instance)
{
    if (is_in_progress(dc_json_at(instance, "status.migrationState")))
        return "live migration";
    if (is_migrating_volumes(vm, instance))
        return "volume migration";
    if (is_in_progress(dc_json_at(instance, "status.changedBlockTracking.backupStatus")))
        return "VirtualMachineBackup";
    if (dc_json_str(vm, "status.snapshotInProgress"))
        return "VirtualMachineSnapshot";
    if (dc_json_text_is(vm, "status.memoryDumpRequest.phase", "Associating") ||
        dc_json_text_is(vm, "status.memoryDumpRequest.phase", "InProgress"))
        return "memory dump";
    return json_array_size(dc_json_at(vm, "status.volumeRequests")) > 0 ? "volume hotplug"
                                                                        : NULL;
}

/* Returns the PVC of a VMI's volume if the VM's template lacks it, or else NULL. */
static const char *get_undeclared_pvc(const json_t *vm, const json_t *volume)
{
    const char *claim = dc_workload_get_claim_name(volume);

    return claim && !json_object_get(volume, "memoryDump") &&
                   !references_pvc(vm, dc_json_text_or_empty(volume, "name"), claim)
               ? claim
               : NULL;
}

void dc_vm_exclude_undeclared_disks(const json_t *vm, const json_t *instance,
                                    struct dc_workload_volumes *found)
{
    const json_t *volume;
    size_t i;

    if (!dc_vm_instance_is_active(instance))
        return;
    json_array_foreach (dc_json_at(instance, "spec.volumes"), i, volume) {
        const char *claim = get_undeclared_pvc(vm, volume);

        if (claim && !dc_json_strings_contain(found->claims, claim))
            dc_workload_exclude_volume(found, claim, "NotInDefinition",
                                       "the running VM uses the PVC, but its spec does not "
                                       "reference it. Add the disk to the spec, or unplug it");
    }
}

static void check_disks(const json_t *vm, const json_t *instance, struct dc_stop_verdict *ret)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(instance, "spec.volumes"), i, volume) {
        const char *claim = get_undeclared_pvc(vm, volume);

        if (claim)
            dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                           "VirtualMachine %s runs with PVC %s, but would come back without "
                           "it. Add the disk to the VM's spec, or unplug it first",
                           dc_name(vm), claim);
    }
}

static void check_guest(const json_t *vm, const json_t *instance, struct dc_stop_verdict *ret)
{
    if (dc_json_has_condition(instance, "Paused"))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "VirtualMachine %s is paused, and a stop would discard its memory. "
                       "Unpause it first: virtctl unpause vm %s -n %s",
                       dc_name(vm), dc_name(vm), dc_namespace(vm));
    else if (dc_json_has_condition(vm, "RestartRequired"))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "VirtualMachine %s has a pending change (RestartRequired), which a "
                       "stop would apply. Restart it first: virtctl restart %s -n %s",
                       dc_name(vm), dc_name(vm), dc_namespace(vm));
    else if (dc_json_text_is(vm, "spec.template.spec.startStrategy", "Paused"))
        dc_stop_report(ret, DC_STOP_REFUSE, DC_STOP_WOULD_CHANGE,
                       "VirtualMachine %s has startStrategy: Paused, so it would come back "
                       "paused. Stop the VM first",
                       dc_name(vm));
}

void dc_check_vm_state(const json_t *vm, const json_t *instance, struct dc_stop_verdict *ret)
{
    if (!has_guest_to_stop(vm, instance))
        return;
    const char *activity = find_activity(vm, instance);

    /* Most can change the VM's PVCs, and KubeVirt rejects a stop during its snapshot. */
    ret->is_outdated |= activity != NULL;
    if (activity)
        dc_stop_report(ret, DC_STOP_WAIT, NULL, "waiting for the %s of VirtualMachine %s",
                       activity, dc_name(vm));
    else
        check_disks(vm, instance, ret);
    check_guest(vm, instance, ret);
    if (dc_json_text_is(vm, "spec.runStrategy", "Manual"))
        dc_stop_report(ret, DC_STOP_REFUSE, "InUse",
                       "VirtualMachine %s has the run strategy Manual, so Decant could not "
                       "start it again. Stop the VM first",
                       dc_name(vm));
}

/* A live migration moves the TPM and UEFI state to a new PVC, and deletes the old one. */
static bool has_new_state_pvc(struct dc_view *v, const struct dc_stop *stop, const json_t *vm)
{
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, dc_namespace(vm)), *claim;
    const json_t *volumes = dc_json_at(stop->operation, "status.volumes"), *volume;
    bool is_recorded = false, has_other = false;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (!dc_is_vm_state_pvc(claim, dc_name(vm)))
            continue;
        if (dc_json_find(volumes, "claimName", dc_name(claim)))
            return false;
        has_other = true;
    }
    json_array_foreach (volumes, i, volume)
        is_recorded |= dc_is_vm_state_pvc(json_object_get(volume, "claim"), dc_name(vm));
    return is_recorded && has_other;
}

/* --- Restores and moves of a VM that needs recovery --- */

/* Whether KubeVirt would keep the condition ManualRecoveryRequired with this definition. */
static bool continues_migration(const json_t *definition, const json_t *vm)
{
    const json_t *migration;
    size_t i;

    if (!dc_json_text_is(definition, "spec.updateVolumesStrategy", "Migration"))
        return false;
    json_array_foreach (list_migrated_volumes(vm), i, migration) {
        const char *claim = dc_workload_get_claim_name(
            find_volume(definition, dc_json_text_or_empty(migration, "volumeName")));

        if (claim && !dc_json_text_is(migration, "sourcePVCInfo.claimName", claim))
            return true;
    }
    return false;
}

/* A restore that begins in this state ends it. One that began earlier may not. */
static void check_recovery(const json_t *operation, const json_t *vm,
                           struct dc_stop_verdict *ret)
{
    if (!dc_vm_needs_recovery(vm))
        return;
    if (!dc_stop_replaces_data(operation))
        dc_stop_report(
            ret, DC_STOP_REFUSE, "CannotMove",
            "a volume migration of VirtualMachine %s was interrupted "
            "(ManualRecoveryRequired). Reference the original PVCs in its spec first",
            dc_name(vm));
    else if (!dc_json_at(operation, "status.operation") &&
             continues_migration(dc_json_at(operation, "status.workload"), vm))
        dc_stop_report(ret, DC_STOP_REFUSE, "Refused",
                       "a volume migration of VirtualMachine %s was interrupted after the "
                       "restore began",
                       dc_name(vm));
}

/* --- All operations --- */

/*
 * A VM that is being stopped must not be started again. If a request to start a VM is pending
 * while it is Halted, KubeVirt changes its run strategy to Always.
 */
static bool is_changing_state(const json_t *vm, const json_t *instance)
{
    return !dc_json_text_is(vm, "spec.runStrategy", "Always") &&
           !dc_json_bool(vm, "spec.running") &&
           (dc_json_is_deleting(instance) ||
            json_array_size(dc_json_at(vm, "status.stateChangeRequests")) > 0);
}

static void check_transitions(const json_t *vm, const json_t *instance,
                              struct dc_stop_verdict *ret)
{
    if (!has_guest_to_stop(vm, instance))
        return;
    if (is_migrating_volumes(vm, instance))
        dc_stop_report(ret, DC_STOP_WAIT, NULL,
                       "waiting for the volume migration of VirtualMachine %s", dc_name(vm));
    else if (is_changing_state(vm, instance))
        dc_stop_report(ret, DC_STOP_WAIT, NULL,
                       "waiting for KubeVirt to stop or restart VirtualMachine %s",
                       dc_name(vm));
}

void dc_check_vms(struct dc_view *v, const struct dc_stop *stop, struct dc_stop_verdict *ret)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *vm = dc_stop_find_workload(stop, record);

        if (!dc_workload_is_vm(vm))
            continue;
        const json_t *instance =
            dc_stop_find_related(stop, DC_KUBE_MACHINEINSTANCE, dc_name(vm));

        if (!dc_stop_replaces_data(stop->operation))
            dc_check_vm_state(vm, instance, ret);
        check_transitions(vm, instance, ret);
        if (dc_stop_is_target(record))
            check_recovery(stop->operation, vm, ret);
        else
            ret->is_outdated |= has_new_state_pvc(v, stop, vm);
    }
}
