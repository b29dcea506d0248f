// SPDX-License-Identifier: Apache-2.0
/* catalogue/choice.c - the latest backup with a volume, or the proof that there is none. */
#include "catalogue/choice.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text_list.h"
#include "base/time/clock.h"

/* What keeps it from being taken unasked; "": nothing. */
static const char *find_flaw(const struct dc_catalogue *c, const struct dc_backup *b)
{
    if (c->top.key && !b->encrypted)
        return "it is not encrypted, so anybody who may write to the bucket can have made it";
    return b->problem[0] ? b->problem : b->verdict.damage;
}

int dc_catalogue_last_good(struct dc_catalogue *c, struct dc_backup *b,
                           const struct dc_backup **ret, struct dc_err *err)
{
    const char *name = b->name;
    const size_t len = dc_backup_schedule_len(name);

    for (*ret = NULL; !*ret && b > c->backups;) {
        b--;
        if (dc_backup_schedule_len(b->name) != len || strncmp(b->name, name, len) != 0)
            continue;
        if (dc_catalogue_read(c, b, err) != 0)
            return -1;
        if (b->state == DC_BACKUP_COMPLETE && !find_flaw(c, b)[0] && !b->verdict.is_suspect)
            *ret = b;
    }
    return 0;
}

static int refuse_backup(struct dc_catalogue *c, struct dc_backup *b, struct dc_err *err)
{
    const char *flaw = find_flaw(c, b)[0] ? find_flaw(c, b) : "it is partial";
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
                   "backup %s cannot be used: %.200s. The last complete one is %s; to take it, "
                   "set spec.backup.asOf to %s",
                   b->name, flaw, good->name, time);
}

/* --- The proof that there never was one --- */

static int refuse_hidden(void *schedule, const struct dc_object *v, struct dc_err *err)
{
    char name[DC_CHAIN_NAME + 1];

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(v->name, "/"), v->name);
    if (!dc_backup_is_of_schedule(name, *(const char **)schedule))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "somebody has deleted the backups, such as %s; bring them back with decant "
                   "backups recover --oldest-versions, or use another url",
                   name);
}

static int prove_unused(const struct dc_catalogue *c, const char *schedule, struct dc_err *err)
{
    const char *folder;
    json_t *name;

    if (c->is_in_backup)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the url is the folder of one backup; expected that of its schedule");
    json_object_foreach (c->deeper, folder, name)
        if (dc_backup_is_of_schedule(json_string_value(name), schedule))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "the backups of %s are below the url; add /%s to it", schedule,
                           folder);
    if (dc_folder_list_versions(&c->top, "", refuse_hidden, &schedule, err) == 0)
        return 0;
    if (err->kind != DC_UNSUPPORTED) /* a store that has no versions */
        return -1;
    dc_err_clear(err);
    return 0;
}

/* Whether the volume may have existed when b was taken. */
static bool may_know(const struct dc_backup *b, const char *volume)
{
    return dc_json_texts_have(b->volumes, volume) || dc_json_texts_have(b->missing, volume) ||
           (b->has_manifests && b->problem[0] && !b->owner.owner[0]);
}

static int prove_none(struct dc_catalogue *c, const struct dc_backup_wish *w,
                      struct dc_err *err)
{
    const struct dc_backup *unfinished = NULL;
    bool has_finished = false;

    dc_catalogue_foreach (c, b) {
        if (!dc_backup_is_of_schedule(b->name, w->schedule))
            continue;
        if (dc_catalogue_read(c, b, err) != 0)
            return -1;
        if (may_know(b, w->volume))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s has no backup that can be used: %s is %s", w->volume,
                           b->name,
                           b->state == DC_BACKUP_COMPLETE ? "later than was asked for"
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
    return has_finished ? 0 : prove_unused(c, w->schedule, err);
}

static size_t count_up_to(const struct dc_catalogue *c, const char *name)
{
    const struct dc_backup *limit = dc_catalogue_find(c, name);

    return limit && limit->has_manifests ? (size_t)(limit - c->backups) + 1 : c->n;
}

const char *dc_catalogue_latest(const struct dc_catalogue *c, const struct dc_backup_wish *w)
{
    for (size_t i = count_up_to(c, w->up_to); i-- > 0;)
        if (c->backups[i].has_manifests &&
            dc_backup_is_of_schedule(c->backups[i].name, w->schedule))
            return c->backups[i].name;
    return "";
}

int dc_catalogue_choose(struct dc_catalogue *c, const struct dc_backup_wish *w,
                        struct dc_backup **ret, struct dc_err *err)
{
    bool is_latest = true;

    *ret = NULL;
    if (dc_catalogue_read_marks(c, w->schedule, DC_CATALOGUE_RECENT, err) != 0)
        return -1;
    for (size_t i = count_up_to(c, w->up_to); i-- > 0;) {
        struct dc_backup *b = &c->backups[i];

        if (!b->has_manifests || !dc_backup_is_of_schedule(b->name, w->schedule) ||
            (w->as_of_s > 0 && b->time_s > w->as_of_s))
            continue;
        if (dc_catalogue_read(c, b, err) != 0)
            return -1;
        if (!is_latest && !may_know(b, w->volume))
            continue;
        if (b->state != DC_BACKUP_COMPLETE || find_flaw(c, b)[0])
            return refuse_backup(c, b, err);
        if (dc_json_texts_have(b->volumes, w->volume)) {
            *ret = b;
            return 0;
        }
        is_latest = false;
    }
    return prove_none(c, w, err);
}
