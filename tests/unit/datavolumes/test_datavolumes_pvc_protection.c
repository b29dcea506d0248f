// SPDX-License-Identifier: Apache-2.0
/* test_datavolumes_pvc_protection.c - deleting the DataVolume CRD must not delete any PVC. */
#include "lib/scene_server.h"
#include "lib/test.h"

#include "datavolumes/controller.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"

// clang-format off
#define DELETED_DATAVOLUME \
    "dv.kind=DataVolume dv.metadata.finalizers=['" DC_DATAVOLUME_FINALIZER "'] dv" DELETING \
    "pvc.kind=PersistentVolumeClaim pvc.metadata={'name':'dv','ownerReferences':[{'uid':'dv'}]} " \
    "crd.kind=CustomResourceDefinition crd.metadata.name=datavolumes.cdi.kubevirt.io "
// clang-format on
#define KEEPS_PVC "patch:dv remove-finalizer"

static void release_datavolume(struct scene *s)
{
    static struct dc_runtime_config config;

    config.release = dc_json_bool(s->objects, "uninstalling");
    s->view->config = &config;
    scene_reconcile(s, dc_kept_claims_controller.reconcilers[0], "dv");
    scene_add_writes(s);
}

static const struct scene_case the_pvc_is_deleted_only_if_the_crd_is_known_to_stay[] = {
    {"a user deletes the DataVolume", "", "remove-finalizer"},
    {"the CRD is being deleted", "crd" DELETING, KEEPS_PVC},
    {"the CRD is gone", "crd=null", KEEPS_PVC},
    {"the CRD times out", "read.customresourcedefinitions=timeout", "retries"},
    {"the CRD is denied", "read.customresourcedefinitions=denied", "retries"},
    {"the PVC times out", "crd=null read.persistentvolumeclaims=timeout", "retries"},
    {"the PVC is denied", "crd=null read.persistentvolumeclaims=denied", "retries"},
    {"there is no PVC", "crd=null pvc=null", "remove-finalizer"},
    {"the DataVolume stays", "dv.metadata.deletionTimestamp=null", "not-selected"},
    {"Decant is being uninstalled", "dv.metadata.deletionTimestamp=null uninstalling=true",
     "patch:dv"},
    {"our finalizer is gone", "dv.metadata.finalizers=null", "not-selected"},
};

SCENE_TEST(the_pvc_is_deleted_only_if_the_crd_is_known_to_stay, DELETED_DATAVOLUME,
           release_datavolume);
