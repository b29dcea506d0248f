// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/list.c - decant backups list: prints the backups in a bucket as a table
 * or as JSON.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "catalogue/groups.h"
#include "catalogue/lineage.h"
#include "catalogue/source_id.h"
#include "chain/manifests_header.h"
#include "cli/common/backup_names.h"
#include "cli/common/text_output.h"
#include "cli/common/wait.h"
#include "cli/protect/backups/last_copies.h"
#include "cli/protect/backups/list_from_status.h"
#include "cli/protect/backups/verify.h"
#include "copy/report.h"
#include "kube/object.h"
#include "schedules/live_backup.h"
#include "schedules/snapshot_losses.h"

#define TEXT_SIZE 1024

static json_t *describe_sources(const struct dc_backup *b)
{
    json_t *sources = json_object(), *volume;
    size_t i;

    json_array_foreach (b->volumes, i, volume)
        (void)dc_json_put(sources, json_string_value(volume),
                          json_string(dc_push_get_source(b, json_string_value(volume))));
    return sources;
}

static json_t *describe_backup(const struct dc_catalogue *c, const struct dc_backup *b)
{
    char time[DC_RFC3339_SIZE], stored[DC_RFC3339_SIZE], restored[DC_RFC3339_SIZE];
    const size_t len = dc_backup_schedule_len(b->name);

    dc_clock_rfc3339(b->time_s * 1000, false, time);
    dc_clock_rfc3339(b->stored_s * 1000, false, stored);
    dc_clock_rfc3339(b->drill.restored_s * 1000, false, restored);
    return json_pack(
        "{ss so? ss ss ss sb sb sI sO sO sO so so so so so ss? sb sO? so so so so?}", "name",
        b->name, "schedule", len > 0 ? json_stringn(b->name, len) : NULL, "state",
        dc_backup_state_name(b), "time", time, "stored", stored, "held", b->held, "encrypted",
        b->encrypted, "bytes", (json_int_t)b->bytes, "volumes", b->volumes, "missing_volumes",
        b->missing, "builds_on", b->needs, "owner", copy_text_json(b->owner.owner),
        "owner_name", copy_text_json(b->owner.owner_name), "problem",
        copy_text_json(b->problem[0] ? b->problem : dc_backup_describe_damage(b)), "key",
        copy_text_json(b->key), "time_zone", copy_text_json(b->record.zone), "restored",
        b->drill.restored_s > 0 ? restored : NULL, "suspect", b->drill.is_suspect, "lineage",
        b->lineages, "indications", copy_text_json(b->record.indications), "sources",
        describe_sources(b), "last_copy_of", backups_list_last_copies(c, b), "losses",
        dc_losses_to_json(b->losses));
}

/*
 * Return the BUILDS ON column: the latest backup that `b` depends on, and the number of others.
 */
static json_t *describe_base(const struct dc_catalogue *c, const struct dc_backup *b)
{
    const size_t n = json_array_size(b->needs);
    const char *name = n > 0 ? json_string_value(json_array_get(b->needs, 0)) : "-";
    const struct dc_backup *latest = NULL;

    for (size_t i = 0; i < n; i++) {
        const struct dc_backup *base =
            dc_catalogue_find(c, json_string_value(json_array_get(b->needs, i)));

        if (base && base < b && (!latest || base > latest))
            latest = base;
    }
    name = latest ? latest->name : name;
    return n > 1 ? json_sprintf("%s and %zu more", name, n - 1) : json_string(name);
}

static json_t *describe_problem(const struct dc_backup *b)
{
    char names[TEXT_SIZE];

    if (b->is_newer)
        return json_string(DC_BACKUP_NEWER_TEXT);
    if (b->drill.damage[0] && b->state != DC_BACKUP_DAMAGED)
        return json_sprintf(
            "%s%s", backups_has_failed_verify(b) ? "" : "a drill could not restore it: ",
            b->drill.damage);
    if (b->state == DC_BACKUP_PARTIAL)
        return json_sprintf("it lacks %s", backups_join_names(b->missing, names, sizeof names));
    if (!b->problem[0] && b->losses)
        return json_sprintf("its losses are %s", dc_losses_format(b->losses, names));
    if (!b->problem[0] && strstr(b->record.indications, DC_INDICATION_LOSSY))
        return json_string(
            "its storage did not preserve all file metadata, such as owners or ACLs");
    if (!b->problem[0] && strstr(b->record.indications, DC_INDICATION_LIVE_FILES))
        return json_string(DC_LIVE_TEXT);
    if (!b->problem[0] && strstr(b->record.indications, DC_INDICATION_SEPARATE))
        return json_string(DC_SEPARATE_TEXT);
    if (!b->problem[0] && b->state != DC_BACKUP_NEEDS_KEY &&
        strstr(b->record.indications, DC_INDICATION_ROLLING))
        return json_string(DC_ROLLING_TEXT);
    if (!b->problem[0] && b->state != DC_BACKUP_NEEDS_KEY &&
        strstr(b->record.indications, "Stopped"))
        return json_string("taken while the workload was stopped");
    return b->state == DC_BACKUP_NEEDS_KEY ? json_sprintf("its key is %s", b->key)
                                           : json_string(b->problem);
}

static json_t *describe_state(const char *state, bool is_suspect, bool is_encrypted,
                              bool is_held, bool is_live)
{
    return json_sprintf("%s%s%s%s%s", state, is_live ? ",live" : "",
                        is_suspect ? ",suspect" : "", is_encrypted ? ",encrypted" : "",
                        is_held ? ",held" : "");
}

static json_t *make_row(const struct dc_catalogue *c, const struct dc_backup *b)
{
    char time[DC_RFC3339_SIZE], size[DC_SIZE_TEXT];

    dc_clock_rfc3339(b->time_s * 1000, false, time);
    return json_pack(
        "[s s o s s o o o]", "", b->name,
        describe_state(dc_backup_state_name(b), b->drill.is_suspect, b->encrypted, b->held,
                       strstr(b->record.indications, DC_INDICATION_LIVE_FILES)),
        time, dc_size_text(b->bytes, size), json_sprintf("%zu", json_array_size(b->volumes)),
        describe_base(c, b), describe_problem(b));
}

static void format_rows(const json_t *rows, struct dc_buf *out)
{
    static const char *const head[] = {"",       "NAME",    "STATE",    "TIME",
                                       "STORED", "VOLUMES", "BUILDS ON"};
    struct cli_text how = {.optional_columns = 3};

    cli_get_terminal_size(&how.columns, &how.lines);
    cli_format_table(&how, head, DC_LEN(head), rows, out);
}

/* Append one line for each owner, with the names of its first and last backup. */
static void add_owners(const struct backups_store *store, struct dc_buf *out)
{
    const struct dc_catalogue *c = &store->catalogue;
    dc_autojson json_t *last_positions = json_object();

    dc_catalogue_foreach (c, b)
        if (b->is_ours)
            (void)json_object_set_new_nocheck(last_positions, b->owner.owner,
                                              json_integer(b - c->backups));
    dc_catalogue_foreach (c, b) {
        const json_t *position = json_object_get(last_positions, b->owner.owner);

        if (!b->is_ours || !position)
            continue;
        const struct dc_backup *last = &c->backups[json_integer_value(position)];

        (void)json_object_del(last_positions, b->owner.owner);
        if (b->owner.owner[0])
            (void)dc_buf_addf(out, "Owner %s (%s): ", b->owner.owner, b->owner.owner_name);
        else
            (void)dc_buf_adds(out, "No owner: ");
        (void)dc_buf_addf(out, "%s%s%s\n", b->name, last == b ? "" : " to ",
                          last == b ? "" : last->name);
    }
}

/*
 * Warn about volumes of the latest backup whose backups have diverging histories, so that users
 * find out before they need a restore.
 */
static void warn_of_diverging_histories(const struct backups_store *store, struct dc_buf *out)
{
    const struct dc_backup *latest = NULL;
    char candidates[DC_CANDIDATES_SIZE];
    const json_t *volume;
    size_t i;

    dc_catalogue_foreach (&store->catalogue, b)
        if (b->has_manifests && backups_matches_selection(store, b) &&
            dc_backup_schedule_len(b->name) > 0)
            latest = b;
    json_array_foreach (latest ? latest->volumes : NULL, i, volume)
        if (dc_history_has_diverged(&store->catalogue, latest, json_string_value(volume),
                                    candidates))
            (void)dc_buf_addf(out, "Volume %s has different histories: %s\n",
                              json_string_value(volume), candidates);
}

static int print_table(const struct backups_store *store, const json_t *rows,
                       struct dc_err *err)
{
    dc_autobuf struct dc_buf out = DC_BUF(CLI_OUTPUT_MAX);
    const char *directory;
    json_t *unused;

    if (json_array_size(rows) > 0)
        format_rows(rows, &out);
    (void)dc_buf_adds(
        &out, json_array_size(rows) > 0 ? "\n" : "The bucket has no backup at this URL.\n");
    if (json_array_size(rows) == 0 && !store->settings->oldest_versions)
        (void)dc_buf_adds(
            &out,
            "If backups were deleted in a bucket with versions, add --oldest-versions.\n");
    add_owners(store, &out);
    warn_of_diverging_histories(store, &out);
    json_object_foreach (store->single_backup[0] ? NULL : store->catalogue.nested_backups,
                         directory, unused) {
        (void)dc_buf_adds(&out, "This prefix also contains backups: ");
        cli_text_wrap(&out, directory, 0, 0);
    }
    if (cli_print_page(&out, err) != 0)
        return -1;
    dc_catalogue_foreach (&store->catalogue, b)
        backups_print_last_copies(&store->catalogue, b);
    return 0;
}

/* Print the table, or for -o json append the backups to `all`. */
static int print_catalogue(struct backups_store *store, json_t *all, struct dc_err *err)
{
    struct dc_catalogue *c = &store->catalogue;
    const bool as_json = store->settings->output == CLI_OUTPUT_JSON;
    dc_autojson json_t *items = as_json ? json_incref(all) : json_array();

    if ((store->single_backup[0] ? dc_catalogue_read_many(c, NULL, NULL, err)
                                 : dc_catalogue_read_all(c, err)) != 0)
        return -1;
    dc_catalogue_foreach (c, b)
        b->is_ours = backups_matches_selection(store, b);
    dc_catalogue_group(c);
    dc_catalogue_foreach (c, b) {
        if (!b->is_ours)
            continue;
        if (json_array_append_new(items, as_json ? describe_backup(c, b) : make_row(c, b)) != 0)
            return cli_fail_invalid_text(err, "the name or description of a backup");
    }
    return as_json ? 0 : print_table(store, items, err);
}

/* Like print_catalogue(), with what the VolumeExport has last read from the bucket. */
static int print_status(const struct backups_store *store, json_t *all, struct dc_err *err)
{
    dc_autojson json_t *items =
                           backups_list_from_status(store->export.object, store->export.backup),
                       *rows = json_array();
    dc_autobuf struct dc_buf out = DC_BUF(CLI_OUTPUT_MAX);
    char size[DC_SIZE_TEXT];
    const json_t *item;
    size_t i;

    copy_print_line(
        stderr,
        "decant backups list: the bucket cannot be reached from this computer, so this "
        "list is from the status of VolumeExport %s",
        dc_name(store->export.object));
    (void)json_array_extend(all, items);
    if (store->settings->output == CLI_OUTPUT_JSON)
        return 0;
    json_array_foreach (items, i, item) {
        const char *base =
            json_string_value(json_array_get(json_object_get(item, "builds_on"), 0));
        const bool is_live =
            strstr(dc_json_text_or_empty(item, "indications"), DC_INDICATION_LIVE_FILES);
        const char *problem = dc_json_str(item, "problem");

        if (!problem)
            problem = is_live ? DC_LIVE_TEXT : "";
        (void)json_array_append_new(
            rows,
            json_pack("[s s o s s s s s]", "", dc_json_str(item, "name"),
                      describe_state(dc_json_str(item, "state"), dc_json_bool(item, "suspect"),
                                     dc_json_bool(item, "encrypted"),
                                     dc_json_bool(item, "held"), is_live),
                      dc_json_str(item, "time"),
                      dc_size_text((uint64_t)dc_json_int(item, "bytes"), size), "-",
                      base ? base : "-", problem));
    }
    format_rows(rows, &out);
    return cli_print_page(&out, err);
}

/* A status covers neither earlier versions nor a bucket that the cluster cannot read. */
static bool can_use_status(const struct backups_store *store, const struct dc_err *err)
{
    return backups_is_bucket_in_cluster(store, err) && store->export.schedule &&
           !store->settings->oldest_versions &&
           !dc_json_at(store->export.object, "status.readError");
}

static enum copy_exit list_bucket(const struct backups_settings *s, json_t *items)
{
    struct backups_store store;
    struct dc_err err = {0};

    if (backups_open(s, "list", &store, &err) == 0) {
        (void)print_catalogue(&store, items, &err);
    } else if (can_use_status(&store, &err)) {
        dc_err_clear(&err);
        (void)print_status(&store, items, &err);
    }
    return backups_end(&store, &err);
}

/* A bucket that cannot be read does not hide the others, but determines the exit code. */
static enum copy_exit list_namespace(const struct backups_settings *s, json_t *items)
{
    struct cli_session session = {0};
    dc_autojson json_t *matches = NULL;
    struct backups_settings one = *s;
    struct dc_err err = {0};

    if (cli_session_open(&session, &s->cluster, &err) == 0 &&
        cli_resolve_backups(&session, NULL, &matches, &err) == 0 &&
        json_array_size(matches) == 0)
        cli_notify(
            &session,
            "no VolumeExport in namespace %s stores backups. To read a bucket, specify its URL",
            session.ns);
    enum copy_exit code = cli_finish(&session, COPY_EXIT_OK, &err);

    for (size_t i = 0; i < json_array_size(matches) && code != COPY_EXIT_INTERRUPTED; i++) {
        one.url = dc_json_text_or_empty(json_array_get(matches, i), "export.metadata.name");
        if (s->output != CLI_OUTPUT_JSON) {
            printf("%sVolumeExport %s:\n", i > 0 ? "\n" : "", one.url);
            (void)fflush(stdout);
        }
        const enum copy_exit listed = list_bucket(&one, items);

        code = listed != COPY_EXIT_OK ? listed : code;
    }
    return code;
}

enum copy_exit backups_list(const struct backups_settings *s)
{
    dc_autojson json_t *items = json_array();
    struct dc_err err = {0};

    /*
     * Do not send the user's credentials to every VolumeExport's server, since anyone who can
     * create an export could collect them.
     */
    if (!s->url && (s->credentials.user || s->secret)) {
        copy_print_line(stderr, "decant backups list: %s requires a URL or a name",
                        s->secret ? "--secret" : "--user");
        return COPY_EXIT_USAGE;
    }
    const enum copy_exit code = s->url ? list_bucket(s, items) : list_namespace(s, items);

    if (code != COPY_EXIT_OK || s->output != CLI_OUTPUT_JSON)
        return code;
    if (cli_print_json(json_pack("{sO}", "items", items), &err) == 0)
        return copy_flush_stdout() ? COPY_EXIT_OK : COPY_EXIT_INTERNAL;
    copy_print_line(stderr, "decant backups list: %s", err.msg);
    return copy_exit_code_for_error(&err, "");
}
