// SPDX-License-Identifier: Apache-2.0
/* push/adoption.c - a new owner takes over the backups of a schedule. */
#include "push/adoption.h"

#include <string.h>

#include "base/text/text_list.h"
#include "chain/backup_names.h"
#include "push/catalogue.h"

struct adopting {
    const struct dc_adoption *wanted;
    struct dc_catalogue catalogue;
    bool *is_own; /* for each backup */
};

static bool is_needed_by_others(const struct adopting *a, size_t i)
{
    const struct dc_catalogue *c = &a->catalogue;

    for (size_t k = i + 1; k < c->n; k++)
        if (!a->is_own[k] && c->backups[k].has_manifests &&
            dc_backup_needs(&c->backups[k], &c->backups[i]))
            return true;
    return false;
}

/* Those behind it are decided. */
static bool is_wanted(const struct adopting *a, size_t i)
{
    const struct dc_adoption *w = a->wanted;
    const struct dc_backup *b = &a->catalogue.backups[i];
    const bool unmarked = b->has_manifests && !json_object_get(b->objects, DC_BACKUP_OWNER);

    if (unmarked && dc_texts_have(w->listed, w->n_listed, b->name))
        return true;
    if (!dc_backup_is_of_schedule(b->name, w->schedule))
        return false;
    if (strcmp(b->owner.owner, w->owner) == 0)
        return true;
    return (unmarked || b->owner.owner[0]) &&
           dc_texts_have(w->from, w->n_from, unmarked ? DC_OWNER_UNMARKED : b->owner.owner) &&
           !is_needed_by_others(a, i);
}

/* The latest first: after an interruption, the earlier owner has none that needs one which it has lost. */
static int take_folders(struct adopting *a, struct dc_err *err)
{
    struct dc_catalogue *c = &a->catalogue;
    const struct dc_adoption *w = a->wanted;

    for (size_t i = c->n; i-- > 0;) {
        const struct dc_backup *b = &c->backups[i];
        const struct dc_reservation taking = {
            .owner = w->owner, .owner_name = w->owner_name, .replaces = b->owner.owner};

        a->is_own[i] = is_wanted(a, i);
        if (a->is_own[i] &&
            b->state == DC_BACKUP_UNOPENED) /* whether it is complete decides what is deleted */
            return dc_fail(
                err, DC_DENIED, 0,
                "adopt %s: add its key to the Secret of spec.destination.encryption; %s",
                b->name, b->problem);
        /* What is listed stays without a mark, and is compared with its recorded size before it is deleted. */
        if (!a->is_own[i] || strcmp(b->owner.owner, w->owner) == 0 ||
            (!b->owner.owner[0] && dc_texts_have(w->listed, w->n_listed, b->name)))
            continue;
        const struct dc_store_folder folder = dc_catalogue_folder(c, b);
        if (dc_owner_take_over(&folder, DC_BACKUP_OWNER, &taking, &a->is_own[i], err) != 0)
            return dc_wrap(err, "adopt %s", b->name);
    }
    return 0;
}

static json_t *describe_own(const struct adopting *a)
{
    const struct dc_catalogue *c = &a->catalogue;
    dc_autojson json_t *all = json_array();
    size_t first_needed = c->n; /* by this one or a later one */

    for (size_t i = c->n; i-- > 0;) {
        const struct dc_backup *b = &c->backups[i];

        if (!a->is_own[i])
            continue;
        for (size_t k = 0; b->has_manifests && k < i && k < first_needed; k++)
            if (a->is_own[k] && dc_json_texts_have(b->needs, c->backups[k].name))
                first_needed = k;
        json_t *item = json_pack("{ss ss* sI sI sb sO so}", "name", b->name, "manifests",
                                 b->has_manifests ? dc_backup_manifests_name(b) : NULL, "bytes",
                                 (json_int_t)b->bytes, "stored", (json_int_t)b->stored_s,
                                 "continues", first_needed < i, "missing",
                                 b->state == DC_BACKUP_DAMAGED ? b->volumes : b->missing,
                                 "last_copy_of", dc_catalogue_last_copies(c, a->is_own, i));
        if (json_array_insert_new(all, 0, item) != 0)
            return NULL;
    }
    return dc_steal(all);
}

int dc_push_adopt_backups(const struct dc_push_object *o, const struct dc_adoption *wanted,
                          json_t **ret, struct dc_err *err)
{
    const struct dc_store_folder top = dc_folder_of(o->store);
    struct adopting a = {.wanted = wanted};

    if (dc_catalogue_list(&top, &a.catalogue, err) == 0 &&
        dc_catalogue_read_all(&a.catalogue, err) == 0) {
        a.is_own = calloc(a.catalogue.n + 1, sizeof *a.is_own);
        json_t *all = a.is_own && take_folders(&a, err) == 0 ? describe_own(&a) : NULL;

        if (all)
            *ret = all;
        else if (err->kind == DC_OK)
            (void)dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    }
    free(a.is_own);
    dc_catalogue_done(&a.catalogue);
    return err->kind == DC_OK ? 0 : -1;
}
