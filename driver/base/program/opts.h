// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/opts.h - table-driven command-line options. One table drives parsing, range
 * checks, --help and the man page.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "decant/err.h"

enum dc_opt_kind {
    DC_OPT_FLAG,   /* bool *: --name */
    DC_OPT_STRING, /* const char **: --name VALUE, borrowed from argv */
    DC_OPT_U64,    /* uint64_t *: --name N, within min..max */
    DC_OPT_SIZE,   /* uint64_t *: --name SIZE, bytes as a quantity, within min..max */
    DC_OPT_LIST,   /* struct dc_opt_list *: --name VALUE, may be repeated */
    /* unsigned *: --name WORD, stored as the index of WORD in `arg` ("red|green|blue") */
    DC_OPT_CHOICE,
    DC_OPT_DURATION, /* uint64_t *: --name 1h30m, in seconds, within min..max */
};

#define DC_OPT_LIST_MAX 32
struct dc_opt_list {
    const char *item[DC_OPT_LIST_MAX + 1]; /* NULL-terminated. Borrowed from argv. */
    size_t n;
};

struct dc_opt {
    const char *name; /* without "--"; NULL ends the table */
    char letter;      /* The short option, such as 'n' for -n, or 0. */
    enum dc_opt_kind kind;
    void *value;     /* Receives the value. Holds the default before parsing. */
    size_t offset;   /* In a static table: the offset of the value in the settings. */
    const char *arg; /* Placeholder in --help, such as "DIR". NULL for flags. */
    bool required;
    uint64_t min, max; /* Range of a numeric option. A max of 0 means no limit. */
    const char *help;  /* Required. One paragraph, including the unit and the default. */
    /* The value of a bare --name. Other values are given as --name=VALUE. May be NULL. */
    const char *implied;
    const char *alias; /* A second name that is accepted. May be NULL. */
};

/*
 * Declares an option in a static table. Its value is `member` of the struct `settings`, and
 * must have the type that the kind (FLAG, STRING, ...) requires. The arguments after the
 * placeholder are the help text, and optionally further members, such as `.min = 1`.
 */
/* clang-format off */
#define DC_OPTION(settings, member, kind_, name_, placeholder, ...)                   \
    {.offset = _Generic(((settings *)0)->member,                                      \
                        DC_OPT_TYPE_##kind_: offsetof(settings, member)),             \
     .kind = DC_OPT_##kind_, .name = name_, .arg = placeholder, .help = __VA_ARGS__}
/* clang-format on */
#define DC_OPT_TYPE_FLAG     bool
#define DC_OPT_TYPE_STRING   const char *
#define DC_OPT_TYPE_U64      uint64_t
#define DC_OPT_TYPE_SIZE     uint64_t
#define DC_OPT_TYPE_LIST     struct dc_opt_list
#define DC_OPT_TYPE_CHOICE   unsigned
#define DC_OPT_TYPE_DURATION uint64_t

/* Returns a copy of a DC_OPTION() that stores its value in `settings`. */
struct dc_opt dc_opt_bind(const struct dc_opt *option, void *settings);

/*
 * Binds each option of a static table to `settings`, and appends it to `table`. That array has
 * `capacity` entries, of which the unused ones are zero.
 */
void dc_opts_append(struct dc_opt *table, size_t capacity, const struct dc_opt *options,
                    void *settings);

/* A positional argument. Arguments are assigned in table order. */
struct dc_positional_arg {
    const char *name;   /* For example "SOURCE". NULL ends the table. */
    const char **value; /* borrowed from argv */
    const char *help;   /* One paragraph of help text. */
    bool optional;      /* If set, all later arguments are optional too. */
};

/* An entry in an extra man page section, such as an exit code, a variable or an example. */
struct dc_manual_row {
    const char *term, *text; /* A NULL term ends the table. */
};
struct dc_manual_section {
    const char *title; /* For example "EXIT STATUS". NULL ends the table. */
    const struct dc_manual_row *rows;
};

struct dc_program {
    const char *name;    /* For example "decant-node" or "decant copy". */
    const char *summary; /* One-line description. */
    const struct dc_opt *opts;
    const struct dc_positional_arg *positional_args; /* Positional arguments, or NULL. */
    uint64_t *seen; /* If not NULL, bit i is set when opts[i] was given. */
    /* Extra help sections for a stand-alone program, or NULL. */
    const struct dc_manual_section *sections;
};

/* A program with subcommands, such as "decant copy" and "decant inspect". */
struct dc_tool {
    const char *name;    /* The program name, such as "decant". */
    const char *summary; /* One-line description. */
    /* The subcommands, with full names such as "decant copy". A NULL name ends the table. */
    const struct dc_program *commands;
    const struct dc_manual_section *sections;
    /* The top-level help: tasks, each with a list of commands. NULL: show the full help. */
    const struct dc_manual_section *overview;
};

enum dc_opts_result { DC_OPTS_RUN, DC_OPTS_EXIT_OK, DC_OPTS_EXIT_USAGE };

/*
 * Parses argv: "--name value", "--name=value", "-n value" and positional arguments. "--" ends
 * the options.
 *
 * Returns DC_OPTS_EXIT_OK after handling --help or --version on stdout. Returns
 * DC_OPTS_EXIT_USAGE (exit with 2) after reporting a usage error on stderr, or if stdout cannot
 * be written.
 */
enum dc_opts_result dc_opts_parse(const struct dc_program *program, int argc, char **argv);
/*
 * Like dc_opts_parse(), for a program with subcommands. The first one or two non-option
 * arguments select the command, which is returned in *ret with DC_OPTS_RUN. Handles "help",
 * "version", "completion" and --man.
 */
enum dc_opts_result dc_tool_parse(const struct dc_tool *tool, int argc, char **argv,
                                  const struct dc_program **ret);

/* The position of the subcommand in argv. */
struct dc_command_position {
    const struct dc_program *command; /* NULL if the command is unknown or incomplete. */
    int first, second; /* indexes of the first two non-option arguments; argc if missing */
    bool is_group;     /* the first argument starts a two-word command */
};
struct dc_command_position dc_tool_find_command(const struct dc_tool *tool, int argc,
                                                char **argv);

/*
 * Parse an unfinished command line, ignoring errors. Returns the option that the next argument
 * is the value of, or NULL. *ret_word is the next positional argument, or NULL.
 */
const struct dc_opt *dc_tool_parse_partial(const struct dc_command_position *place, int argc,
                                           char **argv,
                                           const struct dc_positional_arg **ret_word);

/* --- complete.c: shell completion --- */

/*
 * Print the commands, options or choices that complete `typed`, one per line. argv holds the
 * arguments before it. Returns the placeholder of a value that the tables do not list, such as
 * "FILE", or NULL.
 */
const char *dc_tool_complete(const struct dc_tool *tool, int argc, char **argv,
                             const char *typed, FILE *out);

/* --- help.c: help, manual page and completion scripts --- */

/* Starts with the rows of the tool's sections that run the command. `tool` may be NULL. */
void dc_program_help(const struct dc_tool *tool, const struct dc_program *p, FILE *out);
void dc_tool_help(const struct dc_tool *t, FILE *out);
/* Lists the commands whose names start with `group`, such as "decant backups". */
void dc_tool_group_help(const struct dc_tool *t, const char *group, FILE *out);
void dc_tool_manual(const struct dc_tool *t, FILE *out);
void dc_tool_overview(const struct dc_tool *t, FILE *out);
/*
 * Prints a completion script that calls "TOOL __complete". Returns false if the shell is not
 * supported.
 */
#define DC_COMPLETION_SHELLS "bash|zsh|kubectl"
bool dc_tool_completion(const struct dc_tool *t, const char *shell, FILE *out);
