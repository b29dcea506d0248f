// SPDX-License-Identifier: Apache-2.0
/* test_workloads_vm_checks.c - which states of a VM keep an operation from stopping it. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "workloads/run_state.h"
#include "workloads/vm_checks.h"

// clang-format off
#define DISK(name, claim) "{'name':'" name "','persistentVolumeClaim':{'claimName':'" claim "'}}"
#define TRUE_CONDITION(key, type) key ".status.conditions=[{'type':'" type "','status':'True'}] "
#define TEMPLATE "vm.spec.template.spec."
#define RUNNING \
    "vm.kind=VirtualMachine vm.spec.runStrategy=Always vm.status.created=true " \
    TEMPLATE "volumes=[" DISK("root", "data") "] " \
    "vmi.kind=VirtualMachineInstance vmi.metadata.name=vm vmi.status.phase=Running " \
    "vmi.spec.volumes=[{'name':'init','cloudInitNoCloud':{}}," DISK("root", "data") "] "
#define SNAPSHOT \
    "op.kind=WorkloadSnapshot op.status={'volumes':[{'claimName':'data'}]," \
    "'copy':{'workloads':[{'uid':'gone'},{'uid':'vm'}]}} "
#define RESTORE "op.kind=WorkloadRestore op.spec.target={} op.status.copy=null op.status.workload={} "
#define MOVE    RESTORE "op.spec.move={} op.status.operation=Move "
#define PAUSED  TRUE_CONDITION("vmi", "Paused")
#define OFF     "vmi.status.phase=Succeeded "
#define RERUN   "vm.spec.runStrategy=RerunOnFailure "
#define MIGRATION(source) \
    "vm.status.volumeUpdateState.volumeMigrationState.migratedVolumes=[{'volumeName':'gone'," \
    "'sourcePVCInfo':{'claimName':'x'}},{'volumeName':'root','sourcePVCInfo':{'claimName':'" source "'}}] "
#define INTERRUPTED \
    MIGRATION("old") "vmi=null vm.spec.updateVolumesStrategy=Migration vm.status.conditions=" \
    "[{'type':'VolumesChange','status':'True'},{'type':'ManualRecoveryRequired','status':'True'}] "
// clang-format on

/* The scene's key `says` is a part of the message. */
static void check_vms(struct scene *s)
{
    static const char *const results[] = {"proceed", "queue", "wait", "refuse"};
    const struct dc_stop stop = {
        .operation = scene_get(s, "op"),
        .target = scene_get(s, "vm"),
        .workloads = dc_view_hold(s->view, json_pack("[O]", scene_get(s, "vm"))),
        .related = dc_view_hold(s->view, json_pack("[O*]", scene_get(s, "vmi")))};
    struct dc_stop_verdict verdict = {0};

    dc_check_vms(s->view, &stop, &verdict);
    scene_add(s, true, "%s", results[verdict.result]);
    scene_add(s, verdict.reason, "%s", verdict.reason);
    SCENE_FLAG(s, verdict, is_outdated);
    scene_add(s, !strstr(verdict.message, dc_json_text_or_empty(s->objects, "says")), "(%s)",
              verdict.message);
}

#define REFUSED "refuse WouldChange"

static const struct scene_case state_that_only_the_vmi_has_is_kept[] = {
    {"an ordinary VM", "", "proceed"},
    {"it is paused", PAUSED "says='virtctl unpause vm vm -n n'", REFUSED},
    {"a move", MOVE PAUSED, REFUSED},
    {"a restore", RESTORE PAUSED, "proceed"},
    {"it is shutting down anyway", PAUSED "vm.spec.runStrategy=Halted", "proceed"},
    {"another kind", PAUSED "vm.kind=Deployment vm.spec.replicas=1", "proceed"},
    {"it would start paused", TEMPLATE "startStrategy=Paused says=startStrategy", REFUSED},
    {"it is off, and would start paused", OFF TEMPLATE "startStrategy=Paused", "proceed"},
    {"it has no VMI", "vmi=null " TEMPLATE "startStrategy=Paused", "proceed"},
    {"a pending change", TRUE_CONDITION("vm", "RestartRequired") "says='restart vm -n n'",
     REFUSED},
    {"a disk of the VMI only", "vmi.spec.volumes=[" DISK("more", "x") "] says='PVC x,'",
     REFUSED},
    {"the spec has another PVC", TEMPLATE "volumes=[" DISK("root", "new") "]", REFUSED},
    {"a DataVolume", TEMPLATE "volumes=[{'name':'root','dataVolume':{'name':'data'}}]",
     "proceed"},
    {"a volume has no PVC in the VMI", "vmi.spec.volumes=[{'name':'root','containerDisk':{}}]",
     "proceed"},
    {"a finished memory dump", "vmi.spec.volumes=[{'memoryDump':{'claimName':'x'}}]",
     "proceed"},
    {"Manual", "vm.spec.runStrategy=Manual", "refuse InUse"},
    {"Manual, and off", OFF "vm.spec.runStrategy=Manual", "proceed"},
};

SCENE_TEST(state_that_only_the_vmi_has_is_kept, RUNNING SNAPSHOT, check_vms);

#define MIGRATING "vmi.status.migrationState={} "
#define BACKUP    "vmi.status.changedBlockTracking.backupStatus="
#define DUMP      "vm.status.memoryDumpRequest.phase="
#define CHANGING  TRUE_CONDITION("vm", "VolumesChange")
#define REQUEST   "vm.status.stateChangeRequests=[{}] "

static const struct scene_case the_work_of_kubevirt_is_awaited[] = {
    {"a live migration", MIGRATING "says='live migration'", "wait is_outdated"},
    {"it has completed", "vmi.status.migrationState.completed=true", "proceed"},
    {"it has failed", "vmi.status.migrationState.failed=true", "proceed"},
    {"the VMI has ended during it", MIGRATING OFF, "proceed"},
    {"a restore does not wait for it", RESTORE MIGRATING, "proceed"},
    {"a backup", BACKUP "{} says=VirtualMachineBackup", "wait is_outdated"},
    {"a complete backup", BACKUP "{'completed':true}", "proceed"},
    {"a snapshot", "vm.status.snapshotInProgress=x", "wait is_outdated"},
    {"a memory dump begins", DUMP "Associating", "wait is_outdated"},
    {"it is in progress", DUMP "InProgress", "wait is_outdated"},
    {"it is complete", DUMP "Completed", "proceed"},
    {"a disk is being unplugged", "vm.status.volumeRequests=[{}] " TEMPLATE "volumes=[]",
     "wait is_outdated"},
    {"a volume migration", CHANGING TEMPLATE "volumes=[" DISK("root", "new") "]",
     "wait is_outdated"},
    {"a restore waits for that", RESTORE CHANGING "says='volume migration'", "wait"},
    {"only the VMI reports it", RESTORE "vmi.status.migratedVolumes=[{}]", "wait"},
    {"the VM is halted already", RESTORE CHANGING "vm.spec.runStrategy=Halted", "proceed"},
    {"a request to stop or restart", RESTORE RERUN REQUEST, "wait"},
    {"no request", RESTORE RERUN, "proceed"},
    {"the VMI is being deleted", RERUN "vmi" DELETING, "wait"},
    {"Always starts it in any case", REQUEST, "proceed"},
    {"so does spec.running", REQUEST "vm.spec.runStrategy=null vm.spec.running=true",
     "proceed"},
    {"a request that cannot start the VM", RESTORE RERUN REQUEST "vmi=null", "proceed"},
};

SCENE_TEST(the_work_of_kubevirt_is_awaited, RUNNING SNAPSHOT, check_vms);

#define WANTED(claim)                                                                    \
    RESTORE "op.status.workload.spec={'updateVolumesStrategy':'Migration','template':{'" \
            "spec':{'volumes':[" DISK("root", claim) "]}}} "

static const struct scene_case a_restore_must_end_the_need_for_recovery[] = {
    {"it drops the strategy",
     WANTED("data") "op.status.workload.spec.updateVolumesStrategy=null", "proceed"},
    {"it references the source", WANTED("old"), "proceed"},
    {"it would keep the condition", WANTED("data"), "refuse Refused"},
    {"there is no condition", WANTED("data") "vm.status.conditions=[]", "proceed"},
    {"it restores only volumes", WANTED("data") "op.status.operation=RestoreVolumes",
     "proceed"},
    {"a move", MOVE, "refuse CannotMove"},
};

SCENE_TEST(a_restore_must_end_the_need_for_recovery, RUNNING SNAPSHOT INTERRUPTED, check_vms);

#define STATE(key) key ".kind=PersistentVolumeClaim " key "#persistent-state-for=vm "
#define RECORDED                                                                        \
    "op.status.volumes=[{'claimName':'tpm','claim':{'metadata':{'labels':{'persistent-" \
    "state-for':'vm'}}}},{'claimName':'data'}] data.kind=PersistentVolumeClaim "

static const struct scene_case a_snapshot_follows_the_state_pvc[] = {
    {"it is the recorded one", RECORDED STATE("tpm"), "proceed"},
    {"there are two", RECORDED STATE("new") STATE("tpm"), "proceed"},
    {"a migration has replaced it", RECORDED STATE("tpm") "tpm" DELETING STATE("new"),
     "proceed is_outdated"},
    {"it was only deleted", RECORDED STATE("tpm") "tpm" DELETING, "proceed"},
    {"the snapshot excludes it", STATE("new"), "proceed"},
};

SCENE_TEST(a_snapshot_follows_the_state_pvc, RUNNING SNAPSHOT, check_vms);

static void exclude_disks(struct scene *s)
{
    DC_AUTO(dc_workload_volumes_done)
    struct dc_workload_volumes found = {json_pack("[s]", "logs"), json_array()};

    dc_vm_exclude_undeclared_disks(scene_get(s, "vm"), scene_get(s, "vmi"), &found);
    scene_add(s, true, "%s", dc_json_text_or_empty(json_array_get(found.excluded, 0), "name"));
}

static const struct scene_case a_snapshot_reports_the_disks_that_it_lacks[] = {
    {"the template has all", "", ""},
    {"it lacks one", TEMPLATE "volumes=[]", "data"},
    {"the VMI has finished", OFF TEMPLATE "volumes=[]", ""},
    {"the template has it under another name", "vmi.spec.volumes=[" DISK("x", "logs") "]", ""},
};

SCENE_TEST(a_snapshot_reports_the_disks_that_it_lacks, RUNNING, exclude_disks);

static void apply_instance(struct scene *s)
{
    dc_vm_apply_instance(scene_get(s, "vm"),
                         dc_view_hold(s->view, json_pack("[O*]", scene_get(s, "vmi"))));
    scene_add(s, dc_json_bool(scene_get(s, "vm"), "status.created"), "created");
    scene_add(s, dc_workload_is_running(scene_get(s, "vm")), "runs");
}

static const struct scene_case a_vm_with_a_finished_vmi_is_off[] = {
    {"it runs", RERUN, "created runs"},
    {"it has powered off", RERUN OFF, ""},
    {"it has crashed", "vm.spec.runStrategy=Once vmi.status.phase=Failed", ""},
    {"KubeVirt starts it again", OFF, "runs"},
    {"another VM has powered off", RERUN OFF "vmi.metadata.name=other", "created runs"},
    {"another kind", OFF "vm.kind=Deployment", "created"},
};

SCENE_TEST(a_vm_with_a_finished_vmi_is_off, RUNNING, apply_instance);

static void judge_pod(struct scene *s)
{
    scene_add(s,
              dc_vm_pod_is_superseded(scene_get(s, "a"),
                                      dc_view_hold(s->view, scene_list(s, DC_KUBE_POD))),
              "superseded");
}

#define LAUNCHER(key, year)                                                           \
    key ".kind=Pod " key "@kubevirt.io/domain=vm " key ".status.phase=Succeeded " key \
        ".metadata.creationTimestamp=" year "-01-01T00:00:00Z "

static const struct scene_case only_the_last_launcher_pod_counts[] = {
    {"the only pod", "", ""},
    {"a later pod", LAUNCHER("b", "2021"), "superseded"},
    {"an earlier pod", LAUNCHER("b", "2019"), ""},
    {"that pod still runs", LAUNCHER("b", "2019") "b.status.phase=Running", "superseded"},
    {"another VM's pod", LAUNCHER("b", "2021") "b@kubevirt.io/domain=other", ""},
    {"it has not finished", LAUNCHER("b", "2021") "a.status.phase=Running", ""},
    {"it is not a launcher pod", LAUNCHER("b", "2021") "a.metadata.annotations=null", ""},
};

SCENE_TEST(only_the_last_launcher_pod_counts, LAUNCHER("a", "2020"), judge_pod);

static void revert_migration(struct scene *s)
{
    dc_autojson json_t *vm = dc_vm_revert_migration(scene_get(s, "vm"));
    const json_t *template;
    size_t i;

    const json_t *volume = json_array_get(dc_json_at(vm, "spec.template.spec.volumes"), 0);

    scene_add(s, true, "%s", dc_json_text_or_empty(volume, "persistentVolumeClaim.claimName"));
    scene_add(s, dc_json_bool(volume, "persistentVolumeClaim.hotpluggable"), "hotpluggable");
    scene_add(s, json_object_get(volume, "dataVolume"), "dataVolume");
    scene_add(s, dc_json_at(vm, "spec.updateVolumesStrategy"), "strategy");
    scene_add(s, dc_json_at(vm, "spec.dataVolumeTemplates"), "templates:");
    json_array_foreach (dc_json_at(vm, "spec.dataVolumeTemplates"), i, template)
        scene_add(s, true, "%s", dc_name(template));
}

#define DATA_VOLUME                                                    \
    TEMPLATE "volumes=[{'name':'root','dataVolume':{'name':'data'}}] " \
             "vm.spec.dataVolumeTemplates=[{'metadata':{'name':'data'}}] "

static const struct scene_case a_reverted_vm_references_the_sources[] = {
    {"a PVC", "", "old"},
    {"a hotplugged PVC", TEMPLATE "volumes.0.persistentVolumeClaim.hotpluggable=true",
     "old hotpluggable"},
    {"a DataVolume", DATA_VOLUME, "old"},
    {"a hotplugged DataVolume", DATA_VOLUME TEMPLATE "volumes.0.dataVolume.hotpluggable=true",
     "old hotpluggable"},
    {"other templates stay",
     DATA_VOLUME
     "vm.spec.dataVolumeTemplates=[{'metadata':{'name':'logs'}},{'metadata':{'name':'data'}}]",
     "old templates: logs"},
    {"the user has reverted this volume", DATA_VOLUME MIGRATION("data"),
     "dataVolume templates: data"},
    {"the source is unknown",
     "vm.status.volumeUpdateState.volumeMigrationState.migratedVolumes.1.sourcePVCInfo=null",
     "data"},
};

SCENE_TEST(a_reverted_vm_references_the_sources, RUNNING INTERRUPTED, revert_migration);
