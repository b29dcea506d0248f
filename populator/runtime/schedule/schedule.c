// SPDX-License-Identifier: Apache-2.0
/* runtime/schedule/schedule.c - parses cron expressions, and computes their next run. */
#include "runtime/schedule/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/duration.h"
#include "decant/cleanup.h"

#define MINUTE_S 60
#define HOUR_S   (60 * MINUTE_S)
#define DAY_S    (24 * HOUR_S)
/* How far to search. Leap days can be eight years apart around the turn of a century. */
#define DAYS_AHEAD (8 * 366 + 1)
/* Cap the grace time, so that a missed monthly run is not noticed a month late. */
#define GRACE_MAX_S (6 * HOUR_S)

/* --- Parsing --- */

struct cron_field {
    const char *name;
    unsigned first, last;
    const char *const *names; /* Names of the values from `first` upwards, or NULL. */
    size_t n_names;
};

static const char *const months[] = {"jan", "feb", "mar", "apr", "may", "jun",
                                     "jul", "aug", "sep", "oct", "nov", "dec"};
static const char *const weekdays[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};

static const struct cron_field fields[] = {
    {"minute", 0, 59, NULL, 0},
    {"hour", 0, 23, NULL, 0},
    {"day of month", 1, 31, NULL, 0},
    {"month", 1, 12, months, DC_LEN(months)},
    {"day of week", 0, 7, weekdays, DC_LEN(weekdays)},
};

static int parse_number(const struct cron_field *f, const char *text, unsigned *ret,
                        struct dc_err *err)
{
    uint64_t n;

    for (unsigned i = 0; i < f->n_names; i++)
        if (strcasecmp(text, f->names[i]) == 0) {
            *ret = f->first + i;
            return 0;
        }
    if (!dc_parse_u64(text, &n) || n < f->first || n > f->last)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s \"%s\": expected %u to %u%s%s", f->name, text,
                       f->first, f->last, f->names ? " or a name such as " : "",
                       f->names ? f->names[1] : "");
    *ret = (unsigned)n;
    return 0;
}

/*
 * Parse "*", "5" or "1-5", optionally with a step such as "/2". "5/2" runs from 5 to the
 * maximum.
 */
static int parse_range(const struct cron_field *f, char *text, uint64_t *bits, bool *any,
                       struct dc_err *err)
{
    unsigned from = f->first, to = f->last;
    char *step_text = strchr(text, '/'), *to_text;
    uint64_t step = 1;
    bool all;

    if (step_text)
        *step_text++ = '\0';
    if (step_text && (!dc_parse_u64(step_text, &step) || step == 0 || step > f->last))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: step \"%s\": expected 1 to %u", f->name,
                       step_text, f->last);
    all = strcmp(text, "*") == 0 || strcmp(text, "?") == 0;
    to_text = all ? NULL : strchr(text, '-');
    if (to_text)
        *to_text++ = '\0';
    if (!all && parse_number(f, text, &from, err) != 0)
        return -1;
    if (to_text && parse_number(f, to_text, &to, err) != 0)
        return -1;
    if (!all && !to_text && !step_text)
        to = from;
    if (from > to)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: the range %s-%s ends before it begins",
                       f->name, text, to_text);
    if (all && step == 1)
        *any = true;
    for (uint64_t n = from; n <= to; n += step)
        *bits |= 1ull << n;
    return 0;
}

static int parse_field(const struct cron_field *f, char *text, uint64_t *bits, bool *any,
                       struct dc_err *err)
{
    char *rest = text, *range;

    while ((range = strsep(&rest, ",")))
        if (parse_range(f, range, bits, any, err) != 0)
            return -1;
    return 0;
}

static int parse_fields(char *text, struct dc_schedule *ret, struct dc_err *err)
{
    uint64_t *bits[] = {&ret->minute, &ret->hour, &ret->day, &ret->month, &ret->weekday};
    bool any[DC_LEN(fields)] = {false};
    char *save = NULL, *word = strtok_r(text, " \t", &save);
    size_t n = 0;

    for (; word && n < DC_LEN(fields); word = strtok_r(NULL, " \t", &save), n++)
        if (parse_field(&fields[n], word, bits[n], &any[n], err) != 0)
            return -1;
    if (word || n < DC_LEN(fields))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "expected five fields (minute, hour, day of month, month, day of week), "
                       "or a word such as @daily");
    ret->weekday |= ret->weekday >> 7;
    ret->any_day = any[2];
    ret->any_weekday = any[4];
    return 0;
}

static int parse_interval(const char *text, int64_t *ret_s, struct dc_err *err)
{
    uint64_t every_s;

    if (!dc_duration_parse(text, &every_s) || every_s > (uint64_t)DAYS_AHEAD * DAY_S)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "@every \"%s\": expected a duration such as 12h or 1h30m", text);
    if (every_s == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "@every \"%s\": expected at least 1s", text);
    *ret_s = (int64_t)every_s;
    return 0;
}

static int parse_shorthand(const char *text, struct dc_schedule *ret, struct dc_err *err)
{
    static const struct {
        const char *word, *fields;
    } words[] = {{"@yearly", "0 0 1 1 *"},  {"@annually", "0 0 1 1 *"},
                 {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
                 {"@daily", "0 0 * * *"},   {"@midnight", "0 0 * * *"},
                 {"@hourly", "0 * * * *"}};
    static const char every[] = "@every ";
    char copy[16];

    if (strncmp(text, every, strlen(every)) == 0)
        return parse_interval(text + strlen(every), &ret->every_s, err);
    for (size_t i = 0; i < DC_LEN(words); i++)
        if (strcmp(text, words[i].word) == 0) {
            (void)snprintf(copy, sizeof copy, "%s", words[i].fields);
            return parse_fields(copy, ret, err);
        }
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "\"%s\": expected @yearly, @monthly, @weekly, @daily, @hourly or @every "
                   "with a duration",
                   text);
}

/* Skip a "TZ=UTC " or "CRON_TZ=UTC " prefix, and reject other time zones. */
static int parse_zone_prefix(char **text, struct dc_schedule *s, struct dc_err *err)
{
    static const char *const zones[] = {"UTC", "Etc/UTC", "GMT"};
    char *zone = *text, *end;

    if (strncmp(zone, "CRON_", 5) == 0)
        zone += 5;
    if (strncmp(zone, "TZ=", 3) != 0)
        return 0;
    s->says_utc = true;
    zone += 3;
    end = zone + strcspn(zone, " \t");
    *text = end + strspn(end, " \t");
    *end = '\0';
    for (size_t i = 0; i < DC_LEN(zones); i++)
        if (strcmp(zone, zones[i]) == 0)
            return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "time zone \"%s\" is not supported here; write the times in UTC, or set "
                   "timeZone of a WorkloadSnapshot",
                   zone);
}

int dc_schedule_parse(const char *text, struct dc_schedule *ret, struct dc_err *err)
{
    dc_autofree char *copy = dc_xstrdup(text);
    struct dc_schedule s = {.timed = true};
    char *at = copy;

    at += strspn(at, " \t");
    for (size_t n = strlen(at); n > 0 && (at[n - 1] == ' ' || at[n - 1] == '\t'); n--)
        at[n - 1] = '\0';
    if (!*at) {
        *ret = (struct dc_schedule){0};
        return 0;
    }
    if (parse_zone_prefix(&at, &s, err) != 0 ||
        (*at == '@' ? parse_shorthand(at, &s, err) : parse_fields(at, &s, err)) != 0)
        return -1;
    *ret = s;
    return 0;
}

/* --- Finding the next run --- */

static bool has_bit(uint64_t bits, int64_t n)
{
    return bits >> n & 1;
}

static bool matches_day(const struct dc_schedule *s, int64_t day_s)
{
    const time_t t = (time_t)day_s;
    struct tm tm;

    if (!gmtime_r(&t, &tm) || !has_bit(s->month, tm.tm_mon + 1))
        return false;
    if (s->any_day || s->any_weekday)
        return has_bit(s->day, tm.tm_mday) && has_bit(s->weekday, tm.tm_wday);
    return has_bit(s->day, tm.tm_mday) || has_bit(s->weekday, tm.tm_wday);
}

/* Return the first matching minute of the day at or after minute `from`, or -1. */
static int64_t find_minute(const struct dc_schedule *s, int64_t from)
{
    for (int64_t m = from; m < DAY_S / MINUTE_S; m++)
        if (has_bit(s->hour, m / 60) && has_bit(s->minute, m % 60))
            return m;
    return -1;
}

/* Return the next matching time after `after_s`. Both are in local time. */
static int64_t find_clock_time(const struct dc_schedule *s, int64_t after_s)
{
    int64_t first = (after_s / MINUTE_S + 1) * MINUTE_S;
    int64_t day = first / DAY_S * DAY_S, from = (first - day) / MINUTE_S;

    for (int i = 0; i < DAYS_AHEAD; i++, day += DAY_S, from = 0) {
        int64_t minute = matches_day(s, day) ? find_minute(s, from) : -1;

        if (minute >= 0)
            return day + minute * MINUTE_S;
    }
    return DC_SCHEDULE_NEVER;
}

int64_t dc_schedule_next(const struct dc_schedule *s, int64_t after_s)
{
    const bool keeps_distances = s->hour == (1u << 24) - 1;

    if (!s->timed)
        return DC_SCHEDULE_NEVER;
    if (s->every_s > 0)
        return after_s + s->every_s;
    for (int64_t from_s = after_s + 1; from_s - after_s <= (int64_t)DAYS_AHEAD * DAY_S;) {
        const struct dc_zone_span span = dc_zone_span_at(&s->zone, from_s);
        int64_t passed_s = from_s - 1 + span.offset_s;

        /*
         * After a daylight saving change, continue from the last local time before it, so that
         * no time is repeated or skipped.
         */
        if (!keeps_distances && span.from_s > 0) {
            const int64_t shown_s =
                span.from_s - 1 + dc_zone_span_at(&s->zone, span.from_s - 1).offset_s;

            passed_s = from_s == span.from_s ? shown_s : DC_MAX(passed_s, shown_s);
        }
        const int64_t clock_s = find_clock_time(s, DC_MAX(passed_s, (int64_t)0));
        if (clock_s == DC_SCHEDULE_NEVER)
            break;
        if (clock_s - span.offset_s < span.until_s)
            return DC_MAX(clock_s - span.offset_s, from_s);
        from_s = span.until_s;
    }
    return DC_SCHEDULE_NEVER;
}

/* --- The schedule of an object --- */

int dc_schedule_read(const json_t *object, int64_t now_s, struct dc_schedule *ret,
                     struct dc_err *err)
{
    const char *text = dc_json_text_or_empty(object, "spec.schedule");
    const char *zone = dc_json_text_or_empty(object, "spec.timeZone");
    struct dc_schedule s;

    *ret = (struct dc_schedule){0};
    if (strcmp(text, DC_SCHEDULE_MANUAL) == 0 && dc_json_at(object, "spec.source"))
        s = (struct dc_schedule){.timed = true, .every_s = INT64_C(36500) * 86400};
    else if (dc_schedule_parse(text, &s, err) != 0)
        return dc_wrap(err, "spec.schedule");
    if (s.says_utc && zone[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.schedule and spec.timeZone both specify a time zone; remove the "
                       "one in spec.schedule");
    if (dc_zone_load(zone, &s.zone, err) != 0)
        return dc_wrap(err, "spec.timeZone");
    if (s.timed && dc_schedule_next(&s, now_s) == DC_SCHEDULE_NEVER)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "spec.schedule: \"%s\" specifies a date that does not exist", text);
    s.skipped_until_s = dc_time_s(object, "status.skippedUntil");
    s.empty_until_s = dc_time_s(object, "status.emptyUntil");
    *ret = s;
    return 0;
}

struct dc_retention dc_schedule_retention(const json_t *object, const struct dc_zone *zone)
{
    struct dc_retention r = {.last = (size_t)dc_json_int(object, "spec.snapshotsToKeep"),
                             .zone = zone};

    for (unsigned p = 0; p < DC_PERIODS; p++)
        r.periods[p] =
            (size_t)dc_json_int(dc_json_at(object, "spec.retention"), dc_retention_reason(p));
    return r;
}

int64_t dc_schedule_due(const struct dc_schedule *s, int64_t last_s, int64_t now_s)
{
    if (s->timed && last_s > now_s + DC_SCHEDULE_SKEW_S)
        return now_s;
    const int64_t next_s = dc_schedule_next(s, last_s);
    return next_s > now_s || dc_schedule_next(s, next_s) > now_s ? next_s : now_s;
}

int64_t dc_schedule_overdue(const struct dc_schedule *s, int64_t last_s, int64_t grace_min_s)
{
    const int64_t next_s = dc_schedule_next(s, DC_MAX(last_s, s->empty_until_s));
    const int64_t due_s = next_s <= s->skipped_until_s ? dc_schedule_next(s, next_s) : next_s;

    if (due_s == DC_SCHEDULE_NEVER)
        return due_s;
    const int64_t period_s = dc_schedule_next(s, due_s) - due_s;
    return due_s + DC_MIN(DC_MAX(period_s, grace_min_s), GRACE_MAX_S);
}
