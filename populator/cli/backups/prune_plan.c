// SPDX-License-Identifier: Apache-2.0
/* backups/prune_plan.c - which backups of a catalogue may be deleted. */
#include "cli/backups/prune_plan.h"

#include <string.h>

#include "base/text/text_list.h"

/* A list does not show the parts of an upload, so a writer is not taken for gone before a schedule would give it up. */
#define SILENT_S (24 * 3600)

/* Out of memory, it is. */
static bool is_last_copy(const struct backups_pruning *p, size_t i)
{
    dc_autojson json_t *volumes = dc_catalogue_last_copies(p->catalogue, p->is_trusted, i);
    const json_t *volume;
    size_t k;

    json_array_foreach (volumes, k, volume)
        if (!dc_texts_have(p->forgotten->item, p->forgotten->n, json_string_value(volume)))
            return true;
    return !volumes;
}

/* An owner stores one backup at a time. */
static bool is_given_up(const struct backups_pruning *p, const struct dc_backup *b)
{
    const struct dc_catalogue *c = p->catalogue;

    for (const struct dc_backup *later = b + 1; later < c->backups + c->n; later++)
        if (later->has_manifests && later->stored_s > b->stored_s &&
            strcmp(later->owner.owner, b->owner.owner) == 0)
            return b->stored_s > 0 && p->now_s - b->stored_s > SILENT_S;
    return false;
}

static const char *name_reason(unsigned kept)
{
    if (kept & DC_KEPT_LAST)
        return "last";
    for (unsigned i = 0; i < DC_PERIODS; i++)
        if (kept & 1u << i)
            return dc_retention_reason(i);
    return kept ? "last copy of a volume" : NULL;
}

static const char *find_reason(const struct backups_pruning *p, size_t i, unsigned kept)
{
    const struct dc_backup *b = &p->catalogue->backups[i];

    if (b->held)
        return "held";
    if (!p->is_ours[i])
        return b->owner.owner[0] ? "another owner" : "no owner's mark";
    if (!b->has_manifests)
        return is_given_up(p, b) ? NULL : "may be being written";
    return name_reason(kept);
}

int backups_plan_pruning(const struct backups_pruning *p, const char **ret, struct dc_err *err)
{
    const struct dc_catalogue *c = p->catalogue;
    dc_autofree struct dc_retained *series = calloc(c->n + 1, sizeof *series);
    size_t n = 0;

    if (!series)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    for (size_t i = 0; i < c->n; i++)
        if (p->is_ours[i] && c->backups[i].has_manifests)
            series[n++] =
                (struct dc_retained){.time_s = c->backups[i].time_s,
                                     .partial = c->backups[i].state != DC_BACKUP_COMPLETE,
                                     .doubtful = !p->is_trusted[i],
                                     .pinned = is_last_copy(p, i)};
    dc_retention_apply(&p->rules, series, n);
    n = 0;
    for (size_t i = 0; i < c->n; i++)
        ret[i] = find_reason(
            p, i, p->is_ours[i] && c->backups[i].has_manifests ? series[n++].kept : 0);
    return 0;
}

/* An index is written after its blocks: until then a backup is taken to need what the last one before it has. */
static bool may_continue(const struct dc_backup *unfinished, const struct dc_backup *earlier)
{
    const size_t len = dc_backup_schedule_len(unfinished->name);

    for (const struct dc_backup *b = unfinished; b > earlier;) {
        b--;
        if (b->has_manifests && dc_backup_schedule_len(b->name) == len &&
            strncmp(b->name, unfinished->name, len) == 0)
            return b == earlier;
    }
    return false;
}

bool backups_is_needed(const struct dc_catalogue *c, const char *const *reasons, size_t i)
{
    for (size_t k = i + 1; k < c->n; k++) {
        const struct dc_backup *b = &c->backups[k];

        if (reasons[k] && (dc_backup_needs(b, &c->backups[i]) ||
                           (!b->has_manifests && may_continue(b, &c->backups[i]))))
            return true;
    }
    return false;
}
