// SPDX-License-Identifier: Apache-2.0
/* copy/options.h - what can be asked of decant: one table for parsing, --help and the manual. */
#pragma once
#include "base/opts.h"

/* In the order of the words that the option takes. */
enum cli_progress { CLI_PROGRESS_AUTO, CLI_PROGRESS_BAR, CLI_PROGRESS_JSON, CLI_PROGRESS_NONE };
enum cli_output { CLI_OUTPUT_TEXT, CLI_OUTPUT_JSON };
enum cli_format {
    CLI_FORMAT_AUTO,
    CLI_FORMAT_RAW,
    CLI_FORMAT_QCOW2,
    CLI_FORMAT_VMDK,
    CLI_FORMAT_VDI,
    CLI_FORMAT_VHD,
    CLI_FORMAT_VHDX,
};
enum cli_compression {
    CLI_COMPRESSION_AUTO,
    CLI_COMPRESSION_NONE,
    CLI_COMPRESSION_GZIP,
    CLI_COMPRESSION_ZSTD
};
enum cli_content { CLI_CONTENT_IMAGE, CLI_CONTENT_ARCHIVE };
enum cli_engine { CLI_ENGINE_AUTO, CLI_ENGINE_URING, CLI_ENGINE_THREADS };
enum cli_tail { CLI_TAIL_ZERO, CLI_TAIL_KEEP };

/* Of what decant push stores. */
enum cli_file_format {
    CLI_FILE_AUTO,
    CLI_FILE_RAW,
    CLI_FILE_QCOW2,
    CLI_FILE_GZIP,
    CLI_FILE_ZSTD,
    CLI_FILE_TAR,
    CLI_FILE_TAR_GZ,
    CLI_FILE_TAR_ZST,
};

/* Strings are borrowed from argv. */
struct cli_settings {
    const char *source, *target;
    const char *checksum, *user, *ca_file, *journal, *platform, *disk;
    struct dc_opt_list headers, allow, deny;
    uint64_t size, memory, limit_rate;                        /* bytes; 0: not given */
    uint64_t connections;                                     /* 0: not given        */
    unsigned format, content, engine, tail, progress, output; /* enum cli_... */
    const char *changes_since;
    bool verify, preallocate, insecure, plain_http;
    bool device_nodes, outside_links;
    unsigned compression;      /* enum cli_compression */
    bool raw_disk;             /* push: DISK is one, whatever it looks like */
    unsigned file_format;      /* push: enum cli_file_format */
    const struct dc_opt *opts; /* of the command that was given */
    uint64_t seen;             /* which of them, one bit each   */
};

/* Whether --name was given. */
bool cli_given(const struct cli_settings *s, const char *name);

#define CLI_OPTS_MAX        32
#define CLI_WORDS_MAX       3
#define CLI_CONNECTIONS_MAX 32
enum { CLI_COPY, CLI_INSPECT, CLI_PUSH, CLI_COMMANDS };

/* The tables, which point at one another and at the settings: they stay where they are. */
struct cli_tables {
    struct dc_opt opts[CLI_COMMANDS][CLI_OPTS_MAX];
    struct dc_word words[CLI_COMMANDS][CLI_WORDS_MAX];
    struct dc_program commands[CLI_COMMANDS + 1];
    struct dc_tool tool;
};
void cli_tables_init(struct cli_tables *t, struct cli_settings *s);
/* The line was parsed for this command: for cli_given(). */
void cli_chosen(const struct cli_tables *t, struct cli_settings *s, size_t command);
