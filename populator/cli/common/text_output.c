// SPDX-License-Identifier: Apache-2.0
/* cli/common/text_output.c - sanitises and wraps text, and formats tables for a terminal. */
#include "cli/common/text_output.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "kube/yaml_write.h"

void cli_text_add_sanitized(struct dc_buf *out, const char *s)
{
    while (*s) {
        bool seen;
        size_t len = dc_scan_printable_char(s, &seen);

        if (seen)
            (void)dc_buf_add(out, s, len);
        else
            (void)dc_buf_adds(out, "?");
        s += len;
    }
}

void cli_text_wrap(struct dc_buf *out, const char *s, unsigned indent, unsigned columns)
{
    unsigned col = indent;

    (void)dc_buf_addf(out, "%*s", (int)indent, "");
    while (*s) {
        size_t len = strcspn(s, " ");
        dc_autofree char *word = dc_xstrndup(s, len);

        if (columns && col + len >= columns && col > indent) {
            (void)dc_buf_addf(out, "\n%*s", (int)indent, "");
            col = indent;
        }
        cli_text_add_sanitized(out, word);
        col += (unsigned)len;
        s += len;
        if (*s == ' ') {
            (void)dc_buf_adds(out, " ");
            col++;
            s++;
        }
    }
    (void)dc_buf_adds(out, "\n");
}

void cli_text_cell(struct dc_buf *out, const char *s, size_t width)
{
    size_t len = strlen(s);

    cli_text_add_sanitized(out, s);
    if (len < width)
        (void)dc_buf_addf(out, "%*s", (int)(width - len), "");
    (void)dc_buf_adds(out, "  ");
}

bool cli_has_extension(const char *name, const char *extensions)
{
    const size_t name_len = strlen(name);

    while (*extensions) {
        const size_t len = strcspn(extensions, " ");

        if (len <= name_len && strncasecmp(name + name_len - len, extensions, len) == 0)
            return true;
        extensions += len + (extensions[len] == ' ');
    }
    return false;
}

const char *cli_age_text(int64_t s, char ret[CLI_AGE_TEXT])
{
    if (s < 0)
        (void)snprintf(ret, CLI_AGE_TEXT, "?");
    else if (s < 120)
        (void)snprintf(ret, CLI_AGE_TEXT, "%lld s", (long long)s);
    else if (s < 7200)
        (void)snprintf(ret, CLI_AGE_TEXT, "%lld min", (long long)s / 60);
    else if (s < 172800)
        (void)snprintf(ret, CLI_AGE_TEXT, "%lld h", (long long)s / 3600);
    else
        (void)snprintf(ret, CLI_AGE_TEXT, "%lld days", (long long)s / 86400);
    return ret;
}

/* --- Tables --- */

#define COLUMN_GAP       2
#define NARROWEST_COLUMN ((size_t)16)

static const char *text_at(const json_t *row, size_t i)
{
    const char *text = json_string_value(json_array_get(row, i));

    return text ? text : "";
}

/* The visible columns of a table, from `first` to just before `end`. */
struct layout {
    size_t first, end;
    size_t widths[CLI_ROWS_COLUMNS];
};

/* Returns the position at which a column begins. */
static size_t find_offset(const struct layout *l, size_t column)
{
    size_t offset = 0;

    for (size_t c = l->first; c < column; c++)
        offset += l->widths[c] + COLUMN_GAP;
    return offset;
}

static size_t count_excess(const struct layout *l, unsigned terminal_width)
{
    const size_t width = find_offset(l, l->end) - COLUMN_GAP;

    return terminal_width > 0 && width > terminal_width ? width - terminal_width : 0;
}

/* The last column is left out, because nothing follows it that could move to the next line. */
static size_t find_widest_column(const struct layout *l)
{
    size_t widest = l->first;

    for (size_t c = l->first; c + 1 < l->end; c++)
        widest = l->widths[c] > l->widths[widest] ? c : widest;
    return widest;
}

static void fit_layout(const struct cli_text *how, struct layout *l)
{
    for (unsigned n = 0; n < how->optional_columns && count_excess(l, how->columns) > 0; n++)
        l->end--;
    while (count_excess(l, how->columns) > 0) {
        size_t *width = &l->widths[find_widest_column(l)];

        if (*width <= NARROWEST_COLUMN)
            return;
        *width -= DC_MIN(count_excess(l, how->columns), *width - NARROWEST_COLUMN);
    }
}

static void write_cell(struct dc_buf *out, const struct layout *l, size_t column,
                       const char *text)
{
    if (column + 1 == l->end) {
        cli_text_add_sanitized(out, text);
        (void)dc_buf_adds(out, "\n");
    } else if (strlen(text) > l->widths[column]) {
        cli_text_add_sanitized(out, text);
        (void)dc_buf_addf(out, "\n%*s", (int)find_offset(l, column + 1), "");
    } else {
        cli_text_cell(out, text, l->widths[column]);
    }
}

void cli_format_table(const struct cli_text *how, const char *const *head, size_t columns,
                      const json_t *rows, struct dc_buf *out)
{
    struct layout l = {.first = how->namespaces ? 0 : 1, .end = columns};
    const json_t *row;
    size_t i;

    assert(columns <= CLI_ROWS_COLUMNS);
    for (size_t c = 0; c < columns; c++) {
        l.widths[c] = strlen(head[c]);
        json_array_foreach (rows, i, row)
            l.widths[c] = DC_MAX(l.widths[c], strlen(text_at(row, c)));
    }
    fit_layout(how, &l);
    for (size_t c = l.first; c < l.end; c++)
        write_cell(out, &l, c, head[c]);
    json_array_foreach (rows, i, row) {
        for (size_t c = l.first; c < l.end; c++)
            write_cell(out, &l, c, text_at(row, c));
        if (text_at(row, columns)[0])
            cli_text_wrap(out, text_at(row, columns), 4, how->columns);
    }
}

/* --- Standard output --- */

void cli_get_terminal_size(unsigned *ret_columns, unsigned *ret_lines)
{
    struct winsize w;
    bool is = isatty(STDOUT_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) == 0;

    *ret_columns = is ? DC_MAX(w.ws_col, 40) : 0;
    *ret_lines = is ? DC_MAX(w.ws_row, 5) : 0;
}

bool cli_wants_color(void)
{
    const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");

    return isatty(STDOUT_FILENO) && !(no_color && no_color[0]) && term &&
           strcmp(term, "dumb") != 0;
}

size_t cli_count_rows(const char *text, unsigned columns)
{
    size_t rows = 0, width = 0;
    bool in_color_code = false;

    for (; *text; text++) {
        if (in_color_code || *text == '\033') {
            in_color_code = *text != 'm';
        } else if (*text == '\n') {
            rows += columns > 0 && width > 0 ? (width + columns - 1) / columns : 1;
            width = 0;
        } else {
            width += (*text & 0xc0) != 0x80; /* Skip UTF-8 continuation bytes. */
        }
    }
    return rows;
}

int cli_print(const char *text, struct dc_err *err)
{
    if (fputs(text, stdout) < 0 || fflush(stdout) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "write to standard output");
    return 0;
}

static int fail_too_large(struct dc_err *err)
{
    return dc_fail(err, DC_EXHAUSTED, 0, "the output exceeds %u MiB", CLI_OUTPUT_MAX >> 20);
}

int cli_print_page(const struct dc_buf *page, struct dc_err *err)
{
    return page->failed ? fail_too_large(err) : cli_print(page->data, err);
}

int cli_fail_invalid_text(struct dc_err *err, const char *what)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "%s is not valid UTF-8", what);
}

static bool prints_yaml;

void cli_use_yaml(void)
{
    prints_yaml = true;
}

bool cli_uses_yaml(void)
{
    return prints_yaml;
}

char *cli_format_json(const json_t *value)
{
    dc_autobuf struct dc_buf yaml = DC_BUF(CLI_OUTPUT_MAX);

    if (!value)
        return NULL;
    if (prints_yaml)
        return dc_yaml_add_document(&yaml, value) ? dc_buf_steal(&yaml) : NULL;
    dc_autofree char *text = dc_json_text(value);
    return dc_xasprintf("%s\n", text);
}

int cli_print_json(json_t *value, struct dc_err *err)
{
    dc_autojson json_t *owned = value;
    dc_autofree char *text = cli_format_json(owned);

    if (!owned)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cannot print the result: a field is missing, or is not valid UTF-8");
    return text ? cli_print(text, err) : fail_too_large(err);
}
