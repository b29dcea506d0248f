// SPDX-License-Identifier: Apache-2.0
/* store/s3/uploads.c - the calls of a multipart upload. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/crypto/md5.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/err.h"
#include "store/object.h"
#include "store/s3/s3.h"
#include "store/store.h"
#include "xml/xml.h"

static void add_upload_id(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "uploadId", s->call->upload->id);
}

const struct s3_action s3_abort = {
    .method = "DELETE",
    .permission = "s3:AbortMultipartUpload",
    .add_query = add_upload_id,
};

/* --- ListParts. The call's `part` is the last part number of the previous page. --- */

static void add_parts_query(const struct s3_call *s, struct dc_buf *query)
{
    s3_add_parameter(query, "max-parts", S3_PAGE_ENTRIES);
    if (s->call->part > 0)
        (void)dc_buf_addf(query, "&part-number-marker=%u", s->call->part);
    add_upload_id(s, query);
}

static int parse_listed_part(struct dc_multipart *u, const struct dc_xml_element *e,
                             struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];
    uint64_t number, bytes;

    if (!e->is_whole || !dc_xml_child(e, "ETag") ||
        !dc_parse_u64(dc_xml_text(e, "PartNumber"), &number) ||
        !dc_parse_u64(dc_xml_text(e, "Size"), &bytes))
        return 0; /* Ignore a malformed entry, so that the part is uploaded again. */
    if (!dc_sha256_from_base64(dc_xml_text(e, "ChecksumSHA256"), digest))
        digest[0] = '\0';
    return dc_multipart_set_part(u, number, bytes, dc_xml_text(e, "ETag"), digest, err);
}

static int parse_part_list(struct s3_call *s, struct dc_err *err)
{
    const struct dc_xml_element *list = s->response.root;
    const char *algorithm = dc_xml_text(list, "ChecksumAlgorithm");
    struct dc_store_call *c = s->call;
    uint64_t next = 0;

    c->upload->has_sha256 = strcmp(algorithm, "SHA256") == 0;
    if (algorithm[0] && !c->upload->has_sha256)
        return dc_fail(err, DC_EXISTS, 0, "another program's upload, with different checksums");
    dc_xml_foreach (list, "Part", e)
        if (parse_listed_part(c->upload, e, err) != 0)
            return -1;
    c->more = strcmp(dc_xml_text(list, "IsTruncated"), "true") == 0 &&
              dc_parse_u64(dc_xml_text(list, "NextPartNumberMarker"), &next) &&
              next > c->part && next < DC_PARTS_MAX;
    c->part = (unsigned)next;
    return 0;
}

const struct s3_action s3_list_parts = {
    .method = "GET",
    .permission = "s3:ListMultipartUploadParts",
    .add_query = add_parts_query,
    .on_success = parse_part_list,
};

/* --- CreateMultipartUpload and UploadPart --- */

static void add_begin_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)s;
    s3_add_parameter(query, "uploads", "");
}

static int parse_upload_id(struct s3_call *s, struct dc_err *err)
{
    const char *id = dc_xml_text(s->response.root, "UploadId");
    struct dc_multipart *u = s->call->upload;

    if (!id[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s: the response has no UploadId; is this an S3 store?",
                       dc_store_show(s->call));
    dc_multipart_done(u);
    u->id = strdup(id);
    u->has_sha256 = s->has_sha256;
    return u->id ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "upload");
}

const struct s3_action s3_begin = {
    .method = "POST",
    .flags = S3_CREATES,
    .permission = "s3:PutObject",
    .document = "InitiateMultipartUploadResult",
    .sufficient_element = "UploadId",
    .add_query = add_begin_query,
    .on_success = parse_upload_id,
};

static void add_part_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)dc_buf_addf(query, "partNumber=%u", s->call->part);
    add_upload_id(s, query);
}

static int record_uploaded_part(struct s3_call *s, struct dc_err *err)
{
    const struct dc_store_call *c = s->call;

    c->upload->has_sha256 |= s->has_sha256;
    return dc_multipart_set_part(c->upload, c->part, c->body.len, s->http.etag, c->body.sha256,
                                 err);
}

const struct s3_action s3_part = {
    .method = "PUT",
    .flags = S3_CHECKED,
    .permission = "s3:PutObject",
    .add_query = add_part_query,
    .on_success = record_uploaded_part,
};

/*
 * --- CompleteMultipartUpload ---
 *
 * The store may need minutes to assemble the object, and sends whitespace or nothing meanwhile.
 * If the response is lost, the store may continue, and reject further requests until it is
 * done. We then alternate between checking the object with HEAD and repeating the request.
 */

enum {
    COMPLETION_S = 3600,
    /* The stall timeout of attempts that start close to the deadline, or after it. */
    LATE_ATTEMPT_S = 120,
    STATUS_CONTENT_TOO_LARGE = 413,
    STATUS_RANGE_NOT_SATISFIABLE = 416,
};

static void set_completion_timeout(struct s3_call *s, struct dc_http_spec *ask)
{
    const uint64_t now_ms = dc_clock_ms();

    if (s->completion.deadline_ms == 0)
        s->completion.deadline_ms = now_ms + COMPLETION_S * UINT64_C(1000);
    const uint64_t left_ms = DC_MAX(s->completion.deadline_ms, now_ms) - now_ms;
    ask->stall_timeout_s = (uint32_t)DC_MAX(left_ms / 1000, (uint64_t)LATE_ATTEMPT_S);
    ask->allows_trickle = true;
}

/* Schedules another request to complete the upload, unless waiting is pointless. */
static bool poll_completion(struct s3_call *s)
{
    static const struct dc_backoff backoff = {.base_ms = 500, .cap_ms = 30000};

    if (!s->completion.may_be_running || dc_clock_ms() >= s->completion.deadline_ms)
        return false;
    s->action = &s3_complete;
    s->call->wants_checksum = false;
    s->pause_ms = 1 + dc_retry_wait_ms(&backoff, s->completion.polls++, 0);
    return true;
}

/*
 * Returns whether etag is the usual multipart ETag: the MD5 of the parts' MD5s, followed by
 * "-n".
 */
static bool is_etag_of(const char *etag, const struct dc_multipart *u, unsigned n)
{
    dc_autobuf struct dc_buf all = DC_BUF(DC_PARTS_MAX * DC_MD5_BYTES + 1);
    char md5[DC_DIGEST_TEXT], wanted[64];
    uint8_t bytes[DC_MD5_BYTES];
    struct dc_err ignored = {0};

    for (unsigned i = 0; i < n; i++) {
        if (!dc_etag_to_md5(u->parts[i].etag, md5))
            return false;
        dc_md5_bytes(md5, bytes);
        (void)dc_buf_add(&all, bytes, sizeof bytes);
    }
    if (all.failed || dc_md5_of(all.data, all.len, md5, &ignored) != 0)
        return false;
    (void)snprintf(wanted, sizeof wanted, "%.32s-%u", md5 + strlen("md5:"), n);
    return dc_etag_is_same(etag, wanted);
}

static int verify_completed_object(struct s3_call *s, struct dc_err *err)
{
    const struct dc_store_call *c = s->call;

    if (s->http.sha256[0] ? dc_multipart_has_checksum(c->upload, c->part, s->http.sha256)
                          : is_etag_of(s->http.etag, c->upload, c->part))
        return s3_parse_object_headers(s, err);
    if (s->completion.is_upload_gone)
        return dc_fail(err, DC_CHANGED, 0,
                       "%s: another client completed or aborted the upload; push it again",
                       dc_store_show(c));
    if (poll_completion(s))
        return 0;
    *err = s->completion.err;
    return -1;
}

/* Credentials that may not read the object can still wait for an upload that exists. */
static void handle_unseen_object(struct s3_call *s, struct dc_err *err)
{
    if (err->kind == DC_NOT_FOUND ||
        (err->kind == DC_DENIED && !s->completion.is_upload_gone)) {
        *err = s->completion.err;
        (void)poll_completion(s);
    }
}

/* Ceph responds with 416 to a list of more than rgw_max_put_param_size bytes. */
static void explain_long_part_list(const struct s3_call *s, struct dc_err *err)
{
    dc_err_clear(err);
    (void)dc_fail_http(err, DC_BAD_INPUT, s->http.status,
                       "%s: the store rejects the list of %u parts (%zu bytes) as too long; "
                       "raise its request size limit, which Ceph calls rgw_max_put_param_size",
                       dc_store_show(s->call), s->call->part, s->body.len);
}

/* NoSuchUpload on a retry may mean that an earlier attempt has succeeded. */
static void handle_completion_error(struct s3_call *s, struct dc_err *err)
{
    static const struct s3_action check_object = {.method = "HEAD",
                                                  .permission = "s3:GetObject",
                                                  .on_success = verify_completed_object,
                                                  .on_error = handle_unseen_object};

    if (s->http.status == STATUS_CONTENT_TOO_LARGE ||
        s->http.status == STATUS_RANGE_NOT_SATISFIABLE)
        explain_long_part_list(s, err);
    /* Not our text: Ceph has no error code for this, so match its message. */
    s->completion.may_be_running |=
        s->http.has_lost_response || strstr(s->refusal.message, "already in progress");
    s->completion.is_upload_gone = s3_has_code(s, "NoSuchUpload");
    s->completion.err = *err;
    if (s->completion.is_upload_gone
            ? s->call->tries == 0 && !s->completion.may_be_running
            : !s->completion.may_be_running || !dc_call_is_retryable(&s->http))
        return;
    s->action = &check_object;
    s->call->wants_checksum = s->call->upload->has_sha256;
}

static void add_parts(const struct s3_call *s, struct dc_buf *body)
{
    const struct dc_multipart *u = s->call->upload;
    char sum[DC_SHA256_BASE64];

    (void)dc_buf_adds(body, "<CompleteMultipartUpload "
                            "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");
    for (unsigned i = 0; i < s->call->part; i++) {
        dc_sha256_to_base64(u->parts[i].sha256, sum);
        (void)dc_buf_adds(body, "<Part><ETag>");
        (void)dc_xml_add_text(body, u->parts[i].etag);
        (void)dc_buf_addf(body, "</ETag><PartNumber>%u</PartNumber>", i + 1);
        if (u->has_sha256)
            (void)dc_buf_addf(body, "<ChecksumSHA256>%s</ChecksumSHA256>", sum);
        (void)dc_buf_adds(body, "</Part>");
    }
    (void)dc_buf_adds(body, "</CompleteMultipartUpload>");
}

static int parse_completion(struct s3_call *s, struct dc_err *err)
{
    (void)snprintf(s->http.etag, sizeof s->http.etag, "%s",
                   dc_xml_text(s->response.root, "ETag"));
    return s3_parse_object_headers(s, err);
}

const struct s3_action s3_complete = {
    .method = "POST",
    .permission = "s3:PutObject",
    .document = "CompleteMultipartUploadResult",
    .add_query = add_upload_id,
    .add_body = add_parts,
    .prepare = set_completion_timeout,
    .on_success = parse_completion,
    .on_error = handle_completion_error,
};
