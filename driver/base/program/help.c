// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/help.c - the tables of options for people: --help, a page for man(1), bash
 * completion.
 */
#include <string.h>

#include "base/program/opts.h"

#define HELP_WIDTH 80

/* A paragraph, wrapped. */
static void help_wrap(const char *text, size_t indent, FILE *out)
{
    size_t col = indent;

    fprintf(out, "%*s", (int)indent, "");
    while (*text) {
        size_t word = strcspn(text, " ");
        if (col > indent && col + 1 + word > HELP_WIDTH) {
            fprintf(out, "\n%*s", (int)indent, "");
            col = indent;
        } else if (col > indent) {
            fputc(' ', out);
            col++;
        }
        fprintf(out, "%.*s", (int)word, text);
        col += word;
        text += word;
        text += *text == ' ';
    }
    fputc('\n', out);
}

static void help_usage(const struct dc_program *p, FILE *out)
{
    fprintf(out, "%s [option ...]", p->name);
    for (const struct dc_word *w = p->words; w && w->name; w++)
        fprintf(out, w->optional ? " [%s]" : " %s", w->name);
    fputc('\n', out);
}

static void help_sections(const struct dc_manual_section *sections, FILE *out)
{
    for (const struct dc_manual_section *s = sections; s && s->title; s++) {
        fprintf(out, "\n%s\n", s->title);
        for (const struct dc_manual_row *r = s->rows; r->term; r++) {
            fprintf(out, "  %s\n", r->term);
            help_wrap(r->text, 6, out);
        }
    }
}

void dc_program_help(const struct dc_program *p, FILE *out)
{
    fprintf(out, "%s - %s\n\nusage: ", p->name, p->summary);
    help_usage(p, out);
    fputc('\n', out);
    for (const struct dc_word *w = p->words; w && w->name; w++) {
        fprintf(out, "  %s\n", w->name);
        help_wrap(w->help, 6, out);
    }
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        char letter[] = "  (-x)";

        letter[4] = o->letter;
        fprintf(out, "  --%s%s%s%s%s\n", o->name, o->arg ? " " : "", o->arg ? o->arg : "",
                o->letter ? letter : "", o->required ? "  (required)" : "");
        help_wrap(o->help, 6, out);
    }
    fprintf(out, "  --help, --version\n");
    help_sections(p->sections, out);
}

void dc_tool_group_help(const struct dc_tool *t, const char *group, FILE *out)
{
    const size_t len = strlen(group);

    for (const struct dc_program *p = t->commands; p->name; p++) {
        if (strncmp(p->name, group, len) != 0 || p->name[len] != ' ')
            continue;
        fprintf(out, "  ");
        help_usage(p, out);
        help_wrap(p->summary, 6, out);
    }
    fprintf(out, "\nEach command has its own --help.\n");
}

void dc_tool_help(const struct dc_tool *t, FILE *out)
{
    fprintf(out, "%s - %s\n\n", t->name, t->summary);
    dc_tool_group_help(t, t->name, out);
    help_sections(t->sections, out);
}

/* --- man(1): the macros of man(7) --- */

/* Text that troff leaves as it is. */
static void man_text(const char *text, FILE *out)
{
    if (*text == '.' || *text == '\'')
        fputs("\\&", out);
    for (; *text; text++) {
        if (*text == '\\')
            fputs("\\e", out);
        else if (*text == '-')
            fputs("\\-", out);
        else
            fputc(*text, out);
    }
}

static void man_wrapped(const char *before, const char *text, const char *after, FILE *out)
{
    fputs(before, out);
    man_text(text, out);
    fputs(after, out);
}

static void man_item(const char *term, const char *arg, char letter, const char *text,
                     FILE *out)
{
    man_wrapped(".TP\n\\fB", term, "\\fR", out);
    if (arg)
        man_wrapped(" \\fI", arg, "\\fR", out);
    if (letter)
        fprintf(out, ", \\fB\\-%c\\fR", letter);
    fputc('\n', out);
    man_text(text, out);
    fputc('\n', out);
}

static void man_usage(const struct dc_program *p, FILE *out)
{
    man_wrapped("\\fB", p->name, "\\fR [\\fIoption\\fR ...]", out);
    for (const struct dc_word *w = p->words; w && w->name; w++)
        man_wrapped(w->optional ? " [\\fI" : " \\fI", w->name, w->optional ? "\\fR]" : "\\fR",
                    out);
    fputs("\n.br\n", out);
}

static void man_program(const struct dc_program *p, FILE *out)
{
    man_wrapped(".SS ", p->name, "\n", out);
    man_text(p->summary, out);
    fputc('\n', out);
    for (const struct dc_word *w = p->words; w && w->name; w++)
        man_item(w->name, NULL, 0, w->help, out);
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        char name[64];

        (void)snprintf(name, sizeof name, "--%s", o->name);
        man_item(name, o->arg, o->letter, o->help, out);
    }
}

void dc_tool_manual(const struct dc_tool *t, FILE *out)
{
    fprintf(out, ".TH %s 1 \"\" \"%s %s\" \"User Commands\"\n.SH NAME\n", t->name, t->name,
            DECANT_VERSION);
    man_wrapped("", t->name, " \\- ", out);
    man_text(t->summary, out);
    fputs("\n.SH SYNOPSIS\n", out);
    for (const struct dc_program *p = t->commands; p->name; p++)
        man_usage(p, out);
    fputs(".SH COMMANDS\n", out);
    for (const struct dc_program *p = t->commands; p->name; p++)
        man_program(p, out);
    for (const struct dc_manual_section *s = t->sections; s->title; s++) {
        man_wrapped(".SH ", s->title, "\n", out);
        for (const struct dc_manual_row *r = s->rows; r->term; r++)
            man_item(r->term, NULL, 0, r->text, out);
    }
}

/* --- bash(1), "Programmable Completion" --- */

static bool arg_is_path(const struct dc_opt *o)
{
    return o->arg && (strcmp(o->arg, "FILE") == 0 || strcmp(o->arg, "PATH") == 0);
}

static void bash_pattern(const char *command, FILE *out)
{
    fprintf(out, strchr(command, ' ') ? "'%s'" : "%s", command);
}

/* Whether p has two words, and the command before it has the same first one. */
static bool continues_group(const struct dc_tool *t, const struct dc_program *p)
{
    const size_t len = (size_t)(strrchr(p->name, ' ') + 1 - p->name);

    return len > strlen(t->name) + 1 && p > t->commands &&
           strncmp(p[-1].name, p->name, len) == 0;
}

/* The first of two words is followed by the second ones, and then both name the command. */
static void bash_groups(const struct dc_tool *t, FILE *out)
{
    for (const struct dc_program *p = t->commands; p->name; p++) {
        const char *command = p->name + strlen(t->name) + 1, *blank = strchr(command, ' ');

        if (!blank)
            continue;
        if (!continues_group(t, p))
            fprintf(out,
                    "    [[ $command == %.*s ]] && ((COMP_CWORD > 2)) && command+=\" "
                    "${COMP_WORDS[2]}\"\n",
                    (int)(blank - command), command);
        fprintf(out, "    [[ $command == %.*s ]] && words+='%s ' exact=1\n",
                (int)(blank - command), command, blank + 1);
    }
}

/* What may stand behind an option: the words of a choice, files, or what only the user knows. */
static void bash_values(const char *command, const struct dc_program *p, FILE *out)
{
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        if (o->kind == DC_OPT_FLAG || arg_is_path(o))
            continue; /* a flag is followed by anything, a path by a file: the default */
        fputs("    ", out);
        bash_pattern(command, out);
        fprintf(out, ":--%s", o->name);
        if (o->letter) {
            fputs(" | ", out);
            bash_pattern(command, out);
            fprintf(out, ":-%c", o->letter);
        }
        fputs(") words='", out);
        for (const char *c = o->kind == DC_OPT_CHOICE ? o->arg : ""; *c; c++)
            fputc(*c == '|' ? ' ' : *c, out);
        fputs("' exact=1 ;;\n", out);
    }
}

static void bash_options(const char *command, const struct dc_program *p, FILE *out)
{
    fputs("    ", out);
    bash_pattern(command, out);
    fputs(":*) [[ $cur == -* ]] && words='", out);
    for (const struct dc_opt *o = p->opts; o->name; o++)
        fprintf(out, "--%s ", o->name);
    fputs("--help --version' exact=1 ;;\n", out);
}

void dc_tool_completion(const struct dc_tool *t, FILE *out)
{
    size_t prefix = strlen(t->name) + 1; /* of a command's name */

    fprintf(out,
            "# bash completion of %s\n_%s()\n{\n"
            "    local cur=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}\n"
            "    local words='' exact='' command=${COMP_WORDS[1]}\n"
            "    # --option=value comes as three words\n"
            "    [[ $cur == = ]] && cur=''\n"
            "    [[ $before == = ]] && before=${COMP_WORDS[COMP_CWORD - 2]}\n"
            "    ((COMP_CWORD > 1)) || before=''\n",
            t->name, t->name);
    bash_groups(t, out);
    fputs("    case $command:$before in\n", out);
    for (const struct dc_program *p = t->commands; p->name; p++) {
        bash_values(p->name + prefix, p, out);
        bash_options(p->name + prefix, p, out);
    }
    fputs("    esac\n", out);
    fputs("    ((COMP_CWORD > 1)) || { exact=1 words='", out);
    for (const struct dc_program *p = t->commands; p->name; p++)
        if (!continues_group(t, p))
            fprintf(out, "%.*s ", (int)strcspn(p->name + prefix, " "), p->name + prefix);
    fprintf(out,
            "--help --version'; }\n"
            "    [[ -n $exact ]] || return 0\n"
            "    compopt +o default\n"
            "    # shellcheck disable=SC2207 # words, none of which has a space\n"
            "    COMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n}\n"
            "complete -o default -F _%s %s\n",
            t->name, t->name);
}
