// SPDX-License-Identifier: Apache-2.0
/* copy/options.h - what can be asked of decant: one table for parsing, --help and the manual. */
#pragma once
#include "base/program/opts.h"
#include "copy/exit_codes.h"

/* In the order of the words that the option takes. */
enum copy_progress {
    COPY_PROGRESS_AUTO,
    COPY_PROGRESS_BAR,
    COPY_PROGRESS_JSON,
    COPY_PROGRESS_NONE
};
/* Commands never see YAML: see copy_set_json_formatter(). */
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

/* Of what decant push stores. */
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

/* Strings are borrowed from argv. */
struct copy_settings {
    const char *source, *target;
    const char *checksum, *user, *ca_file, *journal, *platform, *disk;
    struct dc_opt_list headers, allow, deny;
    uint64_t size, memory, limit_rate;                        /* bytes; 0: not given */
    uint64_t connections;                                     /* 0: not given        */
    unsigned format, content, engine, tail, progress, output; /* enum cli_... */
    unsigned confinement;                                     /* enum dc_confinement */
    const char *changes_since, *key;
    struct dc_opt_list include, exclude;
    const char *owner, *file_mode, *directory_mode;
    bool lists_files;     /* inspect */
    bool may_list;        /* the command is one that takes files */
    unsigned layout;      /* 1: hub-cache */
    const char *lock_for; /* push: NULL: no lock */
    unsigned lock_mode;   /* push: 1: compliance */
    bool verify, preallocate, insecure, plain_http;
    bool device_nodes, outside_links;
    bool single_request;
    uint64_t stall_timeout_s;  /* 0: not given */
    unsigned compression;      /* enum copy_compression */
    bool raw_disk;             /* push: DISK is one, whatever it looks like */
    unsigned file_format;      /* push: enum copy_file_format */
    const struct dc_opt *opts; /* of the command that was given */
    uint64_t seen;             /* which of them, one bit each   */
};

/* Whether --name was given. */
bool copy_given(const struct copy_settings *s, const char *name);

#define COPY_OPTS_MAX  48
#define COPY_WORDS_MAX 3
enum { COPY_COMMAND_COPY, COPY_COMMAND_INSPECT, COPY_COMMAND_PUSH, COPY_COMMANDS };

/* The tables, which point at one another and at the settings: they stay where they are. */
struct copy_tables {
    struct dc_opt opts[COPY_COMMANDS][COPY_OPTS_MAX];
    struct dc_word words[COPY_COMMANDS][COPY_WORDS_MAX];
    struct dc_program commands[COPY_COMMANDS + 1];
    struct dc_tool tool;
};
void copy_tables_init(struct copy_tables *t, struct copy_settings *s);
/* The line was parsed for this command: for copy_given(). */
void copy_chosen(const struct copy_tables *t, struct copy_settings *s, size_t command);

/* --- What decant does, one function a command --- */

struct dc_confine_options;

enum copy_exit copy_run_copy(const struct copy_settings *s,
                             const struct dc_confine_options *confine);
enum copy_exit copy_run_inspect(const struct copy_settings *s,
                                const struct dc_confine_options *confine);
enum copy_exit copy_run_push(const struct copy_settings *s);
