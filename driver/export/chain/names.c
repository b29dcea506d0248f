// SPDX-License-Identifier: Apache-2.0
/* chain/names.c - how the objects of a chain are named, and where they are. */
#include "chain/names.h"

#include <string.h>

#include "base/buf.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
#define UP              "../"

/* A region may stand behind the path of a url: bucket/object_url.h. */
static size_t path_end(const char *url)
{
    return strstr(url, "://") ? strcspn(url, "#") : strlen(url);
}

/* Where the part of the path begins that ends there. */
static size_t part_start(const char *url, size_t end)
{
    while (end > 0 && url[end - 1] != '/')
        end--;
    return end;
}

bool dc_chain_is_index(const char *url)
{
    const size_t end = path_end(url), len = strlen(DC_CHAIN_ENDING);

    return end > len && strncmp(url + end - len, DC_CHAIN_ENDING, len) == 0;
}

/* Of the name that text begins with; 0: it begins with none. */
static size_t name_length(const char *text)
{
    size_t len = strspn(text, NAME_CHARACTERS);

    return text[0] == '.' || len > DC_CHAIN_NAME ? 0 : len;
}

bool dc_chain_is_name(const char *name)
{
    return name[0] && !name[name_length(name)];
}

bool dc_chain_is_reference(const char *text)
{
    if (strncmp(text, UP, strlen(UP)) != 0)
        return dc_chain_is_name(text);
    const char *folder = text + strlen(UP);
    size_t len = name_length(folder);
    return len > 0 && folder[len] == '/' && dc_chain_is_name(folder + len + 1);
}

char *dc_chain_name_beside(const char *url, const char *ending, struct dc_err *err)
{
    const size_t end = path_end(url) - strlen(DC_CHAIN_ENDING), start = part_start(url, end);
    dc_autofree char *name = dc_asprintf("%.*s%s", (int)(end - start), url + start, ending);

    if (!name)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "name of an object");
    else if (!dc_chain_is_name(name))
        (void)dc_fail(err, DC_PRECONDITION, 0,
                      "the name of a chain has letters, digits, '.', '-' and '_', and does not "
                      "begin with '.'");
    return err->kind == DC_OK ? dc_steal(name) : NULL;
}

char *dc_chain_locate(const char *url, const char *reference, struct dc_err *err)
{
    const char *scheme = strstr(url, "://");
    const size_t end = path_end(url);
    size_t folder = part_start(url, end);

    if (scheme && strncmp(reference, UP, strlen(UP)) == 0) { /* a file system knows ".." */
        folder = part_start(url, folder - 1);
        reference += strlen(UP);
    }
    if (scheme && folder <= (size_t)(scheme - url) + strlen("://")) {
        (void)dc_fail(err, DC_BAD_INPUT, 0,
                      "the chain needs %.200s beside its own folder, and is in no folder",
                      reference);
        return NULL;
    }
    char *made = dc_asprintf("%.*s%s%s", (int)folder, url, reference, url + end);
    if (!made)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "url of an object");
    return made;
}
