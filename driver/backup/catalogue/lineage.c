// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/lineage.c - compares the lineages of backups and finds the last backup of each
 * history.
 */
#include "catalogue/lineage.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "base/time/retention.h"

struct dc_lineage dc_backup_lineage(const struct dc_backup *b, const char *volume)
{
    return dc_lineage_parse(json_string_value(json_object_get(b->lineages, volume)));
}

bool dc_backup_is_up_to(const struct dc_catalogue *c, const struct dc_backup *b,
                        const char *limit)
{
    if (!limit[0] || !dc_backup_shares_schedule(b->name, limit))
        return false;
    const struct dc_backup *listed = dc_catalogue_find(c, limit);
    return listed ? b <= listed : b->time_s <= dc_retention_parse_name_time(limit);
}

/*
 * Returns whether two backups count as having the same owner. That includes the backups of
 * several owners that are adopted or pruned together.
 */
static bool shares_owner(const struct dc_backup *later, const struct dc_backup *earlier)
{
    return !earlier->owner.owner[0] || (later->is_ours && earlier->is_ours) ||
           strcmp(later->owner.owner, earlier->owner.owner) == 0;
}

const char *dc_backup_find_replacement(const struct dc_backup *b, const char *first_name)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (b->volumes, i, volume) {
        const char *name = json_string_value(volume);
        const struct dc_lineage l = dc_backup_lineage(b, name);

        if (strcmp(dc_lineage_first_name(&l, name), first_name) == 0)
            return name;
    }
    return NULL;
}

bool dc_backup_descends_from(const struct dc_catalogue *c, const struct dc_backup *later,
                             const struct dc_backup *earlier, const char *volume)
{
    const struct dc_lineage was = dc_backup_lineage(earlier, volume);
    const char *name =
        dc_json_strings_contain(later->volumes, volume)
            ? volume
            : dc_backup_find_replacement(later, dc_lineage_first_name(&was, volume));

    if (!name)
        return false;
    const struct dc_lineage is = dc_backup_lineage(later, name);

    if (is.line[0] && was.line[0])
        return dc_lineage_continues(&is, &was, earlier->name);
    if (is.from[0])
        return dc_backup_is_up_to(c, earlier, is.from);
    return !is.began_empty && shares_owner(later, earlier);
}

static bool is_present(const struct dc_backup *b)
{
    return b->has_manifests && b->state != DC_BACKUP_GONE;
}

/*
 * Returns "; owner ID" for a message that lists backups to choose from. Returns "" unless the
 * catalogue has several owners, since the ID would not tell the backups apart.
 */
static const char *describe_owner(const struct dc_catalogue *c, const struct dc_backup *b,
                                  char ret[DC_OWNER_SIZE])
{
    (void)snprintf(ret, DC_OWNER_SIZE, "; owner %.8s", b->owner.owner);
    dc_catalogue_foreach (c, other)
        if (b->owner.owner[0] && other->owner.owner[0] &&
            strcmp(other->owner.owner, b->owner.owner) != 0)
            return ret;
    return "";
}

static bool is_candidate(const struct dc_backup *b, const struct dc_backup *last,
                         const char *volume)
{
    return is_present(b) && dc_json_strings_contain(b->volumes, volume) &&
           dc_backup_shares_schedule(b->name, last->name);
}

/*
 * Returns whether a later backup continues b, or the user chose other data over it in a restore
 * or an undo. b is then not offered again, even if retention keeps it. Releases up to 0.6.0 did
 * not record that a volume is ephemeral, so a later backup has to show that.
 */
static bool is_superseded(const struct dc_catalogue *c, const struct dc_backup *b,
                          const struct dc_backup *last, const char *volume)
{
    const struct dc_lineage own = dc_backup_lineage(b, volume);

    for (const struct dc_backup *later = b + 1; later <= last; later++) {
        const struct dc_lineage l = dc_backup_lineage(later, volume);

        if (is_candidate(later, last, volume) &&
            (l.is_ephemeral || dc_backup_descends_from(c, later, b, volume) ||
             dc_backup_is_up_to(c, b, l.latest) || dc_lineage_has_replaced(&l, &own)))
            return true;
    }
    return false;
}

/*
 * Appends b and its origin to text. Includes the start time, because the correct history may
 * also have begun with an empty volume, on the workload's first day.
 */
static void describe_candidate(const struct dc_catalogue *c, const struct dc_backup *b,
                               const char *volume, char text[DC_CANDIDATES_SIZE])
{
    const struct dc_lineage l = dc_backup_lineage(b, volume);
    const size_t len = strlen(text), room = DC_CANDIDATES_SIZE - len;
    const struct dc_backup *first = c->backups;
    char owner[DC_OWNER_SIZE];
    char origin[sizeof "continues " + sizeof l.from] = "origin not recorded",
                                             time[DC_RFC3339_SIZE];

    while (first < b &&
           !(is_candidate(first, b, volume) && dc_backup_descends_from(c, b, first, volume)))
        first++;
    dc_clock_rfc3339(first->time_s * 1000, false, time);
    if (l.from[0])
        (void)snprintf(origin, sizeof origin, "continues %s", l.from);
    else if (l.line[0])
        (void)snprintf(origin, sizeof origin, "%s before %s",
                       l.began_empty ? "began empty" : "created", time);
    if ((size_t)snprintf(text + len, room, "%s%s (%s%s)", len > 0 ? ", " : "", b->name, origin,
                         describe_owner(c, b, owner)) >= room)
        memcpy(text + DC_CANDIDATES_SIZE - sizeof "...", "...", sizeof "...");
}

bool dc_history_has_diverged(const struct dc_catalogue *c, const struct dc_backup *b,
                             const char *volume, char ret[DC_CANDIDATES_SIZE])
{
    unsigned lines = 0;

    ret[0] = '\0';
    for (size_t i = (size_t)(b - c->backups) + 1; i-- > 0;) {
        const struct dc_backup *other = &c->backups[i];

        if (!is_candidate(other, b, volume) || is_superseded(c, other, b, volume))
            continue;
        describe_candidate(c, other, volume, ret);
        if (++lines > 1 && dc_ends_with(ret, "..."))
            break;
    }
    return lines > 1;
}

/* Returns the length of "data-db-" in "data-db-0", or 0 if the name ends in no ordinal. */
static size_t get_replica_prefix_len(const char *volume)
{
    const char *dash = strrchr(volume, '-');

    return dash && dash[1 + strspn(dash + 1, "0123456789")] == '\0'
               ? (size_t)(dash + 1 - volume)
               : 0;
}

static bool continues_another_replica(const struct dc_backup *later,
                                      const struct dc_backup *earlier, const char *volume)
{
    const size_t len = get_replica_prefix_len(volume);
    const json_t *item;
    size_t i;

    json_array_foreach (earlier->volumes, i, item) {
        const char *name = json_string_value(item);
        const struct dc_lineage is = dc_backup_lineage(later, name),
                                was = dc_backup_lineage(earlier, name);

        if (len > 0 && get_replica_prefix_len(name) == len && strncmp(name, volume, len) == 0 &&
            dc_lineage_is_same(&is, &was))
            return true;
    }
    return false;
}

bool dc_history_is_of_replaced_replica(const struct dc_catalogue *c, const struct dc_backup *b,
                                       const char *volume)
{
    const struct dc_backup *next = b;

    for (size_t i = (size_t)(b - c->backups); i-- > 0;) {
        const struct dc_backup *other = &c->backups[i];

        if (!is_candidate(other, b, volume))
            continue;
        if (!is_superseded(c, other, b, volume) &&
            !continues_another_replica(next, other, volume))
            return false;
        next = other;
    }
    return true;
}

void dc_history_describe_ambiguity(const struct dc_catalogue *c, char ret[DC_AMBIGUITY_SIZE])
{
    const struct dc_backup *own = NULL, *latest = NULL;
    char candidates[DC_CANDIDATES_SIZE];
    const json_t *volume;
    size_t i;

    ret[0] = '\0';
    dc_catalogue_foreach (c, b) {
        if (!is_present(b))
            continue;
        own = b->is_ours ? b : own;
        latest = own && dc_backup_shares_schedule(b->name, own->name) ? b : latest;
    }
    if (!own)
        return;
    if (strcmp(latest->owner.owner, own->owner.owner) != 0) {
        (void)snprintf(ret, DC_AMBIGUITY_SIZE,
                       "another owner (%s) has stored the later backup %.253s at this url. Use "
                       "a separate url for that VolumeExport",
                       latest->owner.owner, latest->name);
        return;
    }
    json_array_foreach (own->volumes, i, volume)
        if (dc_history_has_diverged(c, own, json_string_value(volume), candidates))
            (void)snprintf(ret, DC_AMBIGUITY_SIZE,
                           "the backups of volume %.253s have different histories: %s. Until "
                           "only one history remains, a restore must specify a backup by name",
                           json_string_value(volume), candidates);
}
