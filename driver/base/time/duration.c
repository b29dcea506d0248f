// SPDX-License-Identifier: Apache-2.0
/* base/time/duration.c - parses durations such as "90s", "1h30m" and "30d". */
#include "base/time/duration.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"

/* Any number with this many digits fits into 64 bits. */
#define DIGITS_MAX 19

/* Returns the milliseconds in the unit at *text and skips it, or returns 0 if there is none. */
static uint64_t take_unit(const char **text)
{
    /* "ms" must precede "m". */
    static const struct {
        const char *name;
        uint64_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};

    for (size_t i = 0; i < DC_LEN(units); i++) {
        const size_t len = strlen(units[i].name);

        if (strncmp(*text, units[i].name, len) == 0) {
            *text += len;
            return units[i].ms;
        }
    }
    return 0;
}

bool dc_duration_parse(const char *text, uint64_t *ret_s)
{
    uint64_t total_ms = 0;

    do {
        const size_t digits = strspn(text, "0123456789");
        const uint64_t n = strtoull(text, NULL, 10);
        uint64_t ms;

        text += digits;
        const uint64_t unit_ms = take_unit(&text);
        if (digits == 0 || digits > DIGITS_MAX || unit_ms == 0 || !dc_mul(n, unit_ms, &ms) ||
            !dc_add(total_ms, ms, &total_ms))
            return false;
    } while (*text);
    *ret_s = total_ms / 1000 + (total_ms % 1000 != 0);
    return true;
}
