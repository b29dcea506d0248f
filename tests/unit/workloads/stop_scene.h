// SPDX-License-Identifier: Apache-2.0
/* stop_scene.h - the operation op, and the StatefulSet db, whose pod uses the PVC data on node a. */
#pragma once
#include "lib/scene_server.h"
#include "workloads/stop.h"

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
    "'workloads':[{'kind':'StatefulSet','name':'db','uid':'db','replicas':1}]}} " \
    "db.kind=StatefulSet db.spec.replicas=1 " REPLICA("pod", "data")
/* These change the snapshot into another operation. */
#define RESTORE \
    "op.kind=WorkloadRestore op.spec={'target':{'kind':'StatefulSet','name':'db'}} " \
    "op.status.copy=null op.status.workload={} op.status.replicas=1 "
#define MOVE RESTORE "op.spec.move={} op.status.operation=Move op.status.sourceNodes=['a'] "
// clang-format on

static inline struct dc_stop make_stop(struct scene *s)
{
    const json_t *operation = scene_get(s, "op");

    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    return (struct dc_stop){
        .operation = operation,
        .target = dc_json_at(operation, "spec.target") ? scene_get(s, "db") : NULL,
        .workloads =
            dc_view_hold(s->view, json_pack("[O*O*]", scene_get(s, "db"), scene_get(s, "web"))),
        .pods = dc_view_hold(s->view, scene_list(s, DC_KUBE_POD)),
        .stays_down = dc_json_bool(s->objects, "staysDown")};
}
