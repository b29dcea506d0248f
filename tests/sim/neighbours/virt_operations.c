// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/virt_operations.c - KubeVirt's migrations, snapshots, restores and clones. */
#include <string.h>

#include "sim/neighbours/kubevirt.h"

#define VOLUMES         "spec.template.spec.volumes"
#define MIGRATION_LABEL "kubevirt.io/migrationName"

static bool is_in_phase(const json_t *object, const char *phase)
{
    return dc_json_text_is(sim_latest(object), "status.phase", phase);
}

/* Returns the manifest of an empty PVC with the size and class of another. */
static json_t *build_similar_claim(const json_t *claim, const char *name)
{
    json_t *made =
        sim_yaml("{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: %s, "
                 "name: %s}, spec: %s}",
                 sim_namespace(claim), name, sim_dump(json_object_get(claim, "spec")));

    sim_put(made, "spec.volumeName", NULL);
    sim_put(made, "spec.dataSource", NULL);
    sim_put(made, "spec.dataSourceRef", NULL);
    return made;
}

static void set_claim(json_t *volumes, const char *volume, const json_t *claim)
{
    sim_put(dc_json_find(volumes, "name", volume), "persistentVolumeClaim.claimName",
            json_string(sim_name(claim)));
}

void sim_power_off_vm(const json_t *vm)
{
    const json_t *pod = sim_find_launcher(vm);

    sim_patch_status(sim_get(DC_KUBE_MACHINEINSTANCE, sim_namespace(vm), sim_name(vm)),
                     "{phase: Succeeded}");
    sim_patch_status(pod, "{phase: Succeeded, conditions: null}");
}

/* --- Migration: pkg/virt-controller/watch/migration and volume-migration --- */

/* The VM and the VMI reference the new PVC before it has any data. */
static const json_t *begin_volume_migration(const json_t *vm, const json_t *instance,
                                            const char *volume, const char *id)
{
    const json_t *old = sim_get_vm_claim(vm, volume);
    const json_t *claim =
        sim_create_json(build_similar_claim(old, sim_text("%s-%s", volume, id)));
    json_t *volumes = sim_keep(json_deep_copy(dc_json_at(sim_latest(vm), VOLUMES)));
    const char *record = sim_text("{migratedVolumes: [{volumeName: %s, sourcePVCInfo: "
                                  "{claimName: %s}, destinationPVCInfo: {claimName: %s}}]}",
                                  volume, sim_name(old), sim_name(claim));

    set_claim(volumes, volume, claim);
    sim_patch(vm, "{spec: {updateVolumesStrategy: Migration, template: {spec: {volumes: %s}}}}",
              sim_dump(volumes));
    sim_patch_status(instance, "%s", record);
    sim_patch(instance, "{spec: {volumes: %s}}", sim_dump(volumes));
    sim_patch_status(vm, "{volumeUpdateState: {volumeMigrationState: %s}}", record);
    sim_set_vm_condition(vm, "VolumesChange", true);
    return claim;
}

/* pkg/storage/backend-storage, CreatePVCForMigrationTarget. */
static const json_t *provide_target_state(const json_t *vm, const json_t *old, const char *id)
{
    if (!old || sim_contains(dc_json_at(old, "spec.accessModes"), "ReadWriteMany"))
        return old;
    return sim_create_state_claim(vm, sim_text(MIGRATION_LABEL ": %s", id));
}

void sim_migrate_vm(const json_t *vm, const char *volume, void (*halfway)(void))
{
    const char *ns = sim_namespace(vm), *id = sim_text("m%u", (unsigned)sim_now());
    const char *target = sim_text("virt-launcher-%s-%s", sim_name(vm), id);
    const json_t *instance = sim_get(DC_KUBE_MACHINEINSTANCE, ns, sim_name(vm)),
                 *source = sim_find_launcher(vm);
    const json_t *old_state = sim_get_vm_claim(vm, SIM_STATE_VOLUME);
    const json_t *old_disk = volume ? sim_get_vm_claim(vm, volume) : NULL;
    const json_t *disk = volume ? begin_volume_migration(vm, instance, volume, id) : NULL;
    const json_t *state = provide_target_state(vm, old_state, id);

    sim_create_launcher(sim_latest(instance), target, state);
    sim_await(dc_json_text_is(sim_get(DC_KUBE_POD, ns, target), "status.phase", "Running"));
    sim_patch_status(instance, "{migrationState: {targetPod: %s, completed: false}}", target);
    if (halfway)
        halfway();
    sim_run_for(10 * SIM_SECOND);
    if (!is_in_phase(instance, "Running") || dc_json_is_deleting(sim_latest(instance)))
        return;
    sim_patch_status(instance, "{migrationState: {completed: true}, migratedVolumes: null}");
    sim_patch_status(source, "{phase: Succeeded}");
    if (state != old_state) {
        sim_set_content(sim_latest(state), sim_content(old_state));
        sim_patch(state,
                  "{metadata: {labels: {" MIGRATION_LABEL ": null, " SIM_STATE_LABEL ": %s}}}",
                  sim_name(vm));
        sim_delete(old_state);
    }
    if (disk) {
        sim_set_content(sim_latest(disk), sim_content(old_disk));
        sim_set_vm_condition(vm, "VolumesChange", false);
        sim_delete(old_disk); /* KubeVirt leaves this to the user. */
    }
}

/* --- Snapshots and restores: pkg/storage/snapshot --- */

static void snapshot_volume(const json_t *vm, const char *volume, json_t *record)
{
    const json_t *claim = sim_get_vm_claim(vm, volume);

    if (!claim)
        return;
    const json_t *snapshot = sim_create(
        "{kind: VolumeSnapshot, metadata: {namespace: %s, generateName: vmsnapshot-}, spec: "
        "{volumeSnapshotClassName: snapshots, source: {persistentVolumeClaimName: %s}}}",
        sim_namespace(vm), sim_name(claim));
    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    assert_true(dc_json_append(
        record, "volumes",
        json_pack("{ss sO sO}", "name", volume, "claim", claim, "snapshot", snapshot)));
}

const json_t *sim_snapshot_vm(const json_t *vm)
{
    json_t *record = sim_keep(json_pack("{sO}", "vm", sim_latest(vm))), *volume;
    size_t i;

    sim_patch_status(vm, "{snapshotInProgress: vmsnapshot}");
    json_array_foreach (dc_json_at(record, "vm." VOLUMES), i, volume)
        snapshot_volume(vm, dc_json_str(volume, "name"), record);
    snapshot_volume(vm, SIM_STATE_VOLUME, record);
    sim_patch_status(vm, "{snapshotInProgress: null}");
    return record;
}

void sim_delete_vm_snapshot(const json_t *snapshot)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(snapshot, "volumes"), i, volume)
        sim_delete(json_object_get(volume, "snapshot"));
}

/* The new PVC gets the annotations of the original, except for those of Kubernetes. */
static const json_t *restore_volume(const json_t *source, const json_t *volume,
                                    const char *name)
{
    json_t *claim = build_similar_claim(json_object_get(volume, "claim"), name), *value;
    json_t *annotations = json_object();
    const char *key;

    json_object_foreach (dc_json_at(volume, "claim.metadata.annotations"), key, value)
        if (!strstr(key, "kubernetes.io/"))
            (void)json_object_set(annotations, key, value);
    sim_put(claim, "metadata.annotations", annotations);
    sim_put(claim, "metadata.labels",
            json_pack("{ss}", "restore.kubevirt.io/source-vm-name", sim_name(source)));
    sim_put(claim, "spec.dataSource",
            json_pack("{ss ss ss}", "apiGroup", "snapshot.storage.k8s.io", "kind",
                      "VolumeSnapshot", "name", dc_json_str(volume, "snapshot.metadata.name")));
    const json_t *created = sim_create_json(claim);
    sim_await(is_in_phase(created, "Bound"));
    return created;
}

void sim_restore_vm(const json_t *snapshot, const char *target, enum sim_restore_policy policy)
{
    const json_t *source = json_object_get(snapshot, "vm"), *volume;
    const json_t *vm = sim_get(DC_KUBE_VIRTUALMACHINE, sim_namespace(source), target);
    json_t *spec = sim_keep(json_deep_copy(json_object_get(source, "spec")));
    size_t i;

    assert_null(sim_get(DC_KUBE_MACHINEINSTANCE, sim_namespace(source), target));
    sim_put(spec, "runStrategy", json_string("Halted"));
    if (vm)
        sim_patch_status(vm, "{restoreInProgress: vmrestore}");
    json_array_foreach (json_object_get(snapshot, "volumes"), i, volume) {
        const char *name = dc_json_str(volume, "name");
        const json_t *old = vm ? sim_get_vm_claim(vm, name) : NULL;
        const bool is_state = strcmp(name, SIM_STATE_VOLUME) == 0;

        if (old && (is_state || policy == SIM_IN_PLACE)) {
            sim_delete(old);
            sim_await(!sim_latest(old));
        }
        const json_t *claim = restore_volume(
            source, volume,
            policy == SIM_IN_PLACE ? dc_json_str(volume, "claim.metadata.name")
                                   : sim_text("restore-%u-%s", (unsigned)sim_now(), name));
        if (is_state)
            sim_patch(claim, "{metadata: {labels: {" SIM_STATE_LABEL ": %s}}}", target);
        else
            set_claim(dc_json_at(spec, "template.spec.volumes"), name, claim);
    }
    if (vm)
        sim_patch_status(sim_patch(vm, "{spec: %s}", sim_dump(spec)),
                         "{restoreInProgress: null}");
    else
        sim_create_vm(
            sim_yaml("{kind: VirtualMachine, metadata: {namespace: %s, name: %s}, spec: %s}",
                     sim_namespace(source), target, sim_dump(spec)));
}
