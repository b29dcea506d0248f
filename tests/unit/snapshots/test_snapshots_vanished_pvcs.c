// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_vanished_pvcs.c - when a snapshot goes on without one of its PVCs. */
#include "lib/scene.h"
#include "lib/test.h"

#include "snapshots/objects.h"
#include "snapshots/uncaptured_pvcs.h"

#define OWNED(key)                                                   \
    key "#" DC_WS_LABEL_UID "=s " key "#" DC_WS_LABEL_NAME "=s " key \
        ".metadata.ownerReferences=[{'uid':'s'}] "
#define BASE                                                                               \
    "s.kind=WorkloadSnapshot s.status={'phase':'InProgress','volumes':[{'claimName':'a'}," \
    "{'claimName':'b','volumeSnapshotName':'of-b'}]} "                                     \
    "of-b.kind=VolumeSnapshot of-b.status.error.message=gone " OWNED("of-b")
#define BOUND "b.kind=PersistentVolumeClaim b.spec.volumeName=pv b.status.phase=Bound "
#define COPIED                                                        \
    "s.status.volumes.1.claimUID=b s.status.volumes.1.copyName=copy " \
    "copy.kind=PersistentVolumeClaim " OWNED("copy")

static void drop_pvc(struct scene *s)
{
    if (!dc_ws_drop_vanished_pvc(s->view, scene_get(s, "s"), NULL, &s->out))
        return;
    const json_t *volumes = json_object_get(s->out.status, "volumes");
    const json_t *excluded = json_object_get(s->out.status, "excludedVolumes");

    assert_int_equal(json_array_size(volumes), 1);
    assert_non_null(dc_json_find(volumes, "claimName", "a"));
    scene_add(s, true, "%s", dc_json_str(dc_json_find(excluded, "name", "b"), "reason"));
    scene_add_outcome(s);
}

static const struct scene_case a_pvc_is_dropped_only_if_it_cannot_be_captured[] = {
    {"the PVC is gone", "", "ClaimNotFound delete:of-b even-if-changed"},
    {"it is Terminating", BOUND "b" DELETING, "ClaimNotFound delete:of-b even-if-changed"},
    {"the error has another cause", BOUND, ""},
    {"the cache may lack the PVC", "of-b.status=null", ""},
    {"the storage has been asked already", "of-b.status.boundVolumeSnapshotContentName=c", ""},
    {"the VolumeSnapshot is a stranger's", "of-b.metadata.labels=null", ""},
    {"it is the only volume",
     "s.status.volumes=[{'claimName':'b','volumeSnapshotName':'of-b'}]", ""},
    {"the snapshot has ended", "s.status.phase=Failed", ""},
    {"the snapshot is being deleted", "s" DELETING, ""},
    {"the source of a copy is gone", COPIED, "ClaimNotFound delete:copy even-if-changed"},
    {"it was recreated", COPIED BOUND "b.metadata.uid=new",
     "ClaimNotFound delete:copy even-if-changed"},
    {"it still exists", COPIED BOUND, ""},
    {"the copy does not exist yet", COPIED "copy=null", "ClaimNotFound"},
    {"the copy is complete", COPIED "s.status.volumes.1.copyUID=copy", ""},
};

SCENE_TEST(a_pvc_is_dropped_only_if_it_cannot_be_captured, BASE, drop_pvc);
