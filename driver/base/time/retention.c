// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/retention.c - keeps the latest backups, one per period, those on hold, and the
 * bases of all these.
 */
#include "base/time/retention.h"

#include <assert.h>
#include <string.h>
#include <time.h>

#include "base/num.h"

#define DAY_S 86400
/*
 * After this many chained backups in one day, the next day starts with a full backup. An
 * incremental daily backup would keep the whole chain from expiring.
 */
#define BUSY_DAY 8

/* Returns a number that identifies the day, week, month or year containing time_s. */
static int64_t find_period(const struct dc_retention *r, enum dc_period period, int64_t time_s)
{
    const time_t local = (time_t)(time_s + dc_zone_span_at(r->zone, time_s).offset_s);
    struct tm tm = {0};

    if (period == DC_DAILY)
        return local / DAY_S;
    if (period == DC_WEEKLY)
        return (local / DAY_S + 3) / 7; /* 1970 began on a Thursday */
    (void)gmtime_r(&local, &tm);
    return period == DC_MONTHLY ? (int64_t)tm.tm_year * 12 + tm.tm_mon : tm.tm_year;
}

bool dc_retention_has_rule(const struct dc_retention *r)
{
    for (size_t p = 0; p < DC_PERIODS; p++)
        if (r->periods[p] > 0)
            return true;
    return r->last > 0;
}

/* The backups to which the rules are applied. */
enum selection { ALL_BACKUPS, WITHOUT_DEGRADED };

static bool is_selected(const struct dc_retained *backup, enum selection selection)
{
    return selection == ALL_BACKUPS || !backup->degraded;
}

static void keep_latest(const struct dc_retention *r, enum selection selection,
                        struct dc_retained *series, size_t n)
{
    const size_t last = dc_retention_has_rule(r) ? DC_MAX(r->last, (size_t)1) : n;
    size_t good = 0, complete = 0; /* Counts of the backups newer than series[i]. */

    for (size_t i = n; i-- > 0;) {
        if (!is_selected(&series[i], selection))
            continue;
        if ((series[i].partial ? good : complete) < last)
            series[i].kept |= DC_KEPT_LAST;
        good += !series[i].maybe_damaged;
        complete += !series[i].maybe_damaged && !series[i].partial;
    }
}

/*
 * The earliest backup and the earliest undamaged backup found in a period. Either may be NULL.
 */
struct first_backups {
    struct dc_retained *any, *good;
};

/*
 * Keeps a period's earliest backups. Returns whether the period has an undamaged backup, and so
 * counts towards the limit.
 */
static bool keep_first_of_period(struct first_backups *f, enum dc_period period)
{
    const bool counts = f->good != NULL;

    if (f->any)
        f->any->kept |= 1u << period;
    if (f->good)
        f->good->kept |= 1u << period;
    *f = (struct first_backups){0};
    return counts;
}

/*
 * Keeps the first backup of each recent period. Goes by position in the series rather than
 * sorting by time, because the clock may have been wrong.
 */
static void keep_periods(const struct dc_retention *r, enum dc_period period,
                         enum selection selection, struct dc_retained *series, size_t n)
{
    struct first_backups firsts = {0};
    size_t left = r->periods[period];
    int64_t current = 0;

    for (size_t i = n; i-- > 0 && left > 0;) {
        if (series[i].partial || series[i].time_s == 0 || !is_selected(&series[i], selection))
            continue;
        const int64_t its = find_period(r, period, series[i].time_s);
        if (its != current)
            left -= keep_first_of_period(&firsts, period);
        firsts.any = &series[i];
        if (!series[i].maybe_damaged)
            firsts.good = &series[i];
        current = its;
    }
    if (left > 0)
        (void)keep_first_of_period(&firsts, period);
}

static void apply_rules(const struct dc_retention *r, enum selection selection,
                        struct dc_retained *series, size_t n)
{
    keep_latest(r, selection, series, n);
    for (enum dc_period p = 0; p < DC_PERIODS; p++)
        keep_periods(r, p, selection, series, n);
}

void dc_retention_apply(const struct dc_retention *r, struct dc_retained *series, size_t n)
{
    for (size_t i = 0; i < n; i++)
        series[i].kept =
            (series[i].held ? DC_KEPT_HELD : 0u) | (series[i].pinned ? DC_KEPT_PINNED : 0u);
    apply_rules(r, ALL_BACKUPS, series, n);
    apply_rules(r, WITHOUT_DEGRADED, series, n);
    for (size_t i = n; i-- > 0;)
        if (series[i].kept && series[i].base > 0 && series[i].base <= i)
            series[i - series[i].base].kept |= DC_KEPT_NEEDED;
}

static bool ends_busy_day(const struct dc_retention *r, const struct dc_retained *series,
                          size_t n)
{
    if (n < BUSY_DAY)
        return false;
    for (size_t i = n - BUSY_DAY + 1; i < n; i++)
        if (series[i].base == 0)
            return false;
    return find_period(r, DC_DAILY, series[n - BUSY_DAY].time_s) ==
           find_period(r, DC_DAILY, series[n - 1].time_s);
}

bool dc_retention_needs_full_backup(const struct dc_retention *r,
                                    const struct dc_retained *series, size_t n, int64_t time_s)
{
    for (enum dc_period p = 0; p < DC_PERIODS && n > 0; p++)
        if (r->periods[p] > 0 &&
            find_period(r, p, series[n - 1].time_s) != find_period(r, p, time_s) &&
            (p != DC_DAILY || ends_busy_day(r, series, n)))
            return true;
    return n == 0;
}

const char *dc_retention_reason(unsigned reason)
{
    static const char *const words[DC_KEPT_REASONS] = {"daily", "weekly", "monthly", "yearly",
                                                       "last",  "held",   "pinned",  "needed"};

    assert(reason < DC_KEPT_REASONS);
    return words[reason];
}

int64_t dc_retention_parse_name_time(const char *name)
{
    static const char format[] = "%Y%m%d-%H%M%S";
    char again[sizeof "20260131-020000"];
    const size_t len = strlen(name), time_len = sizeof again - 1;
    struct tm tm = {0};

    if (len < time_len || !strptime(name + len - time_len, format, &tm))
        return 0;
    const int64_t time_s = timegm(&tm);
    return time_s > 0 && strftime(again, sizeof again, format, &tm) > 0 &&
                   strcmp(again, name + len - time_len) == 0
               ? time_s
               : 0;
}
