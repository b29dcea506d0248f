// SPDX-License-Identifier: Apache-2.0
/* bucket/client.c - regions, signatures and tokens of requests to a bucket. */
#include "bucket/client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Stores without regions expect this one. It is also the first guess for AWS. */
#define DEFAULT_REGION "us-east-1"

enum { REGION_CHANGES_MAX = 3, STATUS_TEMPORARY_REDIRECT = 307, STATUS_UNAUTHORIZED = 401 };

int dc_bucket_open(const struct dc_source_spec *spec, bool is_directory, struct dc_http *http,
                   struct dc_bucket *ret, struct dc_err *err)
{
    *ret = (struct dc_bucket){.credentials = spec, .session = dc_bucket_session(http)};
    if (!ret->session)
        return dc_fail(err, DC_NO_MEMORY, 0, "connection to the bucket");
    return (is_directory ? dc_prefix_url_parse : dc_object_url_parse)(spec->url, &ret->url,
                                                                      err);
}

void dc_bucket_close(struct dc_bucket *b)
{
    dc_object_url_done(&b->url);
}

static bool has_keys(const struct dc_bucket *b)
{
    return b->credentials->user || b->credentials->password;
}

bool dc_bucket_has_credentials(const struct dc_bucket *b)
{
    for (const char *const *line = b->credentials->headers; line && *line; line++)
        if (strncasecmp(*line, "Authorization:", strlen("Authorization:")) == 0)
            return true;
    return has_keys(b);
}

static bool uses_token(const struct dc_bucket *b)
{
    return b->url.store == DC_STORE_GOOGLE && has_keys(b);
}

bool dc_bucket_needs_token(const struct dc_bucket *b)
{
    return uses_token(b) && !dc_bucket_session_token(b->session);
}

void dc_bucket_read_region(int status, const char *header, const char *location,
                           char ret[DC_REGION_SIZE])
{
    (void)snprintf(ret, DC_REGION_SIZE, "%s", header ? header : "");
    /* A presigned URL is how a gateway hands out an object that it keeps in another bucket. */
    if (!ret[0] && status == STATUS_TEMPORARY_REDIRECT && location &&
        !strstr(location, "Signature="))
        (void)dc_object_url_find_region(location, ret);
}

/*
 * Amazon redirects requests for a new bucket to its region. Following that would drop the
 * signature, so the request is instead signed again for our own URL in that region.
 */
static bool is_redirect_to_other_region(const struct dc_http_head *head, const char *signed_for)
{
    char region[DC_REGION_SIZE];

    dc_bucket_read_region(head->status, head->bucket_region, head->location, region);
    return region[0] && strcmp(region, signed_for) != 0;
}

int dc_bucket_prepare_request(const struct dc_bucket *b, struct dc_object_url to,
                              struct dc_bucket_request *r, struct dc_http_spec *ask,
                              struct dc_err *err)
{
    const bool is_signed = has_keys(b) && !uses_token(b);

    (void)dc_object_url_set_region(&to, b->session->region);
    (void)snprintf(r->region, sizeof r->region, "%s",
                   to.region[0] ? to.region : DEFAULT_REGION);
    r->token_ms = b->session->since_ms;
    free(r->url);
    ask->url = r->url = dc_object_request_url(&to);
    ask->user = is_signed ? b->credentials->user : NULL;
    ask->password = is_signed ? b->credentials->password : NULL;
    ask->s3_region = is_signed ? r->region : NULL;
    ask->refuses_redirect = is_redirect_to_other_region;
    ask->bearer = uses_token(b) ? b->session->token : NULL;
    ask->credentials = b->credentials->login;
    return r->url ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

static bool move_to_region(struct dc_bucket *b, struct dc_bucket_request *r, const char *region)
{
    struct dc_object_url asked = b->url;

    memcpy(asked.region, r->region, sizeof asked.region);
    if (r->region_changes == REGION_CHANGES_MAX || !dc_object_url_set_region(&asked, region))
        return false;
    r->region_changes++;
    memcpy(b->session->region, asked.region, sizeof asked.region);
    return true;
}

/*
 * Handles a 401 and returns whether to retry. The token is presumed expired if it was accepted
 * before, or if another request has already replaced it.
 */
static bool drop_expired_token(struct dc_bucket *b, const struct dc_bucket_request *r)
{
    if (b->session->since_ms != r->token_ms)
        return true;
    if (b->session->token_was_accepted)
        dc_bucket_session_clear_token(b->session);
    return b->session->token_was_accepted;
}

bool dc_bucket_should_retry(struct dc_bucket *b, struct dc_bucket_request *r, int status,
                            const char *region, const struct dc_bucket_error *why)
{
    if (uses_token(b) && status == STATUS_UNAUTHORIZED)
        return drop_expired_token(b, r);
    /* AWS reports the region in a header, other stores in the body. */
    return move_to_region(b, r, region[0] ? region : why->region);
}

const char *dc_bucket_get_version_parameter(const struct dc_bucket *b)
{
    return b->url.store == DC_STORE_GOOGLE || b->session->has_generations ? "generation"
                                                                          : "versionId";
}

void dc_bucket_request_done(struct dc_bucket_request *r)
{
    free(r->url);
    *r = (struct dc_bucket_request){0};
}
