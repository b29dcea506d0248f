// SPDX-License-Identifier: Apache-2.0
/* push/bucket_call.c - requests to an S3 store about one object. */
#include "push/bucket_call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/md5.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "bucket/xml.h"
#include "decant/cleanup.h"
#include "net/url.h"

#define USUAL_REGION \
    "us-east-1" /* what stores without regions expect, and Amazon to begin with */
enum { MAX_MOVES = 3, STATUS_BAD_REQUEST = 400, STATUS_NOT_IMPLEMENTED = 501 };
enum { OWN_HEADERS = 5 }; /* with the NULL */

static struct dc_bucket *bucket_of(const struct dc_call *c)
{
    return dc_container_of(c->server, struct dc_bucket, server);
}

static struct dc_bucket_call *bucket_call_of(struct dc_call *c)
{
    return dc_container_of(c, struct dc_bucket_call, call);
}

static const char *signed_region(const struct dc_bucket *b)
{
    return b->url.region[0] ? b->url.region : USUAL_REGION;
}

/* --- What is asked --- */

bool dc_bucket_is_in_path(const struct dc_bucket *b)
{
    return b->url.origin && !b->in_host && strchr(b->url.path + 1, '/');
}

static bool is_reading(const struct dc_bucket_call *c)
{
    return strcmp(c->call.method, "GET") == 0 || strcmp(c->call.method, "HEAD") == 0;
}

static bool reads_version(const struct dc_bucket *b, const struct dc_bucket_call *c)
{
    return b->version[0] && !c->about_bucket && !c->query[0] && is_reading(c);
}

static char *make_url(const struct dc_bucket *b, const struct dc_bucket_call *c)
{
    struct dc_object_url url = b->url;
    dc_autofree char *bucket = NULL;
    char version[sizeof "versionId=" + DC_VERSION_SIZE];

    if (c->about_bucket) {
        bucket =
            strndup(url.path, dc_bucket_is_in_path(b) ? 1 + strcspn(url.path + 1, "/") : 1);
        if (!bucket)
            return NULL;
        url.path = bucket;
    }
    (void)snprintf(version, sizeof version, "versionId=%s", b->version);
    url.query = reads_version(b, c) ? version : c->query;
    return dc_object_request_url(&url);
}

/* Without an MD5 the signature covers the body, by its SHA-256. */
static int make_md5_header(struct dc_bucket_call *c, struct dc_err *err)
{
    char md5[DC_DIGEST_TEXT], sum[DC_MD5_BASE64];

    (void)snprintf(md5, sizeof md5, "%s", c->md5 ? c->md5 : "");
    if (!md5[0] && !c->call.stream && dc_md5_of(c->call.body, c->call.len, md5, err) != 0)
        return -1;
    if (!md5[0])
        return 0;
    dc_md5_to_base64(md5, sum);
    (void)snprintf(c->checksum, sizeof c->checksum, "Content-MD5: %s", sum);
    return 0;
}

static int make_checksum_header(const struct dc_bucket *b, struct dc_bucket_call *c,
                                struct dc_err *err)
{
    uint8_t bytes[DC_SHA256_BYTES];
    char sum[DC_SHA256_BASE64];

    c->checksum[0] = '\0';
    c->has_sha256 = !b->no_sha256 && (c->checked || c->begins_parts);
    if (!c->has_sha256)
        return c->checked || c->is_setting ? make_md5_header(c, err) : 0;
    if (c->begins_parts) {
        (void)snprintf(c->checksum, sizeof c->checksum, "x-amz-checksum-algorithm: SHA256");
        return 0;
    }
    dc_sha256_bytes(c->digest, bytes);
    dc_sha256_to_base64(bytes, sum);
    (void)snprintf(c->checksum, sizeof c->checksum, "x-amz-checksum-sha256: %s", sum);
    return 0;
}

static int set_headers(const struct dc_bucket *b, struct dc_bucket_call *c, struct dc_err *err)
{
    const char *const *login = b->login->headers;
    size_t n = 0;

    for (; login && login[n]; n++) {
        if (n + OWN_HEADERS > DC_BUCKET_HEADERS - 1)
            return dc_fail(err, DC_BAD_INPUT, 0, "too many headers; limit: %d",
                           DC_BUCKET_HEADERS - OWN_HEADERS);
        c->headers[n] = login[n];
    }
    if (c->header)
        c->headers[n++] = c->header;
    if (make_checksum_header(b, c, err) != 0)
        return -1;
    if (c->checksum[0])
        c->headers[n++] = c->checksum;
    if (c->creates && b->lock.until_s > 0) {
        char until[DC_RFC3339_SIZE];

        dc_clock_rfc3339(b->lock.until_s * 1000, false, until);
        (void)snprintf(c->lock_mode, sizeof c->lock_mode, "x-amz-object-lock-mode: %s",
                       dc_object_lock_mode(&b->lock));
        (void)snprintf(c->lock_date, sizeof c->lock_date,
                       "x-amz-object-lock-retain-until-date: %s", until);
        c->headers[n++] = c->lock_mode;
        c->headers[n++] = c->lock_date;
    }
    c->headers[n] = NULL;
    return 0;
}

static int address(struct dc_call *call, struct dc_http_spec *ask, struct dc_err *err)
{
    struct dc_bucket_call *c = bucket_call_of(call);
    const struct dc_bucket *b = bucket_of(call);

    free(c->url);
    c->url = c->query ? make_url(b, c) : NULL;
    if (!c->url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    if (set_headers(b, c, err) != 0)
        return -1;
    ask->url = c->url;
    ask->headers = c->headers;
    if (!b->login->user)
        return 0;
    ask->user = b->login->user;
    ask->password = b->login->password;
    ask->login = b->login->login;
    ask->s3_region = signed_region(b);
    ask->s3_body = c->digest[0] ? c->digest + strlen("sha256:") : NULL;
    return 0;
}

/* --- What is answered --- */

/* Amazon names the region in a header, other stores in the body. */
static bool is_elsewhere(struct dc_bucket *b, const struct dc_call *call,
                         const struct dc_refusal *why)
{
    const char *region = call->region[0] ? call->region : why->region;

    if (b->moves == MAX_MOVES || strcmp(region, signed_region(b)) == 0 ||
        !dc_object_url_move(&b->url, region))
        return false;
    b->moves++;
    return true;
}

static void explain_status(const struct dc_bucket *b, int status, struct dc_err *err)
{
    enum dc_err_kind kind = DC_BAD_INPUT;

    if (status == 408 || status == 429 || status >= 500)
        kind = DC_REMOTE;
    else if (status == 401 || status == 403)
        kind = DC_DENIED;
    else if (status == 404)
        kind = DC_NOT_FOUND;
    (void)dc_fail(err, kind, 0, "%s: the server answers %d; expected an S3 store", b->name,
                  status);
}

/* Bytes that were damaged on the way are sent again. */
static bool is_damage(const char *code)
{
    static const char *const codes[] = {"BadDigest", "XAmzContentSHA256Mismatch",
                                        "XAmzContentChecksumMismatch"};

    for (size_t i = 0; i < DC_LEN(codes); i++)
        if (strcmp(code, codes[i]) == 0)
            return true;
    return false;
}

/*
 * Cloudflare R2 answers 501 to SHA-256 on parts, and others 400 with the header's name; so does Amazon in an upload that was
 * begun without it. A 501 may also be meant for the one more header.
 */
static bool refuses_sha256(const struct dc_bucket_call *c, const struct dc_refusal *why)
{
    /* Not our text: the store's, which has no code for this. */
    const bool names_it = strcasestr(why->message, "checksum");

    if (!c->has_sha256 || is_damage(why->code))
        return false;
    if (c->call.status == STATUS_NOT_IMPLEMENTED)
        return names_it || !c->header;
    return c->call.status == STATUS_BAD_REQUEST && names_it;
}

static const char *name_permission(const struct dc_bucket *b, const struct dc_bucket_call *c)
{
    if (c->permission)
        return c->permission;
    if (reads_version(b, c))
        return "s3:GetObjectVersion";
    if (c->creates && b->lock.until_s > 0)
        return "s3:PutObject and s3:PutObjectRetention";
    if (strcmp(c->call.method, "DELETE") == 0)
        return "s3:DeleteObject";
    if (strcmp(c->call.method, "GET") != 0)
        return "s3:PutObject";
    return c->about_bucket ? "s3:ListBucket" : "s3:GetObject";
}

static bool refused(struct dc_call *call, struct dc_err *err)
{
    struct dc_bucket_call *c = bucket_call_of(call);
    struct dc_bucket *b = bucket_of(call);
    struct dc_refusal why;

    dc_refusal_parse(dc_call_text(&c->call), &why);
    memcpy(c->code, why.code, sizeof c->code);
    if (is_elsewhere(b, call, &why))
        return true;
    if (refuses_sha256(c, &why)) {
        b->no_sha256 = true;
        return true;
    }
    if (is_damage(why.code)) {
        (void)dc_fail(err, DC_REMOTE, 0, "%s: the store received damaged data (%s)", b->name,
                      why.code);
    } else if (strcmp(why.code, "ConditionalRequestConflict") == 0) {
        (void)dc_fail(err, DC_REMOTE, 0, "%s: somebody else writes it, too (%s)", b->name,
                      why.code);
    } else if (strcmp(why.code, "AccessDenied") == 0) {
        char advice[100] = "give credentials";

        if (b->login->user)
            (void)snprintf(advice, sizeof advice, "allow %s to these credentials",
                           name_permission(b, c));
        (void)dc_fail(err, DC_DENIED, 0, "%s: the store denies access; %s (AccessDenied: %s)",
                      b->name, advice, why.message);
    } else {
        explain_status(b, call->status, err);
        dc_refusal_explain(&why, b->name, b->login->user, err);
    }
    if (call->status == STATUS_NOT_IMPLEMENTED)
        err->sys = DC_HTTP_LASTING;
    return false;
}

/* "200 OK" may come before the store has tried; an error follows then, or nothing: "CompleteMultipartUpload" in the reference. */
static int check_answer(struct dc_call *call, struct dc_err *err)
{
    const struct dc_bucket_call *c = bucket_call_of(call);
    const char *name = bucket_of(call)->name, *text = dc_call_text(&c->call);
    const char *end;
    struct dc_refusal why;

    if (c->enough && dc_xml_element(text, c->enough, &end))
        return 0;
    if (c->document ? dc_xml_is_whole(text, c->document) : !c->checked || call->etag[0])
        return 0;
    dc_refusal_parse(text, &why);
    if (why.code[0])
        return dc_fail(err, DC_REMOTE, 0, "%s: the store has failed (%s: %s); try again", name,
                       why.code, why.message);
    if (strcasestr(text, "<html"))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: the answer is a web page; is this an S3 store?", name);
    return dc_fail(err, DC_REMOTE, 0,
                   "%s: the store's answer is empty or cut; expected %s. Try again", name,
                   c->document ? c->document : "an ETag");
}

/* --- For users --- */

char *dc_bucket_key(const struct dc_bucket *b)
{
    const char *path = b->url.path + 1;

    if (dc_bucket_is_in_path(b))
        path += strcspn(path, "/") + 1;
    return dc_url_unescape(path);
}

char *dc_bucket_folder(const struct dc_bucket *b)
{
    char *key = dc_bucket_key(b), *slash = key ? strrchr(key, '/') : NULL;

    if (key)
        *(slash ? slash + 1 : key) = '\0';
    return key;
}

static void name_object(struct dc_bucket *b)
{
    b->version[0] = '\0';
    (void)snprintf(b->name, sizeof b->name, "%s%s", b->url.bucket ? b->url.bucket : "",
                   b->url.path + (b->url.bucket ? 0 : 1));
}

int dc_bucket_turn_to(struct dc_bucket *b, const char *url, struct dc_err *err)
{
    struct dc_object_url other;

    if (dc_object_url_parse(url, &other, err) != 0)
        return -1;
    free(b->url.path);
    b->url.path = dc_steal(other.path);
    dc_object_url_done(&other);
    name_object(b);
    return 0;
}

int dc_bucket_turn_beside(struct dc_bucket *b, const char *name, struct dc_err *err)
{
    int folder = (int)(strrchr(b->url.path, '/') + 1 - b->url.path);
    char *path = dc_asprintf("%.*s%s", folder, b->url.path, name);

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    free(b->url.path);
    b->url.path = path;
    name_object(b);
    return 0;
}

static int refuse_url(struct dc_err *err)
{
    return dc_fail(err, DC_PRECONDITION, 0,
                   "the url cannot be written; expected s3://BUCKET/KEY without a version");
}

int dc_bucket_check_writable(const struct dc_bucket *b, struct dc_err *err)
{
    return b->sees_oldest ? refuse_url(err) : 0;
}

int dc_bucket_open(const struct dc_source_spec *to, const struct dc_call_server *server,
                   struct dc_bucket *ret, struct dc_err *err)
{
    struct dc_bucket b = {.server = *server, .login = to};

    b.server.address = address;
    b.server.refused = refused;
    b.server.check = check_answer;
    if (dc_object_url_parse(to->url, &b.url, err) != 0)
        return -1;
    b.sees_oldest = b.url.query && strcmp(b.url.query, DC_VERSION_OLDEST) == 0;
    if (b.url.store != DC_STORE_S3 || (b.url.query && !b.sees_oldest)) {
        dc_object_url_done(&b.url);
        return refuse_url(err);
    }
    name_object(&b);
    *ret = b;
    return 0;
}

void dc_bucket_close(struct dc_bucket *b)
{
    dc_object_url_done(&b->url);
}

static int run_with_new_query(struct dc_bucket_call *c, struct dc_err *err)
{
    free(c->query);
    c->query = c->make_query(c->arg);
    c->code[0] = '\0';
    return dc_call_run(&c->call, err);
}

/* Of a list, Versity's gateway says that a key cannot have one. That code has other meanings too, so it is only a guess. */
static int run_about_bucket(struct dc_bucket *b, struct dc_bucket_call *c, struct dc_err *err)
{
    if (run_with_new_query(c, err) == 0)
        return 0;
    const bool is_guess = c->document && strcmp(c->code, "InvalidRequest") == 0;
    const struct dc_err first = *err;

    if (!dc_bucket_is_in_path(b) || (!is_guess && strcmp(c->code, "NoSuchKey") != 0))
        return -1;
    dc_err_clear(err);
    b->in_host = true;
    if (run_with_new_query(c, err) == 0)
        return 0;
    if (is_guess && err->kind != DC_CANCELLED) {
        b->in_host = false;
        *err = first;
    }
    return -1;
}

int dc_bucket_call_run(struct dc_bucket_call *c, struct dc_err *err)
{
    struct dc_bucket *b = bucket_of(&c->call);

    if ((!is_reading(c) && dc_bucket_check_writable(b, err) != 0) ||
        (c->make_query ? run_about_bucket(b, c, err) : dc_call_run(&c->call, err)) != 0)
        return -1;
    /* "null" is of an object that was written without versions, and the next such write replaces it. */
    (void)dc_version_escape(strcmp(c->call.version, "null") == 0 ? "" : c->call.version,
                            b->answered);
    return 0;
}

void dc_bucket_call_end(struct dc_bucket_call *c)
{
    dc_call_end(&c->call);
    free(c->query);
    free(c->url);
    *c = (struct dc_bucket_call){0};
}

int dc_bucket_read(struct dc_bucket *b, struct dc_call_range *range, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = {.call = {.server = &b->server, .method = "GET", .read = range},
                               .query = strdup("")};

    return dc_bucket_call_run(&c, err);
}
