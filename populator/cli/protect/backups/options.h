// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/options.h - the subcommands of decant backups, and their option tables
 * for parsing, --help and the manual.
 */
#pragma once
#include "cli/options.h"
#include "copy/options.h"

/*
 * The parsed command line. Strings are borrowed from argv. NULL or 0 means that an option was
 * not given.
 */
struct backups_settings {
    /* Cluster options, for reading a VolumeExport and for `recover`. Must be first. */
    struct cli_settings cluster;

    const char *url;
    const char *name;                 /* Name of a backup or a schedule. */
    struct copy_settings credentials; /* --user, --ca-file, --insecure and --key. */
    /* Objects in the cluster that replace those options, unless `skips_secrets` is set. */
    const char *secret, *ca_config_map, *key_secret;
    bool skips_secrets;
    unsigned output; /* An enum cli_output. */
    /* In a versioned bucket, read the objects as first stored. Not for `prune`. */
    bool oldest_versions;
    const char *manifests_version;
    bool salvage;                   /* For the subcommands `files`, `extract` and `recover`. */
    bool all;                       /* For the subcommand `verify`. */
    const char *volume, *file, *to; /* For the subcommands `files` and `extract`. */

    /* Options of `decant backups prune`, and some of `delete`. */
    uint64_t keep_last, keep_daily, keep_weekly, keep_monthly, keep_yearly, last_copy_ttl_s;
    const char *time_zone;
    struct dc_opt_list owners, forgotten, forgotten_keys;
    bool dry_run;

    /* Options of `decant backups recover`. */
    struct dc_opt_list classes;
    const char *bucket_url;
    bool create_secrets, keep_existing, print;
};

#define BACKUPS_OPTS_MAX 30
enum {
    BACKUPS_LIST,
    BACKUPS_VERIFY,
    BACKUPS_FILES,
    BACKUPS_EXTRACT,
    BACKUPS_DRILL,
    BACKUPS_DELETE,
    BACKUPS_PRUNE,
    BACKUPS_RECOVER,
    BACKUPS_COMMANDS
};

/*
 * The option tables. They point to each other and to the settings, so neither may be moved
 * after initialisation.
 */
struct backups_tables {
    struct dc_opt opts[BACKUPS_COMMANDS][BACKUPS_OPTS_MAX];
    struct dc_positional_arg words[BACKUPS_COMMANDS][3];
    struct dc_program commands[BACKUPS_COMMANDS];
};
void backups_tables_init(struct backups_tables *t, struct backups_settings *s);
/* Return the extra manual sections for these commands, as a static, NULL-terminated array. */
const struct dc_manual_section *backups_sections(void);

enum copy_exit backups_list(const struct backups_settings *s);
enum copy_exit backups_verify(const struct backups_settings *s);
enum copy_exit backups_files(const struct backups_settings *s);
enum copy_exit backups_extract(const struct backups_settings *s);
enum copy_exit backups_drill(const struct backups_settings *s);
enum copy_exit backups_delete(const struct backups_settings *s);
enum copy_exit backups_prune(const struct backups_settings *s);
enum copy_exit backups_recover(const struct backups_settings *s);
