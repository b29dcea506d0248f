// SPDX-License-Identifier: Apache-2.0
/* restore_scene.h - a restore whose copy is complete, and whose workload is stopped. */
#pragma once
#include "lib/scene.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "restores/restores.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

#define POLICY "persistentVolumeReclaimPolicy="
#define VOLUME "r.status.volumes.0."

/* The PVC `data` has the PV `old`, and the temporary PVC `copy` has the PV `new`. */
#define RESTORE                                                                             \
    "r.kind=WorkloadRestore r.metadata.finalizers=['" DC_WR_FINALIZER "'] "                 \
    "r.spec.target={'kind':'StatefulSet','name':'db'} "                                     \
    "r.spec.targetReadinessPolicy=StopTarget r.spec.snapshotName=snapshot "                 \
    "r.status={'phase':'InProgress','stopped':true,'targetUID':'db','replicas':1} "         \
    "r.status.workload={'kind':'StatefulSet','spec':{'template':{}}} "                      \
    "r.status.volumes=[{'claimName':'data','replacedUID':'data','copyName':'copy', "        \
    "'volumeSnapshotName':'vs','volumeName':'new','reclaimPolicy':'Delete', "               \
    "'claim':{'spec':{}}}] db.kind=StatefulSet "                                            \
    "db.spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data'}}] "       \
    "snapshot.kind=WorkloadSnapshot snapshot.status.readyToUse=true "                       \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=old data.status.phase=Bound "     \
    "copy.kind=PersistentVolumeClaim copy.spec.volumeName=new copy.status.phase=Bound "     \
    "copy#" DC_WR_LABEL_UID "=r copy.spec.dataSourceRef.kind=Clone "                        \
    "clone.kind=Clone clone.metadata.name=copy "                                            \
    "clone.spec.source={'kind':'VolumeSnapshot','name':'vs'} "                              \
    "old.kind=PersistentVolume old.spec." POLICY "Delete old@" DC_ANNOTATION_PROVISIONED_BY \
    "=d "                                                                                   \
    "old.spec.claimRef={'namespace':'n','name':'data','uid':'data'} "                       \
    "new.kind=PersistentVolume new.spec." POLICY "Retain new@" DC_ANNOTATION_POPULATED_FROM \
    "=n/copy "                                                                              \
    "new.spec.claimRef={'namespace':'n','name':'copy','uid':'copy'} "

/* The restore's undo snapshot, and the annotations with which the PV `old` belongs to it. */
#define UNDO                                                                            \
    "r.spec.undo={'policy':'Required','ttlSeconds':9} "                                 \
    "r.status.undo={'phase':'Taking','startTime':'then'} "                              \
    "undo.kind=WorkloadSnapshot undo#" DC_WR_LABEL_UID                                  \
    "=r undo.spec.undo={} undo.metadata.finalizers=['" DC_WR_UNDO_FINALIZER "'] "       \
    "undo.status={'readyToUse':true,'volumes':[{'claimName':'data','claimUID':'data','" \
    "volumeName':'old','copyName':'reader'}]} "
#define LINKED                                             \
    "old.spec." POLICY "Retain old@" DC_WR_ANNOTATION_UNDO \
    "=undo old@" DC_WR_ANNOTATION_REPLACED "=data old@" DC_PREFIX "reclaim-policy=Delete "
#define UNDO_READY UNDO "r.status.undo.phase=Ready "
#define MOVE \
    "r.spec.snapshotName=null r.spec.move={} r.status.operation=Move r.status.fenced=true "

/* The volume `data` belongs to a group that is moved, or to one whose turn has not come. */
#define GROUP_1 "r.status.group=1 "
#define LATER   VOLUME "group=1 "

#define REPLACING "r.status.replacing=true "
#define RESERVED  "copy=null new.spec.claimRef={'namespace':'n','name':'data'} "
#define REBOUND   RESERVED "data.spec.volumeName=new data.metadata.uid=c new.spec.claimRef.uid=c "
#define POD                                \
    "pod.kind=Pod pod.spec.nodeName=node " \
    "pod.spec.volumes=[{'persistentVolumeClaim':{'claimName':'data'}}] "

/* Lets the scene's view own `value`, which may be NULL. */
static inline json_t *hold_in_view(struct scene *s, json_t *value)
{
    if (value)
        assert_non_null(dc_view_hold(s->view, value));
    return value;
}

/* The key `memory` of the scene describes the controller's in-memory state. */
static inline void observe_restore(struct scene *s, struct dc_wr_observation *ret)
{
    static struct dc_wr_memory memory;
    static struct dc_wr_related related;

    related = (struct dc_wr_related){
        .restores = hold_in_view(s, scene_list(s, DC_KUBE_WORKLOADRESTORE)),
        .claims = hold_in_view(s, scene_list(s, DC_KUBE_PVC)),
        .pods = hold_in_view(s, scene_list(s, DC_KUBE_POD)),
        .populations = hold_in_view(s, scene_list(s, DC_KUBE_POPULATION)),
        .clones = hold_in_view(s, scene_list(s, DC_KUBE_CLONE)),
        .data_volumes = hold_in_view(s, scene_list(s, DC_KUBE_DATAVOLUME)),
        .namespace = hold_in_view(s, json_incref(scene_get(s, "ns"))),
        .snapshot = hold_in_view(s, json_incref(scene_get(s, "snapshot"))),
        .workload = hold_in_view(s, json_incref(scene_get(s, "db"))),
        .volumes = s->objects,
        .undo_snapshots = hold_in_view(s, json_pack("{sO*}", "r-undo-r", scene_get(s, "undo"))),
        .claim_metadata = s->objects,
        .classes = hold_in_view(s, scene_list(s, DC_KUBE_STORAGECLASS)),
        .nodes = hold_in_view(s, scene_list(s, DC_KUBE_NODE)),
        .pending_volumes =
            hold_in_view(s, json_pack("{sO*}", "copy", json_object_get(s->objects, "pending"))),
    };
    memory = (struct dc_wr_memory){
        .verdict = dc_json_bool(s->objects, "memory.untried") ? DC_WR_UNTRIED : DC_WR_PASSED,
        .updated = dc_json_bool(s->objects, "memory.updated"),
        .was_begun_here = !dc_json_bool(s->objects, "memory.restarted"),
        .has_stuck_copy = dc_json_bool(s->objects, "memory.stuck")};
    (void)snprintf(memory.undo_refusal, sizeof memory.undo_refusal, "%s",
                   dc_json_text_or_empty(s->objects, "memory.refusal"));
    dc_wr_observe(scene_get(s, "r"), &related, &memory, ret);
    ret->view = s->view;
}
