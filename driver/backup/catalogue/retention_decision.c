// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/retention_decision.c - applies the retention policy and all other reasons to keep a
 * backup.
 */
#include "catalogue/retention_decision.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "catalogue/groups.h"
#include "catalogue/lineage.h"
#include "catalogue/source_id.h"

/*
 * An unfinished backup counts as abandoned after this long without a write. Listings do not
 * show uploads in progress, so allow as long as a schedule would.
 */
#define ABANDONED_AFTER_S (24 * 3600)

bool dc_names_contain(struct dc_names names, const char *name)
{
    return name[0] && dc_strings_contain(names.item, names.n, name);
}

bool dc_backup_is_owned_and_good(const struct dc_catalogue *c, const struct dc_backup *b)
{
    return b->is_ours && dc_backup_is_good(c, b);
}

bool dc_backup_can_replace(const struct dc_catalogue *c, const struct dc_backup *later,
                           const struct dc_backup *b)
{
    return dc_backup_is_owned_and_good(c, later) &&
           (!later->losses || b->losses || b->problem[0]);
}

/* --- Reasons to keep a backup itself --- */

/* Returns whether `other` has a later state of b's volume, and can replace b. */
static bool is_later_copy(const struct dc_catalogue *c, const struct dc_backup *other,
                          const struct dc_backup *b, const char *volume)
{
    if (b->is_pushed)
        return dc_push_is_later(other, b, volume) && dc_backup_can_replace(c, other, b) &&
               dc_push_has_same_source(other, b, volume);
    return other > b && dc_backup_can_replace(c, other, b) && !other->is_pushed &&
           dc_backup_descends_from(c, other, b, volume);
}

/* A drill or "decant backups verify" has read all of it. */
static bool is_verified(const struct dc_backup *b)
{
    return b->drill.restored_s > 0;
}

/*
 * Searches a group for a later copy, beginning with the backup after b, which usually is one.
 * A volume that was pushed again may also have one in an earlier backup.
 */
static bool has_later_copy_in(const struct dc_catalogue *c, enum dc_group_kind kind,
                              const struct dc_backup *b, const char *volume)
{
    const struct dc_group g = dc_group_of_volume(c, kind, b, volume);
    const size_t first = dc_group_count_up_to(&g, b);

    for (size_t i = 0; i < g.n; i++) {
        const struct dc_backup *other = dc_group_get(&g, (first + i) % g.n);

        if ((kind != DC_GROUP_VERIFIED || (is_verified(other) && !other->is_archived)) &&
            is_later_copy(c, other, b, volume))
            return true;
    }
    return false;
}

static bool has_later_copy(const struct dc_catalogue *c, const struct dc_backup *b,
                           const char *volume)
{
    return has_later_copy_in(c, DC_GROUP_GOOD, b, volume);
}

/*
 * If none of the later copies of one of b's volumes is verified, returns the newest of them,
 * preferably one that is not archived. Otherwise, or if b itself is not good, returns NULL.
 */
static struct dc_backup *find_unverified_replacement(const struct dc_catalogue *c,
                                                     const struct dc_backup *b)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_backup_is_good(c, b) ? b->volumes : NULL, i, volume) {
        const char *name = json_string_value(volume);
        const struct dc_group g = dc_group_of_volume(c, DC_GROUP_GOOD, b, name);
        struct dc_backup *copy = NULL;

        if (has_later_copy_in(c, DC_GROUP_VERIFIED, b, name))
            continue;
        for (size_t k = 0; k < g.n; k++) {
            struct dc_backup *other = dc_group_get(&g, k);

            if ((!copy || (!is_verified(copy) && !other->is_archived)) &&
                is_later_copy(c, other, b, name))
                copy = other;
        }
        if (copy && !is_verified(copy))
            return copy;
    }
    return NULL;
}

struct dc_backup *dc_catalogue_find_backup_to_verify(const struct dc_catalogue *c)
{
    dc_catalogue_foreach (c, b) {
        struct dc_backup *copy = b->keep_reason ? NULL : find_unverified_replacement(c, b);

        if (copy)
            return copy;
    }
    return NULL;
}

json_t *dc_backup_list_last_copies(const struct dc_catalogue *c, const struct dc_backup *b)
{
    dc_autojson json_t *names = json_array();
    json_t *volume;
    size_t i;

    json_array_foreach (dc_backup_is_finished(b) ? b->volumes : NULL, i, volume)
        if (!has_later_copy(c, b, json_string_value(volume)) &&
            json_array_append(names, volume) != 0)
            return NULL;
    return dc_steal(names);
}

bool dc_backup_is_outlived(const struct dc_catalogue *c, const struct dc_backup *b,
                           int64_t by_s)
{
    for (const struct dc_backup *later = b + 1; later < c->backups + c->n; later++)
        if (dc_backup_can_replace(c, later, b) && later->state == DC_BACKUP_COMPLETE &&
            later->time_s - b->time_s >= by_s)
            return true;
    return false;
}

static bool is_wanted_last_copy(const struct dc_prune_policy *k, const struct dc_catalogue *c,
                                const struct dc_backup *b, const char *volume)
{
    char path[2 * DC_OWNER_TEXT];

    (void)snprintf(path, sizeof path, "%s/%s", b->name, volume);
    return !dc_names_contain(k->volumes_to_forget, volume) &&
           !dc_names_contain(k->volumes_to_forget, path) && !has_later_copy(c, b, volume) &&
           (k->last_copy_ttl_s == 0 || !dc_backup_is_outlived(c, b, k->last_copy_ttl_s));
}

static size_t count_last_copies(const struct dc_prune_policy *k, const struct dc_catalogue *c,
                                const struct dc_backup *b)
{
    const json_t *volume;
    size_t i, n = 0;

    json_array_foreach (b->volumes, i, volume)
        n += is_wanted_last_copy(k, c, b, json_string_value(volume));
    return n;
}

/*
 * Returns whether an unfinished backup was abandoned. An owner writes one backup at a time, so
 * a newer finished one is evidence of that. A removed schedule writes none, so the user's order
 * to delete this backup counts too.
 */
static bool is_abandoned(const struct dc_prune_policy *k, const struct dc_catalogue *c,
                         const struct dc_backup *b)
{
    if (b->is_being_deleted || k->is_owner)
        return true;
    if (b->stored_s <= 0 || k->now_s - b->stored_s <= ABANDONED_AFTER_S)
        return false;
    for (const struct dc_backup *later = b + 1; later < c->backups + c->n; later++)
        if (dc_backup_is_finished(later) && later->stored_s > b->stored_s &&
            strcmp(later->owner.owner, b->owner.owner) == 0)
            return true;
    return k->selected != NULL;
}

/*
 * Returns the reason to keep b, or NULL. `rules` holds its DC_KEPT_* flags from the retention
 * policy.
 */
static const char *find_keep_reason(const struct dc_prune_policy *k,
                                    const struct dc_catalogue *c, const struct dc_backup *b,
                                    unsigned rules)
{
    if (b->held)
        return "held";
    if (b->is_newer)
        return "newer format";
    if (b->state == DC_BACKUP_UNREADABLE)
        return "cannot be read";
    if (!b->is_ours)
        return b->owner.owner[0] ? "another owner" : "no owner's mark";
    if (b->state == DC_BACKUP_UNREAD)
        return "not read";
    if (dc_names_contain(k->in_use, b->name))
        return "in use";
    if (k->selected && strcmp(k->selected, b->name) != 0)
        return "not selected";
    if (b->state == DC_BACKUP_UNFINISHED)
        return is_abandoned(k, c, b) ? NULL : "may be being written";
    if (rules & DC_KEPT_LAST)
        return "last";
    for (unsigned period = 0; period < DC_PERIODS; period++)
        if (rules & 1u << period)
            return dc_retention_reason(period);
    /*
     * Keep a backup that the current keys cannot decrypt. If the key was replaced by accident,
     * the old key may be the only one that the user has saved.
     */
    if (b->state == DC_BACKUP_NEEDS_KEY && !dc_names_contain(k->keys_to_forget, b->key) &&
        !dc_names_contain(k->keys_to_forget, b->name))
        return "needs another key";
    return count_last_copies(k, c, b) > 0 ? DC_OUTDATED_LAST_COPY : NULL;
}

/* A user who deletes one backup by its name does not need this protection. */
static bool is_last_verified(const struct dc_prune_policy *k, const struct dc_catalogue *c,
                             const struct dc_backup *b)
{
    return !k->selected && !k->assumes_verified && is_verified(b) &&
           find_unverified_replacement(c, b);
}

/* --- Dependencies between backups --- */

/* Marks the finished backup that directly precedes `later` in its schedule. */
static void mark_predecessor(struct dc_catalogue *c, struct dc_backup *later)
{
    for (struct dc_backup *b = later; b > c->backups;) {
        b--;
        if (b->state != DC_BACKUP_UNFINISHED && b->state != DC_BACKUP_GONE &&
            dc_backup_shares_schedule(b->name, later->name)) {
            b->is_marked_as_base = true;
            return;
        }
    }
}

void dc_catalogue_mark_needed(const struct dc_prune_policy *k, struct dc_catalogue *c,
                              struct dc_backup *later)
{
    if (later->state == DC_BACKUP_GONE)
        return;
    dc_catalogue_mark_bases(c, later);
    /*
     * An unfinished backup may have no index yet. If its marker is too old to record a base,
     * assume that it needs the previous backup.
     */
    if (later->state == DC_BACKUP_UNFINISHED
            ? later->record.time_s == 0
            : k->is_owner && later->is_ours && later->is_incremental)
        mark_predecessor(c, later);
}

/* --- The decision --- */

static bool is_in_series(const struct dc_backup *b)
{
    return b->is_ours && b->state != DC_BACKUP_UNFINISHED;
}

/* Backups to which the rules are applied together, oldest first. */
struct series {
    struct dc_backup **backups;
    struct dc_retained *items;
    size_t n;
};

/*
 * Adds the rules' DC_KEPT_* flags to each backup's `periods`. An archived backup may not have
 * been checked, so it never counts as the last good one.
 */
static void apply_rules(const struct dc_prune_policy *k, const struct dc_catalogue *c,
                        struct series *s)
{
    bool has_later_good = false;

    for (size_t i = s->n; i-- > 0;) {
        const struct dc_backup *b = s->backups[i];

        s->items[i].partial = json_array_size(b->missing) > 0;
        s->items[i].degraded = b->losses != 0;
        s->items[i].maybe_damaged =
            !dc_backup_is_good(c, b) || (b->is_archived && !has_later_good);
        has_later_good |= !s->items[i].maybe_damaged && b->state == DC_BACKUP_COMPLETE;
    }
    dc_retention_apply(&k->rules, s->items, s->n);
    for (size_t i = 0; i < s->n; i++)
        s->backups[i]->periods |= s->items[i].kept;
}

static void select_all(const struct dc_catalogue *c, struct series *s)
{
    dc_catalogue_foreach (c, b) {
        b->periods = 0;
        if (!is_in_series(b))
            continue;
        s->backups[s->n] = b;
        s->items[s->n++].time_s = b->time_s;
    }
}

/* Fills `s` with the backups in which `volume` was pushed from the same disk as in `last`. */
static void select_source(const struct dc_catalogue *c, const struct dc_backup *last,
                          const char *volume, struct series *s)
{
    const struct dc_group g = dc_group_of_volume(c, DC_GROUP_ANY, last, volume);

    s->n = 0;
    for (size_t k = 0; k < g.n; k++) {
        struct dc_backup *b = dc_group_get(&g, k);

        if (!is_in_series(b) || !dc_push_has_same_source(b, last, volume))
            continue;
        size_t i = s->n++;

        for (; i > 0 && dc_push_is_later(s->backups[i - 1], b, volume); i--)
            s->backups[i] = s->backups[i - 1];
        s->backups[i] = b;
    }
    for (size_t i = 0; i < s->n; i++)
        s->items[i].time_s =
            DC_MIN(s->backups[i]->time_s, dc_push_get_time(s->backups[i], volume));
}

/*
 * Applies the retention rules to each pushed disk separately, so that the backups of one disk
 * do not displace those of another at the same URL. If several disks were pushed together and
 * only some of them still are, the others keep only their last backup.
 */
static void apply_rules_to_each_source(const struct dc_prune_policy *k,
                                       const struct dc_catalogue *c, struct series *s)
{
    const json_t *volume;
    size_t i;

    dc_catalogue_foreach (c, b) {
        if (!b->is_pushed || count_last_copies(k, c, b) < json_array_size(b->volumes))
            continue;
        json_array_foreach (b->volumes, i, volume) {
            select_source(c, b, json_string_value(volume), s);
            apply_rules(k, c, s);
        }
    }
}

int dc_catalogue_apply_retention(const struct dc_prune_policy *k, struct dc_catalogue *c,
                                 struct dc_err *err)
{
    dc_autofree struct dc_retained *items = calloc(c->n + 1, sizeof *items);
    dc_autofree struct dc_backup **backups = calloc(c->n + 1, sizeof(struct dc_backup *));
    struct series series = {.backups = backups, .items = items};

    if (!items || !backups)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    dc_catalogue_group(c);
    dc_catalogue_clear_marks(c);
    select_all(c, &series);
    apply_rules(k, c, &series);
    apply_rules_to_each_source(k, c, &series);
    for (size_t i = c->n; i-- > 0;) {
        struct dc_backup *b = &c->backups[i];

        b->keep_reason = find_keep_reason(k, c, b, k->selected ? 0 : b->periods);
        b->periods &= (1u << DC_PERIODS) - 1;
        if (!b->keep_reason && dc_backup_is_marked(c, b))
            b->keep_reason = DC_OUTDATED_NEEDED;
        if (!b->keep_reason && is_last_verified(k, c, b))
            b->keep_reason = DC_OUTDATED_LAST_VERIFIED;
        if (b->keep_reason)
            dc_catalogue_mark_needed(k, c, b);
    }
    return 0;
}
