// SPDX-License-Identifier: Apache-2.0
/* test_restores_sources.c - how moves, restores from a backup and undos begin. */
#include "restore_scene.h"

#define ON(pv, node)                                                                       \
    pv ".spec.nodeAffinity.required.nodeSelectorTerms=[{'matchFields':[{'operator':'In','" \
       "values':['" node "']}]}] "
#define DOWN     ".spec.taints=[{'key':'node.kubernetes.io/unreachable'}] "
#define OWN_POD  POD "pod.metadata.ownerReferences=[{'uid':'db'}] pod.spec.nodeName=b "
#define TEMPLATE "db.spec.template.spec."
#define LOGS \
    TEMPLATE "volumes.1.persistentVolumeClaim.claimName=copy r.spec.claimNames=['data'] "
#define REPLICAS                                                                      \
    TEMPLATE "volumes=null db.spec.volumeClaimTemplates=[{'metadata':{'name':'d'}}] " \
             "data.metadata.name=d-db-0 copy.metadata.name=d-db-1 "                   \
             "copy.spec.storageClassName=class "
#define APART                                                                              \
    TEMPLATE "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution=[{'" \
             "labelSelector':{'matchLabels':{'app':'db'}}}] "
#define NEW                                                                                  \
    RESTORE "r.status=null db.apiVersion=apps/v1 a.kind=Node b.kind=Node "                   \
            "class.kind=StorageClass class.provisioner=d "                                   \
            "class.volumeBindingMode=WaitForFirstConsumer data.spec.storageClassName=class " \
            "data.spec.resources.requests.storage='1Gi' data.status.capacity.storage='2Gi' "

static const json_t *list(struct scene *s, enum dc_kube_kind kind)
{
    return dc_view_hold(s->view, scene_list(s, kind));
}

static void describe_start(struct scene *s)
{
    static const char *const fields[] = {"sourceClaimName", "volumeName", "reclaimPolicy",
                                         "nodeName", "claim.spec.resources.requests.storage"};
    const struct dc_wr_findings f = {.snapshot = scene_get(s, "undo"),
                                     .workload = scene_get(s, "db"),
                                     .claims = list(s, DC_KUBE_PVC),
                                     .pods = list(s, DC_KUBE_POD),
                                     .imports = list(s, DC_KUBE_IMPORT),
                                     .exports = list(s, DC_KUBE_VOLUMEEXPORT),
                                     .volumes = s->objects,
                                     .classes = list(s, DC_KUBE_STORAGECLASS),
                                     .nodes = list(s, DC_KUBE_NODE),
                                     .csi_nodes = list(s, DC_KUBE_CSINODE)};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", &refusal);
    const json_t *volume;
    size_t i;

    scene_add(s, !status, "%s", refusal.reason ? refusal.reason : "no memory");
    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        for (size_t k = 0; k < DC_LEN(fields); k++)
            scene_add(s, dc_json_at(volume, fields[k]), "%s",
                      dc_json_text_or_empty(volume, fields[k]));
        scene_add(s, dc_json_at(volume, "claim.metadata.ownerReferences"), "owned");
        scene_add(s, dc_json_annotation(json_object_get(volume, "claim"), DC_PREFIX "content"),
                  "content");
    }
    scene_add(s, dc_json_at(status, "import"), "%s/%s key=%s",
              dc_json_text_or_empty(status, "import.backup.url"),
              dc_json_text_or_empty(status, "import.backup.name"),
              dc_json_text_or_empty(status, "import.decryption.secretRef"));
    scene_add(s, dc_json_at(status, "notPreserved"), "inexact");
    assert_null(dc_json_at(status, "import.backup.ifNone"));
}

static void a_move_is_checked_before_anything_stops(void **state)
{
    static const struct scene_row rows[] = {
        {"", "data a 1Gi"},
        {"data@" DC_PREFIX "content=v1", "data a 1Gi content"},
        {"r.spec.move.size='5Mi'", "data a 5Mi"},
        {"data.spec.volumeMode=Block", "data a 2Gi"},
        {"data.spec.volumeMode=Block r.spec.move.size='1Gi'", "CannotMove"},
        {"r.spec.storageClassName=typo", "CannotMove"},
        {"data.status.phase=Pending", "CannotMove"},
        {"data.metadata.ownerReferences=[{'kind':'Pod'}]", "CannotMove"},
        {"data.metadata.ownerReferences=[{'kind':'Cluster'}]", "data a 1Gi owned"},
        {"data.metadata.ownerReferences=[{'kind':'StatefulSet'}]", "data a 1Gi"},
        {"db=null", "TargetNotFound"},
        {"data=null", "ClaimNotFound"},
        {"data" DELETING, "ClaimNotFound"},
        {"r.spec.claimNames=['copy']", "ClaimNotFound"},
        {POD, "SourceInUse"},
        {OWN_POD "b" DOWN, "NodeNotReady"},
        {ON("old", "b") "b" DOWN, "NodeNotReady"},
        {"db.spec.replicas=1 r.spec.targetReadinessPolicy=null", "TargetRuns"},
        {"db.kind=VirtualMachine r.spec.target.kind=VirtualMachine db.spec.runStrategy=Always",
         "TargetRuns"},
    };

    (void)state;
    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

static void a_move_goes_where_the_pod_can_run(void **state)
{
    static const struct scene_row rows[] = {
        {OWN_POD, "data b 1Gi"},
        {ON("old", "b"), "data b 1Gi"},
        {OWN_POD "b.spec.unschedulable=true", "data a 1Gi"},
        {OWN_POD "r.spec.move.nodeName=a", "data a 1Gi"},
        {"r.spec.move.nodeName=typo", "Unschedulable"},
        {"class.volumeBindingMode=Immediate", "data 1Gi"},
        {"class.volumeBindingMode=Immediate r.spec.move.nodeName=a", "CannotMove"},
        {TEMPLATE "nodeSelector.disk=ssd", "Unschedulable"},
        {TEMPLATE "nodeSelector.disk=ssd b#disk=ssd", "data b 1Gi"},
        {"c.kind=CSINode c.metadata.name=b c.spec.drivers=[{'name':'d'}]", "data b 1Gi"},
        {LOGS ON("new", "b"), "data b 1Gi"},
        {LOGS ON("new", "b") "r.spec.move.nodeName=a", "Unschedulable"},
        {REPLICAS, "d-db-0 a 1Gi d-db-1 b"},
        {REPLICAS APART "r.spec.move.nodeName=b", "d-db-0 b 1Gi d-db-1 b"},
        {REPLICAS APART "db.spec.template#app=db r.spec.move.nodeName=b", "Unschedulable"},
    };

    (void)state;
    scene_check(NEW MOVE, rows, DC_LEN(rows), describe_start);
}

static void a_backup_is_pinned_and_never_empty(void **state)
{
    static const struct scene_row rows[] = {
        {"data@" DC_PREFIX "content=v1", "1Gi u/b key="},
        {"e.spec.destination.encryption.secretRef=k", "1Gi u/b key=k"},
        {"e=null", "BackupNotFound"},
        {"e.spec.destination=null", "BackupNotFound"},
        {"r.spec.backup={'name':'b','importName':'i'} i.kind=Import "
         "i.spec.decryption.secretRef=k "
         "i.spec.backup={'url':'v','schedule':'s','name':'a','ifNone':'Empty'}",
         "1Gi v/b key=k"},
        {"old.spec.csi.driver=nfs.csi.k8s.io", "1Gi u/b key= inexact"},
        {"old.spec.csi.driver=d old.spec.volumeMode=Block", "1Gi u/b key="},
    };

    (void)state;
    scene_check(NEW "r.spec.backup={'name':'b','exportName':'e'} e.kind=VolumeExport "
                    "e.spec={'source':{'name':'s'},'destination':{'s3':{'url':'u'}}} ",
                rows, DC_LEN(rows), describe_start);
}

static void an_undo_reuses_only_its_own_pvs(void **state)
{
    static const struct scene_row rows[] = {
        {"", "old Delete"},
        {"old=null", "SnapshotNotReady"},
        {"old.spec.claimRef.uid=later", "SnapshotNotReady"},
        {"old@" DC_WR_ANNOTATION_UNDO "=other", "SnapshotNotReady"},
        {"old.metadata=null data.metadata.uid=data", "old Retain"},
        {"undo.status.volumes.0.volumeName=null", "new Retain"},
        {"undo.spec.hold=true", "reader"},
        {"r.spec.storageClassName=class", "reader"},
        {"r.spec.target.name=other", "reader"},
        {"reader.kind=PersistentVolumeClaim", "reader"},
    };

    (void)state;
    scene_check(
        NEW UNDO LINKED
        "db=null r.spec.target={'kind':'PersistentVolumeClaim'} data.metadata.uid=later "
        "data.spec.volumeName=new undo.status.volumes.0.claim.spec={} ",
        rows, DC_LEN(rows), describe_start);
}

static void describe_owner(struct scene *s)
{
    scene_add(s, dc_wr_is_unowned_state_pvc(scene_get(s, "data"), scene_get(s, "db")), "adopt");
}

static void an_inactive_state_pvc_is_deleted_with_its_vm(void **state)
{
    static const struct scene_row rows[] = {
        {"", ""},
        {"data.metadata.name=persistent-state-for-db-abcde", "adopt"},
        {"data.metadata.name=persistent-state-for-web-abcde", ""},
    };

    (void)state;
    scene_check(NEW, rows, DC_LEN(rows), describe_owner);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_move_is_checked_before_anything_stops),
        cmocka_unit_test(a_move_goes_where_the_pod_can_run),
        cmocka_unit_test(a_backup_is_pinned_and_never_empty),
        cmocka_unit_test(an_undo_reuses_only_its_own_pvs),
        cmocka_unit_test(an_inactive_state_pvc_is_deleted_with_its_vm),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
