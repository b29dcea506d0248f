// SPDX-License-Identifier: Apache-2.0
/* store/s3/request.c - builds S3 requests and interprets error responses. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/crypto/digest.h"
#include "base/crypto/md5.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/pasted_key.h"
#include "base/time/clock.h"
#include "bucket/client.h"
#include "bucket/error_response.h"
#include "bucket/object_url.h"
#include "decant/err.h"
#include "net/http.h"
#include "net/retrying_call.h"
#include "store/object.h"
#include "store/s3/s3.h"
#include "store/store.h"
#include "xml/xml.h"

#define URL_MAX    (32 * DC_KIB)
#define BODY_MAX   (4 * DC_MIB) /* Large enough to list 10,000 parts. */
#define ENCRYPTION "x-amz-server-side-encryption"

enum { OWN_HEADERS = 8, SOURCE_REDIRECTS = 10, SOURCE_STALL_S = 30 };

static struct s3_call *call_of(struct dc_call *http)
{
    return dc_container_of(http, struct s3_call, http);
}

void s3_add_parameter(struct dc_buf *query, const char *name, const char *value)
{
    if (!value)
        return;
    (void)dc_buf_addf(query, "%s%s=", query->len > 0 ? "&" : "", name);
    (void)dc_buf_add_escaped(query, value, "");
}

const char *s3_directory_key(const struct s3_call *s)
{
    return s->directory.data + s->store->base.bucket_len;
}

bool s3_has_code(const struct s3_call *s, const char *code)
{
    return strcmp(s->refusal.code, code) == 0;
}

bool s3_escape_version(const char *id, char ret[DC_VERSION_SIZE])
{
    /* Reject IDs long enough to have been truncated. */
    dc_autobuf struct dc_buf text = DC_BUF(DC_VERSION_SIZE - 2);

    ret[0] = '\0';
    if (!id[0] || !dc_buf_add_escaped(&text, id, ""))
        return false;
    memcpy(ret, text.data, text.len + 1);
    return true;
}

/* --- Requests --- */

static void add_path(const struct s3_call *s, struct dc_buf *path)
{
    const size_t top = s->store->base.bucket_len,
                 in_host = s->store->bucket.url.bucket ? top : 0;

    (void)dc_buf_adds(path, s->action->flags & S3_GOOGLE_API ? "/storage/v1/b/" : "/");
    if (!(s->action->flags & S3_BUCKET_LEVEL)) {
        (void)dc_buf_add_escaped(path, s->directory.data + in_host, "/");
        (void)dc_buf_add_escaped(path, s->call->name, "/");
    } else if (top > in_host) {
        const char *bucket = s->store->bucket.url.path + 1;

        (void)dc_buf_add(path, bucket, strcspn(bucket, "/"));
    }
    (void)dc_buf_adds(path, s->action->flags & S3_GOOGLE_API ? "/o" : "");
}

static int set_body(struct s3_call *s, struct dc_http_spec *ask, struct dc_err *err)
{
    struct dc_store_body body = s->call->body;

    ask->s3_body = body.sha256 ? body.sha256 + strlen("sha256:") : NULL;
    if (s->action->add_body) {
        dc_buf_reset(&s->body);
        s->body.max = BODY_MAX;
        s->action->add_body(s, &s->body);
        if (s->body.failed)
            return dc_fail(err, DC_NO_MEMORY, 0, "request to the store");
        body = (struct dc_store_body){.data = s->body.data, .len = s->body.len};
        ask->s3_body = s->body_sha256;
        if (dc_sha256_hex(body.data, body.len, s->body_sha256, err) != 0)
            return -1;
    }
    s->http.body = body.data;
    s->http.stream = body.stream;
    ask->send_bytes = s->http.len = body.len;
    ask->large_body = body.len > 0 || s->http.read || s->store->base.access.is_source;
    return 0;
}

/*
 * Builds the Content-MD5 header if the MD5 is available. Otherwise the body is still protected
 * by the SHA-256 in the signature.
 */
static int make_md5_header(struct s3_call *s, struct dc_err *err)
{
    char md5[DC_DIGEST_TEXT], sum[DC_MD5_BASE64];

    (void)snprintf(md5, sizeof md5, "%s", s->call->body.md5 ? s->call->body.md5 : "");
    if (!md5[0] && !s->http.stream && dc_md5_of(s->http.body, s->http.len, md5, err) != 0)
        return -1;
    if (!md5[0])
        return 0;
    dc_md5_to_base64(md5, sum);
    (void)snprintf(s->checksum, sizeof s->checksum, "Content-MD5: %s", sum);
    return 0;
}

static int make_checksum_header(struct s3_call *s, struct dc_err *err)
{
    const unsigned flags = s->action->flags;
    uint8_t bytes[DC_SHA256_BYTES];
    char sum[DC_SHA256_BASE64];

    s->checksum[0] = '\0';
    s->has_sha256 = !s->store->base.wants_md5 && (flags & (S3_CHECKED | S3_CREATES));
    if (!s->has_sha256)
        return flags & (S3_CHECKED | S3_SETTING) ? make_md5_header(s, err) : 0;
    if (!(flags & S3_CHECKED)) {
        (void)snprintf(s->checksum, sizeof s->checksum, "x-amz-checksum-algorithm: SHA256");
        return 0;
    }
    dc_sha256_bytes(s->call->body.sha256, bytes);
    dc_sha256_to_base64(bytes, sum);
    (void)snprintf(s->checksum, sizeof s->checksum, "x-amz-checksum-sha256: %s", sum);
    return 0;
}

/*
 * Matches the server-side encryption headers, other than SSE-C, which stores reject unless the
 * request creates an object.
 */
static bool is_create_only_header(const char *header)
{
    return strncasecmp(header, ENCRYPTION, strlen(ENCRYPTION)) == 0 &&
           strncasecmp(header, ENCRYPTION "-customer", strlen(ENCRYPTION "-customer")) != 0;
}

static void add_own_headers(struct s3_call *s, const char **next)
{
    const struct dc_store_call *c = s->call;
    char until[DC_RFC3339_SIZE];

    if (c->if_absent)
        *next++ = "If-None-Match: *";
    if (c->wants_checksum)
        *next++ = DC_BUCKET_CHECKSUM_MODE_HEADER;
    if (s->action->add_body)
        *next++ = "Content-Type: application/xml";
    if (s->checksum[0])
        *next++ = s->checksum;
    /* Google responds with 411 if Content-Length is missing. */
    if ((s->action->flags & S3_CREATES) && s->http.len == 0)
        *next++ = "Content-Length: 0";
    if ((s->action->flags & S3_CREATES) && c->lock.until_s > 0) {
        dc_clock_rfc3339(c->lock.until_s * 1000, false, until);
        (void)snprintf(s->lock_mode, sizeof s->lock_mode, "x-amz-object-lock-mode: %s",
                       dc_object_lock_mode(&c->lock));
        (void)snprintf(s->lock_date, sizeof s->lock_date,
                       "x-amz-object-lock-retain-until-date: %s", until);
        *next++ = s->lock_mode;
        *next++ = s->lock_date;
    }
    *next = NULL;
}

static int set_headers(struct s3_call *s, struct dc_err *err)
{
    size_t n = 0;

    for (const char *const *given = s->store->bucket.credentials->headers; given && *given;
         given++) {
        if (n == S3_HEADERS_MAX - OWN_HEADERS)
            return dc_fail(err, DC_BAD_INPUT, 0, "too many headers; limit: %zu", n);
        if ((s->action->flags & S3_CREATES) || !is_create_only_header(*given))
            s->headers[n++] = *given;
    }
    if (make_checksum_header(s, err) != 0)
        return -1;
    add_own_headers(s, s->headers + n);
    return 0;
}

int s3_prepare_request(struct dc_call *http, struct dc_http_spec *ask, struct dc_err *err)
{
    struct s3_call *s = call_of(http);
    dc_autobuf struct dc_buf path = DC_BUF(URL_MAX), query = DC_BUF(URL_MAX);
    struct dc_object_url to = s->store->bucket.url;

    s->refusal = (struct dc_bucket_error){0};
    dc_buf_reset(&s->directory);
    s->directory.max = URL_MAX;
    if (!dc_store_add_directory(s->call, &s->directory))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is expected next to the url's prefix, but the url has no prefix",
                       dc_store_show(s->call));
    if (s->directory.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    add_path(s, &path);
    if (s->action->add_query)
        s->action->add_query(s, &query);
    if (path.failed || query.failed)
        return dc_fail(err, DC_BAD_INPUT, 0, "%s: the url is too long", dc_store_show(s->call));
    if (set_body(s, ask, err) != 0 || set_headers(s, err) != 0)
        return -1;
    if (s->store->base.access.is_source) {
        ask->max_redirects = SOURCE_REDIRECTS;
        ask->stall_timeout_s = SOURCE_STALL_S;
    }
    if (s->action->prepare)
        s->action->prepare(s, ask);
    ask->headers = s->headers;
    to.path = path.data;
    to.query = query.data;
    return dc_bucket_prepare_request(&s->store->bucket, to, &s->request, ask, err);
}

/* --- Responses --- */

/* Returns whether the body was corrupted in transit, in which case it is sent again. */
static bool is_checksum_mismatch(const struct s3_call *s)
{
    return s3_has_code(s, "BadDigest") || s3_has_code(s, "XAmzContentSHA256Mismatch") ||
           s3_has_code(s, "XAmzContentChecksumMismatch");
}

/*
 * Returns whether the store rejected the SHA-256 checksum header. Cloudflare R2 responds with
 * 501 for parts. Others respond with a 400 that names the header, as AWS does if the upload was
 * started without it. A 501 may instead refer to If-None-Match.
 */
static bool refuses_sha256(const struct s3_call *s)
{
    /* Not our text: stores have no error code for this, so match their message. */
    const bool names_it = strcasestr(s->refusal.message, "checksum");

    if (!s->has_sha256 || is_checksum_mismatch(s))
        return false;
    if (s->http.status == S3_NOT_IMPLEMENTED)
        return names_it || !s->call->if_absent;
    return s->http.status == S3_BAD_REQUEST && names_it;
}

static void explain_denial(const struct s3_call *s, struct dc_err *err)
{
    const struct dc_store_call *c = s->call;
    const bool locks = (s->action->flags & S3_CREATES) && c->lock.until_s > 0;
    const bool of_version = c->version[0] && c->op <= DC_STORE_DELETE;

    (void)dc_fail(
        err, DC_DENIED, 0, "%s: the store denies access; %s %s%s%s%s", dc_store_show(c),
        dc_bucket_has_credentials(&s->store->bucket) ? "allow" : "provide credentials with",
        s->action->permission, of_version ? "Version" : "",
        locks ? " and s3:PutObjectRetention" : "",
        dc_bucket_has_credentials(&s->store->bucket) ? " to these credentials" : "");
    if (s->refusal.code[0])
        dc_err_append(err, " (%s: %s)", s->refusal.code, s->refusal.message);
}

static void explain_status(const struct s3_call *s, struct dc_err *err)
{
    const int status = s->http.status;
    const bool passes = status == 408 || status == 429 || status >= 500;

    if (status == 401 || status == 403)
        explain_denial(s, err);
    else if (status == 404 && s->call->op == DC_STORE_STAT) /* HEAD has no error body. */
        (void)dc_fail(err, DC_NOT_FOUND, 0, "%s: the bucket has no such object",
                      dc_store_show(s->call));
    else if (passes)
        (void)dc_fail(err, DC_REMOTE, 0, "%s: the server answers %d; %s",
                      dc_store_show(s->call), status,
                      status == S3_NOT_IMPLEMENTED ? "it does not support this request"
                                                   : "it is unavailable or overloaded");
    else
        (void)dc_fail(err, status == 404 ? DC_NOT_FOUND : DC_BAD_INPUT, 0,
                      "%s: the server answers %d; %s", dc_store_show(s->call), status,
                      s->action->flags & S3_GOOGLE_API ? "check the url"
                                                       : "expected an S3 store");
}

bool s3_handle_error_status(struct dc_call *http, struct dc_err *err)
{
    struct s3_call *s = call_of(http);
    struct dc_bucket *bucket = &s->store->bucket;
    const char *name = dc_store_show(s->call);
    char region[DC_REGION_SIZE];

    dc_bucket_error_parse(dc_call_text(http), &s->refusal);
    dc_bucket_read_region(http->status, http->region, http->location, region);
    if (dc_bucket_should_retry(bucket, &s->request, http->status, region, &s->refusal)) {
        s->wants_token = dc_bucket_needs_token(bucket);
        if (!s->wants_token)
            return true;
    }
    if (refuses_sha256(s)) {
        s->store->base.wants_md5 = true;
        return true;
    }
    if (is_checksum_mismatch(s)) {
        (void)dc_fail(err, DC_REMOTE, 0, "%s: the store received damaged data (%s)", name,
                      s->refusal.code);
    } else if (s3_has_code(s, "ConditionalRequestConflict")) {
        (void)dc_fail(err, DC_REMOTE, 0,
                      "%s: another client is writing it at the same time (%s)", name,
                      s->refusal.code);
    } else if (s3_has_code(s, "AccessDenied")) {
        explain_denial(s, err);
    } else {
        explain_status(s, err);
        dc_bucket_error_explain(&s->refusal, name, dc_bucket_has_credentials(bucket), err);
    }
    (void)dc_err_set_http_status(err, http->status);
    dc_explain_pasted_key(bucket->credentials->user, bucket->credentials->password, err);
    if (http->status == S3_NOT_IMPLEMENTED)
        err->sys = DC_HTTP_PERSISTENT_ERROR;
    return false;
}

static bool response_confirms_success(const struct s3_call *s)
{
    const struct s3_action *a = s->action;
    const struct dc_xml_element *enough =
        a->sufficient_element ? dc_xml_child(s->response.root, a->sufficient_element) : NULL;

    if (!a->document)
        return !(a->flags & S3_CHECKED) || s->http.etag[0];
    return (enough && enough->is_whole) ||
           (s->response.is_whole &&
            (dc_xml_is(s->response.root, a->document) ||
             (a->other_document && dc_xml_is(s->response.root, a->other_document))));
}

/*
 * A store may send "200 OK" before doing the work, followed by whitespace to keep the
 * connection alive, and then by an error or nothing.
 */
int s3_check_response(struct dc_call *http, struct dc_err *err)
{
    struct s3_call *s = call_of(http);
    const char *name = dc_store_show(s->call), *text = dc_call_text(http);

    text += strspn(text, " \t\r\n"); /* Expat rejects whitespace before the XML declaration. */
    dc_xml_done(&s->response);
    s->response = dc_xml_parse(text);
    if (response_confirms_success(s))
        return 0;
    dc_bucket_error_parse(text, &s->refusal);
    if (s->refusal.code[0])
        return dc_fail(err, DC_REMOTE, 0, "%s: the store reported an error (%s: %s); try again",
                       name, s->refusal.code, s->refusal.message);
    if (strcasestr(text, "<html"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: the response is a web page; is this an S3 store?", name);
    if ((s->action->flags & S3_BUCKET_LEVEL) &&
        (s->response.is_whole || (text[0] && !strchr(text, '<'))))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: the server's response is not a listing of the prefix; expected a "
                       "url like https://ENDPOINT/BUCKET/PREFIX/",
                       name);
    /* Do not retry listing uploads, since a push can proceed without the list. */
    return dc_fail(err, s->call->op == DC_STORE_LIST_UPLOADS ? DC_UNSUPPORTED : DC_REMOTE, 0,
                   "%s: the store's response is empty or truncated; expected %s. Try again",
                   name, s->action->document ? s->action->document : "an ETag");
}

int s3_parse_object_headers(struct s3_call *s, struct dc_err *err)
{
    const struct dc_call *http = &s->http;
    struct dc_object *o = &s->call->object;
    struct tm date = {0};

    (void)err;
    *o = (struct dc_object){.size = (uint64_t)DC_MAX(http->length, 0),
                            .algorithm = http->sha256[0] ? "sha256" : NULL,
                            .lacks_size = http->length < 0};
    memcpy(o->etag, http->etag, sizeof o->etag);
    memcpy(o->modified, http->modified, sizeof o->modified);
    memcpy(o->checksum, http->sha256, sizeof o->checksum);
    if (strptime(http->modified, "%a, %d %b %Y %H:%M:%S", &date))
        o->modified_ms = (int64_t)timegm(&date) * 1000;
    /*
     * Ignore the version ID "null". It marks an unversioned object, which the next write
     * replaces.
     */
    (void)s3_escape_version(strcmp(http->version, "null") == 0 ? "" : http->version,
                            o->version);
    return 0;
}
