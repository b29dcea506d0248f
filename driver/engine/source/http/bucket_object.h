// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/bucket_object.h - the parts of an HTTP source that are specific to bucket
 * objects.
 *
 * Before the download, the store may be queried for the object's oldest version, and for its
 * SHA-256, which range responses omit.
 */
#pragma once
#include <stdbool.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "bucket/client.h"
#include "bucket/object_url.h"
#include "decant/err.h"
#include "decant/stage.h"
#include "net/http.h"
#include "store/object.h"
#include "store/store.h"

struct source_object {
    struct dc_bucket bucket;
    struct dc_bucket_request request;
    /* Header that requests the object exactly as stored, or "" if none is needed. */
    const char *encoding;
    /* How often `encoding` may still be switched, and whether the last response caused that. */
    unsigned encoding_switches;
    bool has_switched_encoding;
    /* Whether the last GET requested a checksum. */
    enum { GET_PLAIN, GET_WITH_CHECKSUM, GET_AGAIN_PLAIN } get;
    char digest[DC_DIGEST_TEXT]; /* The checksum reported by the store, or "". */

    /* Status, bucket region and body of the last error response. */
    int status;
    char reported_region[DC_REGION_SIZE];
    struct dc_buf error_body;

    bool needs_oldest, needs_checksum;
    struct dc_store *store; /* NULL unless a version or checksum query is needed. */
    struct dc_store_call query;
    struct dc_object oldest;
};

/*
 * Sets `*ret` to NULL if the URL is not a bucket URL. Everything that `access` points to must
 * outlive `*ret`.
 */
int source_object_open(const struct dc_store_access *access, bool wants_checksum,
                       struct source_object **ret, struct dc_err *err);
void source_object_free(struct source_object *o); /* Accepts NULL. */

/* Selects part `number` (from 1) of a multipart upload. The URL must not have a query. */
int source_object_choose_part(struct source_object *o, unsigned number, struct dc_err *err);

/* Returns true if no token or metadata has to be fetched before the download. Accepts NULL. */
bool source_object_is_prepared(const struct source_object *o);
/*
 * Starts the next metadata query. When the waker runs, call source_object_finish_query().
 * Repeat until the object is prepared.
 */
int source_object_start_query(struct source_object *o, struct dc_waker waker,
                              struct dc_err *err);
int source_object_finish_query(struct source_object *o, struct dc_err *err);

/*
 * Decides whether the next GET includes DC_BUCKET_CHECKSUM_MODE_HEADER. Set `is_wanted` if the
 * GET covers the whole object and the caller uses the response headers.
 */
bool source_object_wants_checksum(struct source_object *o, bool is_wanted);

/* Sets the URL and credentials in `ask`. Call before each request. */
int source_object_prepare_request(struct source_object *o, struct dc_http_spec *ask,
                                  struct dc_err *err);

/* Records that the store accepted the request. */
void source_object_record_success(const struct source_object *o);

/*
 * Call for each response if the object's size is known, with the result of checking it in
 * `err`. Returns true, with an error in `err`, if the store may have decompressed the object.
 * End the request then, and source_object_handle_error() will ask to repeat it.
 */
bool source_object_switch_encoding(struct source_object *o, const struct dc_http_head *head,
                                   struct dc_err *err);

/* Returns true for an error response, whose body should be read for the reason. */
bool source_object_record_error(struct source_object *o, const struct dc_http_head *head);
enum dc_http_take source_object_read_error_body(struct source_object *o, const void *data,
                                                size_t len);

/*
 * Interprets a complete error response. Returns true if the request should be repeated
 * immediately. Otherwise puts the reason in `err`.
 */
bool source_object_handle_error(struct source_object *o, const char *name, struct dc_err *err);
