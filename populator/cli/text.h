// SPDX-License-Identifier: Apache-2.0
/*
 * cli/text.h - text for a terminal, and standard output.
 *
 * What comes from the cluster may be anybody's: control characters, which could make a terminal
 * do things, become question marks.
 */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/* Of all that a command prints at once. */
#define CLI_PAGE_MAX (64u << 20)

struct cli_text {
    bool namespaces;  /* a column for them                                    */
    unsigned columns; /* of the terminal; 0: lines have no end                */
    unsigned lines;   /* of the terminal; 0: all that there are               */
    bool color;       /* highlight success and failure */
};

/* Append s, without what is no text. */
void cli_text_clean(struct dc_buf *out, const char *s);
/* The same, with spaces up to width and two more. */
void cli_text_cell(struct dc_buf *out, const char *s, size_t width);
/* The same, wrapped at columns (0: not) with each line this deep. Ends the line. */
void cli_text_wrap(struct dc_buf *out, const char *s, unsigned indent, unsigned columns);
/* Whether name ends with one of the space-separated extensions, ignoring case. */
bool cli_has_extension(const char *name, const char *extensions);
/* "3 min", "2 h", "5 days" */
#define CLI_AGE_TEXT 24
const char *cli_age_text(int64_t seconds, char ret[CLI_AGE_TEXT]);

#define CLI_ROWS_COLUMNS 8

/*
 * head: names of the columns, at most CLI_ROWS_COLUMNS; the first is the namespace, which is left out unless `how` wants it.
 * rows: an array of arrays of texts, one a column, and behind them what stands below the row; "" or none: nothing.
 */
void cli_text_rows(const struct cli_text *how, const char *const *head, size_t columns,
                   const json_t *rows, struct dc_buf *out);

/* Columns and lines of the terminal; both 0: it is none. */
void cli_terminal(unsigned *ret_columns, unsigned *ret_lines);
/* Whether standard output is a terminal with colors, and NO_COLOR is not set. */
bool cli_wants_color(void);
/* The number of rows that text occupies on a terminal of this width, which wraps long lines. */
size_t cli_count_rows(const char *text, unsigned columns);
/* Write and flush; DC_INTERNAL. */
int cli_print(const char *text, struct dc_err *err);
/* The same for a value, on one line. Takes value; NULL is DC_NO_MEMORY. */
int cli_print_json(json_t *value, struct dc_err *err);
/* The text that cli_print_json() prints, from malloc; NULL if out of memory. */
char *cli_format_json(const json_t *value);
/* Make these two functions produce YAML documents for the rest of the process. */
void cli_use_yaml(void);
bool cli_uses_yaml(void);
