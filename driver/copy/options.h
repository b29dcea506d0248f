// SPDX-License-Identifier: Apache-2.0
/*
 * copy/options.h - the options of copy, inspect and push. The same tables drive parsing, --help
 * and the man page.
 */
#pragma once
#include "base/program/opts.h"
#include "copy/exit_codes.h"

/* These enums must list their values in the same order as the option's choices. */
enum copy_progress {
    COPY_PROGRESS_AUTO,
    COPY_PROGRESS_BAR,
    COPY_PROGRESS_JSON,
    COPY_PROGRESS_NONE
};
/* For YAML, commands build JSON, and the callback of copy_set_json_formatter() converts it. */
enum copy_output { COPY_OUTPUT_TEXT, COPY_OUTPUT_JSON, COPY_OUTPUT_YAML };
enum copy_format {
    COPY_FORMAT_AUTO,
    COPY_FORMAT_RAW,
    COPY_FORMAT_QCOW2,
    COPY_FORMAT_VMDK,
    COPY_FORMAT_VDI,
    COPY_FORMAT_VHD,
    COPY_FORMAT_VHDX,
};
enum copy_compression {
    COPY_COMPRESSION_AUTO,
    COPY_COMPRESSION_NONE,
    COPY_COMPRESSION_GZIP,
    COPY_COMPRESSION_ZSTD
};
enum copy_content { COPY_CONTENT_IMAGE, COPY_CONTENT_ARCHIVE, COPY_CONTENT_FILES };
enum copy_engine { COPY_ENGINE_AUTO, COPY_ENGINE_URING, COPY_ENGINE_THREADS };
enum copy_tail { COPY_TAIL_ZERO, COPY_TAIL_KEEP };

/* The values of "decant push --format". */
enum copy_file_format {
    COPY_FILE_AUTO,
    COPY_FILE_RAW,
    COPY_FILE_QCOW2,
    COPY_FILE_GZIP,
    COPY_FILE_ZSTD,
    COPY_FILE_TAR,
    COPY_FILE_TAR_GZ,
    COPY_FILE_TAR_ZST,
};

/* The parsed command line. Strings are borrowed from argv. */
struct copy_settings {
    const char *source, *target;
    const char *checksum, *user, *ca_file, *journal, *platform, *disk;
    struct dc_opt_list headers, allow, deny;
    uint64_t size, memory, limit_rate; /* In bytes, or 0 if not given. */
    uint64_t connections;              /* 0 if not given. */
    /* Values of the matching copy_* enums. */
    unsigned format, content, engine, tail, progress, output;
    unsigned sandboxing; /* enum dc_sandboxing */
    const char *changes_since, *source_id, *key;
    struct dc_opt_list include, exclude;
    const char *owner, *file_mode, *directory_mode;
    bool lists_files;     /* decant inspect --files */
    bool accepts_files;   /* The command accepts a tree of files as SOURCE. */
    unsigned layout;      /* 1 for --layout hub-cache. */
    const char *lock_for; /* decant push --lock-for, or NULL. */
    unsigned lock_mode;   /* 1 for --lock-mode compliance. */
    bool verify, preallocate, insecure, plain_http;
    bool device_nodes;
    bool single_request;
    uint64_t stall_timeout_s; /* 0 if not given. */
    unsigned compression;     /* enum copy_compression */
    bool read_all;
    bool raw_disk; /* Push DISK as a raw disk, regardless of its contents. */
    struct dc_opt_list accepted_losses; /* For decant push. */
    unsigned file_format;               /* enum copy_file_format, for decant push. */
    const struct dc_opt *opts;          /* The selected command's option table. */
    uint64_t seen;                      /* Bit i is set if opts[i] was given. */
};

/* Whether --name was given. */
bool copy_option_was_given(const struct copy_settings *s, const char *name);

#define COPY_OPTS_MAX  48
#define COPY_WORDS_MAX 3
enum { COPY_COMMAND_COPY, COPY_COMMAND_INSPECT, COPY_COMMAND_PUSH, COPY_COMMANDS };

/* The option tables. They point to each other and to the settings, so neither may move. */
struct copy_tables {
    struct dc_opt opts[COPY_COMMANDS][COPY_OPTS_MAX];
    struct dc_positional_arg words[COPY_COMMANDS][COPY_WORDS_MAX];
    struct dc_program commands[COPY_COMMANDS + 1];
    struct dc_tool tool;
};
void copy_tables_init(struct copy_tables *t, struct copy_settings *s);
/* Records which command was selected, which copy_option_was_given() needs. */
void copy_select_command(const struct copy_tables *t, struct copy_settings *s, size_t command);

/* --- Commands --- */

struct dc_sandbox_options;

enum copy_exit copy_run_copy(const struct copy_settings *s,
                             const struct dc_sandbox_options *sandbox);
enum copy_exit copy_run_inspect(const struct copy_settings *s,
                                const struct dc_sandbox_options *sandbox);
enum copy_exit copy_run_push(const struct copy_settings *s);
