// SPDX-License-Identifier: Apache-2.0
/* location/source_kinds.c - the table of the kinds of sources. */
#include "location/source_kinds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "location/nbd_url.h"
#include "net/url.h"
#include "registry/reference.h"

static int parse_web(const char *text, struct dc_location *ret, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};

    if (dc_url_parse(text, &url, err) != 0)
        return -1;
    memcpy(ret->name, url.name, sizeof ret->name);
    /* Strip the port. Scripts read this name from the JSON output and expect none. */
    char *path = strchrnul(ret->name, '/');
    char *port = memrchr(ret->name, ':', (size_t)(path - ret->name));
    if (port && path[-1] != ']')
        memmove(port, path, strlen(path) + 1);
    return 0;
}

static int parse_path(const char *text, struct dc_location *ret, struct dc_err *err)
{
    ret->file = strdup(text);
    return ret->file ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "path of the source");
}

static int parse_image(const char *text, struct dc_location *ret, struct dc_err *err)
{
    struct dc_reference image;
    char name[DC_REFERENCE_TEXT];

    if (dc_reference_parse(text, &image, err) != 0)
        return -1;
    (void)snprintf(ret->name, sizeof ret->name, "%.127s", dc_reference_text(&image, name));
    return 0;
}

static int parse_image_file(const char *text, struct dc_location *ret, struct dc_err *err)
{
    struct dc_reference image;

    return dc_reference_parse_archive(text, &ret->file, &image, err);
}

static int parse_nbd(const char *text, struct dc_location *ret, struct dc_err *err)
{
    DC_AUTO(dc_nbd_url_done) struct dc_nbd_url url = {0};

    if (dc_nbd_url_parse(text, &url, err) != 0)
        return -1;
    memcpy(ret->name, url.name, sizeof ret->name);
    ret->socket = dc_steal(url.socket);
    return 0;
}

#define ON_SERVER (DC_TRAIT_NETWORK | DC_TRAIT_NEEDS_URL)

static const struct source_kind_info {
    unsigned traits;
    const char *schemes[3];
    /* NULL if the URL is only used in messages. */
    int (*parse)(const char *url, struct dc_location *ret, struct dc_err *err);
} kinds[] = {
    [DC_SOURCE_HTTP] = {.traits = ON_SERVER | DC_TRAIT_WEB | DC_TRAIT_PARALLEL |
                                  DC_TRAIT_SIBLINGS | DC_TRAIT_KEY,
                        .schemes = {"http://", "https://"},
                        .parse = parse_web},
    [DC_SOURCE_FILE] = {.traits = DC_TRAIT_PATH | DC_TRAIT_SIBLINGS | DC_TRAIT_KEY |
                                  DC_TRAIT_NEEDS_URL,
                        .parse = parse_path},
    [DC_SOURCE_STREAM] = {.traits = DC_TRAIT_PIPE | DC_TRAIT_KEY},
    [DC_SOURCE_BLANK] = {.traits = DC_TRAIT_ZEROS},
    [DC_SOURCE_INLET] = {.traits = DC_TRAIT_PUSHED | DC_TRAIT_UPLOAD},
    [DC_SOURCE_VOLUME] = {.traits = DC_TRAIT_VOLUME | DC_TRAIT_NEEDS_URL},
    [DC_SOURCE_REMOTE] = {.traits = DC_TRAIT_PUSHED | DC_TRAIT_VOLUME},
    [DC_SOURCE_REGISTRY] = {.traits = ON_SERVER | DC_TRAIT_WEB | DC_TRAIT_LAYERS,
                            .schemes = {DC_REGISTRY_SCHEME},
                            .parse = parse_image},
    [DC_SOURCE_IMAGE_FILE] = {.traits = DC_TRAIT_PATH | DC_TRAIT_LAYERS,
                              .schemes = {DC_OCI_ARCHIVE_SCHEME},
                              .parse = parse_image_file},
    [DC_SOURCE_MOUNTED_IMAGE] = {.traits = DC_TRAIT_MOUNTED},
    [DC_SOURCE_NBD] = {.traits = ON_SERVER,
                       .schemes = {"nbd://", "nbds://", "nbd+unix://"},
                       .parse = parse_nbd},
    [DC_SOURCE_FILES] = {.traits = DC_TRAIT_NETWORK | DC_TRAIT_WEB | DC_TRAIT_TREE},
};

bool dc_kind_has_trait(enum dc_source_kind kind, unsigned traits)
{
    return (size_t)kind < DC_LEN(kinds) && (kinds[kind].traits & traits);
}

int dc_kind_check(enum dc_source_kind kind, struct dc_err *err)
{
    if (dc_kind_has_trait(kind, ~0u))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0, "unknown source kind %d", (int)kind);
}

static bool has_scheme(const struct source_kind_info *kind, const char *url)
{
    for (size_t i = 0; i < DC_LEN(kind->schemes) && kind->schemes[i]; i++)
        if (strncasecmp(url, kind->schemes[i], strlen(kind->schemes[i])) == 0)
            return true;
    return false;
}

bool dc_kind_of_url(const char *url, enum dc_source_kind *ret)
{
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        if (has_scheme(&kinds[i], url)) {
            *ret = (enum dc_source_kind)i;
            return true;
        }
    }
    return false;
}

int dc_location_parse(const struct dc_source_spec *source, struct dc_location *ret,
                      struct dc_err *err)
{
    *ret = (struct dc_location){0};
    if (dc_kind_check(source->kind, err) != 0)
        return -1;
    if (!source->url)
        return dc_fail(err, DC_BAD_INPUT, 0, "the source has no url");
    (void)snprintf(ret->name, sizeof ret->name, "%s", source->url);
    return kinds[source->kind].parse ? kinds[source->kind].parse(source->url, ret, err) : 0;
}

void dc_location_done(struct dc_location *l)
{
    free(l->file);
    free(l->socket);
    *l = (struct dc_location){0};
}
