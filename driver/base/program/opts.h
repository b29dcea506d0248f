// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/opts.h - command-line settings as one table: it feeds parsing, range checks,
 * --help and the manual page.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "decant/err.h"

enum dc_opt_kind {
    DC_OPT_FLAG,     /* bool *: --name */
    DC_OPT_STRING,   /* const char **: --name VALUE, borrowed from argv */
    DC_OPT_U64,      /* uint64_t *: --name N, within min..max */
    DC_OPT_SIZE,     /* uint64_t *: --name SIZE, bytes as a quantity, within min..max */
    DC_OPT_LIST,     /* struct dc_opt_list *: --name VALUE, may be repeated */
    DC_OPT_CHOICE,   /* unsigned *: --name WORD, the place of WORD in arg, "red|green|blue" */
    DC_OPT_DURATION, /* uint64_t *: --name 1h30m, in seconds, within min..max */
};

#define DC_OPT_LIST_MAX 32
struct dc_opt_list {
    const char *item[DC_OPT_LIST_MAX + 1]; /* borrowed from argv; NULL ends it */
    size_t n;
};

struct dc_opt {
    const char *name; /* without "--"; NULL ends the table */
    char letter;      /* 'n': -n is the same; 0: there is none */
    enum dc_opt_kind kind;
    void *value;     /* holds the default before parsing                        */
    const char *arg; /* "DIR" in --help; NULL for flags                         */
    bool required;
    uint64_t min, max; /* numbers only; max 0: no upper limit                     */
    const char *help;  /* one paragraph; says the unit and the default            */
    /* The value of a bare --name. Other values are given as --name=VALUE. May be NULL. */
    const char *implied;
    const char *alias; /* A second name that is accepted. May be NULL. */
};

/* A word of the command line that belongs to no option, in this order. */
struct dc_word {
    const char *name;   /* "SOURCE"; NULL ends the table */
    const char **value; /* borrowed from argv */
    const char *help;   /* one paragraph */
    bool optional;      /* and so are those behind it */
};

/* What a manual page says behind the options: exit codes, environment, examples. */
struct dc_manual_row {
    const char *term, *text; /* term NULL ends the table */
};
struct dc_manual_section {
    const char *title; /* "EXIT STATUS"; NULL ends the table */
    const struct dc_manual_row *rows;
};

struct dc_program {
    const char *name;    /* "decant-node", "decant copy"       */
    const char *summary; /* one line                           */
    const struct dc_opt *opts;
    const struct dc_word *words; /* NULL: none are taken           */
    uint64_t *seen;              /* gets bit i when opts[i] was given; NULL: nobody asks */
    const struct dc_manual_section *sections; /* of a program by itself; NULL: none      */
};

/* A program of several commands: "decant copy ...", "decant inspect ...". */
struct dc_tool {
    const char *name;                  /* "decant" */
    const char *summary;               /* one line */
    const struct dc_program *commands; /* named "decant copy", ...; name NULL ends the table */
    const struct dc_manual_section *sections;
    /* The top-level help: tasks, each with a list of commands. NULL: show the full help. */
    const struct dc_manual_section *overview;
};

enum dc_opts_answer { DC_OPTS_RUN, DC_OPTS_EXIT_OK, DC_OPTS_EXIT_USAGE };

/*
 * Parse argv ("--name value", "--name=value", "-n value", words; "--" ends the options). --help and
 * --version are answered here, on stdout: DC_OPTS_EXIT_OK. A mistake is told on stderr, naming
 * the option, what was given and what is expected: DC_OPTS_EXIT_USAGE (exit with 2), as when
 * stdout cannot be written.
 */
enum dc_opts_answer dc_opts_parse(const struct dc_program *program, int argc, char **argv);
/*
 * The same for a tool. The first one or two arguments that are not options select the command,
 * which is returned in *ret with DC_OPTS_RUN. Handles "help", "version", "completion" and --man.
 */
enum dc_opts_answer dc_tool_parse(const struct dc_tool *tool, int argc, char **argv,
                                  const struct dc_program **ret);

/* Where the command is on a tool's command line. */
struct dc_command_place {
    const struct dc_program *command; /* NULL: unknown or incomplete */
    int first, second; /* indexes of the first two non-option arguments; argc if missing */
    bool is_group;     /* the first argument starts a two-word command */
};
struct dc_command_place dc_tool_find_command(const struct dc_tool *tool, int argc, char **argv);

/*
 * Parse an unfinished command line, ignoring errors. Returns the option that the next argument
 * is the value of, or NULL. *ret_word is the next positional argument, or NULL.
 */
const struct dc_opt *dc_tool_parse_partial(const struct dc_command_place *place, int argc,
                                           char **argv, const struct dc_word **ret_word);

/* --- complete.c: shell completion --- */

/*
 * Print the commands, options or choices that complete `typed`, one per line. argv holds the
 * arguments before it. Returns the placeholder of a value that the tables do not list, such as
 * "FILE", or NULL.
 */
const char *dc_tool_complete(const struct dc_tool *tool, int argc, char **argv,
                             const char *typed, FILE *out);

/* --- help.c: help, manual page and completion scripts --- */

void dc_program_help(const struct dc_program *p, FILE *out);
void dc_tool_help(const struct dc_tool *t, FILE *out);
/* group: "decant backups", with which the names of several commands begin. */
void dc_tool_group_help(const struct dc_tool *t, const char *group, FILE *out);
void dc_tool_manual(const struct dc_tool *t, FILE *out);
void dc_tool_overview(const struct dc_tool *t, FILE *out);
/* A script that calls "TOOL __complete". Returns false if the shell is not supported. */
#define DC_COMPLETION_SHELLS "bash|zsh|kubectl"
bool dc_tool_completion(const struct dc_tool *t, const char *shell, FILE *out);
