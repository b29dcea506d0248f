// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/group_snapshots.c - VolumeGroupSnapshots, without their contents. Based on
 * pkg/common-controller/groupsnapshot_controller_helper.go in external-snapshotter 8.7.
 *
 * It adds a finalizer, snapshots the labelled PVCs, creates a VolumeSnapshot without a class
 * for each, and marks the group as ready. The VolumeSnapshots may become ready after the group.
 */
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"

#define BOUND    "groupsnapshot.storage.kubernetes.io/volumegroupsnapshot-bound-protection"
#define IN_GROUP "snapshot.storage.kubernetes.io/volumesnapshot-in-group-protection"

/* The name also serves as the snapshot's handle. */
static const char *name_member(const json_t *group, const json_t *claim)
{
    return sim_text("snapshot-%s-%s", sim_uid(group), sim_name(claim));
}

static void report_error(const json_t *group, const char *message)
{
    if (!dc_json_at(group, "status.error"))
        sim_patch_status(group, "{readyToUse: false, error: {message: %s, time: '%s'}}",
                         message, sim_timestamp());
}

static void cut_group(const json_t *group)
{
    size_t n = 0;

    sim_each (claim, DC_KUBE_PVC, sim_namespace(group))
        if (sim_matches(dc_json_at(group, "spec.source.selector"), claim) &&
            sim_is_at_snapshot_limit(sim_get_handle(claim))) {
            report_error(group, "too many snapshots");
            return;
        }
    sim_each (claim, DC_KUBE_PVC, sim_namespace(group))
        if (sim_matches(dc_json_at(group, "spec.source.selector"), claim)) {
            sim_set_content_at(name_member(group, claim), sim_content(claim));
            n++;
        }
    if (n > 0)
        sim_patch_status(group, "{readyToUse: false, creationTime: '%s', error: null}",
                         sim_timestamp());
    else
        report_error(group, "no claim is selected");
}

static void create_member(const json_t *group, const json_t *claim)
{
    const char *name = name_member(group, claim);
    const json_t *snapshot = sim_create(
        "{kind: VolumeSnapshot, metadata: {namespace: %s, name: %s, finalizers: [" IN_GROUP
        "], ownerReferences: [%s]}, "
        "spec: {source: {persistentVolumeClaimName: %s}}}",
        sim_namespace(group), name, sim_owner_reference(group), sim_name(claim));
    const json_t *content = sim_create(
        "{kind: VolumeSnapshotContent, metadata: {name: %s, annotations: {" DC_GROUP_SNAPSHOTS
        "/volumeGroupSnapshotHandle: group}}, "
        "spec: {driver: " SIM_DRIVER ", deletionPolicy: Delete, source: {volumeHandle: '%s'}, "
        "volumeSnapshotRef: {namespace: %s, name: %s, uid: '%s'}}}",
        name, sim_get_handle(claim), sim_namespace(group), name, sim_uid(snapshot));

    sim_patch_status(content,
                     "{snapshotHandle: %s, volumeGroupSnapshotHandle: group, creationTime: "
                     "%lld000000, restoreSize: %llu}",
                     name, (long long)sim_wall_ms(),
                     (unsigned long long)dc_json_quantity(claim, "status.capacity.storage"));
    sim_patch_status(snapshot,
                     "{boundVolumeSnapshotContentName: %s, volumeGroupSnapshotName: %s}", name,
                     sim_name(group));
}

static void delete_group(const json_t *group)
{
    sim_each (snapshot, DC_KUBE_SNAPSHOT, sim_namespace(group))
        if (sim_is_owned_by(snapshot, group)) {
            sim_set_content_at(sim_name(snapshot), NULL);
            sim_delete(snapshot);
        }
    sim_set_finalizer(group, BOUND, false);
}

static void complete_group(const json_t *group)
{
    sim_each (claim, DC_KUBE_PVC, sim_namespace(group))
        if (sim_content_at(name_member(group, claim)))
            create_member(group, claim);
    sim_patch_status(group, "{readyToUse: true}");
}

static void sync_groups(void)
{
    sim_each (group, DC_KUBE_GROUPSNAPSHOT, NULL) {
        if (dc_json_is_deleting(group))
            delete_group(group);
        else if (!sim_has_finalizer(group, BOUND))
            sim_set_finalizer(group, BOUND, true);
        else if (!dc_json_str(group, "status.creationTime"))
            cut_group(group);
        else if (!dc_json_bool(group, "status.readyToUse"))
            complete_group(group);
    }
}

static void install_class(void)
{
    sim_create("{kind: VolumeGroupSnapshotClass, metadata: {name: groups}, driver: " SIM_DRIVER
               ", deletionPolicy: Delete}");
}

const struct sim_neighbour sim_group_snapshotter = {
    .name = "group-snapshotter", .act = sync_groups, .begin = install_class};
