// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/schedule/schedule.h - follow a spec.schedule: when the next run is due, and from when
 * on it is overdue.
 *
 * Schedules are cron expressions as Kubernetes' CronJobs have them (robfig/cron, ParseStandard):
 *
 *     minute hour day-of-month month day-of-week     "0 12 * * MON-FRI", "15 2,14 1-7/2 JAN *"
 *     @yearly @annually @monthly @weekly @daily @midnight @hourly
 *     @every 1h30m                                   since the last time
 *
 * Where day of month and day of week are both restricted, one of them has to match. Sunday is 0 or 7.
 *
 * Times are those of spec.timeZone, or UTC, which TZ=UTC or CRON_TZ=UTC in front may say. A time that the clock skips comes
 * when it jumps, and one that it repeats comes the first time. A schedule with every hour keeps its distances instead.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "base/time/retention.h"
#include "decant/err.h"

#define DC_SCHEDULE_NEVER INT64_MAX

/* Bit n of each field: that number matches. */
struct dc_schedule {
    bool timed;      /* false: the text is empty, and it is never time */
    int64_t every_s; /* @every; 0: the fields count                    */
    uint64_t minute, hour, day, month, weekday;
    bool any_day, any_weekday; /* not restricted: "*" or "?" */
    bool says_utc;             /* in front of it */
    struct dc_zone zone;
};

/* DC_BAD_INPUT says which part is wrong, and what was expected. */
int dc_schedule_parse(const char *text, struct dc_schedule *ret, struct dc_err *err);
/* The first time after that one, in seconds since 1970; or DC_SCHEDULE_NEVER. */
int64_t dc_schedule_next(const struct dc_schedule *s, int64_t after_s);

/* The timestamp at path, in seconds since 1970; 0: there is none. */
int64_t dc_time_s(const json_t *object, const char *path);

/*
 * spec.schedule and spec.timeZone of object, whose file it reads. It fails, with a text for its status, if they cannot be read
 * or name a day that never comes.
 * *ret is written in any case: after a failure, and without a schedule, it is never time.
 */
int dc_schedule_read(const json_t *object, int64_t now_s, struct dc_schedule *ret,
                     struct dc_err *err);

/* spec.snapshotsToKeep and spec.retention of object. zone is borrowed. */
struct dc_retention dc_schedule_retention(const json_t *object, const struct dc_zone *zone);

/* A time that is further ahead than this was written by a clock that was wrong. */
#define DC_SCHEDULE_SKEW_S 60
/*
 * When the run after that of last_s is due; or DC_SCHEDULE_NEVER. If several were missed, one is due at now_s, and so it is
 * if last_s is in the future.
 */
int64_t dc_schedule_due(const struct dc_schedule *s, int64_t last_s, int64_t now_s);
/*
 * From when on the run after that of last_s is overdue; or DC_SCHEDULE_NEVER. It has one period of grace: at least
 * grace_min_s, and at most six hours. The caller adds the time that a run may take.
 */
int64_t dc_schedule_overdue(const struct dc_schedule *s, int64_t last_s, int64_t grace_min_s);
