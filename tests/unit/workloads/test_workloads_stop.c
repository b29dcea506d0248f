// SPDX-License-Identifier: Apache-2.0
/* test_workloads_stop.c - what a stop records in both status formats, and what it scales. */
#include "stop_scene.h"

#include "workloads/paused_copy.h"
#include "workloads/run_state.h"
#include "workloads/turns.h"

#define RECORD   "op.status.copy.workloads.0."
#define DELETES  "db." DC_WHEN_SCALED "=Delete "
#define STOPPED  "db.spec.replicas=0 "
#define VM       "db.kind=VirtualMachine db.spec={'runStrategy':'Manual'} "
#define LAUNCHER "pod@kubevirt.io/domain=db "
#define GRACE    ".spec.template.spec.terminationGracePeriodSeconds="
#define TWO_WORKLOADS                                                                          \
    "op.kind=WorkloadRestore op.status.copy=null web.kind=Deployment web.spec.replicas=2 "     \
    "op.status.workloads=[{'kind':'StatefulSet','uid':'db','replicas':1},{'kind':'Deployment'" \
    ",'uid':'web','replicas':3}] "

static void observe_and_scale(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    const struct dc_stop_state state = dc_stop_observe(&stop);

    SCENE_FLAG(s, state, runs);
    SCENE_FLAG(s, state, deletes_claims);
    SCENE_FLAG(s, state, has_changed);
    SCENE_FLAG(s, state, restarted);
    scene_add(s, state.grace_s != 0, "%d s", (int)state.grace_s);
    dc_stop_scale_down(&stop, &s->out);
    const size_t stops = s->out.n_requests;

    assert_int_equal(stops > 0, state.needs_stop || state.deletes_claims_again);
    dc_stop_scale_up(&stop, &s->out);
    assert_int_equal(s->out.n_requests > stops, state.needs_start);
    for (const struct dc_kube_request *r = s->out.requests;
         r < s->out.requests + s->out.n_requests; r++)
        scene_add(s, true, "%s=%d", dc_kube_resource(r->ref.kind)->kind,
                  (int)dc_json_int(r->body, "spec.replicas"));
}

static const struct scene_case only_the_recorded_workloads_are_scaled[] = {
    {"running", "", "runs StatefulSet=0"},
    {"stopped", STOPPED "db.metadata.generation=2", "has_changed StatefulSet=1"},
    {"restarted", "db.metadata.generation=2", "runs has_changed restarted StatefulSet=0"},
    {"started without a change", RECORD "replicas=0", "runs restarted StatefulSet=0"},
    {"recreated", "db.metadata.uid=other", ""},
    {"being deleted", "db" DELETING, ""},
    {"whenScaled is still to be restored", STOPPED RECORD "whenScaled=Delete staysDown=true",
     "StatefulSet=0"},
    {"whenScaled has come back", STOPPED DELETES RECORD "whenScaled=Delete staysDown=true",
     "deletes_claims StatefulSet=0"},
    {"whenScaled was never changed", STOPPED DELETES "staysDown=true", "deletes_claims"},
    {"a snapshot leaves an idle VM alone", VM, ""},
    {"a restore halts it", RESTORE VM "op.spec.target.kind=VirtualMachine", "VirtualMachine=0"},
    {"the target of a restore", RESTORE STOPPED, "StatefulSet=1"},
    {"a restore of unused PVCs", RESTORE "op.status.workload=null", ""},
    {"several workloads", TWO_WORKLOADS "db" GRACE "20 web" GRACE "10",
     "runs 30 s StatefulSet=0 Deployment=0 Deployment=3"},
    {"the first takes longer", TWO_WORKLOADS "db" GRACE "40 web=null",
     "runs 40 s StatefulSet=0"},
};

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
    static const char *const fields[] = {"stopped", "replicas", "whenScaled", "startWarning",
                                         NULL};
    const struct dc_stop stop = make_stop(s);
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));

    SCENE_CALL(s->lacked_memory = !dc_stop_begin(
                   status, &stop, dc_json_text_or_empty(s->objects, "warning"), "then"));
    if (s->lacked_memory)
        return;
    assert_true(dc_json_bool(status, "stopped") && dc_json_text_is(status, "stopTime", "then"));
    scene_add(s, dc_json_at(status, "readyReplicas"), "ready=%d",
              (int)dc_json_int(status, "readyReplicas"));
    SCENE_CALL(s->lacked_memory = !dc_stop_end(status, "now"));
    scene_add_status_changes(s, "op", fields);
    add_conditions(s);
}

#define FOLLOWED " WorkloadReady=Unknown@now"

static const struct scene_case the_pods_that_were_ready_are_followed[] = {
    {"one of two is Ready", LOW_MEMORY DELETES "db.spec.replicas=2 warning=w",
     "ready=1 replicas=2 whenScaled=Delete startWarning=w" FOLLOWED},
    {"none is Ready", "pod.status=null", ""},
    {"the Ready pod is another's", "pod.metadata.ownerReferences=null", ""},
    {"the user has stopped it", LOW_MEMORY STOPPED DELETES, "replicas=0"},
    {"a VM that stays off", VM LAUNCHER, ""},
    {"a VM with a hotplug pod",
     VM LAUNCHER
     "db.spec.runStrategy=Always " REPLICA("z", "data") "z#kubevirt.io=hotplug-disk",
     "ready=1" FOLLOWED},
};

static void set_queued(struct scene *s)
{
    s->out.status = json_deep_copy(dc_json_at(s->objects, "op.status"));
    SCENE_CALL(s->lacked_memory = !dc_turn_set_queued(
                   s->out.status, dc_json_bool(s->objects, "queued"), 1500));
    add_conditions(s);
}

#define QUEUED \
    "op.status.conditions=[{'type':'Queued','status':'True','lastTransitionTime':'then'}] "

static const struct scene_case the_queue_is_a_condition[] = {
    {"it was never queued", "", ""},
    {"it joins", LOW_MEMORY "queued=true", "Queued=True@" AT("00:00:01.500000")},
    {"it keeps its place", QUEUED "queued=true", "Queued=True@then"},
    {"it leaves", LOW_MEMORY QUEUED, "Queued=False@" AT("00:00:01.500000")},
};

static void record_users(struct scene *s)
{
    static const char *const fields[] = {"copy.nodes", "sourceNodes", NULL};
    const struct dc_stop stop = make_stop(s);
    dc_autojson json_t *claims = scene_list(s, DC_KUBE_PVC),
                       *nodes = scene_list(s, DC_KUBE_NODE);
    json_t *status = s->out.status = json_deep_copy(dc_stop_get_status(&stop));

    SCENE_CALL(s->lacked_memory =
                   !dc_stop_add_users(status, "StatefulSet", stop.workloads, claims) ||
                   !dc_stop_add_nodes(status, stop.pods));
    dc_stop_foreach_record (status, record)
        scene_add(s, true, "%s=%d", dc_json_str(record, "name"),
                  (int)dc_json_int(record, "replicas"));
    dc_stop_foreach_record (status, record)
        scene_add(s, dc_json_text_is(record, "whenScaled", "Delete"), "Delete");
    scene_add_status_changes(s, "op", fields);
    scene_add(s, dc_stop_find_lost_node(status, nodes), "lost");
}

#define ORDINAL(n)                                     \
    "op.status.volumes.0.claimName=v-db-" n " v-db-" n \
    ".kind=PersistentVolumeClaim db.spec.volumeClaimTemplates=[{'metadata':{'name':'v'}}] "
#define TWO_PODS LOW_MEMORY POD("y", "data") POD("z", "data") "z.spec.nodeName=null "

static const struct scene_case the_users_of_the_pvcs_and_their_nodes_are_recorded[] = {
    {"a replica's PVC", LOW_MEMORY ORDINAL("0"), "db=1"},
    {"scaling down would delete it", LOW_MEMORY DELETES ORDINAL("0"), "db=1 Delete"},
    {"the workload is being deleted", ORDINAL("0") "db" DELETING, ""},
    {"the replica was scaled away", ORDINAL("1"), ""},
    {"it may come back", ORDINAL("1") STOPPED, "db=0"},
    {"a stopped workload keeps its policy", ORDINAL("0") STOPPED DELETES, "db=0"},
    {"a snapshot's nodes", TWO_PODS "a.kind=Node", "copy.nodes=[{name:a}]"},
    {"a move's nodes", TWO_PODS "op.status.copy=null", "sourceNodes=[a]"},
    {"a node is down", "a.kind=Node a.spec.taints=[{'key':'node.kubernetes.io/unreachable'}]",
     "copy.nodes=[{name:a}] lost"},
};

static void resume_copy(struct scene *s)
{
    dc_copy_resume(scene_get(s, "copy"), &s->out);
    scene_add_writes(s);
}

static const struct scene_case a_copy_is_resumed_through_its_pvc[] = {
    {"a paused copy", "copy.kind=PersistentVolumeClaim", "patch:copy"},
};

int main(void)
{
    static const struct scene_table tables[] = {
        SCENE_TABLE(only_the_recorded_workloads_are_scaled, SNAPSHOT, observe_and_scale),
        SCENE_TABLE(the_pods_that_were_ready_are_followed, SNAPSHOT RESTORE, begin_and_end),
        SCENE_TABLE(the_queue_is_a_condition, SNAPSHOT, set_queued),
        SCENE_TABLE(the_users_of_the_pvcs_and_their_nodes_are_recorded,
                    SNAPSHOT "op.status.copy={} ", record_users),
        SCENE_TABLE(a_copy_is_resumed_through_its_pvc, "", resume_copy),
    };

    return scene_run_tables(tables, DC_LEN(tables));
}
