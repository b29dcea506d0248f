// SPDX-License-Identifier: Apache-2.0
/* backups/options.h - decant backups: its commands, and their tables for parsing, --help and the manual. */
#pragma once
#include "cli/options.h"
#include "copy/options.h"

/* Strings are borrowed from argv; NULL and 0: not given. */
struct backups_settings {
    const char *url;
    const char *name;           /* of a backup or a schedule */
    struct copy_settings login; /* user, ca_file, insecure, key */
    unsigned output;            /* enum cli_output */
    bool oldest_versions;       /* all but prune */
    const char *manifests_version;
    bool salvage;                   /* files, extract, recover */
    bool all;                       /* verify */
    const char *volume, *file, *to; /* files, extract */

    /* prune */
    uint64_t keep_last, keep_daily, keep_weekly, keep_monthly, keep_yearly;
    const char *time_zone;
    struct dc_opt_list owners, forgotten, forgotten_keys;
    bool dry_run;

    struct cli_settings cluster; /* for a VolumeExport, and for recover */

    /* recover */
    struct dc_opt_list classes;
    const char *bucket_url, *secret, *ca_config_map, *key_secret;
    bool create_secrets, keep_existing, print;
};

#define BACKUPS_OPTS_MAX 28
enum {
    BACKUPS_LIST,
    BACKUPS_VERIFY,
    BACKUPS_FILES,
    BACKUPS_EXTRACT,
    BACKUPS_PRUNE,
    BACKUPS_RECOVER,
    BACKUPS_COMMANDS
};

/* The tables, which point at one another and at the settings: they stay where they are. */
struct backups_tables {
    struct dc_opt opts[BACKUPS_COMMANDS][BACKUPS_OPTS_MAX];
    struct dc_word words[BACKUPS_COMMANDS][3];
    struct dc_program commands[BACKUPS_COMMANDS];
};
void backups_tables_init(struct backups_tables *t, struct backups_settings *s);
/* What the manual says of these commands beside their options: static, ended by a NULL. */
const struct dc_manual_section *backups_sections(void);

enum copy_exit backups_list(const struct backups_settings *s);
enum copy_exit backups_verify(const struct backups_settings *s);
enum copy_exit backups_files(const struct backups_settings *s);
enum copy_exit backups_extract(const struct backups_settings *s);
enum copy_exit backups_prune(const struct backups_settings *s);
enum copy_exit backups_recover(const struct backups_settings *s);
