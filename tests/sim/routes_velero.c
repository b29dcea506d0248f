// SPDX-License-Identifier: Apache-2.0
/*
 * sim/routes_velero.c - backs up and restores a PVC as Velero does, with the decisions of the
 * real plugin. See Velero's pkg/backup/actions and pkg/restore/actions.
 */
#include "base/num.h"
#include "sim/neighbours/backup_tool.h"
#include "sim/routes.h"
#include "velero/restore.h"

const json_t *take_retained_snapshot(const json_t *claim)
{
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: velero-%s}, "
                   "spec: {source: {persistentVolumeClaimName: %s}}}",
                   sim_name(claim), sim_name(claim));

    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    return sim_patch(
        sim_get(DC_KUBE_SNAPSHOTCONTENT, NULL,
                dc_json_str(sim_latest(snapshot), "status.boundVolumeSnapshotContentName")),
        "{spec: {deletionPolicy: Retain}}");
}

static void restore_snapshot(const json_t *content, json_t *claim)
{
    const char *name = sim_text("restored-%s", sim_name(claim));
    json_t *copy = sim_strip_object(content);

    sim_put(copy, "metadata", json_pack("{ss}", "name", name));
    sim_put(copy, "spec.source",
            json_pack("{sO}", "snapshotHandle", dc_json_at(content, "status.snapshotHandle")));
    sim_put(copy, "spec.volumeSnapshotRef",
            json_pack("{ss ss}", "namespace", "app", "name", name));
    sim_restore_object(copy);
    sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: %s}, "
               "spec: {source: {volumeSnapshotContentName: %s}}}",
               name, name);
    sim_put(claim, "spec.dataSource",
            json_pack("{ss ss ss}", "apiGroup", DC_SNAPSHOT_GROUP, "kind", "VolumeSnapshot",
                      "name", name));
}

static json_t *strip_claim(const json_t *saved)
{
    static const char *const binding[] = {
        DC_ANNOTATION_BIND_COMPLETED, DC_ANNOTATION_BOUND_BY_CONTROLLER,
        DC_ANNOTATION_PROVISIONER, DC_ANNOTATION_BETA_PROVISIONER};
    json_t *claim = sim_strip_object(saved);

    for (size_t i = 0; i < DC_LEN(binding); i++)
        (void)json_object_del(dc_json_at(claim, "metadata.annotations"), binding[i]);
    sim_put(claim, "spec.volumeName", NULL);
    sim_put(claim, "spec.dataSource", NULL);
    sim_put(claim, "spec.dataSourceRef", NULL);
    return claim;
}

const json_t *restore_claim(const json_t *saved, enum velero_method method,
                            const json_t *content)
{
    json_t *claim = strip_claim(saved);
    const struct dc_velero_facts facts = {
        .claim = claim,
        .from_backup = saved,
        .restore = sim_yaml("{spec: {backupName: b}}"),
        .is_source_served = true,
        .file_backups = sim_keep(json_pack("[{s{s{ss}}}]", "spec", "tags", "backup",
                                           method == FILES ? "b" : "other")),
        .volumes = sim_keep(json_array())};

    if (method == CSI_SNAPSHOT)
        restore_snapshot(content, claim);
    if (method != FILES_WITHOUT_PLUGIN) {
        assert_true(dc_velero_change_claim(claim, saved, dc_velero_plan_claim(&facts).verdict));
        sim_require(sim_equal(claim, saved, "spec.dataSourceRef"),
                    "the PVC's manifest would not apply");
    }
    return sim_restore_object(claim);
}
