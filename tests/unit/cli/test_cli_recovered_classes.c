// SPDX-License-Identifier: Apache-2.0
/* test_cli_recovered_classes.c - the StorageClasses that `backups recover` chooses. */
#include "cli/backups/storage_classes.h"
#include "lib/scene.h"
#include "runtime/storage/storage_class.h"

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

int main(void)
{
    static const struct scene_table tables[] = {
        SCENE_TABLE(classes_work_in_the_new_cluster, K3S, choose_classes),
    };

    return scene_run_tables(tables, DC_LEN(tables));
}
