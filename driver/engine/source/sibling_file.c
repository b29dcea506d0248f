// SPDX-License-Identifier: Apache-2.0
/* source/sibling_file.c - safely locates a file in the same directory as a source. */
#include "source/sibling_file.h"

#include <assert.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/sandbox_broker.h"
#include "base/text/buf.h"
#include "bucket/object_url.h"
#include "location/source_kinds.h"
#include "net/url.h"
#include "store/object.h"

#define URL_MAX_BYTES (64 * 1024u)

/*
 * Returns the length of the directory part, with its slash, within the first `end` bytes of
 * `path`.
 */
static size_t measure_directory_part(const char *path, size_t end)
{
    const char *slash = memrchr(path, '/', end);

    return slash ? (size_t)(slash - path) + 1 : 0;
}

static char *replace_name(const char *url, const char *name, struct dc_err *err)
{
    dc_autobuf struct dc_buf made = DC_BUF(URL_MAX_BYTES);
    const size_t end = strcspn(url, "?#"), directory = measure_directory_part(url, end);

    /* Without a path, `name` would replace the host. */
    if (directory <= strcspn(url, "/") + strlen("//")) {
        (void)dc_fail(err, DC_BAD_INPUT, 0, "the url has no path; expected the URL of a file");
        return NULL;
    }
    (void)dc_buf_add(&made, url, directory);
    (void)dc_buf_add_escaped(&made, name, "");
    if (dc_buf_adds(&made, url + end))
        return dc_buf_steal(&made);
    (void)dc_fail(err, DC_NO_MEMORY, 0, "url of a file");
    return NULL;
}

static char *locate_object(const char *url, const char *name, struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url object = {0};

    if (dc_object_url_parse(url, &object, err) != 0)
        return NULL;
    if (!object.query || strcmp(object.query, DC_VERSION_OLDEST) == 0 ||
        !(strstr(object.query, "versionId=") || strstr(object.query, "generation=")))
        return replace_name(url, name, err);
    (void)dc_fail(err, DC_UNSUPPORTED, 0,
                  "the url specifies an object version, so the matching version of this file "
                  "is unknown; remove the version, or pack all files into a tar");
    return NULL;
}

/* Credentials in the URL are kept, since the host stays the same. */
static char *locate_url(const char *text, const char *name, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    dc_autobuf struct dc_buf whole = DC_BUF(URL_MAX_BYTES);

    if (dc_url_parse(text, &url, err) != 0)
        return NULL;
    const size_t host = strcspn(url.text, "/") + strlen("//");
    (void)dc_buf_add(&whole, url.text, host);
    if (url.user) {
        (void)dc_buf_add_escaped(&whole, url.user, "");
        (void)dc_buf_adds(&whole, ":");
        (void)dc_buf_add_escaped(&whole, url.password ? url.password : "", "");
        (void)dc_buf_adds(&whole, "@");
    }
    if (dc_buf_adds(&whole, url.text + host))
        return replace_name(whole.data, name, err);
    (void)dc_fail(err, DC_NO_MEMORY, 0, "url of a file");
    return NULL;
}

/*
 * Returns true if the canonical path `file` is directly in the directory `path` or, if `path`
 * is a file, in the same directory. Symlinks in `path` are resolved.
 */
static bool is_in_same_directory(const char *file, const char *path, bool is_directory)
{
    dc_autofree char *real = realpath(path, NULL);
    const size_t len = measure_directory_part(file, strlen(file));

    if (real && is_directory)
        return strlen(real) == (len > 1 ? len - 1 : len) &&
               strncmp(file, real, strlen(real)) == 0;
    return real && measure_directory_part(real, strlen(real)) == len &&
           strncmp(file, real, len) == 0;
}

/*
 * Rejects symlinks that leave the directory, since they may come from an untrusted archive.
 * Links into the directory of the source's own link target are allowed, because caches store
 * files that way.
 */
static char *locate_file(const char *path, const char *name, struct dc_err *err)
{
    const int len = (int)measure_directory_part(path, strlen(path));
    dc_autofree char *directory = dc_asprintf("%.*s.", len, path);
    dc_autofree char *given = dc_asprintf("%.*s%s", len, path, name);
    dc_autofree char *real = given && directory ? realpath(given, NULL) : NULL;
    struct stat st;

    if (!given || !directory)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "path of a file");
    else if (!real || stat(real, &st) != 0)
        (void)dc_fail(err, errno == EACCES ? DC_DENIED : DC_NOT_FOUND, errno, "open %s", given);
    else if (!S_ISREG(st.st_mode) || !(is_in_same_directory(real, directory, true) ||
                                       is_in_same_directory(real, path, false)))
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "%s is not a regular file, or is a link that leads out of its directory; "
                      "put the file itself there",
                      given);
    else
        return dc_steal(real);
    return NULL;
}

/*
 * In the sandbox, the parent process resolves symlinks, both here and when the file is opened.
 */
static char *locate_sandboxed(const char *path, const char *name, struct dc_err *err)
{
    if (dc_broker()->check_sibling(name, err) != 0)
        return NULL;
    char *given =
        dc_asprintf("%.*s%s", (int)measure_directory_part(path, strlen(path)), path, name);
    if (!given)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "path of a file");
    return given;
}

char *source_sibling_locate(const struct dc_source_spec *spec, const char *name,
                            struct dc_err *err)
{
    assert(name[0] && name[0] != '.' && !strchr(name, '/'));
    if (dc_source_has_trait(spec, DC_TRAIT_PATH))
        return (dc_broker() ? locate_sandboxed : locate_file)(spec->url, name, err);
    return (dc_is_object_url(spec->url) ? locate_object : locate_url)(spec->url, name, err);
}
