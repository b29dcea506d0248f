// SPDX-License-Identifier: Apache-2.0
/* test_claims_evidence.c - the facts on which a PV is written, handed over or deleted. */
#include "lib/scene_server.h"
#include "lib/test.h"

#include "claims/apply/apply.h"
#include "claims/apply/temporary_pvc.h"
#include "claims/apply/worker_sharing.h"
#include "claims/handovers/handovers.h"
#include "observe/proxy_pvc.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/restored_claim.h"
#include "shared/volumes/new_pv_binding.h"

/* --- The checks before the rebind --- */

static struct scene *scene;

__typeof__(dc_worker_share_pod) __wrap_dc_worker_share_pod;
const char *__wrap_dc_worker_share_pod(const struct dc_claims *c, const struct dc_entry *e)
{
    (void)c, (void)e;
    return dc_json_text_or_empty(scene->objects, "sharedPod");
}

/* The handover is the first step that follows the checks. */
__typeof__(dc_record_handover) __wrap_dc_record_handover;
bool __wrap_dc_record_handover(struct dc_action_run *run)
{
    (void)run;
    scene_add(scene, true, "rebinds");
    return false;
}

/* The plan has seen the scene's objects. The API server has the changes in the key `live`. */
static void check_before_rebind(struct scene *s)
{
    dc_autojson json_t *cached = json_deep_copy(s->objects);
    const json_t *origin = json_object_get(cached, "origin");
    const struct dc_observation seen = {
        .claim = json_object_get(cached, "data"),
        .volume = json_object_get(cached, "pv"),
        .source = json_object_get(cached, "image"),
        .attachment = json_object_get(cached, "kept"),
        .origin = origin,
        .grant = json_object_get(cached, "grant"),
        .source_ns = "n",
        .observed = {.claim = {.uid = "data", .source_name = "image"},
                     .volume.block = true,
                     .attachment.needed = dc_json_bool(cached, "attaches"),
                     .temporary_pvc = {.uid = "temporary",
                                       .node = "node",
                                       .route.writer = dc_json_bool(cached, "byPod")
                                                           ? DC_WRITER_WORKER
                                                           : DC_WRITER_AGENT},
                     .origin = {.clone = origin != NULL,
                                .snapshot = dc_json_text_is(origin, "kind", "VolumeSnapshot"),
                                .ns = "other",
                                .name = "origin"}}};
    const struct dc_action action = {.permit = {.uid = "pv", .may_bind = true}};
    struct dc_action_run run = {.view = s->view, .s = &seen, .action = &action, .out = &s->out};
    char name[DC_ATTACHMENT_NAME_SIZE];
    dc_autofree char *live =
        dc_asprintf("ours.metadata.name=%s %s", dc_attachment_name("temporary", "node", name),
                    dc_json_text_or_empty(cached, "live"));

    scene = s;
    scene_change(s, live);
    dc_run_rebind(&run);
    scene_answer_requests(s);
    s->view->n_answers -= dc_json_bool(cached, "lastCheckIsNew");
    run.step = (enum dc_step)s->out.step;
    dc_outcome_done(&s->out);
    dc_run_rebind(&run);
    scene_add_writes(s);
}

#define REBIND                                                             \
    "data.kind=PersistentVolumeClaim data.spec.dataSourceRef.kind=Import " \
    "pv.kind=PersistentVolume image.kind=Import "                          \
    "pod.metadata={'namespace':'decant-volumes','name':'prime-data'} "
#define CLONE_OF(kind) "origin.metadata.namespace=other origin.kind=" kind " "
#define WAITS          "error=BUSY"

static const struct scene_case the_api_server_confirms_the_cache_before_a_rebind[] = {
    {"nothing has changed", "", "rebinds"},
    {"the namespace has other sources", "image=null earlier.kind=Import image.kind=Import",
     "rebinds"},
    {"the PVC was deleted", "live=data=null", WAITS},
    {"the PVC times out", "read.persistentvolumeclaims=timeout", WAITS},
    {"the source was edited", "live=image.metadata.generation=2", WAITS},
    {"the source is denied", "read.imports=denied", WAITS},
    {"a check has no response", "lastCheckIsNew=true", WAITS},
    {"the PVC has no source object",
     "data@" DC_ANNOTATION_RECOVER_FROM "=" DC_RECOVER_EMPTY " read.imports=denied", "rebinds"},
    {"the PVC caches a version of a DataSource",
     "data.metadata.namespace=decant-volumes data#" DC_LABEL_MANAGED_BY "=" DC_CONTROLLER
     " data#" DC_LABEL_CLAIM_NS "=n data#" DC_LABEL_CACHE "=volume"
     " data@" DC_ANNOTATION_CACHE_TARGET "=version read.imports=denied",
     "rebinds"},
    {"the worker pod is gone", "byPod=true", "rebinds"},
    {"the worker pod exists", "byPod=true live=pod.kind=Pod", WAITS},
    {"a shared worker pod exists",
     "byPod=true sharedPod=s pod.metadata.name=s live=pod.kind=Pod", WAITS},
    {"the worker pod times out", "byPod=true read.pods=timeout", WAITS},
    {"our attachment is gone", "attaches=true", "rebinds"},
    {"our attachment exists", "attaches=true live=ours.kind=VolumeAttachment", WAITS},
    {"our attachment times out", "attaches=true read.volumeattachments=timeout", WAITS},
    {"the driver does not attach", "read.volumeattachments=timeout", "rebinds"},
    {"a pod takes the attachment over", "kept.kind=VolumeAttachment", "rebinds"},
    {"that attachment was deleted", "kept.kind=VolumeAttachment live=kept=null", WAITS},
    {"the cloned PVC is unchanged",
     CLONE_OF("PersistentVolumeClaim") "read.referencegrants=denied", "rebinds"},
    {"the cloned PVC was replaced",
     CLONE_OF("PersistentVolumeClaim") "live=origin.metadata.uid=new", WAITS},
    {"an import has no cloned PVC",
     "live='origin.metadata.namespace=other origin.kind=PersistentVolumeClaim'", "rebinds"},
    {"a ReferenceGrant allows the clone",
     CLONE_OF("VolumeSnapshot") "grant.kind=ReferenceGrant", "rebinds"},
    {"a DataVolume allows it", CLONE_OF("VolumeSnapshot") "grant.kind=DataVolume", "rebinds"},
    {"the grant was revoked",
     CLONE_OF("VolumeSnapshot") "grant.kind=ReferenceGrant live=grant=null", WAITS},
};

SCENE_TEST(the_api_server_confirms_the_cache_before_a_rebind, REBIND, check_before_rebind);

/* --- Proxy PVCs --- */

static void inspect_proxy(struct scene *s)
{
    static const char *const requesters[] = {"unknown", "unwanted", "wanted", "served"};
    static const char *const volumes[] = {"unknown", "no-pv", "new-pv", "released-pv",
                                          "foreign-pv"};
    const struct dc_observer observer = {.proxy_errors = json_object_get(s->objects, "errors")};
    const struct dc_proxy_facts f =
        dc_inspect_proxy(s->view, &observer, scene_get(s, "proxy")).facts;

    scene_add(s, true, "%s %s", requesters[f.requester], volumes[f.volume]);
    scene_add(s, !f.in_expected_place, "misplaced");
    scene_add(s, !f.has_expected_spec, "edited");
    scene_add(s, !f.is_unbindable, "bindable");
    SCENE_FLAG(s, f, may_share_storage);
    SCENE_FLAG(s, f, volume_is_kept);
    SCENE_FLAG(s, f, provisioning_has_failed);
}

// clang-format off
#define UNBOUND(key) \
    key ".kind=PersistentVolumeClaim " key ".spec.storageClassName=class " \
    key "@" DC_ANNOTATION_BIND_COMPLETED "=no "
#define PROXY \
    UNBOUND("proxy") "proxy@" DC_ANNOTATION_FOR "=t class.kind=StorageClass class.provisioner=d " \
    UNBOUND("t") "t.metadata.namespace=decant-volumes t.metadata.name=proxy " \
    "t@" DC_ANNOTATION_MADE_IN "=n " \
    "pv.kind=PersistentVolume pv.spec.claimRef.uid=proxy pv@" DC_ANNOTATION_PROVISIONED_BY "=d "
// clang-format on
#define CREATED(key, time) key ".metadata.creationTimestamp=2026-01-01T00:" time "Z "

static const struct scene_case a_proxys_volume_is_ours_only_on_evidence[] = {
    {"a new PV", "", "wanted new-pv"},
    {"provisioning has failed", "pv=null errors.proxy={}",
     "wanted no-pv provisioning_has_failed"},
    {"the PV was released", "pv.status.phase=Released", "wanted released-pv"},
    {"the PV is kept", "pv@" DC_ANNOTATION_KEPT "=yes", "wanted new-pv volume_is_kept"},
    {"an administrator has created the PV", "pv.metadata=null", "wanted foreign-pv"},
    {"Kubernetes has chosen the PV", "pv@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=yes",
     "wanted foreign-pv"},
    {"the PV is older than the PVC", CREATED("pv", "00:00") CREATED("proxy", "01:01"),
     "wanted foreign-pv"},
    {"the PVC has no date", CREATED("pv", "00:00"), "wanted new-pv"},
    {"the clocks may differ by a minute", CREATED("pv", "00:00") CREATED("proxy", "01:00"),
     "wanted new-pv"},
    {"a user claims a static PV",
     "proxy@" DC_ANNOTATION_STATIC "=yes pv#" DC_LABEL_FILLABLE "='true'", "wanted foreign-pv"},
    {"the temporary PVC has got the PV", "pv.spec.claimRef.uid=t", "served no-pv"},
    {"it is bound", "t.spec.volumeName=other", "served new-pv edited"},
    {"it needs no proxy", "t@" DC_ANNOTATION_MADE_IN "=null", "served new-pv misplaced"},
    {"a user has forged it", "t.metadata.namespace=m", "unwanted new-pv misplaced edited"},
    {"a user has copied the proxy", "proxy.metadata.name=copy", "wanted new-pv misplaced"},
    {"a user has overridden its class", "proxy@" DC_ANNOTATION_BETA_CLASS "=class",
     "wanted new-pv edited"},
    {"a user has made it bindable", "proxy@" DC_ANNOTATION_BIND_COMPLETED "=null",
     "wanted new-pv bindable"},
    {"all PVs have one directory", "class.parameters.subDir=all",
     "wanted new-pv may_share_storage"},
    {"the directory has the PVC's name",
     "class.parameters.subDir=${pvc.metadata.namespace}/${pvc.metadata.name}",
     "wanted new-pv may_share_storage"},
    {"an earlier StorageClass was shared", "proxy@" DC_ANNOTATION_PRIVATE "='false'",
     "wanted new-pv may_share_storage"},
};

SCENE_TEST(a_proxys_volume_is_ours_only_on_evidence, PROXY, inspect_proxy);

static void inspect_orphan(struct scene *s)
{
    const struct dc_observer observer = {0};
    const struct dc_runtime_config *original = s->view->config;
    struct dc_runtime_config config = *original;

    config.release = json_object_get(s->objects, "uninstalling") != NULL;
    s->view->config = &config;
    s->view->wall_ms = INT64_C(1767225660000); /* 2026-01-01T00:01:00Z */
    const struct dc_proxy_facts f =
        dc_inspect_proxy(s->view, &observer, scene_get(s, "proxy")).facts;

    s->view->config = original;
    scene_add(s, true, "%dms", (int)f.age_ms);
    SCENE_FLAG(s, f, retains_volume);
    SCENE_FLAG(s, f, retains_private_storage);
}

#define RETAINED_PV "pv.spec.persistentVolumeReclaimPolicy=Retain "
#define BLOCK_PV    "pv.spec.volumeMode=Block pv.spec.csi.driver=d "

static const struct scene_case an_orphan_knows_what_would_be_retained[] = {
    {"the class retains PVs", "", "60000ms retains_volume"},
    {"it deletes them", "class.reclaimPolicy=Delete", "60000ms"},
    {"Decant is being uninstalled", "uninstalling={}", "60000ms"},
    {"the API server's clock is ahead", CREATED("proxy", "01:01"), "0ms retains_volume"},
    {"the PV's storage may be shared", RETAINED_PV, "60000ms retains_volume"},
    {"it is private", RETAINED_PV BLOCK_PV, "60000ms retains_volume retains_private_storage"},
    {"the PV will be deleted", BLOCK_PV "pv.spec.persistentVolumeReclaimPolicy=Delete",
     "60000ms retains_volume"},
};

SCENE_TEST(an_orphan_knows_what_would_be_retained, PROXY CREATED("proxy", "00:00"),
           inspect_orphan);

/* --- Static PVs --- */

static void find_static_volume(struct scene *s)
{
    scene_add(s, true, "%s",
              dc_find_fillable_static_pv(s->view, "class", scene_get(s, "data")));
}

// clang-format off
#define STATIC_PV(key, size) \
    key ".kind=PersistentVolume " key "#" DC_LABEL_FILLABLE "='true' " \
    key ".status.phase=Available " key ".spec={'storageClassName':'class'," \
    "'persistentVolumeReclaimPolicy':'Retain','capacity':{'storage':'" size "'}} "
#define STATIC \
    "data.kind=PersistentVolumeClaim data.spec.resources.requests.storage=1Gi " \
    STATIC_PV("pv", "2Gi")
#define OF_LAST_ATTEMPT \
    "pv.spec.claimRef={'namespace':'decant-volumes','name':'prime-data','uid':'gone'} "
// clang-format on

static const struct scene_case only_an_offered_static_volume_is_overwritten[] = {
    {"it has the label", "", "pv"},
    {"it lacks the label", "pv.metadata=null", ""},
    {"the label is false", "pv#" DC_LABEL_FILLABLE "='false'", ""},
    {"it is reserved", "pv.spec.claimRef.name=other", ""},
    {"it is not available", "pv.status.phase=Failed", ""},
    {"it is being deleted", "pv" DELETING, ""},
    {"a smaller one is enough", STATIC_PV("small", "1Gi"), "small"},
    {"the last attempt has used it", OF_LAST_ATTEMPT, "pv"},
    {"it has lost the label since", OF_LAST_ATTEMPT "pv.metadata=null", ""},
    {"it may have a user's data", OF_LAST_ATTEMPT "pv@" DC_ANNOTATION_KEPT "=yes", ""},
    {"its provisioner will erase it",
     OF_LAST_ATTEMPT "pv.spec.persistentVolumeReclaimPolicy=Delete", ""},
};

SCENE_TEST(only_an_offered_static_volume_is_overwritten, STATIC, find_static_volume);

static void check_reusable(struct scene *s)
{
    scene_add(s, dc_static_volume_is_reusable(scene_get(s, "pv")), "reusable");
}

static const struct scene_case a_static_volume_is_not_reused_during_its_deletion[] = {
    {"it stays", "", "reusable"},
    {"it is being deleted", "pv" DELETING, ""},
};

SCENE_TEST(a_static_volume_is_not_reused_during_its_deletion, STATIC, check_reusable);
