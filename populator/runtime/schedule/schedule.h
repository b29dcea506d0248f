// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/schedule/schedule.h - evaluates spec.schedule: when the next run is due, and when it
 * becomes overdue.
 *
 * The syntax is that of a Kubernetes CronJob (ParseStandard in robfig/cron):
 *
 *     minute hour day-of-month month day-of-week    "0 12 * * MON-FRI", "15 2,14 1-7/2 JAN *"
 *     @yearly @annually @monthly @weekly @daily @midnight @hourly
 *     @every 1h30m, @every 7d                       measured from the last run
 *
 * If both day of month and day of week are restricted, either may match. Sunday is 0 or 7.
 * Times are in spec.timeZone or UTC; a TZ=UTC or CRON_TZ=UTC prefix is accepted.
 *
 * At a daylight saving change, a skipped time runs when the clock jumps, and a repeated time
 * runs only the first time. A schedule that matches every hour keeps its intervals instead.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "base/time/retention.h"
#include "decant/err.h"

#define DC_SCHEDULE_NEVER INT64_MAX
/*
 * A WorkloadSnapshot with this schedule runs only on request. Its deadlines are a century away.
 */
#define DC_SCHEDULE_MANUAL "@manual"

/* A parsed schedule. In each cron field, bit n is set if the value n matches. */
struct dc_schedule {
    bool timed;      /* False for an empty schedule, which is never due. */
    int64_t every_s; /* The interval of @every, or 0 to use the cron fields. */
    uint64_t minute, hour, day, month, weekday;
    bool any_day, any_weekday; /* The field is "*" or "?". */
    bool says_utc;             /* The expression has a TZ= or CRON_TZ= prefix. */
    struct dc_zone zone;
    /*
     * From status.skippedUntil. One run up to this time was skipped on purpose, and is not
     * late.
     */
    int64_t skipped_until_s;
    /* From status.emptyUntil. No run up to this time had anything to back up. */
    int64_t empty_until_s;
};

/*
 * Parse a cron expression. Fails with DC_BAD_INPUT, saying which part is wrong and what was
 * expected.
 */
int dc_schedule_parse(const char *text, struct dc_schedule *ret, struct dc_err *err);
/* Return the first run after `after_s`, in seconds since the epoch, or DC_SCHEDULE_NEVER. */
int64_t dc_schedule_next(const struct dc_schedule *s, int64_t after_s);

/*
 * Parse the object's spec.schedule, and load the zone file for spec.timeZone. Fails, with a
 * message for the status, if either is invalid or the date never occurs. After a failure, or
 * without a schedule, *ret is set to one that is never due.
 */
int dc_schedule_read(const json_t *object, int64_t now_s, struct dc_schedule *ret,
                     struct dc_err *err);

/* Return the retention rules in spec.snapshotsToKeep and spec.retention. `zone` is borrowed. */
struct dc_retention dc_schedule_retention(const json_t *object, const struct dc_zone *zone);

/* A timestamp further in the future than this was written with a wrong clock. */
#define DC_SCHEDULE_SKEW_S 60
/*
 * Return when the run after `last_s` is due, or DC_SCHEDULE_NEVER. Returns `now_s` if several
 * runs were missed, or if `last_s` is in the future.
 */
int64_t dc_schedule_due(const struct dc_schedule *s, int64_t last_s, int64_t now_s);
/*
 * Return when the run after `last_s` becomes overdue, or DC_SCHEDULE_NEVER. The grace time is
 * one period, but at least `grace_min_s` and at most six hours. The caller adds the time that a
 * run may take.
 */
int64_t dc_schedule_overdue(const struct dc_schedule *s, int64_t last_s, int64_t grace_min_s);
