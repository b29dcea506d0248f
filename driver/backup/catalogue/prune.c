// SPDX-License-Identifier: Apache-2.0
/* catalogue/prune.c - from the latest to the oldest, so that what is left is always whole. */
#include "catalogue/prune.h"

#include "chain/backup_names.h"

int dc_catalogue_prune(struct dc_catalogue *c, const struct dc_keeping *k, bool dry_run,
                       dc_pruned_fn *each, void *arg, struct dc_err *err)
{
    if (dc_outdated_decide(k, c, err) != 0)
        return -1;
    for (size_t i = c->n; i-- > 0;) {
        struct dc_backup *b = &c->backups[i];
        const struct dc_store_folder folder = dc_catalogue_folder(c, b);
        const struct dc_removal wanted = {.owner = b->owner.owner};
        struct dc_removed removed = {.kept = ""};

        if (!b->kept && dc_outdated_is_needed(k, c, b))
            b->kept = DC_OUTDATED_NEEDED;
        if (!b->kept && !dry_run &&
            dc_owner_remove(&folder, DC_BACKUP_OWNER, &wanted, &removed, err) != 0)
            return dc_wrap(err, "delete %s", b->name);
        if (removed.kept[0]) /* the store knows of a reason that its list does not show */
            b->kept = removed.kept;
        if (!b->kept)
            b->state = DC_BACKUP_GONE;
        if (each(arg, b, &removed, err) != 0)
            return -1;
    }
    return 0;
}
