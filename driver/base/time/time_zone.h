// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/time_zone.h - looks up a time zone's UTC offset at any time since 1970,
 * independently of $TZ. Reads tzdata files (RFC 8536, version 2 and later).
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

/* Maximum transitions per zone. Asia/Gaza, which lists them until 2086, has about 300. */
#define DC_ZONE_CHANGES 512

/* The day and local time of a yearly daylight saving transition. */
struct dc_zone_date {
    enum { DC_ZONE_WEEKDAY, DC_ZONE_DAY, DC_ZONE_DAY_WITHOUT_LEAP } form;
    int month, week, day;
    int32_t time_s;
};

/*
 * A time zone. It owns no memory and may be copied. A zeroed struct is UTC. Offsets are in
 * seconds east of UTC.
 */
struct dc_zone {
    int32_t first_offset_s;
    size_t n_changes;
    int64_t change_s[DC_ZONE_CHANGES];
    int32_t offset_s[DC_ZONE_CHANGES]; /* The offset in effect from change_s[i]. */
    bool has_rule; /* A daylight saving rule applies after the last listed transition. */
    int32_t standard_s, daylight_s;
    struct dc_zone_date daylight_begins, daylight_ends;
};

/*
 * Loads a zone such as "Europe/Berlin" from $TZDIR or /usr/share/zoneinfo. "" and "UTC" need no
 * file. Fails with DC_BAD_INPUT if the zone or tzdata is missing, and with DC_CORRUPT if the
 * file is damaged. *ret is UTC after a failure.
 */
int dc_zone_load(const char *name, struct dc_zone *ret, struct dc_err *err);
/* Parses the contents of a TZif file. Returns false if they are invalid. */
bool dc_zone_parse(const uint8_t *data, size_t len, struct dc_zone *ret);

/* An interval [from_s, until_s) of Unix time with a constant UTC offset. */
struct dc_zone_span {
    int64_t from_s, until_s; /* INT64_MIN and INT64_MAX mean unbounded. */
    int32_t offset_s;
};
/*
 * Returns the span that contains time_s, which must be before the year 10000. A NULL zone means
 * UTC.
 */
struct dc_zone_span dc_zone_span_at(const struct dc_zone *zone, int64_t time_s);
