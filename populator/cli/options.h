// SPDX-License-Identifier: Apache-2.0
/* cli/options.h - what can be asked of a cluster: tables for parsing, --help and the manual. */
#pragma once
#include "base/program/opts.h"
#include "copy/exit_codes.h"

/* Commands never see YAML: it is JSON that cli_print_json() converts. */
enum cli_output { CLI_OUTPUT_TEXT, CLI_OUTPUT_JSON, CLI_OUTPUT_YAML };

/* Strings are borrowed from argv. */
struct cli_settings {
    const char *command;                   /* "decant status", for messages */
    const char *kubeconfig, *context, *ns; /* NULL: not given                    */
    const char *volumes_ns, *proof_ns;     /* doctor                             */
    const char *claim;                     /* status, NULL: all; upload          */
    bool everywhere, watch;                /* status, images, snapshots          */
    uint64_t patience_s;                   /* doctor, upload                     */
    uint64_t timeout_s;                    /* 0: none */
    unsigned output;                       /* enum cli_output                    */
    const char *object; /* snapshot: what to take; restore: the snapshot    */
    const char *name;   /* of the object that these create; NULL: chosen    */
    const char *target; /* restore; NULL: what the snapshot was taken of    */
    bool stop;          /* restore: the target, if it runs                  */
    uint64_t undo_timeout_s;
    unsigned undo; /* restore: enum cli_undo */
    bool release;  /* hold */
    /* upload; download: file, url to progress, format */
    const char *file, *storage_class, *checksum, *url, *gateway_ns, *ca_file;
    uint64_t size; /* bytes; 0: not given */
    bool forward, insecure, device_nodes;
    unsigned format;                                      /* enum cli_format */
    unsigned volume_mode, access_mode, content, progress; /* progress: enum copy_progress */

    unsigned dry_run; /* enum cli_dry_run */
    bool no_wait, waits_for_consumer;
    const char *secret, *ca_config_map; /* import, schedule */
    const char *owner;                  /* import, upload */
    const char *file_name;              /* upload */
    struct dc_opt_list include, exclude;
    const char *source_ns;                     /* clone */
    const char *cron, *time_zone, *key_secret; /* schedule */
    uint64_t keep;                             /* schedule; 0: not given */
};

/* These enums follow the order of their options' choices. */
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
enum cli_mode { CLI_MODE_AUTO, CLI_MODE_BLOCK, CLI_MODE_FILESYSTEM };
enum cli_content {
    CLI_CONTENT_AUTO,
    CLI_CONTENT_IMAGE,
    CLI_CONTENT_ARCHIVE,
    CLI_CONTENT_FILES
};
enum cli_dry_run { CLI_DRY_RUN_NONE, CLI_DRY_RUN_CLIENT, CLI_DRY_RUN_SERVER };

/* Options that decant backups has too. The result stores its value in *s. */
enum cli_shared_option {
    CLI_OPTION_KUBECONFIG,
    CLI_OPTION_CONTEXT,
    CLI_OPTION_NAMESPACE,
    CLI_OPTION_TIMEOUT
};
struct dc_opt cli_shared_option(enum cli_shared_option which, struct cli_settings *s);

#define CLI_OPTS_MAX 32
#define CLI_COMMANDS 16

/* The tables, which point at one another and at the settings: they stay where they are. */
struct cli_tables {
    struct dc_opt opts[CLI_COMMANDS][CLI_OPTS_MAX];
    struct dc_word words[CLI_COMMANDS][2];
    struct dc_program commands[CLI_COMMANDS];
};
void cli_tables_init(struct cli_tables *t, struct cli_settings *s);
/* Run the command with this index in the tables, after its options were parsed into s. */
enum copy_exit cli_run_command(size_t index, struct cli_settings *s);

/* What the manual says of these commands beside their options: static, ended by a NULL. */
const struct dc_manual_section *cli_sections(void);
