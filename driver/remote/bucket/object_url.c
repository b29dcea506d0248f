// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/object_url.c - parses the URLs of objects in buckets, and builds request URLs.
 *
 * A signature covers the path as sent. S3 escapes everything except slashes and RFC 3986
 * unreserved characters: see UriEncode() in "Authenticating Requests (AWS Signature Version
 * 4)". AWS host names follow "Virtual hosting of general purpose buckets" in the S3 user guide.
 */
#include "bucket/object_url.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "net/url.h"

#define S3_SCHEME "s3://"
/* A key has up to 1024 bytes, each of which may be escaped. */
#define URL_MAX             (16 * DC_KIB)
#define AMAZON              ".amazonaws.com"
#define GOOGLE              "storage.googleapis.com"
#define GOOGLE_CONSOLE_HOST "storage.cloud.google.com"
#define WHITESPACE          " \t\r\n"
#define CAPITALS            "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool has_prefix(const char *text, const char *with)
{
    return strncasecmp(text, with, strlen(with)) == 0;
}

static const struct {
    enum dc_bucket_store store;
    const char *scheme, *http, *https, *expected;
} stores[] = {
    {DC_STORE_S3, S3_SCHEME, "s3+http://", "s3+https://",
     "s3://BUCKET/KEY or https://ENDPOINT/BUCKET/KEY"},
    {DC_STORE_GOOGLE, "gs://", "gs+http://", "gs+https://",
     "gs://BUCKET/OBJECT or https://HOST/BUCKET/OBJECT"},
};

static bool find_store(const char *text, enum dc_bucket_store *ret)
{
    for (size_t i = 0; i < DC_LEN(stores); i++) {
        if (has_prefix(text, stores[i].scheme) || has_prefix(text, stores[i].http) ||
            has_prefix(text, stores[i].https)) {
            *ret = stores[i].store;
            return true;
        }
    }
    return false;
}

bool dc_is_object_url(const char *text)
{
    enum dc_bucket_store store;

    return find_store(text, &store);
}

void dc_object_url_done(struct dc_object_url *u)
{
    free(u->origin);
    free(u->bucket);
    free(u->path);
    free(u->query);
    *u = (struct dc_object_url){0};
}

static bool is_region(const char *text, size_t len)
{
    return len > 0 && len < DC_REGION_SIZE &&
           strspn(text, CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789-") >= len &&
           text[0] != '-';
}

/*
 * AWS regions must be lower case because they appear in host names. Other stores use names such
 * as RegionOne or GRA.
 */
static bool is_region_valid_for_store(const struct dc_object_url *u, const char *region)
{
    return u->origin || !strpbrk(region, CAPITALS);
}

static int fail_region(const char *region, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "\"%.40s\" is not a region; expected one like eu-west-1", region);
}

static void set_region(struct dc_object_url *u, const char *region, size_t len)
{
    memcpy(u->region, region, len);
    u->region[len] = '\0';
}

/* Returns 1 or 2 if the path segment of `len` bytes is "." or "..", and otherwise 0. */
static size_t count_segment_dots(const char *segment, size_t len)
{
    return len <= strlen("..") && strspn(segment, ".") >= len ? len : 0;
}

bool dc_key_has_dot_segment(const char *key)
{
    for (size_t len; *key; key += len + (key[len] == '/')) {
        len = strcspn(key, "/");
        if (count_segment_dots(key, len) > 0)
            return true;
    }
    return false;
}

/* Sets the path to "/KEY", percent-encoded. The key may already be encoded. */
static int set_path(struct dc_object_url *u, const char *from, size_t len, struct dc_err *err)
{
    dc_autofree char *part = strndup(from, len), *plain = part ? dc_url_unescape(part) : NULL;
    dc_autobuf struct dc_buf path = DC_BUF(URL_MAX);

    if (!part)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (!plain)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url contains %%00, which is not allowed in a key");
    if (dc_key_has_dot_segment(plain))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url has \".\" or \"..\" as a path segment, so it could refer to "
                       "two different keys; write the path without it");
    if (!dc_buf_adds(&path, "/") || !dc_buf_add_escaped(&path, plain, "/"))
        return dc_fail(err, DC_BAD_INPUT, 0, "the url is too long; limit: %llu KiB",
                       URL_MAX / DC_KIB);
    u->path = dc_buf_steal(&path);
    return u->path ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

static int set_text(char **ret, const char *from, size_t len, struct dc_err *err)
{
    *ret = strndup(from, len);
    return *ret ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

/* Users paste version IDs unescaped, and a server would read a "+" in one as a space. */
static int set_query(struct dc_object_url *u, const char *from, size_t len, struct dc_err *err)
{
    dc_autobuf struct dc_buf query = DC_BUF(3 * len);
    bool is_version = false;

    for (size_t i = 0; i < len; i++) {
        if (i == 0 || from[i - 1] == '&')
            is_version = dc_starts_with(from + i, "versionId=");
        if (is_version && from[i] == '+')
            (void)dc_buf_adds(&query, "%2B");
        else
            (void)dc_buf_add(&query, from + i, 1);
    }
    u->query = dc_buf_steal(&query);
    return u->query ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

/* Parses the part after the host: path[?query][#region]. */
static int parse_path_and_query(struct dc_object_url *u, const char *rest, struct dc_err *err)
{
    size_t path = strcspn(rest, "?#");
    const char *query = rest + path, *region = strchr(query, '#');

    if (query[0] == '?' && query[strcspn(query, "=#")] != '=')
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a question mark ends the key in a url; write it as %%3F");
    /* Google's tools append "#GENERATION", which must not be taken for a region. */
    if (region && u->store == DC_STORE_GOOGLE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"#\" ends the object's name in a url; write it as %%23, or select a "
                       "version with ?generation=NUMBER");
    if (region && !is_region(region + 1, strlen(region + 1)))
        return fail_region(region + 1, err);
    if (region)
        set_region(u, region + 1, strlen(region + 1));
    if (query[0] == '?' && set_query(u, query + 1, strcspn(query + 1, "#"), err) != 0)
        return -1;
    return set_path(u, rest, path, err);
}

/* Path style: the bucket is the first part of the path. */
static int split_path(struct dc_object_url *u, struct dc_err *err)
{
    size_t len = strcspn(u->path + 1, "/");

    if (len == 0 || (!u->is_directory && (!u->path[1 + len] || !u->path[2 + len])))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url does not specify an object; expected s3://BUCKET/KEY or "
                       "https://ENDPOINT/BUCKET/KEY");
    if (set_text(&u->bucket, u->path + 1, len, err) != 0)
        return -1;
    memmove(u->path, u->path + 1 + len, strlen(u->path + 1 + len) + 1);
    return 0;
}

/*
 * Parses an AWS host of the form [BUCKET.]s3[.REGION].amazonaws.com[.cn], or the legacy
 * s3-REGION. Returns false for other hosts, including accelerated and VPC endpoints, which are
 * used unchanged.
 */
static bool is_amazon(const char *host, size_t len, size_t *ret_bucket, const char **ret_region,
                      size_t *ret_region_len)
{
    const char *end = memmem(host, len, AMAZON, strlen(AMAZON)), *at = end;

    if (!end || (strcmp(end, AMAZON) != 0 && strcmp(end, AMAZON ".cn") != 0))
        return false;
    while (at > host && !(strncmp(at, "s3", 2) == 0 && (at == host || at[-1] == '.')))
        at--;
    if (strncmp(at, "s3", 2) != 0)
        return false;
    *ret_bucket = at > host ? (size_t)(at - host - 1) : 0;
    at += 2;
    *ret_region = at + (at < end);
    *ret_region_len = (size_t)(end - *ret_region);
    if (at == end)
        return true;
    /* Each region's name ends with a number. */
    return (at[0] == '.' || at[0] == '-') && is_region(at + 1, *ret_region_len) &&
           strchr("0123456789", end[-1]);
}

bool dc_object_url_find_region(const char *url, char ret[DC_REGION_SIZE])
{
    const char *start = has_prefix(url, "https://") ? url + strlen("https://") : "";
    dc_autofree char *host = strndup(start, strcspn(start, ":/?#"));
    const char *region = NULL;
    size_t bucket = 0, len = 0;

    if (!host || !is_amazon(host, strlen(host), &bucket, &region, &len) || len == 0)
        return false;
    (void)snprintf(ret, DC_REGION_SIZE, "%.*s", (int)len, region);
    return true;
}

static int parse_host(struct dc_object_url *u, const char *scheme, const char *host, size_t len,
                      struct dc_err *err)
{
    dc_autofree char *name = strndup(host, len);
    const char *region = NULL;
    size_t bucket = 0, region_len = 0;
    dc_autobuf struct dc_buf origin = DC_BUF(URL_MAX);

    if (!name)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (has_prefix(scheme, "https") && is_amazon(name, len, &bucket, &region, &region_len)) {
        if (region_len > 0 && !u->region[0])
            set_region(u, region, region_len);
        return bucket > 0 ? set_text(&u->bucket, name, bucket, err) : split_path(u, err);
    }
    if (!dc_buf_addf(&origin, "%s://%s", scheme, name))
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    u->origin = dc_buf_steal(&origin);
    return 0;
}

/*
 * Parses s3://BUCKET/KEY. Some tools write s3://HOST/BUCKET/KEY, which is recognised by a port
 * or an amazonaws.com host.
 */
static int parse_s3(const char *rest, struct dc_object_url *u, struct dc_err *err)
{
    size_t host = strcspn(rest, "/?#");

    if (memchr(rest, ':', host) || memmem(rest, host, AMAZON, strlen(AMAZON)))
        return parse_path_and_query(u, rest + host + (rest[host] == '/'), err) == 0
                   ? parse_host(u, "https", rest, host, err)
                   : -1;
    return parse_path_and_query(u, rest, err) == 0 ? split_path(u, err) : -1;
}

static int parse_url(const char *text, struct dc_object_url *u, struct dc_err *err)
{
    const char *rest = strstr(text, "://") + 3;
    size_t host = strcspn(rest, "/?#");

    if (has_prefix(text, S3_SCHEME))
        return parse_s3(rest, u, err);
    if (host == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "the url has no host");
    if (parse_path_and_query(u, rest + host + (rest[host] == '/'), err) != 0)
        return -1;
    return parse_host(u, has_prefix(text, "s3+https") ? "https" : "http", rest, host, err);
}

/*
 * Parses a Google URL. The console's host, storage.cloud.google.com, needs a logged-in browser
 * and is replaced by the API host. The path of an http(s) URL is kept verbatim, because some
 * forms escape the slashes in the object name.
 */
static int parse_google(const char *text, struct dc_object_url *u, struct dc_err *err)
{
    const char *rest = strstr(text, "://") + 3;
    size_t host = has_prefix(text, "gs://") ? 0 : strcspn(rest, "/?#");
    bool usual = host == 0 ||
                 (host == strlen(GOOGLE_CONSOLE_HOST) && has_prefix(rest, GOOGLE_CONSOLE_HOST));
    const char *path = rest + host + (rest[host] == '/' && host > 0);
    size_t bucket = strcspn(path, "/?#");

    if (bucket == 0 || (!u->is_directory && (path[bucket] != '/' || !path[bucket + 1])))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url does not specify an object; expected gs://BUCKET/OBJECT or "
                       "https://HOST/BUCKET/OBJECT");
    if (parse_path_and_query(u, path, err) != 0)
        return -1;
    u->origin = usual
                    ? strdup("https://" GOOGLE)
                    : dc_asprintf("%s://%.*s", has_prefix(text, "gs+https") ? "https" : "http",
                                  (int)host, rest);
    if (host > 0) {
        free(u->path);
        u->path = dc_asprintf("/%.*s", (int)strcspn(path, "?#"), path);
    }
    return u->origin && u->path ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

/* Ends a prefix with a slash, because "model" would also match "model-old/". */
static int add_trailing_slash(struct dc_object_url *u, struct dc_err *err)
{
    if (u->query)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the url of a prefix has a query; write a question mark in its name as %%3F");
    if (dc_ends_with(u->path, "/"))
        return 0;
    dc_autofree char *path = u->path;
    u->path = dc_asprintf("%s/", path);
    return u->path ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

static int parse_object_or_prefix(const char *text, bool is_directory,
                                  struct dc_object_url *ret, struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url u = {.is_directory = is_directory};

    if (dc_pasted_check(text, err) != 0)
        return dc_wrap(err, "the url");
    if (!find_store(text, &u.store))
        return dc_fail(err, DC_BAD_INPUT, 0, "the url does not specify an object in a bucket");
    if ((u.store == DC_STORE_S3 ? parse_url : parse_google)(text, &u, err) != 0)
        return -1;
    if (!is_region_valid_for_store(&u, u.region))
        return fail_region(u.region, err);
    /*
     * Directory buckets use different hosts and authentication. See "Directory bucket naming
     * rules" in the S3 user guide.
     */
    if ((u.bucket && dc_ends_with(u.bucket, "--x-s3")) ||
        (u.origin && strstr(u.origin, "--x-s3.s3express-")))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url refers to a directory bucket (S3 Express), which is not "
                       "supported; use a general purpose bucket");
    if (is_directory && add_trailing_slash(&u, err) != 0)
        return -1;
    *ret = u;
    u = (struct dc_object_url){0};
    return 0;
}

int dc_object_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err)
{
    return parse_object_or_prefix(text, false, ret, err);
}

int dc_prefix_url_parse(const char *text, struct dc_object_url *ret, struct dc_err *err)
{
    return parse_object_or_prefix(text, true, ret, err);
}

bool dc_object_url_set_region(struct dc_object_url *u, const char *region)
{
    size_t len = strlen(region);

    if (!is_region(region, len) || !is_region_valid_for_store(u, region) ||
        strcmp(u->region, region) == 0)
        return false;
    set_region(u, region, len);
    return true;
}

/*
 * AWS host names also work without a region. The wildcard certificate covers only one label, so
 * buckets with dots in their name need path-style URLs.
 */
char *dc_object_request_url(const struct dc_object_url *u)
{
    bool dots = u->bucket && strchr(u->bucket, '.');
    const char *country = has_prefix(u->region, "cn-") ? ".cn" : "";
    const char *mark = u->query ? "?" : "", *query = u->query ? u->query : "";
    const char *dot = u->region[0] ? "." : "";

    if (u->origin)
        return dc_asprintf("%s%s%s%s", u->origin, u->path, mark, query);
    if (dots)
        return dc_asprintf("https://s3%s%s" AMAZON "%s/%s%s%s%s", dot, u->region, country,
                           u->bucket, u->path, mark, query);
    return dc_asprintf("https://%s.s3%s%s" AMAZON "%s%s%s%s", u->bucket, dot, u->region,
                       country, u->path, mark, query);
}

char *dc_object_url_join(const struct dc_object_url *directory, const char *path,
                         const char *generation)
{
    dc_autobuf struct dc_buf url = DC_BUF(2 * URL_MAX);

    if (directory->origin)
        (void)dc_buf_addf(&url, "%.2s+%s", stores[directory->store].scheme, directory->origin);
    else
        (void)dc_buf_addf(&url, "s3+https://%s.s3" AMAZON, directory->bucket);
    (void)dc_buf_adds(&url, directory->path);
    (void)dc_buf_add_escaped(&url, path, "/");
    if (generation)
        (void)dc_buf_addf(&url, "?generation=%s", generation);
    if (directory->region[0])
        (void)dc_buf_addf(&url, "#%s", directory->region);
    return dc_buf_steal(&url);
}

int dc_object_url_check_end(const char *text, struct dc_err *err)
{
    if (!strpbrk(text + dc_pasted_url_len(text), " \t"))
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the url ends with a space, so it could refer to two different keys; remove "
                   "the space");
}

static int make_source_url(enum dc_bucket_store store, const char *text, bool is_directory,
                           char ret[DC_OBJECT_URL_SIZE], struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url checked = {0};
    const char *scheme = stores[store].scheme;

    text += strspn(text, WHITESPACE);
    const size_t len = dc_pasted_url_len(text);
    bool web = has_prefix(text, "http://") || has_prefix(text, "https://");
    if (!web && !has_prefix(text, scheme))
        return dc_fail(err, DC_BAD_INPUT, 0, "the url begins with \"%.*s\"; expected %s",
                       (int)DC_MIN(strcspn(text, ":/?#@"), (size_t)8), text,
                       stores[store].expected);
    if (dc_object_url_check_end(text, err) != 0)
        return -1;
    int mark = web ? 2 : 0; /* Length of the "s3" or "gs" to prepend. */
    if (snprintf(ret, DC_OBJECT_URL_SIZE, "%.*s%s%.*s", mark, scheme, web ? "+" : "", (int)len,
                 text) >= DC_OBJECT_URL_SIZE)
        return dc_fail(err, DC_BAD_INPUT, 0, "the url is too long; limit: %d bytes",
                       DC_OBJECT_URL_SIZE - 4);
    return parse_object_or_prefix(ret, is_directory, &checked, err);
}

int dc_object_url_normalize(enum dc_bucket_store store, const char *text,
                            char ret[DC_OBJECT_URL_SIZE], struct dc_err *err)
{
    return make_source_url(store, text, false, ret, err);
}

int dc_prefix_url_normalize(enum dc_bucket_store store, const char *text,
                            char ret[DC_OBJECT_URL_SIZE], struct dc_err *err)
{
    return make_source_url(store, text, true, ret, err);
}

int dc_object_url_check_destination(const char *text, bool is_prefix, struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url u = {0};

    if (parse_object_or_prefix(text, is_prefix, &u, err) != 0)
        return -1;
    if (!is_prefix && dc_ends_with(u.path, "/"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url ends with a slash, so it is a prefix; add the object's name");
    const char *twice = strstr(u.path, "//");
    /* Slashes at the end of a prefix are dropped when a name is appended. */
    if (twice && twice[strspn(twice, "/")])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the path of the url contains \"//\", which some stores treat as one "
                       "slash; use one slash");
    return 0;
}

char *dc_object_url_resolve(const char *text)
{
    char *url = strndup(text, dc_pasted_url_len(text));
    char *host = url ? strstr(url, "://") : NULL;

    if (!host)
        return url;
    host += strlen("://");
    char *const path = host + strcspn(host, "/?#"), *from = path, *to = path;
    for (size_t len; *from == '/'; from += 1 + len) {
        len = strcspn(from + 1, "/?#");
        const size_t dots = count_segment_dots(from + 1, len);

        if (dots == 0)
            to = (char *)memmove(to, from, 1 + len) + 1 + len;
        else if (dots == 2 && to > path)
            to = memrchr(path, '/', (size_t)(to - path));
    }
    memmove(to, from, strlen(from) + 1);
    return url;
}
