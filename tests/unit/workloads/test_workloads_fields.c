// SPDX-License-Identifier: Apache-2.0
/* test_workloads_fields.c - the patch with which Decant gives up the fields that it has set. */
#include "lib/scene.h"
#include "lib/test.h"

#include "workloads/field_managers.h"

#define ENTRIES "db.metadata.managedFields"
#define BASE                                                                             \
    "r.kind=WorkloadRestore "                                                            \
    "r.status.workloads=[{'kind':'Deployment','name':'db','uid':'db'}] "                 \
    "db.kind=Deployment db.metadata.generation=3 db.metadata.resourceVersion=v " ENTRIES \
    "=[{'manager':'helm','fieldsV1':{'f:spec':{}}},"                                     \
    "{'manager':'decant-controller','fieldsV1':{'f:spec':{}}}] "

static void describe_patch(struct scene *s)
{
    const json_t *operation, *entry;
    size_t i, k;

    assert_false(s->out.incomplete);
    if (s->out.n_requests == 0)
        return;
    assert_int_equal(s->out.n_requests, 1);
    scene_add(s, true, "%s", dc_kube_resource(s->out.requests[0].ref.kind)->kind);
    json_array_foreach (s->out.requests[0].body, i, operation) {
        scene_add(s, !dc_json_text_is(operation, "path", "/metadata/uid"), "%s:%s",
                  dc_json_str(operation, "op"), dc_json_str(operation, "path"));
        json_array_foreach (json_object_get(operation, "value"), k, entry)
            scene_add(s, true, "%s%s", dc_json_str(entry, "manager"),
                      dc_json_at(entry, "fieldsV1.f:spec") ? "" : "(label)");
    }
}

static void release_workloads(struct scene *s)
{
    const struct dc_stop stop = {.operation = scene_get(s, "r"),
                                 .workloads =
                                     dc_view_hold(s->view, scene_list(s, DC_KUBE_DEPLOYMENT))};

    dc_stop_release_fields(&stop, &s->out);
    describe_patch(s);
}

#define OF_WORKLOAD "Deployment test:/metadata/generation replace:/metadata/managedFields "

static const struct scene_case a_workload_loses_decants_entries[] = {
    {"Decant has scaled it", "", OF_WORKLOAD "helm"},
    {"Decant has created it", ENTRIES ".0.manager=decant-controller",
     OF_WORKLOAD "decant-controller(label)"},
    {"only others manage the spec", ENTRIES ".1.fieldsV1={'f:metadata':{}}", ""},
    {"it was deleted", "db=null", ""},
};

SCENE_TEST(a_workload_loses_decants_entries, BASE, release_workloads);

static void release_pvc(struct scene *s)
{
    dc_release_fields(&s->out, DC_KUBE_PVC, scene_get(s, "db"),
                      json_object_get(s->objects, "previous"));
    describe_patch(s);
}

#define OF_PVC \
    "PersistentVolumeClaim test:/metadata/resourceVersion replace:/metadata/managedFields "

static const struct scene_case a_pvc_gets_its_managers_back[] = {
    {"they were recorded", "previous=[{'manager':'flux','fieldsV1':{'f:spec':{}}}]",
     OF_PVC "flux helm decant-controller(label)"},
    {"they are unknown", "", OF_PVC "helm decant-controller(label)"},
};

SCENE_TEST(a_pvc_gets_its_managers_back, BASE "db.metadata.generation=null ", release_pvc);
