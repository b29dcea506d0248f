// SPDX-License-Identifier: Apache-2.0
/* chain/lineage.c - parses, formats and extends the lineage of a volume. */
#include "chain/lineage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/retention.h"

#define VALUE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_@,"

#define EPHEMERAL "ephemeral=true"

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
        take_value(word, "alias=", l.alias, sizeof l.alias);
        take_value(word, "was=", l.was, sizeof l.was);
        take_value(word, "replaced=", l.replaced, sizeof l.replaced);
        l.began_empty |= dc_starts_with(word, DC_LINEAGE_EMPTY);
        l.is_ephemeral |= dc_starts_with(word, EPHEMERAL);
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
    add_word(ret, "", l->is_ephemeral ? EPHEMERAL : "");
    add_word(ret, "from=", l->from);
    add_word(ret, "latest=", l->latest);
    add_word(ret, "line=", l->line);
    add_word(ret, "after=", l->after);
    add_word(ret, "alias=", l->alias);
    add_word(ret, "was=", l->was);
    add_word(ret, "replaced=", l->replaced);
    return ret;
}

struct dc_lineage dc_lineage_derive(const struct dc_lineage *parent, const char *backup,
                                    const char *latest)
{
    struct dc_lineage l = {0};

    (void)snprintf(l.from, sizeof l.from, "%s", backup);
    (void)snprintf(l.latest, sizeof l.latest, "%s", latest);
    memcpy(l.was, parent->was, sizeof l.was);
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

static bool has_identifier(const struct dc_lineage *l, const char *id)
{
    return id[0] && (strcmp(l->line, id) == 0 || strcmp(l->alias, id) == 0);
}

bool dc_lineage_is_same(const struct dc_lineage *a, const struct dc_lineage *b)
{
    return has_identifier(a, b->line) || has_identifier(b, a->line);
}

bool dc_lineage_continues(const struct dc_lineage *later, const struct dc_lineage *earlier,
                          const char *backup)
{
    return earlier->is_ephemeral || dc_lineage_is_same(later, earlier) ||
           dc_lineage_descends(later, earlier->line, backup);
}

void dc_lineage_replace(struct dc_lineage *l, const struct dc_lineage *present)
{
    char all[sizeof present->line + 2 * sizeof l->replaced], *rest = all;

    (void)snprintf(all, sizeof all, "%s,%s,%s",
                   dc_lineage_is_same(l, present) ? "" : present->line, present->replaced,
                   l->replaced);
    l->replaced[0] = '\0';
    for (const char *id; (id = strsep(&rest, ","));) {
        const size_t len = strlen(l->replaced), room = sizeof l->replaced - len;

        if (id[0] && !has_identifier(l, id) && !dc_comma_list_contains(l->replaced, id) &&
            strlen(id) + sizeof "," <= room)
            (void)snprintf(l->replaced + len, room, "%s%s", len > 0 ? "," : "", id);
    }
}

bool dc_lineage_has_replaced(const struct dc_lineage *later, const struct dc_lineage *earlier)
{
    return dc_comma_list_contains(later->replaced, earlier->line) ||
           dc_comma_list_contains(later->replaced, earlier->alias);
}

const char *dc_lineage_first_name(const struct dc_lineage *l, const char *claim)
{
    return l->was[0] ? l->was : claim;
}
