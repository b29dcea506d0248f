// SPDX-License-Identifier: Apache-2.0
/* test_workloads_budgets.c - whether an operation evicts its pods, waits, or deletes them. */
#include "lib/test.h"
#include "stop_scene.h"

#include "workloads/budgets.h"

/* Three Ready replicas, of which the first is to stop, and a budget of one. */
#define BASE                                                                            \
    SNAPSHOT "db.spec.replicas=3 " REPLICA("y", "data1")                                \
        REPLICA("z", "data2") "pdb.kind=PodDisruptionBudget pdb.metadata.generation=2 " \
                              "pdb.spec={'selector':{},'maxUnavailable':1} "            \
                              "pdb.status={'observedGeneration':2,'expectedPods':3,'"   \
                              "currentHealthy':3,'desiredHealthy':2,'disruptionsAllowed':1} "
#define USED_UP  "pdb.status.currentHealthy=2 pdb.status.disruptionsAllowed=0 "
#define BROKEN   USED_UP "pdb.status.currentHealthy=1 "
#define TWO_STOP "op.status.volumes.1.claimName=data1 "
#define AT_LEAST(n) \
    "pdb.spec={'selector':{},'minAvailable':" n "} pdb.status.desiredHealthy=" n " "
#define SYNC_FAILED "pdb.status={'conditions':[{'reason':'SyncFailed'}]} "
#define SECOND \
    "more.kind=PodDisruptionBudget more.spec.selector={} more.status.disruptionsAllowed=1 "

static void judge_budgets(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    const struct dc_budget_verdict verdict = dc_budgets_judge(&stop);

    scene_add(s, verdict.prevent_eviction, "delete");
    scene_add(s, verdict.awaited, "await:%s", verdict.awaited);
}

static const struct scene_case budgets_are_awaited_unless_they_never_allow_it[] = {
    {"the budget allows it", "", ""},
    {"another replica is down", USED_UP, "await:pdb"},
    {"the budget selects other pods", USED_UP "pdb.spec.selector.matchLabels.app=web", ""},
    {"a ReplicaSet has a selector too", "rs.kind=ReplicaSet rs.spec.selector={}", ""},
    {"the budget has just changed", "pdb.metadata.generation=3", "await:pdb"},
    {"its old status says never", "pdb.metadata.generation=3 pdb.status.desiredHealthy=3",
     "await:pdb"},
    {"it allows no disruption", "pdb.status.desiredHealthy=3", "delete"},
    {"more pods stop than it allows", TWO_STOP, "delete"},
    {"it will allow both", TWO_STOP "pdb.status.desiredHealthy=1", "await:pdb"},
    {"a percentage", "pdb.spec.minAvailable='60%' y=null " OPERATOR, ""},
    {"a minimum", AT_LEAST("2"), ""},
    {"a minimum of all replicas", AT_LEAST("3") USED_UP, "delete"},
    {"a replica is missing", AT_LEAST("2") USED_UP "z=null pdb.status.expectedPods=2",
     "await:pdb"},
    {"the status lacks a new pod", AT_LEAST("2") USED_UP "pdb.status.expectedPods=2",
     "await:pdb"},
    {"a failed pod will be replaced", AT_LEAST("2") USED_UP "z.status.phase=Failed",
     "await:pdb"},
    {"but does not count twice", AT_LEAST("3") USED_UP "z.status.phase=Failed", "delete"},
    {"an unrelated pod is no replica",
     AT_LEAST("2") USED_UP "z.metadata.ownerReferences=null z#a=b y#app=db pod#app=db "
                           "pdb.spec.selector.matchLabels.app=db",
     "await:pdb"},
    {"the second workload lacks a pod",
     AT_LEAST("2") USED_UP TWO_STOP
     "db.spec.replicas=2 web.kind=StatefulSet web.spec.replicas=2 "
     "y.metadata.ownerReferences.0.uid=web op.status.copy.workloads.1.uid=web",
     "await:pdb"},
    {"the first one does",
     AT_LEAST("2") USED_UP TWO_STOP
     "web.kind=StatefulSet web.spec.replicas=1 "
     "y.metadata.ownerReferences.0.uid=web op.status.copy.workloads.1.uid=web",
     "await:pdb"},
    {"an operator's pods", AT_LEAST("2") OPERATOR, ""},
    {"its primary has a budget of its own", AT_LEAST("1") USED_UP OPERATOR "y=null z=null",
     "delete"},
    {"the unready pod is the one to stop", USED_UP "pod" UNREADY, ""},
    {"another one is down too", BROKEN "pod" UNREADY, "await:pdb"},
    {"unready pods may always go",
     BROKEN "pod" UNREADY "pdb.spec.unhealthyPodEvictionPolicy=AlwaysAllow", ""},
    {"only unready pods need the minimum", "pdb.status.currentHealthy=1", ""},
    {"no healthy pod is required", "pdb.status.desiredHealthy=0", ""},
    {"and none is healthy", USED_UP "pdb.status.desiredHealthy=0 pod" UNREADY, "delete"},
    {"the pod is pending", BROKEN "pod.status.phase=Pending", ""},
    {"the pod has finished", BROKEN MOVE "pod.status.phase=Failed", ""},
    {"the pod is terminating", BROKEN "pod" DELETING, ""},
    {"the workload is scaled to zero", BROKEN "db.spec.replicas=0", ""},
    {"the budget cannot be computed", SYNC_FAILED, "delete"},
    {"and another pod is down", SYNC_FAILED "y" UNREADY, "await:pdb"},
    {"or is terminating", SYNC_FAILED "y" DELETING, "await:pdb"},
    {"it does not concern the pod", SYNC_FAILED "pod=null", ""},
    {"two budgets select the pod", SECOND, "delete"},
    {"each is awaited nevertheless", SECOND USED_UP, "delete await:pdb"},
    {"they overlap in another pod", SECOND "more.spec.selector.matchLabels.a=b z#a=b", ""},
};

SCENE_TEST(budgets_are_awaited_unless_they_never_allow_it, BASE, judge_budgets);
