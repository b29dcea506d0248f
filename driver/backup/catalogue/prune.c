// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/prune.c - deletes from newest to oldest, so that the remaining backups are always
 * restorable.
 */
#include "catalogue/prune.h"

#include "base/text/text.h"
#include "chain/backup_names.h"

int dc_prune_each(struct dc_catalogue *c, const struct dc_prune_policy *k, dc_prune_fn *visit,
                  void *arg, struct dc_err *err)
{
    dc_catalogue_clear_marks(c);
    /* Two pushed backups can depend on each other, through different volumes. */
    dc_catalogue_foreach (c, b) {
        b->is_needed_by_earlier = dc_backup_is_marked(c, b);
        dc_catalogue_mark_needed(k, c, b);
    }
    dc_catalogue_clear_marks(c);
    for (size_t i = c->n; i-- > 0;) {
        struct dc_backup *b = &c->backups[i];
        enum dc_prune_decision turn = DC_PRUNE_KEEP;

        if (!b->keep_reason)
            turn = b->is_needed_by_earlier || dc_backup_is_marked(c, b) ? DC_PRUNE_NEEDED
                                                                        : DC_PRUNE_DELETE;
        if (b->state != DC_BACKUP_GONE && visit(arg, b, turn, err) != 0)
            return -1;
        dc_catalogue_mark_needed(k, c, b);
    }
    return 0;
}

static int remove_backup(const struct dc_catalogue *c, const struct dc_backup *b,
                         struct dc_removed *ret, struct dc_err *err)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(c, b);
    const struct dc_removal wanted = {.owner = b->owner.owner, .records_intent = true};

    if (!b->is_pushed)
        return dc_owner_remove(&prefix, DC_BACKUP_OWNER, &wanted, ret, err);
    dc_directory_foreach (b->objects, o)
        if (dc_ends_with(o->name, DC_BACKUP_PUSH) && !ret->keep_reason[0] &&
            dc_owner_remove(&prefix, o->name, &wanted, ret, err) != 0)
            return -1;
    return 0;
}

struct prune_run {
    const struct dc_catalogue *catalogue;
    bool dry_run;
    dc_pruned_fn *each;
    void *arg;
};

static int prune_backup(void *arg, struct dc_backup *b, enum dc_prune_decision turn,
                        struct dc_err *err)
{
    const struct prune_run *p = arg;
    struct dc_removed removed = {.keep_reason = ""};

    if (turn == DC_PRUNE_NEEDED)
        b->keep_reason = DC_OUTDATED_NEEDED;
    if (turn == DC_PRUNE_DELETE && !p->dry_run &&
        remove_backup(p->catalogue, b, &removed, err) != 0)
        return dc_wrap(err, "delete %s", b->name);
    /*
     * Deleting may reveal a reason to keep the backup, such as a lock, that listings do not
     * show.
     */
    if (removed.keep_reason[0])
        b->keep_reason = removed.keep_reason;
    if (!b->keep_reason)
        b->state = DC_BACKUP_GONE;
    return p->each(p->arg, b, &removed, err);
}

int dc_catalogue_prune(struct dc_catalogue *c, const struct dc_prune_policy *k, bool dry_run,
                       dc_pruned_fn *each, void *arg, struct dc_err *err)
{
    if (dc_catalogue_apply_retention(k, c, err) != 0)
        return -1;
    return dc_prune_each(c, k, prune_backup, &(struct prune_run){c, dry_run, each, arg}, err);
}
