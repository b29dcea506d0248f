// SPDX-License-Identifier: Apache-2.0
/* test_workloads_reads.c - what a stop reads, and what it makes of an error. */
#include "stop_scene.h"

#include "kube/list_item_reader.h"
#include "lib/test.h"
#include "runtime/stop_names.h"

#define KIND(kind) RECORD "kind=" kind " "
#define FENCED     STOPPING "op.status.copy.phase=Stopping "
#define ALL_KINDS                                                         \
    "pdb.kind=PodDisruptionBudget rs.kind=ReplicaSet rs.spec.replicas=1 " \
    "v1.kind=ControllerRevision "

static void list_requests(struct scene *s)
{
    dc_stop_read(scene_get(s, "op"), &s->out);
    scene_add_outcome(s);
}

static const struct scene_case only_what_a_decision_needs_is_read[] = {
    {"a StatefulSet", "", "get:db list:PodDisruptionBudget list:ControllerRevision list:Pod"},
    {"during its stop", STOPPING, "get:db list:PodDisruptionBudget list:Pod"},
    {"behind its fence", FENCED, "get:db list:PodDisruptionBudget get:op get:n list:Pod"},
    {"a Deployment", DEPLOYMENT, "get:web list:ReplicaSet list:PodDisruptionBudget list:Pod"},
    {"a failed stop has to wake it", DEPLOYMENT STOPPING "op.status.phase=Failed",
     "get:web list:ReplicaSet list:PodDisruptionBudget list:Pod"},
    {"after the operation", DEPLOYMENT "op.status.phase=Succeeded", "get:web list:Pod"},
    {"a ReplicaSet", KIND("ReplicaSet.apps"),
     "list:ReplicaSet list:PodDisruptionBudget list:Pod"},
    {"an operator", OPERATOR, "list:PodDisruptionBudget list:Pod list:Pod"},
    {"a VM and its VMI", KIND("VirtualMachine"), "get:db get:db list:Pod"},
    {"no workload", "op.status.copy.workloads=null", "list:Pod"},
    {"a move", MOVE, "get:db list:PodDisruptionBudget list:ControllerRevision list:Pod"},
    {"a move behind its fence", MOVE STOPPING "op.status.fenced=true",
     "get:db list:PodDisruptionBudget list:Pod"},
    {"a restore", RESTORE "op.spec.target.kind=Deployment", "get:db list:ReplicaSet list:Pod"},
    {"one that may stop nothing",
     RESTORE "op.spec.target.kind=Deployment op.spec.targetReadinessPolicy=FailImmediate",
     "get:db list:Pod"},
};

SCENE_TEST(only_what_a_decision_needs_is_read, SNAPSHOT, list_requests);

static void add_objects(struct scene *s, const char *label, const json_t *objects)
{
    const json_t *object;
    size_t i;

    scene_add(s, objects, "%s", label);
    json_array_foreach (objects, i, object)
        scene_add(s, true, "%s%s", dc_json_str(object, "kind"),
                  dc_json_bool(object, "status.created") ? "+" : "");
}

static void take_responses(struct scene *s)
{
    struct dc_stop stop = {.operation = scene_get(s, "op")};

    dc_stop_read(stop.operation, &s->out);
    scene_answer_requests(s);
    /* The API server omits the kind of a list's items. */
    for (size_t i = 0; i + 1 < s->view->n_answers; i++)
        (void)json_object_del(
            json_array_get(json_object_get(s->view->answers[i].body, "items"), 0), "kind");
    dc_stop_take_responses(s->view, &stop);
    add_objects(s, "workloads:", stop.workloads);
    add_objects(s, "related:", stop.related);
    SCENE_FLAG(s, stop, pods);
    scene_add(s, dc_stop_find_related(&stop, DC_KUBE_REVISION, "v1"), "v1");
    assert_null(dc_stop_find_related(&stop, DC_KUBE_REVISION, "pdb"));
}

#define NO_ROLE "errorBody.message='User \\'u\\' cannot list' "
#define VM                                                                           \
    KIND("VirtualMachine")                                                           \
    "db.kind=VirtualMachine db.status.created=true vmi.kind=VirtualMachineInstance " \
    "vmi.metadata.name=db "

static const struct scene_case an_error_is_not_taken_for_an_absent_object[] = {
    {"all is read", "",
     "workloads: StatefulSet related: PodDisruptionBudget ControllerRevision pods v1"},
    {"an operator", OPERATOR,
     "workloads: Cluster.example.org related: PodDisruptionBudget Pod pods"},
    {"a VM", VM, "workloads: VirtualMachine+ related: VirtualMachineInstance pods"},
    {"its guest has powered off", VM "vmi.status.phase=Succeeded",
     "workloads: VirtualMachine related: VirtualMachineInstance pods"},
    {"the workload was deleted", STOPPING "db=null",
     "workloads: related: PodDisruptionBudget pods"},
    {"the objects of the fence are no workloads", FENCED "n.kind=Namespace",
     "workloads: StatefulSet related: PodDisruptionBudget pods"},
    {"reading it times out", "read.statefulsets=timeout", ""},
    {"reading it is not allowed", "read.statefulsets=denied " NO_ROLE, ""},
    {"the credentials have expired", "read.statefulsets=denied errorBody.details={}", ""},
    {"reading the snapshot times out", FENCED "read.workloadsnapshots=timeout", ""},
    {"listing the budgets times out", "read.poddisruptionbudgets=timeout", ""},
    {"the namespace lacks the role", STOPPING "read.poddisruptionbudgets=denied " NO_ROLE,
     "workloads: StatefulSet related: pods"},
    {"listing the pods times out", STOPPING "read.pods=timeout",
     "workloads: StatefulSet related: PodDisruptionBudget"},
};

SCENE_TEST(an_error_is_not_taken_for_an_absent_object, SNAPSHOT ALL_KINDS, take_responses);

static void apply_reader(struct scene *s)
{
    const json_t *object = json_object_get(s->objects, "item");
    dc_autojson json_t *kept = NULL;
    struct dc_err err = {0};

    dc_stop_read_objects(scene_get(s, "op"), &s->out);
    const struct dc_kube_request *r = s->out.requests;

    while (!r->reader)
        r++;
    assert_int_equal(dc_kube_reader_apply(r->reader, object, &kept, &err), 0);
    assert_true(!kept || json_equal(kept, object));
    scene_add(s, kept, "kept");
}

#define OWNER(version) OPERATOR "item.metadata.ownerReferences=[{'apiVersion':'" version "'}]"

static const struct scene_case irrelevant_objects_are_not_kept[] = {
    {"an active ReplicaSet", DEPLOYMENT "item.spec.replicas=1", "kept"},
    {"one without spec.replicas", DEPLOYMENT "item.spec={}", "kept"},
    {"a Deployment's history", DEPLOYMENT "item.spec.replicas=0", ""},
    {"one that is still marked",
     DEPLOYMENT "item.spec.replicas=0 item@" DC_ANNOTATION_STOPPED_BY "=op", "kept"},
    {"an operator's pod", OWNER("example.org/v1"), "kept"},
    {"a StatefulSet's pod", OWNER("apps/v1"), ""},
    {"a Job's pod", OWNER("batch/v1"), ""},
};

SCENE_TEST(irrelevant_objects_are_not_kept, SNAPSHOT, apply_reader);
