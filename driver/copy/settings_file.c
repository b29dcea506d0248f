// SPDX-License-Identifier: Apache-2.0
/* copy/settings_file.c - reads environment variables and parses INI files. */
#include "copy/settings_file.h"
#include "base/num.h"
#include "base/text/normalize_text.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/system/required_memory.h"

#define FILE_MAX (4 * DC_MIB) /* Enough for about 20,000 profiles. */
#define BLANKS   " \t\r\n"

const char *copy_getenv(const char *name)
{
    const char *value = name ? getenv(name) : NULL;

    return value && value[0] ? value : NULL;
}

bool copy_env_is_true(const char *name)
{
    static const char *const words[] = {"1", "on", "yes", "true"};
    const char *value = copy_getenv(name);

    for (size_t i = 0; value && i < DC_LEN(words); i++)
        if (strcasecmp(value, words[i]) == 0)
            return true;
    return false;
}

char *copy_trim(char *text)
{
    const char *from = text + strspn(text, BLANKS);
    size_t len = strlen(from);

    while (len > 0 && strchr(BLANKS, from[len - 1]))
        len--;
    memmove(text, from, len);
    explicit_bzero(text + len, strlen(text + len));
    return text;
}

int copy_settings_read(const char *path, char **ret, struct dc_err *err)
{
    dc_autofree char *bytes = dc_xmalloc(FILE_MAX + 1);

    *ret = NULL;
    FILE *file = fopen(path, "re");
    if (!file)
        return errno == ENOENT || errno == ENOTDIR
                   ? 0
                   : dc_fail(err, DC_BAD_INPUT, errno, "%s", path);
    const size_t len = fread(bytes, 1, FILE_MAX + 1, file);
    /*
     * Treat a directory as an empty file. Docker creates one when asked to mount a missing
     * file.
     */
    const int failure = ferror(file) && errno != EISDIR ? errno : 0;
    (void)fclose(file);
    *ret = len <= FILE_MAX && failure == 0 ? dc_xmalloc(DC_PLAIN_TEXT_ROOM(len)) : NULL;
    if (*ret)
        (void)dc_normalize_text(bytes, len, *ret);
    explicit_bzero(bytes, len);
    if (len > FILE_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is larger than %llu MiB; expected a configuration file", path,
                       FILE_MAX / DC_MIB);
    return *ret ? 0 : dc_fail(err, DC_BAD_INPUT, failure, "%s", path);
}

/* --- Sections and settings --- */

struct ini_place {
    const char *section;
    const char *parent; /* The last setting without a value, which may have nested settings. */
    size_t indent;      /* Indentation of `parent`, or SIZE_MAX if nothing can be nested. */
};

static struct ini_entry parse_ini_line(struct ini_place *at, char *line, size_t indent)
{
    struct ini_entry e = {.section = at->section, .parent = "", .name = ""};
    char *sign = strpbrk(line, line[0] == '[' ? "]" : "=:");

    if (line[0] == '[') {
        if (sign)
            *sign = '\0';
        *at = (struct ini_place){copy_trim(line + 1), "", SIZE_MAX};
        e.section = at->section;
        e.value = sign ? "" : NULL;
        return e;
    }
    if (!sign)
        return e;
    *sign = '\0';
    e.name = copy_trim(line);
    e.value = copy_trim(sign + 1);
    if (indent > at->indent) {
        e.parent = at->parent;
    } else {
        at->parent = e.name;
        at->indent = e.value[0] ? SIZE_MAX : indent;
    }
    return e;
}

int ini_read(const char *path, struct ini_file *ret, struct dc_err *err)
{
    struct ini_place at = {"", "", SIZE_MAX};
    size_t lines = 1;

    if (copy_settings_read(path, &ret->text, err) != 0)
        return -1;
    for (; ret->text && ret->text[ret->len]; ret->len++)
        lines += ret->text[ret->len] == '\n';
    ret->entries = dc_xcalloc(lines, sizeof *ret->entries);
    char *rest = ret->text;
    for (size_t number = 1; rest; number++) {
        char *line = strsep(&rest, "\n");
        const size_t indent = strspn(line, BLANKS);

        if (!line[indent] || line[indent] == '#' || line[indent] == ';')
            continue;
        ret->entries[ret->n] = parse_ini_line(&at, line + indent, indent);
        ret->entries[ret->n++].line = number;
    }
    return 0;
}

void ini_done(struct ini_file *file)
{
    if (file->text)
        explicit_bzero(file->text, file->len);
    free(file->text);
    free(file->entries);
}

bool ini_section_is(const struct ini_entry *e, const char *kind, const char *name)
{
    const size_t word = strcspn(e->section, BLANKS), len = strlen(name);
    const char *rest = e->section + word + strspn(e->section + word, BLANKS);

    if (word != strlen(kind) || !dc_starts_with(e->section, kind))
        return false;
    if (rest[0] == '"' || rest[0] == '\'')
        return strncmp(rest + 1, name, len) == 0 && rest[len + 1] == rest[0];
    return strcmp(rest, name) == 0;
}

int ini_check(const struct ini_entry *e, struct dc_err *err)
{
    return e->value ? 0
                    : dc_fail(err, DC_BAD_INPUT, 0,
                              "line %zu cannot be read; expected [SECTION] or NAME = VALUE",
                              e->line);
}
