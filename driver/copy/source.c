// SPDX-License-Identifier: Apache-2.0
/* copy/source.c - parses the SOURCE argument and finds its credentials. */
#include "copy/arguments.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "age/keys.h"
#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "copy/aws_settings.h"
#include "copy/report.h"
#include "copy/web_identity.h"
#include "decant/cleanup.h"
#include "files/file_options.h"
#include "location/source_kinds.h"
#include "net/address_policy.h"
#include "net/http.h"
#include "net/user_header.h"
#include "registry/reference.h"

/* --- SOURCE is an object in a bucket --- */

#define URL_MAX      (16 * DC_KIB)
#define KEY_FILE_MAX (64 * DC_KIB)
/* The variable that points Google's libraries to a test server. */
#define EMULATOR "STORAGE_EMULATOR_HOST"

static bool is_google(const char *word)
{
    return strncasecmp(word, COPY_GOOGLE_SCHEME, strlen(COPY_GOOGLE_SCHEME)) == 0;
}

/*
 * Other tools take a key literally, whereas a URL would be decoded. Only "%25" is documented to
 * mean something here, so any other escape could refer to either of two keys.
 */
static int check_escapes(const char *key, size_t len, struct dc_err *err)
{
    for (const char *c = key; c + 2 < key + len; c++) {
        if (c[0] == '%' && isxdigit((unsigned char)c[1]) && isxdigit((unsigned char)c[2]) &&
            !dc_starts_with(c, "%25"))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "%.3s in the URL could be an escape or part of the key; write the "
                           "character that it stands for, or %%25%.2s for a literal %.3s",
                           c, c + 1, c);
    }
    return 0;
}

/* Appends an object key, escaping '?' and '#' except in a trailing version query. */
static int add_key(struct dc_buf *url, const char *key, struct dc_err *err)
{
    const char *s3 = strstr(key, "?versionId="), *google = strstr(key, "?generation=");
    const char *version = s3 ? s3 : google;
    size_t len = version ? (size_t)(version - key) : dc_pasted_url_len(key);

    if (check_escapes(key, len, err) != 0 ||
        (!version && dc_object_url_check_end(key, err) != 0))
        return -1;
    for (size_t i = 0; i < len; i++) {
        if (strchr("?#", key[i]))
            (void)dc_buf_addf(url, "%%%02X", (unsigned char)key[i]);
        else
            (void)dc_buf_add(url, &key[i], 1);
    }
    if (version)
        (void)dc_buf_add(url, version, dc_pasted_url_len(version));
    return 0;
}

static bool is_endpoint(const char *text)
{
    const char *host = strstr(text, "://");

    return (strncmp(text, "http:", 5) == 0 || strncmp(text, "https:", 6) == 0) && host &&
           host[3] && host[3] != '/';
}

static bool has_key(const char *word)
{
    const char *bucket = word + strlen(COPY_S3_SCHEME), *slash = strchr(bucket, '/');

    return slash && slash > bucket && slash[1];
}

/* Starts url with the custom endpoint or, if there is none, with the plain scheme. */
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
    DC_AUTO(copy_aws_done) struct copy_aws aws = {0};
    dc_autobuf struct dc_buf url = DC_BUF(URL_MAX);
    bool google = is_google(word);
    int rc = google ? add_endpoint(&url, getenv(EMULATOR), COPY_GOOGLE_SCHEME, EMULATOR, err)
                    : copy_aws_read(&aws, err);

    if (rc == 0 && !google)
        rc = add_endpoint(&url, aws.endpoint, COPY_S3_SCHEME, "AWS_ENDPOINT_URL", err);
    if (rc != 0 || add_key(&url, word + strlen(COPY_S3_SCHEME), err) != 0)
        return -1;
    if (aws.region)
        (void)dc_buf_addf(&url, "#%s", aws.region);
    *ret = dc_buf_steal(&url);
    return *ret ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "the URL is too long");
}

int copy_parse_object_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url url = {0};

    if (!has_key(word) && !src->has_files)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"%s\" does not specify an object; expected %sBUCKET/OBJECT", word,
                       is_google(word) ? COPY_GOOGLE_SCHEME : COPY_S3_SCHEME);
    if (make_url(word, &src->path, err) != 0 ||
        (src->has_files ? dc_prefix_url_parse : dc_object_url_parse)(src->path, &url, err) != 0)
        return -1;
    src->spec.kind = DC_SOURCE_HTTP;
    src->spec.url = src->path;
    (void)snprintf(src->name, sizeof src->name, "%.*s", (int)strcspn(word, "?"), word);
    return 0;
}

/* The session token is sent as an ordinary signed header. */
void copy_add_session_token(const char *token, struct copy_source *src)
{
    size_t n = 0;

    while (src->spec.headers && src->spec.headers[n])
        n++;
    src->headers = dc_xcalloc(n + 2, sizeof *src->headers);
    src->token = dc_xasprintf("x-amz-security-token: %s", token);
    src->headers[0] = src->token;
    for (size_t i = 0; i < n; i++)
        src->headers[i + 1] = src->spec.headers[i];
    src->spec.headers = src->headers;
}

/*
 * Suggests gcloud's stored credentials instead of using them automatically, because expired
 * ones would block access even to public objects.
 */
static void suggest_gcloud_credentials(struct copy_source *src)
{
    const char *home = getenv("HOME");
    dc_autofree char *path =
        home ? dc_xasprintf("%s/.config/gcloud/application_default_credentials.json", home)
             : NULL;

    if (path && access(path, F_OK) == 0)
        (void)snprintf(src->credentials_hint, sizeof src->credentials_hint,
                       "to use gcloud's credentials, set GOOGLE_APPLICATION_CREDENTIALS=%.400s",
                       path);
}

/* Reads the key file named by GOOGLE_APPLICATION_CREDENTIALS, as Google's tools do. */
static int read_google_key(struct copy_source *src, struct dc_err *err)
{
    const char *path = getenv("GOOGLE_APPLICATION_CREDENTIALS");
    dc_autoclose int fd = -1;

    if (!path || !path[0]) {
        suggest_gcloud_credentials(src);
        return 0;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    src->password = dc_xcalloc(1, KEY_FILE_MAX + 1);
    errno = 0;
    size_t n = fd < 0 ? 0 : dc_file_read_at(fd, src->password, KEY_FILE_MAX, 0);
    if (n == 0 || n == KEY_FILE_MAX)
        return dc_fail(err, DC_BAD_INPUT, errno,
                       "%s, from GOOGLE_APPLICATION_CREDENTIALS, is not a service account key",
                       path);
    src->spec.password = src->password;
    return 0;
}

/*
 * Obtains temporary keys with a web identity. The initial keys are stored like static ones, but
 * requests use the latest renewal.
 */
static int use_web_identity(struct copy_aws *aws, struct copy_source *src, struct dc_err *err)
{
    DC_AUTO(dc_session_credentials_done) struct dc_session_credentials first = {0};

    if (copy_web_identity_open(aws->region, src->spec.ca_pem, &src->identity, err) != 0)
        return -1;
    src->spec.login = copy_web_identity_credentials(src->identity);
    if (dc_temporary_credentials_get(src->spec.login, &first, err) != 0)
        return -1;
    dc_secret_free(&aws->token);
    aws->key_id = dc_xstrdup(first.user);
    aws->secret = dc_xstrdup(first.password);
    aws->token = dc_xstrdup(strchr(first.header, ' ') + 1);
    return 0;
}

/*
 * Obtains keys from a web identity or a helper program. If the token exchange fails, tries the
 * AWS CLI, which supports more settings.
 */
static int obtain_aws_keys(struct copy_aws *aws, struct copy_source *src, struct dc_err *err)
{
    struct dc_err ignored = {0};

    if (!copy_has_web_identity())
        return copy_aws_run_credential_helper(aws, err);
    if (use_web_identity(aws, src, err) == 0)
        return 0;
    return !src->identity && copy_aws_run_credential_helper(aws, &ignored) == 0 ? 0 : -1;
}

int copy_load_bucket_credentials(const struct copy_settings *s, struct copy_source *src,
                                 struct dc_err *err)
{
    DC_AUTO(copy_aws_done) struct copy_aws aws = {0};
    struct dc_err why = {0}; /* Not fatal, since public objects need no keys. */

    if (s->user || !dc_source_has_trait(&src->spec, DC_TRAIT_WEB) ||
        !dc_is_object_url(src->spec.url))
        return 0;
    if (strncmp(src->spec.url, "gs", 2) == 0)
        return read_google_key(src, err);
    if (copy_aws_read(&aws, err) != 0)
        return -1;
    /*
     * Warn immediately, because without the profile's endpoint the next error would come from
     * the wrong store.
     */
    if (copy_aws_check_profile(&aws, &why) != 0)
        copy_print_line(stderr, "decant: %s", why.msg);
    dc_err_clear(&why);
    if (!aws.key_id && obtain_aws_keys(&aws, src, &why) != 0)
        (void)snprintf(src->credentials_hint, sizeof src->credentials_hint,
                       "no keys were sent: %.480s", why.msg);
    if (aws.token)
        copy_add_session_token(aws.token, src);
    src->spec.user = src->user = dc_steal(aws.key_id);
    src->spec.password = src->password = dc_steal(aws.secret);
    return 0;
}

/* --- Any SOURCE --- */

/* Ample, since a bundle of all public CAs is about 250 KB. */
#define CA_MAX (4 * DC_MIB)

static bool has_prefix(const char *text, const char *with)
{
    return strncasecmp(text, with, strlen(with)) == 0;
}

/* Parses a URL argument. src->spec.kind must already match its scheme. */
static int parse_url_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    DC_AUTO(dc_location_done) struct dc_location location = {0};

    src->spec.url = word;
    if (dc_location_parse(&src->spec, &location, err) != 0)
        return dc_wrap(err, "SOURCE");
    memcpy(src->name, location.name, sizeof src->name);
    return 0;
}

static int parse_file_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    const char *path = word;

    if (has_prefix(word, "file:"))
        path += strlen("file:");
    else if (strstr(word, "://"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "SOURCE \"%s\": expected http://, https://, s3://, gs://, docker://, "
                       "hf://, nbd://, file: or a "
                       "path",
                       word);
    if (strncmp(path, "//", 2) == 0 && path != word) {
        /* A file: URL may have an empty host or "localhost" (RFC 8089, section 2). */
        path += has_prefix(path, "//localhost/") ? strlen("//localhost") : 2;
        if (path[0] != '/')
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "SOURCE \"%s\" includes a host; expected file:///PATH or file:PATH",
                           word);
    }
    if (path[0] == '\0')
        return dc_fail(err, DC_BAD_INPUT, 0, "SOURCE \"%s\" does not specify a file", word);
    /* Percent-decode a file: URL (RFC 8089), unless a file with the literal name exists. */
    if (path != word && strchr(path, '%') && access(path, F_OK) != 0) {
        src->path = dc_url_unescape(path);
        path = src->path ? src->path : path;
    }
    src->spec.kind = DC_SOURCE_FILE;
    src->spec.url = path;
    (void)snprintf(src->name, sizeof src->name, "%s", path);
    return 0;
}

static int parse_stdin_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    (void)word;
    if (isatty(STDIN_FILENO))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "SOURCE -: standard input is a terminal; pipe an image into it");
    src->spec.kind = DC_SOURCE_STREAM;
    src->spec.url = "standard input";
    src->spec.fd = STDIN_FILENO;
    (void)snprintf(src->name, sizeof src->name, "standard input");
    return 0;
}

static int parse_blank_source(const char *word, struct copy_source *src, struct dc_err *err)
{
    uint64_t bytes = 0;

    if (!dc_parse_quantity(word + strlen("blank:"), &bytes) || bytes == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "SOURCE \"%s\": expected blank:SIZE, such as blank:10Gi; for a file "
                       "with this name, use ./%s",
                       word, word);
    src->spec.kind = DC_SOURCE_BLANK;
    src->spec.url = word;
    src->spec.blank_bytes = bytes;
    (void)snprintf(src->name, sizeof src->name, "%s", word);
    return 0;
}

static int parse_user_option(const char *user, struct copy_source *src, struct dc_err *err)
{
    const char *colon = strchr(user, ':'), *password = getenv("DECANT_PASSWORD");

    if (dc_source_has_trait(&src->spec, DC_TRAIT_TREE))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--user cannot be used with " DC_HUB_SCHEME "; set HF_TOKEN instead");
    if (colon)
        password = colon + 1;
    if (!password)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "--user %s: the password is missing; set the environment variable DECANT_PASSWORD",
            user);
    src->user = dc_xstrndup(user, strcspn(user, ":"));
    src->password = dc_xstrdup(password);
    dc_pasted_trim(src->password);
    if (dc_pasted_check(src->password, err) != 0)
        return dc_wrap(err, "the password of --user");
    src->spec.user = src->user;
    src->spec.password = src->password;
    return 0;
}

static int load_ca_file(const char *path, struct copy_source *src, struct dc_err *err)
{
    dc_autobuf struct dc_buf pem = DC_BUF(CA_MAX);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    char piece[4096];
    ssize_t n = fd < 0 ? -1 : 0;

    while (fd >= 0 && (n = read(fd, piece, sizeof piece)) > 0) {
        if (!dc_buf_add(&pem, piece, (size_t)n))
            return dc_fail(err, DC_BAD_INPUT, 0, "--ca-file %s is larger than 4 MiB", path);
    }
    if (n < 0)
        return dc_fail(err, DC_BAD_INPUT, errno, "--ca-file %s", path);
    dc_autobuf struct dc_buf certificates = DC_BUF(CA_MAX);
    if (pem.data && dc_pasted_certificates(pem.data, &certificates, err) != 0)
        return dc_wrap(err, "--ca-file %s", path);
    if (certificates.len == 0)
        return dc_fail(err, DC_BAD_INPUT, 0, "--ca-file %s contains no PEM certificate", path);
    src->ca_pem = dc_buf_steal(&certificates);
    src->spec.ca_pem = src->ca_pem;
    return src->ca_pem ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "certificates");
}

static int check_headers(const struct dc_opt_list *headers, struct dc_err *err)
{
    for (size_t i = 0; i < headers->n; i++) {
        size_t name = strcspn(headers->item[i], ": \t\r\n");

        if (name == 0 || headers->item[i][name] != ':' || strpbrk(headers->item[i], "\r\n"))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--header number %zu is not of the form \"Name: value\"", i + 1);
        if (dc_header_check(headers->item[i], err) != 0)
            return dc_wrap(err, "--header number %zu", i + 1);
    }
    return 0;
}

static int check_cidr_option(const char *option, const struct dc_opt_list *blocks,
                             struct dc_err *err)
{
    struct dc_addresses *parsed = NULL;

    if (dc_addresses_new(blocks->item, NULL, &parsed, err) != 0)
        return dc_wrap(err, "%s", option);
    dc_addresses_free(parsed);
    return 0;
}

static int apply_web_options(const struct copy_settings *s, struct copy_source *src,
                             struct dc_err *err)
{
    if (check_headers(&s->headers, err) != 0 ||
        check_cidr_option("--allow-address", &s->allow, err) != 0 ||
        check_cidr_option("--deny-address", &s->deny, err) != 0 ||
        (s->user && parse_user_option(s->user, src, err) != 0) ||
        (s->ca_file && load_ca_file(s->ca_file, src, err) != 0))
        return -1;
    if (s->headers.n > 0)
        src->spec.headers = s->headers.item;
    if (s->allow.n > 0)
        src->spec.allow = s->allow.item;
    if (s->deny.n > 0)
        src->spec.deny = s->deny.item;
    src->spec.insecure = s->insecure;
    src->spec.bytes_per_s = s->limit_rate;
    src->spec.single_request = s->single_request;
    src->spec.stall_timeout_s = (uint32_t)s->stall_timeout_s;
    return 0;
}

/*
 * For container images, finds stored credentials and encodes --platform, --disk and
 * --plain-http in the URL.
 */
static int apply_registry_options(const struct copy_settings *s, struct copy_source *src,
                                  struct dc_err *err)
{
    const struct dc_image_choice choice = {.platform = s->platform, .disk = s->disk};
    size_t cap = strlen(src->spec.url) + DC_REGISTRY_URL;
    struct dc_reference image;

    if (!dc_source_has_trait(&src->spec, DC_TRAIT_LAYERS)) {
        src->spec.disk = s->disk;
        return 0;
    }
    if (dc_source_has_trait(&src->spec, DC_TRAIT_WEB) && !s->user) {
        if (dc_reference_parse(src->spec.url, &image, err) != 0)
            return -1;
        copy_load_registry_credentials(&image, src);
    }
    src->path = dc_xmalloc(cap);
    if (dc_reference_add_options(src->spec.url, &choice, s->plain_http, src->path, cap, err) !=
        0)
        return dc_wrap(err, "SOURCE");
    src->spec.url = src->path;
    return 0;
}

static int load_key_file(const char *path, struct copy_source *src, struct dc_err *err)
{
    if (path && dc_age_keys_read(path, &src->key, err) != 0)
        return dc_wrap(err, "--key");
    src->spec.key = src->key;
    return 0;
}

int copy_apply_access_options(const struct copy_settings *s, struct copy_source *src,
                              struct dc_err *err)
{
    return apply_web_options(s, src, err) == 0 ? load_key_file(s->key, src, err) : -1;
}

/* SOURCE forms that exist only on the command line. The first match wins. */
static const struct {
    const char *prefix;
    bool whole; /* The argument must equal the prefix exactly. */
    int (*take)(const char *word, struct copy_source *src, struct dc_err *err);
} kinds[] = {
    {"-", true, parse_stdin_source},
    {"blank:", false, parse_blank_source},
    {COPY_S3_SCHEME, false, copy_parse_object_source},
    {COPY_GOOGLE_SCHEME, false, copy_parse_object_source},
    {DC_HUB_SCHEME, false, copy_parse_hub_source},
    {"", false, parse_file_source},
};

int copy_source_parse(const struct copy_settings *s, struct copy_source *ret,
                      struct dc_err *err)
{
    /* Ignore whitespace and quotes around a URL, as dc_url_parse() does. */
    const char *inside = s->source + strspn(s->source, " \t\r\n\"'");
    bool web = has_prefix(inside, "http://") || has_prefix(inside, "https://");
    const char *word =
        strstr(s->source, "://") ? s->source + strspn(s->source, " \t\r\n") : s->source;
    struct copy_source *src = ret;
    size_t i = 0;

    *src = (struct copy_source){.has_files = copy_wants_files(s)};
    const bool is_url = dc_kind_of_url(web ? inside : word, &src->spec.kind);
    while (!is_url && (kinds[i].whole ? strcmp(word, kinds[i].prefix) != 0
                                      : !has_prefix(word, kinds[i].prefix)))
        i++; /* The last row matches everything. */
    if ((is_url ? parse_url_source : kinds[i].take)(word, src, err) == 0 &&
        copy_apply_access_options(s, src, err) == 0 &&
        copy_load_bucket_credentials(s, src, err) == 0 &&
        apply_registry_options(s, src, err) == 0 && copy_apply_file_options(s, src, err) == 0 &&
        dc_source_stat(&src->spec, &src->file, err) == 0)
        return 0;
    copy_source_done(src);
    return -1;
}

void copy_print_credentials_hint(const struct copy_source *src, const struct dc_err *err)
{
    if (src->credentials_hint[0] && dc_err_http_status(err) != DC_HTTP_PROXY_DENIED &&
        (err->kind == DC_DENIED || err->kind == DC_NOT_FOUND))
        copy_print_line(stderr, "decant: %s", src->credentials_hint);
}

void copy_source_done(struct copy_source *src)
{
    copy_web_identity_close(src->identity);
    dc_secret_free(&src->password);
    dc_secret_free(&src->token);
    dc_secret_free(&src->key);
    free(src->headers);
    free(src->user);
    free(src->ca_pem);
    free(src->path);
    *src = (struct copy_source){0};
}
