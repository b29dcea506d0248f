// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_facts.c - which objects count as parts of a snapshot or a schedule. */
#include "schedule_scene.h"

#include "lib/test.h"
#include "runtime/move_names.h"
#include "runtime/schedule/schedule.h"
#include "snapshots/controller.h"
#include "snapshots/objects.h"

static void run_reconciler(struct scene *s, const struct dc_reconciler *r, const char *key)
{
    dc_autofree void *memory = calloc(1, r->state_size);
    struct dc_ws_context context = {0};

    s->view->context = &context;
    r->reconcile(s->view, scene_get(s, key), memory, &s->out);
    r->clear(&context, memory);
    s->out.wake_ms = 0;
    json_array_clear(s->out.events);
    scene_add_outcome(s);
}

static void reconcile_snapshot(struct scene *s)
{
    run_reconciler(s, &dc_ws_snapshot_reconciler, "s1");
    scene_add(s, true, "%s", dc_json_str(s->out.status, "phase"));
}

/* The condition has its reason already, so that no metric is counted. */
// clang-format off
#define TAKEN \
    SNAPSHOT(1) "s1.status.phase=InProgress s1.spec.deadlineSeconds=9 " \
    "s1.status.conditions=[{'type':'Ready','reason':'Ready'}] v1.kind=VolumeSnapshot " \
    "v1#" DC_WS_LABEL_UID "=s1 v1#" DC_WS_LABEL_NAME "=s1 " \
    "v1.spec.source.persistentVolumeClaimName=data " \
    "v1.status={'creationTime':'t','readyToUse':true} "
// clang-format on
#define FAILED "s1.status.phase=Failed "
#define PAUSED_COPY                                                                            \
    "s1.status.volumes=[{'claimName':'data','claimUID':'data','copyName':'c'}] "               \
    "data.kind=PersistentVolumeClaim "                                                         \
    "c.kind=PersistentVolumeClaim c.metadata.ownerReferences=[{'uid':'s1'}] "                  \
    "c@" DC_ANNOTATION_COPY_PAUSED "=yes "                                                     \
    "c.spec.dataSourceRef={'kind':'Clone','name':'c'} clone.kind=Clone clone.metadata.name=c " \
    "clone.spec={'exact':true,'source':{'name':'data'}} "

TEST(a_snapshot_trusts_and_deletes_only_its_own_volume_snapshots)
{
    static const struct scene_case rows[] = {
        {"its ready VolumeSnapshot", "", "Succeeded"},
        {"not ready", "v1.status.readyToUse=false", "InProgress"},
        {"being deleted", "v1" DELETING, "InProgress"},
        {"another snapshot's label", "v1#" DC_WS_LABEL_UID "=other", "InProgress"},
        {"of another PVC", "v1.spec.source.persistentVolumeClaimName=other", "InProgress"},
        {"a failure deletes its own", FAILED, "delete:v1 even-if-changed Failed"},
        {"but not another snapshot's", FAILED "v1#" DC_WS_LABEL_UID "=other",
         "finished Failed"},
        {"nor one without metadata",
         FAILED "s1.status.volumes.0.creationTime=t v1.metadata=null", "finished Failed"},
        {"nor one with another time", FAILED "s1.status.volumes.0.creationTime=earlier",
         "finished Failed"},
        {"a contradictory name label", FAILED "v1#" DC_WS_LABEL_NAME "=other",
         "failure Failed"},
    };

    scene_check(TAKEN, rows, DC_LEN(rows), reconcile_snapshot);
}

TEST(a_rolling_snapshot_captures_only_the_group_that_is_stopped)
{
    static const struct scene_case rows[] = {
        {"its turn", "", "create:VolumeSnapshot InProgress"},
        {"its pod is still running", "s1.status.volumes.0.group=1", "InProgress"},
        {"its pod is being stopped", "s1.status.copy.phase=Stopping", "InProgress"},
        {"a copy in its turn", PAUSED_COPY, "patch:c InProgress"},
        {"a copy of a later group", PAUSED_COPY "s1.status.volumes.0.group=1", "InProgress"},
        {"a later copy stays paused while another resumes",
         PAUSED_COPY "s1.status.volumes.1.copyName=d s1.status.volumes.1.group=1 "
                     "s1.status.volumes.1.claimName=data s1.status.volumes.1.claimUID=data "
                     "clone2.kind=Clone clone2.metadata.name=d "
                     "clone2.spec={'exact':true,'source':{'name':'data'}} "
                     "d.metadata.ownerReferences=[{'uid':'s1'}] "
                     "d.spec.dataSourceRef={'kind':'Clone','name':'d'} "
                     "d.kind=PersistentVolumeClaim d@" DC_ANNOTATION_COPY_PAUSED "=yes",
         "patch:c InProgress"},
    };

    scene_check(TAKEN "v1=null s1.status.copy={'phase':'Copying','startTime':'t'} ", rows,
                DC_LEN(rows), reconcile_snapshot);
}

static void reconcile_schedule(struct scene *s)
{
    run_reconciler(s, &dc_ws_schedule_reconciler, "db");
}

#define KEEPS_TWO                                     \
    "db.spec.snapshotsToKeep=2 db.spec.suspend=true " \
    "db.metadata.creationTimestamp=2026-01-02T00:00:00Z "
/* A snapshot of an earlier release has no status.schedule. */
#define UNMARKED                                                   \
    "s1.status.schedule=null s1.metadata.name=db-20260103-000000 " \
    "s1.metadata.creationTimestamp=2026-01-03T00:00:00Z db.status.phase=Scheduled "

TEST(a_schedule_deletes_only_its_own_snapshots)
{
    static const struct scene_case rows[] = {
        {"the oldest is deleted", "", "delete:s1"},
        {"the sequence number decides", "s1.status.schedule.number=4", "delete:s2"},
        {"no retention", "db.spec.snapshotsToKeep=null", ""},
        {"an unknown time zone", "db.spec.retention.daily=1 db.spec.timeZone=Nowhere", ""},
        {"no label", "s1.metadata.labels=null", ""},
        {"another namespace", "s1.metadata.namespace=m", ""},
        {"itself a schedule", "s1.spec.schedule=@daily", ""},
        {"another source", "s1.spec.source.name=other", ""},
        {"another schedule's UID", "s1.status.schedule.uid=other", ""},
        {"a snapshot of an earlier release", UNMARKED, "delete:db-20260103-000000"},
        {"the schedule has no status", UNMARKED "db.status=null", ""},
        {"created after the adoption ended",
         UNMARKED "db.status.adoptedUntil=2026-01-02T12:00:00Z", ""},
        {"created before the schedule",
         UNMARKED "s1.metadata.creationTimestamp=2026-01-01T00:00:00Z", ""},
        {"named before the schedule", UNMARKED "s1.metadata.name=db-20260101-000000", ""},
        {"another name prefix", UNMARKED "s1.metadata.name=mine-20260103-000000", ""},
    };

    scene_check(SCHEDULE KEEPS_TWO, rows, DC_LEN(rows), reconcile_schedule);
}

/* Gives the schedule's health at 00:30, and the minutes that it allows for a snapshot. */
static void describe_schedule(struct scene *s)
{
    const int64_t midnight_s = 86400, grace_s = 6 * 3600;

    s->view->wall_ms = (midnight_s + 1800) * 1000;
    reconcile_schedule(s);
    scene_add(
        s, true, "%s",
        dc_json_str(dc_json_find(dc_json_at(s->out.status, "conditions"), "type", "Scheduled"),
                    "reason"));
    scene_add(s, dc_json_at(s->out.status, "startingSnapshot"), "retries");
    scene_add(s, true, "%d",
              (int)((dc_time_s(s->out.status, "overdueTime") - midnight_s - grace_s) / 60));
}

#define STOPPING                                                                   \
    "db.kind=WorkloadSnapshot db.metadata.creationTimestamp=1970-01-01T12:00:00Z " \
    "db.spec={'schedule':'@daily','source':{'name':'db'},'deadlineSeconds':60} "   \
    "db.spec.copy={'timeoutSeconds':540} "                                         \
    "db.status.lastScheduleTime=1970-01-02T00:00:00Z " SNAPSHOT(1) FAILED          \
        "s1.status.readyToUse=false s1.status.volumes.0.group=2 "                  \
        "s1.status.copy={'phase':'Finished','endTime':'1970-01-02T00:01:00Z'} "
#define ROLLING "db.spec.copy.rolling=true "

TEST(a_schedule_allows_for_each_stop_and_repeats_none)
{
    static const struct scene_case rows[] = {
        {"refused before any stop", "", "LastFailed retries 10"},
        {"a rolling snapshot of three replicas", ROLLING, "LastFailed retries 30"},
        {"its first replica has not come back",
         ROLLING "s1.status.copy.group=1 s1.status.copy.stopTime=1970-01-02T00:00:10Z",
         "LastFailed 30"},
    };

    scene_check(STOPPING, rows, DC_LEN(rows), describe_schedule);
}
