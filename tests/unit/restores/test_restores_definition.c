// SPDX-License-Identifier: Apache-2.0
/* test_restores_definition.c - a workload starts with the definition that its data needs. */
#include "restore_scene.h"

#include "lib/scene_server.h"
#include "lib/test.h"
#include "restores/definition.h"

#define SPEC          "spec.template.spec."
#define UUID          SPEC "domain.firmware.uuid"
#define DISK(role, c) "{'name':'" role "','persistentVolumeClaim':{'claimName':'" c "'}}"
#define STORED(name)  "{'claimName':'" name "','claim':{'spec':{}}}"
/* uuid.uuid5() of Python, with KubeVirt's namespace and the name db. */
#define LEGACY_UUID "afbfbee4-e771-559c-b6d5-41f26cb027a0"

/* --- Choosing the definition --- */

static void add_text(struct scene *s, const char *label, const json_t *object, const char *path)
{
    scene_add(s, dc_json_at(object, path), "%s%s", label, dc_json_text_or_empty(object, path));
}

static void describe_workload(struct scene *s, const json_t *workload)
{
    const json_t *each;
    size_t i;

    add_text(s, "uuid=", workload, UUID);
    add_text(s, "", workload, "spec.updateVolumesStrategy");
    json_array_foreach (dc_json_at(workload, SPEC "volumes"), i, each)
        scene_add(s, true, "%s", dc_workload_get_claim_name(each));
    const json_t *templates = dc_json_at(workload, "spec.dataVolumeTemplates");

    scene_add(s, templates && json_array_size(templates) == 0, "dv=[]");
    json_array_foreach (templates, i, each)
        add_text(s, "dv=", each, "metadata.name");
    json_array_foreach (dc_json_at(workload, SPEC "initContainers"), i, each)
        add_text(s, "init=", each, "image");
    json_array_foreach (dc_json_at(workload, SPEC "containers"), i, each)
        add_text(s, "", each, "image");
    add_text(s, "", workload, SPEC "nodeName");
}

static void choose_definition(struct scene *s)
{
    const struct dc_wr_findings f = {.snapshot = scene_get(s, "snapshot"),
                                     .workload = scene_get(s, "db"),
                                     .claims = hold_in_view(s, scene_list(s, DC_KUBE_PVC)),
                                     .imports = hold_in_view(s, scene_list(s, DC_KUBE_IMPORT)),
                                     .exports =
                                         hold_in_view(s, scene_list(s, DC_KUBE_VOLUMEEXPORT)),
                                     .volumes = s->objects};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", &refusal);

    scene_add(s, !status, "%s", refusal.reason ? refusal.message : "failure");
    scene_add(s, dc_json_at(status, "operation") && dc_json_at(status, "targetUID"), "kept");
    describe_workload(s, json_object_get(status, "workload"));
}

#define STATE_LABEL "'labels':{'persistent-state-for':'db'}"
#define STATE       "{'claimName':'state','claim':{'metadata':{" STATE_LABEL "},'spec':{}}}"
// clang-format off
#define TARGET(kind) \
    "r.kind=WorkloadRestore r.spec.target={'kind':'" kind "','name':'db'} " \
    "r.spec.targetReadinessPolicy=StopTarget db.kind=" kind " db.apiVersion=v1 " \
    "db." SPEC "volumes=[" DISK("a", "root") "] "
#define CONTENTS(at, kind) \
    at "volumes=[" STORED("root") "," STATE "] " \
    at "workload={'apiVersion':'v1','kind':'" kind "','metadata':{'name':'db'}} " \
    at "workload." SPEC "volumes=[" DISK("a", "root") "] "
#define IN_BACKUP   "listing.status.backup."
#define IN_SNAPSHOT "snapshot.status."
#define BACKUP(kind) \
    TARGET(kind) CONTENTS(IN_BACKUP, kind) "r.spec.backup={'name':'b','exportName':'e'} " \
    "e.kind=VolumeExport e.spec={'source':{'name':'db'},'destination':{'s3':{'url':'u'}}} " \
    "listing.kind=Import listing.metadata.name=restore-r "
#define SNAPSHOT(kind) \
    TARGET(kind) CONTENTS(IN_SNAPSHOT, kind) "r.spec.snapshotName=snapshot " \
    "snapshot.kind=WorkloadSnapshot snapshot.status.readyToUse=true " \
    "snapshot.spec.source={'kind':'" kind "','name':'db'} "
#define UUIDS(at) "db." UUID "=new " at "workload." UUID "=old "
#define MIGRATED \
    "db.spec.updateVolumesStrategy=Migration " \
    "db." SPEC "volumes=[{'name':'a','dataVolume':{'name':'mig'}}] " \
    "db.spec.dataVolumeTemplates=[{'metadata':{'name':'mig'}}] "
#define INTERRUPTED \
    MIGRATED "db.status.conditions=[{'type':'ManualRecoveryRequired','status':'True'}] " \
    "db.status.volumeUpdateState.volumeMigrationState.migratedVolumes=[{'volumeName':'a'," \
    "'sourcePVCInfo':{'claimName':'src'},'destinationPVCInfo':{'claimName':'mig'}}] "
#define HAS_STATE "now.kind=PersistentVolumeClaim now#persistent-state-for=db "
#define PICK(name) "r.spec.claimNames=['" name "'] "
#define NAMED(name) "{'metadata':{'name':'" name "'}}"
#define HAD_TEMPLATES(all) IN_SNAPSHOT "workload.spec.dataVolumeTemplates=[" all "] "
/* The volumes a and b had the PVCs root and logs, and now have these. */
#define TWO_DISKS(a, b) \
    IN_SNAPSHOT "workload." SPEC "volumes=[" DISK("a", "root") "," DISK("b", "logs") "] " \
    HAD_TEMPLATES(NAMED("root") "," NAMED("logs")) \
    "db." SPEC "volumes=[" DISK("a", a) "," DISK("b", b) "] " \
    "db.spec.dataVolumeTemplates=[" NAMED(a) "," NAMED(b) "] "
#define IS_UNDO \
    "snapshot.spec.undo={} " IN_SNAPSHOT "volumes=[" STATE "] state.kind=PersistentVolumeClaim " \
    "state.spec.volumeName=pv pv.kind=PersistentVolume "

static const struct scene_case a_backup_brings_the_uuid_of_its_tpm_state[] = {
    {"the VM was recreated", "", "uuid=old root"},
    {"it has that UUID", "db." UUID "=old", "kept uuid=old root"},
    {"the backup has none", IN_BACKUP "workload." UUID "=null", "uuid=" LEGACY_UUID " root"},
    {"the VM has none either", "db." UUID "=null " IN_BACKUP "workload." UUID "=null", "kept root"},
    {"only the VM has none", "db." UUID "=null", "uuid=old root"},
    {"the VM is malformed", "db." SPEC "domain=x", "failure"},
    {"the state is left out", PICK("root"), "kept uuid=new root"},
    {"only the state is restored", PICK("state"), "uuid=old root"},
    {"the backup is of another VM", IN_BACKUP "workload.metadata.name=web", "kept uuid=new root"},
    {"the VM is created", "db=null", "uuid=old root"},
    {"it is created without one", "db=null " IN_BACKUP "workload." UUID "=null",
     "uuid=" LEGACY_UUID " root"},
    {"a copy gets a new one", "db=null r.spec.target.name=twin", "twin-root"},
    {"the disk has migrated", MIGRATED PICK("root"), "kept uuid=new Migration mig dv=mig"},
    {"its migration was interrupted", INTERRUPTED PICK("root"), "uuid=new src"},
};

SCENE_TEST(a_backup_brings_the_uuid_of_its_tpm_state,
           BACKUP("VirtualMachine") UUIDS(IN_BACKUP), choose_definition);

static const struct scene_case a_snapshot_leaves_what_belongs_to_other_pvcs[] = {
    {"all PVCs are restored", HAS_STATE MIGRATED, "uuid=old root"},
    {"the VM is created without a UUID",
     "db=null " IN_SNAPSHOT "workload." UUID "=null",
     "uuid=" LEGACY_UUID " root"},
    {"its copy is", "db=null r.spec.target.name=twin " IN_SNAPSHOT "workload." UUID "=null",
     "twin-root"},
    {"the present state stays", HAS_STATE PICK("root"), "uuid=new root"},
    {"the snapshot's VM is malformed",
     HAS_STATE PICK("root") IN_SNAPSHOT "workload." SPEC "domain=x", "failure"},
    {"the VM has no state", PICK("root") "other.kind=PersistentVolumeClaim", "uuid=old root"},
    {"the present disk stays",
     MIGRATED PICK("state") HAD_TEMPLATES(NAMED("root")), "uuid=old mig dv=mig"},
    {"it has no dataVolumeTemplate",
     MIGRATED PICK("state") HAD_TEMPLATES(NAMED("root")) "db.spec.dataVolumeTemplates=null",
     "uuid=old mig"},
    {"an unchanged disk keeps the snapshot's dataVolumeTemplate",
     MIGRATED PICK("state") TWO_DISKS("mig", "logs") "db.spec.dataVolumeTemplates=null",
     "uuid=old mig logs dv=logs"},
    {"two disks have exchanged their PVCs", PICK("state") TWO_DISKS("logs", "root"),
     "uuid=old logs root dv=logs dv=root"},
    {"a disk has the PVC that another one has left", PICK("state") TWO_DISKS("logs", "mig"),
     "uuid=old logs mig dv=logs dv=mig"},
    {"a disk has the PVC of a removed one",
     PICK("state") TWO_DISKS("logs", "mig") "db." SPEC "volumes.1.name=c",
     "uuid=old logs logs dv=logs"},
    {"the snapshot has only PVCs",
     PICK("state") "snapshot.spec.source.kind=PersistentVolumeClaim "
     IN_SNAPSHOT "workload=null",
     "kept uuid=new root"},
    {"the snapshot has an update strategy",
     IN_SNAPSHOT "workload.spec.updateVolumesStrategy=Migration",
     "uuid=old Migration root"},
    {"the disk is selected", MIGRATED PICK("root"), "uuid=old root"},
    {"a migration was interrupted",
     INTERRUPTED IN_SNAPSHOT "workload.spec.updateVolumesStrategy=Migration", "uuid=old root"},
    {"that disk is left out", INTERRUPTED PICK("state"), "uuid=old src"},
    {"an undo reverts the UUID", IS_UNDO HAS_STATE IN_SNAPSHOT "volumes.0.claim.metadata=null",
     "uuid=old root"},
    {"it returns to a PVC that the restore has not replaced",
     IS_UNDO MIGRATED, "uuid=old root"},
    {"so does one of volumes", IS_UNDO "snapshot.spec.undo.operation=RestoreVolumes",
     "uuid=old root"},
    {"that of a move does not", IS_UNDO "snapshot.spec.undo.operation=Move", "kept uuid=new root"},
};

SCENE_TEST(a_snapshot_leaves_what_belongs_to_other_pvcs,
           SNAPSHOT("VirtualMachine") UUIDS(IN_SNAPSHOT), choose_definition);

#define IMAGES(at, tag) \
    at SPEC "containers=[{'name':'db','image':'a/db:" tag "'}] " \
    at SPEC "initContainers=[{'name':'db','image':'init:" tag "'}] " at SPEC "nodeName=node" tag " "
#define IMAGE(name) "db." SPEC "containers.0.image=" name " db." SPEC "initContainers=null "

static const struct scene_case a_backup_brings_the_images_of_its_data[] = {
    {"the workload was upgraded", "", "root init=init:1 a/db:1 node2"},
    {"it was not", IMAGE("a/db:1"), "kept root a/db:1 node2"},
    {"it uses a mirror", IMAGE("b/db:1"), "kept root b/db:1 node2"},
    {"it uses the default registry", IMAGE("db:1"), "kept root db:1 node2"},
    {"it has another container", IMAGE("x") "db." SPEC "containers.0.name=x", "kept root x node2"},
    {"PVCs are selected", PICK("root"), "kept root init=init:2 a/db:2 node2"},
    {"the backup is of another workload", IN_BACKUP "workload.metadata.name=web",
     "kept root init=init:2 a/db:2 node2"},
};

static const struct scene_case a_snapshot_brings_images_only_with_its_definition[] = {
    {"the workload was upgraded", "", "root init=init:1 a/db:1 node1"},
    {"an undo of volumes", IS_UNDO "snapshot.spec.undo.operation=RestoreVolumes",
     "kept root init=init:2 a/db:2 node2"},
};
// clang-format on

SCENE_TEST(a_backup_brings_the_images_of_its_data,
           BACKUP("Deployment") IMAGES("db.", "2") IMAGES(IN_BACKUP "workload.", "1"),
           choose_definition);

static void adapt_present_workload(struct scene *s)
{
    const struct dc_wr_findings f = {.snapshot = scene_get(s, "snapshot"),
                                     .workload = scene_get(s, "db")};
    dc_autojson json_t *wanted = dc_wr_adapt_present_workload(NULL, scene_get(s, "r"), &f);

    assert_non_null(wanted);
    describe_workload(s, wanted);
}

static const struct scene_case no_image_is_dropped[] = {
    {"a backup", "r.spec.backup={}", "root init=init:1 a/db:1 node2"},
};

/* --- Writing it --- */

static void add_operations(struct scene *s, const json_t *patch)
{
    const json_t *op;
    size_t i;

    json_array_foreach (patch, i, op) {
        scene_add(s, dc_json_text_is(op, "path", "/spec/template"), "template");
        scene_add(s, dc_json_text_is(op, "path", "/spec/replicas"), "replicas");
        scene_add(s, dc_json_text_is(op, "path", "/spec/paused"),
                  dc_json_bool(op, "value") ? "pause" : "resume");
    }
}

static void write_definition(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    dc_wr_plan_next(&seen.observed, &plan);
    dc_autojson json_t *status = dc_wr_build_status(&seen, &plan, "now");

    add_text(s, "", status, "pause");
    scene_add(s, plan.action == DC_WR_START, "start");
    if (plan.action != DC_WR_UPDATE_WORKLOAD)
        return;
    (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add(s, s->out.n_requests == 0, "wait");
    for (size_t i = 0; i < s->out.n_requests; i++)
        add_operations(s, s->out.requests[i].body);
}

#define REPLACED    REPLACING REBOUND "new.spec." POLICY "Delete db.metadata.generation=3 "
#define WRITTEN     "db.spec.template={} "
#define PAUSED      "db.spec.paused=true "
#define OBSERVED    "db.status.observedGeneration=3 "
#define LIFTED      WRITTEN "r.status.pause=Lift "
#define RECREATES   LIFTED OBSERVED "db.spec.strategy.type=Recreate "
#define CANARY      "r.status.canaryTemplate={'a':1} "
#define PARTITIONED WRITTEN "db.spec.updateStrategy.rollingUpdate.partition=2 "

static const struct scene_case pods_start_only_from_the_restored_template[] = {
    {"the template differs", "", "template"},
    {"it is restored", WRITTEN, "start"},
    {"a paused Deployment", PAUSED, "Lift template resume"},
    {"its template may lack a ReplicaSet", PAUSED WRITTEN OBSERVED, "Lift resume"},
    {"the restore has created it", PAUSED "r.status.targetUID=null db@" DC_WR_LABEL_UID "=r",
     "Lift resume"},
    {"Kubernetes has not seen it resumed", LIFTED, "Lift wait"},
    {"it has", LIFTED OBSERVED, "Reinstate pause"},
    {"somebody has reverted the template", "r.status.pause=Lift " OBSERVED,
     "Lift template resume"},
    {"Recreate waits for a pod", RECREATES "db.status.terminatingReplicas=1", "Lift wait"},
    {"that pod is gone", RECREATES, "Reinstate pause"},
    {"it is paused again", WRITTEN PAUSED "r.status.pause=Reinstate", "Reinstate start"},
    {"only volumes are restored", PAUSED "r.status.operation=RestoreVolumes", "start"},
    {"the user has resumed it in time", LIFTED "r.status.replacing=null", ""},
    {"a partition would get the old revision", PARTITIONED, "wait"},
    {"Kubernetes has seen the template", PARTITIONED OBSERVED, "start"},
    {"a canary follows the older template", CANARY, "template"},
    {"it waits until that is current", PARTITIONED CANARY, "wait"},
    {"it comes with the replicas", PARTITIONED OBSERVED CANARY, "template replicas"},
    {"it is written", CANARY "db.spec.template={'a':1} db.spec.replicas=9", ""},
    {"the workload did not run", PARTITIONED OBSERVED CANARY "r.status.replicas=0", ""},
};

SCENE_TEST(pods_start_only_from_the_restored_template, RESTORE REPLACED, write_definition);

/* --- The undo snapshot --- */

static void record_for_undo(struct scene *s)
{
    static const char *const milestones[] = {"phase", "stopped", "fenced", "replacing", NULL};
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    struct dc_family *finished = scene_get_counter();

    s->view->context = &finished;
    scene_reconcile_until(s, dc_restores_controller.reconcilers[0], "r", milestones);
    s->view->context = NULL;
    observe_restore(s, &seen);
    dc_autojson json_t *status = dc_wr_build_undo_status(&seen, "now");

    describe_workload(s, json_object_get(status, "workload"));
}

// clang-format off
#define RUNS_V1 \
    "r.status.stopped=false db.spec.replicas=1 db." SPEC "nodeName=v2 " POD \
    "pod.metadata.ownerReferences=[{'uid':'db'}] pod#controller-revision-hash=one " \
    "one.kind=ControllerRevision one.metadata.ownerReferences=[{'uid':'db'}] " \
    "one.data." SPEC "nodeName=v1 "
#define WAS_V0 "r.status.runningTemplate.spec.nodeName=v0 "
// clang-format on

static const struct scene_case an_undo_records_what_ran[] = {
    {"the pods run an earlier revision", "", "v1"},
    {"they have been updated", WAS_V0 "db.status.updateRevision=one", "data v2"},
    {"that revision is gone", "one=null", "data v2"},
    {"they are stopped", WAS_V0 "r.status.stopped=true pod=null", "v0"},
    {"a migration was interrupted", "pod=null db.kind=VirtualMachine " INTERRUPTED, "src v2"},
};

SCENE_TEST(an_undo_records_what_ran, RESTORE "db.apiVersion=v1 " RUNS_V1, record_for_undo);

/* --- The VM's instance type --- */

static void unpin_revisions(struct scene *s)
{
    if (dc_wr_unpin_reconciler.selects(NULL, scene_get(s, "r")))
        scene_reconcile(s, &dc_wr_unpin_reconciler, "r");
    scene_add_writes(s);
    scene_add(s, s->out.wake_ms > 0, "polls");
    if (s->out.n_requests > 0)
        assert_true(json_is_null(
            dc_json_at(s->out.requests[0].body, "spec.instancetype.revisionName")));
}

// clang-format off
#define PINNED \
    "r.kind=WorkloadRestore r.spec.target.name=db now=1000 " \
    "r.status.restoreTime=1970-01-01T00:16:30Z r.status.revisions=[{'of':'instancetype'," \
    "'name':'copy','labels':{'instancetype.kubevirt.io/object-name':'small'}}] " \
    "db.kind=VirtualMachine db.spec.instancetype={'name':'small','revisionName':'copy'} " \
    "db.status.instancetypeRef.controllerRevisionRef.name=copy "
// clang-format on

static const struct scene_case a_restored_vm_accepts_another_instance_type[] = {
    {"KubeVirt has copied the name", "", "patch:db"},
    {"it has not yet", "db.status=null", "polls"},
    {"it never does", "db.status=null now=2000", ""},
    {"it would ignore the revision", "r.status.revisions.0.labels=null", ""},
    {"the user has chosen another", "db.spec.instancetype.revisionName=mine", ""},
    {"the VM is gone", "db=null", ""},
    {"the restore is in progress", "r.status.restoreTime=null", ""},
};

SCENE_TEST(a_restored_vm_accepts_another_instance_type, PINNED, unpin_revisions);

SCENE_TEST(a_snapshot_brings_images_only_with_its_definition,
           SNAPSHOT("Deployment") IMAGES("db.", "2") IMAGES(IN_SNAPSHOT "workload.", "1"),
           choose_definition);

SCENE_TEST(no_image_is_dropped,
           SNAPSHOT("Deployment") IMAGES("db.", "2") IMAGES(IN_SNAPSHOT "workload.", "1"),
           adapt_present_workload);
