// SPDX-License-Identifier: Apache-2.0
/* test_restores_volumes.c - which PVCs and PVs a restore replaces, deletes and keeps. */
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

static void only_the_recorded_pvc_counts_as_the_old_one(void **state)
{
    static const struct scene_row rows[] = {
        {"", "old bound copy.exists"},
        {"data=null", "-old -bound +absent"},
        {"data" DELETING, "+deleting"},
        {"data.spec=null", "-bound"},
        {UNRECORDED "data.spec=null", "-bound"},
        {"data.metadata.uid=other", "-old +foreign"},
        {VOLUME "replacedUID=null", "-old +foreign"},
        {"data.metadata.uid=other r.status.stopped=null", ""},
        {REBOUND, "-old -copy.exists +new"},
        {REBOUND "data.status.phase=Pending", "-old -bound -copy.exists +new"},
        {REBOUND "new.spec.claimRef.uid=other", "-old -bound -copy.exists +new"},
        {DATAVOLUME, "+refilled"},
        {DATAVOLUME "dv" DELETING, ""},
        {DATAVOLUME "dv@" DC_ANNOTATION_CDI_PRE_POPULATED "=data", ""},
        {"old.spec.csi={}", "+endangers_snapshots"},
        {UNDO, "+endangers_data"},
        {UNDO LINKED, ""},
        {UNDO "r.spec.undo.policy=Never", ""},
        {"old.spec." POLICY "Retain", "+endangers_data"},
        {POPULATION REASON "Provisioning", ""},
        {POPULATION REASON "CloneSourceInUse", ""},
        {POPULATION PENDING PREPARED "WaitingForSource", "+provisioned"},
        {UNDO "old.spec.claimRef.uid=other", ""},
        {UNDO VOLUME "replacedUID=other", "-old +foreign"},
        {"copy.metadata=null", "-copy.exists"},
        {"copy#" DC_WR_LABEL_UID "=other", "-copy.exists"},
        {"copy.spec.dataSourceRef.kind=Import", "-copy.exists"},
        {"clone=null", "+copy.lacks_source"},
    };

    (void)state;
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

static void a_new_pv_is_disposable_only_if_no_user_can_have_had_it(void **state)
{
    static const struct scene_row rows[] = {
        {"", "exists kept disposable"},
        {RESERVED, "+reserved"},
        {RESERVED "new.status.phase=Released", "+reserved"},
        {RESERVED "new.spec." POLICY "Delete", "-kept +reserved +settled"},
        {RESERVED "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "-disposable +reserved +set_aside"},
        {REBOUND, "-disposable +reserved +handed_over"},
        {REBOUND "new.status.phase=Released", "-disposable +handed_over"},
        {"r@" DC_ANNOTATION_ETCD_RESTORED "=x", "-disposable"},
        {"new@" DC_ANNOTATION_KEPT "=x", "-disposable +set_aside"},
        {"new.metadata=null", "-disposable"},
        {"new@" DC_ANNOTATION_POPULATED_FROM "=m/copy", "-disposable"},
        {VOLUME "reclaimPolicy=Retain", "-disposable +settled"},
        {VOLUME "reclaimPolicy=Retain new.spec.volumeMode=Block", "+settled"},
        {"new.spec." POLICY "Delete", "-kept +settled +dropped"},
        {"new.spec." POLICY "Delete new@" DC_WR_ANNOTATION_UNDO "=x", "-kept +dropped"},
        {MOVE UNDO_READY "new.spec." POLICY "Delete", "-kept +settled +dropped"},
        {"data=null", ""},
        {MOVE "data=null", "-disposable"},
        {MOVE "data" DELETING, "-disposable"},
        {MOVE "data=null ns.kind=Namespace ns" DELETING, ""},
        {UNRECORDED, ""},
        /* These PVs do not belong to the restore, or are about to disappear. */
        {UNRECORDED "new.metadata=null", NO_PV},
        {PENDING, NO_PV},
        {"new=null", NO_PV},
        {"new" DELETING, NO_PV},
        {"new.spec.claimRef=null", NO_PV},
        {"new.spec.claimRef.namespace=m", NO_PV},
        {"new.spec.claimRef.name=other", NO_PV},
        {"new.spec." POLICY "Delete new.status.phase=Released", NO_PV},
        {"new.spec." POLICY "Delete new.status.phase=Failed", NO_PV},
    };

    (void)state;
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
        scene_add(s, v.copy.wait[0], "%.11s", v.copy.wait);
}

#define STUCK       PENDING "memory.stuck=true p.status.failingSince=x "
#define RUNNING     PAUSED "r.status.stopped=false r.status.fenced=false "
#define CREATING    "p.status.phase=Provisioning " PREPARED
#define NO_SNAPSHOT VOLUME "volumeSnapshotName=null clone=null "

static void a_copy_must_come_from_the_snapshot(void **state)
{
    static const struct scene_row rows[] = {
        {"", "why"},
        {"new.metadata=null",
         "fails: its copy is bound to a PersistentVolume that was not populated from the "
         "snapshot; remove the Available PVs of that StorageClass"},
        {"copy.metadata=null", "fails: an unrelated PVC has the name of its temporary PVC"},
        {"clone.spec.source.kind=PersistentVolumeClaim", WRONG_SOURCE},
        {"clone.spec.source.namespace=m", WRONG_SOURCE},
        {"clone.spec.source.name=other", WRONG_SOURCE},
        {"copy.status.phase=Lost", "fails: its new volume was deleted"},
        {"p.status.phase=Failed", "why"},
        {PENDING "copy=null clone=null", ""},
        {PENDING "p.status.phase=Failed", "fails: its copy has failed"},
        {PENDING "p.status.phase=Failed p.status.lastError=full", "fails: full"},
        {PENDING "p.status.phase=Failed p.status.lastError=remedy p.status.error.message=full",
         "fails: full"},
        {BACKUP REASON "NoUsableBackup p.status.error.message=full", "fails: full"},
        {PENDING "p.status.phase=Failed copy.metadata.uid=later", "waiting for"},
        {PENDING "p.status.phase=Filling", ""},
        {PENDING "p.status.phase=Filling p.status.lastError=why", "why"},
        {PENDING "snapshot=null", "why"},
        {OF_PVC, WRONG_SOURCE},
        {OF_PVC "clone.spec.exact=true", "why"},
        {REUSED "copy=null new.metadata=null", ""},
        {REUSED, "fails: an export or another restore is reading its old volume"},
        {BACKUP "new@protection.decant.dev/lineage=from=b", "why"},
        {BACKUP "new@protection.decant.dev/lineage=from=a",
         "fails: it is not in that backup; select the other PVCs with claimNames (--pvc)"},
        {BACKUP REASON "NoUsableBackup", "fails: why"},
        {BACKUP REASON "SourceObjectNotFound", "why"},
        {BACKUP STUCK NO_SNAPSHOT, "why"},
        {BACKUP STUCK NO_SNAPSHOT "p.status.phase=Provisioning", "fails: why"},
        {BACKUP PENDING NO_SNAPSHOT "p.status.phase=Provisioning", "why"},
        {STUCK "p.status.phase=Provisioning", "why"},
        {MOVE STUCK, "fails: why"},
        {BACKUP STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking", "why"},
        {MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking", "why"},
        {MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DryRunRejected", "fails: why"},
        {MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking r.status.stopped=true",
         "fails: why"},
        {MOVE STUCK NO_SNAPSHOT RUNNING CREATING "DriverWorking r.status.fenced=true",
         "fails: why"},
        {MOVE STUCK NO_SNAPSHOT RUNNING "p.status.phase=Filling", "fails: why"},
        {MOVE PENDING "memory.stuck=true", "why"},
        {MOVE PENDING "p.status.failingSince=x", "why"},
        {MOVE REASON "CloneSourceInUse", "why"},
        {MOVE PENDING PREPARED "WaitingForSource", "why"},
        {MOVE PENDING PREPARED "WaitingForSource pending.spec.nodeAffinity={}", UNREACHABLE},
        {MOVE PREPARED "WaitingForSource new.spec.nodeAffinity={}", UNREACHABLE},
        {MOVE REASON "VolumeNotNew pending.spec.nodeAffinity={}", "why"},
        {MOVE PENDING POD PAUSED "r.status.fenced=null", "why"},
        {MOVE PENDING "copy=null r.status.fenced=null", ""},
        {MOVE "r.status.fenced=null",
         "fails: its copy was resumed while pods could still write to it"},
        {POD, "why"},
        {MOVE POD, USED},
        {MOVE POD "pod" DELETING, USED},
        {MOVE POD "pod.status.phase=Succeeded", USED},
        {MOVE POD "pod.status.phase=Succeeded pod" DELETING, "why"},
        {MOVE POD "pod.spec.nodeName=null", "why"},
        {MOVE "new.spec.nodeAffinity={}", UNREACHABLE},
        {MOVE "new.spec.nodeAffinity={} a.kind=Node", "why"},
        {MOVE "new.spec.nodeAffinity={} a.kind=Node " VOLUME "nodeName=b", UNREACHABLE},
        {NO_SOURCE, "why"},
        {NO_SOURCE "snapshot=null", TOO_LATE},
        {NO_SOURCE "snapshot" DELETING, TOO_LATE},
    };

    (void)state;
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

static void nothing_is_deleted_before_the_replacement_begins(void **state)
{
    static const struct scene_row rows[] = {
        {"", "copied"},
        {UNRECORDED "copy=null", "copy"},
        {PENDING "clone=null", "copy"},
        {PENDING, "await copy"},
        {PENDING PAUSED, "await copy"},
        {PENDING PAUSED "r.status.fenced=true", "resume"},
        {PENDING "r.status.fenced=true", "await copy"},
        {UNRECORDED, "record"},
        {"new.spec." POLICY "Delete", "retain"},
        {OTHER_LOST, "copied"},
        {REBOUND, "copied"},
        {REBOUND "new.spec." POLICY "Delete", "copied"},
    };

    (void)state;
    scene_check(RESTORE, rows, DC_LEN(rows), describe_step);
}

static void an_old_pvc_is_deleted_only_when_all_data_is_safe(void **state)
{
    static const struct scene_row rows[] = {
        {"", "delete copy"},
        {"r" DELETING, "delete copy"},
        {"new.spec." POLICY "Delete", "retain"},
        {"copy" DELETING, "await PV"},
        {"copy=null", "reserve"},
        {RESERVED, "delete old"},
        {RESERVED "data" DELETING, "await old"},
        {RESERVED "data=null", "create"},
        {"data.spec=null", "delete old"},
        {RESERVED "data.metadata.uid=other", "await foreign"},
        {RESERVED "old.spec.csi={}", "keep old"},
        {RESERVED DATAVOLUME, "annotate"},
        {RESERVED UNDO "old.spec.csi={}", "keep for undo"},
        {RESERVED UNDO "r.status.undo.phase=Skipped", "keep for undo"},
        {RESERVED UNDO LINKED, "delete old"},
        {RESERVED POD, "delete old"},
        {PENDING, "await copy"},
        /* After the loss of a new PV, only a replacement that has begun is completed. */
        {"new=null data=null", "done"},
        {RESERVED OTHER_LOST, "done"},
        {"new=null index=1 r.status.volumes.1.claimName=data r.status.stopped=null", "done"},
        {RESERVED OTHER_LOST "data" DELETING, "await old"},
        {RESERVED OTHER_LOST "data=null", "create"},
        {REBOUND, "reset policy"},
        {REBOUND "new.spec." POLICY "Delete", "done"},
        {REBOUND "data.status.phase=Pending", "await PVC"},
        {REBOUND "new.status.phase=Released", "reserve"},
        {REBOUND "new.status.phase=Released data" DELETING, "await PVC"},
    };

    (void)state;
    scene_check(RESTORE REPLACING, rows, DC_LEN(rows), describe_step);
}

static void a_rollback_deletes_only_disposable_pvs(void **state)
{
    static const struct scene_row rows[] = {
        {"r" DELETING, "delete new"},
        {FAILED, "delete new"},
        {FAILED REUSED, "done"},
        {FAILED "new.spec." POLICY "Delete", "done"},
        {FAILED UNRECORDED, "done"},
        {FAILED UNRECORDED "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "keep new"},
        {FAILED UNRECORDED "new@" DC_ANNOTATION_KEPT "=x", "done"},
        {FAILED UNRECORDED "new.spec.claimRef.name=data", "done"},
        {FAILED "new=null", "done"},
        {FAILED "r@" DC_ANNOTATION_ETCD_RESTORED "=x", "keep new"},
        {FAILED "new@" DC_ANNOTATION_KEPT "=x", "done"},
        {FAILED REBOUND, "reset policy"},
        {FAILED REBOUND VOLUME "reclaimPolicy=Retain", "done"},
    };

    (void)state;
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

static void requests_cover_only_what_the_restore_has_recorded(void **state)
{
    static const struct scene_row rows[] = {
        {"new.spec." POLICY "Delete", "patch:new ?uid " POLICY "Retain"},
        {REPLACING, "delete:copy"},
        {REPLACING "copy.metadata=null misjudged=true", "failure"},
        {REPLACING "copy=null", "patch:new ?uid ?claimRef claimRef="},
        {REPLACING RESERVED, "delete:data"},
        {REPLACING RESERVED "data.metadata.uid=other misjudged=true", "failure"},
        {REPLACING RESERVED POD, ""},
        {REPLACING REBOUND, "patch:new ?uid ?uid ?resourceVersion " POLICY "Delete"},
        {FAILED, "patch:new ?uid ?resourceVersion " POLICY "Delete"},
        {FAILED RESERVED, "patch:new ?uid ?resourceVersion " POLICY "Delete claimRef="},
        {FAILED VOLUME "reclaimPolicy=Retain",
         "patch:new ?uid ?resourceVersion kept-because=MaybeShared"},
        {FAILED RESERVED VOLUME "reclaimPolicy=Retain",
         "patch:new ?uid ?resourceVersion kept-because=MaybeShared claimRef="},
        {FAILED "r@" DC_ANNOTATION_ETCD_RESTORED "=x",
         "patch:new ?uid ?uid kept-because=MaybeUsed"},
        {FAILED UNRECORDED "r@" DC_ANNOTATION_ETCD_RESTORED "=x new.spec." POLICY
                           "Delete new@" DC_ANNOTATION_PROVISIONED_BY "=driver",
         "patch:new ?uid ?uid kept-because=MaybeUsed reclaim-policy=Delete " POLICY "Retain"},
        {FAILED "new@" DC_ANNOTATION_KEPT "=x", "delete:copy"},
        {FAILED "new=null copy.metadata=null", ""},
    };

    (void)state;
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

static void a_zeroed_enum_permits_nothing(void **state)
{
    static const struct scene_row rows[] = {
        {"", "proceeds"},
        {"unknown=claim", ""},
        {"unknown=workload", ""},
        {"unknown=revisions", ""},
    };

    (void)state;
    scene_check(RESTORE, rows, DC_LEN(rows), plan_with_unknown_fact);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_recorded_pvc_counts_as_the_old_one),
        cmocka_unit_test(a_new_pv_is_disposable_only_if_no_user_can_have_had_it),
        cmocka_unit_test(a_copy_must_come_from_the_snapshot),
        cmocka_unit_test(nothing_is_deleted_before_the_replacement_begins),
        cmocka_unit_test(an_old_pvc_is_deleted_only_when_all_data_is_safe),
        cmocka_unit_test(a_rollback_deletes_only_disposable_pvs),
        cmocka_unit_test(requests_cover_only_what_the_restore_has_recorded),
        cmocka_unit_test(a_zeroed_enum_permits_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
