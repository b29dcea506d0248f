// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/help.c - generates --help, the man page and shell completion scripts from the
 * option tables.
 */
#include <string.h>

#include "base/program/opts.h"

#define HELP_WIDTH 80

#define TEXT_INDENT "      "

/* Prints a paragraph, wrapped at HELP_WIDTH, with `prefix` before each line. */
static void help_wrap(const char *text, const char *prefix, FILE *out)
{
    const size_t indent = strlen(prefix);
    size_t col = indent;

    fputs(prefix, out);
    while (*text) {
        size_t word = strcspn(text, " ");
        if (col > indent && col + 1 + word > HELP_WIDTH) {
            fprintf(out, "\n%s", prefix);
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
    for (const struct dc_positional_arg *w = p->positional_args; w && w->name; w++)
        fprintf(out, w->optional ? " [%s]" : " %s", w->name);
    fputc('\n', out);
}

static void help_sections(const struct dc_manual_section *sections, FILE *out)
{
    for (const struct dc_manual_section *s = sections; s && s->title; s++) {
        fprintf(out, "\n%s\n", s->title);
        for (const struct dc_manual_row *r = s->rows; r->term; r++) {
            fprintf(out, "  %s\n", r->term);
            help_wrap(r->text, TEXT_INDENT, out);
        }
    }
}

static bool runs_command(const char *line, const struct dc_program *p)
{
    const char *name = strstr(line, p->name);

    return name && (name[strlen(p->name)] == ' ' || name[strlen(p->name)] == '\0');
}

static void help_examples(const struct dc_tool *tool, const struct dc_program *p, FILE *out)
{
    const char *title = "Examples:\n";

    for (const struct dc_manual_section *s = tool->sections; s && s->title; s++) {
        for (const struct dc_manual_row *r = s->rows; r->term; r++) {
            if (!runs_command(r->term, p))
                continue;
            fputs(title, out);
            help_wrap(r->text, "  # ", out);
            fprintf(out, "  %s\n\n", r->term);
            title = "";
        }
    }
}

static bool has_word(const char *line, const char *prefix, const char *name)
{
    char word[80];
    const size_t len = (size_t)snprintf(word, sizeof word, " %s%s", prefix, name);

    for (const char *at = strstr(line, word); at; at = strstr(at + 1, word))
        if (at[len] == ' ' || at[len] == '\0')
            return true;
    return false;
}

/* An option counts as common if it is required, or if one of the command's examples uses it. */
static bool is_common(const struct dc_tool *tool, const struct dc_program *p,
                      const struct dc_opt *o)
{
    for (const struct dc_manual_section *s = tool->sections; s && s->title; s++)
        for (const struct dc_manual_row *r = s->rows; r->term; r++)
            if (runs_command(r->term, p) &&
                (has_word(r->term, "--", o->name) ||
                 (o->letter && has_word(r->term, "-", (const char[]){o->letter, '\0'}))))
                return true;
    return o->required;
}

static void help_option(const struct dc_opt *o, FILE *out)
{
    const char *arg = o->implied ? NULL : o->arg;
    char letter[] = "  (-x)";

    letter[4] = o->letter;
    fprintf(out, "  --%s%s%s%s%s\n", o->name, arg ? " " : "", arg ? arg : "",
            o->letter ? letter : "", o->required ? "  (required)" : "");
    help_wrap(o->help, TEXT_INDENT, out);
}

/* A program without a tool has no examples, so its options keep the order of their table. */
static void help_options(const struct dc_tool *tool, const struct dc_program *p, FILE *out)
{
    bool has_common = false;

    for (const struct dc_opt *o = p->opts; tool && o->name; o++) {
        if (!is_common(tool, p, o))
            continue;
        help_option(o, out);
        has_common = true;
    }
    if (has_common)
        fputs("\nMore options:\n", out);
    for (const struct dc_opt *o = p->opts; o->name; o++)
        if (!(tool && is_common(tool, p, o)))
            help_option(o, out);
}

void dc_program_help(const struct dc_tool *tool, const struct dc_program *p, FILE *out)
{
    fprintf(out, "%s - %s\n\n", p->name, p->summary);
    if (tool)
        help_examples(tool, p, out);
    fputs("usage: ", out);
    help_usage(p, out);
    fputc('\n', out);
    for (const struct dc_positional_arg *w = p->positional_args; w && w->name; w++) {
        fprintf(out, "  %s\n", w->name);
        help_wrap(w->help, TEXT_INDENT, out);
    }
    help_options(tool, p, out);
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
        help_wrap(p->summary, TEXT_INDENT, out);
    }
    fprintf(out, "\nEach command has its own --help.\n");
}

void dc_tool_help(const struct dc_tool *t, FILE *out)
{
    fprintf(out, "%s - %s\n\n", t->name, t->summary);
    dc_tool_group_help(t, t->name, out);
    help_sections(t->sections, out);
}

void dc_tool_overview(const struct dc_tool *t, FILE *out)
{
    if (!t->overview) {
        dc_tool_help(t, out);
        return;
    }
    fprintf(out, "usage: %s COMMAND [option ...]\n", t->name);
    for (const struct dc_manual_section *s = t->overview; s->title; s++) {
        fprintf(out, "%s\n", s->title);
        for (const struct dc_manual_row *r = s->rows; r->term; r++)
            fprintf(out, "  %-21s%s\n", r->term, r->text);
    }
    fprintf(out, "Run \"%s help COMMAND\" for its examples and options, or \"%s help all\".\n",
            t->name, t->name);
}

/* --- The man page, using the macros of man(7) --- */

/* Prints text, escaped for troff. */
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
    for (const struct dc_positional_arg *w = p->positional_args; w && w->name; w++)
        man_wrapped(w->optional ? " [\\fI" : " \\fI", w->name, w->optional ? "\\fR]" : "\\fR",
                    out);
    fputs("\n.br\n", out);
}

static void man_program(const struct dc_program *p, FILE *out)
{
    man_wrapped(".SS ", p->name, "\n", out);
    man_text(p->summary, out);
    fputc('\n', out);
    for (const struct dc_positional_arg *w = p->positional_args; w && w->name; w++)
        man_item(w->name, NULL, 0, w->help, out);
    for (const struct dc_opt *o = p->opts; o->name; o++) {
        char name[64];

        (void)snprintf(name, sizeof name, "--%s", o->name);
        man_item(name, o->implied ? NULL : o->arg, o->letter, o->help, out);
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

/* --- Completion scripts --- */

/* The last line from __complete is ":0" if the shell should offer files, as kubectl expects. */
static void print_bash_script(const char *name, FILE *out)
{
    fprintf(out,
            "# bash completion of %s\n_%s()\n{\n"
            "    local word words=() typed=${COMP_WORDS[COMP_CWORD]}\n"
            "    read -ra words <<<\"${COMP_LINE:0:COMP_POINT}\"\n"
            "    [[ $typed ]] || words+=('')\n"
            "    COMPREPLY=()\n"
            "    while read -r word; do\n"
            "        case $word in\n"
            "            :0) compopt -o default ;;\n"
            "            :6) compopt -o nospace ;;\n"
            "            :*) ;;\n"
            "            *) COMPREPLY+=(\"$word\") ;;\n"
            "        esac\n"
            "    done < <(\"$1\" __complete \"${words[@]:1}\" 2>/dev/null)\n"
            "}\ncomplete -F _%s %s\n",
            name, name, name, name);
}

static void print_zsh_script(const char *name, FILE *out)
{
    fprintf(
        out,
        "# zsh completion of %s\n_%s()\n{\n"
        "    local -a found\n"
        "    found=(${(f)\"$($words[1] __complete \"${(@)words[2,CURRENT]}\" 2>/dev/null)\"})\n"
        "    compset -P '--*='\n"
        "    case $found[-1] in\n"
        "        :0) _files ;;\n"
        "        :6) compadd -S '' -- $found[1,-2] ;;\n"
        "        *) compadd -- $found[1,-2] ;;\n"
        "    esac\n"
        "}\ncompdef _%s %s\n",
        name, name, name, name);
}

bool dc_tool_completion(const struct dc_tool *t, const char *shell, FILE *out)
{
    if (strcmp(shell, "bash") == 0)
        print_bash_script(t->name, out);
    else if (strcmp(shell, "zsh") == 0)
        print_zsh_script(t->name, out);
    else if (strcmp(shell, "kubectl") == 0)
        fprintf(out,
                "#!/bin/sh\n# Install this script in PATH as kubectl_complete-%s.\n"
                "exec kubectl-%s __complete \"$@\"\n",
                t->name, t->name);
    else
        return false;
    return true;
}
