// SPDX-License-Identifier: Apache-2.0
/*
 * backup_manifests/contents.c - turns a backup's portable manifests back into the original
 * objects.
 */
#include "backup_manifests/contents.h"

#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/text/text.h"
#include "chain/manifests_header.h"
#include "kube/object.h"
#include "kube/resource.h"

#define CLASS "storageClassName"

/* Decant's own annotations describe the backup, and must not instruct a controller. */
static void remove_own_annotations(json_t *object)
{
    json_t *annotations = dc_json_at(object, "metadata.annotations"), *value;
    const char *key;
    void *next;

    json_object_foreach_safe (annotations, next, key, value)
        if (dc_starts_with(key, DC_KUBE_GROUP "/") ||
            dc_starts_with(key, DC_PROTECTION_GROUP "/"))
            (void)json_object_del(annotations, key);
}

static json_t *describe_volume(json_t *claim)
{
    dc_autojson json_t *original = dc_recovery_original(claim);
    const char *request = dc_json_str(original, "storage");

    remove_own_annotations(claim);
    json_t *size =
        json_string(request ? request : dc_json_str(claim, "spec.resources.requests.storage"));
    json_t *metadata = json_pack("{sO* sO*}", "labels", dc_json_at(claim, "metadata.labels"),
                                 "annotations", dc_json_at(claim, "metadata.annotations"));
    json_t *spec =
        json_pack("{sO* sO* sO* sO* so}", "accessModes", dc_json_at(claim, "spec.accessModes"),
                  "volumeMode", dc_json_at(claim, "spec.volumeMode"), CLASS,
                  json_object_get(original, CLASS), "dataSourceRef",
                  json_object_get(original, "dataSourceRef"), "resources",
                  dc_build_storage_request(size));

    return json_pack("{ss s{so so}}", "claimName", dc_name(claim), "claim", "metadata",
                     metadata, "spec", spec);
}

static bool restore_template_classes(json_t *workload)
{
    dc_autojson json_t *original = dc_recovery_original(workload);
    json_t *template;
    size_t i;

    json_array_foreach (dc_json_at(workload, "spec.volumeClaimTemplates"), i, template) {
        json_t *class = json_object_get(original, dc_name(template));

        if (class && json_object_set(json_object_get(template, "spec"), CLASS, class) != 0)
            return false;
    }
    return true;
}

/* Adds the ControllerRevision of a VM's instance type or preference, if there is one. */
static void add_revision(json_t *contents, const json_t *documents, const json_t *vm,
                         const char *matcher)
{
    const char *name =
        dc_json_str(json_object_get(json_object_get(vm, "spec"), matcher), "revisionName");
    const json_t *revision = name ? dc_json_find(documents, "metadata.name", name) : NULL;

    if (dc_json_at(revision, "data"))
        (void)dc_json_append(contents, "revisions",
                             json_pack("{ss ss sO* sO}", "of", matcher, "name", name, "labels",
                                       dc_json_at(revision, "metadata.labels"), "data",
                                       dc_json_at(revision, "data")));
}

static bool add_workload(json_t *contents, const json_t *documents)
{
    static const char *const kinds[] = {"VirtualMachine", "StatefulSet", "Deployment"};
    json_t *workload = NULL;

    for (size_t i = 0; !workload && i < DC_LEN(kinds); i++)
        workload = dc_json_find(documents, "kind", kinds[i]);
    if (!dc_json_str(workload, "apiVersion") || !dc_json_str(workload, "metadata.name") ||
        !json_is_object(json_object_get(workload, "spec")))
        return true;
    if (!restore_template_classes(workload))
        return false;
    remove_own_annotations(workload);
    (void)json_object_set(contents, "workload", workload);
    add_revision(contents, documents, workload, "instancetype");
    add_revision(contents, documents, workload, "preference");
    return true;
}

static bool add_missing_volumes(json_t *contents, const char *manifests)
{
    if (!dc_starts_with(manifests, DC_MANIFESTS_PARTIAL))
        return true;
    const char *names = manifests + strlen(DC_MANIFESTS_PARTIAL);

    return dc_json_put(contents, "missingVolumes", json_stringn(names, strcspn(names, "\n")));
}

/* Such a PVC keeps its own dataSourceRef, because no Import takes its place. */
static int add_unbound_volumes(json_t *contents, const char *manifests, struct dc_err *err)
{
    dc_autojson json_t *claims = NULL;
    json_t *claim;
    size_t i;

    if (dc_recovery_read_unbound_pvcs(manifests, &claims, err) != 0)
        return -1;
    json_array_foreach (claims, i, claim) {
        json_t *volume = describe_volume(claim);

        dc_copy_member(dc_json_at(volume, "claim.spec"), json_object_get(claim, "spec"),
                       "dataSourceRef");
        if (!dc_json_append(contents, "unboundVolumes", volume))
            return dc_fail(err, DC_CORRUPT, 0, "the manifests lack the size of an unbound PVC");
    }
    return 0;
}

/* Each PVC records the indications of its snapshot. */
static void add_indications(json_t *contents, const json_t *volumes)
{
    dc_autojson json_t *original =
        dc_recovery_original(json_object_get(json_array_get(volumes, 0), "claim"));

    if (strstr(dc_json_text_or_empty(original, "indications"), DC_INDICATION_ROLLING))
        (void)dc_json_put(contents, "rolling", json_true());
    if (strstr(dc_json_text_or_empty(original, "indications"), DC_INDICATION_LIVE_FILES))
        (void)dc_json_put(contents, "liveFiles", json_true());
}

int dc_recovery_list_contents(const char *manifests, json_t **ret, struct dc_err *err)
{
    dc_autojson json_t *documents = NULL, *volumes = NULL, *contents = json_object();
    const json_t *volume;
    size_t i;

    if (dc_recovery_parse_manifests(manifests, strlen(manifests), &documents, err) != 0 ||
        dc_recovery_find_volumes(documents, &volumes, err) != 0 ||
        add_unbound_volumes(contents, manifests, err) != 0)
        return -1;
    add_indications(contents, volumes);
    json_array_foreach (volumes, i, volume)
        (void)dc_json_append(contents, "volumes",
                             describe_volume(json_object_get(volume, "claim")));
    if (!add_workload(contents, documents))
        return dc_fail(err, DC_CORRUPT, 0,
                       "a volumeClaimTemplate in the manifests has no spec");
    if (!add_missing_volumes(contents, manifests))
        return dc_fail(err, DC_CORRUPT, 0,
                       "the list of missing volumes in the manifests is not valid UTF-8");
    *ret = dc_steal(contents);
    return 0;
}
