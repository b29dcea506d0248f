// SPDX-License-Identifier: Apache-2.0
/* bucket/session.h - region and token of a bucket, shared by all connections of one dc_http. */
#pragma once
#include "bucket/object_url.h"
#include "net/http.h"

struct dc_bucket_session {
    char region[DC_REGION]; /* of the bucket, as a server has reported it; "": unknown */
    char *token;            /* bearer token; NULL: none                                   */
    uint64_t since_ms;      /* when the token was received; identifies it */
    uint64_t until_ms;
    bool served; /* the store has accepted the token at least once */
};

/* NULL: out of memory. */
struct dc_bucket_session *dc_bucket_session(struct dc_http *http);
/* Takes ownership of token. */
void dc_bucket_session_log_in(struct dc_bucket_session *s, char *token, unsigned seconds);
/* NULL: there is none, or it is about to expire. */
const char *dc_bucket_session_token(const struct dc_bucket_session *s);
void dc_bucket_session_log_out(struct dc_bucket_session *s);
