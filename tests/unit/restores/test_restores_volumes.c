// SPDX-License-Identifier: Apache-2.0
/* test_restores_volumes.c - which PVCs and PVs a restore replaces, deletes and keeps. */
#include "lib/test.h"
#include "restore_scene.h"

#define UNRECORDED VOLUME "volumeName=null "
#define PENDING    UNRECORDED "copy.status.phase=Pending "
#define FAILED     "r.status.phase=Failed r.status.stopped=false "
#define DATAVOLUME "dv.kind=DataVolume dv.metadata.name=data "
#define POPULATION                                                                     \
    "p.kind=Population p.metadata={'name':'copy','ownerReferences':[{'uid':'copy'}]} " \
    "p.status.conditions=[{'type':'Populated','message':'why'}] "
#define NO_SOURCE    PENDING POPULATION "p.status.conditions.0.reason=CloneSourceNotFound "
#define OTHER_LOST   "r.status.volumes.1.claimName=b r.status.volumes.1.volumeName=gone "
#define WRONG_SOURCE "fails: the Clone of its copy references a source other than the snapshot"
#define TOO_LATE     "fails: the snapshot was deleted before the volume was copied"
#define REUSED       VOLUME "reused=true "
#define BACKUP \
    "r.spec.snapshotName=null r.spec.backup.name=b copy.spec.dataSourceRef.kind=Import "
#define OF_PVC   VOLUME "sourceClaimName=vs clone.spec.source.kind=PersistentVolumeClaim "
#define REASON   PENDING "p.status.conditions.0.reason="
#define PREPARED "p.status.conditions.1.type=Prepared p.status.conditions.1.reason="
#define USED     "fails: a pod has used it since it was copied"
#define PAUSED   "copy@" DC_PREFIX "copy-paused=yes "
#define UNREACHABLE                                                                      \
    "fails: the new volume was provisioned where its pod cannot use it; check the free " \
    "capacity and the topology of the StorageClass"
#define NO_PV "-exists -kept -disposable"

static void describe_claims(struct scene *s)
{
    static const char *const identities[] = {"unknown", "absent", "old", "foreign", "new"};
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    const struct dc_wr_volume v = seen.volumes[0];
    scene_add(s, true, "%s", identities[v.claim.is]);
    SCENE_FLAG(s, v.claim, bound);
    SCENE_FLAG(s, v.claim, deleting);
    SCENE_FLAG(s, v.claim, refilled);
    SCENE_FLAG(s, v.claim, endangers_snapshots);
    SCENE_FLAG(s, v.claim, endangers_data);
    SCENE_FLAG(s, v, copy.exists);
    SCENE_FLAG(s, v, copy.lacks_source);
    SCENE_FLAG(s, v.copy, provisioned);
}

TEST(only_the_recorded_pvc_counts_as_the_old_one)
{
    static const struct scene_case rows[] = {
        {"the recorded PVC", "", "old bound copy.exists"},
        {"no PVC", "data=null", "-old -bound +absent"},
        {"it is being deleted", "data" DELETING, "+deleting"},
        {"it is unbound", "data.spec=null", "-bound"},
        {"it is unbound before a PV is recorded", UNRECORDED "data.spec=null", "-bound"},
        {"another UID", "data.metadata.uid=other", "-old +foreign"},
        {"no UID was recorded", VOLUME "replacedUID=null", "-old +foreign"},
        {"another UID before the stop", "data.metadata.uid=other r.status.stopped=null", ""},
        {"the restored PVC", REBOUND, "-old -copy.exists +new"},
        {"the restored PVC is Pending", REBOUND "data.status.phase=Pending",
         "-old -bound -copy.exists +new"},
        {"the new PV is bound elsewhere", REBOUND "new.spec.claimRef.uid=other",
         "-old -bound -copy.exists +new"},
        {"a DataVolume would recreate it", DATAVOLUME, "+refilled"},
        {"that DataVolume is being deleted", DATAVOLUME "dv" DELETING, ""},
        {"that DataVolume is pre-populated",
         DATAVOLUME "dv@" DC_ANNOTATION_CDI_PRE_POPULATED "=data", ""},
        {"the old PV may have snapshots", "old.spec.csi={}", "+endangers_snapshots"},
        {"the undo needs the old PV", UNDO, "+endangers_data"},
        {"the old PV is linked to the undo", UNDO LINKED, ""},
        {"no undo is wanted", UNDO "r.spec.undo.policy=Never", ""},
        {"the user retains the old PV", "old.spec." POLICY "Retain", "+endangers_data"},
        {"the copy is provisioning", POPULATION REASON "Provisioning", ""},
        {"an event reason does not mean provisioned", POPULATION REASON "CloneSourceInUse", ""},
        {"the copy is provisioned", POPULATION PENDING PREPARED "WaitingForSource",
         "+provisioned"},
        {"the old PV is bound elsewhere", UNDO "old.spec.claimRef.uid=other", ""},
        {"another UID was recorded", UNDO VOLUME "replacedUID=other", "-old +foreign"},
        {"a copy without a label", "copy.metadata=null", "-copy.exists"},
        {"another restore's copy", "copy#" DC_WR_LABEL_UID "=other", "-copy.exists"},
        {"a copy from an Import", "copy.spec.dataSourceRef.kind=Import", "-copy.exists"},
        {"the Clone is missing", "clone=null", "+copy.lacks_source"},
    };

    scene_check_differences(RESTORE, rows, DC_LEN(rows), describe_claims);
}

static void describe_new_volume(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    const struct dc_wr_volume v = seen.volumes[0];
    SCENE_FLAG(s, v.volume, exists);
    SCENE_FLAG(s, v.volume, kept);
    SCENE_FLAG(s, v.volume, disposable);
    SCENE_FLAG(s, v.volume, reserved);
    SCENE_FLAG(s, v.volume, settled);
    SCENE_FLAG(s, v.volume, handed_over);
    SCENE_FLAG(s, v.volume, set_aside);
    SCENE_FLAG(s, v.volume, dropped);
}

TEST(a_new_pv_is_disposable_only_if_no_user_can_have_had_it)
{
    static const struct scene_case rows[] = {
        {"bound to the copy", "", "exists kept disposable"},
        {"reserved for the PVC", RESERVED, "+reserved"},
        {"reserved and Released", RESERVED "new.status.phase=Released", "+reserved"},
        {"reserved with its final policy", RESERVED "new.spec." POLICY "Delete",
         "-kept +reserved +settled"},
        {"reserved, after an etcd restore", RESERVED "r@" DC_ANNOTATION_ETCD_RESTORED "=x",
         "-disposable +reserved +set_aside"},
        {"bound to the restored PVC", REBOUND, "-disposable +reserved +handed_over"},
        {"released by the restored PVC", REBOUND "new.status.phase=Released",
         "-disposable +handed_over"},
        {"after an etcd restore", "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "-disposable"},
        {"marked as kept", "new@" DC_ANNOTATION_KEPT "=x", "-disposable +set_aside"},
        {"not populated", "new.metadata=null", "-disposable"},
        {"populated in another namespace", "new@" DC_ANNOTATION_POPULATED_FROM "=m/copy",
         "-disposable"},
        {"the class retains a file system", VOLUME "reclaimPolicy=Retain",
         "-disposable +settled"},
        {"the class retains a device", VOLUME "reclaimPolicy=Retain new.spec.volumeMode=Block",
         "+settled"},
        {"the policy Delete", "new.spec." POLICY "Delete", "-kept +settled +dropped"},
        {"Delete, but linked to an undo snapshot",
         "new.spec." POLICY "Delete new@" DC_WR_ANNOTATION_UNDO "=x", "-kept +dropped"},
        {"Delete during a move", MOVE UNDO_READY "new.spec." POLICY "Delete",
         "-kept +settled +dropped"},
        {"the old PVC is gone", "data=null", ""},
        {"a move's source is gone", MOVE "data=null", "-disposable"},
        {"a move's source is being deleted", MOVE "data" DELETING, "-disposable"},
        {"the namespace is being deleted", MOVE "data=null ns.kind=Namespace ns" DELETING, ""},
        {"not recorded yet", UNRECORDED, ""},
        /* These PVs do not belong to the restore, or are about to disappear. */
        {"an unrelated PV", UNRECORDED "new.metadata=null", NO_PV},
        {"the copy is Pending", PENDING, NO_PV},
        {"no PV", "new=null", NO_PV},
        {"the PV is being deleted", "new" DELETING, NO_PV},
        {"the PV has no claimRef", "new.spec.claimRef=null", NO_PV},
        {"a PVC in another namespace", "new.spec.claimRef.namespace=m", NO_PV},
        {"another PVC", "new.spec.claimRef.name=other", NO_PV},
        {"Released with the policy Delete",
         "new.spec." POLICY "Delete new.status.phase=Released", NO_PV},
        {"Failed with the policy Delete", "new.spec." POLICY "Delete new.status.phase=Failed",
         NO_PV},
    };

    scene_check_differences(RESTORE, rows, DC_LEN(rows), describe_new_volume);
}

static void describe_problem(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    const struct dc_wr_volume v = seen.volumes[0];
    if (v.copy.problem[0])
        scene_add(s, true, "fails: %s", v.copy.problem);
    else
        scene_add(s, v.copy.wait[0], "%s", v.copy.wait);
    scene_add(s, v.copy.cordoned_node[0], "%s", v.copy.cordoned_node);
}

#define STUCK                   PENDING "memory.stuck=true p.status.failingSince=x "
#define RUNNING                 PAUSED "r.status.stopped=false r.status.fenced=false "
#define CREATING                "p.status.phase=Provisioning " PREPARED
#define NO_WORKER               REASON "WorkerUnschedulable pending.spec={} "
#define NODE(name, is_cordoned) name ".kind=Node " name ".spec.unschedulable=" #is_cordoned " "
#define ONLY_ON_B                                                                             \
    "pending.spec.nodeAffinity.required.nodeSelectorTerms=[{'matchFields':[{'key':'metadata." \
    "name','operator':'In','values':['b']}]}] "
#define NO_SNAPSHOT VOLUME "volumeSnapshotName=null clone=null "

TEST(a_copy_must_come_from_the_snapshot)
{
    static const struct scene_case rows[] = {
        {"a good copy", "", "why"},
        {"an unpopulated PV", "new.metadata=null",
         "fails: its copy is bound to a PersistentVolume that was not populated from the "
         "snapshot; remove the Available PVs of that StorageClass"},
        {"an unrelated PVC", "copy.metadata=null",
         "fails: an unrelated PVC has the name of its temporary PVC"},
        {"the Clone has another kind", "clone.spec.source.kind=PersistentVolumeClaim",
         WRONG_SOURCE},
        {"the Clone has another namespace", "clone.spec.source.namespace=m", WRONG_SOURCE},
        {"the Clone has another name", "clone.spec.source.name=other", WRONG_SOURCE},
        {"the copy is Lost", "copy.status.phase=Lost", "fails: its new volume was deleted"},
        {"an old failure of a bound copy", "p.status.phase=Failed", "why"},
        {"no copy yet", PENDING "copy=null clone=null", ""},
        {"a failure without a message", PENDING "p.status.phase=Failed",
         "fails: its copy has failed"},
        {"a failure with a message", PENDING "p.status.phase=Failed p.status.lastError=full",
         "fails: full"},
        {"the structured error wins",
         PENDING "p.status.phase=Failed p.status.lastError=remedy p.status.error.message=full",
         "fails: full"},
        {"a backup's structured error",
         BACKUP REASON "NoUsableBackup p.status.error.message=full", "fails: full"},
        {"an earlier PVC's Population", PENDING "p.status.phase=Failed copy.metadata.uid=later",
         "waiting for its temporary PVC"},
        {"populating", PENDING "p.status.phase=Filling", ""},
        {"populating with an error", PENDING "p.status.phase=Filling p.status.lastError=why",
         "why"},
        {"a deleted snapshot that is not needed", PENDING "snapshot=null", "why"},
        {"an inexact copy of a PVC", OF_PVC, WRONG_SOURCE},
        {"an exact copy of a PVC", OF_PVC "clone.spec.exact=true", "why"},
        {"a reused PV", REUSED "copy=null new.metadata=null", ""},
        {"a reused PV that is being read", REUSED,
         "fails: an export or another restore is reading its old volume"},
        {"from the chosen backup", BACKUP "new@protection.decant.dev/lineage=from=b", "why"},
        {"from another backup", BACKUP "new@protection.decant.dev/lineage=from=a",
         "fails: it is not in that backup; select the other PVCs with claimNames (--pvc)"},
        {"no usable backup", BACKUP REASON "NoUsableBackup", "fails: why"},
        {"the Import is missing", BACKUP REASON "SourceObjectNotFound", "why"},
    };

    scene_check(RESTORE POPULATION, rows, DC_LEN(rows), describe_problem);
}

TEST(a_stuck_or_disturbed_copy_fails_the_restore)
{
    static const struct scene_case rows[] = {
        {"the only node is cordoned", NO_WORKER NODE("a", false) NODE("b", true) ONLY_ON_B,
         "why b"},
        {"another node is cordoned", NO_WORKER NODE("a", true) NODE("b", false) ONLY_ON_B,
         "why"},
        {"one of two nodes is cordoned", NO_WORKER NODE("a", true) NODE("b", false), "why"},
        {"a cordon without a PV", NO_WORKER NODE("b", true) "pending=null", "why"},
        {"a cordon and another cause", NO_WORKER NODE("b", true) REASON "Other", "why"},
        {"a move's worker tolerates the cordon", MOVE NO_WORKER NODE("b", true), "why"},
        {"a backup's copy is stuck before provisioning", BACKUP STUCK NO_SNAPSHOT, "why"},
        {"it is stuck in provisioning", BACKUP STUCK NO_SNAPSHOT "p.status.phase=Provisioning",
         "fails: why"},
        {"it is provisioning normally",
         BACKUP PENDING NO_SNAPSHOT "p.status.phase=Provisioning", "why"},
        {"a snapshot's copy may stay stuck", STUCK "p.status.phase=Provisioning", "why"},
        {"a move's copy is stuck", MOVE STUCK, "fails: why"},
        {"a slow driver during a restore",
         BACKUP STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking", "why"},
        {"a slow driver during a move", MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking",
         "why"},
        {"a rejected dry run", MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DryRunRejected",
         "fails: why"},
        {"a slow driver during the stop",
         MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking r.status.stopped=true",
         "fails: why"},
        {"a slow driver behind the fence",
         MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking r.status.fenced=true",
         "fails: why"},
        {"stuck while populating", MOVE STUCK NO_SNAPSHOT RUNNING "p.status.phase=Filling",
         "fails: why"},
        {"stuck without an error", MOVE PENDING "memory.stuck=true", "why"},
        {"an error that is not stuck yet", MOVE PENDING "p.status.failingSince=x", "why"},
        {"the source is in use", MOVE REASON "CloneSourceInUse", "why"},
        {"waiting for the source", MOVE PENDING PREPARED "WaitingForSource", "why"},
        {"a pending PV is unreachable",
         MOVE PENDING PREPARED "WaitingForSource pending.spec.nodeAffinity={}", UNREACHABLE},
        {"a bound PV is unreachable", MOVE PREPARED "WaitingForSource new.spec.nodeAffinity={}",
         UNREACHABLE},
        {"an unrelated pending PV", MOVE REASON "VolumeNotNew pending.spec.nodeAffinity={}",
         "why"},
        {"a pod beside a paused copy", MOVE PENDING POD PAUSED "r.status.fenced=null", "why"},
        {"no copy before the fence", MOVE PENDING "copy=null r.status.fenced=null", ""},
        {"resumed before the fence", MOVE "r.status.fenced=null",
         "fails: its copy was resumed while pods could still write to it"},
        {"resumed before its turn", MOVE LATER,
         "fails: its copy was resumed while pods could still write to it"},
        {"paused until its turn", MOVE LATER PENDING PAUSED, "why"},
        {"a pod during a restore", POD, "why"},
        {"a pod during a move", MOVE POD, USED},
        {"a terminating pod", MOVE POD "pod" DELETING, USED},
        {"a finished pod", MOVE POD "pod.status.phase=Succeeded", USED},
        {"a finished, terminating pod", MOVE POD "pod.status.phase=Succeeded pod" DELETING,
         "why"},
        {"an unscheduled pod", MOVE POD "pod.spec.nodeName=null", "why"},
        {"no node matches the PV", MOVE "new.spec.nodeAffinity={}", UNREACHABLE},
        {"a node matches the PV", MOVE "new.spec.nodeAffinity={} a.kind=Node", "why"},
        {"the chosen node does not",
         MOVE "new.spec.nodeAffinity={} a.kind=Node " VOLUME "nodeName=b", UNREACHABLE},
        {"the source is not found yet", NO_SOURCE, "why"},
        {"the snapshot is gone", NO_SOURCE "snapshot=null", TOO_LATE},
        {"the snapshot is being deleted", NO_SOURCE "snapshot" DELETING, TOO_LATE},
    };

    scene_check(RESTORE POPULATION, rows, DC_LEN(rows), describe_problem);
}

static void describe_step(struct scene *s)
{
    static const char *const steps[] = {
        [DC_WR_STEP_UNKNOWN] = "unknown",
        [DC_WR_COPY] = "copy",
        [DC_WR_RESUME_COPY] = "resume",
        [DC_WR_WAIT_FOR_COPY] = "await copy",
        [DC_WR_RECORD_PV] = "record",
        [DC_WR_RETAIN_NEW_PV] = "retain",
        [DC_WR_COMPLETE] = "copied",
        [DC_WR_KEEP_FOR_UNDO] = "keep for undo",
        [DC_WR_KEEP_FOR_SNAPSHOTS] = "keep old",
        [DC_WR_ANNOTATE_DATA_VOLUME] = "annotate",
        [DC_WR_DELETE_COPY] = "delete copy",
        [DC_WR_WAIT_FOR_VOLUME] = "await PV",
        [DC_WR_RESERVE] = "reserve",
        [DC_WR_CREATE] = "create",
        [DC_WR_DELETE_OLD] = "delete old",
        [DC_WR_WAIT_FOR_OLD] = "await old",
        [DC_WR_WAIT_FOR_FOREIGN] = "await foreign",
        [DC_WR_WAIT_FOR_CLAIM] = "await PVC",
        [DC_WR_RESET_POLICY] = "reset policy",
        [DC_WR_KEEP_NEW_PV] = "keep new",
        [DC_WR_DELETE_NEW_PV] = "delete new",
        [DC_WR_DONE] = "done",
    };
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};

    observe_restore(s, &seen);
    /* The entry behind the last volume must not be read. */
    seen.volumes[seen.observed.n_volumes].is_pv_recorded = true;
    scene_add(s, true, "%s",
              steps[dc_wr_next_step(&seen.observed, (size_t)dc_json_int(s->objects, "index"))]);
}

TEST(nothing_is_deleted_before_the_replacement_begins)
{
    static const struct scene_case rows[] = {
        {"a complete copy", "", "copied"},
        {"no copy", UNRECORDED "copy=null", "copy"},
        {"no Clone", PENDING "clone=null", "copy"},
        {"a pending copy", PENDING, "await copy"},
        {"a paused copy", PENDING PAUSED, "await copy"},
        {"a paused copy behind the fence", PENDING PAUSED "r.status.fenced=true", "resume"},
        {"a resumed copy", PENDING "r.status.fenced=true", "await copy"},
        {"the PV is not recorded", UNRECORDED, "record"},
        {"the PV is not retained", "new.spec." POLICY "Delete", "retain"},
        {"another PV is lost", OTHER_LOST, "copied"},
        {"its group is moved", GROUP_1 "new=null", "done"},
        {"a later group's copy", LATER PENDING PAUSED, "done"},
        {"it is missing", LATER UNRECORDED "copy=null", "copy"},
        {"its Clone is missing", LATER PENDING "clone=null", "copy"},
        {"the current group's fence is up", LATER PENDING "copy=null r.status.fenced=true",
         "done"},
        {"the current group is being replaced", LATER PENDING "copy=null " REPLACING, "done"},
        {"the PVC is restored already", REBOUND, "copied"},
        {"the same with the policy Delete", REBOUND "new.spec." POLICY "Delete", "copied"},
    };

    scene_check(RESTORE, rows, DC_LEN(rows), describe_step);
}

TEST(an_old_pvc_is_deleted_only_when_all_data_is_safe)
{
    static const struct scene_case rows[] = {
        {"the copy exists", "", "delete copy"},
        {"the restore is being deleted", "r" DELETING, "delete copy"},
        {"the PV is not retained", "new.spec." POLICY "Delete", "retain"},
        {"the copy is terminating", "copy" DELETING, "await PV"},
        {"the copy is gone", "copy=null", "reserve"},
        {"the PV is reserved", RESERVED, "delete old"},
        {"the old PVC is terminating", RESERVED "data" DELETING, "await old"},
        {"the old PVC is gone", RESERVED "data=null", "create"},
        {"an unbound old PVC", "data.spec=null", "delete old"},
        {"an unrelated PVC", RESERVED "data.metadata.uid=other", "await foreign"},
        {"the old PV may have snapshots", RESERVED "old.spec.csi={}", "keep old"},
        {"a DataVolume would recreate it", RESERVED DATAVOLUME, "annotate"},
        {"the undo needs the old PV", RESERVED UNDO "old.spec.csi={}", "keep for undo"},
        {"a skipped undo still keeps it", RESERVED UNDO "r.status.undo.phase=Skipped",
         "keep for undo"},
        {"the old PV is linked", RESERVED UNDO LINKED, "delete old"},
        {"a pod still exists", RESERVED POD, "delete old"},
        {"a pending copy", PENDING, "await copy"},
        /* After the loss of a new PV, only a replacement that has begun is completed. */
        {"the new PV is lost", "new=null data=null", "done"},
        {"another PV is lost", RESERVED OTHER_LOST, "done"},
        {"a moved PVC's PV is gone", RESERVED OTHER_LOST GROUP_1 LATER, "delete old"},
        {"the old PV stays with its PVC", "new=null " UNDO, "done"},
        {"that PVC is terminating", "new=null " UNDO "data" DELETING, "keep for undo"},
        {"its PV is retained", "new=null " UNDO LINKED "data" DELETING, "done"},
        {"the second volume has no PV",
         "new=null index=1 r.status.volumes.1.claimName=data r.status.stopped=null", "done"},
        {"another PV is lost while this PVC terminates", RESERVED OTHER_LOST "data" DELETING,
         "await old"},
        {"another PV is lost after this PVC is gone", RESERVED OTHER_LOST "data=null",
         "create"},
        {"the restored PVC is bound", REBOUND, "reset policy"},
        {"the policy is reset", REBOUND "new.spec." POLICY "Delete", "done"},
        {"the restored PVC is Pending", REBOUND "data.status.phase=Pending", "await PVC"},
        {"the restored PVC was recreated", REBOUND "new.status.phase=Released", "reserve"},
        {"the restored PVC is terminating", REBOUND "new.status.phase=Released data" DELETING,
         "await PVC"},
    };

    scene_check(RESTORE REPLACING, rows, DC_LEN(rows), describe_step);
}

TEST(a_rollback_deletes_only_disposable_pvs)
{
    static const struct scene_case rows[] = {
        {"the restore is deleted", "r" DELETING, "delete new"},
        {"the restore has failed", FAILED, "delete new"},
        {"a reused PV", FAILED REUSED, "done"},
        {"a moved PVC", FAILED GROUP_1 REBOUND, "done"},
        {"the policy is Delete already", FAILED "new.spec." POLICY "Delete", "done"},
        {"but another process has begun the restore",
         FAILED "memory.restarted=true new.spec." POLICY "Delete", "delete new"},
        {"an unrecorded PV", FAILED UNRECORDED, "done"},
        {"an unrecorded PV after an etcd restore",
         FAILED UNRECORDED "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "keep new"},
        {"an unrecorded PV that is kept", FAILED UNRECORDED "new@" DC_ANNOTATION_KEPT "=x",
         "done"},
        {"an unrecorded PV of the user's PVC", FAILED UNRECORDED "new.spec.claimRef.name=data",
         "done"},
        {"no PV", FAILED "new=null", "done"},
        {"after an etcd restore", FAILED "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "keep new"},
        {"marked as kept", FAILED "new@" DC_ANNOTATION_KEPT "=x", "done"},
        {"handed over to the user", FAILED REBOUND, "reset policy"},
        {"handed over with the policy Retain", FAILED REBOUND VOLUME "reclaimPolicy=Retain",
         "done"},
    };

    scene_check(RESTORE, rows, DC_LEN(rows), describe_step);
}

static void describe_requests(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    if (dc_json_bool(s->objects, "misjudged")) {
        seen.volumes[0].claim.is = DC_WR_OLD;
        seen.volumes[0].copy.exists = seen.objects[0].copy;
    }
    dc_wr_plan_next(&seen.observed, &plan);
    (void)dc_wr_add_requests(&s->out, &seen, &plan);
    scene_add_outcome(s);
}

TEST(requests_cover_only_what_the_restore_has_recorded)
{
    static const struct scene_case rows[] = {
        {"retaining the new PV", "new.spec." POLICY "Delete",
         "patch:new checks:uid " POLICY "Retain"},
        {"deleting the copy", REPLACING, "delete:copy"},
        {"an unrelated copy despite a wrong plan",
         REPLACING "copy.metadata=null misjudged=true", "failure"},
        {"reserving the PV", REPLACING "copy=null",
         "patch:new checks:uid replaced-claim-uid=copy checks:claimRef sets:claimRef"},
        {"deleting the old PVC", REPLACING RESERVED, "delete:data"},
        {"an unrelated PVC despite a wrong plan",
         REPLACING RESERVED "data.metadata.uid=other misjudged=true", "failure"},
        {"a pod blocks the deletion", REPLACING RESERVED POD, ""},
        {"resetting the policy", REPLACING REBOUND,
         "patch:new checks:uid checks:uid checks:resourceVersion " POLICY "Delete"},
        {"a rollback", FAILED, "patch:new checks:uid checks:resourceVersion " POLICY "Delete"},
        {"a rollback of a reserved PV", FAILED RESERVED,
         "patch:new checks:uid checks:resourceVersion " POLICY "Delete sets:claimRef"},
        {"a rollback by another process", FAILED "memory.restarted=true",
         "patch:new checks:uid checks:resourceVersion kept-because=MaybeUsed kept-for=n/copy "
         "replaced-claim-uid=copy given-up=Deleted reclaim-policy=Delete " POLICY "Retain"},
        {"a rollback with the policy Retain", FAILED VOLUME "reclaimPolicy=Retain",
         "patch:new checks:uid checks:resourceVersion kept-because=MaybeShared"},
        {"the same for a reserved PV", FAILED RESERVED VOLUME "reclaimPolicy=Retain",
         "patch:new checks:uid checks:resourceVersion kept-because=MaybeShared sets:claimRef"},
        {"a rollback after an etcd restore", FAILED "r@" DC_ANNOTATION_ETCD_RESTORED "=x",
         "patch:new checks:uid checks:uid kept-because=MaybeUsed"},
        {"the same for an unrecorded PV",
         FAILED UNRECORDED "r@" DC_ANNOTATION_ETCD_RESTORED "=x new.spec." POLICY
                           "Delete new@" DC_ANNOTATION_PROVISIONED_BY "=driver",
         "patch:new checks:uid checks:uid kept-because=MaybeUsed reclaim-policy=Delete " POLICY
         "Retain"},
        {"a kept PV's copy", FAILED "new@" DC_ANNOTATION_KEPT "=x", "delete:copy"},
        {"an unrelated copy in a rollback", FAILED "new=null copy.metadata=null", ""},
    };

    scene_check(RESTORE, rows, DC_LEN(rows), describe_requests);
}

static void plan_with_unknown_fact(struct scene *s)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen = {0};
    struct dc_wr_plan plan;

    observe_restore(s, &seen);
    if (dc_json_text_is(s->objects, "unknown", "claim"))
        seen.volumes[0].claim.is = 0;
    if (dc_json_text_is(s->objects, "unknown", "workload"))
        seen.observed.workload = 0;
    if (dc_json_text_is(s->objects, "unknown", "revisions"))
        seen.observed.revisions = 0;
    dc_wr_plan_next(&seen.observed, &plan);
    scene_add(s, plan.replacing || plan.action != DC_WR_NO_ACTION, "proceeds");
}

TEST(a_zeroed_enum_permits_nothing)
{
    static const struct scene_case rows[] = {
        {"everything is known", "", "proceeds"},
        {"an unknown PVC", "unknown=claim", ""},
        {"an unknown workload", "unknown=workload", ""},
        {"unknown revisions", "unknown=revisions", ""},
    };

    scene_check(RESTORE, rows, DC_LEN(rows), plan_with_unknown_fact);
}
