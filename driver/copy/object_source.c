// SPDX-License-Identifier: Apache-2.0
/* copy/object_source.c - see object_source.h. */
#include "copy/object_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/buf.h"
#include "base/files.h"
#include "base/num.h"
#include "base/text.h"
#include "bucket/object_url.h"
#include "copy/aws_settings.h"
#include "decant/cleanup.h"

#define URL_MAX      (16 * DC_KIB)
#define KEY_FILE_MAX (64 * DC_KIB)
#define EMULATOR     "STORAGE_EMULATOR_HOST" /* where Google's libraries find a server for tests */

static bool is_google(const char *word)
{
    return strncasecmp(word, CLI_GOOGLE_SCHEME, strlen(CLI_GOOGLE_SCHEME)) == 0;
}

/* In keys that people type, '?' and '#' are characters like others, but for the version. */
static bool add_key(struct dc_buf *url, const char *key)
{
    const char *s3 = strstr(key, "?versionId="), *google = strstr(key, "?generation=");
    const char *version = s3 ? s3 : google;
    size_t len = version ? (size_t)(version - key) : dc_pasted_url_len(key);

    for (size_t i = 0; i < len; i++) {
        if (strchr("?#", key[i]) ? !dc_buf_addf(url, "%%%02X", (unsigned char)key[i])
                                 : !dc_buf_add(url, &key[i], 1))
            return false;
    }
    return !version || dc_buf_add(url, version, dc_pasted_url_len(version));
}

static bool is_endpoint(const char *text)
{
    const char *host = strstr(text, "://");

    return (strncmp(text, "http:", 5) == 0 || strncmp(text, "https:", 6) == 0) && host &&
           host[3] && host[3] != '/';
}

static bool has_key(const char *word)
{
    const char *bucket = word + strlen(CLI_S3_SCHEME), *slash = strchr(bucket, '/');

    return slash && slash > bucket && slash[1];
}

/* Into url: the endpoint, or the scheme where there is none. */
static int add_endpoint(struct dc_buf *url, const char *endpoint, const char *scheme,
                        const char *variable, struct dc_err *err)
{
    size_t len = endpoint ? strlen(endpoint) : 0;

    if (len > 0 && !is_endpoint(endpoint))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the endpoint is \"%.80s\"; expected http://HOST or https://HOST, in %s",
                       endpoint, variable);
    while (len > 0 && endpoint[len - 1] == '/')
        len--;
    if (len > 0)
        (void)dc_buf_addf(url, "%.2s+%.*s/", scheme, (int)len, endpoint);
    else
        (void)dc_buf_adds(url, scheme);
    return 0;
}

static int make_url(const char *word, char **ret, struct dc_err *err)
{
    DC_AUTO(cli_aws_done) struct cli_aws aws = {0};
    dc_autobuf struct dc_buf url = DC_BUF(URL_MAX);
    bool google = is_google(word);
    int rc = google ? add_endpoint(&url, getenv(EMULATOR), CLI_GOOGLE_SCHEME, EMULATOR, err)
                    : cli_aws_read(&aws, err);

    if (rc == 0 && !google)
        rc = add_endpoint(&url, aws.endpoint, CLI_S3_SCHEME, "AWS_ENDPOINT_URL", err);
    if (rc != 0)
        return -1;
    (void)add_key(&url, word + strlen(CLI_S3_SCHEME));
    if (aws.region)
        (void)dc_buf_addf(&url, "#%s", aws.region);
    *ret = dc_buf_steal(&url);
    return *ret ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "the url is too long");
}

int cli_object_take(const char *word, struct cli_source *src, struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url url = {0};

    if (!has_key(word))
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%s\" names no object; expected %sBUCKET/OBJECT",
                       word, is_google(word) ? CLI_GOOGLE_SCHEME : CLI_S3_SCHEME);
    if (make_url(word, &src->path, err) != 0 || dc_object_url_parse(src->path, &url, err) != 0)
        return -1;
    src->spec.kind = DC_SOURCE_HTTP;
    src->spec.url = src->path;
    (void)snprintf(src->name, sizeof src->name, "%.*s", (int)strcspn(word, "?"), word);
    return 0;
}

/* The token is a header that is signed like the others. */
static int add_token(const char *token, struct cli_source *src, struct dc_err *err)
{
    size_t n = 0;

    while (src->spec.headers && src->spec.headers[n])
        n++;
    src->headers = calloc(n + 2, sizeof *src->headers);
    src->token = dc_asprintf("x-amz-security-token: %s", token);
    if (!src->headers || !src->token)
        return dc_fail(err, DC_NO_MEMORY, 0, "session token");
    src->headers[0] = src->token;
    for (size_t i = 0; i < n; i++)
        src->headers[i + 1] = src->spec.headers[i];
    src->spec.headers = src->headers;
    return 0;
}

/* The file of a service account's key, whose place Google's tools take from this variable. */
static int read_google_key(struct cli_source *src, struct dc_err *err)
{
    const char *path = getenv("GOOGLE_APPLICATION_CREDENTIALS");
    dc_autoclose int fd = -1;

    if (!path || !path[0])
        return 0;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    src->password = calloc(1, KEY_FILE_MAX + 1);
    if (!src->password)
        return dc_fail(err, DC_NO_MEMORY, 0, "%s", path);
    errno = 0;
    size_t n = fd < 0 ? 0 : dc_file_read_at(fd, src->password, KEY_FILE_MAX, 0);
    if (n == 0 || n == KEY_FILE_MAX)
        return dc_fail(err, DC_BAD_INPUT, errno,
                       "%s, which GOOGLE_APPLICATION_CREDENTIALS names, is no key", path);
    src->spec.password = src->password;
    return 0;
}

int cli_object_login(const struct cli_settings *s, struct cli_source *src, struct dc_err *err)
{
    DC_AUTO(cli_aws_done) struct cli_aws aws = {0};

    if (s->user || src->spec.kind != DC_SOURCE_HTTP || !dc_object_url_is(src->spec.url))
        return 0;
    if (strncmp(src->spec.url, "gs", 2) == 0)
        return read_google_key(src, err);
    if (cli_aws_read(&aws, err) != 0 || (aws.token && add_token(aws.token, src, err) != 0))
        return -1;
    src->spec.user = src->user = dc_steal(aws.key_id);
    src->spec.password = src->password = dc_steal(aws.secret);
    return 0;
}
