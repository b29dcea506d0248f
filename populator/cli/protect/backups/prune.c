// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/prune.c - decant backups prune: deletes the backups that the retention
 * rules in catalogue/retention_decision.h do not keep.
 *
 *   list them -> ask the user -> verify what replaces them -> read the bucket again -> delete
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/prune.h"
#include "chain/backup_names.h"
#include "cli/common/confirm.h"
#include "cli/common/text_output.h"
#include "cli/protect/backups/last_copies.h"
#include "cli/protect/backups/verify.h"
#include "copy/report.h"
#include "store/directory/directory.h"

struct prune {
    struct backups_store store;
    struct dc_prune_policy keeping;
    struct dc_zone zone;
    json_t *items;
    json_t *links;     /* The result of dc_store_list_links() before any deletion. */
    json_t *confirmed; /* Its keys are the backups that the user has agreed to delete. */
    unsigned deleted, damaged;
    uint64_t bytes;
};

static bool has_owner(const struct prune *p, const char *owner)
{
    dc_catalogue_foreach (&p->store.catalogue, b)
        if (b->is_ours && strcmp(b->owner.owner, owner) == 0)
            return true;
    return false;
}

/*
 * Select the backups to prune by their owner. Two writers that share a URL must not cause each
 * other's backups to expire, so several owners are combined only with --owner.
 */
static int choose_owners(struct prune *p, struct dc_err *err)
{
    struct backups_store *store = &p->store;
    const struct dc_opt_list *owners = &store->settings->owners;
    const struct dc_backup *first = NULL;

    dc_catalogue_foreach (&store->catalogue, b) {
        b->is_ours =
            b->owner.owner[0] && backups_matches_selection(store, b) &&
            (owners->n == 0 || dc_strings_contain(owners->item, owners->n, b->owner.owner));

        if (!first && b->is_ours)
            first = b;
        if (b->is_ours && owners->n == 0 && strcmp(first->owner.owner, b->owner.owner) != 0)
            return backups_fail(store, USAGE, err,
                                "the backups have several owners, such as %s (%.100s) and %s "
                                "(%.100s); choose with --owner",
                                first->owner.owner, first->owner.owner_name, b->owner.owner,
                                b->owner.owner_name);
    }

    for (size_t i = 0; i < owners->n; i++)
        if (!has_owner(p, owners->item[i]))
            return backups_fail(store, USAGE, err, "--owner %s: no backup there has this owner",
                                owners->item[i]);
    return 0;
}

/*
 * Use the time zone of the latest backup unless --time-zone is given. Fail if that backup
 * cannot be decrypted, since --key is then missing or wrong.
 */
static int use_latest_backup_settings(struct prune *p, struct dc_err *err)
{
    const struct dc_backup *latest = NULL;

    dc_catalogue_foreach (&p->store.catalogue, b)
        latest = b->is_ours && dc_backup_is_finished(b) ? b : latest;
    if (latest && latest->state == DC_BACKUP_NEEDS_KEY)
        return dc_backup_check_access(latest, err);
    if (!latest || p->store.settings->time_zone ||
        dc_zone_load(latest->record.zone, &p->zone, err) == 0)
        return 0;
    p->store.code = COPY_EXIT_USAGE;
    return dc_wrap(err, "set --time-zone, because that of %s cannot be used", latest->name);
}

/* The links are the user's, so they are reported but not removed. */
static void report_broken_links(const struct prune *p, const struct dc_backup *deleted)
{
    const size_t len = strlen(deleted->name);
    const char *name;
    json_t *value;

    json_object_foreach (p->links, name, value) {
        const char *target = json_string_value(value);

        if (strcspn(target, "/") == len && strncmp(target, deleted->name, len) == 0)
            copy_print_line(stderr,
                            "decant backups prune: the symbolic link %s points to backup %s, "
                            "which %s deleted. Update or remove the link",
                            name, deleted->name,
                            p->store.settings->dry_run ? "would be" : "was");
    }
}

static int report_backup(void *arg, const struct dc_backup *b, const struct dc_removed *removed,
                         struct dc_err *err)
{
    struct prune *p = arg;
    const struct backups_settings *s = p->store.settings;
    char locked[64] = "locked until ";
    const char *reason = removed->locked_until_s > 0 ? locked : b->keep_reason;

    if (!backups_matches_selection(&p->store, b))
        return 0;
    dc_clock_rfc3339(removed->locked_until_s * 1000, false, locked + strlen(locked));
    if (removed->is_hidden)
        copy_print_line(stderr,
                        "decant backups prune: the versions of %s stay behind delete markers, "
                        "because these credentials may not delete versions",
                        b->name);

    p->deleted += !reason;
    p->bytes += reason ? 0 : b->bytes;
    if (s->output == CLI_OUTPUT_TEXT && reason)
        copy_print_line(stdout, "keep          %s: %s", b->name, reason);
    else if (s->output == CLI_OUTPUT_TEXT)
        copy_print_line(stdout, "%s  %s", s->dry_run ? "would delete" : "deleted     ",
                        b->name);
    (void)fflush(stdout); /* Write errors are checked before the command exits. */
    if (!reason)
        report_broken_links(p, b);
    if (json_array_append_new(p->items, json_pack("{ss sb ss?}", "name", b->name, "kept",
                                                  reason != NULL, "reason", reason)) != 0)
        return cli_fail_invalid_text(err, "the name or description of a backup");
    return 0;
}

/* Decide what goes, provided that the backups that replace it can be verified. */
static int preview_retention(struct prune *p, struct dc_err *err)
{
    struct dc_prune_policy policy = p->keeping;

    policy.assumes_verified = true;
    return dc_catalogue_apply_retention(&policy, &p->store.catalogue, err);
}

static int confirm_deletion(struct prune *p, struct dc_err *err)
{
    struct cli_settings settings = p->store.settings->cluster;
    char consequence[64];

    if (preview_retention(p, err) != 0)
        return -1;
    dc_catalogue_foreach (&p->store.catalogue, b) {
        if (b->keep_reason)
            continue;
        if (!dc_json_put(p->confirmed, b->name, json_true()))
            return cli_fail_invalid_text(err, "the name of a backup");
        if (!settings.yes)
            copy_print_line(stderr, "would delete  %s", b->name);
    }
    const size_t n = json_object_size(p->confirmed);
    (void)snprintf(consequence, sizeof consequence, "this deletes %zu %s", n,
                   n == 1 ? "backup" : "backups");
    settings.command = "decant backups prune";
    if (n == 0 || cli_confirm(&settings, consequence, err) == 0)
        return 0;
    p->store.code = COPY_EXIT_USAGE;
    return -1;
}

/* A backup that turns out to be damaged replaces nothing, so an earlier one is tried next. */
static int verify_replacements(struct prune *p, struct dc_err *err)
{
    for (struct dc_backup *b; (b = dc_catalogue_find_backup_to_verify(&p->store.catalogue));) {
        struct dc_err damage = {0};

        if (p->store.settings->output == CLI_OUTPUT_TEXT)
            copy_print_line(stdout, "verify        %s", b->name);
        (void)fflush(stdout); /* Write errors are checked before the command exits. */
        if (backups_verify_backup(&p->store, b, &(uint64_t){0}, &damage, err) != 0)
            return dc_wrap(err, "nothing was deleted");
        p->damaged += damage.kind != DC_OK;
        if (damage.kind != DC_OK)
            copy_print_line(stderr, "decant backups prune: %s is damaged: %s", b->name,
                            damage.msg);
        if (preview_retention(p, err) != 0)
            return -1;
    }
    return 0;
}

/* Asking and verifying may have taken hours, and deletion needs a fresh reading (I19). */
static int read_again(struct prune *p, struct dc_err *err)
{
    struct dc_catalogue *c = &p->store.catalogue;
    DC_AUTO(dc_catalogue_done) struct dc_catalogue before = *c;

    if (dc_catalogue_list(&before.top, NULL, c, err) != 0 ||
        dc_catalogue_read_all(c, err) != 0 || choose_owners(p, err) != 0)
        return -1;
    dc_catalogue_foreach (&before, earlier) {
        struct dc_backup *b = dc_catalogue_find(c, earlier->name);

        if (b && b->drill.tried_s < earlier->drill.tried_s)
            b->drill = earlier->drill;
    }
    if (dc_catalogue_apply_retention(&p->keeping, c, err) != 0)
        return -1;
    dc_catalogue_foreach (c, b)
        if (!b->keep_reason && !json_object_get(p->confirmed, b->name))
            return dc_fail(err, DC_CHANGED, 0,
                           "the backups have changed meanwhile, so nothing was deleted. Run "
                           "the command again");
    return 0;
}

static int prepare_deletion(struct prune *p, struct dc_err *err)
{
    if (confirm_deletion(p, err) != 0)
        return -1;
    if (json_object_size(p->confirmed) == 0)
        return 0;
    return verify_replacements(p, err) == 0 ? read_again(p, err) : -1;
}

static int prune_catalogue(struct prune *p, struct dc_err *err)
{
    struct backups_store *store = &p->store;
    struct dc_catalogue *c = &store->catalogue;

    p->links = dc_store_list_links(&DC_PREFIX_CALL(&c->top, LIST, ""));
    p->keeping.now_s = dc_store_now(store->objects);
    p->keeping.assumes_verified = store->settings->dry_run;
    if (backups_check_one_schedule(store, err) != 0 || dc_catalogue_read_all(c, err) != 0 ||
        choose_owners(p, err) != 0 || use_latest_backup_settings(p, err) != 0 ||
        (!store->settings->dry_run && prepare_deletion(p, err) != 0) ||
        dc_catalogue_prune(c, &p->keeping, store->settings->dry_run, report_backup, p, err) !=
            0)
        return -1;
    if (store->settings->output == CLI_OUTPUT_TEXT)
        dc_catalogue_foreach (c, b)
            backups_print_last_copies(c, b);
    if (p->damaged > 0)
        return dc_fail(
            err, DC_CORRUPT, 0,
            "earlier backups were kept in place of the damaged ones. Take a new backup");
    return json_array_size(p->items) > 0 ? 0 : backups_fail_no_match(store, err);
}

static bool print_result(const struct prune *p, enum copy_exit code, const struct dc_err *err)
{
    const struct backups_settings *s = p->store.settings;
    char size[DC_SIZE_TEXT];

    if (s->output == CLI_OUTPUT_JSON && code != COPY_EXIT_USAGE)
        return copy_print_json(json_pack(
            "{ss sb sO sI so}", "result", copy_exit_name(code), "dry_run", s->dry_run, "items",
            p->items, "bytes", (json_int_t)p->bytes, "error", copy_error_json(err, code)));
    if (code == COPY_EXIT_OK)
        copy_print_line(stdout, "%u of %zu backups %s deleted, freeing %s", p->deleted,
                        json_array_size(p->items), s->dry_run ? "would be" : "were",
                        dc_size_text(p->bytes, size));
    return copy_flush_stdout();
}

enum copy_exit backups_prune(const struct backups_settings *s)
{
    dc_autojson json_t *items = json_array(), *confirmed = json_object();
    struct prune p = {
        .items = items,
        .confirmed = confirmed,
        .keeping = {.rules = {.last = s->keep_last,
                              .periods = {s->keep_daily, s->keep_weekly, s->keep_monthly,
                                          s->keep_yearly},
                              .zone = &p.zone},
                    .volumes_to_forget = {s->forgotten.item, s->forgotten.n},
                    .last_copy_ttl_s = (int64_t)s->last_copy_ttl_s,
                    .keys_to_forget = {s->forgotten_keys.item, s->forgotten_keys.n}}};
    struct dc_err err = {0};

    if (!dc_retention_has_rule(&p.keeping.rules))
        (void)dc_fail(&err, DC_BAD_INPUT, 0,
                      "specify what to keep: --keep-last, --keep-daily, --keep-weekly, "
                      "--keep-monthly or --keep-yearly");
    if (err.kind != DC_OK || (s->time_zone && dc_zone_load(s->time_zone, &p.zone, &err) != 0)) {
        copy_print_line(stderr, "decant backups prune: %s", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (backups_open(s, "prune", &p.store, &err) == 0)
        (void)prune_catalogue(&p, &err);
    json_decref(p.links);
    const enum copy_exit code = backups_end(&p.store, &err);

    return print_result(&p, code, &err) || code != COPY_EXIT_OK ? code : COPY_EXIT_INTERNAL;
}
