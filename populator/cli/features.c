// SPDX-License-Identifier: Apache-2.0
/*
 * cli/features.c - the table of the commands that belong to optional features.
 *
 * A build without a feature does not compile its commands. This file then defines their entry
 * points, so that the option tables are the same in every build.
 */
#include "cli/features.h"

#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "cli/commands.h"
#include "cli/protect/backups/options.h"
#include "cli/transfer/measure_archive.h"
#include "copy/options.h"

#if DC_WITH_PROTECTION
#include "push/sandboxed_push.h"
#endif

/* Each row has the command, its entry point, and the tag of the struct with its settings. */
// clang-format off
#define PROTECTION_COMMANDS(ROW) \
    ROW("backup", cli_backup_now, cli_settings) \
    ROW("backups", backups_delete, backups_settings) \
    ROW("backups", backups_drill, backups_settings) \
    ROW("backups", backups_extract, backups_settings) \
    ROW("backups", backups_files, backups_settings) \
    ROW("backups", backups_list, backups_settings) \
    ROW("backups", backups_prune, backups_settings) \
    ROW("backups", backups_recover, backups_settings) \
    ROW("backups", backups_verify, backups_settings) \
    ROW("download", cli_download, cli_settings) \
    ROW("hold", cli_hold, cli_settings) \
    ROW("move", cli_move, cli_settings) \
    ROW("protection", cli_protection, cli_settings) \
    ROW("publish --snapshot", cli_publish_snapshot, cli_settings) \
    ROW("push", copy_run_push, copy_settings) \
    ROW("restore", cli_restore, cli_settings) \
    ROW("schedule", cli_schedule, cli_settings) \
    ROW("snapshot", cli_snapshot, cli_settings) \
    ROW("snapshots", cli_snapshots, cli_settings) \
    ROW("status backup/NAME", cli_backup_status, cli_settings) \
    ROW("status workloadrestore/NAME", cli_restore_status, cli_settings) \
    ROW("status workloadsnapshot/NAME", cli_snapshot_status, cli_settings) \
    ROW("undo", cli_undo, cli_settings)
#define CDI_COMMANDS(ROW) \
    ROW("images", cli_images, cli_settings)

#define PROTECTION_ROW(command, function, settings) {command, DC_FEATURE_PROTECTION},
#define CDI_ROW(command, function, settings)        {command, DC_FEATURE_CDI},
#define DEFINE_REFUSAL(command, function, settings) \
    enum copy_exit function(const struct settings *s) \
    { \
        (void)s, (void)cli_refuse_missing_command(command); \
        return COPY_EXIT_USAGE; \
    }

static const struct {
    const char *command, *feature;
} optional_commands[] = {PROTECTION_COMMANDS(PROTECTION_ROW) CDI_COMMANDS(CDI_ROW)};

#if !DC_WITH_PROTECTION
PROTECTION_COMMANDS(DEFINE_REFUSAL)
#endif
#if !DC_WITH_CDI
CDI_COMMANDS(DEFINE_REFUSAL)
#endif
// clang-format on

const struct dc_task *const cli_sandbox_tasks[] = {
#if DC_WITH_PROTECTION
    &dc_push_task,
#endif
    &cli_survey_task,
    NULL,
};

/* Returns the feature of the first command in a list such as "restore, undo", or "". */
static const char *find_feature(const char *commands)
{
    const size_t length = strcspn(commands, ",");

    for (size_t i = 0; i < DC_LEN(optional_commands); i++)
        if (strlen(optional_commands[i].command) == length &&
            strncmp(optional_commands[i].command, commands, length) == 0)
            return optional_commands[i].feature;
    return "";
}

bool cli_refuse_missing_command(const char *command)
{
    struct dc_err err = {0};

    if (dc_require_feature(find_feature(command), "this command", &err) == 0)
        return false;
    fprintf(stderr, "decant %s: %s\n", command, err.msg);
    return true;
}

void cli_filter_overview(const struct dc_manual_section *all, struct cli_overview *ret)
{
    size_t n_sections = 0, n_rows = 0;

    *ret = (struct cli_overview){0};
    for (const struct dc_manual_section *s = all; s->title; s++) {
        const size_t first = n_rows;

        for (const struct dc_manual_row *r = s->rows; r->term; r++) {
            assert(n_rows + 1 < DC_LEN(ret->rows));
            if (dc_is_feature_built(find_feature(r->term)))
                ret->rows[n_rows++] = *r;
        }
        if (n_rows == first)
            continue;
        assert(n_sections + 1 < DC_LEN(ret->sections));
        ret->sections[n_sections++] = (struct dc_manual_section){s->title, &ret->rows[first]};
        n_rows++; /* An empty row ends the section. */
    }
}
