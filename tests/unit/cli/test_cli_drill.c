// SPDX-License-Identifier: Apache-2.0
/* test_cli_drill.c - when decant backups drill reports success. */
#include <string.h>

#include "lib/scene.h"
#include "lib/test.h"

#include "cli/protect/backups/drill.h"

#define BEFORE "2026-01-01T00:00:00Z "
#define DURING "2026-01-02T00:00:09Z "
#define DRILL  "e.status.drill."
#define LATEST "e.status.snapshots.1."
#define OLDER  "e.status.snapshots.0."
/* The requested drill has restored the latest of two backups. */
#define FINISHED                                                                         \
    "e.kind=VolumeExport e.spec.drill.request=now " DRILL "request=now " DRILL           \
    "startTime=2026-01-02T00:00:00Z e.status.snapshots=[{'name':'mon'},{'name':'tue'}] " \
    "e.status.lastRestoreTime=" DURING LATEST "drillTime=" DURING LATEST "restoreTime=" DURING

static void describe_progress(struct scene *s)
{
    dc_autobuf struct dc_buf text = DC_BUF(1000);
    const enum cli_progress progress = backups_get_drill_progress(scene_get(s, "e"), &text);

    scene_add(s, progress == CLI_WAITS, "waits");
    scene_add(s, text.data && strstr(text.data, "wrong_key"), "with the earlier failure");
    scene_add(s, progress != CLI_WAITS, "%s: %.45s", progress == CLI_DONE ? "done" : "failed",
              text.data);
}

static const struct scene_case drills[] = {
    {"the latest backup is restored", "", "done: the drill has restored and verified tue"},
    {"an older one is restored too", OLDER "restoreTime=" DURING,
     "done: the drill has restored and verified mon tue"},
    {"the result is that of an earlier request", DRILL "request=earlier", "waits"},
    {"an older backup is still being restored", DRILL "running.backup=mon", "waits"},
    {"an earlier drill has failed",
     DRILL
     "running.backup=tue "
     "e.status.conditions=[{'type':'Proven','reason':'DrillFailed','message':'wrong_key'}]",
     "waits"},
    {"an older backup is damaged", OLDER "damage=x " OLDER "drillTime=" DURING,
     "failed: backup mon cannot be restored: x"},
    {"damage that this drill has not tested", OLDER "damage=x " OLDER "drillTime=" BEFORE,
     "done: the drill has restored and verified tue"},
    {"the drill has no result", DRILL "failure.message=quota", "failed: quota"},
    {"only an earlier drill has restored a backup", "e.status.lastRestoreTime=" BEFORE,
     "failed: the latest backup was deleted during the dril"},
    {"the schedule of drills is invalid",
     "e.status.conditions=[{'type':'Proven','reason':'InvalidSchedule','message':'typo'}]",
     "failed: typo"},
    {"an outdated CRD has dropped the request", "e.spec.drill.request=null",
     "failed: the VolumeExport has no spec.drill.request. E"},
};

SCENE_TEST(drills, FINISHED, describe_progress);
