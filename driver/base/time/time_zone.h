// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/time_zone.h - the offset of a named time zone from UTC at any time since 1970,
 * without the process's TZ. The files are those of the package tzdata. Format: RFC 8536,
 * versions 2 and later.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Asia/Gaza, whose changes are listed until 2086, has about 300. */
#define DC_ZONE_CHANGES 512

/* A day of each year, and the time on the clock at which the offset changes. */
struct dc_zone_date {
    enum { DC_ZONE_WEEKDAY, DC_ZONE_DAY, DC_ZONE_DAY_WITHOUT_LEAP } form;
    int month, week, day;
    int32_t time_s;
};

/* It owns nothing, and may be copied. All zeros: UTC. Offsets are seconds east of it. */
struct dc_zone {
    int32_t first_offset_s;
    size_t n_changes;
    int64_t change_s[DC_ZONE_CHANGES];
    int32_t offset_s[DC_ZONE_CHANGES]; /* from that change on */
    bool has_rule;                     /* for the years after the last change */
    int32_t standard_s, daylight_s;
    struct dc_zone_date daylight_begins, daylight_ends;
};

/*
 * name: such as "Europe/Berlin"; "" and "UTC" need no file. Files are in $TZDIR, or /usr/share/zoneinfo.
 * DC_BAD_INPUT: no such zone, or no zones at all. DC_CORRUPT: its file is damaged. *ret is UTC after a failure.
 */
int dc_zone_load(const char *name, struct dc_zone *ret, struct dc_err *err);
/* The content of such a file. False: it is none. */
bool dc_zone_parse(const uint8_t *data, size_t len, struct dc_zone *ret);

/* A time with one offset: from from_s until before until_s, in seconds since 1970. */
struct dc_zone_span {
    int64_t from_s, until_s; /* INT64_MIN, INT64_MAX: it has no such end */
    int32_t offset_s;
};
/* The one that has time_s, which is before the year 10000. zone NULL: UTC. */
struct dc_zone_span dc_zone_span_at(const struct dc_zone *zone, int64_t time_s);
