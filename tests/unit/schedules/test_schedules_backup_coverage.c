// SPDX-License-Identifier: Apache-2.0
/* schedules/backup_coverage.c: which PVCs count as backed up. */
#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/cache_names.h"
#include "schedules/backup_coverage.h"
#include "schedules/pvc_outcome.h"

/* Times are seconds since the epoch. The clock shows 50. */
#define AT(s) "=1970-01-01T00:00:" #s "Z "
#define FIRST "e.status.snapshots.0."
#define LAST  "e.status.snapshots.1."
#define BASE                                                                               \
    "cron.kind=WorkloadSnapshot cron.spec.schedule=daily data.kind=PersistentVolumeClaim " \
    "data.spec.volumeName=v data.metadata.creationTimestamp" AT(                           \
        10) "e.kind=VolumeExport "                                                         \
            "e.status.snapshots=[{'name':'old'},{'name':'new','lastCopyOf':['x','data']}]" \
            " " FIRST "completionTime" AT(20) LAST "completionTime" AT(                    \
                30) "e.status.lastBackupTime" AT(30) "e.status.backupDeadline" AT(50)
#define ALSO_IN_FIRST FIRST "lastCopyOf=['data'] "
#define ONCE                                                     \
    "once.kind=VolumeExport once.metadata.creationTimestamp" AT( \
        35) "once.status.push.completionTime" AT(40)
#define OF_PVC      ONCE "once.spec.source={'kind':'PersistentVolumeClaim','name':'data'} "
#define OF_WORKLOAD ONCE "once.status.push.volumes=[{'name':'x'},{'name':'data'}] "
#define TAKEN       "e.kind=null taken.kind=WorkloadSnapshot taken.status.creationTime"

static void describe_coverage(struct scene *s)
{
    dc_autojson json_t *index = json_object();

    dc_index_backups(index, scene_get(s, "e"), scene_get(s, "cron"));
    dc_index_backups(index, scene_get(s, "once"), scene_get(s, "taken"));
    const struct dc_coverage c = dc_judge_coverage(index, scene_get(s, "data"), 50);
    scene_add(s, true, "%s", dc_coverage_name(c.state));
    scene_add(s, c.export, "by:%s", c.export);
    scene_add(s, c.deadline_s, "due@%d", (int)c.deadline_s);
    scene_add(s, c.backup, "%s@%d", c.backup, (int)c.backup_s);
    scene_add(s, c.drill_s, "drill@%d", (int)c.drill_s);
    scene_add(s, c.losses, "losses");
    scene_add(s, c.has_live_files, "live");
    SCENE_FLAG(s, c, is_drill_overdue);
    SCENE_FLAG(s, c, has_earlier_backups);
}

#define EXCLUDED "data#" DC_LABEL_EXCLUDE "='true' "
#define GOOD     "Protected by:e due@50 new@30"

static const struct scene_case a_pvc_is_protected_by_a_recent_good_backup[] = {
    {"a recent scheduled backup", "", GOOD},
    {"a live backup", LAST "liveFiles=true", GOOD " live"},
    {"a manual schedule", "cron.spec={'schedule':'@manual'}", "Unscheduled by:e new@30"},
    {"a deleted schedule", "cron.kind=null", "Unscheduled by:e new@30"},
    {"a suspended schedule", "cron.spec.suspend=true", "Unscheduled by:e new@30"},
    {"no export", "e.kind=null", "Unprotected"},
    {"a Pending PVC", "e.kind=null data.spec.volumeName=null", "NoData"},
    {"it replaces one that was backed up",
     "data.spec.volumeName=null data.metadata.creationTimestamp" AT(45),
     "Unprotected has_earlier_backups"},
    {"an excluded PVC", EXCLUDED "e.kind=null", "Excluded"},
    {"an earlier backup has it", EXCLUDED ALSO_IN_FIRST LAST "lastCopyOf=['x']",
     "Excluded by:e old@20"},
    {"a schedule backs it up by name", EXCLUDED, GOOD},
    {"an export in another namespace", "e.metadata.namespace=other", "Unprotected"},
    {"a backup of other PVCs", LAST "lastCopyOf=['x']", "Unprotected"},
    {"the deadline has passed", "e.status.backupDeadline" AT(49), "Overdue by:e due@49 new@30"},
    {"the export is being deleted", "e" DELETING, "Unscheduled by:e new@30"},
    {"only an earlier backup has the PVC", ALSO_IN_FIRST LAST "lastCopyOf=['x']",
     "Unscheduled by:e old@20"},
    {"a damaged backup", LAST "damage=truncated", "Damaged by:e due@50"},
    {"a degraded backup", LAST "losses=['LiveFiles']", "Degraded by:e due@50 losses"},
    {"a degraded backup after a good one",
     ALSO_IN_FIRST LAST "losses=['LiveFiles'] e.status.lastBackupTime" AT(20),
     "Degraded by:e due@50 old@20 losses"},
    {"a good backup after a degraded one", ALSO_IN_FIRST FIRST "losses=['LiveFiles']", GOOD},
    {"a degraded single export",
     OF_WORKLOAD "e.kind=null once.status.push.losses=['LiveFiles']",
     "Degraded by:once losses"},
    {"two degraded exports",
     OF_WORKLOAD LAST "losses=['LiveFiles'] once.status.push.losses=['LiveFiles']",
     "Degraded by:e due@50 losses"},
    {"an export that omits files",
     OF_PVC "e.kind=null once.status.contents=[{'leftOut':'files beside disk.img (1): a'}]",
     "Unprotected"},
    {"a missing key", LAST "access=KeyMissing", "Damaged by:e due@50"},
    {"a suspect backup after a good one",
     ALSO_IN_FIRST LAST "suspect=true e.status.lastBackupTime" AT(20),
     "Damaged by:e due@50 old@20"},
    {"an overdue backup after a damaged one",
     ALSO_IN_FIRST FIRST "damage=truncated e.status.backupDeadline" AT(49),
     "Overdue by:e due@49 new@30"},
    {"the PVC is newer than the backup", "data.metadata.creationTimestamp" AT(31),
     "Unprotected has_earlier_backups"},
    {"the backup began before the PVC existed", LAST "startTime" AT(09),
     "Unprotected has_earlier_backups"},
    {"the backup began when the PVC was created", LAST "startTime" AT(10), GOOD},
    {"a drill of the schedule", "e.status.lastRestoreTime" AT(25), GOOD " drill@25"},
    {"a drill before the PVC existed", "e.status.lastRestoreTime" AT(10), GOOD},
    {"a drill of this backup", LAST "restoreTime" AT(33) "e.status.drill.deadline" AT(50),
     GOOD " drill@33"},
    {"a later drill of an earlier backup",
     ALSO_IN_FIRST FIRST "restoreTime" AT(34) LAST "restoreTime" AT(33), GOOD " drill@34"},
    {"an overdue drill", "e.status.drill.deadline" AT(49), GOOD " is_drill_overdue"},
    {"a newer single export of the PVC", OF_PVC, "Protected by:e due@50 once@40"},
    {"the newer of two unscheduled exports", OF_PVC "e" DELETING,
     "Unscheduled by:once once@40"},
    {"an equally old single export",
     OF_PVC "e" DELETING "once.status.push.completionTime" AT(30), "Unscheduled by:e new@30"},
    {"only a single export of the workload", OF_WORKLOAD "e.kind=null",
     "Unscheduled by:once once@40"},
    {"that export has skipped the volume",
     OF_WORKLOAD "e.kind=null once.status.push.volumes.1.error=x", "Unprotected"},
    {"its snapshot is older than the PVC", OF_WORKLOAD TAKEN AT(09),
     "Unprotected has_earlier_backups"},
    {"its snapshot is as old as the PVC", OF_WORKLOAD TAKEN AT(10),
     "Unscheduled by:once once@40"},
    {"an undo snapshot", OF_WORKLOAD TAKEN AT(10) "taken.spec.undo={}",
     "Unprotected has_earlier_backups"},
    {"an undo snapshot that is newer than the PVC",
     OF_WORKLOAD TAKEN AT(10) "taken.spec.undo={} data.metadata.creationTimestamp" AT(01),
     "Unprotected has_earlier_backups"},
    {"a PVC's export ignores a snapshot", OF_PVC TAKEN AT(09), "Unscheduled by:once once@40"},
    {"an unfinished single export", OF_WORKLOAD "once.status.push.completionTime=null", GOOD},
    {"the child export of a schedule",
     OF_WORKLOAD "once.metadata.ownerReferences=[{'kind':'VolumeExport'}]", GOOD},
};

SCENE_TEST(a_pvc_is_protected_by_a_recent_good_backup, BASE, describe_coverage);

static void describe_usability(struct scene *s)
{
    dc_autojson json_t *index = json_object();

    dc_index_backups(index, scene_get(s, "e"), scene_get(s, "cron"));
    const struct dc_coverage c = dc_judge_coverage(index, scene_get(s, "data"), 50);
    scene_add(s, true, "%s", dc_coverage_name(c.state));
    scene_add(s, c.backup, "captured@%d stored@%d", (int)c.capture_s, (int)c.backup_s);
    scene_add(s, c.read_error, "%s", c.read_error);
}

/* The PVC was created at 10. */
static const struct scene_case only_a_readable_backup_of_this_volume_protects_it[] = {
    {"captured when the PVC was created", LAST "captureTime" AT(10),
     "Protected captured@10 stored@30"},
    {"captured before that", LAST "captureTime" AT(09), "Unprotected"},
    {"the name has an earlier time", LAST "name=db-19700101-000001", "Unprotected"},
    {"the name has a later time", LAST "name=db-19700101-000012",
     "Protected captured@12 stored@30"},
    {"the capture time overrides the name",
     LAST "name=db-19700101-000001 " LAST "captureTime" AT(15),
     "Protected captured@15 stored@30"},
    {"the bucket cannot be read", "e.status.readError=SecretNotFound",
     "Damaged captured@25 stored@30 SecretNotFound"},
};

SCENE_TEST(only_a_readable_backup_of_this_volume_protects_it, BASE LAST "startTime" AT(25),
           describe_usability);

TEST(ephemeral_volumes_are_left_out)
{
    dc_autojson json_t *claim =
        json_pack("{s{ss s[{ss ss sb}]}}", "metadata", "name", "job-v", "ownerReferences",
                  "kind", "Pod", "name", "job", "controller", true);

    assert_false(dc_claim_needs_backup(claim));
}

TEST(working_copies_are_left_out)
{
    static const char *const labels[] = {"app", DC_LABEL_TEMPORARY, DC_LABEL_CLAIM_UID,
                                         DC_LABEL_CACHE};

    for (size_t i = 0; i < DC_LEN(labels); i++) {
        dc_autojson json_t *claim =
            json_pack("{s{s{ss}}}", "metadata", "labels", labels[i], "x");

        assert_int_equal(dc_claim_needs_backup(claim), i == 0);
    }
}

static void describe_last_capture(struct scene *s)
{
    const json_t *export = scene_get(s, "e");

    scene_add(s, true, "%d",
              (int)dc_get_last_capture_time(export, dc_json_at(export, "status.snapshots")));
}

static const struct scene_case a_schedule_is_as_old_as_its_last_complete_data[] = {
    {"captured before it was stored", LAST "captureTime" AT(25), "25"},
    {"a capture time after the completion", LAST "captureTime" AT(45), "30"},
    {"the latest backup is partial", LAST "missingVolumes=['logs'] " FIRST "captureTime" AT(15),
     "15"},
    {"the latest backup is degraded", LAST "losses=['LiveFiles'] " FIRST "captureTime" AT(15),
     "15"},
    {"no backup is listed", "e.status.snapshots=[] e.status.lastBackupTime" AT(28), "28"},
};

SCENE_TEST(a_schedule_is_as_old_as_its_last_complete_data, BASE, describe_last_capture);
