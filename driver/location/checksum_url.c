// SPDX-License-Identifier: Apache-2.0
/* location/checksum_url.c - locates a checksum file relative to its image. */
#include "location/checksum_url.h"

#include <string.h>

#include "base/text/buf.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "net/url.h"

void dc_checksum_url_done(struct dc_checksum_url *u)
{
    free(u->url);
    free(u->url_with_query);
    free(u->image_path);
}

/* Returns the length up to and including the last slash in the first `len` bytes. */
static size_t measure_directory(const char *url, size_t len)
{
    while (len > 0 && url[len - 1] != '/')
        len--;
    return len;
}

/*
 * Skips a leading origin, "/", "./" or "../" in `*reference`. Returns the length of the prefix
 * of the URL `image` to which the remaining reference must be appended. `root` is the length of
 * "SCHEME://HOST/".
 */
static size_t find_base(const char *image, size_t root, const char **reference)
{
    size_t base = measure_directory(image, strcspn(image, "?#"));

    if (**reference == '/' || strncmp(*reference, image, root) == 0) {
        *reference += **reference == '/' ? 1 : root;
        return root;
    }
    *reference += dc_starts_with(*reference, "./") ? strlen("./") : 0;
    for (; base > root && dc_starts_with(*reference, "../"); *reference += strlen("../"))
        base = measure_directory(image, base - 1);
    return base;
}

static char *get_relative_path(const char *image, const char *list)
{
    const size_t end = strcspn(image, "?#"),
                 directory = measure_directory(list, strcspn(list, "?#"));
    const size_t start =
        strncmp(image, list, directory) == 0 ? directory : measure_directory(image, end);
    dc_autofree char *escaped = strndup(image + start, end - start);

    return escaped ? dc_url_unescape(escaped) : NULL;
}

int dc_checksum_url_resolve(const char *image, const char *reference,
                            struct dc_checksum_url *ret, struct dc_err *err)
{
    dc_autofree char *url = strdup(image);

    if (!url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    dc_pasted_trim(url);
    const char *host = strstr(url, "://"), *path = host ? strpbrk(host + 3, "/?#") : NULL;
    const char *query = url + strcspn(url, "?#");
    if (!path || path >= query || path == host + 3)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "expected an image that is a file on a web server or an object in a bucket");
    const int base = (int)find_base(url, (size_t)(path + 1 - url), &reference);
    if (strchr("./?", reference[0]) || reference[strcspn(reference, ":/?")] == ':' ||
        strchr(reference, '#'))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "expected a file on the image's server, such as SHA256SUMS or ../SHA256SUMS");
    /* The fragment holds a bucket's region. */
    ret->url = dc_asprintf("%.*s%s%s", base, url, reference, url + strcspn(url, "#"));
    ret->image_path = ret->url ? get_relative_path(url, ret->url) : NULL;
    if (*query == '?' && dc_starts_with(url, "http") && !strchr(reference, '?'))
        ret->url_with_query = dc_asprintf("%.*s%s%s", base, url, reference, query);
    return ret->image_path ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}
