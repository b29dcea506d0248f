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

/* Returns whether b should be adopted. `is_ours` must already be set for all later backups. */
static bool should_adopt(const struct dc_catalogue *c, const struct dc_adoption *w,
                         const struct dc_backup *b)
{
    const bool unmarked = b->has_manifests && !json_object_get(b->objects, DC_BACKUP_OWNER);

    if (!dc_backup_is_of_schedule(b->name, w->schedule) ||
        !dc_names_contain(w->from, unmarked ? DC_OWNER_UNMARKED : b->owner.owner))
        return false;
    for (const struct dc_backup *later = b + 1; later < c->backups + c->n; later++)
        if (!later->is_ours && dc_backup_is_finished(later) && dc_backup_depends_on(later, b))
            return false;
    return true;
}

/*
 * Adopt the newest first, so that an interruption never leaves the previous owner with a backup
 * whose base was taken away.
 */
int dc_catalogue_adopt(struct dc_catalogue *c, const struct dc_adoption *wanted,
                       struct dc_err *err)
{
    for (size_t i = c->n; i-- > 0;) {
        struct dc_backup *b = &c->backups[i];
        const struct dc_reservation taking = {.owner = wanted->owner,
                                              .owner_name = wanted->owner_name,
                                              .replaces = b->owner.owner};

        b->is_ours = is_owned(wanted, b);
        if (b->is_ours || !should_adopt(c, wanted, b))
            continue;
        const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);
        if (dc_owner_take_over(&prefix, DC_BACKUP_OWNER, &taking, &b->is_ours, err) != 0)
            return dc_wrap(err, "adopt %s", b->name);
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
