// SPDX-License-Identifier: Apache-2.0
/* base/num.c - zero detection, and parsing and formatting of numbers and sizes. */
#include "base/num.h"

#include <stdio.h>
#include <string.h>

bool dc_all_zero(const void *p, size_t len)
{
    const uint8_t *b = p;

    /*
     * Compare the buffer with itself shifted by one byte, to use glibc's vectorised memcmp().
     */
    return len == 0 || (b[0] == 0 && memcmp(b, b + 1, len - 1) == 0);
}

bool dc_parse_u64(const char *s, uint64_t *ret)
{
    uint64_t n = 0;

    if (*s == '\0')
        return false;
    for (; *s; s++) {
        if (*s < '0' || *s > '9' || !dc_mul(n, 10, &n) || !dc_add(n, (uint64_t)(*s - '0'), &n))
            return false;
    }
    *ret = n;
    return true;
}

const char *dc_size_text(uint64_t bytes, char ret[DC_SIZE_TEXT])
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};

    if (bytes < DC_KIB) {
        (void)snprintf(ret, DC_SIZE_TEXT, "%u bytes", (unsigned)bytes);
        return ret;
    }
    double n = (double)bytes / 1024;
    size_t unit = 0;
    while (n >= 1024 && unit + 1 < DC_LEN(units)) {
        n /= 1024;
        unit++;
    }
    (void)snprintf(ret, DC_SIZE_TEXT, n < 10 ? "%.2f %s" : "%.1f %s", n, units[unit]);
    return ret;
}

/*
 * Kubernetes resource quantities in bytes.
 *
 * Grammar (Kubernetes API reference, "Quantity"): [+-] digits [. digits] and one of
 *   Ki Mi Gi Ti Pi Ei | m "" k M G T P E | e N | E N
 * Everything is done in integers: digits x 10^-places x 10^exponent x 1024^power, rounded up.
 */

struct suffix {
    const char *text;
    int exponent; /* Power of 10. */
    int power;    /* Power of 1024. */
};

static const struct suffix suffixes[] = {
    {"", 0, 0},   {"m", -3, 0}, {"k", 3, 0},  {"M", 6, 0},  {"G", 9, 0},
    {"T", 12, 0}, {"P", 15, 0}, {"E", 18, 0}, {"Ki", 0, 1}, {"Mi", 0, 2},
    {"Gi", 0, 3}, {"Ti", 0, 4}, {"Pi", 0, 5}, {"Ei", 0, 6},
};

/*
 * Parses "12.5" as 125 with one decimal place. Returns the end of the number, or NULL if it has
 * no digits or too many.
 */
static const char *read_digits(const char *s, unsigned __int128 *ret, int *ret_places)
{
    unsigned __int128 n = 0;
    int places = 0, seen = 0;
    bool dot = false;

    for (; (*s >= '0' && *s <= '9') || (*s == '.' && !dot); s++) {
        if (*s == '.') {
            dot = true;
            continue;
        }
        /* Keep n well within 128 bits. The caller checks for overflow as it scales n. */
        if (++seen > 27)
            return NULL;
        n = n * 10 + (unsigned)(*s - '0');
        places += dot;
    }
    if (seen == 0)
        return NULL;
    *ret = n;
    *ret_places = places;
    return s;
}

static bool read_suffix(const char *s, struct suffix *ret)
{
    uint64_t n;

    for (size_t i = 0; i < DC_LEN(suffixes); i++) {
        if (strcmp(s, suffixes[i].text) == 0) {
            *ret = suffixes[i];
            return true;
        }
    }
    if (*s != 'e' && *s != 'E')
        return false;
    bool negative = s[1] == '-';
    s += 1 + (s[1] == '-' || s[1] == '+');
    if (!dc_parse_u64(s, &n) || n > 18)
        return false;
    *ret = (struct suffix){"", negative ? -(int)n : (int)n, 0};
    return true;
}

bool dc_parse_quantity(const char *s, uint64_t *ret)
{
    const unsigned __int128 limit = INT64_MAX;
    unsigned __int128 n;
    struct suffix suffix;
    int places;
    bool inexact = false;

    if (*s == '+')
        s++;
    s = read_digits(s, &n, &places);
    if (!s || !read_suffix(s, &suffix))
        return false;

    for (int i = 0; i < suffix.power; i++) {
        if (n > limit * limit / 1024)
            return false;
        n *= 1024;
    }
    int exponent = suffix.exponent - places;
    for (; exponent > 0; exponent--) {
        if (n > limit)
            return false;
        n *= 10;
    }
    for (; exponent < 0; exponent++) {
        inexact = inexact || n % 10 != 0;
        n /= 10;
    }
    n += inexact;
    if (n > limit)
        return false;
    *ret = (uint64_t)n;
    return true;
}
