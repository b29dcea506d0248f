// SPDX-License-Identifier: Apache-2.0
/* catalogue/adoption.c - identifies an owner's backups and adopts those of other owners. */
#include "catalogue/adoption.h"

#include <string.h>

#include "chain/backup_names.h"
#include "chain/index.h"

static bool is_owned(const struct dc_adoption *w, const struct dc_backup *b)
{
    const bool is_listed = dc_names_contain(w->listed, b->name);

    if (!b->owner.owner[0])
        return is_listed;
    return strcmp(b->owner.owner, w->owner) == 0 &&
           (is_listed || dc_backup_is_of_schedule(b->name, w->schedule));
}

/* Returns whether b should be adopted. The bases of others' later backups are marked. */
static bool should_adopt(const struct dc_catalogue *c, const struct dc_adoption *w,
                         const struct dc_backup *b)
{
    const bool unmarked = b->has_manifests && !dc_directory_find(b->objects, DC_BACKUP_OWNER);

    return dc_backup_is_of_schedule(b->name, w->schedule) &&
           dc_names_contain(w->from, unmarked ? DC_OWNER_UNMARKED : b->owner.owner) &&
           !dc_backup_is_marked(c, b);
}

/*
 * Adopt the newest first, so that an interruption never leaves the previous owner with a backup
 * whose base was taken away.
 */
int dc_catalogue_adopt(struct dc_catalogue *c, const struct dc_adoption *wanted,
                       struct dc_err *err)
{
    dc_catalogue_clear_marks(c);
    for (size_t i = c->n; i-- > 0;) {
        struct dc_backup *b = &c->backups[i];
        const struct dc_reservation taking = {.owner = wanted->owner,
                                              .owner_name = wanted->owner_name,
                                              .replaces = b->owner.owner};
        const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);

        b->is_ours = is_owned(wanted, b);
        if (!b->is_ours && should_adopt(c, wanted, b) &&
            dc_owner_take_over(&prefix, DC_BACKUP_OWNER, &taking, &b->is_ours, err) != 0)
            return dc_wrap(err, "adopt %s", b->name);
        if (!b->is_ours && dc_backup_is_finished(b))
            dc_catalogue_mark_bases(c, b);
    }
    return 0;
}

bool dc_catalogue_is_mid_chain(const struct dc_catalogue *c, const struct dc_backup *b)
{
    const json_t *name;
    size_t i;

    if (b->is_incremental && b->state != DC_BACKUP_UNFINISHED)
        return true;
    /*
     * A chain has at most DC_CHAIN_OBJECTS_MAX objects, which bounds how far ahead to search.
     */
    for (const struct dc_backup *later = b;
         later < c->backups + c->n && later - b < DC_CHAIN_OBJECTS_MAX; later++) {
        if (!later->is_ours || !later->has_manifests || later->state == DC_BACKUP_GONE)
            continue;
        json_array_foreach (later->needs, i, name) {
            const struct dc_backup *base = dc_catalogue_find(c, json_string_value(name));

            if (base && base->is_ours && base < b)
                return true;
        }
    }
    return false;
}
