// SPDX-License-Identifier: Apache-2.0
/*
 * test_runtime_claim_selector.c - which PVCs get the selector that excludes existing PVs, and who
 * provisions their copies.
 */
#include "lib/scene.h"
#include "lib/test.h"

#include "kube/resource.h"
#include "runtime/storage/claim_selector.h"
#include "runtime/storage/restored_claim.h"

#define PVC "c.kind=PersistentVolumeClaim c.spec={} "
#define IMPORT \
    "c.spec.dataSourceRef={'apiGroup':'" DC_KUBE_GROUP "','kind':'Import','name':'i'} "
#define SNAPSHOT                                                                           \
    "c.spec.dataSourceRef={'apiGroup':'snapshot.storage.k8s.io','kind':'VolumeSnapshot','" \
    "name':'s'} "
#define SELECTOR "c.spec.selector={'matchLabels':{'" DC_LABEL_TEMPORARY "':'none'}} "

static void exclude_volumes(struct scene *s)
{
    dc_autojson json_t *claim = json_deep_copy(scene_get(s, "c"));

    assert_true(dc_exclude_existing_volumes(claim));
    scene_add(s, dc_has_own_selector(claim), "excludes");
    scene_add(s, dc_claim_selects_volumes(claim), "selects");
    dc_remove_own_selector(claim);
    assert_true(json_equal(claim, scene_get(s, "c")));
}

TEST(only_pvcs_that_decant_populates_get_the_selector)
{
    static const struct scene_case rows[] = {
        {"an Import", IMPORT, "excludes"},
        {"a source of CDI",
         "c.spec.dataSourceRef={'apiGroup':'cdi.kubevirt.io','kind':'VolumeImportSource'}",
         "excludes"},
        {"a provisioner restores it", SNAPSHOT, ""},
        {"no source", "", ""},
        {"it specifies its PV", IMPORT "c.spec.volumeName=pv", ""},
        {"it has a selector", IMPORT "c.spec.selector={'matchLabels':{'a':'b'}}", "selects"},
    };

    scene_check(PVC, rows, DC_LEN(rows), exclude_volumes);
    assert_false(dc_exclude_existing_volumes(NULL));
}

static void describe_source(struct scene *s)
{
    const json_t *claim = scene_get(s, "c");

    scene_add(s, dc_is_our_claim(claim), "%s %s", dc_claim_source_kind(claim),
              dc_claim_source_name(claim));
    scene_add(s, dc_has_implicit_source(claim), "implicit");
}

TEST(decant_provisions_copies_that_keep_the_selector)
{
    static const struct scene_case rows[] = {
        {"the original", IMPORT, "Import i"},
        {"a copy without a source", "", "Import EmptyVolume implicit"},
        {"a copy from a snapshot", SNAPSHOT, "Clone s implicit"},
        {"a copy of a recovered PVC", SNAPSHOT "c@" DC_ANNOTATION_RECOVER_FROM "=old",
         "Clone s implicit"},
        {"the copy is bound",
         SNAPSHOT "c.spec.volumeName=pv c@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes",
         "Clone s implicit"},
        {"a copy that was given its PV", SNAPSHOT "c.spec.volumeName=pv", ""},
        {"a snapshot in another namespace", SNAPSHOT "c.spec.dataSourceRef.namespace=other",
         ""},
        {"another populator", "c.spec.dataSourceRef={'apiGroup':'example.org','kind':'Seed'}",
         ""},
        {"an ordinary PVC", "c.spec.selector=null", ""},
        {"an ordinary restore", SNAPSHOT "c.spec.selector=null", ""},
    };

    scene_check(PVC SELECTOR, rows, DC_LEN(rows), describe_source);
}
