// SPDX-License-Identifier: Apache-2.0
/* test_restores_backups.c - a restore takes its volumes from the backup, as from a snapshot. */
#include <string.h>

#include "restore_scene.h"

#include "lib/scene_server.h"
#include "lib/test.h"
#include "restores/backup.h"
#include "schedules/pvc_outcome.h"

#define NAME "db-20270102-030405"
#define CLAIM(name)                                                   \
    "{'claimName':'" name "','claim':{'metadata':{'labels':{'from':'" \
    "source'}},'spec':{'storageClassName':'earlier','resources':{}}}}"
#define USES(name) "{'persistentVolumeClaim':{'claimName':'" name "'}}"
#define CONTENTS                                                                             \
    "{'volumes':[" CLAIM("data") "," CLAIM("logs") "],'workload':{'apiVersion':'apps"        \
                                                   "/v1','kind':'StatefulSet','metadata':{'" \
                                                   "name':'db'},'spec':{'template':{'spec':" \
                                                   "{'volumes':[" USES("data") "]}}}}} "

/* The StatefulSet db and its PVC data exist, but its PVC logs has been deleted. */
#define NEW                                                                             \
    RESTORE "r.status=null copy=null db.apiVersion=apps/v1 data.spec.storageClassName=" \
            "present "
#define FROM_SNAPSHOT                                                  \
    NEW "snapshot.status=" CONTENTS "snapshot.status.readyToUse=true " \
        "snapshot.spec.source={'kind':'StatefulSet','name':'db'} "     \
        "snapshot.status.creationTime=2027-01-02T03:04:05Z "
#define FROM_BACKUP                                                                          \
    NEW "snapshot=null r.spec.snapshotName=null "                                            \
        "r.spec.backup={'name':'" NAME "','exportName':'e'} e.kind=VolumeExport "            \
        "e.spec={'source':{'name':'db'},'destination':{'s3':{'url':'u'}}} "                  \
        "listing.kind=Import listing.metadata={'name':'restore-r','generation':1,"           \
        "'ownerReferences':[{'kind':'WorkloadRestore','uid':'r'}]} listing#" DC_WR_LABEL_UID \
        "=r listing.spec.backup={'url':'u','name':'" NAME "'} "                              \
        "listing.status.conditions=[{'type':'Probed','status':'True'}] "                     \
        "listing.status.backup=" CONTENTS
#define PVCS      "db=null r.spec.target={'kind':'PersistentVolumeClaim'} "
#define TO(name)  "r.spec.target.name=" name " "
#define PICK(all) "r.spec.claimNames=[" all "] "
#define LISTED    "listing.status.backup."

/* --- The initial status --- */

static json_t *build_status(struct scene *s, struct dc_ws_refusal *refusal)
{
    const struct dc_wr_findings f = {
        .snapshot = scene_get(s, "snapshot"),
        .workload = scene_get(s, "db"),
        .claims = dc_view_hold(s->view, scene_list(s, DC_KUBE_PVC)),
        .imports = dc_view_hold(s->view, scene_list(s, DC_KUBE_IMPORT)),
        .exports = dc_view_hold(s->view, scene_list(s, DC_KUBE_VOLUMEEXPORT)),
        .volumes = s->objects};
    json_t *status = dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", refusal);

    scene_add(s, !status && !refusal->reason, "failure");
    assert_non_null(memchr(refusal->message, '\0', sizeof refusal->message));
    scene_add(s, refusal->reason, "%s", refusal->reason);
    scene_add(s, !strstr(refusal->message, dc_json_text_or_empty(s->objects, "says")), "%s",
              refusal->message);
    return status;
}

static void describe_volumes(struct scene *s)
{
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status = build_status(s, &refusal);
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        scene_add(s, true, "%s=%s", dc_json_at(volume, "replacedUID") ? "replace" : "create",
                  dc_json_str(volume, "claimName"));
        scene_add(s, dc_json_at(volume, "originalName"), "from=%s",
                  dc_json_str(volume, "originalName"));
    }
    json_array_foreach (json_object_get(status, "unchanged"), i, volume)
        scene_add(s, true, "%s=%s", dc_json_str(volume, "reason"), dc_json_str(volume, "name"));
    json_array_foreach (json_object_get(status, "withoutData"), i, volume)
        scene_add(s, true, "empty=%s", dc_json_str(volume, "name"));
    scene_add(s, dc_json_at(status, "workload") && !dc_json_at(status, "targetUID"),
              "workload=%s", dc_json_str(status, "workload.metadata.name"));
    assert_true(!status || dc_json_text_is(status, "dataTime", "2027-01-02T03:04:05Z"));
}

static const struct scene_case every_option_works_with_a_snapshot[] = {
    {"the whole workload", "", "replace=data create=logs"},
    {"all PVCs", PVCS, "replace=data create=logs"},
    {"the lost PVC is selected", PICK("'logs'"), "create=logs"},
    {"the lost PVC is the target", PVCS TO("logs"), "create=logs"},
    {"a selected PVC is not in it", PICK("'cache'") "says='contain PVC cache'",
     "ClaimNotInSnapshot"},
    {"a copy of one PVC", PVCS TO("old") PICK("'data'"), "create=old from=data"},
    {"a copy of an unspecified PVC", PVCS TO("old") "says=--pvc", "ClaimNotInSnapshot"},
    {"a copy of two PVCs", PVCS TO("old") PICK("'data','logs'"), "ClaimNotInSnapshot"},
    {"the target is one of the selected PVCs", PVCS TO("data") PICK("'data','logs'"),
     "replace=data"},
    {"a copy would replace another PVC", PVCS TO("data") PICK("'logs'"), "ClaimExists"},
    {"a deleted workload", "db=null", "replace=data create=logs workload=db"},
    {"a copy of the workload", "db=null " TO("twin"),
     "create=twin-data from=data create=twin-logs from=logs workload=twin"},
    {"a copy of another kind", "db=null r.spec.target.kind=Deployment", "WrongKind"},
    {"the workload runs", "db.spec.replicas=1 r.spec.targetReadinessPolicy=null", "TargetRuns"},
};

SCENE_TEST(every_option_works_with_a_snapshot, FROM_SNAPSHOT, describe_volumes);
SCENE_TEST_AS(every_option_works_with_a_backup, every_option_works_with_a_snapshot, FROM_BACKUP,
              describe_volumes);

#define ONLY_DATA "snapshot.status.volumes=[" CLAIM("data") "] "

static const struct scene_case the_only_volume_needs_no_selection[] = {
    {"a copy", ONLY_DATA PVCS TO("old"), "create=old from=data"},
    {"the snapshot has left out a PVC of that name",
     ONLY_DATA PVCS TO("old") "snapshot.status.excludedVolumes=[{'name':'old'}]",
     "ClaimNotInSnapshot"},
};

SCENE_TEST(the_only_volume_needs_no_selection, FROM_SNAPSHOT, describe_volumes);

#define PARTIAL        LISTED "missingVolumes=cache "
#define TEN(text)      text text text text text text text text text text
#define LONG_CLAIM     CLAIM(TEN(TEN("xx")))
#define OF_NAMESPACE   LISTED "workload=null "
#define UNBOUND        LISTED "unboundVolumes=[" CLAIM("new") "," CLAIM("next") "] "
#define EXCLUDED(name) name ".kind=PersistentVolumeClaim " name "#" DC_LABEL_EXCLUDE "='true' "
#define SCRATCH                                                                                \
    "db=null " LISTED "workload.spec.replicas=1 " LISTED                                       \
    "workload.spec.volumeClaimTemplates=[{'metadata':{'name':'d','labels':{'" DC_LABEL_EXCLUDE \
    "':'true'}}}] "
#define TEMPLATES                       \
    "db.spec.template.spec.volumes=[] " \
    "db.spec.volumeClaimTemplates=[{'metadata':{'name':'d'}}] "

static const struct scene_case the_backup_decides_which_volumes_there_are[] = {
    {"it is partial",
     PARTIAL "says='cache. To restore the others, list them in claimNames, or "
             "add: --pvc data --pvc logs'",
     "ClaimNotInSnapshot"},
    {"the message cannot list them all",
     PARTIAL LISTED "volumes=[" LONG_CLAIM "," LONG_CLAIM "," LONG_CLAIM "] says=--pvc",
     "ClaimNotInSnapshot"},
    {"a Pending replica has data by now",
     PVCS OF_NAMESPACE LISTED "volumes.1.claimName=db-0 " LISTED "unboundVolumes=[" CLAIM(
         "db-1") "] p.kind=PersistentVolumeClaim p.metadata.name=db-1 p.spec.volumeName=v",
     "MixedAges"},
    {"a claim template is excluded", SCRATCH,
     "replace=data create=logs ExcludedByLabel=d-db-0 workload=db"},
    {"it has no label",
     SCRATCH LISTED "workload.spec.volumeClaimTemplates.0.metadata.labels=null",
     "replace=data create=logs workload=db"},
    {"a copy has that template", SCRATCH TO("twin"),
     "create=twin-data from=data create=twin-logs from=logs ExcludedByLabel=d-twin-0 "
     "workload=twin"},
    {"its PVC was stored anyway", SCRATCH LISTED "volumes.1.claimName=d-db-0",
     "replace=data create=d-db-0 workload=db"},
    {"PVCs of a partial backup are selected", PARTIAL PICK("'data'"), "replace=data"},
    {"the user allows mixed ages", PARTIAL PVCS "r.spec.allowMixed=true",
     "replace=data create=logs"},
    {"one of them is the target", PARTIAL PVCS TO("logs"), "create=logs"},
    {"the target is what it lacks",
     PARTIAL PVCS TO("cache") LISTED "volumes=[" CLAIM("data") "] says=partial",
     "ClaimNotInSnapshot"},
    {"the workload has the name of a PVC", PARTIAL TO("data") "says=partial",
     "ClaimNotInSnapshot"},
    {"a workload selects its PVCs of a namespace", OF_NAMESPACE, "replace=data"},
    {"claimNames select others", OF_NAMESPACE PICK("'logs'"), "create=logs"},
    {"a workload selects the PVC of a removed replica",
     OF_NAMESPACE TEMPLATES LISTED "volumes.1.claimName=d-db-3", "create=d-db-3"},
    {"the backup is of another name", LISTED "workload.metadata.name=web", "replace=data"},
    {"the backup is of another kind", LISTED "workload.kind=Deployment", "replace=data"},
    {"the workload uses none of the PVCs", OF_NAMESPACE TEMPLATES "says='none of its PVCs'",
     "TargetExists"},
    {"there is no workload to create", OF_NAMESPACE "db=null says='only PVCs'",
     "TargetNotFound"},
    {"PVCs need no workload", OF_NAMESPACE PVCS, "replace=data create=logs"},
    {"the advice leaves out an excluded PVC",
     PARTIAL "data#" DC_LABEL_EXCLUDE "='true' says='add: --pvc logs'", "ClaimNotInSnapshot"},
    {"it lacks only an excluded PVC", PARTIAL EXCLUDED("cache"), "replace=data create=logs"},
    {"it lacks another one too", EXCLUDED("cache") LISTED "missingVolumes='cache, more'",
     "ClaimNotInSnapshot"},
    {"some PVCs had no volume", UNBOUND OF_NAMESPACE PVCS,
     "replace=data create=logs empty=new empty=next"},
    {"the target uses one of them",
     UNBOUND OF_NAMESPACE
     "db.spec.template.spec.volumes.1.persistentVolumeClaim.claimName=next",
     "replace=data empty=next"},
};

SCENE_TEST(the_backup_decides_which_volumes_there_are, FROM_BACKUP, describe_volumes);

// clang-format off
#define ROLE(name, claim) "{'name':'" name "','persistentVolumeClaim':{'claimName':'" claim "'}}"
#define NOW(a, b) "db.spec.template.spec.volumes=[" a "," b "] "
#define THEN(a, b) LISTED "workload.spec.template.spec.volumes=[" a "," b "] "
#define WITH_ROLES THEN(ROLE("a", "data"), ROLE("b", "logs"))
#define RENAMED NOW(ROLE("a", "ssd"), ROLE("b", "logs")) "ssd.kind=PersistentVolumeClaim ssd.spec={'resources':{}} "
#define EXCHANGED NOW(ROLE("a", "logs"), ROLE("b", "data"))
#define MERGED NOW(ROLE("a", "all"), ROLE("b", "all"))
#define DISPLACED NOW(ROLE("a", "logs"), "{'name':'b','emptyDir':{}}")

static const struct scene_case a_volume_goes_to_the_pvc_that_has_its_role[] = {
    {"it has another PVC", RENAMED, "replace=ssd from=data create=logs"},
    {"that PVC is selected", RENAMED PICK("'ssd'"), "replace=ssd from=data"},
    {"its earlier name is selected", RENAMED PICK("'data'"), "replace=ssd from=data"},
    {"another PVC is selected", RENAMED PICK("'logs'"), "create=logs"},
    {"two have exchanged their PVCs", EXCHANGED, "create=logs from=data replace=data from=logs"},
    {"one of those is selected", EXCHANGED PICK("'data'"), "replace=data from=logs"},
    {"the volumes were renamed", NOW(ROLE("c", "data"), ROLE("d", "logs")), "replace=data create=logs"},
    {"a shared PVC is still shared",
     THEN(ROLE("a", "data"), ROLE("b", "data")) MERGED, "create=all from=data create=logs"},
    {"it was split", THEN(ROLE("a", "data"), ROLE("b", "data")) NOW(ROLE("a", "x"), ROLE("b", "y")),
     "create=x from=data create=y from=data create=logs"},
    {"two PVCs were merged", MERGED "says='both data and logs'", "VolumesChanged"},
    {"the merged one is selected", MERGED PICK("'all'"), "VolumesChanged"},
    {"both are selected", MERGED PICK("'data','logs'"), "VolumesChanged"},
    {"the first is selected", MERGED PICK("'data'"), "create=all from=data"},
    {"the second is selected", MERGED PICK("'logs'"), "create=all from=logs"},
    {"neither is selected",
     MERGED LISTED "volumes=[" CLAIM("data") "," CLAIM("logs") "," CLAIM("cache") "] "
     PICK("'cache'"),
     "create=cache"},
    {"a volume had no PVC", THEN("{'name':'b','emptyDir':{}}", ROLE("a", "data")) RENAMED,
     "replace=ssd from=data create=logs"},
    {"a volume has the PVC of a removed one", DISPLACED, "VolumesChanged"},
    {"that PVC is selected", DISPLACED PICK("'logs'"), "create=logs from=data"},
    {"a migration was interrupted",
     RENAMED "db.status.conditions=[{'type':'ManualRecoveryRequired','status':'True'}] "
     "db.status.volumeUpdateState.volumeMigrationState.migratedVolumes=[{'volumeName':'a',"
     "'sourcePVCInfo':{'claimName':'src'},'destinationPVCInfo':{'claimName':'ssd'}}]",
     "create=src from=data create=logs"},
    {"the backup is of another workload", RENAMED LISTED "workload.metadata.name=web", "create=logs"},
};
// clang-format on

SCENE_TEST(a_volume_goes_to_the_pvc_that_has_its_role, FROM_BACKUP WITH_ROLES,
           describe_volumes);

static void describe_details(struct scene *s)
{
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status = build_status(s, &refusal);
    const json_t *import = json_object_get(status, "import"), *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        scene_add(s, true, "%s", dc_json_str(volume, "claim.spec.storageClassName"));
    scene_add(s, import, "%s/%s", dc_json_str(import, "backup.url"),
              dc_json_str(import, "backup.name"));
    scene_add(s, dc_json_at(import, "decryption"), "key=%s",
              dc_json_str(import, "decryption.secretRef"));
    scene_add(s, dc_json_at(status, "notPreserved"), "inexact");
    scene_add(s, dc_json_at(status, "dataTime"), "at=%.8s",
              dc_json_at(status, "dataTime") ? dc_json_str(status, "dataTime") + 11 : "");
    assert_null(dc_json_at(import, "backup.ifNone"));
    assert_true(!import || dc_json_bool(import, "backup.allowMixed"));
}

#define BOTH_FROM(url) "present earlier " url "/" NAME
#define BY_IMPORT                                               \
    "r.spec.backup.exportName=null r.spec.backup.importName=i " \
    "i.kind=Import i.spec.decryption.secretRef=k "              \
    "i.spec.backup={'url':'v','schedule':'db','name':'a','ifNone':'Empty'} "
#define CAPTURED(name) \
    "e.status.snapshots=[{'name':'" name "','captureTime':'2027-01-02T03:09:00Z'}] "

static const struct scene_case a_backup_is_pinned_and_never_empty[] = {
    {"an existing PVC keeps its spec", "", BOTH_FROM("u") " at=03:04:05"},
    {"the export has recorded the time", CAPTURED(NAME), BOTH_FROM("u") " at=03:09:00"},
    {"the name has no time", "r.spec.backup.name=b", "present earlier u/b"},
    {"only the export has one", "r.spec.backup.name=b " CAPTURED("b"),
     "present earlier u/b at=03:09:00"},
    {"it is encrypted", "e.spec.destination.encryption.secretRef=k",
     BOTH_FROM("u") " key=k at=03:04:05"},
    {"an Import leads to it", BY_IMPORT, BOTH_FROM("v") " key=k at=03:04:05"},
    {"the storage's snapshots lose metadata", "old.spec.csi.driver=nfs.csi.k8s.io",
     BOTH_FROM("u") " inexact at=03:04:05"},
    {"they lose none", "old.spec.csi.driver=cephfs.csi.ceph.com",
     BOTH_FROM("u") " at=03:04:05"},
    {"a Block volume has none", "old.spec.csi.driver=d old.spec.volumeMode=Block",
     BOTH_FROM("u") " at=03:04:05"},
    {"the export is gone", "e=null says='does not exist'", "BackupNotFound"},
    {"it has no bucket", "e.spec.destination=null says='does not reference'", "BackupNotFound"},
    {"the Import is gone", BY_IMPORT "i=null says='Import i'", "BackupNotFound"},
};

SCENE_TEST(a_backup_is_pinned_and_never_empty, FROM_BACKUP, describe_details);

/* --- The backup in the form of a snapshot --- */

static void describe_backup(struct scene *s)
{
    const struct dc_wr_findings f = {
        .workload = scene_get(s, "db"),
        .claims = dc_view_hold(s->view, scene_list(s, DC_KUBE_PVC)),
        .imports = dc_view_hold(s->view, scene_list(s, DC_KUBE_IMPORT)),
        .exports = dc_view_hold(s->view, scene_list(s, DC_KUBE_VOLUMEEXPORT))};
    dc_autojson json_t *described = NULL, *spec = NULL;
    struct dc_ws_refusal refusal = {0};

    described = dc_wr_describe_backup(scene_get(s, "r"), &f, &refusal);
    spec = dc_wr_build_backup_spec(scene_get(s, "r"), &f, &refusal);
    scene_add(s, (!described || !spec) && !refusal.reason, "failure");
    scene_add(s, true, "volumes=%zu", json_array_size(dc_json_at(described, "status.volumes")));
    scene_add(s, dc_json_at(described, "status.workload"), "workload");
    scene_add(s, dc_json_at(described, "status.creationTime"), "time");
    scene_add(s, dc_json_at(spec, "decryption"), "key");
    const json_t *indications = dc_json_at(described, "status.sourceIndications");
    scene_add(s, indications, "%s", dc_json_str(json_array_get(indications, 0), "indication"));
    const char *vm = dc_json_label(
        dc_json_at(json_array_get(dc_json_at(described, "status.volumes"), 0), "claim"),
        DC_LABEL_VM_STATE);

    scene_add(s, vm, "state=%s", vm);
}

static const struct scene_case no_part_of_a_backup_is_dropped[] = {
    {"a volume without a manifest", LISTED "volumes.1.claim=null", "failure volumes=0"},
    {"a workload without a spec", "db=null " LISTED "workload.spec=null", "failure volumes=0"},
    {"a workload", "e.spec.destination.encryption.secretRef=k", "volumes=2 workload time key"},
    {"a rolling backup", LISTED "rolling=true", "volumes=2 workload time Rolling"},
    {"a live backup", LISTED "liveFiles=true", "volumes=2 workload time LiveFiles"},
    {"a PVC that was split",
     THEN(ROLE("a", "data"), ROLE("b", "data")) NOW(ROLE("a", "x"), ROLE("b", "y")),
     "volumes=3 workload time"},
    {"a state PVC whose label was removed", LISTED "volumes.0.claim#" DC_LABEL_VM_STATE "=db",
     "volumes=2 workload time state=db"},
    {"one from before that label", LISTED "volumes.0.claimName=persistent-state-for-db",
     "volumes=2 workload time state=db"},
    {"a workload in a namespace", OF_NAMESPACE TEMPLATES LISTED "volumes.1.claimName=d-db-3",
     "volumes=1 workload time"},
};

SCENE_TEST(no_part_of_a_backup_is_dropped, FROM_BACKUP, describe_backup);

/* --- The listing --- */

static void reconcile_restore(struct scene *s)
{
    static const char *const milestones[] = {"phase", NULL};
    struct dc_family *finished = scene_get_counter();

    s->view->context = &finished;
    scene_reconcile_until(s, dc_restores_controller.reconcilers[0], "r", milestones);
    s->view->context = NULL;
    scene_add_status_changes(s, "r", milestones);
    scene_add_writes(s);

    const json_t *status = s->out.status ? s->out.status : dc_json_at(s->objects, "r.status");
    const json_t *complete = dc_json_find(dc_json_at(status, "conditions"), "type", "Complete");
    const char *message = dc_json_text_or_empty(complete, "message");

    scene_add(s, complete, "%s", dc_json_text_or_empty(complete, "reason"));
    scene_add(s, !strstr(message, dc_json_text_or_empty(s->objects, "says")), "%s", message);
}

#define FAILS(reason) \
    "listing.status={'conditions':[{'type':'Probed','reason':'" reason "','message':'why'}]} "
#define CHANGED "phase=Failed CopyFailed"

static const struct scene_case a_restore_begins_with_the_listing_of_its_own_backup[] = {
    {"it is ready", "", "phase=InProgress Copying"},
    {"it does not exist yet", "listing=null", "create:Import"},
    {"it has no status yet", "listing.status=null says='list of volumes'", "Copying"},
    {"the bucket is unreachable", FAILS("BucketUnreadable") "says='retrying: why'", "Copying"},
    {"the backup is damaged", FAILS("NoUsableBackup") "says='reported: why'", CHANGED},
    {"the URL is invalid", FAILS("InvalidSource") "says='Create the restore again'", CHANGED},
    {"the export is gone", "e=null", "phase=Failed BackupNotFound"},
    {"an old CRD drops the contents", "listing.status.backup=null says=CRD",
     "phase=Failed Refused"},
    {"somebody has edited it", "listing.metadata.generation=2 says=modified", CHANGED},
    {"it reads another bucket", "listing.spec.backup.url=other says=modified", CHANGED},
    {"it reads another backup", "listing.spec.backup.name=other says=modified", CHANGED},
    {"it has no owner", "listing.metadata.ownerReferences=null says=modified", CHANGED},
    {"a policy rejects it", "listing=null write.imports=denied errorBody.details.causes=[]",
     "phase=Failed Refused"},
};

SCENE_TEST(a_restore_begins_with_the_listing_of_its_own_backup, FROM_BACKUP, reconcile_restore);

static void check_overdue_listing(struct scene *s)
{
    const struct dc_wr_findings f = {
        .imports = dc_view_hold(s->view, scene_list(s, DC_KUBE_IMPORT)),
        .exports = dc_view_hold(s->view, scene_list(s, DC_KUBE_VOLUMEEXPORT))};
    struct dc_ws_refusal refusal = {0};
    const enum dc_wr_listing state = dc_wr_check_listing(scene_get(s, "r"), &f, true, &refusal);

    scene_add(s, state == DC_WR_LISTING_READY, "ready");
    scene_add(s, state == DC_WR_LISTING_REFUSED, "%s", refusal.reason);
}

static const struct scene_case a_restore_does_not_wait_for_its_bucket_forever[] = {
    {"it is still unreachable", FAILS("BucketUnreadable"), "CopyFailed"},
    {"it has just answered", "", "ready"},
};

SCENE_TEST(a_restore_does_not_wait_for_its_bucket_forever, FROM_BACKUP, check_overdue_listing);

static void clean_up_listing(struct scene *s)
{
    if (dc_wr_listing_reconciler.selects(NULL, scene_get(s, "listing")))
        scene_reconcile(s, &dc_wr_listing_reconciler, "listing");
    scene_add_writes(s);
}

static const struct scene_case the_listing_is_deleted_after_use[] = {
    {"the restore has begun", "", "delete:restore-r"},
    {"it is still waiting", "r.status=null", ""},
    {"the Import is being deleted", "listing" DELETING, ""},
    {"the Import populates a volume", "listing.spec.backup.volume=data", ""},
    {"a user has created the Import", "listing.metadata.labels=null", ""},
};

SCENE_TEST(the_listing_is_deleted_after_use, FROM_BACKUP "r.status.phase=Failed ",
           clean_up_listing);
