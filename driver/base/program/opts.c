// SPDX-License-Identifier: Apache-2.0
/* base/program/opts.c - table-driven command-line parsing. */
#include "base/program/opts.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "base/time/duration.h"

struct dc_opt dc_opt_bind(const struct dc_opt *option, void *settings)
{
    struct dc_opt bound = *option;

    bound.value = (char *)settings + option->offset;
    return bound;
}

void dc_opts_append(struct dc_opt *table, size_t capacity, const struct dc_opt *options,
                    void *settings)
{
    size_t n = 0;

    while (table[n].name)
        n++;
    for (const struct dc_opt *o = options; o->name; o++) {
        assert(n + 1 < capacity);
        table[n++] = dc_opt_bind(o, settings);
    }
    (void)capacity;
}

static const struct dc_opt *find_opt(const struct dc_program *p, const char *name, size_t len)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (strlen(o->name) == len && strncmp(o->name, name, len) == 0)
            return o;
        if (o->alias && strlen(o->alias) == len && strncmp(o->alias, name, len) == 0)
            return o;
    }
    return NULL;
}

static const struct dc_opt *find_short_option(const struct dc_program *p, char letter)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (o->letter == letter)
            return o;
    }
    return NULL;
}

/* Parses a Kubernetes quantity, also accepting units such as 1GB or 1GiB. */
static bool parse_size(const char *text, uint64_t *ret)
{
    const size_t len = strlen(text);
    char quantity[32];

    if (len < 3 || len > sizeof quantity || text[len - 1] != 'B' ||
        !strchr("kMGTi", text[len - 2]))
        return dc_parse_quantity(text, ret);
    *(char *)mempcpy(quantity, text, len - 1) = '\0';
    return dc_parse_quantity(quantity, ret);
}

static int set_number(const struct dc_opt *o, const char *value, struct dc_err *err)
{
    bool size = o->kind == DC_OPT_SIZE;
    uint64_t n = 0;

    if (o->kind == DC_OPT_DURATION && !dc_parse_u64(value, &n) && !dc_duration_parse(value, &n))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--%s: \"%s\" is not a duration, such as 90s, 1h30m or 30d", o->name,
                       value);
    if (o->kind != DC_OPT_DURATION && !(size ? parse_size(value, &n) : dc_parse_u64(value, &n)))
        return dc_fail(err, DC_BAD_INPUT, 0, "--%s: \"%s\" is not a %s", o->name, value,
                       size ? "size (as 64Mi, 1G or a number of bytes)" : "whole number");
    if (n < o->min || (o->max && n > o->max))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--%s: %s is out of range, %llu to %llu is allowed", o->name, value,
                       (unsigned long long)o->min,
                       (unsigned long long)(o->max ? o->max : UINT64_MAX));
    *(uint64_t *)o->value = n;
    return 0;
}

/* Stores the index of value among the option's choices ("a|b|c"). */
static int set_choice(const struct dc_opt *o, const char *value, struct dc_err *err)
{
    const char *at = o->arg;

    for (unsigned i = 0; *at; i++) {
        size_t len = strcspn(at, "|");

        if (strlen(value) == len && strncasecmp(at, value, len) == 0) {
            *(unsigned *)o->value = i;
            return 0;
        }
        at += len + (at[len] == '|');
    }
    return dc_fail(err, DC_BAD_INPUT, 0, "--%s: invalid value \"%s\"; expected %s", o->name,
                   value, o->arg);
}

static int set_option(const struct dc_opt *o, const char *value, struct dc_err *err)
{
    struct dc_opt_list *list = o->value;

    switch (o->kind) {
    case DC_OPT_FLAG:
        *(bool *)o->value = true;
        return 0;
    case DC_OPT_STRING:
        *(const char **)o->value = value;
        return 0;
    case DC_OPT_U64:
    case DC_OPT_SIZE:
    case DC_OPT_DURATION:
        return set_number(o, value, err);
    case DC_OPT_LIST:
        if (list->n == DC_OPT_LIST_MAX)
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s: at most %d may be given", o->name,
                           DC_OPT_LIST_MAX);
        list->item[list->n++] = value;
        return 0;
    case DC_OPT_CHOICE:
        return set_choice(o, value, err);
    }
    return 0;
}

struct parser {
    const struct dc_tool *tool; /* NULL for a program without commands. */
    const struct dc_program *p;
    int argc, i; /* i indexes the current argument, and advances over an option's value. */
    char **argv;
    uint64_t seen;  /* One bit for each option given. */
    size_t n_words; /* Positional arguments parsed so far. */
    bool words_only, wants_help;
    struct dc_command_position place; /* all zero for a program without commands */
    const struct dc_opt *unfinished;  /* the last option, if its value is missing */
};

static int parse_positional_arg(struct parser *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];
    const struct dc_positional_arg *word = w->p->positional_args;

    if (!word)
        return dc_fail(err, DC_BAD_INPUT, 0, "unexpected argument \"%s\"", arg);
    for (size_t i = 0; i < w->n_words && word->name; i++)
        word++;
    if (!word->name)
        return dc_fail(err, DC_BAD_INPUT, 0, "unexpected argument \"%s\"", arg);
    if (arg[0] == '\0')
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is empty", word->name);
    *word->value = arg;
    w->n_words++;
    return 0;
}

/* Sets an option. `value` is the value attached to it, as in --name=VALUE, or NULL. */
static int apply_option(struct parser *w, const struct dc_opt *o, const char *value,
                        struct dc_err *err)
{
    if (o->kind == DC_OPT_FLAG && value)
        return dc_fail(err, DC_BAD_INPUT, 0, "--%s takes no value", o->name);
    value = value ? value : o->implied;
    if (o->kind != DC_OPT_FLAG && !value) {
        w->unfinished = w->i + 1 >= w->argc ? o : NULL;
        if (w->unfinished)
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s needs a value: %s", o->name, o->arg);
        value = w->argv[++w->i];
    }
    w->seen |= 1ull << (o - w->p->opts);
    return set_option(o, value, err);
}

static int parse_long_option(struct parser *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i], *value = NULL;
    size_t len = strcspn(arg + 2, "=");
    const struct dc_opt *o = find_opt(w->p, arg + 2, len);

    if (!o)
        return dc_fail(err, DC_BAD_INPUT, 0, "unknown option --%.*s", (int)len, arg + 2);
    if (arg[2 + len] == '=')
        value = arg + 2 + len + 1;
    return apply_option(w, o, value, err);
}

/* Parses short options: "-n VALUE", "-nVALUE", "-n=VALUE", or combined flags as in "-Aw". */
static int parse_short_options(struct parser *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];

    for (const char *at = arg + 1; *at; at++) {
        const struct dc_opt *o = find_short_option(w->p, *at);
        const char *value =
            o && o->kind != DC_OPT_FLAG && at[1] ? at + 1 + (at[1] == '=') : NULL;

        if (!o)
            return dc_fail(err, DC_BAD_INPUT, 0, "unknown option \"%s\"", arg);
        if (apply_option(w, o, value, err) != 0)
            return -1;
        if (o->kind != DC_OPT_FLAG)
            break;
    }
    return 0;
}

static int parse_argument(struct parser *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];

    if (w->i == w->place.first || (w->place.is_group && w->i == w->place.second))
        return 0;
    if (w->words_only || arg[0] != '-' || arg[1] == '\0')
        return parse_positional_arg(w, err);
    if (strcmp(arg, "-h") == 0) {
        w->wants_help = true;
        return 0;
    }
    if (arg[1] != '-')
        return parse_short_options(w, err);
    if (arg[2] != '\0')
        return parse_long_option(w, err);
    w->words_only = true;
    return 0;
}

static int parse_args(struct parser *w, struct dc_err *err)
{
    const struct dc_program *p = w->p;

    for (const struct dc_opt *o = p->opts; o->name; o++)
        assert(o->help && o - p->opts < 64); /* `seen` has one bit for each. */
    for (w->i = 1; w->i < w->argc; w->i++) {
        if (parse_argument(w, err) != 0)
            return -1;
    }
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (o->required && !(w->seen & 1ull << (o - p->opts)))
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s %s is required", o->name, o->arg);
    }
    if (p->positional_args && p->positional_args[w->n_words].name &&
        !p->positional_args[w->n_words].optional)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is missing",
                       p->positional_args[w->n_words].name);
    if (p->seen)
        *p->seen = w->seen;
    return 0;
}

static enum dc_opts_result report_usage_error(const char *name, const struct dc_err *err)
{
    fprintf(stderr, "%s: %s\nTry \"%s --help\".\n", name, err->msg, name);
    return DC_OPTS_EXIT_USAGE;
}

/* Flushes stdout and reports a write error, so that lost output does not look like success. */
static enum dc_opts_result finish_output(const char *name)
{
    errno = 0;
    if (fflush(stdout) == 0 && !ferror(stdout))
        return DC_OPTS_EXIT_OK;
    fprintf(stderr, "%s: standard output cannot be written: %s\n", name, strerror(errno));
    return DC_OPTS_EXIT_USAGE;
}

static bool has_argument(int argc, char **argv, const char *wanted)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (strcmp(argv[i], wanted) == 0)
            return true;
    return false;
}

static enum dc_opts_result parse_program(struct parser *w)
{
    struct dc_err err = {0};
    const int rc = parse_args(w, &err);

    if (w->wants_help || has_argument(w->argc, w->argv, "--help"))
        dc_program_help(w->tool, w->p, stdout);
    else if (has_argument(w->argc, w->argv, "--version"))
        dc_print_version(w->p->name, stdout);
    else
        return rc == 0 ? DC_OPTS_RUN : report_usage_error(w->p->name, &err);
    return finish_output(w->p->name);
}

enum dc_opts_result dc_opts_parse(const struct dc_program *program, int argc, char **argv)
{
    return parse_program(&(struct parser){.p = program, .argc = argc, .argv = argv});
}

/* --- Tools with several commands --- */

/*
 * Returns whether the option consumes the next argument. The subcommand is not known yet, so
 * use the first one that has the option.
 */
static bool takes_next_argument(const struct dc_tool *tool, const char *arg)
{
    for (const struct dc_program *p = tool->commands; p->name; p++) {
        const struct dc_opt *o = arg[1] == '-' ? find_opt(p, arg + 2, strlen(arg + 2))
                                 : arg[2]      ? NULL
                                               : find_short_option(p, arg[1]);

        if (o)
            return o->kind != DC_OPT_FLAG && !o->implied;
    }
    return false;
}

static int skip_options(const struct dc_tool *tool, int argc, char **argv, int i)
{
    while (i < argc && argv[i][0] == '-' && argv[i][1])
        i += 1 + takes_next_argument(tool, argv[i]);
    return DC_MIN(i, argc);
}

struct dc_command_position dc_tool_find_command(const struct dc_tool *tool, int argc,
                                                char **argv)
{
    struct dc_command_position at = {.first = skip_options(tool, argc, argv, 1)};

    at.second = skip_options(tool, argc, argv, at.first + 1);
    for (const struct dc_program *p = tool->commands; p->name && at.first < argc; p++) {
        const char *name = p->name + strlen(tool->name) + 1;
        const size_t len = strcspn(name, " ");

        if (strncmp(name, argv[at.first], len) != 0 || argv[at.first][len])
            continue;
        at.is_group = name[len] == ' ';
        if (!at.is_group || (at.second < argc && strcmp(name + len + 1, argv[at.second]) == 0))
            at.command = p;
    }
    return at;
}

const struct dc_opt *dc_tool_parse_partial(const struct dc_command_position *place, int argc,
                                           char **argv,
                                           const struct dc_positional_arg **ret_word)
{
    struct parser w = {.p = place->command, .argc = argc, .argv = argv, .place = *place};

    for (w.i = 1; w.i < argc; w.i++)
        (void)parse_argument(&w, &(struct dc_err){0});
    *ret_word = w.p->positional_args && w.p->positional_args[w.n_words].name
                    ? &w.p->positional_args[w.n_words]
                    : NULL;
    return w.unfinished;
}

/*
 * Reports an unknown command. If `word` is the second word of a two-word command, suggests that
 * command.
 */
static void report_unknown_command(const struct dc_tool *tool, const char *word,
                                   struct dc_err *err)
{
    for (const struct dc_program *p = tool->commands; p->name; p++) {
        const char *space = strchr(p->name + strlen(tool->name) + 1, ' ');

        if (space && strcmp(space + 1, word) == 0) {
            (void)dc_fail(err, DC_BAD_INPUT, 0, "unknown command \"%s\". Did you mean \"%s\"?",
                          word, p->name);
            return;
        }
    }
    (void)dc_fail(err, DC_BAD_INPUT, 0, "unknown command \"%s\"", word);
}

/*
 * Prints the help for whatever argv selects. Unless help was requested, a missing command is
 * still a usage error, so that a script with an empty variable fails.
 */
static enum dc_opts_result explain_usage(const struct dc_tool *tool, int argc, char **argv,
                                         bool wants_help)
{
    const struct dc_command_position at = dc_tool_find_command(tool, argc, argv);
    const int unknown = at.is_group ? at.second : at.first;
    struct dc_err err = {0};
    char name[64];

    (void)snprintf(name, sizeof name, "%s%s%s", tool->name, at.is_group ? " " : "",
                   at.is_group ? argv[at.first] : "");
    if (!at.command && unknown < argc) {
        report_unknown_command(tool, argv[unknown], &err);
        return report_usage_error(name, &err);
    }
    if (at.command)
        dc_program_help(tool, at.command, stdout);
    else if (at.is_group)
        dc_tool_group_help(tool, name, stdout);
    else
        dc_tool_overview(tool, stdout);
    const enum dc_opts_result result = finish_output(name);
    return wants_help ? result : DC_OPTS_EXIT_USAGE;
}

static enum dc_opts_result print_completion(const struct dc_tool *tool, const char *shell,
                                            bool wants_help)
{
    if (dc_tool_completion(tool, shell, stdout))
        return finish_output(tool->name);
    fprintf(wants_help ? stdout : stderr, "usage: %s completion " DC_COMPLETION_SHELLS "\n",
            tool->name);
    return wants_help ? finish_output(tool->name) : DC_OPTS_EXIT_USAGE;
}

enum dc_opts_result dc_tool_parse(const struct dc_tool *tool, int argc, char **argv,
                                  const struct dc_program **ret)
{
    const struct dc_command_position at = dc_tool_find_command(tool, argc, argv);
    const char *word = at.first < argc ? argv[at.first] : "";
    const char *next = at.second < argc ? argv[at.second] : "";
    const bool wants_help =
        has_argument(argc, argv, "--help") || has_argument(argc, argv, "-h");

    *ret = at.command;
    if (at.command)
        return parse_program(&(struct parser){
            .tool = tool, .p = at.command, .argc = argc, .argv = argv, .place = at});
    if (strcmp(word, "completion") == 0)
        return print_completion(tool, next, wants_help);
    if (has_argument(argc, argv, "--completion"))
        return print_completion(tool, "bash", false);
    if (strcmp(word, "help") == 0 && strcmp(next, "all") != 0)
        return explain_usage(tool, argc - at.first, argv + at.first, true);
    if (strcmp(word, "help") == 0)
        dc_tool_help(tool, stdout);
    else if (strcmp(word, "version") == 0 || has_argument(argc, argv, "--version"))
        dc_print_version(tool->name, stdout);
    else if (has_argument(argc, argv, "--man"))
        dc_tool_manual(tool, stdout);
    else
        return explain_usage(tool, argc, argv, wants_help);
    return finish_output(tool->name);
}
