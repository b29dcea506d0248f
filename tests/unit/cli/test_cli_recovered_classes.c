// SPDX-License-Identifier: Apache-2.0
/* test_cli_recovered_classes.c - the StorageClasses that `backups recover` chooses. */
#include "backup_manifests/volumes.h"
#include "cli/protect/backups/storage_classes.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/move_names.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"

#define SOURCE "spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Import','name':'i'} "
#define K3S                                                                             \
    "local.kind=StorageClass local@" DC_ANNOTATION_DEFAULT_CLASS "='true' "             \
    "local-decant.kind=StorageClass local-decant.provisioner=" DC_FRONT_PROVISIONER " " \
    "fast.kind=StorageClass "
#define PVC      "d.kind=PersistentVolumeClaim d." SOURCE
#define SET      "d.kind=StatefulSet d.spec.volumeClaimTemplates=[{'spec':{}}] "
#define SCHEDULE "d.kind=WorkloadSnapshot d.spec.copy.storageClassName=gone "

static void choose_classes(struct scene *s)
{
    json_t *document = scene_get(s, "d");
    const char *option = dc_json_str(s->objects, "option");
    const struct dc_opt_list given = {.item = {option}, .n = option != NULL};
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *documents = json_pack("[O]", document);
    const json_t *template =
        json_array_get(dc_json_at(document, "spec.volumeClaimTemplates"), 0);

    assert_int_equal(backups_choose_classes(&given, classes, documents, &(struct dc_err){0}),
                     0);
    scene_add(s, true, "%s%s",
              dc_json_text_or_empty(template ? template : document, "spec.storageClassName"),
              dc_json_text_or_empty(document, "spec.copy.storageClassName"));
}

static const struct scene_case classes_work_in_the_new_cluster[] = {
    {"the default class has no CSI driver", PVC, "local-decant"},
    {"a chosen class without one", PVC "option=local", "local-decant"},
    {"its wrapper", PVC "option=local-decant", "local-decant"},
    {"a CSI class", PVC "option=fast", "fast"},
    {"a class that only looks like a wrapper",
     PVC "option=local local-decant.provisioner=other", "local"},
    {"no default class", PVC "local=null", ""},
    {"a template without a source", SET "option=local", "local"},
    {"a template with a source", SET "d.spec.volumeClaimTemplates.0." SOURCE, "local-decant"},
    {"the class of a schedule's copies is gone", SCHEDULE, ""},
    {"that class is mapped to another", SCHEDULE "option='gone=fast'", "fast"},
};

SCENE_TEST(classes_work_in_the_new_cluster, K3S, choose_classes);

static void check_many_writers(struct scene *s)
{
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);
    struct dc_err err = {0};
    const int rc = backups_check_many_writers(scene_get(s, "d"), classes, drivers, &err);

    scene_add(s, true, "%s", rc == 0 ? "accepted" : "refused");
}

#define EBS      "d.spec.storageClassName=fast fast.provisioner=ebs.csi.aws.com "
#define ONLY_RWO "@" DC_ANNOTATION_ACCESS_MODES "=RWO "

static const struct scene_case a_class_without_read_write_many_is_refused[] = {
    {"unknown storage", "d.spec.storageClassName=fast", "accepted"},
    {"local-path may be shared", "local.provisioner=rancher.io/local-path", "accepted"},
    {"a file system on a disk", EBS, "refused"},
    {"a Block volume on that disk", EBS "d.spec.volumeMode=Block", "accepted"},
    {"the default class declares its modes", "local" ONLY_RWO, "refused"},
    {"the class behind a wrapper does",
     "d.spec.storageClassName=local-decant local-decant.parameters.storageClassName=fast "
     "fast" ONLY_RWO,
     "refused"},
    {"its CSIDriver does", "local.provisioner=x x.kind=CSIDriver x" ONLY_RWO, "refused"},
};

SCENE_TEST(a_class_without_read_write_many_is_refused, K3S PVC, check_many_writers);

#define ORIGINAL(more) "d@" DC_ANNOTATION_ORIGINAL "='{\\'storageClassName\\':" more "}' "
#define TEMPLATE                                                                               \
    "s.kind=StatefulSet s.spec.volumeClaimTemplates=[{'metadata':{'name':'data'},'spec':{}}] " \
    "d.metadata.name=data-s-0 "

static void list_protected_fields(struct scene *s)
{
    const char *option = dc_json_str(s->objects, "option");
    const struct dc_opt_list given = {.item = {option}, .n = option != NULL};
    dc_autojson json_t *classes = scene_list(s, DC_KUBE_STORAGECLASS);
    dc_autojson json_t *documents = json_pack("[O O*]", scene_get(s, "d"), scene_get(s, "s"));

    assert_int_equal(backups_choose_classes(&given, classes, documents, &(struct dc_err){0}),
                     0);
    const char *fields = dc_json_annotation(scene_get(s, "d"), DC_WR_ANNOTATION_MOVED);

    scene_add(s, fields != NULL, "%s", fields ? fields : "");
}

#define FAST  "\\'fast\\'"
#define LOCAL "\\'local\\'"

static const struct scene_case pvcs_that_differ_from_their_manifest_are_protected[] = {
    {"nothing differs", ORIGINAL(FAST), ""},
    {"the backup has no record", "", ""},
    {"it gets the wrapper", ORIGINAL(LOCAL), "spec.storageClassName"},
    {"another class is chosen", ORIGINAL(FAST) "option=local", "spec.storageClassName"},
    {"its class is gone", ORIGINAL(FAST) "fast=null", "spec.storageClassName"},
    {"it is larger",
     ORIGINAL(FAST ",\\'storage\\':\\'1Mi\\'") "d.spec.resources.requests.storage=2Mi",
     "spec.resources.requests.storage"},
    {"it has lost its source", ORIGINAL(FAST ",\\'dataSourceRef\\':{\\'kind\\':\\'Seed\\'}"),
     "spec.dataSourceRef"},
    {"its StatefulSet's manifest still applies", ORIGINAL(LOCAL) TEMPLATE, ""},
    {"the template's class changes", ORIGINAL(LOCAL) TEMPLATE "option=fast",
     "spec.storageClassName"},
};

SCENE_TEST(pvcs_that_differ_from_their_manifest_are_protected, K3S PVC, list_protected_fields);
