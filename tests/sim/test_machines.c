// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_machines.c - VMs from a golden image to a restore, with a KubeVirt that recreates
 * each missing DataVolume at once. The image contains "golden". A VM contains "first" in the
 * snapshot "monday", and "later" afterwards.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "datasources/datasources.h"
#include "datavolumes/controller.h"
#include "profiles/profiles.h"
#include "restores/restores.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/kubevirt.h"
#include "snapshots/controller.h"

#define NS     "app"
#define IMAGES "images"
#define TARGET "target: {apiGroup: kubevirt.io, kind: VirtualMachine, name: %s}"

static const char *boots_from; /* The content that a VM must find on its disk when it starts. */

static const json_t *get_machine(const char *name)
{
    return sim_get(DC_KUBE_VIRTUALMACHINE, NS, name);
}

static bool shows(const char *machine, const char *status)
{
    return dc_json_text_is(get_machine(machine), "status.printableStatus", status);
}

static const json_t *find_disk(const json_t *pod)
{
    return sim_get(DC_KUBE_PVC, NS,
                   dc_json_text_or_empty(json_array_get(dc_json_at(pod, "spec.volumes"), 0),
                                         "persistentVolumeClaim.claimName"));
}

static void check(const struct sim_change *change)
{
    const json_t *after = change->after;

    if (change->kind == DC_KUBE_VIRTUALMACHINE)
        sim_require(!dc_json_text_is(after, "status.printableStatus", "DataVolumeError"),
                    "machine %s shows an error where there is none", sim_name(after));
    if (change->kind != DC_KUBE_POD || !dc_json_text_is(after, "metadata.namespace", NS) ||
        !dc_json_text_is(after, "status.phase", "Running") ||
        dc_json_text_is(change->before, "status.phase", "Running"))
        return;

    const char *content = find_disk(after) ? sim_content(find_disk(after)) : NULL;
    sim_require(content && strcmp(content, boots_from) == 0,
                "I14: %s starts on \"%s\", not on \"%s\"", sim_name(after),
                content ? content : "", boots_from);
}

/* --- Preparations --- */

static void bind_role(const char *ns, const char *role, const char *subject)
{
    sim_create("{kind: RoleBinding, metadata: {namespace: %s, name: %s}, roleRef: {apiGroup: "
               "rbac.authorization.k8s.io, "
               "kind: ClusterRole, name: %s}, subjects: [{kind: ServiceAccount, %s}]}",
               ns, role, role, subject);
}

/*
 * The controller trusts the admission policy only for DataVolumes created some seconds after
 * it.
 */
static void publish_image(void)
{
    sim_create_file("deploy/cdi/admission.yaml");
    sim_run_for(SIM_MINUTE);
    sim_create("{kind: DataSource, metadata: {namespace: " IMAGES
               ", name: latest}, spec: {source: {dataSource: {name: os}}}}");
    sim_create("{kind: DataSource, metadata: {namespace: " IMAGES
               ", name: os}, spec: {source: {pvc: {name: os-1}}}}");
    sim_create_filled_claim(IMAGES, "os-1", "golden");
}

static void grant_image(void)
{
    sim_create("{kind: ClusterRole, metadata: {name: cloner}, rules: [{apiGroups: "
               "[cdi.kubevirt.io], resources: [datavolumes/source], verbs: [create]}]}");
    bind_role(IMAGES, "cloner", "namespace: " NS ", name: default");
}

static void create_machine(const char *class)
{
    boots_from = "golden";
    sim_create("{kind: VirtualMachine, metadata: {namespace: " NS
               ", name: vm}, spec: {runStrategy: Always, "
               "dataVolumeTemplates: [{metadata: {name: root}, spec: {sourceRef: {kind: "
               "DataSource, namespace: " IMAGES ", name: latest}, "
               "storage: {storageClassName: %s, resources: {requests: {storage: 1Gi}}}}}], "
               "template: {spec: {priorityClassName: high, "
               "domain: {devices: {}}, "
               "volumes: [{name: root, dataVolume: {name: root}}]}}}}",
               class);
}

static void prepare_snapshot(const char *class)
{
    sim_allow_faults(false);
    publish_image();
    grant_image();
    create_machine(class);
    bind_role(NS, "decant-restores", "namespace: decant-system, name: decant-controller");
    sim_await(shows("vm", "Running"));
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "root"), "first");

    const json_t *snapshot =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: monday}, "
                   "spec: {source: {apiGroup: kubevirt.io, kind: VirtualMachine, name: vm}, "
                   "acceptedLosses: [UntestedStorage]}}");
    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "root"), "later");
    sim_settle();
    boots_from = "first";
    sim_allow_faults(true);
}

/* Afterwards the VM runs, and its DataVolume owns its disk. */
static void restore_and_start(const char *machine, const char *disk)
{
    const json_t *restore = sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                                       ", name: to-%s}, spec: {snapshotName: monday, " TARGET
                                       ", targetReadinessPolicy: StopTarget}}",
                                       machine, machine);

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    sim_patch(get_machine(machine), "{spec: {runStrategy: Always}}");
    sim_await(shows(machine, "Running"));
    sim_settle();

    const json_t *claim = sim_get(DC_KUBE_PVC, NS, disk),
                 *dv = sim_get(DC_KUBE_DATAVOLUME, NS, disk);
    assert_true(claim && dv && sim_is_owned_by(claim, dv) &&
                sim_is_owned_by(dv, get_machine(machine)));
    assert_string_equal(sim_content(claim), "first");
    assert_true(dc_json_text_is(dv, "status.phase", "Succeeded"));
}

/* --- Scenarios --- */

static void boot_from_a_golden_image(void)
{
    create_machine("late");
    sim_settle();
    publish_image();
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_DATAVOLUME, NS), 0);
    grant_image();
    sim_await(shows("vm", "Running"));
    assert_string_equal(dc_json_annotation(sim_get(DC_KUBE_PVC, NS, "root"),
                                           "cdi.kubevirt.io/storage.pod.priorityclassname"),
                        "high");
}

/* The image's StorageClass waits for a consumer, so the image has no volume yet. */
static void wait_for_the_import(void)
{
    publish_image();
    grant_image();
    sim_source("http://images.example.org/os")->content = "golden";
    sim_delete(sim_get(DC_KUBE_PVC, IMAGES, "os-1"));
    sim_await(!sim_get(DC_KUBE_PVC, IMAGES, "os-1"));
    sim_create("{kind: DataVolume, metadata: {namespace: " IMAGES
               ", name: os-1}, spec: {source: {http: {url: "
               "'http://images.example.org/os'}}, storage: {storageClassName: late, resources: "
               "{requests: {storage: 1Gi}}}}}");
    sim_settle();
    create_machine("fast");
    sim_settle();
    assert_true(shows("vm", "Provisioning"));
    assert_non_null(sim_get(DC_KUBE_PVC, NS, "root"));
    sim_patch(sim_get(DC_KUBE_PVC, IMAGES, "os-1"),
              "{metadata: {annotations: {volume.kubernetes.io/selected-node: node-1}}}");
    sim_await(shows("vm", "Running"));
}

/*
 * While the PVC is being replaced, KubeVirt and the DataVolume could populate a new one from
 * the image.
 */
static void restore_in_place(void)
{
    prepare_snapshot("fast");
    restore_and_start("vm", "root");
}

static void restore_with_wait_for_first_consumer(void)
{
    prepare_snapshot("late");
    restore_and_start("vm", "root");
}

static void restore_a_copy_without_permission_to_clone(void)
{
    prepare_snapshot("fast");
    sim_delete(sim_get(SIM_ROLEBINDING, IMAGES, "cloner"));
    restore_and_start("copy", "copy-root");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "root")), "later");
}

static void restore_a_deleted_vm(void)
{
    prepare_snapshot("fast");
    sim_delete(get_machine("vm"));
    sim_await(sim_count(DC_KUBE_PVC, NS) == 0);
    restore_and_start("vm", "root");
}

static void restore_a_vm_whose_image_is_gone(void)
{
    prepare_snapshot("fast");
    sim_delete(get_machine("vm"));
    sim_delete(sim_get(DC_KUBE_NAMESPACE, NULL, IMAGES));
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 0);
    restore_and_start("vm", "root");
}

/* --- Undo --- */

#define STATE_OF "persistent-state-for"

static void set_disks(const char *volumes, const char *memory)
{
    const char *spec = sim_text("{runStrategy: Halted, template: {spec: {domain: {devices: {}, "
                                "memory: {guest: %s}}, volumes: [%s]}}}",
                                memory, volumes);

    if (get_machine("vm"))
        sim_patch(get_machine("vm"), "{spec: %s}", spec);
    else
        sim_create("{kind: VirtualMachine, metadata: {namespace: " NS ", name: vm}, spec: %s}",
                   spec);
}

static const char *name_disk(const char *claim)
{
    return sim_text("{name: %s, persistentVolumeClaim: {claimName: %s}}", claim, claim);
}

/* Imitates KubeVirt's own restore, which gives each PVC a new name. */
static void switch_to_claims(const char *suffix)
{
    const char *disk = sim_text("disk-%s", suffix), *state = sim_text("state-%s", suffix);

    sim_each (claim, DC_KUBE_PVC, NS)
        sim_patch(claim, "{metadata: {labels: {" STATE_OF ": null}}}");
    sim_create_filled_claim(NS, disk, disk);
    sim_patch(sim_create_filled_claim(NS, state, state),
              "{metadata: {labels: {" STATE_OF ": vm}}}");
    set_disks(name_disk(disk), "1Gi");
}

static void take_snapshot(const char *name)
{
    const json_t *snapshot =
        sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: %s}, "
                   "spec: {source: {apiGroup: kubevirt.io, kind: VirtualMachine, name: vm}}}",
                   name);

    sim_await(dc_json_has_condition(sim_latest(snapshot), "Ready"));
}

/* Returns the restore's status. */
static const json_t *restore_with(const char *snapshot, const char *machine, const char *more)
{
    const json_t *restore =
        sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS ", name: r%zu}, spec: "
                   "{snapshotName: %s, " TARGET ", targetReadinessPolicy: StopTarget%s}}",
                   sim_count(DC_KUBE_WORKLOADRESTORE, NS), snapshot, machine, more);

    sim_await(dc_json_text_is(sim_latest(restore), "status.phase", "Succeeded"));
    sim_settle();
    return json_object_get(sim_latest(restore), "status");
}

static const json_t *restore_to(const char *snapshot, const char *machine)
{
    return restore_with(snapshot, machine, "");
}

static const json_t *undo(const json_t *status)
{
    assert_true(dc_json_text_is(status, "undo.phase", "Ready") &&
                !dc_json_at(status, "undo.message"));
    return restore_to(dc_json_str(status, "undo.snapshotName"), "vm");
}

/* Describes the content of the VM's disks and of its state PVCs. */
static const char *describe_guest(void)
{
    const json_t *spec = dc_json_at(get_machine("vm"), "spec.template.spec"), *volume;
    const char *text = dc_json_str(spec, "domain.memory.guest");
    size_t i;

    json_array_foreach (json_object_get(spec, "volumes"), i, volume)
        text = sim_text(
            "%s %s", text,
            sim_content(sim_get(DC_KUBE_PVC, NS,
                                dc_json_str(volume, "persistentVolumeClaim.claimName"))));
    sim_each (claim, DC_KUBE_PVC, NS)
        if (json_equal(json_object_get(dc_json_at(claim, "metadata.labels"), STATE_OF),
                       sim_yaml("vm")))
            text = sim_text("%s, %s", text, sim_content(claim));
    return text;
}

static void begin_with_state(void)
{
    sim_allow_faults(false);
    switch_to_claims("a");
    bind_role(NS, "decant-restores", "namespace: decant-system, name: decant-controller");
    take_snapshot("a");
}

static void undo_a_switch_of_claims(void)
{
    begin_with_state();
    switch_to_claims("b");
    take_snapshot("b");
    sim_delete(sim_get(DC_KUBE_PVC, NS, "disk-a"));
    sim_delete(sim_get(DC_KUBE_PVC, NS, "state-a"));
    sim_await(sim_count(DC_KUBE_PVC, NS) == 2);
    const json_t *switched = restore_to("a", "vm");
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "disk-a"), "work");
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "state-a"), "sealed");

    sim_allow_faults(true);
    const json_t *back = restore_to("b", "vm");
    sim_allow_faults(false);
    assert_string_equal(describe_guest(), "1Gi disk-b, state-b");
    const json_t *undone = undo(back);
    assert_string_equal(describe_guest(), "1Gi work, sealed");
    undo(undone);
    assert_string_equal(describe_guest(), "1Gi disk-b, state-b");
    restore_with("a", "vm",
                 sim_text(", replaceClaimUIDs: ['%s', '%s']",
                          sim_uid(sim_get(DC_KUBE_PVC, NS, "disk-a")),
                          sim_uid(sim_get(DC_KUBE_PVC, NS, "state-a"))));
    undo(switched); /* That restore has replaced no data. */
    assert_string_equal(describe_guest(), "1Gi disk-b, state-b");
}

static void undo_without_an_unplugged_disk(void)
{
    begin_with_state();
    sim_create_filled_claim(NS, "plugged", "old");
    set_disks(sim_text("%s, %s", name_disk("disk-a"), name_disk("plugged")), "1Gi");
    take_snapshot("plugged");
    sim_set_content(sim_get(DC_KUBE_PVC, NS, "plugged"), "new");
    set_disks(name_disk("disk-a"), "2Gi");

    const json_t *restored = restore_to("plugged", "vm");
    assert_string_equal(describe_guest(), "1Gi disk-a old, state-a");
    sim_allow_faults(true);
    undo(restored);
    assert_string_equal(describe_guest(), "2Gi disk-a, state-a");
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "plugged")), "new");
}

static void warn_that_a_copy_has_no_tpm(void)
{
    begin_with_state();
    sim_allow_faults(true);
    const json_t *status = restore_to("a", "twin");

    assert_non_null(strstr(dc_json_text_or_empty(status, "warning"), "empty TPM"));
    assert_non_null(strstr(sim_dump(json_object_get(status, "conditions")), "empty TPM"));
    sim_allow_faults(false);
    assert_null(json_object_get(restore_to("a", "vm"), "warning"));
}

/* --- Together with KubeVirt's own operations --- */

static void restore_a_clone_with_every_kind_of_disk(void)
{
    static const char *const disks[] = {"root", "base", "plugged", SIM_STATE_VOLUME};

    sim_allow_faults(false);
    boots_from = "first";
    sim_create_filled_claim(NS, "root", "first");
    sim_create_filled_claim(NS, "base", "first");
    sim_create_filled_claim(NS, "plugged", "first");
    bind_role(NS, "decant-restores", "namespace: decant-system, name: decant-controller");
    sim_create_instancetype(NULL, "small");
    const json_t *original = sim_create(
        "{kind: VirtualMachine, metadata: {namespace: " NS
        ", name: original}, spec: {runStrategy: Manual, instancetype: {name: small}, "
        "template: {spec: {domain: {devices: {tpm: {persistent: true}}}, volumes: [%s]}}}}",
        name_disk("root"));
    sim_restore_vm(sim_snapshot_vm(original), "vm", SIM_RANDOMIZE_NAMES);
    const json_t *vm = get_machine("vm");
    sim_patch(vm,
              "{spec: {runStrategy: Once, template: {spec: {volumes: [{name: root, "
              "persistentVolumeClaim: {claimName: %s}}, "
              "{name: base, ephemeral: {persistentVolumeClaim: {claimName: base}}}, {name: "
              "plugged, persistentVolumeClaim: {claimName: plugged, hotpluggable: true}}]}}}}",
              sim_name(sim_get_vm_claim(vm, "root")));
    sim_await(sim_count(DC_KUBE_POD, NS) == 2);
    sim_settle();
    sim_set_content(sim_get_vm_claim(vm, SIM_STATE_VOLUME), "first");
    take_snapshot("monday");
    sim_migrate_vm(vm, NULL, NULL);
    sim_settle();
    for (size_t i = 0; i < DC_LEN(disks); i++)
        sim_set_content(sim_get_vm_claim(vm, disks[i]), "later");

    sim_allow_faults(true);
    restore_to("monday", "vm");
    sim_await(shows("vm", "Running"));
    for (size_t i = 0; i < DC_LEN(disks); i++)
        assert_string_equal(sim_content(sim_get_vm_claim(vm, disks[i])), "first");
    assert_true(shows("original", "Stopped"));
}

static void end_snapshot_by_kubevirt(void *unused)
{
    (void)unused;
    assert_true(shows("vm", "Running"));
    assert_string_equal(sim_content(sim_get(DC_KUBE_PVC, NS, "root")), "later");
    sim_patch_status(get_machine("vm"), "{snapshotInProgress: null}");
}

/* KubeVirt's webhook does not let anybody stop the VM meanwhile. */
static void wait_for_a_snapshot_by_kubevirt(void)
{
    prepare_snapshot("fast");
    sim_patch_status(get_machine("vm"), "{snapshotInProgress: other}");
    sim_after(SIM_MINUTE, end_snapshot_by_kubevirt, NULL);
    restore_and_start("vm", "root");
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},   {&dc_datavolumes_controller, NULL},
    {&dc_kept_claims_controller, NULL}, {&dc_datasources_controller, NULL},
    {&dc_profiles_controller, NULL},    {&dc_snapshots_controller, NULL},
    {&dc_restores_controller, NULL},    {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_virt_controller,
    &sim_agent,  NULL};

/* Other scenarios cover populating a PVC. */
static bool is_own_write(const struct sim_request *r)
{
    return r->ns && strcmp(r->ns, NS) == 0 && r->kind != DC_KUBE_POPULATION;
}

#define SCENARIO(function, runs)                                                    \
    {                                                                               \
        .name = #function, .controllers = controllers, .neighbours = neighbours,    \
        .run = function, .check = check, .explores = is_own_write, .max_runs = runs \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(boot_from_a_golden_image, 3),
    SCENARIO(wait_for_the_import, 1),
    SCENARIO(restore_in_place, 12),
    SCENARIO(restore_with_wait_for_first_consumer, 3),
    SCENARIO(restore_a_copy_without_permission_to_clone, 4),
    SCENARIO(restore_a_deleted_vm, 4),
    SCENARIO(restore_a_vm_whose_image_is_gone, 3),
    SCENARIO(undo_a_switch_of_claims, 3),
    SCENARIO(undo_without_an_unplugged_disk, 3),
    SCENARIO(restore_a_clone_with_every_kind_of_disk, 3),
    SCENARIO(wait_for_a_snapshot_by_kubevirt, 3),
    SCENARIO(warn_that_a_copy_has_no_tpm, 1),
};

SIM_MAIN(scenarios)
