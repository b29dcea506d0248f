// SPDX-License-Identifier: Apache-2.0
/* archive/entry_path.c - validates and normalises the paths of archive entries. */
#include "archive/entry_path.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text.h"

const char *entry_path_show(const char *name, char ret[ENTRY_PATH_SHOW])
{
    return dc_escape_with_ellipsis(name[0] ? name : ".", ret, ENTRY_PATH_SHOW);
}

/*
 * Sets *ret to the next path component and advances *at. Returns its length, or 0 at the end.
 */
static size_t next_component(const char **at, const char **ret)
{
    *at += strspn(*at, "/");
    size_t n = strcspn(*at, "/");
    *ret = *at;
    *at += n;
    return n;
}

static bool is_component(const char *part, size_t n, const char *word)
{
    return strlen(word) == n && memcmp(part, word, n) == 0;
}

int entry_path_clean(const char *path, char ret[PATH_MAX], struct dc_err *err)
{
    const char *part = NULL;
    char made[PATH_MAX];
    size_t len = 0, n;

    if (!path || !*path)
        return dc_fail(err, DC_BAD_INPUT, 0, "it has no name; create the archive again");
    if (*path == '/')
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its path is absolute; create the archive again with relative paths");
    while ((n = next_component(&path, &part)) > 0) {
        if (is_component(part, n, "."))
            continue;
        if (is_component(part, n, ".."))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "\"..\" in its path could lead out of the directory; create the "
                           "archive again from the parent directory");
        if (n > NAME_MAX || len + n + 2 > sizeof made)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "its name is too long: the limit is %d bytes for each path "
                           "component and %d in total",
                           NAME_MAX, PATH_MAX - 1);
        if (len > 0)
            made[len++] = '/';
        memcpy(made + len, part, n);
        len += n;
    }
    memcpy(ret, made, len);
    ret[len] = '\0';
    return 0;
}

const char *entry_path_basename(const char *path, size_t *ret_parent)
{
    const char *slash = strrchr(path, '/');

    *ret_parent = slash ? (size_t)(slash - path) : 0;
    return slash ? slash + 1 : path;
}
