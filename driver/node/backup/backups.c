// SPDX-License-Identifier: Apache-2.0
/* node/backup/backups.c - FindBackup, which selects the backup to restore. */
#include "node/backup/backups.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text/secret_text.h"
#include "base/text/text_list.h"
#include "catalogue/choose_backup.h"
#include "chain/losses.h"
#include "node/tasks/tasks.h"
#include "rpc/msg.h"

int dc_names_to_field(const json_t *names, size_t *n, char ***ret, struct dc_err *err)
{
    dc_autofree const char **texts = calloc(json_array_size(names) + 1, sizeof *texts);

    if (!texts)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    for (size_t i = 0; i < json_array_size(names); i++)
        texts[i] = json_string_value(json_array_get(names, i));
    return dc_msg_texts(texts, json_array_size(names), n, ret, err);
}

/* --- FindBackup --- */

/*
 * Finds a backup by name. Fails like dc_catalogue_choose_backup(), or with DC_CORRUPT if it is
 * damaged.
 */
static int find_named(struct dc_catalogue *c, const char *name, struct dc_backup **ret,
                      struct dc_err *err)
{
    struct dc_backup *b = dc_catalogue_find(c, name);

    if (!b)
        return dc_fail(err, DC_PRECONDITION, 0, "the bucket does not list it");
    if (dc_catalogue_read(c, b, err) != 0)
        return -1;
    if (!b->has_manifests)
        return dc_fail(err, DC_CORRUPT, 0, DC_BACKUP_NO_MANIFESTS);
    if (b->state == DC_BACKUP_DAMAGED || b->state == DC_BACKUP_NEEDS_KEY ||
        b->state == DC_BACKUP_NEWER)
        return dc_fail(err, b->state == DC_BACKUP_DAMAGED ? DC_CORRUPT : DC_PRECONDITION, 0,
                       "%s", b->problem);
    *ret = b;
    return dc_backup_check_access(b, err);
}

static int list_one_backup(const struct dc_store_prefix *top, const char *name,
                           struct dc_catalogue *c, struct dc_err *err)
{
    char scope[sizeof c->scope];

    (void)snprintf(scope, sizeof scope, "%s/", name);
    return dc_catalogue_list(top, dc_chain_is_name(name) ? scope : NULL, c, err);
}

/*
 * Lists one backup or one schedule. Concluding that a schedule has no backups takes evidence
 * from the whole URL.
 */
static int list_backups(const struct dc_store_prefix *top,
                        const Decant__V1alpha1__FindBackupRequest *req, struct dc_catalogue *c,
                        struct dc_err *err)
{
    if (req->name[0])
        return list_one_backup(top, req->name, c, err);
    if (dc_catalogue_list_schedule(top, req->schedule, c, err) != 0)
        return -1;
    dc_catalogue_foreach (c, b)
        if (b->has_manifests && dc_backup_is_of_schedule(b->name, req->schedule) &&
            (!req->own_latest[0] || dc_backup_shares_schedule(b->name, req->own_latest)))
            return 0;
    dc_catalogue_done(c);
    return dc_catalogue_list(top, NULL, c, err);
}

/*
 * Handles the error in `err` if the schedule does not fit into memory, by using only the backup
 * that the user has selected. If that lacks the volume or has a problem, the answer depends on
 * the other backups, so the error stands.
 */
static int choose_without_schedule(const struct dc_store_prefix *top,
                                   const struct dc_backup_criteria *w, struct dc_catalogue *c,
                                   struct dc_backup **ret, struct dc_err *err)
{
    const struct dc_err refusal = *err;

    if (err->kind != DC_NO_MEMORY || !w->chosen[0])
        return -1;
    dc_err_clear(err);
    dc_catalogue_done(c);
    if (list_one_backup(top, w->chosen, c, err) != 0 || dc_catalogue_read_all(c, err) != 0)
        return -1;
    const struct dc_backup *b = dc_catalogue_find(c, w->chosen);

    if (!b || (dc_json_strings_contain(b->volumes, w->volume) &&
               !dc_backup_describe_problem(c, b)[0]))
        return dc_catalogue_choose_backup(c, w, ret, err);
    *err = refusal;
    return -1;
}

int dc_serve_find_backup(struct dc_push_object *o, const void *request, void *reply,
                         struct dc_err *err)
{
    const Decant__V1alpha1__FindBackupRequest *req = request;
    const struct dc_backup_criteria wish = {.schedule = req->schedule,
                                            .volume = req->volume,
                                            .up_to = req->chosen[0] ? "" : req->up_to,
                                            .as_of_s = req->as_of,
                                            .chosen = req->chosen,
                                            .siblings = DC_NAMES_OF(req, siblings),
                                            .own_latest = req->own_latest,
                                            .own_exports = DC_NAMES_OF(req, own_exports),
                                            .allows_none = req->allows_none,
                                            .allows_mixed = req->allows_mixed,
                                            .has_stored = req->has_stored};
    const struct dc_store_prefix top = dc_store_get_prefix(o->store);
    Decant__V1alpha1__FindBackupResponse *to = reply;
    DC_AUTO(dc_catalogue_done) struct dc_catalogue c = {0};
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_backup *b = NULL;
    struct dc_err why = {0};
    const char *compression;
    char losses[DC_LOSSES_TEXT];

    if (!req->name[0] && (!req->schedule[0] || !req->volume[0]))
        return dc_fail(err, DC_BAD_INPUT, 0, "expected a name, or a schedule and a volume");
    if (list_backups(&top, req, &c, &why) != 0 && why.kind != DC_NO_MEMORY) {
        *err = why;
        return -1;
    }
    if (why.kind == DC_OK)
        (void)(req->name[0] ? find_named(&c, req->name, &b, &why)
                            : dc_catalogue_choose_backup(&c, &wish, &b, &why));
    if (why.kind != DC_OK && choose_without_schedule(&top, &wish, &c, &b, &why) != 0) {
        to->is_damage = why.kind == DC_CORRUPT;
        if (to->is_damage || why.kind == DC_PRECONDITION)
            return dc_msg_text(&to->obstacle, why.msg, err);
        *err = why;
        return -1;
    }
    if (!b)
        return 0;
    if (dc_catalogue_load_manifests(&c, b, &text, err) != 0 ||
        dc_catalogue_detect_compression(&c, b, &compression, err) != 0 ||
        dc_msg_text(&to->manifests, text, err) != 0 ||
        dc_msg_text(&to->losses, dc_losses_format(b->losses, losses), err) != 0 ||
        dc_msg_text(&to->volume, req->volume, err) != 0 ||
        dc_msg_text(&to->latest, dc_catalogue_latest(&c, &wish), err) != 0 ||
        dc_msg_text(&to->compression, compression, err) != 0)
        return -1;
    return dc_msg_text(&to->name, b->name, err);
}
