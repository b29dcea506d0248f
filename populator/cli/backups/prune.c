// SPDX-License-Identifier: Apache-2.0
/* backups/prune.c - decant backups prune: delete, the latest first, what prune_plan.h lets go. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "chain/backup_names.h"
#include "cli/backups/prune_plan.h"
#include "cli/backups/store.h"
#include "copy/report.h"

struct prune {
    struct backups_store store;
    struct backups_pruning plan;
    bool *is_ours, *is_trusted;
    const char **reasons;
    json_t *items;
    unsigned deleted;
    uint64_t bytes;
    char locked[64]; /* the reason of the last one that was, until it is reported */
};

static bool has_owner(const struct prune *p, const char *owner)
{
    for (size_t i = 0; i < p->store.catalogue.n; i++)
        if (p->is_ours[i] && strcmp(p->store.catalogue.backups[i].owner.owner, owner) == 0)
            return true;
    return false;
}

/* Two writers of one url must not push out each other's backups, so several owners are counted together only if that is asked for. */
static int choose_owners(struct prune *p, struct dc_err *err)
{
    struct backups_store *store = &p->store;
    const struct dc_opt_list *owners = &store->settings->owners;
    const struct dc_backup *first = NULL;

    for (size_t i = 0; i < store->catalogue.n; i++) {
        const struct dc_backup *b = &store->catalogue.backups[i];

        p->is_ours[i] =
            b->owner.owner[0] && backups_is_meant(store, b) &&
            (owners->n == 0 || dc_texts_have(owners->item, owners->n, b->owner.owner));
        /* Who has the bucket's login and no key can write one that is not encrypted. */
        p->is_trusted[i] = p->is_ours[i] && (b->encrypted || !store->login.key);
        if (!first && p->is_ours[i])
            first = b;
        if (p->is_ours[i] && owners->n == 0 && strcmp(first->owner.owner, b->owner.owner) != 0)
            return backups_fail(store, USAGE, err,
                                "the backups have several owners, such as %s (%.100s) and %s "
                                "(%.100s); choose with --owner",
                                first->owner.owner, first->owner.owner_name, b->owner.owner,
                                b->owner.owner_name);
    }
    for (size_t i = 0; i < store->catalogue.n;
         i++) /* whether it is complete decides what goes */
        if (p->is_ours[i] && backups_check_key(&store->catalogue.backups[i], err) != 0)
            return -1;
    for (size_t i = 0; i < owners->n; i++)
        if (!has_owner(p, owners->item[i]))
            return backups_fail(store, USAGE, err, "--owner %s: no backup there has this owner",
                                owners->item[i]);
    return 0;
}

/* The store may know of a reason that has come since the list. */
static int delete_backup(struct prune *p, size_t i, struct dc_err *err)
{
    struct dc_catalogue *c = &p->store.catalogue;
    const struct dc_backup *b = &c->backups[i];
    const struct dc_removal removal = {.owner = b->owner.owner};
    const struct dc_store_folder folder = dc_catalogue_folder(c, b);
    struct dc_removed removed;

    if (dc_owner_remove(&folder, DC_BACKUP_OWNER, &removal, &removed, err) != 0)
        return dc_wrap(err, "delete %s", b->name);
    if (removed.kept[0])
        p->reasons[i] = removed.kept;
    if (removed.locked_until_s > 0) {
        char until[DC_RFC3339_SIZE];

        dc_clock_rfc3339(removed.locked_until_s * 1000, false, until);
        (void)snprintf(p->locked, sizeof p->locked, "locked until %s", until);
        p->reasons[i] = p->locked;
    }
    return 0;
}

static int report_backup(struct prune *p, const struct dc_backup *b, const char *reason,
                         struct dc_err *err)
{
    const struct backups_settings *s = p->store.settings;

    p->deleted += !reason;
    p->bytes += reason ? 0 : b->bytes;
    if (s->output == CLI_OUTPUT_TEXT && reason)
        copy_line(stdout, "keep          %s: %s", b->name, reason);
    else if (s->output == CLI_OUTPUT_TEXT)
        copy_line(stdout, "%s  %s", s->dry_run ? "would delete" : "deleted     ", b->name);
    (void)fflush(stdout); /* a failure is seen at the end */
    if (json_array_append_new(p->items, json_pack("{ss sb ss?}", "name", b->name, "kept",
                                                  reason != NULL, "reason", reason)) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "result");
    return 0;
}

static int prune_catalogue(struct prune *p, struct dc_err *err)
{
    struct backups_store *store = &p->store;
    struct dc_catalogue *c = &store->catalogue;

    p->plan.catalogue = c;
    p->plan.is_ours = p->is_ours = calloc(c->n + 1, sizeof *p->is_ours);
    p->plan.is_trusted = p->is_trusted = calloc(c->n + 1, sizeof *p->is_trusted);
    p->reasons = calloc(c->n + 1, sizeof *p->reasons);
    if (!p->is_ours || !p->is_trusted || !p->reasons)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of backups");
    if (backups_check_one_schedule(store, err) != 0 || dc_catalogue_read_all(c, err) != 0 ||
        choose_owners(p, err) != 0 || backups_plan_pruning(&p->plan, p->reasons, err) != 0)
        return -1;
    for (size_t i = c->n; i-- > 0;) {
        if (!p->reasons[i] && backups_is_needed(c, p->reasons, i))
            p->reasons[i] = "needed by a later one";
        if (!p->reasons[i] && !store->settings->dry_run && delete_backup(p, i, err) != 0)
            return -1;
        if (backups_is_meant(store, &c->backups[i]) &&
            report_backup(p, &c->backups[i], p->reasons[i], err) != 0)
            return -1;
    }
    return json_array_size(p->items) > 0 ? 0 : backups_fail_none(store, err);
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
        copy_line(stdout, "%u of %zu backups %s deleted, with %s", p->deleted,
                  json_array_size(p->items), s->dry_run ? "would be" : "were",
                  dc_size_text(p->bytes, size));
    return copy_flush_stdout();
}

enum copy_exit backups_prune(const struct backups_settings *s)
{
    dc_autojson json_t *items = json_array();
    struct dc_zone zone;
    struct prune p = {.items = items,
                      .plan = {.rules = {.last = s->keep_last,
                                         .periods = {s->keep_daily, s->keep_weekly,
                                                     s->keep_monthly, s->keep_yearly},
                                         .zone = s->time_zone ? &zone : NULL},
                               .forgotten = &s->forgotten,
                               .now_s = dc_clock_wall_ms() / 1000}};
    struct dc_err err = {0};

    if (!dc_retention_has_rule(&p.plan.rules))
        (void)dc_fail(&err, DC_BAD_INPUT, 0,
                      "say what stays: --keep-last, --keep-daily, --keep-weekly, "
                      "--keep-monthly or --keep-yearly");
    if (err.kind != DC_OK || (s->time_zone && dc_zone_load(s->time_zone, &zone, &err) != 0)) {
        copy_line(stderr, "decant backups prune: %s", err.msg);
        return COPY_EXIT_USAGE;
    }
    if (backups_open(s, "prune", &p.store, &err) == 0)
        (void)prune_catalogue(&p, &err);
    const enum copy_exit code = backups_end(&p.store, &err);
    free(p.is_ours);
    free(p.is_trusted);
    free(p.reasons);
    return print_result(&p, code, &err) || code != COPY_EXIT_OK ? code : COPY_EXIT_INTERNAL;
}
