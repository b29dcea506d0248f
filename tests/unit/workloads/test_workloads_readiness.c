// SPDX-License-Identifier: Apache-2.0
/* test_workloads_readiness.c - whether a workload runs again after its stop. */
#include "stop_scene.h"

#include <stdlib.h>
#include <string.h>

#include "lib/test.h"
#include "runtime/frame/cached_pod.h"
#include "workloads/readiness.h"

// clang-format off
#define STARTED \
    SNAPSHOT "op.status.copy.workloads.0.readyReplicas=1 op.status.conditions=[{'type':" \
    "'WorkloadReady','status':'Unknown','lastTransitionTime':'" AT("00:00:10") "'}] " \
    "pod.metadata.creationTimestamp=" AT("00:00:10") " now=130 "
#define WAITING(key, why) \
    key ".status={'containerStatuses':[{'state':{'waiting':{'reason':'" why "'}}},{}]} "
#define EXITED(code, restarts) \
    "pod.status={'initContainerStatuses':[{'restartCount':" restarts \
    ",'state':{'terminated':{'exitCode':" code "}}}]} "
#define RIVAL(kind) \
    "t.kind=" kind " t.status={'stopped':true,'volumes':[{'claimName':'data'}]} "
// clang-format on
#define CRASHES WAITING("pod", "CrashLoopBackOff")
#define FAILED \
    "op.status.conditions.0.status=False op.status.conditions.0.reason=CrashLoopBackOff "
#define REPLACED  "op.status.readyReplicas=1 op.status.replacing=true "
#define RESTARTED "pod.status.containerStatuses=[{'restartCount':1}] "

static void reconcile_once(struct scene *s, const struct dc_reconciler *r, void *state)
{
    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    s->view->now_ms = (uint64_t)s->view->wall_ms;
    s->view->step = 0;
    s->view->n_answers = 0;
    for (unsigned round = 0; round == 0 || s->out.n_requests > 0; round++) {
        assert_true(round < 2);
        if (round > 0)
            scene_answer_requests(s);
        dc_outcome_done(&s->out);
        r->reconcile(s->view, scene_get(s, "op"), state, &s->out);
        assert_false(s->out.incomplete);
    }
}

/* Reconciles once, and again after each of the changes in the scene's array `then`. */
static void follow_workload(struct scene *s)
{
    const bool is_restore = dc_json_at(s->objects, "op.spec.target") != NULL;
    const struct dc_reconciler *r =
        is_restore ? &dc_restore_readiness_reconciler : &dc_snapshot_readiness_reconciler;
    const bool is_selected = r->selects(NULL, scene_get(s, "op"));
    dc_autofree void *state = calloc(1, r->state_size);
    const json_t *changes;
    size_t i;

    assert_int_equal(json_array_size(dc_readiness_list_unmet(s->view, r->kind)),
                     is_selected || dc_json_bool(s->objects, "frozen"));
    if (!is_selected)
        return;
    reconcile_once(s, r, state);
    json_array_foreach (json_object_get(s->objects, "then"), i, changes) {
        scene_change(s, json_string_value(changes));
        reconcile_once(s, r, state);
    }
    const json_t *condition = json_array_get(json_object_get(s->out.status, "conditions"), 0);
    const char *message = dc_json_text_or_empty(condition, "message");

    scene_add(s, !s->out.status, "%d ms", (int)s->out.wake_ms);
    scene_add(s, s->out.status && !condition, "removed");
    scene_add(s, condition, "%s %s", dc_json_str(condition, "status"),
              dc_json_str(condition, "reason"));
    scene_add(s, dc_json_find(s->out.events, "reason", "WorkloadNotReady"), "event");
    scene_add(s, !strstr(message, dc_json_text_or_empty(s->objects, "says")), "(%s)", message);
}

#define LACKS_ONE "db.spec.replicas=2 " RECORD "readyReplicas=2 "
#define SLOW      "db.spec.minReadySeconds=10 "
#define SECOND_SET                                                                          \
    "web.kind=StatefulSet web.spec.replicas=1 op.status.copy.workloads.1.kind=StatefulSet " \
    "op.status.copy.workloads.1.name=web op.status.copy.workloads.1.uid=web "
#define POLLS      "14000 ms"
#define CRASH_LOOP "False CrashLoopBackOff event"

static const struct scene_case pods_must_stay_ready[] = {
    {"they have just become Ready", "", "5000 ms"},
    {"they have stayed Ready", "then=['now=135']", "True PodsReady"},
    {"a container has restarted", RESTARTED "then=['now=159']", "1000 ms"},
    {"it crashes in between",
     "then=['now=131 pod.status.conditions.0.status=False','now=135 "
     "pod.status.conditions.0.status=True']",
     "5000 ms"},
    {"a failure has been repaired", FAILED "then=['now=135']", "True PodsReady"},
    {"Ready pods may still be frozen",
     FAILED "op.status.conditions.0.reason=PostHookFailed frozen=true then=['now=135']", ""},
    {"the workload was recreated", "db.metadata.uid=new pod.metadata.ownerReferences.0.uid=new",
     "5000 ms"},
    {"it was scaled up meanwhile", "db.spec.replicas=2 " REPLICA("z", "data"), "5000 ms"},
    {"it was scaled down meanwhile", "op.status.copy.workloads.0.readyReplicas=2", "5000 ms"},
    {"another replica was broken before",
     "db.spec.replicas=2 pod.status=null " REPLICA("z", "data")
         WAITING("z", "CrashLoopBackOff"),
     POLLS},
    {"a second replica is yet to be created",
     LACKS_ONE "pod.status.conditions.0.lastTransitionTime=" AT("00:00:11"), POLLS},
    {"it is created after minReadySeconds", LACKS_ONE "db.spec.minReadySeconds=1", POLLS},
    {"it is overdue", LACKS_ONE, "False NoPods event"},
    {"the first is still starting", LACKS_ONE "pod" UNREADY, POLLS},
    {"the next group waits for minReadySeconds", SLOW "op.status.copy.group=1", "10000 ms"},
    {"the slowest workload counts", SLOW SECOND_SET "op.status.copy.group=1", "10000 ms"},
    {"the last one does not", SLOW "op.status.copy.group=1 op.status.phase=Succeeded",
     "5000 ms"},
    {"nor does a single group", SLOW, "5000 ms"},
    {"the next group waits at least the usual time", "op.status.copy.group=1", "5000 ms"},
    {"an operator's pod", OPERATOR "then=['now=135']", "True PodsReady"},
    {"the target of a restore", RESTORE "op.status.readyReplicas=1", "5000 ms"},
    {"a workload of another kind has the same name",
     "db.kind=Deployment db.spec.replicas=0 " RECORD
     "kind=Deployment web.kind=StatefulSet web.metadata.name=db "
     "web.spec.replicas=1 op.status.copy.workloads.1.kind=StatefulSet "
     "op.status.copy.workloads.1.name=db "
     "op.status.copy.workloads.1.uid=web op.status.copy.workloads.1.readyReplicas=1 "
     "pod.metadata.ownerReferences.0.uid=web",
     "5000 ms"},
    {"the old pod is still terminating", "now=20 pod" DELETING, "3000 ms"},
    {"the pods cannot be listed", "read.pods=timeout", "1000 ms"},
    {"the workload cannot be read", "read.statefulsets=denied", "1000 ms"},
    {"the result is final", CRASHES "op.status.conditions.0.status=True", ""},
};

SCENE_TEST(pods_must_stay_ready, STARTED, follow_workload);

static const struct scene_case only_a_lasting_problem_is_a_failure[] = {
    {"a slow start", WAITING("pod", "ContainerCreating") "now=99999", "300000 ms"},
    {"the clock was set back", "pod.status=null now=1", "2000 ms"},
    {"a young pod crashes", CRASHES "now=129", "13900 ms"},
    {"it keeps crashing", CRASHES "says='events and logs). Decant has not changed its volumes'",
     CRASH_LOOP},
    {"an unrelated pod does not hide it", CRASHES POD("z", "data"), CRASH_LOOP},
    {"a young pod at a realistic date",
     CRASHES "pod.metadata.creationTimestamp=2026-01-01T00:00:00Z now=1767225601", "300000 ms"},
    {"that is already reported", CRASHES FAILED, POLLS},
    {"an init container keeps failing", EXITED("1", "2"), CRASH_LOOP},
    {"it has failed only twice", EXITED("1", "1"), POLLS},
    {"it has succeeded in the end", EXITED("0", "2"), POLLS},
    {"no node has room",
     "pod.status.conditions=[{'reason':'Unschedulable','message':'memory'}] says=memory",
     "False Unschedulable event"},
    {"no pod is created", "pod=null says='StatefulSet db'", "False NoPods event"},
    {"a second workload has no pod",
     SECOND_SET "op.status.copy.workloads.1.readyReplicas=1 says='StatefulSet web'",
     "False NoPods event"},
    {"no pod is created yet", "pod=null now=129", "13900 ms"},
    {"a starting workload does not hide it",
     CRASHES
     "web.kind=StatefulSet web.spec.replicas=2 "
     "op.status.copy.workloads.1.kind=StatefulSet " POD(
         "z", "x") "z.metadata.ownerReferences=[{'uid':'web'}] "
                   "op.status.copy.workloads.1.name=web op.status.copy.workloads.1.uid=web "
                   "op.status.copy.workloads.1.readyReplicas=2",
     CRASH_LOOP},
    {"after a move",
     MOVE REPLACED CRASHES "op.status.undo.phase=Ready says='moved, and the old ones are kept. "
                           "To go back to them, run: kubectl decant undo op --stop -n n'",
     CRASH_LOOP},
    {"between the groups of a move",
     MOVE CRASHES
     "op.status.readyReplicas=1 op.status.group=1 op.status.undo.phase=Ready says=undo",
     CRASH_LOOP},
    {"after a restore",
     RESTORE REPLACED CRASHES "op.status.undo.phase=Ready says='restored, and the old'",
     CRASH_LOOP},
    {"after a restore without undo",
     RESTORE REPLACED CRASHES "says='restored, and there is no undo'", CRASH_LOOP},
    {"the user has stopped it", "db.spec.replicas=0 pod=null", "removed"},
    {"the user has deleted it", "db=null", "removed"},
    {"that does not clear a failure", FAILED "db=null", POLLS},
    {"a snapshot has stopped it again", RIVAL("WorkloadSnapshot") "db.spec.replicas=0",
     "2000 ms"},
    {"a restore has just started it again",
     RIVAL("WorkloadRestore") "pod=null then=['now=131 t.status=null']", "2100 ms"},
    {"a stop restarts the timer",
     RIVAL("WorkloadRestore") "t.status.stopped=false then=['t.status.stopped=true','now=230 "
                              "t.status=null']",
     "5000 ms"},
};

SCENE_TEST(only_a_lasting_problem_is_a_failure, STARTED, follow_workload);

static void check_dependencies(struct scene *s)
{
    struct dc_view *v = s->view;

    follow_workload(s);
    const size_t n = v->n_reads;

    (void)dc_view_find(v, &dc_pods_by_claim, "n", "data");
    scene_add(s, memmem(v->reads, n * sizeof *v->reads, &v->reads[n], sizeof *v->reads),
              "watches");
}

static const struct scene_case a_change_of_a_pod_is_noticed_before_the_next_poll[] = {
    {"after a long failure", CRASHES FAILED "now=99999", "300000 ms watches"},
};

SCENE_TEST(a_change_of_a_pod_is_noticed_before_the_next_poll, STARTED, check_dependencies);
