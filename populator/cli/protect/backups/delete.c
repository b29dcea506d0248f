// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/delete.c - decant backups delete: deletes one backup, unless one of the
 * reasons in catalogue/retention_decision.h keeps it.
 */
#include <string.h>

#include "base/err.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/prune.h"
#include "cli/common/manifests.h"
#include "cli/common/wait.h"
#include "cli/protect/backups/store.h"
#include "copy/report.h"
#include "kube/object.h"

struct deletion {
    struct backups_store store;
    struct dc_backup *backup;
    struct dc_removed removed;
    bool is_deleted;
};

static int find_backup(struct deletion *d, struct dc_err *err)
{
    struct backups_store *store = &d->store;
    const char *name = store->settings->name;

    if (!store->single_backup[0] &&
        (!name || (store->export.schedule && strcmp(name, store->export.schedule) == 0)))
        return backups_fail(store, USAGE, err, "specify the name of the backup to delete");
    if (dc_catalogue_read_all(&store->catalogue, err) != 0)
        return -1;
    dc_catalogue_foreach (&store->catalogue, b)
        if (backups_matches_selection(store, b) && backups_is_selected_by_name(store, b))
            d->backup = b;
    return d->backup ? 0
                     : backups_fail(store, WRONG, err, "there is no backup %s at this URL",
                                    name ? name : store->single_backup);
}

/* The bucket does not show yet what the VolumeExport is about to do. */
static int check_export(struct deletion *d, struct dc_err *err)
{
    const json_t *export = d->store.export.object;

    if (dc_json_strings_contain(dc_json_at(export, "spec.holds"), d->backup->name))
        return backups_fail(&d->store, WRONG, err,
                            "backup %s is kept: it is held. To release it, run: kubectl decant "
                            "hold backup/%s --release %s",
                            d->backup->name, d->backup->name, d->store.export.kubectl_options);
    if (dc_json_at(export, "status.storing") || dc_json_at(export, "status.drill.running"))
        return backups_fail(
            &d->store, WRONG, err,
            "VolumeExport %s is storing or testing a backup. Try again when it has finished",
            dc_name(export));
    return 0;
}

static int record_outcome(void *arg, const struct dc_backup *b,
                          const struct dc_removed *removed, struct dc_err *err)
{
    struct deletion *d = arg;

    (void)err;
    if (b == d->backup) {
        d->removed = *removed;
        d->is_deleted = !b->keep_reason;
    }
    return 0;
}

static int explain_refusal(struct deletion *d, struct dc_err *err)
{
    const struct dc_backup *b = d->backup;
    dc_autojson json_t *volumes = dc_backup_list_last_copies(&d->store.catalogue, b);
    char time[DC_RFC3339_SIZE];
    const json_t *volume;
    size_t i;

    dc_clock_rfc3339(d->removed.locked_until_s * 1000, false, time);
    if (d->removed.locked_until_s > 0)
        return backups_fail(&d->store, WRONG, err, "backup %s is locked until %s", b->name,
                            time);
    (void)backups_fail(&d->store, WRONG, err, "backup %s is kept: %s", b->name, b->keep_reason);
    if (strcmp(b->keep_reason, DC_OUTDATED_NEEDED) == 0) {
        dc_err_append(err, ". Delete the backups that build on it first");
    } else if (strcmp(b->keep_reason, DC_OUTDATED_LAST_COPY) == 0) {
        dc_err_append(
            err, ". No later backup has that volume. To delete just this backup anyway, add");
        json_array_foreach (volumes, i, volume)
            dc_err_append(err, " --forget-volume %s", json_string_value(volume));
    }
    return -1;
}

/* As in a prune, only the same owner's backups of the same schedule can replace this one. */
static int delete_backup(struct deletion *d, struct dc_err *err)
{
    const struct backups_settings *s = d->store.settings;
    const struct dc_prune_policy policy = {
        .selected = d->backup->name,
        .volumes_to_forget = {s->forgotten.item, s->forgotten.n},
        .keys_to_forget = {s->forgotten_keys.item, s->forgotten_keys.n},
        .now_s = dc_store_now(d->store.objects)};

    dc_catalogue_foreach (&d->store.catalogue, b)
        b->is_ours = b->owner.owner[0] && strcmp(b->owner.owner, d->backup->owner.owner) == 0 &&
                     (b == d->backup || dc_backup_shares_schedule(b->name, d->backup->name));
    if (dc_catalogue_prune(&d->store.catalogue, &policy, s->dry_run, record_outcome, d, err) !=
        0)
        return -1;
    if (d->removed.is_hidden)
        copy_print_line(
            stderr, "decant backups delete: its versions stay behind delete markers, because "
                    "these credentials may not delete versions");
    return d->is_deleted ? 0 : explain_refusal(d, err);
}

/*
 * Keeps the VolumeExport from reporting the backup as lost. The change also makes it list the
 * bucket again.
 */
static void acknowledge_deletion(struct deletion *d)
{
    const json_t *export = d->store.export.object;
    struct cli_settings settings = d->store.settings->cluster;
    dc_autojson json_t *names = json_array();
    struct cli_session session = {0};
    struct dc_err err = {0};

    settings.ns = dc_namespace(export);
    (void)json_array_extend(
        names, dc_json_at(export, "spec.drill.acknowledgedDamage")); /* May be absent. */
    backups_disconnect(&d->store);
    if (cli_session_open(&session, &settings, &err) != 0 ||
        cli_patch_object(
            &session, DC_KUBE_VOLUMEEXPORT, dc_name(export),
            json_array_append_new(names, json_string(d->backup->name)) == 0
                ? json_pack("{s{s{sO}}}", "spec", "drill", "acknowledgedDamage", names)
                : NULL,
            &err) != 0)
        copy_print_line(stderr,
                        "decant backups delete: warning: VolumeExport %s will report the "
                        "backup as lost: %s",
                        dc_name(export), err.msg);
    cli_session_close(&session);
}

enum copy_exit backups_delete(const struct backups_settings *s)
{
    struct deletion d = {0};
    struct dc_err err = {0};
    char result[DC_OWNER_TEXT + 32];

    if (backups_open(s, "delete", &d.store, &err) == 0 && find_backup(&d, &err) == 0 &&
        check_export(&d, &err) == 0 && delete_backup(&d, &err) == 0) {
        if (d.store.export.schedule && !s->dry_run)
            acknowledge_deletion(&d);
        (void)snprintf(result, sizeof result, "backup %s %s deleted", d.backup->name,
                       s->dry_run ? "would be" : "is");
        (void)cli_print_result(s->output, d.backup->name, result, &err);
    }
    return backups_end(&d.store, &err);
}
