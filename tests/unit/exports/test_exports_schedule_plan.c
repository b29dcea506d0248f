// SPDX-License-Identifier: Apache-2.0
/* test_exports_schedule_plan.c - which snapshot of a schedule is stored. */
#include <string.h>

#include "exports/backups/schedule.h"
#include "lib/test.h"

/* The latest snapshot is stored, and there is nothing to do. */
static struct dc_ex_scheduled calm(void)
{
    return (struct dc_ex_scheduled){.now_s = 100000,
                                    .problem = "",
                                    .problem_text = "",
                                    .next = "",
                                    .last = "db-3",
                                    .missing = "",

                                    .has_backup = true,
                                    .deadline_s = 200000,
                                    .storing = "",
                                    .child = DC_EX_CHILD_NONE,
                                    .began_s = 100000,
                                    .progress_s = 100000,
                                    .message = "",
                                    .url = DC_EX_URL_FRESH,
                                    .failure = "",
                                    .failure_text = ""};
}

static void check(const char *what, const struct dc_ex_scheduled *o,
                  enum dc_ex_schedule_action action, bool is_good, const char *reason)
{
    struct dc_ex_schedule_plan p;

    dc_ex_plan_schedule(o, &p);
    if (p.action != action || p.condition.is != is_good ||
        strcmp(p.condition.reason, reason) != 0)
        fail_msg("%s: action %d, good %d, %s", what, (int)p.action, p.condition.is,
                 p.condition.reason);
    assert_true(p.condition.message[0]);
    assert_true(p.wake_s > o->now_s);
}

#define CHECK(o, ...) check(#o ": " #__VA_ARGS__, &(o), __VA_ARGS__)

static const char *storing(const struct dc_ex_scheduled *o)
{
    struct dc_ex_schedule_plan p;

    dc_ex_plan_schedule(o, &p);
    return p.storing;
}

TEST(the_newest_snapshot_is_stored_next)
{
    struct dc_ex_scheduled o = calm();

    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
    o.next = "db-5"; /* db-4 became complete while db-3 was being stored. */
    CHECK(o, DC_EX_SCHEDULE_STORE, true, "OnSchedule");
    assert_string_equal(storing(&o), "db-5");
    o.storing = "db-4"; /* Its child export is gone. */
    assert_string_equal(storing(&o), "db-5");
    o.next = "";
    assert_string_equal(storing(&o), "");
}

/* It is also reserved at the start. */
TEST(the_url_is_reserved_before_each_backup)
{
    struct dc_ex_scheduled o = calm();

    o.url = DC_EX_URL_UNKNOWN;
    CHECK(o, DC_EX_SCHEDULE_CREDENTIALS, true, "OnSchedule");
    o.has_credentials = true;
    CHECK(o, DC_EX_SCHEDULE_RESERVE, true, "OnSchedule");
    o.url = DC_EX_URL_STALE;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
    o.next = "db-4";
    CHECK(o, DC_EX_SCHEDULE_RESERVE, true, "OnSchedule");
    o.url = DC_EX_URL_UNKNOWN;

    o.failure = "FolderTaken";
    o.failure_text = "another one stores there";
    CHECK(o, DC_EX_SCHEDULE_RESERVE, false, "FolderTaken");
    assert_string_equal(storing(&o), "");
}

/* The child is the VolumeExport of one snapshot. */
TEST(the_child_export_is_followed_until_it_ends)
{
    struct dc_ex_scheduled o = calm();

    o.next = o.storing = "db-4";
    o.child = DC_EX_CHILD_WORKS;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
    o.child = DC_EX_CHILD_FAILS;
    o.message = "the store denies access";
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Waiting");
    o.child = DC_EX_CHILD_ORPHANED; /* No later snapshot exists. */
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Waiting");
    o.child = DC_EX_CHILD_REFUSED;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "FolderTaken");
    o.next = "db-5";
    CHECK(o, DC_EX_SCHEDULE_END, false, "FolderTaken");
    o.child = DC_EX_CHILD_ORPHANED;
    CHECK(o, DC_EX_SCHEDULE_END, false, "Waiting");
    assert_string_equal(storing(&o), "db-4");
    o.child = DC_EX_CHILD_DONE;
    CHECK(o, DC_EX_SCHEDULE_END, true, "OnSchedule");
}

TEST(a_stuck_backup_is_abandoned_for_a_later_snapshot)
{
    struct dc_ex_scheduled o = calm();

    o.storing = "db-4";
    o.next = "db-5";
    o.child = DC_EX_CHILD_FAILS;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Waiting");
    o.now_s += 3601;
    CHECK(o, DC_EX_SCHEDULE_END, false, "Waiting");
    o.child = DC_EX_CHILD_WORKS;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
    o.now_s += 23 * 3600;
    CHECK(o, DC_EX_SCHEDULE_END, true, "OnSchedule");
    o.next = "db-4";
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
}

TEST(is_ready_after_a_recent_backup)
{
    struct dc_ex_scheduled o = calm();

    o.now_s = o.deadline_s + 1;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Overdue");
    o.next = o.storing = "db-4";
    o.child = DC_EX_CHILD_WORKS;
    o.progress_s = o.now_s;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Overdue");
    o = calm();
    o.missing = "data";
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "Incomplete");
    o.problem = "SourceNotReady";
    o.problem_text = "the latest snapshot failed";
    o.next = "db-4"; /* It is stored anyway. */
    CHECK(o, DC_EX_SCHEDULE_STORE, false, "SourceNotReady");
    o = calm();
    o.last = "";
    o.has_backup = false;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "OnSchedule");
    o.next = o.storing = "db-1";
    o.child = DC_EX_CHILD_WORKS;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "OnSchedule");
}

TEST(the_bucket_is_read_before_anything_is_stored)
{
    struct dc_ex_scheduled o = calm();

    o.next = "db-4";
    o.awaits_sync = true;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
    assert_string_equal(storing(&o), "");
    o.awaits_sync = false;
    o.problem = "AccessDenied";
    o.problem_text = "it may not delete";
    CHECK(o, DC_EX_SCHEDULE_STORE, false, "AccessDenied");
}

TEST(a_failed_child_export_is_not_wanted_any_more)
{
    struct dc_ex_scheduled o = calm();

    o.next = "db-4";
    o.failure = "CopyFailed";
    o.failure_text = "there is a quota";
    o.retry_s = o.now_s + 5;
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, false, "CopyFailed");
    o.now_s = o.retry_s;
    CHECK(o, DC_EX_SCHEDULE_STORE, false, "CopyFailed");
    o.next = ""; /* The failed snapshot is not wanted any more. */
    CHECK(o, DC_EX_SCHEDULE_NO_ACTION, true, "OnSchedule");
}
