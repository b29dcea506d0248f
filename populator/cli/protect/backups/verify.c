// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/verify.c - decant backups verify: reads and checks everything that a
 * recovery would read.
 */
#include "cli/protect/backups/verify.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "chain/losses.h"
#include "cli/common/text_output.h"
#include "cli/protect/backups/volume_reader.h"
#include "compare/verified_cache.h"
#include "copy/report.h"

#define DAMAGE_PREFIX "verification failed: "

struct verification {
    struct backups_store store;
    struct dc_verified_cache *cache; /* NULL if only one backup is verified. */
    json_t *items;
    unsigned complete, damaged;
};

/*
 * Verify all volumes of a backup, and add the number of bytes read to *bytes. Problems with
 * their tables are added to the array `warnings`, unless it is NULL.
 */
static int read_volumes(struct backups_store *store, struct dc_backup *b,
                        struct dc_verified_cache *cache, uint64_t *bytes, json_t *warnings,
                        struct dc_err *err)
{
    DC_AUTO(backups_manifests_done) struct backups_manifests manifests = {0};
    const json_t *volume;
    size_t i;

    if (b->state == DC_BACKUP_DAMAGED)
        return dc_fail(err, DC_CORRUPT, 0, "%s", b->problem);
    if (backups_manifests_read(store, b, &manifests, err) != 0)
        return -1;
    json_array_foreach (manifests.volumes, i, volume) {
        struct dc_err problem = {0};

        if (backups_volume_compare(store, b, volume, cache, bytes, &problem, err) != 0)
            return -1;
        if (problem.kind != DC_OK && warnings)
            (void)json_array_append_new(
                warnings, json_sprintf("only the checksums of volume %s were verified: %s",
                                       dc_json_text_or_empty(volume, "name"), problem.msg));
    }
    return 0;
}

bool backups_has_failed_verify(const struct dc_backup *b)
{
    return dc_starts_with(b->drill.damage, DAMAGE_PREFIX);
}

/*
 * Damage that a listing shows needs no record. Damage that a drill has found stays, because a
 * drill also unpacks the data.
 */
static void record_result(struct backups_store *store, struct dc_backup *b,
                          const struct dc_err *damage)
{
    const struct dc_store_prefix prefix = dc_catalogue_prefix(&store->catalogue, b);
    const int64_t now_s = dc_store_now(store->objects);
    struct dc_drill_file *v = &b->drill;
    struct dc_err err = {0};

    if (b->state == DC_BACKUP_DAMAGED || b->is_newer ||
        (v->damage[0] && !backups_has_failed_verify(b)))
        return;
    *v = (struct dc_drill_file){.tried_s = DC_MAX(now_s, v->tried_s + 1),
                                .restored_s = damage->kind == DC_OK ? now_s : v->restored_s};
    if (damage->kind != DC_OK)
        (void)snprintf(v->damage, sizeof v->damage, DAMAGE_PREFIX "%.270s", damage->msg);
    if (b->owner.owner[0] && !store->settings->oldest_versions &&
        dc_drill_file_write(&prefix, v, &err) != 0)
        copy_print_line(stderr,
                        "decant backups %s: warning: the result for %s could not be recorded "
                        "in the bucket: %s",
                        store->command, b->name, err.msg);
}

static int verify_and_record(struct backups_store *store, struct dc_backup *b,
                             struct dc_verified_cache *cache, uint64_t *bytes, json_t *warnings,
                             struct dc_err *damage, struct dc_err *err)
{
    if (dc_catalogue_read(&store->catalogue, b, err) != 0 ||
        dc_backup_check_access(b, err) != 0)
        return -1;
    if (read_volumes(store, b, cache, bytes, warnings, damage) != 0 && b->is_newer)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s: " DC_BACKUP_NEWER_TEXT, b->name);
    if (damage->kind != DC_OK && damage->kind != DC_CORRUPT) {
        *err = *damage;
        return dc_wrap(err, "%s could not be read", b->name);
    }
    record_result(store, b, damage);
    return 0;
}

int backups_verify_backup(struct backups_store *store, struct dc_backup *b, uint64_t *bytes,
                          struct dc_err *damage, struct dc_err *err)
{
    return verify_and_record(store, b, NULL, bytes, NULL, damage, err);
}

static const char *get_result_name(const struct dc_backup *b, bool is_intact)
{
    if (!is_intact)
        return "damaged";
    if (b->is_newer)
        return "newer";
    return b->state == DC_BACKUP_PARTIAL ? "partial" : b->losses ? "degraded" : "complete";
}

static void print_verdict(const struct dc_backup *b, uint64_t bytes, const json_t *warnings,
                          const struct dc_err *damage)
{
    char size[DC_SIZE_TEXT], names[1024];
    const json_t *warning;
    size_t i;

    if (damage->kind != DC_OK)
        copy_print_line(stdout, "%s is damaged: %s", b->name, damage->msg);
    else if (b->state == DC_BACKUP_PARTIAL)
        copy_print_line(stdout, "%s is intact, but partial: it lacks %s", b->name,
                        backups_join_names(b->missing, names, sizeof names));
    else if (b->is_newer)
        copy_print_line(stdout, "%s is intact, but " DC_BACKUP_NEWER_TEXT, b->name);
    else if (b->losses)
        copy_print_line(stdout, "%s is intact, but degraded: %s", b->name,
                        dc_losses_format(b->losses, names));
    else
        copy_print_line(stdout, "%s is intact: %s read and compared", b->name,
                        dc_size_text(bytes, size));
    json_array_foreach (warnings, i, warning)
        copy_print_line(stdout, "  %s", json_string_value(warning));
    /* The next backup may take hours. Write errors are checked before the command exits. */
    (void)fflush(stdout);
}

static int verify_backup(struct verification *v, struct dc_backup *b, struct dc_err *err)
{
    dc_autojson json_t *warnings = json_array();
    struct dc_err damage = {0};
    uint64_t bytes = 0;

    if (verify_and_record(&v->store, b, v->cache, &bytes, warnings, &damage, err) != 0)
        return -1;
    const bool intact = damage.kind == DC_OK;
    const char *result = get_result_name(b, intact);

    v->damaged += !intact;
    v->complete +=
        strcmp(result, "complete") == 0 && (b->encrypted || !v->store.credentials.key);
    if (v->store.settings->output == CLI_OUTPUT_TEXT)
        print_verdict(b, bytes, warnings, &damage);
    if (json_array_insert_new(v->items, 0,
                              json_pack("{ss ss sI so sO}", "name", b->name, "state", result,
                                        "bytes", (json_int_t)bytes, "problem",
                                        copy_text_json(damage.msg), "warnings", warnings)) != 0)
        return cli_fail_invalid_text(err, "the name of a backup");
    return 0;
}

/*
 * Verify all matching backups. If one is archived or needs another key, verify the others
 * before returning that error.
 *
 * The oldest comes first, because what each one then adds is adjacent in its own object. The
 * JSON output lists the latest first.
 */
static int verify_all(struct verification *v, struct dc_err *err)
{
    for (size_t i = 0; i < v->store.catalogue.n; i++) {
        struct dc_backup *b = &v->store.catalogue.backups[i];
        struct dc_err own = {0};

        if (!dc_backup_is_finished(b) || !backups_matches_selection(&v->store, b) ||
            verify_backup(v, b, &own) == 0)
            continue;
        if (err->kind != DC_OK)
            copy_print_line(stderr, "decant backups verify: %s", err->msg);
        *err = own;
        if (own.kind == DC_CANCELLED || (own.kind != DC_DENIED && b->error_kind == DC_OK &&
                                         !b->is_archived && !b->is_newer))
            break;
    }
    return err->kind == DC_OK ? 0 : -1;
}

static int verify_selected_backups(struct verification *v, struct dc_err *err)
{
    struct backups_store *store = &v->store;
    struct dc_backup *b = NULL;

    if (!store->settings->all &&
        (backups_choose(store, &b, err) != 0 || verify_backup(v, b, err) != 0))
        return -1;
    if (store->settings->all && verify_all(v, err) != 0)
        return -1;
    if (json_array_size(v->items) == 0)
        return backups_fail_no_match(store, err);
    if (v->damaged > 0)
        return dc_fail(err, DC_CORRUPT, 0, "%u of %zu backups cannot be recovered", v->damaged,
                       json_array_size(v->items));
    return v->complete > 0
               ? 0
               : backups_fail(store, WRONG, err, "no complete backup was verified%s",
                              store->credentials.key ? " that is encrypted" : "");
}

enum copy_exit backups_verify(const struct backups_settings *s)
{
    dc_autojson json_t *items = json_array();
    DC_AUTO(dc_verified_cache_done) struct dc_verified_cache cache = {0};
    struct verification v = {.cache = s->all ? &cache : NULL, .items = items};
    struct dc_err err = {0};

    if (backups_open(s, "verify", &v.store, &err) == 0)
        (void)verify_selected_backups(&v, &err);
    if (v.damaged > 0) /* Damage determines the exit code, even if another error followed. */
        v.store.code = COPY_EXIT_IMAGE;
    const enum copy_exit code = backups_end(&v.store, &err);
    if (s->output != CLI_OUTPUT_JSON || code == COPY_EXIT_USAGE ||
        copy_print_json(json_pack("{ss sO so}", "result", copy_exit_name(code), "items", items,
                                  "error", copy_error_json(&err, code))))
        return code;
    return code == COPY_EXIT_OK ? COPY_EXIT_INTERNAL : code;
}
