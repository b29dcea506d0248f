// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_copies.c - when a copied volume is complete, and when it may be deleted. */
#include "base/volume/empty_tree.h"
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/cache_names.h"
#include "runtime/move_names.h"
#include "schedules/scheduled_snapshot.h"
#include "shared/volumes/upgrade_exception.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/copies/stop.h"

#define SUM "pv@" DC_ANNOTATION_CONTENT_SUM
#define COPY                                                                                   \
    "s.kind=WorkloadSnapshot s.status.copy.startTime=now "                                     \
    "v={'claimName':'data','claimUID':'data','copyName':'c'} data.kind=PersistentVolumeClaim " \
    "clone.kind=Clone clone.metadata.name=c "                                                  \
    "clone.spec={'exact':true,'source':{'name':'data'}} c.kind=PersistentVolumeClaim "         \
    "c.metadata.ownerReferences=[{'uid':'s'}] c.status.phase=Bound c.spec.volumeName=pv "      \
    "c.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP                                         \
    "','kind':'Clone','name':'c'} pv.kind=PersistentVolume pv.spec.claimRef.uid=c "            \
    "pv@" DC_ANNOTATION_POPULATED_FROM "=n/c "
#define PENDING                                                                                \
    "c.status=null p.kind=Population p.metadata={'name':'c','ownerReferences':[{'uid':'c'}]} " \
    "p.status.conditions=[{'type':'Populated','message':'full'}] "
#define PAUSED "s.status=null c@" DC_ANNOTATION_COPY_PAUSED "=yes "
#define PREPARED(reason) \
    "p.status.conditions.1.type=Prepared p.status.conditions.1.reason=" reason " "
#define FAILING   PENDING "p.status.failingSince=1970-01-01T00:00:10Z "
#define STOPPED   "s.status.stopped=true "
#define WAS_EMPTY " t.status.volumes.0.contentSum=" DC_EMPTY_TREE_SUM
#define EARLIER \
    "t.kind=WorkloadSnapshot t.status.volumes=[{'claimUID':'data','contentSum':'1:01'}] "

static void observe_copy(struct scene *s)
{
    s->view->wall_ms = 130000;
    const struct dc_ws_copy copy =
        dc_ws_observe_copy(s->view, scene_get(s, "s"), json_object_get(s->objects, "v"));

    SCENE_FLAG(s, copy, claim);
    SCENE_FLAG(s, copy, is_paused);
    SCENE_FLAG(s, copy, is_provisioned);
    SCENE_FLAG(s, copy, is_complete);
    SCENE_FLAG(s, copy, has_become_empty);
    SCENE_FLAG(s, copy, kept_route);
    SCENE_FLAG(s, copy, failure);
    scene_add(s, copy.wait_ms > 0, "%u", (unsigned)copy.wait_ms);
}

#define STORED                                                 \
    "s.kind=WorkloadSnapshot s#" DC_LABEL_SCHEDULE             \
    "=db s.status.schedule.uid=u e.kind=VolumeExport "         \
    "e.spec.source={'kind':'WorkloadSnapshot','name':'db'} "   \
    "e.status.conditions=[{'type':'Intact','status':'True'}] " \
    "e.status.snapshots=[{'name':'s','schedule':{'uid':'u'}}] "
#define SECOND "f.kind=VolumeExport f.spec.source={'kind':'WorkloadSnapshot','name':'db'} "

static void check_stored(struct scene *s)
{
    scene_add(s, dc_ws_are_copies_stored(s->view, scene_get(s, "s")), "stored");
}

#define USERS                                                                        \
    "status.volumes=[{'claimName':'data'}] web.kind=Deployment web.spec.replicas=2 " \
    "web.spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data'}}] "
#define VM "vm.kind=VirtualMachine vm.spec.runStrategy=Manual "

static void record_workloads(struct scene *s)
{
    dc_autojson json_t *deployments = scene_list(s, DC_KUBE_DEPLOYMENT);
    const struct dc_ws_findings f = {.workload = scene_get(s, "vm"),
                                     .instance = scene_get(s, "vmi"),
                                     .deployments = deployments};
    struct dc_ws_refusal refusal = {0};
    const json_t *record;
    size_t i;

    if (!dc_ws_record_workloads(json_object_get(s->objects, "status"), NULL, &f, &refusal))
        scene_add(s, true, "%s", refusal.reason);
    json_array_foreach (dc_json_at(s->objects, "status.copy.workloads"), i, record)
        scene_add(s, true, "%s", dc_json_str(record, "name"));
}

TEST(only_our_exact_copy_counts)
{
    static const struct scene_case rows[] = {
        {"a complete copy", "", "claim is_complete"},
        {"read under an upgrade exception", "pv@" DC_ANNOTATION_KEPT_ROUTE "=quota",
         "claim is_complete kept_route"},
        {"no copy", "c=null", ""},
        {"bound before the copying began", "s.status=null", "claim failure"},
        {"bound although it is paused", PAUSED, "claim is_paused failure"},
        {"resumed before the copying began", PENDING "s.status=null c.spec.volumeName=null",
         "claim failure"},
        {"resumed before its group's turn", "v.group=1", "claim failure"},
        {"an earlier group's copy", "s.status.copy={'group':1}", "claim is_complete"},
        {"a paused copy", PENDING PAUSED "c.spec.volumeName=null", "claim is_paused"},
        {"an event reason does not mean provisioned",
         PENDING "p.status.conditions.0.reason=CloneSourceInUse", "claim"},
        {"provisioned", PENDING PREPARED("WaitingForSource"), "claim is_provisioned"},
        {"no owner", "c.metadata=null", "failure"},
        {"another kind of source", "c.spec.dataSourceRef.kind=Import", "failure"},
        {"another source", "c.spec.dataSourceRef.name=other", "failure"},
        {"the user's PVC was recreated", "data.metadata.uid=new", "claim failure"},
        {"an inexact Clone", "clone.spec.exact=false", "claim failure"},
        {"a Clone from another namespace", "clone.spec.source.namespace=other",
         "claim failure"},
        {"a Clone of another PVC", "clone.spec.source.name=other", "claim failure"},
        {"an unpopulated PV", "pv.metadata=null", "claim failure"},
        {"a recorded copy needs no source", "v.copyUID=c clone=null data=null",
         "claim is_complete"},
        {"a recorded copy is Lost", "v.copyUID=c c.status.phase=Lost", "claim"},
        {"another copy was recorded", "v.copyUID=earlier", "failure"},
        {"pending", PENDING, "claim"},
        {"the Population has failed", PENDING "p.status.phase=Failed", "claim failure"},
        {"an earlier PVC's Population",
         PENDING "p.status.phase=Failed p.metadata.ownerReferences=null", "claim"},
        {"failing before the stop", FAILING, "claim 180000"},
        {"failing during the stop", FAILING STOPPED, "claim failure"},
        {"a slow driver", FAILING PREPARED("DriverWorking"), "claim"},
        {"a slow driver during the stop", FAILING PREPARED("DriverWorking") STOPPED,
         "claim failure"},
        {"a slow driver behind the fence",
         FAILING PREPARED("DriverWorking") "s.status.fenced=true", "claim 180000"},
        {"a rejected dry run",
         PENDING PREPARED("DryRunRejected") "p.status.failingSince=1970-01-01T00:01:51Z",
         "claim 1000"},
        {"just within the limit of a stop",
         PENDING STOPPED "p.status.failingSince=1970-01-01T00:00:11Z", "claim 1000"},
        {"empty without an earlier snapshot", SUM "=" DC_EMPTY_TREE_SUM, "claim is_complete"},
        {"empty after having data", EARLIER SUM "=" DC_EMPTY_TREE_SUM,
         "claim is_complete has_become_empty"},
        {"changed data", EARLIER SUM "=1:02", "claim is_complete"},
        {"empty as before", EARLIER SUM "=" DC_EMPTY_TREE_SUM WAS_EMPTY, "claim is_complete"},
        {"the earlier sum is unknown",
         EARLIER SUM "=" DC_EMPTY_TREE_SUM " t.status.volumes.0.contentSum=null",
         "claim is_complete"},
        {"still empty after the warning",
         EARLIER SUM "=" DC_EMPTY_TREE_SUM WAS_EMPTY " t.status.volumes.0.emptied=true",
         "claim is_complete has_become_empty"},
    };

    scene_check(COPY, rows, DC_LEN(rows), observe_copy);
}

TEST(copies_stay_until_every_bucket_has_them)
{
    static const struct scene_case rows[] = {
        {"in the bucket", "", "stored"},
        {"the copies are to be kept", "s.spec.copy.keep=true", ""},
        {"no schedule", "s.metadata=null", ""},
        {"no export", "e=null", ""},
        {"the export has no status", "e.status=null", ""},
        {"the bucket is not known to be intact", "e.status.conditions=null", ""},
        {"the backup is suspect", "e.status.snapshots.0.suspect=true", ""},
        {"the backup is damaged", "e.status.snapshots.0.damage=lost", ""},
        {"another schedule's backup", "e.status.snapshots.0.schedule.uid=other", ""},
        {"a second export lacks it", SECOND, ""},
        {"an export of another schedule", SECOND "f.spec.source.name=other", "stored"},
        {"an export of another kind", SECOND "f.spec.source.kind=VolumeSnapshot", "stored"},
    };

    scene_check(STORED, rows, DC_LEN(rows), check_stored);
}

TEST(only_the_users_of_the_pvcs_are_stopped)
{
    static const struct scene_case rows[] = {
        {"a Deployment uses it", "", "web"},
        {"it uses another PVC", "status.volumes.0.claimName=other", ""},
        {"it is being deleted", "web.metadata.deletionTimestamp=now", ""},
        {"a stopped VM", VM, "vm"},
        {"a manually started VM", VM "vm.status.created=true vmi.kind=VirtualMachineInstance",
         "InUse"},
        {"a running VM", VM "vm.spec.runStrategy=Always", "vm"},
    };

    scene_check(USERS, rows, DC_LEN(rows), record_workloads);
}
