// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_observe_worker.c - how worker pods, and the pods that serve their
 * source, are presented to the plan.
 */
#include "base/num.h"
#include "lib/test.h"
#include "observe/workers_and_agents.h"
#include "observe_fixture.h"
#include "shared/worker_pod/worker_pod.h"

static const char template[] =
    "{'metadata':{'namespace':'sys','name':'decant-worker','uid':'t-1','resourceVersion':'1'},"
    "'template':{'metadata':{'labels':{'team':'storage'},'annotations':{'a':'b'}},'spec':{"
    "'priorityClassName':'decant','containers':[{'name':'decant-node','image':'r/"
    "decant-node:1',"
    "'args':['--listen=0.0.0.0:9443'],'ports':[{'name':'fills','containerPort':9443}],"
    "'volumeMounts':[{'name':'state','mountPath':'/var/lib/decant'}]}],"
    "'volumes':[{'name':'state','emptyDir':{}}]}}}";

#define META(more)                                                                             \
    "{'metadata':{'namespace':'hidden','name':'prime-u-1','uid':'w-1','resourceVersion':'1',"  \
    "'labels':{'populator.cdi.kubevirt.io/managed-by':'decant-controller',"                    \
    "'populator.cdi.kubevirt.io/claim-uid':'u-1','populator.cdi.kubevirt.io/prime-uid':'p-1'," \
    "'populator.cdi.kubevirt.io/generation':'2'}" more                                         \
    "},'spec':{'nodeName':'node-1','containers':["                                             \
    "{'ports':[{'name':'fills','containerPort':9443}]}]},"
#define WAITING(reason, message)                                             \
    META("")                                                                 \
    "'status':{'phase':'Pending','containerStatuses':[{'state':{'waiting':{" \
    "'reason':'" reason "','message':'" message "'}}}]}}"

static const struct {
    const char *name, *pod;
    enum dc_worker_state state;
    const char *reason, *message;
    bool started;
} pods[] = {
    {"new", META("") "'status':{'phase':'Pending'}}", DC_WORKER_WAITS, "", "", false},
    {"unschedulable",
     META("") "'status':{'phase':'Pending','conditions':[{'type':'PodScheduled','status':'"
              "False',"
              "'reason':'Unschedulable','message':'0/3 nodes are available'}]}}",
     DC_WORKER_WAITS, "WorkerUnschedulable", "Unschedulable: 0/3 nodes are available", false},
    {"creating", WAITING("ContainerCreating", ""), DC_WORKER_WAITS, "", "", false},
    {"pull", WAITING("ErrImagePull", "no such host"), DC_WORKER_WAITS, "WorkerImageNotPulled",
     "ErrImagePull: no such host", false},
    {"pull again", WAITING("ImagePullBackOff", "Back-off"), DC_WORKER_WAITS,
     "WorkerImageNotPulled", "ImagePullBackOff: Back-off", false},
    {"name", WAITING("InvalidImageName", "x"), DC_WORKER_WAITS, "WorkerImageNotPulled",
     "InvalidImageName: x", false},
    {"sidecar",
     META(
         "") "'status':{'phase':'Pending','initContainerStatuses':[{'state':{'terminated':{}}},"
             "{'state':{'waiting':{'reason':'ErrImagePull','message':'no login'}}}],"
             "'containerStatuses':[{'state':{'waiting':{'reason':'PodInitializing'}}}]}}",
     DC_WORKER_WAITS, "WorkerImageNotPulled", "ErrImagePull: no login", false},
    {"config", WAITING("CreateContainerConfigError", "x"), DC_WORKER_WAITS, "WorkerNotStarted",
     "CreateContainerConfigError: x", false},
    {"runs",
     META("") "'status':{'phase':'Running','podIP':'10.0.0.7','containerStatuses':[{'state':{"
              "'running':{}}}]}}",
     DC_WORKER_RUNS, "", "", true},
    {"runs, no address",
     META("") "'status':{'phase':'Running','containerStatuses':[{'state':{'running':{}}}]}}",
     DC_WORKER_WAITS, "", "", true},
    {"crashing",
     META("") "'status':{'phase':'Running','podIP':'10.0.0.7','containerStatuses':[{'"
              "restartCount':"
              "2,'state':{'waiting':{'reason':'CrashLoopBackOff','message':'later'}},'"
              "lastState':{"
              "'terminated':{'exitCode':1,'reason':'Error'}}}]}}",
     DC_WORKER_WAITS, "WorkerNotStarted", "CrashLoopBackOff: later", true},
    {"crashed",
     META("") "'status':{'phase':'Running','podIP':'10.0.0.7','containerStatuses':[{'"
              "restartCount':"
              "5,'state':{'waiting':{'reason':'CrashLoopBackOff'}},'lastState':{'terminated':{"
              "'exitCode':137,'reason':'OOMKilled'}}}]}}",
     DC_WORKER_ENDED, "WorkerCrashed", "its container ended with code 137 (OOMKilled)", true},
    {"evicted",
     META("") "'status':{'phase':'Failed','reason':'Evicted','message':'low on memory'}}",
     DC_WORKER_ENDED, "WorkerEvicted", "Evicted: low on memory", false},
    {"preempted",
     META("") "'status':{'phase':'Failed','conditions':[{'type':'DisruptionTarget','status':'"
              "True',"
              "'reason':'PreemptionByScheduler','message':'made room'}]}}",
     DC_WORKER_ENDED, "WorkerEvicted", "PreemptionByScheduler: made room", false},
    {"ended",
     META("") "'status':{'phase':'Succeeded','containerStatuses':[{'state':{'terminated':{"
              "'exitCode':0,'reason':'Completed'}}}]}}",
     DC_WORKER_ENDED, "WorkerCrashed", "its container ended with code 0 (Completed)", true},
};

TEST_WITH(the_status_of_a_pod_determines_the_state_of_the_worker, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(pods); i++) {
        struct dc_observation s = {0};
        dc_autojson json_t *object = observe_parse(pods[i].pod);

        json_object_set_new(json_object_get(object, "metadata"), "resourceVersion",
                            json_sprintf("%zu", i + 1));
        observe_set(w, DC_KUBE_POD, object);
        observe_entry(w, &s);
        const struct dc_obs_worker *o = &s.observed.worker;
        print_message("%s\n", pods[i].name);
        assert_int_equal(o->state, pods[i].state);
        assert_string_equal(o->reason, pods[i].reason);
        assert_string_equal(o->message, pods[i].message);
        assert_int_equal(o->started, pods[i].started);
        assert_true(o->current && !o->deleting && !o->has_template);
        assert_int_equal(o->generation, 2);
        assert_string_equal(o->node, "node-1");
    }
}

/* A pair counts as running only if both pods run, and as deleted if either is. */
#define RUNS                                                                                   \
    "'status':{'phase':'Running','podIP':'10.0.0.7','containerStatuses':[{'state':{'running':" \
    "{}}}]}}"
#define GOING ",'deletionTimestamp':'2026-01-01T00:00:00Z'"
static const struct {
    const char *name, *worker, *source_pod;
    enum dc_worker_state state;
    const char *reason;
    bool half, deleting;
} pairs[] = {
    {"both run", META("") RUNS, META("") RUNS, DC_WORKER_RUNS, "", false, false},
    {"one waits", META("") RUNS, WAITING("ErrImagePull", "x"), DC_WORKER_WAITS,
     "WorkerImageNotPulled", false, false},
    {"the other waits", WAITING("ErrImagePull", "x"), META("") RUNS, DC_WORKER_WAITS,
     "WorkerImageNotPulled", false, false},
    {"one has ended", WAITING("", ""),
     META("") "'status':{'phase':'Failed','reason':'Evicted'}}", DC_WORKER_ENDED,
     "WorkerEvicted", false, false},
    {"no lender", META("") RUNS, NULL, DC_WORKER_RUNS, "", true, false},
    {"no worker", NULL, META("") RUNS, DC_WORKER_ENDED, "WorkerDeleted", false, false},
    {"the last one goes", NULL, META(GOING) RUNS, DC_WORKER_ENDED, "WorkerDeleted", false,
     true},
    {"lender goes", META("") RUNS, META(GOING) RUNS, DC_WORKER_ENDED, "WorkerDeleted", false,
     false},
    {"worker goes", META(GOING) RUNS, META("") RUNS, DC_WORKER_ENDED, "WorkerDeleted", false,
     false},
    {"both go", META(GOING) RUNS, META(GOING) RUNS, DC_WORKER_WAITS, "", false, true},
};

/* A NULL text removes the pod. */
static void set_pod(struct observe_world *w, const char *text, const char *name, size_t version)
{
    dc_autojson json_t *object = observe_parse(text ? text : META("") RUNS);
    json_t *meta = json_object_get(object, "metadata");

    json_object_set_new(meta, "name", json_string(name));
    json_object_set_new(meta, "uid", json_string(name));
    json_object_set_new(meta, "resourceVersion", json_sprintf("%zu", version));
    if (text)
        observe_set(w, DC_KUBE_POD, object);
    else
        observe_drop(w, DC_KUBE_POD, object);
}

TEST_WITH(two_pods_are_observed_as_one_worker, observe_setup, observe_teardown)
{
    struct observe_world *w = *state;

    observed_fill(w);
    for (size_t i = 0; i < DC_LEN(pairs); i++) {
        struct dc_observation s = {0};

        set_pod(w, pairs[i].worker, "prime-u-1", i + 1);
        set_pod(w, pairs[i].source_pod, "lend-u-1", i + 1);
        observe_entry(w, &s);
        s.observed.temporary_pvc.route.writer = DC_WRITER_TWO_WORKERS;
        dc_observe_worker(w->view, w->e, &s);
        const struct dc_obs_worker *o = &s.observed.worker;
        print_message("%s\n", pairs[i].name);
        assert_int_equal(o->state, pairs[i].state);
        assert_string_equal(o->reason, pairs[i].reason);
        assert_int_equal(o->lacks_source_pod, pairs[i].half);
        assert_int_equal(o->deleting, pairs[i].deleting);
    }
}

TEST_WITH(without_a_pod_the_template_and_the_last_exit_are_observed, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observation s = {0};

    observed_fill(w);
    observe_put(w, DC_KUBE_PODTEMPLATE, template);
    w->e->worker.ended_ms = 77;
    observe_entry(w, &s);
    assert_int_equal(s.observed.worker.state, DC_WORKER_NONE);
    assert_true(s.observed.worker.has_template);
    assert_int_equal(s.observed.worker.ended_ms, 77);
}

/* kubelet reports mount errors only in Events. */
TEST_WITH(only_the_pods_own_events_explain_why_it_has_not_started, observe_setup,
          observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observation s = {0};

    observed_fill(w);
    observe_put(w, DC_KUBE_POD, WAITING("ContainerCreating", ""));
    observe_problem(w, "w-0", "of another");
    observe_entry(w, &s);
    assert_string_equal(s.observed.worker.reason, "");
    observe_problem(w, "w-1", "MountVolume failed");
    observe_entry(w, &s);
    assert_string_equal(s.observed.worker.reason, "WorkerNotStarted");
    assert_string_equal(s.observed.worker.message, "MountVolume failed");
}

/* The grace period is counted from when the deletion was first seen. */
TEST_WITH(a_terminating_pod_is_overdue_after_its_grace_period, observe_setup, observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observation s = {0};

    observed_fill(w);
    observe_put(w, DC_KUBE_POD,
                META(",'deletionTimestamp':'2026-01-01T00:00:00Z',"
                     "'deletionGracePeriodSeconds':30") "'status':{'phase':'Running'}}");
    observe_entry(w, &s);
    assert_true(s.observed.worker.deleting);
    assert_int_equal(s.observed.worker.overdue_ms, 1000 + 30000);
    w->e->worker.overdue_ms = 5;
    observe_entry(w, &s);
    assert_int_equal(s.observed.worker.overdue_ms, 5);
}

TEST_WITH(a_waiting_pod_from_an_earlier_template_is_outdated, observe_setup, observe_teardown)
{
    struct observe_world *w = *state;
    struct dc_observation s = {0};
    struct dc_err err = {0};

    observed_fill(w);
    observe_put(w, DC_KUBE_PODTEMPLATE, template);
    dc_autojson json_t *from = observe_parse(template), *pod = NULL;
    dc_autojson json_t *hidden =
        observe_parse("{'metadata':{'namespace':'hidden','name':'prime-u-1'}}");
    const struct dc_worker_spec spec = {
        .template = from, .temporary_pvc = hidden, .generation = 1};
    assert_int_equal(dc_worker_make_pod(&spec, &pod, &err), 0);
    json_object_set_new(json_object_get(pod, "metadata"), "uid", json_string("w-1"));
    json_object_set_new(json_object_get(pod, "metadata"), "resourceVersion", json_string("1"));
    observe_set(w, DC_KUBE_POD, pod);
    observe_entry(w, &s);
    assert_int_equal(s.observed.worker.state, DC_WORKER_WAITS);
    assert_false(s.observed.worker.outdated);
    dc_autojson json_t *other = observe_parse(template);
    json_object_set_new(json_object_get(other, "metadata"), "resourceVersion",
                        json_string("2"));
    json_object_set_new(dc_json_at(other, "template.spec"), "nodeSelector", json_object());
    observe_set(w, DC_KUBE_PODTEMPLATE, other);
    observe_entry(w, &s);
    assert_true(s.observed.worker.outdated);
}
