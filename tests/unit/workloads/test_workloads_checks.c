// SPDX-License-Identifier: Apache-2.0
/* test_workloads_checks.c - what keeps an operation from stopping its workloads. */
#include "stop_scene.h"

#include "lib/test.h"
#include "runtime/names.h"
#include "workloads/stop_checks.h"

// clang-format off
#define ON(node) \
    ".spec.nodeAffinity.required.nodeSelectorTerms=[{'matchExpressions':[{'key':'host'," \
    "'operator':'In','values':['" node "']}]}] "
#define BASE \
    SNAPSHOT "a.kind=Node a#host=a a#zone=x b.kind=Node b#host=b b#zone=y " \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=old old.kind=PersistentVolume old" ON("a")
// clang-format on
#define TO_B          "new" ON("b")
#define CORDONED      "a.spec.unschedulable=true "
#define TEMPLATE      "db.spec.template.spec."
#define JOB           POD("z", "data") "z.metadata.ownerReferences=[{'kind':'Job'}] "
#define FINISHED(key) POD(key, "data") key ".status.phase=Succeeded "

/* The scene's keys `new` and `final` are the new PV and PVC, and `says` a part of the message. */
static void check_stop(struct scene *s)
{
    const struct dc_stop stop = make_stop(s);
    const struct dc_swap swap = {
        dc_view_hold(s->view, json_pack("[O*]", scene_get(s, "data"))),
        dc_view_hold(s->view, json_pack("[O*]", json_object_get(s->objects, "copy"))),
        dc_view_hold(s->view, json_pack("[O*]", json_object_get(s->objects, "final"))),
        dc_view_hold(s->view, json_pack("{sO?}", "data", json_object_get(s->objects, "new")))};
    struct dc_stop_verdict verdict = {.result = DC_STOP_REFUSE};

    dc_stop_check(s->view, &stop, stop.target ? &swap : NULL, &verdict);
    add_verdict(s, &verdict);
}

#define TEN(text) text text text text text text text text text text
#define LONG_NAMES(end) \
    FINISHED("x")       \
    FINISHED("y")       \
    "x.metadata.name=" TEN(TEN("xx")) " y.metadata.name=" TEN(TEN("yy")) TEN("yyy") end " "

static const struct scene_case other_pods_are_awaited_or_refused[] = {
    {"only its own pod", "", "proceed"},
    {"a pod of another PVC", POD("z", "logs"), "proceed"},
    {"a bare pod and a snapshot", POD("z", "data") "says='pod z uses PVC data'",
     "refuse InUse"},
    {"a bare pod and a move", MOVE POD("z", "data"), "refuse SourceInUse"},
    {"a bare pod and a restore", RESTORE POD("z", "data") "says='delete it'", "wait"},
    {"a pod and a restore that may stop nothing",
     RESTORE POD("z", "data") "op.spec.targetReadinessPolicy=FailImmediate",
     "refuse SourceInUse"},
    {"a restore of another PVC", RESTORE POD("z", "logs"), "proceed"},
    {"a pod that waits for a missing PVC", RESTORE POD("z", "data") "data=null", "proceed"},
    {"a Job", JOB "says='to finish'", "wait"},
    {"a terminating pod", POD("z", "data") "z" DELETING, "wait"},
    {"a Job does not hide a refusal", POD("y", "data") JOB, "refuse InUse"},
    {"another controller's pod",
     POD("z", "data") "z.spec.restartPolicy=Always "
                      "z.metadata.ownerReferences=[{'controller':true}] says='specify the PVC'",
     "refuse InUse"},
    {"such a pod and a move",
     MOVE POD(
         "z",
         "data") "z.spec.restartPolicy=Always z.metadata.ownerReferences=[{'controller':true}]",
     "refuse SourceInUse"},
    {"a pod of a later group", TWO_GROUPS POD("z", "logs") "says='yourself first'",
     "refuse InUse"},
    {"a pod of an earlier group", TWO_GROUPS POD("z", "data") "op.status.copy.group=1",
     "proceed"},
    {"finished pods do not write", FINISHED("z"), "proceed"},
    {"they block a deletion", MOVE FINISHED("y") FINISHED("z") "says='pod -n n y z`'", "wait"},
    {"the last name that fits", MOVE LONG_NAMES("1234567") "says=7`", "wait"},
    {"no name is truncated", MOVE LONG_NAMES("12345678") "says=x`", "wait"},
};

SCENE_TEST(other_pods_are_awaited_or_refused, BASE, check_stop);

#define SIBLING                                     \
    "logs.kind=PersistentVolumeClaim logs" DELETING \
    "pod.spec.volumes.0.persistentVolumeClaim.claimName=logs "
#define EPHEMERAL   "pod.spec.volumes.0.name=tmp pod.spec.volumes.0.ephemeral={} "
#define TERMINATING "refuse ClaimTerminating"
#define BUDGET(allowed)                                  \
    "pdb.kind=PodDisruptionBudget pdb.spec.selector={} " \
    "pdb.status={'expectedPods':2,'desiredHealthy':1,'disruptionsAllowed':" allowed "} "
#define STRICT BUDGET("0") "pdb.status.desiredHealthy=2 "
#define OUTDATED                                                   \
    "pod#controller-revision-hash=v1 db.status.updateRevision=v2 " \
    "db.spec.updateStrategy.type=OnDelete "
#define SLOW_ROLLOUT                        \
    OUTDATED "db.spec.updateStrategy=null " \
             "pod.metadata.creationTimestamp=2026-01-01T00:00:00Z pod" UNREADY
#define VM                                                     \
    "db.kind=VirtualMachine db.spec={'runStrategy':'Always'} " \
    "pod@kubevirt.io/domain=db " RECORD "kind=VirtualMachine "

static const struct scene_case removing_the_pods_must_do_no_harm[] = {
    {"the PVC has been deleted", "data" DELETING "says='PVC data has been deleted'",
     TERMINATING},
    {"another PVC of the pod has", SIBLING, TERMINATING},
    {"that happens under the fence", SIBLING STOPPING, TERMINATING},
    {"it belongs to a later group",
     TWO_GROUPS REPLICA("z", "logs") "logs.kind=PersistentVolumeClaim logs" DELETING,
     TERMINATING},
    {"only a Job uses that PVC",
     TWO_GROUPS JOB "z.spec.volumes.1.persistentVolumeClaim.claimName=logs "
                    "logs.kind=PersistentVolumeClaim logs" DELETING,
     "wait"},
    {"its pod keeps running",
     REPLICA("z", "logs") "logs.kind=PersistentVolumeClaim logs" DELETING, "proceed"},
    {"its pod is terminating anyway", SIBLING "pod" DELETING, "proceed"},
    {"an unscheduled pod does not keep it", SIBLING "pod.spec.nodeName=null", "proceed"},
    {"a restore replaces the deleted PVC", RESTORE "data" DELETING, "proceed"},
    {"a move does not", MOVE "data" DELETING, TERMINATING},
    {"a restore would destroy another", RESTORE SIBLING, TERMINATING},
    {"a restore that stops nothing",
     RESTORE SIBLING "op.spec.targetReadinessPolicy=FailImmediate", "proceed"},
    {"a VM has left the PVC in a migration",
     VM POD("z", "logs") "z@kubevirt.io/domain=db z.status.phase=Succeeded "
                         "logs.kind=PersistentVolumeClaim logs" DELETING,
     "proceed"},
    {"the VM is paused",
     VM "vmi={'kind':'VirtualMachineInstance','metadata':{'name':'db'},'status':{'phase':'"
        "Running','conditions':[{'type':'Paused','status':'True'}]}}",
     "refuse WouldChange"},
    {"the pod has scratch space", EPHEMERAL, "proceed"},
    {"that is to be copied", EPHEMERAL "op.status.volumes.0.claimName=pod-tmp says=ephemeral",
     "refuse InUse"},
    {"that is to be moved", MOVE EPHEMERAL "op.status.volumes.0.claimName=pod-tmp",
     "refuse SourceInUse"},
    {"a budget allows the eviction", BUDGET("1"), "proceed"},
    {"it does not", BUDGET("0") "says='PodDisruptionBudget pdb'", "wait"},
    {"it is used up under the fence", BUDGET("0") STOPPING, "wait"},
    {"it still allows it under the fence", BUDGET("1") STOPPING, "proceed"},
    {"it can never allow it", STRICT, "proceed"},
    {"it becomes so strict under the fence", STRICT STOPPING "says=changed", "wait"},
    {"some pods are deleted already", BUDGET("0") STOPPING "op.status.copy.deletesPods=true",
     "proceed"},
    {"only the previous group's were", BUDGET("0") "op.status.copy.deletesPods=true", "wait"},
    {"the pod would get another revision", OUTDATED, "refuse WouldChange"},
    {"the template changes under the fence", OUTDATED STOPPING, "refuse WouldChange"},
    {"a rollout has had an unready pod for 119 seconds", SLOW_ROLLOUT "now=1767225719", "wait"},
    {"it is stuck after two minutes", SLOW_ROLLOUT "now=1767225720", "refuse WouldChange"},
    {"a restore is the remedy", RESTORE OUTDATED, "proceed"},
    {"the previous group is not back yet",
     OUTDATED "op.status.conditions=[{'type':'WorkloadReady','status':'Unknown'}]", "wait"},
    {"that is checked only between the stops",
     STOPPING "op.status.conditions=[{'type':'WorkloadReady','status':'Unknown'}]", "proceed"},
};

SCENE_TEST(removing_the_pods_must_do_no_harm, BASE, check_stop);

#define FINALIZER "data.metadata.finalizers=['example.org/x'] "
#define VOLUME_SNAPSHOT \
    FINALIZER "vs.kind=VolumeSnapshot vs.spec.source.persistentVolumeClaimName=data "
#define SIZE(key, size) key ".spec.resources.requests.storage='" size "' "
#define QUOTA                                                    \
    "q.kind=ResourceQuota q.spec.hard={'requests.storage':'9'} " \
    "q.status.used={'requests.storage':'8'} " SIZE("data", "2")

static const struct scene_case the_swap_must_be_possible[] = {
    {"the usual finalizers",
     "data.metadata.finalizers=['" DC_PROTECTION_FINALIZER "','" DC_CLAIM_FINALIZER "']",
     "proceed"},
    {"another finalizer", FINALIZER "says=example.org/x", "wait"},
    {"it appears during the stop", FINALIZER "op.status.stopped=true", "wait"},
    {"the user has stopped the workload", FINALIZER "db.spec.replicas=0", "proceed"},
    {"the restore may not stop it", FINALIZER "op.spec.targetReadinessPolicy=FailImmediate",
     "proceed"},
    {"an unfinished snapshot", VOLUME_SNAPSHOT "says='VolumeSnapshot vs'", "wait"},
    {"a ready snapshot is not blamed",
     VOLUME_SNAPSHOT "vs.status.readyToUse=true says=finalizer", "wait"},
    {"nor is that of another PVC", VOLUME_SNAPSHOT "vs.spec=null says=finalizer", "wait"},
    {"the old PVC frees enough quota", QUOTA SIZE("final", "3"), "proceed"},
    {"it frees too little", QUOTA SIZE("final", "4") "says='quota q'", "refuse Refused"},
    {"the copy frees the rest", QUOTA SIZE("final", "4") SIZE("copy", "1"), "proceed"},
};

SCENE_TEST(the_swap_must_be_possible, BASE RESTORE, check_stop);

#define REFUSED   "refuse Unschedulable"
#define TAINTED   "a.spec.taints=[{'key':'k','effect':'NoSchedule'}] "
#define DOWN      ".spec.taints=[{'key':'node.kubernetes.io/not-ready'}] "
#define TOLERATES "tolerations=[{'operator':'Exists'}] "

static const struct scene_case every_running_pod_must_be_able_to_start[] = {
    {"its node is cordoned", CORDONED "says='node a is cordoned'", REFUSED},
    {"its volume is reachable elsewhere", CORDONED "old.spec=null", "proceed"},
    {"a later node is cordoned too",
     CORDONED "old.spec=null c.kind=Node c.spec.unschedulable=true", "proceed"},
    {"its node has a taint", TAINTED "says=taint", REFUSED},
    {"the taint is a preference", TAINTED "a.spec.taints.0.effect=PreferNoSchedule", "proceed"},
    {"the template tolerates it", TAINTED TEMPLATE TOLERATES, "proceed"},
    {"admission adds the toleration", TAINTED "pod.spec." TOLERATES, "proceed"},
    {"it tolerates the cordon",
     CORDONED "a.spec.taints=[{'key':'node.kubernetes.io/unschedulable'}] " TEMPLATE TOLERATES,
     "proceed"},
    {"it bypasses the scheduler", CORDONED TEMPLATE "nodeName=a", "proceed"},
    {"it is pinned to the old node", MOVE TO_B TEMPLATE "nodeName=a", REFUSED},
    {"the node has lost a label", TEMPLATE "nodeSelector.disk=ssd says=selector", REFUSED},
    {"an operator's pod on a cordoned node", OPERATOR CORDONED, REFUSED},
    {"it can run elsewhere", OPERATOR CORDONED "old.spec=null", "proceed"},
    {"but not with its node selector",
     OPERATOR CORDONED "old.spec=null pod.spec.nodeSelector.host=a", REFUSED},
    {"a replica that keeps running",
     REPLICA(
         "z",
         "logs") "z.spec.nodeName=b b.spec.unschedulable=true logs.kind=PersistentVolumeClaim "
                 "logs.spec.volumeName=pv2 pv2.kind=PersistentVolume pv2" ON("b"),
     "proceed"},
    {"the pod is not scheduled anyway", CORDONED "pod.spec.nodeName=null", "proceed"},
    {"the pod is terminating anyway", CORDONED "pod" DELETING, "proceed"},
    {"the workload is already stopped", CORDONED "op.status.stopped=true", "proceed"},
    {"a snapshot spares an unready pod too", CORDONED "pod.status=null", REFUSED},
    {"a move leaves the cordoned node", MOVE TO_B CORDONED, "proceed"},
    {"its new volume is not known yet", MOVE CORDONED, "proceed"},
    {"its destination is down", MOVE TO_B "b" DOWN "says='not Ready'", REFUSED},
    {"an undo to a deleted node", RESTORE TO_B "b=null says='no node can reach'", REFUSED},
    {"a broken workload can be restored", RESTORE TO_B "b=null db.spec.replicas=2", "proceed"},
    {"so can one whose node has died", RESTORE "new" ON("a") "a" DOWN, "proceed"},
    {"the restored template counts",
     RESTORE "op.status.workload.spec.template.spec.nodeSelector.disk=ssd", REFUSED},
};

SCENE_TEST(every_running_pod_must_be_able_to_start, BASE, check_stop);

#define REQUIRED "requiredDuringSchedulingIgnoredDuringExecution"
#define TERM     "affinity.podAntiAffinity." REQUIRED ".0."
/* The other replica is on node c, in the zone of the destination. */
// clang-format off
#define SPREAD \
    MOVE TO_B "c.kind=Node c#host=c c#zone=y " REPLICA("other", "data2") "other.spec.nodeName=c " \
    "data2.kind=PersistentVolumeClaim data2.spec.volumeName=pv2 pv2.kind=PersistentVolume " \
    "op.status.volumes.1.claimName=data2 " \
    "pv2" ON("c") "pod#app=db other#app=db " TEMPLATE "affinity.podAntiAffinity." REQUIRED \
    "=[{'topologyKey':'zone','labelSelector':{'matchLabels':{'app':'db'}}}] "
// clang-format on

static const struct scene_case anti_affinity_follows_the_topology_key[] = {
    {"the same zone", "says=anti-affinity", REFUSED},
    {"another zone", "c#zone=z", "proceed"},
    {"the rule is about nodes", TEMPLATE TERM "topologyKey=host", "proceed"},
    {"no node has the label", TEMPLATE TERM "topologyKey=rack", "proceed"},
    {"the other pod has other labels", "other#app=web", "proceed"},
    {"an expression excludes it",
     TEMPLATE TERM "labelSelector.matchExpressions=[{'key':'x','operator':'Exists'}]",
     "proceed"},
    {"it can make way", "pv2.spec=null", "proceed"},
    {"it cannot run anywhere", "c" DOWN, "proceed"},
    {"it is not stopped", "pv2.spec=null op.status.volumes=[{'claimName':'data'}]", REFUSED},
    {"it has finished", "other.status.phase=Failed", "proceed"},
    {"the rule lists its namespace", TEMPLATE TERM "namespaces=['n']", REFUSED},
    {"it lists another", TEMPLATE TERM "namespaces=['m']", "proceed"},
    {"it selects namespaces", TEMPLATE TERM "namespaceSelector={}", "proceed"},
    {"it has matchLabelKeys", TEMPLATE TERM "matchLabelKeys=['k']", "proceed"},
    {"it has mismatchLabelKeys", TEMPLATE TERM "mismatchLabelKeys=['k']", "proceed"},
};

SCENE_TEST(anti_affinity_follows_the_topology_key, BASE SPREAD, check_stop);

#define FS_GROUP "pod.spec.securityContext.fsGroup=1 "
#define CSI \
    "new.spec.csi={'driver':'d','fsType':'ext4'} new.spec.accessModes=['ReadWriteOnce'] "
#define POLICY "d.kind=CSIDriver d.spec.fsGroupPolicy="

static const struct scene_case the_user_is_warned_of_what_is_not_checked[] = {
    {"a plain pod",
     "pod.spec.containers=[{}] pod.spec.affinity.podAntiAffinity." REQUIRED "=[{}]", "proceed"},
    {"pod affinity", "pod.spec.affinity.podAffinity." REQUIRED "=[{}] says='pod affinity'",
     "proceed"},
    {"anti-affinity",
     "pod.spec.affinity.podAntiAffinity." REQUIRED "=[{'namespaceSelector':{}}] says=anti",
     "proceed"},
    {"topology spread",
     "pod.spec.topologySpreadConstraints=[{'whenUnsatisfiable':'DoNotSchedule'}] says=spread",
     "proceed"},
    {"devices", "pod.spec.resourceClaims=[{}] says='resource claims'", "proceed"},
    {"requests", "pod.spec.containers=[{'resources':{'requests':{}}}] says=requests",
     "proceed"},
    {"the pod can stay", "pod.spec.resourceClaims=[{}] new=null", "proceed"},
    {"no fsGroup", CSI, "proceed"},
    {"fsGroup begins to apply", FS_GROUP CSI "says=fsGroup", "proceed"},
    {"that matters more than the node",
     FS_GROUP CSI "pod.spec.resourceClaims=[{}] says=fsGroup", "proceed"},
    {"with ReadWriteOncePod",
     FS_GROUP CSI "new.spec.accessModes=['ReadWriteOncePod'] says=fsGroup", "proceed"},
    {"not with ReadWriteMany", FS_GROUP CSI "new.spec.accessModes=['ReadWriteMany']",
     "proceed"},
    {"not without a file system type", FS_GROUP CSI "new.spec.csi.fsType=null", "proceed"},
    {"unless the driver asks for it",
     FS_GROUP CSI "new.spec.csi.fsType=null " POLICY "File says=fsGroup", "proceed"},
    {"the driver opts out", FS_GROUP CSI POLICY "None", "proceed"},
    {"a Block volume", FS_GROUP CSI "new.spec.volumeMode=Block", "proceed"},
    {"it has applied before", FS_GROUP CSI "old.spec.local={}", "proceed"},
    {"the pod does not use the PVC", FS_GROUP CSI "pod.spec.volumes=null", "proceed"},
    {"a snapshot changes nothing", "op=null " SNAPSHOT FS_GROUP CSI, "proceed"},
};

SCENE_TEST(the_user_is_warned_of_what_is_not_checked, BASE MOVE TO_B, check_stop);

#define QUEUED(key, time)                                                                 \
    key ".status.conditions=[{'type':'Queued','status':'True','lastTransitionTime':'" AT( \
        time) "'}] "
#define RIVAL                                                                                  \
    "t.kind=WorkloadSnapshot t.metadata.namespace=other "                                      \
    "t.status={'phase':'InProgress','volumes':[{'copyName':'c'}],'copy':{'nodes':[{'name':'b'" \
    "},{'name':'a'}]}} "
#define IN_LINE QUEUED("op", "00:00:20")
#define COPYING IN_LINE "t.status.copy.phase=Copying t.status.copy.stopTime=" AT("00:00:10") " "
#define MOVING                                                                      \
    IN_LINE "t.kind=WorkloadRestore t.status.copy=null t.status.sourceNodes=['a'] " \
            "t.status.fenced=true "

static const struct scene_case copies_on_one_node_take_turns[] = {
    {"it joins the queue first", "says='same node'", "queue"},
    {"so does a move", MOVE, "queue"},
    {"a restore copies before the stop", RESTORE, "proceed"},
    {"it takes only VolumeSnapshots", "op.status.volumes.0.copyName=null", "proceed"},
    {"it already has its turn", MOVE "op.status.fenced=true", "proceed"},
    {"the other is on another node", "t.status.copy.nodes.1.name=c", "proceed"},
    {"the other has ended", "t.status.phase=Failed", "proceed"},
    {"the other is not prepared", IN_LINE, "proceed"},
    {"the other was queued earlier", IN_LINE QUEUED("t", "00:00:19"), "queue"},
    {"the other was queued later", IN_LINE QUEUED("t", "00:00:21") "t.metadata.uid=a",
     "proceed"},
    {"the lower UID wins a tie", IN_LINE QUEUED("t", "00:00:20") "t.metadata.uid=a", "queue"},
    {"the other is stuck in the queue", IN_LINE QUEUED("t", "00:00:19") "now=21619", "proceed"},
    {"the other is copying", COPYING "now=1809", "queue"},
    {"the other is stopping", COPYING "t.status.copy.phase=Stopping", "queue"},
    {"its turn is over", COPYING "now=1810", "proceed"},
    {"a move is about to stop", MOVING QUEUED("t", "05:59:00") "now=21619", "queue"},
    {"the wait has lasted too long", MOVING QUEUED("t", "05:59:00") "now=21620", "proceed"},
    {"the move has copied", MOVING "t.status.replacing=true", "proceed"},
    {"a Job keeps it out of the queue", JOB, "wait"},
    {"a Job does not cost it its place", COPYING JOB "says='same node'", "queue"},
    {"a refusal ends the wait", COPYING CORDONED, REFUSED},
};

SCENE_TEST(copies_on_one_node_take_turns, BASE RIVAL, check_stop);
