// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/bucket_object.c - requests for a bucket object, and the metadata queries that
 * precede them.
 */
#include "source/http/bucket_object.h"

#include <stdio.h>
#include <stdlib.h>

#include "bucket/error_response.h"
#include "decant/cleanup.h"
#include "location/struct_fields.h"

#define ACCEPT_GZIP "Accept-Encoding: gzip"

void source_object_free(struct source_object *o)
{
    if (!o)
        return;
    dc_store_end(&o->query);
    dc_store_close(&o->store);
    dc_bucket_request_done(&o->request);
    dc_bucket_close(&o->bucket);
    dc_buf_free(&o->error_body);
    free(o);
}

static void free_at(struct source_object **o)
{
    source_object_free(*o);
}

int source_object_open(const struct dc_store_access *access, bool wants_checksum,
                       struct source_object **ret, struct dc_err *err)
{
    *ret = NULL;
    if (!dc_is_object_url(access->spec->url))
        return 0;
    DC_AUTO(free_at) struct source_object *o = calloc(1, sizeof *o);
    if (!o)
        return dc_fail(err, DC_NO_MEMORY, 0, "http source");
    o->error_body = DC_BUF(DC_BUCKET_ERROR_MAX);
    if (dc_bucket_open(access->spec, false, access->http, &o->bucket, err) != 0 ||
        source_object_prepare_request(o, &(struct dc_http_spec){0}, err) != 0)
        return -1;
    const bool is_s3 = o->bucket.url.store == DC_STORE_S3;
    o->needs_oldest = is_s3 && dc_is_same_text(o->bucket.url.query, DC_VERSION_OLDEST);
    o->needs_checksum = is_s3 && wants_checksum;
    if ((o->needs_oldest || o->needs_checksum) && dc_store_open(access, &o->store, err) != 0)
        return -1;
    /* Google unpacks objects with Content-Encoding: gzip unless the client accepts gzip. */
    o->encoding = is_s3 ? "" : ACCEPT_GZIP;
    o->encoding_switches = is_s3 ? 2 : 0;
    *ret = dc_steal(o);
    return 0;
}

/* Takes ownership of `query`. NULL is treated as a failed allocation. */
static int set_query(struct source_object *o, char *query, struct dc_err *err)
{
    free(o->bucket.url.query);
    o->bucket.url.query = query;
    return query ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

int source_object_choose_part(struct source_object *o, unsigned number, struct dc_err *err)
{
    return set_query(o, dc_asprintf("partNumber=%u", number), err);
}

/* --- Metadata queries --- */

bool source_object_is_prepared(const struct source_object *o)
{
    return !o || !(o->needs_oldest || o->needs_checksum || dc_bucket_needs_token(&o->bucket));
}

int source_object_start_query(struct source_object *o, struct dc_waker waker,
                              struct dc_err *err)
{
    struct dc_store_call *c = &o->query;

    c->store = o->store;
    c->op = o->needs_oldest ? DC_STORE_LIST_VERSIONS : DC_STORE_STAT;
    c->name = o->store->name;
    c->version = o->oldest.version;
    c->wants_checksum = !o->needs_oldest;
    c->waker = waker;
    dc_store_start(c);
    *err = c->err;
    /* Bucket calls are asynchronous, so one that is already over has failed to start. */
    return c->finished ? -1 : 0;
}

static int handle_version_list(struct source_object *o, struct dc_err *err)
{
    *err = o->query.err;
    if (err->kind != DC_OK)
        return -1;
    if (!dc_store_track_oldest_version(&o->query, &o->oldest))
        return 0;
    dc_store_end(&o->query);
    if (!o->oldest.version[0])
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "%s: the bucket has no version of it; check the url", o->store->name);
    o->needs_oldest = false;
    return set_query(
        o, dc_asprintf("%s=%s", dc_bucket_get_version_parameter(&o->bucket), o->oldest.version),
        err);
}

int source_object_finish_query(struct source_object *o, struct dc_err *err)
{
    if (o->needs_oldest)
        return handle_version_list(o, err);
    /* Ignore errors. If the object is inaccessible, the download will report why. */
    if (o->query.object.algorithm)
        (void)dc_sha256_from_base64(o->query.object.checksum, o->digest);
    o->needs_checksum = false;
    return 0;
}

/* --- Downloading the object --- */

bool source_object_wants_checksum(struct source_object *o, bool is_wanted)
{
    const bool can_ask =
        o->bucket.url.store == DC_STORE_S3 && !o->bucket.session->refuses_checksums;

    if (o->get != GET_AGAIN_PLAIN)
        o->get = is_wanted && can_ask ? GET_WITH_CHECKSUM : GET_PLAIN;
    return o->get == GET_WITH_CHECKSUM;
}

int source_object_prepare_request(struct source_object *o, struct dc_http_spec *ask,
                                  struct dc_err *err)
{
    dc_buf_reset(&o->error_body);
    return dc_bucket_prepare_request(&o->bucket, o->bucket.url, &o->request, ask, err);
}

void source_object_record_success(const struct source_object *o)
{
    o->bucket.session->token_was_accepted = true;
    o->bucket.session->refuses_checksums |= o->get == GET_AGAIN_PLAIN;
}

/*
 * Google's S3 endpoint and Cloudflare R2 decompress objects too. But a request that accepts
 * gzip invites proxies to compress, so that is tried only after a mismatch, and undone after
 * another.
 */
bool source_object_switch_encoding(struct source_object *o, const struct dc_http_head *head,
                                   struct dc_err *err)
{
    const bool lacks_length = head->status == 200 && head->content_length < 0;

    if (o->encoding_switches == 0 || head->status >= 300 ||
        (err->kind != DC_CHANGED && !lacks_length))
        return false;
    o->encoding_switches--;
    o->encoding = o->encoding[0] ? "" : ACCEPT_GZIP;
    o->has_switched_encoding = true;
    dc_err_clear(err);
    (void)dc_fail(err, DC_REMOTE, 0, "the response differs from the stored object");
    return true;
}

bool source_object_record_error(struct source_object *o, const struct dc_http_head *head)
{
    dc_bucket_read_region(head->status, head->bucket_region, head->location,
                          o->reported_region);
    o->status = head->status;
    return head->status >= 300;
}

enum dc_http_take source_object_read_error_body(struct source_object *o, const void *data,
                                                size_t len)
{
    return dc_buf_add(&o->error_body, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

bool source_object_handle_error(struct source_object *o, const char *name, struct dc_err *err)
{
    struct dc_bucket_error why;

    if (o->has_switched_encoding) {
        o->has_switched_encoding = false;
        return true;
    }
    dc_bucket_error_parse(o->error_body.data ? o->error_body.data : "", &why);
    if (dc_bucket_should_retry(&o->bucket, &o->request, o->status, o->reported_region, &why))
        return true;
    /* Backblaze B2 returns 400 for unknown headers, and Cloudflare R2 returns 501. */
    if (o->get == GET_WITH_CHECKSUM && (o->status == 400 || o->status == 501)) {
        o->get = GET_AGAIN_PLAIN;
        return true;
    }
    o->get = GET_PLAIN;
    dc_bucket_error_explain(&why, name, dc_bucket_has_credentials(&o->bucket), err);
    return false;
}
