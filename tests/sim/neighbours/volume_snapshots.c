// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/volume_snapshots.c - VolumeSnapshots and their contents. Based on
 * snapshot_controller.go in pkg/common-controller and pkg/sidecar-controller of
 * external-snapshotter 8.7.
 *
 * It chooses a class, protects the PVC, creates a content, takes the snapshot, marks it as
 * ready, and releases the PVC.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"

#define PREFIX        "snapshot.storage.kubernetes.io/"
#define CONTENT_BOUND PREFIX "volumesnapshotcontent-bound-protection"
#define BOUND         PREFIX "volumesnapshot-bound-protection"
#define AS_SOURCE     PREFIX "volumesnapshot-as-source-protection"
#define IN_GROUP      PREFIX "volumesnapshot-in-group-protection"
#define CLAIM_SOURCE  PREFIX "pvc-as-source-protection"
#define BEING_DELETED PREFIX "volumesnapshot-being-deleted"
#define CLAIM         "spec.source.persistentVolumeClaimName"
#define CLASS         "spec.volumeSnapshotClassName"

/* --- The snapshot controller --- */

static bool refers_to(const json_t *content, const json_t *snapshot)
{
    const char *uid = dc_json_str(content, "spec.volumeSnapshotRef.uid");

    return dc_json_text_is(content, "spec.volumeSnapshotRef.name", sim_name(snapshot)) &&
           dc_json_text_is(content, "spec.volumeSnapshotRef.namespace",
                           sim_namespace(snapshot)) &&
           (!uid || strcmp(uid, sim_uid(snapshot)) == 0);
}

static const json_t *find_content(const json_t *snapshot)
{
    const char *name = dc_json_str(snapshot, "status.boundVolumeSnapshotContentName");

    if (!name)
        name = dc_json_str(snapshot, "spec.source.volumeSnapshotContentName");
    const json_t *content =
        sim_get(DC_KUBE_SNAPSHOTCONTENT, NULL,
                name ? name : sim_text("snapcontent-%s", sim_uid(snapshot)));
    return refers_to(content, snapshot) ? content : NULL;
}

static void tell_error(const json_t *snapshot, const char *message)
{
    if (!dc_json_text_is(snapshot, "status.error.message", message))
        sim_patch_status(snapshot, "{readyToUse: false, error: {message: '%s', time: '%s'}}",
                         message, sim_timestamp());
}

static void choose_class(const json_t *snapshot, const char *driver)
{
    const json_t *chosen = NULL;
    size_t n = 0;

    sim_each (class, DC_KUBE_SNAPSHOTCLASS, NULL) {
        const char *mark = dc_json_annotation(class, PREFIX "is-default-class");

        if (mark && strcmp(mark, "true") == 0 && dc_json_text_is(class, "driver", driver)) {
            chosen = class;
            n++;
        }
    }
    if (n == 1)
        sim_patch(snapshot, "{spec: {volumeSnapshotClassName: '%s'}}", sim_name(chosen));
    else
        tell_error(snapshot, "there is not exactly one default snapshot class");
}

static void create_content(const json_t *snapshot)
{
    const json_t *claim =
        sim_get(DC_KUBE_PVC, sim_namespace(snapshot), dc_json_str(snapshot, CLAIM));
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));
    const json_t *class = sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, dc_json_str(snapshot, CLASS));

    if (!dc_json_text_is(claim, "status.phase", "Bound") || !dc_json_at(volume, "spec.csi"))
        tell_error(snapshot, "the claim is missing, or not bound to a volume of CSI");
    else if (!dc_json_str(snapshot, CLASS))
        choose_class(snapshot, dc_json_str(volume, "spec.csi.driver"));
    else if (!class)
        tell_error(snapshot, "the snapshot class is missing");
    else if (!sim_has_finalizer(claim, CLAIM_SOURCE) && !dc_json_is_deleting(claim))
        sim_set_finalizer(claim, CLAIM_SOURCE, true);
    else
        sim_create(
            "{kind: VolumeSnapshotContent, metadata: {name: snapcontent-%s}, spec: {driver: "
            "%s, "
            "deletionPolicy: %s, volumeSnapshotClassName: '%s', sourceVolumeMode: %s, "
            "source: {volumeHandle: '%s'}, volumeSnapshotRef: {apiVersion: " DC_SNAPSHOT_GROUP
            "/v1, "
            "kind: VolumeSnapshot, namespace: '%s', name: '%s', uid: '%s'}}}",
            sim_uid(snapshot), dc_json_str(class, "driver"),
            dc_json_str(class, "deletionPolicy"), sim_name(class),
            dc_json_str(volume, "spec.volumeMode"),
            dc_json_str(volume, "spec.csi.volumeHandle"), sim_namespace(snapshot),
            sim_name(snapshot), sim_uid(snapshot));
}

static const char *format_size(int64_t bytes)
{
    static const char *const suffixes[] = {"", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"};
    size_t power = 0;

    for (; bytes != 0 && bytes % 1024 == 0; bytes /= 1024)
        power++;
    return sim_text("%" PRId64 "%s", bytes, suffixes[power]);
}

static void copy_status(const json_t *snapshot, const json_t *content)
{
    const json_t *old = json_object_get(snapshot, "status");
    json_t *status = sim_keep(old ? json_deep_copy(old) : json_object());
    char time[DC_RFC3339_SIZE];

    sim_put(status, "boundVolumeSnapshotContentName", json_string(sim_name(content)));
    sim_put(status, "readyToUse", json_boolean(dc_json_bool(content, "status.readyToUse")));
    sim_put(status, "error", json_incref(dc_json_at(content, "status.error")));
    if (dc_json_at(content, "status.creationTime")) {
        dc_clock_rfc3339(dc_json_int(content, "status.creationTime") / 1000000, false, time);
        sim_put(status, "creationTime", json_string(time));
        sim_put(status, "restoreSize",
                json_string(format_size(dc_json_int(content, "status.restoreSize"))));
    }
    if (json_equal(status, old))
        return;
    if (!json_object_get(status, "error"))
        sim_put(status, "error", json_null());
    sim_patch_status(snapshot, "%s", sim_dump(status));
}

bool sim_is_being_restored(const json_t *snapshot)
{
    sim_each (claim, DC_KUBE_PVC, sim_namespace(snapshot))
        if (dc_json_text_is(claim, "spec.dataSource.kind", "VolumeSnapshot") &&
            dc_json_text_is(claim, "spec.dataSource.name", sim_name(snapshot)) &&
            dc_json_text_is(claim, "status.phase", "Pending"))
            return true;
    return false;
}

static void delete_snapshot(const json_t *snapshot, const json_t *content)
{
    bool with_content = dc_json_text_is(content, "spec.deletionPolicy", "Delete");

    if ((content && sim_is_being_restored(snapshot)) ||
        sim_get(DC_KUBE_GROUPSNAPSHOT, sim_namespace(snapshot),
                dc_json_str(snapshot, "status.volumeGroupSnapshotName")))
        return;
    if (content && !dc_json_annotation(content, BEING_DELETED))
        sim_patch(content, "{metadata: {annotations: {" BEING_DELETED ": 'yes'}}}");
    if (with_content && !dc_json_is_deleting(content))
        sim_delete(content);
    sim_set_finalizer(snapshot, AS_SOURCE, false);
    sim_set_finalizer(snapshot, IN_GROUP, false);
    if (!with_content)
        sim_set_finalizer(snapshot, BOUND, false);
}

static void sync_snapshot(const json_t *snapshot)
{
    const json_t *content = find_content(snapshot);

    if (dc_json_is_deleting(snapshot))
        delete_snapshot(snapshot, content);
    else if (!sim_has_finalizer(snapshot, AS_SOURCE))
        sim_set_finalizer(snapshot, AS_SOURCE, true);
    else if (!content &&
             (dc_json_at(snapshot, "status.creationTime") || !dc_json_str(snapshot, CLAIM)))
        tell_error(snapshot, "VolumeSnapshotContent is missing");
    else if (content && !dc_json_str(content, "spec.volumeSnapshotRef.uid"))
        sim_patch(content, "{spec: {volumeSnapshotRef: {uid: '%s'}}}", sim_uid(snapshot));
    else if (dc_json_text_is(content, "spec.deletionPolicy", "Delete") &&
             !sim_has_finalizer(snapshot, BOUND))
        sim_set_finalizer(snapshot, BOUND, true);
    else if (content)
        copy_status(snapshot, content);
    else if (!dc_json_find(dc_json_at(snapshot, "metadata.ownerReferences"), "kind",
                           "VolumeGroupSnapshot"))
        create_content(snapshot);
}

static bool is_being_snapshotted(const json_t *claim)
{
    sim_each (snapshot, DC_KUBE_SNAPSHOT, sim_namespace(claim))
        if (dc_json_text_is(snapshot, CLAIM, sim_name(claim)) &&
            !dc_json_bool(snapshot, "status.readyToUse"))
            return true;
    return false;
}

static void control_all(void)
{
    sim_each (content, DC_KUBE_SNAPSHOTCONTENT, NULL)
        if (dc_json_str(content, "spec.volumeSnapshotRef.uid") && !dc_json_is_deleting(content))
            sim_set_finalizer(content, CONTENT_BOUND, true);
    sim_each (snapshot, DC_KUBE_SNAPSHOT, NULL)
        sync_snapshot(snapshot);
    sim_each (claim, DC_KUBE_PVC, NULL)
        if (sim_has_finalizer(claim, CLAIM_SOURCE) && !is_being_snapshotted(claim))
            sim_set_finalizer(claim, CLAIM_SOURCE, false);
}

const struct sim_neighbour sim_snapshot_controller = {.name = "snapshot-controller",
                                                      .act = control_all};

/* --- The sidecar and its driver --- */

static uint64_t measure_volume(const char *handle)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (handle && dc_json_text_is(volume, "spec.csi.volumeHandle", handle))
            return dc_json_quantity(volume, "spec.capacity.storage");
    return 0;
}

bool sim_is_at_snapshot_limit(const char *volume)
{
    const char *limit = dc_json_str(sim_traits_at(volume), "snapshotLimit");
    long count = 0;

    if (!limit)
        return false;
    sim_each (content, DC_KUBE_SNAPSHOTCONTENT, NULL)
        count += dc_json_text_is(content, "spec.source.volumeHandle", volume) &&
                 dc_json_at(content, "status.snapshotHandle");
    return count >= strtol(limit, NULL, 10);
}

#define USED_BYTES 620525u

static void cut_snapshot(const json_t *content)
{
    const char *volume = dc_json_str(content, "spec.source.volumeHandle");
    const char *handle = volume ? sim_text("snapshot-%s", sim_uid(content))
                                : dc_json_str(content, "spec.source.snapshotHandle");

    if (dc_json_text_is(sim_traits_at(volume), "snapshots", "false") || sim_is_view(volume)) {
        tell_error(content, "the driver takes no snapshots of this volume");
        return;
    }
    if (volume && sim_is_at_snapshot_limit(volume)) {
        tell_error(content, "the volume has too many snapshots");
        return;
    }
    if (volume && sim_content_at(volume)) {
        sim_snapshot_storage(handle, volume);
        sim_set_traits_at(handle, sim_traits_at(volume), measure_volume(volume));
    }
    if (!sim_content_at(handle))
        tell_error(content, "the driver does not find the source");
    else
        sim_patch_status(content,
                         "{snapshotHandle: '%s', creationTime: %" PRId64
                         "000000, restoreSize: %" PRIu64 ", readyToUse: false, error: null}",
                         handle, sim_wall_ms(),
                         dc_json_text_is(sim_traits_at(volume), "snapshotSize", "used")
                             ? USED_BYTES
                             : measure_volume(volume));
}

static void delete_content(const json_t *content)
{
    if (dc_json_text_is(content, "spec.deletionPolicy", "Delete") && sim_content(content) &&
        !dc_json_str(content, "status.volumeGroupSnapshotHandle"))
        sim_set_content(content, NULL);
    sim_set_finalizer(content, CONTENT_BOUND, false);
}

static void cut_all(void)
{
    sim_each (content, DC_KUBE_SNAPSHOTCONTENT, NULL) {
        if (dc_json_is_deleting(content) && dc_json_annotation(content, BEING_DELETED))
            delete_content(content);
        else if (!dc_json_str(content, "status.snapshotHandle") &&
                 !dc_json_annotation(content,
                                     DC_GROUP_SNAPSHOTS "/volumeGroupSnapshotHandle") &&
                 (sim_has_finalizer(content, CONTENT_BOUND) ||
                  !dc_json_str(content, "spec.source.volumeHandle")))
            cut_snapshot(content);
    }
}

static void install_class(void)
{
    sim_create("{kind: VolumeSnapshotClass, driver: " SIM_DRIVER ", deletionPolicy: Delete, "
               "metadata: {name: snapshots, annotations: {" PREFIX
               "is-default-class: 'true'}}}");
}

const struct sim_neighbour sim_snapshotter = {
    .name = "snapshotter", .act = cut_all, .begin = install_class};

static void upload_all(void)
{
    sim_each (content, DC_KUBE_SNAPSHOTCONTENT, NULL)
        if (dc_json_str(content, "status.snapshotHandle") &&
            !dc_json_bool(content, "status.readyToUse") && !dc_json_at(content, "status.error"))
            sim_patch_status(content, "{readyToUse: true}");
}

const struct sim_neighbour sim_snapshot_uploader = {.name = "snapshot-uploader",
                                                    .act = upload_all};
