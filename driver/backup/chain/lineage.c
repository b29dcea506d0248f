// SPDX-License-Identifier: Apache-2.0
/* chain/lineage.c - parses, formats and extends the lineage of a volume. */
#include "chain/lineage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "base/time/retention.h"

#define VALUE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_@,"

static void take_value(const char *word, const char *key, char *ret, size_t size)
{
    if (!dc_starts_with(word, key))
        return;
    const char *value = word + strlen(key);
    const size_t len = strcspn(value, " ");
    if (len < size && len == strspn(value, VALUE_CHARACTERS))
        (void)snprintf(ret, size, "%.*s", (int)len, value);
}

struct dc_lineage dc_lineage_parse(const char *text)
{
    struct dc_lineage l = {0};

    for (const char *word = text; word; word = strchr(word, ' ')) {
        word += strspn(word, " ");
        take_value(word, "line=", l.line, sizeof l.line);
        take_value(word, "from=", l.from, sizeof l.from);
        take_value(word, "latest=", l.latest, sizeof l.latest);
        take_value(word, "after=", l.after, sizeof l.after);
        l.began_empty |= dc_starts_with(word, DC_LINEAGE_EMPTY);
    }
    return l;
}

static void add_word(char text[DC_LINEAGE_SIZE], const char *key, const char *value)
{
    const size_t len = strlen(text);

    if (value[0])
        (void)snprintf(text + len, DC_LINEAGE_SIZE - len, "%s%s%s", len > 0 ? " " : "", key,
                       value);
}

const char *dc_lineage_format(const struct dc_lineage *l, char ret[DC_LINEAGE_SIZE])
{
    ret[0] = '\0';
    add_word(ret, "", l->began_empty ? DC_LINEAGE_EMPTY : "");
    add_word(ret, "from=", l->from);
    add_word(ret, "latest=", l->latest);
    add_word(ret, "line=", l->line);
    add_word(ret, "after=", l->after);
    return ret;
}

struct dc_lineage dc_lineage_derive(const struct dc_lineage *parent, const char *backup,
                                    const char *latest)
{
    struct dc_lineage l = {0};

    (void)snprintf(l.from, sizeof l.from, "%s", backup);
    (void)snprintf(l.latest, sizeof l.latest, "%s", latest);
    if (!parent->line[0])
        return l;
    const int len = snprintf(l.after, sizeof l.after, "%s@%" PRId64 "%s%s", parent->line,
                             dc_retention_parse_name_time(backup), parent->after[0] ? "," : "",
                             parent->after);
    char *last = strrchr(l.after, ',');
    if (last && (size_t)len >= sizeof l.after)
        *last = '\0';
    return l;
}

/* Comparing the timestamps in backup names is safe, because one history uses a single clock. */
bool dc_lineage_descends(const struct dc_lineage *l, const char *line, const char *backup)
{
    for (const char *at = l->after; at; at = strchr(at, ',')) {
        at += strspn(at, ",");
        if (dc_starts_with(at, line) && at[strlen(line)] == '@')
            return dc_retention_parse_name_time(backup) <=
                   strtoll(at + strlen(line) + 1, NULL, 10);
    }
    return false;
}
