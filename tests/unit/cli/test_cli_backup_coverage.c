// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/backup_coverage.c: which PVCs count as backed up. */
#include "lib/scene.h"
#include "runtime/cache_names.h"
#include "shared/volumes/backup_coverage.h"

/* Times are seconds since the epoch. The clock shows 50. */
#define AT(s) "=1970-01-01T00:00:" #s "Z "
#define FIRST "e.status.snapshots.0."
#define LAST  "e.status.snapshots.1."
#define BASE                                                                               \
    "cron.kind=WorkloadSnapshot cron.spec.schedule=daily data.kind=PersistentVolumeClaim " \
    "data.metadata.creationTimestamp" AT(                                                  \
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

    assert_true(dc_index_backups(index, scene_get(s, "e"), scene_get(s, "cron")));
    assert_true(dc_index_backups(index, scene_get(s, "once"), scene_get(s, "taken")));
    const struct dc_coverage c = dc_judge_coverage(index, scene_get(s, "data"), 50);
    scene_add(s, true, "%s", dc_coverage_name(c.state));
    scene_add(s, c.export, "by:%s", c.export);
    scene_add(s, c.deadline_s, "due@%d", (int)c.deadline_s);
    scene_add(s, c.backup, "%s@%d", c.backup, (int)c.backup_s);
    scene_add(s, c.drill_s, "drill@%d", (int)c.drill_s);
    SCENE_FLAG(s, c, is_drill_overdue);
    SCENE_FLAG(s, c, has_earlier_backups);
}

#define GOOD "Protected by:e due@50 new@30"

static void a_pvc_is_protected_by_a_recent_good_backup(void **state)
{
    static const struct scene_row rows[] = {
        {"", GOOD},
        {"cron.spec={'schedule':'@manual'}", "Unscheduled by:e new@30"},
        {"cron.kind=null", "Unscheduled by:e new@30"},
        {"cron.spec.suspend=true", "Unscheduled by:e new@30"},
        {"e.kind=null", "Unprotected"},
        {"e.metadata.namespace=other", "Unprotected"},
        {LAST "lastCopyOf=['x']", "Unprotected"},
        {"e.status.backupDeadline" AT(49), "Overdue by:e due@49 new@30"},
        {"e" DELETING, "Unscheduled by:e new@30"},
        {ALSO_IN_FIRST LAST "lastCopyOf=['x']", "Unscheduled by:e old@20"},
        {LAST "damage=truncated", "Damaged by:e due@50"},
        {LAST "access=KeyMissing", "Damaged by:e due@50"},
        {ALSO_IN_FIRST LAST "suspect=true e.status.lastBackupTime" AT(20),
         "Damaged by:e due@50 old@20"},
        {ALSO_IN_FIRST FIRST "damage=truncated e.status.backupDeadline" AT(49),
         "Overdue by:e due@49 new@30"},
        {"data.metadata.creationTimestamp" AT(31), "Unprotected has_earlier_backups"},
        {LAST "startTime" AT(09), "Unprotected has_earlier_backups"},
        {LAST "startTime" AT(10), GOOD},
        {"e.status.lastRestoreTime" AT(25), GOOD " drill@25"},
        {"e.status.lastRestoreTime" AT(10), GOOD},
        {LAST "restoreTime" AT(33) "e.status.drill.deadline" AT(50), GOOD " drill@33"},
        {ALSO_IN_FIRST FIRST "restoreTime" AT(34) LAST "restoreTime" AT(33), GOOD " drill@34"},
        {"e.status.drill.deadline" AT(49), GOOD " is_drill_overdue"},
        {OF_PVC, "Protected by:e due@50 once@40"},
        {OF_PVC "e" DELETING "once.status.push.completionTime" AT(30),
         "Unscheduled by:e new@30"},
        {OF_WORKLOAD "e.kind=null", "Unscheduled by:once once@40"},
        {OF_WORKLOAD TAKEN AT(09), "Unprotected has_earlier_backups"},
        {OF_WORKLOAD TAKEN AT(10), "Unscheduled by:once once@40"},
        {OF_WORKLOAD TAKEN AT(10) "taken.spec.undo={}", "Unprotected has_earlier_backups"},
        {OF_WORKLOAD TAKEN AT(10) "taken.spec.undo={} data.metadata.creationTimestamp" AT(01),
         "Unprotected has_earlier_backups"},
        {OF_PVC TAKEN AT(09), "Unscheduled by:once once@40"},
        {OF_WORKLOAD "once.status.push.completionTime=null", GOOD},
        {OF_WORKLOAD "once.metadata.ownerReferences=[{'kind':'VolumeExport'}]", GOOD},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), describe_coverage);
}

static void describe_usability(struct scene *s)
{
    dc_autojson json_t *index = json_object();

    assert_true(dc_index_backups(index, scene_get(s, "e"), scene_get(s, "cron")));
    const struct dc_coverage c = dc_judge_coverage(index, scene_get(s, "data"), 50);
    scene_add(s, true, "%s", dc_coverage_name(c.state));
    scene_add(s, c.backup, "captured@%d stored@%d", (int)c.capture_s, (int)c.backup_s);
    scene_add(s, c.read_error, "%s", c.read_error);
}

/* The PVC was created at 10. */
static void only_a_readable_backup_of_this_volume_protects_it(void **state)
{
    static const struct scene_row rows[] = {
        {LAST "captureTime" AT(10), "Protected captured@10 stored@30"},
        {LAST "captureTime" AT(09), "Unprotected"},
        {LAST "name=db-19700101-000001", "Unprotected"},
        {LAST "name=db-19700101-000012", "Protected captured@12 stored@30"},
        {LAST "name=db-19700101-000001 " LAST "captureTime" AT(15),
         "Protected captured@15 stored@30"},
        {"e.status.readError=SecretNotFound", "Damaged captured@25 stored@30 SecretNotFound"},
    };

    (void)state;
    scene_check(BASE LAST "startTime" AT(25), rows, DC_LEN(rows), describe_usability);
}

static void describe_failures(struct scene *s)
{
    scene_add(s, !dc_index_backups(NULL, scene_get(s, "e"), scene_get(s, "cron")), "e");
    scene_add(s, !dc_index_backups(NULL, scene_get(s, "once"), NULL), "once");
}

static void failed_allocation_is_reported(void **state)
{
    static const struct scene_row rows[] = {{OF_PVC, "e once"}, {OF_WORKLOAD, "e once"}};

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), describe_failures);
}

static void working_copies_are_left_out(void **state)
{
    static const char *const labels[] = {"app", DC_LABEL_TEMPORARY, DC_LABEL_CLAIM_UID,
                                         DC_LABEL_CACHE};

    (void)state;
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

static void a_schedule_is_as_old_as_its_last_complete_data(void **state)
{
    static const struct scene_row rows[] = {
        {LAST "captureTime" AT(25), "25"},
        {LAST "captureTime" AT(45), "30"},
        {LAST "missingVolumes=['logs'] " FIRST "captureTime" AT(15), "15"},
        {"e.status.snapshots=[] e.status.lastBackupTime" AT(28), "28"},
    };

    (void)state;
    scene_check(BASE, rows, DC_LEN(rows), describe_last_capture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pvc_is_protected_by_a_recent_good_backup),
        cmocka_unit_test(only_a_readable_backup_of_this_volume_protects_it),
        cmocka_unit_test(a_schedule_is_as_old_as_its_last_complete_data),
        cmocka_unit_test(failed_allocation_is_reported),
        cmocka_unit_test(working_copies_are_left_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
