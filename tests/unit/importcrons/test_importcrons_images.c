// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_images.c - the facts about a golden image that decide on its deletion. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "importcrons/images.h"
#include "importcrons/observe.h"
#include "importcrons/retention.h"
#include "lib/view_fixture.h"
#include "runtime/storage/traits.h"

#define NAME       "os-0123456789ab"
#define IMAGE(key) key ".metadata.name=" NAME " " key "#" DC_DS_LABEL_CRON "=cron "
// clang-format off
#define CRON \
    "cron.kind=DataImportCron cron.spec.managedDataSource=os " \
    IMAGE("dv") "dv.kind=DataVolume dv.status.phase=Succeeded " \
    IMAGE("pvc") "pvc.kind=PersistentVolumeClaim pvc.status.phase=Bound " \
    "pvc.metadata.ownerReferences=[{'kind':'DataVolume'}] " \
    "pvc.spec={'volumeName':'pv','storageClassName':'class'} " \
    "pv.kind=PersistentVolume pv.spec={'csi':{'driver':'d'},'claimRef':{'uid':'pvc'}} " \
    "class.kind=StorageClass class@" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME "='true' " \
    "class@" DC_ANNOTATION_EXACT_RESTORES "='true' "
// clang-format on
// clang-format off
#define SNAPSHOT \
    IMAGE("vs") "vs.kind=VolumeSnapshot vs.status.readyToUse=true " \
    "vs.spec.source.persistentVolumeClaimName=" NAME " "
// clang-format on
#define CREATOR     "pvc@" DC_DV_ANNOTATION_CREATED_FOR "="
#define PENDING     "dv.status=null pvc.status=null " CREATOR "dv "
#define UNPOPULATED "pvc.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Import'} "
#define LONE        "dv=null pvc.metadata.ownerReferences=null "
#define REASON \
    "dv.status.conditions=[{'type':'Running','message':'why'}] dv.status.conditions.0.reason="
#define ORIGIN "@" DC_IC_ANNOTATION_CLONED_FROM "="
#define USED   "@" DC_IC_ANNOTATION_LAST_USE "="
#define LATER  ".metadata.creationTimestamp=2026-01-01T00:00:00Z "
#define READS(kind, member) \
    "u.kind=" kind " u.spec.source." member "={'namespace':'n','name':'" NAME "'} "

static void describe_image(struct scene *s, const struct dc_ic_image *image)
{
    static const char *const steps[] = {"unknown", "waiting", "running", "failed", "complete"};

    scene_add(s, true, "%s", steps[image->step]);
    SCENE_FLAG(s, *image, snapshot);
    SCENE_FLAG(s, *image, has_claim);
    SCENE_FLAG(s, *image, needs_claim);
    SCENE_FLAG(s, *image, has_snapshot);
    SCENE_FLAG(s, *image, may_have_data);
    SCENE_FLAG(s, *image, deleting);
    SCENE_FLAG(s, *image, needed);
    scene_add(s, image->rejected_s > 0, "rejected");
    scene_add(s, image->obstacle == DC_IC_ORIGIN_DELETED, "origin_deleted");
    scene_add(s, image->obstacle == DC_IC_SOURCE_CHANGED, "source_changed");
    scene_add(s, image->used[0], "used=%s", image->used);
    scene_add(s, image->problem[0], "(%s)", image->problem);
}

static void list_images(struct scene *s)
{
    const struct dc_ic_image *images = NULL;
    struct dc_ic_image image;
    const size_t n = dc_ic_list_images(s->view, scene_get(s, "cron"), 1, &images);

    for (size_t i = 0; i < n; i++)
        describe_image(s, &images[i]);
    scene_add(s, !dc_ic_observe_image(s->view, scene_get(s, "cron"), NAME, &image), "absent");
}

TEST(an_import_is_complete_only_with_its_data)
{
    static const struct scene_case rows[] = {
        {"a succeeded DataVolume", "", "complete"},
        {"a deleted DataVolume", "dv" DELETING "dv" USED "t", "complete deleting used=t"},
        {"another cron's label", "dv#" DC_DS_LABEL_CRON "=other", ""},
        {"no label", "dv.metadata.labels=null", "absent"},
        {"no DataVolume", "dv=null", "absent"},
        {"an unpopulated PVC", UNPOPULATED, "waiting may_have_data"},
        {"a pending import", PENDING, "waiting"},
        {"no PVC yet", PENDING "pvc=null", "waiting"},
        {"a bound PVC", PENDING "pvc.status.phase=Bound", "waiting may_have_data"},
        {"a PVC from a backup", PENDING CREATOR "before-the-backup", "waiting may_have_data"},
        {"a PVC of unknown origin", PENDING "pvc.metadata.annotations=null",
         "waiting may_have_data"},
        {"a pre-populated DataVolume", PENDING "dv@" DC_ANNOTATION_CDI_PRE_POPULATED "=x",
         "waiting may_have_data"},
        {"a running import", PENDING "dv.status.phase=ImportInProgress", "running"},
        {"a failed import", PENDING "dv" LATER "dv.status.phase=Failed", "failed"},
        {"a failed import with a checksum",
         PENDING "dv" LATER "dv@" DC_ANNOTATION_CHECKSUM "=x dv.status.phase=Failed",
         "failed rejected"},
        {"an error with a checksum",
         PENDING "dv" LATER "dv@" DC_ANNOTATION_CHECKSUM "=x " REASON "Error", "failed (why)"},
        {"the image cannot be pulled", PENDING REASON "ImagePullFailed", "failed (why)"},
        {"a clone without a source", PENDING REASON "CloneWithoutSource", "waiting"},
        {"its origin was deleted", PENDING REASON "CloneWithoutSource dv" ORIGIN "gone",
         "waiting origin_deleted"},
        {"its origin is an existing PVC", PENDING REASON "CloneWithoutSource dv" ORIGIN "pvc",
         "waiting"},
        {"its origin is an existing snapshot",
         PENDING REASON "CloneWithoutSource dv" ORIGIN "o o.kind=VolumeSnapshot", "waiting"},
        {"a deleted origin without an error", PENDING "dv" ORIGIN "gone", "waiting"},
        {"the version is unavailable",
         PENDING "i.kind=Import i.metadata.ownerReferences=[{'uid':'dv'}] "
                 "i.status.conditions=[{'reason':'" DC_VERSION_UNAVAILABLE "'}]",
         "waiting source_changed"},
        {"a PVC alone", LONE "pvc" USED "t", "complete used=t"},
        {"an unpopulated PVC alone", LONE UNPOPULATED,
         "failed may_have_data (the PVC is bound to a volume that was not populated from its "
         "source)"},
        {"an unbound PVC alone", LONE "pvc.status=null", "waiting may_have_data"},
        {"a PVC alone without a volume", LONE "pvc.status=null pvc.spec=null",
         "waiting may_have_data"},
    };

    scene_check(CRON, rows, DC_LEN(rows), list_images);
}

TEST(a_snapshot_replaces_only_the_pvc_that_it_was_taken_of)
{
    static const struct scene_case rows[] = {
        {"a ready snapshot of the PVC", "vs" USED "t", "complete snapshot has_claim used=t"},
        {"no StorageClass", "class=null", "complete snapshot has_claim needs_claim"},
        {"no PV", "pv=null", "complete snapshot has_claim needs_claim"},
        {"a snapshot alone", "dv=null vs.spec=null pv=null", "complete snapshot"},
        {"the DataVolume is being deleted", "dv" DELETING, "complete snapshot"},
        {"a later DataVolume", "dv" LATER, "complete snapshot"},
        {"a later DataVolume from elsewhere", "dv" LATER "dv" ORIGIN "other",
         "complete snapshot"},
        {"a later DataVolume from the snapshot", "dv" LATER "dv" ORIGIN "vs class=null",
         "complete snapshot has_claim"},
        {"a snapshot of another PVC", "vs.spec.source.persistentVolumeClaimName=other",
         "complete snapshot"},
        {"a snapshot without a source", "vs.spec=null", "complete snapshot has_claim"},
        {"a failed snapshot", "vs.status={'error':{'message':'why'}}",
         "complete has_snapshot (why)"},
        {"a failed snapshot during an import", PENDING "vs.status={'error':{'message':'why'}}",
         "waiting has_snapshot"},
        {"a pending snapshot alone", "dv=null vs.status=null",
         "running snapshot may_have_data"},
        {"a failed snapshot alone", "dv=null vs.status={'error':{}}", "running snapshot"},
        {"a failed snapshot that was taken",
         "dv=null vs.status={'error':{},'creationTime':'t'}", "running snapshot may_have_data"},
        {"a failed snapshot of existing content",
         "dv=null vs.status={'error':{}} vs.spec.source.volumeSnapshotContentName=c",
         "running snapshot may_have_data"},
    };

    scene_check(CRON SNAPSHOT, rows, DC_LEN(rows), list_images);
}

static void prefer_claim(struct scene *s)
{
    struct dc_ic_image image;

    assert_true(dc_ic_observe_image(s->view, scene_get(s, "cron"), NAME, &image));
    scene_add(s, !dc_ic_prefer_claim(s->view, "n", &image), "no DataVolume");
    if (!image.snapshot)
        describe_image(s, &image);
}

TEST(a_pvc_replaces_only_a_snapshot_with_the_same_data)
{
    static const struct scene_case rows[] = {
        {"the snapshot's own PVC", "vs" USED "t", "complete has_snapshot used=t"},
        {"a PVC cloned from the snapshot", "pvc" LATER "pvc" ORIGIN "vs",
         "complete has_snapshot"},
        {"a later PVC", "pvc" LATER, ""},
        {"no PVC", "pvc=null", ""},
        {"a snapshot without a source", "vs.spec=null", ""},
        {"a pending import", PENDING, ""},
        {"the DataVolume is being deleted", "dv" DELETING, ""},
        {"no DataVolume", "dv=null", "no DataVolume"},
    };

    scene_check(CRON SNAPSHOT, rows, DC_LEN(rows), prefer_claim);
}

TEST(an_image_is_needed_while_others_reference_it)
{
    static const struct scene_case rows[] = {
        {"another DataSource", READS("DataSource", "pvc"), "complete needed"},
        {"the managed DataSource", READS("DataSource", "pvc") "u.metadata.name=os", "complete"},
        {"its namesake in another namespace",
         READS("DataSource", "pvc") "u.metadata={'name':'os','namespace':'m'}",
         "complete needed"},
        {"a DataVolume clones it", READS("DataVolume", "pvc"), "complete needed"},
        {"that clone has succeeded", READS("DataVolume", "pvc") "u.status.phase=Succeeded",
         "complete"},
        {"a clone of the PVC beside a snapshot", READS("DataVolume", "pvc") SNAPSHOT,
         "complete snapshot has_claim needed"},
        {"a clone of a PVC that is gone", READS("DataVolume", "pvc") SNAPSHOT "dv=null",
         "complete snapshot"},
        {"a reference to a DataSource", READS("DataSource", "dataSource") SNAPSHOT "dv=null",
         "complete snapshot"},
        {"a clone of a snapshot that is missing", READS("DataVolume", "snapshot"), "complete"},
        {"a clone of the snapshot", READS("DataVolume", "snapshot") SNAPSHOT "dv=null",
         "complete snapshot needed"},
        {"a clone of a pending snapshot",
         READS("DataVolume", "snapshot") SNAPSHOT "vs.status=null",
         "complete has_snapshot needed"},
        {"a PVC clones it",
         "u.kind=PersistentVolumeClaim "
         "u.spec.dataSourceRef={'kind':'PersistentVolumeClaim','name':'" NAME "'}",
         "complete needed"},
    };

    scene_check(CRON, rows, DC_LEN(rows), list_images);
}

static void choose_name(struct scene *s)
{
    char name[DC_IC_IMAGE_NAME_SIZE] = "";

    dc_ic_choose_image_name(s->view, scene_get(s, "cron"), "sha256:0123456789ab",
                            dc_json_text_or_empty(s->objects, "default"), name);
    scene_add(s, true, "%s", name);
}

/* The name with the hash of the StorageClass "fast". */
#define FAST NAME "-115dc3"

TEST(an_image_in_another_storage_class_gets_another_name)
{
    static const struct scene_case rows[] = {
        {"no default class", "", NAME},
        {"the image's own class", "default=class", NAME},
        {"another default class", "default=fast", FAST},
        {"the PVC is gone", "default=fast pvc=null", NAME},
        {"a snapshot from that class",
         "default=fast " SNAPSHOT "vs@" DC_IC_ANNOTATION_CLASS "=fast", NAME},
        {"no DataVolume", "default=fast dv=null", NAME},
        {"the suffixed name exists already", "default=fast dv.metadata.name=" FAST, FAST},
    };

    scene_check(CRON, rows, DC_LEN(rows), choose_name);
}

static void check_ownership(struct scene *s)
{
    const json_t *image = scene_get(s, "dv");
    const char *is = dc_json_text_or_empty(s->objects, "as");
    const enum dc_kube_kind kind = strcmp(is, "pvc") == 0        ? DC_KUBE_PVC
                                   : strcmp(is, "snapshot") == 0 ? DC_KUBE_SNAPSHOT
                                                                 : DC_KUBE_DATAVOLUME;

    scene_add(s,
              dc_ic_is_own_image(scene_get(s, "cron"), image, kind,
                                 dc_json_text_or_empty(s->objects, "in")),
              "own");
}

#define NAMED "dv.metadata.name="
#define DIGEST                    \
    "dv@" DC_IC_ANNOTATION_DIGEST \
    "=sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef "
#define HANDED_OVER NAMED "mine dv.spec.source.persistentVolumeClaimName=disk "

TEST(the_label_does_not_make_a_copy_an_image)
{
    static const struct scene_case rows[] = {
        {"a regular image", "", "own"},
        {"no label", "dv.metadata.labels=null", ""},
        {"another cron's label", "dv#" DC_DS_LABEL_CRON "=other", ""},
        {"another namespace", "dv.metadata.namespace=m", ""},
        {"a short digest", NAMED "os-0123456789a", ""},
        {"a suffix that is no digest", NAMED "os-productiondb", ""},
        {"a name with a class suffix", DIGEST NAMED FAST, "own"},
        {"the suffix of another class", DIGEST NAMED FAST " in=slow", ""},
        {"a class suffix without a digest", NAMED FAST, ""},
        {"a suffix that is too long", DIGEST NAMED FAST "0", ""},
        {"the name of another digest", DIGEST NAMED "os-aaaaaaaaaaaa-123456", ""},
        {"a snapshot that was handed over",
         HANDED_OVER "as=snapshot dv.spec.source.persistentVolumeClaimName=osdisk", "own"},
        {"the same with a dash in its source's name",
         HANDED_OVER "as=snapshot dv.spec.source.persistentVolumeClaimName=my-disk", "own"},
        {"a snapshot with a source size",
         HANDED_OVER "as=snapshot dv@" DC_DV_ANNOTATION_SOURCE_SIZE "=1Gi", ""},
        {"a PVC that was handed over", HANDED_OVER "as=pvc", "own"},
        {"a PVC with a data source", HANDED_OVER "as=pvc dv.spec.dataSourceRef={}", ""},
        {"a PVC created for a DataVolume",
         HANDED_OVER "as=pvc dv@" DC_DV_ANNOTATION_CREATED_FOR "=x", ""},
    };

    scene_check(CRON, rows, DC_LEN(rows), check_ownership);
}

static void list_too_many(struct scene *s)
{
    enum { KEEP = 100 };
    const struct dc_ic_image *images = NULL;

    assert_int_equal(dc_ic_list_images(s->view, scene_get(s, "cron"), 1, &images), 1);
    for (int i = 0; i < KEEP + DC_IC_SURPLUS_IMAGES; i++)
        view_put_text(s->view, DC_KUBE_PVC,
                      "{'metadata':{'namespace':'n','name':'p%d','labels':{'%s':'cron'}}}", i,
                      DC_DS_LABEL_CRON);
    assert_int_equal(dc_ic_list_images(s->view, scene_get(s, "cron"), KEEP, &images),
                     KEEP + DC_IC_SURPLUS_IMAGES);
}

TEST(the_list_of_images_is_bounded)
{
    static const struct scene_case rows[] = {
        {"too many images", "", ""},
    };

    scene_check(CRON, rows, DC_LEN(rows), list_too_many);
}

static void plan_removal(struct scene *s)
{
    struct dc_ic_memory memory = {0};
    struct dc_ic_observation seen;
    struct dc_ic_plan plan = {0};

    dc_ic_observe(s->view, scene_get(s, "cron"), &memory, &seen);
    seen.observed.last_poll_s = INT64_MAX;
    scene_add(s, dc_ic_plan_removal(&seen.observed, &plan) != DC_IC_NO_ACTION, "delete");
}

#define DESIRED                          \
    "cron@" DC_ANNOTATION_DESIRED_DIGEST \
    "=sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef "
#define REJECTED      PENDING "dv.status.phase=Failed dv@" DC_ANNOTATION_CHECKSUM "=x dv" LATER
#define OF_OTHER      "dv#" DC_DS_LABEL_CRON "=other "
#define OTHER_MANAGES "other.kind=DataImportCron other.spec.managedDataSource="
#define OF_VM         "dv.metadata.ownerReferences=[{'kind':'VirtualMachine'}] "

TEST(the_datavolume_of_an_unrelated_owner_is_kept)
{
    static const struct scene_case rows[] = {
        {"a rejected import", REJECTED, "delete"},
        {"the label of a deleted cron", REJECTED OF_OTHER, "delete"},
        {"another cron of the same DataSource", REJECTED OF_OTHER OTHER_MANAGES "os", "delete"},
        {"a cron of another DataSource", REJECTED OF_OTHER OTHER_MANAGES "db", ""},
        {"a VM owns it", REJECTED OF_VM, ""},
        {"a DataVolume replaced by a snapshot", SNAPSHOT, "delete"},
        {"that with the label of a deleted cron", SNAPSHOT OF_OTHER, "delete"},
        {"that with a cron of another DataSource", SNAPSHOT OF_OTHER OTHER_MANAGES "db", ""},
        {"that with a VM as its owner", SNAPSHOT OF_VM, ""},
    };

    scene_check(CRON DESIRED, rows, DC_LEN(rows), plan_removal);
}
