// SPDX-License-Identifier: Apache-2.0
/* push/ownership/owner_marker.c - parses and writes ownership markers. */
#include "push/ownership/owner_marker.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "push/store_prefix.h"

#define FIRST_LINE "decant-owner 1\n"
#define LAST_LINE  "\nend\n"

bool dc_marker_is_complete(const char *text, const char *first_line)
{
    return dc_starts_with(text, first_line) && strstr(text, LAST_LINE);
}

void dc_marker_get_value(const char *text, const char *key, char *ret, size_t size)
{
    const char *at = strstr(text, key);

    at = at ? at + strlen(key) : "";
    (void)snprintf(ret, size, "%.*s", (int)strcspn(at, "\n"), at);
    for (; *ret; ret++)
        if (*ret < ' ' || *ret > '~')
            *ret = '?';
}

static int64_t read_number(const char *text, const char *key, uint64_t max)
{
    char digits[24];
    uint64_t value;

    dc_marker_get_value(text, key, digits, sizeof digits);
    return dc_parse_u64(digits, &value) && value <= max ? (int64_t)value : 0;
}

int64_t dc_marker_get_time(const char *text, const char *key)
{
    return read_number(text, key, DC_LAST_DATE_S);
}

void dc_marker_add_line(struct dc_buf *text, const char *key, const char *value)
{
    if (value[0])
        (void)dc_buf_addf(text, "%s%.*s", key, (int)strcspn(value, "\n"), value);
}

void dc_marker_parse_owner(const char *mark, const char *name, struct dc_prefix_owner *ret)
{
    *ret = (struct dc_prefix_owner){0};
    if (dc_marker_is_complete(mark, FIRST_LINE)) {
        dc_marker_get_value(mark, "\nowner ", ret->owner, sizeof ret->owner);
        dc_marker_get_value(mark, "\nname ", ret->owner_name, sizeof ret->owner_name);
    }
    if (!ret->owner[0])
        (void)snprintf(ret->obstacle, sizeof ret->obstacle, "%s", name);
}

void dc_marker_parse_record(const char *mark, struct dc_prefix_record *ret)
{
    ret->time_s = dc_marker_get_time(mark, "\ntime ");
    ret->clock_ms = read_number(mark, "\nclock ", INT64_MAX);
    dc_marker_get_value(mark, "\nzone ", ret->zone, sizeof ret->zone);
    dc_marker_get_value(mark, "\nsince ", ret->since, sizeof ret->since);
    dc_marker_get_value(mark, "\nindications ", ret->indications, sizeof ret->indications);
}

bool dc_marker_has_object(const char *mark, const char *name)
{
    char line[DC_OWNER_TEXT + sizeof DC_MARKER_OBJECT + 1];

    (void)snprintf(line, sizeof line, DC_MARKER_OBJECT "%s\n", name);
    return dc_prefix_is_plain_name(name) && strstr(mark, line);
}

void dc_marker_get_name_filter(const char *mark, const char *name, char ret[DC_OWNER_TEXT])
{
    size_t len = dc_ends_with(name, DC_BACKUP_PUSH) ? strlen(name) : 0;

    for (const char *at = mark ? mark : ""; (at = strstr(at, DC_MARKER_OBJECT)); at++)
        while (strncmp(at + strlen(DC_MARKER_OBJECT), name, len) != 0)
            len--;
    (void)snprintf(ret, DC_OWNER_TEXT, "%.*s", (int)len, name);
}

bool dc_marker_is_deleting(const char *mark)
{
    return dc_ends_with(mark, "\n" DC_MARKER_DELETING);
}

void dc_marker_begin(struct dc_buf *mark, const char *owner, const char *owner_name)
{
    (void)dc_buf_addf(mark, FIRST_LINE "owner %s", owner);
    dc_marker_add_line(mark, "\nname ", owner_name);
}

void dc_marker_add_record(struct dc_buf *mark, const struct dc_prefix_record *record)
{
    (void)dc_buf_addf(mark, "\ntime %" PRId64, record->time_s);
    if (record->clock_ms > 0)
        (void)dc_buf_addf(mark, "\nclock %" PRId64, record->clock_ms);
    dc_marker_add_line(mark, "\nzone ", record->zone);
    dc_marker_add_line(mark, "\nsince ", record->since);
    dc_marker_add_line(mark, "\nindications ", record->indications);
}

int dc_marker_end(struct dc_buf *mark, struct dc_err *err)
{
    return dc_buf_adds(mark, LAST_LINE)
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "ownership marker text");
}
