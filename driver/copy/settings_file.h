// SPDX-License-Identifier: Apache-2.0
/* copy/settings_file.h - reads other tools' environment variables and configuration files. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"

/* Returns an environment variable, or NULL if it is unset or empty, or name is NULL. */
const char *copy_getenv(const char *name);
/* Returns whether an environment variable is 1, on, yes or true. */
bool copy_env_is_true(const char *name);

/* Trims whitespace from both ends, in place. Returns text. */
char *copy_trim(char *text);

/*
 * Reads a file or pipe, normalised by dc_normalize_text(). Sets *ret to NULL if it does not
 * exist. Free *ret with dc_secret_free().
 */
int copy_settings_read(const char *path, char **ret, struct dc_err *err);

/* --- INI files, as Python's configparser and botocore read them --- */

/* One line of an INI file. A section header has an empty name and value. */
struct ini_entry {
    const char *section;
    const char *parent;       /* The setting that this one is nested under, or "". */
    const char *name, *value; /* `value` is NULL if the line is malformed. */
    size_t line;
};

struct ini_file {
    char *text; /* The entries point into this buffer. */
    size_t len;
    struct ini_entry *entries;
    size_t n;
};

/* Parses an INI file. A missing file has no entries. Call ini_done() even after a failure. */
int ini_read(const char *path, struct ini_file *ret, struct dc_err *err);
void ini_done(struct ini_file *file); /* wipes the text */

/* Returns whether the entry is in section [KIND NAME], where NAME may be quoted. */
bool ini_section_is(const struct ini_entry *e, const char *kind, const char *name);
/*
 * Fails with DC_BAD_INPUT if the line is malformed. The message gives its number but not its
 * text.
 */
int ini_check(const struct ini_entry *e, struct dc_err *err);
