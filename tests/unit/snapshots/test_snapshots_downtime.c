// SPDX-License-Identifier: Apache-2.0
/*
 * test_snapshots_downtime.c - how a snapshot stops and starts a workload, from the API server's
 * responses to the writes.
 */
#include "lib/scene_server.h"
#include "lib/test.h"

#include "runtime/move_names.h"
#include "runtime/names.h"
#include "runtime/stop_names.h"
#include "snapshots/copies/stop.h"
#include "snapshots/copies/stop_plan.h"
#include "workloads/fence.h"

#define AT(second) "1970-01-01T00:00:" #second "Z"
// clang-format off
#define CHECKING \
    "now=30 s.kind=WorkloadSnapshot s.metadata.creationTimestamp=" AT(10) " " \
    "s.metadata.finalizers=['" DC_WS_START_FINALIZER "'] " \
    "s.spec={'source':{},'deadlineSeconds':60,'copy':{'timeoutSeconds':60}} " \
    "s.status={'phase':'InProgress','stopped':false,'volumes':[{'claimName':'data'}]} " \
    "s.status.copy={'phase':'Checking','nodes':[{'name':'node'}],'workloads':[" \
    "{'kind':'Deployment','name':'db','uid':'db','generation':1,'replicas':0}]} " \
    "db.kind=Deployment db.metadata.generation=1 db.spec.replicas=2 node.kind=Node " \
    "db-h.kind=ReplicaSet db-h.spec={'replicas':2,'template':{'spec':{}}} db-h" OWNED_BY("db")
/* The record has replicas, so the workload is scaled. That is how version 0.6.0 stopped it. */
#define STOPPING \
    "s.status.stopped=true s.status.copy.phase=Stopping s.status.copy.stopTime=" AT(20) " " \
    "n.kind=Namespace n#" DC_LABEL_STOPPING "=s s#" DC_LABEL_STOPPING "=yes " \
    "s.status.copy.workloads.0.replicas=2 "
#define MARKED "db-h@" DC_ANNOTATION_STOPPED_BY "=s "
#define SCALED   "db.metadata.generation=2 db.spec.replicas=0 "
#define COPYING  STOPPING SCALED "s.status.copy.phase=Copying s.status.copy.startTime=" AT(25) " "
#define COPIED   COPYING "s.status.creationTime=then "
#define STARTING COPIED "s.status.copy.phase=Starting "
#define SECOND_WORKLOAD \
    "web.kind=StatefulSet s.status.copy.workloads.1.kind=StatefulSet " \
    "s.status.copy.workloads.1.name=web s.status.copy.workloads.1.uid=web "
#define POD_SPEC \
    "pod.spec={'nodeName':'node','volumes':[{'persistentVolumeClaim':{'claimName':'data'}}]} "
#define POD "pod.kind=Pod " POD_SPEC
#define REPLICA \
    POD "pod#pod-template-hash=h pod.metadata.ownerReferences=[{'kind':'ReplicaSet','name':'db-h'}] "
#define BUDGET_USED_UP \
    "pdb.kind=PodDisruptionBudget pdb.spec.selector={} pdb.status={'expectedPods':2,'desiredHealthy':1} "
#define TWO_GROUPS "s.status.volumes.1.claimName=logs s.status.volumes.1.group=1 "
#define WITH_COPY "s.status.volumes.0.copyName=copy s.status.volumes.0.restoreSize=1Gi "
#define OWNED_BY(uid) ".metadata.ownerReferences=[{'uid':'" uid "','controller':true}] "
#define PROVISIONED \
    WITH_COPY "s.status.volumes.0.claimUID=data data.kind=PersistentVolumeClaim " \
    "copy.kind=PersistentVolumeClaim copy@" DC_ANNOTATION_COPY_PAUSED "=yes copy" OWNED_BY("s") \
    "copy.spec.dataSourceRef={'kind':'Clone','name':'copy'} " \
    "clone.kind=Clone clone.metadata.name=copy clone" OWNED_BY("s") \
    "clone.spec={'exact':true,'source':{'name':'data'}} " \
    "p.kind=Population p.metadata.name=copy p" OWNED_BY("copy") \
    "p.status.conditions=[{'type':'Prepared','reason':'WaitingForSource'}] "
// clang-format on
#define RIVAL "other.status={'stopped':true,'volumes':[{'claimName':'data'}]} other.kind="

// clang-format off
#define UNWRITABLE \
    "s.metadata.labels={'" DC_LABEL_SCHEDULE "':'daily'} " \
    "daily.kind=WorkloadSnapshot daily.status.startingSnapshot=s e.kind=VolumeExport " \
    "e.spec={'source':{'kind':'WorkloadSnapshot','name':'daily'},'destination':{}} " \
    "e.status={'writeError':{'snapshotName':'s'},'conditions':[{'type':'Stalled','status':'True'}]} "
// clang-format on

#define STOPS           "copy.phase=Stopping stopped=true"
#define FINISHES        "copy.phase=Finished stopped=false"
#define REFUSES(reason) "copy.phase=Finished copy.failure=" reason

/* Also plays the API server for the requests of the fence, whose policy may be missing. */
static void reconcile_with_fence(struct dc_view *v, const json_t *snapshot, void *state,
                                 struct dc_outcome *out)
{
    const struct scene *s = v->context;

    dc_ws_stop_reconciler.reconcile(v, snapshot, state, out);
    while (out->step == DC_FENCE_STEP && !out->incomplete) {
        const bool is_up = out->requests[0].dry_run && dc_stop_is_held(snapshot) &&
                           !dc_json_bool(s->objects, "noPolicy");
        const struct dc_answer answer = {.answer = is_up ? DC_KUBE_DENIED : DC_KUBE_DONE,
                                         .body = is_up ? json_object_get(s->objects, "denial")
                                                       : NULL};

        assert_false(out->status);
        v->step = DC_FENCE_STEP;
        v->answers = &answer;
        v->now_ms += dc_json_bool(s->objects, "noPolicy") ? 90000 : 0;
        dc_outcome_done(out);
        dc_ws_stop_reconciler.reconcile(v, snapshot, state, out);
    }
}

static void run_reconciler(struct scene *s, void (*reconcile)(struct dc_view *, const json_t *,
                                                              void *, struct dc_outcome *))
{
    struct dc_reconciler reconciler = dc_ws_stop_reconciler;

    reconciler.reconcile = reconcile;
    s->view->context = s;
    scene_change(s, "denial.message='the fence is up'");
    scene_reconcile(s, &reconciler, "s");
}

static void describe_step(struct scene *s)
{
    static const char *const fields[] = {"copy.phase", "stopped", "copy.failure", "copy.group",
                                         NULL};

    run_reconciler(s, reconcile_with_fence);
    scene_add_status_changes(s, "s", fields);
    scene_add_writes(s);
}

static const struct scene_case nothing_stops_until_every_check_has_passed[] = {
    {"all checks pass", "s.status.stopped=null", STOPS},
    {"the finalizer is missing", "s.metadata.finalizers=null", "add-finalizer"},
    {"reading the workload times out", "read.deployments=timeout", "retries"},
    {"listing the pods times out", "read.pods=timeout", "retries"},
    {"listing the pods is denied", "read.pods=denied", "retries"},
    {"a read succeeds at the second attempt", "read.deployments=denied once=true", STOPS},
    {"an unrelated pod uses the PVC", POD, REFUSES("InUse")},
    {"the workload has changed", SCALED, "copy.phase=null stopped=null"},
    {"the dry run times out", "write.replicasets=timeout", "retries"},
    {"the dry run has a conflict", "write.replicasets=conflict", "retries"},
    {"the dry run is denied", "write.replicasets=denied", REFUSES("NotAllowed")},
    {"the pod may not be deleted", REPLICA "write.pods=denied failingVerb=delete",
     REFUSES("NotAllowed")},
    {"it can be created again", REPLICA, STOPS},
    {"it cannot", REPLICA "write.pods=denied failingVerb=create", REFUSES("PodsRejected")},
    {"that is unknown", REPLICA "write.pods=timeout failingVerb=create", "retries"},
    {"that is tried only right before the stop",
     REPLICA BUDGET_USED_UP "write.pods=denied failingVerb=create", "copy.phase=Provisioning"},
    {"the copies of earlier groups are complete", WITH_COPY TWO_GROUPS "s.status.copy.group=1",
     STOPS},
    {"the Clone is invalid", WITH_COPY "write.clones=invalid", REFUSES("NotAllowed")},
    {"the copy's name is taken", WITH_COPY "write.persistentvolumeclaims=exists",
     REFUSES("NotAllowed")},
    {"the copy has no volume yet", WITH_COPY, "copy.phase=Provisioning"},
    {"our own copy is ready", PROVISIONED "write.clones=exists", STOPS},
    {"a stopped workload needs no dry run", "db-h.spec.replicas=0 write.replicasets=denied",
     STOPS},
    {"the node is unreachable", "node.spec.taints=[{'key':'node.kubernetes.io/unreachable'}]",
     REFUSES("NodeNotReady")},
    {"the bucket is not writable", UNWRITABLE, REFUSES("DestinationNotWritable")},
    {"that error is older than the snapshot", UNWRITABLE "e.status.writeError.snapshotName=r",
     "copy.phase=Provisioning"},
    {"that error is transient", UNWRITABLE "e.status.conditions=[]", "copy.phase=Provisioning"},
    {"that export is being deleted", UNWRITABLE "e" DELETING, STOPS},
    {"only the label links them", UNWRITABLE "daily.status=null", STOPS},
    {"a restore has stopped the workload", RIVAL "WorkloadRestore", "copy.phase=Waiting"},
    {"another snapshot has stopped it", RIVAL "WorkloadSnapshot", "copy.phase=Waiting"},
};

SCENE_TEST(nothing_stops_until_every_check_has_passed, CHECKING, describe_step);

static void describe_queue(struct scene *s)
{
    static const char *const fields[] = {"copy.nodes", NULL};
    const json_t *condition;
    size_t i;

    describe_step(s);
    scene_add_status_changes(s, "s", fields);
    json_array_foreach (json_object_get(s->out.status, "conditions"), i, condition)
        scene_add(s, true, "%s=%s", dc_json_str(condition, "type"),
                  dc_json_str(condition, "status"));
}

// clang-format off
#define BUSY_NODE \
    "t.kind=WorkloadSnapshot t.spec.source={} t.status={'phase':'InProgress','stopped':true," \
    "'volumes':[{'copyName':'x'}],'copy':{'phase':'Copying','nodes':[{'name':'node'}]}} "
// clang-format on
#define QUEUED "s.status.conditions=[{'type':'Queued','status':'True'}] "

static const struct scene_case a_snapshot_takes_its_turn_and_hands_over_to_readiness[] = {
    {"the node is busy", BUSY_NODE, "Queued=True"},
    {"its status is new", BUSY_NODE "s.status.stopped=null", "stopped=false Queued=True"},
    {"it is checked before it joins the queue", BUSY_NODE "read.pods=timeout", "retries"},
    {"it reads nothing in the queue", BUSY_NODE QUEUED "read.pods=timeout", ""},
    {"its turn has come", QUEUED, STOPS " Queued=False"},
    {"a Job runs on another node",
     POD "s.status.copy.nodes=[] pod.metadata.ownerReferences=[{'kind':'Job'}]",
     "copy.nodes=[{name:node}]"},
    {"the workload has been started",
     STARTING "db.spec.replicas=2 s.status.copy.workloads.0.readyReplicas=2",
     FINISHES " WorkloadReady=Unknown"},
};

SCENE_TEST(a_snapshot_takes_its_turn_and_hands_over_to_readiness,
           CHECKING PROVISIONED "s.status.copy.phase=Provisioning ", describe_queue);

#define EVICTS "s.status.copy.workloads.0.replicas=0 "

static const struct scene_case a_copy_counts_only_if_no_pod_could_write[] = {
    {"a pod is evicted", EVICTS REPLICA, "patch:db-h create:pod"},
    {"it has been tried before the stop",
     EVICTS REPLICA "db-h.spec.template.spec.volumes=[{'secret':{'secretName':'gone'}}]",
     "patch:db-h create:pod"},
    {"its budget is used up meanwhile", EVICTS REPLICA BUDGET_USED_UP, "copy.phase=Starting"},
    {"the eviction is refused", EVICTS MARKED REPLICA "write.pods=conflict", "retries"},
    {"it is denied", EVICTS MARKED REPLICA "write.pods=denied",
     "copy.phase=Starting copy.failure=NotAllowed"},
    {"the fence's policy is missing", EVICTS REPLICA "noPolicy=true",
     "copy.phase=Starting copy.failure=NotAllowed"},
    {"the pod is gone", EVICTS MARKED, "copy.phase=Copying"},
    {"the workload is running", "", "patch:db replicas=0"},
    {"only running workloads are scaled",
     SECOND_WORKLOAD "s.status.copy.workloads.1.replicas=1", "patch:db replicas=0"},
    {"scaling is denied", "write.deployments=denied",
     "copy.phase=Starting copy.failure=NotAllowed"},
    {"an unreadable workload is not a stopped one", "read.deployments=timeout", "retries"},
    {"it has stopped", SCALED, "copy.phase=Copying"},
    {"its pod remains", SCALED POD, ""},
    {"unknown pods are not absent ones", SCALED "read.pods=timeout", "retries"},
    {"nor are those on another page", SCALED "paged=pods", "retries"},
    {"a pod appears during the read", SCALED POD_SPEC "meanwhile=pod.kind=Pod", ""},
    {"the snapshot changes during the read",
     SCALED "meanwhile='s.metadata.resourceVersion=two db.spec.replicas=1'",
     "copy.phase=Starting copy.failure=TargetRestarted"},
    {"the copy is complete", COPIED, "copy.phase=Starting"},
    {"the pods cannot be checked afterwards", COPIED "read.pods=timeout", "retries"},
    {"the workload cannot be checked afterwards", COPIED "read.deployments=denied", "retries"},
    {"failing reads do not extend the downtime", COPIED "read.pods=timeout now=80",
     "copy.phase=Starting copy.failure=DeadlineExceeded"},
};

SCENE_TEST(a_copy_counts_only_if_no_pod_could_write, CHECKING STOPPING, describe_step);

static const struct scene_case only_a_deleted_workload_is_not_started_again[] = {
    {"it is stopped", "", "patch:db replicas=2"},
    {"it is running again", "db.spec.replicas=2", FINISHES},
    {"its ReplicaSet has to be woken", "db.spec.replicas=2 " MARKED, "patch:db-h"},
    {"another group follows",
     "db.spec.replicas=2 s.status.volumes.0.creationTime=then " TWO_GROUPS,
     "copy.phase=Provisioning stopped=false copy.group=1"},
    {"the stop was called off", "db.spec.replicas=2 s.status.creationTime=null",
     "copy.phase=Provisioning stopped=false"},
    {"it was deleted", "db=null", FINISHES},
    {"reading it times out", "read.deployments=timeout", "retries"},
    {"reading it is denied", "read.deployments=denied", "retries"},
    {"reading it is rejected", "read.deployments=invalid", "retries"},
    {"a second workload cannot be read",
     SECOND_WORKLOAD "db.spec.replicas=2 read.statefulsets=timeout", "retries"},
    {"a second workload is already running", SECOND_WORKLOAD "web.spec.replicas=1",
     "patch:db replicas=2"},
    {"the pods cannot be listed", "read.pods=timeout", "patch:db replicas=2"},
    {"scaling is denied", "write.deployments=denied", "retries"},
    {"the snapshot is being deleted", "s" DELETING, "patch:db replicas=2"},
    {"somebody has removed the finalizer", "s.metadata.finalizers=null", "patch:db replicas=2"},
    {"it has been started", "s.status.copy.phase=Finished", "remove-finalizer"},
    {"nothing is left to do", "s.status.copy.phase=Finished s.metadata.finalizers=null",
     "not-selected"},
    {"the snapshot stops nothing", "s.status.copy=null s.metadata.finalizers=null",
     "not-selected"},
};

SCENE_TEST(only_a_deleted_workload_is_not_started_again, CHECKING STARTING, describe_step);

static void describe_recorded_template(struct scene *s)
{
    static const char *const fields[] = {"workload.spec.template.spec.hostname", NULL};

    describe_step(s);
    scene_add_status_changes(s, "s", fields);
}

#define ROLLED_OUT                                                            \
    "s.status.sourceUID=db s.status.workload.spec.template.spec.hostname=v1 " \
    "db.spec.template.spec.hostname=v2 "

static const struct scene_case only_the_first_stop_records_the_template_again[] = {
    {"the first group", "", STOPS " workload.spec.template.spec.hostname=v2"},
    {"the second group", "s.status.copy.group=1", STOPS},
};

static unsigned releases;

static void reconcile_and_count(struct dc_view *v, const json_t *snapshot, void *state,
                                struct dc_outcome *out)
{
    reconcile_with_fence(v, snapshot, state, out);
    releases += out->n_requests > 0 && out->requests[0].verb == DC_KUBE_JSON_PATCH;
}

static void count_releases(struct scene *s)
{
    releases = 0;
    run_reconciler(s, reconcile_and_count);
    scene_add(s, true, "%u", releases);
    scene_add(s, s->out.status, "%s", dc_json_text_or_empty(s->out.status, "copy.phase"));
}

#define BY_DECANT \
    "db.metadata.managedFields=[{'manager':'decant-controller','fieldsV1':{'f:spec':{}}}] "

static const struct scene_case the_replicas_are_released_before_the_stop_ends[] = {
    {"the workload runs again", STARTING "db.spec.replicas=2", "1"},
    {"it is still stopped", STARTING, "0"},
    {"a policy denies it", STARTING "db.spec.replicas=2 write.deployments=denied",
     "3 Finished"},
    {"it was never stopped", POD, "0 Finished"},
};

SCENE_TEST(the_replicas_are_released_before_the_stop_ends, CHECKING BY_DECANT, count_releases);

/* Also plays the reconciler that records the workloads again when the status was discarded. */
static void reconcile_and_record_again(struct dc_view *v, const json_t *snapshot, void *state,
                                       struct dc_outcome *out)
{
    dc_ws_stop_reconciler.reconcile(v, snapshot, state, out);
    if (out->status && !json_object_get(out->status, "copy")) {
        scene_change(v->context, "s.status.copy.workloads.0.generation=2");
        dc_wake_in(out, 1);
    }
}

static void begin_again(struct scene *s)
{
    run_reconciler(s, reconcile_and_record_again);
    scene_add(s, true, "%s", dc_json_text_or_empty(s->out.status, "copy.phase"));
}

static const struct scene_case a_changed_workload_needs_its_own_dry_run[] = {
    {"it passes", "", "Stopping"},
    {"it is denied", "write.replicasets=denied", "Finished"},
};

SCENE_TEST(a_changed_workload_needs_its_own_dry_run, CHECKING "db.metadata.generation=2",
           begin_again);

static void describe_reports(struct scene *s)
{
    static const char *const fields[] = {"copy.stopTime", "copy.startTime", "copy.endTime",
                                         "copy.message", NULL};
    const json_t *event;
    size_t i;

    run_reconciler(s, reconcile_with_fence);
    scene_add_status_changes(s, "s", fields);
    json_array_foreach (s->out.events, i, event)
        scene_add(s, true, "(%s)", dc_json_str(event, "message"));
}

#define STARTED       "copy.endTime=" AT(30) " "
#define STARTED_EVENT "(the pods may start again after 10 s)"

static const struct scene_case the_user_learns_of_the_downtime[] = {
    {"stopping", "",
     "copy.stopTime=" AT(
         30) " copy.message=stopping the workload (stopping the pods that use the PVCs)"},
    {"there is no workload", "s.status.copy.workloads=null",
     "copy.stopTime=" AT(30) " copy.message=stopping the workload"},
    {"a refusal", "write.replicasets=denied", "copy.endTime=" AT(30) " copy.message=denied"},
    {"waiting for a pod", STOPPING SCALED POD, "copy.message=waiting for pod pod to terminate"},
    {"copying", STOPPING SCALED, "copy.startTime=" AT(30) " copy.message=copying the volumes"},
    {"still copying", COPYING, "copy.message=copying the volumes"},
    {"starting is denied", STARTING "write.deployments=denied",
     "retries copy.message=the workload cannot be started: denied"},
    {"an earlier failure keeps its message",
     STARTING "write.deployments=denied s.status.copy.failure=InUse", "retries"},
    {"started", STARTING "db.spec.replicas=2 s.status.copy.message=old",
     STARTED "copy.message=null " STARTED_EVENT},
    {"the next group has its own times",
     STARTING TWO_GROUPS
     "db.spec.replicas=2 s.status.volumes.0.creationTime=then s.status.copy.message=old",
     "copy.startTime=null " STARTED STARTED_EVENT},
    {"started after a failure",
     STARTING "db.spec.replicas=2 s.status.copy.message=old s.status.copy.failure=InUse",
     STARTED STARTED_EVENT},
};

SCENE_TEST(the_user_learns_of_the_downtime, CHECKING, describe_reports);

static bool was_discarded;

static void reconcile_and_discard(struct dc_view *v, const json_t *snapshot, void *state,
                                  struct dc_outcome *out)
{
    reconcile_with_fence(v, snapshot, state, out);
    was_discarded = out->incomplete;
    if (was_discarded)
        dc_outcome_done(out);
}

/* Repeats a character of two bytes until the message is cut, after the scene's `prefix`. */
static void report_long_name(struct scene *s)
{
    dc_autobuf struct dc_buf change = DC_BUF(8192);

    dc_buf_addf(&change, "other.metadata.name=%s", dc_json_str(s->objects, "prefix"));
    for (int i = 0; i < 2000; i++)
        dc_buf_adds(&change, "\u00e9");
    scene_change(s, change.data);
    run_reconciler(s, reconcile_and_discard);
    scene_add(s, was_discarded, "discarded");
}

static const struct scene_case a_status_never_loses_its_message[] = {
    {"it is cut between two characters", "prefix=x", ""},
    {"it is cut inside a character", "prefix=xx", "discarded"},
};

SCENE_TEST(a_status_never_loses_its_message, CHECKING RIVAL "WorkloadSnapshot ",
           report_long_name);

static void describe_timer(struct scene *s)
{
    run_reconciler(s, reconcile_with_fence);
    scene_add(s, true, "%llu ms", (unsigned long long)s->out.wake_ms);
}

static const struct scene_case a_wait_ends_at_the_deadline[] = {
    {"long before it", "", "10000 ms"},
    {"shortly before it", "now=77", "3000 ms"},
    {"after it", "now=90", "1000 ms"},
    {"at a realistic date", "s.status.copy.stopTime=2026-01-01T00:00:00Z now=1767225657",
     "3000 ms"},
};

SCENE_TEST(a_wait_ends_at_the_deadline, CHECKING COPYING, describe_timer);

static void find_restart_deadline(struct scene *s)
{
    dc_autojson json_t *deadlines = dc_ws_find_restart_deadlines(s->view);
    const json_t *deadline;
    const char *ns;

    json_object_foreach (deadlines, ns, deadline)
        scene_add(s, true, "%s:%lld", ns, (long long)json_integer_value(deadline));
}

#define RESTORE "r.kind=WorkloadRestore r.status.stopped=true r.status.startTime=" AT(01) " "

static const struct scene_case the_alert_uses_the_earliest_deadline[] = {
    {"nothing is stopped", "", ""},
    {"a restore", RESTORE "r.status.stopTime=" AT(05), "n:1805"},
    {"a restore without a stop time", RESTORE, "n:1801"},
    {"two snapshots",
     STOPPING "t.kind=WorkloadSnapshot t.status.stopped=true t.spec.copy.timeoutSeconds=99",
     "n:80"},
    {"a snapshot and a restore", STOPPING RESTORE, "n:80"},
    {"the second of two restores is due first",
     RESTORE "q.kind=WorkloadRestore q.status.stopped=true q.status.startTime=" AT(
         01) " r.status.stopTime=" AT(05),
     "n:1801"},
    {"the first of two restores is due first",
     RESTORE "q.kind=WorkloadRestore q.status.stopped=true q.status.startTime=" AT(05),
     "n:1801"},
    {"two namespaces", STOPPING RESTORE "r.metadata.namespace=other", "n:80 other:1801"},
};

SCENE_TEST(the_alert_uses_the_earliest_deadline, CHECKING, find_restart_deadline);

SCENE_TEST(only_the_first_stop_records_the_template_again, CHECKING TWO_GROUPS ROLLED_OUT,
           describe_recorded_template);
