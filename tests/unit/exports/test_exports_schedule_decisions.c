// SPDX-License-Identifier: Apache-2.0
/* test_exports_schedule_decisions.c - when backups count as stored, and may be deleted. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "exports/backups/schedule.h"

static const char *const children[] = {"unknown", "none",     "works", "fails",
                                       "refused", "orphaned", "done"};

static void classify_child(struct scene *s)
{
    scene_add(
        s, true, "%s",
        children[dc_ex_classify_child(dc_json_at(s->objects, "e"), dc_json_at(s->objects, "c"),
                                      !dc_json_bool(s->objects, "gone"))]);
}

#define REASON "c.status.conditions=[{'type':'Ready'}] c.status.conditions.0.reason="

TEST(a_child_is_done_only_if_its_backup_exists)
{
    static const struct scene_case rows[] = {
        {"pending without a reason", "", "fails"},
        {"no child", "c=null", "none"},
        {"no status yet", "c.status=null", "works"},
        {"succeeded", "c.status.phase=Succeeded", "done"},
        {"its snapshot is gone", "gone=true", "orphaned"},
        {"starting", REASON "Starting", "works"},
        {"copying", REASON "Copying", "works"},
        {"the prefix has an unrelated backup",
         REASON "FolderTaken e.status.snapshots=[{'name':'a'}]", "refused"},
        {"the prefix has this backup", REASON "FolderTaken e.status.snapshots=[{'name':'b'}]",
         "done"},
        {"a listed name alone proves nothing", "e.status.snapshots=[{'name':'b'}]", "fails"},
    };

    scene_check("c.status.phase=Pending c.spec.source.name=b", rows, DC_LEN(rows),
                classify_child);
}

static void judge_owner(struct scene *s)
{
    scene_add(s,
              dc_ex_may_replace_owner(dc_json_at(s->objects, "e"),
                                      dc_json_str(s->objects, "uid"), scene_get(s, "u")),
              "replace");
}

TEST(the_url_is_taken_only_from_an_export_that_is_gone)
{
    static const struct scene_case rows[] = {
        {"the owner is gone", "", "replace"},
        {"no owner is known", "uid=''", ""},
        {"the owner exists", "u.kind=VolumeExport", ""},
        {"the owner is being deleted", "u.kind=VolumeExport u" DELETING, "replace"},
        {"the url was taken from this export", "e.status.urlOwner=e", ""},
        {"its status is a copy of another's", "e.status.urlOwner=u e.status.snapshots=[{}]",
         "replace"},
        {"0.6.0 has stored a backup", "e.status.snapshots=[{}]", ""},
        {"0.6.0 has replaced an owner", "e.status.replacedOwner=x", ""},
    };

    scene_check("uid=u e.kind=VolumeExport", rows, DC_LEN(rows), judge_owner);
}

#define TEXT(field)   .field = dc_json_text_or_empty(s->objects, #field)
#define NUMBER(field) .field = dc_json_int(s->objects, #field)
#define FLAG(field)   .field = dc_json_bool(s->objects, #field)

static void plan_schedule(struct scene *s)
{
    static const char *const actions[] = {"rest", "credentials", "reserve", "store", "end"};
    static const char *const urls[] = {"unknown", "fresh", "stale"};
    struct dc_ex_scheduled o = {TEXT(problem),
                                TEXT(problem_text),
                                TEXT(next),
                                TEXT(last),
                                TEXT(missing),
                                TEXT(storing),
                                TEXT(message),
                                TEXT(failure),
                                TEXT(failure_text),
                                NUMBER(now_s),
                                NUMBER(deadline_s),
                                NUMBER(began_s),
                                NUMBER(progress_s),
                                NUMBER(retry_s),
                                FLAG(is_dormant),
                                FLAG(has_backup),
                                FLAG(child_waits),
                                FLAG(awaits_sync),
                                FLAG(has_credentials),
                                .volume_error = dc_json_str(s->objects, "volume_error"),
                                .locked = dc_json_str(s->objects, "locked"),
                                .locked_until_s = 7200};
    struct dc_ex_schedule_plan p = {0};
    char long_name[DC_CONDITION_MESSAGE_SIZE] = "";

    while (!dc_json_text_is(s->objects, "child", children[o.child]))
        o.child++;
    while (!dc_json_text_is(s->objects, "url", urls[o.url]))
        o.url++;
    if (dc_json_bool(s->objects, "long_name"))
        o.locked = memset(long_name, 'x', sizeof long_name - 1);
    dc_ex_plan_schedule(&o, &p);
    assert_non_null(memchr(p.condition.message, 0, sizeof p.condition.message));
    if (p.action != DC_EX_SCHEDULE_NO_ACTION || !o.failure[0])
        assert_int_equal(p.needs_url, p.action == DC_EX_SCHEDULE_CREDENTIALS ||
                                          p.action == DC_EX_SCHEDULE_RESERVE);
    scene_add(s, true, "%s %s", actions[p.action], p.condition.reason);
    scene_add(s, p.condition.is, "good");
    scene_add(s, dc_ex_may_delete_backups(&o, dc_json_bool(s->objects, "recovering")), "prune");
    scene_add(s, p.storing[0], "storing=%s", p.storing);
    scene_add(s, p.wake_s != o.deadline_s + 1, "wake=%lld",
              p.wake_s == INT64_MAX ? -1 : (long long)p.wake_s);
    scene_add(s, strstr(p.condition.message, "lock expires at 1970-01-01T02:00:00Z"), "locked");
    scene_add(s, !strstr(p.condition.message, dc_json_text_or_empty(s->objects, "says")), "%s",
              p.condition.message);
}

#define IDLE  "child=none url=fresh last=a has_backup=true deadline_s=7200"
#define CHILD "storing=b next=b child="

TEST(backups_are_pruned_only_at_an_idle_url_of_our_own)
{
    static const struct scene_case rows[] = {
        {"idle", "", "rest OnSchedule good prune"},
        {"a restore is reading", "recovering=true", "rest OnSchedule good"},
        {"a backup has just ended", "storing=b", "rest OnSchedule good"},
        {"a backup awaits the sync", "storing=b next=b awaits_sync=true",
         "rest OnSchedule good storing=b"},
        {"the URL is not checked yet", "url=unknown", "credentials OnSchedule good"},
        {"the URL can be reserved", "url=unknown has_credentials=true",
         "reserve OnSchedule good"},
        {"an old reservation", "url=stale", "rest OnSchedule good prune"},
        {"an old reservation before a backup", "url=stale next=b",
         "credentials OnSchedule good prune"},
        {"a new snapshot", "next=b", "store OnSchedule good prune storing=b"},
        {"a new snapshot awaits the sync", "next=b awaits_sync=true",
         "rest OnSchedule good prune"},
        {"no backup yet", "url=unknown last=''", "credentials OnSchedule"},
        {"suspended with a backup", "url=unknown is_dormant=true",
         "credentials OnSchedule good"},
        {"suspended without a backup", "url=unknown is_dormant=true last=''",
         "rest OnSchedule"},
        {"suspended with a snapshot to store", "url=unknown is_dormant=true last='' next=b",
         "credentials OnSchedule"},
        {"the child is unknown", "child=unknown next=b", "rest Waiting wake=-1"},
        {"an unknown child is never abandoned", CHILD "unknown next=c now_s=90000",
         "rest Waiting storing=b wake=-1"},
    };

    scene_check(IDLE, rows, DC_LEN(rows), plan_schedule);
}

TEST(an_upload_is_abandoned_only_if_stuck_and_superseded)
{
    static const struct scene_case rows[] = {
        {"a running upload", CHILD "works says='b is being'",
         "rest OnSchedule good storing=b wake=86401"},
        {"recent progress", CHILD "works progress_s=50000", "rest OnSchedule good storing=b"},
        {"no progress for a day", CHILD "works next=c now_s=86401",
         "end OnSchedule good storing=b"},
        {"failing for an hour", CHILD "fails next=c now_s=3600",
         "rest Waiting storing=b wake=3601"},
        {"failing for over an hour", CHILD "fails next=c now_s=3601", "end Waiting storing=b"},
        {"earlier progress extends the patience", CHILD "fails began_s=1000 progress_s=9000",
         "rest Waiting storing=b wake=17001"},
        {"the extension is at most a day", CHILD "fails began_s=-90000",
         "rest Waiting storing=b wake=86401"},
        {"failing without a later snapshot", CHILD "fails now_s=3601",
         "rest Waiting storing=b"},
        {"failing without any snapshot", CHILD "fails next='' now_s=3601",
         "rest Waiting storing=b"},
        {"the prefix is taken", CHILD "refused next=c", "end FolderTaken storing=b wake=86401"},
        {"the snapshot is gone", CHILD "orphaned next=c", "end Waiting storing=b wake=86401"},
        {"the upload is done", CHILD "done", "end OnSchedule good storing=b wake=86401"},
        {"no upload", "", "rest OnSchedule good prune"},
    };

    scene_check(IDLE " deadline_s=100000", rows, DC_LEN(rows), plan_schedule);
}

TEST(a_schedule_is_ready_only_with_a_recent_complete_backup)
{
    static const struct scene_case rows[] = {
        {"no complete backup", "has_backup=false", "rest OnSchedule prune"},
        {"a volume is missing", "missing=d", "rest Incomplete prune"},
        {"a volume could not be read", "missing=d volume_error=EIO says=EIO",
         "rest Incomplete prune"},
        {"a problem outranks that", "missing=d volume_error=EIO problem=P", "rest P prune"},
        {"a problem outranks a missing volume", "missing=d problem=P", "rest P prune"},
        {"at the deadline", "now_s=7200", "rest OnSchedule good prune"},
        {"after the deadline", "now_s=7201 says='02:00:00Z, and the schedule'",
         "rest Overdue prune wake=-1"},
        {"overdue during an upload", CHILD "works now_s=7201 says='still being'",
         "rest Overdue storing=b wake=86401"},
        {"the upload waits", CHILD "works child_waits=true message=m says='b is waiting: m'",
         "rest OnSchedule good storing=b"},
        {"overdue while the upload waits",
         CHILD "works child_waits=true message=m now_s=7201 says='b is waiting: m'",
         "rest Overdue storing=b wake=86401"},
        {"no locked backup", "locked=''", "rest OnSchedule good prune"},
        {"a deletion waits for a lock", "locked=a", "rest OnSchedule good prune locked"},
        {"a very long name", "long_name=true", "rest OnSchedule good prune"},
        {"a problem outranks a lock", "locked=a problem=P", "rest P prune"},
        {"an old failure with nothing to store", "failure=F retry_s=5",
         "rest OnSchedule good prune"},
        {"a retry is due", "failure=F next=b", "store F prune storing=b"},
        {"a retry backs off", "failure=F next=b retry_s=5", "rest F prune storing=b wake=5"},
        {"the deadline precedes the retry", "failure=F next=b retry_s=9000",
         "rest F prune storing=b"},
    };

    scene_check(IDLE, rows, DC_LEN(rows), plan_schedule);
}
