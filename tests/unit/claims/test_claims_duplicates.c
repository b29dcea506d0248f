// SPDX-License-Identifier: Apache-2.0
/* test_claims_duplicates.c - on which storage a duplicate PV is created and deleted (I26). */
#include "lib/scene.h"
#include "lib/test.h"

#include "runtime/storage/traits.h"
#include "shared/volumes/clone_source_pvc.h"

#define MAYASTOR \
    "pv.spec.csi.driver=io.openebs.csi-mayastor class.provisioner=io.openebs.csi-mayastor "
#define DECLARED(value) "class@" DC_ANNOTATION_SAFE_DUPLICATES "='" value "' "
#define BASE                                                                           \
    "class.kind=StorageClass pv.kind=PersistentVolume pv.spec.storageClassName=class " \
    "pv.spec.csi.driver=other "

static void create_and_remove(struct scene *s)
{
    const struct dc_duplicate_pv_spec spec = {.origin = scene_get(s, "pv"),
                                              .volumes_ns = "decant-volumes",
                                              .claim = "source-u",
                                              .label = DC_LABEL_CLAIM_UID,
                                              .value = "u",
                                              .is_established =
                                                  dc_json_bool(s->objects, "established")};
    dc_autojson json_t *made = NULL;
    dc_autojson json_t *old = json_pack(
        "{s{ss ss ss s{ss} s{ss}} s{sO* sO* s{ss}}}", "metadata", "name", "old", "uid", "old",
        "resourceVersion", "1", "labels", DC_LABEL_CLAIM_UID, "u", "annotations",
        DC_ANNOTATION_DUPLICATE_PV_OF, "pv", "spec", "csi", dc_json_at(spec.origin, "spec.csi"),
        "vsphereVolume", dc_json_at(spec.origin, "spec.vsphereVolume"), "claimRef", "namespace",
        spec.volumes_ns);

    scene_add(s, true,
              dc_duplicate_pv_make(s->view, &spec, &made, &(struct dc_err){0}) == 0
                  ? "created"
                  : "refused");
    dc_duplicate_pv_remove(s->view, old, dc_working_copy(s->view, "u"), &s->out);
    assert_int_equal(s->out.n_requests, 1);
    scene_add(s, true, s->out.requests[0].verb == DC_KUBE_DELETE ? "deleted" : "kept");
}

TEST(only_duplicates_that_are_known_to_be_harmful_are_kept)
{
    static const struct scene_case rows[] = {
        {"an untested driver", "", "refused deleted"},
        {"an established route on it", "established=true", "created deleted"},
        {"an established route on Mayastor", MAYASTOR "established=true", "refused kept"},
        {"a tested driver", "pv.spec.csi.driver=nfs.csi.k8s.io", "created deleted"},
        {"Mayastor", MAYASTOR, "refused kept"},
        {"Mayastor without a StorageClass", MAYASTOR "pv.spec.storageClassName=null",
         "refused kept"},
        {"vSphere with a deleted StorageClass",
         "pv.spec.csi.driver=csi.vsphere.vmware.com class=null", "refused kept"},
        {"an in-tree vSphere volume", "pv.spec={'vsphereVolume':{'volumePath':'a.vmdk'}}",
         "refused kept"},
        {"another in-tree volume", "pv.spec={'gcePersistentDisk':{'pdName':'a'}}",
         "refused deleted"},
    };

    scene_check(BASE, rows, DC_LEN(rows), create_and_remove);
}

TEST(the_class_of_the_original_overrides_the_driver)
{
    static const struct scene_case rows[] = {
        {"the class forbids duplicates", DECLARED("false"), "refused kept"},
        {"the class allows them on Mayastor", MAYASTOR DECLARED("true"), "created deleted"},
        {"an invalid annotation on Mayastor", MAYASTOR DECLARED("perhaps"), "refused kept"},
    };

    scene_check(BASE, rows, DC_LEN(rows), create_and_remove);
}
