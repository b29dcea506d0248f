// SPDX-License-Identifier: Apache-2.0
/*
 * cdi_kinds.c - scenarios in which the DataVolume CRD is deleted, or taken over by CDI. PVCs
 * must survive.
 */
#include "runtime/names.h"
#include "sim/cdi.h"

static const json_t *prepare_machine(void)
{
    sim_allow_faults(false);
    const json_t *machine = create_machine("disk", HTTP, SIZED, false);
    sim_await(has_phase(datavolume_of(machine), "Succeeded"));
    sim_settle();
    guard_object(claim_of(machine));
    sim_allow_faults(true);
    return machine;
}

static void delete_kind(const json_t *machine)
{
    const json_t *crd = sim_get(DC_KUBE_CRD, NULL, "datavolumes.cdi.kubevirt.io");

    sim_delete(crd);
    sim_await(!sim_latest(crd));
    sim_run_for(10 * SIM_SECOND);
    assert_null(json_array_get(dc_json_at(claim_of(machine), "metadata.ownerReferences"), 0));
    assert_true(holds_content(claim_of(machine), IMAGE));
}

/*
 * Orphaning the PVC is not enough, because virt-controller recreates the DataVolume, which
 * adopts it.
 */
static void vm_keeps_its_disk(void)
{
    const json_t *machine = prepare_machine(), *first = datavolume_of(machine);

    sim_delete_with(first, DC_KUBE_ORPHAN);
    sim_await(!sim_latest(first) && datavolume_of(machine) &&
              sim_is_owned_by(claim_of(machine), datavolume_of(machine)));
    delete_kind(machine);
}

/* As when a GitOps tool removes deploy/cdi together with its CRDs. */
static void roles_are_removed_with_the_crd(void)
{
    const json_t *machine = prepare_machine();

    sim_stop_controller();
    sim_delete(sim_get(SIM_CLUSTERROLEBINDING, NULL, "decant-datavolumes"));
    sim_delete(sim_get(DC_KUBE_CRD, NULL, "datavolumes.cdi.kubevirt.io"));
    sim_settle();
    sim_start_controller(NULL);
    delete_kind(machine);
}

/*
 * Runs the uninstall hook, as helm uninstall does. After a reinstall, the PVC is deleted with
 * its DataVolume again.
 */
static void release_claims(const json_t *dv)
{
    static const char *const args[] = {"--release-claims", NULL};

    sim_allow_faults(false);
    sim_stop_controller();
    sim_start_controller(args);
    sim_await(!sim_runtime());
    assert_true(sim_has_finalizer(sim_latest(dv), "orphan"));
    assert_false(sim_has_finalizer(sim_latest(dv), DC_DATAVOLUME_FINALIZER));
}

static void crd_is_deleted_after_decant(void)
{
    const json_t *machine = prepare_machine(), *dv = datavolume_of(machine);

    release_claims(dv);
    sim_start_controller(NULL);
    sim_await(sim_has_finalizer(sim_latest(dv), DC_DATAVOLUME_FINALIZER));
    assert_false(sim_has_finalizer(sim_latest(dv), "orphan"));
    release_claims(dv);
    delete_kind(machine);
    sim_start_controller(NULL);
}

/* CDI's operator labels the CRDs that it finds. */
static void cdi_takes_over_the_crds(void)
{
    const json_t *disk = prepare_disk("first");

    sim_allow_faults(false);
    sim_patch(sim_get(DC_KUBE_CRD, NULL, "datavolumes.cdi.kubevirt.io"),
              "{metadata: {labels: {operator.cdi.kubevirt.io/updateVersion: v1.66.0}}}");
    sim_await(!sim_runtime());
    sim_start_controller(NULL);
    const json_t *dv = create_datavolume("theirs", BLANK, SIZED);
    sim_settle();
    assert_null(claim_of(dv));
    release_claims(disk);
    sim_start_controller(NULL);

    sim_patch(sim_get(DC_KUBE_CRD, NULL, "datavolumes.cdi.kubevirt.io"),
              "{metadata: {labels: {operator.cdi.kubevirt.io/updateVersion: null, "
              "app.kubernetes.io/part-of: acme}}}");
    sim_await(has_phase(dv, "Succeeded"));
}

const struct sim_scenario kind_scenarios[] = {
    /* Controllers poll for a missing CRD. */
    {SCENARIO(vm_keeps_its_disk), .allows = SIM_POLLING},
    {SCENARIO(roles_are_removed_with_the_crd), .allows = SIM_FORBIDDEN | SIM_POLLING,
     .max_runs = 3},
    {SCENARIO(crd_is_deleted_after_decant), .allows = SIM_EXIT | SIM_POLLING, .max_runs = 1},
    {SCENARIO(cdi_takes_over_the_crds), .allows = SIM_EXIT, .max_runs = 1},
    {0},
};
