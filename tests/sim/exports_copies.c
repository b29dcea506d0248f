// SPDX-License-Identifier: Apache-2.0
/* sim/exports_copies.c - an export's temporary copy must not be bound to an unrelated PV. */
#include "runtime/names.h"
#include "sim/exports_fixture.h"

/* Kubernetes binds a PVC to any Available PV that its selector allows, whatever its source is. */
static const json_t *create_available_volume(void)
{
    sim_set_content_at("other", "somebody else's");
    return sim_create(
        "{kind: PersistentVolume, metadata: {name: other}, spec: {csi: {driver: " SIM_DRIVER
        ", volumeHandle: other}, "
        "storageClassName: fast, volumeMode: Block, accessModes: [ReadWriteOnce], capacity: "
        "{storage: 1Gi}}}");
}

void leaves_an_available_volume(void)
{
    prepare_backups("shop");
    const json_t *volume = create_available_volume();

    sim_pause(&copier, true);
    const json_t *export = back_up("shop", "monday", "db");
    sim_run_for(SIM_MINUTE);
    assert_true(dc_json_text_is(sim_latest(volume), "status.phase", "Available"));
    sim_pause(&copier, false);
    sim_await(export_is(export, "Succeeded", "Pushed"));
}

/* The label stands in for a PVC of an earlier release, which has no selector. */
void refuses_an_unpopulated_copy(void)
{
    prepare_backups("shop");
    sim_patch(create_available_volume(),
              "{metadata: {labels: {" DC_LABEL_TEMPORARY ": none}}}");
    sim_pause(&copier, true);
    const json_t *export = back_up("shop", "monday", "db");
    sim_await(dc_json_text_is(sim_get(DC_KUBE_PV, NULL, "other"), "status.phase", "Bound"));
    sim_run_for(SIM_MINUTE); /* The binder updates the PVC after the PV. */
    sim_pause(&copier, false);
    sim_await(export_is(export, "Pending", "Unsupported") &&
              export_says(export, "not populated"));

    const json_t *ref = dc_json_at(sim_get(DC_KUBE_PV, NULL, "other"), "spec.claimRef");
    sim_delete(sim_get(DC_KUBE_PVC, "shop", dc_json_str(ref, "name")));
    sim_await(export_is(export, "Succeeded", "Pushed"));
}
