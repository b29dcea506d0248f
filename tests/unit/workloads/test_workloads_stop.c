// SPDX-License-Identifier: Apache-2.0
/* test_workloads_stop.c - what a stop records in both status formats, and what it changes. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/stop_names.h"
#include "workloads/paused_copy.h"
#include "workloads/run_state.h"
#include "workloads/turns.h"

#define DELETES  "db." DC_WHEN_SCALED "=Delete "
#define STOPPED  "db.spec.replicas=0 "
#define VM       "db.kind=VirtualMachine db.spec={'runStrategy':'Manual'} "
#define LAUNCHER "pod@kubevirt.io/domain=db "
#define GRACE    ".spec.terminationGracePeriodSeconds="
#define MARKED   "@" DC_ANNOTATION_STOPPED_BY "=op "
#define SCALES   RECORD "replicas=1 "
#define FINISHED "pod.status.phase=Succeeded "
#define TWO_WORKLOADS                                                                          \
    "op.kind=WorkloadRestore op.status.copy=null web.kind=Deployment web.spec.replicas=2 "     \
    "op.status.workloads=[{'kind':'StatefulSet','uid':'db','replicas':1},{'kind':'Deployment'" \
    ",'uid':'web','replicas':3}] "

static void add_requests(struct scene *s)
{
    for (const struct dc_kube_request *r = s->out.requests;
         r < s->out.requests + s->out.n_requests; r++) {
        const json_t *mark = json_object_get(dc_json_at(r->body, "metadata.annotations"),
                                             DC_ANNOTATION_STOPPED_BY);

        if (r->ref.subresource && strcmp(r->ref.subresource, "eviction") == 0) {
            assert_true(r->verb == DC_KUBE_CREATE && r->ref.kind == DC_KUBE_POD);
            scene_add(s, true, "evict:%s",
                      dc_json_str(r->body, "deleteOptions.preconditions.uid"));
        } else if (r->verb == DC_KUBE_DELETE) {
            scene_add(s, true, "delete:%s", r->uid);
        } else if (mark) {
            assert_true(dc_json_text_is(scene_get(s, r->ref.name), "kind",
                                        dc_kube_resource(r->ref.kind)->kind));
            scene_add(s, true, "%s:%s", json_is_null(mark) ? "wake" : "mark", r->ref.name);
        } else {
            scene_add(s, true, "%s=%d", dc_kube_resource(r->ref.kind)->kind,
                      (int)dc_json_int(r->body, "spec.replicas"));
        }
    }
}

static void observe_and_stop(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    const struct dc_stop_state state = dc_stop_observe(&stop);

    SCENE_FLAG(s, state, needs_stop);
    SCENE_FLAG(s, state, runs);
    SCENE_FLAG(s, state, deletes_claims);
    SCENE_FLAG(s, state, deletes_claims_again);
    SCENE_FLAG(s, state, has_changed);
    SCENE_FLAG(s, state, restarted);
    scene_add(s, state.grace_s != 0, "%d s", (int)state.grace_s);
    dc_stop_workloads(&stop, &s->out);
    add_requests(s);
}

#define DUE "needs_stop runs "

static const struct scene_case only_the_pods_of_the_pvcs_are_removed[] = {
    {"a replica", "", DUE "evict:pod"},
    {"another replica keeps running", "pod" GRACE "20 " REPLICA("z", "logs") "z" GRACE "30",
     DUE "20 s evict:pod"},
    {"two replicas share the PVC", "pod" GRACE "20 " REPLICA("z", "data") "z" GRACE "10",
     DUE "20 s evict:pod evict:z"},
    {"a later group", TWO_GROUPS REPLICA("z", "logs"), DUE "evict:pod"},
    {"an earlier group", TWO_GROUPS REPLICA("z", "logs") "op.status.copy.group=1",
     DUE "evict:z"},
    {"an unrelated pod", "pod.metadata.ownerReferences=null", "runs"},
    {"the pod is terminating", "pod" GRACE "20 pod" DELETING, "runs 20 s"},
    {"a finished pod cannot write", FINISHED, "runs"},
    {"but it keeps a PVC from being deleted", MOVE FINISHED, DUE "evict:pod"},
    {"a budget can never allow it", "op.status.copy.deletesPods=true", DUE "delete:pod"},
    {"a restore ignores budgets", RESTORE, DUE "delete:pod"},
    {"a dry run", "op.status.stopped=false", DUE "delete:pod"},
    {"a stop begins even without pods", "op.status.stopped=false pod=null", "needs_stop runs"},
    {"but not without workloads", "op.status.stopped=false db=null", ""},
    {"the user has scaled it to zero", STOPPED, "needs_stop delete:pod"},
    {"a changed workload is not scaled", "db.metadata.generation=2",
     DUE "has_changed evict:pod"},
    {"whenScaled does not matter", DELETES RECORD "whenScaled=Delete",
     DUE "deletes_claims deletes_claims_again evict:pod"},
    {"the StatefulSet is marked", "db.metadata.annotations=null pod=null", DUE "mark:db"},
    {"so is a target", MOVE "db.metadata.annotations=null pod=null", DUE "mark:db"},
    {"another operation has left its mark", "db@" DC_ANNOTATION_STOPPED_BY "=other pod=null",
     DUE "mark:db"},
    {"one without replicas is not", "db.metadata.annotations=null pod=null " STOPPED, ""},
    {"a Deployment's ReplicaSet is", DEPLOYMENT, DUE "mark:web-h evict:pod"},
    {"that alone is a reason to stop", DEPLOYMENT "pod=null", DUE "mark:web-h"},
    {"another ReplicaSet is not", "rs.kind=ReplicaSet rs.spec.replicas=1", DUE "evict:pod"},
    {"a ReplicaSet without a Deployment",
     "db=null rs.kind=ReplicaSet rs.metadata.uid=db rs.spec.replicas=1 " RECORD
     "kind=ReplicaSet.apps",
     DUE "mark:rs evict:pod"},
    {"an operator's pod", OPERATOR, DUE "evict:pod"},
    {"the workload was recreated",
     "db.metadata={'uid':'other'} pod.metadata.ownerReferences.0.uid=other", ""},
    {"it is being deleted", "db.metadata.annotations=null db" DELETING, ""},
    {"a restore of unused PVCs", RESTORE "op.status.workload=null", ""},
    {"a restore's target, and another pod", RESTORE "pod.metadata.ownerReferences=null",
     "runs"},
};

SCENE_TEST(only_the_pods_of_the_pvcs_are_removed, SNAPSHOT STOPPING "db" MARKED,
           observe_and_stop);

#define RUNNING_VM VM LAUNCHER "db.spec.runStrategy=Always " RECORD "kind=VirtualMachine "

static const struct scene_case only_vms_and_restored_templates_are_scaled[] = {
    {"a VM", RUNNING_VM SCALES, DUE "VirtualMachine=0"},
    {"its hotplug pod",
     RUNNING_VM SCALES POD(
         "z", "logs") "z#kubevirt.io=hotplug-disk "
                      "z.metadata.ownerReferences=[{'kind':'Pod','uid':'pod'}] z" GRACE "9",
     DUE "9 s VirtualMachine=0"},
    {"it was started without a change", RUNNING_VM, DUE "restarted VirtualMachine=0"},
    {"its pod is never evicted", VM LAUNCHER SCALES "db.spec.runStrategy=Halted", ""},
    {"a VM that is off", VM LAUNCHER, ""},
    {"its finished pod blocks a move", VM LAUNCHER MOVE FINISHED, "needs_stop delete:pod"},
    {"a restored template", RESTORE "restoresTemplate=true op.status.replicas=1",
     DUE "StatefulSet=0"},
    {"its dry run", RESTORE "restoresTemplate=true op.status.stopped=false",
     DUE "restarted StatefulSet=0"},
    {"it is not running anyway", RESTORE STOPPED "restoresTemplate=true pod.spec.volumes=null",
     ""},
    {"only a target has one", "restoresTemplate=true", DUE "evict:pod"},
    {"a recorded scale-down", SCALES, DUE "StatefulSet=0"},
    {"that of a stop that is over", SCALES "op.status.stopped=false", DUE "delete:pod"},
    {"it was restarted", SCALES "db.metadata.generation=2",
     DUE "has_changed restarted StatefulSet=0"},
    {"a StatefulSet's pods are deleted afterwards",
     SCALES STOPPED "db.metadata.generation=2 pod.spec.volumes=null",
     "needs_stop has_changed delete:pod"},
    {"a ReplicaSet removes them itself", DEPLOYMENT SCALES "web.spec.replicas=0", ""},
    {"whenScaled has come back", SCALES STOPPED DELETES RECORD "whenScaled=Delete pod=null",
     "deletes_claims deletes_claims_again StatefulSet=0"},
    {"whenScaled is still Retain", SCALES STOPPED RECORD "whenScaled=Delete pod=null", ""},
    {"whenScaled was never changed", SCALES STOPPED DELETES "pod=null", "deletes_claims"},
    {"several workloads", TWO_WORKLOADS, DUE "StatefulSet=0 Deployment=0"},
};

SCENE_TEST(only_vms_and_restored_templates_are_scaled, SNAPSHOT STOPPING "db" MARKED,
           observe_and_stop);

static void start_workloads(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);

    dc_stop_start_workloads(&stop, &s->out);
    assert_int_equal(s->out.n_requests > 0, dc_stop_observe(&stop).needs_start);
    add_requests(s);
}

static const struct scene_case starting_reverts_every_change[] = {
    {"nothing was changed", "", ""},
    {"a StatefulSet", "db" MARKED, "wake:db"},
    {"a target", MOVE "db" MARKED, "wake:db"},
    {"a ReplicaSet", DEPLOYMENT "web-h" MARKED, "wake:web-h"},
    {"another operation's mark", "db@" DC_ANNOTATION_STOPPED_BY "=other", ""},
    {"a scaled workload", SCALES STOPPED, "StatefulSet=1"},
    {"scaling comes first", SCALES STOPPED "db" MARKED, "StatefulSet=1"},
    {"it has been scaled up", SCALES, ""},
    {"it was deleted", SCALES "db=null", ""},
    {"it is being deleted", SCALES STOPPED "db" DELETING, ""},
    {"its volumes are unusable", SCALES STOPPED "staysDown=true", ""},
    {"whenScaled is restored anyway", SCALES STOPPED RECORD "whenScaled=Delete staysDown=true",
     "StatefulSet=0"},
    {"whenScaled is back", SCALES DELETES RECORD "whenScaled=Delete", ""},
    {"the target of a restore", RESTORE STOPPED "op.status.replicas=1", "StatefulSet=1"},
    {"several workloads", TWO_WORKLOADS, "Deployment=3"},
};

SCENE_TEST(starting_reverts_every_change, SNAPSHOT STOPPING, start_workloads);

static void add_conditions(struct scene *s)
{
    const json_t *condition;
    size_t i;

    json_array_foreach (json_object_get(s->out.status, "conditions"), i, condition)
        scene_add(s, true, "%s=%s@%s", dc_json_str(condition, "type"),
                  dc_json_str(condition, "status"),
                  dc_json_str(condition, "lastTransitionTime"));
}

static void begin_and_end(struct scene *s)
{
    static const char *const fields[] = {"stopped",      "replicas",    "whenScaled",
                                         "startWarning", "deletesPods", NULL};
    const struct dc_stop stop = make_stop(s);
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));

    dc_stop_begin(status, &stop, dc_json_text_or_empty(s->objects, "warning"), "then");
    assert_true(dc_json_bool(status, "stopped") && dc_json_text_is(status, "stopTime", "then"));
    assert_null(dc_json_find(json_object_get(status, "conditions"), "type", DC_WORKLOAD_READY));
    for (size_t i = 0; i < 2; i++) {
        const char *revision =
            dc_json_str(json_array_get(json_object_get(status, "volumes"), i), "podRevision");

        scene_add(s, revision, "%s", revision);
    }
    scene_add(s, dc_json_at(status, "readyReplicas"), "ready=%d",
              (int)dc_json_int(status, "readyReplicas"));
    dc_stop_end(status, "now");
    scene_add_status_changes(s, "op", fields);
    add_conditions(s);
}

#define REVISION "#" DC_LABEL_REVISION "="
#define FOLLOWED " WorkloadReady=Unknown@now"

static const struct scene_case the_pods_that_were_ready_are_followed[] = {
    {"one of two is Ready", DELETES "db.spec.replicas=2 warning=w",
     "ready=1 startWarning=w" FOLLOWED},
    {"a restored template", DELETES "db.spec.replicas=2 restoresTemplate=true",
     "ready=1 replicas=2 whenScaled=Delete" FOLLOWED},
    {"the previous stop is forgotten",
     "pod=null op.status.replicas=2 op.status.readyReplicas=2 op.status.whenScaled=Delete "
     "op.status.deletesPods=true op.status.conditions=[{'type':'WorkloadReady'}]",
     "replicas=0 whenScaled=null deletesPods=null"},
    {"a budget allows no eviction",
     MOVE "pdb.kind=PodDisruptionBudget pdb.spec.selector={} pdb.status.desiredHealthy=1",
     "ready=1 deletesPods=true" FOLLOWED},
    {"later groups will check the revision",
     TWO_GROUPS POD("x", "data") REPLICA("z", "logs") "pod" REVISION "v1 z" REVISION "v2",
     "v1 ready=2" FOLLOWED},
    {"there is no later group", "pod" REVISION "v1", "ready=1" FOLLOWED},
    {"none is Ready", "pod.status=null", ""},
    {"the Ready pod is another's", "pod.metadata.ownerReferences=null", ""},
    {"the user has stopped it", STOPPED DELETES "pod=null", ""},
    {"a VM that stays off", VM LAUNCHER, ""},
    {"a VM with a hotplug pod",
     VM LAUNCHER
     "db.spec.runStrategy=Always " REPLICA("z", "data") "z#kubevirt.io=hotplug-disk",
     "ready=1 replicas=1" FOLLOWED},
};

SCENE_TEST(the_pods_that_were_ready_are_followed, SNAPSHOT RESTORE, begin_and_end);

static void record_changes(struct scene *s)
{
    static const char *const fields[] = {"replicas", "whenScaled", NULL};
    const struct dc_stop stop = make_stop(s);

    s->out.status = json_deep_copy(dc_stop_get_status(&stop));
    dc_stop_record_changes(s->out.status, &stop);
    scene_add_status_changes(s, "op", fields);
}

static const struct scene_case the_first_scale_is_the_one_to_restore[] = {
    {"the template changes during the stop", "restoresTemplate=true", "replicas=1"},
    {"somebody has scaled it up", "op.status.replicas=3 " DELETES, "whenScaled=Delete"},
};

SCENE_TEST(the_first_scale_is_the_one_to_restore, SNAPSHOT RESTORE STOPPING, record_changes);

static void set_queued(struct scene *s)
{
    s->out.status = json_deep_copy(dc_json_at(s->objects, "op.status"));
    dc_turn_set_queued(s->out.status, dc_json_bool(s->objects, "queued"), 1500);
    add_conditions(s);
}

#define QUEUED \
    "op.status.conditions=[{'type':'Queued','status':'True','lastTransitionTime':'then'}] "

static const struct scene_case the_queue_is_a_condition[] = {
    {"it was never queued", "", ""},
    {"it joins", "queued=true", "Queued=True@" AT("00:00:01.500000")},
    {"it keeps its place", QUEUED "queued=true", "Queued=True@then"},
    {"it leaves", QUEUED, "Queued=False@" AT("00:00:01.500000")},
};

SCENE_TEST(the_queue_is_a_condition, SNAPSHOT, set_queued);

static void record_users(struct scene *s)
{
    static const char *const fields[] = {"copy.nodes", "sourceNodes", NULL};
    const struct dc_stop stop = make_stop(s);
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC),
                       *nodes = scene_list(s, DC_KUBE_NODE);
    dc_autojson json_t *sets = scene_list(s, DC_KUBE_STATEFULSET);
    dc_autojson json_t *deployments = scene_list(s, DC_KUBE_DEPLOYMENT);
    dc_autojson json_t *candidates =
        dc_stop_list_candidates(scene_get(s, "vm"), sets, deployments);
    dc_autojson json_t *foreign = json_array();
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));

    dc_stop_add_users(status, candidates, claims, stop.pods);
    dc_stop_add_nodes(status, stop.pods);
    dc_stop_add_foreign_workloads(status, foreign);
    dc_stop_foreach_record (status, record) {
        assert_int_equal(dc_json_int(record, "replicas"), 0);
        scene_add(s, true, "%s/%s", dc_json_str(record, "kind"), dc_json_str(record, "name"));
    }
    scene_add(s, json_array_size(foreign) > 0, "%zu foreign", json_array_size(foreign));
    scene_add_status_changes(s, "op", fields);
    scene_add(s, dc_stop_find_lost_node(status, nodes), "lost");
}

#define ORDINAL(n)                                     \
    "op.status.volumes.0.claimName=v-db-" n " v-db-" n \
    ".kind=PersistentVolumeClaim db.spec.volumeClaimTemplates=[{'metadata':{'name':'v'}}] "
#define TWO_PODS POD("y", "data") POD("z", "data") "z.spec.nodeName=null "
#define MOUNTS   ".spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data'}}] "
#define WEB      "web.kind=Deployment web.spec.replicas=1 "
#define OPERATED(key, claim)                                     \
    POD(key, claim)                                              \
    key ".spec.restartPolicy=Always " key                        \
        ".metadata.ownerReferences=[{'apiVersion':'example.org/" \
        "v1','kind':'Cluster','name':'pg','uid':'u','controller':true}] "
#define ON_A " copy.nodes=[{name:a}]"

static const struct scene_case the_users_of_the_pvcs_and_their_nodes_are_recorded[] = {
    {"a replica's PVC", ORDINAL("0"), "StatefulSet/db"},
    {"the workload is being deleted", ORDINAL("0") "db" DELETING, ""},
    {"the replica was scaled away", ORDINAL("1"), ""},
    {"it may come back", ORDINAL("1") STOPPED, "StatefulSet/db"},
    {"a Deployment is recorded once",
     WEB "web" MOUNTS IN_WEB("pod") "pod.spec.restartPolicy=Always", "Deployment/web" ON_A},
    {"only an earlier revision uses the PVC", WEB IN_WEB("pod") "pod.spec.restartPolicy=Always",
     "Deployment/web" ON_A},
    {"a given workload is the only candidate",
     WEB "web" MOUNTS "vm.kind=VirtualMachine vm" MOUNTS, "VirtualMachine/vm" ON_A},
    {"an operator's pods", OPERATED("y", "data") OPERATED("z", "data"),
     "Cluster.example.org/pg 1 foreign" ON_A},
    {"they use another PVC", "pod=null " OPERATED("z", "logs"), ""},
    {"a snapshot's nodes", TWO_PODS "a.kind=Node", "copy.nodes=[{name:a}]"},
    {"a move's nodes", TWO_PODS "op.status.copy=null", "sourceNodes=[a]"},
    {"a node is down", "a.kind=Node a.spec.taints=[{'key':'node.kubernetes.io/unreachable'}]",
     "copy.nodes=[{name:a}] lost"},
};

SCENE_TEST(the_users_of_the_pvcs_and_their_nodes_are_recorded, SNAPSHOT "op.status.copy={} ",
           record_users);

static void resume_copy(struct scene *s)
{
    dc_copy_resume(scene_get(s, "copy"), &s->out);
    scene_add_writes(s);
}

static const struct scene_case a_copy_is_resumed_through_its_pvc[] = {
    {"a paused copy", "copy.kind=PersistentVolumeClaim", "patch:copy"},
};

SCENE_TEST(a_copy_is_resumed_through_its_pvc, "", resume_copy);
