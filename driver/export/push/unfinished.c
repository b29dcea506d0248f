// SPDX-License-Identifier: Apache-2.0
/*
 * push/unfinished.c - an upload of parts to an object that is not there yet, and which parts the store has.
 */
#include "push/unfinished.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/md5.h"
#include "base/err.h"
#include "base/num.h"
#include "bucket/xml.h"
#include "decant/cleanup.h"

#define QUERY_MAX    (8 * DC_KIB)
#define COMPLETE_MAX (4 * DC_MIB) /* of 10,000 parts */
#define KEY_MAX      1025         /* bytes, and the NUL */
#define ID_MAX       2048
enum { STATUS_BAD_REQUEST = 400, STATUS_NOT_IMPLEMENTED = 501 };

void dc_unfinished_done(struct dc_unfinished *u)
{
    free(u->id);
    free(u->parts);
    *u = (struct dc_unfinished){0};
}

char *dc_unfinished_query(const struct dc_unfinished *u, const char *also)
{
    dc_autobuf struct dc_buf q = DC_BUF(QUERY_MAX);

    (void)dc_buf_addf(&q, "%suploadId=", also);
    (void)dc_buf_add_escaped(&q, u->id, "");
    return dc_buf_steal(&q);
}

static struct dc_bucket_call new_call(struct dc_bucket *b, const char *method, char *query)
{
    return (struct dc_bucket_call){.call = {.server = &b->server, .method = method},
                                   .query = query};
}

int dc_unfinished_set_part(struct dc_unfinished *u, unsigned number, uint64_t bytes,
                           const char *etag, const char *digest, struct dc_err *err)
{
    if (number == 0 || number > DC_PARTS_MAX || strlen(etag) >= sizeof u->parts->etag)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the store has an odd part %u: %.120s", number,
                       etag);
    if (!u->parts)
        u->parts = calloc(DC_PARTS_MAX, sizeof *u->parts);
    if (!u->parts)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of parts");
    struct dc_stored_part *p = &u->parts[number - 1];
    *p = (struct dc_stored_part){.bytes = bytes};
    memcpy(p->etag, etag, strlen(etag) + 1);
    if (digest[0])
        dc_sha256_bytes(digest, p->sha256);
    u->n = DC_MAX(u->n, number);
    return 0;
}

/* "md5:HEX", if the ETag has that form. Of encrypted objects it is something else all the same, and equals no MD5. */
static bool read_etag(const char *etag, char ret[DC_DIGEST_TEXT])
{
    etag += etag[0] == '"';
    const size_t digits = strspn(etag, "0123456789abcdef");

    (void)snprintf(ret, DC_DIGEST_TEXT, "md5:%.32s", etag);
    return digits == 2 * DC_MD5_BYTES && (!etag[digits] || etag[digits] == '"');
}

bool dc_unfinished_has_part(const struct dc_unfinished *u, const struct dc_part *part)
{
    uint8_t sha256[DC_SHA256_BYTES];
    char md5[DC_DIGEST_TEXT];

    if (part->number > u->n || u->parts[part->number - 1].bytes != part->len)
        return false;
    const struct dc_stored_part *stored = &u->parts[part->number - 1];
    dc_sha256_bytes(part->digest, sha256);
    return memcmp(sha256, stored->sha256, sizeof sha256) == 0 ||
           (read_etag(stored->etag, md5) && strcmp(md5, part->md5) == 0);
}

/* --- What is there --- */

static char *uploads_query(const char *key)
{
    dc_autobuf struct dc_buf q = DC_BUF(QUERY_MAX);

    (void)dc_buf_adds(&q, "prefix=");
    (void)dc_buf_add_escaped(&q, key, "");
    (void)dc_buf_adds(&q, "&uploads=");
    return dc_buf_steal(&q);
}

/* The ID of the next upload to this key; they come in the order in which they were begun. *at is moved. */
static bool next_upload(const char **at, const char *key, char ret[ID_MAX])
{
    const char *upload, *end = NULL;
    char is[KEY_MAX];

    while ((upload = dc_xml_element(*at, "Upload", &end))) {
        *at = end;
        if (dc_xml_text(upload, end, "Key", is, sizeof is) && strcmp(is, key) == 0 &&
            dc_xml_text(upload, end, "UploadId", ret, ID_MAX) && ret[0])
            return true;
    }
    return false;
}

/* The parts of one answer. */
static int take_parts(const char *list, struct dc_unfinished *u, struct dc_err *err)
{
    const char *at = list, *end = NULL;
    char number[16], bytes[24], etag[256], sum[64], digest[DC_DIGEST_TEXT];

    while ((at = dc_xml_element(at, "Part", &end))) {
        uint64_t n = 0, len = 0;
        const char *part = at;

        at = end;
        if (!dc_xml_text(part, end, "PartNumber", number, sizeof number) ||
            !dc_xml_text(part, end, "Size", bytes, sizeof bytes) ||
            !dc_xml_text(part, end, "ETag", etag, sizeof etag) || !dc_parse_u64(number, &n) ||
            !dc_parse_u64(bytes, &len))
            continue; /* it is sent again */
        if (!dc_xml_text(part, end, "ChecksumSHA256", sum, sizeof sum) ||
            !dc_sha256_from_base64(sum, digest))
            digest[0] = '\0';
        if (dc_unfinished_set_part(u, (unsigned)DC_MIN(n, (uint64_t)UINT32_MAX), len, etag,
                                   digest, err) != 0)
            return -1;
    }
    return 0;
}

/* *ret_more: the part behind which the next answer begins; 0: this was the last one. */
static int list_parts(struct dc_bucket *b, struct dc_unfinished *u, uint64_t *more,
                      struct dc_err *err)
{
    char also[64] = "", flag[8], marker[16], algorithm[16];

    if (*more > 0)
        (void)snprintf(also, sizeof also, "part-number-marker=%llu&",
                       (unsigned long long)*more);
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = new_call(b, "GET", dc_unfinished_query(u, also));
    if (dc_bucket_call_run(&c, err) != 0)
        return -1;
    const char *list = dc_call_text(&c.call);
    uint64_t next = 0;

    (void)dc_xml_text(list, NULL, "ChecksumAlgorithm", algorithm, sizeof algorithm);
    u->has_sha256 = strcmp(algorithm, "SHA256") == 0;
    if (algorithm[0] && !u->has_sha256)
        return dc_fail(err, DC_EXISTS, 0, "another program's upload, with other checksums");
    if (take_parts(list, u, err) != 0)
        return -1;
    if (dc_xml_text(list, NULL, "IsTruncated", flag, sizeof flag) &&
        strcmp(flag, "true") == 0 &&
        dc_xml_text(list, NULL, "NextPartNumberMarker", marker, sizeof marker) &&
        dc_parse_u64(marker, &next) && next <= *more)
        next = 0;
    *more = next;
    return 0;
}

/* An upload that cannot be used is none; a store that does not answer is a failure. */
static int forgive(struct dc_err *err)
{
    if ((err->kind == DC_REMOTE && dc_err_http_status(err) != STATUS_NOT_IMPLEMENTED) ||
        err->kind == DC_TIMEOUT || err->kind == DC_CANCELLED || err->kind == DC_NO_MEMORY)
        return -1;
    dc_err_clear(err);
    return 0;
}

static int ask_for_uploads(struct dc_bucket *b, struct dc_bucket_call *c, char **key,
                           struct dc_err *err)
{
    free(*key);
    *key = dc_bucket_key(b);
    if (!*key)
        return dc_fail(err, DC_NO_MEMORY, 0, "key of the object");
    dc_bucket_call_end(c);
    *c = new_call(b, "GET", uploads_query(*key));
    c->about_bucket = true;
    if (dc_bucket_call_run(c, err) != 0)
        return -1;
    if (strstr(dc_call_text(&c->call), "<ListMultipartUploadsResult"))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0, "%s: the store lists no uploads", b->name);
}

/* The answer is in *c, and the object's key in *key. Where the first folder is no bucket, the host may name one. */
static int list_uploads(struct dc_bucket *b, struct dc_bucket_call *c, char **key,
                        struct dc_err *err)
{
    if (ask_for_uploads(b, c, key, err) == 0)
        return 0;
    if (!dc_bucket_is_in_path(b) || forgive(err) != 0)
        return -1;
    const struct dc_bucket before = *b;
    b->in_host = true;
    if (ask_for_uploads(b, c, key, err) == 0)
        return 0;
    b->in_host = false;
    b->moves = before.moves;
    memcpy(b->url.region, before.url.region, sizeof b->url.region);
    if (err->kind != DC_CANCELLED) /* a guess that was wrong, whatever is said of it */
        err->kind = DC_UNSUPPORTED;
    return -1;
}

int dc_unfinished_find(struct dc_bucket *b, struct dc_unfinished *ret, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call list = {0};
    DC_AUTO(dc_unfinished_done) struct dc_unfinished u = {0};
    dc_autofree char *key = NULL;
    char id[ID_MAX];
    uint64_t more = 0;

    *ret = u;
    if (list_uploads(b, &list, &key, err) != 0) {
        ret->is_unlisted = true;
        return forgive(err);
    }
    for (const char *at = dc_call_text(&list.call); next_upload(&at, key, id);) {
        free(u.id);
        u.id = strdup(id);
    }
    if (!u.id)
        return 0;
    do {
        if (list_parts(b, &u, &more, err) != 0) {
            ret->is_unlisted = err->kind != DC_EXISTS && err->kind != DC_NOT_FOUND;
            return forgive(err);
        }
    } while (more > 0);
    *ret = u;
    u = (struct dc_unfinished){0};
    return 0;
}

/* --- Its begin and end --- */

int dc_unfinished_begin(struct dc_bucket *b, struct dc_unfinished *u, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = new_call(b, "POST", strdup("uploads="));
    char id[ID_MAX];

    c.begins_parts = c.creates = true;
    c.document = "InitiateMultipartUploadResult";
    c.enough = "UploadId";
    if (dc_bucket_call_run(&c, err) != 0)
        return -1;
    if (!dc_xml_text(dc_call_text(&c.call), NULL, "UploadId", id, sizeof id) || !id[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: the answer has no UploadId; is this an S3 store?", b->name);
    const bool is_unlisted = u->is_unlisted;
    dc_unfinished_done(u);
    *u = (struct dc_unfinished){
        .id = strdup(id), .has_sha256 = c.has_sha256, .is_unlisted = is_unlisted};
    return u->id ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "upload");
}

void dc_unfinished_abort(struct dc_bucket *b, const struct dc_unfinished *u)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = new_call(b, "DELETE", dc_unfinished_query(u, ""));

    dc_call_run_last(&c.call);
}

int dc_unfinished_abort_all(struct dc_bucket *b, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call list = {0};
    dc_autofree char *key = NULL;
    char id[ID_MAX];

    if (list_uploads(b, &list, &key, err) != 0)
        return forgive(err);
    for (const char *at = dc_call_text(&list.call); next_upload(&at, key, id);) {
        DC_AUTO(dc_bucket_call_end)
        struct dc_bucket_call c =
            new_call(b, "DELETE", dc_unfinished_query(&(struct dc_unfinished){.id = id}, ""));

        if (dc_bucket_call_run(&c, err) != 0 && forgive(err) != 0)
            return -1;
    }
    return 0;
}

static char *complete_body(const struct dc_unfinished *u, unsigned n)
{
    dc_autobuf struct dc_buf body = DC_BUF(COMPLETE_MAX);

    (void)dc_buf_adds(&body, "<CompleteMultipartUpload "
                             "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
    for (unsigned i = 0; i < n; i++) {
        char sum[DC_SHA256_BASE64];

        dc_sha256_to_base64(u->parts[i].sha256, sum);
        (void)dc_buf_adds(&body, "<Part><ETag>");
        (void)dc_xml_add_text(&body, u->parts[i].etag);
        (void)dc_buf_addf(&body, "</ETag><PartNumber>%u</PartNumber>", i + 1);
        if (u->has_sha256)
            (void)dc_buf_addf(&body, "<ChecksumSHA256>%s</ChecksumSHA256>", sum);
        (void)dc_buf_adds(&body, "</Part>");
    }
    (void)dc_buf_adds(&body, "</CompleteMultipartUpload>");
    return dc_buf_steal(&body);
}

/* What the store says of an object of these parts: the checksum of their checksums, and how many there are. */
static int make_checksum(const struct dc_unfinished *u, unsigned n, char ret[64],
                         struct dc_err *err)
{
    dc_autobuf struct dc_buf all = DC_BUF(DC_PARTS_MAX * DC_SHA256_BYTES);
    char digest[DC_DIGEST_TEXT] = "sha256:", sum[DC_SHA256_BASE64];
    uint8_t bytes[DC_SHA256_BYTES];

    for (unsigned i = 0; i < n; i++)
        (void)dc_buf_add(&all, u->parts[i].sha256, DC_SHA256_BYTES);
    if (all.failed)
        return dc_fail(err, DC_NO_MEMORY, 0, "checksums");
    if (dc_sha256_hex(all.data, all.len, digest + strlen(digest), err) != 0)
        return -1;
    dc_sha256_bytes(digest, bytes);
    dc_sha256_to_base64(bytes, sum);
    (void)snprintf(ret, 64, "%s-%u", sum, n);
    return 0;
}

/* Whether this is the usual ETag of an object of these parts: the MD5 of their MD5s, and how many there are. */
static bool is_etag_of(const char *etag, const struct dc_unfinished *u, unsigned n)
{
    dc_autobuf struct dc_buf all = DC_BUF(DC_PARTS_MAX * DC_MD5_BYTES + 1);
    char md5[DC_DIGEST_TEXT], want[64];
    uint8_t bytes[DC_MD5_BYTES];
    struct dc_err ignored = {0};

    for (unsigned i = 0; i < n; i++) {
        if (!read_etag(u->parts[i].etag, md5))
            return false;
        dc_md5_bytes(md5, bytes);
        (void)dc_buf_add(&all, bytes, sizeof bytes);
    }
    if (all.failed || dc_md5_of(all.data, all.len, md5, &ignored) != 0)
        return false;
    (void)snprintf(want, sizeof want, "\"%.32s-%u\"", md5 + strlen("md5:"), n);
    return strcmp(etag, want) == 0;
}

/* The answer to an earlier try was lost, and the upload is gone: has it become the object? */
static int check_object(struct dc_bucket *b, const struct dc_unfinished *u, unsigned n,
                        char ret_etag[DC_ETAG_SIZE], struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = new_call(b, "HEAD", strdup(""));
    char want[64];

    c.header = u->has_sha256 ? "x-amz-checksum-mode: ENABLED" : NULL;
    if (make_checksum(u, n, want, err) != 0 || dc_bucket_call_run(&c, err) != 0)
        return -1;
    memcpy(ret_etag, c.call.etag, DC_ETAG_SIZE);
    if (c.call.sha256[0] ? strcmp(c.call.sha256, want) == 0 : is_etag_of(c.call.etag, u, n))
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "%s: somebody else has ended the upload; push it again",
                   b->name);
}

int dc_unfinished_complete(struct dc_bucket *b, struct dc_unfinished *u, unsigned n,
                           char ret_etag[DC_ETAG_SIZE], struct dc_err *err)
{
    dc_autofree char *body = complete_body(u, n);
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = new_call(b, "POST", dc_unfinished_query(u, ""));

    if (!body)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of parts");
    c.call.body = body;
    c.call.len = strlen(body);
    c.header = "Content-Type: application/xml";
    c.document = "CompleteMultipartUploadResult";
    memcpy(c.digest, "sha256:", sizeof "sha256:");
    if (dc_sha256_hex(body, c.call.len, c.digest + strlen("sha256:"), err) != 0)
        return -1;
    if (dc_bucket_call_run(&c, err) != 0) {
        u->is_refused = c.call.status == STATUS_BAD_REQUEST && err->kind == DC_BAD_INPUT;
        if (c.call.tries == 0 || strcmp(c.code, "NoSuchUpload") != 0)
            return -1;
        dc_err_clear(err);
        return check_object(b, u, n, ret_etag, err);
    }
    (void)dc_xml_text(dc_call_text(&c.call), NULL, "ETag", ret_etag, DC_ETAG_SIZE);
    return 0;
}
