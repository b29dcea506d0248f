// SPDX-License-Identifier: Apache-2.0
/* base/program/complete.c - completes commands, options and choices from the option tables. */
#include <string.h>

#include "base/program/opts.h"
#include "base/text/text.h"

static void offer_word(const char *word, size_t len, const char *typed, FILE *out)
{
    if (strlen(typed) <= len && dc_starts_with(word, typed))
        fprintf(out, "%.*s\n", (int)len, word);
}

/* Prints the entries of `choices` ("a|b|c") that start with `typed`. */
static void offer_choices(const char *choices, const char *typed, FILE *out)
{
    while (*choices) {
        const size_t len = strcspn(choices, "|");

        offer_word(choices, len, typed, out);
        choices += len + (choices[len] == '|');
    }
}

/*
 * Prints the commands that start with `typed`. `group` is the first word of a two-word command,
 * or NULL.
 */
static void offer_commands(const struct dc_tool *tool, const char *group, const char *typed,
                           FILE *out)
{
    const char *previous = "";
    char prefix[64];

    (void)snprintf(prefix, sizeof prefix, "%s %s%s", tool->name, group ? group : "",
                   group ? " " : "");
    for (const struct dc_program *p = tool->commands; p->name; p++) {
        if (!dc_starts_with(p->name, prefix))
            continue;
        const char *word = p->name + strlen(prefix);
        const size_t len = strcspn(word, " ");
        if (strncmp(word, previous, len + 1) != 0)
            offer_word(word, len, typed, out);
        previous = word;
    }
}

static void offer_options(const struct dc_program *p, const char *typed, FILE *out)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        char name[64];

        (void)snprintf(name, sizeof name, "--%s", o->name);
        offer_choices(name, typed, out);
    }
    offer_choices("--help", typed, out);
}

/* Returns the option if `typed` has the form "--name=VALUE", otherwise NULL. */
static const struct dc_opt *find_joined_option(const struct dc_program *p, const char *typed)
{
    for (const struct dc_opt *o = p->opts; o->name && dc_starts_with(typed, "--"); o++)
        if (dc_starts_with(typed + 2, o->name) && typed[2 + strlen(o->name)] == '=')
            return o;
    return NULL;
}

const char *dc_tool_complete(const struct dc_tool *tool, int argc, char **argv,
                             const char *typed, FILE *out)
{
    const struct dc_command_position at = dc_tool_find_command(tool, argc, argv);
    const char *first = at.first < argc ? argv[at.first] : "";
    const struct dc_positional_arg *word;

    if (!at.command) {
        if (at.is_group || !first[0] || strcmp(first, "help") == 0)
            offer_commands(tool, at.is_group ? first : NULL, typed, out);
        if (!first[0])
            offer_choices("help|version|completion", typed, out);
        if (strcmp(first, "completion") == 0)
            offer_choices(DC_COMPLETION_SHELLS, typed, out);
        return NULL;
    }
    const struct dc_opt *o = dc_tool_parse_partial(&at, argc, argv, &word);
    if (!o) {
        o = find_joined_option(at.command, typed);
        typed += o ? strlen("--=") + strlen(o->name) : 0;
    }
    if (o && o->kind == DC_OPT_CHOICE)
        offer_choices(o->arg, typed, out);
    else if (o)
        return o->arg;
    else if (typed[0] == '-')
        offer_options(at.command, typed, out);
    else if (word)
        return word->name;
    return NULL;
}
