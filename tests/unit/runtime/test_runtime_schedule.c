// SPDX-License-Identifier: Apache-2.0
/* test_runtime_schedule.c - cron expressions: when it is time next, and what is refused. */
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "runtime/schedule/schedule.h"

static int64_t seconds_of(const char *text)
{
    int64_t ms;

    assert_true(dc_clock_parse(text, &ms));
    return ms / 1000;
}

TEST(the_next_time_of_each_schedule_is_computed)
{
    /* 2026-01-31 is a Saturday. */
    static const struct {
        const char *schedule, *after, *next; /* NULL: never */
    } rows[] = {
        {"* * * * *", "2026-01-31T12:00:00Z", "2026-01-31T12:01:00Z"},
        {"* * * * *", "2026-01-31T12:00:59Z", "2026-01-31T12:01:00Z"},
        {"0 */12 * * *", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"0 */12 * * *", "2026-01-31T11:59:59Z", "2026-01-31T12:00:00Z"},
        {" 30  4\t* * * ", "2026-01-31T04:30:00Z", "2026-02-01T04:30:00Z"},
        {"5/20 0 * * *", "2026-01-31T00:25:00Z", "2026-01-31T00:45:00Z"},
        {"5/20 0 * * *", "2026-01-31T00:45:00Z", "2026-02-01T00:05:00Z"},
        {"15 2,14 * * *", "2026-01-31T02:15:00Z", "2026-01-31T14:15:00Z"},
        {"0 0 * * MON-FRI", "2026-01-31T12:00:00Z", "2026-02-02T00:00:00Z"},
        {"0 0 * * 7", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"0 0 * * sun", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"0 0 ? Mar ?", "2026-01-31T12:00:00Z", "2026-03-01T00:00:00Z"},
        {"0 0 31 * *", "2026-01-31T12:00:00Z", "2026-03-31T00:00:00Z"},
        /*
         * If both day fields are restricted, either may match. A step counts as a restriction.
         */
        {"0 0 13 * FRI", "2026-01-31T12:00:00Z", "2026-02-06T00:00:00Z"},
        {"0 0 1 * FRI", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"0 0 */2 * MON", "2026-02-01T12:00:00Z", "2026-02-02T00:00:00Z"},
        {"0 0 13 * *", "2026-01-31T12:00:00Z", "2026-02-13T00:00:00Z"},
        {"0 0 29 2 *", "2026-01-31T12:00:00Z", "2028-02-29T00:00:00Z"},
        {"0 0 29 2 *", "2096-02-29T00:00:00Z", "2104-02-29T00:00:00Z"},
        {"0 0 30 2 *", "2026-01-31T12:00:00Z", NULL},
        {"59 23 31 12 *", "2026-12-31T23:59:00Z", "2027-12-31T23:59:00Z"},
        {"@hourly", "2026-01-31T12:00:00Z", "2026-01-31T13:00:00Z"},
        {"@daily", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"@midnight", "2026-01-31T00:00:00Z", "2026-02-01T00:00:00Z"},
        {"@weekly", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"@monthly", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"@yearly", "2026-01-31T12:00:00Z", "2027-01-01T00:00:00Z"},
        {"@annually", "2026-01-31T12:00:00Z", "2027-01-01T00:00:00Z"},
        {"@every 1h30m", "2026-01-31T12:00:07Z", "2026-01-31T13:30:07Z"},
        {"@every 1d", "2026-01-31T12:00:07Z", "2026-02-01T12:00:07Z"},
        {"@every 5s", "2026-01-31T12:00:58Z", "2026-01-31T12:01:03Z"},
        {"TZ=UTC @daily", "2026-01-31T12:00:00Z", "2026-02-01T00:00:00Z"},
        {"CRON_TZ=Etc/UTC 0 6 * * *", "2026-01-31T12:00:00Z", "2026-02-01T06:00:00Z"},
        {"", "2026-01-31T12:00:00Z", NULL},
        {"  ", "2026-01-31T12:00:00Z", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_schedule s;
        struct dc_err err = {0};
        int64_t next;

        if (dc_schedule_parse(rows[i].schedule, &s, &err) != 0)
            fail_msg("%s: %s", rows[i].schedule, err.msg);
        next = dc_schedule_next(&s, seconds_of(rows[i].after));
        if (next != (rows[i].next ? seconds_of(rows[i].next) : DC_SCHEDULE_NEVER))
            fail_msg("%s after %s is %lld", rows[i].schedule, rows[i].after, (long long)next);
    }
}

TEST(invalid_schedules_are_rejected_with_their_reason)
{
    static const struct {
        const char *schedule, *why;
    } rows[] = {
        {"* * * *", "expected five fields"},
        {"* * * * * *", "expected five fields"},
        {"60 * * * *", "minute \"60\": expected 0 to 59"},
        {"* 24 * * *", "hour \"24\""},
        {"* * 0 * *", "day of month \"0\": expected 1 to 31"},
        {"* * * 13 *", "month \"13\": expected 1 to 12 or a name such as feb"},
        {"* * * * 8", "day of week \"8\""},
        {"* * * * L", "day of week \"L\""},
        {"-1 * * * *", "minute \"\""},
        {"1, * * * *", "minute \"\""},
        {"5-1 * * * *", "the range 5-1 ends before it begins"},
        {"*/0 * * * *", "step \"0\""},
        {"*/x * * * *", "step \"x\""},
        {"1/ * * * *", "step \"\""},
        {"1-2-3 * * * *", "minute \"2-3\""},
        {"@reboot", "\"@reboot\": expected @yearly"},
        {"@every", "\"@every\": expected @yearly"},
        {"@every 1w", "expected a duration such as 12h"},
        {"@every 2930d", "expected a duration such as 12h"},
        {"@every 5", "expected a duration such as 12h"},
        {"@every -5m", "expected a duration such as 12h"},
        {"@every 0s", "expected at least 1s"},
        {"@every 99999999999999999999h", "expected a duration such as 12h"},
        {"TZ=Europe/Berlin @daily", "time zone \"Europe/Berlin\" is not supported"},
        {"TZ=UTC", "expected five fields"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_schedule s;
        struct dc_err err = {0};

        assert_int_equal(dc_schedule_parse(rows[i].schedule, &s, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        if (!strstr(err.msg, rows[i].why))
            fail_msg("%s: %s", rows[i].schedule, err.msg);
    }
}

TEST(an_invalid_schedule_is_never_due)
{
    static const struct {
        const char *schedule, *why; /* "" if the schedule is valid. */
    } rows[] = {
        {"0 0 30 2 *", "spec.schedule: \"0 0 30 2 *\" specifies a date that does not exist"},
        {"* * *", "spec.schedule: "},
        {"", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *object = json_pack("{s{ss}}", "spec", "schedule", rows[i].schedule);
        struct dc_schedule s = {.timed = true, .every_s = 1};
        struct dc_err err = {0};

        assert_int_equal(dc_schedule_read(object, 1000, &s, &err), rows[i].why[0] ? -1 : 0);
        assert_memory_equal(err.msg, rows[i].why, strlen(rows[i].why));
        assert_int_equal(dc_schedule_due(&s, 9000, 1000), DC_SCHEDULE_NEVER);
        assert_int_equal(dc_schedule_overdue(&s, 0, 0), DC_SCHEDULE_NEVER);
    }
}

TEST(due_and_overdue_times_follow_the_schedule)
{
    const int64_t hour = 3600, noon = seconds_of("2026-01-31T12:00:00Z");
    struct dc_schedule hourly, monthly;
    struct dc_err err = {0};

    assert_int_equal(dc_schedule_parse("@hourly", &hourly, &err), 0);
    assert_int_equal(dc_schedule_parse("@monthly", &monthly, &err), 0);
    assert_int_equal(dc_schedule_due(&hourly, noon, noon + 5), noon + hour);
    assert_int_equal(dc_schedule_due(&hourly, noon, noon + hour + 5), noon + hour);
    assert_int_equal(dc_schedule_due(&hourly, noon, noon + 2 * hour + 5), noon + 2 * hour + 5);
    assert_int_equal(dc_schedule_due(&hourly, noon + 30, noon), noon + hour);
    assert_int_equal(dc_schedule_due(&hourly, noon + 900 * hour, noon), noon);
    assert_int_equal(dc_schedule_overdue(&hourly, noon, 0), noon + 2 * hour);
    assert_int_equal(dc_schedule_overdue(&hourly, noon, 2 * hour), noon + 3 * hour);
    assert_int_equal(dc_schedule_overdue(&monthly, noon, 0), noon + 18 * hour);
}

static int read_in_zone(const char *schedule, const char *zone, struct dc_schedule *ret,
                        struct dc_err *err)
{
    dc_autojson json_t *object =
        json_pack("{s{ss ss}}", "spec", "schedule", schedule, "timeZone", zone);

    return dc_schedule_read(object, 1000, ret, err);
}

/* Berlin skips from 02:00 to 03:00 on 29 March, and repeats that hour on 25 October; both at 01:00 UTC. */
TEST(daylight_saving_loses_and_doubles_no_run)
{
    static const struct {
        const char *schedule, *zone, *runs[4];
    } rows[] = {
        {"30 2 * * *",
         "Europe/Berlin",
         {"2026-03-28T01:30:00Z", "2026-03-29T01:00:00Z", "2026-03-30T00:30:00Z"}},
        {"30 2 * * *", "Europe/Berlin", {"2026-03-29T00:59:59Z", "2026-03-29T01:00:00Z"}},
        {"30 2 * * *",
         "Europe/Berlin",
         {"2026-10-24T00:30:00Z", "2026-10-25T00:30:00Z", "2026-10-26T01:30:00Z"}},
        {"30 2 * * *", "Europe/Berlin", {"2026-10-25T01:10:00Z", "2026-10-26T01:30:00Z"}},
        {"0 3 * * *", "Europe/Berlin", {"2026-10-24T01:00:00Z", "2026-10-25T02:00:00Z"}},
        {"30 * * * *", "Europe/Berlin", {"2026-03-29T00:30:00Z", "2026-03-29T01:30:00Z"}},
        {"@hourly",
         "Europe/Berlin",
         {"2026-10-24T23:00:00Z", "2026-10-25T00:00:00Z", "2026-10-25T01:00:00Z",
          "2026-10-25T02:00:00Z"}},
        {"@yearly", "Europe/Berlin", {"2040-01-01T00:00:00Z", "2040-12-31T23:00:00Z"}},
        /* Midnight is skipped on 6 September. */
        {"@daily",
         "America/Santiago",
         {"2026-09-05T04:00:00Z", "2026-09-06T04:00:00Z", "2026-09-07T03:00:00Z"}},
        {"0 0 * * MON", "Asia/Kathmandu", {"2026-01-31T12:00:00Z", "2026-02-01T18:15:00Z"}},
    };
    struct dc_err err = {0};
    struct dc_schedule s;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(read_in_zone(rows[i].schedule, rows[i].zone, &s, &err), 0);
        for (size_t k = 1; k < DC_LEN(rows[i].runs) && rows[i].runs[k]; k++)
            if (dc_schedule_next(&s, seconds_of(rows[i].runs[k - 1])) !=
                seconds_of(rows[i].runs[k]))
                fail_msg("%s does not run at %s", rows[i].schedule, rows[i].runs[k]);
    }
    assert_int_equal(read_in_zone("TZ=UTC @daily", "Europe/Berlin", &s, &err), -1);
    dc_err_clear(&err);
    assert_int_equal(read_in_zone("@daily", "Europe/Atlantis", &s, &err), -1);
    assert_non_null(strstr(err.msg, "spec.timeZone: unknown time zone"));
    assert_int_equal(dc_schedule_next(&s, 0), DC_SCHEDULE_NEVER);
}
