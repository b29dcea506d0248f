// SPDX-License-Identifier: Apache-2.0
/* base/program/opts.c - command-line settings as one table. */
#include "base/program/opts.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"

static const struct dc_opt *opt_find(const struct dc_program *p, const char *name, size_t len)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (strlen(o->name) == len && strncmp(o->name, name, len) == 0)
            return o;
    }
    return NULL;
}

static const struct dc_opt *opt_lettered(const struct dc_program *p, char letter)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (o->letter == letter)
            return o;
    }
    return NULL;
}

static int number_set(const struct dc_opt *o, const char *value, struct dc_err *err)
{
    bool size = o->kind == DC_OPT_SIZE;
    uint64_t n;

    if (!(size ? dc_parse_quantity(value, &n) : dc_parse_u64(value, &n)))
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

/* Is value one of "a|b|c", and which? */
static int choice_set(const struct dc_opt *o, const char *value, struct dc_err *err)
{
    const char *at = o->arg;

    for (unsigned i = 0; *at; i++) {
        size_t len = strcspn(at, "|");

        if (strlen(value) == len && strncmp(at, value, len) == 0) {
            *(unsigned *)o->value = i;
            return 0;
        }
        at += len + (at[len] == '|');
    }
    return dc_fail(err, DC_BAD_INPUT, 0, "--%s: invalid value \"%s\"; expected %s", o->name,
                   value, o->arg);
}

static int opt_set(const struct dc_opt *o, const char *value, struct dc_err *err)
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
        return number_set(o, value, err);
    case DC_OPT_LIST:
        if (list->n == DC_OPT_LIST_MAX)
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s: at most %d may be given", o->name,
                           DC_OPT_LIST_MAX);
        list->item[list->n++] = value;
        return 0;
    case DC_OPT_CHOICE:
        return choice_set(o, value, err);
    }
    return 0;
}

struct parse {
    const struct dc_program *p;
    int argc, i; /* i: the word that is looked at; ends on the last one used */
    char **argv;
    uint64_t seen;  /* options, one bit each */
    size_t n_words; /* taken */
    bool words_only;
};

static int word_take(struct parse *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];
    const struct dc_word *word = w->p->words;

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

/* value: what stands behind the option in the same word; NULL: nothing does. */
static int opt_give(struct parse *w, const struct dc_opt *o, const char *value,
                    struct dc_err *err)
{
    if (o->kind == DC_OPT_FLAG && value)
        return dc_fail(err, DC_BAD_INPUT, 0, "--%s takes no value", o->name);
    if (o->kind != DC_OPT_FLAG && !value) {
        if (w->i + 1 >= w->argc)
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s needs a value: %s", o->name, o->arg);
        value = w->argv[++w->i];
    }
    w->seen |= 1ull << (o - w->p->opts);
    return opt_set(o, value, err);
}

static int opt_take(struct parse *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i], *value = NULL;
    size_t len = strcspn(arg + 2, "=");
    const struct dc_opt *o = opt_find(w->p, arg + 2, len);

    if (!o)
        return dc_fail(err, DC_BAD_INPUT, 0, "unknown option --%.*s", (int)len, arg + 2);
    if (arg[2 + len] == '=')
        value = arg + 2 + len + 1;
    return opt_give(w, o, value, err);
}

/* "-n VALUE", "-nVALUE", and flags together: "-Aw". */
static int letters_take(struct parse *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];

    for (const char *at = arg + 1; *at; at++) {
        const struct dc_opt *o = opt_lettered(w->p, *at);
        const char *value = o && o->kind != DC_OPT_FLAG && at[1] ? at + 1 : NULL;

        if (!o)
            return dc_fail(err, DC_BAD_INPUT, 0, "unknown option \"%s\"", arg);
        if (opt_give(w, o, value, err) != 0)
            return -1;
        if (o->kind != DC_OPT_FLAG)
            break;
    }
    return 0;
}

static int arg_take(struct parse *w, struct dc_err *err)
{
    const char *arg = w->argv[w->i];

    if (w->words_only || arg[0] != '-' || arg[1] == '\0')
        return word_take(w, err);
    if (arg[1] != '-')
        return letters_take(w, err);
    if (arg[2] != '\0')
        return opt_take(w, err);
    w->words_only = true;
    return 0;
}

static int args_parse(const struct dc_program *p, int argc, char **argv, struct dc_err *err)
{
    struct parse w = {.p = p, .argc = argc, .argv = argv, .words_only = false};

    for (w.i = 1; w.i < argc; w.i++) {
        if (arg_take(&w, err) != 0)
            return -1;
    }
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (o->required && !(w.seen & 1ull << (o - p->opts)))
            return dc_fail(err, DC_BAD_INPUT, 0, "--%s %s is required", o->name, o->arg);
    }
    if (p->words && p->words[w.n_words].name && !p->words[w.n_words].optional)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is missing", p->words[w.n_words].name);
    if (p->seen)
        *p->seen = w.seen;
    return 0;
}

static enum dc_opts_answer usage_wrong(const char *name, const struct dc_err *err)
{
    fprintf(stderr, "%s: %s\nTry \"%s --help\".\n", name, err->msg, name);
    return DC_OPTS_EXIT_USAGE;
}

/* What was asked for has to have got there. */
static enum dc_opts_answer finish_output(const char *name)
{
    errno = 0;
    if (fflush(stdout) == 0 && !ferror(stdout))
        return DC_OPTS_EXIT_OK;
    fprintf(stderr, "%s: standard output cannot be written: %s\n", name, strerror(errno));
    return DC_OPTS_EXIT_USAGE;
}

enum dc_opts_answer dc_opts_parse(const struct dc_program *program, int argc, char **argv)
{
    struct dc_err err = {0};

    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--help") == 0) {
            dc_program_help(program, stdout);
            return finish_output(program->name);
        }
        if (strcmp(argv[i], "--version") == 0) {
            printf("%s %s\n", program->name, DECANT_VERSION);
            return finish_output(program->name);
        }
    }
    if (args_parse(program, argc, argv, &err) != 0)
        return usage_wrong(program->name, &err);
    return DC_OPTS_RUN;
}

/* What is printed, and nothing done. */
static bool tool_tells(const struct dc_tool *tool, const char *word)
{
    static const struct {
        const char *word;
        void (*tell)(const struct dc_tool *t, FILE *out);
    } told[] = {{"--help", dc_tool_help},
                {"--man", dc_tool_manual},
                {"--completion", dc_tool_completion}};

    for (size_t i = 0; i < DC_LEN(told); i++) {
        if (strcmp(word, told[i].word) == 0) {
            told[i].tell(tool, stdout);
            return true;
        }
    }
    if (strcmp(word, "--version") != 0)
        return false;
    printf("%s %s\n", tool->name, DECANT_VERSION);
    return true;
}

/* What follows the first word of a command of two, "backups list", if that is word; else NULL. */
static const char *second_word(const char *command, const char *word)
{
    const size_t len = strlen(word);

    return strncmp(command, word, len) == 0 && command[len] == ' ' ? command + len + 1 : NULL;
}

/* The first word of several commands, and behind it none of their second ones. */
static enum dc_opts_answer answer_group(const struct dc_tool *tool, const char *group,
                                        const char *word)
{
    char name[64];
    struct dc_err err = {0};

    (void)snprintf(name, sizeof name, "%s %s", tool->name, group);
    if (strcmp(word, "--help") == 0) {
        dc_tool_group_help(tool, name, stdout);
        return finish_output(name);
    }
    if (word[0] && word[0] != '-')
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "unknown command \"%s\"", word);
    else
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "a command is missing");
    return usage_wrong(name, &err);
}

enum dc_opts_answer dc_tool_parse(const struct dc_tool *tool, int argc, char **argv,
                                  const struct dc_program **ret)
{
    const char *word = argc > 1 ? argv[1] : "", *next = argc > 2 ? argv[2] : "";
    bool is_group = false;
    size_t prefix = strlen(tool->name) + 1; /* of a command's name: "decant " */
    struct dc_err err = {0};

    for (const struct dc_program *p = tool->commands; p->name; p++) {
        const char *second = second_word(p->name + prefix, word);
        const int words = second ? 2 : 1;

        is_group = is_group || second;
        if (second ? strcmp(second, next) == 0 : strcmp(p->name + prefix, word) == 0) {
            *ret = p;
            return dc_opts_parse(p, argc - words, argv + words);
        }
    }
    if (is_group)
        return answer_group(tool, word, next);
    if (tool_tells(tool, word))
        return finish_output(tool->name);
    if (word[0])
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "unknown command \"%s\"", word);
    else
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "a command is missing");
    return usage_wrong(tool->name, &err);
}
