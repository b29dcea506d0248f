// SPDX-License-Identifier: Apache-2.0
/* test_workloads_replicas.c - whether the pods would come back as they were. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/stop_names.h"
#include "workloads/replica_checks.h"

#define REVISION "#" DC_LABEL_REVISION "="
#define AT_V1(key, claim) \
    REPLICA(key, claim) key REVISION "v1 " key ".metadata.creationTimestamp=" AT("00:00:10") " "
/* The pod db-1 of three is to stop. */
#define BASE                                                                                   \
    SNAPSHOT "pod=null now=129 db.spec.replicas=3 db.metadata.generation=2 "                   \
             "db.status={'observedGeneration':2,'currentRevision':'v1','updateRevision':'v1'}" \
             " " AT_V1("db-0", "first") AT_V1("db-1", "data") AT_V1("db-2", "logs")
#define CRASHES(key) \
    key UNREADY key  \
        ".status.containerStatuses=[{},{'state':{'waiting':{'reason':'CrashLoopBackOff'}}}] "
#define ROLLOUT   "db.status.updateRevision=v2 "
#define PARTITION ROLLOUT "db.spec.updateStrategy.rollingUpdate.partition="
#define ON_DELETE ROLLOUT "db.spec.updateStrategy.type=OnDelete "
#define PARALLEL  "db.spec.podManagementPolicy=Parallel "
#define ROLLING   "op.spec.copy.rolling=true "
#define CHANGES   "refuse WouldChange"
#define NOT_READY "refuse ReplicaNotReady"

static void check_replicas(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    struct dc_stop_verdict verdict = {0};

    dc_check_replicas(&stop, dc_json_int(s->objects, "now"), &verdict);
    add_verdict(s, &verdict);
}

static const struct scene_case no_pod_gets_another_revision[] = {
    {"there is no rollout", "", "proceed"},
    {"a rollout is under way", ROLLOUT "db-2" UNREADY "says=rollout", "wait"},
    {"its new container is starting",
     ROLLOUT "db-2" UNREADY "db-2.status.containerStatuses=[{}]", "wait"},
    {"it has passed the pod", ROLLOUT "db-1" REVISION "v2", "proceed"},
    {"it is stuck on a crashing pod",
     ROLLOUT CRASHES("db-2") "says='v1, but would come back with v2'", CHANGES},
    {"its pod has been unready for long", ROLLOUT "db-2" UNREADY "now=130", CHANGES},
    {"an unrelated pod crashes",
     ROLLOUT AT_V1("z", "x") CRASHES("z") "z.metadata.ownerReferences=null", "wait"},
    {"a Ready pod has crashed before", ROLLOUT "now=130", "wait"},
    {"OnDelete", ON_DELETE, CHANGES},
    {"a partition protects the pod", PARTITION "2", "proceed"},
    {"it ends just before the pod", PARTITION "1", "wait"},
    {"it protects an ordinal with two digits", PARALLEL PARTITION "11 db-1.metadata.name=db-10",
     "proceed"},
    {"it counts from the first ordinal", PARTITION "1 db.spec.ordinals.start=1", "proceed"},
    {"it would revert the pod", PARTITION "2 db-1" REVISION "v2", CHANGES},
    {"the status is outdated", "db.metadata.generation=3 says='process a change'", "wait"},
    {"there is no status", "db.status=null", "proceed"},
    {"the pod has no revision", ON_DELETE "db-1.metadata.labels=null", "proceed"},
    {"the pod is terminating anyway", ON_DELETE "db-1" DELETING, "proceed"},
    {"a later group is checked first", ON_DELETE TWO_GROUPS "db-1" REVISION "v2", CHANGES},
    {"but not during a stop", ON_DELETE TWO_GROUPS STOPPING "db-1" REVISION "v2", "proceed"},
    {"the current group is", ON_DELETE STOPPING, CHANGES},
    {"the workload is scaled to zero", ON_DELETE "db.spec.replicas=0", "proceed"},
    {"a recorded scale-down is finished", ON_DELETE STOPPING RECORD "replicas=3", "proceed"},
    {"only a StatefulSet has revisions", ON_DELETE "db.kind=DaemonSet", "proceed"},
};

SCENE_TEST(no_pod_gets_another_revision, BASE, check_replicas);

static const struct scene_case no_ready_pod_stays_down_behind_another[] = {
    {"its predecessor crashes", CRASHES("db-0") "says='db-0 is not Ready'", CHANGES},
    {"it is starting", "db-0" UNREADY "says='pod db-0 to be Ready'", "wait"},
    {"it is missing", "db-0=null now=999", "wait"},
    {"it is terminating", "db-0" DELETING, "wait"},
    {"it is being replaced after a crash", CRASHES("db-0") "db-0" DELETING, "wait"},
    {"it was scaled away", "db-0=null db.spec.ordinals.start=1", "proceed"},
    {"the pods are created in parallel", CRASHES("db-0") PARALLEL, "proceed"},
    {"its successor crashes", CRASHES("db-2"), "proceed"},
    {"the pod itself crashes", CRASHES("db-1"), "proceed"},
    {"both crash", CRASHES("db-0") CRASHES("db-1"), "proceed"},
    {"the second replica of two crashes", TWO_GROUPS CRASHES("db-1"), CHANGES},
    {"an ordinal with two digits", "db-1.metadata.name=db-10 db.spec.ordinals.start=9", "wait"},
    {"an adopted pod without an ordinal", "db-1.metadata.name=db db-0=null", "proceed"},
    {"the operation has removed the predecessor", STOPPING "db-0=null", "proceed"},
    {"it begins to crash under the fence", STOPPING CRASHES("db-0"), CHANGES},
};

SCENE_TEST(no_ready_pod_stays_down_behind_another, BASE, check_replicas);

static const struct scene_case replicas_that_take_turns_are_not_down_together[] = {
    {"all are Ready", ROLLING TWO_GROUPS, "proceed"},
    {"another crashes", ROLLING CRASHES("db-2") "says='db-2 is not Ready, so pod db-1'",
     NOT_READY},
    {"during a move", MOVE CRASHES("db-2"), NOT_READY},
    {"a plain snapshot takes no turns", CRASHES("db-2"), "proceed"},
    {"another is starting", ROLLING "db-2" UNREADY "says='all replicas of db'", "wait"},
    {"a starting pod does not hide a crashing one", ROLLING CRASHES("db-0") "db-2" UNREADY,
     NOT_READY},
    {"another is missing", ROLLING "db-2=null", "wait"},
    {"an unrelated pod does not replace it", ROLLING "db-2.metadata.ownerReferences=null",
     "wait"},
    {"the operation may have removed it", ROLLING STOPPING "db-2=null", "proceed"},
    {"an operator's scale is unknown", ROLLING OPERATOR "db-2=null", "proceed"},
    {"its crashing pod counts", ROLLING OPERATOR CRASHES("db-2"), NOT_READY},
    {"both stop together anyway", ROLLING CRASHES("db-2") "op.status.volumes.1.claimName=logs",
     "proceed"},
    {"a move repairs the crashing pod first", MOVE TWO_GROUPS CRASHES("db-1"), "proceed"},
    {"a snapshot would be refused halfway", ROLLING TWO_GROUPS CRASHES("db-1"), NOT_READY},
    {"unless it has begun", ROLLING TWO_GROUPS STOPPING CRASHES("db-1"), "proceed"},
    {"no Ready pod stops in any group", ROLLING TWO_GROUPS CRASHES("db-1") CRASHES("db-2"),
     "proceed"},
};

SCENE_TEST(replicas_that_take_turns_are_not_down_together, BASE PARALLEL, check_replicas);

static void check_returned_pods(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    struct dc_stop_verdict verdict = {0};
    const bool are_back = dc_check_returned_pods(&stop, &verdict);

    assert_int_equal(are_back, verdict.result == DC_STOP_PROCEED);
    add_verdict(s, &verdict);
}

#define SECOND_GROUP                                                        \
    TWO_GROUPS "op.status.copy.group=1 op.status.volumes.0.podRevision=v1 " \
               "op.status.conditions=[{'type':'WorkloadReady','status':'True'}] "

static const struct scene_case the_next_group_waits_for_the_previous_one[] = {
    {"it is back", "", "proceed"},
    {"it is starting", "op.status.conditions.0.status=Unknown", "wait"},
    {"it does not start",
     "op.status.conditions.0.status=False op.status.conditions.0.reason=NoPods says=NoPods",
     NOT_READY},
    {"it has another revision", "db-1" REVISION "v2 says='from revision v1 to v2'", CHANGES},
    {"another pod has", "db-0" REVISION "v2", "proceed"},
    {"its stop is being repeated", "db-1" REVISION "v2 op.status.copy.group=0", "proceed"},
};

SCENE_TEST(the_next_group_waits_for_the_previous_one, BASE SECOND_GROUP, check_returned_pods);

static void check_template(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);

    scene_add(s, !dc_workload_runs_its_template(json_array_get(stop.workloads, 0), stop.pods),
              "differs");
}

#define TWO_IN_WEB DEPLOYMENT "pod.kind=Pod z.kind=Pod " IN_WEB("z")

static const struct scene_case a_rollout_leaves_pods_of_another_template[] = {
    {"a StatefulSet", "", ""},
    {"its rollout", ROLLOUT, "differs"},
    {"a terminating pod", "db-0" REVISION "v0 db-0" DELETING, ""},
    {"a Deployment", TWO_IN_WEB, ""},
    {"its rollout", TWO_IN_WEB "z#pod-template-hash=i z.metadata.ownerReferences.0.name=web-i",
     "differs"},
    {"it is paused", TWO_IN_WEB "web.spec.paused=true", "differs"},
    {"a label of the template", "db-0#pod-template-hash=h", ""},
};

SCENE_TEST(a_rollout_leaves_pods_of_another_template, BASE, check_template);
