// SPDX-License-Identifier: Apache-2.0
/*
 * registry/reference.c - parses image references.
 *
 * The syntax is from the OCI distribution specification, "Pulling manifests". As in other
 * tools, a name refers to Docker Hub unless its first component has a dot or a port, or is
 * localhost.
 */
#include "registry/reference.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

#define EXPECTED "expected docker://HOST/NAME:TAG or docker://HOST/NAME@DIGEST"
#define LOWER    "abcdefghijklmnopqrstuvwxyz0123456789"
#define UPPER    "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool dc_oci_digest_valid(const char *digest)
{
    static const struct {
        const char *algorithm;
        size_t digits;
    } known[] = {{"sha256:", 64}, {"sha512:", 128}};

    for (size_t i = 0; i < DC_LEN(known); i++) {
        size_t skip = strlen(known[i].algorithm);

        if (strncmp(digest, known[i].algorithm, skip) == 0)
            return strlen(digest + skip) == known[i].digits &&
                   strspn(digest + skip, "0123456789abcdef") == known[i].digits;
    }
    return false;
}

int dc_oci_digest_of(const void *data, size_t len, const char *like, char ret[DC_DIGEST_TEXT],
                     struct dc_err *err)
{
    struct dc_digest *d = NULL;
    char algorithm[8];

    (void)snprintf(algorithm, sizeof algorithm, "%.6s",
                   dc_oci_digest_valid(like) ? like : "sha256");
    if (dc_digest_new(algorithm, &d, err) != 0)
        return -1;
    int rc = dc_digest_add(d, data, len, err) == 0 ? dc_digest_finish(d, ret, err) : -1;
    dc_digest_free(d);
    return rc;
}

static int fail_reference(const char *url, const char *why, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "\"%.200s\": %s; " EXPECTED, url, why);
}

static bool copy_part(const char *from, size_t len, char *to, size_t cap)
{
    if (len == 0 || len >= cap)
        return false;
    memcpy(to, from, len);
    to[len] = '\0';
    return true;
}

/* Is the first part of a name a host? */
static bool is_host(const char *part, size_t len)
{
    return memchr(part, '.', len) || memchr(part, ':', len) ||
           (len == strlen("localhost") && strncmp(part, "localhost", len) == 0);
}

/* Parses the optional "HOST/" and advances *at past it. */
static int parse_host(const char *url, const char **at, struct dc_reference *ret,
                      struct dc_err *err)
{
    size_t len = strcspn(*at, "/");
    bool named = (*at)[len] == '/' && is_host(*at, len);
    const char *host = named ? *at : "docker.io";

    if (memchr(*at, '@', len) && named)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url of the image contains a user name or password, which would be "
                       "exposed; provide the credentials separately");
    if (!copy_part(host, named ? len : strlen(host), ret->host, sizeof ret->host) ||
        strspn(ret->host, LOWER UPPER ".-:[]_") != strlen(ret->host))
        return fail_reference(url, "the host is not valid", err);
    *at += named ? len + 1 : 0;
    return 0;
}

/*
 * Parses the repository name. Docker Hub serves its API from a different host, and keeps
 * official images under library/.
 */
static int parse_repository(const char *url, const char *name, size_t len,
                            struct dc_reference *ret, struct dc_err *err)
{
    bool hub = strcasecmp(ret->host, "docker.io") == 0 ||
               strcasecmp(ret->host, "index.docker.io") == 0;
    const char *prefix = hub && !memchr(name, '/', len) ? "library/" : "";
    char text[sizeof ret->name];

    if (hub)
        (void)snprintf(ret->host, sizeof ret->host, "registry-1.docker.io");
    if (!copy_part(name, len, text, sizeof text - strlen("library/")))
        return fail_reference(url, "the name of the image is missing or too long", err);
    if (strspn(text, LOWER "/._-") != len || text[0] == '/' || text[len - 1] == '/' ||
        strstr(text, "//") || strstr(text, ".."))
        return fail_reference(url,
                              "the name of the image may contain only lower-case letters, "
                              "digits, '.', '_', '-' and '/'",
                              err);
    (void)snprintf(ret->name, sizeof ret->name, "%s%.247s", prefix, text);
    return 0;
}

static int parse_tag_or_digest(const char *url, const char *at, struct dc_reference *ret,
                               struct dc_err *err)
{
    const char *digest = strchr(at, '@');
    size_t tag = digest ? (size_t)(digest - at) : strlen(at);

    if (digest && !dc_oci_digest_valid(digest + 1))
        return fail_reference(url, "the digest is not sha256: and 64 lower-case hex digits",
                              err);
    if (digest)
        (void)snprintf(ret->digest, sizeof ret->digest, "%s", digest + 1);
    if (tag == 0) {
        (void)snprintf(ret->tag, sizeof ret->tag, "%s", digest ? "" : "latest");
        return 0;
    }
    if (!copy_part(at + 1, tag - 1, ret->tag, sizeof ret->tag) ||
        strspn(ret->tag, LOWER UPPER "._-") != strlen(ret->tag) || strchr(".-", ret->tag[0]))
        return fail_reference(url, "the tag is not 1 to 128 letters, digits, '.', '_' and '-'",
                              err);
    if (digest) /* A digest takes precedence over a tag. */
        ret->tag[0] = '\0';
    return 0;
}

int dc_reference_parse(const char *text, struct dc_reference *ret, struct dc_err *err)
{
    struct dc_reference r = {0};
    dc_autofree char *url = strndup(text, dc_pasted_url_len(text));
    const char *at;

    if (!url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the image");

    if (strncasecmp(url, DC_REGISTRY_SCHEME, strlen(DC_REGISTRY_SCHEME)) != 0)
        return fail_reference(url, "this is not an image in a registry", err);
    at = url + strlen(DC_REGISTRY_SCHEME);
    if (parse_host(url, &at, &r, err) != 0)
        return -1;
    size_t name = strcspn(at, ":@");
    if (parse_repository(url, at, name, &r, err) != 0 ||
        parse_tag_or_digest(url, at + name, &r, err) != 0)
        return -1;
    *ret = r;
    return 0;
}

void dc_reference_runtime_name(const char *url, const char *digest, char ret[DC_REFERENCE_TEXT])
{
    const char *name = url + strlen(DC_REGISTRY_SCHEME);
    /* A ':' after the last slash starts a tag, not a port. */
    const char *slash = strrchr(name, '/');
    const char *last = slash ? slash : name;

    if (dc_oci_digest_valid(digest))
        (void)snprintf(ret, DC_REFERENCE_TEXT, "%.*s@%s",
                       (int)(last - name) + (int)strcspn(last, ":@"), name, digest);
    else
        (void)snprintf(ret, DC_REFERENCE_TEXT, "%.*s", (int)dc_pasted_url_len(name), name);
}

static int parse_platform(const char *text, char ret[64], struct dc_err *err)
{
    size_t len = strlen(text);
    const char *os = strchr(text, '/') ? "" : "linux/";

    if (len > 50 || strspn(text, LOWER UPPER "/._-") != len || text[0] == '/' ||
        (len > 0 && text[len - 1] == '/'))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "platform \"%.64s\": expected an architecture, such as arm64 or "
                       "linux/arm64",
                       text);
    (void)snprintf(ret, 64, "%s%s", len > 0 ? os : "", text);
    return 0;
}

/*
 * Validates a disk name, which is a file or PVC name. It must not contain the separators of a
 * URL query.
 */
static int check_disk(const char *name, struct dc_err *err)
{
    if (strlen(name) < DC_DISK_NAME && !strpbrk(name, "&?"))
        return 0;
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "disk \"%.140s\": expected a name of less than %d bytes, without '&' and '?'", name,
        DC_DISK_NAME);
}

int dc_reference_add_options(const char *url, const struct dc_image_choice *choice,
                             bool plain_http, char *ret, size_t cap, struct dc_err *err)
{
    const char *disk = choice->disk ? choice->disk : "";
    char platform[64];

    if (parse_platform(choice->platform ? choice->platform : "", platform, err) != 0 ||
        check_disk(disk, err) != 0)
        return -1;
    int len = snprintf(ret, cap, "%.*s?platform=%s&tls=%s&disk=%s", (int)dc_pasted_url_len(url),
                       url, platform, plain_http ? "off" : "on", disk);
    return len > 0 && (size_t)len < cap
               ? 0
               : dc_fail(err, DC_BAD_INPUT, 0, "the url of the image is too long");
}

int dc_reference_source_url(const char *url, const struct dc_image_choice *choice,
                            bool plain_http, char ret[DC_REGISTRY_URL], struct dc_err *err)
{
    struct dc_reference r;

    if (dc_reference_parse(url, &r, err) != 0)
        return -1;
    return dc_reference_add_options(url, choice, plain_http, ret, DC_REGISTRY_URL, err);
}

bool dc_reference_has_host(const struct dc_reference *r, const char *host)
{
    return strcasecmp(r->host, host) == 0;
}

/* Copies the value that follows `key` in a query string, up to the next '&'. */
static void parse_option(const char *options, const char *key, char *ret, size_t cap)
{
    const char *at = strstr(options, key);

    if (at)
        (void)copy_part(at + strlen(key), strcspn(at + strlen(key), "&"), ret, cap);
}

size_t dc_reference_parse_options(const char *url, struct dc_reference *ret)
{
    const char *options = strstr(url, "?platform=");
    char tls[8] = "on";

    if (!options)
        return strlen(url);
    parse_option(options, "?platform=", ret->platform, sizeof ret->platform);
    parse_option(options, "&tls=", tls, sizeof tls);
    parse_option(options, "&disk=", ret->disk, sizeof ret->disk);
    ret->plain_http = strcmp(tls, "off") == 0;
    return (size_t)(options - url);
}

int dc_reference_parse_source(const char *url, struct dc_reference *ret, struct dc_err *err)
{
    struct dc_reference options = {0};
    dc_autofree char *image = strndup(url, dc_reference_parse_options(url, &options));

    if (!image)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the image");
    if (dc_reference_parse(image, ret, err) != 0)
        return -1;
    memcpy(ret->platform, options.platform, sizeof ret->platform);
    memcpy(ret->disk, options.disk, sizeof ret->disk);
    ret->plain_http = options.plain_http;
    return 0;
}

/*
 * Returns whether path exists. A sandboxed process can only see its source, through its parent.
 */
static bool path_exists(const char *path)
{
    if (!dc_broker())
        return access(path, F_OK) == 0;
    dc_autoclose int fd = dc_broker()->open_source(path);
    return fd >= 0;
}

/*
 * Both paths and image names may contain colons. Returns the length of the longest prefix that
 * is an existing file, or else the offset of the first colon.
 */
static size_t find_path_end(char *text)
{
    for (size_t end = strlen(text); end > 0; end--) {
        const char behind = text[end];

        if (behind != ':' && behind != '\0')
            continue;
        text[end] = '\0';
        const bool exists = path_exists(text);
        text[end] = behind;
        if (exists)
            return end;
    }
    return strcspn(text, ":");
}

int dc_reference_parse_archive(const char *url, char **ret_path, struct dc_reference *ret,
                               struct dc_err *err)
{
    struct dc_reference r = {0};
    size_t len = dc_reference_parse_options(url, &r), skip = strlen(DC_OCI_ARCHIVE_SCHEME);
    dc_autofree char *path = len > skip ? strndup(url + skip, len - skip) : NULL;

    if (len <= skip)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"%.200s\" does not specify a file; expected oci-archive:PATH[:TAG]",
                       url);
    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of an image");
    const size_t end = find_path_end(path);
    (void)snprintf(r.tag, sizeof r.tag, "%.128s", path + end + (path[end] != '\0'));
    path[end] = '\0';
    (void)snprintf(r.name, sizeof r.name, "%.255s", path);
    *ret = r;
    *ret_path = dc_steal(path);
    return 0;
}

const char *dc_reference_text(const struct dc_reference *r, char ret[DC_REFERENCE_TEXT])
{
    if (!r->host[0]) /* The image is in a local archive. */
        (void)snprintf(ret, DC_REFERENCE_TEXT, "%s", r->name);
    else
        (void)snprintf(ret, DC_REFERENCE_TEXT, "%s/%s%s%s", r->host, r->name,
                       r->tag[0] ? ":" : "@", r->tag[0] ? r->tag : r->digest);
    return ret;
}
