// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_readiness.c - the VolumeSnapshots and responses on which a snapshot succeeds. */
#include "lib/scene_server.h"
#include "lib/test.h"

#include <string.h>

#include "snapshots/controller.h"
#include "snapshots/objects.h"

// clang-format off
#define OURS(key) key "#" DC_WS_LABEL_UID "=s " key "#" DC_WS_LABEL_NAME "=s "
#define READY(key, claim) \
    key ".kind=VolumeSnapshot " key ".spec.source.persistentVolumeClaimName=" claim " " \
    OURS(key) key ".status={'creationTime':'t','readyToUse':true} "
#define TAKEN \
    "s.kind=WorkloadSnapshot s.spec.deadlineSeconds=9 s.status.phase=InProgress " \
    "s.status.startTime=1970-01-01T00:00:00Z s.status.volumes=[" \
    "{'claimName':'data','volumeSnapshotName':'a','volumeSnapshotClassName':'c'}," \
    "{'claimName':'logs','volumeSnapshotName':'b','volumeSnapshotClassName':'c'}] " \
    READY("a", "data") READY("b", "logs")
#define GROUP \
    "s.status.volumeGroupSnapshot={'used':true,'name':'g'} g.kind=VolumeGroupSnapshot " \
    OURS("g") "g.status={'creationTime':'t','readyToUse':true} " \
    "g.spec.source.selector={} s.status.volumes.0.volumeSnapshotClassName=null " \
    "s.status.volumes.1.volumeSnapshotClassName=null "
// clang-format on

/* The condition's message has to contain the scene's key `message`. */
static void reconcile_snapshot(struct scene *s)
{
    struct dc_ws_context context = {.finished = scene_get_counter()};

    s->view->context = &context;
    scene_reconcile(s, &dc_ws_snapshot_reconciler, "s");
    s->view->context = NULL;

    const json_t *ready =
        dc_json_find(json_object_get(s->out.status, "conditions"), "type", "Ready");
    const char *message = dc_json_text_or_empty(ready, "message");
    scene_add(s, true, "%s", dc_json_text_or_empty(s->out.status, "phase"));
    scene_add(s, dc_json_bool(s->out.status, "readyToUse"), "usable");
    scene_add(s, !strstr(message, dc_json_text_or_empty(s->objects, "message")), "(%s)",
              message);
    if (!scene_get(s, "g"))
        scene_add_writes(s);
}

static const struct scene_case a_snapshot_succeeds_only_if_every_volume_is_ready[] = {
    {"both are ready", "", "Succeeded usable"},
    {"the first has no status", "a.status=null", "InProgress"},
    {"the second reports no readiness",
     "b.status.readyToUse=null message='all have been taken'", "InProgress"},
    {"it is missing", "b=null", "InProgress create:VolumeSnapshot"},
    {"creating it times out", "b=null write.volumesnapshots=timeout", "retries InProgress"},
    {"creating it is denied", "b=null write.volumesnapshots=denied message=denied",
     "retries InProgress"},
    {"it exists, but is not cached yet", "b=null write.volumesnapshots=exists",
     "retries InProgress"},
    {"another object has its name", "b.metadata=null message=unrelated", "InProgress"},
    {"its driver reports an error",
     "b.status={'boundVolumeSnapshotContentName':'c','error':{'message':'full'}} message=full",
     "InProgress"},
    {"its PVC has vanished", "b.status={'error':{'message':'no PVC'}}", "InProgress"},
    {"it was deleted after it was taken", "b=null s.status.volumes.1.creationTime=t",
     "Failed delete:a"},
    {"the group is ready", GROUP, "Succeeded usable"},
    {"the group is not ready", GROUP "g.status.readyToUse=false", "InProgress"},
    {"a member of the group is unknown", GROUP "s.status.volumes.1.volumeSnapshotClassName=c",
     "InProgress"},
};

SCENE_TEST(a_snapshot_succeeds_only_if_every_volume_is_ready, TAKEN, reconcile_snapshot);
