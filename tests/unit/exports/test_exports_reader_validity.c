// SPDX-License-Identifier: Apache-2.0
/* test_exports_reader_validity.c - which PVCs an export may read, and what it may remove. */
#include "lib/scene.h"
#include "lib/test.h"

#include "exports/reader/validity.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/views.h"

#define READ_ONLY "pvc.spec.accessModes=['ReadOnlyMany'] "
#define CLONE     "device-pvc.kind=PersistentVolumeClaim "
#define NO_PV     "pvc.status=null pvc.spec.volumeName=null "
#define ON_LOST_NODE                                                        \
    "lost.kind=PersistentVolume "                                           \
    "lost.spec.claimRef={'uid':'device-pvc','namespace':'decant-volumes'} " \
    "lost.spec.nodeAffinity.required.nodeSelectorTerms=[{'matchFields':[{}]}]"

static void judge_claim(struct scene *s)
{
    const struct dc_ex_export x = {.view = s->view, .object = scene_get(s, "e")};
    struct dc_ex_volume v = {
        .id = "id", .claim = scene_get(s, "pvc"), .volume = scene_get(s, "pv")};

    dc_ex_judge_claim(&x, &v);
    SCENE_FLAG(s, v.observed, exists);
    SCENE_FLAG(s, v.observed, bound);
    SCENE_FLAG(s, v.observed, has_own_copy);
    SCENE_FLAG(s, v.observed, is_broken_view);
}

TEST(only_a_populated_copy_is_ours)
{
    static const struct scene_case rows[] = {
        {"its own copy", "", "exists bound has_own_copy"},
        {"no PVC", "pvc=null", ""},
        {"a deleted PVC", "pvc" DELETING, ""},
        {"an unbound PVC", "pvc.status.phase=Pending", "exists"},
        {"the PV is bound to another PVC", "pv.spec.claimRef.uid=other", "exists"},
        {"it has no PV yet", NO_PV READ_ONLY, "exists has_own_copy"},
        {"that PVC is being deleted", NO_PV "pvc" DELETING, ""},
        {"that PVC has another source", NO_PV "pvc.spec.dataSourceRef.name=other", "exists"},
        {"an export of a PVC", "e.spec.source.kind=PersistentVolumeClaim", "exists bound"},
        {"another kind of source", "pvc.spec.dataSourceRef.kind=Import", "exists bound"},
        {"another source", "pvc.spec.dataSourceRef.name=other", "exists bound"},
        {"an unpopulated PV", "pv.metadata.annotations=null", "exists bound"},
        {"no owner", "pvc.metadata.ownerReferences=null", "exists bound"},
        {"no label", "pvc.metadata.labels=null", "exists bound"},
        {"a read-only copy of unknown origin", READ_ONLY,
         "exists bound has_own_copy is_broken_view"},
        {"a user's read-only PVC", READ_ONLY "pvc.metadata.labels=null", "exists bound"},
        {"a read-only copy that is no view", READ_ONLY "pv@" DC_ANNOTATION_VIEW_OF "=''",
         "exists bound has_own_copy"},
        {"a view whose source is gone", "pv@" DC_ANNOTATION_VIEW_OF "=source",
         "exists bound has_own_copy is_broken_view"},
        {"a view whose source exists",
         "pv@" DC_ANNOTATION_VIEW_OF "=source source.kind=PersistentVolume",
         "exists bound has_own_copy"},
    };

    scene_check(
        "e.kind=VolumeExport e.spec.source.kind=VolumeSnapshot "
        "pvc.kind=PersistentVolumeClaim pvc.status.phase=Bound pvc#" DC_LABEL_TEMPORARY "=yes "
        "pvc.spec.volumeName=pv pvc.metadata.ownerReferences=[{'uid':'e','controller':true}] "
        "pvc.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Clone','name':'id'} "
        "pv.kind=PersistentVolume pv.spec.claimRef.uid=pvc pv@" DC_ANNOTATION_POPULATED_FROM
        "=n/id",
        rows, DC_LEN(rows), judge_claim);
}

static void judge_worker(struct scene *s)
{
    static const struct dc_runtime_config config = {.volumes_ns = "decant-volumes",
                                                    .lifetimes.leaf_s = 400};
    const struct dc_ex_volume v = {
        .volume = scene_get(s, "pv"),
        .worker = {.pod = scene_get(s, "pod"),
                   .claim = scene_get(s, "pvc"),
                   .volume = scene_get(s, "second")},
        .observed = {.node = dc_json_text_or_empty(s->objects, "node")}};

    s->view->config = &config;
    s->view->wall_ms = 1000 * dc_json_int(s->objects, "now");
    scene_add(s, dc_ex_is_worker_stale(s->view, &v), "stale");
}

TEST(workers_never_serve_old_data)
{
    static const struct scene_case rows[] = {
        {"a current worker", "", ""},
        {"its certificate is getting old", "now=311", "stale"},
        {"the duplicate PV is not created yet", "second=null pvc=null pod=null", ""},
        {"the PVC has outlived its duplicate PV", "second=null", "stale"},
        {"the PVC awaits this volume", "second=null pvc.spec.volumeName=decant-placeholder-pv",
         ""},
        {"the PVC awaits another volume",
         "second=null pvc.spec.volumeName=decant-placeholder-replaced", "stale"},
        {"the duplicate is being deleted", "second" DELETING, "stale"},
        {"the duplicate is Released", "second.status.phase=Released", "stale"},
        {"the duplicate has no origin", "second.metadata.annotations=null", "stale"},
        {"the source has another PV", "pv.metadata.name=replaced", "stale"},
        {"a pod without its PVC", "pvc=null", "stale"},
        {"no worker yet", "pvc=null pod=null", ""},
        {"the recorded worker is gone", "pvc=null pod=null node=a", "stale"},
        {"its PVC is being deleted", "pvc" DELETING, "stale"},
        {"its PVC is Lost", "pvc.status.phase=Lost", "stale"},
        {"a current clone", CLONE, ""},
        {"a clone on a lost node", CLONE ON_LOST_NODE, "stale"},
    };

    scene_check("pv.kind=PersistentVolume pod.kind=Pod pvc.kind=PersistentVolumeClaim "
                "pvc.metadata.creationTimestamp=1970-01-01T00:00:10Z now=310 "
                "second.kind=PersistentVolume second@" DC_ANNOTATION_DUPLICATE_PV_OF "=pv",
                rows, DC_LEN(rows), judge_worker);
}

static void find_owner(struct scene *s)
{
    const char *uid = dc_ex_get_export_uid(s->view->config, json_object_get(s->objects, "x"));

    if (uid)
        scene_add(s, true, "%s", uid);
}

TEST(labels_count_only_in_our_namespace)
{
    static const struct scene_case rows[] = {
        {"a cluster-scoped object", "", "e"},
        {"in the volumes namespace", "x.metadata.namespace=decant-volumes", "e"},
        {"in a user's namespace", "x.metadata.namespace=shop", ""},
        {"a PV of the volumes namespace", "x.spec.claimRef.namespace=decant-volumes", "e"},
        {"a PV of another installation", "x.spec.claimRef.namespace=other-installation", ""},
    };

    scene_check("x#" DC_LABEL_EXPORT_UID "=e", rows, DC_LEN(rows), find_owner);
}

static void list_wanted_jobs(struct scene *s)
{
    static const char *const ids[] = {"e", "e.1", "e.2", "e.10", "other"};

    for (size_t i = 0; i < DC_LEN(ids); i++)
        scene_add(s, dc_ex_is_job_wanted(s->view, "a", ids[i]), "%s", ids[i]);
}

TEST(only_jobs_that_the_status_lists_are_wanted)
{
    static const struct scene_case rows[] = {
        {"two volumes on this node", "", "e e.1"},
        {"the first is on another node", "e.status.servers.0.node=b", "e.1"},
        {"a worker has the second", "e.status.servers.1.worker=pod", "e"},
        {"an index with two digits",
         "e.status.servers=[{},{},{},{},{},{},{},{},{},{},{'node':'a'}]", "e.10"},
        {"a deleted export", "e" DELETING, ""},
    };

    scene_check("e.kind=VolumeExport e.status.servers=[{'node':'a'},{'node':'a'}]", rows,
                DC_LEN(rows), list_wanted_jobs);
}
