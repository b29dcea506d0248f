// SPDX-License-Identifier: Apache-2.0
/* test_restores_moved_fields.c - from when and until when a PVC is protected from deletion. */
#include "restore_scene.h"

#include "lib/scene_server.h"
#include "lib/test.h"

#define CLASS        "spec.storageClassName"
#define MOVED(value) "data@" DC_WR_ANNOTATION_MOVED "='" value "' "
#define SPEC                                                                                   \
    "{'storageClassName':'fast','volumeMode':'Block','resources':{'requests':{'storage':'1Gi'" \
    "}}} "
#define STATIC  "data@" DC_ANNOTATION_BOUND_BY_CONTROLLER "=null "
#define TAKEN   "snapshot.status.volumes.0.claim"
#define APPLIED "data@" DC_ANNOTATION_MANIFEST

static void describe_annotation(struct scene *s)
{
    const struct dc_wr_findings f = {.snapshot = scene_get(s, "snapshot"),
                                     .claims = hold_in_view(s, scene_list(s, DC_KUBE_PVC)),
                                     .classes =
                                         hold_in_view(s, scene_list(s, DC_KUBE_STORAGECLASS)),
                                     .volumes = s->objects};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", &refusal);
    const json_t *volume = json_array_get(json_object_get(status, "volumes"), 0);
    const char *fields =
        dc_json_annotation(json_object_get(volume, "claim"), DC_WR_ANNOTATION_MOVED);

    scene_add(s, !volume, "refused: %s", refusal.message);
    scene_add(s, fields, "moved=%s", fields);
}

static const struct scene_case every_swap_records_what_it_changes[] = {
    {"a restore changes nothing", "", ""},
    {"a restore into another StorageClass", "r.spec.storageClassName=slow", "moved=" CLASS},
    {"the same for a deleted PVC", "data=null r.spec.storageClassName=slow", "moved=" CLASS},
    {"the PVC's StorageClass is gone", "data." CLASS "=gone", "moved=" CLASS},
    {"another volume mode", "data.spec.volumeMode=Filesystem", "moved=spec.volumeMode"},
    {"an undo of a move whose manifest was applied",
     "snapshot.spec.undo={} " TAKEN "." CLASS "=slow", "moved=" CLASS},
    {"an earlier move still counts", MOVED("spec.accessModes") "r.spec.storageClassName=slow",
     "moved=" CLASS ",spec.accessModes"},
    {"the manifest was applied after the snapshot", TAKEN "@" DC_WR_ANNOTATION_MOVED "=" CLASS,
     ""},
    {"a deleted PVC had been moved", "data=null " TAKEN "@" DC_WR_ANNOTATION_MOVED "=" CLASS,
     "moved=" CLASS},
    {"a copy has no manifest",
     "r.spec.target.name=other r.spec.storageClassName=slow " TAKEN "@" DC_WR_ANNOTATION_MOVED
     "=" CLASS,
     ""},
    {"the PVC was created with a volumeName", STATIC, "moved=spec.volumeName"},
    {"a swap has set that", STATIC "data#" DC_WR_LABEL_UID "=q", ""},
    {"the manifest still has the first PV", STATIC MOVED("spec.volumeName"),
     "moved=spec.volumeName"},
    {"the manifest has the present PV",
     STATIC "data#" DC_WR_LABEL_UID "=q " APPLIED "='\\'volumeName\\''",
     "moved=spec.volumeName"},
    {"the manifest has no PV", STATIC APPLIED "=other", ""},
};

SCENE_TEST(every_swap_records_what_it_changes,
           RESTORE "r.status=null r.spec.target={'kind':'PersistentVolumeClaim'} "
                   "fast.kind=StorageClass data.spec=" SPEC
                   "data.spec.volumeName=old data@" DC_ANNOTATION_BOUND_BY_CONTROLLER
                   "=yes snapshot.status.volumes=[{'claimName':'data','claim':{"
                   "'metadata':{},'spec':" SPEC "}}] ",
           describe_annotation);

static void reconcile_claim(struct scene *s)
{
    const struct dc_reconciler *r = &dc_wr_applied_manifest_reconciler;
    const json_t *entry;
    size_t i;

    if (!r->selects(s->view->config, scene_get(s, "data")))
        return;
    scene_reconcile(s, r, "data");
    const json_t *patch = s->out.n_requests > 0 ? s->out.requests[0].body : NULL;

    if (patch && s->out.requests[0].verb == DC_KUBE_JSON_PATCH) {
        assert_non_null(dc_json_find(patch, "path", "/metadata/resourceVersion"));
        scene_add(s, dc_json_find(patch, "op", "remove"), "unprotected");
    }
    json_array_foreach (json_object_get(dc_json_find(patch, "op", "replace"), "value"), i,
                        entry)
        scene_add(s,
                  json_object_get(dc_json_at(entry, "fieldsV1.f:metadata.f:annotations"),
                                  "f:" DC_WR_ANNOTATION_MOVED),
                  "managed-by=%s", dc_json_str(entry, "manager"));
}

#define OF_SPEC       "'f:spec':{'f:accessModes':{}}"
#define OF_ANNOTATION "'f:metadata':{'f:annotations':{'f:" DC_WR_ANNOTATION_MOVED "':{}}}"
#define MANAGER(name, operation, fields) \
    "{'manager':'" name "','operation':'" operation "','fieldsV1':{" fields "}}"
#define MANAGERS(list) "data.metadata.managedFields=[" list "] "
#define FLUX           MANAGER("flux", "Apply", OF_SPEC)
#define RECREATED                                                          \
    "db.metadata.creationTimestamp=c pod.kind=Pod pod.metadata.name=db-0 " \
    "pod.spec.volumes=[{'persistentVolumeClaim':{'claimName':'d-db-0'}}] " \
    "db.spec.volumeClaimTemplates=[{'metadata':{'name':'d'"                \
    "},'spec':" SPEC "}] "
#define TEMPLATE "db.spec.volumeClaimTemplates.0."

static const struct scene_case only_an_applied_manifest_ends_the_protection[] = {
    {"nothing was applied", "", ""},
    {"a client-side apply", APPLIED "=manifest", "unprotected"},
    {"a server-side applier", MANAGERS(FLUX), "managed-by=flux"},
    {"only appliers of the whole manifest get the annotation",
     MANAGERS(MANAGER("labeller", "Apply", "") "," FLUX "," MANAGER(
         "helm", "Update", OF_SPEC "," OF_ANNOTATION) "," MANAGER("argo", "Apply", OF_SPEC)),
     "managed-by=flux managed-by=argo"},
    {"one of two appliers has applied",
     MANAGERS(FLUX "," MANAGER("argo", "Apply", OF_SPEC "," OF_ANNOTATION)), ""},
    {"the StatefulSet was recreated", RECREATED, "unprotected"},
    {"its controller created the PVC",
     RECREATED MANAGERS(MANAGER("kube-controller-manager", "Update", OF_SPEC)), "unprotected"},
    {"the PVC has a manifest of its own",
     RECREATED MANAGERS(MANAGER("helm", "Update", OF_SPEC)), ""},
    {"the template has the old class", RECREATED TEMPLATE CLASS "=slow", ""},
    {"it differs in a field that was not moved", RECREATED TEMPLATE "spec.accessModes=[]",
     "unprotected"},
    {"the template is that of another PVC", RECREATED TEMPLATE "metadata.name=e", ""},
    {"the StatefulSet is older than the PVC", RECREATED "db.metadata.creationTimestamp=a", ""},
    {"a restore has created it", RECREATED "db@" DC_WR_LABEL_UID "=r", ""},
    {"it is gone", RECREATED "db=null", ""},
    {"it cannot be read", RECREATED "read.statefulsets=timeout", "retries"},
    {"it is read at the second attempt", RECREATED "read.statefulsets=timeout once=true",
     "unprotected"},
};

SCENE_TEST(only_an_applied_manifest_ends_the_protection,
           "data.kind=PersistentVolumeClaim data.metadata.name=d-db-0 data.spec=" SPEC
           "data.metadata.creationTimestamp=b db.kind=StatefulSet " MOVED(CLASS),
           reconcile_claim);

static void reconcile_namespace(struct scene *s)
{
    dc_wr_protected_owners_reconciler.reconcile(s->view, scene_get(s, "n"), NULL, &s->out);
    if (s->out.n_requests == 0)
        return;
    const char *list =
        dc_json_annotation(s->out.requests[0].body, DC_WR_ANNOTATION_PROTECTED_OWNERS);

    scene_add(s, true, "%s", list ? list : "removed");
}

#define OWNED(key, uid)                                                         \
    key ".kind=PersistentVolumeClaim " key "@" DC_WR_ANNOTATION_MOVED "=x " key \
        ".metadata.ownerReferences=[{'uid':'" uid "'}] "
#define LISTED "n@" DC_WR_ANNOTATION_PROTECTED_OWNERS "='u1=data' "

static const struct scene_case the_namespace_lists_the_owners_of_protected_pvcs[] = {
    {"one owner", "", "u1=data"},
    {"it is listed", LISTED, ""},
    {"several PVCs and owners", OWNED("logs", "u1") OWNED("web", "u2"), "u1=data,u2=web"},
    {"the protection has ended", LISTED "data@" DC_WR_ANNOTATION_MOVED "=null", "removed"},
    {"the PVC was orphaned", LISTED "data.metadata.ownerReferences=null", "removed"},
    {"the PVC is being deleted", "data" DELETING, ""},
    {"a pod owns it", "data.metadata.ownerReferences.0.kind=Pod", ""},
    {"it is in another namespace", "data.metadata.namespace=other", ""},
    {"the namespace is being deleted", "n" DELETING, ""},
};

SCENE_TEST(the_namespace_lists_the_owners_of_protected_pvcs,
           "n.kind=Namespace " OWNED("data", "u1"), reconcile_namespace);
