// SPDX-License-Identifier: Apache-2.0
/* stop_scene.h - the operation op, and the StatefulSet db, whose pod uses the PVC data on node a. */
#pragma once
#include <string.h>

#include "lib/scene_server.h"
#include "workloads/stop_checks.h"

// clang-format off
#define AT(time) "1970-01-01T" time "Z"
#define POD(key, claim) \
    key ".kind=Pod " key ".spec={'nodeName':'a','volumes':[{'emptyDir':{}}," \
    "{'persistentVolumeClaim':{'claimName':'" claim "'}}]} "
#define REPLICA(key, claim) \
    POD(key, claim) key ".metadata.ownerReferences=[{'uid':'db'}] " \
    key ".status.conditions=[{'type':'Ready','status':'True'}] "
#define SNAPSHOT \
    "op.kind=WorkloadSnapshot op.spec.source={} op.status={'phase':'InProgress','stopped':false," \
    "'volumes':[{'claimName':'data','copyName':'copy'}],'copy':{'nodes':[{'name':'a'}]," \
    "'workloads':[{'kind':'StatefulSet','name':'db','uid':'db','replicas':0}]}} " \
    "db.kind=StatefulSet db.spec.replicas=1 " REPLICA("pod", "data")
/* These change the snapshot into another operation. */
#define RESTORE \
    "op.kind=WorkloadRestore op.spec={'target':{'kind':'StatefulSet','name':'db'}} " \
    "op.status.copy=null op.status.workload={} op.status.replicas=0 "
#define MOVE RESTORE "op.spec.move={} op.status.operation=Move op.status.sourceNodes=['a'] "
#define RECORD   "op.status.copy.workloads.0."
#define STOPPING "op.status.stopped=true "
#define UNREADY  ".status.conditions.0.status=False "
/* The pod `key` belongs to the ReplicaSet web-h of the Deployment web. */
#define IN_WEB(key) \
    key ".metadata.ownerReferences=[{'kind':'ReplicaSet','name':'web-h','uid':'web-h'," \
    "'controller':true}] " key "#pod-template-hash=h "
/* These replace the StatefulSet as the owner of the pod. */
#define DEPLOYMENT \
    "db=null web.kind=Deployment web.spec.replicas=1 web-h.kind=ReplicaSet web-h.spec.replicas=1 " \
    "web-h.metadata.ownerReferences=[{'uid':'web'}] " IN_WEB("pod") \
    "op.status.copy.workloads=[{'kind':'Deployment','name':'web','uid':'web','replicas':0}] "
#define OPERATOR "db=null " RECORD "kind=Cluster.example.org "
/* The PVC logs is in the second group. */
#define TWO_GROUPS "op.status.volumes.1.claimName=logs op.status.volumes.1.group=1 "
// clang-format on

static inline const json_t *list_related(struct scene *s)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_REPLICASET, DC_KUBE_BUDGET,
                                              DC_KUBE_REVISION, DC_KUBE_MACHINEINSTANCE,
                                              DC_KUBE_POD};
    json_t *related = json_array();

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        dc_autojson json_t *objects = scene_list(s, kinds[i]);

        assert_int_equal(json_array_extend(related, objects), 0);
    }
    return dc_view_hold(s->view, related);
}

static inline struct dc_stop make_stop(struct scene *s)
{
    const json_t *operation = scene_get(s, "op");
    const bool has_target = dc_json_at(operation, "status.workload") != NULL;
    json_t *workloads =
        json_pack("[O*O*]", has_target ? NULL : scene_get(s, "db"), scene_get(s, "web"));

    dc_stop_add_foreign_workloads(json_object_get(operation, "status"), workloads);
    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    return (struct dc_stop){.operation = operation,
                            .target = has_target ? scene_get(s, "db") : NULL,
                            .workloads = dc_view_hold(s->view, workloads),
                            .related = list_related(s),
                            .pods = dc_view_hold(s->view, scene_list(s, DC_KUBE_POD)),
                            .restores_template = dc_json_bool(s->objects, "restoresTemplate"),
                            .stays_down = dc_json_bool(s->objects, "staysDown")};
}

/* The message is added unless it contains the scene's `says`, or if it is an unexpected warning. */
static inline void add_verdict(struct scene *s, const struct dc_stop_verdict *verdict)
{
    static const char *const results[] = {"proceed", "queue", "wait", "refuse"};
    const char *says = dc_json_str(s->objects, "says");

    scene_add(s, true, "%s", results[verdict->result]);
    scene_add(s, verdict->reason, "%s", verdict->reason);
    scene_add(s,
              says ? !strstr(verdict->message, says)
                   : verdict->result == DC_STOP_PROCEED && verdict->message[0],
              "(%s)", verdict->message);
}
