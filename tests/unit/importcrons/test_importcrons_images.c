// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_images.c - the facts about a golden image that decide on its deletion. */
#include "lib/scene.h"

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
    scene_add(s, image->problem[0], "(%.7s)", image->problem);
}

static void list_images(struct scene *s)
{
    struct dc_ic_image images[DC_IC_IMAGES] = {0}, image;
    const size_t n = dc_ic_list_images(s->view, scene_get(s, "cron"), images);

    for (size_t i = 0; i < n; i++)
        describe_image(s, &images[i]);
    scene_add(s, !dc_ic_observe_image(s->view, scene_get(s, "cron"), NAME, &image), "absent");
}

static void an_import_is_complete_only_with_its_data(void **state)
{
    static const struct scene_row rows[] = {
        {"", "complete"},
        {"dv" DELETING "dv" USED "t", "complete deleting used=t"},
        {"dv#" DC_DS_LABEL_CRON "=other", ""},
        {"dv.metadata.labels=null", "absent"},
        {"dv=null", "absent"},
        {UNPOPULATED, "waiting may_have_data"},
        {PENDING, "waiting"},
        {PENDING "pvc=null", "waiting"},
        {PENDING "pvc.status.phase=Bound", "waiting may_have_data"},
        {PENDING CREATOR "before-the-backup", "waiting may_have_data"},
        {PENDING "pvc.metadata.annotations=null", "waiting may_have_data"},
        {PENDING "dv@" DC_ANNOTATION_CDI_PRE_POPULATED "=x", "waiting may_have_data"},
        {PENDING "dv.status.phase=ImportInProgress", "running"},
        {PENDING "dv" LATER "dv.status.phase=Failed", "failed"},
        {PENDING "dv" LATER "dv@" DC_ANNOTATION_CHECKSUM "=x dv.status.phase=Failed",
         "failed rejected"},
        {PENDING "dv" LATER "dv@" DC_ANNOTATION_CHECKSUM "=x " REASON "Error", "failed (why)"},
        {PENDING REASON "ImagePullFailed", "failed (why)"},
        {PENDING REASON "CloneWithoutSource", "waiting"},
        {PENDING REASON "CloneWithoutSource dv" ORIGIN "gone", "waiting origin_deleted"},
        {PENDING REASON "CloneWithoutSource dv" ORIGIN "pvc", "waiting"},
        {PENDING REASON "CloneWithoutSource dv" ORIGIN "o o.kind=VolumeSnapshot", "waiting"},
        {PENDING "dv" ORIGIN "gone", "waiting"},
        {PENDING "i.kind=Import i.metadata.ownerReferences=[{'uid':'dv'}] "
                 "i.status.conditions=[{'reason':'" DC_VERSION_UNAVAILABLE "'}]",
         "waiting source_changed"},
        {LONE "pvc" USED "t", "complete used=t"},
        {LONE UNPOPULATED, "failed may_have_data (the PVC)"},
        {LONE "pvc.status=null", "waiting may_have_data"},
        {LONE "pvc.status=null pvc.spec=null", "waiting may_have_data"},
    };

    (void)state;
    scene_check(CRON, rows, DC_LEN(rows), list_images);
}

static void a_snapshot_replaces_only_the_pvc_that_it_was_taken_of(void **state)
{
    static const struct scene_row rows[] = {
        {"vs" USED "t", "complete snapshot has_claim used=t"},
        {"class=null", "complete snapshot has_claim needs_claim"},
        {"pv=null", "complete snapshot has_claim needs_claim"},
        {"dv=null vs.spec=null pv=null", "complete snapshot"},
        {"dv" DELETING, "complete snapshot"},
        {"dv" LATER, "complete snapshot"},
        {"dv" LATER "dv" ORIGIN "other", "complete snapshot"},
        {"dv" LATER "dv" ORIGIN "vs class=null", "complete snapshot has_claim"},
        {"vs.spec.source.persistentVolumeClaimName=other", "complete snapshot"},
        {"vs.spec=null", "complete snapshot has_claim"},
        {"vs.status={'error':{'message':'why'}}", "complete has_snapshot (why)"},
        {PENDING "vs.status={'error':{'message':'why'}}", "waiting has_snapshot"},
        {"dv=null vs.status=null", "running snapshot may_have_data"},
        {"dv=null vs.status={'error':{}}", "running snapshot"},
        {"dv=null vs.status={'error':{},'creationTime':'t'}", "running snapshot may_have_data"},
        {"dv=null vs.status={'error':{}} vs.spec.source.volumeSnapshotContentName=c",
         "running snapshot may_have_data"},
    };

    (void)state;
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

static void a_pvc_replaces_only_a_snapshot_with_the_same_data(void **state)
{
    static const struct scene_row rows[] = {
        {"vs" USED "t", "complete has_snapshot used=t"},
        {"pvc" LATER "pvc" ORIGIN "vs", "complete has_snapshot"},
        {"pvc" LATER, ""},
        {"pvc=null", ""},
        {"vs.spec=null", ""},
        {PENDING, ""},
        {"dv" DELETING, ""},
        {"dv=null", "no DataVolume"},
    };

    (void)state;
    scene_check(CRON SNAPSHOT, rows, DC_LEN(rows), prefer_claim);
}

static void an_image_is_needed_while_others_reference_it(void **state)
{
    static const struct scene_row rows[] = {
        {READS("DataSource", "pvc"), "complete needed"},
        {READS("DataSource", "pvc") "u.metadata.name=os", "complete"},
        {READS("DataSource", "pvc") "u.metadata={'name':'os','namespace':'m'}",
         "complete needed"},
        {READS("DataVolume", "pvc"), "complete needed"},
        {READS("DataVolume", "pvc") "u.status.phase=Succeeded", "complete"},
        {READS("DataVolume", "pvc") SNAPSHOT, "complete snapshot has_claim needed"},
        {READS("DataVolume", "pvc") SNAPSHOT "dv=null", "complete snapshot"},
        {READS("DataSource", "dataSource") SNAPSHOT "dv=null", "complete snapshot"},
        {READS("DataVolume", "snapshot"), "complete"},
        {READS("DataVolume", "snapshot") SNAPSHOT "dv=null", "complete snapshot needed"},
        {READS("DataVolume", "snapshot") SNAPSHOT "vs.status=null",
         "complete has_snapshot needed"},
        {"u.kind=PersistentVolumeClaim "
         "u.spec.dataSourceRef={'kind':'PersistentVolumeClaim','name':'" NAME "'}",
         "complete needed"},
    };

    (void)state;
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

static void an_image_in_another_storage_class_gets_another_name(void **state)
{
    static const struct scene_row rows[] = {
        {"", NAME},
        {"default=class", NAME},
        {"default=fast", FAST},
        {"default=fast pvc=null", NAME},
        {"default=fast " SNAPSHOT "vs@" DC_IC_ANNOTATION_CLASS "=fast", NAME},
        {"default=fast dv=null", NAME},
        {"default=fast dv.metadata.name=" FAST, FAST},
    };

    (void)state;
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

static void the_label_does_not_make_a_copy_an_image(void **state)
{
    static const struct scene_row rows[] = {
        {"", "own"},
        {"dv.metadata.labels=null", ""},
        {"dv#" DC_DS_LABEL_CRON "=other", ""},
        {"dv.metadata.namespace=m", ""},
        {NAMED "os-0123456789a", ""},
        {NAMED "os-productiondb", ""},
        {DIGEST NAMED FAST, "own"},
        {DIGEST NAMED FAST " in=slow", ""},
        {NAMED FAST, ""},
        {DIGEST NAMED FAST "0", ""},
        {DIGEST NAMED "os-aaaaaaaaaaaa-123456", ""},
        {HANDED_OVER "as=snapshot dv.spec.source.persistentVolumeClaimName=osdisk", "own"},
        {HANDED_OVER "as=snapshot dv.spec.source.persistentVolumeClaimName=my-disk", "own"},
        {HANDED_OVER "as=snapshot dv@" DC_DV_ANNOTATION_SOURCE_SIZE "=1Gi", ""},
        {HANDED_OVER "as=pvc", "own"},
        {HANDED_OVER "as=pvc dv.spec.dataSourceRef={}", ""},
        {HANDED_OVER "as=pvc dv@" DC_DV_ANNOTATION_CREATED_FOR "=x", ""},
    };

    (void)state;
    scene_check(CRON, rows, DC_LEN(rows), check_ownership);
}

static void list_too_many(struct scene *s)
{
    struct dc_ic_image images[DC_IC_IMAGES + 1];

    for (int i = 0; i < DC_IC_IMAGES; i++)
        view_put_text(s->view, DC_KUBE_PVC,
                      "{'metadata':{'namespace':'n','name':'p%d','labels':{'%s':'cron'}}}", i,
                      DC_DS_LABEL_CRON);
    assert_int_equal(dc_ic_list_images(s->view, scene_get(s, "cron"), images), DC_IC_IMAGES);
}

static void the_list_of_images_is_bounded(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
    };

    (void)state;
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

static void the_datavolume_of_an_unrelated_owner_is_kept(void **state)
{
    static const struct scene_row rows[] = {
        {REJECTED, "delete"},
        {REJECTED OF_OTHER, "delete"},
        {REJECTED OF_OTHER OTHER_MANAGES "os", "delete"},
        {REJECTED OF_OTHER OTHER_MANAGES "db", ""},
        {REJECTED OF_VM, ""},
        {SNAPSHOT, "delete"},
        {SNAPSHOT OF_OTHER, "delete"},
        {SNAPSHOT OF_OTHER OTHER_MANAGES "db", ""},
        {SNAPSHOT OF_VM, ""},
    };

    (void)state;
    scene_check(CRON DESIRED, rows, DC_LEN(rows), plan_removal);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_import_is_complete_only_with_its_data),
        cmocka_unit_test(a_snapshot_replaces_only_the_pvc_that_it_was_taken_of),
        cmocka_unit_test(a_pvc_replaces_only_a_snapshot_with_the_same_data),
        cmocka_unit_test(an_image_is_needed_while_others_reference_it),
        cmocka_unit_test(an_image_in_another_storage_class_gets_another_name),
        cmocka_unit_test(the_label_does_not_make_a_copy_an_image),
        cmocka_unit_test(the_datavolume_of_an_unrelated_owner_is_kept),
        cmocka_unit_test(the_list_of_images_is_bounded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
