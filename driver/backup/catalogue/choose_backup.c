// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/choose_backup.c - finds the latest backup of a volume, or verifies that there is
 * none.
 */
#include "catalogue/choose_backup.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/lineage.h"

int dc_catalogue_last_good(struct dc_catalogue *c, struct dc_backup *b,
                           const struct dc_backup **ret, struct dc_err *err)
{
    const char *name = b->name;

    for (*ret = NULL; !*ret && b > c->backups;) {
        b--;
        if (!b->has_manifests || !dc_backup_shares_schedule(b->name, name))
            continue;
        if (dc_catalogue_read(c, b, err) != 0)
            return -1;
        if (b->state == DC_BACKUP_COMPLETE && dc_backup_is_good(c, b))
            *ret = b;
    }
    return 0;
}

bool dc_catalogue_has_earlier_copy(const struct dc_catalogue *c, const struct dc_backup *b,
                                   const char *volume)
{
    for (const struct dc_backup *earlier = c->backups; earlier < b; earlier++)
        if (earlier->has_manifests && dc_backup_shares_schedule(earlier->name, b->name) &&
            dc_json_strings_contain(earlier->volumes, volume))
            return true;
    return false;
}

static int refuse_backup(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    const char *flaw = dc_backup_describe_problem(c, b)[0]
                           ? dc_backup_describe_problem(c, b)
                           : "it is partial, and lacks this volume";
    const struct dc_backup *good;
    char time[DC_RFC3339_SIZE];

    if (b->state == DC_BACKUP_UNREADABLE)
        return dc_backup_check_access(b, err);
    if (dc_catalogue_last_good(c, b, &good, err) != 0)
        return -1;
    if (!good)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "backup %s cannot be used, nor can an earlier one: %s", b->name, flaw);
    dc_clock_rfc3339(good->time_s * 1000, false, time);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "backup %s cannot be used: %.200s. The last complete one is %s; to restore "
                   "it, set spec.backup.asOf to %s",
                   b->name, flaw, good->name, time);
}

/* --- Reading the backups that lack the volume --- */

struct gap {
    const char *schedule;
    const struct dc_backup *first, *end;
};

static bool is_in_gap(const void *arg, const struct dc_backup *b)
{
    const struct gap *g = arg;

    return b >= g->first && b < g->end && dc_backup_is_of_schedule(b->name, g->schedule);
}

static bool lists_volume(const struct dc_backup *b, const struct dc_backup_criteria *w)
{
    return dc_backup_is_of_schedule(b->name, w->schedule) &&
           dc_json_strings_contain(b->volumes, w->volume);
}

/*
 * Reads b. If its marker lacks the volume, a search goes on to the nearest backup whose marker
 * lists it, so all backups up to that one are read in batches.
 */
static int read_with_gap(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                         struct dc_backup *b, struct dc_err *err)
{
    struct gap g = {w->schedule, b, b};

    if (b->needs || lists_volume(b, w))
        return dc_catalogue_read(c, b, err);
    while (g.first > c->backups && !lists_volume(g.first - 1, w))
        g.first--;
    while (g.end < c->backups + c->n && !lists_volume(g.end, w))
        g.end++;
    return dc_catalogue_read_many(c, is_in_gap, &g, err);
}

/* --- Verifying that no backup ever existed --- */

static int fail_if_backup_was_deleted(void *schedule, const struct dc_object *v,
                                      struct dc_err *err)
{
    char name[DC_CHAIN_NAME + 1];

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(v->name, "/"), v->name);
    if (!dc_backup_is_of_schedule(name, *(const char **)schedule))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the backups were deleted, including %s; recover them with decant backups "
                   "recover --oldest-versions",
                   name);
}

/*
 * Several prefixes may have schedules with the same name, and only the user knows which fits.
 */
static int fail_if_backups_are_nested(const struct dc_catalogue *c, const char *schedule,
                                      struct dc_err *err)
{
    const char *prefix, *found = NULL, *key;
    json_t *schedules, *name;
    size_t n = 0;

    json_object_foreach (c->nested_backups, prefix, schedules)
        json_object_foreach (schedules, key, name)
            if (dc_backup_is_of_schedule(json_string_value(name), schedule) && n++ == 0)
                found = prefix;
    if (n > 1)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%zu prefixes below the url have backups of %s; add this workload's "
                       "prefix to the url. decant backups list shows the prefixes",
                       n, schedule);
    return found
               ? dc_fail(err, DC_PRECONDITION, 0,
                         "the backups of %s are below the url; add /%s to it", schedule, found)
               : 0;
}

static int verify_url_never_used(const struct dc_catalogue *c, const char *schedule,
                                 struct dc_err *err)
{
    const char *scheme = strstr(c->top.store->path, "://");

    if (strstr(scheme ? scheme + strlen("://") : c->top.store->path, "//"))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the path of the url contains \"//\". Remove one slash");
    if (c->is_in_backup)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the url points to a single backup; use the url of its schedule");
    if (fail_if_backups_are_nested(c, schedule, err) != 0)
        return -1;
    if (dc_prefix_list_versions(&c->top, "", fail_if_backup_was_deleted, &schedule, err) == 0)
        return 0;
    /* DC_UNSUPPORTED only means that the store has no versioning. */
    if (err->kind != DC_UNSUPPORTED)
        return -1;
    dc_err_clear(err);
    return 0;
}

/* Whether the volume may have existed when b was taken. */
static bool may_include_volume(const struct dc_backup *b, const char *volume)
{
    return dc_json_strings_contain(b->volumes, volume) ||
           dc_json_strings_contain(b->missing, volume) ||
           (b->has_manifests && b->problem[0] && !b->owner.owner[0]);
}

static int verify_no_backup_exists(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                                   struct dc_err *err)
{
    const struct dc_backup *unfinished = NULL;
    bool has_finished = false;

    dc_catalogue_foreach (c, b) {
        if (!dc_backup_is_of_schedule(b->name, w->schedule))
            continue;
        if (read_with_gap(c, w, b, err) != 0)
            return -1;
        if (may_include_volume(b, w->volume))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s has no backup that can be used: %s is %s", w->volume,
                           b->name,
                           b->state == DC_BACKUP_COMPLETE ? "later than the requested time"
                                                          : dc_backup_state_name(b));
        has_finished |= b->has_manifests;
        unfinished = b;
    }
    if (!has_finished && unfinished)
        return dc_fail(err, DC_PRECONDITION, 0, "the only backups, such as %s, are unfinished",
                       unfinished->name);
    if (!w->allows_none)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "no backup of %s at this url has volume %s; correct the Import, or set "
                       "spec.backup.ifNone to Empty",
                       w->schedule, w->volume);
    if (!has_finished && w->has_stored)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "a VolumeExport has stored backups of %s, and this url has none; "
                       "correct the url or, to start empty, create that VolumeExport again",
                       w->schedule);
    return has_finished ? 0 : verify_url_never_used(c, w->schedule, err);
}

static size_t count_up_to(const struct dc_catalogue *c, const char *name)
{
    const struct dc_backup *limit = dc_catalogue_find(c, name);

    return limit && limit->has_manifests ? (size_t)(limit - c->backups) + 1 : c->n;
}

/* --- The workload's other volumes --- */

struct sibling {
    char volume[DC_CHAIN_NAME + 1];
    struct dc_lineage lineage;
};

static struct sibling parse_sibling(const char *text)
{
    struct sibling s = {.lineage = dc_lineage_parse(strchr(text, ' '))};

    (void)snprintf(s.volume, sizeof s.volume, "%.*s", (int)strcspn(text, " "), text);
    return s;
}

static bool has_volume(const struct dc_backup *b, const struct dc_backup_criteria *w)
{
    return b->has_manifests && lists_volume(b, w);
}

static bool is_backup_of(const struct dc_backup *b, const struct sibling *s)
{
    const struct dc_lineage l = dc_backup_lineage(b, s->volume);

    return dc_lineage_is_same(&l, &s->lineage);
}

/* Whether the sibling's restore has gone back beyond b, because b is partial and lacks it. */
static bool was_passed_over(const struct dc_catalogue *c, const struct dc_backup *b,
                            const struct sibling *s)
{
    return dc_json_strings_contain(b->missing, s->volume) &&
           dc_backup_is_up_to(c, b, s->lineage.latest);
}

/* Only the manifests tell whether a backup without a sibling is partial. */
static int read_backups_without_siblings(struct dc_catalogue *c,
                                         const struct dc_backup_criteria *w, struct dc_err *err)
{
    for (size_t i = 0; i < w->siblings.n; i++) {
        const struct sibling s = parse_sibling(w->siblings.item[i]);

        for (struct dc_backup *b = dc_catalogue_find(c, s.lineage.from);
             b && b < c->backups + c->n; b++)
            if (has_volume(b, w) && !dc_json_strings_contain(b->volumes, s.volume) &&
                dc_catalogue_read(c, b, err) != 0)
                return -1;
    }
    return 0;
}

/*
 * For an already restored volume of the same workload (a sibling), returns the backup that it
 * was restored from. Returns NULL if a later backup may also be consistent with the sibling,
 * because it was taken from that sibling, does not include it, or is new and has no lineage.
 */
static struct dc_backup *find_sibling_backup(const struct dc_catalogue *c,
                                             const struct dc_backup_criteria *w,
                                             const struct sibling *s)
{
    struct dc_backup *from = dc_catalogue_find(c, s->lineage.from);

    for (const struct dc_backup *b = from; b && b < c->backups + c->n; b++)
        if (has_volume(b, w) &&
            (is_backup_of(b, s) ||
             (!dc_json_strings_contain(b->volumes, s->volume) && !was_passed_over(c, b, s)) ||
             (!b->lineages && !dc_backup_is_up_to(c, b, s->lineage.latest))))
            return NULL;
    return from && has_volume(from, w) ? from : NULL;
}

/*
 * A sibling that b was taken from has been in use since, so its data is newer than b. One
 * without a lineage was not populated from a backup. A sibling that is missing from b belongs
 * to the workload all the same.
 */
static int check_sibling(const struct dc_backup *b, const struct sibling *s, struct dc_err *err)
{
    const char *from = s->lineage.from;
    const bool is_newer = !s->lineage.line[0] || is_backup_of(b, s);

    if ((!dc_json_strings_contain(b->volumes, s->volume) &&
         !dc_json_strings_contain(b->missing, s->volume)) ||
        strcmp(from, b->name) == 0)
        return 0;
    return dc_fail(
        err, DC_PRECONDITION, 0,
        "backup %s does not match the PVC of volume %s, which %s%s. Delete that PVC to "
        "restore both from one backup, which discards its data, or set spec.backup.allowMixed",
        b->name, s->volume,
        is_newer  ? "has newer data"
        : from[0] ? "was restored from "
                  : "started empty",
        is_newer ? "" : from);
}

/* --- The namespace's own VolumeExports --- */

/*
 * Returns whether b is a finished backup from one of this namespace's VolumeExports. A backup
 * without an owner also counts, because release 0.1 wrote no ownership markers.
 */
static bool is_own_backup(const struct dc_backup_criteria *w, const struct dc_backup *b)
{
    return b && b->has_manifests &&
           (!b->owner.owner[0] || dc_names_contain(w->own_exports, b->owner.owner));
}

/*
 * Checks the chosen backup b, or NULL for starting empty, against the latest backup that this
 * namespace has stored. Fails if that backup is not at this URL, or if b is NULL or a newer
 * backup of another owner. Owners are compared because two clusters with the same schedule give
 * their backups the same names.
 */
static int check_own_latest(const struct dc_catalogue *c, const struct dc_backup_criteria *w,
                            const struct dc_backup *b, struct dc_err *err)
{
    const struct dc_backup *own = dc_catalogue_find(c, w->own_latest);

    if (!w->own_latest[0] || w->chosen[0] ||
        (w->as_of_s > 0 && w->as_of_s < dc_retention_parse_name_time(w->own_latest)))
        return 0;
    /* The export's status may be one backup behind the bucket. */
    if (is_own_backup(w, b) && strcmp(b->name, w->own_latest) > 0)
        return 0;
    if (!is_own_backup(w, own))
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "a VolumeExport in this namespace has stored backup %s, which is not at this url. "
            "Set spec.backup.url in the Import to the export's url, or select a backup with "
            "spec.backup.name",
            w->own_latest);
    if (b && (b <= own || is_own_backup(w, b)))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the latest backup, %s, was not stored from this namespace. To restore this "
                   "namespace's own data, set spec.backup.name in the Import to %s",
                   dc_catalogue_latest(c, w), own->name);
}

/* --- The choice --- */

/* Returns the backup dictated by an already restored volume of the same workload, or NULL. */
static struct dc_backup *choose_by_siblings(const struct dc_catalogue *c,
                                            const struct dc_backup_criteria *w,
                                            struct sibling *ret)
{
    for (size_t i = 0; i < w->siblings.n && w->as_of_s == 0 && !w->chosen[0]; i++) {
        *ret = parse_sibling(w->siblings.item[i]);
        struct dc_backup *b = find_sibling_backup(c, w, ret);
        if (b)
            return b;
    }
    return NULL;
}

const char *dc_catalogue_latest(const struct dc_catalogue *c,
                                const struct dc_backup_criteria *w)
{
    struct sibling s;
    const bool follows = choose_by_siblings(c, w, &s) != NULL;

    for (size_t i = count_up_to(c, follows ? s.lineage.latest : w->up_to); i-- > 0;)
        if (c->backups[i].has_manifests &&
            dc_backup_is_of_schedule(c->backups[i].name, w->schedule))
            return c->backups[i].name;
    return "";
}

/*
 * Checks a backup that has been read. A partial one is judged by the requested volume. If that
 * is missing, an earlier backup is used only if the user allows mixed ages.
 */
static int check_usable(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                        struct dc_backup *b, struct dc_err *err)
{
    const bool is_enough =
        b->state == DC_BACKUP_COMPLETE ||
        (b->state == DC_BACKUP_PARTIAL &&
         (w->allows_mixed || !dc_json_strings_contain(b->missing, w->volume)));

    return is_enough && !dc_backup_describe_problem(c, b)[0] ? 0 : refuse_backup(c, b, err);
}

/* `lacking` is the name of a later backup that lacks the volume, or NULL. */
static int check_history(const struct dc_catalogue *c, const struct dc_backup_criteria *w,
                         const struct dc_backup *b, const char *lacking, struct dc_err *err)
{
    char candidates[DC_CANDIDATES_SIZE];

    if (lacking && !w->allows_mixed)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "backup %s lacks volume %s, whose last backup, %s, is older than the "
            "workload's other data. To restore it anyway, set spec.backup.allowMixed",
            lacking, w->volume, b->name);
    if (!dc_history_has_diverged(c, b, w->volume, candidates))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the backups of this volume have different histories. Set spec.backup.name "
                   "in the Import to one of: %s%s%s",
                   candidates, w->own_latest[0] ? ". This namespace last stored " : "",
                   w->own_latest);
}

static bool is_candidate(const struct dc_backup *b, const struct dc_backup_criteria *w)
{
    return b->has_manifests && dc_backup_is_of_schedule(b->name, w->schedule) &&
           (w->as_of_s <= 0 || b->time_s <= w->as_of_s);
}

static int find_latest(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                       struct dc_backup **ret, struct dc_err *err)
{
    const char *lacking = NULL; /* The latest backup, if it lacks the volume. */
    bool is_latest = true;

    for (size_t i = count_up_to(c, w->up_to); !*ret && i-- > 0;) {
        struct dc_backup *b = &c->backups[i];

        if (!is_candidate(b, w))
            continue;
        if ((lacking ? read_with_gap(c, w, b, err) : dc_catalogue_read(c, b, err)) != 0)
            return -1;
        const char *replacement =
            has_volume(b, w) ? NULL : dc_backup_find_replacement(b, w->volume);
        if (replacement)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "another PVC had replaced %s by the time of backup %s. Set "
                           "spec.backup.volume in the Import to %s",
                           w->volume, b->name, replacement);
        if (!lacking && !has_volume(b, w))
            lacking = b->name;
        /*
         * Even a damaged backup's marker shows that a new replica's volume was not part of it.
         */
        if ((!is_latest || dc_backup_describe_damage(b)[0]) &&
            !may_include_volume(b, w->volume))
            continue;
        if (check_usable(c, w, b, err) != 0)
            return -1;
        *ret = has_volume(b, w) ? b : NULL;
        is_latest = false;
    }
    if (!*ret)
        return verify_no_backup_exists(c, w, err);
    return check_history(c, w, *ret, lacking, err);
}

int dc_catalogue_choose_backup(struct dc_catalogue *c, const struct dc_backup_criteria *w,
                               struct dc_backup **ret, struct dc_err *err)
{
    struct sibling s;

    *ret = NULL;
    /* A backup that the user has selected is not compared with the earlier ones. */
    if (w->chosen[0] ? dc_catalogue_read_latest(c, w->schedule, err) != 0
                     : dc_catalogue_read_markers(c, w->schedule, c->n, err) != 0 ||
                           read_backups_without_siblings(c, w, err) != 0)
        return -1;
    struct dc_backup *b =
        w->chosen[0] ? dc_catalogue_find(c, w->chosen) : choose_by_siblings(c, w, &s);
    struct dc_backup_criteria rest = *w;

    if (w->chosen[0] &&
        (!b || !b->has_manifests || !dc_backup_is_of_schedule(b->name, w->schedule)))
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "schedule %s has no finished backup %s. Correct or remove spec.backup.name",
            w->schedule, w->chosen);
    /* Until its manifests are read, a backup also lists the volumes that it has skipped. */
    if (b && dc_catalogue_read(c, b, err) != 0)
        return -1;
    if (b && !has_volume(b, w)) {
        rest.up_to = b->name;
        b = NULL;
        if (dc_catalogue_read_markers(c, w->schedule, c->n, err) != 0)
            return -1;
    }
    if ((b ? check_usable(c, w, b, err) : find_latest(c, &rest, &b, err)) != 0 ||
        check_own_latest(c, w, b, err) != 0)
        return -1;
    for (size_t i = 0; b && i < w->siblings.n; i++) {
        s = parse_sibling(w->siblings.item[i]);
        if (check_sibling(b, &s, err) != 0)
            return -1;
    }
    *ret = b;
    return 0;
}
