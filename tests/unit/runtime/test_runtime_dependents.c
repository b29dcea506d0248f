// SPDX-License-Identifier: Apache-2.0
/* test_runtime_dependents.c - the clones and snapshots that keep their source from deletion. */
#include "lib/scene.h"
#include "lib/test.h"

#include "runtime/names.h"
#include "runtime/storage/pending_clones.h"
#include "runtime/storage/restored_claim.h"
#include "runtime/storage/volume_snapshots.h"

static void find_pending_clone(struct scene *s)
{
    char key[DC_SOURCE_KEY_SIZE];

    scene_add(s,
              dc_has_pending_clone(s->view, "n", dc_source_key("VolumeSnapshot", "source", key),
                                   dc_json_str(s->objects, "onlyIn")),
              "needed");
}

#define SOURCE "{'kind':'VolumeSnapshot','name':'source'} "
#define PVC    "pvc.kind=PersistentVolumeClaim pvc.spec.dataSourceRef=" SOURCE
#define CLONE  "clone.kind=Clone clone.spec.source=" SOURCE
#define PVC_OF_CLONE                                                                           \
    PVC "pvc.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Clone','name':'clone'" \
        "} "
#define RECOVERS "pvc@" DC_ANNOTATION_RECOVER_FROM "=" DC_RECOVER_SNAPSHOT "source "

static const struct scene_case a_source_is_needed_until_its_clones_are_bound[] = {
    {"a PVC without a source", "pvc.kind=PersistentVolumeClaim", ""},
    {"a PVC without a status yet", PVC, "needed"},
    {"a bound PVC", PVC "pvc.status.phase=Bound", ""},
    {"a source of that name in another namespace", PVC "pvc.metadata.namespace=m", ""},
    {"a PVC in another namespace",
     PVC "pvc.metadata.namespace=m pvc.spec.dataSourceRef.namespace=n", "needed"},
    {"only its namespace counts", PVC "onlyIn=n", "needed"},
    {"only another namespace counts", PVC "onlyIn=m", ""},
    {"a Clone without a PVC", CLONE, ""},
    {"a Clone with a PVC", CLONE PVC_OF_CLONE, "needed"},
    {"that Clone is in the wrong namespace", CLONE PVC_OF_CLONE "onlyIn=m", ""},
    {"a DataVolume has yet to create the PVC",
     CLONE "clone.metadata.ownerReferences=[{'kind':'DataVolume'}]", "needed"},
    {"a PVC with CDI's kind of source",
     CLONE PVC "pvc.spec.dataSourceRef={'apiGroup':'cdi.kubevirt.io','kind':'VolumeCloneSource'"
               ",'name':'x'} pvc@" DC_ANNOTATION_TRANSLATED
               "=claim-pvc clone.metadata.name=claim-pvc",
     "needed"},
    {"a PVC that is recovered from the snapshot", PVC_OF_CLONE RECOVERS, "needed"},
    {"that PVC is not ours", "pvc.kind=PersistentVolumeClaim " RECOVERS, ""},
};

SCENE_TEST(a_source_is_needed_until_its_clones_are_bound, "", find_pending_clone);

static void match_snapshot(struct scene *s)
{
    const json_t *content = scene_get(s, "content"), *volume = scene_get(s, "pv");
    const json_t *source = dc_find_snapshot_source(s->view, content);

    assert_int_equal(json_array_size(dc_list_snapshots_of(s->view, volume)),
                     dc_is_snapshot_of(content, volume));
    scene_add(s, dc_is_snapshot_of(content, volume), "depends");
    scene_add(s, source, "source=%s", dc_name(source));
    scene_add(s, dc_is_snapshot_source_deleted(s->view, content), "source-deleted");
}

#define PV(key) key ".kind=PersistentVolume " key ".spec.csi={'driver':'d','volumeHandle':'h'} "
#define SNAPSHOT                          \
    "content.kind=VolumeSnapshotContent " \
    "content.spec={'driver':'d','source':{'volumeHandle':'h'}} "

static const struct scene_case a_snapshot_depends_on_the_volume_with_its_handle[] = {
    {"the same driver and handle", "", "depends source=pv"},
    {"another handle", "pv.spec.csi.volumeHandle=other", "source-deleted"},
    {"another driver", "pv.spec.csi.driver=other", "source-deleted"},
    {"an imported snapshot", "content.spec.source={}", ""},
    {"only our duplicate PV remains", "pv@" DC_ANNOTATION_DUPLICATE_PV_OF "=x",
     "depends source-deleted"},
    {"the provisioned PV decides", PV("second") "second@" DC_ANNOTATION_PROVISIONED_BY "=d",
     "depends source=second"},
};

SCENE_TEST(a_snapshot_depends_on_the_volume_with_its_handle, SNAPSHOT PV("pv"), match_snapshot);
