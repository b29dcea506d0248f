// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_vm_states.c - snapshots, moves and restores of a VM that is paused, changed,
 * migrating or powered off, or whose disk another VM uses. The VM's disk contains "first" in the
 * snapshot "monday", and "later" afterwards.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "restores/restores.h"
#include "restores/sources.h"
#include "sim/neighbours/agent.h"
#include "sim/neighbours/kubevirt.h"
#include "snapshots/controller.h"

#define NS          "app"
#define VM          "{apiGroup: kubevirt.io, kind: VirtualMachine, name: vm}"
#define STOP        ", copy: {consistency: Stop}"
#define DISK(claim) "{name: root, persistentVolumeClaim: {claimName: " claim "}}"
#define PLUGGED(pvc) \
    "{name: more, persistentVolumeClaim: {claimName: " pvc ", hotpluggable: true}}"

static struct {
    const json_t *vm;
    const json_t *operation; /* The one that began during a migration. */
    unsigned boots;
    bool stays_off;
} world;

static const json_t *get_instance(void)
{
    return sim_get(DC_KUBE_MACHINEINSTANCE, NS, "vm");
}

static bool runs(void)
{
    return dc_json_text_is(get_instance(), "status.phase", "Running") &&
           !dc_json_is_deleting(get_instance());
}

static void check(const struct sim_change *change)
{
    world.boots += change->kind == DC_KUBE_MACHINEINSTANCE && !change->before;
    if (world.stays_off && change->kind == DC_KUBE_VIRTUALMACHINE)
        sim_require(sim_equal(change->before, change->after, "spec.runStrategy"),
                    "I30: the run strategy of a VM that is off has changed");
}

static const json_t *create_vm(const char *name, const char *strategy, const char *spec)
{
    const json_t *vm = sim_create_vm(sim_yaml("{kind: VirtualMachine, metadata: {namespace: " NS
                                              ", name: %s}, spec: "
                                              "{runStrategy: %s, template: {spec: {%s}}}}",
                                              name, strategy, spec));

    if (strcmp(strategy, "Manual") == 0)
        sim_patch_status(vm, "{stateChangeRequests: [{action: Start}]}");
    return vm;
}

static const json_t *create_snapshot(const char *name, const char *more)
{
    return sim_create("{kind: WorkloadSnapshot, metadata: {namespace: " NS ", name: %s}, spec: "
                      "{source: " VM ", acceptedLosses: [UntestedStorage]%s}}",
                      name, more);
}

static const json_t *create_restore(const char *what)
{
    return sim_create("{kind: WorkloadRestore, metadata: {namespace: " NS
                      ", name: r%zu}, spec: "
                      "{%s, target: " VM ", targetReadinessPolicy: StopTarget}}",
                      sim_count(DC_KUBE_WORKLOADRESTORE, NS), what);
}

/* `says` is a part of the operation's status. */
static const json_t *expect_end(const json_t *operation, const char *phase, const char *says)
{
    sim_await(dc_json_text_is(sim_latest(operation), "status.phase", "Succeeded") ||
              dc_json_text_is(sim_latest(operation), "status.phase", "Failed"));
    sim_settle();
    const json_t *status = json_object_get(sim_latest(operation), "status");

    sim_require(dc_json_text_is(status, "phase", phase) && strstr(sim_dump(status), says),
                "expected %s and \"%s\": %s", phase, says, sim_dump(status));
    return status;
}

static void prepare(const char *strategy, const char *devices)
{
    memset(&world, 0, sizeof world);
    sim_allow_faults(false);
    sim_create(
        "{kind: RoleBinding, metadata: {namespace: " NS ", name: restores}, roleRef: "
        "{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: decant-restores}, "
        "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
        "decant-controller}]}");
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_WR_FENCE_POLICY
               "}}");
    sim_create_filled_claim(NS, "root", "first");
    world.vm =
        create_vm("vm", strategy,
                  sim_text("domain: {devices: {%s}}, volumes: [" DISK("root") "]", devices));
    sim_await(runs());
    expect_end(create_snapshot("monday", ""), "Succeeded", "");
    sim_set_content(sim_get_vm_claim(world.vm, "root"), "later");
    sim_allow_faults(true);
}

static void expect_restored_guest(void)
{
    sim_await(runs());
    assert_string_equal(sim_content(sim_get_vm_claim(world.vm, "root")), "first");
}

/* --- State that only the VMI has --- */

static void expect_refusal(const char *says)
{
    sim_run_for(5 * SIM_SECOND);
    expect_end(create_snapshot(sim_text("s%zu", sim_count(DC_KUBE_WORKLOADSNAPSHOT, NS)), STOP),
               "Failed", says);
    assert_true(runs() && world.boots == 1);
}

static void refuse_what_would_not_come_back(void)
{
    prepare("Always", "");
    sim_patch(get_instance(), "{spec: {volumes: [" DISK("root") ", " PLUGGED("extra") "]}}");
    expect_refusal("runs with PVC extra");
    sim_patch(world.vm, "{spec: {template: {spec: {hostname: other}}}}");
    expect_refusal("RestartRequired");
    sim_set_vm_condition(get_instance(), "Paused", true);
    expect_refusal("is paused");

    expect_end(create_restore("snapshotName: monday"), "Succeeded", "");
    expect_restored_guest();
}

static void refuse_a_vm_that_was_paused_meanwhile(void)
{
    prepare("Always", "");
    sim_patch_status(world.vm, "{snapshotInProgress: other}");
    const json_t *snapshot = create_snapshot("tuesday", STOP);

    sim_await(strstr(dc_json_text_or_empty(sim_latest(snapshot), "status.copy.message"),
                     "VirtualMachineSnapshot"));
    sim_set_vm_condition(get_instance(), "Paused", true);
    sim_patch_status(world.vm, "{snapshotInProgress: null}");
    expect_end(snapshot, "Failed", "is paused");
    assert_true(runs() && world.boots == 1);
}

/* --- A guest that has powered off --- */

static void leave_a_vm_off(const char *strategy)
{
    prepare(strategy, "");
    sim_power_off_vm(world.vm);
    sim_settle();
    world.stays_off = true;
    expect_end(create_snapshot("tuesday", ""), "Succeeded", "the VM was off");
    expect_end(create_snapshot("wednesday", STOP), "Succeeded", "");
    expect_end(create_restore("snapshotName: monday"), "Succeeded", "");
    expect_end(create_restore("move: {size: 2Gi}"), "Succeeded", "");
    assert_string_equal(sim_content(sim_get_vm_claim(world.vm, "root")), "first");
    assert_int_equal(world.boots, 1);
    world.stays_off = false;
}

static void leave_once_off(void)
{
    leave_a_vm_off("Once");
}

static void leave_manual_off(void)
{
    leave_a_vm_off("Manual");
}

static void leave_rerun_on_failure_off(void)
{
    leave_a_vm_off("RerunOnFailure");
}

/* With a pending request to start, KubeVirt would change Halted to Always. */
static void wait_for_a_restart(void)
{
    prepare("RerunOnFailure", "");
    sim_pause(&sim_virt_controller, true);
    sim_patch_status(world.vm,
                     "{stateChangeRequests: [{action: Stop, uid: %s}, {action: Start}]}",
                     sim_uid(get_instance()));
    const json_t *restore = create_restore("snapshotName: monday");

    sim_await(strstr(sim_dump(sim_latest(restore)), "to stop or restart"));
    sim_pause(&sim_virt_controller, false);
    expect_end(restore, "Succeeded", "");
    expect_restored_guest();
    assert_true(dc_json_text_is(sim_latest(world.vm), "spec.runStrategy", "RerunOnFailure"));
}

/* --- Migrations --- */

static void expect_wait(const json_t *operation, const char *says)
{
    world.operation = operation;
    sim_await(strstr(sim_dump(sim_latest(operation)), says));
    sim_run_for(30 * SIM_SECOND);
    assert_true(runs() && world.boots == 1);
}

static void begin_snapshot(void)
{
    expect_wait(create_snapshot("tuesday", STOP), "waiting for the live migration");
}

/* The migration moves the TPM state to a new PVC, and leaves the old one Terminating. */
static void wait_for_a_live_migration(void)
{
    prepare("Always", "tpm: {persistent: true}");
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "snapshots"));
    sim_set_content(sim_get_vm_claim(world.vm, SIM_STATE_VOLUME), "sealed");
    sim_migrate_vm(world.vm, NULL, begin_snapshot);
    expect_end(world.operation, "Succeeded",
               sim_name(sim_get_vm_claim(world.vm, SIM_STATE_VOLUME)));
    assert_true(runs() && world.boots == 2);
}

static void begin_restore(void)
{
    expect_wait(create_restore("snapshotName: monday"), "waiting for the volume migration");
}

static void wait_for_a_volume_migration(void)
{
    prepare("Always", "");
    sim_migrate_vm(world.vm, "root", begin_restore);
    expect_end(world.operation, "Succeeded", "");
    expect_restored_guest();
}

static void crash_guest(void)
{
    sim_patch_status(get_instance(), "{phase: Failed}");
}

static void interrupt_a_migration(void)
{
    sim_migrate_vm(world.vm, "root", crash_guest);
    sim_settle();
    assert_true(!get_instance() &&
                dc_json_has_condition(sim_latest(world.vm), "ManualRecoveryRequired"));
}

/* The snapshot has the migration strategy, and a PVC that is not the migration's source. */
static void recover_from_an_interrupted_migration(void)
{
    prepare("Always", "");
    sim_allow_faults(false);
    sim_migrate_vm(world.vm, "root", NULL);
    sim_set_content(sim_get_vm_claim(world.vm, "root"), "first");
    expect_end(create_snapshot("tuesday", ""), "Succeeded", "");
    sim_migrate_vm(world.vm, "root", NULL);
    sim_set_content(sim_get_vm_claim(world.vm, "root"), "later");
    interrupt_a_migration();
    sim_allow_faults(true);
    expect_end(create_restore("snapshotName: tuesday"), "Succeeded", "");
    expect_restored_guest();
}

/* --- Hotplug pods --- */

static void find_a_disk_in_a_rescue_vm(void)
{
    prepare("Always", "");
    sim_patch(world.vm, "{spec: {runStrategy: Halted}}");
    sim_await(!get_instance());
    create_vm("rescue", "Always", "domain: {devices: {}}, volumes: [" PLUGGED("root") "]");
    sim_settle();
    const json_t *status =
        expect_end(create_snapshot("tuesday", ""), "Succeeded", "hp-volume-");

    assert_null(
        dc_json_find(json_object_get(status, "sourceIndications"), "indication", "Stopped"));
    expect_end(create_snapshot("wednesday", STOP), "Failed", "pod hp-volume-");
}

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &claims},
                                                         {&dc_snapshots_controller, NULL},
                                                         {&dc_restores_controller, NULL},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_virt_controller,
    &sim_agent,  NULL};

#define SCENARIO(function)                                                       \
    {                                                                            \
        .name = #function, .controllers = controllers, .neighbours = neighbours, \
        .run = function, .check = check, .max_runs = 3                           \
    }

static const struct sim_scenario scenarios[] = {
    SCENARIO(refuse_what_would_not_come_back),
    SCENARIO(refuse_a_vm_that_was_paused_meanwhile),
    SCENARIO(leave_once_off),
    SCENARIO(leave_manual_off),
    SCENARIO(leave_rerun_on_failure_off),
    SCENARIO(wait_for_a_restart),
    SCENARIO(wait_for_a_live_migration),
    SCENARIO(wait_for_a_volume_migration),
    SCENARIO(recover_from_an_interrupted_migration),
    SCENARIO(find_a_disk_in_a_rescue_vm),
};

SIM_MAIN(scenarios)
