// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_read_source.c - what a new snapshot records about its source. A failed read
 * must not make it omit a volume, a hook or a workload to stop.
 */
#include "chain/lineage.h"
#include "lib/scene_server.h"
#include "lib/test.h"

#include <string.h>

#include "schedules/pvc_outcome.h"
#include "snapshots/controller.h"
#include "snapshots/copies/stop.h"
#include "workloads/run_state.h"
#include "workloads/stopped.h"

#define USES_DATA "volumes=[{'persistentVolumeClaim':{'claimName':'data'}}] "
#define WORKLOAD(key, kind)                                                 \
    key ".kind=" kind " " key ".apiVersion=v1 " key ".spec.replicas=2 " key \
        ".spec.template.spec." USES_DATA
// clang-format off
#define SOURCE \
    "s.kind=WorkloadSnapshot s.spec.source={'kind':'Deployment','name':'db'} " \
    "s.spec.acceptedLosses=['UntestedStorage'] " \
    WORKLOAD("db", "Deployment") \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=pv data.status.phase=Bound " \
    "pv.kind=PersistentVolume pv.spec={'csi':{'driver':'d'},'claimRef':{'name':'data'}} " \
    "class.kind=VolumeSnapshotClass class.driver=d "
#define OF_PVC "s.spec.source={'kind':'PersistentVolumeClaim','name':'data'} "
#define OF_VM  "s.spec.source.kind=VirtualMachine db.kind=VirtualMachine db.spec.replicas=null "
#define STOP   "s.spec.copy.storageClassName=copies copies.kind=StorageClass "
#define POD(key) key ".kind=Pod " key ".spec.nodeName=node " key ".spec." USES_DATA
#define STOPPED_BY_RESTORE \
    "db.spec.replicas=0 r.kind=WorkloadRestore " \
    "r.status={'stopped':true,'targetUID':'db','workload':{},'replicas':3} "
// clang-format on

static void read_source(struct dc_view *v, const json_t *snapshot, void *state,
                        struct dc_outcome *out)
{
    struct dc_ws_refusal *refusal = v->context;

    if (!dc_ws_continue_reading(v, snapshot, state, refusal, out))
        dc_ws_read_source(v, snapshot, state, out);
    assert_true(!refusal->reason || out->n_requests == 0);
}

static void free_responses(void *context, void *state)
{
    (void)context;
    dc_ws_source_reads_done(state);
}

static void add_each(struct scene *s, const char *label, const json_t *list, const char *key)
{
    const json_t *each;
    size_t i;

    json_array_foreach (list, i, each)
        scene_add(s, true, "%s%s", label, dc_json_str(each, key));
}

static void add_refusal(struct scene *s, const struct dc_ws_refusal *refusal)
{
    scene_add(s, refusal->reason, "%s", refusal->reason);
    assert_int_equal(refusal->reason != NULL, refusal->message[0] != '\0');
}

static void begin_snapshot(struct scene *s)
{
    static const struct dc_reconciler reader = {.state_size = sizeof(struct dc_ws_source_reads),
                                                .reconcile = read_source,
                                                .clear = free_responses};
    static const char *const fields[] = {"workload.spec.replicas", NULL};
    struct dc_ws_refusal refusal = {0};

    s->view->context = &refusal;
    scene_reconcile(s, &reader, "s");
    s->view->context = NULL;
    add_refusal(s, &refusal);
    if (!strstr(refusal.message, dc_json_text_or_empty(s->objects, "message")))
        fail_msg("%s", refusal.message);
    assert_true(s->out.failure.kind == DC_OK || s->out.n_requests == 0);
    add_each(s, "", json_object_get(s->out.status, "volumes"), "claimName");
    add_each(s, "revision=", json_object_get(s->out.status, "revisions"), "name");
    add_each(s, "stops=", dc_json_at(s->out.status, "copy.workloads"), "name");
    scene_add_status_changes(s, "s", fields);
    scene_add_writes(s);
}

#define WITH_REPLICAS(n) "data workload.spec.replicas=" #n

static const struct scene_case a_snapshot_begins_only_with_every_response[] = {
    {"all reads succeed", "", WITH_REPLICAS(2)},
    {"the workload does not exist", "db=null message='Deployment db does'", "SourceNotFound"},
    {"the workload times out", "read.deployments=timeout", "retries"},
    {"the workload is denied", "read.deployments=denied", "NotAllowed"},
    {"the PVCs time out", "read.persistentvolumeclaims=timeout", "retries"},
    {"the selector is invalid", "read.persistentvolumeclaims=invalid", "NotAllowed"},
    {"the pods time out", "read.pods=timeout", "retries"},
    {"the pods are denied", "read.pods=denied", "NotAllowed"},
    {"the PVC is on a second page", "secondPage.persistentvolumeclaims=19999",
     WITH_REPLICAS(2)},
    {"too many PVCs", "secondPage.persistentvolumeclaims=20000", "TooManyObjects"},
    {"the most pods", "secondPage.pods=20000", WITH_REPLICAS(2)},
    {"too many pods", "secondPage.pods=20001", "TooManyObjects"},
    {"the list of pods never ends", "paged=pods", "retries"},
    {"the first problem is reported", "db=null read.pods=denied", "SourceNotFound"},
    {"the snapshot classes time out", "read.volumesnapshotclasses=timeout", "retries"},
    {"snapshots are not installed", "read.volumesnapshotclasses=missing", "NoVolumeSnapshots"},
    {"group snapshots are not installed", "read.volumegroupsnapshotclasses=missing",
     WITH_REPLICAS(2)},
    {"the group classes time out", "read.volumegroupsnapshotclasses=timeout", "retries"},
    {"the PV times out", "read.persistentvolumes=timeout", "retries"},
    {"the PV is denied", "read.persistentvolumes=denied", "retries"},
    {"the PV is read at the second attempt", "read.persistentvolumes=timeout once=true",
     WITH_REPLICAS(2)},
    {"the PV was deleted", "pv=null", "NoVolumes"},
    {"the PVC has no volume", "data.spec={} data.status=null", "ClaimNotReady"},
    {"a PVC is the source", OF_PVC "read.deployments=denied", "data"},
    {"a VM without an instance", OF_VM, "data"},
    {"a VM's instance times out", OF_VM "read.virtualmachineinstances=timeout", "retries"},
    {"a VM's instance type times out",
     OF_VM "db.spec.instancetype.revisionName=x read.controllerrevisions=timeout", "retries"},
    {"an invalid name is not requested",
     OF_VM "db.spec.instancetype.revisionName=a/b read.controllerrevisions=timeout", "data"},
    {"a restore has stopped the workload", STOPPED_BY_RESTORE, WITH_REPLICAS(3)},
    {"that restore ends during the read", STOPPED_BY_RESTORE "meanwhile=r.status.stopped=false",
     WITH_REPLICAS(3)},
    {"it stops the workload during the read",
     STOPPED_BY_RESTORE "r.status.stopped=false meanwhile=r.status.stopped=true",
     WITH_REPLICAS(3)},
    {"another snapshot has stopped it",
     "db.spec.replicas=0 t.kind=WorkloadSnapshot "
     "t.status={'stopped':true,'copy':{'workloads':[{'uid':'db','replicas':3}]}}",
     WITH_REPLICAS(3)},
    {"the user has stopped it", STOPPED_BY_RESTORE "r.status.stopped=false", WITH_REPLICAS(0)},
};

SCENE_TEST(a_snapshot_begins_only_with_every_response, SOURCE, begin_snapshot);

static const struct scene_case a_stop_needs_the_list_of_all_workloads[] = {
    {"both kinds use the PVC", WORKLOAD("set", "StatefulSet"), "data stops=set stops=db"},
    {"one of them only reads",
     WORKLOAD(
         "set",
         "StatefulSet") "set.spec.template.spec.volumes.0.persistentVolumeClaim.readOnly=true "
                        "data.spec.accessModes=['ReadWriteMany']",
     "data stops=db"},
    {"the StatefulSets time out", "read.statefulsets=timeout", "retries"},
    {"the PVC has no PV to read", WORKLOAD("set", "StatefulSet") "data.spec={}",
     "ClaimNotReady"},
    {"the Deployments time out", "read.deployments=timeout", "retries"},
    {"the Deployments are denied", "read.deployments=denied", "NotAllowed"},
    {"snapshots are not installed", "read.volumesnapshotclasses=missing", "data stops=db"},
    {"the copy's StorageClass is missing", "class=null copies=null", "CopyFailed"},
    {"it waits for a restore instead",
     STOPPED_BY_RESTORE "s.spec.source={'kind':'Deployment','name':'db'}",
     "data stops=db workload.spec.replicas=0"},
};

SCENE_TEST(a_stop_needs_the_list_of_all_workloads, SOURCE OF_PVC STOP, begin_snapshot);

static void continue_out_of_order(struct scene *s)
{
    struct dc_ws_source_reads reads = {.has_first_round = dc_json_bool(s->objects, "kept")};
    struct dc_ws_refusal refusal = {0};

    s->view->step = reads.has_first_round ? DC_WS_CHANGING_VOLUMES : DC_WS_READING_PAGES;
    scene_add(s, !dc_ws_continue_reading(s->view, scene_get(s, "s"), &reads, &refusal, &s->out),
              "again");
}

static const struct scene_case reading_starts_again_unless_the_rounds_fit_together[] = {
    {"the first round was not kept", "", "again"},
    {"the responses belong to other requests", "kept=true", "again"},
};

SCENE_TEST(reading_starts_again_unless_the_rounds_fit_together, SOURCE, continue_out_of_order);

static void list_second_round(struct scene *s)
{
    DC_AUTO(dc_ws_source_reads_done) struct dc_ws_source_reads reads = {0};
    struct dc_ws_refusal refusal = {0};

    dc_ws_read_source(s->view, scene_get(s, "s"), &reads, &s->out);
    scene_answer_requests(s);
    dc_outcome_done(&s->out);
    dc_ws_continue_reading(s->view, scene_get(s, "s"), &reads, &refusal, &s->out);
    scene_add_outcome(s);
}

// clang-format off
#define OTHER_PVC "logs.kind=PersistentVolumeClaim logs.spec.volumeName=pv2 "
#define USES_LOGS(key) POD(key) key ".spec.volumes.0.persistentVolumeClaim.claimName=logs "
#define IN_DB(key) \
    key "#pod-template-hash=h " \
    key ".metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}] "
#define LISTS "list:StatefulSet list:Deployment"
// clang-format on

static const struct scene_case the_second_round_reads_only_what_the_snapshot_needs[] = {
    {"the PV of the workload's PVC", "", "get:pv"},
    {"a replica still uses another PVC", USES_LOGS("p") IN_DB("p"), "get:pv get:pv2 get:db-h"},
    {"an unrelated pod uses it", POD("p") IN_DB("p") USES_LOGS("q"), "get:pv get:db-h"},
    {"a VM has no rollout", OF_VM USES_LOGS("p") "p@kubevirt.io/domain=db", "get:pv"},
    {"a stop reads its PVC into the cache", STOP, "get:pv get:data " LISTS},
    {"it reads each of its PVCs",
     STOP "s.spec.source={'kind':'PersistentVolumeClaim','selector':{}}",
     "get:pv get:pv2 get:data get:logs " LISTS},
    {"an invalid PVC name is not requested",
     STOP "db.spec.template.spec.volumes.0.persistentVolumeClaim.claimName=a/b", LISTS},
};

static void describe_consistency(struct scene *s)
{
    begin_snapshot(s);
    add_each(s, "", json_object_get(s->out.status, "sourceIndications"), "indication");
    scene_add(s, true, "%s",
              dc_json_text_or_empty(s->out.status, "volumeGroupSnapshot.reason"));
}

// clang-format off
#define INSTANCE "vmi.kind=VirtualMachineInstance vmi.metadata.name=db "
#define HOTPLUGGED_INTO(vm) \
    POD("hp") "hp#kubevirt.io=hotplug-disk hp.metadata.ownerReferences=[{'kind':'Pod','uid':'launcher'}] " \
    "launcher.kind=Pod launcher@kubevirt.io/domain=" vm " "
#define DUPLICATE_PV \
    "logs.kind=PersistentVolumeClaim logs.spec.volumeName=pv2 logs.status.phase=Bound " \
    "pv2.kind=PersistentVolume pv2.spec={'csi':{'driver':'d'},'claimRef':{'name':'logs'}} " \
    "s.spec.source={'kind':'PersistentVolumeClaim','selector':{}} "
// clang-format on

static const struct scene_case the_status_reflects_pods_instances_and_group_classes[] = {
    {"no pod uses the PVC", OF_PVC, "data UntestedStorage OneVolume"},
    {"a pod uses the PVC", OF_PVC POD("p") "p.status.phase=Running",
     "data UntestedStorage Online OneVolume"},
    {"that pod is on a second page",
     OF_PVC POD("p") "p.status.phase=Running secondPage={'pods':1,'persistentvolumeclaims':1}",
     "data UntestedStorage Online OneVolume"},
    {"its annotation specifies no VM",
     OF_PVC POD("p") "p.status.phase=Running p@kubevirt.io/domain=''",
     "data UntestedStorage Online OneVolume"},
    {"a VM is off", OF_VM, "data UntestedStorage Stopped OneVolume"},
    {"a VM runs", OF_VM INSTANCE, "data UntestedStorage NoGuestAgent OneVolume"},
    {"its guest has powered off", OF_VM INSTANCE "vmi.status.phase=Succeeded",
     "data UntestedStorage Stopped OneVolume"},
    {"its disk is hotplugged", OF_VM INSTANCE HOTPLUGGED_INTO("db"),
     "data UntestedStorage NoGuestAgent OneVolume"},
    {"it is off, and another VM has its disk", OF_VM HOTPLUGGED_INTO("rescue"),
     "data UntestedStorage Online OneVolume"},
    {"the hotplug pod's owner is gone", OF_VM HOTPLUGGED_INTO("db") "launcher=null",
     "data UntestedStorage Online OneVolume"},
    {"the launcher pod owns another kind of pod",
     OF_VM HOTPLUGGED_INTO("db") "hp#kubevirt.io=other",
     "data UntestedStorage Online OneVolume"},
    {"a disk is hotplugged only into the VMI",
     OF_VM INSTANCE "vmi.spec.volumes=[{'dataVolume':{'name':'more'}}]",
     "data UntestedStorage PartialSnapshot NoGuestAgent OneVolume"},
    {"there is no group class", DUPLICATE_PV, "data logs UntestedStorage NoGroupSnapshotClass"},
    {"group snapshots are not installed",
     DUPLICATE_PV "read.volumegroupsnapshotclasses=missing",
     "data logs UntestedStorage NoVolumeGroupSnapshots"},
};

SCENE_TEST(the_status_reflects_pods_instances_and_group_classes, SOURCE, describe_consistency);

static void list_outcomes(struct scene *s)
{
    const json_t *item;
    size_t i;

    begin_snapshot(s);
    json_array_foreach (json_object_get(s->out.status, "excludedVolumes"), i, item)
        scene_add(s, true, "%s%s", dc_json_str(item, "reason"),
                  json_object_get(item, "claim") ? "+manifest" : "");
    scene_add(s,
              dc_json_find(json_object_get(s->out.status, "sourceIndications"), "indication",
                           "PartialSnapshot"),
              "partial");
}

// clang-format off
#define OF_SET \
    "s.spec.source={'kind':'StatefulSet','name':'set'} " WORKLOAD("set", "StatefulSet") \
    "set.spec.replicas=1 set.spec.volumeClaimTemplates=[{'metadata':{'name':'v'}}] "
#define PENDING   "logs.spec={} logs.status=null "
#define EXCLUDED  "logs#" DC_LABEL_EXCLUDE "='true' "
#define OWNED_BY(kind) \
    "logs.metadata.ownerReferences=[{'kind':'" kind "','name':'job','controller':true}] "
#define EPHEMERAL "logs.metadata.name=job-v pv2.spec.claimRef.name=job-v " OWNED_BY("Pod")
#define IMPORTED \
    PENDING "i.kind=Import logs.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Import','name':'i'} "
#define FROM_BACKUP IMPORTED "i.spec.backup.schedule=db "
#define LINEAGE(text) "logs@" DC_ANNOTATION_LINEAGE "='" text "' "
#define EARLIER \
    "t.kind=WorkloadSnapshot t.spec.source={'kind':'PersistentVolumeClaim','selector':{}} "
#define CAPTURED_LOGS EARLIER "t.status={'phase':'Succeeded','volumes':[{'claimName':'logs'}]} "
#define STORED_LOGS \
    EARLIER "t.spec.schedule=x e.kind=VolumeExport e.spec.source.name=t " \
    "e.status.snapshots=[{},{'lastCopyOf':['x','logs']}] "
// clang-format on

static const struct scene_case no_pvc_prevents_the_snapshot_of_another[] = {
    {"both are bound", "", "data logs"},
    {"one is Pending", PENDING, "data ClaimNeverBound+manifest"},
    {"it waits for a static PV", PENDING "logs.spec.storageClassName=''",
     "data ClaimNeverBound"},
    {"a DataVolume creates it", PENDING OWNED_BY("DataVolume"), "data ClaimNeverBound"},
    {"it waits for an image", IMPORTED, "data ClaimNeverBound+manifest"},
    {"it waits for its backup", FROM_BACKUP, "data ClaimNotReady partial"},
    {"it has chosen one", FROM_BACKUP LINEAGE("line=a from=db-1"),
     "data ClaimNotReady partial"},
    {"it starts empty", FROM_BACKUP LINEAGE("start=empty line=a"),
     "data ClaimNeverBound+manifest"},
    {"it is a queued job's copy", FROM_BACKUP "i.spec.backup.volume=data",
     "data ClaimNeverBound+manifest"},
    {"it comes from a backup's manifests", IMPORTED LINEAGE("from=db-1"),
     "data ClaimNotReady partial"},
    {"a recovery has replaced its source", IMPORTED "logs@" DC_ANNOTATION_RECOVER_FROM "=x",
     "data ClaimNotReady partial"},
    {"it is recovered without data", IMPORTED "logs@" DC_ANNOTATION_RECOVER_FROM "=EmptyVolume",
     "data ClaimNeverBound+manifest"},
    {"an earlier snapshot has it", PENDING CAPTURED_LOGS, "data ClaimNotReady partial"},
    {"that snapshot has failed", PENDING CAPTURED_LOGS "t.status.phase=Failed",
     "data ClaimNeverBound+manifest"},
    {"that snapshot has another selector",
     PENDING CAPTURED_LOGS "t.spec.source.selector.matchLabels.a=b",
     "data ClaimNeverBound+manifest"},
    {"only a backup has it", PENDING STORED_LOGS, "data ClaimNotReady partial"},
    {"one is Terminating", "logs" DELETING USES_LOGS("p"), "data ClaimNotReady partial"},
    {"nothing uses it", "logs" DELETING, "data ClaimDeleted"},
    {"a replica was never created", OF_SET, "data workload.spec.replicas=1 ClaimNeverCreated"},
    {"one has no CSI driver", "pv2.spec.csi=null", "data NoCSIDriver partial"},
    {"its driver has several classes",
     "pv2.spec.csi.driver=e c1={'kind':'VolumeSnapshotClass','driver':'e'} "
     "c2={'kind':'VolumeSnapshotClass','driver':'e'}",
     "data SeveralSnapshotClasses partial"},
    {"it cannot be copied either",
     "s.spec.copy={} pv2.spec.csi=null own.kind=StorageClass own.provisioner=d "
     "data.spec.storageClassName=own db.kind=null",
     "data CopyFailed partial"},
    {"one has the label", EXCLUDED, "data ExcludedByLabel"},
    {"a workload uses it",
     EXCLUDED OF_SET "set.spec.volumeClaimTemplates=null "
                     "set.spec.template.spec.volumes=[{'dataVolume':{'name':'data'}},"
                     "{'dataVolume':{'name':'logs'}}]",
     "data workload.spec.replicas=1 ExcludedByLabel"},
    {"it is specified by name",
     EXCLUDED "s.spec.source={'kind':'PersistentVolumeClaim','name':'logs'}", "logs"},
    {"one is ephemeral", EPHEMERAL, "data EphemeralVolume"},
    {"its pod is the source",
     EPHEMERAL "s.spec.source={'kind':'Pod','name':'job'} job.kind=Pod job.apiVersion=v1 "
               "job.spec.volumes=[{'name':'v','ephemeral':{}}]",
     "job-v"},
    {"that pod is stopped",
     EPHEMERAL STOP
     "s.spec.copy.consistency=Stop s.spec.source={'kind':'Pod','name':'job'} job.kind=Pod "
     "job.apiVersion=v1 job.spec." USES_DATA
     "job.spec.volumes.1.name=v job.spec.volumes.1.ephemeral={}",
     "data stops=db EphemeralVolume"},
};

SCENE_TEST(no_pvc_prevents_the_snapshot_of_another, SOURCE DUPLICATE_PV, list_outcomes);

#define TRAIT(name) "own@" DC_PREFIX name " "
#define OF_SCHEDULE                                                        \
    "s.metadata.name=night-20260131-020000 s#" DC_LABEL_SCHEDULE "=night " \
    "night.kind=WorkloadSnapshot night.spec.schedule=x night.status.phase=Scheduled "
#define NEW_SCHEDULE OF_SCHEDULE "night.status.refusesLosses=true "
#define REFUSED      "LossNotAccepted"

static const struct scene_case a_known_loss_must_be_accepted_by_name[] = {
    {"the storage is exact", TRAIT("exact-restores='true'"), "data"},
    {"a single snapshot",
     "message='kubectl decant snapshot persistentvolumeclaim/data --accept-loss "
     "UntestedStorage -n n'",
     REFUSED},
    {"the remedy", "message='doctor --storage-class own'", REFUSED},
    {"all PVCs",
     "s.spec.source={'kind':'PersistentVolumeClaim','selector':{}} "
     "message='snapshot namespace/n --accept-loss'",
     REFUSED},
    {"a list of PVCs",
     "s.spec.source={'kind':'PersistentVolumeClaim','names':['data']} "
     "message='spec.acceptedLosses: [UntestedStorage]'",
     REFUSED},
    {"another loss is accepted",
     "s.spec.acceptedLosses=['LiveFiles'] message='--accept-loss LiveFiles,UntestedStorage'",
     REFUSED},
    {"it is accepted", "s.spec.acceptedLosses=['UntestedStorage']", "data"},
    {"the storage cannot restore it",
     TRAIT("snapshots-restorable='false'") "s.spec.acceptedLosses=['NotRestorable']", REFUSED},
    {"a new schedule",
     NEW_SCHEDULE "message='kubectl decant schedule night --accept-loss UntestedStorage -n n'",
     REFUSED},
    {"a schedule of 0.6.0", OF_SCHEDULE, "data"},
    {"a recovered schedule", NEW_SCHEDULE "night@" DC_ANNOTATION_RECOVERED_FROM "=b", "data"},
    {"a schedule that Velero has restored",
     NEW_SCHEDULE "night@protection.decant.dev/identity=night/old", "data"},
};

SCENE_TEST(a_known_loss_must_be_accepted_by_name,
           SOURCE OF_PVC
           "s.spec.acceptedLosses=null own.kind=StorageClass pv.spec.storageClassName=own ",
           begin_snapshot);

static void record_workloads(struct scene *s)
{
    dc_autojson json_t *deployments = scene_list(s, DC_KUBE_DEPLOYMENT),
                       *sets = scene_list(s, DC_KUBE_STATEFULSET),
                       *pods = scene_list(s, DC_KUBE_POD);
    dc_autojson json_t *status =
        json_pack("{s[{ss}{ss}]}", "volumes", "claimName", "data", "claimName", "more");
    const struct dc_ws_findings f = {.workload = scene_get(s, "source"),
                                     .instance = scene_get(s, "vmi"),
                                     .deployments = deployments,
                                     .stateful_sets = sets,
                                     .pods = pods};
    struct dc_ws_refusal refusal = {0};
    const json_t *volume;
    size_t i;

    const bool is_recorded =
        dc_ws_record_workloads(status, json_object_get(s->objects, "s"), &f, &refusal);

    assert_int_equal(is_recorded, !refusal.reason);
    add_refusal(s, &refusal);
    add_each(s, "on=", dc_json_at(status, "copy.nodes"), "name");
    add_each(s, "", dc_json_at(status, "copy.workloads"), "name");
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        scene_add(s, json_object_get(volume, "group"), "later=%s",
                  dc_json_str(volume, "claimName"));
}

#define VM "source.kind=VirtualMachine source.spec."
#define OTHER_WORKLOAD            \
    WORKLOAD("web", "Deployment") \
    "web.spec.template.spec.volumes.0.persistentVolumeClaim.claimName=more "
#define VMI "vmi.kind=VirtualMachineInstance "

static const struct scene_case the_status_lists_the_workloads_to_stop[] = {
    {"a Deployment", "", "db"},
    {"it uses another PVC",
     "db.spec.template.spec.volumes.0.persistentVolumeClaim.claimName=logs", ""},
    {"it is being deleted", "db" DELETING, ""},
    {"two pods on one node", POD("a") POD("b"), "on=node db"},
    {"a pod without a node", POD("a") "a.spec.nodeName=null", "db"},
    {"a finished pod", POD("a") "a.status.phase=Succeeded", "db"},
    {"two workloads stop together", OTHER_WORKLOAD, "db web"},
    {"they take turns", OTHER_WORKLOAD "s.spec.copy.rolling=true", "db web later=data"},
    {"a pod is the source", "source.kind=Pod", "db"},
    {"a VM", VM "runStrategy=Always " VMI, "source"},
    {"a VM that has to be awaited", VM "running=true " VMI "vmi.status.migrationState={}",
     "source"},
    {"a manual VM that is off", VM "runStrategy=Manual " VMI "vmi.status.phase=Succeeded",
     "source"},
    {"a manual VM that runs", VM "runStrategy=Manual " VMI, "InUse"},
};

SCENE_TEST(the_status_lists_the_workloads_to_stop, WORKLOAD("db", "Deployment"),
           record_workloads);

static void record_run_state(struct scene *s)
{
    const json_t *workload = scene_get(s, "source");
    dc_autojson json_t *record = json_object();

    dc_workload_record_run_state(record, workload);
    dc_workload_record_when_scaled(record, workload);
    scene_add(s, true, "%d", (int)dc_json_int(record, "replicas"));
    scene_add(s, dc_json_str(record, "runStrategy"), "%s", dc_json_str(record, "runStrategy"));
    scene_add(s, dc_json_str(record, "whenScaled"), "%s", dc_json_str(record, "whenScaled"));
    scene_add(s, dc_workload_is_running(workload), "runs");
}

#define SET "source.kind=StatefulSet source.spec.replicas="

static const struct scene_case the_record_shows_how_to_start_each_workload[] = {
    {"two replicas", SET "2", "2 runs"},
    {"one replica", SET "1", "1 runs"},
    {"none", SET "0", "0"},
    {"scaling would delete the PVCs", SET "2 source." DC_WHEN_SCALED "=Delete",
     "2 Delete runs"},
    {"a VM that always runs", VM "runStrategy=Always", "1 Always runs"},
    {"a VM with spec.running", VM "running=true", "1 Always runs"},
    {"a halted VM that is shutting down", VM "running=false source.status.created=true",
     "0 Halted"},
    {"a manual VM that is off", VM "runStrategy=Manual", "1 Manual"},
    {"a manual VM that runs", VM "runStrategy=Manual source.status.created=true",
     "1 Manual runs"},
};

SCENE_TEST(the_record_shows_how_to_start_each_workload, "", record_run_state);

static void describe_pod(struct scene *s)
{
    const json_t *pod = scene_get(s, "pod");
    bool writes, holds;

    writes = dc_workload_pod_uses_pvc(pod, "pod-data");
    holds = dc_workload_pod_holds_pvc(pod, "pod-data");
    scene_add(s, writes, "may-write");
    scene_add(s, holds, "blocks-deletion");
    scene_add(s, dc_workload_pod_stops_with_workload(pod, scene_get(s, "db")), "stops");
}

#define RUNNING_POD                                                                            \
    "pod.kind=Pod "                                                                            \
    "pod.spec={'nodeName':'node','volumes':[{'persistentVolumeClaim':{'claimName':'pod-data'}" \
    "}]} "
#define IN_USE "may-write blocks-deletion"
#define OF_DEPLOYMENT                             \
    "db.kind=Deployment pod#pod-template-hash=h " \
    "pod.metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}] "

static const struct scene_case every_pod_that_can_write_is_found[] = {
    {"a running pod", "", IN_USE},
    {"its node is unreachable", "pod.status.phase=Unknown", IN_USE},
    {"it is terminating", "pod" DELETING, IN_USE},
    {"it is not scheduled", "pod.spec.nodeName=null", IN_USE},
    {"it has succeeded", "pod.status.phase=Succeeded", "blocks-deletion"},
    {"it has failed without a node", "pod.status.phase=Failed pod.spec.nodeName=null", ""},
    {"a reader pod", "pod.spec.isReader=true pod.metadata.name=decant-reader-a", ""},
    {"another PVC", "pod.spec.volumes.0.persistentVolumeClaim.claimName=logs", ""},
    {"an ephemeral volume", "pod.spec.volumes=[{'name':'data','ephemeral':{}}]", IN_USE},
    {"a volume without a PVC", "pod.spec.volumes=[{'name':'data','emptyDir':{}}]", ""},
    {"a StatefulSet's pod", "db.kind=StatefulSet pod.metadata.ownerReferences=[{'uid':'db'}]",
     IN_USE " stops"},
    {"another StatefulSet's pod", "db.kind=StatefulSet", IN_USE},
    {"an owner without a UID", "pod.metadata.ownerReferences=[{'uid':''}]", IN_USE},
    {"a Deployment's pod", OF_DEPLOYMENT, IN_USE " stops"},
    {"another Deployment's pod", OF_DEPLOYMENT "db.metadata.name=web", IN_USE},
    {"a plain ReplicaSet's pod", OF_DEPLOYMENT "pod.metadata.labels=null", IN_USE},
    {"a Deployment's evicted pod", OF_DEPLOYMENT "pod.status.phase=Failed", "blocks-deletion"},
    {"a Deployment's pod has just terminated",
     OF_DEPLOYMENT "pod.status.phase=Succeeded pod" DELETING, "blocks-deletion stops"},
    {"a Deployment's finished pod", OF_DEPLOYMENT "pod.status.phase=Succeeded",
     "blocks-deletion"},
    {"a VM's pod", "db.kind=VirtualMachine pod@kubevirt.io/domain=db", IN_USE " stops"},
    {"another VM's pod", "db.kind=VirtualMachine pod@kubevirt.io/domain=web", IN_USE},
};

SCENE_TEST(every_pod_that_can_write_is_found, RUNNING_POD, describe_pod);

static void count_stopping_operations(struct scene *s)
{
    scene_add(s, true, "snapshots=%zu restores=%zu",
              json_array_size(dc_list_stopping_operations(s->view, DC_KUBE_WORKLOADSNAPSHOT)),
              json_array_size(dc_list_stopping_operations(s->view, DC_KUBE_WORKLOADRESTORE)));
}

static const struct scene_case stopping_operations_are_listed_by_kind[] = {
    {"a snapshot", "op.kind=WorkloadSnapshot", "snapshots=1 restores=0"},
    {"a restore", "op.kind=WorkloadRestore", "snapshots=0 restores=1"},
};

SCENE_TEST(stopping_operations_are_listed_by_kind, "op.status.stopped=true ",
           count_stopping_operations);

SCENE_TEST(the_second_round_reads_only_what_the_snapshot_needs, SOURCE OTHER_PVC,
           list_second_round);
