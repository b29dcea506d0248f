// SPDX-License-Identifier: Apache-2.0
/*
 * test_claims_fast_paths.c - where direct mode and duplicate PVs are permitted, and which
 * command enables them elsewhere.
 */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "kube/object.h"
#include "runtime/storage/fast_paths.h"
#include "runtime/storage/traits.h"

#define BASE                                                                           \
    "class.kind=StorageClass class.provisioner=other csi.kind=CSIDriver "              \
    "csi.metadata.name=other pv.kind=PersistentVolume pv.spec.storageClassName=class " \
    "pv.spec.csi.driver=other "
#define DRIVER(name) \
    "class.provisioner=" name " csi.metadata.name=" name " pv.spec.csi.driver=" name " "
#define WITHOUT_CSI(type, provisioner) \
    "pv.spec.csi=null pv.spec." type "={} class.provisioner=" provisioner " "
#define PROVISIONED(type, provisioner) \
    WITHOUT_CSI(type, provisioner) "pv@" DC_ANNOTATION_PROVISIONED_BY "=" provisioner " "
#define DIRECT(object, value)     object "@" DC_ANNOTATION_SAFE_DIRECT_MODE "='" value "' "
#define DUPLICATES(object, value) object "@" DC_ANNOTATION_SAFE_DUPLICATES "='" value "' "
#define MODE(value)               "class@" DC_ANNOTATION_FILL_MODE "=" value " "
#define DRIVER_MODE(value)        "csi@" DC_ANNOTATION_FILL_MODE "=" value " "
#define MAYASTOR                  DRIVER("io.openebs.csi-mayastor")
#define FOREIGN_CLASS             "class.provisioner=csi.decant.dev "
#define STATIC_CLASS              "class.provisioner=kubernetes.io/no-provisioner "
#define ESTABLISHED               "established=true "

static struct dc_fast_path_facts gather_facts(struct scene *s, const json_t *csi_drivers)
{
    const json_t *volume = scene_get(s, "pv"), *class = scene_get(s, "class");

    return (struct dc_fast_path_facts){
        .driver = volume ? dc_json_text_or_empty(volume, "spec.csi.driver")
                         : dc_json_text_or_empty(class, "provisioner"),
        .class = class,
        .volume = volume,
        .csi_drivers = csi_drivers,
        .listed = dc_json_bool(s->objects, "listed"),
        .listed_only = dc_json_bool(s->objects, "listedOnly"),
        .is_established = dc_json_bool(s->objects, "established")};
}

static void add_routes(struct scene *s)
{
    static const char *const modes[] = {
        [DC_MODE_WORKER] = "worker", [DC_MODE_KNOWN] = "direct", [DC_MODE_LISTED] = "listed"};
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);
    const struct dc_fast_path_facts f = gather_facts(s, drivers);
    const enum dc_trait safe = dc_volume_traits(f.volume, f.class, drivers).safe_duplicates;

    scene_add(s, true, "%s", modes[dc_choose_fill_mode(&f)]);
    scene_add(s, dc_is_fast_path_permitted(safe, f.is_established), "duplicate");
    scene_add(s, safe == DC_TRAIT_NO, "harmful");
}

static const struct scene_case only_tested_drivers_get_fast_paths[] = {
    {"an unknown driver", "", "worker"},
    {"a driver whose source code was read", DRIVER("topolvm.io"), "worker"},
    {"a driver that has run against a mock", DRIVER("ebs.csi.aws.com"), "worker"},
    {"Ceph under Rook's name", DRIVER("rook-ceph.rbd.csi.ceph.com"), "direct duplicate"},
    {"NFS", DRIVER("nfs.csi.k8s.io"), "worker duplicate"},
    {"the reference driver, unless it is listed", DRIVER("csi.decant.dev"), "worker duplicate"},
    {"Mayastor", MAYASTOR, "worker harmful"},
    {"local-path", PROVISIONED("hostPath", "rancher.io/local-path"), "worker duplicate"},
    {"another provisioner of paths", PROVISIONED("local", "openebs.io/local"), "worker"},
    {"a provisioner of NFS exports", PROVISIONED("nfs", "example.org/nfs"), "worker"},
    {"a static path", WITHOUT_CSI("local", "none") "class=null", "worker duplicate"},
    {"a static NFS export", WITHOUT_CSI("nfs", "none"), "worker duplicate"},
    {"an in-tree disk", WITHOUT_CSI("gcePersistentDisk", "kubernetes.io/gce-pd"), "worker"},
    {"an in-tree vSphere disk", WITHOUT_CSI("vsphereVolume", "none"), "worker harmful"},
};

SCENE_TEST(only_tested_drivers_get_fast_paths, BASE, add_routes);

static const struct scene_case each_declaration_enables_one_fast_path[] = {
    {"direct mode on the class", DIRECT("class", "true"), "direct"},
    {"direct mode on the CSIDriver", DIRECT("csi", "true"), "direct"},
    {"fill-mode", MODE("direct"), "listed"},
    {"--direct-driver", "listed=true", "listed"},
    {"a sidecar", "csi@" DC_ANNOTATION_BUNDLE "=vendor/plugin", "listed"},
    {"duplicates on the class", DUPLICATES("class", "true"), "worker duplicate"},
    {"duplicates on the CSIDriver of a PV without a class",
     DUPLICATES("csi", "true") "class=null", "worker duplicate"},
    {"duplicates on an in-tree class",
     WITHOUT_CSI("cinder", "kubernetes.io/cinder") DUPLICATES("class", "true"),
     "worker duplicate"},
    {"duplicates on a class of static PVs", STATIC_CLASS DUPLICATES("class", "true"),
     "worker duplicate"},
    {"a type of PV that cannot be duplicated",
     WITHOUT_CSI("iscsi", "other") DUPLICATES("class", "true"), "worker"},
    {"the class overrides the CSIDriver",
     DIRECT("csi", "true") DIRECT("class", "false") DUPLICATES("csi", "true")
         DUPLICATES("class", "false"),
     "worker harmful"},
    {"fill-mode overrides the test", DIRECT("class", "true") MODE("worker"), "worker"},
    {"fill-mode overrides --direct-driver", "listed=true " MODE("worker"), "worker"},
    {"--listed-drivers-only", "listedOnly=true " DIRECT("class", "true") MODE("direct"),
     "worker"},
};

SCENE_TEST(each_declaration_enables_one_fast_path, BASE, add_routes);

static const struct scene_case a_csidriver_chooses_the_mode_unless_it_is_overruled[] = {
    {"direct", DRIVER_MODE("direct"), "listed"},
    {"direct for a PV without a class", DRIVER_MODE("direct") "class=null", "listed"},
    {"another driver's choice", DRIVER_MODE("direct") "csi.metadata.name=third", "worker"},
    {"--listed-drivers-only", DRIVER_MODE("direct") "listedOnly=true", "worker"},
    {"the class chooses worker pods", DRIVER_MODE("direct") MODE("worker"), "worker"},
    {"another driver's class does", DRIVER_MODE("direct") FOREIGN_CLASS MODE("worker"),
     "worker"},
    {"the class has failed its test", DRIVER_MODE("direct") DIRECT("class", "false"), "worker"},
    {"worker overrides the test", DRIVER_MODE("worker") DIRECT("class", "true"), "worker"},
    {"worker overrides --direct-driver", DRIVER_MODE("worker") "listed=true", "worker"},
    {"the class chooses agents", DRIVER_MODE("worker") MODE("direct"), "listed"},
    {"another driver's class cannot",
     DRIVER_MODE("worker") FOREIGN_CLASS MODE("direct") "listed=true", "worker"},
};

SCENE_TEST(a_csidriver_chooses_the_mode_unless_it_is_overruled, BASE, add_routes);

static const struct scene_case the_class_of_another_driver_can_only_forbid[] = {
    {"its driver is tested", FOREIGN_CLASS, "worker"},
    {"its provisioner is tested", WITHOUT_CSI("azureDisk", "rancher.io/local-path"), "worker"},
    {"it allows both",
     FOREIGN_CLASS MODE("direct") DIRECT("class", "true") DUPLICATES("class", "true"),
     "worker"},
    {"it forbids both",
     DRIVER("rbd.csi.ceph.com") FOREIGN_CLASS MODE("worker") DUPLICATES("class", "false"),
     "worker harmful"},
    {"a class of static PVs allows duplicates on Mayastor",
     MAYASTOR STATIC_CLASS DUPLICATES("class", "true"), "worker harmful"},
    {"a provisioner without CSI whose name could be a driver's",
     PROVISIONED("hostPath", "paths") MODE("direct"), "worker"},
    {"a PV without a CSI driver", "listed=true " PROVISIONED("hostPath", "paths"), "worker"},
    {"a class without CSI", "listed=true " STATIC_CLASS, "worker"},
};

SCENE_TEST(the_class_of_another_driver_can_only_forbid, BASE, add_routes);

static const struct scene_case an_established_route_stays_unless_it_is_unsafe[] = {
    {"an unknown driver", ESTABLISHED, "worker duplicate"},
    {"a driver whose source code was read", ESTABLISHED DRIVER("topolvm.io"),
     "direct duplicate"},
    {"Mayastor", ESTABLISHED MAYASTOR, "direct harmful"},
    {"both are declared unsafe",
     ESTABLISHED DRIVER("topolvm.io") DIRECT("class", "false") DUPLICATES("csi", "false"),
     "worker harmful"},
    {"fill-mode", ESTABLISHED DRIVER("topolvm.io") MODE("worker"), "worker duplicate"},
};

SCENE_TEST(an_established_route_stays_unless_it_is_unsafe, BASE, add_routes);

static void add_command(struct scene *s)
{
    dc_autojson json_t *drivers = scene_list(s, DC_KUBE_CSIDRIVER);
    const struct dc_fast_path_facts f = gather_facts(s, drivers);
    const unsigned wanted =
        DC_WANTS_DUPLICATES | (dc_json_bool(s->objects, "noAgents") ? 0 : DC_WANTS_DIRECT_MODE);
    struct dc_fast_path_advice advice = {.command = "unset"};

    if (!dc_advise_on_fast_paths(&f, wanted, dc_json_str(f.volume, "spec.claimRef.namespace"),
                                 &advice))
        return;
    scene_add(s, strstr(advice.text, "direct mode"), "direct");
    scene_add(s, strstr(advice.text, "duplicate PVs"), "duplicate");
    scene_add(s, true, "%s", advice.command);
}

#define CLASS_TEST "kubectl decant doctor --storage-class class --record"
#define DECLARE(object) \
    "duplicate kubectl annotate --overwrite " object " " DC_ANNOTATION_SAFE_DUPLICATES "=true"
#define TENANT_KEYS \
    "class.parameters={'csi.storage.k8s.io/node-stage-secret-namespace':'${pvc.namespace}'} "
#define IN_NAMESPACE "pv.spec.claimRef.namespace=shop "
#define SHARED       "class.parameters={'subDir':'${pvc.metadata.namespace}'} "

static const struct scene_case one_command_enables_what_is_untested[] = {
    {"an unknown driver", IN_NAMESPACE, "direct duplicate " CLASS_TEST},
    {"a class without volumes", "pv=null", "direct duplicate " CLASS_TEST},
    {"direct mode is unsafe", DIRECT("class", "false"), "duplicate " CLASS_TEST},
    {"direct mode is listed", "listed=true", "duplicate " CLASS_TEST},
    {"worker pods were chosen", MODE("worker"), "duplicate " CLASS_TEST},
    {"there are no agents", "noAgents=true", "duplicate " CLASS_TEST},
    {"there is no CSIDriver", "csi=null", "duplicate " CLASS_TEST},
    {"duplicates are harmful", MAYASTOR, "direct " CLASS_TEST},
    {"both are recorded", DIRECT("class", "true") DUPLICATES("class", "true"), ""},
    {"a tested driver", DRIVER("nfs.csi.k8s.io"), ""},
    {"a class with Secrets in each namespace", TENANT_KEYS IN_NAMESPACE,
     "direct duplicate " CLASS_TEST " --proof-namespace shop"},
    {"a driver with keys for each namespace",
     "csi@" DC_ANNOTATION_PER_TENANT "='true' " IN_NAMESPACE,
     "direct duplicate " CLASS_TEST " --proof-namespace shop"},
    {"no such namespace is known", TENANT_KEYS, "direct duplicate " CLASS_TEST},
    {"a PV without a class", "class=null", DECLARE("csidriver other")},
    {"the class of another driver", FOREIGN_CLASS, DECLARE("csidriver other")},
    {"only direct mode is untested there", "class=null " DUPLICATES("csi", "true"), ""},
    {"neither a class nor a CSIDriver", "class=null csi=null", ""},
    {"a class of static PVs", STATIC_CLASS, DECLARE("storageclass class")},
    {"a class of static PVs without volumes", STATIC_CLASS "pv=null", ""},
    {"volumes share a directory", DRIVER("smb.csi.k8s.io") SHARED,
     DECLARE("storageclass class")},
    {"a type of PV that cannot be duplicated", WITHOUT_CSI("iscsi", "other"), ""},
};

SCENE_TEST(one_command_enables_what_is_untested, BASE, add_command);
