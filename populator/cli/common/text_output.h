// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/text_output.h - formats text for a terminal, and writes to standard output.
 *
 * Text from the cluster is untrusted, so control characters are replaced with question marks.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/* Maximum number of bytes that a command prints at once. */
#define CLI_OUTPUT_MAX (64u << 20)

struct cli_text {
    bool namespaces;  /* Show a NAMESPACE column. */
    unsigned columns; /* Terminal width, or 0 to disable wrapping. */
    unsigned lines;   /* Terminal height, or 0 for no limit. */
    bool color;       /* Highlight success and failure. */
    /* How many of a table's last columns may be hidden in a narrow terminal. */
    unsigned optional_columns;
};

/* Append `s`, replacing unprintable characters with question marks. */
void cli_text_add_sanitized(struct dc_buf *out, const char *s);
/* Like cli_text_add_sanitized(), but pad to `width` and add two spaces. */
void cli_text_cell(struct dc_buf *out, const char *s, size_t width);
/*
 * Like cli_text_add_sanitized(), but indent, wrap at `columns` unless that is 0, and end with a
 * newline.
 */
void cli_text_wrap(struct dc_buf *out, const char *s, unsigned indent, unsigned columns);
/* Whether name ends with one of the space-separated extensions, ignoring case. */
bool cli_has_extension(const char *name, const char *extensions);
/* Buffer size for an age such as "3 min", "2 h" or "5 days". */
#define CLI_AGE_TEXT 24
const char *cli_age_text(int64_t seconds, char ret[CLI_AGE_TEXT]);

#define CLI_ROWS_COLUMNS 8

/*
 * Format a table. `head` has at most CLI_ROWS_COLUMNS titles; the first column is the
 * namespace, shown only with how->namespaces. Each row is an array with one string per column,
 * and optionally another to print below the row.
 *
 * If the table is too wide for the terminal, its optional columns are hidden, and then its
 * widest ones are narrowed. A longer cell is never cut; its row continues on the next line.
 */
void cli_format_table(const struct cli_text *how, const char *const *head, size_t columns,
                      const json_t *rows, struct dc_buf *out);

/* Get the size of the terminal. Both values are 0 if standard output is not a terminal. */
void cli_get_terminal_size(unsigned *ret_columns, unsigned *ret_lines);
/* Whether standard output is a terminal with colors, and NO_COLOR is not set. */
bool cli_wants_color(void);
/* The number of rows that text occupies on a terminal of this width, which wraps long lines. */
size_t cli_count_rows(const char *text, unsigned columns);
/* Write to standard output and flush it. Fails with DC_INTERNAL. */
int cli_print(const char *text, struct dc_err *err);
/* Like cli_print(), but fails with DC_EXHAUSTED if the page has exceeded CLI_OUTPUT_MAX. */
int cli_print_page(const struct dc_buf *page, struct dc_err *err);
/*
 * Fail with DC_BAD_INPUT because Jansson has rejected the text `what`, such as "an argument".
 */
int cli_fail_invalid_text(struct dc_err *err, const char *what);
/*
 * Print a JSON value on one line, taking ownership of it. NULL, which Jansson returns for a
 * missing field or invalid UTF-8, fails with DC_BAD_INPUT.
 */
int cli_print_json(json_t *value, struct dc_err *err);
/*
 * Return the text that cli_print_json() would print, or NULL if `value` is NULL or too large.
 * The caller frees it.
 */
char *cli_format_json(const json_t *value);
/* Make cli_print_json() and cli_format_json() produce YAML for the rest of the process. */
void cli_use_yaml(void);
bool cli_uses_yaml(void);
