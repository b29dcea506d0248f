// SPDX-License-Identifier: Apache-2.0
/*
 * base/time/clock.c - monotonic time for timeouts, and wall-clock time for display and the
 * Kubernetes API.
 */
#include "base/time/clock.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

uint64_t dc_clock_ns(void)
{
    struct timespec ts;

    (void)clock_gettime(CLOCK_MONOTONIC, &ts); /* cannot fail for this clock */
    return (uint64_t)ts.tv_sec * DC_NS_PER_S + (uint64_t)ts.tv_nsec;
}

uint64_t dc_clock_ms(void)
{
    return dc_clock_ns() / DC_NS_PER_MS;
}

int64_t dc_clock_wall_ms(void)
{
    struct timespec ts;

    (void)clock_gettime(CLOCK_REALTIME, &ts);
    return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}

void dc_clock_rfc3339(int64_t wall_ms, bool micro, char ret[DC_RFC3339_SIZE])
{
    time_t s = (time_t)(wall_ms / 1000);
    struct tm tm;

    (void)gmtime_r(&s, &tm);
    size_t n = strftime(ret, DC_RFC3339_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
    if (micro)
        (void)snprintf(ret + n, DC_RFC3339_SIZE - n, ".%03d000Z", (int)(wall_ms % 1000));
    else
        (void)snprintf(ret + n, DC_RFC3339_SIZE - n, "Z");
}

/* Parses an RFC 3339 time-offset, such as "Z" or "+01:00", into milliseconds ahead of UTC. */
static bool parse_offset(const char *text, int64_t *ret_ms)
{
    unsigned hours, minutes;

    if (strcmp(text, "Z") == 0) {
        *ret_ms = 0;
        return true;
    }
    if ((text[0] != '+' && text[0] != '-') || strlen(text) != 6 || text[3] != ':' ||
        strspn(text + 1, "0123456789") != 2 || strspn(text + 4, "0123456789") != 2)
        return false;
    hours = (unsigned)(text[1] - '0') * 10 + (unsigned)(text[2] - '0');
    minutes = (unsigned)(text[4] - '0') * 10 + (unsigned)(text[5] - '0');
    if (hours > 23 || minutes > 59)
        return false;
    *ret_ms = (int64_t)(hours * 60 + minutes) * 60000 * (text[0] == '-' ? -1 : 1);
    return true;
}

bool dc_clock_parse(const char *text, int64_t *ret_wall_ms)
{
    struct tm tm = {0};
    const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    int64_t ms = 0, ahead_ms;

    if (!at)
        return false;
    if (*at == '.') {
        size_t digits = strspn(++at, "0123456789");

        if (digits == 0)
            return false;
        for (size_t i = 0; i < 3; i++)
            ms = ms * 10 + (i < digits ? at[i] - '0' : 0);
        at += digits;
    }
    if (!parse_offset(at, &ahead_ms))
        return false;
    *ret_wall_ms = (int64_t)timegm(&tm) * 1000 + ms - ahead_ms;
    return true;
}
