// SPDX-License-Identifier: Apache-2.0
/*
 * cli/options.h - the options of the commands that use a cluster, as tables for parsing, --help
 * and the manual.
 */
#pragma once
#include "base/program/opts.h"
#include "copy/exit_codes.h"

/*
 * Output format. Commands never see CLI_OUTPUT_YAML: they produce JSON, which cli_print_json()
 * converts.
 */
enum cli_output { CLI_OUTPUT_TEXT, CLI_OUTPUT_JSON, CLI_OUTPUT_YAML };

/* The parsed command line. Strings are borrowed from argv. */
struct cli_settings {
    const char *command;                   /* Prefix for messages, such as "decant status". */
    const char *kubeconfig, *context, *ns; /* NULL if not given. */
    const char *volumes_ns, *test_ns;      /* Options of decant doctor. */
    bool record;                           /* Record the results of a StorageClass test. */
    const char *claim;          /* Name of the PVC. For decant status, NULL means all PVCs. */
    bool all_namespaces, watch; /* --all-namespaces and --watch. */
    uint64_t stall_timeout_s;   /* --patience: how long to wait without progress. */
    uint64_t timeout_s;         /* 0 for no limit. */
    unsigned output;            /* An enum cli_output. */
    const char *object;         /* The command's argument, such as a workload or a snapshot. */
    const char *name;           /* Name of the object to create, or NULL to generate one. */
    const char *target;         /* Workload to restore, or NULL for the snapshot's source. */
    bool stop;                  /* Stop a running workload in order to restore it. */
    struct dc_opt_list claims;  /* --pvc. */
    const char *node;
    unsigned new_access_mode; /* For decant move. 0 keeps the access modes. */
    unsigned undo;            /* An enum cli_undo, for decant restore. */
    uint64_t stop_timeout_s;
    unsigned rolling; /* An enum cli_rolling. */
    bool release;     /* Option of decant hold. */
    /* Options mainly of decant upload and decant download. */
    const char *file, *storage_class, *checksum, *url, *gateway_ns, *ca_file;
    uint64_t size; /* In bytes, or 0 if not given. */
    bool forward, insecure, device_nodes;
    unsigned format; /* An enum cli_format. */
    /* Indexes into each option's choices. `progress` is an enum copy_progress. */
    unsigned volume_mode, access_mode, content, progress;

    unsigned dry_run;   /* An enum cli_dry_run. */
    bool from_snapshot; /* Option of decant download and decant publish. */
    bool no_wait, waits_for_consumer;
    const char *secret, *ca_config_map; /* Options of decant import and decant schedule. */
    const char *checksum_file, *disk;   /* Options of decant import. */
    bool trust_system_cas;              /* Option of decant import. */
    const char *owner;                  /* Option of decant import and decant upload. */
    const char *file_name;              /* Option of decant upload. */
    struct dc_opt_list include, exclude;
    const char *source_ns;                     /* --source-namespace. */
    const char *cron, *time_zone, *key_secret; /* Options of decant schedule. */
    bool suspend, resume, remove, no_stop, live, no_live;
    uint64_t keep; /* Number of backups that a schedule keeps, or 0 if not given. */
    struct dc_opt_list accepted_losses; /* --accept-loss. */
    bool yes;                           /* Do not ask before backups are deleted. */
    bool again, allow_mixed;            /* Options of decant restore. */
    /* Options of decant publish. `version` is its second argument, or NULL. */
    const char *version;
    struct dc_opt_list granted, withdrawn; /* Namespaces of --to and --withdraw. */
    uint64_t spares;                       /* CLI_SPARES_UNCHANGED if not given. */
    bool no_cache;
    unsigned if_none; /* An enum cli_if_none, for decant clone. */
};

#define CLI_SPARES_UNCHANGED UINT64_MAX

/* The values of these enums must be in the same order as the choices in options.c. */
enum cli_format {
    CLI_FORMAT_AUTO,
    CLI_FORMAT_RAW,
    CLI_FORMAT_QCOW2,
    CLI_FORMAT_GZIP,
    CLI_FORMAT_ZSTD,
    CLI_FORMAT_TAR,
    CLI_FORMAT_TAR_GZ,
    CLI_FORMAT_TAR_ZST,
    CLI_FORMAT_MANIFESTS,
};
enum cli_undo { CLI_UNDO_IF_POSSIBLE, CLI_UNDO_REQUIRED, CLI_UNDO_NEVER };
enum cli_rolling { CLI_ROLLING_UNCHANGED, CLI_ROLLING_ON, CLI_ROLLING_OFF };
enum cli_mode { CLI_MODE_AUTO, CLI_MODE_BLOCK, CLI_MODE_FILESYSTEM };
enum cli_content {
    CLI_CONTENT_AUTO,
    CLI_CONTENT_IMAGE,
    CLI_CONTENT_ARCHIVE,
    CLI_CONTENT_FILES
};
enum cli_if_none { CLI_IF_NONE_WAIT, CLI_IF_NONE_EMPTY };
enum cli_dry_run { CLI_DRY_RUN_NONE, CLI_DRY_RUN_CLIENT, CLI_DRY_RUN_SERVER };

/* Options shared with decant backups. Their values are in struct cli_settings. */
extern const struct dc_opt cli_option_kubeconfig, cli_option_context, cli_option_namespace,
    cli_option_no_wait, cli_option_watch_anyway, cli_option_timeout, cli_option_yes;

#define CLI_OPTS_MAX 32
#define CLI_COMMANDS 20

/*
 * The option tables. They point to each other and to the settings, so neither may be moved
 * after initialisation.
 */
struct cli_tables {
    struct dc_opt opts[CLI_COMMANDS][CLI_OPTS_MAX];
    struct dc_positional_arg words[CLI_COMMANDS][3];
    struct dc_program commands[CLI_COMMANDS];
};
void cli_tables_init(struct cli_tables *t, struct cli_settings *s);
/* Run the command with this index in the tables, after its options were parsed into s. */
enum copy_exit cli_run_command(size_t index, struct cli_settings *s);

/* Return the extra manual sections for these commands, as a static, NULL-terminated array. */
const struct dc_manual_section *cli_get_manual_sections(void);
