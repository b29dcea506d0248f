// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/time_zone.c - parses TZif files: the list of transitions, and the rule for later
 * years.
 */
#include "base/time/time_zone.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

#define HOUR_S 3600

#define LETTERS        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define ZONE_DIRECTORY "/usr/share/zoneinfo"
#define FILE_MAX       16384 /* The largest zone file is about 4 KiB. */
#define RULE_SIZE      128

/* --- POSIX TZ rules, such as "CET-1CEST,M3.5.0,M10.5.0/3" --- */

static bool take_char(const char **at, char c)
{
    if (**at != c)
        return false;
    ++*at;
    return true;
}

static bool take_number(const char **at, int min, int max, int *ret)
{
    const char *start = *at;
    int n = 0;

    while (isdigit((unsigned char)**at) && n <= max)
        n = n * 10 + (*(*at)++ - '0');
    *ret = n;
    return *at > start && n >= min && n <= max;
}

static bool take_abbreviation(const char **at)
{
    const bool is_quoted = take_char(at, '<');
    const size_t len = is_quoted ? strcspn(*at, ">") : strspn(*at, LETTERS);

    *at += len;
    return len > 0 && (!is_quoted || take_char(at, '>'));
}

/* Parses a time such as "-3:30" into seconds. */
static bool take_time(const char **at, int max_hours, int32_t *ret)
{
    const bool is_negative = !take_char(at, '+') && take_char(at, '-');
    int hours, minutes = 0, seconds = 0;

    if (!take_number(at, 0, max_hours, &hours) ||
        (take_char(at, ':') && !take_number(at, 0, 59, &minutes)) ||
        (take_char(at, ':') && !take_number(at, 0, 59, &seconds)))
        return false;
    *ret = (is_negative ? -1 : 1) * (hours * HOUR_S + minutes * 60 + seconds);
    return true;
}

static bool take_date(const char **at, struct dc_zone_date *ret)
{
    bool is_valid;

    *ret = (struct dc_zone_date){.time_s = 2 * HOUR_S};
    if (!take_char(at, ','))
        return false;
    if (take_char(at, 'M')) {
        is_valid = take_number(at, 1, 12, &ret->month) && take_char(at, '.') &&
                   take_number(at, 1, 5, &ret->week) && take_char(at, '.') &&
                   take_number(at, 0, 6, &ret->day);
    } else {
        ret->form = take_char(at, 'J') ? DC_ZONE_DAY_WITHOUT_LEAP : DC_ZONE_DAY;
        is_valid = take_number(at, ret->form == DC_ZONE_DAY ? 0 : 1, 365, &ret->day);
    }
    return is_valid && (!take_char(at, '/') || take_time(at, 167, &ret->time_s));
}

/*
 * Parses a POSIX TZ rule, whose offsets are west of UTC. A rule without daylight saving is
 * ignored, because the last transition already gives the offset.
 */
static bool parse_rule(const char *at, struct dc_zone *z)
{
    int32_t west_s;

    if (!*at)
        return true;
    if (!take_abbreviation(&at) || !take_time(&at, 24, &west_s))
        return false;
    if (!*at)
        return true;
    z->has_rule = true;
    z->standard_s = -west_s;
    west_s -= HOUR_S;
    if (!take_abbreviation(&at) || (*at != ',' && !take_time(&at, 24, &west_s)))
        return false;
    z->daylight_s = -west_s;
    return take_date(&at, &z->daylight_begins) && take_date(&at, &z->daylight_ends) && !*at;
}

/* --- TZif files: a block with 32-bit times, a block with 64-bit times, and a rule --- */

#define HEADER_SIZE 44
#define TYPE_SIZE   6

struct tzif_block {
    const uint8_t *times, *type_of, *types;
    size_t n_times, n_types, n_leaps, size;
};

static uint64_t read_number(const uint8_t *at, size_t len)
{
    uint64_t n = 0;

    for (size_t i = 0; i < len; i++)
        n = n << 8 | at[i];
    return n;
}

static bool find_block(const uint8_t *data, size_t len, size_t time_size,
                       struct tzif_block *ret)
{
    enum { UT_FLAGS, STANDARD_FLAGS, LEAPS, TIMES, TYPES, CHARACTERS, COUNTS };
    size_t n[COUNTS];

    if (len < HEADER_SIZE || memcmp(data, "TZif", 4) != 0 || data[4] < '2')
        return false;
    for (size_t i = 0; i < COUNTS; i++) {
        n[i] = (size_t)read_number(data + 20 + 4 * i, 4);
        if (n[i] > FILE_MAX)
            return false;
    }
    ret->size = HEADER_SIZE + n[TIMES] * (time_size + 1) + n[TYPES] * TYPE_SIZE +
                n[CHARACTERS] + n[LEAPS] * (time_size + 4) + n[STANDARD_FLAGS] + n[UT_FLAGS];
    if (ret->size > len || n[TYPES] == 0)
        return false;
    ret->n_times = n[TIMES];
    ret->n_types = n[TYPES];
    ret->n_leaps = n[LEAPS];
    ret->times = data + HEADER_SIZE;
    ret->type_of = ret->times + n[TIMES] * time_size;
    ret->types = ret->type_of + n[TIMES];
    return true;
}

static bool read_offset(const struct tzif_block *b, size_t type, int32_t *ret)
{
    if (type >= b->n_types)
        return false;
    *ret = (int32_t)(uint32_t)read_number(b->types + type * TYPE_SIZE, 4);
    return *ret > -26 * HOUR_S && *ret < 26 * HOUR_S;
}

static bool read_changes(const struct tzif_block *b, struct dc_zone *z)
{
    int64_t before_s = INT64_MIN;
    int32_t offset_s;

    if (!read_offset(b, 0, &z->first_offset_s))
        return false;
    for (size_t i = 0; i < b->n_times; i++) {
        const int64_t time_s = (int64_t)read_number(b->times + 8 * i, 8);

        if (time_s <= before_s || z->n_changes == DC_ZONE_CHANGES ||
            !read_offset(b, b->type_of[i], &offset_s))
            return false;
        before_s = time_s;
        if (time_s <= 0) {
            z->first_offset_s = offset_s;
            continue;
        }
        z->change_s[z->n_changes] = time_s;
        z->offset_s[z->n_changes++] = offset_s;
    }
    return true;
}

/*
 * Files with leap seconds are rejected, because they count time differently from the system
 * clock.
 */
bool dc_zone_parse(const uint8_t *data, size_t len, struct dc_zone *ret)
{
    struct tzif_block old, b;
    struct dc_zone z = {0};
    char rule[RULE_SIZE] = "";

    if (!find_block(data, len, 4, &old) ||
        !find_block(data + old.size, len - old.size, 8, &b) || b.n_leaps > 0 ||
        !read_changes(&b, &z))
        return false;
    const uint8_t *footer = data + old.size + b.size;
    const size_t n = len - old.size - b.size;
    if (n < 2 || n > sizeof rule || footer[0] != '\n' || footer[n - 1] != '\n')
        return false;
    memcpy(rule, footer + 1, n - 2);
    if (!parse_rule(rule, &z))
        return false;
    *ret = z;
    return true;
}

/*
 * Rejects names that could escape the zoneinfo directory, and lower-case entries such as
 * localtime, which are not zones.
 */
static bool is_zone_name(const char *name)
{
    return isupper((unsigned char)name[0]) && !name[strspn(name, LETTERS "0123456789/_+-")];
}

int dc_zone_load(const char *name, struct dc_zone *ret, struct dc_err *err)
{
    const char *other = secure_getenv("TZDIR"),
               *directory = other && *other ? other : ZONE_DIRECTORY;
    uint8_t data[FILE_MAX];

    *ret = (struct dc_zone){0};
    if (!name[0] || strcmp(name, "UTC") == 0)
        return 0;
    DC_AUTO(dc_fd_close) int dir = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0)
        return dc_fail(err, DC_BAD_INPUT, errno,
                       "time zone \"%.64s\" needs the package tzdata: open %s", name,
                       directory);
    DC_AUTO(dc_fd_close)
    int fd = is_zone_name(name) ? openat(dir, name, O_RDONLY | O_CLOEXEC) : -1;
    const size_t len = fd < 0 ? 0 : dc_file_read_at(fd, data, sizeof data, 0);
    if (len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "unknown time zone \"%.64s\"; expected a name such as Europe/Berlin",
                       name);
    if (!dc_zone_parse(data, len, ret))
        return dc_fail(err, DC_CORRUPT, 0, "%s/%.64s is not a time zone file; reinstall tzdata",
                       directory, name);
    return 0;
}

/* --- Offsets --- */

/* Returns the local time of a transition as seconds since 1970. `year` counts from 1900. */
static int64_t find_date(const struct dc_zone_date *d, int year)
{
    struct tm tm = {.tm_year = year, .tm_mday = 1};

    if (d->form == DC_ZONE_DAY) {
        tm.tm_mday += d->day;
    } else if (d->form == DC_ZONE_DAY_WITHOUT_LEAP) {
        tm.tm_mon = d->day < 60 ? 0 : 2; /* day 60 is 1 March */
        tm.tm_mday = d->day < 60 ? d->day : d->day - 59;
    } else {
        /* Week 5 means the last week, so step back from the next month's first week. */
        tm.tm_mon = d->week == 5 ? d->month : d->month - 1;
        (void)timegm(&tm);
        tm.tm_mday += (d->day - tm.tm_wday + 7) % 7 + (d->week == 5 ? -7 : 7 * (d->week - 1));
    }
    return timegm(&tm) + d->time_s;
}

static void narrow_span(struct dc_zone_span *span, int64_t time_s, int64_t change_s,
                        int32_t offset_s)
{
    if (change_s > time_s) {
        span->until_s = DC_MIN(span->until_s, change_s);
    } else if (change_s >= span->from_s) {
        span->from_s = change_s;
        span->offset_s = offset_s;
    }
}

static void apply_rule(const struct dc_zone *z, int64_t time_s, struct dc_zone_span *span)
{
    const time_t t = (time_t)time_s;
    struct tm tm;

    if (!gmtime_r(&t, &tm))
        return;
    for (int year = tm.tm_year - 1; year <= tm.tm_year + 1; year++) {
        narrow_span(span, time_s, find_date(&z->daylight_begins, year) - z->standard_s,
                    z->daylight_s);
        narrow_span(span, time_s, find_date(&z->daylight_ends, year) - z->daylight_s,
                    z->standard_s);
    }
}

struct dc_zone_span dc_zone_span_at(const struct dc_zone *zone, int64_t time_s)
{
    struct dc_zone_span span = {INT64_MIN, INT64_MAX, zone ? zone->first_offset_s : 0};

    for (size_t i = 0; zone && i < zone->n_changes && span.until_s == INT64_MAX; i++)
        narrow_span(&span, time_s, zone->change_s[i], zone->offset_s[i]);
    if (zone && zone->has_rule && span.until_s == INT64_MAX)
        apply_rule(zone, time_s, &span);
    return span;
}
