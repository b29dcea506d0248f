// SPDX-License-Identifier: Apache-2.0
/* test_restores_kept_volume_reports.c - which kept PVs a namespace is told about. */
#include <stdlib.h>
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "restores/kept_volume_reports.h"
#include "runtime/storage/kept_inventory.h"

#define KEPT(key, size)                                                                      \
    key "={'kind':'PersistentVolume','status':{'phase':'Released'}} " key                    \
        ".spec={'persistentVolumeReclaimPolicy':'Retain','claimRef':{'namespace':'n'}} " key \
        ".spec.capacity.storage=" size " " key "@" DC_ANNOTATION_KEPT "=Replaced "
#define BASE      "n.kind=Namespace " KEPT("a", "1Ki")
#define KEPT_FOR  "a@" DC_ANNOTATION_KEPT_FOR "="
#define PUBLISHED "n@" DC_ANNOTATION_KEPT_VOLUMES "=outdated "

/* Returns the annotation in the patch of the Namespace, or NULL if there is no patch. */
static json_t *reconcile_namespace(struct scene *s)
{
    const struct dc_reconciler *r = dc_kept_volumes_controller.reconcilers[0];
    dc_autofree void *state = calloc(1, r->state_size);

    dc_outcome_done(&s->out);
    s->out = (struct dc_outcome){0};
    r->reconcile(s->view, scene_get(s, "n"), state, &s->out);
    if (s->out.n_requests == 0)
        return NULL;
    return json_object_get(dc_json_at(s->out.requests[0].body, "metadata.annotations"),
                           DC_ANNOTATION_KEPT_VOLUMES);
}

static void describe_report(struct scene *s)
{
    json_t *value = reconcile_namespace(s);
    const json_t *record;
    size_t i;

    scene_add(s, json_is_null(value), "removes");
    if (!json_is_string(value))
        return;
    dc_autojson json_t *report = json_loads(json_string_value(value), 0, NULL);
    const json_t *records = json_object_get(report, "volumes");

    scene_add(s, true, "%zu/%lld %lld", json_array_size(records),
              (long long)dc_json_int(report, "count"), (long long)dc_json_int(report, "bytes"));
    json_array_foreach (records, i, record)
        scene_add(s, i < 2, "%s:%s:%s:%lld", dc_json_str(record, "name"),
                  dc_json_text_or_empty(record, "pvc"), dc_json_str(record, "reason"),
                  (long long)dc_json_int(record, "bytes"));
    assert_true(dc_json_put(
        dc_json_object_at(dc_json_object_at(scene_get(s, "n"), "metadata"), "annotations"),
        DC_ANNOTATION_KEPT_VOLUMES, json_incref(value)));
    assert_null(reconcile_namespace(s));
}

TEST(a_namespace_lists_only_its_own_kept_pvs)
{
    static const struct scene_case rows[] = {
        {"one kept PV", "", "1/1 1024 a::Replaced:1024"},
        {"two kept PVs", PUBLISHED KEPT("b", "2Ki"),
         "2/2 3072 a::Replaced:1024 b::Replaced:2048"},
        {"kept for a PVC of this namespace",
         KEPT_FOR "n/data a.spec.claimRef.namespace=decant-volumes",
         "1/1 1024 a:n/data:Replaced:1024"},
        {"a duplicate takes no space",
         "a.status.phase=Available a@" DC_ANNOTATION_KEPT "=Duplicate", "1/1 0 a::Duplicate:0"},
        {"kept for another namespace", KEPT_FOR "nn/data", ""},
        {"released by another namespace", "a.spec.claimRef.namespace=m", ""},
        {"a Bound PV", "a.status.phase=Bound", ""},
        {"a PV without the annotation", "a@" DC_ANNOTATION_KEPT "=null", ""},
        {"the last PV is gone", PUBLISHED "a=null", "removes"},
        {"the namespace is terminating", "n" DELETING, ""},
        {"the volumes namespace",
         "n.metadata.name=decant-volumes a.spec.claimRef.namespace=decant-volumes", ""},
    };

    scene_check(BASE, rows, DC_LEN(rows), describe_report);
}

static void describe_long_report(struct scene *s)
{
    for (int i = 1; i < 300; i++) {
        json_t *copy = json_deep_copy(scene_get(s, "a"));

        assert_true(
            dc_json_put(dc_json_at(copy, "metadata"), "name", json_sprintf("b%03d", i)));
        assert_true(dc_json_put(dc_json_at(copy, "metadata"), "uid", json_sprintf("b%03d", i)));
        view_put(s->view, DC_KUBE_PV, copy);
    }
    describe_report(s);
}

TEST(a_long_list_is_cut_but_counted)
{
    static const struct scene_case rows[] = {
        {"300 kept PVs", "", "200/300 307200 a::Replaced:1024 b001::Replaced:1024"}};

    scene_check(BASE, rows, DC_LEN(rows), describe_long_report);
}

static void describe_usage(struct scene *s)
{
    if (!reconcile_namespace(s))
        return;
    const char *usage = dc_json_annotation(s->out.requests[0].body, DC_ANNOTATION_KEPT_USAGE);

    scene_add(s, true, "%s", usage ? usage : "none");
}

#define CHARGED(key)                                                       \
    key "@" DC_ANNOTATION_CHARGED "=x " key ".spec.claimRef.uid=gone " key \
        "@" DC_WR_ANNOTATION_REPLACED "=gone "
#define USES(prefix, n, bytes) \
    prefix "persistentvolumeclaims=" n "," prefix "requests.storage=" bytes

TEST(a_namespace_reports_the_quota_that_its_kept_pvs_use)
{
    static const struct scene_case rows[] = {
        {"an earlier release has kept the PV", "", "none"},
        {"a PV without a StorageClass", CHARGED("a"), USES("", "1", "1024")},
        {"two PVs", CHARGED("a") KEPT("b", "2Ki") CHARGED("b") "b.spec.storageClassName=c",
         USES("", "2", "3072") "," USES("c.storageclass.storage.k8s.io/", "1", "2048")},
        {"a PVC is charged for it", CHARGED("a") "a.status.phase=Bound", ""},
        {"it is gone", "a=null n@" DC_ANNOTATION_KEPT_USAGE "=outdated", "none"},
    };

    scene_check(BASE, rows, DC_LEN(rows), describe_usage);
}
