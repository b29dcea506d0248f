// SPDX-License-Identifier: Apache-2.0
/*
 * bucket/client.h - sets the URL and credentials of requests to a bucket.
 *
 * Used both by store/store.h and by the engine's downloads. All users of one dc_http share the
 * discovered region and the Google access token.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "bucket/error_response.h"
#include "bucket/object_url.h"
#include "bucket/session.h"
#include "decant/err.h"
#include "decant/source.h"
#include "net/http.h"
#include "net/http_internal.h"

#define DC_BUCKET_CHECKSUM_MODE_HEADER "x-amz-checksum-mode: ENABLED"

struct dc_bucket {
    struct dc_object_url url;
    /* The source spec with the credentials. Borrowed. */
    const struct dc_source_spec *credentials;
    struct dc_bucket_session *session;
};

/* State that a request keeps across retries. Initialise it to zero. */
struct dc_bucket_request {
    char *url;
    char region[DC_REGION_SIZE]; /* The region that the last attempt was signed for. */
    uint64_t token_ms;           /* When the token used by the last attempt was received. */
    unsigned region_changes;     /* Number of redirects to another region. */
};

/*
 * Parses the bucket URL in spec. spec and http must outlive *ret. Call dc_bucket_close() even
 * after a failure.
 */
int dc_bucket_open(const struct dc_source_spec *spec, bool is_directory, struct dc_http *http,
                   struct dc_bucket *ret, struct dc_err *err);
void dc_bucket_close(struct dc_bucket *b); /* Accepts a zeroed struct. */

/* Whether requests carry credentials of any kind. */
bool dc_bucket_has_credentials(const struct dc_bucket *b);

/* Returns whether dc_google_token_fetch_start() must fetch a token before the next request. */
bool dc_bucket_needs_token(const struct dc_bucket *b);

/*
 * Sets the URL and credentials in *ask. Call this before each attempt. `to` is a copy of b->url
 * with the desired path and query.
 */
int dc_bucket_prepare_request(const struct dc_bucket *b, struct dc_object_url to,
                              struct dc_bucket_request *r, struct dc_http_spec *ask,
                              struct dc_err *err);

/*
 * Gets the bucket's region, or "", from a response's x-amz-bucket-region and Location headers.
 * Both may be NULL.
 */
void dc_bucket_read_region(int status, const char *header, const char *location,
                           char ret[DC_REGION_SIZE]);

/*
 * Returns whether a rejected request should be retried immediately, because the bucket is in
 * another region or the token has expired. `region` comes from dc_bucket_read_region().
 */
bool dc_bucket_should_retry(struct dc_bucket *b, struct dc_bucket_request *r, int status,
                            const char *region, const struct dc_bucket_error *why);

/* Returns the name of the query parameter that selects a version of an object. */
const char *dc_bucket_get_version_parameter(const struct dc_bucket *b);

void dc_bucket_request_done(struct dc_bucket_request *r);
