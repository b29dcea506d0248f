// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/lineage_traces.c - continues a volume's history when another controller has
 * replaced its PVC and carried the data over, or has recreated its PV.
 *
 * The predecessor is the volume that had the same role in an earlier snapshot. The role alone
 * is no evidence, because an empty volume can take it too. VM fields follow KubeVirt 1.9.
 */
#include "snapshots/lineage.h"

#include <string.h>

#include "runtime/storage/claim_data.h"

/* A VirtualMachineRestore sets this on the PVCs that it creates. */
#define LABEL_RESTORED_VM "restore.kubevirt.io/source-vm-name"

/* A volume of the new snapshot. */
struct successor {
    struct dc_view *view;
    const struct dc_ws_findings *found;
    const json_t *claim;
    const json_t *reference; /* Its item in the workload's `volumes`, or NULL. */
};

/* --- Roles --- */

/* Returns the item of `volumes` in a workload's or VMI's spec that references the PVC. */
static const json_t *find_reference(const json_t *workload, const char *claim)
{
    const json_t *template = dc_json_at(workload, "spec.template"), *volume;
    const json_t *volumes = dc_json_at(template ? template : workload, "spec.volumes");
    size_t i;

    json_array_foreach (volumes, i, volume) {
        const char *name = dc_workload_get_claim_name(volume);

        if (name && strcmp(name, claim) == 0)
            return volume;
    }
    return NULL;
}

/*
 * Returns the item of an earlier snapshot's status.volumes that had the volume's role, or NULL.
 * A role is a PVC name, an entry in the workload's `volumes`, or a VM's state.
 */
static const json_t *find_volume_with_same_role(const struct successor *s,
                                                const json_t *earlier)
{
    const json_t *items = dc_json_at(earlier, "status.volumes");
    const json_t *item = dc_json_find(items, "claimName", dc_name(s->claim));
    size_t i;

    if (item)
        return item;
    json_array_foreach (items, i, item) {
        const json_t *was = find_reference(dc_json_at(earlier, "status.workload"),
                                           dc_json_text_or_empty(item, "claimName"));

        if (json_equal(json_object_get(was, "name"), json_object_get(s->reference, "name")) ||
            dc_is_vm_state_pvc(
                s->claim, dc_json_label(json_object_get(item, "claim"), DC_LABEL_VM_STATE)))
            return item;
    }
    return NULL;
}

/* --- Evidence of a restore --- */

static bool is_from_volume_snapshot(const struct successor *s)
{
    const json_t *volume = json_object_get(s->found->volumes, dc_name(s->claim));

    return dc_json_text_is(s->claim, "spec.dataSource.kind", "VolumeSnapshot") &&
           dc_judge_claim_data(s->claim, volume) == DC_DATA_PRESENT;
}

static const json_t *get_volume_snapshot(const struct successor *s, const char *name)
{
    return dc_view_get(s->view, DC_KUBE_SNAPSHOT, dc_namespace(s->claim), name);
}

static const json_t *get_source_handle(const struct successor *s, const json_t *snapshot)
{
    return dc_json_at(
        dc_view_get(s->view, DC_KUBE_SNAPSHOTCONTENT, NULL,
                    dc_json_str(snapshot, "status.boundVolumeSnapshotContentName")),
        "spec.source.volumeHandle");
}

/* A VolumeSnapshot that is newer than the PVC has only the name of the PVC's source. */
static bool is_restored_from(const struct successor *s, const json_t *item)
{
    const json_t *source =
        get_volume_snapshot(s, dc_json_str(s->claim, "spec.dataSource.name"));
    const json_t *own = get_volume_snapshot(s, dc_json_str(item, "volumeSnapshotName"));

    return is_from_volume_snapshot(s) && dc_json_compare_creation(source, s->claim) <= 0 &&
           json_equal(get_source_handle(s, source), get_source_handle(s, own));
}

/* Unlike is_restored_from(), this still works after the VirtualMachineSnapshot is deleted. */
static bool is_restored_by_kubevirt(const struct successor *s)
{
    const char *vm = dc_json_label(s->claim, LABEL_RESTORED_VM);

    return vm && strcmp(vm, dc_name(s->found->workload)) == 0 && is_from_volume_snapshot(s);
}

/* --- Evidence of a recreated PV --- */

/*
 * Whether the PVC had the same storage in the earlier snapshot. The LINSTOR affinity controller
 * recreates a bound PV to change its node affinity (pkg/operations/replace_pv.go). A later PVC
 * does not count, because a file server can reuse a handle for an empty directory.
 */
static bool has_same_storage(const struct successor *s, const json_t *earlier,
                             const json_t *item)
{
    const json_t *volume = json_object_get(s->found->volumes, dc_name(s->claim));
    const json_t *own = get_volume_snapshot(s, dc_json_str(item, "volumeSnapshotName"));

    return dc_json_compare_creation(s->claim, earlier) <= 0 &&
           json_equal(get_source_handle(s, own), dc_json_at(volume, "spec.csi.volumeHandle"));
}

/* --- Evidence of a migration --- */

static const json_t *find_migration(const json_t *state, const char *claim)
{
    return dc_json_find(json_object_get(state, "migratedVolumes"),
                        "destinationPVCInfo.claimName", claim);
}

/* The VM lists its last storage migration, whatever the result. */
static const json_t *find_last_migration(const json_t *vm, const char *claim)
{
    return find_migration(dc_json_at(vm, "status.volumeUpdateState.volumeMigrationState"),
                          claim);
}

bool dc_ws_is_migration_target(const json_t *vm, const json_t *instance, const char *claim)
{
    return find_migration(json_object_get(instance, "status"), claim) ||
           (find_last_migration(vm, claim) &&
            (dc_json_has_condition(vm, "VolumesChange") ||
             dc_json_has_condition(vm, "ManualRecoveryRequired")));
}

/* A running guest gets another PVC only by a migration, or by hotplug. */
static bool was_replaced_while_running(const struct successor *s, const json_t *earlier)
{
    const json_t *instance = s->found->instance;
    const json_t *disk = find_reference(instance, dc_name(s->claim));

    if (!dc_json_at(instance, "status.migrationState") ||
        dc_json_compare_creation(instance, earlier) >= 0 ||
        dc_json_compare_creation(s->claim, earlier) < 0)
        return false;
    if (!disk)
        return dc_is_vm_state_pvc(s->claim, dc_name(instance));
    return !dc_json_bool(disk, "dataVolume.hotpluggable") &&
           !dc_json_bool(disk, "persistentVolumeClaim.hotpluggable") &&
           !json_object_get(disk, "memoryDump");
}

static bool is_replaced_by_kubevirt(const struct successor *s, const json_t *earlier,
                                    const json_t *item)
{
    const json_t *vm = s->found->workload;

    return dc_json_text_is(earlier, "status.sourceUID", dc_uid(vm)) &&
           (is_restored_by_kubevirt(s) || was_replaced_while_running(s, earlier) ||
            dc_json_text_is(find_last_migration(vm, dc_name(s->claim)),
                            "sourcePVCInfo.claimName",
                            dc_json_text_or_empty(item, "claimName")));
}

/* --- Searching the earlier snapshots --- */

/* An item of status.volumes, with its snapshot. */
struct predecessor {
    const json_t *snapshot, *item;
};

static void keep_newer_predecessor(struct predecessor *p, const json_t *snapshot,
                                   const json_t *item)
{
    if (dc_json_compare_creation(snapshot, p->snapshot) >= 0)
        *p = (struct predecessor){snapshot, item};
}

/* Returns the item whose lineage the volume continues, or NULL. */
static const json_t *find_predecessor(const struct successor *s, const struct dc_lineage *own,
                                      const json_t *snapshots)
{
    struct predecessor same = {0}, source = {0}, latest = {0};
    const json_t *earlier;
    size_t i;

    json_array_foreach (snapshots, i, earlier) {
        const json_t *item = find_volume_with_same_role(s, earlier);
        const struct dc_lineage l = dc_ws_parse_lineage(item);

        if (!item)
            continue;
        keep_newer_predecessor(&latest, earlier, item);
        if (dc_lineage_is_same(own, &l))
            keep_newer_predecessor(&same, earlier, item);
        else if (is_restored_from(s, item) || has_same_storage(s, earlier, item))
            keep_newer_predecessor(&source, earlier, item);
    }
    if (same.item || source.item)
        return same.item ? same.item : source.item;
    return is_replaced_by_kubevirt(s, latest.snapshot, latest.item) ? latest.item : NULL;
}

static void index_by_source(const json_t *snapshot, struct dc_keys *ret)
{
    char key[DC_WORKLOAD_SOURCE_SIZE];

    dc_keys_add(ret, dc_namespace(snapshot),
                dc_workload_source_text(dc_json_at(snapshot, "spec.source"), key));
}

const json_t *dc_ws_list_similar_snapshots(struct dc_view *v, const json_t *snapshot)
{
    static const struct dc_index by_source = {DC_KUBE_WORKLOADSNAPSHOT, index_by_source};
    char key[DC_WORKLOAD_SOURCE_SIZE];

    return dc_view_find(v, &by_source, dc_namespace(snapshot),
                        dc_workload_source_text(dc_json_at(snapshot, "spec.source"), key));
}

bool dc_ws_continue_histories(struct dc_view *v, const json_t *snapshot,
                              const struct dc_ws_findings *f, json_t *status)
{
    const json_t *snapshots = dc_ws_list_similar_snapshots(v, snapshot);
    bool is_stored = true;
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, item) {
        const char *name = dc_json_str(item, "claimName");
        const struct successor s = {v, f, dc_json_find(f->claims, "metadata.name", name),
                                    find_reference(f->workload, name)};
        const struct dc_lineage own = dc_ws_parse_lineage(item);
        const json_t *before = find_predecessor(&s, &own, snapshots);
        struct dc_lineage inherited = dc_ws_parse_lineage(before);

        inherited.is_ephemeral = own.is_ephemeral;
        if (own.replaced[0])
            memcpy(inherited.replaced, own.replaced, sizeof own.replaced);
        if (inherited.line[0] && strcmp(inherited.line, own.line) != 0)
            is_stored &= dc_json_put(
                dc_json_at(item, "claim.metadata.annotations"), DC_ANNOTATION_LINEAGE,
                dc_ws_inherit_lineage(inherited, dc_json_str(before, "claimName"), own.line));
    }
    return is_stored;
}
