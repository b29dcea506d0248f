// SPDX-License-Identifier: Apache-2.0
/* test_exports_contents.c - a backup's manifests give back what its snapshot had recorded. */
#include <string.h>

#include <string.h>

#include "backup_manifests/contents.h"
#include "backup_manifests/volumes.h"
#include "chain/manifests_header.h"
#include "decant/cleanup.h"
#include "exports/manifests/manifests.h"
#include "lib/scene.h"
#include "lib/test.h"

#define BACKUP                                                                            \
    "s.kind=WorkloadSnapshot s.status.volumes=[{'claimName':'data','restoreSize':'2Gi',"  \
    "'claim':{'metadata':{'labels':{'app':'db'},'annotations':{'team':'shop'}},'spec':{"  \
    "'accessModes':['ReadWriteOnce'],'volumeMode':'Block','storageClassName':'fast',"     \
    "'dataSourceRef':{'kind':'Import','name':'seed'},'resources':{'requests':{'storage':" \
    "'1Gi'}}}}}] e.kind=VolumeExport e.spec={'source':{'kind':'WorkloadSnapshot'},"       \
    "'destination':{'s3':{'url':'s3://b/db'}}} e.status.push.volumes=[{'name':'data',"    \
    "'content':'kubevirt','digest':'sha256:01','completionTime':'1970-01-01T01:00:00Z'}] "
#define WORKLOAD(kind)                                                                \
    "s.status.workload={'apiVersion':'v1','kind':'" kind "','metadata':{'name':'db'," \
    "'annotations':{'team':'shop'}},'spec':{'template':{}}} "

static void add_level(json_t *object, int64_t levels)
{
    for (; levels > 0; levels--)
        object = dc_json_object_at(object, "level");
}

static void add_uncaptured_volumes(struct scene *s, const char *text, const json_t *contents)
{
    const json_t *volume;
    size_t i;

    for (const char *at = text; (at = strstr(at, DC_MANIFESTS_UNCAPTURED));) {
        at += strlen(DC_MANIFESTS_UNCAPTURED);
        scene_add(s, true, "without=%.*s", (int)strcspn(at, ":"), at);
    }
    json_array_foreach (json_object_get(contents, "unboundVolumes"), i, volume)
        scene_add(s, true, "unbound=%s/%s/%s", dc_json_str(volume, "claimName"),
                  dc_json_str(volume, "claim.spec.storageClassName"),
                  dc_json_str(volume, "claim.spec.dataSourceRef.name"));
}

static void list_contents(struct scene *s)
{
    json_t *export = scene_get(s, "e"), *recorded = dc_json_at(s->objects, "s.status");
    dc_autojson json_t *contents = NULL;
    struct dc_err err = {0};

    add_level(dc_json_at(recorded, "workload.spec"), dc_json_int(s->objects, "depth"));
    assert_true(dc_json_put(json_object_get(export, "status"), "definitions",
                            dc_ex_build_workload_manifests(scene_get(s, "s"))));
    dc_autofree char *text = dc_ex_manifests_make(export, &err);

    assert_non_null(text);
    assert_int_equal(dc_recovery_list_contents(text, &contents, &err), 0);
    const json_t *volume = json_array_get(json_object_get(contents, "volumes"), 0);
    const json_t *revision = json_array_get(json_object_get(contents, "revisions"), 0);

    assert_string_equal(dc_json_str(volume, "claimName"), "data");
    assert_true(json_equal(
        json_object_get(volume, "claim"),
        json_object_get(json_array_get(json_object_get(recorded, "volumes"), 0), "claim")));
    scene_add(s, dc_json_at(contents, "workload"), "%s",
              json_equal(dc_json_at(contents, "workload"), dc_json_at(recorded, "workload"))
                  ? "same"
                  : "changed");
    scene_add(s, revision, "%s=%s", dc_json_str(revision, "of"),
              dc_json_str(revision, "data.size"));
    scene_add(s, dc_json_at(contents, "missingVolumes"), "lacks=%s",
              dc_json_str(contents, "missingVolumes"));
    scene_add(s, dc_json_bool(contents, "rolling"), "rolling");
    add_uncaptured_volumes(s, text, contents);
}

static const struct scene_case the_contents_are_those_of_the_snapshot[] = {
    {"only PVCs", "", ""},
    {"a Deployment", WORKLOAD("Deployment"), "same"},
    {"a StatefulSet gets its StorageClass back",
     WORKLOAD("StatefulSet") "s.status.workload.spec.volumeClaimTemplates=[{'metadata':{'name':"
                             "'a'},'spec':{'storageClassName':'fast'}},{'metadata':{'name':'b'}"
                             ",'spec':{}}]",
     "same"},
    {"a VM references its stored instance type",
     WORKLOAD(
         "VirtualMachine") "s.status.workload.spec.instancetype={'name':'small'} "
                           "s.status.revisions=[{'of':'instancetype','data':{'size':'s'}}]",
     "changed instancetype=s"},
    {"a Pod is not restored", WORKLOAD("Pod"), ""},
    {"the workload is too deep for the parser", WORKLOAD("Deployment") "depth=32", ""},
    {"the backup is partial",
     "s.status.excludedVolumes=[{'name':'logs'}] e.status.push.missingVolumes=['logs']",
     "lacks=logs"},
    {"it lacks only a hostPath",
     "s.status.excludedVolumes=[{'name':'host','reason':'NotAClaim'}]", "without=host"},
    {"an excluded PVC is not missing",
     "s.status.excludedVolumes=[{'name':'job-v','reason':'EphemeralVolume'},{'name':'a'},"
     "{'name':'b'},{'name':'scratch','reason':'ExcludedByLabel'}] "
     "e.status.push.missingVolumes=['a','b']",
     "lacks=a, b without=scratch without=job-v"},
    {"an unbound PVC is not a volume",
     WORKLOAD(
         "Deployment") "s.status.excludedVolumes=[{'name':'new','reason':'ClaimNeverBound',"
                       "'claim':{'spec':{'storageClassName':'late','dataSourceRef':{'name':'"
                       "data'},'resources':{'requests':{'storage':'1Gi'}}}}}]",
     "same without=new unbound=new/late/data"},
    {"its replicas stopped together", "s.status.sourceIndications=[{'indication':'Stopped'}]",
     ""},
    {"they stopped in turn", "s.status.sourceIndications=[{'indication':'Rolling'}]",
     "rolling"},
};

SCENE_TEST(the_contents_are_those_of_the_snapshot, BACKUP, list_contents);
