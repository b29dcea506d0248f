// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_plan.c - the next action for a DataImportCron, and its status. */
#include <string.h>

#include "base/num.h"
#include "importcrons/plan.h"
#include "lib/test.h"

#define HOUR 3600
#define NOON (1000 * 24 * HOUR + 12 * HOUR) /* Noon on an arbitrary day. */

#define IMAGE(name_, used_, step_, deleting_, needed_)                    \
    {                                                                     \
        .name = (name_), .used = (used_), .problem = "", .step = (step_), \
        .deleting = (deleting_), .needed = (needed_)                      \
    }

static const char *const actions[] = {
    [DC_IC_NO_ACTION] = "rest",
    [DC_IC_START_POLL] = "start poll",
    [DC_IC_WRITE_DIGEST] = "write digest",
    [DC_IC_END_POLL] = "end poll",
    [DC_IC_CREATE_DATASOURCE] = "create datasource",
    [DC_IC_CREATE_IMAGE] = "create image",
    [DC_IC_TOUCH_IMAGE] = "touch image",
    [DC_IC_MOVE_DATASOURCE] = "move datasource",
    [DC_IC_REMOVE_IMAGE] = "remove image",
    [DC_IC_CREATE_SNAPSHOT] = "create snapshot",
    [DC_IC_REMOVE_CLAIM] = "remove claim",
};

/* An up-to-date cron: "0 * * * *" polled at noon, and that version is in use. */
static struct dc_ic_observed make_settled(void)
{
    struct dc_ic_observed o = {
        .now_s = NOON + 60,
        .schedule_problem = "",
        .last_poll_s = NOON,
        .digest = "sha256:new",
        .poll = {.digest = "", .problem = ""},
        .datasource = {.state = DC_IC_OWN, .name = "os", .cron = "cron", .image = "os-new"},
        .has_image = true,
        .image = {.name = "os-new", .used = "2026-03", .problem = "", .step = DC_IC_COMPLETE},
        .refusal = "",
        .keep = 3,
    };
    struct dc_err err = {0};

    assert_int_equal(dc_schedule_parse("0 * * * *", &o.schedule, &err), 0);
    return o;
}

static void expect(const struct dc_ic_observed *o, const char *action, const char *up_to_date)
{
    struct dc_ic_plan p;

    dc_ic_plan_next(o, &p);
    assert_string_equal(actions[p.action], action);
    assert_string_equal(p.up_to_date.reason, up_to_date);
    assert_int_equal(p.up_to_date.is, strcmp(up_to_date, "UpToDate") == 0);
}

/* --- Polls --- */

TEST(a_poll_starts_when_it_is_due_or_requested)
{
    static const struct {
        const char *name;
        const char *schedule;
        int64_t last, asked, now;
        const char *action;
        int64_t wake;
    } rows[] = {
        {"the first poll", "0 * * * *", 0, 0, NOON, "start poll", 0},
        {"not due yet", "0 * * * *", NOON, 0, NOON + 60, "rest", NOON + HOUR},
        {"due", "0 * * * *", NOON, 0, NOON + HOUR, "start poll", NOON + HOUR},
        {"requested for the scheduled time", "0 * * * *", NOON, NOON + HOUR, NOON + 60, "rest",
         NOON + HOUR},
        {"requested for after the scheduled time", "0 * * * *", NOON, NOON + 9 * HOUR,
         NOON + 60, "rest", NOON + HOUR},
        {"requested for an earlier time", "0 * * * *", NOON, NOON + 30, NOON + 60, "start poll",
         NOON + 30},
        {"requested at the time of the last poll", "0 * * * *", NOON, NOON, NOON, "start poll",
         NOON},
        {"requested before the last poll", "0 * * * *", NOON, NOON - 1, NOON + 60, "rest",
         NOON + HOUR},
        {"the first poll without a schedule", "", 0, 0, NOON, "start poll", 0},
        {"no further poll without a schedule", "", NOON, 0, NOON + 9 * HOUR, "rest",
         DC_SCHEDULE_NEVER},
        {"requested without a schedule", "", NOON, NOON + 30, NOON + 60, "start poll",
         NOON + 30},
        {"requested for later without a schedule", "", NOON, NOON + 90, NOON + 60, "rest",
         NOON + 90},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observed o = make_settled();
        struct dc_err err = {0};
        struct dc_ic_plan p;

        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_schedule_parse(rows[i].schedule, &o.schedule, &err), 0);
        o.last_poll_s = rows[i].last;
        o.asked_s = rows[i].asked;
        o.now_s = rows[i].now;
        dc_ic_plan_next(&o, &p);
        if (strcmp(actions[p.action], rows[i].action) != 0 || p.wake_s != rows[i].wake)
            fail_msg("%s: %s, wake at %lld", rows[i].name, actions[p.action],
                     (long long)p.wake_s);
    }
}

TEST(polls_of_different_crons_are_spread_over_time)
{
    struct dc_ic_observed o = make_settled();
    struct dc_ic_plan p;

    o.spread = 500;
    dc_ic_plan_next(&o, &p);
    assert_int_equal(p.next_poll_s, NOON + HOUR + 30);
    o.schedule = (struct dc_schedule){.timed = true, .every_s = 100};
    dc_ic_plan_next(&o, &p);
    assert_int_equal(p.next_poll_s, NOON + 105);
}

TEST(a_poll_is_started_recorded_and_ended)
{
    static const struct {
        const char *name;
        enum dc_ic_poll state;
        const char *digest;
        int64_t asked, now;
        const char *action;
    } rows[] = {
        {"just before the timeout", DC_IC_POLL_RUNNING, "", 0, NOON + HOUR + 599, "rest"},
        {"at the timeout", DC_IC_POLL_RUNNING, "", 0, NOON + HOUR + 600, "end poll"},
        {"just before a requested poll", DC_IC_POLL_RUNNING, "", NOON + HOUR + 9,
         NOON + HOUR + 8, "rest"},
        {"a requested poll ends the running one", DC_IC_POLL_RUNNING, "", NOON + HOUR + 9,
         NOON + HOUR + 9, "end poll"},
        {"a new digest", DC_IC_POLL_FOUND, "sha256:other", 0, NOON + HOUR, "write digest"},
        {"the same digest, but the next time is not recorded", DC_IC_POLL_FOUND, "sha256:new",
         0, NOON + HOUR, "write digest"},
        {"the digest and the next time are recorded", DC_IC_POLL_FOUND, "sha256:new",
         NOON + 2 * HOUR, NOON + HOUR, "end poll"},
        {"the request preceded this poll", DC_IC_POLL_FOUND, "sha256:new", NOON + 30,
         NOON + HOUR, "write digest"},
        {"a user has requested another poll meanwhile", DC_IC_POLL_FOUND, "sha256:new",
         NOON + HOUR + 5, NOON + HOUR + 6, "end poll"},
        {"the poll is already ending", DC_IC_POLL_ENDING, "", 0, NOON + HOUR, "rest"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observed o = make_settled();
        struct dc_ic_plan p;

        print_message("%s\n", rows[i].name);
        o.poll.state = rows[i].state;
        o.poll.begun_s = NOON + HOUR;
        o.poll.digest = rows[i].digest;
        o.asked_s = rows[i].asked;
        o.now_s = rows[i].now;
        dc_ic_plan_next(&o, &p);
        if (strcmp(actions[p.action], rows[i].action) != 0)
            fail_msg("%s: %s", rows[i].name, actions[p.action]);
        assert_int_equal(p.last_poll_s, rows[i].state == DC_IC_POLL_FOUND ? NOON + HOUR : NOON);
    }
}

/* The poll belongs to another cron, which may delete it at any time. */
TEST(a_shared_poll_counts_once_its_digest_is_recorded)
{
    static const struct {
        const char *name;
        enum dc_ic_poll state;
        const char *digest;
        int64_t asked, now;
        const char *action;
        int64_t last;
    } rows[] = {
        {"its owner may still end it", DC_IC_POLL_RUNNING, "", 0, NOON + HOUR + 600, "rest",
         NOON},
        {"its owner has not ended it in time", DC_IC_POLL_RUNNING, "", 0, NOON + HOUR + 630,
         "start poll", NOON},
        {"a new digest", DC_IC_POLL_FOUND, "sha256:other", 0, NOON + HOUR, "write digest",
         NOON},
        {"the same digest, but the next time is not recorded", DC_IC_POLL_FOUND, "sha256:new",
         0, NOON + HOUR, "write digest", NOON},
        {"the digest and the next time are recorded", DC_IC_POLL_FOUND, "sha256:new",
         NOON + 2 * HOUR, NOON + HOUR, "rest", NOON + HOUR},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ic_observed o = make_settled();
        struct dc_ic_plan p;

        o.poll.state = rows[i].state;
        o.poll.shared = true;
        o.poll.begun_s = NOON + HOUR;
        o.poll.digest = rows[i].digest;
        o.asked_s = rows[i].asked;
        o.now_s = rows[i].now;
        dc_ic_plan_next(&o, &p);
        if (strcmp(actions[p.action], rows[i].action) != 0 || p.last_poll_s != rows[i].last)
            fail_msg("%s: %s, last %lld", rows[i].name, actions[p.action],
                     (long long)p.last_poll_s);
    }
}

TEST(a_single_failed_poll_is_not_reported)
{
    struct dc_ic_observed o = make_settled();
    struct dc_ic_plan p;

    o.poll.state = DC_IC_POLL_RUNNING;
    o.poll.begun_s = o.now_s = NOON + HOUR;
    o.poll.problem = "no answer";
    dc_ic_plan_next(&o, &p);
    assert_string_equal(p.warning, "PollFailed");
    expect(&o, "rest", "UpToDate");
    o.now_s = NOON + 2 * HOUR - 1;
    o.poll.begun_s = o.now_s;
    expect(&o, "rest", "UpToDate");
    o.now_s = o.poll.begun_s = NOON + 2 * HOUR;
    expect(&o, "rest", "PollFailed");
    /* Before the first digest is known, the cron cannot be up to date. */
    o.digest = "";
    o.has_image = false;
    expect(&o, "rest", "NoDigest");
    dc_ic_plan_next(&o, &p);
    assert_string_equal(p.up_to_date.message, "no answer");
}

/*
 * Either no agent responds, so there is no error to report, or the next scheduled poll is far
 * away.
 */
TEST(an_overdue_poll_is_reported_as_failed)
{
    struct dc_ic_observed o = make_settled();
    struct dc_err err = {0};

    assert_int_equal(dc_schedule_parse("@yearly", &o.schedule, &err), 0);
    o.poll.state = DC_IC_POLL_RUNNING;
    o.asked_s = NOON + 60;
    o.now_s = o.poll.begun_s = o.asked_s + HOUR - 1;
    expect(&o, "rest", "UpToDate");
    o.now_s++;
    expect(&o, "rest", "PollFailed");
    /* Restored with the digest in its annotation, and without its status. */
    o.last_poll_s = o.asked_s = 0;
    o.created_s = NOON;
    expect(&o, "rest", "PollFailed");
}

/* --- Images --- */

TEST(an_obstacle_to_an_import_is_reported)
{
    struct dc_ic_observed o = make_settled();

    o.datasource.image = "os-old";
    o.datasource.refusal = "denied by a policy";
    expect(&o, "move datasource", "Outdated");
    o.has_image = false;
    o.name_taken = true;
    expect(&o, "rest", "Outdated");
}

TEST(a_new_digest_is_imported_and_then_published)
{
    struct dc_ic_observed o = make_settled();

    expect(&o, "rest", "UpToDate");
    o.datasource.image = "os-old";
    o.has_image = false;
    expect(&o, "create image", "Outdated");
    o.refusal = "exceeded quota";
    expect(&o, "create image", "Outdated");
    o.has_image = true;
    o.image.step = DC_IC_WAITING;
    expect(&o, "rest", "ImportProgressing");
    o.image.step = DC_IC_RUNNING;
    expect(&o, "rest", "ImportProgressing");
    o.image.step = DC_IC_FAILED;
    expect(&o, "rest", "ImportProgressing");
    o.image.step = DC_IC_COMPLETE;
    expect(&o, "move datasource", "UpToDate");
    o.datasource.image = "os-new";
    expect(&o, "rest", "UpToDate");
    /* A user has deleted it, so it is imported again when it is gone. */
    o.image.deleting = true;
    expect(&o, "rest", "ImportProgressing");
}

TEST(only_a_datasource_of_this_cron_is_updated)
{
    struct dc_ic_observed o = make_settled();

    o.datasource.image = "os-old";
    o.datasource.state = DC_IC_NO_DATASOURCE;
    expect(&o, "create datasource", "UpToDate");
    o.datasource.state = DC_IC_UNMANAGED;
    expect(&o, "rest", "UpToDate");
    o.datasource.state = DC_IC_OTHER_CRON;
    o.last_poll_s = 0;
    expect(&o, "rest", "ErrDataSourceAlreadyManaged");
}

TEST(each_import_step_has_its_progressing_reason)
{
    static const char *const reasons[] = {
        [DC_IC_WAITING] = "ImportScheduled",
        [DC_IC_RUNNING] = "ImportProgressing",
        [DC_IC_FAILED] = "ImportFailed",
        [DC_IC_COMPLETE] = "NoImport",
    };

    for (unsigned step = DC_IC_WAITING; step < DC_LEN(reasons); step++) {
        struct dc_ic_observed o = make_settled();
        struct dc_ic_plan p;

        o.image.step = (enum dc_ic_step)step;
        dc_ic_plan_next(&o, &p);
        assert_string_equal(p.progressing.reason, reasons[step]);
        assert_int_equal(p.progressing.is, step == DC_IC_RUNNING);
    }
}

TEST(an_invalid_spec_is_reported_and_nothing_is_done)
{
    struct dc_ic_observed o = make_settled();

    o.schedule_problem = "minute \"60\"";
    expect(&o, "rest", "InvalidSchedule");
    o.schedule_problem = "";
    o.image_stream = true;
    o.last_poll_s = 0;
    expect(&o, "rest", "UnsupportedSource");
    o.image_stream = false;
    o.follows_claim = true;
    o.digest = "";
    o.has_image = false;
    expect(&o, "rest", "NoDigest");
}

/* --- Retention --- */

static const struct {
    const char *name;
    struct dc_ic_image images[3];
    unsigned keep;
    bool keeps_all;
    const char *victim; /* NULL: none */
} removal_rows[] = {
    {"one image too many",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, false),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     3,
     false,
     "a"},
    {"all images are within the limit",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, false),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     4,
     false,
     NULL},
    {"the surplus image is needed",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, true),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     3,
     false,
     NULL},
    {"the oldest image is needed, so the next one goes",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, true),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     2,
     false,
     "b"},
    {"the surplus image is already being deleted",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, true, false),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     3,
     false,
     NULL},
    {"all images are kept",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, false),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     0,
     true,
     NULL},
    {"a failed image goes although all are kept",
     {IMAGE("b", "2026-02", DC_IC_FAILED, false, false),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, false),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, false)},
     9,
     true,
     "b"},
    {"all images are needed",
     {IMAGE("b", "2026-02", DC_IC_COMPLETE, false, true),
      IMAGE("a", "2026-01", DC_IC_COMPLETE, false, true),
      IMAGE("c", "2026-03", DC_IC_COMPLETE, false, true)},
     0,
     false,
     NULL},
};

TEST(the_oldest_unneeded_image_is_removed)
{
    const struct dc_ic_image current = IMAGE("os-new", "2026-09", DC_IC_COMPLETE, false, false);

    for (size_t i = 0; i < DC_LEN(removal_rows); i++) {
        const struct dc_ic_image images[] = {removal_rows[i].images[0], current,
                                             removal_rows[i].images[1],
                                             removal_rows[i].images[2]};
        struct dc_ic_observed o = make_settled();
        struct dc_ic_plan p;

        print_message("%s\n", removal_rows[i].name);
        o.image = current;
        o.images = images;
        o.n_images = DC_LEN(images);
        o.keep = removal_rows[i].keep;
        o.keeps_all = removal_rows[i].keeps_all;
        dc_ic_plan_next(&o, &p);
        assert_int_equal(p.action,
                         removal_rows[i].victim ? DC_IC_REMOVE_IMAGE : DC_IC_NO_ACTION);
        if (removal_rows[i].victim)
            assert_string_equal(p.victim, removal_rows[i].victim);
    }
}

/*
 * For all combinations of three images, the current one, the next one and those being cloned
 * stay.
 */
TEST(an_image_that_is_in_use_is_never_removed)
{
    static const char *const names[] = {"a", "b", "c", ""};
    unsigned removals = 0;

    for (unsigned bits = 0; bits < 1u << 15; bits++) {
        struct dc_ic_observed o = make_settled();
        struct dc_ic_image images[3];
        struct dc_ic_plan p;

        for (unsigned i = 0; i < DC_LEN(images); i++)
            images[i] = (struct dc_ic_image)IMAGE(names[i], names[i],
                                                  bits >> i & 1 ? DC_IC_COMPLETE : DC_IC_FAILED,
                                                  false, bits >> (3 + i) & 1);
        images[0].snapshot = images[0].has_claim = bits >> 6 & 1;
        o.images = images;
        o.n_images = DC_LEN(images);
        o.datasource.image = names[bits >> 7 & 3];
        o.datasource.snapshot = bits >> 9 & 1;
        o.has_image = names[bits >> 10 & 3][0];
        o.image = o.has_image ? images[bits >> 10 & 3] : (struct dc_ic_image){.name = ""};
        o.keep = bits >> 12 & 3;
        o.wants_snapshots = bits >> 14 & 1;
        dc_ic_plan_next(&o, &p);
        if (p.action == DC_IC_REMOVE_CLAIM) {
            assert_true(images[0].snapshot && !images[0].needed);
            assert_false(strcmp(o.datasource.image, "a") == 0 && !o.datasource.snapshot);
        }
        if (p.action != DC_IC_REMOVE_IMAGE)
            continue;
        removals++;
        assert_string_not_equal(p.victim, o.datasource.image);
        assert_string_not_equal(p.victim, o.image.name);
        assert_false(images[p.victim[0] - 'a'].needed);
    }
    assert_true(removals > 1000);
}

/* The DataSource references nothing, and the new import fails. */
TEST(the_last_good_image_stays)
{
    struct dc_ic_image images[] = {IMAGE("os-new", "2026-09", DC_IC_FAILED, false, false),
                                   IMAGE("os-old", "2026-01", DC_IC_COMPLETE, false, false)};
    struct dc_ic_observed o = make_settled();

    o.images = images;
    o.n_images = DC_LEN(images);
    o.image = images[0];
    o.datasource.image = "";
    o.keep = 0;
    expect(&o, "rest", "ImportProgressing");
    images[1].step = DC_IC_WAITING; /* restored, and without a status yet */
    images[1].may_have_data = true;
    expect(&o, "rest", "ImportProgressing");
}

/* It is also not the next image to be deleted. */
TEST(an_older_image_is_reused_when_the_tag_moves_back)
{
    struct dc_ic_image images[] = {IMAGE("os-new", "2026-09", DC_IC_COMPLETE, false, false),
                                   IMAGE("os-old", "2026-01", DC_IC_COMPLETE, false, false)};
    struct dc_ic_observed o = make_settled();

    o.images = images;
    o.n_images = DC_LEN(images);
    o.keep = 1;
    o.image = images[1];
    expect(&o, "touch image", "UpToDate");
    images[1].used = "2026-10";
    o.image = images[1];
    expect(&o, "move datasource", "UpToDate");
    o.datasource.image = "os-old";
    expect(&o, "remove image", "UpToDate");
}

/* The PVC stays as long as anything reads it. */
TEST(an_image_moves_from_pvc_to_snapshot_step_by_step)
{
    struct dc_ic_image images[] = {IMAGE("os-new", "2026-09", DC_IC_COMPLETE, false, false),
                                   IMAGE("os-old", "2026-01", DC_IC_COMPLETE, false, false)};
    struct dc_ic_observed o = make_settled();

    o.images = images;
    o.n_images = DC_LEN(images);
    o.image = images[0];
    o.wants_snapshots = o.lacks_class = true;
    expect(&o, "rest", "UpToDate");
    o.lacks_class = false;
    o.datasource.image = "os-old";
    expect(&o, "move datasource", "UpToDate");
    o.datasource.image = "os-new";
    expect(&o, "create snapshot", "UpToDate");
    o.image.has_snapshot = images[0].has_snapshot = true;
    expect(&o, "rest", "UpToDate");
    images[0].has_snapshot = false;
    images[0].snapshot = images[0].has_claim = true;
    o.image = images[0];
    expect(&o, "move datasource", "UpToDate");
    o.datasource.snapshot = true;
    images[0].needed = true;
    expect(&o, "rest", "UpToDate");
    images[0].needed = false;
    expect(&o, "remove claim", "UpToDate");
    images[0].has_claim = false;
    expect(&o, "rest", "UpToDate");
    o.keep = 1;
    expect(&o, "remove image", "UpToDate");
    /* Existing snapshots are still used after the profile stops asking for them. */
    o.keep = 3;
    o.wants_snapshots = false;
    expect(&o, "rest", "UpToDate");
}
