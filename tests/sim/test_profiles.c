// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_profiles.c - what CDI's clients see of the cluster, and of a PVC that they have
 * annotated.
 */
#include <string.h>

#include "profiles/profiles.h"
#include "runtime/names.h"
#include "sim/neighbours/neighbours.h"
#include "uploadtargets/uploadtargets.h"

static const json_t *get_profile(void)
{
    return sim_get(DC_KUBE_STORAGEPROFILE, NULL, "a");
}

static bool prefers(const char *snapshot_class)
{
    return dc_json_text_is(get_profile(), "status.snapshotClass", snapshot_class);
}

static void create_snapshot_class(const char *name, const char *driver, bool is_default)
{
    sim_create("{kind: VolumeSnapshotClass, metadata: {name: %s, annotations: "
               "{snapshot.storage.kubernetes.io/is-default-class: "
               "\"%s\"}}, driver: %s, deletionPolicy: Delete}",
               name, is_default ? "true" : "false", driver);
}

static void profile_follows_its_storage_class(void)
{
    const json_t *written =
        sim_create("{kind: StorageProfile, metadata: {name: a}, spec: {cloneStrategy: copy}}");

    sim_settle();
    assert_null(dc_json_at(get_profile(), "status")); /* There is no such StorageClass. */

    const json_t *class =
        sim_create("{kind: StorageClass, metadata: {name: a}, provisioner: csi.decant.dev}");
    sim_await(dc_json_text_is(get_profile(), "status.cloneStrategy", "copy"));
    assert_true(sim_is_owned_by(sim_latest(written), class));

    /* The profile uses the driver's default VolumeSnapshotClass, or else the first by name. */
    create_snapshot_class("a", "other", true);
    create_snapshot_class("c", "csi.decant.dev", false);
    create_snapshot_class("b", "csi.decant.dev", false);
    sim_await(prefers("b"));
    create_snapshot_class("d", "csi.decant.dev", true);
    sim_await(prefers("d"));

    /* A profile that is being deleted is left alone, and recreated when it is gone. */
    sim_set_finalizer(written, "tests.decant.dev/slow", true);
    sim_delete(written);
    sim_settle();
    sim_delete(sim_get(DC_KUBE_SNAPSHOTCLASS, NULL, "d"));
    sim_settle();
    assert_true(prefers("d"));
    sim_set_finalizer(written, "tests.decant.dev/slow", false);
    sim_await(prefers("b"));
    sim_delete(class);
    sim_settle();
    assert_null(get_profile());
}

static const char *get_image_class(void)
{
    return dc_json_annotation(get_profile(), DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS);
}

static void use_disk_images_on_gke(void)
{
    create_snapshot_class("b", "pd.csi.storage.gke.io", true);
    sim_create("{kind: StorageClass, metadata: {name: a}, provisioner: pd.csi.storage.gke.io}");
    sim_await(prefers("b"));
    assert_string_equal(dc_json_annotation(get_profile(), DC_CDI_ANNOTATION_IMAGE_RWO), "true");
    assert_null(get_image_class());

    sim_create(
        "{kind: VolumeSnapshotClass, metadata: {name: c}, driver: pd.csi.storage.gke.io, "
        "deletionPolicy: Delete, parameters: {snapshot-type: images}}");
    sim_await(get_image_class());
    assert_string_equal(get_image_class(), "c");

    sim_patch(get_profile(),
              "{metadata: {annotations: {" DC_CDI_ANNOTATION_IMAGE_SNAPSHOT_CLASS ": b}}}");
    sim_settle();
    assert_string_equal(get_image_class(), "b");
    sim_each (class, DC_KUBE_SNAPSHOTCLASS, NULL)
        sim_delete(class);
    sim_await(!get_image_class());
}

static void create_a_second_cdi_object(void)
{
    sim_await(dc_json_text_is(sim_get(DC_KUBE_CDI, NULL, "cdi"), "status.phase", "Deployed"));

    const json_t *own =
        sim_create("{kind: CDI, metadata: {name: own}, spec: {config: {logVerbosity: 3}}}");
    sim_await(!sim_get(DC_KUBE_CDI, NULL, "cdi"));
    assert_int_equal(
        dc_json_int(sim_get(DC_KUBE_CDICONFIG, NULL, "config"), "spec.logVerbosity"), 3);
    sim_await(dc_json_text_is(sim_latest(own), "status.phase", "Deployed"));
    sim_delete(own);
    sim_await(sim_get(DC_KUBE_CDI, NULL, "cdi"));
    assert_null(dc_json_at(sim_get(DC_KUBE_CDICONFIG, NULL, "config"), "spec.logVerbosity"));
}

static bool has_phase(const json_t *claim, const char *phase)
{
    const char *has = dc_json_annotation(sim_latest(claim), DC_ANNOTATION_CDI_POD_PHASE);

    return has && strcmp(has, phase) == 0;
}

/* Kubernetes binds the PVC to an Available PV, which lacks the uploaded data. */
static void upload_target_bound_to_an_unrelated_volume_is_not_populated(void)
{
    const json_t *claim =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: disk, "
                   "labels: {" DC_LABEL_UPLOAD_TARGET ": \"true\"}}, "
                   "spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: "
                   "{requests: {storage: 1Gi}}, "
                   "dataSourceRef: {apiGroup: " DC_KUBE_GROUP ", kind: Upload, name: up}}}");

    sim_await(sim_is_owned_by(sim_get(DC_KUBE_UPLOAD, "app", "up"), claim));
    sim_patch_status(sim_get(DC_KUBE_UPLOAD, "app", "up"),
                     "{status: {conditions: [{type: Ready, status: \"True\", reason: Waiting, "
                     "message: m, lastTransitionTime: \"%s\"}]}}",
                     sim_timestamp());
    sim_within(2 * SIM_SECOND, has_phase(claim, "Running"));
    sim_create("{kind: PersistentVolume, metadata: {name: stray}, spec: {storageClassName: "
               "fast, accessModes: [ReadWriteOnce], "
               "capacity: {storage: 1Gi}, persistentVolumeReclaimPolicy: Retain, csi: "
               "{driver: " SIM_DRIVER ", volumeHandle: stray}}}");
    sim_await(has_phase(claim, "Failed"));
}

static void check(const struct sim_change *change)
{
    if (change->kind == DC_KUBE_CDI && !change->before && strcmp(change->by, "controller") == 0)
        sim_require(sim_get(DC_KUBE_CDICONFIG, NULL, "config"),
                    "a CDI object without a CDIConfig stops KubeVirt");
    if (change->kind == DC_KUBE_PVC && change->after)
        sim_require(!has_phase(change->after, "Succeeded"),
                    "I13: Succeeded, and nothing was uploaded");
}

static const struct dc_controller_entry profiles[] = {{&dc_profiles_controller, NULL}, {0}};
static const struct dc_controller_entry targets[] = {{&dc_uploadtargets_controller, NULL}, {0}};
static const struct sim_neighbour *const storage[] = {SIM_STORAGE, NULL};

static const struct sim_scenario scenarios[] = {
    {.name = "profile_follows_its_storage_class",
     .controllers = profiles,
     .run = profile_follows_its_storage_class,
     .check = check},
    {.name = "use_disk_images_on_gke",
     .controllers = profiles,
     .run = use_disk_images_on_gke,
     .max_runs = 3},
    {.name = "create_a_second_cdi_object",
     .controllers = profiles,
     .run = create_a_second_cdi_object,
     .check = check},
    {.name = "upload_target_bound_to_an_unrelated_volume_is_not_populated",
     .controllers = targets,
     .neighbours = storage,
     .run = upload_target_bound_to_an_unrelated_volume_is_not_populated,
     .check = check},
};

SIM_MAIN(scenarios)
