// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/virt_controller.c - KubeVirt's controller of virtual machines, as far as disks go. The rules are those of
 * KubeVirt 1.9: pkg/virt-controller/watch/vm/vm.go, handleDataVolumes; pkg/storage/types/dv.go,
 * GenerateDataVolumeFromTemplate. It asks nobody for the right to clone, and leaves a sourceRef as it is.
 */
#include <string.h>

#include "sim/neighbours/neighbours.h"

static const char *make_owner(const json_t *owner)
{
    return sim_text("[{apiVersion: kubevirt.io/v1, kind: %s, name: %s, uid: %s, controller: "
                    "true, blockOwnerDeletion: true}]",
                    dc_json_str(owner, "kind"), sim_name(owner), sim_uid(owner));
}

/* A refusal, such as of a kind that is being deleted, is tried again after the next change. */
static void try_create(int kind, const json_t *object)
{
    (void)sim_send(&(struct sim_request){
        .verb = DC_KUBE_CREATE, .kind = kind, .ns = sim_namespace(object), .body = object});
}

static void create_datavolume(const json_t *machine, const json_t *template)
{
    json_t *dv = sim_keep(json_deep_copy(template));

    assert_int_equal(
        json_object_update_recursive(
            dv, sim_yaml("{apiVersion: cdi.kubevirt.io/v1beta1, kind: DataVolume, metadata: "
                         "{namespace: %s, ownerReferences: %s, "
                         "labels: {kubevirt.io/created-by: %s}, annotations: "
                         "{cdi.kubevirt.io/allowClaimAdoption: 'true'}}}",
                         sim_namespace(machine), make_owner(machine), sim_uid(machine))),
        0);
    try_create(DC_KUBE_DATAVOLUME, dv);
}

/* Whether the machine may start: each disk is filled, or waits for its pod. */
static bool sync_datavolumes(const json_t *machine)
{
    const json_t *template;
    bool ready = true;
    size_t i;

    json_array_foreach (dc_json_at(machine, "spec.dataVolumeTemplates"), i, template) {
        const json_t *dv =
            sim_get(DC_KUBE_DATAVOLUME, sim_namespace(machine), sim_name(template));

        if (!dv)
            create_datavolume(machine, template);
        ready = ready && (dc_json_text_is(dv, "status.phase", "Succeeded") ||
                          dc_json_text_is(dv, "status.phase", "PendingPopulation"));
    }
    return ready;
}

static void create_launcher(const json_t *instance, const char *name)
{
    json_t *volumes = sim_keep(json_array());
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(instance, "spec.volumes"), i, volume) {
        const char *claim = dc_json_str(volume, "dataVolume.name");

        if (!claim)
            claim = dc_json_str(volume, "persistentVolumeClaim.claimName");
        if (claim)
            (void)json_array_append(
                volumes, sim_yaml("{name: %s, persistentVolumeClaim: {claimName: %s}}",
                                  dc_json_str(volume, "name"), claim));
    }
    try_create(DC_KUBE_POD,
               sim_yaml("{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, "
                        "ownerReferences: %s, "
                        "labels: {kubevirt.io: virt-launcher}}, spec: {containers: [{name: "
                        "compute, image: virt-launcher}], volumes: %s}}",
                        sim_namespace(instance), name, make_owner(instance),
                        sim_dump(volumes)));
}

static void sync_machine(const json_t *machine)
{
    const char *ns = sim_namespace(machine),
               *pod = sim_text("virt-launcher-%s", sim_name(machine));
    const json_t *instance = sim_get(DC_KUBE_MACHINEINSTANCE, ns, sim_name(machine));
    const bool runs = dc_json_bool(machine, "spec.running") ||
                      dc_json_text_is(machine, "spec.runStrategy", "Always");
    const bool ready = sync_datavolumes(machine);

    if (!instance && runs && ready)
        try_create(
            DC_KUBE_MACHINEINSTANCE,
            sim_yaml("{apiVersion: kubevirt.io/v1, kind: VirtualMachineInstance, metadata: "
                     "{namespace: %s, name: %s, ownerReferences: %s}, spec: %s}",
                     ns, sim_name(machine), make_owner(machine),
                     sim_dump(dc_json_at(machine, "spec.template.spec"))));
    if (!instance || dc_json_is_deleting(instance))
        return;
    if (!runs)
        sim_delete(instance);
    else if (!sim_get(DC_KUBE_POD, ns, pod))
        create_launcher(instance, pod);
}

static void sync_machines(void)
{
    sim_each (machine, DC_KUBE_VIRTUALMACHINE, NULL) {
        if (!dc_json_is_deleting(machine))
            sync_machine(machine);
    }
}

const struct sim_neighbour sim_virt_controller = {.name = "virt-controller",
                                                  .act = sync_machines};
