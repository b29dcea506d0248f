// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_stop.c - when a snapshot stops its workloads, and when it starts them. */
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/stop_names.h"
#include "snapshots/copies/stop_plan.h"
#include "workloads/lock.h"
#include "workloads/run_state.h"

/* The snapshot s is created at second 10, and stops the StatefulSet db at second 20. */
#define SNAPSHOT                                                                      \
    "s.kind=WorkloadSnapshot s.metadata.creationTimestamp=1970-01-01T00:00:10Z "      \
    "s.metadata.finalizers=['" DC_WS_START_FINALIZER                                  \
    "'] s.spec={'source':{},'deadlineSeconds':30,'copy':{'timeoutSeconds':60}} "      \
    "s.status={'phase':'InProgress','volumes':[{'claimName':'data'}]} "               \
    "s.status.copy.phase=Checking "                                                   \
    "s.status.copy.workloads=[{'name':'db','uid':'db','generation':1,'replicas':1}] " \
    "db.kind=StatefulSet db.metadata.generation=1 db.spec.replicas=1 "
#define STOPPING                                          \
    "s.status.stopped=true s.status.copy.phase=Stopping " \
    "s.status.copy.stopTime=1970-01-01T00:00:20Z "
#define PROVISIONING "s.status.copy.phase=Provisioning "
#define SCALED       "db.metadata.generation=2 db.spec.replicas=0 "
#define COPYING                                    \
    STOPPING SCALED "s.status.copy.phase=Copying " \
                    "s.status.copy.startTime=1970-01-01T00:00:25Z "
#define POD                                                             \
    "pod.kind=Pod pod.metadata.creationTimestamp=1970-01-01T00:00:25Z " \
    "pod.spec={'nodeName':'a','volumes':[{'persistentVolumeClaim':{'claimName':'data'}}]} "
#define OWN_POD    POD "pod.metadata.ownerReferences=[{'uid':'db'}] "
#define JOB        POD "pod.metadata.ownerReferences=[{'kind':'Job'}] "
#define EVICTS     "s.status.copy.workloads.0.replicas=0 db@" DC_ANNOTATION_STOPPED_BY "=s "
#define TWO_GROUPS "s.status.volumes.1.claimName=logs s.status.volumes.1.group=1 "
#define SECOND_GROUP \
    TWO_GROUPS "s.status.copy.group=1 s.status.copy.endTime=1970-01-01T00:00:50Z "
#define TAKEN "s.status.volumes.0.creationTime=now "
#define QUEUED                                                                                 \
    PROVISIONING "s.status.conditions=[{'type':'Queued','status':'True','lastTransitionTime':" \
                 "'1970-01-01T00:01:40Z'}] "
#define RIVAL                                                                              \
    "t.kind=WorkloadSnapshot t.metadata.creationTimestamp=later t.spec.source={} "         \
    "t.status={'phase':'InProgress','copy':{'phase':'Checking'},'volumes':[{'claimName':'" \
    "data'}]} "

static void plan_stop(struct scene *s)
{
    static const char *const actions[] = {"wait",    "read", "again", "add-finalizer",
                                          "dry-run", "stop", "start", "remove-finalizer"};
    static const char *const words[] = {
        "WorkloadRestore", "WorkloadSnapshot", "deadlineSeconds", "timeoutSeconds",
        "denied",          "terminate",        "cannot",          "copying",
        "starting",        "provisioning",     "finish"};
    dc_autojson json_t *workloads = json_pack("[O*]", scene_get(s, "db")),
                       *pods = scene_list(s, DC_KUBE_POD);
    const bool is_read = !dc_json_bool(s->objects, "unread"),
               is_restore = dc_json_text_is(s->objects, "t.kind", "WorkloadRestore");
    struct dc_ws_stop_facts f = {
        .snapshot = scene_get(s, "s"),
        .now_s = dc_json_int(s->objects, "now"),
        .conflict = dc_lock_find_cached_conflict(s->view, scene_get(s, "s"),
                                                 is_restore ? DC_KUBE_WORKLOADRESTORE
                                                            : DC_KUBE_WORKLOADSNAPSHOT),
        .lost_node = dc_json_str(s->objects, "lost"),
        .rejection = dc_json_str(s->objects, "rejection"),
        .passed_dry_run = !dc_json_bool(s->objects, "untried"),
        .are_copies_provisioned = !dc_json_bool(s->objects, "pending"),
        .verdict.result = dc_json_bool(s->objects, "busy") ? DC_STOP_QUEUE : DC_STOP_PROCEED,
        .stop = {.operation = scene_get(s, "s"),
                 .workloads = is_read ? workloads : NULL,
                 .pods = is_read ? pods : NULL}};
    struct dc_ws_stop_plan plan;

    if (scene_get(s, "pod"))
        dc_stop_check_pods(&f.stop, NULL, &f.verdict);
    f.verdict.is_outdated = dc_json_bool(s->objects, "outdated");
    dc_ws_plan_stop(&f, &plan);
    scene_add(s, plan.phase != dc_ws_get_copy_phase(f.snapshot), "%s",
              dc_ws_copy_phase_name(plan.phase));
    scene_add(s, plan.action != DC_WS_STOP_WAIT, "%s", actions[plan.action]);
    scene_add(s, plan.failure, "%s", plan.failure);
    SCENE_FLAG(s, plan, is_queued);
    SCENE_FLAG(s, plan, advances_group);
    assert_non_null(dc_ws_copy_phase_name(plan.phase));
    for (size_t i = 0; i < DC_LEN(words); i++)
        scene_add(s, strstr(plan.message, words[i]), "'%s'", words[i]);
}

TEST(nothing_stops_before_all_checks_pass)
{
    static const struct scene_case rows[] = {
        {"all checks pass", "", "Stopping"},
        {"the workloads are not read yet", "unread=true", "read"},
        {"no dry run yet", "untried=true", "dry-run"},
        {"no finalizer yet", "s.metadata.finalizers=null", "add-finalizer"},
        {"the dry run is denied", "rejection=denied", "Finished NotAllowed 'denied'"},
        {"a node is lost", "lost=a", "Finished NodeNotReady"},
        {"just before the timeout", "now=69", "Stopping"},
        {"at the timeout", "now=70", "Finished DeadlineExceeded 'timeoutSeconds'"},
        {"the copies are not provisioned", "pending=true", "Provisioning 'provisioning'"},
        {"still provisioning", PROVISIONING "pending=true", "'provisioning'"},
        {"provisioning keeps the lock", PROVISIONING RIVAL "untried=true", "Stopping"},
        {"scaled while provisioning", PROVISIONING SCALED, "again"},
        {"a pod appears while provisioning", PROVISIONING POD, "Finished InUse"},
        {"provisioning times out", PROVISIONING "now=70",
         "Finished DeadlineExceeded 'timeoutSeconds'"},
        {"a longer deadline extends it", PROVISIONING "now=70 s.spec.deadlineSeconds=61",
         "Stopping"},
        {"a rival is provisioning", RIVAL "t.status.copy.phase=Provisioning",
         "'WorkloadSnapshot'"},
        {"the workload is gone", "db=null", "again"},
        {"the workload was scaled", SCALED, "again"},
        {"a VM has other PVCs", "outdated=true", "again"},
        {"it is still migrating", "outdated=true " JOB, "'finish'"},
        {"it is refused anyway", "outdated=true " POD, "Finished InUse"},
        {"a change keeps the groups that are done", PROVISIONING SECOND_GROUP SCALED,
         "Stopping"},
        {"each group has its own time", PROVISIONING SECOND_GROUP "now=109", "Stopping"},
        {"that time is over", PROVISIONING SECOND_GROUP "now=110",
         "Finished DeadlineExceeded 'timeoutSeconds'"},
        {"after waiting for a rival", "s.status.copy.phase=Waiting", "again"},
        {"an unrelated pod", POD, "Finished InUse"},
        {"the workload's own pod", OWN_POD, "Stopping"},
        {"a terminating pod", POD "pod.metadata.deletionTimestamp=now",
         "Provisioning 'finish'"},
        {"a Job's pod", JOB, "Provisioning 'finish'"},
        {"too many stops at once", PROVISIONING "busy=true", "is_queued"},
        {"its turn has come", QUEUED, "Stopping"},
        {"a Job at its turn", QUEUED JOB, "'finish'"},
        {"queued, but not provisioned", QUEUED "busy=true pending=true", "'provisioning'"},
        {"queued and unread", QUEUED "unread=true", "read is_queued"},
        {"just within the queue's limit", QUEUED "unread=true busy=true now=21759",
         "is_queued"},
        {"at the queue's limit", QUEUED "now=21760",
         "Finished DeadlineExceeded 'timeoutSeconds'"},
        {"just within the timeout after the queue",
         QUEUED "s.status.conditions.0.status=False now=159", "Stopping"},
        {"at the timeout after the queue", QUEUED "s.status.conditions.0.status=False now=160",
         "Finished DeadlineExceeded 'timeoutSeconds'"},
        {"a restore arrives while it is unread",
         QUEUED RIVAL "unread=true busy=true t.kind=WorkloadRestore t.spec={'target':{}}",
         "Finished InUse 'WorkloadRestore'"},
        {"a restore arrives while it is queued",
         QUEUED RIVAL "busy=true t.kind=WorkloadRestore t.spec={'target':{}}",
         "Finished InUse 'WorkloadRestore'"},
        {"a finished pod", POD "pod.status.phase=Succeeded", "Stopping"},
        {"a rival is checking", RIVAL, "'WorkloadSnapshot'"},
        {"a rival until the timeout", RIVAL "now=70",
         "Finished DeadlineExceeded 'WorkloadSnapshot'"},
        {"the rival is waiting", RIVAL "t.status.copy.phase=Waiting", "Stopping"},
        {"the rival has failed", RIVAL "t.status.phase=Failed", "Stopping"},
        {"the rival holds the stop", RIVAL "t.status.stopped=true",
         "Waiting 'WorkloadSnapshot'"},
        {"a restore is running",
         RIVAL "t.kind=WorkloadRestore t.spec=null t.status.phase=InProgress",
         "Waiting 'WorkloadRestore'"},
        {"the snapshot is deleted", "s.metadata.deletionTimestamp=now", "Finished CopyFailed"},
        {"an unknown phase", "s.status.copy.phase=Unknown", "remove-finalizer"},
        {"no copy status", "s.status.copy=null", "remove-finalizer"},
    };

    scene_check(SNAPSHOT, rows, DC_LEN(rows), plan_stop);
}

TEST(volumes_are_copied_only_while_nothing_can_write)
{
    static const struct scene_case rows[] = {
        {"the workload still runs", "", "stop"},
        {"a rival does not matter", RIVAL, "stop"},
        {"no fence stands while a Job runs", JOB, "Starting 'finish'"},
        {"a pod is to be evicted", EVICTS OWN_POD, "stop"},
        {"it has been evicted", EVICTS OWN_POD "pod" DELETING, "'terminate'"},
        {"it is gone", EVICTS, "Copying 'copying'"},
        {"a pod of a later group",
         EVICTS TWO_GROUPS OWN_POD "pod.spec.volumes.0.persistentVolumeClaim.claimName=logs",
         "Copying 'copying'"},
        {"a pod of an earlier group", EVICTS SECOND_GROUP OWN_POD, "Copying 'copying'"},
        {"the mark is removed during the copy",
         COPYING EVICTS "db.spec.replicas=1 db.metadata.annotations=null busy=true", "stop"},
        {"the first group is being copied", COPYING TWO_GROUPS, "'copying'"},
        {"it is done", COPYING TWO_GROUPS TAKEN, "Starting 'starting'"},
        {"the last group completes the snapshot", COPYING TAKEN, "'copying'"},
        {"an unrelated pod", POD, "Starting InUse"},
        {"a reader may stay during the copy",
         COPYING POD "pod.spec.readOnlyClaims=['data'] s.status.volumes.0.keepsReaders=Always",
         "'copying'"},
        {"a Job after scaling", SCALED JOB, "'terminate'"},
        {"no pod is left", SCALED, "Copying 'copying'"},
        {"a finished Job", SCALED JOB "pod.status.phase=Succeeded", "Copying 'copying'"},
        {"its own pod is terminating", SCALED OWN_POD "pod" DELETING, "'terminate'"},
        {"a node is lost", SCALED "lost=a", "Starting NodeNotReady"},
        {"the workload was scaled up again", "db.metadata.generation=3",
         "Starting TargetRestarted"},
        {"a VM that was off was started",
         EVICTS "db.kind=VirtualMachine db.spec.runStrategy=Always",
         "Starting TargetRestarted"},
        {"just before the deadline", "now=49", "stop"},
        {"the timeout", "now=80 s.spec.deadlineSeconds=60",
         "Starting DeadlineExceeded 'timeoutSeconds'"},
        {"the deadline", "now=50 unread=true", "Starting DeadlineExceeded 'deadlineSeconds'"},
        {"a lost node while copying", COPYING "now=79 lost=a", "'copying'"},
        {"the timeout while copying", COPYING "now=80",
         "Starting DeadlineExceeded 'timeoutSeconds'"},
        {"the copies are done", COPYING "s.status.creationTime=now", "Starting 'starting'"},
        {"a pod has started meanwhile", COPYING OWN_POD "s.status.creationTime=now",
         "Starting InUse"},
        {"a pod that finished before the copy", COPYING POD "pod.status.phase=Succeeded",
         "'copying'"},
        {"a pod that ran during the copy",
         COPYING POD
         "pod.status.phase=Succeeded pod.metadata.creationTimestamp=1970-01-01T00:00:26Z",
         "Starting InUse"},
        {"the snapshot has failed", COPYING "s.status.phase=Failed", "Starting CopyFailed"},
    };

    scene_check(SNAPSHOT STOPPING, rows, DC_LEN(rows), plan_stop);
}

#define RUNS "db.spec.replicas=1 "

TEST(starting_is_never_given_up)
{
    static const struct scene_case rows[] = {
        {"long after a failure", "now=999 s.status.phase=Failed", "start"},
        {"the workloads are not read yet", "unread=true", "read"},
        {"starting is denied", "rejection=denied", "start 'denied' 'cannot'"},
        {"it runs again", "db.spec.replicas=1", "Finished"},
        {"it was recreated", "db.metadata.uid=other", "Finished"},
        {"it is being deleted", "db.metadata.deletionTimestamp=now", "Finished"},
        {"whenScaled is not restored yet",
         "db.spec.replicas=1 s.status.copy.workloads.0.whenScaled=Delete", "start"},
        {"whenScaled is restored",
         "db.spec.replicas=1 s.status.copy.workloads.0.whenScaled=Delete "
         "db.spec.persistentVolumeClaimRetentionPolicy.whenScaled=Delete",
         "Finished"},
        {"the stop was called off", RUNS "s.status.creationTime=null", "Provisioning"},
        {"it has failed", RUNS "s.status.creationTime=null s.status.copy.failure=InUse",
         "Finished"},
        {"another group follows", RUNS TWO_GROUPS TAKEN, "Provisioning advances_group"},
        {"the first is tried again", RUNS TWO_GROUPS, "Provisioning"},
        {"no group follows a failure", RUNS TWO_GROUPS TAKEN "s.status.copy.failure=InUse",
         "Finished"},
        {"the last group", RUNS SECOND_GROUP, "Finished"},
        {"finished", "s.status.copy.phase=Finished", "remove-finalizer"},
        {"stored", "s.status.copy.phase=Stored", "remove-finalizer"},
    };

    scene_check(SNAPSHOT COPYING "s.status.creationTime=now s.status.copy.phase=Starting ",
                rows, DC_LEN(rows), plan_stop);
}

static void revert_stop(struct scene *s)
{
    json_t *db = scene_get(s, "db");

    assert_true(dc_workload_revert_stop(db, json_object_get(s->objects, "record")));
    scene_add(s, true, "%d%s%s", (int)dc_workload_count_replicas(db),
              dc_json_text_or_empty(db, DC_WHEN_SCALED),
              dc_json_text_or_empty(db, "spec.runStrategy"));
}

TEST(a_manifest_shows_how_the_workload_ran)
{
    static const struct scene_case rows[] = {
        {"stopped by Decant", "", "3"},
        {"no record", "record=null", "0"},
        {"scaled up meanwhile", "db.spec.replicas=5", "5"},
        {"whenScaled is restored", "record.whenScaled=Delete db." DC_WHEN_SCALED "=Retain",
         "3Delete"},
        {"a VM with running", "db.kind=VirtualMachine db.spec={'running':false}", "1"},
        {"a VM with runStrategy", "db.kind=VirtualMachine db.spec={'runStrategy':'Halted'}",
         "1RerunOnFailure"},
    };

    scene_check("db.kind=StatefulSet db.spec.replicas=0 "
                "record={'replicas':3,'runStrategy':'RerunOnFailure'} ",
                rows, DC_LEN(rows), revert_stop);
}
