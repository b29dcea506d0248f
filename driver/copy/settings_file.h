// SPDX-License-Identifier: Apache-2.0
/* copy/settings_file.h - the variables and small files in which other tools keep settings. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"

/* NULL: it is not set or empty, or name is NULL. */
const char *copy_variable(const char *name);
bool copy_variable_is_on(const char *name); /* 1, on, yes or true */

/* Takes blanks and line breaks off both ends, in place. Returns text. */
char *copy_trim(char *text);

/* A file or pipe as dc_plain_text(), for dc_secret_free(). *ret NULL: there is no such file. */
int copy_settings_read(const char *path, char **ret, struct dc_err *err);

/* --- Sections and settings, as Python's configparser and botocore read them --- */

/* The head of a section is an entry with an empty name and value. */
struct ini_entry {
    const char *section;
    const char *parent;       /* the name below which it is indented; "": none */
    const char *name, *value; /* value NULL: the line is neither a head nor a setting */
    size_t line;
};

struct ini_file {
    char *text; /* that the entries point into */
    size_t len;
    struct ini_entry *entries;
    size_t n;
};

/* A file that does not exist has no entries. Call ini_done() also after a failure. */
int ini_read(const char *path, struct ini_file *ret, struct dc_err *err);
void ini_done(struct ini_file *file); /* wipes the text */

/* Whether it stands in [KIND NAME], where the name may be in quotes. */
bool ini_section_is(const struct ini_entry *e, const char *kind, const char *name);
/* DC_BAD_INPUT for a line that cannot be read; the message has its number, not its text. */
int ini_check(const struct ini_entry *e, struct dc_err *err);
