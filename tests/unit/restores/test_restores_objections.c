// SPDX-License-Identifier: Apache-2.0
/* test_restores_objections.c - results that a restore needs the user's consent for. */
#include "restore_scene.h"

#include <string.h>

#include "lib/test.h"
#include "restores/metadata_loss.h"
#include "restores/mixed_ages.h"

static void describe_objection(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    const struct dc_ws_refusal *objection = &seen.observed.objection;

    observe_restore(s, &seen);
    struct dc_wr_related related = *seen.related;

    if (dc_wr_stops_users(seen.restore)) {
        related.workloads = hold_in_view(s, scene_list(s, DC_KUBE_STATEFULSET));
        seen.related = &related;
        seen.workload = NULL;
    }
    scene_add(s, !dc_wr_check_ages(&seen), "failure");
    dc_wr_check_metadata_loss(&seen);
    scene_add(s, objection->reason, "%s", objection->reason);
    scene_add(s, !strstr(objection->message, dc_json_text_or_empty(s->objects, "says")), "%s",
              objection->message);
}

#define REPLICAS                                                                               \
    "db.spec={'replicas':1,'template':{},'volumeClaimTemplates':[{'metadata':{'name':'d'}}]} " \
    "data.metadata.name=d-db-0 r.status.dataTime=b " VOLUME "claimName=d-db-0 "
#define ADDED                                                    \
    "more.kind=PersistentVolumeClaim more.metadata.name=d-db-1 " \
    "more.metadata.creationTimestamp=c "
#define LOGS    "spec.template.spec.volumes=[{'persistentVolumeClaim':{'claimName':'logs'}}] "
#define OF_PVCS "db=null r.status.workload=null r.spec.target={'kind':'PersistentVolumeClaim'} "
#define BACKUP  "snapshot=null r.spec.backup={} r.status.operation=RestoreVolumes "
#define PARTIAL "snapshot.status.excludedVolumes=[{'name':'logs','reason':'NoCSIDriver'}] "
#define ROLE(claim)                                                                        \
    "spec.template.spec.volumes=[{'name':'a','persistentVolumeClaim':{'claimName':'" claim \
    "'}}] "
#define LISTED "r.spec.claimNames=['d-db-0'] "

static const struct scene_case no_workload_starts_on_pvcs_of_mixed_age[] = {
    {"all replicas are restored", "", ""},
    {"a replica was added", "db.spec.replicas=2 " ADDED "says='lacks PVC d-db-1'", "MixedAges"},
    {"it was scaled down again", ADDED, "MixedAges"},
    {"its PVC is excluded", ADDED "r.status.unchanged=[{'name':'d-db-1'}]", ""},
    {"it has never had data", ADDED "r.status.withoutData=[{'name':'d-db-1'}]", ""},
    {"the snapshot lacks only a shared PVC", PARTIAL "r.status.unchanged=[{'name':'logs'}]",
     ""},
    {"the user allows it", ADDED "r.spec.allowMixed=true", ""},
    {"the user has selected PVCs", ADDED LISTED, ""},
    {"the command has listed them", ADDED LISTED "r.spec.allowMixed=false", "MixedAges"},
    {"a backup lacks the replica", BACKUP ADDED "more.metadata.creationTimestamp=a says=backup",
     "MixedAges"},
    {"the restored template drops a newer PVC", "db." LOGS, ""},
    {"a backup leaves the template", BACKUP "db." LOGS, "MixedAges"},
    {"the restored template needs a PVC", "r.status.workload." LOGS, "MixedAges"},
    {"a deleted workload would",
     "db=null r.status.workload." LOGS "r.status.workload.metadata.name=db "
     "r.status.workload.spec.volumeClaimTemplates=[{'metadata':{'name':'d'}}]",
     "MixedAges"},
    {"the restored PVC would be unused",
     BACKUP "db." LOGS "db.spec.volumeClaimTemplates=null r.spec.allowMixed=true says='use the "
            "restored PVC d-db-0'",
     "VolumesChanged"},
    {"the user has selected it", BACKUP "db." LOGS "db.spec.volumeClaimTemplates=null " LISTED,
     ""},
    {"no other PVC is in use", BACKUP "db.spec.volumeClaimTemplates=null", ""},
    {"the PVC of a removed replica counts as used",
     BACKUP "r.spec.allowMixed=true " VOLUME "claimName=d-db-5", ""},
    {"a volume has got another PVC meanwhile",
     BACKUP LISTED "db." ROLE("new") "r.status.workload." ROLE("old") "says='old to new'",
     "VolumesChanged"},
    {"it has not", BACKUP LISTED "db." ROLE("old") "r.status.workload." ROLE("old"), ""},
    {"a snapshot switches it back", LISTED "db." ROLE("new") "r.status.workload." ROLE("old"),
     ""},
    {"a move was continued",
     "snapshot.spec.undo={} r.status.operation=Move " ADDED "more#" DC_WR_LABEL_UID "=x", ""},
    {"a move changes no data", MOVE ADDED, ""},
    {"an undo lacks a newer replica", "snapshot.spec.undo={} " ADDED, "MixedAges"},
    {"an undo lacks a PVC that stayed",
     "snapshot.spec.undo={} " ADDED "more.metadata.creationTimestamp=b", ""},
    {"all PVCs, without the workload", OF_PVCS ADDED, "MixedAges"},
    {"a newer PVC of another workload", OF_PVCS ADDED "more.metadata.name=d-dc-1", ""},
    {"one with a longer name", OF_PVCS ADDED "more.metadata.name=d-db-0-1", ""},
    {"one without an ordinal", OF_PVCS ADDED "more.metadata.name=d-db-old", ""},
    {"a single PVC", OF_PVCS ADDED PARTIAL "r.spec.target.name=d-db-0", ""},
    {"a partial snapshot", OF_PVCS PARTIAL "says=logs", "MixedAges"},
    {"it lacks only an emptyDir",
     OF_PVCS PARTIAL "snapshot.status.excludedVolumes.0.reason=NotAClaim", ""},
};

SCENE_TEST(no_workload_starts_on_pvcs_of_mixed_age, RESTORE REPLICAS, describe_objection);

#define ACCEPTS(key)    key ".spec.acceptedLosses=['MetadataNotPreserved'] "
#define INDICATES(name) "snapshot.status.sourceIndications=[{'indication':'" name "'}] "

static const struct scene_case a_lossy_snapshot_must_have_said_so[] = {
    {"it has not", "says='owners. To accept'", "LossNotAccepted"},
    {"it has reported something else", INDICATES("LiveFiles"), "LossNotAccepted"},
    {"it has reported the loss", INDICATES("MetadataNotPreserved"), ""},
    {"it has reported untested storage", INDICATES("UntestedStorage"), ""},
    {"it has accepted the loss", ACCEPTS("snapshot"), ""},
    {"the restore accepts it", ACCEPTS("r"), ""},
    {"the restore accepts another", "r.spec.acceptedLosses=['LiveFiles']", "LossNotAccepted"},
    {"a backup has lost it already", BACKUP, ""},
    {"nothing is lost", "r.status.notPreserved=null", ""},
};

SCENE_TEST(a_lossy_snapshot_must_have_said_so, RESTORE "r.status.notPreserved=owners ",
           describe_objection);

static const struct scene_case a_new_volume_must_have_all_metadata[] = {
    {"a backup has lost owners", BACKUP "says='lose metadata: owners. To accept'",
     "LossNotAccepted"},
    {"the copy of a snapshot has", "says=--accept-loss", "LossNotAccepted"},
    {"the snapshot has accepted its own loss", ACCEPTS("snapshot"), "LossNotAccepted"},
    {"the restore accepts it", BACKUP ACCEPTS("r"), ""},
    {"an undo brings back such a volume", "r.status.volumes.0.reused=true", ""},
    {"nothing is left out", "new@" DC_ANNOTATION_LEFT_OUT "=null", ""},
};

SCENE_TEST(a_new_volume_must_have_all_metadata,
           RESTORE "new@" DC_ANNOTATION_LEFT_OUT "=owners ", describe_objection);

#define BY_POD                                                                               \
    MOVE "r.status.refusesLosses=true r.spec.move={'size':'2Gi'} "                           \
         "p.kind=PersistentVolumeClaim p.metadata={'name':'prime-copy','namespace':'decant-" \
         "volumes'} p@" DC_ANNOTATION_MODE "=worker "
#define BY_AGENT      "p@" DC_ANNOTATION_MODE "=null "
#define COMMAND(text) "says='kubectl decant move " text "'"
#define MANIFEST      "says='again with spec.acceptedLosses: [MetadataNotPreserved]'"
#define LONG_NAME     "'" TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN TEN "'"
#define TEN           "0123456789"

static const struct scene_case pods_move_files_only_if_the_loss_is_accepted[] = {
    {"a pod makes the copy", "says=trusted.*", "LossNotAccepted"},
    {"the user accepts the loss", ACCEPTS("r"), ""},
    {"the user accepts another", "r.spec.acceptedLosses=['LiveFiles']", "LossNotAccepted"},
    {"an earlier release began the move", "r.status.refusesLosses=null", ""},
    {"an agent makes the copy", BY_AGENT, ""},
    {"a pod has finished it", BY_AGENT "new@" DC_ANNOTATION_MODE "=worker", "LossNotAccepted"},
    {"a Block volume", "copy.spec.volumeMode=Block", ""},
    {"the NFS driver", "old.spec.csi={'driver':'nfs.csi.k8s.io'}", ""},
    {"the SMB driver", "old.spec.csi={'driver':'smb.csi.k8s.io'}", ""},
    {"an in-tree NFS volume", "old.spec.nfs={}", ""},
    {"another driver's share", "old.spec.csi={'driver':'x','fsType':'nfs4'}", ""},
    {"only the new volume is a share", "new.spec.nfs={}", "LossNotAccepted"},

    {"all options",
     "r.spec.claimNames=['a','b'] r.spec.storageClassName=fast r.spec.move.nodeName=n "
     "r.spec.move.accessModes=['ReadWriteMany'] "
     "r.spec.targetReadinessPolicy=StopTarget " COMMAND(
         "statefulset/db --pvc a --pvc b --storage-class fast --size 2Gi --node n "
         "--access-mode ReadWriteMany --stop --accept-loss MetadataNotPreserved -n "),
     "LossNotAccepted"},
    {"a PVC, and a decimal size",
     "r.spec.target={'kind':'PersistentVolumeClaim','name':'data'} r.spec.move.size='1.5k' "
     "r.spec.targetReadinessPolicy=FailImmediate " COMMAND("pvc/data --size 1500 --accept"),
     "LossNotAccepted"},
    {"no command has two access modes", "r.spec.move.accessModes=['a','b'] " MANIFEST,
     "LossNotAccepted"},
    {"nor lacks a destination", "r.spec.move={} r.spec.storageClassName=null " MANIFEST,
     "LossNotAccepted"},
    {"the command is too long", "r.spec.claimNames=[" LONG_NAME "," LONG_NAME "] " MANIFEST,
     "LossNotAccepted"},
};

SCENE_TEST(pods_move_files_only_if_the_loss_is_accepted, RESTORE BY_POD, describe_objection);
