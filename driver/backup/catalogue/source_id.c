// SPDX-License-Identifier: Apache-2.0
/* catalogue/source_id.c - compares the sources, names and times of pushed backups. */
#include "catalogue/source_id.h"

#include <ctype.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"

/* --- Dates in directory names --- */

/*
 * Returns the length of the prefix of `text` that matches `pattern`, or 0. In a pattern, a
 * digit N matches any digit from 0 to N, and '-' matches an optional separator. Letters match
 * in either case.
 */
static size_t match_pattern(const char *text, const char *pattern)
{
    const char *at = text;

    for (; *pattern; pattern++)
        if (*pattern == '-')
            at += strspn(at, "-_.: T") > 0;
        else if (isdigit((unsigned char)*pattern) ? *at >= '0' && *at <= *pattern
                                                  : tolower((unsigned char)*at) == *pattern)
            at++;
        else
            return 0;
    return isdigit((unsigned char)*at) ? 0 : (size_t)(at - text);
}

/*
 * Returns the length of the date or weekday at the start of `text`, or 0. Plain numbers do not
 * count, because "vm101" and "vm102" are probably different disks.
 */
static size_t match_date(const char *text)
{
    static const char *const patterns[] = {
        "2099-19-39-29-59-59", "2099-19-39-29-59", "2099-19-39", "monday",   "tuesday",
        "wednesday",           "thursday",         "friday",     "saturday", "sunday"};
    size_t len = 0;

    for (size_t i = 0; i < DC_LEN(patterns) && len == 0; i++)
        len = match_pattern(text, patterns[i]);
    return len;
}

struct dated_name {
    size_t prefix_len;
    const char *suffix; /* NULL if the name contains no date. */
};

static struct dated_name split_at_date(const char *name)
{
    for (size_t i = 0; name[i]; i += DC_MAX(strspn(name + i, "0123456789"), (size_t)1)) {
        const size_t len = match_date(name + i);

        if (len > 0)
            return (struct dated_name){i, name + i + len};
    }
    return (struct dated_name){0};
}

int dc_push_find_date(const char *name)
{
    const struct dated_name parts = split_at_date(name);

    return parts.suffix ? (int)parts.prefix_len : -1;
}

/* --- Sources --- */

static const json_t *get_field(const struct dc_backup *b, const char *volume, const char *key)
{
    return json_object_get(json_object_get(b->pushes, volume), key);
}

const char *dc_push_get_source(const struct dc_backup *b, const char *volume)
{
    const char *space =
        strchr(dc_json_text_or_empty(json_object_get(b->pushes, volume), "source"), ' ');

    return space ? space + 1 : NULL;
}

/*
 * Backups named web-DATE and db-DATE count as different disks even if their recorded sources
 * are equal, because a script may attach one disk after another at the same path.
 */
bool dc_push_has_same_source(const struct dc_backup *a, const struct dc_backup *b,
                             const char *volume)
{
    const json_t *of_a = get_field(a, volume, "source"), *of_b = get_field(b, volume, "source");

    if (!dc_json_strings_contain(a->volumes, volume) ||
        !dc_json_strings_contain(b->volumes, volume) ||
        (of_a && of_b && !json_equal(of_a, of_b)))
        return false;
    const struct dated_name x = split_at_date(a->name), y = split_at_date(b->name);

    if (!x.suffix || !y.suffix)
        return json_equal(of_a, of_b);
    return x.prefix_len == y.prefix_len && strncmp(a->name, b->name, x.prefix_len) == 0 &&
           (json_equal(of_a, of_b) || strcmp(x.suffix, y.suffix) == 0);
}

int64_t dc_push_get_time(const struct dc_backup *b, const char *volume)
{
    return json_integer_value(get_field(b, volume, "time"));
}

bool dc_push_is_later(const struct dc_backup *a, const struct dc_backup *b, const char *volume)
{
    int64_t order = dc_push_get_time(a, volume) - dc_push_get_time(b, volume);

    if (order == 0)
        order = json_integer_value(get_field(a, volume, "clock")) -
                json_integer_value(get_field(b, volume, "clock"));
    return order > 0 || (order == 0 && a > b);
}
