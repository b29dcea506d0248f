// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_schedule_plan.c - when snapshots are taken on schedule, and which of them go. */
#include <string.h>

#include "base/num.h"
#include "chain/lineage.h"
#include "lib/test.h"
#include "schedules/scheduled_snapshot.h"
#include "snapshots/controller.h"
#include "snapshots/schedule_plan.h"

#define HOUR 3600
#define NOON (1000 * 24 * HOUR + 12 * HOUR) /* Noon on an arbitrary day. */
/* When an hourly schedule that last succeeded at NOON is overdue. */
#define OVERDUE (NOON + 2 * HOUR + 300)

enum { TAKEN_MAX = 6 };

/* The volumes of snapshots with the PVCs a and b, or only a. */
static json_t *both, *only_a;

/*
 * "g1 f2 r3", the oldest first, with their names: good, failed, running; cut and not ready, in time or late; partial; damaged;
 * of a workload that has shrunk; in use; with a loss, or refused because of it (x, y).
 */
static size_t make_taken(const char *text, struct dc_ws_member *ret)
{
    static const char *const names[] = {"0", "1", "2", "3", "4", "5"};
    size_t n = 0;

    for (; *text; text += text[2] ? 3 : 2)
        ret[n++] =
            (struct dc_ws_member){.name = names[text[1] - '0'],
                                  .ended = !strchr("rcl", text[0]),
                                  .succeeded = strchr("gpdsux", text[0]),
                                  .ready = strchr("gpsux", text[0]),
                                  .whole = strchr("gsux", text[0]),
                                  .degraded = text[0] == 'x',
                                  .loss_text = strchr("xy", text[0]) ? "loss" : NULL,
                                  .in_use = text[0] == 'u',
                                  .missing = text[0] == 'p' ? "b" : NULL,
                                  .volumes = strchr("ps", text[0]) ? only_a : both,
                                  .time_s = strchr("rf", text[0]) ? 0 : NOON,
                                  .deadline_s = NOON + (text[0] == 'c' ? HOUR + 30 : 300)};
    return n;
}

static struct dc_ws_scheduled make_schedule(const char *schedule, const char *text,
                                            struct dc_ws_member *taken)
{
    struct dc_ws_scheduled o = {.now_s = NOON + 60,
                                .created_s = NOON,
                                .last_s = NOON,
                                .deadline_s = 300,
                                .problem = "",
                                .refusal = "",
                                .taken = taken,
                                .n_taken = make_taken(text, taken)};
    struct dc_err err = {0};

    assert_int_equal(dc_schedule_parse(schedule, &o.schedule, &err), 0);
    return o;
}

static struct dc_ws_schedule_plan make_plan(const struct dc_ws_scheduled *o)
{
    struct dc_ws_schedule_plan p;

    dc_ws_plan_schedule(o, &p);
    assert_int_equal(p.condition.is, strcmp(p.condition.reason, "OnSchedule") == 0);
    return p;
}

TEST(an_empty_namespace_skips_its_runs_but_no_request)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("0 * * * *", "f1", taken);

    o.is_empty = true;
    o.now_s = NOON + HOUR;
    const struct dc_ws_schedule_plan p = make_plan(&o);

    assert_int_equal(p.action, DC_WS_SCHEDULE_SKIP);
    assert_int_equal(p.due_s, NOON + HOUR);
    assert_true(p.condition.is);
    assert_non_null(strstr(p.condition.message, "runs are skipped"));
    o.schedule.empty_until_s = p.due_s;
    assert_int_equal(make_plan(&o).overdue_s, OVERDUE + HOUR);
    o.requested = true;
    assert_int_equal(make_plan(&o).action, DC_WS_SCHEDULE_TAKE);
}

TEST(a_schedule_takes_due_snapshots_and_deletes_old_ones)
{
    static const struct {
        const char *schedule, *taken;
        int64_t last_s, now_s;
        size_t keep;
        const char *action; /* "take", "rest", or the snapshot to delete. */
        int64_t time_s;     /* The due time, or the time to wake. */
        const char *reason;
    } rows[] = {
        {"0 * * * *", "", NOON, NOON + 60, 0, "rest", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "g1", NOON, NOON + HOUR, 0, "take", NOON + HOUR, "OnSchedule"},
        /* After several missed runs, one snapshot is taken. */
        {"0 * * * *", "g1", NOON, NOON + 5 * HOUR + 7, 0, "take", NOON + 5 * HOUR + 7,
         "Overdue"},
        {"0 * * * *", "g1 r2", NOON, NOON + HOUR, 0, "rest", OVERDUE, "OnSchedule"},
        {"0 * * * *", "g1 f2", NOON, NOON + 60, 0, "rest", NOON + HOUR, "LastFailed"},
        {"0 * * * *", "f1", NOON, NOON + 60, 0, "rest", NOON + HOUR, "LastFailed"},
        {"0 * * * *", "f1 g2", NOON, NOON + 60, 0, "1", 0, "OnSchedule"},
        {"0 * * * *", "f1 f2", NOON, NOON + 60, 0, "1", 0, "LastFailed"},
        {"0 * * * *", "g1 g2 g3", NOON, NOON + 60, 2, "1", 0, "OnSchedule"},
        {"0 * * * *", "g2 g3 r4", NOON, NOON + 60, 2, "rest", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "g1 g2 g3", NOON, NOON + 60, 0, "rest", NOON + HOUR, "OnSchedule"},
        /* A clock was wrong. */
        {"0 * * * *", "g1", NOON + 900 * HOUR, NOON + 60, 0, "take", NOON + 60, "OnSchedule"},
        /* Times that never come. */
        {"0 0 30 2 *", "", NOON, NOON + 60, 0, "rest", DC_SCHEDULE_NEVER, "InvalidSchedule"},
        {" ", "", NOON, NOON + 60, 0, "rest", DC_SCHEDULE_NEVER, "InvalidSchedule"},
        /* Storage that does not complete a snapshot. */
        {"0 * * * *", "g1 c2", NOON, NOON + HOUR, 0, "rest", NOON + HOUR + 30, "OnSchedule"},
        {"0 * * * *", "g1 l2", NOON, NOON + HOUR, 0, "take", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "l1 l2 l3", NOON, NOON + HOUR, 0, "rest", OVERDUE, "Stalled"},
        {"0 * * * *", "l1 l2 g3 l4", NOON, NOON + HOUR, 0, "take", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "r1", NOON, OVERDUE, 0, "rest", DC_SCHEDULE_NEVER, "Overdue"},
        {"0 * * * *", "g1 l2 l3", NOON, NOON + HOUR, 0, "take", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "l1 l2 l3", NOON, NOON + 300, 0, "rest", NOON + HOUR, "Stalled"},
        /* Partial snapshots neither displace complete ones nor accumulate. */
        {"0 * * * *", "g1 p2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "Incomplete"},
        {"0 * * * *", "g1 d2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "Incomplete"},
        {"0 * * * *", "g1 g2 p3 p4", NOON, NOON + 60, 2, "rest", NOON + HOUR, "Incomplete"},
        {"0 * * * *", "g1 p2 p3", NOON, NOON + 60, 1, "2", 0, "Incomplete"},
        {"0 * * * *", "p1 d2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "Incomplete"},
        {"0 * * * *", "p1 g2", NOON, NOON + 60, 1, "1", 0, "OnSchedule"},
        /* Neither do degraded ones, and they are no success. */
        {"0 * * * *", "g1 x2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "Degraded"},
        {"0 * * * *", "g1 x2 x3", NOON, NOON + 60, 1, "2", 0, "Degraded"},
        {"0 * * * *", "g1 y2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "LastFailed"},
        /* The last copy of a PVC stays, and so does a snapshot that is being read. */
        {"0 * * * *", "g1 s2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "g1 s2 s3", NOON, NOON + 60, 1, "2", 0, "OnSchedule"},
        {"0 * * * *", "u1 g2", NOON, NOON + 60, 1, "rest", NOON + HOUR, "OnSchedule"},
        {"0 * * * *", "u1 g2 g3", NOON, NOON + 60, 1, "2", 0, "OnSchedule"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_member taken[TAKEN_MAX];
        struct dc_ws_scheduled o = make_schedule(rows[i].schedule, rows[i].taken, taken);
        struct dc_ws_schedule_plan p;

        o.now_s = rows[i].now_s;
        o.last_s = rows[i].last_s;
        o.keep.last = rows[i].keep;
        p = make_plan(&o);
        assert_string_equal(p.action == DC_WS_SCHEDULE_TAKE ? "take"
                            : p.victim                      ? p.victim->name
                                                            : "rest",
                            rows[i].action);
        if (!p.victim)
            assert_int_equal(p.action == DC_WS_SCHEDULE_TAKE ? p.due_s : p.wake_s,
                             rows[i].time_s);
        assert_string_equal(p.condition.reason, rows[i].reason);
    }
}

TEST(a_degraded_snapshot_is_no_success)
{
    struct dc_ws_member taken[TAKEN_MAX];
    const struct dc_ws_scheduled o = make_schedule("0 * * * *", "x1", taken);
    const struct dc_ws_schedule_plan p = make_plan(&o);

    assert_int_equal(p.success_s, 0);
    assert_string_equal(p.condition.message, "1: loss");
}

TEST(each_obstacle_of_a_schedule_has_its_reason)
{
    struct dc_ws_scheduled o = {
        .now_s = NOON + HOUR, .last_s = NOON, .problem = "", .refusal = ""};
    struct dc_ws_schedule_plan p;
    struct dc_err err = {0};

    assert_int_equal(dc_schedule_parse("@hourly", &o.schedule, &err), 0);
    o.suspended = true;
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_NO_ACTION);
    assert_string_equal(p.condition.reason, "Suspended");
    o.suspended = false;
    o.problem = "five fields";
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_NO_ACTION);
    assert_string_equal(p.condition.reason, "InvalidSchedule");
    o.problem = "";
    o.refusal = "quota";
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_TAKE);
    assert_string_equal(p.condition.reason, "Refused");
}

TEST(a_missing_snapshot_becomes_overdue)
{
    static const struct {
        const char *schedule, *taken;
        int64_t success_s, overdue_s;
    } rows[] = {
        {"0 * * * *", "", 0, OVERDUE},          {"0 * * * *", "p1 f2", 0, OVERDUE},
        {"0 * * * *", "g1 f2", NOON, OVERDUE},  {"@daily", "g1", NOON, NOON + 18 * HOUR + 300},
        {"@every 20s", "g1", NOON, NOON + 340}, {"0 0 31 4 *", "g1", NOON, NOON},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_member taken[TAKEN_MAX];
        const struct dc_ws_scheduled o = make_schedule(rows[i].schedule, rows[i].taken, taken);
        struct dc_ws_schedule_plan p;

        p = make_plan(&o);
        assert_int_equal(p.success_s, rows[i].success_s);
        assert_int_equal(p.overdue_s, rows[i].overdue_s);
    }
}

TEST(the_status_mentions_the_last_copy_of_a_pvc)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("@hourly", "g1 s2", taken);
    struct dc_ws_schedule_plan p;

    o.keep.last = 1;
    p = make_plan(&o);
    assert_non_null(strstr(p.condition.message, "1 is the last copy of PVC b"));
}

TEST(a_starting_snapshot_is_not_taken_twice)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("@hourly", "g1 g2", taken);
    struct dc_ws_schedule_plan p;

    o.keep.last = 1;
    o.suspended = true;
    o.starting = DC_WS_STARTING_UNMARKED;
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_MARK);
    o.starting = DC_WS_STARTING_ABSENT;
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_CREATE);
    o.suspended = false;
    o.refusal = "quota";
    p = make_plan(&o);
    assert_int_equal(p.action, DC_WS_SCHEDULE_REMOVE);
    assert_true(p.is_starting);
}

TEST(a_scheduled_snapshot_gets_the_schedules_spec_and_label)
{
    dc_autojson json_t *schedule =
        json_pack("{s{ss ss} s{s{ss} ss si si sb}}", "metadata", "name", "nightly", "namespace",
                  "n", "spec", "source", "kind", "StatefulSet", "schedule", "@daily",
                  "snapshotsToKeep", 7, "ttlSeconds", 9, "suspend", 0);
    char name[DC_SCHEDULED_NAME_SIZE];
    dc_autojson json_t *made = dc_ws_build_scheduled_snapshot(
        schedule, dc_scheduled_name("nightly", 1767225600, name));
    dc_autojson json_t *spec =
        json_pack("{s{ss} si}", "source", "kind", "StatefulSet", "ttlSeconds", 9);

    assert_string_equal(dc_json_text_or_empty(made, "metadata.name"),
                        "nightly-20260101-000000");
    assert_string_equal(dc_json_label(made, DC_LABEL_SCHEDULE), "nightly");
    assert_true(json_equal(json_object_get(made, "spec"), spec));
}

static json_t *make_volumes(const char *claim, const char *lineage)
{
    return json_pack("[{ss s{s{s{ss*}}}}]", "claimName", claim, "claim", "metadata",
                     "annotations", DC_ANNOTATION_LINEAGE, lineage);
}

TEST(a_snapshot_of_a_recreated_pvc_does_not_replace_the_last_copy)
{
    static const struct {
        const char *claim, *before, *after;
        bool stays;
    } rows[] = {
        {"db-data", "line=a", "line=a", false},
        {"db-data", "line=a", "line=b", true},
        {"db-data", "line=a", "line=b after=a@1767574800", false},
        {"db-data", "line=a", "line=b after=a@1767574799", true},
        {"db-data", NULL, "line=b", false},
        {"db-data", "line=a", NULL, false},
        {"db-scratch", "line=a", "line=b", false},
    };
    dc_autojson json_t *of_pod = json_pack(
        "{s{s{ss}} s{s{s{s[{ss} {ss s{}}]}}}}", "spec", "source", "name", "db", "status",
        "workload", "spec", "volumes", "name", "data", "name", "scratch", "ephemeral");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *before = make_volumes(rows[i].claim, rows[i].before);
        dc_autojson json_t *after = make_volumes(rows[i].claim, rows[i].after);
        struct dc_ws_member taken[TAKEN_MAX];
        const size_t n = make_taken("g1 g2", taken);

        taken[0].name = "db-20260105-010000";
        taken[0].object = of_pod;
        taken[0].volumes = before;
        taken[1].volumes = after;
        assert_int_equal(dc_ws_must_keep_snapshot(taken, n, 0), rows[i].stays);
    }
}

TEST(a_snapshot_from_the_future_counts_for_nothing)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("@hourly", "g1 c2", taken);

    o.requested = true;
    taken[0].time_s = o.now_s + DC_SCHEDULE_SKEW_S;
    taken[1].deadline_s = taken[0].time_s + o.deadline_s;
    assert_int_equal(make_plan(&o).success_s, taken[0].time_s);
    assert_int_equal(make_plan(&o).action, DC_WS_SCHEDULE_NO_ACTION);
    o.now_s--;
    assert_int_equal(make_plan(&o).success_s, 0);
    assert_int_equal(make_plan(&o).action, DC_WS_SCHEDULE_TAKE);
    assert_false(make_plan(&o).is_due);
}

TEST(suspending_abandons_only_a_rejected_scheduled_snapshot)
{
    for (unsigned bits = 0; bits < 8; bits++) {
        struct dc_ws_member taken[TAKEN_MAX];
        struct dc_ws_scheduled o = make_schedule("@hourly", "", taken);

        o.starting = DC_WS_STARTING_ABSENT;
        o.suspended = bits & 1;
        o.refusal = bits & 2 ? "quota" : "";
        o.starts_request = bits & 4;
        assert_int_equal(make_plan(&o).is_starting, bits != 3);
    }
}

TEST(the_condition_explains_what_is_kept)
{
    static const struct {
        const char *taken, *obstacle, *warning, *undeleted;
        int64_t ttl_s;
        bool is_good;
        const char *message;
    } rows[] = {
        {"", .obstacle = "no class", .message = "no class"},
        {"", .warning = "lacks a", .message = "lacks a"},
        {"", .is_good = true, .message = "no snapshot was due yet"},
        {"g1 s2", .is_good = true,
         .message = "the latest snapshot is 2; 1 is the last copy of PVC b, and is kept until "
                    "you delete it (7 bytes)"},
        {"r1", .is_good = true, .message = "the first snapshot is not complete yet"},
        {"p1", .message = "the latest snapshot lacks PVC b: check 1"},
        {"d1", .message = "the latest snapshot cannot be restored: check 1"},
        {"g2", .undeleted = "1", .is_good = true, .message = "the latest snapshot is 2"},
        {"g1 g2", .is_good = true, .message = "the latest snapshot is 2"},
        {"g1 g2", .undeleted = "1", .is_good = true,
         .message = "the latest snapshot is 2; 1 cannot be deleted: denied"},
        {"g1 s2", .ttl_s = 1, .is_good = true,
         .message = "the latest snapshot is 2; 1 is the last copy of PVC b, and is kept until "
                    "spec.lastCopyTTLSeconds ends (7 bytes)"},
    };
    dc_autojson json_t *sized = json_pack("[{ss ss}]", "claimName", "b", "restoreSize", "7");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_member taken[TAKEN_MAX];
        struct dc_ws_scheduled o = make_schedule("@hourly", rows[i].taken, taken);

        o.keep.last = 1;
        o.obstacle = rows[i].obstacle;
        o.warning = rows[i].warning;
        o.undeleted = rows[i].undeleted;
        o.why_undeleted = "denied";
        taken[0].volumes = sized;
        taken[0].last_copy_ttl_s = rows[i].ttl_s;
        const struct dc_ws_schedule_plan p = make_plan(&o);
        assert_string_equal(p.condition.message, rows[i].message);
        assert_int_equal(p.condition.is, rows[i].is_good);
    }
}

TEST(a_problem_is_reported_with_its_cause)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("@hourly", "l1 l2 l3", taken);

    o.now_s = NOON + HOUR;
    assert_non_null(strstr(make_plan(&o).condition.message, "check 1,"));
    o.n_taken = 0;
    assert_true(make_plan(&o).is_due);
    o.problem = "unknown time zone";
    assert_string_equal(make_plan(&o).condition.message, o.problem);
}

TEST(a_long_message_is_truncated)
{
    struct dc_ws_member taken[TAKEN_MAX];
    struct dc_ws_scheduled o = make_schedule("@hourly", "g1 s2 s3", taken);
    char refusal[2 * DC_WS_TEXT_SIZE - 1] = "";

    o.keep.last = 1;
    o.refusal = memset(refusal, 'x', sizeof refusal - 1);
    o.undeleted = "2";
    o.why_undeleted = "denied";
    for (o.n_taken = 2; o.n_taken <= 3; o.n_taken++) {
        const struct dc_ws_schedule_plan p = make_plan(&o);

        assert_int_equal(strnlen(p.condition.message, sizeof p.condition.message),
                         sizeof p.condition.message - 1);
    }
}

TEST(a_refused_run_is_retried_for_an_hour)
{
    enum { NEXT_RUN = 24 * HOUR };
    /* Times are seconds after the scheduled run. */
    static const struct {
        const char *name, *taken;
        int64_t refused_s, now_s, start_s;
    } rows[] = {
        {"after ten minutes", "f1", 0, 60, 600},
        {"when they have passed", "f1", 0, 600, 600},
        {"at the end of the hour", "f1", 3000, 3001, HOUR},
        {"not after it", "f1", 3001, 3001, NEXT_RUN},
        {"not if the controller was down until then", "f1", 0, HOUR + 1, NEXT_RUN},
        {"not for an earlier run", "f1", -1, 60, NEXT_RUN},
        {"not once the retry exists", "f1 l2", 0, 700, NEXT_RUN},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_member taken[TAKEN_MAX];
        struct dc_ws_scheduled o = make_schedule("0 12 * * *", rows[i].taken, taken);

        taken[0].refused_s = NOON + rows[i].refused_s;
        o.now_s = NOON + rows[i].now_s;
        const struct dc_ws_schedule_plan p = make_plan(&o);
        const bool starts = p.action == DC_WS_SCHEDULE_TAKE;

        if ((starts ? o.now_s : p.wake_s) != NOON + rows[i].start_s)
            fail_msg("%s", rows[i].name);
        o.suspended = true;
        assert_int_not_equal(make_plan(&o).action, DC_WS_SCHEDULE_TAKE);
    }
}

int main(void)
{
    dc_autojson json_t *a_and_b = json_pack("[{ss} {ss}]", "claimName", "a", "claimName", "b");
    dc_autojson json_t *a = json_pack("[{ss}]", "claimName", "a");

    both = a_and_b;
    only_a = a;
    return t_run_tests(NULL, NULL);
}
