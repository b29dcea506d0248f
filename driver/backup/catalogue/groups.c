// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/groups.c - stores the groups as a map from a key to an array of positions. A key
 * is the group's kind, followed by "VOLUME", "VOLUME/SOURCE" or "/SCHEDULE". "VOLUME/" has the
 * backups that record no source. A volume's group is also divided by backup name: its key
 * is followed by "\n=PREFIX" for the text before a date, or by "\n" for names without a date.
 */
#include "catalogue/groups.h"

#include <stdio.h>
#include <string.h>

#include "catalogue/lineage.h"
#include "catalogue/source_id.h"

/* A key that is cut off only merges groups. */
#define KEY_SIZE      (2 * DC_OWNER_TEXT)
#define NAME_KEY_SIZE (KEY_SIZE + DC_OWNER_TEXT)

static const char *make_key(enum dc_group_kind kind, const char *volume, const char *source,
                            char ret[KEY_SIZE])
{
    (void)snprintf(ret, KEY_SIZE, "%d%s%s%s", (int)kind, volume, source ? "/" : "",
                   source ? source : "");
    return ret;
}

/* `date_at` is the result of dc_push_find_date() for the name. */
static const char *make_name_key(const char *volume_key, const char *name, int date_at,
                                 char ret[NAME_KEY_SIZE])
{
    (void)snprintf(ret, NAME_KEY_SIZE, "%s\n%s%.*s", volume_key, date_at < 0 ? "" : "=",
                   date_at < 0 ? 0 : date_at, name);
    return ret;
}

static const char *make_schedule_key(const struct dc_backup *b, char ret[KEY_SIZE])
{
    (void)snprintf(ret, KEY_SIZE, "/%.*s", (int)dc_backup_schedule_len(b->name), b->name);
    return ret;
}

static const char *get_source(const struct dc_backup *b, const char *volume)
{
    return dc_json_text_or_empty(json_object_get(b->pushes, volume), "source");
}

/* --- Building --- */

static bool add_member(json_t *groups, const char *key, json_t *position)
{
    if (!json_object_get(groups, key))
        (void)json_object_set_new_nocheck(groups, key, json_array());
    json_t *members = json_object_get(groups, key);

    /* A backup is a member only once, even if several of its volumes have the same key. */
    return (position && json_array_get(members, json_array_size(members) - 1) == position) ||
           json_array_append(members, position) == 0;
}

static bool add_volume_member(json_t *groups, const char *key, const char *name, int date_at,
                              json_t *position)
{
    char name_key[NAME_KEY_SIZE];

    return add_member(groups, key, position) &&
           add_member(groups, make_name_key(key, name, date_at, name_key), position);
}

static bool add_backup(json_t *groups, const struct dc_catalogue *c, const struct dc_backup *b)
{
    dc_autojson json_t *position = json_integer(b - c->backups);
    const unsigned last_kind = !dc_backup_is_good(c, b)  ? DC_GROUP_ANY
                               : b->drill.restored_s > 0 ? DC_GROUP_VERIFIED
                                                         : DC_GROUP_GOOD;
    const int date_at = dc_push_find_date(b->name);
    char key[KEY_SIZE];
    const json_t *item;
    size_t i;

    json_array_foreach (b->volumes, i, item) {
        const char *volume = json_string_value(item);
        const struct dc_lineage l = dc_backup_lineage(b, volume);

        for (unsigned kind = DC_GROUP_ANY; kind <= last_kind; kind++)
            if (!add_volume_member(groups, make_key(kind, volume, NULL, key), b->name, date_at,
                                   position) ||
                !add_volume_member(groups, make_key(kind, volume, get_source(b, volume), key),
                                   b->name, date_at, position) ||
                (l.was[0] && !add_member(groups, make_key(kind, l.was, NULL, key), position)))
                return false;
    }
    return last_kind == DC_GROUP_ANY || add_member(groups, make_schedule_key(b, key), position);
}

void dc_catalogue_group(struct dc_catalogue *c)
{
    json_decref(c->groups);
    c->groups = json_object();
    dc_catalogue_foreach (c, b)
        if (c->groups && b->is_ours && !add_backup(c->groups, c, b))
            json_decref(dc_steal(c->groups));
}

/* --- Searching --- */

static struct dc_group find_group(const struct dc_catalogue *c, const char *key)
{
    const json_t *positions = json_object_get(c->groups, key);

    return (struct dc_group){c, positions, c->groups ? json_array_size(positions) : c->n};
}

struct dc_group dc_group_of_volume(const struct dc_catalogue *c, enum dc_group_kind kind,
                                   const struct dc_backup *b, const char *volume)
{
    const char *source = get_source(b, volume);
    const int date_at = b->is_pushed ? dc_push_find_date(b->name) : -1;
    char key[KEY_SIZE], name_key[NAME_KEY_SIZE];

    /* A PVC that has replaced another one may be continued under either name. */
    if (dc_backup_lineage(b, volume).was[0])
        return (struct dc_group){c, NULL, c->n};
    /* A backup that records no source may be of any source. */
    if (!source[0] || json_object_get(c->groups, make_key(kind, volume, "", key)))
        source = NULL;
    (void)make_key(kind, volume, source, key);
    /* Pushes named web-DATE and db-DATE are of different disks. Undated ones match both. */
    if (date_at < 0 || json_object_get(c->groups, make_name_key(key, "", -1, name_key)))
        return find_group(c, key);
    return find_group(c, make_name_key(key, b->name, date_at, name_key));
}

struct dc_group dc_group_of_schedule(const struct dc_catalogue *c, const struct dc_backup *b)
{
    char key[KEY_SIZE];

    return find_group(c, make_schedule_key(b, key));
}

struct dc_backup *dc_group_get(const struct dc_group *g, size_t i)
{
    return &g->catalogue->backups[g->positions ? (size_t)json_integer_value(
                                                     json_array_get(g->positions, i))
                                               : i];
}

size_t dc_group_count_up_to(const struct dc_group *g, const struct dc_backup *b)
{
    size_t low = 0;

    for (size_t high = g->n; low < high;) {
        const size_t middle = low + (high - low) / 2;

        if (dc_group_get(g, middle) <= b)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}
